/* The search of the failure analysis against brute force: every scenario on the whole state, for
 * small random policies and states. FAILURE_SEEDS says how many, FAILURE_SEED_FIRST from which. */
#include "tests/unit/conf_fixture.h"

#include "orchestrator/base/text.h"
#include "orchestrator/ctl/failures/analysis.h"
#include "orchestrator/ctl/failures/start_state.h"
#include "orchestrator/simulation/simulation.h"
#include "tests/harness/harness.h"

enum { NODES_MAX = 5, SERVICES_MAX = 5, USUAL_SEEDS = 6 };

static uint64_t random_state;
static struct effects effects;
static struct conf_test t;
static struct buf text;
static struct machine machine;

static uint32_t pick(uint32_t below)
{
    random_state = random_state * 6364136223846793005U + 1442695040888963407U;
    return (uint32_t)(random_state >> 33) % below;
}

static const char *sometimes(uint32_t one_in, const char *setting)
{
    return pick(one_in) == 0 ? setting : "";
}

/* ---------------------------------------------------------------- a random cluster */

static void write_nodes(uint32_t count)
{
    bool has_parent = pick(3) == 0, has_capacity = pick(3) == 0;
    buf_text(&text, "nodes : {\n");
    if (has_parent)
        buf_text(&text,
                 "sw : { address = \"10.0.1.1\"; transport = \"none\"; checks = [ \"up\" ]; };\n");
    for (uint32_t i = 0; i < count; i++) {
        buf_format(&text, "n%u : { address = \"10.0.0.%u\"; ", i, i + 1);
        buf_text(&text, pick(4) > 0 ? "fence = [ \"pdu\" ]; " : "");
        buf_text(&text, has_parent ? sometimes(2, "parents = [ \"sw\" ]; ") : "");
        buf_format(&text, "capacity = %u; };\n", has_capacity ? pick(4) : 0);
    }
    buf_text(&text, "};\n");
}

/* Services of one kind differ in their nodes only, so that some are symmetric. */
static void write_kind(char kind[512])
{
    static const char *const runs[] = {
        "", "restart = [ \"true\" ];", "active = \"all\";",
        "run = \"active\"; start = [ \"true\" ]; stop = [ \"true\" ];",
        "promote = [ \"true\" ]; demote = [ \"true\" ]; restart = [ \"true\" ];"};
    static const char *const extras[] = {"",
                                         "",
                                         "",
                                         "moves_max = 1;",
                                         "fencing = \"none\";",
                                         "failback = \"auto\"; failback_after = \"100s\";",
                                         "fencing = \"required\";",
                                         "before_move = [ \"/bin/true\" ];"};
    const char *run = runs[pick(5)];
    text_format(kind, 512, "%s %s", run, extras[pick(8)]);
}

static void write_service(uint32_t i, uint32_t nodes, const char *kind, bool has_ties)
{
    static const char *const ties[] = {"requires = [ \"s%u\" ];", "after = [ \"s%u\" ];",
                                       "apart = [ \"s%u\" ];", "together = \"s%u\";"};
    uint32_t first = pick(nodes), members = pick(8) == 0 ? 1 : 2 + pick(2);
    buf_format(&text, "s%u : { checks = [ \"port\" ]; vips = [ \"v%u\" ]; %s members = (", i, i,
               kind);
    for (uint32_t m = 0; m < members; m++)
        buf_format(&text, "%s { node = \"n%u\"; priority = %u; }", m > 0 ? "," : "",
                   (first + m) % nodes, 100 - m);
    buf_text(&text, " ); ");
    if (has_ties && i > 0 && pick(2) == 0) {
        const char *tie = ties[pick(4)], *number = strstr(tie, "%u");
        buf_format(&text, "%.*s%u%s", (int)(number - tie), tie, pick(i), number + 2);
    }
    buf_text(&text, " };\n");
}

static void write_policy(void)
{
    uint32_t nodes = 3 + pick(NODES_MAX - 2), services = 2 + pick(SERVICES_MAX - 1);
    bool has_ties = pick(2) == 0;
    char kinds[2][512];
    buf_clear(&text);
    buf_text(&text, "name = \"random\";\nfences : { pdu : { agent = \"fence_dummy\"; }; };\n");
    buf_format(&text, "recovery : { fences_max = %u; ", 1 + pick(3));
    buf_format(&text, "%s };\n", sometimes(4, "failed_nodes_max = 1;"));
    buf_format(&text,
               "checks : { up : { type = \"tcp\"; port = 22; scope = \"node\"; };\n"
               "port : { type = \"tcp\"; port = 80; %s }; };\n",
               sometimes(4, "vantage = 2;"));
    write_nodes(nodes);
    buf_text(&text, "vips : {\n");
    for (uint32_t i = 0; i < services; i++)
        buf_format(&text, "v%u : { address = \"10.0.2.%u\"; interface = \"eth0\"; };\n", i, i + 1);
    buf_text(&text, "};\nservices : {\n");
    write_kind(kinds[0]);
    write_kind(kinds[1]);
    for (uint32_t i = 0; i < services; i++)
        write_service(i, nodes, kinds[pick(2)], has_ties);
    buf_text(&text, "};\n");
}

/* What operators and nodes may have done meanwhile. */
static void disturb(struct core *core)
{
    static const struct forecast nothing;
    struct simulation s = {.core = core, .forecast = &nothing, .effects = &effects};
    const struct member *m = core_member(core, (int32_t)pick(core->shape.members));
    const char *node = core_node(core, m->node)->name;
    struct member_ready unready = {.service = service_name(core_service(core, m->service)),
                                   .text = "no program"};
    const struct fact facts[] = {
        {.kind = FACT_REQUEST, .request = {VERB_MAINTENANCE_ON, "", node, "ann", "", 0}},
        {.kind = FACT_REQUEST, .request = {VERB_PAUSE_OBJECT, unready.service, "", "ann", "", 0}},
        {.kind = FACT_REACH, .reach = {1, node, true, GUARD_UNTOLD, "", "audit", 0}},
        {.kind = FACT_READY, .ready = {1, node, &unready, 1}},
    };
    uint32_t which = pick(8);
    if (which < 4)
        simulation_take(&s, facts[which]);
}

static void make_cluster(int seed)
{
    struct errbuf e = {.text = ""};
    random_state = (uint64_t)seed * 2654435761U + 1;
    do /* not every combination of settings is allowed */
        write_policy();
    while (conf_test_load_text(&t, buf_string(&text), CONF_ELSEWHERE) != ERR_OK && pick(200) > 0);
    ck_assert_msg(t.conf != NULL, "%s", buf_string(&t.report.errors));
    ck_assert_int_eq(start_state_make(&machine, conf_packed(t.conf), &e), ERR_OK);
    disturb(machine.core);
    ck_assert_int_eq(start_state_make(&machine, NULL, &e), ERR_OK);
}

/* ---------------------------------------------------------------- brute force */

static const struct failure_outcome *play(const struct failure_scenario *scenario)
{
    static struct failure_outcome outcomes[SERVICES_MAX];
    size_t size = core_size(&machine.core->shape);
    struct core *copy = memcpy(malloc(size), machine.core, size);
    if (!failure_play(copy, scenario, &effects, outcomes).is_complete)
        ck_abort_msg("a scenario does not end");
    free(copy);
    return outcomes;
}

static void play_everywhere(struct failure_scenario scenario, struct findings *findings)
{
    do {
        const struct failure_outcome *outcomes = play(&scenario);
        for (int32_t i = 0; i < core_service_count(machine.core); i++)
            findings_add_outcome(findings, i, &outcomes[i], &scenario, 0);
    } while (scenario.count > 0 && ++scenario.commands < FAILURE_COMMANDS_COUNT);
}

static void play_everything(struct findings *findings)
{
    struct failure failures[64];
    int count = 0;
    for (int32_t i = 0; i < core_node_count(machine.core); i++)
        failures[count++] = (struct failure){FAILURE_NODE, i};
    for (int32_t i = 0; i < core_member_count(machine.core); i++)
        failures[count++] = (struct failure){FAILURE_MEMBER, i};
    for (int32_t seat = 1; seat <= ASSUMED_CONTROLLERS; seat++)
        failures[count++] = (struct failure){FAILURE_CONTROLLER, seat};
    play_everywhere((struct failure_scenario){.count = 0}, findings);
    for (int a = 0; a < count; a++)
        for (int b = 0; b < count; b++)
            play_everywhere((struct failure_scenario){.failures = {failures[a], failures[b]},
                                                      .count = a == b ? 1 : 2},
                            findings);
}

static void fail_with(const struct finding *f, const char *what, int seed)
{
    char scenario[LINE_SIZE];
    if (getenv("FAILURE_SEED_FIRST") != NULL)
        fputs(buf_string(&text), stderr);
    ck_abort_msg("seed %d: %s: s%d %s by %s%s if %s", seed, what, f->service,
                 failure_result_name(f->result), failure_setting_name(f->setting),
                 f->is_unavoidable ? " (unavoidable)" : "",
                 failure_scenario_text(machine.core, &f->scenario, scenario));
}

/* With the same setting, and as few faults. */
static void assert_none_is_missed(const struct findings *all, const struct findings *found,
                                  int seed)
{
    for (int32_t i = 0; i < all->count; i++) {
        const struct finding *f = &all->items[i], *same = findings_find(found, f->service, f);
        if (same == NULL || finding_faults(same) > finding_faults(f))
            fail_with(f, "missed", seed);
    }
}

/* Where services compete for a limit, a group that is played on its own may be too pessimistic. */
static void assert_all_are_real(const struct analysis *analysis, int seed)
{
    const struct findings *found = &analysis->findings;
    bool do_compete = analysis->progress[STAGE_SHARED_SINGLES].total > 0;
    for (int32_t i = 0; i < found->count; i++) {
        const struct finding *f = &found->items[i];
        if (do_compete && (f->origin & FOUND_SHARED) == 0)
            continue;
        if (play(&f->scenario)[f->service].result < f->result)
            fail_with(f, "invented", seed);
    }
}

/* ---------------------------------------------------------------- tests */

static void setup(void)
{
    conf_test_init(&t);
    buf_init(&text, 1 << 20);
    machine_init(&machine);
}

static void teardown(void)
{
    machine_close(&machine);
    buf_close(&text);
    conf_test_close(&t);
}

static int number_from(const char *variable, int usual)
{
    int64_t number = usual;
    if (getenv(variable) != NULL)
        text_parse_int(getenv(variable), 0, 1000000, &number);
    return (int)number;
}

TEST(test_the_search_finds_what_brute_force_finds, .first = number_from("FAILURE_SEED_FIRST", 0),
     .rows = number_from("FAILURE_SEEDS", USUAL_SEEDS))
{
    struct findings all;
    make_cluster(_i);
    struct analysis analysis = {.core = machine.core, .deadline_ms = NEVER_MS};
    ck_assert(analysis_run(&analysis));
    ck_assert(analysis_is_complete(&analysis));
    ck_assert(findings_open(&all, machine.core->shape.services));
    play_everything(&all);
    ck_assert_int_gt(all.count, 0);
    assert_none_is_missed(&all, &analysis.findings, _i);
    assert_all_are_real(&analysis, _i);
    findings_close(&all);
    analysis_close(&analysis);
}

static bool is_replication_blamed(const char *standby_position)
{
    static const struct forecast nothing;
    struct simulation s = {.core = machine.core, .forecast = &nothing, .effects = &effects};
    const struct member_position positions[] = {
        {"n0", "primary 100", "", "primary 100", 0, 0, "", false},
        {"n1", standby_position, "", "", 0, 0, "", false}};
    const struct finding like = {.result = OUTCOME_DOWN, .setting = BLAME_REPLICATION};
    struct analysis analysis = {.core = machine.core, .deadline_ms = NEVER_MS};
    simulation_take(
        &s, (struct fact){.kind = FACT_POSITIONS, .positions = {1, "db", 0, 0, positions, 2, 0}});
    ck_assert(analysis_run(&analysis));
    bool is_blamed = findings_find(&analysis.findings, 0, &like) != NULL;
    analysis_close(&analysis);
    return is_blamed;
}

/* Positions do not go out of date in the minute before a second failure. */
TEST(test_only_a_standby_that_lags_is_blamed)
{
    struct errbuf e = {.text = ""};
    conf_test_load_text(&t,
                        "name = \"db\"; fences : { pdu : { agent = \"fence_dummy\"; }; };\n"
                        "checks : { port : { type = \"tcp\"; port = 5432; }; };\n"
                        "nodes : { n0 : { address = \"10.0.0.1\"; fence = [ \"pdu\" ]; };\n"
                        "  n1 : { address = \"10.0.0.2\"; fence = [ \"pdu\" ]; }; };\n"
                        "services : { db : { checks = [ \"port\" ]; promote = [ \"true\" ]; demote "
                        "= [ \"true\" ];\n"
                        "  members = ( { node = \"n0\"; }, { node = \"n1\"; priority = 50; } );\n"
                        "  replication : { position = [ \"/bin/true\" ]; }; }; };\n",
                        CONF_ELSEWHERE);
    ck_assert_msg(t.conf != NULL, "%s", buf_string(&t.report.errors));
    ck_assert_int_eq(start_state_make(&machine, conf_packed(t.conf), &e), ERR_OK);
    ck_assert(!is_replication_blamed("standby 100"));
    ck_assert(is_replication_blamed("standby 40"));
}

TEST(test_an_analysis_without_time_is_incomplete)
{
    make_cluster(1);
    struct analysis analysis = {.core = machine.core, .deadline_ms = 0};
    ck_assert(analysis_run(&analysis));
    ck_assert(!analysis_is_complete(&analysis));
    ck_assert_uint_eq(analysis.progress[STAGE_PAIRS].total, machine.core->shape.services);
    analysis_close(&analysis);
}

SUITE(.setup = setup, .teardown = teardown, .timeout_s = 300);
