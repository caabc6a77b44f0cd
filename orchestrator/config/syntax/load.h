/* The files of one configuration, read and merged. */
#ifndef CONFIG_SYNTAX_LOAD_H
#define CONFIG_SYNTAX_LOAD_H

#include "orchestrator/config/schema/doc.h"

/* Read path and what it includes into doc, each file checked by itself. `part` may be NULL. */
void conf_load_files(struct conf_issues *issues, struct conf_doc *doc, const char *path,
                     const struct conf_part *part);

/* Reads the files of a configuration into the arena, as far as its errors allow. */
void conf_read_texts(struct arena *arena, const char *path, struct conf_doc *doc);

/* Fill doc->index and doc->fallbacks. */
void conf_doc_init(struct conf_doc *doc, struct arena *arena);

#endif
