#include "orchestrator/machine/policy/policy_forms.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/machine/policy/policy_pack.h"

#include <stdlib.h>
#include <string.h>

static ProtobufCBinaryData remove_placement(const ProtobufCBinaryData *bytes)
{
    struct arena arena = {.blocks = NULL};
    Ephor__Policy *policy = policy_unpack(bytes, &arena);
    PRE(policy != NULL);
    for (size_t i = 0; i < policy->n_checks; i++)
        policy->checks[i]->placement = EPHOR__PLACEMENT__PLACEMENT_FIXED;
    ProtobufCBinaryData packed = policy_pack(policy);
    arena_close(&arena);
    return packed;
}

ProtobufCBinaryData policy_in_form(const ProtobufCBinaryData *policy, enum policy_form form)
{
    const ProtobufCBinaryData known =
        form == POLICY_FORM_CURRENT ? *policy : policy_sections(policy).expansion;
    if (form == POLICY_FORM_0_1)
        return remove_placement(&known);
    uint8_t *copy = malloc(known.len);
    PRE(copy != NULL);
    memcpy(copy, known.data, known.len);
    return (ProtobufCBinaryData){.data = copy, .len = known.len};
}

void policy_digest_in_form(const ProtobufCBinaryData *policy, enum policy_form form,
                           char digest[DIGEST_SIZE])
{
    ProtobufCBinaryData bytes = policy_in_form(policy, form);
    policy_digest(&bytes, digest);
    free(bytes.data);
}

bool policy_has_file_digest(const ProtobufCBinaryData *policy, const char *digest)
{
    char own[DIGEST_SIZE];
    for (int form = 0; form < POLICY_FORM_COUNT; form++) {
        policy_digest_in_form(policy, (enum policy_form)form, own);
        if (strcmp(own, digest) == 0)
            return true;
    }
    return false;
}

bool policy_has_fetched_digest(const ProtobufCBinaryData *policy, enum policy_form form,
                               const char *digest)
{
    char own[DIGEST_SIZE];
    if (strlen(digest) != EXPANSION_DIGEST_LENGTH)
        return false;
    ProtobufCBinaryData bytes = policy_in_form(policy, form);
    policy_digest_undivided(&bytes, own);
    free(bytes.data);
    return strcmp(own, digest) == 0;
}
