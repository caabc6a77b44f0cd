/* Whether a controller without a canary that answers takes silent nodes for its own failure. */
#include "orchestrator/quorum/connectivity.h"
#include "tests/harness/harness.h"

#include <ctype.h>
#include <string.h>

/* Each letter is a node (n) or a pod (p). The capitals have become silent. */
static const struct {
    const char *nodes;
    bool sees;
} cases[] = {{"nnPPPP", true},  {"nNPPPP", true}, {"NNpppp", true},
             {"NNPPPP", false}, {"nPPPP", false}, {"PPPP", false}};

static int32_t node_of(const void *data, uint32_t check)
{
    (void)data;
    return (int32_t)check;
}

static bool is_pod(const void *nodes, uint32_t node)
{
    return tolower(((const char *)nodes)[node]) == 'p';
}

TEST(pods_count_only_without_other_nodes, .rows = COUNT_OF(cases))
{
    const char *nodes = cases[_i].nodes;
    struct connectivity connectivity = {0};
    struct connectivity_view view = {
        .checks = strlen(nodes), .nodes = strlen(nodes), .node_of = node_of};
    struct connectivity_around around = {.is_only_listed = is_pod, .data = nodes};
    Ephor__OpinionChange change = EPHOR__OPINION_CHANGE__INIT, *list = &change;
    Ephor__Opinions opinions = EPHOR__OPINIONS__INIT;
    char reason[TEXT_SIZE];
    opinions.changes = &list;
    opinions.n_changes = 1;
    change.cause = EPHOR__CAUSE__CAUSE_SILENT;
    for (; change.check < view.checks; change.check++) {
        change.state = EPHOR__STATE__STATE_OK;
        connectivity_on_opinions(&connectivity, &view, &opinions);
        if (isupper(nodes[change.check]))
            change.state = EPHOR__STATE__STATE_CRITICAL;
        connectivity_on_opinions(&connectivity, &view, &opinions);
    }
    ck_assert_int_eq(connectivity_judge(&connectivity, &around, reason), cases[_i].sees);
    connectivity_close(&connectivity);
}

static bool has_witnesses(void *answers, int64_t silent_ms)
{
    return *(bool *)answers && silent_ms > 1000;
}

static void report(struct connectivity *connectivity, uint32_t node, Ephor__State state)
{
    const struct connectivity_view view = {.checks = 3, .nodes = 3, .node_of = node_of};
    Ephor__OpinionChange change = EPHOR__OPINION_CHANGE__INIT, *list = &change;
    Ephor__Opinions opinions = EPHOR__OPINIONS__INIT;
    opinions.changes = &list;
    opinions.n_changes = 1;
    change.check = node;
    change.state = state;
    change.cause = EPHOR__CAUSE__CAUSE_SILENT;
    connectivity_on_opinions(connectivity, &view, &opinions);
}

TEST(other_nodes_stand_in_only_for_missing_canaries, .rows = 4)
{
    bool answers = (_i & 1) != 0;
    struct connectivity connectivity = {.canaries = (_i & 2) != 0};
    struct connectivity_around around = {
        .has_witnesses = has_witnesses, .witness_data = &answers, .now_ms = 5000};
    char reason[TEXT_SIZE];
    for (uint32_t node = 0; node < 3; node++)
        report(&connectivity, node, EPHOR__STATE__STATE_OK);
    report(&connectivity, 0, EPHOR__STATE__STATE_CRITICAL);
    for (uint32_t node = 1; node < 3; node++) {
        report(&connectivity, node, EPHOR__STATE__STATE_CRITICAL);
        ck_assert(!connectivity_judge(&connectivity, &around, reason));
        around.now_ms += 2000;
        ck_assert_int_eq(connectivity_judge(&connectivity, &around, reason), _i == 1);
    }
    connectivity_close(&connectivity);
}
