#include "orchestrator/quorum/members/tokens.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/quorum.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

enum { PROPOSED_MAX = 32768 /* 256 KiB in one entry */ };

static void drop_report(struct quorum *q)
{
    ephor__access_report__free_unpacked(q->tokens.report, NULL);
    q->tokens.report = NULL;
}

static struct revocations subtract(const struct revocations *all, const struct revocations *some)
{
    struct revocations rest = {.keys = calloc(all->count + 1, sizeof(uint64_t))};
    PRE(rest.keys != NULL);
    for (size_t i = 0; i < all->count; i++)
        if (!revocations_have(some, all->keys[i]))
            rest.keys[rest.count++] = all->keys[i];
    return rest;
}

/* The log is the durable copy. An fsync here would stall all controllers at the same moment. */
static void save(struct quorum *q)
{
    struct quorum_tokens *t = &q->tokens;
    struct revocations news = subtract(&t->known, &t->saved);
    char path[PATH_MAX];
    size_t size = news.count * sizeof(uint64_t);
    for (size_t i = 0; i < news.count; i++)
        news.keys[i] = htobe64(news.keys[i]);
    text_format(path, sizeof(path), "%s/" REVOCATIONS_FILE, q->pair.state_dir);
    errno = ENOSPC; /* of a short write */
    int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600);
    off_t end = fd < 0 ? -1 : lseek(fd, 0, SEEK_END);
    bool is_saved = end >= 0 && pwrite(fd, news.keys, size, end - end % (off_t)sizeof(uint64_t)) ==
                                    (ssize_t)size;
    if (is_saved)
        revocations_parse(&t->saved, news.keys, size);
    else if (!t->has_failed)
        log_error("tokens", "cannot write %s: %s; only the log has the latest revocations", path,
                  strerror(errno));
    t->has_failed = !is_saved;
    if (fd >= 0)
        close(fd);
    revocations_close(&news);
}

static void propose(struct quorum *q)
{
    struct revocations missing = subtract(&q->tokens.known, &q->machine.revocations);
    Ephor__Revocation m = EPHOR__REVOCATION__INIT;
    missing.count = missing.count < PROPOSED_MAX ? missing.count : PROPOSED_MAX;
    m.keys = missing.keys;
    m.n_keys = missing.count;
    m.controller = q->controller_name;
    for (uint32_t i = 0; i < q->callers.token_count; i++)
        if (revocations_have(&missing, token_key(&q->callers.tokens[i])))
            m.name = q->callers.tokens[i].name;
    proposals_add_state(q, PROPOSAL_FORWARDED, FACT_OF(REVOCATION, revocation, &m),
                        &q->tokens.is_proposed);
    revocations_close(&missing);
}

void tokens_work(struct quorum *q)
{
    struct quorum_tokens *t = &q->tokens;
    const struct revocations *logged = &q->machine.revocations;
    struct errbuf e;
    if (!t->is_loaded) {
        if (revocations_load(&t->saved, q->pair.state_dir, &e) != ERR_OK)
            log_error("tokens", "%s; delete it, and restart ephord", e.text);
        revocations_add(&t->known, t->saved.keys, t->saved.count);
        t->is_loaded = true;
    }
    if (t->logged != logged->count) {
        revocations_add(&t->known, logged->keys, logged->count);
        t->logged = logged->count;
        drop_report(q);
    }
    if (t->known.count > t->saved.count)
        save(q);
    if (t->known.count > logged->count && !t->is_proposed && q->leader != 0 &&
        q->machine.core != NULL && q->machine.core->rules >= RULES_REVOCATIONS)
        propose(q);
    token_sharing_work(q);
}

static void note_marked(struct quorum *q)
{
    uint64_t *keys = calloc(q->callers.token_count + 1, sizeof(*keys));
    size_t count = 0;
    PRE(keys != NULL);
    for (uint32_t i = 0; i < q->callers.token_count; i++)
        if (q->callers.tokens[i].is_revoked)
            keys[count++] = token_key(&q->callers.tokens[i]);
    revocations_add(&q->tokens.known, keys, count);
    free(keys);
    q->token_sharing.is_compared = false;
    drop_report(q);
}

void tokens_configure(struct quorum *q, const Ephor__HttpAccess *http)
{
    q->tokens.login_key = http == NULL ? 0 : http->login_key;
    q->tokens.login_roles = http == NULL ? 0 : http->login_roles;
    note_marked(q);
}

void tokens_replace(struct quorum *q, const Ephor__HttpAccess *http)
{
    callers_take_tokens(&q->callers, http);
    note_marked(q);
}

/* Thousands of nodes may have tokens for their results, so those of administrators come first. */
Ephor__AccessReport *tokens_report(struct quorum *q)
{
    Ephor__AccessReport report = EPHOR__ACCESS_REPORT__INIT;
    Ephor__ReportedToken rows[TOKENS_REPORTED_MAX], *pointers[TOKENS_REPORTED_MAX];
    if (q->tokens.report != NULL)
        return q->tokens.report;
    report.login_key = q->tokens.login_key;
    report.login_roles = q->tokens.login_roles;
    report.tokens = pointers;
    for (int role = TOKEN_ADMIN; role >= TOKEN_READ; role--) {
        for (uint32_t i = 0; i < q->callers.token_count && !report.has_more; i++) {
            struct token *token = &q->callers.tokens[i];
            if ((int)token->role != role || token->is_revoked || token->is_shared ||
                revocations_have(&q->machine.revocations, token_key(token)))
                continue;
            report.has_more = report.n_tokens == TOKENS_REPORTED_MAX;
            if (report.has_more)
                break;
            Ephor__ReportedToken *row = &rows[report.n_tokens];
            ephor__reported_token__init(row);
            row->name = token->name;
            row->role = token->role;
            row->key = token_key(token);
            row->until_wall_s = token->until_wall_s;
            pointers[report.n_tokens++] = row;
        }
    }
    q->tokens.report = message_copy(&report);
    return q->tokens.report;
}

void tokens_correct_peer(struct quorum *q, uint32_t peer, const Ephor__AccessReport *report)
{
    Ephor__Revocation m = EPHOR__REVOCATION__INIT;
    uint64_t keys[TOKENS_REPORTED_MAX];
    m.keys = keys;
    for (size_t i = 0; report != NULL && i < report->n_tokens && i < TOKENS_REPORTED_MAX; i++)
        if (revocations_have(&q->tokens.known, report->tokens[i]->key))
            keys[m.n_keys++] = report->tokens[i]->key;
    if (m.n_keys > 0)
        cluster_talk(q, peer, TALK_OF(REVOCATION, revocation, &m));
}

void tokens_on_correction(struct quorum *q, const Ephor__Revocation *revocation)
{
    if (revocation->n_keys <= TOKENS_REPORTED_MAX)
        revocations_add(&q->tokens.known, revocation->keys, revocation->n_keys);
}

void tokens_close(struct quorum *q)
{
    drop_report(q);
    revocations_close(&q->tokens.known);
    revocations_close(&q->tokens.saved);
}
