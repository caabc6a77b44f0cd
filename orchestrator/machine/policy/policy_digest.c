/* A file of its own, so that only who uses it needs the library. */
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/machine/policy/policy_forms.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/machine/policy/policy_pack.h"
#include "orchestrator/proto/compressed.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

struct hasher { /* The pieces are so small that a call for each would cost more than the hash. */
    XXH3_state_t *state;
    size_t used;
    uint8_t pending[8192];
};

static void add(void *data, const void *bytes, size_t size)
{
    struct hasher *h = data;
    if (size > sizeof(h->pending) - h->used) {
        XXH3_128bits_update(h->state, h->pending, h->used);
        XXH3_128bits_update(h->state, bytes, size);
        h->used = 0;
    } else if (size > 0) {
        memcpy(h->pending + h->used, bytes, size);
        h->used += size;
    }
}

static XXH128_hash_t hash_written_out(const ProtobufCBinaryData *policy)
{
    XXH3_state_t *state = XXH3_createState();
    PRE(state != NULL);
    XXH3_128bits_reset(state);
    struct hasher hasher = {.state = state};
    policy_write_out(policy, add, &hasher);
    XXH3_128bits_update(state, hasher.pending, hasher.used);
    XXH128_hash_t hash = XXH3_128bits_digest(state);
    XXH3_freeState(state);
    return hash;
}

void policy_digest_undivided(const ProtobufCBinaryData *policy, char digest[DIGEST_SIZE])
{
    XXH128_hash_t hash = hash_written_out(policy);
    text_format(digest, DIGEST_SIZE, "%016llx%016llx", (unsigned long long)hash.high64,
                (unsigned long long)hash.low64);
}

/* The result does not depend on packing or compression, which may differ between versions. */
void policy_digest(const ProtobufCBinaryData *policy, char digest[DIGEST_SIZE])
{
    const struct policy_sections sections = policy_sections(policy);
    char of_source[SOURCE_DIGEST_LENGTH + 1] = "";
    XXH128_hash_t hash = hash_written_out(&sections.expansion);
    ProtobufCBinaryData source = compressed_read(&sections.source, NULL);
    if (source.len > 0)
        text_format(of_source, sizeof(of_source), "%016llx",
                    (unsigned long long)XXH3_64bits_withSeed(source.data, source.len, hash.low64));
    free(source.data);
    text_format(digest, DIGEST_SIZE, "%s%016llx%016llx", of_source, (unsigned long long)hash.high64,
                (unsigned long long)hash.low64);
}
