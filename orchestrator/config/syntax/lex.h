/* Mistakes of writing, in a text that conf_parse() cannot read, or would rather not. */
#ifndef CONFIG_SYNTAX_LEX_H
#define CONFIG_SYNTAX_LEX_H

#include "orchestrator/config/syntax/issues.h"

enum { CONF_DEPTH_MAX = 31 /* brackets in each other; the settings need 5 */ };

/* True if it finds none. *long_string_line: the first string that goes over
 * several lines (perhaps its closing quote is missing), 0 = none. */
bool conf_lex(struct conf_issues *issues, const struct conf_file *file, const char *text,
              size_t size, uint32_t *long_string_line);

#endif
