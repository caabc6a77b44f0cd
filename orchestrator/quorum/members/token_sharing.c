#include "orchestrator/quorum/members/token_sharing.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/file.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/quorum/quorum.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { SHARED_SIZE_MAX = TOKENS_MAX * TOKEN_LINE_SIZE };

/* Of two lines with the same token, the first counts. */
static int compare_tokens(const void *one, const void *other)
{
    const Ephor__Token *const *a = one, *const *b = other;
    int order = memcmp((*a)->hash.data, (*b)->hash.data, TOKEN_HASH_SIZE);
    return order != 0 ? order : (*a > *b) - (*a < *b);
}

/* The list has room for all tokens, and borrows from them and from the rows. */
static void list_own(struct quorum *q, Ephor__Token *rows, Ephor__TokenList *list)
{
    size_t count = 0;
    for (uint32_t i = 0; i < q->callers.token_count; i++) {
        struct token *token = &q->callers.tokens[i];
        if (token->is_shared || token->is_revoked)
            continue;
        Ephor__Token *row = list->tokens[count++] = &rows[i];
        ephor__token__init(row);
        row->name = token->name;
        row->role = token->role;
        row->hash = (ProtobufCBinaryData){.len = TOKEN_HASH_SIZE, .data = token->hash};
        row->until_wall_s = token->until_wall_s;
    }
    qsort((void *)list->tokens, count, sizeof(Ephor__Token *), compare_tokens);
    for (size_t i = 0; i < count && list->n_tokens < TOKENS_MAX; i++)
        if (token_list_find(list, list->tokens[i]) == NULL)
            list->tokens[list->n_tokens++] = list->tokens[i];
}

static bool is_logged(const Ephor__TokenList *own, const Ephor__TokenList *logged)
{
    if (own->n_tokens != (logged == NULL ? 0 : logged->n_tokens))
        return false;
    for (size_t i = 0; i < own->n_tokens; i++) {
        const Ephor__Token *token = own->tokens[i], *same = token_list_find(logged, token);
        if (same == NULL || same->role != token->role ||
            same->until_wall_s != token->until_wall_s || strcmp(same->name, token->name) != 0)
            return false;
    }
    return true;
}

/* Returns true if the log has the own tokens already. */
static bool propose_own(struct quorum *q)
{
    Ephor__TokenList list = EPHOR__TOKEN_LIST__INIT;
    Ephor__Token *rows = calloc(q->callers.token_count + 1, sizeof(*rows));
    list.tokens = (Ephor__Token **)calloc(q->callers.token_count + 1, sizeof(Ephor__Token *));
    PRE(rows != NULL && list.tokens != NULL);
    list.controller = q->controller;
    list.name = q->controller_name;
    list_own(q, rows, &list);
    bool is_known = is_logged(&list, token_lists_find(&q->machine.token_lists, q->controller));
    if (!is_known)
        proposals_add_state(q, PROPOSAL_FORWARDED, FACT_OF(TOKEN_LIST, token_list, &list),
                            &q->token_sharing.is_proposed);
    free((void *)list.tokens);
    free(rows);
    return is_known;
}

static void write_lines(const struct quorum *q, struct buf *text)
{
    const struct token_lists *all = &q->machine.token_lists;
    size_t count = 0;
    for (size_t i = 0; i < all->count; i++) {
        for (size_t t = 0; t < all->lists[i]->n_tokens && count < TOKENS_MAX; t++) {
            const Ephor__Token *row = all->lists[i]->tokens[t];
            struct token token = {.role = row->role, .until_wall_s = row->until_wall_s};
            char line[TOKEN_LINE_SIZE];
            if (!token_lists_share(all, i, row, q->controller) || !text_is_name(row->name))
                continue;
            text_copy(token.name, sizeof(token.name), row->name);
            memcpy(token.hash, row->hash.data, TOKEN_HASH_SIZE);
            token_write_line(&token, line);
            buf_format(text, "%s\n", line);
            count++;
        }
    }
}

/* The log is the durable copy, so this needs no fsync. */
static bool replace_file(const char *path, const struct buf *text)
{
    char fresh[PATH_MAX + 8];
    text_format(fresh, sizeof(fresh), "%s.new", path);
    unlink(fresh);
    errno = ENOSPC; /* of a short write */
    int fd = open(fresh, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    bool is_written = fd >= 0 && write(fd, buf_string(text), text->size) == (ssize_t)text->size;
    if (fd >= 0)
        close(fd);
    return is_written && rename(fresh, path) == 0;
}

static bool save_shared(struct quorum *q)
{
    static const struct file_kind kind = {
        .size_max = SHARED_SIZE_MAX, .flags = FILE_NO_LINK | FILE_OPTIONAL | FILE_MAY_BE_EMPTY};
    char path[PATH_MAX];
    struct buf text, old;
    text_format(path, sizeof(path), "%s/" SHARED_TOKENS_FILE, q->pair.state_dir);
    buf_init(&text, SHARED_SIZE_MAX);
    write_lines(q, &text);
    bool is_saved = (file_read(path, &kind, &old, NULL) == ERR_OK &&
                     strcmp(buf_string(&old), buf_string(&text)) == 0) ||
                    replace_file(path, &text);
    if (!is_saved && !q->token_sharing.has_failed)
        log_error("tokens", "cannot write %s: %s; only the own tokens are accepted", path,
                  strerror(errno));
    if (!is_saved)
        unlink(path); /* It may have tokens that were removed. */
    q->token_sharing.has_failed = !is_saved;
    file_close(&old);
    buf_close(&text);
    return is_saved;
}

/* While a controller catches up, its log has tokens that were removed later. */
void token_sharing_work(struct quorum *q)
{
    struct token_sharing *sharing = &q->token_sharing;
    const struct machine *machine = &q->machine;
    if (q->leader == 0 || q->catch_up.leader_until_ms != 0 || machine->core == NULL ||
        machine->core->rules < RULES_SHARED_TOKENS)
        return;
    if (sharing->changes != machine->token_lists.changes)
        sharing->is_compared = sharing->is_saved = false;
    sharing->changes = machine->token_lists.changes;
    if (!sharing->is_compared && !sharing->is_proposed)
        sharing->is_compared = propose_own(q);
    if (!sharing->is_saved)
        sharing->is_saved = save_shared(q);
}
