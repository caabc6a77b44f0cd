/* Another policy on the log of one: what is the same, gone and new, on logs made by hand. */
#include "tests/unit/replay_fixture.h"

#include "orchestrator/machine/replay.h"
#include "orchestrator/machine/replay_policy.h"
#include "tests/harness/harness.h"

#include <stdio.h>

static struct scene scene, changed;
static struct recorder recorder;
static struct replay replay;
static struct errbuf e;
static char told[16384];

static void on_decision(void *data, const struct compared_decision *d)
{
    static const char marks[] = {
        [COMPARED_SAME] = '=', [COMPARED_GONE] = '-', [COMPARED_NEW] = '+'};
    size_t used = strlen(told);
    (void)data;
    text_format(told + used, sizeof(told) - used, "%c %lld %s: %s\n", marks[d->compared],
                (long long)(d->wall_ms - SCENE_WALL_MS) / 1000, d->line.object, d->line.text);
}

static void setup(void)
{
    scene_init(&scene);
    scene_init(&changed);
    recorder_open(&recorder);
    told[0] = '\0';
}

static void teardown(void)
{
    replay_close(&replay);
    recorder_close(&recorder);
}

/* From the entry behind `snapshot` on; 0: from the beginning. */
static int run_from(uint64_t snapshot, const Ephor__Policy *policy, int64_t since_ms)
{
    int err = ERR_OK;
    replay_close(&replay);
    told[0] = '\0';
    ck_assert_int_eq(replay_open(&replay, policy, since_ms, on_decision, NULL), ERR_OK);
    if (snapshot > 0) {
        struct machine machine;
        struct effects *effects = calloc(1, sizeof(*effects));
        size_t size;
        machine_init(&machine);
        for (uint64_t i = 0; i < snapshot; i++)
            machine_apply(&machine, i + 1, 1, recorder.entries[i].bytes, recorder.entries[i].size,
                          effects, NULL);
        uint8_t *bytes = machine_snapshot(&machine, &size);
        ck_assert_int_eq(machine_restore(&replay.made, snapshot, 1, bytes, size, &e), ERR_OK);
        free(bytes);
        free(effects);
        machine_close(&machine);
    }
    for (uint64_t i = snapshot; err == ERR_OK && i < recorder.count; i++)
        err = replay_apply(&replay, i + 1, 1, recorder.entries[i].bytes, recorder.entries[i].size,
                           &e);
    replay_end(&replay);
    return err;
}

static void run(const Ephor__Policy *policy)
{
    int err = run_from(0, policy, 0);
    ck_assert_msg(err == ERR_OK, "%s", e.text);
}

static const char *active(const struct core *core)
{
    int32_t i = core_service(core, 0)->active;
    return i == NONE ? "" : core_node(core, core_member(core, i)->node)->name;
}

/* It fails on n1, a restart does not help, and it moves; then n1 is mended. */
static void record_failure(void)
{
    record_opinion(&recorder, "web/n1/http", STATE_CRITICAL);
    record_time(&recorder, 60000);
    ck_assert_str_eq(active(recorder.live.core), "n2");
    record_opinion(&recorder, "web/n1/http", STATE_OK);
    record_time(&recorder, 60000);
}

#define SAYS(text) ck_assert_msg(strstr(told, text) != NULL, "'%s' is not in:\n%s", text, told)
#define SAYS_NOT(text) ck_assert_msg(strstr(told, text) == NULL, "'%s' is in:\n%s", text, told)

TEST(test_the_same_policy_decides_the_same)
{
    record_opening(&recorder, &scene);
    record_failure();
    for (int is_own = 0; is_own < 2; is_own++) {
        run(is_own ? NULL : &changed.policy);
        SAYS("= 61 web on n1: restart it");
        SAYS("= 66 web: move from n1 to n2");
        SAYS("= 121 web: nothing is done (rule 14");
        SAYS_NOT("+ ");
        SAYS_NOT("- ");
    }
}

TEST(test_without_restarts_it_moves_at_once)
{
    record_opening(&recorder, &scene);
    record_failure();
    changed.service.restart_tries = 0;
    run(&changed.policy);
    SAYS("- 61 web on n1: restart it");
    SAYS("+ 61 web: move from n1 to n2");
    SAYS("- 66 web: move from n1 to n2");
    SAYS("= 121 web: nothing is done (rule 14");
}

TEST(test_other_priorities_move_elsewhere)
{
    record_opening(&recorder, &scene);
    record_failure();
    changed.member[2].priority = 25;
    run(&changed.policy);
    SAYS("= 61 web on n1: restart it");
    SAYS("- 66 web: move from n1 to n2");
    SAYS("+ 66 web: move from n1 to n3");
    ck_assert_str_eq(active(replay.other.core), "n3");
    ck_assert_str_eq(active(replay.made.core), "n2");
}

/* What checks say goes over by their identity. */
TEST(test_checks_with_other_numbers)
{
    record_opening(&recorder, &scene);
    record_failure();
    for (int i = 0; i < SCENE_CHECKS; i++)
        changed.checks[i] = &changed.check[SCENE_CHECKS - 1 - i];
    run(&changed.policy);
    SAYS("= 66 web: move from n1 to n2");
    SAYS_NOT("+ ");
    SAYS_NOT("- ");
}

TEST(test_checks_that_were_not_there_decide_nothing)
{
    record_opening(&recorder, &scene);
    record_failure();
    changed.check[3].id = "web/n1/new";
    changed.check[4].id = "web/n2/new";
    changed.check[0].fall = 3;
    changed.check[1].agree = EPHOR__AGREE__AGREE_ALL;
    run(&changed.policy);
    SAYS("= 66 web: move from n1 to n2");
    SAYS_NOT("+ ");
    static const enum replay_record wanted[] = {RECORD_OTHERWISE, RECORD_WHOLE, RECORD_WHOLE,
                                                RECORD_NONE,      RECORD_NONE,  RECORD_WHOLE};
    Ephor__Policy *recorded = machine_policy(&replay.made);
    for (int i = 0; i < SCENE_CHECKS; i++)
        ck_assert_int_eq(replay_record_of(&changed.check[i], recorded, replay.made.core),
                         wanted[i]);
    ephor__policy__free_unpacked(recorded, NULL);
}

/* n3 is new, and nobody knows whether it works. */
TEST(test_a_member_that_was_not_there_is_no_candidate)
{
    scene.policy.n_nodes = scene.policy.n_members = 2;
    scene.checks[2] = &scene.check[3];
    scene.checks[3] = &scene.check[4];
    scene.policy.n_checks = 4;
    record_opening(&recorder, &scene);
    changed.member[2].priority = 25;
    record_failure();
    run(&changed.policy);
    SAYS("= 66 web: move from n1 to n2");
    SAYS_NOT("+ ");
}

/* Each member but the active one is stopped, so that its checks say that it fails. In the other
 * history it was moved away and works there. */
static void record_stopped_members(void)
{
    scene_run_on_active(&scene);
    scene_run_on_active(&changed);
    record_opening(&recorder, &scene);
    for (int i = 0; i < SCENE_CHECKS; i++)
        if (i % SCENE_NODES > 0)
            record_opinion(&recorder, scene.check[i].id, STATE_CRITICAL);
    record_opinion(&recorder, "web/n1/http", STATE_CRITICAL);
    record_time(&recorder, 1000);
    record_opinion(&recorder, "web/n1/http", STATE_OK);
    record_time(&recorder, 100000);
    ck_assert_str_eq(active(recorder.live.core), "n1");
}

TEST(test_the_record_is_silent_about_what_ran_elsewhere)
{
    record_stopped_members();
    changed.service.restart_tries = 0;
    run(&changed.policy);
    SAYS("- 61 web on n1: restart it");
    SAYS("+ 61 web: move from n1 to n2");
    SAYS_NOT("move from n2");
    ck_assert_str_eq(active(replay.other.core), "n2");
    ck_assert_int_eq(core_member(replay.other.core, 1)->verdict, STATE_OK);
}

/* The log follows: from then on the record speaks for both again. */
TEST(test_the_record_speaks_again_when_both_are_there)
{
    record_stopped_members();
    record_opinion(&recorder, "web/n1/http", STATE_CRITICAL);
    record_time(&recorder, 1000);
    for (int i = 1; i < SCENE_CHECKS; i += SCENE_NODES)
        record_opinion(&recorder, scene.check[i].id, STATE_OK);
    record_time(&recorder, 100000);
    ck_assert_str_eq(active(recorder.live.core), "n2");
    record_opinion(&recorder, "web/n2/http", STATE_CRITICAL);
    record_time(&recorder, 100000);
    changed.service.restart_tries = 0;
    run(&changed.policy);
    SAYS("+ 61 web: move from n1 to n2");
    SAYS("- 167 web: move from n1 to n2");
    SAYS("+ 263 web: move from n2 to n1");
    SAYS("- 268 web: move from n2 to n1");
}

TEST(test_a_policy_that_could_not_come_into_force)
{
    record_opening(&recorder, &scene);
    record_failure();
    changed.nodes[0] = &changed.node[2]; /* n1 is gone, which holds the address */
    changed.policy.n_nodes = changed.policy.n_members = 2;
    changed.checks[0] = &changed.check[1];
    changed.policy.n_checks = 1;
    ck_assert_int_eq(run_from(0, &changed.policy, SCENE_WALL_MS + 61000), ERR_REFUSED);
    ck_assert(strstr(e.text, "node 'n1' is not in the new policy") != NULL);
    ck_assert_int_eq(run_from(0, &changed.policy, SCENE_WALL_MS + 70000), ERR_OK);
    SAYS_NOT("web on n1");
}

/* The log's own policies change; the other one stays in force. */
TEST(test_policies_of_the_log)
{
    scene.service.hold_down_ms = 1000;
    record_opening(&recorder, &scene);
    record_failure();
    scene.service.restart_tries = 0;
    scene.checks[0] = &scene.check[5];
    scene.checks[5] = &scene.check[0];
    ck_assert(record_policy(&recorder, &scene.policy, "second"));
    record_opinion(&recorder, "web/n2/http", STATE_CRITICAL);
    record_time(&recorder, 60000);
    run(NULL);
    SAYS("= 181 web: move from n2 to n1");
    SAYS_NOT("+ ");
    SAYS_NOT("- ");
    run(&changed.policy);
    SAYS("= 66 web: move from n1 to n2");
    SAYS("- 181 web: move from n2 to n1");
    SAYS("+ 181 web on n2: restart it");
    SAYS("+ 187 web: move from n2 to n1");
}

TEST(test_since_a_time)
{
    scene.service.hold_down_ms = 1000;
    record_opening(&recorder, &scene);
    record_failure();
    record_opinion(&recorder, "web/n2/http", STATE_CRITICAL);
    record_time(&recorder, 60000);
    changed.service.restart_tries = 0;
    ck_assert_int_eq(run_from(0, &changed.policy, SCENE_WALL_MS + 150000), ERR_OK);
    SAYS_NOT("n1 to n2");
    SAYS("+ 181 web: move from n2 to n1");
    ck_assert_int_eq(run_from(0, &changed.policy, SCENE_WALL_MS + 900000), ERR_OK);
    ck_assert(!replay.has_begun);
}

/* An author sends again what it has not seen applied; a policy was one of its facts. */
TEST(test_what_was_sent_again)
{
    recorder.author = 1;
    record_opening(&recorder, &scene);
    ck_assert(record_policy(&recorder, &scene.policy, "second"));
    record_failure();
    struct entry again = recorder.entries[recorder.count - 4];
    uint8_t *bytes = malloc(again.size);
    memcpy(bytes, again.bytes, again.size);
    recorder.entries = realloc(recorder.entries, (size_t)(recorder.count + 1) * sizeof(again));
    recorder.entries[recorder.count++] = (struct entry){bytes, again.size};
    run(&changed.policy);
    SAYS("= 66 web: move from n1 to n2");
    SAYS_NOT("+ ");
    SAYS_NOT("- ");
}

/* Time passes until steps are due, which are not logged. The caller frees them. */
static struct plan_draft *record_until_steps(void)
{
    struct plan_draft *draft = NULL;
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Tick tick = EPHOR__TICK__INIT;
    fact.body_case = EPHOR__FACT__BODY_TICK;
    fact.tick = &tick;
    for (int i = 0; i < 10 && draft == NULL; i++) {
        recorder.at_ms = core_next_deadline(recorder.live.core);
        record_entry(&recorder, &fact);
        draft = plan_facts_draft(recorder.live.core);
    }
    ck_assert_ptr_nonnull(draft);
    return draft;
}

TEST(test_a_log_that_ends_before_its_steps_has_no_difference)
{
    recorder.rules = core_rules_max;
    record_opening(&recorder, &scene);
    record_opinion(&recorder, "web/n1/http", STATE_CRITICAL);
    free(record_until_steps());
    run(&changed.policy);
    SAYS_NOT("+ ");
    SAYS_NOT("- ");
}

static uint64_t first_order(const struct core *core)
{
    recorder.is_due_now = false;
    core_orders(core, recorder_on_order, &recorder);
    ck_assert(recorder.is_due_now);
    return recorder.order.id;
}

/* An order with another number would be simulated, instead of ending as it did in the log. */
TEST(test_overtaken_steps_leave_the_orders_equal)
{
    scene.service.restart_tries = changed.service.restart_tries = 2;
    recorder.rules = core_rules_max;
    record_opening(&recorder, &scene);
    record_opinion(&recorder, "web/n1/http", STATE_CRITICAL);
    record_time(&recorder, 100);
    struct plan_draft *draft = record_until_steps();
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Leader leader = EPHOR__LEADER__INIT;
    leader.controller = 1;
    leader.name = "c1";
    fact.body_case = EPHOR__FACT__BODY_LEADER;
    fact.leader = &leader;
    record_entry(&recorder, &fact);
    fact.body_case = EPHOR__FACT__BODY_STEPS;
    fact.steps = &draft->message;
    record(&recorder, &fact);
    free(draft);
    run(&changed.policy);
    SAYS("try 2 of 2");
    SAYS_NOT("+ ");
    ck_assert_uint_eq(first_order(replay.other.core), first_order(recorder.live.core));
}

TEST(test_garbage_and_newer_rules)
{
    record_opening(&recorder, &scene);
    run(NULL);
    ck_assert_int_eq(replay_apply(&replay, 99, 1, "\xff\xff", 2, &e), ERR_CORRUPT);
    replay.made.core->rules = core_rules_max + 1;
    ck_assert_int_eq(
        replay_apply(&replay, 99, 1, recorder.entries[1].bytes, recorder.entries[1].size, &e),
        ERR_UNSUPPORTED);
}

/* Wherever the log begins, also in the middle of a move. */
TEST(test_from_any_snapshot_on, .rows = 2)
{
    record_opening(&recorder, &scene);
    record_failure();
    for (uint64_t i = 1; i < recorder.count; i++) {
        ck_assert_int_eq(run_from(i, _i ? NULL : &changed.policy, 0), ERR_OK);
        SAYS_NOT("+ ");
        SAYS_NOT("- ");
        ck_assert_str_eq(active(replay.other.core), "n2");
    }
}

SUITE(.setup = setup, .teardown = teardown);
