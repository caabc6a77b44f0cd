/* What people know and have asked for: who was told of which problem, what is acknowledged, and
 * planned downtimes. Replicated state beside the core, which decides nothing by it: so a new leader
 * tells nobody twice, and forgets nobody. */
#ifndef MACHINE_NOTIFICATIONS_H
#define MACHINE_NOTIFICATIONS_H

#include "orchestrator/base/buf.h"
#include "orchestrator/core/core.h"
#include "orchestrator/machine/recurrence.h"
#include "orchestrator/proto/ephor.pb-c.h"

#include <stdbool.h>
#include <stdint.h>

enum {
    SILENCES_MAX = 1024,   /* of both kinds together, before RULES_HEALTH */
    DOWNTIMES_MAX = 65536, /* however large the policy is, because snapshots have them all */
    ACKNOWLEDGEMENTS_MAX = 32768,
    SILENCES_FIRST_MAX = 256, /* until all controllers support RULES_BULK_SILENCES */
    RULES_BULK_SILENCES = 15, /* also of problems that only some controllers see */
};

enum {
    RULES_MANY_RECEIVERS = RULES_HEALTH,
    RECEIVERS_MAX = 1024,                   /* of a policy */
    RECEIVERS_FIRST_MAX = 32,               /* before RULES_MANY_RECEIVERS */
    TOLD_RECEIVERS_MAX = 2 * RECEIVERS_MAX, /* with those that are on their way out */
    TOLD_MAX = 200000,                      /* open problems, counted once for each receiver */
    TOLD_EACH_MIN = 100,   /* A receiver has this much room, whatever the others use. */
    TOLD_FIRST_MAX = 4096, /* of one receiver, before RULES_MANY_RECEIVERS */
};

/* Something that problems and silences are about. */
struct object {
    int32_t service, node; /* to which it belongs, itself included; NONE */
    int32_t member, check; /* NONE: it is none */
    int32_t vip;
    uint32_t seat; /* of a controller; 0 */
};

#define OBJECT_NONE \
    ((struct object){.service = NONE, .node = NONE, .member = NONE, .check = NONE, .vip = NONE})

/* Under one policy, only controllers and the holders of addresses change. */
static inline bool object_may_change(const struct object *object)
{
    return object->seat > 0 || object->vip != NONE;
}

enum silence_kind { SILENCE_ACKNOWLEDGEMENT, SILENCE_DOWNTIME };

/* Each silence is in a hash chain by its name, and in one by its object. Those that any entry of
 * the log may end or change are also watched. */
enum silence_chain { CHAIN_NAME, CHAIN_OBJECT, CHAIN_WATCHED, SILENCE_CHAINS };

struct silence { /* no messages about an object; nothing is moved by it */
    enum silence_kind kind;
    char object[ID_SIZE]; /* as object_find takes it */
    struct object about;  /* found again after each entry; not in snapshots */
    char author[NAME_SIZE];
    char reason[TEXT_SIZE];
    int64_t since_wall_ms; /* when it was asked for */
    int64_t since_at_ms;   /* the same in core time; 0 before RULES_HEALTH */
    int64_t from_wall_ms;
    int64_t until_wall_ms;         /* 0: until the object is well again */
    int64_t until_at_ms;           /* See silence_until_at_ms. */
    struct recurrence recurrence;  /* A downtime that recurs has no end. */
    uint32_t next[SILENCE_CHAINS]; /* the next older one, plus 1; not in snapshots */
    bool has_ended;                /* It is set only until notifications_index. */
    bool is_view_only;             /* See notifications_is_view_only. */
};

static inline bool silence_recurs(const struct silence *silence)
{
    return silence->recurrence.hours[0] != '\0';
}

/* Returns its period; of one that recurs, the current or next one. */
struct occurrence silence_period(const struct silence *silence, int64_t wall_ms);

/* Is that period yet to begin? One that began with its request has begun, whatever a clock says. */
bool silence_is_upcoming(const struct silence *silence, int64_t wall_ms);

/* Such a silence is kept for a while if the clock may be wrong. Views leave it out. */
static inline bool silence_has_expired(const struct silence *silence, int64_t wall_ms)
{
    return silence->until_wall_ms > 0 && wall_ms >= silence->until_wall_ms;
}

enum { RULES_SELECTED_SILENCES = RULES_HEALTH };

/* The command file disables notifications by a downtime with this reason. */
#define REASON_DISABLED "notifications are disabled"

/* Would the request end this silence of its object? A recurring downtime is only meant if its hours
 * are named. A request that `selects` compares its reason and start, if it has them, and means
 * REASON_DISABLED only by name. */
bool silence_is_meant(const struct silence *silence, const Ephor__SilenceRequest *asked);

/* Does the target of a critical problem still serve? Earlier rules have not recorded that. */
enum notified_target { TARGET_UNRECORDED, TARGET_SERVES, TARGET_FAILS };

/* These rules have problem_records.h, missed messages, former incidents, and the last state. */
enum { RULES_PROBLEMS = 18 };

struct notified_problem { /* what a receiver knows of one problem */
    char object[ID_SIZE];
    enum state state;  /* the worst that was said */
    uint64_t incident; /* number of the first message that had it */
    uint32_t times;
    uint32_t edition; /* of its alert at Alertmanager, from 1; 0: An earlier release has sent it. */
    int64_t first_wall_ms, last_wall_ms;
    int64_t critical_wall_ms; /* when it was first notified as critical; 0: not recorded */
    char name[ID_SIZE];       /* under which it was reported; "": as `object` */
    char text[TEXT_SIZE];     /* when it was worst; "": not recorded */
    int64_t since_wall_ms;    /* when it began; 0: not recorded */
    int64_t news_ms;          /* the latest check_news_ms that was reported */
    struct item_tally items;  /* as of the last message */
    enum notified_target target;
    enum state eased; /* the better state that was reported last; OK: that was `state` */
    bool is_consequence;
    bool is_view_only;    /* See notifications_is_view_only. */
    bool is_missed;       /* Its message was due, but has not arrived. */
    bool is_acknowledged; /* The last message said so. */
};

static inline enum state notified_last_state(const struct notified_problem *told)
{
    return told->eased != STATE_OK ? told->eased : told->state;
}

enum { FORMER_INCIDENTS_MAX = 1024 }; /* of a receiver */

/* An incident that may be open at the pager, although it has no problem: its last one has gone on
 * to a new incident, or its message was never confirmed. It is closed when that problem ends. */
struct former_incident {
    char object[ID_SIZE];
    uint64_t incident;
    bool is_acknowledged;
};

struct notified_receiver {
    char name[NAME_SIZE];
    char key_name[NAME_SIZE]; /* Its keys are derived from this instead, unless it is "". */
    uint64_t number;          /* of its last message */
    int64_t last_wall_ms;
    uint64_t moves_index;              /* it was notified of moves up to this entry; 0: of none */
    char trouble[TEXT_SIZE];           /* why it cannot be told now; "": it can */
    char sender[NAME_SIZE];            /* the controller whose message is on its way; "": none */
    struct notified_problem *problems; /* by object */
    uint32_t count;
    struct former_incident *formers; /* oldest first */
    uint32_t former_count;
};

struct notifications { /* all zero: never used */
    struct silence *silences;
    uint32_t silence_count, silence_room;
    uint32_t counts[2]; /* of the silences, by kind */
    struct notified_receiver *receivers;
    uint32_t receiver_count;
    /* The rest is not in snapshots, and changes no result. */
    uint64_t policy_index;              /* under which the objects of the silences were found */
    uint32_t (*buckets)[CHAIN_WATCHED]; /* There are silence_room: the newest silence, plus 1. */
    uint32_t watched;                   /* the newest one, plus 1 */
    struct occurrence steady;           /* No downtime begins or ends during this time. */
    int64_t skipped_at_ms, skipped_wall_ms; /* of the last entry, if it saw only those watched */
    struct told_bucket *told_index;
    uint32_t told_count; /* of all receivers */
    struct buf refused;  /* objects of the last request with several, each followed by a NUL */
};

uint32_t notifications_hash(const char *name);
void notifications_close(struct notifications *notifications);

/* ---- changes; effects may be NULL */

/* What an operator asks for. It is accepted only if it succeeds for each of its objects. */
void notifications_apply(struct notifications *notifications, const struct core *core,
                         const Ephor__SilenceRequest *asked, int64_t wall_ms,
                         struct effects *effects);

/* A receiver was told something, or cannot be. A message that it had already changes nothing. */
void notifications_report(struct notifications *notifications, uint32_t rules,
                          const Ephor__Notification *told, int64_t wall_ms,
                          struct effects *effects);

/* These are for notifications_report. A problem may be NULL. */
void notified_reassign(struct notified_receiver *receiver, struct notified_problem *told,
                       const Ephor__Notification *m, struct effects *effects);
void notified_update_former(struct notified_receiver *receiver, const Ephor__Notification *m);

/* Returns NULL if there is none. */
const struct former_incident *notified_find_former(const struct notified_receiver *receiver,
                                                   uint64_t incident);

/* Adds the problems that another history has notified, so that their ends are notified, too. */
void notifications_merge(struct notifications *notifications,
                         const struct notified_receiver *other);

/* The core or the time went on: what is over by itself ends. */
void notifications_settle(struct notifications *notifications, const struct core *core,
                          int64_t at_ms, int64_t wall_ms, struct effects *effects);

/* Another policy: forget receivers that it does not have. */
void notifications_adopt(struct notifications *notifications, const Ephor__Policy *policy);

/* The receiver keeps what it knows, and the keys of its incidents. */
void notifications_rename_receiver(struct notifications *notifications, const char *name,
                                   const char *new_name);

/* A new receiver gets keys of its own if a renamed one still uses those of its name. */
void notifications_add_receiver(struct notifications *notifications, const char *name,
                                uint64_t policy_index);

/* Runs before a policy is replaced. A receiver that has never been notified of a move gets those
 * since the adoption of the active policy, so that index has to be stored for it. */
void notifications_keep_moves(struct notifications *notifications, const Ephor__Policy *policy,
                              uint64_t policy_index);

/* Makes room for so many further silences. */
void notifications_reserve(struct notifications *notifications, size_t more);

/* Removes the silences that have ended, and renews the chains and counts of the others. */
void notifications_index(struct notifications *notifications);

/* Both are for a caller that fills or frees the array of receivers. */
void notifications_index_told(struct notifications *notifications);
void notifications_close_told(struct notifications *notifications);

/* The array must have room for it. */
void notifications_append(struct notifications *notifications, const struct silence *silence);

/* Returns the next older silence of the requested kind and object, or NULL. The search begins with
 * NULL for `newer`. */
struct silence *notifications_find_asked(const struct notifications *notifications,
                                         const Ephor__SilenceRequest *asked,
                                         const struct silence *newer);

/* ---- questions */

/* Returns the end of a silence in core time, as far as it is known. */
int64_t silence_until_at_ms(const struct notifications *notifications,
                            const struct silence *silence);

/* Returns when the next downtime begins or ends, or NEVER_MS. Those that recur count only from
 * recurring_ms on. */
int64_t notifications_next_change_ms(const struct notifications *notifications, int64_t wall_ms,
                                     int64_t recurring_ms);

/* Would a further problem of this receiver go unrecorded? The receiver may be NULL. */
bool notifications_is_full(const struct notifications *notifications, uint32_t rules,
                           const struct notified_receiver *receiver);

/* Returns how many further downtimes are accepted, from RULES_HEALTH on. */
uint32_t notifications_downtime_room(const struct notifications *notifications,
                                     const struct core *core);

/* NULL: it was never told anything. */
const struct notified_receiver *notifications_receiver(const struct notifications *notifications,
                                                       const char *name);

/* NULL: it does not know of this problem. receiver may be NULL. */
const struct notified_problem *notifications_notified(const struct notified_receiver *receiver,
                                                      const char *object);

/* Returns the same of each receiver that knows it, and then NULL. The cursor begins at 0. */
const struct notified_problem *
notifications_next_notified(const struct notifications *notifications, const char *object,
                            uint32_t *cursor);

/* Returns the first of those. */
const struct notified_problem *
notifications_find_notified(const struct notifications *notifications, const char *object);

/* By the name of a service, node, VIP or controller, by the identity of a check, or "web/n1" (also
 * "web on n1") for a member. False: there is none. */
bool object_find(const struct core *core, const char *name, struct object *object);

/* Fill in to what a check, VIP or member belongs. */
void object_complete(const struct core *core, struct object *object);
bool object_exists(const struct object *object);
bool object_is_part_of(const struct object *part, const struct object *whole); /* or is it */

/* Since when it is in its state, in core time; 0: the state does not date it. */
int64_t object_since_ms(const struct core *core, const struct object *object);

/* As the list of problems judges it. */
enum state object_state(const struct core *core, const struct object *object);

bool object_flaps(const struct core *core, const struct object *object);

/* Has one of its checks failed before all controllers restarted, and had no result since? It may
 * look well meanwhile. */
bool object_awaits_results(const struct core *core, const struct object *object);

/* Can it be acknowledged? Also while it flaps, or only some controllers have trouble with it. */
bool object_has_problem(const struct core *core, const struct object *object);

/* Some problems are known only to the views: they have no object, such as "receiver pager", or
 * their object is ok, such as a paused service. The log learns of them from their notifications,
 * and accepts silences from then on. The notifier reports their end (Notification.solved). */
bool notifications_is_view_only(const struct notifications *notifications, const struct core *core,
                                const char *name);

/* Returns the current silence of a problem without an object, or NULL. A downtime comes first. */
const struct silence *notifications_silence_by_name(const struct notifications *notifications,
                                                    const char *name, int64_t wall_ms);

/* Why nobody is told of a problem now. */
enum quiet {
    QUIET_NOT,
    QUIET_ACKNOWLEDGED,
    QUIET_DOWNTIME,
    QUIET_MAINTENANCE,
    QUIET_TOLERATED, /* Only views conclude this: enough other members work. */
};

static inline enum quiet silence_quiet(const struct silence *silence)
{
    if (silence == NULL)
        return QUIET_NOT;
    return silence->kind == SILENCE_DOWNTIME ? QUIET_DOWNTIME : QUIET_ACKNOWLEDGED;
}

/* silence (may be NULL): what does it; NULL for maintenance. An acknowledgement comes last, for it
 * does not cover that the problem gets worse. A downtime or maintenance of a node
 * also covers what runs there, and a service whose trouble is all on such nodes. */
enum quiet notifications_quiet(const struct notifications *notifications, const struct core *core,
                               const char *name, int64_t wall_ms, const struct silence **silence);

/* The outage of such a service is not covered by the downtime of a node. */
bool object_has_standby(const struct core *core, const struct object *object);

/* A service with a second primary is reported whatever operators have planned or acknowledged. */
bool object_cannot_be_silenced(const struct core *core, const struct object *object);

/* Otherwise the two parts of notifications_quiet: downtime or maintenance; the newest
 * acknowledgement, or NULL. */
enum quiet notifications_planned(const struct notifications *notifications, const struct core *core,
                                 const struct object *object, int64_t wall_ms,
                                 const struct silence **silence);
const struct silence *notifications_acknowledged(const struct notifications *notifications,
                                                 const struct object *object, int64_t wall_ms);

/* ---- snapshots */

/* Messages that borrow everything but themselves; false: out of memory. */
bool notifications_to_snapshot(const struct notifications *notifications,
                               Ephor__Snapshot *snapshot);
void notifications_free_snapshot(Ephor__Snapshot *snapshot);

/* False: what the snapshot says of it makes no sense, or out of memory; it is empty then. */
bool notifications_restore(struct notifications *notifications, const struct core *core,
                           const Ephor__Snapshot *snapshot);

#endif
