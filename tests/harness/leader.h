/* What a leader adds to the log after an entry: the steps of its planner. */
#ifndef TESTS_HARNESS_LEADER_H
#define TESTS_HARNESS_LEADER_H

#include "orchestrator/base/contract.h"
#include "orchestrator/machine/machine.h"
#include "orchestrator/machine/plan_facts.h"

#include <stdio.h>
#include <stdlib.h>

/* `commit` gives a fact its times, and applies it to this machine. */
static inline void leader_log_steps(struct machine *machine,
                                    void (*commit)(void *data, Ephor__Fact *fact), void *data)
{
    enum { ROUNDS_MAX = 10000 };
    struct plan_draft *draft;
    for (int rounds = 0; (draft = plan_facts_draft(machine->core)) != NULL; rounds++) {
        Ephor__Fact fact = EPHOR__FACT__INIT;
        bool is_wrong = draft->refused != NONE || rounds >= ROUNDS_MAX - 4;
        for (uint32_t i = 0; is_wrong && i < draft->message.n_steps; i++)
            fprintf(stderr, "a last step: action %d of service %d: %s\n", draft->steps[i].action,
                    draft->steps[i].service, draft->steps[i].decision.text);
        PRE(rounds < ROUNDS_MAX && draft->refused == NONE);
        fact.body_case = EPHOR__FACT__BODY_STEPS;
        fact.steps = &draft->message;
        commit(data, &fact);
        free(draft);
    }
}

#endif
