/* What the first line of a program says about why the kernel cannot execute it. */
#ifndef SYS_PROCESS_SCRIPT_HEAD_H
#define SYS_PROCESS_SCRIPT_HEAD_H

#include "orchestrator/base/err.h"

#include <stdbool.h>

/* Is this a text without "#!"? Shells and Nagios run such a file with /bin/sh. */
bool script_head_is_missing(const char *path);

/* Describes why the program did not start. "No such file" is often about its interpreter. */
const char *script_head_explain(const char *path, int errno_value, char text[ERR_TEXT_SIZE]);

#endif
