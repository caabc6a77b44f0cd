/* Protobuf writes fields by their numbers: the name comes first, and a check's target fifth. What
 * is before and behind the target is the same in parts that are alike. */
#include "orchestrator/machine/policy/policy_pack.h"

#include "orchestrator/base/buf.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/machine/policy/policy_fields.h"
#include "orchestrator/proto/compressed.h"
#include "orchestrator/proto/message_copy.h"

#include <stdlib.h>
#include <string.h>

enum { NUMBER = 0, SIZED = 2 }; /* types of fields */
enum {
    POLICY_MAX = 1 << 30,
    BLOCK_BITS = 8,  /* A block has 256 parts on average. */
    MODELS_MAX = 32, /* the newest that others may be like */
    SHORT_MAX = 512,
    NUMBER_MAX = 10, /* bytes of a packed number */
    NAMED_MAX = SHORT_MAX - 4 * NUMBER_MAX,
    MEMBER_MAX = 64,
};

/* ---------------------------------------------------------------- numbers */

static size_t put_number(uint8_t *to, uint64_t number)
{
    size_t size = 0;
    for (; number >= 0x80; number >>= 7)
        to[size++] = (uint8_t)(number | 0x80);
    to[size++] = (uint8_t)number;
    return size;
}

static size_t put_field(uint8_t *to, uint32_t number, uint32_t type, uint64_t value)
{
    size_t size = put_number(to, (uint64_t)number << 3 | type);
    return size + put_number(to + size, value);
}

void field_append_changed(struct buf *out, const struct field *message, uint32_t first,
                          const uint32_t *values, uint32_t count)
{
    struct field_walk walk = field_walk(&message->data);
    struct field field;
    const uint8_t *start = walk.at, *gap = start, *behind = start;
    while (field_next(&walk, &field) && field.number < first + count) {
        behind = walk.at;
        gap = field.number < first ? behind : gap;
    }
    uint8_t numbers[MEMBER_MAX] = {0}, head[2 * NUMBER_MAX] = {0};
    size_t size = 0, before = (size_t)(gap - start), after = (size_t)(walk.end - behind);
    PRE(count <= MEMBER_MAX / (2 * NUMBER_MAX));
    for (uint32_t i = 0; i < count; i++)
        size += values[i] == 0 ? 0 : put_field(numbers + size, first + i, NUMBER, values[i]);
    buf_append(out, head, put_field(head, message->number, SIZED, before + size + after));
    buf_append(out, start, before);
    buf_append(out, numbers, size);
    buf_append(out, behind, after);
}

/* ---------------------------------------------------------------- parts that are alike */

struct split { /* of a part that says all of itself: its fields, but for the target */
    ProtobufCBinaryData name, ahead, behind;
};

static ProtobufCBinaryData between(const uint8_t *start, const uint8_t *end)
{
    return (ProtobufCBinaryData){.data = (uint8_t *)(uintptr_t)start, .len = (size_t)(end - start)};
}

static struct split split(const ProtobufCBinaryData *whole, bool has_target)
{
    struct field_walk walk = field_walk(whole);
    struct field field;
    if (!field_next(&walk, &field) || field.number != PART_NAME)
        return (struct split){.behind = *whole};
    const uint8_t *start = walk.at, *target = start, *behind = start;
    while (has_target && field_next(&walk, &field) && field.number <= CHECK_TARGET) {
        behind = walk.at;
        target = field.number == CHECK_TARGET ? field.start : behind;
    }
    return (struct split){between(whole->data, start), between(start, target),
                          between(behind, walk.end)};
}

/* ---------------------------------------------------------------- packing */

struct model { /* a part that others may be like, by places in the bytes */
    size_t start, whole, size;
    struct split own; /* its lengths count alone: the bytes may move */
};

struct packer {
    struct buf out;
    size_t written_out; /* bytes, if each said all of itself */
    struct model models[MODELS_MAX];
    size_t model_count;
    /* The newest part, which most are copies of: */
    union {
        ProtobufCMessage base;
        Ephor__Service service;
        Ephor__Check check;
    } last;
    struct model last_model; /* what it is like, or itself; size 0: nothing may be */
    size_t last_rest;        /* bytes of it without its name and target */
};

static const uint8_t *at(const struct packer *p, size_t place)
{
    return (const uint8_t *)p->out.data + place;
}

static bool is_like(const struct packer *p, const struct model *model, const struct split *wanted)
{
    const uint8_t *ahead = at(p, model->whole + model->own.name.len);
    const uint8_t *behind = at(p, model->whole + model->size - model->own.behind.len);
    return model->own.ahead.len == wanted->ahead.len &&
           model->own.behind.len == wanted->behind.len &&
           memcmp(ahead, wanted->ahead.data, wanted->ahead.len) == 0 &&
           memcmp(behind, wanted->behind.data, wanted->behind.len) == 0;
}

static const struct model *find_model(const struct packer *p, const struct split *wanted)
{
    size_t count = p->model_count < MODELS_MAX ? p->model_count : MODELS_MAX;
    for (size_t i = 1; i <= count; i++) {
        const struct model *model = &p->models[(p->model_count - i) % MODELS_MAX];
        if (is_like(p, model, wanted))
            return model;
    }
    return NULL;
}

/* In place of what was written as a whole and is not committed yet. */
static void pack_short(struct packer *p, uint32_t number, const ProtobufCBinaryData *name,
                       uint32_t target, const struct model *model)
{
    uint8_t said[SHORT_MAX];
    size_t size = name->len;
    memcpy(said, name->data, size);
    if (target != 0)
        size += put_field(said + size, CHECK_TARGET, NUMBER, target);
    size += put_field(said + size, PART_LIKE, NUMBER, p->out.size - model->start);
    uint8_t *to = (uint8_t *)buf_reserve(&p->out, size + 2 * NUMBER_MAX);
    PRE(to != NULL);
    size_t head = put_field(to, number, SIZED, size);
    memcpy(to + head, said, size);
    buf_commit(&p->out, head + size);
}

static size_t number_size(uint64_t number)
{
    uint8_t bytes[NUMBER_MAX];
    return put_number(bytes, number);
}

/* Of the name and the target, as a part that says all of itself has them. */
static size_t own_size(size_t name_size, uint32_t target)
{
    return 1 + number_size(name_size) + name_size + (target == 0 ? 0 : 1 + number_size(target));
}

/* Does it have the very same texts and lists as the one before? Then there is no need to look at
 * them. */
static bool is_copy(struct packer *p, const ProtobufCMessage *message)
{
    ProtobufCMessage *last = &p->last.base;
    if (p->last_model.size == 0 || last->descriptor != message->descriptor)
        return false;
    *part_name(last) = *part_name((ProtobufCMessage *)(uintptr_t)message);
    if (last->descriptor == &ephor__check__descriptor)
        p->last.check.target = ((const Ephor__Check *)message)->target;
    return memcmp(last, message, last->descriptor->sizeof_message) == 0;
}

static void note_last(struct packer *p, const ProtobufCMessage *message, const struct model *model,
                      size_t rest)
{
    memcpy(&p->last, message, message->descriptor->sizeof_message);
    p->last_model = *model;
    p->last_rest = rest;
}

static bool pack_copy(struct packer *p, uint32_t number, const ProtobufCMessage *message,
                      uint32_t target)
{
    uint8_t bytes[SHORT_MAX];
    const char *text = *part_name((ProtobufCMessage *)(uintptr_t)message);
    size_t name_size = strlen(text);
    if (name_size == 0 || own_size(name_size, 0) > NAMED_MAX || !is_copy(p, message))
        return false;
    size_t size = put_field(bytes, PART_NAME, SIZED, name_size);
    memcpy(bytes + size, text, name_size);
    const ProtobufCBinaryData name = between(bytes, bytes + size + name_size);
    size = p->last_rest + own_size(name_size, target);
    p->written_out += 1 + number_size(size) + size;
    pack_short(p, number, &name, target, &p->last_model);
    return true;
}

bool policy_begins_block(const char *name)
{
    uint32_t hash = 0;
    for (; *name != '\0'; name++)
        hash = ((hash ^ hash >> 15) + (unsigned char)*name) * 0x9e3779b1U;
    return hash >> (32 - BLOCK_BITS) == 0;
}

static void pack_part(struct packer *p, uint32_t number, const void *message, uint32_t target)
{
    bool has_target = number == POLICY_CHECKS;
    if (policy_begins_block(*part_name((ProtobufCMessage *)(uintptr_t)message)))
        p->model_count = p->last_model.size = 0;
    if (pack_copy(p, number, message, target))
        return;
    size_t size = protobuf_c_message_get_packed_size(message);
    uint8_t *to = (uint8_t *)buf_reserve(&p->out, size + 2 * NUMBER_MAX);
    PRE(to != NULL);
    size_t head = put_field(to, number, SIZED, size);
    p->written_out += head + size;
    protobuf_c_message_pack(message, to + head);
    const ProtobufCBinaryData whole = between(to + head, to + head + size);
    struct split own = split(&whole, has_target);
    bool may_be_short = own.name.len > 0 && own.name.len <= NAMED_MAX;
    const struct model *model = may_be_short ? find_model(p, &own) : NULL;
    size_t rest = own.ahead.len + own.behind.len;
    if (model != NULL) {
        note_last(p, message, model, rest);
        pack_short(p, number, &own.name, target, model);
        return;
    }
    struct model *fresh = &p->models[p->model_count++ % MODELS_MAX];
    *fresh =
        (struct model){.start = p->out.size, .whole = p->out.size + head, .size = size, .own = own};
    note_last(p, message, fresh, rest);
    buf_commit(&p->out, head + size);
}

static void pack_parts(struct packer *p, const Ephor__Policy *policy)
{
    for (size_t i = 0; i < policy->n_services; i++)
        pack_part(p, POLICY_SERVICES, policy->services[i], 0);
    for (size_t i = 0; i < policy->n_members; i++) {
        uint8_t *to = (uint8_t *)buf_reserve(&p->out, MEMBER_MAX);
        PRE(to != NULL);
        size_t size = ephor__member__get_packed_size(policy->members[i]);
        size_t head = put_field(to, POLICY_MEMBERS, SIZED, size);
        p->written_out += head + size;
        ephor__member__pack(policy->members[i], to + head);
        buf_commit(&p->out, head + size);
    }
    p->model_count = 0; /* a service is no model of a check */
    for (size_t i = 0; i < policy->n_checks; i++)
        pack_part(p, POLICY_CHECKS, policy->checks[i], policy->checks[i]->target);
}

ProtobufCBinaryData policy_pack(const Ephor__Policy *policy)
{
    size_t written_out;
    return policy_pack_sized(policy, &written_out);
}

ProtobufCBinaryData policy_pack_sized(const Ephor__Policy *policy, size_t *written_out)
{
    Ephor__Policy few = *policy;
    struct packer p = {.model_count = 0};
    struct field field;
    few.n_services = few.n_members = few.n_checks = 0;
    ProtobufCBinaryData bytes = message_to_bytes(&few);
    buf_init(&p.out, POLICY_MAX);
    struct field_walk walk = field_walk(&bytes);
    const uint8_t *between_them = walk.end;
    while (field_next(&walk, &field) && between_them == walk.end)
        if (field.number > POLICY_CHECKS)
            between_them = field.start;
    buf_append(&p.out, bytes.data, (size_t)(between_them - bytes.data));
    pack_parts(&p, policy);
    buf_append(&p.out, between_them, (size_t)(walk.end - between_them));
    free(bytes.data);
    PRE(!p.out.failed);
    *written_out = p.written_out + bytes.len;
    return (ProtobufCBinaryData){.data = (uint8_t *)p.out.data, .len = p.out.size};
}

/* ---------------------------------------------------------------- written out */

static void write_part(const struct policy_part *part, uint32_t number, policy_piece_fn *take,
                       void *data)
{
    struct split like = split(&part->whole, number == POLICY_CHECKS);
    uint8_t head[2 * NUMBER_MAX], name[2 * NUMBER_MAX], target[2 * NUMBER_MAX];
    size_t name_size = put_field(name, PART_NAME, SIZED, part->name.len);
    size_t target_size =
        part->target == 0 ? 0 : put_field(target, CHECK_TARGET, NUMBER, part->target);
    size_t size = name_size + part->name.len + like.ahead.len + target_size + like.behind.len;
    take(data, head, put_field(head, number, SIZED, size));
    take(data, name, name_size);
    take(data, part->name.data, part->name.len);
    take(data, like.ahead.data, like.ahead.len);
    take(data, target, target_size);
    take(data, like.behind.data, like.behind.len);
}

void policy_write_out(const ProtobufCBinaryData *policy, policy_piece_fn *take, void *data)
{
    struct part_walk services = part_walk(policy, POLICY_SERVICES);
    struct part_walk checks = part_walk(policy, POLICY_CHECKS);
    struct field_walk walk = field_walk(policy);
    struct field field;
    const uint8_t *start = policy->data; /* of what is taken as it is */
    while (field_next(&walk, &field)) {
        struct policy_part part = {.is_short = false};
        if (field.number == POLICY_SERVICES || field.number == POLICY_CHECKS)
            part_next(field.number == POLICY_CHECKS ? &checks : &services, &part);
        if (!part.is_short)
            continue;
        take(data, start, (size_t)(field.start - start));
        write_part(&part, field.number, take, data);
        start = walk.at;
    }
    take(data, start, (size_t)(walk.end - start));
}

static void append(void *out, const void *bytes, size_t size)
{
    buf_append(out, bytes, size);
}

ProtobufCBinaryData policy_export(const ProtobufCBinaryData *policy)
{
    struct buf out;
    buf_init(&out, POLICY_PLAIN_MAX);
    policy_write_out(policy, append, &out);
    if (out.failed) {
        buf_close(&out);
        buf_init(&out, POLICY_MAX);
        compressed_append(&out, policy, NULL);
    }
    return bytes_of_buf(&out);
}
