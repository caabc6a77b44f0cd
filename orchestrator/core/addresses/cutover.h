/* Rule 50: a service passes between Ephor and another program, and stays on its node meanwhile.
 *
 *   CHECKING -> BLOCKING -> PINNED -> ACQUIRING -> NONE         adopt
 *                                  -> UNPINNING -> RETURNED     hand back
 *
 * The operator stops or starts the other program while the addresses are PINNED. A pin has no
 * lease. ONE-HOLDER holds because the other members block the addresses before it begins, and until
 * its node has confirmed its end or is off. In all stages the service counts as observed. */
#ifndef CORE_ADDRESSES_CUTOVER_H
#define CORE_ADDRESSES_CUTOVER_H

#include "orchestrator/core/rules/rule_trace.h"

enum { RULES_CUTOVER = 17 };

static inline const struct cutover *cutover_of(const struct core *core, const struct service *s)
{
    return &core_service_more(core, s)->cutover;
}

static inline bool cutover_is_open(const struct core *core, const struct service *s)
{
    return s->is_observed && cutover_of(core, s)->stage != CUTOVER_NONE &&
           cutover_of(core, s)->stage != CUTOVER_RETURNED;
}

struct service *cutover_next(const struct core *core, uint64_t group, const struct service *after);

#define FOR_EACH_IN_GROUP(core, group, s)                                \
    for (struct service *s = cutover_next(core, group, NULL); s != NULL; \
         s = cutover_next(core, group, s))

void cutover_enter(struct core *core, uint64_t group, enum cutover_stage stage);
void cutover_note_report(struct core *core, const struct fact *fact, struct effects *effects);
void cutover_orders(const struct core *core, core_order_fn *emit, void *data);

/* Makes one transition of an open cut-over, and returns whether there was one. */
bool cutover_advance(struct core *core, int32_t service, struct effects *effects);

/* Returns whether a cut-over is open, and then says what it waits for. */
bool cutover_decides(const struct core *core, int32_t service, struct rule_trace *trace,
                     struct decision *decision);

/* Returns the word of the API for its stage, or NULL. */
const char *cutover_word(const struct core *core, const struct service *s);

/* Gives the state to a service that still has the mode of its policy. */
void cutover_attach(struct core *core, struct service *s, struct cutover cutover);

/* ---- cutover_request.c */
void cutover_request(struct core *core, const struct fact *fact, struct effects *effects);

/* Returns the node on which a cut-over would keep the service, or NONE. The active member of an
 * observed service is only where Ephor would have moved it. */
int32_t cutover_find_node(const struct core *core, int32_t service);

#endif
