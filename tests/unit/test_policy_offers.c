/* Policies on their way into the log: what is proposed, and what is refused before anything is
 * written. The log and everything around are played; the machine is real. */
#include "orchestrator/quorum/policy/policy_proposals.h"

#include "orchestrator/base/log.h"
#include "orchestrator/machine/policy/policy_logins.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/machine/policy/policy_pack.h"
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/policy/forwarded_policy.h"
#include "orchestrator/quorum/quorum.h"
#include "tests/harness/harness.h"
#include "tests/unit/big_policy.h"
#include "tests/unit/conf_fixture.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

enum { SELF = 1, OTHER = 2, THIRD = 3 };
enum { LONG_INTERFACE = 1515, MARKER, PORTS, PUBLIC_GROUP };

static struct quorum q;
static struct effects effects;
static Ephor__Membership members = EPHOR__MEMBERSHIP__INIT;
static bool is_alone, is_witness;

static Ephor__Fact *proposed; /* NULL: none is on its way */
static proposal_then *then;
static uint64_t written; /* entries of the log */

static struct answer { /* the last one, and how many */
    uint32_t to_supervisor, to_status;
    bool is_accepted;
    uint64_t sequence, index;
    char text[512];
} answer;
static char told_other[512];
static uint64_t login_test; /* the sequence that the other controller received; 0: none */
static uint32_t file_questions;
static int64_t mono_ms;
static uint32_t ssh_port; /* of the first node */

/* ---------------------------------------------------------------- what is played */

int64_t now_mono_ms(void)
{
    return mono_ms;
}

const char *cluster_name_of(const struct quorum *quorum, uint32_t id)
{
    (void)quorum;
    return id == OTHER ? "c2" : id == THIRD ? "c3" : "c1";
}

uint32_t cluster_seat_of(const struct quorum *quorum, uint32_t id)
{
    (void)quorum;
    return id;
}

static void keep(const Ephor__Message *m)
{
    ck_assert_int_eq(m->body_case, EPHOR__MESSAGE__BODY_POLICY_REPLY);
    answer.is_accepted = m->policy_reply->accepted;
    answer.sequence = m->policy_reply->sequence;
    answer.index = m->policy_reply->index;
    text_copy(answer.text, sizeof(answer.text), m->policy_reply->text);
}

void process_send(struct process *process, const Ephor__Message *m, int fd)
{
    ck_assert(process == q.process);
    ck_assert_int_eq(fd, q.machine.core == NULL ? -1 : q.machine.shared_policy->fd);
    answer.to_supervisor++;
    keep(m);
}

void link_send(struct link *link, const Ephor__Message *m, int fd)
{
    if (link == NULL && m->body_case == EPHOR__MESSAGE__BODY_LOGIN_TEST) /* there is no actor */
        return;
    ck_assert(link == q.status.link && fd == -1);
    answer.to_status++;
    keep(m);
}

const Ephor__Membership *engine_members(const struct engine *engine)
{
    (void)engine;
    return &members;
}

bool cluster_is_alone(const struct quorum *quorum)
{
    (void)quorum;
    return is_alone;
}

bool cluster_is_witness(const struct quorum *quorum)
{
    (void)quorum;
    return is_witness;
}

int cluster_talk(struct quorum *quorum, uint32_t to, const Ephor__Talk *talk)
{
    (void)quorum;
    if (talk->body_case == EPHOR__TALK__BODY_FILE_DIGEST) {
        file_questions++;
        return ERR_OK;
    }
    ck_assert_uint_eq(to, OTHER);
    if (talk->body_case == EPHOR__TALK__BODY_LOGIN_TEST) {
        login_test = talk->login_test->sequence;
        return ERR_OK;
    }
    ck_assert_int_eq(talk->body_case, EPHOR__TALK__BODY_FORWARD_REFUSED);
    ck_assert_uint_eq(talk->forward_refused->sequence, 5);
    ck_assert_uint_eq(talk->forward_refused->run, 77);
    text_copy(told_other, sizeof(told_other), talk->forward_refused->text);
    return ERR_OK;
}

void proposals_add(struct quorum *quorum, enum proposal_kind kind, Ephor__Fact *fact,
                   struct peer *peer, uint64_t sequence, proposal_then *then_)
{
    uint8_t *bytes = malloc(ephor__fact__get_packed_size(fact) + 1);
    size_t size = ephor__fact__pack(fact, bytes);
    ck_assert(quorum == &q && kind == PROPOSAL_FORWARDED && peer == NULL && sequence == 0);
    ck_assert_ptr_null(proposed);
    proposed = ephor__fact__unpack(NULL, size, bytes);
    then = then_;
    free(bytes);
}

static void drop_proposed(void)
{
    if (proposed != NULL)
        ephor__fact__free_unpacked(proposed, NULL);
    proposed = NULL;
}

void proposals_refused(struct quorum *quorum, uint64_t sequence)
{
    ck_assert(quorum == &q && sequence == 9);
    drop_proposed();
    then(&q, ERR_REFUSED, 0);
}

/* ---------------------------------------------------------------- the log */

static void apply(Ephor__Fact *fact)
{
    fact->at_ms = 1000;
    uint8_t *bytes = malloc(ephor__fact__get_packed_size(fact) + 1);
    size_t size = ephor__fact__pack(fact, bytes);
    machine_apply(&q.machine, ++written, 1, bytes, size, &effects, NULL);
    free(bytes);
}

/* What is on its way is written and applied. */
static void commit(void)
{
    ck_assert_ptr_nonnull(proposed);
    Ephor__Fact *fact = proposed;
    proposed = NULL;
    apply(fact);
    ephor__fact__free_unpacked(fact, NULL);
    then(&q, ERR_OK, written);
    policy_proposals_propose(&q); /* as for every adopted policy */
}

/* The packed policy whose hold_down is `mark`; a mark of 0 is none that can be adopted. */
static ProtobufCBinaryData packed(uint32_t mark, char digest[DIGEST_SIZE])
{
    Ephor__Policy *policy = big_policy(BIG_NODES + 1, false); /* the last one is like the first */
    policy->services[0]->hold_down_ms = mark;
    policy->nodes[0]->port = ssh_port;
    policy->services[0]->moves_max = mark == 0 ? BUDGET_MAX + 1 : 2;
    Ephor__Vip vip = EPHOR__VIP__INIT, *vips[] = {&vip};
    vip.name = "v";
    vip.address = "10.0.0.100";
    vip.interface = mark == LONG_INTERFACE ? "enx0123456789ab" : mark == MARKER ? "none" : "eth0";
    vip.lease_ms = 3000;
    Ephor__VipPorts ports = EPHOR__VIP_PORTS__INIT;
    ports.probe = 61000;
    ports.probe_target = 80;
    vip.ports = mark == PORTS ? &ports : NULL;
    Ephor__PublicService shown = EPHOR__PUBLIC_SERVICE__INIT, *all_shown[] = {&shown};
    shown.service = shown.name = shown.group = policy->services[0]->name;
    Ephor__PublicPage page = EPHOR__PUBLIC_PAGE__INIT;
    page.services = all_shown;
    page.n_services = 1;
    Ephor__Policy marked = *policy;
    marked.public_page = mark == PUBLIC_GROUP ? &page : NULL;
    marked.vips = vips;
    marked.n_vips = mark >= LONG_INTERFACE && mark <= PORTS;
    ProtobufCBinaryData bytes = policy_pack(&marked);
    policy_digest(&bytes, digest);
    ephor__policy__free_unpacked(policy, NULL);
    return bytes;
}

static void offer_with(uint32_t mark, bool asked, uint64_t sequence, char *replaces, bool trial)
{
    Ephor__PolicyOffer offer = EPHOR__POLICY_OFFER__INIT;
    char digest[DIGEST_SIZE];
    offer.policy = packed(mark, digest);
    offer.digest = digest;
    offer.author = sequence == 0 ? "file" : "root";
    offer.asked = asked;
    offer.sequence = sequence;
    offer.replaces = replaces;
    offer.trial = trial;
    if (sequence == 0) {
        policy_proposals_read(&q, &offer, -1);
        free(offer.policy.data);
        return;
    }
    struct shared_bytes *shared = shared_bytes_new(&offer.policy);
    free(offer.policy.data);
    offer.policy = (ProtobufCBinaryData){.data = NULL};
    policy_proposals_read(&q, &offer, dup(shared->fd));
    shared_bytes_drop(shared);
}

static void start_with(uint32_t mark) /* the daemon */
{
    offer_with(mark, false, 0, "", false);
}

static void hang_up(uint32_t mark) /* SIGHUP */
{
    offer_with(mark, true, 0, "", false);
}

static void apply_file(uint32_t mark, const char *replaces)
{
    offer_with(mark, true, 41, (char *)(uintptr_t)replaces, false);
}

static void roll_back(uint64_t number, const char *replaces)
{
    Ephor__PolicyRollback wanted = EPHOR__POLICY_ROLLBACK__INIT;
    wanted.sequence = 42;
    wanted.number = number;
    wanted.replaces = (char *)(uintptr_t)replaces;
    wanted.author = "root";
    policy_proposals_roll_back(&q, &wanted);
}

static bool is_in_force(uint32_t mark)
{
    return service_settings(core_service(q.machine.core, 0))->hold_down_ms == mark;
}

static void setup(void)
{
    static Ephor__ClusterMember self = EPHOR__CLUSTER_MEMBER__INIT;
    static Ephor__ClusterMember *list[] = {&self};
    static char place[2];
    members.members = list;
    members.n_members = 1;
    is_alone = is_witness = false;
    ssh_port = 22;
    login_test = 0;
    written = 0;
    told_other[0] = '\0';
    answer = (struct answer){.index = 0};
    q = (struct quorum){.process = (struct process *)&place[0],
                        .effects = &effects,
                        .controller = SELF,
                        .controller_name = "c1",
                        .is_leading = true,
                        .leader = SELF};
    q.status.link = (struct link *)&place[1];
    q.proposals.run = 70;
    machine_init(&q.machine);
    start_with(1);
    commit();
    ck_assert(is_in_force(1));
}

static void teardown(void)
{
    drop_proposed();
    policy_proposals_close(&q);
    machine_close(&q.machine);
}

/* It was refused with this text, and nothing came of it. */
static void check_refused(const char *text, uint64_t entries)
{
    ck_assert_msg(!answer.is_accepted && strstr(answer.text, text) != NULL, "%d: %s",
                  answer.is_accepted, answer.text);
    ck_assert_ptr_null(proposed);
    ck_assert_uint_eq(written, entries);
}

/* ---------------------------------------------------------------- tests */

TEST(test_a_new_feature_waits_for_all_controllers, .first = LONG_INTERFACE,
     .rows = PUBLIC_GROUP + 1 - LONG_INTERFACE)
{
    static const char *const names[] = {"15 characters", "\"none\"", "ports of a VIP", "groups"};
    q.machine.core->rules = RULES_SAFE;
    hang_up((uint32_t)_i);
    check_refused(names[_i - LONG_INTERFACE], 1);
    check_refused("can be applied once all controllers", 1);
    q.machine.core->rules = core_rules_max;
    hang_up((uint32_t)_i);
    commit();
    ck_assert(is_in_force((uint32_t)_i));
}

TEST(test_a_reload_is_proposed_with_what_it_changes)
{
    hang_up(2);
    ck_assert_str_eq(proposed->policy->author, "file on c1");
    ck_assert_str_eq(proposed->policy->changes, "services.service-0.hold_down");
    ck_assert_str_eq(proposed->policy->replaces, q.machine.policy_digest);
    commit();
    ck_assert(is_in_force(2) && answer.is_accepted);
    ck_assert_uint_eq(answer.index, 2);
    ck_assert_uint_eq(answer.sequence, 0);
    hang_up(2);
    ck_assert_ptr_null(proposed);
    ck_assert_str_eq(answer.text, "unchanged");
    ck_assert_uint_eq(answer.to_status, 0);
}

/* Nobody would ask for it again: it is what the controllers began with. */
TEST(test_the_first_policy_is_proposed_until_the_log_has_it)
{
    policy_proposals_close(&q);
    machine_close(&q.machine);
    machine_init(&q.machine);
    start_with(1);
    for (int i = 0; i < 2; i++) {
        drop_proposed();
        then(&q, ERR_TIMEOUT, 0); /* the disk fails */
        ck_assert(!answer.is_accepted);
        policy_proposals_propose(&q);
        ck_assert_ptr_nonnull(proposed);
    }
    written = 0;
    commit();
    ck_assert(is_in_force(1) && answer.is_accepted);
    ck_assert_ptr_null(proposed);
}

TEST(test_a_policy_that_did_not_arrive)
{
    Ephor__PolicyOffer offer = EPHOR__POLICY_OFFER__INIT;
    offer.sequence = 41;
    policy_proposals_read(&q, &offer, open("/dev/null", O_RDONLY | O_CLOEXEC));
    check_refused("the policy was not received completely", 1);
    apply_file(2, "");
    commit();
    ck_assert(is_in_force(2) && answer.is_accepted);
}

TEST(test_what_would_be_refused_is_not_written)
{
    hang_up(0);
    check_refused("budgets end at 8", 1);
    apply_file(0, q.machine.policy_digest);
    check_refused("budgets end at 8", 1);
    ck_assert_uint_eq(answer.sequence, 41);
}

TEST(test_who_saw_another_policy_is_refused)
{
    char seen[DIGEST_SIZE];
    text_copy(seen, sizeof(seen), q.machine.policy_digest);
    apply_file(2, seen);
    commit();
    ck_assert(is_in_force(2) && answer.is_accepted);
    apply_file(3, seen);
    check_refused("another policy became active in the meantime (number 2)", 2);
    roll_back(1, seen);
    check_refused("another policy became active in the meantime (number 2)", 2);
    apply_file(2, seen); /* two who want the same */
    ck_assert(answer.is_accepted && proposed == NULL);
    ck_assert_str_eq(answer.text, "unchanged");
}

/* It was judged, and another one came before it into the log. */
TEST(test_one_that_was_overtaken_is_refused_by_the_machine)
{
    char seen[DIGEST_SIZE], digest[DIGEST_SIZE];
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    text_copy(seen, sizeof(seen), q.machine.policy_digest);
    apply_file(2, seen);
    adopted.policy = packed(3, digest);
    adopted.digest = digest;
    fact.body_case = EPHOR__FACT__BODY_POLICY;
    fact.policy = &adopted;
    apply(&fact);
    free(adopted.policy.data);
    commit();
    ck_assert(is_in_force(3) && !answer.is_accepted);
    ck_assert_ptr_nonnull(strstr(answer.text, "another policy became active in the meantime"));
}

TEST(test_a_file_of_old_changes_nothing_by_a_reload)
{
    char seen[DIGEST_SIZE];
    hang_up(2);
    commit();
    hang_up(1);
    check_refused("policy 1, which was replaced, and would revert services.service-0.hold_down: "
                  "update the file",
                  2);
    is_alone = true;
    start_with(1); /* nor by a start, which ends well all the same */
    ck_assert_ptr_null(proposed);
    ck_assert(answer.is_accepted && is_in_force(2));
    text_copy(seen, sizeof(seen), q.machine.policy_digest);
    apply_file(1, seen); /* who was shown the difference may */
    commit();
    ck_assert(is_in_force(1) && answer.is_accepted);
    hang_up(2);
    check_refused("the file contains policy 2", 3);
    hang_up(1);
    ck_assert_str_eq(answer.text, "unchanged");
}

TEST(test_back_to_an_earlier_one)
{
    roll_back(0, "");
    check_refused("there is no policy before", 1);
    ck_assert_uint_eq(answer.to_status, 1);
    hang_up(2);
    commit();
    roll_back(0, q.machine.policy_digest);
    ck_assert_str_eq(proposed->policy->author, "root on c1");
    ck_assert_str_eq(proposed->policy->changes, "back to 1: services.service-0.hold_down");
    commit();
    ck_assert(is_in_force(1) && answer.is_accepted);
    ck_assert_uint_eq(answer.sequence, 42);
    ck_assert_uint_eq(answer.index, 3);
    roll_back(1, q.machine.policy_digest);
    check_refused("policy 1 is already active", 3);
    roll_back(7, q.machine.policy_digest);
    check_refused("policy 7 no longer exists", 3);
    roll_back(2, q.machine.policy_digest);
    roll_back(2, q.machine.policy_digest); /* once more before the first one is there */
    ck_assert(!answer.is_accepted &&
              strstr(answer.text, "another policy is being activated") != NULL);
    commit();
    ck_assert(is_in_force(2));
}

TEST(test_a_trial_changes_nothing)
{
    char digest[DIGEST_SIZE];
    text_copy(digest, sizeof(digest), q.file_digest);
    offer_with(2, true, 43, q.machine.policy_digest, true);
    ck_assert(answer.is_accepted && proposed == NULL);
    ck_assert_uint_eq(answer.sequence, 43);
    offer_with(0, true, 44, q.machine.policy_digest, true);
    check_refused("budgets end at 8", 1);
    ck_assert_str_eq(q.file_digest, digest);
}

/* The file was edited, and nobody has asked for it to be read. */
TEST(test_an_edited_file_is_known_and_not_proposed)
{
    Ephor__PolicyOffer offer = EPHOR__POLICY_OFFER__INIT;
    char digest[] = "feedbeef";
    offer.digest = digest;
    offer.compares = true;
    policy_proposals_read(&q, &offer, -1);
    ck_assert_ptr_null(proposed);
    ck_assert_str_eq(q.file_digest, digest);
}

/* Else nobody would propose any: the newest file has taken the place of that of the start. */
TEST(test_the_first_policy_waits_for_a_leader)
{
    machine_close(&q.machine);
    machine_init(&q.machine);
    q.is_leading = false;
    q.leader = 0;
    start_with(1);
    apply_file(2, "");
    ck_assert_ptr_null(proposed);
    q.is_leading = true;
    q.leader = SELF;
    policy_proposals_propose(&q);
    commit();
    ck_assert(is_in_force(2));
}

/* A start says nothing among several; a reload waits for a leader, an operator does not. */
TEST(test_who_waits_for_a_leader)
{
    start_with(2);
    ck_assert(proposed == NULL && answer.is_accepted);
    ck_assert_ptr_nonnull(strstr(answer.text, "this file differs"));
    q.is_leading = false;
    q.leader = 0;
    apply_file(3, q.machine.policy_digest);
    check_refused("there is no leader at the moment", 1);
    roll_back(1, q.machine.policy_digest);
    ck_assert(!answer.is_accepted);
    uint32_t answers = answer.to_supervisor;
    hang_up(4);
    hang_up(2); /* A refusal of the first would count as the result of this one. */
    ck_assert(proposed == NULL && answer.to_supervisor == answers);
    q.leader = OTHER;
    policy_proposals_propose(&q);
    ck_assert_ptr_nonnull(proposed);
    hang_up(3); /* behind it */
    commit();
    ck_assert_ptr_nonnull(proposed);
    commit();
    ck_assert(is_in_force(3) && answer.is_accepted);
}

TEST(test_the_leader_judges_what_is_forwarded)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    Ephor__Tick tick = EPHOR__TICK__INIT;
    char digest[DIGEST_SIZE];
    fact.run = 77;
    fact.sequence = 5;
    fact.body_case = EPHOR__FACT__BODY_TICK;
    fact.tick = &tick;
    ck_assert(forwarded_policy_is_good(&q, OTHER, &fact));
    adopted.policy = packed(2, digest);
    adopted.digest = digest;
    adopted.replaces = "another";
    fact.body_case = EPHOR__FACT__BODY_POLICY;
    fact.policy = &adopted;
    ck_assert(!forwarded_policy_is_good(&q, OTHER, &fact));
    ck_assert_ptr_nonnull(strstr(told_other, "another policy became active in the meantime"));
    adopted.replaces = q.machine.policy_digest;
    ck_assert(forwarded_policy_is_good(&q, OTHER, &fact));
    free(adopted.policy.data);
}

TEST(test_what_the_leader_refused_is_told)
{
    Ephor__ForwardRefused refused = EPHOR__FORWARD_REFUSED__INIT;
    q.is_leading = false;
    q.leader = OTHER;
    apply_file(2, q.machine.policy_digest);
    refused.run = 69; /* to an earlier process */
    refused.sequence = 9;
    refused.text = "because";
    policy_proposals_on_refused(&q, OTHER, &refused);
    ck_assert_ptr_nonnull(proposed);
    refused.run = 70;
    policy_proposals_on_refused(&q, 3, &refused); /* it does not lead */
    ck_assert_ptr_nonnull(proposed);
    policy_proposals_on_refused(&q, OTHER, &refused);
    check_refused("because", 1);
    apply_file(2, q.machine.policy_digest); /* the next one goes on its way */
    ck_assert_ptr_nonnull(proposed);
}

TEST(test_a_witness_needs_none)
{
    is_witness = true;
    start_with(2);
    ck_assert(answer.is_accepted && proposed == NULL);
    ck_assert_str_eq(answer.text, "a witness votes, and runs no policy");
}

/* The other controller refuses, begins and never ends, or is too old to know the test. */
TEST(test_a_changed_login_waits_for_the_other_controllers)
{
    Ephor__ClusterMember self = EPHOR__CLUSTER_MEMBER__INIT, other = self;
    Ephor__ClusterMember *list[] = {&self, &other};
    Ephor__LoginResult result = EPHOR__LOGIN_RESULT__INIT;
    self.id = SELF;
    other.id = OTHER;
    members.members = list;
    members.n_members = 2;
    hang_up(7000);
    commit();
    ck_assert_uint_eq(login_test, 0);
    ssh_port = 23;
    hang_up(7000);
    result.sequence = login_test;
    result.refusal = "no login";
    login_tests_on_result(&q, OTHER, &result);
    ck_assert(proposed == NULL && !answer.is_accepted);
    ck_assert_str_eq(answer.text, "no login");

    hang_up(7000);
    login_tests_on_result(&q, OTHER, &result); /* of the earlier test */
    result.sequence = login_test;
    result.is_pending = true;
    login_tests_on_result(&q, OTHER, &result);
    mono_ms += LOGIN_TEST_MS;
    login_tests_watch(&q);
    ck_assert(proposed == NULL && strstr(answer.text, "c2 did not finish") != NULL);

    hang_up(7000);
    login_tests_watch(&q);
    ck_assert_ptr_null(proposed);
    mono_ms += LOGIN_TEST_MS / 2;
    login_tests_watch(&q);
    commit();
    ck_assert(answer.is_accepted);
}

/* ---------------------------------------------------------------- older files */

#define N1 "{ node = \"n1\"; }"
#define FIRST "{ node = \"n1\"; priority = 3; }"
#define N2 "{ node = \"n2\"; }"
#define WEB(members, more) "web : { members = ( " members " ); " more " };"
#define DB "db : { members = ( " N1 " ); };"
#define MAIL "mail : { members = ( " N1 " ); };"
#define RESTART(words) "restart = [ \"/bin/web\", " words " ];"
#define PLAIN WEB(N1, "")
#define EDITED WEB(N1, "moves_max = 7;")

static struct conf_test file;
static char digest_of_file[DIGEST_SIZE];

static Ephor__PolicyOffer read_file(const char *services)
{
    Ephor__PolicyOffer offer = EPHOR__POLICY_OFFER__INIT;
    char text[2048];
    text_format(text, sizeof(text),
                "name = \"t\"; nodes : { n1 : { address = \"10.0.0.1\"; transport = \"local\"; };"
                "n2 : { address = \"10.0.0.2\"; transport = \"none\"; }; }; services : { %s };",
                services);
    conf_test_init(&file);
    ck_assert_msg(conf_test_load_text(&file, text, 0) == ERR_OK, "%s",
                  buf_string(&file.report.errors));
    offer.policy = *conf_packed(file.conf);
    policy_digest(&offer.policy, digest_of_file);
    offer.digest = digest_of_file;
    offer.author = "file";
    return offer;
}

enum occasion { START, COMPARISON, RELOAD, APPLY, OVERWRITE };

static void offer_file(enum occasion occasion, const char *services)
{
    Ephor__PolicyOffer offer = read_file(services);
    offer.asked = occasion >= RELOAD;
    offer.sequence = occasion == APPLY ? 41 : 0;
    offer.overwrite = offer.force = occasion == OVERWRITE;
    offer.compares = occasion == COMPARISON;
    answer.text[0] = '\0';
    policy_proposals_read(&q, &offer, -1);
    conf_test_close(&file);
}

static void apply_elsewhere(const char *services)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    adopted.policy = read_file(services).policy;
    adopted.digest = digest_of_file;
    adopted.author = "root on c2";
    fact.body_case = EPHOR__FACT__BODY_POLICY;
    fact.policy = &adopted;
    apply(&fact);
    ck_assert_str_eq(q.machine.policy_digest, digest_of_file);
    conf_test_close(&file);
    file_base_follow(&q);
}

static void restart_process(void)
{
    q.machine.core->controllers[SELF - 1].file = file_base_follow(&q);
    q.file_base = (struct file_base){.seen = 0};
    q.file_digest[0] = '\0';
    q.machine.core->controllers[SELF - 1].file = file_base_follow(&q);
}

static void found_cluster(const char *services)
{
    static Ephor__ClusterMember all[THIRD], *list[THIRD];
    for (uint32_t i = 0; i < THIRD; i++) {
        ephor__cluster_member__init(list[i] = &all[i]);
        all[i].id = i + 1;
    }
    members.members = list;
    members.n_members = THIRD;
    machine_close(&q.machine);
    machine_init(&q.machine);
    q.seat = SELF;
    written = file_questions = 0;
    offer_file(START, services);
    commit();
    file_base_follow(&q);
}

static void answer_survey(uint32_t from, const char *digest)
{
    Ephor__FileDigest talk = EPHOR__FILE_DIGEST__INIT;
    talk.digest = (char *)(uintptr_t)digest;
    policy_proposals_on_file_digest(&q, from, &talk);
}

/* The other controllers have other files. NULL expects that the file is proposed. */
#define check_reload(...) check_offer(RELOAD, __VA_ARGS__)
static void check_offer(enum occasion occasion, const char *services, const char *refusal)
{
    offer_file(occasion, services);
    answer_survey(OTHER, "other");
    answer_survey(THIRD, "other");
    if (refusal != NULL)
        check_refused(refusal, written);
    else
        ck_assert_msg(proposed != NULL, "%s", answer.text);
}

static const struct {
    const char *first, *elsewhere, *reloaded, *refusal;
} edits[] = {
    {PLAIN, PLAIN DB, EDITED,
     "would remove services.db: it is older than policy 2 (by root on c2)"},
    {PLAIN DB, PLAIN, EDITED DB, "would bring back services.db: "},
    {PLAIN, EDITED, PLAIN DB, "would revert services.web.moves_max: "},
    {PLAIN, EDITED DB MAIL, WEB(N1, "hold_down = \"9s\";"),
     "would remove services.db, services.mail and revert services.web.moves_max: "},
    {PLAIN, WEB(N1 "," N2, ""), WEB(FIRST, ""), "would revert services.web.members: "},
    {WEB(N1, RESTART("\"a\"")), WEB(N1, RESTART("\"a\", \"b\"")), WEB(N1, RESTART("\"a\", \"c\"")),
     "would revert services.web.restart"},
    {PLAIN, EDITED, WEB(N1, "moves_max = 8;"), "would revert services.web.moves_max"},
    {PLAIN, WEB(N2, ""), WEB(N1 "," N2, ""), "would revert services.web.members"},
    {PLAIN, WEB(FIRST, ""), WEB(N1 "," N2, ""), "would revert services.web.members"},
    {PLAIN, PLAIN DB, PLAIN "db : { members = ( " N2 " ); };", "would revert services.db.members"},
    {PLAIN DB, EDITED DB, DB, "would remove services.web"},
    /* These were copied, edited and reloaded before the copy was noticed. */
    {PLAIN, PLAIN DB, EDITED DB, NULL},
    {PLAIN MAIL, PLAIN MAIL DB, PLAIN DB, NULL},
    {PLAIN, WEB(FIRST, ""), WEB(FIRST "," N2, ""), NULL},
};

TEST(test_a_file_must_not_undo_changes_of_others, .rows = COUNT_OF(edits))
{
    found_cluster(edits[_i].first);
    apply_elsewhere(edits[_i].elsewhere);
    check_reload(edits[_i].reloaded, edits[_i].refusal);
    if (edits[_i].refusal == NULL)
        return;
    check_reload(edits[_i].reloaded, "'ephorctl config apply --overwrite'");
    offer_file(OVERWRITE, edits[_i].reloaded);
    ck_assert_ptr_nonnull(proposed);
}

TEST(test_the_base_of_a_file_outlasts_edits_and_restarts, .rows = 2)
{
    bool was_copied = _i == 1;
    found_cluster(PLAIN);
    apply_elsewhere(PLAIN DB MAIL);
    if (was_copied)
        offer_file(COMPARISON, PLAIN DB MAIL);
    offer_file(COMPARISON, EDITED MAIL);
    restart_process();
    offer_file(START, EDITED MAIL);
    ck_assert(answer.is_accepted && proposed == NULL);
    check_reload(EDITED MAIL, was_copied ? NULL : "would remove services.db");
}

TEST(test_a_copy_of_a_policy_between_lacks_the_later_ones)
{
    found_cluster(PLAIN);
    apply_elsewhere(EDITED DB);
    apply_elsewhere(EDITED DB MAIL);
    offer_file(COMPARISON, EDITED DB);
    check_reload(EDITED, "would remove services.mail: ");
}

/* The others were removed, or have not joined yet. */
TEST(test_the_start_of_a_last_controller_undoes_nothing)
{
    found_cluster(PLAIN);
    apply_elsewhere(PLAIN DB);
    is_alone = true;
    restart_process();
    offer_file(START, EDITED);
    ck_assert(answer.is_accepted && proposed == NULL);
    ck_assert_ptr_nonnull(strstr(answer.text, "would remove services.db"));
}

TEST(test_a_new_controller_removes_nothing_even_with_the_name_of_an_author)
{
    found_cluster(PLAIN DB);
    q.file_base = (struct file_base){.seen = 0};
    q.file_digest[0] = '\0';
    offer_file(START, EDITED);
    check_reload(EDITED, "would remove services.db: ");
    check_reload(EDITED DB, NULL);
}

TEST(test_a_base_that_has_left_the_history)
{
    char services[256];
    found_cluster(PLAIN);
    for (int i = 1; i <= HISTORY_MAX + 1; i++) {
        text_format(services, sizeof(services), WEB(N1, "moves_max = 7; hold_down = \"%dm\";") DB,
                    i);
        apply_elsewhere(services);
    }
    check_reload(EDITED, "would remove services.db");
    check_reload(WEB(N1, "hold_down = \"17m\";") DB, "would revert services.web.moves_max");
    offer_file(COMPARISON, services);
    check_reload(WEB(N1, "hold_down = \"17m\";") DB, NULL);
}

TEST(test_a_restored_file_is_as_old_as_the_policy_that_it_resembles, .rows = 2)
{
    found_cluster(PLAIN);
    apply_elsewhere(PLAIN DB);
    apply_elsewhere(PLAIN DB MAIL);
    apply_elsewhere(PLAIN DB);
    offer_file(COMPARISON, PLAIN DB);
    check_offer(APPLY, _i == 0 ? PLAIN : EDITED, "would remove services.db: it looks like a");
}

TEST(test_a_file_does_not_remove_what_a_rollback_has_restored, .rows = 2)
{
    found_cluster(PLAIN DB);
    apply_elsewhere(PLAIN);
    offer_file(COMPARISON, PLAIN);
    roll_back(0, "");
    commit();
    is_alone = _i == 1;
    check_reload(EDITED, is_alone ? NULL : "would remove services.db");
}

TEST(test_a_file_may_undo_a_rollback_of_its_own_controller)
{
    found_cluster(PLAIN);
    check_reload(PLAIN DB, NULL);
    commit();
    file_base_follow(&q);
    roll_back(0, "");
    commit();
    check_reload(EDITED DB, NULL);
}

TEST(test_a_version_that_was_taken_back_may_be_applied_again)
{
    found_cluster(PLAIN DB);
    check_reload(PLAIN, NULL);
    commit();
    file_base_follow(&q);
    roll_back(0, "");
    commit();
    offer_file(COMPARISON, PLAIN DB);
    file_base_follow(&q);
    check_offer(APPLY, PLAIN, NULL);
}

TEST(test_the_author_may_have_the_same_file)
{
    found_cluster(PLAIN);
    apply_elsewhere(PLAIN DB);
    offer_file(RELOAD, EDITED);
    ck_assert(file_questions == 2 && proposed == NULL && answer.text[0] == '\0');
    answer_survey(OTHER, "other");
    answer_survey(THIRD, digest_of_file);
    check_refused("would remove services.db", 2);
    offer_file(RELOAD, EDITED);
    answer_survey(OTHER, digest_of_file);
    answer_survey(THIRD, "other");
    ck_assert_ptr_nonnull(proposed);
}

TEST(test_all_others_may_have_the_same_file)
{
    found_cluster(PLAIN DB);
    q.file_base = (struct file_base){.seen = 0};
    q.file_digest[0] = '\0';
    offer_file(RELOAD, EDITED);
    answer_survey(OTHER, digest_of_file);
    answer_survey(THIRD, digest_of_file);
    ck_assert_ptr_nonnull(proposed);
}

TEST(test_an_earlier_version_is_judged_by_its_presence, .rows = 2)
{
    found_cluster(PLAIN);
    apply_elsewhere(PLAIN DB);
    offer_file(COMPARISON, EDITED);
    q.machine.core->controllers[OTHER - 1].file =
        policy_digest_number(_i == 0 ? "other" : digest_of_file);
    offer_file(RELOAD, EDITED);
    mono_ms += FILE_SURVEY_MS;
    policy_proposals_propose(&q);
    ck_assert(answer.is_accepted == (_i == 1) && (proposed != NULL) == (_i == 1));
}

/* Its proposal could not name the policy that it replaces. */
TEST(test_a_follower_without_a_policy_proposes_none)
{
    machine_close(&q.machine);
    machine_init(&q.machine);
    q.is_leading = false;
    q.leader = OTHER;
    hang_up(2);
    ck_assert_ptr_null(proposed);
}

SUITE(.setup = setup, .teardown = teardown);
