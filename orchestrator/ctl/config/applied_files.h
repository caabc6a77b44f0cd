/* The files that the cluster holds for its active policy, and their way to this controller's disk.
 * A file here consists of the cluster's text and of the local groups that it has had before. */
#ifndef CTL_CONFIG_APPLIED_FILES_H
#define CTL_CONFIG_APPLIED_FILES_H

#include "orchestrator/config/syntax/file_set.h"
#include "orchestrator/ctl/ctl.h"

/* Earlier contents of the files that were written are kept here, next to the main file. */
#define REPLACED_DIR ".replaced"

struct applied_files {
    struct arena arena;
    char digest[DIGEST_SIZE];
    const Ephor__FileSet *set;
    bool
        is_generated; /* No controller has stored its files, so the text is made from the policy. */
};

/* Returns an exit status, and has printed any error. Close it in any case. */
int applied_files_fetch(const struct ctl *ctl, struct applied_files *files);
void applied_files_close(struct applied_files *files);

bool applied_files_are_same(const struct applied_files *one, const struct applied_files *other);

/* Initializes `text` with the content that the file of this name should have next to the files of
 * `disk`. `common` is the cluster's text, or NULL if the cluster has no such file. */
void applied_files_merge(const struct conf_doc *disk, const char *name,
                         const ProtobufCBinaryData *common, struct buf *text);

/* Brings the files of this main file up to date, and prints their names. If the result does not
 * load, all is as before. *count is the number of changed files. Returns an exit status. */
int applied_files_write(const struct ctl *ctl, const struct applied_files *files, const char *main,
                        size_t *count);

#endif
