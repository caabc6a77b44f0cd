/* Choosing problems by state, service, node and label, to acknowledge them together. */
#ifndef STATUS_PROBLEM_FILTER_H
#define STATUS_PROBLEM_FILTER_H

#include "orchestrator/status/view/findings.h"
#include "orchestrator/status/view/search.h"

struct problem_filter {
    const char *state, *service, *node; /* patterns as list_fits reads them; "": any */
    const char *label;                  /* a selector for the service or the node; "": any */
    int64_t before_wall_ms;             /* what began later is left out; 0: nothing is */
    bool wants_acknowledged;            /* instead of those that are not handled */
};

struct problem_choice {
    int32_t *findings; /* in the order of the view; the caller frees it */
    uint32_t count;
};

/* The problems that match and can be acknowledged, without those that another chosen one covers.
 * ERR_INVALID: the label is not a selector; ERR_NOMEM. */
int problem_filter_choose(const struct view *view, const struct problem_filter *filter,
                          struct problem_choice *choice, struct errbuf *e);

/* Does a filtered overview show the finding? Problems of Ephor itself concern every team. */
bool problem_filter_shows(const struct view *view, const struct selector *selector,
                          const struct search *search, const struct finding *f);

#endif
