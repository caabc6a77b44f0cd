/* Fetches policies from the daemon, and reports which one is active. */
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/ctl.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/proto/compressed.h"

#include <stdio.h>

bool read_policy_number(const char *text, int64_t *number)
{
    if (text_parse_int(text, 1, INT64_MAX, number))
        return true;
    out_error("'%s' is not the number of a policy; see 'ephorctl config history'", text);
    return false;
}

/* The daemon's digest is repeated, because another version may compute another one. The policy is
 * then fetched by its number, so that both belong together. */
static int fetch_digest(const struct ctl *ctl, int64_t *number, char digest[DIGEST_SIZE])
{
    json_t *config;
    int code = ctl_get(ctl, "/api/v1/config", &config);
    if (code != CTL_OK)
        return code;
    if (*number == 0)
        *number = json_integer_value(json_object_get(config, "number"));
    digest[0] = '\0';
    FOR_EACH_JSON (policy, json_object_get(config, "history"))
        if (json_integer_value(json_object_get(policy, "number")) == *number)
            text_copy(digest, DIGEST_SIZE, json_text(policy, "digest"));
    json_decref(config);
    return CTL_OK;
}

Ephor__Policy *fetch_policy(const struct ctl *ctl, int64_t number, char digest[DIGEST_SIZE],
                            int *code)
{
    char path[80] = "/api/v1/config/policy";
    struct buf bytes;
    struct errbuf e = {.text = "it cannot be read"};
    *code = fetch_digest(ctl, &number, digest);
    if (*code != CTL_OK)
        return NULL;
    if (number != 0)
        text_format(path, sizeof(path), "/api/v1/config/policy?number=%lld", (long long)number);
    *code = ctl_fetch(ctl, path, &bytes);
    if (*code != CTL_OK)
        return NULL;
    const ProtobufCBinaryData exported = bytes_of_buf(&bytes);
    struct shared_bytes *packed = shared_bytes_take(&exported, -1);
    Ephor__Policy *policy = packed == NULL ? NULL : policy_import(&packed->bytes, &e);
    if (policy != NULL && digest[0] == '\0') /* It was adopted between the two requests. */
        policy_digest(&packed->bytes, digest);
    shared_bytes_drop(packed);
    buf_close(&bytes);
    if (policy != NULL)
        return policy;
    out_error("cannot read the policy that ephord sent: %s", e.text);
    *code = CTL_FAILED;
    return NULL;
}

void report_in_force(const struct ctl *ctl, const json_t *answer)
{
    if (ctl->is_json)
        out_json(answer);
    else
        printf("policy %lld is active (%s)\n",
               (long long)json_integer_value(json_object_get(answer, "index")),
               json_text(answer, "message"));
}
