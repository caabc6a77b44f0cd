#include "orchestrator/machine/policy/policy_sites.h"

#include "orchestrator/base/text.h"

#include <string.h>

static bool is_site_or_none(const Ephor__Policy *policy, const char *name)
{
    for (size_t i = 0; i < policy->n_sites; i++)
        if (strcmp(policy->sites[i]->name, name) == 0)
            return true;
    return name[0] == '\0';
}

int policy_sites_validate(const Ephor__Policy *policy, struct errbuf *e)
{
    size_t controllers = 0;
    if (policy->n_sites > SITES_MAX)
        return err_set(e, ERR_LIMIT, "there are more than %d sites", SITES_MAX);
    for (size_t i = 0; i < policy->n_sites; i++) {
        const Ephor__Site *site = policy->sites[i];
        if (!text_is_name(site->name) || strlen(site->name) > SITE_NAME_MAX)
            return err_set(e, ERR_INVALID, "site %zu has no valid name", i + 1);
        controllers += site->n_controllers;
    }
    if (controllers > CONTROLLERS_MAX)
        return err_set(e, ERR_LIMIT, "the sites name more than %d controllers", CONTROLLERS_MAX);
    for (size_t i = 0; i < policy->n_nodes; i++)
        if (!is_site_or_none(policy, policy->nodes[i]->site))
            return err_set(e, ERR_INVALID, "node %s is in an unknown site", policy->nodes[i]->name);
    for (size_t i = 0; i < policy->n_vips; i++)
        if (!is_site_or_none(policy, policy->vips[i]->site))
            return err_set(e, ERR_INVALID, "VIP %s is in an unknown site", policy->vips[i]->name);
    return ERR_OK;
}

void policy_sites_fill(const Ephor__Policy *policy, struct sites *sites)
{
    for (size_t i = 0; i < policy->n_sites; i++) {
        const Ephor__Site *site = policy->sites[i];
        text_copy(sites->names[sites->count++], NAME_SIZE, site->name);
        for (size_t k = 0; k < site->n_controllers; k++) {
            struct site_controller *to = &sites->controllers[sites->controller_count++];
            text_copy(to->name, sizeof(to->name), site->controllers[k]);
            to->site = sites->count;
        }
    }
}

bool policy_sites_allow_vip(const Ephor__Vip *vip, const Ephor__Node *node)
{
    return vip->site[0] == '\0' || strcmp(vip->site, node->site) == 0;
}
