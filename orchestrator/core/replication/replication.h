/* What the core knows about the data of replicated services. promotion.h decides by it. */
#ifndef CORE_REPLICATION_REPLICATION_H
#define CORE_REPLICATION_REPLICATION_H

#include "orchestrator/core/replication/position.h"
#include "orchestrator/core/replication/server_state.h"
#include "orchestrator/core/rules/rule_trace.h"

/* How far has a standby come with detach.h since its last rejoin? */
enum replica_link { LINK_ATTACHED, LINK_DUE, LINK_UNKNOWN, LINK_DETACHED };

enum detaching { DETACHING_UNUSED, DETACHING_OPEN, DETACHING_DONE };

struct replica { /* the data of one member */
    struct position position;
    char problem[TEXT_SIZE]; /* why the position is unknown, or else the reason for `server` */
    int64_t rejoin_ms;       /* when it has to follow the primary; 0: it need not */
    uint32_t rejoin_tries;   /* that failed in a row */
    int64_t rejoined_ms;     /* when a rejoin last succeeded */
    bool is_stalled;         /* it lagged in the previous report, and has not advanced since */
    bool boots_as_standby;   /* Its last known position said so. */
    uint8_t link;            /* enum replica_link */
    struct position errant;  /* where it has writes of its own: position_find_surplus */
    char setup[LINE_SIZE];   /* what replication.verify has found; "": nothing */
    uint8_t server;          /* enum server_state */
    bool is_excluded;        /* It confirms no commit until its next rejoin. */
    int64_t busy_ms;         /* when it last ceased to be SERVER_BUSY */
    int64_t troubled_ms;     /* since when it is a standby that does not follow; 0: It is not. */
    int64_t repaired_ms;     /* when that last led to a rejoin */
    int64_t rejoin_end_ms;   /* Its newest rejoin has certainly ended by then. */
};

struct replication { /* of one service; ordered by service */
    STRUCT_GROUP(policy, {
        int32_t service;
        int32_t replica_first; /* one for each member, in their order */
        uint64_t max_lag;
        uint32_t synchronous; /* standbys that have each acknowledged write */
        uint32_t interval_ms, position_timeout_ms, catch_up_ms, patience_ms;
        uint32_t unpromotable; /* bits of the members with promote = false, in their order */
        uint32_t rejoin_timeout_ms, detach_timeout_ms; /* 0: there is no such command */
    });
    STRUCT_GROUP(state, {
        bool is_reported;       /* positions were asked for at least once */
        int32_t primary;        /* the member that was active last, plus 1; 0: none ever was */
        struct position seen;   /* its last known position; it may have written more */
        int64_t seen_ms;        /* when it had that, which orders the readings */
        struct instant reading; /* the same for replication_reading_age; zero: not recorded */
        int64_t away_ms;        /* when its node first became unreachable after a reading */
        uint64_t away_boot;     /* its boot at that time */
        struct instant serving; /* `reading`, less the times in which clients had lost it */
        int64_t ended_ms;       /* when the open move has ended it; 0: It has not. */
        int64_t cut_off_ms;     /* since when its clients certainly cannot reach it; 0: They may. */
        bool is_undated;        /* `seen` may be from its previous time as the primary */
        bool is_outdated;       /* that was long before it failed */
        struct position floor;  /* it was promoted there, or began to wait for more standbys */
        bool has_led;           /* it was read as the primary since its promotion */
        uint8_t copies; /* with has_led: the standbys that it waited for at the last reading */
        struct position lost; /* if known: a primary went back from there; an operator clears it */
        int64_t no_writes_ms; /* since when it is known to take no writes; 0: it takes them */
        int64_t promoted_ms;
        bool is_read;   /* positions have arrived since a sole voter began its term */
        bool is_chosen; /* an operator has chosen the primary, whatever the others have */
        bool had_rival; /* a dropped history has served the old primary, which has yet to rejoin */
        /* The primary may have written any amount since it was last read: under another history, or
         * on promises while there was no leader. */
        bool is_unwatched;
        int64_t retry_ms;  /* a planned move failed: there is no automatic one before this time */
        uint8_t detaching; /* enum detaching, until the next promotion */
        int64_t detach_again_ms; /* That has failed, and is not tried before this time. */
        /* of the open move */
        bool is_planned;   /* the old member worked when it began */
        bool is_pinned;    /* no other target will do */
        bool accepts_loss; /* an operator said so */
        bool is_answered;  /* positions have arrived that were not compared yet */
        bool is_confirmed; /* the target was chosen by positions read after the stop */
    });
};

static inline struct replication *replication_at(const struct core *core, uint32_t i)
{
    return (struct replication *)(void *)((char *)(uintptr_t)core + core->replication_offset) + i;
}

/* NULL: the service is not replicated. */
struct replication *replication_of(const struct core *core, int32_t service);

static inline struct replica *replication_replica(const struct core *core,
                                                  const struct replication *r, int32_t member)
{
    struct replica *first = (void *)((char *)(uintptr_t)core + core->replica_offset);
    return first + r->replica_first + (member - core_service(core, r->service)->member_first);
}

/* The member whose writes count: the active one, or the last that was. NONE: there never was one.
 */
static inline int32_t replication_primary(const struct core *core, const struct replication *r)
{
    int32_t active = core_service(core, r->service)->active;
    return active != NONE ? active : r->primary - 1;
}

/* How old is the primary's last known position at this core time? */
struct age replication_reading_age(const struct core *core, const struct replication *r,
                                   int64_t until_ms);

/* For how much of that time may it have served clients? */
struct age replication_served_age(const struct core *core, const struct replication *r,
                                  int64_t until_ms);

/* So many standbys are known to have each write that the primary has acknowledged. */
int32_t replication_count_copies(const struct replication *r);

/* Among so many standbys that are not excluded, one has each acknowledged write. */
int32_t replication_count_witnesses(const struct core *core, const struct replication *r);

/* Is it a former primary that may go on, and down only because its demotion has stopped it? */
bool replication_rests(const struct core *core, int32_t member);

/* Does its configuration forbid a promotion? */
bool replication_is_unpromotable(const struct core *core, int32_t member);

/* While a move compares positions, only those count that were read for it, unless the service is
 * held (data_hold.h). */
void replication_apply(struct core *core, const struct fact *f, bool is_held,
                       struct effects *effects);

/* No member has answered in time. */
void replication_forget_positions(struct core *core, struct replication *r);

/* The target of the move is the primary from now on, and the others have to follow it. */
void replication_note_promotion(struct core *core, int32_t service);

/* May a primary have written any amount if it has served so long without a reading? */
bool replication_is_too_long(const struct core *core, const struct replication *r,
                             struct age unread);

/* Its last reading no longer shows its role. */
void replication_note_demotion(struct core *core, int32_t member);

/* May the new primary lack writes that it once had, so that it must be read before a rejoin? */
bool replication_is_unproven(const struct core *core, const struct replication *r);

/* The position of a member without its errant writes: those that were made on it while it was a
 * standby, and never reached the primary. Returns whether it has any; `position` may be NULL. */
bool replication_drop_errant(const struct core *core, const struct replication *r, int32_t member,
                             struct position *position);

/* What a standby lacks of the primary's last known position: 0 for the primary itself,
 * POSITION_UNKNOWN also if the service is not replicated. */
uint64_t replication_lag(const struct core *core, int32_t member);

/* ---- replication_health.c */

/* Does the data of this member speak against promoting it? Writes the reason if so. */
bool replication_is_behind(const struct core *core, int32_t member, char reason[TEXT_SIZE]);

/* What is wrong with the replication of a steady service as a whole; NULL: nothing. */
const char *replication_problem(const struct core *core, int32_t service, char text[LINE_SIZE]);

/* How many standbys have to confirm each commit of a primary with this position. The server's own
 * setting counts, if it reports one. */
uint32_t replication_count_required(const struct replication *r, const struct position *primary);

/* Notes whether the primary takes writes. Returns when time alone changes the answers below. */
int64_t replication_watch(struct core *core, int32_t service);

/* Has the active member been a standby, or unable to commit, for longer than a move explains? */
bool replication_takes_no_writes(const struct core *core, int32_t service);

/* The first of those two cases. */
bool replication_is_read_only(const struct core *core, int32_t service);

/* Is its problem one that neither maintenance nor the state of a member explains? */
bool replication_is_urgent(const struct core *core, int32_t service);

/* One line for each member. */
void replication_explain(const struct core *core, int32_t service, struct rule_trace *trace);

#endif
