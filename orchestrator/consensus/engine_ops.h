/* What an implementation of engine.h provides: the same functions, on its own state. */
#ifndef CONSENSUS_ENGINE_OPS_H
#define CONSENSUS_ENGINE_OPS_H

#include "orchestrator/consensus/engine.h"

/* Of a message between external engines. It begins with a zero, which none of Raft does. */
enum { ENGINE_BEAT_SIZE = 18 };

struct kept_snapshot;

struct engine_ops {
    int (*open)(struct loop *loop, const struct engine_params *params, void **self,
                struct errbuf *e);
    /* Just after open: hand this on first. It is taken, unless it does not fit the log (false). */
    bool (*resume)(void *self, struct kept_snapshot *snapshot, const struct engine_mark *mark);
    bool (*close)(void *self); /* False: The file lacks entries or journal rows of this run. */
    void (*reload)(void *self, const Ephor__EngineSetup *setup); /* NULL: there is nothing to do */
    void (*propose)(void *self, const void *bytes, size_t size, engine_propose_cb *cb, void *data);
    void (*read)(void *self, engine_read_cb *cb, void *data);
    void (*read_at)(void *self, uint64_t index, engine_read_cb *cb, void *data);
    int64_t (*fresh_since)(const void *self);
    bool (*wants_snapshot)(const void *self);
    void (*snapshot)(void *self, uint64_t index, const void *bytes, size_t size);
    uint64_t (*commit_index)(const void *self);
    void (*receive)(void *self, uint32_t from, const void *bytes, size_t size);
    void (*connected)(void *self, uint32_t id);
    void (*change)(void *self, const Ephor__Membership *members, engine_propose_cb *cb, void *data);
    int (*transfer)(void *self, uint32_t to);
    void (*hasten)(void *self, uint32_t election_ms, uint32_t loyal_ms,
                   uint32_t heartbeat_ms); /* may be NULL */
    uint64_t (*incarnation)(const void *self);
    const Ephor__Membership *(*members)(const void *self);
    void (*status)(const void *self, struct engine_status *status);
    uint32_t (*leader)(const void *self);
    bool (*peer)(const void *self, uint32_t id, struct engine_peer *peer);
    void (*journal)(void *self, const struct journal_row *row);
    int (*journal_read)(void *self, uint32_t count, engine_journal_cb *cb, void *data);
};

extern const struct engine_ops raft_engine_ops, external_engine_ops;

#endif
