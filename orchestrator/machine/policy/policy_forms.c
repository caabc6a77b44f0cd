#include "orchestrator/machine/policy/policy_forms.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/machine/policy/policy_pack.h"
#include "orchestrator/machine/policy/policy_source.h"
#include "orchestrator/proto/compressed.h"

#include <stdlib.h>
#include <string.h>

/* These are the values in the source for which `written_budgets` has a bit. */
static const char *const written_defaults[] = {"\trestart_budget=3", "\tmoves_max=6",
                                               "\tsite_moves_max=2", "\trestart_tries=1"};

static size_t measure_written_default(const char *text)
{
    for (size_t i = 0; i < sizeof(written_defaults) / sizeof(written_defaults[0]); i++)
        if (text[0] == '\t' && text_starts_with(text, written_defaults[i]))
            return strlen(written_defaults[i]);
    return 0;
}

/* Returns whether the text had any. */
static bool remove_written_defaults(ProtobufCBinaryData *text)
{
    size_t kept = 0, before = text->len;
    for (size_t at = 0; at < before;) {
        size_t size = measure_written_default((char *)text->data + at);
        if (size == 0)
            text->data[kept++] = text->data[at++];
        at += size;
    }
    text->len = kept;
    return kept < before;
}

/* The source is replaced by `text`, or left out if that is empty. */
static ProtobufCBinaryData repack(const ProtobufCBinaryData *bytes, const ProtobufCBinaryData *text,
                                  enum policy_form form)
{
    struct arena arena = {.blocks = NULL};
    struct buf source;
    Ephor__Policy *policy = policy_unpack(bytes, &arena);
    PRE(policy != NULL);
    for (size_t i = 0; i < policy->n_services; i++)
        policy->services[i]->written_budgets = 0;
    for (size_t i = 0; i < policy->n_checks && form == POLICY_FORM_0_1; i++)
        policy->checks[i]->placement = EPHOR__PLACEMENT__PLACEMENT_FIXED;
    buf_init(&source, SOURCE_MAX);
    if (text->len > 0 && form == POLICY_FORM_0_4)
        compressed_append(&source, text, NULL);
    policy->source = (ProtobufCBinaryData){.data = (uint8_t *)source.data, .len = source.size};
    ProtobufCBinaryData packed = policy_pack(policy);
    buf_close(&source);
    arena_close(&arena);
    return packed;
}

static ProtobufCBinaryData copy_bytes(const ProtobufCBinaryData *bytes)
{
    uint8_t *copy = malloc(bytes->len);
    PRE(copy != NULL);
    memcpy(copy, bytes->data, bytes->len);
    return (ProtobufCBinaryData){.data = copy, .len = bytes->len};
}

ProtobufCBinaryData policy_in_form(const ProtobufCBinaryData *policy, enum policy_form form)
{
    if (form == POLICY_FORM_CURRENT)
        return copy_bytes(policy);
    const struct policy_sections sections = policy_sections(policy);
    const ProtobufCBinaryData *known = form == POLICY_FORM_0_4 ? policy : &sections.expansion;
    ProtobufCBinaryData text = compressed_read(&sections.source, NULL);
    /* restart_grace has a bit, too, but the releases also keep it in their source. */
    static const char grace[] = "\trestart_grace=";
    bool differs = remove_written_defaults(&text) || form == POLICY_FORM_0_1 ||
                   (text.len > 0 && memmem(text.data, text.len, grace, strlen(grace)) != NULL);
    ProtobufCBinaryData result = differs ? repack(known, &text, form) : copy_bytes(known);
    free(text.data);
    return result;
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
