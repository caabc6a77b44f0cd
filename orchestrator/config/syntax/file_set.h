/* The files of a configuration as texts. What all controllers have in common is stored in the log;
 * the groups of local settings stay where they are written. */
#ifndef CONFIG_SYNTAX_FILE_SET_H
#define CONFIG_SYNTAX_FILE_SET_H

#include "orchestrator/config/schema/doc.h"
#include "orchestrator/proto/ephor.pb-c.h"

/* This file next to the main file is read without an `include`, and is not stored in the log. */
#define CONF_LOCAL_FILE "ephor.local.conf"

/* The top-level groups that have only local settings, and a NULL. */
extern const char *const conf_local_groups[];

/* Appends these top-level groups to `taken`, with the comments directly above them, and all other
 * text to `rest`. If `taken` is put behind any `rest`, both come apart again in the same way. */
void conf_split_text(const char *text, size_t size, const char *const *groups, struct buf *rest,
                     struct buf *taken);

/* Returns the name of the file below the directory of the main file. It is NULL for other files. */
const char *conf_file_shared_name(const struct conf_doc *doc, const struct conf_file *file);

/* Returns false for a name that leaves the directory, is hidden, or is among the certificates. */
bool conf_is_shared_name(const char *name);

/* Returns a FileSet in compressed form, for the caller to free. */
ProtobufCBinaryData file_set_compress(const Ephor__FileSet *set);

/* Returns the set in the arena, or NULL if it is damaged or empty, or has a name that is not
 * allowed. Names and contents are followed by a NUL. */
Ephor__FileSet *file_set_read(struct arena *arena, const ProtobufCBinaryData *compressed);

/* Appends a copy of the content, in the arena. Begin with EPHOR__FILE_SET__INIT. */
Ephor__NamedFile *file_set_add(struct arena *arena, Ephor__FileSet *set, const char *name,
                               const struct buf *content);

/* Returns the common part of the files that were read, in the arena. */
Ephor__FileSet file_set_of(struct arena *arena, const struct conf_doc *doc);

#endif
