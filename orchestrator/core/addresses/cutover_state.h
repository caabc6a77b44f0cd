/* The state of a cut-over (cutover.h), and the words that controllers and nodes use for it. */
#ifndef CORE_ADDRESSES_CUTOVER_STATE_H
#define CORE_ADDRESSES_CUTOVER_STATE_H

#include <stdbool.h>
#include <stdint.h>

enum cutover_stage {
    CUTOVER_NONE,
    CUTOVER_CHECKING,
    CUTOVER_BLOCKING,
    CUTOVER_PINNED,
    CUTOVER_ACQUIRING,
    CUTOVER_UNPINNING,
    CUTOVER_RETURNED,
};

/* This is what a node does about an address. It reports what it finds in each case. */
enum cutover_task {
    TASK_NONE,
    TASK_LOOK, /* It checks whether it could do the others. */
    TASK_UNPIN,
    TASK_BLOCK, /* It does not answer for the address, whichever program adds it. */
    TASK_PIN,   /* It answers for the address, whichever program deletes it. */
    TASK_TAKE,  /* A lease may replace the other program's address, and then ends the pin. */
    TASK_COUNT,
};

static inline const char *cutover_task_name(enum cutover_task task)
{
    return (const char *const[]){"", "look", "unpin", "block", "pin", "take"}[task];
}

enum cutover_sign {
    SIGN_DONE,    /* The node has carried out its task. */
    SIGN_FOREIGN, /* It has the address from another program. */
    SIGN_RUNNING, /* Keepalived or Pacemaker runs there. */
    SIGN_ENABLED, /* One of them starts at boot. */
    SIGN_COUNT,
};

static inline const char *cutover_sign_name(enum cutover_sign sign)
{
    return (const char *const[]){"done", "foreign", "running", "enabled"}[sign];
}

enum { CUTOVER_MEMBERS_MAX = 32 }; /* Each has a bit in vip.signs. */

struct cutover {
    uint64_t group; /* The request in this entry began it, for all services that are together. */
    uint64_t order; /* The stage began with this entry. */
    int64_t changed_ms;          /* The stage began then, or a node last reported a change. */
    int32_t node;                /* It stays on this node; NONE if it has no active member. */
    uint8_t stage;               /* enum cutover_stage */
    bool is_return;              /* The service goes to the other program. */
    bool is_declared;            /* An operator vouches for the state of that program. */
    bool was_returned;           /* It began in CUTOVER_RETURNED. */
    bool is_configured_observed; /* service.is_observed has this value without the cut-over. */
};

#endif
