#include "orchestrator/quorum/plan_work.h"

#include "orchestrator/base/log.h"
#include "orchestrator/machine/plan_facts.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/quorum/quorum.h"

#include <stdlib.h>

enum { PLAN_AGAIN_MS = 100 }; /* after its steps could not be proposed */

/* ---------------------------------------------------------------- the tick */

static void start_tick(struct quorum *q, int64_t next_ms)
{
    if (next_ms == NEVER_MS)
        timer_stop(q->tick);
    else
        timer_start(q->tick, next_ms - quorum_at_ms(q), 0);
}

static void on_tick_applied(struct quorum *q, int err, uint64_t index)
{
    (void)err;
    (void)index;
    q->is_tick_proposed = false;
    plan_work_arm_tick(q);
}

void plan_work_on_tick(void *data)
{
    struct quorum *q = data;
    if (!q->is_leading || q->is_tick_proposed || q->is_plan_proposed || q->machine.core == NULL)
        return;
    int64_t next_ms = core_next_deadline(q->machine.core);
    if (quorum_at_ms(q) < next_ms) { /* it was armed for sooner, or the clock was */
        start_tick(q, next_ms);
        return;
    }
    Ephor__Tick tick = EPHOR__TICK__INIT;
    q->is_tick_proposed = true;
    proposals_add(q, PROPOSAL_OF_LEADER, FACT_OF(TICK, tick, &tick), NULL, 0, on_tick_applied);
}

void plan_work_arm_tick(struct quorum *q)
{
    if (!q->is_leading || q->is_tick_proposed || q->machine.core == NULL)
        return;
    start_tick(q, core_next_look(q->machine.core));
}

/* ---------------------------------------------------------------- the planner */

static void on_plan_applied(struct quorum *q, int err, uint64_t index)
{
    (void)index;
    q->is_plan_proposed = false;
    if (err != ERR_OK && q->is_leading)
        timer_start(q->orders, PLAN_AGAIN_MS, 0);
}

/* One entry with steps is on its way at a time, because the next ones depend on it. */
void plan_work_propose(struct quorum *q)
{
    if (!q->is_leading || q->is_plan_proposed || q->machine.core == NULL ||
        q->machine.core->term != q->term)
        return;
    struct plan_draft *draft = plan_facts_draft(q->machine.core);
    if (draft != NULL && draft->refused != NONE)
        log_error("planner", "%s: its steps are unsafe or never end; please report this bug",
                  service_name(core_service(q->machine.core, draft->refused)));
    if (draft != NULL && draft->message.n_steps > 0) {
        q->is_plan_proposed = true;
        proposals_add(q, PROPOSAL_OF_LEADER, FACT_OF(STEPS, steps, &draft->message), NULL, 0,
                      on_plan_applied);
    }
    free(draft);
    plan_work_arm_tick(q);
}
