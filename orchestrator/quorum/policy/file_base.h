/* The base of this controller's file is the last policy that the file is known to have contained.
 * Edits began there, so the file may lack what later policies have changed.
 *
 * The base outlasts a restart in the controller's presence fact. Its field `file` is the number of
 * the file's digest or, if the file contains none of the history's policies, the complement of the
 * number of its base. The rules only ask whether that field is the active policy's number. */
#ifndef QUORUM_POLICY_FILE_BASE_H
#define QUORUM_POLICY_FILE_BASE_H

#include <stdint.h>

struct quorum;

struct file_base {     /* Both are values of that field, or 0. */
    uint64_t seen;     /* by this process */
    uint64_t recalled; /* from the last report of an earlier one */
};

/* The supervisor has read the file. */
void file_base_set_digest(struct quorum *quorum, const char *digest);

/* Call it after each entry of the log. Returns the field `file` of this controller's presence. */
uint64_t file_base_follow(struct quorum *quorum);

/* Returns the position of the base in the history, or NONE if it is unknown or too old. */
int32_t file_base_find(const struct quorum *quorum);

#endif
