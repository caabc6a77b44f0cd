/* The ledger says what was decided and what is known: the goal of each service, and the state and
 * the open command of each instance. Everything but the life cycle itself asks here.
 *
 * It is stored as the phase of a service and the step of a member, which only this folder and past/
 * may read. A follower gets its own goal when it is its turn. */
#ifndef CORE_LEDGER_LEDGER_H
#define CORE_LEDGER_LEDGER_H

#include "orchestrator/core/core.h"
#include "orchestrator/core/ledger/causes.h"

/* ---- goals */

/* They are in the order of a move. */
enum goal_progress {
    GOAL_SET,      /* Nothing has been stopped for it yet. */
    GOAL_LEAVING,  /* The old instance may still be active. */
    GOAL_BETWEEN,  /* No instance is active. */
    GOAL_STARTING, /* The new one may be. */
    GOAL_STARTED,  /* It is active, and lacks addresses. */
    GOAL_SERVING,  /* It has all that it needs, and its checks or a hook are awaited. */
    GOAL_SETTLED,
};

struct ledger_goal {
    int32_t member; /* The service is to be active there; NONE: nowhere. */
    int32_t origin; /* The latest move has left this member; NONE: There was none. */
    enum goal_progress progress;
    enum move_urgency urgency; /* These two are also those of a move that has ended. */
    enum rule rule;
    int64_t since_ms; /* of the progress, or of the latest command */
};

struct ledger_goal ledger_goal(const struct service *s);

static inline bool ledger_is_moving(const struct service *s)
{
    return s->phase != PHASE_STEADY;
}

enum goal_progress ledger_progress(const struct service *s);

/* Has this rule begun the open move, or else the latest one? */
static inline bool ledger_was_moved_by(const struct service *s, enum rule rule)
{
    return s->cause == rule;
}

/* Has that move ended because the stop failed? Then the service may still run at its origin. */
static inline bool ledger_has_failed_stop(const struct service *s)
{
    return s->is_stop_failed;
}

/* Is it being stopped only because its start has failed? */
static inline bool ledger_has_failed_start(const struct service *s)
{
    return ledger_is_moving(s) && s->target == NONE && s->cause != RULE_ORDERED &&
           s->cause != RULE_STOPPED;
}

/* It has a goal and no instance, and waits for other services. */
static inline bool ledger_is_waiting(const struct service *s)
{
    return s->phase == PHASE_WAITING;
}

/* Has another service of its group failed on its target during the present step? */
bool ledger_is_given_up(const struct core *core, const struct service *s);

/* Is only the hook after its move still awaited? */
bool ledger_awaits_hook(const struct core *core, const struct service *s);

static inline void ledger_forget_failed_stop(struct service *s)
{
    s->is_stop_failed = false;
}

/* Is the service active on this member, or does an unfinished move begin or end there? */
bool ledger_involves(const struct service *s, int32_t member);

/* Does a move of its service forbid a restart of this member? A standby with a role but without
 * positions has no part in it, and is needed if that move keeps failing. */
bool ledger_move_forbids_restart(const struct core *core, int32_t member);

/* The service has not run anywhere under Ephor, and is placed like a new one. */
void ledger_forget_place(struct service *s);

/* ---- commands */

enum command_kind {
    COMMAND_NONE,
    COMMAND_HOOK,  /* before a move */
    COMMAND_CLEAR, /* The services that require it have to stop first. */
    COMMAND_STOP,  /* It may be a demotion, and COMMAND_START a promotion. */
    COMMAND_ISOLATE,
    COMMAND_FENCE,
    COMMAND_RELEASE, /* of addresses, like COMMAND_GRANT */
    COMMAND_COMPARE,
    COMMAND_ARM,
    COMMAND_GRANT,
    COMMAND_START,
    COMMAND_RESTART,
    COMMAND_CONFIRM, /* Its checks have to show that a start or restart has helped. */
    COMMAND_REJOIN,
    COMMAND_DETACH,
    COMMAND_HALT, /* It stops an instance of a clone. */
};

struct ledger_command {
    enum command_kind kind;
    int32_t member; /* It is NONE for a release or a wait that concerns no instance. */
    uint64_t id;    /* Only those that run on a node, and the hook, have one. */
    int64_t deadline_ms;
};

/* A command belongs either to the move of its service, or to its member alone. */
struct ledger_command ledger_move_command(const struct service *s);
struct ledger_command ledger_member_command(const struct core *core, int32_t member);

/* These return only the kind. */
enum command_kind ledger_awaited(const struct service *s);
enum command_kind ledger_running(const struct member *m);

static inline bool ledger_is_busy(const struct member *m)
{
    return m->step != STEP_IDLE;
}

/* These begin and end a command of a member alone. The present entry gives it its id. */
void ledger_open(struct core *core, struct member *m, enum command_kind kind, int64_t timeout_ms);
void ledger_close(struct member *m);

/* ---- instances */

enum ledger_state {
    LEDGER_UNPROBED,
    LEDGER_INACTIVE,
    LEDGER_ACTIVE,   /* It is started or promoted. */
    LEDGER_DOUBTFUL, /* A start or stop is open, has failed, or was not answered. */
    LEDGER_ISOLATED, /* It is harmless, but still has to be stopped. */
};

struct ledger_instance {
    enum ledger_state state;
    bool needs_stop; /* A move has gone on without the word of its node. */
    struct ledger_command command;
};

struct ledger_instance ledger_instance(const struct core *core, int32_t member);

static inline const struct member_instance *ledger_instance_of(const struct core *core,
                                                               int32_t member)
{
    return &core_member_more(core, core_member(core, member))->instance;
}

/* When did a move end on this member, or was it adopted? After a move that was given up, it is 0.
 */
int64_t ledger_arrival_ms(const struct core *core, int32_t member);

/* May this member be the promoted one? */
static inline bool ledger_has_role(const struct service *s, int32_t member)
{
    return s->can_promote && s->active == member && ledger_progress(s) != GOAL_BETWEEN;
}

/* Returns whether a stop on this member has to use an earlier definition of its service. */
static inline bool ledger_is_outdated(const struct core *core, int32_t member)
{
    return ledger_instance_of(core, member)->former_index != 0;
}

/* The active policy has replaced the definition that a service had in the policy of this index.
 * Marks the instances that may have been started with that, and returns whether there are any. */
bool ledger_note_redefinition(struct core *core, int32_t service, uint64_t former_index);

/* Its node has booted, so nothing runs there that Ephor has started. */
void ledger_note_boot(struct core *core, int32_t member);

/* A stop has failed there, so only new results show whether the instance still works. */
void ledger_doubt_instance(struct core *core, int32_t member, struct effects *effects);

/* Nothing runs on this member any more, or its definition is the active one again. */
void ledger_forget_definition(struct core *core, int32_t member);

/* Has a move gone on without the word of its node? This is faster than ledger_instance. */
bool ledger_needs_stop(const struct core *core, int32_t member);

/* Returns such a member whose node takes commands, or NONE. */
int32_t ledger_find_leftover(const struct core *core, const struct service *s);

/* ACTION_WANT_RESTART with one of these rules asks only for the stop of an instance of a clone. */
static inline bool ledger_is_halt(enum rule rule)
{
    return rule == RULE_ORDERED || rule == RULE_STOPPED || rule == RULE_REDEFINED;
}

/* Is this instance of a clone stopped, or about to be? */
bool ledger_is_halting(const struct core *core, int32_t member);

/* The same, or is it being restarted? */
bool ledger_is_interrupted(const struct core *core, int32_t member);

/* Has it been down since its node booted, without a try to start it? Then there is nothing to stop,
 * and its stop might need the very files that are missing. */
bool ledger_is_unstarted(const struct core *core, int32_t member);

/* ---- copies of the state */

/* A new policy has made the open move impossible. */
void ledger_drop_move(struct service *s);

/* Removes what no rule reads of a move that has ended, so that equal states compare equal. */
void ledger_forget_move(struct service *s);

/* ---- words for people, and for the API */

const char *ledger_move_name(const struct service *s);
const char *ledger_move_help(const struct service *s);
const char *ledger_member_name(const struct member *m);
const char *ledger_member_help(const struct member *m);

/* Has this instance of a clone outlasted what it requires, because its stop has failed? */
static inline bool ledger_is_stale(const struct core *core, int32_t member)
{
    const struct member_instance *instance = ledger_instance_of(core, member);
    return instance->owes_halt && instance->failed_halts > 0;
}

#endif
