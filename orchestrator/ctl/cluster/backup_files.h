/* What a backup has besides the log: the history, the graphs, and the directory of the
 * configuration with its keys. They are rows of one more table in the copy of the log, so that any
 * version can restore the log from it. These functions print what they leave out. */
#ifndef CTL_CLUSTER_BACKUP_FILES_H
#define CTL_CLUSTER_BACKUP_FILES_H

#include "orchestrator/base/err.h"

#include <stddef.h>

struct backup_places {
    const char *state_dir;
    const char *config_dir; /* NULL: It is left out. */
};

struct backup_counts {
    size_t history, config; /* files that were saved or restored */
};

int backup_files_add(const char *backup, const struct backup_places *places,
                     struct backup_counts *counts, struct errbuf *e);

int backup_files_verify(const char *backup, struct errbuf *e);

/* These never replace a file. */
int backup_files_restore_config(const char *backup, const char *config_dir,
                                struct backup_counts *counts, struct errbuf *e);
int backup_files_restore_history(const char *backup, const char *state_dir,
                                 struct backup_counts *counts, struct errbuf *e);

#endif
