/* The group `discover`: its rules, and the parts of a source that need no checks. */
#ifndef CONFIG_GROUPS_DISCOVERY_H
#define CONFIG_GROUPS_DISCOVERY_H

#include "orchestrator/config/builder/build.h"

/* Returns the selectors of an array that may match nodes of this model. */
char **conf_model_selectors(struct arena *arena, const struct conf_value *model,
                            const struct conf_value *array, size_t *count);

/* A source gains no power: its nodes join a service with actions only if they have a transport. */
bool conf_model_may_join(const struct conf_doc *doc, const struct conf_value *model,
                         const struct conf_value *service);

/* Returns the source without its node and patterns. */
Ephor__Source *conf_build_discovery(struct conf *conf, const struct conf_value *from);

#endif
