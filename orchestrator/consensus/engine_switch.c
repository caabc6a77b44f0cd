/* Switching a running cluster between Raft and an external engine.
 *
 *   poll ──▶ the leader freezes ──▶ it commits the seal ──▶ each controller reopens its log.db
 *
 * The seal is the last entry that counts in the old engine. Every controller has the whole log up
 * to it, so each goes on from the same state; the first leader in an external engine copies that
 * there. Why no two leaders are fresh: the old one stops being fresh before it proposes the seal,
 * and any later one of the old engine would meet the seal before it leads. Leaders of the next
 * engine begin after the seal is committed, in a higher term.
 *
 * In log.db a no-op takes the seal's place, so that a log never has one that is done. */
#include "orchestrator/consensus/engine_switch.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/consensus/engine_poll.h"
#include "orchestrator/consensus/engine_setup.h"
#include "orchestrator/consensus/store/stop_snapshot.h"
#include "orchestrator/sys/now.h"

#include <string.h>

enum {
    LOOK_MS = 20,
    POLL_MS = 3000,
    RESUME_MS = 4000,
    AGAIN_MS = 1000,
    LINGER_MS = 300, /* without params.election_ms */
    SEAL_SIZE = 256,
};

/* Then the name of the engine, a zero, and the prefix. No fact begins with a zero. */
static const char seal_mark[] = "\0ephor: the log goes on in";

static void look_soon(struct engine *engine)
{
    timer_start(engine->timer, 1, LOOK_MS);
}

static const char *running_name(const struct engine *engine)
{
    return engine->ops == &raft_engine_ops ? "raft" : engine->setup->name;
}

static void finish(struct engine *engine, int err, const char *text)
{
    engine_switch_cb *cb = engine->cb;
    engine->cb = NULL;
    if (cb != NULL)
        cb(engine->cb_data, err, text);
}

/* ---------------------------------------------------------------- callbacks */

static void tell_leadership(struct engine *engine)
{
    bool leads = engine->is_leading && !engine_is_frozen(engine);
    if (leads == engine->is_told_leading)
        return;
    engine->is_told_leading = leads;
    engine->params.callbacks->on_leadership(engine->params.data, leads, engine->term);
}

/* A leader of Raft stays for a moment: the others learn from it that the seal is committed. */
static void seal(struct engine *engine)
{
    bool lingers = engine->ops == &raft_engine_ops &&
                   engine->ops->leader(engine->self) == engine->params.controller;
    uint32_t linger_ms = engine->params.election_ms == 0 ? LINGER_MS : engine->params.election_ms;
    engine->stage = SWITCH_SEALED;
    engine->deadline_ms = now_mono_ms() + (lingers ? linger_ms : 0);
    look_soon(engine);
}

static bool take_seal(struct engine *engine, uint64_t index, uint64_t term, const char *bytes,
                      size_t size)
{
    char text[SEAL_SIZE + 1] = "";
    if (size < sizeof(seal_mark) || size >= SEAL_SIZE ||
        memcmp(bytes, seal_mark, sizeof(seal_mark)) != 0)
        return false;
    memcpy(text, bytes + sizeof(seal_mark), size - sizeof(seal_mark));
    engine->next = (struct switch_point){.index = index, .term = term};
    text_copy(engine->next.engine, sizeof(engine->next.engine), text);
    if (strcmp(text, "raft") != 0)
        engine->next.log = engine_log_id(engine->ops->members(engine->self)->cluster, index, term,
                                         text + strlen(text) + 1);
    seal(engine);
    return true;
}

static bool is_news(const struct engine *engine, uint64_t index)
{
    return engine->stage != SWITCH_SEALED && index > engine->handed_index;
}

static void on_snapshot(void *data, uint64_t index, uint64_t term, const void *bytes, size_t size)
{
    struct engine *engine = data;
    if (!is_news(engine, index))
        return;
    engine->handed_index = index;
    engine->params.callbacks->on_snapshot(engine->params.data, index, term, bytes, size);
}

static void on_entry(void *data, uint64_t index, uint64_t term, const void *bytes, size_t size)
{
    struct engine *engine = data;
    if (!is_news(engine, index) || take_seal(engine, index, term, bytes, size))
        return;
    engine->handed_index = index;
    engine->mark = stop_snapshot_mark(index, term, bytes, size);
    engine->params.callbacks->on_entry(engine->params.data, index, term, bytes, size);
}

static void on_leadership(void *data, bool is_leader, uint64_t term)
{
    struct engine *engine = data;
    engine->is_leading = is_leader;
    engine->term = term;
    tell_leadership(engine);
}

static void on_storage(void *data, int err, const char *text)
{
    struct engine *engine = data;
    engine->storage_err = err;
    engine->params.callbacks->on_storage(engine->params.data, err, text);
}

static void on_members(void *data, const Ephor__Membership *members)
{
    struct engine *engine = data;
    if (engine->params.callbacks->on_members != NULL)
        engine->params.callbacks->on_members(engine->params.data, members);
}

static void on_send(void *data, uint32_t to, const void *bytes, size_t size)
{
    struct engine *engine = data;
    if (engine->params.callbacks->on_send != NULL)
        engine->params.callbacks->on_send(engine->params.data, to, bytes, size);
}

/* ---------------------------------------------------------------- opening */

/* A log of Raft stays one until the whole cluster switches, whatever this controller's file says.
 */
static int open_implementation(struct engine *engine, struct errbuf *e)
{
    static const struct engine_callbacks callbacks = {on_snapshot, on_entry,   on_leadership,
                                                      on_storage,  on_members, on_send};
    struct engine_params params = engine->params;
    int err = ERR_EXISTS;
    params.callbacks = &callbacks;
    params.data = engine;
    engine->ops = &external_engine_ops;
    if (engine->setup != NULL)
        err = engine->ops->open(engine->loop, &params, &engine->self, e);
    if (err != ERR_EXISTS)
        return err;
    engine->ops = &raft_engine_ops;
    err = engine->ops->open(engine->loop, &params, &engine->self, e);
    if (err == ERR_OK && engine->setup != NULL)
        log_warning("engine",
                    "quorum.engine is \"%s\", but the cluster runs Raft and goes on with it until "
                    "'ephorctl cluster engine %s'",
                    engine->setup->name, engine->setup->name);
    return err;
}

/* The outcome of a write that failed may be unknown: either engine that log.db then names is right,
 * since the old one meets the seal again. */
static void reopen(struct engine *engine)
{
    const struct switch_point *next = &engine->next;
    struct errbuf e = {""}, why = {""};
    engine->ops->close(engine->self);
    engine->is_leading = false;
    int err =
        engine_switch_store(&engine->params, next->engine, next->log, next->index, next->term, &e);
    if (open_implementation(engine, &why) != ERR_OK) {
        log_error("engine", "%s", why.text);
        NEVER("the log cannot be opened again");
    }
    if (strcmp(running_name(engine), next->engine) != 0) {
        err_wrap(&e, "switch to %s", next->engine);
        if (engine->storage_err != err)
            on_storage(engine, err, e.text);
        engine->deadline_ms = now_mono_ms() + AGAIN_MS;
        return;
    }
    log_info("engine", "the log goes on in %s after entry %llu", next->engine,
             (unsigned long long)next->index);
    engine->stage = engine->cb != NULL ? SWITCH_RESUMING : SWITCH_NONE;
    engine->deadline_ms = now_mono_ms() + RESUME_MS;
    if (engine->storage_err != ERR_OK)
        on_storage(engine, ERR_OK, "the engine has changed");
}

/* ---------------------------------------------------------------- the stages */

static void on_seal_answer(void *data, int err, uint64_t index)
{
    struct engine *engine = data;
    (void)index;
    if (engine->stage != SWITCH_FROZEN)
        return;
    engine->stage = SWITCH_NONE;
    look_soon(engine);
    finish(engine, err,
           err == ERR_CANCELED
               ? "the leader changed in the meantime; 'ephorctl cluster status' shows the engine"
               : "the log could not be written; nothing was changed");
}

static void propose_seal(struct engine *engine)
{
    char bytes[SEAL_SIZE];
    const char *prefix = engine->setup->prefix;
    size_t size = sizeof(seal_mark);
    memcpy(bytes, seal_mark, size);
    text_copy(bytes + size, ENGINE_NAME_SIZE, engine->next.engine);
    size += strlen(bytes + size) + 1;
    text_copy(bytes + size, sizeof(bytes) - size, prefix);
    engine->stage = SWITCH_FROZEN;
    tell_leadership(engine);
    engine->ops->propose(engine->self, bytes, size + strlen(bytes + size), on_seal_answer, engine);
}

static int check_wish(const struct engine *engine, struct errbuf *e)
{
    const char *name = engine->next.engine;
    if (!engine->is_leading)
        return err_set(e, ERR_STALE, "the leader is changing; try again in a moment");
    if (strcmp(name, running_name(engine)) == 0)
        return err_set(e, ERR_EXISTS, "the cluster already runs on %s", name);
    if (strcmp(name, "raft") != 0 && engine->ops != &raft_engine_ops)
        return err_set(e, ERR_INVALID, "from %s the cluster can only switch to raft; do that first",
                       running_name(engine));
    return ERR_OK;
}

static void look_at_poll(struct engine *engine)
{
    struct errbuf e = {""};
    int err = check_wish(engine, &e);
    if (err == ERR_OK)
        err = poll_look(engine, &e);
    if (err == ERR_AGAIN && now_mono_ms() < engine->deadline_ms)
        return;
    poll_end(engine);
    if (err == ERR_OK) {
        propose_seal(engine);
        return;
    }
    engine->stage = SWITCH_NONE;
    err_wrap(&e, "nothing was changed");
    finish(engine, err, e.text);
}

static void look_at_seal(struct engine *engine)
{
    const char *name = engine->next.engine;
    char text[256];
    poll_end(engine);
    if (now_mono_ms() < engine->deadline_ms)
        return;
    if (strcmp(name, "raft") == 0 ||
        (engine->setup != NULL && strcmp(name, engine->setup->name) == 0)) {
        reopen(engine);
        return;
    }
    engine->deadline_ms = INT64_MAX;
    text_format(text, sizeof(text),
                "the cluster has switched to %s: set quorum.engine = \"%s\" and restart ephord",
                name, name);
    on_storage(engine, ERR_INVALID, text);
}

static void look_for_leader(struct engine *engine)
{
    bool has_resumed = engine->ops->leader(engine->self) != 0 &&
                       engine->ops->commit_index(engine->self) > engine->next.index;
    char text[256];
    if (!has_resumed && now_mono_ms() < engine->deadline_ms)
        return;
    engine->stage = SWITCH_NONE;
    text_format(text, sizeof(text),
                has_resumed ? "the cluster runs on %s now"
                            : "the cluster has switched to %s, but has no leader yet; see "
                              "'ephorctl cluster status'",
                engine->next.engine);
    finish(engine, has_resumed ? ERR_OK : ERR_TIMEOUT, text);
}

static void answer_refused(struct engine *engine, int err)
{
    struct proposal_queue refused = {0};
    proposal_move(&refused, &engine->refused);
    for (struct proposal *p = proposal_pop(&refused); p != NULL; p = proposal_pop(&refused)) {
        p->cb(p->data, err, 0);
        proposal_free(p);
    }
}

static void on_timer(void *data)
{
    struct engine *engine = data;
    tell_leadership(engine);
    answer_refused(engine, ERR_AGAIN);
    if (engine->stage == SWITCH_POLLING)
        look_at_poll(engine);
    else if (engine->stage == SWITCH_SEALED)
        look_at_seal(engine);
    else if (engine->stage == SWITCH_RESUMING)
        look_for_leader(engine);
    else if (now_mono_ms() - engine->poll.asked_ms > AGAIN_MS)
        poll_end(engine);
    if (engine->stage == SWITCH_NONE && engine->poll.number == 0 && engine->refused.head == NULL &&
        engine->is_told_leading == engine->is_leading)
        timer_stop(engine->timer);
}

int engine_switch(struct engine *engine, const char *name, engine_switch_cb *cb, void *data)
{
    if (engine->stage != SWITCH_NONE || !engine->is_leading)
        return ERR_AGAIN;
    engine->next = (struct switch_point){.index = 0};
    text_copy(engine->next.engine, sizeof(engine->next.engine), name);
    engine->stage = SWITCH_POLLING;
    engine->deadline_ms = now_mono_ms() + POLL_MS;
    engine->cb = cb;
    engine->cb_data = data;
    poll_begin(engine);
    look_soon(engine);
    return ERR_OK;
}

/* ---------------------------------------------------------------- controllers that missed it */

/* Controllers that left Raft do not answer it, so one that was away never learns there that
 * the seal is committed. It keeps what it knows to be agreed and reads the rest from the engine.
 * One that has yet to switch back to Raft has handed on less than this one has. */
static void on_notice(struct engine *engine, const struct switch_mail *mail)
{
    struct engine_status status;
    engine->ops->status(engine->self, &status);
    if (engine->ops != &raft_engine_ops || engine->stage != SWITCH_NONE || engine->is_leading ||
        mail->first == 0 || mail->second <= status.last_index)
        return;
    engine->next = (struct switch_point){.log = mail->first, .index = status.applied_index};
    text_copy(engine->next.engine, sizeof(engine->next.engine), mail->text);
    seal(engine);
}

static void send_notice(struct engine *engine, uint32_t to)
{
    struct engine_status status;
    engine->ops->status(engine->self, &status);
    struct switch_mail mail = {SWITCH_NOTICE, status.external_log, status.applied_index, ""};
    if (status.external == NULL || engine_is_frozen(engine))
        return;
    text_copy(mail.text, sizeof(mail.text), status.external);
    switch_mail_send(engine, to, &mail);
}

/* A beat of an external engine, to a controller that runs Raft. */
static bool is_foreign_beat(const struct engine *engine, const uint8_t *bytes, size_t size)
{
    return engine->ops == &raft_engine_ops && size == ENGINE_BEAT_SIZE && bytes[0] == 0;
}

void switch_receive(struct engine *engine, uint32_t from, const void *bytes, size_t size)
{
    struct switch_mail mail = {.kind = SWITCH_WHICH};
    if (switch_mail_open(&mail, bytes, size)) {
        if (mail.kind == SWITCH_WHICH)
            send_notice(engine, from);
        else if (mail.kind == SWITCH_NOTICE)
            on_notice(engine, &mail);
        else
            poll_receive(engine, from, &mail);
        if (mail.kind == SWITCH_ASK) /* its probe has to end some time */
            look_soon(engine);
    } else if (!is_foreign_beat(engine, bytes, size)) {
        engine->ops->receive(engine->self, from, bytes, size);
    } else if (now_mono_ms() - engine->asked_which_ms >= LINGER_MS) {
        engine->asked_which_ms = now_mono_ms();
        switch_mail_send(engine, from, &mail);
    }
}

/* ---------------------------------------------------------------- open and close */

void switch_refuse(struct engine *engine, engine_propose_cb *cb, void *data)
{
    struct proposal *proposal = proposal_new(RAFT_ENTRY_DATA, NULL, 0, cb, data);
    PRE(proposal != NULL);
    proposal_push(&engine->refused, proposal); /* the timer runs while it is frozen */
}

int switch_open(struct engine *engine, struct errbuf *e)
{
    engine->timer = timer_new(engine->loop, on_timer, engine);
    if (engine->timer == NULL)
        return err_set(e, ERR_NOMEM, "out of memory");
    int err = open_implementation(engine, e);
    if (err != ERR_OK)
        timer_free(engine->timer);
    return err;
}

bool switch_close(struct engine *engine)
{
    poll_end(engine);
    finish(engine, ERR_CANCELED, "the controller is stopping; see 'ephorctl cluster status'");
    while (engine->refused.head != NULL)
        answer_refused(engine, ERR_CANCELED);
    engine->is_closing = true; /* from now on the implementation refuses */
    bool is_stored = engine->ops->close(engine->self);
    timer_free(engine->timer);
    return is_stored;
}
