/* Rule 27 for restarts: web, which has an address, requires app, and app requires files. */
#include "orchestrator/core/past/restart_order.h"
#include "tests/harness/harness.h"
#include "tests/unit/core_fixture.h"

enum { WEB, APP, FILES, SERVICES };
enum { WEB_N1, WEB_N2, APP_N1, APP_N2, FILES_N1, FILES_N2, MEMBERS };
enum { GRACE_MS = 4000 };

#define STOPS "stop web n1, stop app n1, "
#define RESTART "restart files n1, "
#define STARTS "start app n1, start web n1, "

static struct bench b;
static bool is_group;
static const char *failing; /* This command fails. */

static void tie(struct core *core)
{
    for (int32_t i = WEB; i < FILES; i++) {
        struct tie *ties = core_change_service(core, core_service(core, i))->ties;
        ties[0] = (struct tie){DEPENDENCY_REQUIRES, i + 1};
        if (is_group)
            ties[1] = (struct tie){DEPENDENCY_TOGETHER, FILES};
    }
    core_node(core, 0)->fence_timeout_ms = core_node(core, 1)->fence_timeout_ms = 1000;
    core->fences_max = 1;
}

static struct service *service(int32_t i)
{
    return core_service(b.core, i);
}

static bool end_order(char done[LINE_SIZE])
{
    struct bench_orders orders = bench_orders(&b);
    for (const struct order *o = orders.list; o < orders.list + orders.count; o++) {
        char text[TEXT_SIZE];
        if (o->kind == ORDER_HOLD && !o->acquire)
            continue;
        ck_assert_int_ne(o->kind, ORDER_FENCE);
        const char *name = o->vip != NONE ? "front" : service_name(service(o->service));
        const char *node = core_node(b.core, o->node)->name;
        text_format(text, sizeof(text), "%s %s %s, ", order_kind_name(o->kind), name, node);
        if (o->vip == NONE)
            ck_assert(text_copy(done + strlen(done), LINE_SIZE - strlen(done), text));
        b.at_ms++;
        bench_tell(&b, o->kind, o->id, name, node,
                   strcmp(text, failing) == 0 ? RESULT_FAILED : RESULT_DONE);
        return true;
    }
    return false;
}

/* Ends all orders, and returns the commands among them. */
static const char *carry_out(void)
{
    static char done[LINE_SIZE];
    done[0] = '\0';
    while (end_order(done))
        continue;
    return done;
}

static void expect(const char *commands)
{
    ck_assert_str_eq(carry_out(), commands);
}

static void begin(bool together)
{
    struct draft draft = draft_pair();
    is_group = together;
    failing = "";
    draft.services = SERVICES;
    draft.service_names[APP] = "app";
    draft.service_names[FILES] = "files";
    for (int i = APP; i < SERVICES; i++)
        memcpy(draft.members[i], draft.members[WEB], sizeof(draft.members[i]));
    draft.run = RUN_ACTIVE;
    draft.can_restart = true;
    draft.adjust = tie;
    bench_open(&b, &draft);
    for (uint32_t i = 0; i < MEMBERS; i++)
        bench_say(&b, 1, i, STATE_OK);
    bench_reach(&b, "n1", true);
    bench_reach(&b, "n2", true);
    carry_out();
    bench_wait(&b, 700000);
    ck_assert_int_eq(service(WEB)->active, WEB_N1);
}

static void end(void)
{
    bench_close(&b);
}

TEST(a_chain_stops_first_and_starts_when_the_checks_agree, .rows = 2)
{
    begin(_i);
    bench_say(&b, 1, FILES_N1, STATE_CRITICAL);
    ck_assert_str_eq(core_service_phase(b.core, FILES), "clearing");
    bench_leader(&b, 1);
    expect(STOPS RESTART);
    bench_say(&b, 1, FILES_N1, STATE_OK);
    expect(STARTS);
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_HELD);
    ck_assert_uint_eq(core_service_more(b.core, service(WEB))->moves.count, 0);
    ck_assert_uint_eq(core_member_more(b.core, core_member(b.core, WEB_N1))->restarts.count, 0);
}

TEST(a_requested_restart_is_completed_at_once_even_in_a_pause, .rows = 4)
{
    begin(_i % 2);
    if (_i >= 2)
        bench_ask(&b, VERB_PAUSE, "", "");
    bench_ask(&b, VERB_RESTART, "files", "");
    expect(STOPS RESTART STARTS);
}

TEST(a_service_is_started_where_it_was)
{
    begin(false);
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    carry_out();
    bench_ask(&b, VERB_RESTART, "app", "");
    expect("stop web n2, restart app n1, start web n2, ");
}

TEST(a_service_that_could_not_be_started_again_is_left_running, .rows = 4)
{
    begin(false);
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    carry_out();
    if (_i == 0)
        bench_ask(&b, VERB_PAUSE_OBJECT, "web", "");
    else if (_i == 1)
        bench_freeze_node(&b, "n2", "by hand");
    else if (_i == 2)
        service(WEB)->is_observed = true;
    else
        service(WEB)->run = RUN_EVERYWHERE; /* It has no command to stop it. */
    bench_ask(&b, VERB_RESTART, "files", "");
    expect("stop app n1, " RESTART "start app n1, ");
    ck_assert_int_eq(service(WEB)->active, WEB_N2);
}

TEST(a_restart_is_refused_beneath_a_service_on_an_unreachable_node)
{
    begin(false);
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    carry_out();
    bench_reach(&b, "n2", false);
    bench_ask(&b, VERB_RESTART, "files", "");
    ck_assert_ptr_nonnull(strstr(b.effects.reply, "web has to stop first, but n2 is unreachable"));
    expect("");
}

TEST(the_restart_of_a_standby_stops_nothing)
{
    begin(true);
    service(FILES)->run = RUN_EVERYWHERE;
    bench_ask(&b, VERB_RESTART, "files", "n2");
    expect("restart files n2, ");
}

TEST(earlier_rules_stop_nothing)
{
    begin(true);
    b.core->rules = RULES_RESTART_ORDER - 1;
    bench_ask(&b, VERB_RESTART, "files", "");
    expect(RESTART);
}

TEST(a_failed_stop_ends_the_restart_and_does_not_cost_the_node)
{
    begin(true);
    failing = "stop web n1, ";
    bench_ask(&b, VERB_RESTART, "files", "");
    expect("stop web n1, ");
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_HELD);
}

TEST(a_slow_stop_at_the_end_of_a_chain_is_awaited)
{
    begin(true);
    bench_ask(&b, VERB_RESTART, "files", "");
    service(WEB)->deadline_ms += 60000;
    bench_wait(&b, 50000);
    expect(STOPS RESTART STARTS);
}

TEST(a_group_moves_if_the_restart_fails)
{
    begin(true);
    failing = RESTART;
    bench_say(&b, 1, FILES_N1, STATE_CRITICAL);
    expect(STOPS RESTART "stop files n1, start files n2, start app n2, start web n2, ");
}

TEST(a_group_moves_if_one_of_it_does_not_start_again)
{
    begin(true);
    failing = "start web n1, ";
    bench_say(&b, 1, FILES_N1, STATE_CRITICAL);
    carry_out();
    bench_say(&b, 1, FILES_N1, STATE_OK);
    carry_out();
    ck_assert_int_eq(service(WEB)->active, WEB_N2);
}

TEST(after_a_failed_command_the_checks_decide, .rows = 2)
{
    bool is_broken = _i;
    begin(true);
    failing = RESTART;
    bench_ask(&b, VERB_PAUSE, "", "");
    bench_ask(&b, VERB_RESTART, "files", "");
    expect(STOPS RESTART);
    if (is_broken)
        bench_say(&b, 1, FILES_N1, STATE_CRITICAL);
    bench_wait(&b, GRACE_MS);
    bench_say(&b, 1, FILES_N1, STATE_OK); /* A repair by hand starts nothing during a pause. */
    expect(is_broken ? "" : STARTS);
    bench_ask(&b, VERB_RESUME, "", "");
    expect(is_broken ? STARTS : "");
}

TEST(the_grace_of_a_service_that_failed_first_is_not_awaited)
{
    begin(true);
    bench_say(&b, 1, APP_N1, STATE_CRITICAL);
    expect("stop web n1, restart app n1, ");
    bench_say(&b, 1, FILES_N1, STATE_CRITICAL);
    expect("stop app n1, " RESTART);
}

TEST(observation_reports_the_stop)
{
    begin(true);
    for (int32_t i = 0; i < SERVICES; i++)
        service(i)->is_observed = true;
    bench_say(&b, 1, FILES_N1, STATE_CRITICAL);
    ck_assert(bench_told(&b, EVENT_DECISION, "would stop it"));
    expect("");
}

static void take_random_step(uint32_t dice)
{
    static const char *const failures[] = {RESTART,         "restart app n1, ", "stop web n1, ",
                                           "stop app n1, ", "start app n1, ",   "start web n2, "};
    static const enum verb verbs[] = {VERB_RESTART,      VERB_RESTART,       VERB_FAILOVER,
                                      VERB_PAUSE_OBJECT, VERB_RESUME_OBJECT, VERB_RESUME_OBJECT};
    uint32_t kind = dice % 16, one = dice / 16 % MEMBERS, other = dice / 96 % SERVICES;
    char done[LINE_SIZE] = "";
    failing = failures[one];
    if (kind < 4)
        bench_say(&b, 1, one, kind == 0 ? STATE_CRITICAL : STATE_OK);
    else if (kind < 6)
        bench_ask(&b, verbs[one], service_name(service((int32_t)other)), "");
    else if (kind == 6)
        bench_reach(&b, one % 2 ? "n1" : "n2", other > 0);
    else if (kind == 7)
        bench_wait(&b, GRACE_MS);
    else
        end_order(done);
}

/* The explorer and the simulator have neither chains nor groups. */
TEST(no_service_stays_stopped_after_random_events, .rows = 60)
{
    uint64_t dice = (uint64_t)_i;
    begin(_i % 2);
    core_node(b.core, 0)->fence_timeout_ms = core_node(b.core, 1)->fence_timeout_ms = 0;
    for (int i = 0; i < 100; i++) {
        dice = dice * 6364136223846793005U + 1442695040888963407U;
        take_random_step((uint32_t)(dice >> 33));
    }
    failing = "";
    for (uint32_t i = 0; i < 2 * MEMBERS; i++) {
        bench_say(&b, 1, i % MEMBERS, STATE_OK);
        bench_reach(&b, i % 2 ? "n1" : "n2", true);
        bench_ask(&b, VERB_RESUME_OBJECT, service_name(service((int32_t)i % SERVICES)), "");
        bench_wait(&b, 700000);
        for (char done[LINE_SIZE] = ""; end_order(done);)
            done[0] = '\0';
    }
    for (int32_t i = 0; i < SERVICES; i++)
        ck_assert_str_eq(core_service_phase(b.core, i), "steady");
}

SUITE(.teardown = end);
