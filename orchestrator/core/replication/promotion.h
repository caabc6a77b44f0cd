/* Rule 34: which member of a replicated service may be promoted, by its data. The same judgement is
 * made twice: by the positions of the regular checks before anything is stopped, and by those that
 * are read after the old primary has stopped (move_compare.h). */
#ifndef CORE_REPLICATION_PROMOTION_H
#define CORE_REPLICATION_PROMOTION_H

#include "orchestrator/core/replication/replication.h"

struct promotion_terms {
    int32_t pinned;    /* the only member that will do; NONE: any fit one */
    int32_t except;    /* a member that will not; NONE */
    bool may_return;   /* The pinned one joins its group, also on a drained node. */
    bool is_planned;   /* nothing may be lost */
    bool keeps_site;   /* members of other sites will not do */
    bool accepts_loss; /* beyond max_lag, or of unknown size; never of acknowledged writes */
};

struct promotion {
    int32_t member;      /* NONE: none may be promoted */
    uint64_t loss;       /* known writes that it lacks, or POSITION_UNKNOWN */
    char why[LINE_SIZE]; /* why none may, and what to do */
};

void promotion_choose(const struct core *core, const struct replication *r,
                      const struct promotion_terms *terms, struct promotion *promotion);

/* Has the old primary reported where it ended? */
bool promotion_has_final(const struct core *core, const struct replication *r);

/* Does the active member work, so that a move away from it is a planned one? */
bool promotion_is_planned(const struct core *core, const struct service *s);

/* Is the active member read-only, and so complete that it is best promoted again? */
bool promotion_can_stay(const struct core *core, int32_t service);

/* For an automatic move: may replace *target by a member with better data. False: rule 34 has
 * settled the decision. */
bool promotion_allows(const struct core *core, int32_t service, enum rule cause, int32_t *target,
                      struct rule_trace *trace, struct decision *d);

/* The same for an operator's request. Returns the target, or NONE with the refusal in `reply`. */
int32_t promotion_for_request(const struct core *core, int32_t service, int32_t target,
                              const struct fact *request, char reply[LINE_SIZE]);

/* Is only the chosen target of any use to a move for this rule? */
bool promotion_is_pinned(const struct core *core, enum rule cause);

#endif
