/* The words of a diagnosis: evidence and next step. */
#ifndef DIAGNOSIS_DIAGNOSE_TEXT_H
#define DIAGNOSIS_DIAGNOSE_TEXT_H

#include "orchestrator/core/verdicts/survey.h"
#include "orchestrator/diagnosis/diagnose.h"

/* Add text at the end, cut behind a word. */
void diagnose_add(char line[DIAGNOSIS_SIZE], const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* "c1, c2 and c3" */
void diagnose_add_seats(const struct core *core, uint32_t seats, char line[DIAGNOSIS_SIZE]);

/* The same as diagnose_add, after "; " unless the line is empty. */
void diagnose_add_clause(char line[DIAGNOSIS_SIZE], const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* "connections from c1 and c2 are refused; checks from c3 succeed". The line is empty if a single
 * controller runs the check and it fails there, because the output of the check says the same. */
void diagnose_write_views(const struct core *core, const struct check_views *sight,
                          const struct census *census, char line[DIAGNOSIS_SIZE]);

/* The arguments are the seats for which none, some and all checks of a node get an answer. */
void diagnose_write_answers(const struct core *core, uint32_t none, uint32_t some, uint32_t all,
                            char line[DIAGNOSIS_SIZE]);

/* The arguments are the seats whose SSH session with a node is up or down. */
void diagnose_add_ssh(const struct core *core, uint32_t up, uint32_t down,
                      char line[DIAGNOSIS_SIZE]);

/* Has the check measured too much or too little of a resource, such as disk space or memory? */
bool diagnose_is_measured(const struct core *core, int32_t check);

/* What to do about it. check, node: NONE; seat: 0 where it concerns none. */
struct concern {
    int32_t check, node;
    uint32_t seat;
    enum cause cause;
};
void diagnose_write_next(const struct core *core, enum diagnosis_kind kind,
                         const struct concern *concern, char next[DIAGNOSIS_SIZE]);

#endif
