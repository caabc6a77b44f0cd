/* The steps of the planner, and the only way in which it changes the state.
 *
 * The planner may be replaced by a better one, so safety does not rest on it alone. ledger_accept
 * tests the invariants once more, from the ledger's own records:
 * - FENCE-FIRST: an instance counts as stopped without its node's word only if that node is off,
 *   the instance is isolated, a person has declared it stopped, or the policy wants no fencing.
 * - ONE-PRIMARY and PROBE-FIRST: a start needs that end of the old instance, and no other member
 *   that may be active. A replicated service also needs positions from after its last stop.
 *   A member is adopted only if a probe has found its instance.
 * - ONE-RECOVERY: a service gets no new goal while it has one, or while it is being restarted.
 * - WAIT-OUT: a start or grant needs all addresses to be free or at the goal already.
 * - OBSERVE: no step touches a service that is observed, in a cut-over, or held for its data.
 * GRANT-FIRST holds because orders are derived from the committed state (recovery/orders.c). */
#ifndef CORE_LEDGER_STEPS_H
#define CORE_LEDGER_STEPS_H

#include "orchestrator/core/rules/rule_trace.h"

/* Under each version of the rules, the numbers are in the log. */
enum action {
    ACTION_NONE,
    /* These change the goal of a service. */
    ACTION_SET_GOAL,
    ACTION_ADOPT,
    ACTION_REDIRECT,
    ACTION_ABANDON, /* It stays at its origin if it still runs there, and is otherwise nowhere. */
    ACTION_GIVE_UP, /* Its target is to blame. */
    /* These end the old instance. */
    ACTION_CLEAR,
    ACTION_STOP,
    ACTION_ISOLATE,
    ACTION_FENCE,
    ACTION_SKIP_STOP, /* There is nothing to stop. */
    ACTION_ASSUME_STOP,
    ACTION_KEEP, /* The stop has failed, and nothing justifies force. */
    /* These bring up the new one. */
    ACTION_RELEASE,
    ACTION_WAIT, /* for other services */
    ACTION_COMPARE,
    ACTION_ARM,
    ACTION_GRANT,
    ACTION_START,
    ACTION_CONFIRM,
    ACTION_FINISH,
    ACTION_SETTLE,
    ACTION_CALM, /* It works and has no reason to leave, so earlier failed stops are forgotten. */
    ACTION_SWITCH_OFF, /* the node of a member, for which the service has been waiting */
    ACTION_NOTE,       /* It waits for something else than before. */
    /* These concern one address, outside of a move. */
    ACTION_TAKE_ADDRESS,
    ACTION_GIVE_ADDRESS,
    /* These concern one member. */
    ACTION_NOTE_MEMBER,
    ACTION_DOUBT, /* Its failure has to be repeated. */
    ACTION_WANT_RESTART,
    ACTION_RESTART,
    ACTION_CONFIRM_RESTART,
    ACTION_END_RESTART,
    ACTION_END_CURED,
    ACTION_HALT, /* These two stop and start an instance of a clone. */
    ACTION_LAUNCH,
    ACTION_STOP_STRAY, /* It may be active next to the goal; see unconfirmed_stop.h. */
    ACTION_DEFER_HALT, /* It is stopped as soon as that is possible. */
    ACTION_COUNT,
};

enum { PLAN_STEPS_MAX = 1024 }; /* in one entry */

struct plan_step {
    enum action action;
    int32_t service;
    /* Its target is the member of a goal or a restart, and its text says why. */
    struct decision decision;
    int32_t vip;     /* It is 0 unless the step concerns an address. */
    uint32_t digest; /* The planner has seen this step_digest. */
};

static inline bool step_is_note(const struct plan_step *step)
{
    return step->action == ACTION_NOTE || step->action == ACTION_NOTE_MEMBER;
}

/* Sums up what the ledger knows of the objects of a step, whose service has to exist. A step from
 * the log is void if that has changed since it was planned. */
uint32_t step_digest(const struct core *core, const struct plan_step *step);

/* Is it in a cut-over, or held for its data? Then it takes no steps. */
bool ledger_is_suspended(const struct core *core, int32_t service);

/* Returns false, and changes nothing, if the step does not fit the state or is not safe in it. */
bool ledger_accept(struct core *core, const struct plan_step *step, struct effects *effects);

#endif
