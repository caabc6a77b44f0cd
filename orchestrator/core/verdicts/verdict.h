/* Verdicts: what the quorum of opinions says about a check, and what follows from that for nodes,
 * members and services. */
#ifndef CORE_VERDICTS_VERDICT_H
#define CORE_VERDICTS_VERDICT_H

#include "orchestrator/core/core.h"

/* Bring the verdict of this check up to date; then, when all opinions of a fact were taken, what
 * depends on it. Changes go to the journal with their diagnosis, for which all have to be known.
 * answer: what the newest opinion says, for a verdict that is OK now; NULL: nothing. */
void verdict_on_opinion(struct core *core, int32_t check, struct effects *effects);
void verdict_report(struct core *core, int32_t check, const char *answer, struct effects *effects);

/* Bring every verdict up to date, if all are stale. */
void verdict_refresh(struct core *core, struct effects *effects);
void verdict_refresh_member(struct core *core, int32_t member, struct effects *effects);

/* Call this when a login to the node has begun to work or to fail; see health_is_silent. */
void verdict_refresh_silence(struct core *core, int32_t node, struct effects *effects);

/* Forget what this controller thought (it began anew, or said that it cannot see). */
void verdict_forget(struct core *core, uint32_t controller);

/* The verdict of this check changed, or somebody began or ceased to doubt it. */
void verdict_touch(struct effects *effects, uint32_t check);

/* Their target is new where it is, or was started anew: all look at once (core_is_doubted). first:
 * of the checks of one target. */
void verdict_ask(const struct core *core, int32_t first, struct effects *effects);

/* A fall is quick if it follows another within flaps_window divided by this. */
enum { FLAPS_QUICK_DIVISOR = 10 };

/* How often its active member went down, if that is so often that the service flaps; else 0. It
 * does as long as flaps_max falls came within flaps_window, until it has stayed up for half of
 * that. More than half as many suffice while they are quick. */
uint32_t verdict_flaps(const struct core *core, const struct service *service, int64_t at_ms);

/* Does the same for a selection of those failures. */
uint32_t verdict_count_flaps(const struct core *core, const struct service *s,
                             const struct budget *falls, int64_t at_ms);

/* Does anything about this service have to be worked by the actor (addresses, commands)? */
static inline bool verdict_needs_reach(const struct core *core, const struct service *service)
{
    return service->run == RUN_ACTIVE || service->vips != NONE ||
           (core->rules >= RULES_RESTRAINT && service->can_promote);
}

/* core_member_text as a clause that can follow "because": "check http is critical on n1: timeout".
 */
const char *verdict_explain_member(const struct core *core, int32_t member, char text[TEXT_SIZE]);
/* Should it run now, because another check of its member has just changed, or by rule 39? */
bool verdict_is_outdated(const struct core *core, int32_t check);

/* Sends the checks of this service that rule 39 has just made stale to the checkers. */
void verdict_ask_stale(const struct core *core, const struct service *service,
                       struct effects *effects);

/* Remembers how a member that runs only while it is active has done there. */
void verdict_note_run(struct core *core, int32_t member, bool has_failed);

#endif
