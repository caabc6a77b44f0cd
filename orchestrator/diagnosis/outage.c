#include "orchestrator/diagnosis/outage.h"

#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/core/verdicts/onset.h"
#include "orchestrator/core/verdicts/survey.h"
#include "orchestrator/diagnosis/diagnose_text.h"

enum { ASK_ANSWERING = 1, ASK_FAILING = 2 };
enum { FIRST_RESULTS_MS = 20000 };
enum { AGAIN_MS = 5000 }; /* a request makes further checks fail, each of which would repeat it */

/* A full disk may keep a node from serving, but does not make it unreachable. */
static bool is_down(const struct core *core, int32_t i)
{
    struct health health = health_of_node(core, i);
    if (health.serving != SERVING_NO)
        return outage_is_open(&core_node(core, i)->outage) &&
               (node_is_off(core_node(core, i)) || health_awaits_results(core, i));
    return health_is_silent(core, i) ||
           (health.check != NONE && !diagnose_is_measured(core, health.check));
}

int64_t outage_failed_ms(const struct core *core, int32_t i)
{
    const struct node *node = core_node(core, i);
    if (node->verdict == STATE_CRITICAL)
        return node->since_ms;
    int32_t check = node->is_silent ? health_of_node(core, i).check : NONE;
    return check == NONE ? NEVER_MS : core_check(core, check)->since_ms;
}

/* A snapshot does not say when the node went down, but when its checks and its logins failed. */
static int64_t guess_down_ms(const struct core *core, int32_t node)
{
    const struct node *n = core_node(core, node);
    int64_t newest_ms = node_is_unreachable(n) ? n->reach_since_ms : 0;
    for (int32_t i = survey_first_check(core, node); i != NONE; i = survey_next_check(core, i)) {
        const struct check *check = core_check(core, i);
        if (check->verdict != STATE_OK && onset_of_check(core, check) > newest_ms)
            newest_ms = onset_of_check(core, check);
    }
    return newest_ms != 0 ? newest_ms : core->at_ms;
}

static void ask(struct core *core, int32_t node, uint8_t asks, struct effects *effects)
{
    struct node_outage *o = &core_node(core, node)->outage;
    if (effects == NULL)
        return;
    o->asks = (uint8_t)(asks | (o->asked_index == core->index ? o->asks : 0));
    o->asked_index = core->index;
    o->asked_ms = core->at_ms;
    effects->has_rechecks = true;
}

static void ask_parents(struct core *core, int32_t node, uint8_t asks, struct effects *effects)
{
    const int32_t *parents = core_node(core, node)->parents;
    for (int p = 0; p < PARENTS_MAX && parents[p] != NONE; p++) {
        const struct node_outage *o = &core_node(core, parents[p])->outage;
        if (outage_is_open(o) == (asks == ASK_FAILING) && core->at_ms - o->asked_ms >= AGAIN_MS)
            ask(core, parents[p], asks, effects);
    }
}

static void ask_children(struct core *core, int32_t parent, uint8_t asks, struct effects *effects)
{
    for (int32_t i = 0; core_node(core, parent)->is_parent && i < core_node_count(core); i++)
        for (int p = 0; p < PARENTS_MAX && core_node(core, i)->parents[p] != NONE; p++)
            if (core_node(core, i)->parents[p] == parent)
                ask(core, i, asks, effects);
}

/* Of a repair only the first sign counts, and each login, which remote checks need. */
static void follow_losses(struct core *core, int32_t i, const struct ground *g,
                          struct effects *effects)
{
    struct node *node = core_node(core, i);
    struct node_outage *o = &node->outage;
    int32_t lost = (int32_t)survey_count(g->ssh_down);
    for (uint32_t seat = 0; seat < CONTROLLERS_MAX; seat++)
        lost += node->lost_checks[seat].lost;
    if (lost > o->lost && (!o->is_growing || core->at_ms - o->asked_ms >= AGAIN_MS)) {
        ask(core, i, ASK_ANSWERING, effects);
        ask_parents(core, i, ASK_ANSWERING, effects);
    }
    if ((lost < o->lost && o->is_growing) || (o->ssh_down & g->ssh_up) != 0) {
        ask(core, i, ASK_FAILING, effects);
        ask_parents(core, i, ASK_FAILING, effects);
    }
    o->is_growing = lost == o->lost ? o->is_growing : lost > o->lost;
    o->lost = lost;
    o->ssh_down = (uint16_t)g->ssh_down;
}

static bool has_lost_results(const struct core *core, int32_t node)
{
    int32_t i = survey_first_check(core, node);
    while (i != NONE && !check_has_lost_result(core_check(core, i)))
        i = survey_next_check(core, i);
    return i != NONE;
}

void outage_track(struct core *core, int32_t node, struct effects *effects)
{
    struct node_outage *o = &core_node(core, node)->outage;
    struct ground g = survey_ground(core, node);
    follow_losses(core, node, &g, effects);
    bool was_down = outage_is_open(o);
    if (is_down(core, node) == was_down)
        return;
    if (!was_down)
        o->down_ms = effects == NULL ? guess_down_ms(core, node) : core->at_ms;
    o->back_ms = was_down ? core->at_ms : 0;
    /* After a restart, a node that only lacks SSH seems down until its other checks have run. */
    if (was_down && o->is_doubtful && core->at_ms - o->down_ms < FIRST_RESULTS_MS)
        o->down_ms = o->back_ms = 0;
    o->is_doubtful = !was_down && has_lost_results(core, node);
    ask_children(core, node, was_down ? ASK_FAILING : ASK_ANSWERING, effects);
    if (was_down)
        ask(core, node, ASK_FAILING, effects);
}

static bool is_asked(const struct core *core, int32_t i, uint8_t asks)
{
    const struct check *check = core_check(core, i);
    bool is_failing = check->verdict != STATE_OK || survey_has_bad_opinion(core, i);
    bool is_lost = check->answers.lost != 0 && check->answers.lost == check->answers.known;
    return (check->is_known || check->answers.known != 0) &&
           (((asks & ASK_FAILING) != 0 && is_failing) || ((asks & ASK_ANSWERING) != 0 && !is_lost));
}

void outage_list_rechecks(const struct core *core, void (*found)(void *data, int32_t check),
                          void *data)
{
    for (int32_t n = 0; n < core_node_count(core); n++) {
        const struct node_outage *o = &core_node(core, n)->outage;
        if (o->asked_index != core->index)
            continue;
        for (int32_t i = survey_first_check(core, n); i != NONE; i = survey_next_check(core, i))
            if (is_asked(core, i, o->asks))
                found(data, i);
    }
}
