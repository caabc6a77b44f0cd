/* What a step did, for people and for the one who asked. */
#ifndef CORE_EFFECTS_H
#define CORE_EFFECTS_H

#include "orchestrator/core/limits.h"
#include "orchestrator/core/words.h"

#include <stdbool.h>
#include <stdint.h>

enum { MOVED_MAX = 256, SETTLED_MAX = 256 };

enum decided { DECIDED_OTHER, DECIDED_MOVE, DECIDED_RESTART };

struct journal_line {
    enum severity severity;
    enum event event;
    char object[ID_SIZE];
    char text[LINE_SIZE];
    enum decided decided; /* It is not stored. */
    uint32_t identity;    /* It is equal for equal decisions, and is not stored either. */
};

struct moved {        /* a service has ended a move on another node */
    int32_t from, to; /* members */
    enum rule cause;
};

struct core;
struct effects;

/* The journal names the causes of failures, but no rule may depend on them. The core therefore
 * knows diagnosis/diagnose.h only through these functions, which the caller of a step provides. */
struct diagnoser {
    /* The subject is EVENT_CHECK, EVENT_MEMBER or EVENT_NODE, and `i` is that object's index. */
    enum diagnosis_kind (*classify)(const struct core *core, enum event subject, int32_t i);
    void (*report)(struct core *core, struct effects *effects);
};

struct effects {                       /* It has to be zeroed before its first use. */
    const struct diagnoser *diagnoser; /* Without one, the journal contains no diagnoses. */
    bool is_logged;                    /* The steps of the planner come as facts of their own. */
    struct journal_line lines[EFFECTS_MAX];
    struct journal_line *more_lines; /* borrowed room for those behind them; see effects_line */
    uint32_t more_max;
    uint32_t count;
    uint32_t dropped; /* lines that did not fit */
    /* Checks whose verdict changed, or about which somebody began or ceased to doubt it. */
    uint32_t touched[EFFECTS_MAX];
    uint32_t touched_count;
    struct moved moved[MOVED_MAX];
    uint32_t moved_count; /* further ones are left out */
    /* Services that may have changed. If there are more than fit, any service may have. */
    int32_t settled[SETTLED_MAX];
    uint32_t settled_count;
    bool touched_all;             /* more than fit: any may have been */
    bool has_rechecks;            /* see outage_list_rechecks */
    bool controller_list_changed; /* who looks at what may be otherwise now */
    bool is_muted;                /* no lines are written: see core.is_muted */
    bool has_reply;               /* to the request in this fact */
    bool is_accepted;
    char reply[LINE_SIZE];
};

void effects_clear(struct effects *effects);

static inline const struct journal_line *effects_line(const struct effects *effects, uint32_t i)
{
    return i < EFFECTS_MAX ? &effects->lines[i] : &effects->more_lines[i - EFFECTS_MAX];
}

#endif
