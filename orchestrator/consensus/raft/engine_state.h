/* The Raft engine's insides, shared by raft_engine.c (the interface) and drive.c (the consensus
 * core, its storage and its messages). */
#ifndef CONSENSUS_RAFT_ENGINE_STATE_H
#define CONSENSUS_RAFT_ENGINE_STATE_H

#include "orchestrator/base/buf.h"
#include "orchestrator/consensus/engine.h"
#include "orchestrator/consensus/lineage.h"
#include "orchestrator/consensus/raft/log_cache.h"
#include "orchestrator/consensus/reads.h"
#include "orchestrator/consensus/roster.h"
#include "orchestrator/consensus/store/pending.h"
#include "orchestrator/consensus/store/round.h"
#include "orchestrator/consensus/store/scrub.h"
#include "orchestrator/consensus/store/snapshot_plan.h"
#include "orchestrator/consensus/store/store.h"
#include "orchestrator/consensus/store/stored_snapshot.h"
#include "orchestrator/raft/raft.h"

/* What the core wants to be stored and no round has taken yet. */
struct draft {
    uint64_t write; /* the newest one in it; 0: nothing */
    bool has_hard;
    uint64_t term;
    uint32_t voted_for;
    uint64_t truncate_from;
    uint64_t append_first; /* from here to the end of the cache; 0: none */
    uint64_t compact_to;
    uint64_t mend;                 /* an entry that is damaged in the file; 0: none */
    struct kept_snapshot *install; /* held here */
};

struct held_message { /* until what it promises is durable */
    struct held_message *next;
    uint64_t after;
    uint32_t to;
    size_t size;
    unsigned char bytes[];
};

struct raft_engine {
    struct loop *loop;
    const struct engine_callbacks *callbacks;
    void *data;
    uint32_t controller;
    char *name;
    struct raft_params raft_params;

    struct store *store;
    struct round *round;
    bool is_writing;
    struct timer *hang;   /* runs while it is writing */
    uint64_t round_write; /* durable once the round is, or 0: it is only a part */
    struct draft draft;
    struct row_queue rows;
    bool rows_were_dropped;
    bool has_lost_rows; /* at any time in this run */
    struct snapshot_plan snapshots;
    struct kept_snapshot *kept; /* durable: the newest, and those that are being sent */

    struct raft *raft;
    struct raft_update *update;
    struct log_cache cache;
    struct roster roster;         /* as the log says */
    struct roster applied_roster; /* as of what was handed on: for snapshots */
    struct held_message *held, **held_end;
    struct buf packed;   /* scratch */
    struct buf incoming; /* chunks of a snapshot */

    struct kept_snapshot *stop_snapshot; /* until it is handed on */
    uint64_t apply_to, applied;
    bool is_overruled; /* A leader has replaced entries that an earlier run knew as committed. */
    bool is_leading;   /* and its user was told so */
    bool has_led;      /* in this run, and heard of no other leader since */
    uint64_t led_term; /* in which it leads, or led last */
    bool has_failed;   /* the storage; tried again at every `retry` */
    bool is_probing;   /* the round under way is such a try */
    bool is_closing;
    int storage_err;
    int64_t nonsense_ms; /* when a line about some was logged last */
    bool members_changed;
    bool is_calling_back;
    struct rivalry rivalry;

    struct proposal_queue waiting;  /* for their turn */
    struct proposal_queue inflight; /* in the log, not yet handed on */
    struct proposal_queue refused;  /* to be told so on the loop */

    struct turn_end
        *round_due; /* behind what this turn sends: the others can begin to write, too */
    struct turn_end *proposals_due;
    struct timer *soon;
    bool soon_is_started;
    struct timer *tick;
    struct timer *retry;
    struct reads *reads;
    struct scrub *scrub;
};

/* drive.c: the core. Each may send messages; none calls back otherwise. */

/* The core's parameters, with defaults filled in. */
struct raft_params drive_params(const struct engine_params *params,
                                const struct store_state *state);

/* Read what the storage holds and start the core with it; blocking. */
int drive_load(struct raft_engine *engine, struct errbuf *e);

/* Returns the newest entry that an earlier run is known to have applied; blocking. */
uint64_t drive_recall_applied(const struct raft_engine *engine);

/* The members before any configuration entry; heap. NULL: out of memory. */
Ephor__Membership *drive_first_membership(const struct raft_engine *engine);

/* One event through the core: cache, draft and messages follow. */
enum raft_result drive_step(struct raft_engine *engine, struct raft_event *event);

/* Propose what waits, as far as the core takes it. */
void drive_propose(struct raft_engine *engine);

/* Fill the round from the draft, rows and snapshots; false: there is nothing to write. */
bool drive_fill_round(struct raft_engine *engine);

/* What is damaged in the file (an entry, or 0: the snapshot) is still in memory: it is written anew
 * with the next round. False: it is not in memory, and not needed any more. */
bool drive_repair(struct raft_engine *engine, uint64_t index);

/* The round has ended well: tell the core, and send what waited for it. */
void drive_persisted(struct raft_engine *engine);

/* The round has ended badly: the core is deaf from now on, and what was not durable is gone. */
void drive_storage_failed(struct raft_engine *engine);

/* Is this controller the only one with a vote? */
bool drive_is_alone(const struct raft_engine *engine);

static inline bool drive_is_witness(const struct raft_engine *engine)
{
    const Ephor__ClusterMember *self = roster_find(engine->roster.now, engine->controller);
    return self != NULL && self->wanted == EPHOR__MEMBER_KIND__WITNESS; /* from its first day on */
}

static inline struct claim drive_claim(const struct raft_engine *engine, Ephor__Lineage *room)
{
    const struct own_log log = {.controller = engine->controller,
                                .members = engine->roster.now,
                                .last_term =
                                    raft_term_of(engine->raft, raft_last_index(engine->raft)),
                                .is_incomplete = raft_lost_index(engine->raft) != 0};
    return lineage_claim(&engine->rivalry, &log, room);
}

/* Do the others who answer this leader have a majority without it? */
bool drive_others_are_quorum(const struct raft_engine *engine);

void drive_arm(struct raft_engine *engine);
void drive_close(struct raft_engine *engine);

/* raft_query.c: the questions of engine_ops.h. */

int64_t raft_engine_fresh_since(const void *self);
bool raft_engine_wants_snapshot(const void *self);
uint64_t raft_engine_commit_index(const void *self);
uint64_t raft_engine_incarnation(const void *self);
const Ephor__Membership *raft_engine_members(const void *self);
void raft_engine_status(const void *self, struct engine_status *status);
uint32_t raft_engine_leader(const void *self);
bool raft_engine_peer(const void *self, uint32_t id, struct engine_peer *peer);
int raft_engine_journal_read(void *self, uint32_t count, engine_journal_cb *cb, void *data);

/* callbacks.c: the calls to the user of the engine. */

void report_answers(struct raft_engine *engine,
                    struct proposal_queue *queue); /* which is empty then */
void report_storage(struct raft_engine *engine, int err, const char *text);
void report_leadership(struct raft_engine *engine, bool is_leader, uint64_t term);
void report_members(struct raft_engine *engine);
void journal_reverted(const struct raft_engine *engine, const struct raft_update *update);

/* That what was proposed failed with that error, or that nobody knows (ERR_CANCELED). */
void report_given_up(struct raft_engine *engine, int err);

/* Begun or ended to lead, if so. */
void report_if_leading(struct raft_engine *engine);

/* What is committed and durable. False: there is more, for another turn of the loop. */
bool report_entries(struct raft_engine *engine);

#endif
