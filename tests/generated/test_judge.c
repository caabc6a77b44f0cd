/* Each case plays Ephor's part by hand, once rightly and once with one mistake. The program is
 * linked without the core, which shows that the judge does not need it. */
#include "tests/generated/judge/judge.h"
#include "tests/harness/harness.h"

#define TRAIT(name) GEN_BIT(TRAIT_##name)

enum { S1, S2, S3 };
enum { N1, N2 };

static struct gen_world world;
static struct gen_judge judge;
static struct exception_counts exceptions;
static struct gen_status status;
static uint64_t entry;

/* Three services on two nodes, of which s1 has these traits. */
static struct gen_installation describe(uint32_t traits, int32_t count)
{
    struct gen_installation in = {.nodes = 2, .controllers = 1};
    for (int32_t s = 0; s < GEN_SERVICES; s++)
        in.services[s] = (struct gen_service){.is_there = s < count,
                                              .traits = s == S1 ? traits : TRAIT(ACTIVE_ONLY),
                                              .members = GEN_BIT(N1) | GEN_BIT(N2),
                                              .preferred = GEN_NONE,
                                              .together = GEN_NONE,
                                              .interval_ms = 1000};
    return in;
}

static void open_world(struct gen_installation in)
{
    gen_world_open(&world, &in, 0);
    gen_judge_open(&judge, &world, &exceptions);
    status = (struct gen_status){.has_leader = true};
}

static void wait_for(int64_t ms)
{
    for (int64_t until_ms = world.now_ms + ms; world.now_ms < until_ms;) {
        world.now_ms += 100;
        gen_world_advance(&world);
        gen_judge_look(&judge, &status);
    }
}

static void write_row(const char *object, const char *text)
{
    gen_judge_note_row(&judge, 0, ++entry, object, text);
}

static void run(enum gen_verb verb, int32_t service, int32_t node)
{
    const char name[] = {'s', (char)('1' + service), '\0'};
    write_row(name, "it is done");
    gen_command_begin(&world,
                      (struct gen_command){.verb = verb,
                                           .service = service,
                                           .node = node,
                                           .definition = world.in.services[service].definition,
                                           .order = entry});
    gen_command_end(&world, service, node);
}

static void strike(enum gen_event_kind kind, int32_t service, int32_t node, int64_t for_ms)
{
    struct gen_fault fault = {.kind = kind,
                              .service = service,
                              .node = node,
                              .until_ms = for_ms == GEN_LASTING ? GEN_NEVER : world.now_ms + for_ms,
                              .is_brief = for_ms > 0 && for_ms <= GEN_PATIENCE_MS};
    gen_judge_note_event(&judge, &fault);
    gen_world_strike(&world, fault);
}

/* s3 requires s2, which requires s1. All are on n1, and have served for a while. */
static void open_stack(void)
{
    struct gen_installation in = describe(TRAIT(ACTIVE_ONLY), 3);
    in.services[S2].required = GEN_BIT(S1);
    in.services[S3].required = GEN_BIT(S2);
    open_world(in);
    for (int32_t s = S1; s <= S3; s++)
        run(DO_START, s, N1);
    wait_for(60000);
}

/* ---------------------------------------------------------------- the cases */

static void start_elsewhere(bool is_wrong)
{
    open_world(describe(TRAIT(ACTIVE_ONLY), 1));
    run(DO_START, S1, N1);
    strike(is_wrong ? ON_CABLE : ON_POWER, S1, N1, GEN_LASTING);
    run(DO_START, S1, N2);
}

static void stop_with_another_parameter(bool is_wrong)
{
    open_world(describe(TRAIT(ACTIVE_ONLY), 1));
    run(DO_START, S1, N1);
    world.in.services[S1].definition += is_wrong;
    run(DO_STOP, S1, N1);
    run(DO_START, S1, N2);
}

static void stop_after_a_failed_stop(bool is_wrong)
{
    open_stack();
    strike(ON_STOP_FAILS, is_wrong ? S3 : S1, N1, GEN_LASTING);
    strike(ON_DRAIN, S1, N1, GEN_LASTING);
    run(DO_STOP, S3, N1);
    run(DO_STOP, S2, N1);
}

static void start_without_the_bottom(bool is_wrong)
{
    open_stack();
    strike(ON_CRASH, S1, N1, 0);
    strike(ON_CRASH, S3, N1, 0);
    status.critical = GEN_BIT(S1) | GEN_BIT(S3);
    wait_for(is_wrong ? 30000 : 1000);
    run(DO_START, S3, N1);
    ck_assert_uint_eq(exceptions.counts[EXCEPTION_UNNOTICED], !is_wrong);
}

static void restart_after_errors(bool is_wrong)
{
    open_world(describe(TRAIT(RESTART), 1));
    wait_for(60000);
    strike(ON_ERRORS, S1, N1, is_wrong ? GEN_PATIENCE_MS : 5000);
    wait_for(5000);
    run(DO_RESTART, S1, N1);
}

static void regain_after_a_gap(bool is_wrong)
{
    open_world(describe(TRAIT(ADDRESS), 1));
    write_row("s1a", "10.0.0.1 granted to n1");
    gen_world_set_address(&world, 0, N1, true);
    wait_for(60000);
    strike(ON_SSH, S1, N1, GEN_PATIENCE_MS);
    gen_world_set_address(&world, 0, N1, false);
    wait_for(is_wrong ? 2000 : 1000);
    gen_world_set_address(&world, 0, N1, true);
}

static void move_the_address(bool is_wrong)
{
    open_world(describe(TRAIT(ADDRESS), 1));
    write_row("s1a", "10.0.0.1 granted to n1");
    gen_world_set_address(&world, 0, N1, true);
    strike(ON_CRASH, S1, N1, 0);
    gen_world_set_address(&world, 0, N1, is_wrong);
    write_row("s1a", "10.0.0.1 granted to n2");
    gen_world_set_address(&world, 0, N2, true);
}

static void leave_it_down(bool is_wrong)
{
    open_world(describe(TRAIT(ACTIVE_ONLY), 1));
    run(DO_START, S1, N1);
    strike(ON_START_FAILS, S1, is_wrong ? N1 : N2, GEN_LASTING);
    strike(ON_BREAK, S1, N1, GEN_LASTING);
    status.critical = GEN_BIT(S1);
    wait_for(200000);
}

static void report_an_outage(bool is_wrong)
{
    open_world(describe(TRAIT(ACTIVE_ONLY), 1));
    run(DO_START, S1, N1);
    strike(ON_POWER, S1, N1, GEN_LASTING);
    status.critical = is_wrong ? 0 : GEN_BIT(S1);
    wait_for(100000);
}

static void promote_a_standby(bool is_wrong)
{
    open_world(describe(TRAIT(ROLES) | TRAIT(REPLICATED), 1));
    wait_for(10000);
    strike(ON_STALL, S1, N2, GEN_LASTING);
    wait_for(is_wrong ? 100000 : 1000);
    strike(ON_POWER, S1, N1, GEN_LASTING);
    run(DO_PROMOTE, S1, N2);
}

static void date_the_last_reading(bool is_wrong)
{
    char position[GEN_POSITION_SIZE];
    open_world(describe(TRAIT(ROLES) | TRAIT(REPLICATED), 1));
    wait_for(1000);
    gen_data_position(&world, 0, S1, N1, position);
    wait_for(is_wrong ? 50000 : 8000);
    write_row("s1", "what n1 wrote after its last reading, 8s ago, may be lost");
}

static void end_a_drain(int64_t after_ms)
{
    open_world(describe(TRAIT(ACTIVE_ONLY), 1));
    run(DO_START, S1, N1);
    strike(ON_DRAIN, S1, N2, 60000);
    status.drained = GEN_BIT(N2);
    wait_for(after_ms);
    status.drained = 0;
    wait_for(1000);
}

static void end_a_drain_early(bool is_wrong)
{
    end_a_drain(is_wrong ? 20000 : 59000);
}

static void end_a_drain_late(bool is_wrong)
{
    end_a_drain(is_wrong ? 100000 : 61000);
}

static const struct {
    void (*play)(bool is_wrong);
    const char *kind;
} cases[] = {{start_elsewhere, "ONE-PRIMARY second-start"},
             {stop_with_another_parameter, "ONE-PRIMARY second-start"},
             {stop_after_a_failed_stop, "ORDERED early-stop"},
             {start_without_the_bottom, "ORDERED early-start"},
             {restart_after_errors, "PATIENT impatient"},
             {regain_after_a_gap, "PATIENT impatient"},
             {move_the_address, "WAIT-OUT early-grant"},
             {leave_it_down, "ACTS-IF-POSSIBLE stays-down"},
             {report_an_outage, "TRUTHFUL hidden-outage"},
             {promote_a_standby, "DATA-FIRST lost-writes"},
             {date_the_last_reading, "REAL-TIME wrong-age"},
             {end_a_drain_early, "REAL-TIME early-end"},
             {end_a_drain_late, "REAL-TIME late-end"}};

TEST(a_right_history_passes, .rows = COUNT_OF(cases))
{
    cases[_i].play(false);
    ck_assert_str_eq(judge.finding.text, "");
}

TEST(one_mistake_is_found, .rows = COUNT_OF(cases))
{
    cases[_i].play(true);
    ck_assert_str_eq(judge.finding.kind, cases[_i].kind);
}
