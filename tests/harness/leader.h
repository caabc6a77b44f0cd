/* What a leader adds to the log after an entry: the steps of its planner. */
#ifndef TESTS_HARNESS_LEADER_H
#define TESTS_HARNESS_LEADER_H

#include "orchestrator/base/contract.h"
#include "orchestrator/machine/machine.h"
#include "orchestrator/machine/plan_facts.h"

#include <stdlib.h>

/* `commit` gives a fact its times, and applies it to this machine. */
static inline void leader_log_steps(struct machine *machine,
                                    void (*commit)(void *data, Ephor__Fact *fact), void *data)
{
    struct plan_draft *draft;
    for (int rounds = 0; (draft = plan_facts_draft(machine->core)) != NULL; rounds++) {
        Ephor__Fact fact = EPHOR__FACT__INIT;
        PRE(rounds < 10000 && draft->refused == NONE);
        fact.body_case = EPHOR__FACT__BODY_STEPS;
        fact.steps = &draft->message;
        commit(data, &fact);
        free(draft);
    }
}

#endif
