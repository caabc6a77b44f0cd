#include "orchestrator/machine/plan_facts.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/machine/fact_message.h"

#include <stdlib.h>

enum { REFUSED_AGAIN_MS = 10000 };

static void take_steps_on_copy(const struct core *core, struct plan_list *list)
{
    void *block = calloc(1, core_size(&core->shape));
    struct effects *unread = calloc(1, sizeof(*unread));
    PRE(block != NULL && unread != NULL);
    unread->is_muted = true;
    struct core *copy = core_copy(block, core);
    copy->index++; /* Their entry comes after all others, and names their orders. */
    list->count = 0;
    plan_take_steps(copy, list, unread);
    free(unread);
    free(block);
}

static Ephor__PlanStep write_step(struct plan_step *step)
{
    Ephor__PlanStep to = EPHOR__PLAN_STEP__INIT;
    to.action = step->action;
    to.service = (uint32_t)step->service;
    to.target = (uint32_t)(step->decision.target + 1);
    to.vip = (uint32_t)step->vip;
    to.rule = step->decision.rule;
    to.ask = (uint32_t)step->decision.ask;
    to.acts = step->decision.acts;
    to.digest = step->digest;
    to.text = step->decision.text;
    return to;
}

struct plan_draft *plan_facts_draft(struct core *core)
{
    if (core == NULL || core->rules < RULES_PLANNER ||
        (stale_next_unplanned(core, 0) == NONE && core->at_ms < core->plan_due_ms))
        return NULL;
    struct plan_draft *draft = malloc(sizeof(*draft));
    PRE(draft != NULL);
    struct plan_list list = {draft->steps, 0, PLAN_STEPS_MAX, NONE};
    if (plan_look(core, &list))
        take_steps_on_copy(core, &list);
    if (list.refused != NONE) { /* That is a bug, which must not hold up the other services. */
        stale_note_plan(core, list.refused, core->at_ms + REFUSED_AGAIN_MS);
        take_steps_on_copy(core, &list);
    }
    if (list.count == 0 && list.refused == NONE) {
        free(draft);
        return NULL;
    }
    for (uint32_t i = 0; i < list.count; i++) {
        draft->messages[i] = write_step(&draft->steps[i]);
        draft->list[i] = &draft->messages[i];
    }
    ephor__plan_steps__init(&draft->message);
    draft->message.index = core->index;
    draft->message.steps = draft->list;
    draft->message.n_steps = list.count;
    draft->refused = list.refused;
    return draft;
}

void plan_facts_judge(const struct core *core, Ephor__Fact *fact, char text[LINE_SIZE])
{
    struct fact request = {0};
    if (fact->body_case != EPHOR__FACT__BODY_REQUEST)
        return;
    text[0] = '\0';
    fact->hold = text;
    if (core != NULL && core->rules >= RULES_PLANNER && fact_from_request(fact->request, &request))
        plan_judge_request(core, &request, text);
}
