/* Protects data while the controllers of a pair are apart; doc/decisions/pair.md has the reasons.
 *   parting.c      The facts that begin and end a hold, and what a history has at stake.
 *   data_hold.c    What a held service may not do (rules 46 and 47).
 * An operator chooses between two copies with a failover. */
#ifndef CORE_RULES_DATA_HOLD_H
#define CORE_RULES_DATA_HOLD_H

#include "orchestrator/core/rules/rule_trace.h"

/* ---- parting.c */
void parting_apply(struct core *core, const struct history_change *change, struct effects *effects);

bool parting_concerns_data(const struct core *core); /* Has any service data? */

/* The partner may have gone on alone during a gap of up to PROOF_MS. That does no harm if each of
 * the two holds its data until it has owned the link for longer, which patient services can afford.
 */
enum { PROOF_MS = 4000 };
bool parting_has_time_for_proof(const struct core *core);

/* A stake counts from the decision, because its outcome may never reach the log. */
void parting_note_service(struct core *core, int32_t service);
void parting_note_fence(struct core *core, bool is_confirmed);

/* A node has reported this boot, which is not stored yet. */
void parting_note_boot(struct core *core, int32_t node, uint64_t boot, struct effects *effects);

/* May this history and a dropped one each have a primary with writes that the other lacks? */
bool parting_conflicts(const struct parting *own, enum stake dropped, bool was_serving);

/* ---- data_hold.c; the service may be NONE */
bool data_hold_applies(const struct core *core, int32_t service);
bool data_hold_decides(const struct core *core, int32_t service, struct rule_trace *trace,
                       struct decision *d);

/* Is it proven that no other history has replaced the active member of a held service? */
bool data_hold_may_restore(const struct core *core, int32_t service);

/* Renews the deadlines of a held service that have passed, or all of them. */
void data_hold_postpone(struct core *core, struct service *s, bool renews_all);

bool data_hold_covers(const struct core *core, const struct order *order);

/* Reduces an order to what a stale history may do. Returns false if nothing is left of it. */
bool data_hold_restrict(const struct core *core, struct order *order);

/* Could a rejoin of this member discard writes of a history that has not been reported yet? */
bool data_hold_spares(const struct core *core, int32_t member);

/* Returns a reachable member whose rejoin waits for that reason, or NONE. */
int32_t data_hold_find_spared(const struct core *core, int32_t service);

/* Writes what each copy of a contested service has, and returns `text`. */
const char *data_hold_describe_copies(const struct core *core, int32_t service,
                                      char text[LINE_SIZE]);

/* Replies to a request about a held service. Returns false if it is not held. */
bool data_hold_refuses(const struct core *core, int32_t service, struct effects *effects);

/* An operator has given up what the primary of this service had lost, if there is anything. */
void data_hold_accept_loss(struct core *core, const struct fact *f, struct effects *effects);

#endif
