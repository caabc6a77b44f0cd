/* Reads a JSON array one element at a time, because the tree of a whole list would need ten times
 * the memory of its text. */
#ifndef DISCOVERY_JSON_LIST_H
#define DISCOVERY_JSON_LIST_H

#include "orchestrator/discovery/targets.h"

typedef int json_element_fn(struct targets *targets, json_t *element, struct errbuf *e);

/* A NUL must follow the text. Errors begin with the number of the line. */
int json_list_parse(struct targets *targets, const char *text, size_t size, json_element_fn *parse,
                    struct errbuf *e);

/* Returns "" unless the member is a string. */
const char *json_member_text(const json_t *object, const char *key);

#endif
