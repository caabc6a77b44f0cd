/* The files that settings name: secrets, certificates, keys and plugins. */
#ifndef CTL_CONFIG_NAMED_FILES_H
#define CTL_CONFIG_NAMED_FILES_H

#include "orchestrator/config/config.h"

#include <jansson.h>

/* Returns an object whose keys are the absolute paths of those that exist, and whose values are the
 * names of their settings. Files of the group `http` belong to this controller, and are left out.
 */
json_t *named_files_list(const struct conf *conf);

#endif
