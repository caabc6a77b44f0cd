/* Which check and which member a problem names, and the state of a node as people have to know it.
 */
#include "orchestrator/core/survey.h"
#include "orchestrator/status/view/view.h"

static bool is_bad(const struct check *check)
{
    return check->is_known && check->state != STATE_OK;
}

/* What may move something comes first, and the worst of that. Of the others the oldest: so an
 * object keeps its problem, and a check that fails later is a new one. */
static bool comes_before(const struct check *a, const struct check *b)
{
    if (a->failover != b->failover)
        return a->failover;
    bool is_worse = view_is_worse((enum state)a->state, (enum state)b->state);
    if (a->failover ? a->state != b->state : a->since_ms == b->since_ms)
        return is_worse;
    return a->since_ms < b->since_ms;
}

int32_t view_main_check(const struct core *core, int32_t first)
{
    int32_t found = NONE;
    for (int32_t i = first; i != NONE; i = core_check(core, i)->next)
        if (is_bad(core_check(core, i)) &&
            (found == NONE || comes_before(core_check(core, i), core_check(core, found))))
            found = i;
    return found;
}

int32_t view_failing_member(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    int32_t worst = NONE;
    enum state state = STATE_OK;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        enum state own = (enum state)core_member(core, i)->state;
        if ((s->is_spread || s->active == NONE || s->active == i) && view_is_worse(own, state)) {
            worst = i;
            state = own;
        }
    }
    return worst;
}

bool view_is_hard_to_reach(const struct core *core, int32_t i)
{
    const struct node *node = core_node(core, i);
    struct diagnosis d;
    if (node->reach == REACH_DOWN && survey_has_member(core, i))
        return true;
    if (node->state == STATE_CRITICAL)
        return false;
    core_diagnose_reach(core, i, &d);
    return d.kind == DIAGNOSIS_SSH || (node->state == STATE_OK && d.kind != DIAGNOSIS_NONE);
}

enum state view_node_state(const struct view *view, int32_t i)
{
    const struct node *node = core_node(view->core, i);
    if (node->state != STATE_OK)
        return (enum state)node->state;
    bool is_impaired = node->fence != FENCE_IDLE || node->frozen[0] != '\0' ||
                       view_is_hard_to_reach(view->core, i);
    return is_impaired ? STATE_WARNING : STATE_OK;
}
