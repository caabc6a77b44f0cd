/* A controller that is offered policies. Its log and its peers are mocks; the machine is real. */
#ifndef TESTS_POLICY_OFFERS_FIXTURE_H
#define TESTS_POLICY_OFFERS_FIXTURE_H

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

static inline void keep(const Ephor__Message *m)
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

static inline void drop_proposed(void)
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

static inline void apply(Ephor__Fact *fact)
{
    fact->at_ms = 1000;
    uint8_t *bytes = malloc(ephor__fact__get_packed_size(fact) + 1);
    size_t size = ephor__fact__pack(fact, bytes);
    machine_apply(&q.machine, ++written, 1, bytes, size, &effects, NULL);
    free(bytes);
}

/* What is on its way is written and applied. */
static inline void commit(void)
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
static inline ProtobufCBinaryData packed(uint32_t mark, char digest[DIGEST_SIZE])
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

static inline void offer_with(uint32_t mark, bool asked, uint64_t sequence, char *replaces,
                              bool trial)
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

static inline void start_with(uint32_t mark) /* the daemon */
{
    offer_with(mark, false, 0, "", false);
}

static inline void hang_up(uint32_t mark) /* SIGHUP */
{
    offer_with(mark, true, 0, "", false);
}

static inline void apply_file(uint32_t mark, const char *replaces)
{
    offer_with(mark, true, 41, (char *)(uintptr_t)replaces, false);
}

static inline void roll_back(uint64_t number, const char *replaces)
{
    Ephor__PolicyRollback wanted = EPHOR__POLICY_ROLLBACK__INIT;
    wanted.sequence = 42;
    wanted.number = number;
    wanted.replaces = (char *)(uintptr_t)replaces;
    wanted.author = "root";
    policy_proposals_roll_back(&q, &wanted);
}

static inline bool is_in_force(uint32_t mark)
{
    return service_settings(core_service(q.machine.core, 0))->hold_down_ms == mark;
}

static inline void setup(void)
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

static inline void teardown(void)
{
    drop_proposed();
    policy_proposals_close(&q);
    machine_close(&q.machine);
}

/* It was refused with this text, and nothing came of it. */
static inline void check_refused(const char *text, uint64_t entries)
{
    ck_assert_msg(!answer.is_accepted && strstr(answer.text, text) != NULL, "%d: %s",
                  answer.is_accepted, answer.text);
    ck_assert_ptr_null(proposed);
    ck_assert_uint_eq(written, entries);
}

#endif
