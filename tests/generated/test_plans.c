/* What seeds draw, how a plan shrinks, and which known fault a finding belongs to. */
#include "orchestrator/base/text.h"
#include "tests/generated/known_faults.h"
#include "tests/generated/play.h"
#include "tests/harness/harness.h"

#include <string.h>

enum { SEEDS = 150 };

static struct gen_plan draw(uint64_t seed)
{
    struct gen_plan plan;
    gen_plan_draw_installation(&plan, seed, false);
    gen_plan_draw_events(&plan, seed);
    return plan;
}

/* If the parser began to refuse a setting, no seed would have it any more, and no other test would
 * fail. */
TEST(everything_is_drawn)
{
    uint32_t features = 0, traits = 0, controllers = 0, services = 0, ties = 0;
    uint64_t events = 0;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct gen_plan plan = draw(seed);
        const struct gen_installation *in = &plan.installation;
        features |= in->features;
        controllers |= GEN_BIT(in->controllers - 1);
        services |= gen_services(in);
        FOR_EACH_BIT (s, gen_services(in)) {
            const struct gen_service *service = &in->services[s];
            traits |= service->traits;
            ties |= (service->required != 0 ? 1U : 0) | (service->after != 0 ? 2U : 0) |
                    (service->apart != 0 ? 4U : 0) | (service->together != GEN_NONE ? 8U : 0);
        }
        for (uint64_t history = 0; history < SEEDS / 10; history++) {
            struct gen_plan other = {.installation = *in};
            gen_plan_draw_events(&other, seed * SEEDS + history);
            for (int32_t i = 0; i < other.event_count; i++)
                events |= GEN_EVENT_BIT(other.events[i].kind);
        }
    }
    ck_assert_uint_eq(features, GEN_BIT(FEATURE_NONE) - 1);
    ck_assert_uint_eq(traits, GEN_BIT(TRAIT_NONE) - 1);
    ck_assert_uint_eq(events, GEN_EVENT_BIT(ON_KINDS) - 1);
    ck_assert_uint_eq(controllers, GEN_BIT(GEN_CONTROLLERS) - 1);
    ck_assert_uint_eq(services, GEN_BIT(GEN_SERVICES) - 1);
    ck_assert_uint_eq(ties, 15);
}

/* ---------------------------------------------------------------- shrinking */

static bool has_tie_and_power_loss(void *data, const struct gen_plan *plan)
{
    bool has_tie = false, has_loss = false;
    (void)data;
    FOR_EACH_BIT (s, gen_services(&plan->installation))
        has_tie |= plan->installation.services[s].required != 0;
    for (int32_t i = 0; i < plan->event_count; i++)
        has_loss |= plan->events[i].kind == ON_POWER;
    return has_tie && has_loss;
}

TEST(a_plan_shrinks_to_what_its_failure_needs)
{
    struct gen_plan plan = draw(1);
    for (uint64_t seed = 2; !has_tie_and_power_loss(NULL, &plan) || plan.event_count < 3 ||
                            __builtin_popcount(gen_services(&plan.installation)) < 4;
         seed++)
        plan = draw(seed);
    gen_shrink(&plan, has_tie_and_power_loss, NULL);
    ck_assert(has_tie_and_power_loss(NULL, &plan));
    ck_assert_int_eq(plan.event_count, 1);
    ck_assert_int_eq(__builtin_popcount(gen_services(&plan.installation)), 2);
    ck_assert_int_eq(plan.installation.nodes, 1);
    ck_assert_int_eq(plan.installation.controllers, 1);
    ck_assert_uint_eq(plan.installation.features, 0);
}

/* ---------------------------------------------------------------- known faults */

static const char list[] = "# A comment.\n"
                           "first\n"
                           "    ORDERED early-stop slow drain/power !fences | core 12\n"
                           "\n"
                           "second\n"
                           "    ORDERED early-stop crash | whole 7\n";

static const struct {
    const char *kind, *circumstances;
    int32_t row;
} findings[] = {{"ORDERED early-stop", " slow drain ", 0},
                {"ORDERED early-stop", " power agent slow ", 0},
                {"ORDERED early-stop", " slow drain crash ", 0},
                {"ORDERED early-stop", " slow drain crash fences ", 1},
                {"ORDERED early-stop", " slow drain fences ", GEN_NONE},
                {"ORDERED early-stop", " slow-answers site-power ", GEN_NONE},
                {"ORDERED early-start", " slow drain ", GEN_NONE}};

TEST(a_row_needs_its_kind_and_all_its_circumstances, .rows = COUNT_OF(findings))
{
    static struct gen_known_faults known;
    struct gen_finding finding = {.text = ""};
    text_copy(finding.kind, sizeof(finding.kind), findings[_i].kind);
    text_copy(finding.circumstances, sizeof(finding.circumstances), findings[_i].circumstances);
    ck_assert_int_eq(gen_known_faults_parse(&known, list), 0);
    ck_assert_int_eq(gen_known_faults_find(&known, &finding), findings[_i].row);
}

static const struct {
    const char *text;
    int line;
} malformed[] = {{"    ORDERED early-stop | core 1\n", 1},
                 {"name\n    ORDERED early-stop\n", 2},
                 {"name\n\n    ORDERED | core 1\n", 3},
                 {"name\n    ORDERED early-stop | core one\n", 2},
                 {"name\n    ORDERED early-stop | elsewhere 1\n", 2}};

TEST(a_malformed_row_is_named_by_its_line, .rows = COUNT_OF(malformed))
{
    static struct gen_known_faults known;
    ck_assert_int_eq(gen_known_faults_parse(&known, malformed[_i].text), malformed[_i].line);
}
