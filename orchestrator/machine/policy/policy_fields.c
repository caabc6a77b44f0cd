/* Parts of a packed policy: fields are walked over as protobuf writes them. */
#include "orchestrator/machine/policy/policy_fields.h"

#include "orchestrator/base/buf.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/proto/message_copy.h"

#include <stdlib.h>
#include <string.h>

enum { WIRE_VARINT = 0, WIRE_64 = 1, WIRE_SIZED = 2, WIRE_32 = 5 };
enum { VALUE_BITS = 64, TAG_BITS = 35 }; /* that groups of 7 may have: what is longer is no field */

/* ---------------------------------------------------------------- fields */

struct field_walk field_walk(const ProtobufCBinaryData *message)
{
    const uint8_t *end = message->len == 0 ? message->data : message->data + message->len;
    return (struct field_walk){.at = message->data, .end = end}; /* an empty one is nowhere */
}

static inline bool read_varint(struct field_walk *walk, int bits, uint64_t *number)
{
    if (walk->at < walk->end && *walk->at < 0x80) { /* most are small */
        *number = *walk->at++;
        return true;
    }
    *number = 0;
    for (int shift = 0; walk->at < walk->end && shift < bits; shift += 7) {
        uint8_t byte = *walk->at++;
        *number |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80)
            return true;
    }
    return false;
}

static bool read_field(struct field_walk *walk, struct field *field)
{
    uint64_t tag, size = 0;
    field->start = walk->at;
    if (!read_varint(walk, TAG_BITS, &tag))
        return false;
    field->number = (uint32_t)(tag >> 3);
    field->value = 0;
    uint32_t type = tag & 7;
    field->is_sized = type == WIRE_SIZED;
    if (type == WIRE_VARINT ? !read_varint(walk, VALUE_BITS, &field->value)
                            : type == WIRE_SIZED && !read_varint(walk, TAG_BITS, &size))
        return false;
    if (type == WIRE_64 || type == WIRE_32)
        size = type == WIRE_64 ? 8 : 4;
    else if (type != WIRE_VARINT && type != WIRE_SIZED)
        return false;
    if (size > (uint64_t)(walk->end - walk->at))
        return false;
    field->data =
        (ProtobufCBinaryData){.data = (uint8_t *)(uintptr_t)walk->at, .len = (size_t)size};
    walk->at += size;
    field->size = (size_t)(walk->at - field->start);
    return true;
}

/* Nearly all fields of a large policy have one byte for their number and one for their size. */
static inline bool is_short_field(const uint8_t *at, const uint8_t *end)
{
    return end - at >= 2 && (at[0] & 0x87) == WIRE_SIZED && at[1] < 0x80 && at[1] <= end - at - 2;
}

bool field_next(struct field_walk *walk, struct field *field)
{
    const uint8_t *at = walk->at;
    if (at == walk->end || walk->is_broken)
        return false;
    if (is_short_field(at, walk->end)) {
        size_t size = at[1];
        *field = (struct field){.number = at[0] >> 3,
                                .start = at,
                                .size = 2 + size,
                                .is_sized = true,
                                .data = {.data = (uint8_t *)(uintptr_t)at + 2, .len = size}};
        walk->at = at + 2 + size;
        return true;
    }
    walk->is_broken = !read_field(walk, field);
    return !walk->is_broken;
}

static void skip_short_fields(struct field_walk *walk, uint32_t wanted)
{
    const uint8_t *at = walk->at;
    while (is_short_field(at, walk->end) && at[0] >> 3 != wanted)
        at += 2 + at[1];
    walk->at = at;
}

bool field_find(struct field_walk *walk, uint32_t number, struct field *field)
{
    for (skip_short_fields(walk, number); field_next(walk, field); skip_short_fields(walk, number))
        if (field->number == number)
            return true;
    return false;
}

size_t field_count(const ProtobufCBinaryData *message, uint32_t number)
{
    struct field_walk walk = field_walk(message);
    struct field field;
    size_t count = 0;
    while (field_find(&walk, number, &field))
        count++;
    return count;
}

uint64_t field_value(const ProtobufCBinaryData *message, uint32_t number)
{
    struct field_walk walk = field_walk(message);
    struct field field;
    uint64_t value = 0;
    while (field_find(&walk, number, &field))
        value = field.value;
    return value;
}

/* ---------------------------------------------------------------- services and checks */

/* One that says all of itself. What is there twice counts as it is said last. */
static bool read_whole(const ProtobufCBinaryData *bytes, struct policy_part *part)
{
    struct field_walk walk = field_walk(bytes);
    struct field field;
    *part = (struct policy_part){.whole = *bytes};
    while (field_next(&walk, &field)) {
        if (field.number == PART_NAME)
            part->name = field.data;
        else if (field.number == CHECK_KIND)
            part->kind = (Ephor__CheckKind)field.value;
        else if (field.number == CHECK_TARGET)
            part->target = (uint32_t)field.value;
        else if (field.number == PART_LIKE)
            return false;
    }
    return !walk.is_broken;
}

/* What a short one says, and how far before it the one stands that it is like. 0: it is not short.
 */
static uint64_t read_short(const ProtobufCBinaryData *bytes, struct policy_part *part)
{
    struct field_walk walk = field_walk(bytes);
    struct field field;
    *part = (struct policy_part){.target = 0};
    if (!field_next(&walk, &field) || field.number != PART_NAME || !field.is_sized)
        return 0;
    part->name = field.data;
    if (field_next(&walk, &field) && field.number == CHECK_TARGET && !field.is_sized) {
        part->target = (uint32_t)field.value;
        field_next(&walk, &field);
    }
    return field.number == PART_LIKE && walk.at == walk.end && !walk.is_broken ? field.value : 0;
}

static bool read_model(const struct part_walk *walk, const uint8_t *start, const uint8_t *end,
                       struct policy_part *model)
{
    struct field_walk fields = {.at = start, .end = end};
    struct field field;
    return field_next(&fields, &field) && field.number == walk->number && field.is_sized &&
           read_whole(&field.data, model);
}

struct part_walk part_walk(const ProtobufCBinaryData *policy, uint32_t number)
{
    return (struct part_walk){.policy = *policy, .fields = field_walk(policy), .number = number};
}

bool part_next(struct part_walk *walk, struct policy_part *part)
{
    struct field field;
    if (!field_find(&walk->fields, walk->number, &field))
        return false;
    uint64_t back = read_short(&field.data, part);
    if (back == 0) {
        walk->fields.is_broken = !field.is_sized || !read_whole(&field.data, part);
        return !walk->fields.is_broken;
    }
    if (back > (uint64_t)(field.start - walk->policy.data)) {
        walk->fields.is_broken = true;
        return false;
    }
    const uint8_t *like = field.start - back;
    if (like != walk->like) {
        walk->like = like;
        walk->fields.is_broken = !read_model(walk, like, field.start, &walk->model);
    }
    part->is_short = true;
    part->kind = walk->model.kind;
    part->whole = walk->model.whole;
    return !walk->fields.is_broken;
}

char **part_name(ProtobufCMessage *message)
{
    return message->descriptor == &ephor__service__descriptor ? &((Ephor__Service *)message)->name
                                                              : &((Ephor__Check *)message)->id;
}

/* Give a message made of part->whole what the part says itself. */
static bool become_part(ProtobufCMessage *message, const struct policy_part *part,
                        ProtobufCAllocator *allocator)
{
    char *name = allocator->alloc(allocator->allocator_data, part->name.len + 1);
    if (name == NULL)
        return false;
    memcpy(name, part->name.data, part->name.len);
    name[part->name.len] = '\0';
    *part_name(message) = name;
    if (message->descriptor == &ephor__check__descriptor)
        ((Ephor__Check *)message)->target = part->target;
    return true;
}

void *part_unpack(const struct policy_part *part, const ProtobufCMessageDescriptor *type,
                  ProtobufCAllocator *allocator)
{
    ProtobufCMessage *message =
        protobuf_c_message_unpack(type, allocator, part->whole.len, part->whole.data);
    if (message == NULL || !part->is_short)
        return message;
    char *name = *part_name(message);
    if (!become_part(message, part, allocator)) {
        protobuf_c_message_free_unpacked(message, allocator);
        return NULL;
    }
    if (name != protobuf_c_empty_string)
        allocator->free(allocator->allocator_data, name);
    return message;
}

static void *allocate(void *arena, size_t size)
{
    return arena == NULL ? malloc(size) : arena_take(arena, size);
}

static void leave(void *arena, void *memory)
{
    if (arena == NULL)
        free(memory);
}

static ProtobufCAllocator allocator_of(struct arena *arena)
{
    return (ProtobufCAllocator){.alloc = allocate, .free = leave, .allocator_data = arena};
}

/* ---------------------------------------------------------------- checks */

Ephor__Check *part_take_check(const struct policy_part *part)
{
    ProtobufCAllocator heap = allocator_of(NULL);
    return part_unpack(part, &ephor__check__descriptor, &heap);
}

Ephor__Check **policy_take_checks(const ProtobufCBinaryData *policy,
                                  bool (*is_wanted)(Ephor__CheckKind kind), size_t *count)
{
    struct part_walk walk = part_walk(policy, POLICY_CHECKS);
    struct policy_part part;
    size_t room = 0;
    while (part_next(&walk, &part))
        room += is_wanted(part.kind);
    Ephor__Check **checks = calloc(room + 1, sizeof(*checks));
    *count = 0;
    if (checks == NULL)
        return NULL;
    walk = part_walk(policy, POLICY_CHECKS);
    while (*count < room && part_next(&walk, &part)) {
        if (!is_wanted(part.kind))
            continue;
        checks[*count] = part_take_check(&part);
        if (checks[*count] == NULL) {
            policy_free_checks(checks, *count);
            *count = 0;
            return NULL;
        }
        (*count)++;
    }
    return checks;
}

void policy_free_checks(Ephor__Check **checks, size_t count)
{
    for (size_t i = 0; i < count; i++)
        ephor__check__free_unpacked(checks[i], NULL);
    free(checks);
}

/* ---------------------------------------------------------------- policies */

struct policy_sections policy_sections(const ProtobufCBinaryData *policy)
{
    struct policy_sections sections = {.expansion = *policy, .proposed = *policy};
    struct field_walk walk = field_walk(policy);
    struct field field;
    for (; field_next(&walk, &field); skip_short_fields(&walk, POLICY_NODES)) {
        bool is_source = field.number == POLICY_SOURCE;
        if (!is_source &&
            (field.number != POLICY_NODES || field_value(&field.data, NODE_RETIRED) == 0))
            continue;
        sections.expansion.len = sections.proposed.len = (size_t)(field.start - policy->data);
        if (is_source) {
            sections.source = field.data;
            sections.proposed.len += field.size;
        }
        break;
    }
    return sections;
}

static bool is_large(uint32_t number)
{
    return number == POLICY_SERVICES || number == POLICY_MEMBERS || number == POLICY_CHECKS ||
           number == POLICY_SOURCE;
}

/* What stands between two of the many goes in one piece: there are two of these, as a rule. */
static Ephor__Policy *unpack_few(const ProtobufCBinaryData *policy, struct policy_counts *counts,
                                 ProtobufCAllocator *allocator)
{
    struct field_walk walk = field_walk(policy);
    struct field field;
    struct buf few;
    const uint8_t *start = walk.at; /* of what was not taken yet */
    *counts = (struct policy_counts){.services = 0};
    buf_init(&few, policy->len + 1);
    while (field_next(&walk, &field)) {
        if (!is_large(field.number))
            continue;
        if (field.start != start)
            buf_append(&few, start, (size_t)(field.start - start));
        start = walk.at;
        walk.is_broken = !field.is_sized;
        counts->services += field.number == POLICY_SERVICES;
        counts->members += field.number == POLICY_MEMBERS;
        counts->checks += field.number == POLICY_CHECKS;
        if (field.number == POLICY_SOURCE) {
            counts->source = field.data;
            continue;
        }
        counts->many.data =
            counts->many.len == 0 ? (uint8_t *)(uintptr_t)field.start : counts->many.data;
        counts->many.len = (size_t)(walk.at - counts->many.data);
    }
    buf_append(&few, start, (size_t)(walk.end - start));
    PRE(!few.failed);
    Ephor__Policy *unpacked =
        walk.is_broken ? NULL
                       : ephor__policy__unpack(allocator, few.size, (const uint8_t *)few.data);
    buf_close(&few);
    return unpacked;
}

Ephor__Policy *policy_unpack_few(const ProtobufCBinaryData *policy, struct policy_counts *counts)
{
    return unpack_few(policy, counts, &message_allocator);
}

/* All services, or checks. Those in an arena that are like the one before share what that has. */
static bool unpack_parts(const ProtobufCBinaryData *policy, uint32_t number,
                         const ProtobufCMessageDescriptor *type, struct arena *arena,
                         ProtobufCMessage **list, size_t *count)
{
    ProtobufCAllocator allocator = allocator_of(arena);
    struct part_walk walk = part_walk(policy, number);
    struct policy_part part;
    const uint8_t *whole = NULL;
    for (; part_next(&walk, &part); (*count)++) {
        ProtobufCMessage *message = NULL;
        bool is_alike = arena != NULL && part.whole.data == whole;
        if (is_alike)
            message = arena_take(arena, type->sizeof_message);
        if (is_alike && message != NULL) {
            memcpy(message, list[*count - 1], type->sizeof_message);
            message = become_part(message, &part, &allocator) ? message : NULL;
        } else if (!is_alike) {
            message = part_unpack(&part, type, &allocator);
        }
        if (message == NULL)
            return false;
        list[*count] = message;
        whole = part.whole.data;
    }
    return !walk.fields.is_broken;
}

static bool unpack_members(const ProtobufCBinaryData *policy, struct arena *arena,
                           Ephor__Policy *to)
{
    ProtobufCAllocator allocator = allocator_of(arena);
    struct field_walk walk = field_walk(policy);
    struct field field;
    for (; field_find(&walk, POLICY_MEMBERS, &field); to->n_members++) {
        to->members[to->n_members] =
            ephor__member__unpack(&allocator, field.data.len, field.data.data);
        if (to->members[to->n_members] == NULL)
            return false;
    }
    return !walk.is_broken;
}

Ephor__Policy *policy_unpack(const ProtobufCBinaryData *policy, struct arena *arena)
{
    ProtobufCAllocator allocator = allocator_of(arena);
    struct policy_counts counts;
    Ephor__Policy *to = unpack_few(policy, &counts, &allocator);
    if (to == NULL)
        return NULL;
    to->source.data = counts.source.len == 0 ? NULL : allocate(arena, counts.source.len);
    PRE(to->source.data != NULL || counts.source.len == 0);
    to->source.len = counts.source.len;
    if (to->source.data != NULL)
        memcpy(to->source.data, counts.source.data, counts.source.len);
    to->services = allocate(arena, (counts.services + 1) * sizeof(void *));
    to->members = allocate(arena, (counts.members + 1) * sizeof(void *));
    to->checks = allocate(arena, (counts.checks + 1) * sizeof(void *));
    if (to->services != NULL && to->members != NULL && to->checks != NULL &&
        unpack_parts(policy, POLICY_SERVICES, &ephor__service__descriptor, arena,
                     (ProtobufCMessage **)to->services, &to->n_services) &&
        unpack_members(policy, arena, to) &&
        unpack_parts(policy, POLICY_CHECKS, &ephor__check__descriptor, arena,
                     (ProtobufCMessage **)to->checks, &to->n_checks))
        return to;
    ephor__policy__free_unpacked(to, &allocator);
    return NULL;
}

static int64_t detection_ms(const struct policy_part *check)
{
    enum { INTERVAL = 6, TIMEOUT = 7, RETRY = 8, FALL = 9, HOURS = 33 };
    const ProtobufCBinaryData *fields = &check->whole;
    if (check->kind == EPHOR__CHECK_KIND__PASSIVE || field_count(fields, HOURS) > 0)
        return INT64_MAX;
    int64_t interval_ms = (uint32_t)field_value(fields, INTERVAL);
    int64_t retry_ms = (uint32_t)field_value(fields, RETRY);
    int64_t attempt_ms =
        (uint32_t)field_value(fields, TIMEOUT) + (retry_ms > 0 ? retry_ms : interval_ms);
    return interval_ms + (uint16_t)field_value(fields, FALL) * attempt_ms;
}

int64_t *policy_detection_times_ms(const ProtobufCBinaryData *policy, size_t count)
{
    struct part_walk walk = part_walk(policy, POLICY_CHECKS);
    struct policy_part check;
    const uint8_t *previous = NULL;
    int64_t *times_ms = calloc(count + 1, sizeof(*times_ms));
    for (size_t i = 0; times_ms != NULL && i < count && part_next(&walk, &check); i++) {
        times_ms[i] =
            i > 0 && check.whole.data == previous ? times_ms[i - 1] : detection_ms(&check);
        previous = check.whole.data;
    }
    return times_ms;
}

enum { PLACES_EACH = 16 }; /* services; those between are counted from there */

uint32_t *policy_service_places(const ProtobufCBinaryData *policy)
{
    size_t count = field_count(policy, POLICY_SERVICES);
    uint32_t *places = calloc(count / PLACES_EACH + 1, sizeof(*places));
    struct field_walk walk = field_walk(policy);
    struct field field;
    for (size_t i = 0; places != NULL && field_find(&walk, POLICY_SERVICES, &field); i++)
        if (i % PLACES_EACH == 0)
            places[i / PLACES_EACH] = (uint32_t)(field.start - policy->data);
    return places;
}

Ephor__Service *policy_service_at(const ProtobufCBinaryData *policy, const uint32_t *places,
                                  size_t number)
{
    struct part_walk walk = part_walk(policy, POLICY_SERVICES);
    struct policy_part part;
    ProtobufCAllocator heap = allocator_of(NULL);
    walk.fields.at += places[number / PLACES_EACH];
    for (size_t i = 0; i <= number % PLACES_EACH; i++)
        if (!part_next(&walk, &part))
            return NULL;
    return part_unpack(&part, &ephor__service__descriptor, &heap);
}
