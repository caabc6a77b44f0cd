/* Rules 48 and 49: what already runs is adopted, and nothing is started next to it. */
#include "tests/unit/core_fixture.h"

#include "tests/harness/harness.h"

static struct bench b;
static struct draft draft;
static const char *const nodes[] = {"n1", "n2", "n3"};

static void setup(void)
{
    draft = draft_pair();
    draft.nodes = draft.members[0][2] = 3;
    draft.run = RUN_ACTIVE;
    draft.is_unprobed = draft.can_restart = true;
}

static void teardown(void)
{
    bench_close(&b);
}

static const struct service *web(void)
{
    return core_service(b.core, 0);
}

static void boot(const char *node, uint64_t id)
{
    bench_take(&b, (struct fact){.kind = FACT_REACH,
                                 .reach = {.controller = 1,
                                           .node = node,
                                           .reachable = true,
                                           .text = "",
                                           .frozen = "",
                                           .boot = id}});
}

static void answer(int32_t member, const char *finding)
{
    ck_assert_uint_ne(probe_of(b.core, member)->order, 0);
    bench_take(&b, (struct fact){.kind = FACT_OUTCOME,
                                 .outcome = {.kind = ORDER_PROBE,
                                             .order = probe_of(b.core, member)->order,
                                             .object = draft.service_names[member / 3],
                                             .node = nodes[member % 3],
                                             .text = finding}});
}

static void report_address(const char *node, bool is_there)
{
    struct member_ready member = {
        .service = "web", .text = is_there ? "it is there" : "", .has_address = is_there};
    bench_take(&b, (struct fact){.kind = FACT_READY, .ready = {1, node, &member, 1}});
}

/* Each member has a letter. Its monitor finds it Active, broken or stopped; or it has none, and its
 * check Passes or fails; or it is unreachable. */
static void arrive(const char *members, const char *holder)
{
    bench_open(&b, &draft);
    for (int i = 0; i < 3; i++)
        if (members[i] == 'u')
            bench_reach(&b, nodes[i], false);
        else
            boot(nodes[i], 1);
    if (holder != NULL)
        report_address(holder, true);
    for (uint32_t i = 0; members[i] != '\0'; i++)
        bench_say(&b, 1, i, members[i] == 'A' || members[i] == 'P' ? STATE_OK : STATE_CRITICAL);
    for (int32_t i = 0; members[i] != '\0'; i++)
        if (members[i] != 'u' && probe_applies(b.core, 0))
            answer(i, members[i] == 'A'   ? PROBE_ACTIVE
                      : members[i] == 'b' ? PROBE_BROKEN
                      : members[i] == 's' ? ""
                                          : PROBE_NO_MONITOR);
}

/* Returns the pending commands, such as "stop web n1, stop web n2". */
static const char *commands(void)
{
    static char text[LINE_SIZE];
    struct bench_orders all = bench_orders(&b);
    text[0] = '\0';
    for (uint32_t i = 0; i < (uint32_t)all.count; i++) {
        const struct order *o = &all.list[i];
        size_t used = strlen(text);
        if (o->vip == NONE && o->kind != ORDER_PROBE)
            text_format(text + used, sizeof(text) - used, "%s%s %s %s", used > 0 ? ", " : "",
                        order_kind_name(o->kind), draft.service_names[o->service], nodes[o->node]);
    }
    return text;
}

static void settle_on_n1(const char *members)
{
    arrive(members, NULL);
    bench_done(&b, ORDER_HOLD, "n1");
    bench_wait(&b, 60000);
    ck_assert_int_eq(web()->verdict, STATE_OK);
}

static void with_roles(struct core *core)
{
    core_service(core, 0)->run = RUN_EVERYWHERE;
    core_service(core, 0)->can_promote = core_service(core, 0)->can_demote = true;
}

static void without_fencing(struct core *core)
{
    core_service(core, 0)->fencing = FENCING_NONE;
}

static void observed(struct core *core)
{
    core_service(core, 0)->is_observed = true;
}

static const struct {
    const char *members, *holder;
    void (*adjust)(struct core *core);
    const char *active, *commands; /* Without both, it waits for a person. */
} arrivals[] = {
    {"sss", NULL, NULL, "n1", "start web n1"},
    {"sss", "n2", NULL, "n2", "start web n2"},
    {"ssA", NULL, NULL, "n3", ""},
    {"usA", NULL, NULL, "n3", ""},
    {"sbs", NULL, NULL, "", "stop web n2"},
    {"sAA", NULL, NULL, "", ""},
    {"sAA", NULL, without_fencing, "", ""},
    {"sAA", "n3", NULL, "n3", "stop web n2"},
    {"ssu", NULL, NULL, "", ""},
    {"ssu", NULL, without_fencing, "n1", "start web n1"},
    {"fPf", NULL, NULL, "n2", ""},
    {"fff", NULL, NULL, "", "stop web n2, stop web n3"},
    {"PPP", NULL, NULL, "", ""},
    {"PPP", NULL, without_fencing, "", "stop web n2, stop web n3"},
    {"PPP", NULL, with_roles, "", "demote web n2, demote web n3"},
    {"PPP", "n2", with_roles, "n2", "demote web n1, demote web n3"},
    {"ssA", NULL, observed, "n3", ""},
    {"sAA", NULL, observed, "", ""},
    {"sAA", "n3", observed, "n3", ""},
    {"ssu", NULL, observed, "", ""},
};

TEST(test_rule_49_the_first_placement_follows_what_runs, .rows = COUNT_OF(arrivals))
{
    draft.adjust = arrivals[_i].adjust;
    arrive(arrivals[_i].members, arrivals[_i].holder);
    ck_assert_str_eq(bench_active(&b), arrivals[_i].active);
    ck_assert_str_eq(commands(), arrivals[_i].commands);
    if (arrivals[_i].active[0] != '\0' || arrivals[_i].commands[0] != '\0')
        return;
    bench_wait(&b, 600000);
    ck_assert_str_eq(commands(), "");
    ck_assert_int_eq(bench_rule(&b), RULE_PROBE_FIRST);
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
}

TEST(a_person_chooses_one_of_two_instances)
{
    arrive("sAA", NULL);
    bench_ask(&b, VERB_FAILOVER, "web", "");
    ck_assert_str_eq(commands(), "");
    bench_ask(&b, VERB_FAILOVER, "web", "n3");
    ck_assert_str_eq(commands(), "stop web n2");
    bench_done(&b, ORDER_STOP, "n2");
    ck_assert_str_eq(bench_active(&b), "n3");
}

TEST(the_instance_that_a_person_leaves_running_is_adopted)
{
    arrive("sAA", NULL);
    bench_wait(&b, 10000);
    answer(1, "");
    ck_assert_str_eq(bench_active(&b), "n3");
    ck_assert_str_eq(commands(), "");
}

TEST(test_rule_48_only_a_declaration_replaces_a_probe, .rows = 2)
{
    arrive("ssu", NULL);
    bench_ask(&b, VERB_FAILOVER, "web", "n1");
    ck_assert_str_eq(commands(), "");
    if (_i == 0)
        bench_declare(&b, "web", "n1");
    else
        bench_ask(&b, VERB_FENCED, "", "n3");
    ck_assert_str_eq(commands(), "start web n1");
}

TEST(a_failed_stop_prevents_the_start_unless_the_checks_fail_there, .rows = 2)
{
    arrive(_i == 0 ? "sbs" : "sfs", NULL);
    bench_end(&b, ORDER_STOP, "n2", RESULT_FAILED);
    ck_assert_str_eq(commands(), _i == 0 ? "" : "start web n1");
}

TEST(a_failed_demotion_is_repeated_after_a_declaration)
{
    draft.adjust = with_roles;
    arrive("PPP", NULL);
    bench_done(&b, ORDER_DEMOTE, "n3");
    bench_end(&b, ORDER_DEMOTE, "n2", RESULT_FAILED);
    bench_declare(&b, "web", "n1");
    ck_assert_str_eq(commands(), "promote web n1");
    bench_done(&b, ORDER_PROMOTE, "n1");
    bench_done(&b, ORDER_HOLD, "n1");
    bench_wait(&b, LEFTOVER_AGAIN_MS);
    ck_assert_str_eq(commands(), "demote web n2");
}

TEST(a_stop_that_hangs_prevents_the_start)
{
    arrive("sfs", NULL);
    bench_wait(&b, 10000);
    ck_assert_str_eq(commands(), "");
    ck_assert_int_eq(bench_rule(&b), RULE_PROBE_FIRST);
}

TEST(a_restart_waits_for_a_standby_that_has_booted)
{
    settle_on_n1("Ass");
    boot("n3", 2);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_str_eq(commands(), "");
    answer(2, "");
    ck_assert_str_eq(commands(), "restart web n1");
}

TEST(a_standby_that_already_serves_replaces_a_failed_member)
{
    settle_on_n1("Ass");
    boot("n3", 2);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    answer(2, PROBE_ACTIVE);
    ck_assert_str_eq(commands(), "stop web n1");
    ck_assert_int_eq(web()->target, 2);
}

TEST(a_standby_that_keeps_starting_is_stopped_three_times, .rows = 2)
{
    settle_on_n1(_i == 0 ? "Ass" : "Pff");
    for (int round = 0; round < 4; round++) {
        bench_wait(&b, 1000);
        bench_say(&b, 1, 1, STATE_CRITICAL);
        bench_say(&b, 1, 1, STATE_OK);
        if (_i == 0)
            answer(1, PROBE_ACTIVE);
        ck_assert_str_eq(commands(), round < 3 ? "stop web n2" : "");
        if (round < 3)
            bench_done(&b, ORDER_STOP, "n2");
    }
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
}

TEST(a_server_that_starts_after_its_demotion_is_demoted_again)
{
    draft.adjust = with_roles;
    draft.can_restart = false;
    arrive("PfP", "n1");
    bench_done(&b, ORDER_DEMOTE, "n2");
    bench_done(&b, ORDER_DEMOTE, "n3");
    ck_assert_str_eq(commands(), "");
    bench_say(&b, 1, 1, STATE_OK);
    bench_say(&b, 1, 1, STATE_CRITICAL); /* The command itself may restart the server. */
    bench_done(&b, ORDER_DEMOTE, "n2");
    bench_say(&b, 1, 1, STATE_OK);
    ck_assert_str_eq(commands(), "");
}

static void with_group(struct core *core)
{
    struct tie *ties = core_change_service(core, core_service(core, 1))->ties;
    ties[0] = (struct tie){DEPENDENCY_TOGETHER, 0};
    ties[1] = (struct tie){DEPENDENCY_REQUIRES, 0};
}

TEST(a_group_is_stopped_from_the_top)
{
    draft.services = 2;
    memcpy(draft.members[1], draft.members[0], sizeof(draft.members[0]));
    draft.adjust = with_group;
    arrive("sAAsAA", NULL);
    bench_ask(&b, VERB_FAILOVER, "web", "n3");
    ck_assert_str_eq(commands(), "stop db n2");
    bench_done(&b, ORDER_STOP, "n2");
    ck_assert_str_eq(commands(), "stop web n2");
}

TEST(an_observed_service_without_results_is_not_down)
{
    draft.run = RUN_EVERYWHERE;
    draft.adjust = observed;
    bench_open(&b, &draft);
    bench_wait(&b, 60000);
    ck_assert_int_eq(web()->verdict, STATE_UNKNOWN);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
}

TEST(a_check_does_not_replace_the_start_of_a_dependent_service)
{
    draft.services = 2;
    memcpy(draft.members[1], draft.members[0], sizeof(draft.members[0]));
    draft.adjust = with_group;
    arrive("sAssPs", NULL);
    ck_assert_str_eq(commands(), "start db n2");
}

TEST(a_master_is_promoted_again_after_its_boot, .rows = 2)
{
    draft.adjust = with_roles;
    arrive("PPP", "n1");
    bench_done(&b, ORDER_DEMOTE, "n2");
    bench_done(&b, ORDER_DEMOTE, "n3");
    bench_done(&b, ORDER_HOLD, "n1");
    bench_ask(&b, VERB_PAUSE, "", "");
    boot("n1", 2);
    if (_i == 1) /* A cut-over ends like this. */
        probe_forget(b.core, 0);
    bench_ask(&b, VERB_RESUME, "", "");
    for (int32_t i = 1; i < 3 && _i == 1; i++)
        answer(i, "");
    ck_assert_str_eq(commands(), "promote web n1");
    bench_done(&b, ORDER_PROMOTE, "n1");
    ck_assert_str_eq(commands(), "");
}

static void with_observed_group(struct core *core)
{
    with_group(core);
    core_service(core, 0)->is_observed = core_service(core, 1)->is_observed = true;
}

static void open_group(void (*adjust)(struct core *core))
{
    draft.services = 2;
    draft.vip[0].service = 1;
    draft.can_restart = false;
    memcpy(draft.members[1], draft.members[0], sizeof(draft.members[0]));
    draft.adjust = adjust;
    arrive("AssAss", NULL);
}

TEST(checks_excuse_no_failed_stop_while_what_they_need_is_new)
{
    draft.services = 2;
    memcpy(draft.members[1], draft.members[0], sizeof(draft.members[0]));
    draft.adjust = with_group;
    arrive("Asssfs", NULL);
    bench_done(&b, ORDER_HOLD, "n1");
    bench_end(&b, ORDER_STOP, "n2", RESULT_FAILED);
    ck_assert_str_eq(commands(), "");
    bench_wait(&b, RETURN_MS);
    bench_end(&b, ORDER_STOP, "n2", RESULT_FAILED);
    ck_assert_int_eq(core_service(b.core, 1)->active, 3);
}

TEST(a_service_is_not_stopped_while_the_one_that_it_requires_is_probed)
{
    open_group(with_group);
    bench_done(&b, ORDER_HOLD, "n1");
    draft.adjust = with_observed_group;
    ck_assert(bench_adopt(&b, &draft));
    draft.adjust = with_group;
    ck_assert(bench_adopt(&b, &draft));
    for (int32_t i = 0; i < 6; i++) {
        ck_assert_str_eq(commands(), "");
        if (i != 3)
            answer(i, i == 0 ? PROBE_ACTIVE : "");
    }
    ck_assert_str_eq(bench_active(&b), "n1");
}

TEST(an_observed_group_returns_to_where_it_runs)
{
    open_group(with_observed_group);
    service_settings(web())->moves_max = 1;
    bench_wait(&b, 10000);
    bench_say(&b, 1, 3, STATE_CRITICAL);
    answer(3, "");
    ck_assert_str_eq(bench_active(&b), "n2");
    bench_wait(&b, 1000);
    bench_say(&b, 1, 3, STATE_OK);
    answer(3, PROBE_ACTIVE);
    ck_assert_str_eq(bench_active(&b), "n1");
    ck_assert_int_eq(core_service(b.core, 1)->active, 3);
}

TEST(moves_that_were_only_reported_cost_no_budget)
{
    draft.run = RUN_EVERYWHERE;
    draft.can_restart = false;
    draft.adjust = observed;
    arrive("PPP", NULL);
    for (int round = 0; round < 3; round++) {
        if (round == 2) {
            draft.adjust = NULL;
            ck_assert(bench_adopt(&b, &draft));
            bench_done(&b, ORDER_HOLD, "n1");
        }
        int32_t failed = web()->active;
        bench_wait(&b, 30000);
        bench_say(&b, 1, (uint32_t)failed, STATE_CRITICAL);
        ck_assert_int_ne(web()->target, failed);
        bench_say(&b, 1, (uint32_t)failed, STATE_OK);
    }
}

TEST(a_new_member_is_probed)
{
    draft.members[0][2] = 0;
    settle_on_n1("As");
    draft.members[0][2] = 3;
    ck_assert(bench_adopt(&b, &draft));
    answer(2, PROBE_ACTIVE);
    ck_assert_str_eq(commands(), "stop web n3");
}

TEST(observation_follows_another_cluster_and_ends_with_new_probes)
{
    draft.adjust = observed;
    arrive("sAs", NULL);
    bench_wait(&b, 60000);
    answer(2, PROBE_ACTIVE);
    answer(1, "");
    ck_assert_str_eq(bench_active(&b), "n3");
    draft.adjust = NULL;
    ck_assert(bench_adopt(&b, &draft));
    for (int32_t i = 0; i < 3; i++)
        answer(i, i == 1 ? PROBE_ACTIVE : "");
    ck_assert_str_eq(bench_active(&b), "n2");
    ck_assert_str_eq(commands(), "");
}

TEST(a_service_without_commands_stays_with_its_foreign_address)
{
    draft.run = RUN_EVERYWHERE;
    draft.failback_auto = true;
    arrive("PPP", "n2");
    bench_wait(&b, 600000);
    ck_assert_str_eq(bench_active(&b), "n2");
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
}

SUITE(.setup = setup, .teardown = teardown);
