/* The table of the addresses that the holder knows. */
#ifndef NODE_HOLDER_LEASES_H
#define NODE_HOLDER_LEASES_H

#include "actions/node/holder_await.h"

bool holder_parse_address(const char *word, struct node_address *address);
struct lease *holder_find(struct holder *holder, const struct node_address *address);
struct lease *holder_add(struct holder *holder,
                         const struct node_address *address); /* NULL: full */

/* Is the same address here on another device? Both would share one element of the guard. */
bool holder_has_twin(struct holder *holder, const struct lease *lease);
enum holder_need holder_list_addresses(struct holder *holder, holder_stage *then);
void holder_remove_unused(struct holder *holder);

#endif
