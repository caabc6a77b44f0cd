/* One file as a tree of values. */
#ifndef CONFIG_SYNTAX_PARSE_H
#define CONFIG_SYNTAX_PARSE_H

#include "orchestrator/config/syntax/issues.h"

/* The outermost group, or NULL after telling why not. file may be NULL for text of our own. */
struct conf_value *conf_parse(struct conf_issues *issues, const struct conf_file *file,
                              const char *text, size_t size);

#endif
