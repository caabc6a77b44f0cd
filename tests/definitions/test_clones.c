/* Clones that require other services. */
#include "orchestrator/machine/roll_obstacles.h"
#include "tests/definitions/cluster.h"

#define MOUNT(id) SERVICE("mount", ON_2 CLONE(id))
#define WEB SERVICE("web", ON_2 CLONE(1) REQUIRES("mount"))
#define BOTH_RUN "mount n1, mount n2, web n1, web n2, "
#define DB_AND_WEB SERVICE("db", ON_2 AGENT(1)) SERVICE("web", ON_2 CLONE(1) REQUIRES("db"))
#define PROMOTABLE(id) SERVICE("db", ON_2 AGENT(id) "promotable = true; " REQUIRES("mount"))
#define SPREAD(id) \
    SERVICE("web", ON_3 AGENT(id) "active = \"all\"; vips = [ \"front\" ]; " REQUIRES("mount"))

#define EXPECT(commands) ck_assert_str_eq(cluster_run(45000), commands)
#define EXPECT_RUNNING(instances) ck_assert_str_eq(cluster_instances(), instances)

SUITE(.teardown = cluster_close);

TEST(the_first_start_is_in_order_and_stops_nothing)
{
    cluster_open(MOUNT(1) WEB);
    ck_assert_str_eq(cluster_run(20000),
                     "start mount n1, start mount n2, start web n1, start web n2, ");
    EXPECT_RUNNING(BOTH_RUN);
}

TEST(a_restart_concerns_only_its_own_node, .rows = 2)
{
    cluster_start(MOUNT(1) WEB);
    cluster_crash("mount", _i ? "n2" : "n1");
    EXPECT(_i ? "stop web n2, restart mount n2, start web n2, "
              : "stop web n1, restart mount n1, start web n1, ");
    EXPECT_RUNNING(BOTH_RUN);
}

TEST(an_instance_that_has_worked_is_restarted_soon_after_the_first_start)
{
    cluster_open(MOUNT(1));
    cluster_run(4000);
    cluster_crash("mount", "n2");
    ck_assert_str_eq(cluster_run(3000), "restart mount n2, ");
}

TEST(a_chain_stops_from_the_top)
{
    cluster_start(MOUNT(1) WEB SERVICE("proxy", ON_2 CLONE(1) REQUIRES("web")));
    cluster_crash("mount", "n1");
    EXPECT("stop proxy n1, stop web n1, restart mount n1, start web n1, start proxy n1, ");
}

TEST(a_mount_that_stays_down_keeps_only_its_node_stopped)
{
    cluster_start(MOUNT(1) WEB);
    cluster_set_fault("restart mount n1", FAULT_FAILS);
    cluster_crash("mount", "n1");
    ck_assert_ptr_null(strstr(cluster_run(120000), "n2"));
    EXPECT_RUNNING("mount n2, web n2, ");
    cluster_set_fault("", FAULT_NONE);
    cluster_ask(EPHOR__VERB__RESTART_MEMBER, "mount", "n1");
    EXPECT("restart mount n1, start web n1, ");
}

TEST(all_instances_make_way_for_a_move)
{
    cluster_start(DB_AND_WEB);
    cluster_ask(EPHOR__VERB__FAILOVER, "db", "n2");
    EXPECT("stop web n1, stop web n2, stop db n1, start db n2, start web n1, start web n2, ");
}

TEST(all_instances_make_way_for_a_restart)
{
    cluster_start(DB_AND_WEB);
    cluster_crash("db", "n1");
    EXPECT("stop web n1, stop web n2, restart db n1, start web n1, start web n2, ");
}

TEST(they_return_after_the_node_of_the_required_service_has_died)
{
    cluster_start(SERVICE("db", ON_2 AGENT(1) "fencing = \"none\"; ")
                      SERVICE("web", ON_2 CLONE(1) REQUIRES("db")));
    cluster_power_off("n1");
    EXPECT("stop web n2, start db n2, start web n2, ");
    cluster_power_on("n1");
    cluster_run(45000);
    EXPECT_RUNNING("db n2, web n1, web n2, ");
}

TEST(a_node_that_has_booted_starts_them_in_order, .rows = 2)
{
    const char *node = _i ? "n2" : "n1";
    cluster_start(MOUNT(1) WEB);
    cluster_power_off(node);
    ck_assert_str_eq(cluster_run(30000), "");
    cluster_power_on(node);
    EXPECT(_i ? "start mount n2, start web n2, " : "start mount n1, start web n1, ");
}

#define DB_AND_WIDE_WEB SERVICE("db", ON_2 AGENT(1)) SERVICE("web", ON_3 CLONE(1) REQUIRES("db"))

TEST(an_instance_that_was_cut_off_is_restarted_when_it_returns, .rows = 2)
{
    cluster_start(DB_AND_WIDE_WEB);
    cluster_cut("n3", true);
    EXPECT("");
    if (_i)
        cluster_crash("db", "n1");
    else
        cluster_ask(EPHOR__VERB__FAILOVER, "db", "n2");
    cluster_run(45000);
    cluster_restore();
    cluster_cut("n3", false);
    EXPECT("stop web n3, start web n3, ");
}

TEST(an_unreachable_instance_that_works_holds_a_planned_stop)
{
    cluster_start(SERVICE("db", ON_2 AGENT(1)) SERVICE(
        "web", ON_3 "agent = [ \"ocf:test:Dummy\", \"id=1\" ]; "
                    "checks = [ \"port\" ]; run = \"everywhere\"; " REQUIRES("db")));
    cluster_cut_ssh("n3", true);
    EXPECT("");
    cluster_ask(EPHOR__VERB__STOP_SERVICE, "db", "");
    ck_assert_ptr_null(strstr(cluster_run(45000), "db"));
    cluster_cut_ssh("n3", false);
    EXPECT("stop web n3, stop db n1, ");
}

TEST(it_is_left_alone_if_nothing_was_stopped_beneath_it)
{
    cluster_start(DB_AND_WIDE_WEB);
    cluster_cut("n3", true);
    cluster_set_fault("stop web n2", FAULT_FAILS);
    EXPECT("");
    cluster_ask(EPHOR__VERB__FAILOVER, "db", "n2");
    cluster_run(45000);
    cluster_cut("n3", false);
    EXPECT("");
}

TEST(a_failed_stop_keeps_the_required_service_in_place, .rows = 2)
{
    cluster_start(DB_AND_WEB);
    cluster_set_fault("stop web n2", _i ? FAULT_HANGS : FAULT_FAILS);
    cluster_ask(EPHOR__VERB__FAILOVER, "db", "n2");
    ck_assert_str_eq(cluster_run(180000), "stop web n1, stop web n2, start web n1, ");
    EXPECT_RUNNING("db n1, web n1, web n2, ");
}

TEST(a_failed_stop_delays_the_repair_of_the_mount, .rows = 2)
{
    cluster_start(MOUNT(1) WEB);
    cluster_set_fault("stop web n2", _i ? FAULT_HANGS : FAULT_FAILS);
    cluster_crash("mount", "n2");
    EXPECT("stop web n2, ");
    cluster_set_fault("", FAULT_NONE);
    ck_assert_ptr_null(strstr(cluster_run(300000), "n1"));
    EXPECT_RUNNING(BOTH_RUN);
}

TEST(why_names_the_failed_stop_that_delays_a_repair)
{
    struct explanation why[EXPLANATIONS_MAX];
    cluster_start(MOUNT(1) WEB);
    cluster_set_fault("stop web n2", FAULT_FAILS);
    cluster_crash("mount", "n2");
    EXPECT("stop web n2, ");
    const struct core *core = cluster.machine.core;
    uint32_t count = core_explain(core, core_find_service(core, "mount"), why);
    ck_assert_ptr_nonnull(strstr(why[count - 1].text, "the stop of web on n2 has failed"));
}

TEST(a_failed_start_is_repaired)
{
    cluster_start(MOUNT(1) WEB);
    cluster_set_fault("start web n2", FAULT_FAILS);
    cluster_crash("mount", "n2");
    EXPECT("stop web n2, restart mount n2, start web n2, restart web n2, ");
}

TEST(a_standby_stops_without_touching_the_promoted_instance)
{
    cluster_start(MOUNT(1) PROMOTABLE(1));
    EXPECT_RUNNING("db* n1, db n2, mount n1, mount n2, ");
    cluster_crash("mount", "n2");
    EXPECT("stop db n2, restart mount n2, start db n2, ");
}

TEST(a_promoted_instance_is_demoted_before_it_stops)
{
    cluster_start(MOUNT(1) PROMOTABLE(1));
    cluster_crash("mount", "n1");
    EXPECT("demote db n1, stop db n1, restart mount n1, start db n1, promote db n1, ");
}

TEST(a_role_on_another_node_does_not_hold_up_the_mount)
{
    cluster_start(MOUNT(1) PROMOTABLE(1));
    cluster_ask(EPHOR__VERB__FAILOVER, "db", "n2");
    EXPECT("demote db n1, promote db n2, ");
    cluster_crash("mount", "n1");
    EXPECT("stop db n1, restart mount n1, start db n1, ");
}

TEST(maintenance_moves_the_role_and_stops_no_instance)
{
    cluster_start(MOUNT(1) WEB PROMOTABLE(1));
    cluster_ask(EPHOR__VERB__MAINTENANCE_ON, "", "n1");
    EXPECT("demote db n1, promote db n2, ");
}

TEST(a_role_that_made_way_for_a_drain_does_not_return_to_that_node)
{
    cluster_start(SERVICE("mount", ON_2 AGENT(1)) PROMOTABLE(1));
    cluster_set_fault("start db n2", FAULT_HANGS);
    cluster_ask(EPHOR__VERB__MAINTENANCE_ON, "", "n1");
    ck_assert_ptr_null(strstr(cluster_run(8000), "promote"));
    cluster_set_fault("", FAULT_NONE);
    EXPECT("start db n2, promote db n2, ");
}

TEST(a_service_that_runs_once_is_interrupted_once_by_a_roll)
{
    cluster_start(MOUNT(1) WEB SERVICE("job", ON_2 AGENT(1) REQUIRES("web")));
    cluster_apply(MOUNT(2) WEB SERVICE("job", ON_2 AGENT(1) REQUIRES("web")));
    const char *first = strstr(cluster_run(90000), "stop job");
    ck_assert(first != NULL && strstr(first + 1, "stop job") == NULL);
    EXPECT_RUNNING("job n1, mount#2 n1, mount#2 n2, web n1, web n2, ");
}

TEST(the_role_leaves_a_node_whose_mount_stays_down)
{
    cluster_start(MOUNT(1) PROMOTABLE(1));
    cluster_set_fault("restart mount n1", FAULT_FAILS);
    cluster_crash("mount", "n1");
    cluster_run(45000);
    EXPECT_RUNNING("db* n2, mount n2, ");
}

#define JOB SERVICE("job", ON_2 AGENT(1) REQUIRES("mount"))
#define WORKER SERVICE("worker", ON_2 AGENT(1) REQUIRES("job"))

/* The job runs on n2, and so not on the member that the mount calls active. */
static void start_job_on_n2(const char *services)
{
    cluster_start(services);
    cluster_ask(EPHOR__VERB__FAILOVER, "job", "n2");
    cluster_run(90000);
}

TEST(a_service_that_runs_once_needs_the_instance_on_its_node)
{
    start_job_on_n2(MOUNT(1) JOB WORKER);
    cluster_crash("mount", "n1");
    EXPECT("restart mount n1, ");
    cluster_crash("mount", "n2");
    EXPECT("stop worker n1, stop job n2, restart mount n2, start job n2, start worker n1, ");
    cluster_ask(EPHOR__VERB__STOP_SERVICE, "mount", "");
    EXPECT("stop worker n1, stop mount n1, stop job n2, stop mount n2, ");
}

TEST(the_drain_of_another_node_leaves_it_alone)
{
    start_job_on_n2(MOUNT(1) JOB);
    cluster_ask(EPHOR__VERB__MAINTENANCE_ON, "", "n1");
    EXPECT("");
}

TEST(it_leaves_and_avoids_a_node_whose_mount_stays_down, .rows = 2)
{
    start_job_on_n2(_i ? SERVICE("mount", ON_2 CLONE(1) "restart_budget = 0; ") JOB : MOUNT(1) JOB);
    cluster_set_fault("restart mount n2", FAULT_FAILS);
    cluster_crash("mount", "n2");
    cluster_run(45000);
    EXPECT_RUNNING("job n1, mount n1, ");
    cluster_ask(EPHOR__VERB__MAINTENANCE_ON, "", "n1");
    EXPECT(_i ? "" : "restart mount n2, ");
}

TEST(a_group_leaves_the_node_whose_mount_a_follower_lacks)
{
    cluster_start(MOUNT(1) SERVICE("disk", ON_2 AGENT(1))
                      SERVICE("job", ON_2 AGENT(1) "together = \"disk\"; " REQUIRES("mount")));
    cluster_set_fault("restart mount n1", FAULT_FAILS);
    cluster_crash("mount", "n1");
    cluster_run(45000);
    EXPECT_RUNNING("disk n2, job n2, mount n2, ");
}

TEST(its_failed_stop_keeps_only_the_instance_on_its_node)
{
    start_job_on_n2(MOUNT(1) JOB);
    cluster_set_fault("stop job", FAULT_FAILS);
    cluster_ask(EPHOR__VERB__RESTART_MEMBER, "mount", "n2");
    EXPECT("stop job n2, ");
    cluster_crash("mount", "n1");
    ck_assert_str_eq(cluster_run(10000), "restart mount n1, ");
}

TEST(a_failed_stop_does_not_hold_up_a_service_whose_node_has_died, .rows = 2)
{
    cluster_start(SERVICE("db", ON_2 AGENT(1) "fencing = \"none\"; ")
                      SERVICE("web", ON_2 CLONE(1) REQUIRES("db")));
    cluster_set_fault("stop web n2", _i ? FAULT_HANGS : FAULT_FAILS);
    cluster_power_off("n1");
    ck_assert_str_eq(cluster_run(300000), "stop web n2, start db n2, ");
}

TEST(the_leftovers_of_a_node_stop_from_the_top)
{
    cluster_start(SERVICE("disk", ON_2 AGENT(1) "fencing = \"none\"; ")
                      SERVICE("web", ON_2 AGENT(1) "fencing = \"none\"; " REQUIRES("disk")));
    cluster_cut("n1", true);
    EXPECT("start disk n2, start web n2, ");
    cluster_cut("n1", false);
    EXPECT("stop web n1, stop disk n1, ");
}

TEST(nothing_starts_on_a_service_that_its_failed_stop_has_ended)
{
    cluster_start(SERVICE("disk", ON_2 AGENT(1)) SERVICE("web", ON_2 AGENT(1) REQUIRES("disk")));
    cluster_set_fault("stop disk n1", FAULT_FAILS_AFTER_ALL);
    cluster_ask(EPHOR__VERB__FAILOVER, "disk", "n2");
    EXPECT("stop web n1, stop disk n1, restart disk n1, start web n1, ");
}

TEST(nothing_starts_on_an_instance_that_its_failed_stop_has_ended)
{
    cluster_start(MOUNT(1) WEB SERVICE("proxy", ON_2 CLONE(1) REQUIRES("web")));
    cluster_set_fault("stop web n1", FAULT_FAILS_AFTER_ALL);
    cluster_ask(EPHOR__VERB__RESTART_MEMBER, "mount", "n1");
    EXPECT("stop proxy n1, stop web n1, restart web n1, start proxy n1, ");
}

/* Its monitor passes for a standby, too. */
TEST(nothing_starts_on_a_role_that_its_failed_demotion_has_ended)
{
    cluster_start(SERVICE("disk", ON_2 AGENT(1) "promotable = true; ")
                      SERVICE("web", ON_2 AGENT(1) REQUIRES("disk")));
    cluster_set_fault("demote disk n1", FAULT_FAILS_AFTER_ALL);
    cluster_ask(EPHOR__VERB__FAILOVER, "disk", "n2");
    EXPECT("stop web n1, demote disk n1, promote disk n1, start web n1, ");
}

TEST(a_restart_comes_after_that_of_the_earlier_service)
{
    cluster_start(SERVICE("app", ON_2 AGENT(1) "after = [ \"db\" ]; ")
                      SERVICE("db", ON_2 AGENT(1)));
    cluster_set_fault("restart db n1", FAULT_HANGS);
    cluster_crash("db", "n1");
    cluster_run(3000);
    cluster_crash("app", "n1");
    ck_assert_str_eq(cluster_run(5000), "");
    cluster_set_fault("", FAULT_NONE);
    ck_assert_ptr_nonnull(strstr(cluster_run(90000), "restart app n1, "));
}

TEST(a_stop_on_request_is_no_failure_that_counts_as_flapping)
{
    cluster_start(MOUNT(1));
    cluster_ask(EPHOR__VERB__STOP_SERVICE, "mount", "");
    EXPECT("stop mount n1, stop mount n2, ");
    const struct core *core = cluster.machine.core;
    ck_assert_uint_eq(core_member_more(core, core_member(core, 0))->falls.count, 0);
}

static int32_t holder(void)
{
    return core_vip(cluster.machine.core, 0)->holder;
}

TEST(the_address_leaves_an_instance_that_is_stopped, .rows = 2)
{
    cluster_start(
        _i ? SERVICE("mount", ON_3 CLONE(1)) SPREAD(1)
           : MOUNT(1) SERVICE("web", ON_2 CLONE(1) "vips = [ \"front\" ]; " REQUIRES("mount")));
    int32_t first = holder();
    const char *node = core_node(cluster.machine.core, first)->name;
    cluster_set_fault("restart mount", FAULT_FAILS);
    cluster_crash("mount", node);
    cluster_run(15000);
    ck_assert(holder() != NONE && holder() != first);
}

TEST(no_address_is_released_that_a_pause_would_keep_free)
{
    cluster_start(SERVICE("mount", ON_3 CLONE(1)) SPREAD(1));
    int32_t first = holder();
    cluster_ask(EPHOR__VERB__PAUSE, "", "");
    cluster_ask(EPHOR__VERB__RESTART_MEMBER, "mount", core_node(cluster.machine.core, first)->name);
    cluster_run(45000);
    ck_assert_int_eq(holder(), first);
}

TEST(new_parameters_roll_over_the_nodes)
{
    cluster_start(MOUNT(1) WEB);
    ck_assert_str_eq(cluster_apply(MOUNT(2) WEB),
                     "mount will be restarted with its new definition on n1, n2, one at a time; "
                     "this also restarts web\n");
    EXPECT("stop web n2, stop mount n2, start mount#2 n2, start web n2, "
           "stop web n1, stop mount n1, start mount#2 n1, start web n1, ");
}

TEST(an_active_active_service_rolls_too)
{
    cluster_start(SERVICE("mount", ON_3 CLONE(1)) SPREAD(1));
    cluster_apply(SERVICE("mount", ON_3 CLONE(1)) SPREAD(2));
    EXPECT(
        "stop web n1, start web#2 n1, stop web n2, start web#2 n2, stop web n3, start web#2 n3, ");
}

TEST(parameters_that_do_not_work_cost_one_node)
{
    cluster_start(MOUNT(1) WEB);
    cluster_set_fault("start mount#2", FAULT_FAILS);
    cluster_apply(MOUNT(2) WEB);
    cluster_run(1500);
    cluster_set_fault("restart mount#2", FAULT_FAILS);
    cluster_crash("mount", "n2");
    cluster_run(600000);
    EXPECT_RUNNING("mount n1, web n1, ");
    cluster_apply(MOUNT(1) WEB);
    ck_assert_ptr_null(strstr(cluster_run(900000), "n1"));
    EXPECT_RUNNING(BOTH_RUN);
}

TEST(an_old_instance_that_fails_does_not_wait_for_its_turn)
{
    cluster_start(MOUNT(1));
    cluster_set_fault("start mount#2 n2", FAULT_HANGS);
    cluster_apply(MOUNT(2));
    cluster_run(2000);
    cluster_crash("mount", "n1");
    ck_assert_str_eq(cluster_run(20000), "stop mount n1, start mount#2 n1, ");
}

TEST(the_promoted_instance_is_renewed_last)
{
    cluster_start(MOUNT(1) PROMOTABLE(1));
    cluster_apply(MOUNT(1) PROMOTABLE(2));
    EXPECT("stop db n2, start db#2 n2, demote db n1, stop db n1, start db#2 n1, promote db#2 n1, ");
}

TEST(a_changed_dependant_is_renewed_by_the_restart_beneath_it)
{
    cluster_start(MOUNT(1) WEB);
    cluster_apply(MOUNT(2) SERVICE("web", ON_2 CLONE(2) REQUIRES("mount")));
    EXPECT("stop web n2, stop mount n2, start mount#2 n2, start web#2 n2, "
           "stop web n1, stop mount n1, start mount#2 n1, start web#2 n1, ");
}

#define DISK_AND_FILES(id)                                \
    SERVICE("disk", ON_2 AGENT(id) "promotable = true; ") \
    SERVICE("files", ON_2 AGENT(id) REQUIRES("disk") "together = \"disk\"; ")

TEST(a_new_definition_does_not_start_on_the_old_one)
{
    cluster_start(DISK_AND_FILES(1));
    cluster_apply(DISK_AND_FILES(2));
    EXPECT("stop disk n2, start disk#2 n2, stop files n1, demote disk n1, stop disk n1, "
           "start disk#2 n1, promote disk#2 n1, start files#2 n1, ");
}

#define TWO_BASES(id)                                                  \
    MOUNT(id)                                                          \
    SERVICE("cache", "members = ( { node = \"n2\"; priority = 3; }, "  \
                     "{ node = \"n1\"; priority = 2; } ); " CLONE(id)) \
    SERVICE("web", ON_2 CLONE(1) "requires = [ \"mount\", \"cache\" ]; ")

TEST(two_changed_requirements_leave_one_instance_running)
{
    cluster_start(TWO_BASES(1));
    cluster_apply(TWO_BASES(2));
    for (int i = 0; i < 200; i++) {
        cluster_run(250);
        ck_assert_ptr_nonnull(strstr(cluster_instances(), "web"));
    }
    EXPECT_RUNNING("cache#2 n1, cache#2 n2, mount#2 n1, mount#2 n2, web n1, web n2, ");
}

TEST(a_second_change_finds_the_instance_that_is_being_started)
{
    cluster_start(MOUNT(1));
    cluster_set_fault("start", FAULT_HANGS);
    cluster_apply(MOUNT(2));
    ck_assert_str_eq(cluster_run(3000), "stop mount n2, start mount#2 n2, ");
    cluster_apply(MOUNT(3));
    cluster_set_fault("", FAULT_NONE);
    EXPECT(
        "start mount#2 n2, stop mount#2 n2, start mount#3 n2, stop mount n1, start mount#3 n1, ");
}

TEST(a_result_from_before_the_restart_does_not_let_the_roll_go_on)
{
    cluster_start(MOUNT(1));
    cluster_set_interval(8000);
    cluster_set_fault("start mount#2", FAULT_IS_USELESS);
    cluster_apply(MOUNT(2));
    ck_assert_str_eq(cluster_run(12000), "stop mount n2, start mount#2 n2, ");
}

TEST(a_roll_never_makes_the_service_critical)
{
    cluster_start(MOUNT(1) WEB);
    cluster_apply(MOUNT(2) WEB);
    for (int i = 0; i < 60; i++) {
        cluster_run(1);
        for (int32_t s = 0; s < 2; s++)
            ck_assert_int_ne(core_service(cluster.machine.core, s)->verdict, STATE_CRITICAL);
    }
}

TEST(a_request_stops_and_starts_them_in_order)
{
    cluster_start(MOUNT(1) WEB);
    cluster_ask(EPHOR__VERB__STOP_SERVICE, "mount", "");
    EXPECT("stop web n1, stop web n2, stop mount n1, stop mount n2, ");
    cluster_power_off("n2");
    cluster_power_on("n2");
    cluster_run(45000);
    EXPECT_RUNNING("");
    cluster_ask(EPHOR__VERB__START_SERVICE, "mount", "");
    EXPECT("start mount n1, start mount n2, start web n1, start web n2, ");
}

TEST(instances_that_are_started_by_hand_are_stopped_again_but_not_in_a_loop)
{
    cluster_start(MOUNT(1) WEB);
    cluster_ask(EPHOR__VERB__STOP_SERVICE, "mount", "");
    cluster_run(45000);
    for (int i = 0; i < 4; i++) {
        cluster_start_by_hand("mount", "n2");
        cluster_start_by_hand("web", "n2");
        ck_assert_str_eq(cluster_run(10000), i < 3 ? "stop web n2, stop mount n2, " : "");
    }
    ck_assert_str_eq(cluster_run(60000), "stop web n2, stop mount n2, ");
}

TEST(an_instance_that_came_up_during_its_stop_is_stopped_again)
{
    cluster_start(MOUNT(1));
    cluster_crash("mount", "n2");
    cluster_set_fault("restart", FAULT_FAILS);
    cluster_run(5000);
    cluster_ask(EPHOR__VERB__STOP_SERVICE, "mount", "");
    cluster_set_interval(1000);
    cluster_run(500);
    cluster_start_by_hand("mount", "n2");
    cluster_run(15000);
    EXPECT_RUNNING("");
}

TEST(a_move_starts_a_service_after_the_one_that_it_comes_after)
{
    cluster_start(SERVICE("app", ON_2 AGENT(1) "after = [ \"db\" ]; ")
                      SERVICE("db", ON_2 AGENT(1)));
    cluster_ask(EPHOR__VERB__MAINTENANCE_ON, "", "n1");
    EXPECT("stop app n1, stop db n1, start db n2, start app n2, ");
}

#define GROUP(more) \
    SERVICE("disk", ON_2 AGENT(1)) SERVICE("job", ON_2 AGENT(1) "together = \"disk\"; " more)

TEST(a_new_tie_of_a_follower_moves_its_group_apart)
{
    cluster_start(SERVICE("db", ON_2 AGENT(1)) GROUP(""));
    cluster_ask(EPHOR__VERB__MAINTENANCE_ON, "", "n2");
    cluster_run(45000);
    cluster_ask(EPHOR__VERB__MAINTENANCE_OFF, "", "n2");
    cluster_apply(SERVICE("db", ON_2 AGENT(1)) GROUP("apart = [ \"db\" ]; "));
    cluster_run(45000);
    EXPECT_RUNNING("db n1, disk n2, job n2, ");
}

TEST(a_request_demotes_first)
{
    cluster_start(MOUNT(1) PROMOTABLE(1));
    cluster_ask(EPHOR__VERB__STOP_SERVICE, "db", "");
    cluster_run(45000);
    EXPECT_RUNNING("mount n1, mount n2, ");
    cluster_ask(EPHOR__VERB__START_SERVICE, "db", "");
    EXPECT("start db n1, start db n2, promote db n1, ");
}

TEST(a_stopped_clone_may_become_a_service_that_runs_once)
{
    cluster_start(MOUNT(1) WEB);
    cluster_ask(EPHOR__VERB__STOP_SERVICE, "mount", "");
    cluster_run(45000);
    cluster_apply(SERVICE("mount", ON_2 AGENT(1)) WEB);
    cluster_ask(EPHOR__VERB__START_SERVICE, "mount", "");
    EXPECT("start mount n1, start web n1, start web n2, ");
}

/* ---------------------------------------------------------------- random sequences */

static uint32_t draw(uint32_t *seed, uint32_t count)
{
    *seed = *seed * 1664525 + 1013904223;
    return (*seed >> 16) % count;
}

static const char *write_stack(int kind, const uint32_t ids[3])
{
    static const char *const kinds[] = {"run = \"everywhere\"; ", "promotable = true; ",
                                        "fencing = \"none\"; ", "active = \"all\"; "};
    static const char *const names[] = {"a", "b", "c"};
    static char text[2048];
    text[0] = '\0';
    for (int i = 0; i < 3; i++, kind /= 4)
        text_format(text + strlen(text), sizeof(text) - strlen(text),
                    "%s : { " ON_2 "agent = [ \"ocf:test:Dummy\", \"id=%u\" ]; "
                    "checks = [ \"monitor\" ]; %s%s%s%s}; ",
                    names[i], ids[i], kinds[kind % 4], i > 0 ? "requires = [ \"" : "",
                    i > 0 ? names[i - 1] : "", i > 0 ? "\" ]; " : "");
    return text;
}

/* c requires b, which requires a. Each is a plain, promotable or active/active clone, or runs once.
 * Whatever overlaps, all instances run in the end, and only with the last definition. */
TEST(any_stack_ends_up_running_with_its_last_definition, .rows = 64 * 4)
{
    uint32_t seed = (uint32_t)_i * 7919, ids[3] = {1, 1, 1};
    cluster_start(write_stack(_i, ids));
    for (int step = 0; step < 4; step++) {
        uint32_t service = draw(&seed, 3), what = draw(&seed, 4);
        const char name[] = {(char)('a' + service), '\0'};
        if (what == 0 && step == 1) {
            cluster_crash(name, draw(&seed, 2) ? "n1" : "n2");
        } else if (what == 1) {
            cluster_ask(EPHOR__VERB__STOP_SERVICE, name, "");
            cluster_run(INT64_C(500) * draw(&seed, 8));
            cluster_ask(EPHOR__VERB__START_SERVICE, name, "");
        } else {
            ids[service] = 1 + (ids[service] + draw(&seed, 2)) % 3;
            cluster_apply(write_stack(_i, ids));
        }
        cluster_run(INT64_C(500) * draw(&seed, 8));
        cluster_restore();
    }
    cluster_run(200000);
    ck_assert_str_eq(cluster_run(30000), "");
    const char *running = cluster_instances();
    for (int i = 0, kind = _i; i < 3; i++, kind /= 4) {
        int count = 0, promoted = 0;
        for (const char *at = running; (at = strchr(at, 'a' + i)) != NULL; at++, count++) {
            ck_assert_msg((at[1] == '#' ? (uint32_t)at[2] - '0' : 1) == ids[i], "%s", running);
            promoted += at[strcspn(at, " ") - 1] == '*';
        }
        ck_assert_msg(count == (kind % 4 == 2 ? 1 : 2) && promoted == (kind % 4 == 1), "%s",
                      running);
    }
}

/* Release 0.4.0 accepts the first of these, and its parser refuses the second. */
TEST(only_a_new_kind_of_requirement_waits_for_all_controllers, .rows = 2)
{
    cluster_open_with_rules(SERVICE("mount", ON_3 CLONE(1)), RULES_PLANNER - 1);
    bool is_adopted =
        fleet_adopt(&cluster, cluster_text(_i ? SERVICE("mount", ON_3 CLONE(1)) SPREAD(1)
                                              : SERVICE("mount", ON_3 CLONE(1)) WEB));
    ck_assert_int_eq(is_adopted, !_i);
    ck_assert(is_adopted || strstr(cluster.refusal, "once all controllers") != NULL);
}

static const struct {
    const char *failing, *commands;
    bool has_crashed;
} failed_stops[] = {
    {"stop web n2", "stop web n1, stop web n2, fence n2, restart db n1, start web n1, ", true},
    {"stop web n1", "stop web n1, stop web n2, fence n1, start db n2, start web n2, ", true},
    {"stop web", "stop web n1, stop web n2, ", true},
    {"stop web n2", "stop web n1, stop web n2, start web n1, ", false},
};

TEST(only_the_last_instance_above_an_outage_is_fenced, .rows = COUNT_OF(failed_stops))
{
    cluster_start(DB_AND_WEB);
    cluster_add_fence_devices();
    cluster_set_fault(failed_stops[_i].failing, FAULT_FAILS);
    if (failed_stops[_i].has_crashed)
        cluster_crash("db", "n1");
    else
        cluster_ask(EPHOR__VERB__FAILOVER, "db", "n2");
    ck_assert_str_eq(cluster_run(9000), failed_stops[_i].commands);
}

TEST(a_failed_start_ends_the_renewal_before_the_checks_notice)
{
    cluster_start(MOUNT(1));
    cluster_set_interval(5000);
    cluster_set_fault("start mount#2", FAULT_FAILS);
    cluster_apply(MOUNT(2));
    ck_assert_str_eq(cluster_run(4000), "stop mount n2, start mount#2 n2, ");
}

#define DISK(id) SERVICE("disk", ON_3 AGENT(id) "promotable = true; ")

TEST(a_renewed_primary_is_promoted_at_once_next_to_a_lost_instance)
{
    cluster_start(DISK(1));
    cluster_set_interval(100000);
    cluster_cut_ssh("n3", true);
    cluster_apply(DISK(2));
    for (int i = 0; i < 200 && strstr(cluster_run(500), "demote") == NULL; i++)
        continue;
    ck_assert_str_eq(cluster_run(3000), "stop disk n1, start disk#2 n1, promote disk#2 n1, ");
}

#define FRONT(settings) SERVICE("web", ON_2 CLONE(1) "vips = [ \"front\" ]; " settings)

TEST(a_spread_address_leaves_a_restart_that_hangs)
{
    cluster_start(FRONT("active = \"all\"; "));
    int32_t holder = core_vip(cluster.machine.core, 0)->holder;
    cluster_set_fault("restart web", FAULT_HANGS);
    cluster_crash("web", holder == 0 ? "n1" : "n2");
    cluster_run(3000);
    ck_assert_int_eq(core_vip(cluster.machine.core, 0)->holder, holder);
    cluster_run(5000);
    ck_assert_int_eq(core_vip(cluster.machine.core, 0)->holder, 1 - holder);
}

TEST(the_first_promotion_waits_for_the_preferred_node)
{
    cluster_open(MOUNT(1) PROMOTABLE(1));
    cluster_set_fault("start mount n1", FAULT_HANGS);
    cluster_run(6000);
    cluster_set_fault("", FAULT_NONE);
    cluster_run(20000);
    EXPECT_RUNNING("db* n1, db n2, mount n1, mount n2, ");
}

TEST(after_waits_for_a_stack_on_clones)
{
    cluster_open(MOUNT(1) PROMOTABLE(1) SERVICE("batch", ON_2 AGENT(1) REQUIRES("db"))
                     SERVICE("report", ON_2 AGENT(1) "after = [ \"batch\" ]; "));
    const char *commands = cluster_run(30000), *batch = strstr(commands, "start batch");
    ck_assert_ptr_nonnull(batch);
    ck_assert_ptr_nonnull(strstr(batch, "start report"));
}

TEST(a_dependant_gives_up_the_last_node_of_what_it_requires)
{
    cluster_start(SERVICE("db", ON_2 AGENT(1)) SERVICE(
        "batch",
        "members = ( { node = \"n2\"; priority = 2; }, { node = \"n3\"; priority = 1; } ); "
        "apart = [ \"db\" ]; " AGENT(1) REQUIRES("db")));
    cluster_add_fence_devices();
    cluster_power_off("n1");
    cluster_run(45000);
    EXPECT_RUNNING("batch n3, db n2, ");
}

TEST(a_roll_leaves_the_start_of_a_clone_for_the_end_of_its_maintenance)
{
    Ephor__RollCluster controllers = EPHOR__ROLL_CLUSTER__INIT;
    Ephor__RollNode entry = EPHOR__ROLL_NODE__INIT;
    char why[LINE_SIZE];
    cluster_start(MOUNT(1));
    cluster_ask(EPHOR__VERB__MAINTENANCE_ON, "", "n2");
    entry.owns_maintenance = true;
    entry.began_ms = cluster.at_ms;
    cluster_power_off("n2");
    cluster_run(5000);
    cluster_power_on("n2");
    EXPECT("");
    const struct roll_view view = {.cluster = &controllers, .core = cluster.machine.core};
    ck_assert_msg(!roll_is_unhealthy(&view, &entry, 1, why), "%s", why);
    cluster_ask(EPHOR__VERB__MAINTENANCE_OFF, "", "n2");
    ck_assert(roll_is_unhealthy(&view, &entry, 1, why));
    EXPECT("start mount n2, ");
}

TEST(an_instance_whose_stop_failed_in_a_failover_is_restarted_before_it_is_used)
{
    cluster_start(SERVICE("nfs", ON_2 AGENT(1)) SERVICE("mount", ON_3 CLONE(1) REQUIRES("nfs"))
                      SERVICE("web", ON_3 CLONE(1) REQUIRES("mount")));
    cluster_add_fence_devices();
    cluster_set_fault("stop mount n3", FAULT_FAILS);
    cluster_power_off("n1");
    cluster_run(30000);
    EXPECT_RUNNING("mount n2, mount n3, nfs n2, web n2, ");
    cluster_set_fault("", FAULT_NONE);
    ck_assert_str_eq(cluster_run(120000), "stop mount n3, start mount n3, start web n3, ");
}
