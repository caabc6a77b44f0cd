/* Writing journal lines into the effects of a step. */
#ifndef CORE_JOURNAL_H
#define CORE_JOURNAL_H

#include "orchestrator/core/core.h"

/* effects may be NULL: nothing is written. */
void journal_add(struct effects *effects, enum severity severity, enum event event,
                 const char *object, const char *fmt, ...) __attribute__((format(printf, 5, 6)));

/* Says what the line that was just added decides. */
void journal_mark(struct effects *effects, enum decided decided);

/* Distinguishes the line that was just added from other decisions about its object. It takes names,
 * or "", because a replay compares policies whose numbers differ. */
void journal_identify(struct effects *effects, enum rule rule, const char *from, const char *to);

void journal_reply(struct effects *effects, bool is_accepted, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* "web on n1" for a member; dst of at least ID_SIZE bytes. */
const char *journal_member(const struct core *core, int32_t member, char *dst);

/* Ends a step. Until the controllers are gathered, diagnoses are updated but not written. */
void journal_add_diagnoses(struct core *core, struct effects *effects, bool is_gathered);

/* Returns when the diagnosis of the whole cluster is due, or NEVER_MS if nothing has changed. */
int64_t journal_next_diagnosis_ms(const struct core *core);

#endif
