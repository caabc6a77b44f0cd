#include "orchestrator/diagnosis/lockout.h"

#include "orchestrator/core/verdicts/survey.h"

/* The node answers all its checks, but the leader can give it no address. */
static bool is_locked_out(const struct core *core, int32_t i)
{
    const struct node *node = core_node(core, i);
    struct ground g = survey_ground(core, i);
    return node_is_unreachable(node) && node->keeping != KEEPING_YES && g.hear != 0 &&
           (g.lose | g.part) == 0;
}

/* Returns the node whose failed login explains that an address gets no answer, or NONE. */
static int32_t find_locked_out(const struct core *core, const struct check *check)
{
    const struct vip *vip = check->scope == SCOPE_VIP ? core_vip(core, check->target) : NULL;
    int32_t found = NONE;
    if (vip == NULL || vip->service == NONE || core->rules < RULES_ALONE)
        return NONE;
    if (vip->holder != NONE)
        return is_locked_out(core, vip->holder) ? vip->holder : NONE;
    const struct service *s = core_service(core, vip->service);
    for (int32_t m = s->member_first; m < s->member_first + s->member_count; m++) {
        int32_t node = core_member(core, m)->node;
        if (!node_is_unreachable(core_node(core, node)))
            return NONE;
        if (found == NONE && is_locked_out(core, node))
            found = node;
    }
    return found;
}

void lockout_diagnose(const struct core *core, struct concern *concern, struct diagnosis *diagnosis)
{
    int32_t node = find_locked_out(core, core_check(core, concern->check));
    if (node == NONE)
        return;
    diagnosis->kind = DIAGNOSIS_SSH;
    concern->node = node;
    concern->seat = core->leader;
    diagnosis->evidence[0] = '\0';
    diagnose_add(diagnosis->evidence, "%s answers, but the leader cannot log in: %s",
                 core_node(core, node)->name, core_node(core, node)->reach_text);
}
