/* An instance is stopped with the definition that started it. */
#include "orchestrator/diagnosis/diagnose.h"
#include "orchestrator/machine/adoption.h"
#include "tests/definitions/cluster.h"

#define FILES(settings) SERVICE("files", ON_2 settings)
#define WEB SERVICE("web", ON_2 AGENT(1) "together = \"files\"; " REQUIRES("files"))
#define COMMAND(verb, program, id) #verb " = [ \"/" #program "\", \"" #verb "\", \"" #id "\" ]; "
#define COMMANDS(starter, stopper, id)                                      \
    "run = \"active\"; checks = [ \"port\" ]; " COMMAND(start, starter, id) \
        COMMAND(stop, stopper, id)
#define WORDS(words) "agent = [ " words " ]; checks = [ \"monitor\" ]; "

#define EXPECT(commands) ck_assert_str_eq(cluster_run(45000), commands)
#define EXPECT_RUNNING(instances) ck_assert_str_eq(cluster_instances(), instances)

SUITE(.teardown = cluster_close);

TEST(a_changed_parameter_restarts_it_with_its_dependants)
{
    cluster_start(FILES(AGENT(1)) WEB);
    ck_assert_str_eq(
        cluster_apply(FILES(AGENT(2)) WEB),
        "files will be restarted with its new definition on n1; this also restarts web\n");
    EXPECT("stop web n1, stop files n1, start files#2 n1, start web n1, ");
    ck_assert_uint_eq(cluster.machine.former_definitions.count, 0);
}

static const struct {
    const char *old, *fresh, *commands;
} changes[] = {
    {FILES(COMMANDS(a, b, 1)), FILES(COMMANDS(a, b, 2)), "stop files n1, start files#2 n1, "},
    {FILES(COMMANDS(a, b, 1)), FILES(AGENT(2)), "stop files n1, start files#2 n1, "},
    {FILES(AGENT(1)), FILES(COMMANDS(a, b, 2)), "stop files n1, start files#2 n1, "},
    {FILES(AGENT(1)), FILES(WORDS("\"ocf:test:Other\", \"id=1\"")),
     "stop files n1, start files n1, "},
    {FILES(AGENT(1)), FILES(WORDS("\"ocf:test:Dummy\", \"a=b\", \"id=1\"")),
     "stop files n1, start files n1, "},
    {FILES(COMMANDS(a, b, 1)), FILES(COMMANDS(c, b, 1)), ""},
    {FILES(COMMANDS(a, b, 1)), FILES(COMMANDS(a, c, 1)), ""},
    {FILES(COMMANDS(a, b, 1)),
     FILES(COMMANDS(a, b, 1) "agent = [ \"ocf:test:Dummy\", \"id=1\" ]; "), ""},
    {FILES(AGENT(1)), FILES(AGENT(1) COMMAND(stop, a, 1)), ""},
    {FILES(AGENT(1)),
     FILES("agent = { command = [ \"ocf:test:Dummy\", \"id=1\" ]; timeout = \"7s\"; }; checks = [ "
           "\"monitor\" ]; "),
     ""},
    {FILES(WORDS("\"ocf:test:Dummy\", \"a=1\", \"id=1\"")),
     FILES(WORDS("\"ocf:test:Dummy\", \"id=1\", \"a=1\"")), ""},
};

TEST(only_another_identity_restarts_it, .rows = COUNT_OF(changes))
{
    cluster_start(changes[_i].old);
    bool is_announced = strstr(cluster_apply(changes[_i].fresh), "will be restarted") != NULL;
    EXPECT(changes[_i].commands);
    ck_assert_int_eq(is_announced, changes[_i].commands[0] != '\0');
}

static const struct {
    const char *old, *fresh, *instances;
} kinds[] = {
    {FILES(AGENT(1)), FILES(CLONE(1)), "files n1, files n2, "},
    {FILES(AGENT(1)), FILES(CLONE(2)), "files#2 n1, files#2 n2, "},
    {FILES(CLONE(1)), FILES(AGENT(1)), "files n1, "},
    {FILES(CLONE(1)), FILES(AGENT(2)), "files#2 n1, "},
    {FILES(CLONE(1)), FILES(AGENT(2) "promotable = true; "), "files#2* n1, files#2 n2, "},
    {FILES(AGENT(1) "promotable = true; "), FILES(AGENT(2)), "files#2 n1, "},
};

TEST(another_kind_of_service_leaves_no_old_instance, .rows = COUNT_OF(kinds))
{
    cluster_start(kinds[_i].old);
    cluster_apply(kinds[_i].fresh);
    cluster_run(120000);
    EXPECT_RUNNING(kinds[_i].instances);
}

static void change_while_paused(void)
{
    cluster_start(FILES(AGENT(1)));
    cluster_ask(EPHOR__VERB__PAUSE_OBJECT, "files", "");
    ck_assert_ptr_nonnull(strstr(cluster_apply(FILES(AGENT(2))), "once it is resumed"));
    EXPECT("");
}

TEST(a_change_that_is_taken_back_restarts_nothing)
{
    change_while_paused();
    ck_assert_str_eq(cluster_apply(FILES(AGENT(1))), "");
    cluster_ask(EPHOR__VERB__RESUME_OBJECT, "files", "");
    EXPECT("");
}

TEST(the_first_definition_outlasts_other_policies_and_snapshots)
{
    change_while_paused();
    cluster_restore();
    cluster_apply(SERVICE("added", ON_2 AGENT(1)) FILES(AGENT(3)));
    EXPECT("start added n1, ");
    cluster_restore();
    cluster_ask(EPHOR__VERB__RESUME_OBJECT, "files", "");
    EXPECT("stop files n1, start files#3 n1, ");
}

TEST(a_snapshot_with_wrong_definitions_is_refused, .rows = 5)
{
    struct machine other;
    struct errbuf e;
    size_t size;
    change_while_paused();
    uint8_t *bytes = machine_snapshot(&cluster.machine, &size);
    Ephor__Snapshot *snapshot = ephor__snapshot__unpack(NULL, size, bytes), damaged = *snapshot;
    Ephor__FormerDefinition former = *snapshot->former_definitions[0], *list[] = {&former, &former};
    Ephor__Service service = *former.service;
    damaged.former_definitions = list;
    damaged.n_former_definitions = _i == 0 ? 0 : _i == 1 ? 2 : 1;
    former.service = _i == 2 ? NULL : &service;
    service.name = _i == 3 ? FLEET_TEXT("other") : service.name;
    former.policy_index += _i == 4;
    machine_init(&other);
    ck_assert_int_eq(machine_become(&other, cluster.machine.index, 1, &damaged, &e), ERR_CORRUPT);
    ephor__snapshot__free_unpacked(snapshot, NULL);
    free(bytes);
}

TEST(a_start_that_is_open_keeps_its_definition)
{
    cluster_start(FILES(AGENT(1)));
    cluster_set_fault("start", FAULT_HANGS);
    cluster_ask(EPHOR__VERB__FAILOVER, "files", "n2");
    cluster_run(2000);
    cluster_apply(FILES(AGENT(2)));
    cluster_set_fault("", FAULT_NONE);
    EXPECT("start files n2, stop files n2, start files#2 n2, ");
}

TEST(a_failed_stop_starts_no_second_instance_and_can_be_corrected)
{
    cluster_start(FILES(COMMANDS(a, b, 1)));
    cluster_set_fault("stop files n1", FAULT_FAILS);
    cluster_apply(FILES(COMMANDS(a, b, 2)));
    ck_assert_str_eq(cluster_run(10000), "stop files n1, ");
    ck_assert_ptr_nonnull(
        strstr(cluster_apply(FILES(COMMANDS(a, c, 2))), "may keep running on n1"));
    ck_assert_uint_eq(cluster.machine.former_definitions.count, 0);
}

TEST(a_node_that_was_away_is_cleared_with_the_old_definition)
{
    cluster_start(FILES(AGENT(1) "fencing = \"none\"; "));
    cluster_set_fault("stop files n1", FAULT_HANGS);
    cluster_ask(EPHOR__VERB__FAILOVER, "files", "n2");
    cluster_apply(FILES(AGENT(2) "fencing = \"none\"; "));
    cluster_run(120000);
    cluster_set_fault("", FAULT_NONE);
    cluster_run(900000);
    EXPECT_RUNNING("files#2 n2, ");
}

static const struct {
    const char *old, *fresh, *said, *commands;
} notices[] = {
    {FILES(AGENT(1)) WEB, FILES(AGENT(1)),
     "web is removed, but keeps running on n1; to stop it, run 'ephorctl stop web' before it is "
     "removed\n",
     ""},
    {FILES(AGENT(1)), SERVICE("files", ON_2 AGENT(2) "mode = \"observe\"; "),
     "files may keep running on n1 with its earlier definition, which Ephor will not use again: "
     "stop that instance by hand\n",
     ""},
    {SERVICE("files", ON_3 CLONE(1)), FILES(CLONE(1)),
     "files keeps running on n3, where it is no longer a member: stop it there by hand\n", ""},
    {FILES(COMMANDS(a, b, 1)), FILES(COMMANDS(a, c, 1)),
     "files keeps running on n1; the changed command applies when it is next needed\n", ""},
    {FILES(CLONE(1)), FILES(AGENT(1)), "files will be stopped on all members but the active one\n",
     "stop files n2, "},
    {SERVICE("web", ON_2 AGENT(1)), FILES(AGENT(1)) WEB,
     "web will be stopped until files runs, which it requires\n",
     "stop web n1, start files n1, start web n1, "},
};

TEST(the_journal_says_what_happens, .rows = COUNT_OF(notices))
{
    cluster_start(notices[_i].old);
    ck_assert_str_eq(cluster_apply(notices[_i].fresh), notices[_i].said);
    EXPECT(notices[_i].commands);
}

TEST(a_stopped_service_changes_and_leaves_without_a_word)
{
    cluster_start(FILES(AGENT(1)) WEB);
    cluster_ask(EPHOR__VERB__STOP_SERVICE, "files", "");
    EXPECT("stop web n1, stop files n1, ");
    ck_assert_str_eq(cluster_apply(FILES(AGENT(2))), "");
    cluster_ask(EPHOR__VERB__START_SERVICE, "files", "");
    EXPECT("start files#2 n1, ");
}

static void count_unmanaged(void *count, const struct consequence *consequence)
{
    *(int *)count += consequence->kind == CONSEQUENCE_UNMANAGED;
}

TEST(earlier_rules_restart_nothing_and_the_forecast_says_so)
{
    int count = 0;
    cluster_open_with_rules(FILES(AGENT(1)), RULES_PLANNER - 1);
    EXPECT("start files n1, ");
    ck_assert_str_eq(cluster_apply(FILES(AGENT(2))), "");
    ck_assert_uint_eq(cluster.machine.former_definitions.count, 0);
    struct conf *conf = fleet_load(cluster_text(FILES(AGENT(3))));
    ck_assert(adoption_foresee(&cluster.machine, conf_packed(conf), count_unmanaged, &count));
    ck_assert_int_eq(count, 1);
    conf_free(conf);
}

#define FRONT(name, settings) SERVICE(name, ON_2 "vips = [ \"front\" ]; " settings)

TEST(a_renamed_service_keeps_its_address_and_its_node, .rows = 2)
{
    cluster_start(_i ? FRONT("shop", AGENT(1)) : FRONT("shop", CLONE(1)));
    cluster_ask(EPHOR__VERB__FAILOVER, "shop", "n2");
    cluster_run(45000);
    int64_t held_ms = core_vip(cluster.machine.core, 0)->since_ms;
    cluster_start_by_hand("store", "n2");
    if (!_i)
        cluster_start_by_hand("store", "n1");
    cluster_apply(_i ? FRONT("store", AGENT(1)) : FRONT("store", CLONE(1)));
    EXPECT("");
    const struct vip *vip = core_vip(cluster.machine.core, 0);
    ck_assert_int_eq(vip->phase, VIP_HELD);
    ck_assert_int_eq(vip->holder, 1);
    ck_assert_int_eq(vip->since_ms, held_ms);
}

/* ---------------------------------------------------------------- what Ephor says */

static const char *why(const char *service)
{
    static struct explanation lines[EXPLANATIONS_MAX];
    const struct core *core = cluster.machine.core;
    return lines[core_explain(core, core_find_service(core, service), lines) - 1].text;
}

TEST(why_names_a_failed_fence_and_the_way_out)
{
    cluster_start(FILES(AGENT(1)));
    cluster_add_fence_devices();
    cluster_set_fault("fence", FAULT_FAILS);
    cluster_cut("n1", true);
    ck_assert_str_eq(cluster_run(10000), "fence n1, ");
    ck_assert_ptr_nonnull(strstr(why("files"), "'ephorctl fence n1 --done'"));
}

TEST(a_follower_does_not_offer_a_failback_of_its_own)
{
    cluster_start(FILES(AGENT(1)) WEB);
    cluster_ask(EPHOR__VERB__FAILOVER, "files", "n2");
    cluster_run(45000);
    ck_assert_ptr_nonnull(strstr(why("files"), "higher priority"));
    ck_assert_str_eq(why("web"), "n2 is ok");
}

#define DISK(id) SERVICE("files", ON_2 AGENT(id) "promotable = true; ")

TEST(the_restart_of_a_standby_announces_no_dependants)
{
    cluster_start(DISK(1) WEB);
    cluster_apply(DISK(2) WEB);
    ck_assert_str_eq(cluster_run(1000), "stop files n2, start files#2 n2, ");
    ck_assert_str_eq(cluster_apply(DISK(1) WEB),
                     "files will be restarted with its new definition on n2\n");
}

TEST(a_stack_that_is_down_is_no_widespread_failure)
{
    struct diagnosis diagnosis;
    cluster_start(FILES(AGENT(1)) WEB SERVICE("cron", ON_2 AGENT(1) REQUIRES("web")));
    cluster_power_off("n1");
    cluster_run(5000);
    diagnose_all(cluster.machine.core, &diagnosis);
    ck_assert_int_eq(diagnosis.kind, DIAGNOSIS_NONE);
}

TEST(a_new_group_announces_its_move)
{
    cluster_start(FILES(AGENT(1)) SERVICE("web", ON_2 AGENT(1)));
    cluster_ask(EPHOR__VERB__FAILOVER, "web", "n2");
    cluster_run(45000);
    ck_assert_str_eq(cluster_apply(FILES(AGENT(1)) WEB), "web will move to n1, where files is\n");
}

TEST(a_clone_that_is_down_names_what_it_lacks)
{
    cluster_open(FILES(AGENT(1))
                     SERVICE("web", ON_2 CLONE(1) "active = \"all\"; " REQUIRES("files")));
    cluster_set_fault("start files", FAULT_FAILS);
    cluster_run(20000);
    ck_assert_msg(strstr(why("web"), "files") != NULL, "%s", why("web"));
}

TEST(after_also_holds_if_the_later_service_is_found_dead_first)
{
    cluster_start(FILES(AGENT(1)) SERVICE("cron", ON_2 AGENT(1) "after = [ \"files\" ]; "));
    cluster_crash("cron", "n1");
    cluster_run(1000);
    cluster_crash("files", "n1");
    EXPECT("restart files n1, restart cron n1, ");
}
