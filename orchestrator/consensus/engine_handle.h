/* The handle behind engine.h. It stays the same when a switch replaces the implementation. */
#ifndef CONSENSUS_ENGINE_HANDLE_H
#define CONSENSUS_ENGINE_HANDLE_H

#include "orchestrator/consensus/engine_ops.h"
#include "orchestrator/consensus/engine_probe.h"
#include "orchestrator/consensus/store/pending.h"

enum { ENGINE_NAME_SIZE = 16 };

enum switch_stage {
    SWITCH_NONE,
    SWITCH_POLLING,
    SWITCH_FROZEN,   /* this leader has proposed the seal */
    SWITCH_SEALED,   /* nothing more of this engine counts */
    SWITCH_RESUMING, /* the next engine runs; the request waits for its leader */
};

/* Where the log goes on, and from where. */
struct switch_point {
    char engine[ENGINE_NAME_SIZE];
    uint64_t log;
    uint64_t index; /* the last entry that is kept */
    uint64_t term;  /* of that entry, if it is the seal; else 0 */
};

struct engine_poll {
    uint64_t number;
    struct engine_probe *probe;
    int64_t asked_ms;                 /* when the leader asked this follower last */
    uint32_t ready[RAFT_MEMBERS_MAX]; /* ids */
    uint32_t ready_count;
    uint32_t objector; /* 0: none */
    bool is_refused;
    struct errbuf objection;
};

struct engine {
    const struct engine_ops *ops;
    void *self;

    struct loop *loop;
    struct engine_params params; /* of the user; its texts and `setup` are the copies below */
    char *state_dir, *name;
    Ephor__EngineSetup *setup;
    struct backend_settings settings;
    struct timer *timer;
    struct proposal_queue refused;
    bool is_closing;

    bool is_leading, is_told_leading; /* by the implementation; as the user knows it */
    uint64_t term;
    uint64_t handed_index;   /* the next engine begins before it again */
    struct engine_mark mark; /* of the newest entry that was handed on or resumed from */
    int storage_err;

    enum switch_stage stage;
    struct switch_point next;
    int64_t deadline_ms; /* of the stage */
    struct engine_poll poll;
    engine_switch_cb *cb;
    void *cb_data;
    int64_t asked_which_ms;
};

static inline bool engine_is_frozen(const struct engine *engine)
{
    return engine->stage == SWITCH_FROZEN || engine->stage == SWITCH_SEALED;
}

#endif
