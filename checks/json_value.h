/* One value out of a JSON document. */
#ifndef CHECKS_JSON_VALUE_H
#define CHECKS_JSON_VALUE_H

#include "checks/match.h"

#include <stdbool.h>
#include <stddef.h>

/* The value at `path`, such as "nodes.0.role", "$.nodes[0].role" or "nodes.length", as text: of a
 * string itself, else as JSON. False: there is none, or that is no JSON; why is written in place of
 * it. */
bool json_value_find(const char *bytes, size_t size, const char *path, char *value,
                     size_t value_size);

/* Likewise, and the match sees the value, or each of its parts. */
bool json_value_match(const char *bytes, size_t size, const char *path, char *value,
                      size_t value_size, struct match *match);

/* Does the path use a part of JSONPath or jq that selects several values or computes one? */
bool json_value_is_query(const char *path);

#endif
