/* The reports of histories that this controller has abandoned. They stay in its state directory
 * until both controllers have them in their logs. */
#ifndef QUORUM_PAIR_DROPPED_FILE_H
#define QUORUM_PAIR_DROPPED_FILE_H

#include "orchestrator/base/err.h"
#include "orchestrator/proto/ephor.pb-c.h"

#include <limits.h>
#include <stdbool.h>

/* Writes a path for the copy of the log that no earlier copy has. */
void dropped_file_name_copy(const char *state_dir, char path[PATH_MAX]);

/* Stores the list before the log is dropped. It only replaces the previous one if the next start
 * finds the log empty, so that a crash in between neither loses a report nor invents one. */
int dropped_file_prepare(const char *state_dir, const Ephor__DroppedHistories *list,
                         struct errbuf *e);

/* The caller frees the list, which is NULL if there is none. */
int dropped_file_load(const char *state_dir, bool is_log_empty, Ephor__DroppedHistories **list,
                      struct errbuf *e);

void dropped_file_remove(const char *state_dir);

#endif
