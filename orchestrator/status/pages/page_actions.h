/* The page /actions/VERB/OBJECT shows what an action will do, and asks for a confirmation. */
#ifndef STATUS_PAGE_ACTIONS_H
#define STATUS_PAGE_ACTIONS_H

#include "orchestrator/simulation/forecast.h"
#include "orchestrator/status/pages/page.h"

struct action_wish {
    enum forecast_kind kind;
    char text[2 * ID_SIZE];
};

/* Does the page need a simulation? Writes which one. */
bool page_action_wish(const struct core *core, const struct page_request *request,
                      struct action_wish *wish);

#endif
