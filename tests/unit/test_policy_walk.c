/* A packed policy read part by part is the same as one that is unpacked as a whole. */
#include "orchestrator/base/text.h"
#include "orchestrator/machine/fact_message.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/machine/policy/policy_pack.h"
#include "orchestrator/machine/policy/policy_walk.h"

#include "tests/harness/harness.h"
#include "tests/unit/big_policy.h"

enum { SERVICES = 40 };

static Ephor__Policy *policy;
static ProtobufCBinaryData bytes;
static struct errbuf e;

static void setup(void)
{
    policy = big_policy(SERVICES, false);
}

/* As older versions write it. */
static void pack_whole(void)
{
    free(bytes.data);
    bytes.len = ephor__policy__get_packed_size(policy);
    bytes.data = malloc(bytes.len + 1);
    ephor__policy__pack(policy, bytes.data);
}

static void teardown(void)
{
    ephor__policy__free_unpacked(policy, NULL);
    free(bytes.data);
    bytes.data = NULL;
}

static void replace(char **text, const char *with)
{
    free(*text);
    *text = strdup(with);
}

static bool is_same(const ProtobufCMessage *a, const ProtobufCMessage *b)
{
    uint8_t packed[2][2048];
    size_t size = protobuf_c_message_get_packed_size(a);
    ck_assert_uint_lt(size, sizeof(packed[0]));
    if (size != protobuf_c_message_get_packed_size(b))
        return false;
    protobuf_c_message_pack(a, packed[0]);
    protobuf_c_message_pack(b, packed[1]);
    return memcmp(packed[0], packed[1], size) == 0;
}

static void pack(void)
{
    free(bytes.data);
    bytes = policy_pack(policy);
}

static void check_walks_of_bytes(void)
{
    struct packed_policy packed;
    const Ephor__Service *service;
    const Ephor__Member *member;
    const Ephor__Check *check;
    size_t count = 0;
    ck_assert_int_eq(packed_policy_open(&packed, &bytes, &e), ERR_OK);
    ck_assert_uint_eq(packed.services, policy->n_services);
    ck_assert_uint_eq(packed.members, policy->n_members);
    ck_assert_uint_eq(packed.checks, policy->n_checks);
    ck_assert_uint_eq(packed.few->n_nodes, policy->n_nodes);
    struct policy_walk walk = policy_walk(&packed);
    for (; (service = policy_next_service(&walk)) != NULL; count++)
        ck_assert(is_same(&service->base, &policy->services[count]->base));
    ck_assert(policy_walk_close(&walk));
    ck_assert_uint_eq(count, policy->n_services);
    walk = policy_walk(&packed);
    for (count = 0; (member = policy_next_member(&walk)) != NULL; count++)
        ck_assert(is_same(&member->base, &policy->members[count]->base));
    ck_assert(policy_walk_close(&walk));
    ck_assert_uint_eq(count, policy->n_members);
    walk = policy_walk(&packed);
    for (count = 0; (check = policy_next_check(&walk)) != NULL; count++)
        ck_assert_msg(is_same(&check->base, &policy->checks[count]->base), "check %zu", count);
    ck_assert(policy_walk_close(&walk));
    ck_assert_uint_eq(count, policy->n_checks);
    packed_policy_close(&packed);
}

/* Whatever way it is written. */
static void check_walks(void)
{
    pack_whole();
    check_walks_of_bytes();
    pack();
    check_walks_of_bytes();
}

TEST(test_each_part_is_what_was_packed)
{
    check_walks();
}

/* What differs in one field only, in each place that the walk looks at. */
TEST(test_parts_that_are_hardly_alike)
{
    char long_name[300];
    memset(long_name, 'x', sizeof(long_name) - 1);
    long_name[sizeof(long_name) - 1] = '\0';
    for (size_t i = 0; i < policy->n_checks; i++) {
        replace(&policy->checks[i]->host, "10.0.0.1");
        replace(&policy->checks[i]->name, "tcp");
    }
    policy->checks[3]->target = 0;
    policy->checks[5]->scope = EPHOR__SCOPE__NODE;
    policy->checks[6]->scope = EPHOR__SCOPE__NODE;
    policy->checks[7]->host[0] = '2';
    replace(&policy->checks[8]->name, "https");
    policy->checks[10]->rise = 3;
    replace(&policy->checks[12]->id, "");
    replace(&policy->checks[14]->id, long_name);
    replace(&policy->checks[15]->id, "x");
    policy->services[7]->moves_max = 3;
    replace(&policy->services[9]->name, "");
    replace(&policy->services[11]->name, long_name);
    check_walks();
}

static void check_unpacked(const Ephor__Policy *unpacked)
{
    uint8_t *packed = malloc(bytes.len + 1);
    ck_assert_ptr_nonnull(unpacked);
    ck_assert_uint_eq(ephor__policy__get_packed_size(unpacked), bytes.len);
    ephor__policy__pack(unpacked, packed);
    ck_assert_mem_eq(packed, bytes.data, bytes.len);
    free(packed);
}

/* Most parts say what differs; all that is made of that is as if each had said everything. */
TEST(test_a_short_policy_is_the_same)
{
    struct arena arena = {.blocks = NULL};
    char digest[2][DIGEST_SIZE];
    policy->checks[5]->rise = 3;
    pack();
    ProtobufCBinaryData packed = bytes;
    ProtobufCBinaryData written = policy_export(&packed);
    Ephor__Policy *unpacked = policy_unpack(&packed, NULL);
    bytes.data = NULL;
    pack_whole();
    ck_assert_uint_lt(packed.len, bytes.len * 4 / 5);
    ck_assert_uint_eq(written.len, bytes.len);
    ck_assert_mem_eq(written.data, bytes.data, bytes.len);
    check_unpacked(unpacked);
    check_unpacked(policy_unpack(&packed, &arena));
    check_unpacked(policy_unpack(&bytes, &arena));
    policy_digest(&packed, digest[0]);
    policy_digest(&bytes, digest[1]);
    ck_assert_str_eq(digest[0], digest[1]);
    uint32_t *places = policy_service_places(&packed);
    for (size_t i = 0; i < SERVICES; i++) {
        Ephor__Service *service = policy_service_at(&packed, places, i);
        ck_assert(is_same(&service->base, &policy->services[i]->base));
        ephor__service__free_unpacked(service, NULL);
    }
    ephor__policy__free_unpacked(unpacked, NULL);
    arena_close(&arena);
    free(places);
    free(packed.data);
    free(written.data);
}

/* Parts in an arena share what they have in common; packing them again takes a short cut. */
TEST(test_what_shares_its_texts_is_packed_alike)
{
    struct arena arena = {.blocks = NULL};
    size_t written_out[2];
    for (size_t i = 0; i < policy->n_checks; i++) {
        replace(&policy->checks[i]->host, "10.0.0.1");
        replace(&policy->checks[i]->name, "tcp");
    }
    policy->checks[5]->rise = 3;
    policy->services[7]->moves_max = 3;
    pack();
    Ephor__Policy *shared = policy_unpack(&bytes, &arena);
    ck_assert_ptr_nonnull(shared);
    ck_assert_ptr_eq(shared->checks[2]->host, shared->checks[1]->host);
    ProtobufCBinaryData each = policy_pack_sized(policy, &written_out[0]);
    ProtobufCBinaryData again = policy_pack_sized(shared, &written_out[1]);
    ck_assert_uint_eq(again.len, each.len);
    ck_assert_mem_eq(again.data, each.data, each.len);
    pack_whole();
    ck_assert_uint_eq(written_out[0], bytes.len);
    ck_assert_uint_eq(written_out[1], bytes.len);
    arena_close(&arena);
    free(each.data);
    free(again.data);
}

/* The fact that adopts a policy is read without it: the same fact, and where the policy stands.
 * When it stands there twice, the last one counts, as for everybody. */
TEST(test_a_fact_is_read_without_its_policy)
{
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    Ephor__Fact fact = EPHOR__FACT__INIT;
    ProtobufCBinaryData said;
    pack();
    adopted.policy = bytes;
    fact.at_ms = 7;
    fact.body_case = EPHOR__FACT__BODY_POLICY;
    fact.policy = &adopted;
    size_t size = ephor__fact__get_packed_size(&fact);
    uint8_t *packed = malloc(2 * size);
    ephor__fact__pack(&fact, packed);
    memcpy(packed + size, packed, size);
    Ephor__Fact *once = fact_unpack(packed, size, &said);
    ck_assert_ptr_nonnull(once);
    ck_assert_int_eq(once->at_ms, 7);
    ck_assert_int_eq(once->body_case, EPHOR__FACT__BODY_POLICY);
    ck_assert_uint_eq(once->policy->policy.len, 0);
    ck_assert(said.data > packed && said.data + said.len <= packed + size);
    ck_assert_uint_eq(said.len, bytes.len);
    ck_assert_mem_eq(said.data, bytes.data, bytes.len);
    Ephor__Fact *twice = fact_unpack(packed, 2 * size, &said);
    ck_assert_ptr_nonnull(twice);
    ck_assert_ptr_null(said.data);
    ck_assert_uint_eq(twice->policy->policy.len, bytes.len);
    ck_assert_mem_eq(twice->policy->policy.data, bytes.data, bytes.len);
    const uint8_t inside[] = {10 << 3 | 2, 6, 1 << 3 | 2, 1, 'a', 1 << 3 | 2, 1, 'b'};
    Ephor__Fact *twice_inside = fact_unpack(inside, sizeof(inside), &said);
    ck_assert_ptr_nonnull(twice_inside);
    ck_assert_ptr_null(said.data);
    ck_assert_int_eq(twice_inside->policy->policy.data[0], 'b');
    ephor__fact__free_unpacked(twice_inside, NULL);
    ephor__fact__free_unpacked(once, NULL);
    ephor__fact__free_unpacked(twice, NULL);
    free(packed);
}

/* Where it says that it is like nothing, like itself, or like one that is like another one. */
TEST(test_what_is_like_nothing_is_refused)
{
    static const uint8_t backs[] = {1, 7, 8, 16, 18, 127};
    uint8_t text[] = {4 << 3 | 2, 7, 1 << 3 | 2, 1, 'a', 12 << 3, 1, 13 << 3, 1, /* */
                      4 << 3 | 2, 6, 1 << 3 | 2, 1, 'b', 0xa0,    6, 9, /* bytes before it */
                      4 << 3 | 2, 6, 1 << 3 | 2, 1, 'c', 0xa0,    6, 17};
    const ProtobufCBinaryData three = {.data = text, .len = sizeof(text)};
    struct policy_part part;
    size_t count = 0;
    for (struct part_walk walk = part_walk(&three, POLICY_SERVICES); part_next(&walk, &part);)
        count++;
    ck_assert_uint_eq(count, 3);
    for (size_t i = 0; i < sizeof(backs); i++) {
        text[sizeof(text) - 1] = backs[i];
        struct part_walk walk = part_walk(&three, POLICY_SERVICES);
        for (count = 0; part_next(&walk, &part); count++)
            continue;
        ck_assert_msg(count == 2 && walk.fields.is_broken, "%u", backs[i]);
    }
}

/* The last one counts, for all who read it; and what is no number is none. */
TEST(test_members_are_read_in_one_way)
{
    uint8_t text[] = {5 << 3 | 2, 4, 1 << 3, 7, 1 << 3, 2};
    const ProtobufCBinaryData one = {.data = text, .len = sizeof(text)};
    const ProtobufCBinaryData inner = {.data = text + 2, .len = 4};
    struct packed_policy packed;
    ck_assert_int_eq(packed_policy_open(&packed, &one, &e), ERR_OK);
    struct policy_walk walk = policy_walk(&packed);
    ck_assert_uint_eq(policy_next_member(&walk)->service, 2);
    ck_assert_uint_eq(field_value(&inner, MEMBER_SERVICE), 2);
    ck_assert(policy_walk_close(&walk));
    text[4] = 1 << 3 | 2; /* an empty text */
    text[5] = 0;
    walk = policy_walk(&packed);
    ck_assert_ptr_null(policy_next_member(&walk));
    ck_assert(!policy_walk_close(&walk));
    packed_policy_close(&packed);
}

/* Protobuf allows a field twice: the last one counts. Nobody writes that who means well. */
TEST(test_a_name_that_is_said_twice)
{
    uint8_t text[] = {4 << 3 | 2, 6, 1 << 3 | 2, 1, 'a', 1 << 3 | 2, 1, 'a',
                      4 << 3 | 2, 6, 1 << 3 | 2, 1, 'b', 1 << 3 | 2, 1, 'a'};
    const ProtobufCBinaryData twice = {.data = text, .len = sizeof(text)};
    struct packed_policy packed;
    ck_assert_int_eq(packed_policy_open(&packed, &twice, &e), ERR_OK);
    struct policy_walk walk = policy_walk(&packed);
    ck_assert_str_eq(policy_next_service(&walk)->name, "a");
    ck_assert_str_eq(policy_next_service(&walk)->name, "a");
    ck_assert_ptr_null(policy_next_service(&walk));
    ck_assert(policy_walk_close(&walk));
    packed_policy_close(&packed);
}

/* What protobuf-c writes behind all fields that it knows. */
static void add_field(ProtobufCMessage *message, uint32_t number, ProtobufCWireType type,
                      const char *data)
{
    message->n_unknown_fields = 1;
    message->unknown_fields = calloc(1, sizeof(message->unknown_fields[0]));
    message->unknown_fields[0] = (ProtobufCMessageUnknownField){
        .tag = number, .wire_type = type, .len = strlen(data), .data = (uint8_t *)strdup(data)};
}

TEST(test_two_services_of_one_name_in_the_end)
{
    char name[64];
    text_format(name, sizeof(name), "%c%s", (int)strlen(policy->services[0]->name),
                policy->services[0]->name);
    add_field(&policy->services[1]->base, PART_NAME, PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED, name);
    pack();
    ck_assert_int_eq(policy_validate_bytes(&bytes, &e), ERR_INVALID);
    ck_assert_ptr_nonnull(strstr(e.text, "there are two services"));
}

/* As a number it would be a member without anything in it. */
TEST(test_what_is_no_message_is_refused)
{
    add_field(&policy->base, POLICY_MEMBERS, PROTOBUF_C_WIRE_TYPE_VARINT, "\1");
    pack();
    ck_assert_ptr_null(ephor__policy__unpack(NULL, bytes.len, bytes.data));
    ck_assert_int_eq(policy_validate_bytes(&bytes, &e), ERR_CORRUPT);
}

/* Wherever it is cut or spoilt: it is refused or read, and nothing is read that is not there. */
TEST(test_a_damaged_policy_is_refused)
{
    pack();
    size_t refused = 0;
    for (size_t i = 0; i < bytes.len; i++) {
        ProtobufCBinaryData cut = {.data = malloc(i + 1), .len = i};
        memcpy(cut.data, bytes.data, i);
        refused += policy_validate_bytes(&cut, &e) != ERR_OK;
        free(cut.data);
        bytes.data[i] ^= 0xff;
        refused += policy_validate_bytes(&bytes, &e) != ERR_OK;
        bytes.data[i] ^= 0xff;
    }
    ck_assert_int_eq(policy_validate_bytes(&bytes, &e), ERR_OK);
    ck_assert_uint_gt(refused, bytes.len);
}

SUITE(.setup = setup, .teardown = teardown);
