/* The secret_file of a receiver or a source has lines "name=value". Other lines are ignored. */
#ifndef BASE_SECRET_FILE_H
#define BASE_SECRET_FILE_H

#include "orchestrator/base/buf.h"

#include <stdbool.h>

/* Append the first value of that name. False: there is none. */
bool secret_file_value(const char *text, const char *name, struct buf *out);

/* Append each value of that name as a line. */
void secret_file_values(const char *text, const char *name, struct buf *out);

#endif
