/* Policies on their way into the log: what is proposed, and what is refused before anything is
 * written. */
#include "orchestrator/machine/policy/policy_forms.h"
#include "orchestrator/machine/policy/policy_source.h"
#include "orchestrator/proto/compressed.h"
#include "tests/unit/policy_offers_fixture.h"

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

static void offer_bytes(ProtobufCBinaryData policy, bool is_asked, char digest[DIGEST_SIZE])
{
    Ephor__PolicyOffer offer = EPHOR__POLICY_OFFER__INIT;
    policy_digest(&policy, digest);
    offer.policy = policy;
    offer.digest = digest;
    offer.author = "file";
    offer.asked = offer.overwrite = is_asked;
    policy_proposals_read(&q, &offer, -1);
    free(policy.data);
}

static ProtobufCBinaryData pack_with_written_tries(void)
{
    static char text[] = "services.s\trestart_tries=1\n";
    Ephor__Policy *policy = big_policy(BIG_NODES + 1, false);
    struct buf source;
    buf_init(&source, SOURCE_MAX);
    compressed_append(&source, &(ProtobufCBinaryData){strlen(text), (uint8_t *)text}, NULL);
    policy->nodes[0]->port = ssh_port;
    policy->services[0]->written_budgets = WRITTEN_TRIES;
    Ephor__Policy marked = *policy;
    marked.source = (ProtobufCBinaryData){source.size, (uint8_t *)source.data};
    ProtobufCBinaryData bytes = policy_pack(&marked);
    buf_close(&source);
    ephor__policy__free_unpacked(policy, NULL);
    return bytes;
}

TEST(test_an_upgrade_keeps_a_budget_that_is_written_with_its_default)
{
    char released[DIGEST_SIZE], digest[DIGEST_SIZE];
    ProtobufCBinaryData file = pack_with_written_tries();
    offer_bytes(policy_in_form(&file, POLICY_FORM_0_4), true, released);
    commit();
    q.machine.core->rules = RULES_HEALTH;
    offer_bytes(file, false, digest);
    policy_proposals_work(&q);
    ck_assert(proposed == NULL && strcmp(q.file_digest, released) == 0);

    q.machine.core->rules = RULES_EVIDENCE;
    policy_proposals_work(&q);
    commit();
    policy_proposals_work(&q);
    ck_assert_uint_eq(service_settings(core_service(q.machine.core, 0))->written_budgets,
                      WRITTEN_TRIES);
    ck_assert(proposed == NULL && strcmp(q.file_digest, digest) == 0);
}

SUITE(.setup = setup, .teardown = teardown);
