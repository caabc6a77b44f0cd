/* ephorctl drain: take the services from a node, or give it back. */
#include "orchestrator/base/text.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/ctl/ctl.h"

#include <stdio.h>
#include <string.h>

enum { QUERY_SIZE = 512 };

int set_maintenance(const struct ctl *ctl)
{
    json_t *body = json_pack("{s:s,s:b}", "node", ctl->operands[0], "on", !ctl->is_off);
    if (!ctl->is_off)
        ctl_add_span(ctl, body, MAINTENANCE_MS);
    if (ctl->roll.allows_outage)
        json_object_set_new(body, "allow_outage", json_true());
    return ctl_request(ctl, HANDLER_MAINTENANCE, body);
}

/* Is a service active there, which would have to move? */
static int find_services(const struct ctl *ctl, bool *is_used)
{
    json_t *status;
    int code = ctl_get_about(ctl, ctl->operands[0], &status);
    *is_used = false;
    FOR_EACH_JSON (service, json_object_get(status, "services")) {
        const json_t *members = json_object_get(service, "members");
        *is_used = *is_used || json_flag(json_find(members, "node", ctl->operands[0]), "active");
    }
    json_decref(status);
    return code;
}

int ask_to_empty(const struct ctl *ctl)
{
    char encoded[QUERY_SIZE], query[QUERY_SIZE];
    text_format(query, sizeof(query), "allow_outage=%d&maintenance=%s", ctl->roll.allows_outage,
                ctl_encode(encoded, sizeof(encoded), ctl->operands[0]));
    bool must_ask = text_starts_with(ctl->operands[0], SITE_PREFIX);
    int code = must_ask ? CTL_OK : find_services(ctl, &must_ask);
    if (code != CTL_OK || !must_ask)
        return code;
    if (!ctl->is_json)
        puts("What will happen:");
    code = ctl->is_json ? CTL_OK : print_forecast(ctl, query);
    return code == CTL_OK && !ask_yes(ctl, "Move its services away?") ? CTL_FAILED : code;
}

bool rejects_site(const struct ctl *ctl)
{
    bool is_site = text_starts_with(ctl->operands[0], SITE_PREFIX);
    if (is_site)
        out_error("that is not a node: use 'ephorctl drain --site %s'",
                  ctl->operands[0] + strlen(SITE_PREFIX));
    return is_site;
}

int ask_maintenance(const struct ctl *ctl)
{
    if (rejects_site(ctl))
        return CTL_USAGE;
    int code = ctl->is_off || ctl->says_yes ? CTL_OK : ask_to_empty(ctl);
    return code == CTL_OK ? set_maintenance(ctl) : code;
}
