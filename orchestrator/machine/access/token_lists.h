/* The tokens in the file of each controller, so that the others accept them, too. A list outlasts
 * its controller, because people must get in when that one has failed.
 *
 * Several files may have the same token. If one of them loses it, it is withdrawn from the other
 * lists: a controller that is away must not keep it alive on the others. */
#ifndef MACHINE_ACCESS_TOKEN_LISTS_H
#define MACHINE_ACCESS_TOKEN_LISTS_H

#include "orchestrator/proto/ephor.pb-c.h"

#include <stdbool.h>

enum { RULES_SHARED_TOKENS = 18, TOKEN_LISTS_MAX = 32 };

/* Each controller keeps the tokens of the others in this file of its state directory. */
#define SHARED_TOKENS_FILE "shared-tokens"

struct token_lists {
    Ephor__TokenList *lists[TOKEN_LISTS_MAX]; /* None is empty; the last changed most recently. */
    size_t count;
    uint64_t changes; /* It is not in snapshots. */
};

/* These return NULL if there is none. So does the second for a list that is NULL. */
const Ephor__TokenList *token_lists_find(const struct token_lists *all, uint32_t controller);
Ephor__Token *token_list_find(const Ephor__TokenList *list, const Ephor__Token *token);

/* Returns true if the controller accepts the token of the list at this position only for that. */
bool token_lists_share(const struct token_lists *all, size_t position, const Ephor__Token *token,
                       uint32_t controller);

/* Replaces the list of a controller with a copy of this one, unless it is malformed. */
void token_lists_store(struct token_lists *all, const Ephor__TokenList *list);

void token_lists_restore(struct token_lists *all, const Ephor__Snapshot *snapshot);
void token_lists_close(struct token_lists *all);

#endif
