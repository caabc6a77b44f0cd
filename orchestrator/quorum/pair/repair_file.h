/* The file "repairs" in the state directory. A thread writes it, because leases cannot wait for a
 * disk. */
#ifndef QUORUM_PAIR_REPAIR_FILE_H
#define QUORUM_PAIR_REPAIR_FILE_H

#include "orchestrator/proto/ephor.pb-c.h"
#include "orchestrator/sys/loop/loop.h"

struct repair_file;

typedef void repair_file_cb(void *data, bool is_stored);

struct repair_file *repair_file_new(struct loop *loop, const char *state_dir, repair_file_cb *cb,
                                    void *data);
void repair_file_free(struct repair_file *file);

/* Returns NULL if there is no usable file. The caller frees the result. */
Ephor__Repairs *repair_file_load(const struct repair_file *file);

/* The callback follows unless this returns false. There is one write at a time. */
bool repair_file_save(struct repair_file *file, const Ephor__Repairs *repairs);

#endif
