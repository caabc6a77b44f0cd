/* The query "about" limits the status to the services, nodes and checks that concern one name. */
#ifndef STATUS_API_ABOUT_H
#define STATUS_API_ABOUT_H

#include "orchestrator/core/core.h"

struct about {
    const char *name; /* NULL: all are wanted */
    int32_t service;  /* also that of the address */
    int32_t node, check;
};

struct about about_name(const struct core *core, const char *name);

bool about_has_service(const struct core *core, const struct about *about, int32_t i);
bool about_has_node(const struct core *core, const struct about *about, int32_t i);
bool about_has_check(const struct core *core, const struct about *about, int32_t i);

#endif
