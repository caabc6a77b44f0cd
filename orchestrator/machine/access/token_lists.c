#include "orchestrator/machine/access/token_lists.h"

#include "orchestrator/proto/message_copy.h"
#include "orchestrator/sys/token.h"

#include <stdlib.h>
#include <string.h>

static int compare_hashes(const void *one, const void *other)
{
    const Ephor__Token *const *a = one, *const *b = other;
    return memcmp((*a)->hash.data, (*b)->hash.data, TOKEN_HASH_SIZE);
}

const Ephor__TokenList *token_lists_find(const struct token_lists *all, uint32_t controller)
{
    for (size_t i = 0; i < all->count; i++)
        if (all->lists[i]->controller == controller)
            return all->lists[i];
    return NULL;
}

Ephor__Token *token_list_find(const Ephor__TokenList *list, const Ephor__Token *token)
{
    if (list == NULL || list->n_tokens == 0)
        return NULL;
    Ephor__Token **found = bsearch((const void *)&token, (void *)list->tokens, list->n_tokens,
                                   sizeof(Ephor__Token *), compare_hashes);
    return found == NULL ? NULL : *found;
}

bool token_lists_share(const struct token_lists *all, size_t position, const Ephor__Token *token,
                       uint32_t controller)
{
    for (size_t i = position + 1; i < all->count; i++) /* The newest role counts. */
        if (token_list_find(all->lists[i], token) != NULL)
            return false;
    return !token->withdrawn && token_list_find(token_lists_find(all, controller), token) == NULL;
}

static bool is_well_formed(const Ephor__TokenList *list)
{
    for (size_t i = 0; i < list->n_tokens; i++)
        if (list->tokens[i]->hash.len != TOKEN_HASH_SIZE || list->tokens[i]->role >= TOKEN_ROLES ||
            (i > 0 && compare_hashes(&list->tokens[i - 1], &list->tokens[i]) >= 0))
            return false;
    return list->n_tokens <= TOKENS_MAX;
}

/* Marks the tokens that `list` has and `without` lacks, in all lists. */
static void mark_difference(struct token_lists *all, const Ephor__TokenList *list,
                            const Ephor__TokenList *without, bool is_withdrawn)
{
    for (size_t t = 0; list != NULL && t < list->n_tokens; t++) {
        if (token_list_find(without, list->tokens[t]) != NULL)
            continue;
        for (size_t i = 0; i < all->count; i++) {
            Ephor__Token *same = token_list_find(all->lists[i], list->tokens[t]);
            if (same != NULL)
                same->withdrawn = is_withdrawn;
        }
    }
}

static void remove_at(struct token_lists *all, size_t at)
{
    ephor__token_list__free_unpacked(all->lists[at], NULL);
    all->count--;
    for (size_t i = at; i < all->count; i++)
        all->lists[i] = all->lists[i + 1];
}

void token_lists_store(struct token_lists *all, const Ephor__TokenList *list)
{
    if (!is_well_formed(list))
        return;
    const Ephor__TokenList *old = token_lists_find(all, list->controller);
    Ephor__TokenList *fresh = message_copy(list);
    mark_difference(all, old, fresh, true);
    mark_difference(all, fresh, old, false);
    for (size_t t = 0; t < fresh->n_tokens; t++) {
        const Ephor__Token *before = token_list_find(old, fresh->tokens[t]);
        fresh->tokens[t]->withdrawn = before != NULL && before->withdrawn;
    }
    for (size_t i = all->count; i-- > 0;)
        if (all->lists[i]->controller == fresh->controller)
            remove_at(all, i);
    all->changes++;
    if (fresh->n_tokens == 0) {
        ephor__token_list__free_unpacked(fresh, NULL);
        return;
    }
    if (all->count == TOKEN_LISTS_MAX)
        remove_at(all, 0);
    all->lists[all->count++] = fresh;
}

void token_lists_restore(struct token_lists *all, const Ephor__Snapshot *snapshot)
{
    token_lists_close(all);
    for (size_t i = 0; i < snapshot->n_token_lists && i < TOKEN_LISTS_MAX; i++)
        if (is_well_formed(snapshot->token_lists[i]))
            all->lists[all->count++] = message_copy(snapshot->token_lists[i]);
}

void token_lists_close(struct token_lists *all)
{
    while (all->count > 0)
        remove_at(all, all->count - 1);
    all->changes++;
}
