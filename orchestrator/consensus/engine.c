/* The engine interface: passes every call on to the implementation, unless a switch has frozen it.
 */

#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/consensus/engine_setup.h"
#include "orchestrator/consensus/engine_switch.h"
#include "orchestrator/consensus/store/stop_snapshot.h"
#include "orchestrator/proto/message_copy.h"

#include <stdlib.h>
#include <string.h>

__attribute__((weak)) const struct backend_ops *backend_linked(void)
{
    return NULL;
}

static void free_engine(struct engine *engine)
{
    engine_setup_free(engine->setup);
    free(engine->state_dir);
    free(engine->name);
    free(engine);
}

static void keep_setup(struct engine *engine, Ephor__EngineSetup *setup)
{
    engine_setup_free(engine->setup);
    engine->params.setup = engine->setup = setup;
    if (setup != NULL)
        engine_setup_read(setup, &engine->settings);
}

/* A switch opens the next engine with them. */
static int keep_params(struct engine *engine, const struct engine_params *params, struct errbuf *e)
{
    const struct backend_ops *backend =
        params->backend != NULL ? params->backend : backend_linked();
    if (params->setup != NULL &&
        (backend == NULL || strcmp(backend->name, params->setup->name) != 0))
        return err_set(e, ERR_UNSUPPORTED, "this program was built without the engine \"%s\"",
                       params->setup->name);
    engine->params = *params;
    engine->params.backend = backend;
    engine->params.state_dir = engine->state_dir = strdup(params->state_dir);
    engine->params.name = engine->name = strdup(params->name == NULL ? "" : params->name);
    keep_setup(engine, params->setup == NULL ? NULL : message_copy(params->setup));
    if (engine->state_dir == NULL || engine->name == NULL)
        return err_set(e, ERR_NOMEM, "open %s: out of memory", params->state_dir);
    return ERR_OK;
}

/* The snapshot is removed first, because the log may need its room on the disk. */
static int open_and_resume(struct engine *engine, struct errbuf *e)
{
    struct engine_mark mark;
    struct kept_snapshot *snapshot = stop_snapshot_take(engine->state_dir, &mark);
    int err = switch_open(engine, e);
    if (err != ERR_OK || snapshot == NULL || !engine->ops->resume(engine->self, snapshot, &mark)) {
        free(snapshot);
        return err;
    }
    engine->mark = mark;
    log_info("snapshot", "continuing from the state at the last stop, after entry %llu",
             (unsigned long long)mark.index);
    return ERR_OK;
}

int engine_open(struct loop *loop, const struct engine_params *params, struct engine **result,
                struct errbuf *e)
{
    struct engine *engine = calloc(1, sizeof(*engine));
    if (engine == NULL)
        return err_set(e, ERR_NOMEM, "open %s: out of memory", params->state_dir);
    engine->loop = loop;
    int err = keep_params(engine, params, e);
    if (err == ERR_OK)
        err = open_and_resume(engine, e);
    if (err == ERR_OK)
        *result = engine;
    else
        free_engine(engine);
    return err;
}

struct engine_mark engine_close_marked(struct engine *engine)
{
    struct engine_mark mark = {.index = 0};
    if (engine == NULL)
        return mark;
    /* Journal rows that are missing come back only if their entries are applied again. */
    if (switch_close(engine) && engine->mark.index == engine->handed_index)
        mark = engine->mark;
    free_engine(engine);
    return mark;
}

void engine_close(struct engine *engine)
{
    engine_close_marked(engine);
}

int engine_keep_stop_snapshot(const char *state_dir, const struct engine_mark *mark,
                              const void *bytes, size_t size, struct errbuf *e)
{
    return stop_snapshot_write(state_dir, mark, bytes, size, e);
}

void engine_reload(struct engine *engine, const Ephor__EngineSetup *setup)
{
    Ephor__EngineSetup *fresh =
        setup == NULL || engine->setup == NULL ? NULL : engine_setup_renew(engine->setup, setup);
    if (fresh == NULL)
        return;
    keep_setup(engine, fresh);
    if (engine->ops->reload != NULL)
        engine->ops->reload(engine->self, setup);
}

/* The implementation would still commit and confirm, behind the seal. */
static bool refuses(struct engine *engine, engine_propose_cb *cb, void *data)
{
    if (!engine_is_frozen(engine) || engine->is_closing)
        return false;
    switch_refuse(engine, cb, data);
    return true;
}

void engine_propose(struct engine *engine, const void *bytes, size_t size, engine_propose_cb *cb,
                    void *data)
{
    if (!refuses(engine, cb, data))
        engine->ops->propose(engine->self, bytes, size, cb, data);
}

void engine_read(struct engine *engine, engine_read_cb *cb, void *data)
{
    if (!refuses(engine, cb, data))
        engine->ops->read(engine->self, cb, data);
}

struct read_ticket {
    const struct engine *engine;
    engine_read_cb *cb;
    void *data;
};

/* The index may be one of the next engine, which the old one has reached with other entries. */
static void on_read_at(void *data, int err, uint64_t index)
{
    struct read_ticket ticket = *(struct read_ticket *)data;
    free(data);
    if (err == ERR_OK && ticket.engine->stage == SWITCH_SEALED)
        ticket.cb(ticket.data, ERR_AGAIN, 0);
    else
        ticket.cb(ticket.data, err, index);
}

void engine_read_at(struct engine *engine, uint64_t index, engine_read_cb *cb, void *data)
{
    struct read_ticket *ticket = malloc(sizeof(*ticket));
    PRE(ticket != NULL);
    *ticket = (struct read_ticket){engine, cb, data};
    engine->ops->read_at(engine->self, index, on_read_at, ticket);
}

int64_t engine_fresh_since(const struct engine *engine)
{
    return engine_is_frozen(engine) ? 0 : engine->ops->fresh_since(engine->self);
}

bool engine_wants_snapshot(const struct engine *engine)
{
    return engine->ops->wants_snapshot(engine->self);
}

void engine_snapshot(struct engine *engine, uint64_t index, const void *bytes, size_t size)
{
    engine->ops->snapshot(engine->self, index, bytes, size);
}

uint64_t engine_commit_index(const struct engine *engine)
{
    return engine->ops->commit_index(engine->self);
}

void engine_receive(struct engine *engine, uint32_t from, const void *bytes, size_t size)
{
    switch_receive(engine, from, bytes, size);
}

void engine_connected(struct engine *engine, uint32_t id)
{
    engine->ops->connected(engine->self, id);
}

void engine_change(struct engine *engine, const Ephor__Membership *members, engine_propose_cb *cb,
                   void *data)
{
    if (!refuses(engine, cb, data))
        engine->ops->change(engine->self, members, cb, data);
}

int engine_transfer(struct engine *engine, uint32_t to)
{
    return engine_is_frozen(engine) ? ERR_AGAIN : engine->ops->transfer(engine->self, to);
}

void engine_hasten(struct engine *engine, uint32_t election_ms, uint32_t loyal_ms,
                   uint32_t heartbeat_ms)
{
    if (engine->ops->hasten != NULL)
        engine->ops->hasten(engine->self, election_ms, loyal_ms, heartbeat_ms);
}

uint64_t engine_incarnation(const struct engine *engine)
{
    return engine->ops->incarnation(engine->self);
}

const Ephor__Membership *engine_members(const struct engine *engine)
{
    return engine->ops->members(engine->self);
}

void engine_status(const struct engine *engine, struct engine_status *status)
{
    engine->ops->status(engine->self, status);
    status->leader = engine_leader(engine);
    status->is_working &= !engine_is_frozen(engine);
    if (engine->setup != NULL && status->external == NULL)
        status->unused = engine->params.backend->name;
}

uint32_t engine_leader(const struct engine *engine)
{
    return engine_is_frozen(engine) ? 0 : engine->ops->leader(engine->self);
}

bool engine_peer(const struct engine *engine, uint32_t id, struct engine_peer *peer)
{
    return engine->ops->peer(engine->self, id, peer);
}

void engine_journal(struct engine *engine, const struct journal_row *row)
{
    engine->ops->journal(engine->self, row);
}

int engine_journal_read(struct engine *engine, uint32_t count, engine_journal_cb *cb, void *data)
{
    return engine->ops->journal_read(engine->self, count, cb, data);
}
