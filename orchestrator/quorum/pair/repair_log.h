/* JOURNALED without a leader: a repair is stored here before it begins, and becomes a fact when
 * there is a leader again. Repairs of the same object share a record, which bounds the file. */
#ifndef QUORUM_PAIR_REPAIR_LOG_H
#define QUORUM_PAIR_REPAIR_LOG_H

#include "orchestrator/core/rules/budget_state.h"

#include <stdbool.h>
#include <stddef.h>

struct quorum;

enum { FAILED_CHECK_MS = 1500 }; /* A check that is not reported for so long has passed. */

struct repair {
    char vip[NAME_SIZE], service[NAME_SIZE]; /* One of them is "". */
    char node[NAME_SIZE];
    char text[TEXT_SIZE];
    uint32_t count;
    struct budget times; /* by the monotonic clock */
    uint32_t tries;      /* restarts since the member last worked */
    int64_t failing_ms;  /* when it was last known not to work */
    uint64_t version;    /* of the file that has the latest one */
    bool has_failed;     /* The last of these tries has ended with an error. */
    bool is_open;        /* The latest one is to be carried out. */
};

struct repair_log {
    struct repair_file *file;
    struct repair *list;
    size_t count;
    uint64_t version, stored_version;
    uint64_t writing_version; /* 0: No write is under way. */
    int64_t retry_ms;         /* 0: The last write has succeeded. */
    uint32_t proposed_count;  /* of the first record; 0: It is not on its way into the log. */
};

void repair_log_open(struct repair_log *log, struct quorum *q, const char *state_dir);
void repair_log_close(struct repair_log *log);

/* These return NULL if there is no such record, or no room. Adding moves the records. */
struct repair *repair_log_find(const struct repair_log *log, const char *vip, const char *service,
                               const char *node);
struct repair *repair_log_add(struct repair_log *log, const char *vip, const char *service,
                              const char *node);

/* Does a member still fail after a restart whose command has failed? */
bool repair_log_has_failure(const struct repair_log *log);

void repair_log_save(struct repair_log *log); /* if `version` has changed */
void repair_log_propose(struct quorum *q);

static inline bool repair_log_allows(const struct repair_log *log, const struct repair *repair)
{
    return repair != NULL && repair->is_open && repair->version <= log->stored_version;
}

#endif
