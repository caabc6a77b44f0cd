/* Puts the text of this controller's files into the log, if they contain the active policy. Texts
 * that differ only in comments have the same policy, so the log's text is replaced only by one that
 * someone has edited: a reload of a forgotten file changes nothing. */
#ifndef QUORUM_POLICY_FILE_SHARING_H
#define QUORUM_POLICY_FILE_SHARING_H

#include "orchestrator/proto/ephor.pb-c.h"

#include <stdbool.h>

struct quorum;

struct file_sharing {
    Ephor__StoredFiles *own; /* NULL: The supervisor has offered none. */
    bool is_edited, is_proposed;
};

void file_sharing_on_offer(struct quorum *q, const Ephor__PolicyOffer *offer);
void file_sharing_work(struct quorum *q); /* Call it after each entry. */
void file_sharing_close(struct file_sharing *sharing);

#endif
