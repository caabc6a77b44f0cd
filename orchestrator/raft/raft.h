/* This is Raft as a pure function from events to effects; § refers to Ongaro's thesis. A struct
 * raft is the state of one server. It has no I/O, clock or allocation, and no randomness except
 * its seed, so the same events always have the same effects.
 *
 * For every update, the driver must do the following:
 *   1. Store the hard state, `truncate_from`, `install`, the entries from `append_first` and
 *      `compact_to` atomically, in that order. Writes keep their order, but may be combined.
 *   2. Send each message no earlier than the write `message.after` is durable. Messages may be
 *      lost, duplicated, delayed or reordered.
 *   3. Report durable writes with RAFT_PERSISTED, which names the last durable entry.
 *   4. Apply the entries up to `apply_to` to the state machine, in order and once. An installed
 *      snapshot is applied in place of the entries that it covers.
 *   5. Take a snapshot of the state machine before the log is half full, also on a follower, and
 *      keep older ones while raft_peer() names them.
 * The driver keeps the bytes of entries and snapshots. The core knows only their index, term, kind
 * and size, and the membership that a RAFT_ENTRY_CONFIG carries.
 *
 * A failed write is handled like a crash. The driver reports RAFT_STORAGE_FAILED, drops all pending
 * messages and writes, and restarts from the disk with raft_init, raft_load and raft_start. */
#ifndef RAFT_RAFT_H
#define RAFT_RAFT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifndef RAFT_MEMBERS_MAX
#define RAFT_MEMBERS_MAX 12 /* This leaves room for 7 voters, learners, and a change. */
#endif
#ifndef RAFT_MESSAGES_MAX
/* An update has at most so many messages; the others are sent after the next reply. */
#define RAFT_MESSAGES_MAX 64
#endif

#define RAFT_NEVER_MS INT64_MAX

/* RAFT_GO_ALONE skips so many terms, which the other voter may have used without a quorum. */
enum { RAFT_ALONE_TERMS = 1000 };

/* ---- membership */

enum raft_kind {
    RAFT_VOTER = 1,
    RAFT_LEARNER = 2, /* It receives the log, and has no vote (§4.2.1). */
    /* A witness votes and stores. It leads only to bring a voter up to date, and then hands
     * over. */
    RAFT_WITNESS = 3,
};

struct raft_member {
    uint32_t id; /* It is never 0, and never reused for another server or disk. */
    enum raft_kind kind;
};

struct raft_membership {
    uint32_t count;
    struct raft_member members[RAFT_MEMBERS_MAX];
};

/* ---- entries */

enum raft_entry_kind {
    RAFT_ENTRY_NOOP = 1, /* A leader begins its term with it (§6.4). */
    RAFT_ENTRY_DATA = 2,
    RAFT_ENTRY_CONFIG = 3,
};

struct raft_entry {
    uint64_t term;
    uint32_t size; /* The driver holds so many bytes for it. */
    enum raft_entry_kind kind;
    /* A RAFT_ENTRY_CONFIG has a membership, which is borrowed for the step. */
    const struct raft_membership *membership;
};

/* A snapshot stands for every entry up to `index`. */
struct raft_snapshot {
    uint64_t index; /* It is 0 if there is no snapshot. */
    uint64_t term;
    uint64_t size; /* The driver holds so many bytes for it. */
    struct raft_membership membership;
    uint64_t membership_index; /* This entry set the membership; 0 for the initial one. */
};

/* ---- messages */

enum raft_message_type {
    RAFT_PREVOTE = 1, /* It asks whether a vote in `term` would be granted (§9.6). */
    RAFT_PREVOTE_REPLY,
    RAFT_VOTE,
    RAFT_VOTE_REPLY,
    RAFT_APPEND, /* Without entries, it is a heartbeat. */
    RAFT_APPEND_REPLY,
    RAFT_SNAPSHOT, /* Without a chunk, it asks how much has arrived. */
    RAFT_SNAPSHOT_REPLY,
    RAFT_TIMEOUT_NOW, /* The receiver starts an election at once (§3.10). */
};

struct raft_message {
    enum raft_message_type type;
    uint32_t from, to;
    uint64_t term;  /* In a PREVOTE, this is the term of the intended election. */
    uint64_t after; /* Send the message once this write is durable, or at once if it is 0. */
    /* PREVOTE and VOTE name the candidate's last entry, and APPEND the entry before the first one
     * sent. SNAPSHOT and its reply name the snapshot. An APPEND_REPLY names the last entry that is
     * known to match and to be durable or, if it refuses, the highest index worth trying next. */
    uint64_t index;
    uint64_t index_term; /* This is that entry's term; a refusal has the conflicting term or 0. */
    bool granted;        /* The request was accepted, or the snapshot installed. */
    bool is_transfer;    /* The leader has requested this election. */
    bool wants_snapshot; /* A witness sets it in APPEND_REPLY when its log is long. */
    /* The follower has lost entries that it had acknowledged. It says so in a refusal, or the
     * leader does in APPEND and SNAPSHOT, whose `commit` then belongs to the leader's own term. */
    bool has_lost;
    uint64_t refused; /* A refusal repeats the `index` of the APPEND here. */
    uint64_t commit;  /* APPEND and SNAPSHOT carry the leader's commit index. */
    int64_t sent_ms;  /* They also carry the leader's clock, which the reply repeats. */
    uint32_t flight;  /* It counts restarts of the pipeline, and the reply repeats it. */
    uint32_t count;   /* An APPEND has the entries from index + 1 to index + count. */
    const struct raft_entry *entries; /* Received entries are borrowed for the step. */
    uint64_t offset; /* The chunk begins here; a reply has the bytes received so far. */
    uint32_t size;   /* The chunk has so many bytes. */
    const struct raft_snapshot *snapshot; /* When sent, it is valid until the next step. */
};

/* ---- events */

enum raft_event_type {
    RAFT_TICK,           /* Time has passed. Send it at raft_deadline(). */
    RAFT_RECEIVE,        /* A message has arrived. */
    RAFT_PERSISTED,      /* Writes have become durable. */
    RAFT_PROPOSE,        /* Append entries, as the leader. */
    RAFT_CHANGE,         /* Change the membership by at most one vote, as the leader. */
    RAFT_TRANSFER,       /* Hand the leadership to another voter. */
    RAFT_SNAPSHOT_TAKEN, /* A snapshot of the local state machine is durable. */
    RAFT_CONNECTED,      /* A peer is reachable again; messages in flight were lost. */
    RAFT_READ,           /* Confirm the leadership soon (§6.4). */
    RAFT_HASTEN,         /* Begin or cease to use shorter times than the parameters. */
    RAFT_STORAGE_FAILED, /* Only RAFT_TICK is accepted from now until a restart. */
    RAFT_YIELD,          /* Begin or cease to leave elections to the others. */
    RAFT_STAND,          /* Stand in a new term, unless a leader was heard recently. */
    RAFT_GO_ALONE,       /* Become the only voter of `change`, without a quorum. */
    RAFT_LEAVE,          /* This server is about to stop, and cannot wait for a transfer. */
};

struct raft_haste { /* A field that is 0 leaves the time of raft_params. */
    /* A follower waits so long for its leader. A leader's wait for its quorum does not change. */
    int64_t election_ms;
    int64_t loyal_ms; /* It refuses votes for so long after its leader's last message. */
    int64_t heartbeat_ms;
};

struct raft_event {
    enum raft_event_type type;
    int64_t now_ms; /* All events use one monotonic clock. */
    union {
        const struct raft_message *message;
        struct {
            uint64_t write;
            /* They name the last durable entry, or the snapshot. */
            uint64_t last_index, last_term;
        } persisted;
        struct {
            const uint32_t *sizes; /* The sizes of `count` data entries are borrowed. */
            uint32_t count;
        } propose;
        struct {
            const struct raft_membership *membership; /* It is borrowed. */
            uint32_t size;
            bool may_be_stale; /* RAFT_GO_ALONE: The log need not have all committed entries. */
        } change;
        uint32_t transfer_to; /* With 0, the most up-to-date voter is chosen. */
        struct {
            uint64_t index; /* It must not exceed the last `apply_to`. */
            uint64_t size;
            /* This borrowed membership was active at that index. The driver knows it from the
             * entries that it has applied. */
            const struct raft_membership *membership;
            uint64_t membership_index;
        } taken;
        uint32_t peer;
        struct raft_haste haste;
        bool yields;
        uint64_t stand_above; /* The new term is also higher than this one. */
    };
};

/* ---- effects */

enum raft_result {
    RAFT_OK = 0,
    RAFT_NOT_LEADER,     /* This server does not lead, or may not act as the leader. */
    RAFT_TRANSFERRING,   /* The leadership is being transferred. */
    RAFT_FULL,           /* The log has no room until a snapshot is taken. */
    RAFT_CHANGE_PENDING, /* An earlier change, or this term's first entry, is uncommitted. */
    RAFT_CHANGE_INVALID, /* The change affects several votes, or leaves no voter. */
    RAFT_NOT_CAUGHT_UP,  /* The server's log is too far behind for a vote. */
    RAFT_NO_TARGET,      /* No voter can take over the leadership. */
};

struct raft_update {
    enum raft_result result; /* Only PROPOSE, CHANGE, TRANSFER and GO_ALONE can fail. */
    uint64_t write;          /* This numbers the write below; 0 if there is nothing to store. */
    bool has_hard;
    uint64_t hard_term;
    uint32_t hard_voted_for; /* It is 0 if the server has not voted. */
    uint64_t truncate_from;  /* Unless it is 0, drop the entries from here on. */
    bool has_install;        /* The received snapshot replaces the log. */
    bool keeps_suffix;       /* The entries after that snapshot stay. */
    struct raft_snapshot install;
    /* These entries come from the proposal or the received message, or are a no-op. */
    uint64_t append_first, append_count;
    uint64_t compact_to; /* Unless it is 0, drop the entries up to here. */
    uint64_t apply_to;   /* Apply the entries up to here, if not yet done. */
    bool chunk_accepted; /* Store the received chunk at its offset. */
    bool role_changed;   /* The role, the term or the leader has changed. */
    bool membership_changed;
    /* Unless it is 0, this member has lost acknowledged entries without noticing, and the leader is
     * repairing its log. */
    uint32_t reverted;
    uint64_t reverted_first, reverted_last;
    uint32_t message_count;
    struct raft_message messages[RAFT_MESSAGES_MAX];
};

/* ---- the server */

struct raft_params {
    uint32_t id;
    /* This is the shortest election timeout. The longest is twice as long, or more on a network
     * that is often late. */
    int64_t election_ms;
    int64_t heartbeat_ms;      /* It must be well below election_ms. */
    uint32_t append_bytes_max; /* It limits a message, unless a single entry is longer. */
    uint32_t window_bytes;     /* So much may be unanswered by one server. */
    uint32_t chunk_bytes;      /* Snapshots are sent in chunks of this size. */
    uint32_t trailing;         /* So many entries outlive a snapshot, for slow followers. */
    uint32_t log_max;          /* The block has room for so many entries. */
    uint64_t seed;
};

struct raft;

/* Returns the size of the block that raft_init needs for a log of so many entries. */
size_t raft_size_bytes(uint32_t log_max);

/* Makes a server in the caller's block, which must be aligned as by malloc. If there is no snapshot
 * yet, `snapshot` has the index 0 and the membership with which the cluster was founded. */
struct raft *raft_init(void *block, const struct raft_params *params, uint64_t term,
                       uint32_t voted_for, const struct raft_snapshot *snapshot);

/* Call this for each durable entry, in order. The first may precede the snapshot's index; entries
 * that are older than `trailing` allows are ignored. */
void raft_load(struct raft *raft, uint64_t index, const struct raft_entry *entry);

/* Call this between raft_load and raft_start if damage has destroyed the end of the log. `index`
 * and `term` name the last entry that the server ever acknowledged. Until its log is that complete
 * again, it votes only for logs that are, and does not stand for election, because a lost entry may
 * have been committed. */
void raft_lost(struct raft *raft, uint64_t index, uint64_t term);

/* Call this when everything is loaded. The server behaves as if it had just heard from a leader,
 * and so keeps the promises that it made before it stopped. */
void raft_start(struct raft *raft, int64_t now_ms);

/* This is the only function that changes a started server. It overwrites `update`. */
void raft_step(struct raft *raft, const struct raft_event *event, struct raft_update *update);

/* ---- queries */

enum raft_role { RAFT_FOLLOWER, RAFT_PRECANDIDATE, RAFT_CANDIDATE, RAFT_LEADER };

enum raft_role raft_role(const struct raft *raft);
uint64_t raft_term(const struct raft *raft);
uint32_t raft_leader(const struct raft *raft); /* It is 0 if no leader is known. */
int64_t raft_deadline(const struct raft *raft);
uint64_t raft_commit(const struct raft *raft);
uint64_t raft_applied(const struct raft *raft);       /* This is the last apply_to. */
uint64_t raft_durable_write(const struct raft *raft); /* RAFT_PERSISTED sets it. */
uint64_t raft_first_index(const struct raft *raft);
uint64_t raft_last_index(const struct raft *raft);
uint64_t raft_term_of(const struct raft *raft, uint64_t index); /* It is 0 outside the log. */
/* Returns the index that was passed to raft_lost, or 0 once the log is complete again. */
uint64_t raft_lost_index(const struct raft *raft);
/* Describes an entry of the log, without its bytes and its membership, which the driver holds. */
const struct raft_entry *raft_entry_of(const struct raft *raft, uint64_t index,
                                       struct raft_entry *entry);
const struct raft_snapshot *raft_snapshot(const struct raft *raft);
/* Returns the newest membership in the log, whether it is committed or not. */
const struct raft_membership *raft_membership(const struct raft *raft);
uint64_t raft_membership_index(const struct raft *raft);

/* Returns the latest time at which a quorum is known to have accepted this server as the leader of
 * its term, or INT64_MIN. It is the send time of the quorum-th newest request that voters have
 * answered in this term. The invariant LEADER-FRESH rests on it. */
int64_t raft_fresh_since(const struct raft *raft, int64_t now_ms);

/* Has a quorum recently needed a round trip longer than that of a LAN for each answer to this
 * server as its leader? */
bool raft_is_distant(const struct raft *raft);

/* Returns the current term if this server leads, or has durably voted for itself and has its whole
 * log on disk; otherwise 0. With two voters, the other one then cannot lead or commit. */
uint64_t raft_own_term(const struct raft *raft);
bool raft_has_own_vote(const struct raft *raft); /* The vote need not be durable. */

/* Returns when it last heard its leader or was confirmed as the leader; INT64_MIN without one. */
int64_t raft_contact_ms(const struct raft *raft, int64_t now_ms);

/* With two voters, returns the last time at which the other one is known to have shared this term,
 * however late its messages arrive. Without such proof it returns INT64_MIN. */
int64_t raft_proven_ms(const struct raft *raft, int64_t now_ms);

/* Returns when the last message arrived, or 0 if none has. */
int64_t raft_heard_ms(const struct raft *raft);

/* A server may act once it leads, is no witness, and has committed an entry of its own term. */
bool raft_is_working(const struct raft *raft);

/* raft_peer reports a member's progress. It returns false on a follower, or for an unknown id. */
struct raft_peer {
    uint64_t match_index, next_index;
    int64_t answered_ms; /* The newest answered request was sent then; INT64_MIN if none. */
    bool is_snapshotting;
    uint64_t snapshot_index; /* The member is receiving this snapshot. */
};
bool raft_peer(const struct raft *raft, uint32_t id, struct raft_peer *peer);

const char *raft_role_name(enum raft_role role);
const char *raft_result_text(enum raft_result result);
const char *raft_message_name(enum raft_message_type type);

#endif
