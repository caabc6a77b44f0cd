#include "orchestrator/core/rules/mass_failure.h"

#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/shutdown.h"
#include "orchestrator/core/rules/tie_walk.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/core/verdicts/controllers.h"
#include "orchestrator/core/verdicts/election.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/core/verdicts/onset.h"

#include <string.h>

enum { DEPTH_MAX = 16 };       /* of parents of parents: no network is that deep */
enum { RECONNECT_MS = 15000 }; /* An actor has tried to log in again by then. */

/* ---------------------------------------------------------------- rule 31 */

bool mass_failure_is_down(const struct core *core, int32_t parent)
{
    if (core->rules < RULES_HEALTH)
        return core_node(core, parent)->verdict == STATE_CRITICAL;
    return core_node(core, parent)->verdict == STATE_CRITICAL ||
           health_of_node(core, parent).serving == SERVING_NO;
}

void mass_failure_note_return(struct core *core, int32_t node)
{
    if (core->rules >= RULES_HEALTH && core_node(core, node)->is_parent)
        core_node(core, node)->parent_back_ms = core->at_ms;
}

bool mass_failure_is_hidden(const struct core *core, int32_t node)
{
    const struct node *n = core_node(core, node);
    if (n->parents[0] == NONE || node_is_reached(n))
        return false;
    for (int i = 0; i < PARENTS_MAX && n->parents[i] != NONE; i++)
        if (!mass_failure_is_down(core, n->parents[i]))
            return false;
    return true;
}

bool node_has_parent(const struct node *node, int32_t parent)
{
    for (int i = 0; i < PARENTS_MAX && node->parents[i] != NONE; i++)
        if (node->parents[i] == parent)
            return true;
    return false;
}

/* Is a parent reached, or something that is reached through these parents alone? */
static bool is_way_open(const struct core *core, const struct node *node)
{
    for (int32_t i = 0; i < core_node_count(core); i++) {
        const struct node *other = core_node(core, i);
        if (!node_is_reached(other) || (!core_has_prompt_reach(core, other) && !node->is_monitored))
            continue;
        bool is_behind = other->parents[0] != NONE;
        for (int p = 0; p < PARENTS_MAX && other->parents[p] != NONE; p++)
            is_behind = is_behind && node_has_parent(node, other->parents[p]);
        if (is_behind || node_has_parent(node, i))
            return true;
    }
    return false;
}

static int64_t parents_judged_ms(const struct core *core, const struct node *n)
{
    uint32_t judged_ms = 0;
    if (n->parents[0] == NONE || is_way_open(core, n))
        return 0;
    for (int i = 0; i < PARENTS_MAX && n->parents[i] != NONE; i++) {
        const struct node *parent = core_node(core, n->parents[i]);
        uint32_t needs_ms = parent->judged_ms == 0 && core->rules >= RULES_HEALTH
                                ? parent->silence_judged_ms
                                : parent->judged_ms;
        if (mass_failure_is_down(core, n->parents[i]))
            continue;
        if (needs_ms == 0)
            return 0; /* nothing tells that it fails, so nothing is hidden */
        if (needs_ms > judged_ms)
            judged_ms = needs_ms;
    }
    return judged_ms == 0 ? 0 : n->reach_since_ms + judged_ms;
}

/* A parent answers its ping sooner than the logins behind it work again. */
int64_t mass_failure_known_ms(const struct core *core, int32_t node)
{
    const struct node *n = core_node(core, node);
    int64_t known_ms = parents_judged_ms(core, n);
    for (int i = 0; i < PARENTS_MAX && n->parents[i] != NONE; i++) {
        int64_t back_ms = core_node(core, n->parents[i])->parent_back_ms;
        if (back_ms > n->reach_since_ms && back_ms + RECONNECT_MS > known_ms)
            known_ms = back_ms + RECONNECT_MS;
    }
    return known_ms;
}

int32_t mass_failure_node(const struct core *core, int32_t node)
{
    for (int depth = 0; depth < DEPTH_MAX && mass_failure_is_hidden(core, node); depth++)
        node = core_node(core, node)->parents[0];
    return node;
}

void mass_failure_note_left(struct core *core, int32_t node)
{
    node = mass_failure_node(core, node);
    for (int i = 0; i < BUDGET_MAX && core->left[i].node != NONE; i++)
        if (core->left[i].node == node &&
            core->left[i].at_ms + core->failed_nodes_window_ms > core->at_ms)
            return;
    memmove(&core->left[1], &core->left[0], sizeof(core->left) - sizeof(core->left[0]));
    core->left[0] = (struct left_node){.node = node, .at_ms = core->at_ms};
}

/* ---------------------------------------------------------------- rule 21 */

int64_t mass_failure_fall_ms(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    bool should_pass =
        s->active == member || (s->run == RUN_EVERYWHERE && !election_is_followed(core, s));
    if (s->is_clone && core->rules >= RULES_PLANNER) /* What was not started has not failed. */
        should_pass &= m->has_worked;
    /* A new leader that learns of the same failures again must not begin the wait again. */
    int64_t fell_ms = core->rules >= RULES_PLANNER ? onset_of_member(core, m) : m->since_ms;
    return m->verdict == STATE_CRITICAL && should_pass ? fell_ms : 0;
}

/* Only what was the newest on its node may have left another one to be that. While many have
 * failed, any member can decide whether one service is to blame. */
void mass_failure_changed(struct core *core, int32_t member, int64_t before_ms)
{
    struct node *node = core_node(core, core_member(core, member)->node);
    int64_t fall_ms = mass_failure_fall_ms(core, member);
    if (fall_ms > node->fallen_ms)
        node->fallen_ms = fall_ms;
    else if (before_ms == node->fallen_ms && fall_ms != before_ms)
        node->is_fallen_stale = true;
    else if (!core->is_many_held || core->rules < RULES_PLANNER)
        return;
    core->is_many_stale = true;
}

static int64_t newest_fall_ms(const struct core *core, int32_t node)
{
    int64_t newest_ms = 0;
    for (int32_t i = core_node(core, node)->members; i != NONE;
         i = core_member(core, i)->next_on_node)
        if (mass_failure_fall_ms(core, i) > newest_ms)
            newest_ms = mass_failure_fall_ms(core, i);
    return newest_ms;
}

/* A site is lost if none of its nodes answers while one elsewhere does. Returns the node that
 * stands for it, or NONE. With two such sites, it is more likely that the leader is cut off. */
static int32_t find_lost_site(const struct core *core)
{
    bool answers[SITES_MAX + 1] = {false}, any_answers = false;
    int32_t lost = NONE;
    if (core->sites.count == 0 || core->rules < RULES_SITES)
        return NONE;
    for (int32_t i = 0; i < core_node_count(core); i++)
        if (node_is_reached(core_node(core, i)) && core_has_prompt_reach(core, core_node(core, i)))
            any_answers = answers[core_node(core, i)->site] = true;
    for (int32_t i = 0; any_answers && i < core_node_count(core); i++) {
        const struct node *node = core_node(core, i);
        if (node->site == NO_SITE || !node_is_unreachable(node) || answers[node->site] ||
            !core_has_prompt_reach(core, node))
            continue;
        if (lost != NONE && core_node(core, lost)->site != node->site)
            return NONE;
        lost = i;
    }
    return lost;
}

/* What can fail: nodes with members, parents in place of all that they hide, and a lost site in
 * place of its nodes. On a node in maintenance, services are stopped on purpose. */
static void note_failures(struct core *core)
{
    int32_t lost = find_lost_site(core);
    for (int32_t i = 0; (i = core_next_busy_node(core, i)) != NONE; i++) {
        struct node *node = core_node(core, i);
        if (node->is_fallen_stale)
            node->fallen_ms = newest_fall_ms(core, i);
        node->is_fallen_stale = false;
        node->failed_ms = 0;
        node->may_fail = false;
    }
    for (int32_t i = 0; (i = core_next_busy_node(core, i)) != NONE; i++) {
        const struct node *own = core_node(core, i);
        if (own->members == NONE || shutdown_has_begun(own) ||
            (own->in_maintenance && core->rules >= RULES_SAFE_MAINTENANCE))
            continue;
        if (own->is_discovered && own->is_seen_only)
            continue; /* A source must not stop all failovers by listing dead nodes. */
        bool is_lost = lost != NONE && own->site == core_node(core, lost)->site;
        struct node *node = core_busy_node(core, is_lost ? lost : mass_failure_node(core, i));
        node->may_fail = true;
        if (own->fallen_ms > node->failed_ms)
            node->failed_ms = own->fallen_ms;
    }
}

static bool are_many(const struct core *core, uint32_t failed)
{
    return failed >= MANY_NODES_MIN && 2 * failed > core->many_nodes;
}

/* How many failed within a short time, and were there more of them than not? */
static void count_failures(struct core *core)
{
    int64_t last_ms = 0;
    core->many_nodes = 0;
    core->many_failed = 0;
    core->many_until_ms = 0;
    note_failures(core);
    for (int32_t i = 0; (i = core_next_busy_node(core, i)) != NONE; i++)
        if (core_node(core, i)->failed_ms > last_ms)
            last_ms = core_node(core, i)->failed_ms;
    for (int32_t i = 0; (i = core_next_busy_node(core, i)) != NONE; i++) {
        int64_t failed_ms = core_node(core, i)->failed_ms;
        core->many_nodes += core_node(core, i)->may_fail;
        core->many_failed += failed_ms > 0 && failed_ms + MANY_WINDOW_MS > last_ms;
    }
    if (are_many(core, core->many_failed))
        core->many_until_ms = last_ms + MANY_HOLD_MS;
}

static bool requires_group(const struct core *core, int32_t service, int32_t head)
{
    int32_t i = head;
    while (i != NONE && (i == service || tie_walk_find_first(core, service, i) == NONE))
        i = dependency_next_of_group(core, head, i);
    return i != NONE;
}

static bool is_inhibited(const struct core *core, int32_t service)
{
    int32_t i = NONE;
    while ((i = dependency_next(core, service, DEPENDENCY_INHIBITED_BY, i)) != NONE &&
           core_service(core, i)->verdict != STATE_CRITICAL)
        continue;
    return i != NONE;
}

static bool has_other_failure(const struct core *core, const struct node *node, int32_t head)
{
    int64_t from_ms = core->many_until_ms - MANY_HOLD_MS - MANY_WINDOW_MS;
    for (int32_t i = node->members; i != NONE && node_is_reached(node);
         i = core_member(core, i)->next_on_node) {
        if (mass_failure_fall_ms(core, i) > from_ms &&
            !requires_group(core, core_member(core, i)->service, head) &&
            !is_inhibited(core, core_member(core, i)->service))
            return true;
    }
    return !node_is_reached(node) && node->failed_ms > from_ms;
}

bool mass_failure_is_service(const struct core *core, int32_t service)
{
    uint32_t count = 0;
    if (core->rules < RULES_PLANNER || service == NONE ||
        !(core_service(core, service)->is_tied || core_service(core, service)->inhibits))
        return false;
    for (int32_t i = 0; (i = core_next_busy_node(core, i)) != NONE; i++)
        count += has_other_failure(core, core_node(core, i), dependency_head(core, service));
    return !are_many(core, count);
}

void mass_failure_refresh(struct core *core)
{
    if (core->is_many_stale)
        count_failures(core);
    if (core->is_many_stale && core->is_many_held && core->rules >= RULES_PLANNER) {
        stale_tied(core);
        core->is_fence_stale = true;
    }
    core->is_many_stale = false;
    bool is_held = core->many_until_ms > core->at_ms;
    if (is_held == core->is_many_held)
        return;
    core->is_many_held = is_held;
    stale_services(core);
    core->is_fence_stale = true;
}

int64_t mass_failure_next_ms(const struct core *core)
{
    return core->is_many_held ? core->many_until_ms : NEVER_MS;
}
