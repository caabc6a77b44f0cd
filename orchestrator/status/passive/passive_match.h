/* Which passive checks a result is for. Other programs have names of their own for nodes and
 * checks: the setting `alias` has them; without one, the nearest name matches. Pure. */
#ifndef STATUS_PASSIVE_PASSIVE_MATCH_H
#define STATUS_PASSIVE_PASSIVE_MATCH_H

#include "orchestrator/status/passive/passive_lines.h"

#include <stdbool.h>

/* Finds nodes and checks by name without a search, since a request may have a thousand results. */
struct passive_index;

/* Borrows the policy and the checks. Returns NULL when out of memory. */
struct passive_index *passive_index_new(const Ephor__Policy *policy, Ephor__Check *const *checks,
                                        size_t count);
void passive_index_free(struct passive_index *index); /* NULL is fine */

/* The node that others call `host`. NULL: there is none, or it may be one of several: see e. */
const Ephor__Node *passive_find_node(const struct passive_index *index, const char *host,
                                     struct errbuf *e);

/* Writes the checks that the result is for into `meant`, which has room for all: several services
 * may have one of that name on the node. Returns their number; 0: there is none, see e. */
size_t passive_match(const struct passive_index *index, const struct passive_line *line,
                     const Ephor__Check **meant, struct errbuf *e);

#endif
