/* The text of the configuration files, with comments and without local settings, for each policy of
 * the history. No decision depends on it: it is what operators edit. */
#ifndef MACHINE_STORED_FILES_H
#define MACHINE_STORED_FILES_H

#include "orchestrator/machine/history.h"

enum { RULES_FILES = 18, STORED_FILES_MAX = 8 << 20 /* compressed bytes, of all policies */ };

struct stored_files {
    Ephor__StoredFiles *list[HISTORY_MAX]; /* oldest first */
    size_t count;
};

/* Returns NULL if there are none for the policy with this digest. */
const Ephor__StoredFiles *stored_files_find(const struct stored_files *stored, const char *digest);

/* Copies the files if the history has their policy. The oldest ones make room for them. */
void stored_files_add(struct stored_files *stored, const struct history *history,
                      const Ephor__StoredFiles *files);

void stored_files_restore(struct stored_files *stored, const Ephor__Snapshot *snapshot);
void stored_files_close(struct stored_files *stored);

#endif
