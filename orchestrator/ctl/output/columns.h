/* The columns of what the status tells: for "status", for the lists of each kind, and for "top". */
#ifndef CTL_OUTPUT_COLUMNS_H
#define CTL_OUTPUT_COLUMNS_H

#include "orchestrator/ctl/output/table.h"

extern const struct column service_columns[]; /* rows may also be members, below their service */
extern const struct column node_columns[];
extern const struct column vip_columns[]; /* rows have their service's name, too */
extern const struct column check_columns[];
extern const struct column problem_columns[];

/* The state of a row: of an address its phase. */
const char *row_state(const json_t *row);
bool row_is_well(const json_t *row);

/* The elements of an array, the worst first and otherwise as they are; on the heap, NULL: none, or
 * out of memory. Borrowed from the array. */
const json_t **worst_first(const json_t *array);

/* Their states for people: one that is not to run has "stopped". */
const char *service_state(const json_t *service);
const char *member_state(const json_t *member);

#endif
