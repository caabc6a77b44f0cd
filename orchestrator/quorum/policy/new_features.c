#include "orchestrator/quorum/policy/new_features.h"

#include "checks/match.h"
#include "orchestrator/base/lease_name.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/carrier.h"
#include "orchestrator/core/service_settings.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/machine/policy/policy_pack.h"
#include "orchestrator/machine/policy/policy_source.h"
#include "orchestrator/machine/policy/policy_walk.h"

#include <string.h>

/* An earlier version would take a share for a number. */
static bool has_share(const ProtobufCBinaryData *bytes)
{
    struct packed_policy policy;
    struct errbuf e;
    bool has_one = false;
    if (packed_policy_open(&policy, bytes, &e) != ERR_OK)
        return false;
    struct policy_walk walk = policy_walk(&policy);
    for (const Ephor__Service *s; (s = policy_next_service(&walk)) != NULL;)
        has_one |= s->active_min > SHARE_BASE;
    policy_walk_close(&walk);
    packed_policy_close(&policy);
    return has_one;
}

static const char *find_new_vip_feature(const Ephor__Vip *vip)
{
    enum { LABELLED_MAX = 14 };
    /* ONE-HOLDER: an earlier leader finds IPv4 addresses by a label, for which such a name has no
     * room. */
    if (strlen(vip->interface) > LABELLED_MAX && strchr(vip->address, ':') == NULL)
        return "an IPv4 address on an interface of 15 characters";
    if (lease_is_marker(vip->interface))
        return "interface = \"none\"";
    return vip->ports != NULL ? "the ports of a VIP" : NULL;
}

/* An earlier version would take a list for one text, and report an outage. */
static bool needs_matcher(const Ephor__Check *check)
{
    bool needs = match_is_list(check->http_body);
    for (size_t i = 0; i < check->n_params; i++)
        needs |= strstr(check->params[i], MATCH_TERM) != NULL ||
                 text_starts_with(check->params[i], "arguments=") ||
                 strcmp(check->params[i], "record=CAA") == 0;
    return needs && check->module[0] == '\0';
}

static bool has_matcher(const ProtobufCBinaryData *bytes)
{
    struct packed_policy policy;
    struct errbuf e;
    bool has_one = false;
    if (packed_policy_open(&policy, bytes, &e) != ERR_OK)
        return false;
    struct policy_walk walk = policy_walk(&policy);
    for (const Ephor__Check *check; (check = policy_next_check(&walk)) != NULL;)
        has_one |= needs_matcher(check);
    policy_walk_close(&walk);
    packed_policy_close(&policy);
    return has_one;
}

static const char *find_feature_of_0_5(const ProtobufCBinaryData *bytes)
{
    struct policy_counts counts;
    Ephor__Policy *policy = policy_unpack_few(bytes, &counts);
    const char *feature = has_matcher(bytes)
                              ? "a check with a list of terms, with arguments or of CAA records"
                              : NULL;
    for (size_t i = 0; policy != NULL && i < policy->n_nodes; i++)
        if (!text_is_name(policy->nodes[i]->name))
            feature = "a name with a dot";
    for (size_t i = 0; policy != NULL && i < policy->n_vips; i++)
        if (lease_follows_route(policy->vips[i]->interface))
            feature = "a VIP without an interface";
    ephor__policy__free_unpacked(policy, NULL);
    return feature;
}

const char *new_features_find(const ProtobufCBinaryData *bytes, uint32_t rules)
{
    const char *newest = rules < RULES_CARRIER ? find_feature_of_0_5(bytes) : NULL;
    if (newest != NULL || rules >= RULES_SOURCE)
        return newest;
    if (bytes->len > POLICY_PLAIN_MAX)
        return "a policy of this size";
    if (has_share(bytes))
        return "a share in active_min";
    struct policy_counts counts;
    Ephor__Policy *policy = policy_unpack_few(bytes, &counts);
    const Ephor__PublicPage *page = policy == NULL ? NULL : policy->public_page;
    const char *feature = NULL;
    for (size_t i = 0; policy != NULL && feature == NULL && i < policy->n_vips; i++)
        feature = find_new_vip_feature(policy->vips[i]);
    for (size_t i = 0; page != NULL && feature == NULL && i < page->n_services; i++)
        if (page->services[i]->group[0] != '\0')
            feature = "groups on the public page";
    ephor__policy__free_unpacked(policy, NULL);
    return feature;
}
