/* Parts of a packed policy. Of a large one most is needed once, when it is taken up, and hardly
 * ever again: it stays packed, and single parts are looked at where they stand. */
#ifndef MACHINE_POLICY_POLICY_FIELDS_H
#define MACHINE_POLICY_POLICY_FIELDS_H

#include "orchestrator/base/arena.h"
#include "orchestrator/proto/ephor.pb-c.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Numbers of fields, in the order in which they are packed. */
enum {
    POLICY_NODES = 3,
    POLICY_SERVICES = 4,
    POLICY_MEMBERS = 5,
    POLICY_CHECKS = 6,
    POLICY_VIPS = 7,
    POLICY_SOURCE = 2000
};
enum { PART_NAME = 1, PART_LIKE = 100 }; /* of services and checks; a check's is its identity */
enum { MEMBER_SERVICE = 1, MEMBER_NODE = 2, CHECK_KIND = 3, CHECK_SCOPE = 4, CHECK_TARGET = 5 };
enum {
    SERVICE_RESTART = 3,
    SERVICE_START = 4,
    SERVICE_STOP = 5,
    SERVICE_PROMOTE = 24,
    SERVICE_DEMOTE = 25,
    SERVICE_BEFORE = 26,
    SERVICE_AFTER = 27,
    SERVICE_AVAILABILITY_TARGET = 110
};
enum { ACTION_ARGV = 1, NODE_ADDRESS = 2, NODE_RETIRED = 201 };

/* A walk over the fields of any message. */
struct field_walk {
    const uint8_t *at, *end;
    bool is_broken; /* it ended at what is no field */
};

struct field {
    uint32_t number;
    const uint8_t *start; /* of the whole field */
    size_t size;
    bool is_sized;            /* a text or a message */
    ProtobufCBinaryData data; /* of that */
    uint64_t value;           /* of a number */
};

struct field_walk field_walk(const ProtobufCBinaryData *message);
bool field_next(struct field_walk *walk, struct field *field);

/* The next one with this number. */
bool field_find(struct field_walk *walk, uint32_t number, struct field *field);

/* How many there are. */
size_t field_count(const ProtobufCBinaryData *message, uint32_t number);

/* The number in it; of several, the last one counts. 0: there is none. */
uint64_t field_value(const ProtobufCBinaryData *message, uint32_t number);

/* The bytes of a policy are its expansion, its source and its retired nodes, in this order. */
struct policy_sections {
    ProtobufCBinaryData expansion; /* This is all that versions with rules below 16 know. */
    ProtobufCBinaryData source;    /* the content of that field */
    ProtobufCBinaryData proposed;  /* expansion and source together */
};
struct policy_sections policy_sections(const ProtobufCBinaryData *policy);

/* A service or a check where it stands. Borrowed, and texts are not terminated. */
struct policy_part {
    ProtobufCBinaryData name;  /* of a check: its identity */
    uint32_t target;           /* of a check */
    Ephor__CheckKind kind;     /* likewise */
    ProtobufCBinaryData whole; /* who says all other fields: this one, or the one that it is like */
    bool is_short;             /* it is like another one */
};

struct part_walk { /* over the services, or the checks */
    ProtobufCBinaryData policy;
    struct field_walk fields;
    uint32_t number;
    const uint8_t *like; /* the newest that others were like, and what it says */
    struct policy_part model;
};

struct part_walk part_walk(const ProtobufCBinaryData *policy, uint32_t number);

/* False: there are no more, or fields.is_broken. */
bool part_next(struct part_walk *walk, struct policy_part *part);

/* Where an unpacked one has its name, or identity. */
char **part_name(ProtobufCMessage *message);

/* All of it under its own name, made by that allocator. NULL: out of memory. */
void *part_unpack(const struct policy_part *part, const ProtobufCMessageDescriptor *type,
                  ProtobufCAllocator *allocator);
Ephor__Check *part_take_check(const struct policy_part *part); /* the same on the heap */

/* The checks of some kinds, in the order of the policy, for policy_free_checks. NULL: out of
 * memory.
 */
Ephor__Check **policy_take_checks(const ProtobufCBinaryData *policy,
                                  bool (*is_wanted)(Ephor__CheckKind kind), size_t *count);
void policy_free_checks(Ephor__Check **checks, size_t count); /* NULL is fine */

/* Returns for each of `count` checks the time within which it confirms a failure, or INT64_MAX if
 * it is passive or has hours. The caller frees the array. NULL: out of memory. */
int64_t *policy_detection_times_ms(const ProtobufCBinaryData *policy, size_t count);

/* The policy without what there is most of: services, members and checks. NULL: it cannot be read.
 */
struct policy_counts {
    size_t services, members, checks;
    ProtobufCBinaryData many; /* from the first of these to the last */
    ProtobufCBinaryData source;
};
Ephor__Policy *policy_unpack_few(const ProtobufCBinaryData *policy, struct policy_counts *counts);

/* All of it, in an arena that frees it; without one, for ephor__policy__free_unpacked. NULL: it
 * cannot be read, or out of memory. */
Ephor__Policy *policy_unpack(const ProtobufCBinaryData *policy, struct arena *arena);

/* Where services stand in the policy, that is the first of each few; malloc'ed. NULL: out of
 * memory. */
uint32_t *policy_service_places(const ProtobufCBinaryData *policy);

/* The service of that number, for the caller to free. NULL: out of memory, or there is none. */
Ephor__Service *policy_service_at(const ProtobufCBinaryData *policy, const uint32_t *places,
                                  size_t number);

#endif
