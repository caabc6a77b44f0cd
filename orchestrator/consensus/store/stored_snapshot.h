/* A snapshot as it stands in the file and goes to other controllers: what the state machine gave,
 * with the membership, as one block of bytes. */
#ifndef CONSENSUS_STORE_STORED_SNAPSHOT_H
#define CONSENSUS_STORE_STORED_SNAPSHOT_H

#include "orchestrator/base/err.h"
#include "orchestrator/proto/ephor.pb-c.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Heap; the caller frees it. NULL: out of memory. */
void *stored_snapshot_pack(const Ephor__Membership *m, uint64_t membership_index, const void *state,
                           size_t size, size_t *packed_size);

/* The same with its state packed, which takes a quarter: for whoever knows rules 13. Takes a while.
 * Heap; NULL: it does not get smaller, or out of memory. */
void *stored_snapshot_shrink(const void *bytes, size_t size, size_t *shrunk_size);

struct stored_snapshot {
    Ephor__Membership *members; /* NULL: of the first format, state only */
    const void *state;          /* see stored_snapshot_unpack */
    size_t size;
    uint64_t membership_index;
    bool is_packed;
    void *unpacked; /* its own */
};

/* Borrows bytes: the state, which may be large, stays where it is. ERR_CORRUPT; ERR_NOMEM is told
 * as that, too. */
int stored_snapshot_open(struct stored_snapshot *stored, const void *bytes, size_t size,
                         struct errbuf *e);

/* From now on `state` is what the state machine gave. ERR_CORRUPT, as above. */
int stored_snapshot_unpack(struct stored_snapshot *stored, struct errbuf *e);
void stored_snapshot_close(struct stored_snapshot *stored);

#endif
