/* The problems of a status for people, in the daemon's order: causes that are not handled come
 * first, and each cause is followed by its consequences. */
#ifndef CTL_OUTPUT_PROBLEMS_H
#define CTL_OUTPUT_PROBLEMS_H

#include "orchestrator/ctl/ctl.h"

bool problem_is_consequence(const json_t *problem);

/* Returns " (acknowledged)" or the like, or "" if the problem is not handled. */
const char *problem_handled_note(const json_t *problem);

/* Prints every problem, and the next step. */
void print_problems(const struct ctl *ctl, const json_t *status);

struct cause_layout {
    size_t count;    /* of the causes that are shown */
    size_t complete; /* of the first ones, which are not shortened to one line */
    size_t columns;
    bool is_bare; /* There is no room for the next step. */
};

/* Prints the causes without a line for each consequence, and the next step. */
void print_causes(const struct ctl *ctl, const json_t *status, const struct cause_layout *layout);

#endif
