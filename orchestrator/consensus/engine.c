/* The engine interface: chooses an implementation and passes every call on to it. */
#include "orchestrator/consensus/engine_ops.h"

#include "orchestrator/consensus/backend.h"

#include <stdlib.h>
#include <string.h>

struct engine {
    const struct engine_ops *ops;
    void *self;
};

__attribute__((weak)) const struct backend_ops *backend_linked(void)
{
    return NULL;
}

int engine_open(struct loop *loop, const struct engine_params *params, struct engine **result,
                struct errbuf *e)
{
    struct engine_params chosen = *params;
    if (chosen.setup != NULL && chosen.backend == NULL)
        chosen.backend = backend_linked();
    if (chosen.setup != NULL &&
        (chosen.backend == NULL || strcmp(chosen.backend->name, chosen.setup->name) != 0))
        return err_set(e, ERR_UNSUPPORTED, "this program was built without the engine \"%s\"",
                       chosen.setup->name);
    struct engine *engine = malloc(sizeof(*engine));
    if (engine == NULL)
        return err_set(e, ERR_NOMEM, "open %s: out of memory", params->state_dir);
    engine->ops = chosen.setup == NULL ? &raft_engine_ops : &external_engine_ops;
    int err = engine->ops->open(loop, &chosen, &engine->self, e);
    if (err == ERR_OK)
        *result = engine;
    else
        free(engine);
    return err;
}

void engine_close(struct engine *engine)
{
    if (engine == NULL)
        return;
    engine->ops->close(engine->self);
    free(engine);
}

void engine_reload(struct engine *engine, const Ephor__EngineSetup *setup)
{
    if (setup != NULL && engine->ops->reload != NULL)
        engine->ops->reload(engine->self, setup);
}

void engine_propose(struct engine *engine, const void *bytes, size_t size, engine_propose_cb *cb,
                    void *data)
{
    engine->ops->propose(engine->self, bytes, size, cb, data);
}

void engine_read(struct engine *engine, engine_read_cb *cb, void *data)
{
    engine->ops->read(engine->self, cb, data);
}

void engine_read_at(struct engine *engine, uint64_t index, engine_read_cb *cb, void *data)
{
    engine->ops->read_at(engine->self, index, cb, data);
}

int64_t engine_fresh_since(const struct engine *engine)
{
    return engine->ops->fresh_since(engine->self);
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
    engine->ops->receive(engine->self, from, bytes, size);
}

void engine_connected(struct engine *engine, uint32_t id)
{
    engine->ops->connected(engine->self, id);
}

void engine_change(struct engine *engine, const Ephor__Membership *members, engine_propose_cb *cb,
                   void *data)
{
    engine->ops->change(engine->self, members, cb, data);
}

int engine_transfer(struct engine *engine, uint32_t to)
{
    return engine->ops->transfer(engine->self, to);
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
}

uint32_t engine_leader(const struct engine *engine)
{
    return engine->ops->leader(engine->self);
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
