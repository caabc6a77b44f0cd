/* Small private files that have to survive a loss of power. Each function blocks until the file and
 * its directory are on the disk, and returns 0 or an errno. */
#ifndef BASE_DURABLE_FILE_H
#define BASE_DURABLE_FILE_H

#include <stddef.h>

/* The first one writes NAME.new, the second one renames that to NAME, and the third does both. */
int durable_file_prepare(const char *dir, const char *name, const void *bytes, size_t size);
int durable_file_commit(const char *dir, const char *name);
int durable_file_replace(const char *dir, const char *name, const void *bytes, size_t size);

int durable_file_remove(const char *dir, const char *name); /* It need not exist. */

#endif
