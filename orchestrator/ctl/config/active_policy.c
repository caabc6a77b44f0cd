/* Fetches policies from the daemon, and reports which one is active. */
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/ctl.h"
#include "orchestrator/machine/policy_message.h"

#include <stdio.h>

bool read_policy_number(const char *text, int64_t *number)
{
    if (text_parse_int(text, 1, INT64_MAX, number))
        return true;
    out_error("'%s' is not the number of a policy; see 'ephorctl config history'", text);
    return false;
}

Ephor__Policy *fetch_policy(const struct ctl *ctl, int64_t number, char digest[DIGEST_SIZE],
                            int *code)
{
    char path[80] = "/api/v1/config/policy";
    struct buf bytes;
    struct errbuf e = {.text = "it cannot be read"};
    if (number != 0)
        text_format(path, sizeof(path), "/api/v1/config/policy?number=%lld", (long long)number);
    *code = ctl_fetch(ctl, path, &bytes);
    if (*code != CTL_OK)
        return NULL;
    const ProtobufCBinaryData packed = {.data = (uint8_t *)(uintptr_t)buf_string(&bytes),
                                        .len = bytes.size};
    Ephor__Policy *policy =
        policy_validate_bytes(&packed, &e) != ERR_OK ? NULL : policy_unpack(&packed, NULL);
    policy_digest(&packed, digest);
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
