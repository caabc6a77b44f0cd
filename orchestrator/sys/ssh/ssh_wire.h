/* The data types of SSH: RFC 4251, section 5. */
#ifndef SYS_SSH_SSH_WIRE_H
#define SYS_SSH_SSH_WIRE_H

#include "orchestrator/base/buf.h"

#include <stdint.h>
#include <string.h>

struct ssh_wire { /* the bytes that have not been read yet */
    const unsigned char *at;
    size_t size;
    bool is_cut; /* A read went beyond the end. It and all later ones return no bytes. */
};

static inline struct ssh_wire ssh_wire_take(struct ssh_wire *wire, size_t size)
{
    wire->is_cut |= size > wire->size;
    struct ssh_wire part = {wire->at, wire->is_cut ? 0 : size, wire->is_cut};
    wire->at += part.size;
    wire->size -= part.size;
    return part;
}

static inline uint64_t ssh_wire_number(struct ssh_wire *wire, size_t size)
{
    struct ssh_wire part = ssh_wire_take(wire, size);
    uint64_t number = 0;
    for (size_t i = 0; i < part.size; i++)
        number = number << 8 | part.at[i];
    return number;
}

static inline struct ssh_wire ssh_wire_string(struct ssh_wire *wire)
{
    return ssh_wire_take(wire, (size_t)ssh_wire_number(wire, 4));
}

static inline bool ssh_wire_is(struct ssh_wire wire, const char *text)
{
    return wire.size == strlen(text) && memcmp(wire.at, text, wire.size) == 0;
}

static inline void ssh_wire_put_size(struct buf *out, size_t size)
{
    for (int shift = 24; shift >= 0; shift -= 8)
        buf_append(out, &(unsigned char){(unsigned char)(size >> shift)}, 1);
}

static inline void ssh_wire_put_string(struct buf *out, const void *bytes, size_t size)
{
    ssh_wire_put_size(out, size);
    buf_append(out, bytes, size);
}

#endif
