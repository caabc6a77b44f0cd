/* The policy is adopted on a copy of the state, so the forecast has the words of the journal. */
#include "orchestrator/ctl/config/change_consequences.h"

#include "orchestrator/base/text.h"
#include "orchestrator/ctl/config/cluster_state.h"
#include "orchestrator/machine/adoption.h"
#include "orchestrator/machine/policy/definition.h"

#include <stdio.h>

/* A large fleet that is only monitored does not have to send its state. */
static bool has_commands(const Ephor__Policy *policy)
{
    for (size_t i = 0; i < policy->n_services; i++) {
        const Ephor__Service *s = policy->services[i];
        if (s->run == EPHOR__RUN_MODE__ACTIVE_ONLY ||
            (s->promote != NULL && s->promote->n_argv > 0) || definition_is_clone(s))
            return true;
    }
    return false;
}

static void collect(void *list, const struct consequence *c)
{
    json_array_append_new(list, json_pack("{s:s, s:s, s:s}", "service", c->service, "kind",
                                          consequence_kind_name(c->kind), "text", c->text));
}

static int foresee(const struct ctl *ctl, const ProtobufCBinaryData *policy, json_t *list,
                   struct errbuf *e)
{
    struct cluster_state state = {.snapshot = NULL};
    struct machine machine;
    machine_init(&machine);
    int err = cluster_state_fetch(ctl, &state, e);
    if (err == ERR_OK)
        err = cluster_state_restore(&state, &machine, e);
    cluster_state_close(&state);
    if (err == ERR_OK && !adoption_foresee(&machine, policy, collect, list))
        err = ERR_REFUSED; /* ephord says why. */
    machine_close(&machine);
    return err;
}

/* Collects the services that each check may act on, as {"check": {"service": true}}. */
static json_t *list_powers(const Ephor__Policy *policy)
{
    json_t *powers = json_object(), *on_node = json_array();
    for (size_t i = 0; i < policy->n_nodes; i++)
        json_array_append_new(on_node, json_object());
    for (size_t i = 0; i < policy->n_members; i++) {
        const Ephor__Service *s = policy->services[policy->members[i]->service];
        if (!s->observed)
            json_object_set_new(json_array_get(on_node, policy->members[i]->node), s->name,
                                json_true());
    }
    for (size_t i = 0; i < policy->n_checks; i++) {
        const Ephor__Check *check = policy->checks[i];
        if (!check->failover || check->implied)
            continue;
        if (json_object_get(powers, check->name) == NULL)
            json_object_set_new(powers, check->name, json_object());
        json_t *services = json_object_get(powers, check->name);
        if (check->scope == EPHOR__SCOPE__NODE) {
            json_object_update(services, json_array_get(on_node, check->target));
            continue;
        }
        const Ephor__Service *s = policy->services[check->scope == EPHOR__SCOPE__VIP
                                                       ? policy->vips[check->target]->service
                                                       : policy->members[check->target]->service];
        if (!s->observed)
            json_object_set_new(services, s->name, json_true());
    }
    json_decref(on_node);
    return powers;
}

static json_t *list_service_names(const Ephor__Policy *policy)
{
    json_t *names = json_object();
    for (size_t i = 0; i < policy->n_services; i++)
        json_object_set_new(names, policy->services[i]->name, json_true());
    return names;
}

void report_new_powers(const Ephor__Policy *active, const Ephor__Policy *fresh)
{
    json_t *before = list_powers(active), *after = list_powers(fresh);
    json_t *existing = list_service_names(active), *services, *unused;
    const char *check, *service;
    json_object_foreach(after, check, services)
    {
        const char *first = NULL;
        size_t count = 0;
        json_object_foreach(services, service, unused)
        {
            if (json_object_get(existing, service) != NULL &&
                json_object_get(json_object_get(before, check), service) == NULL && count++ == 0)
                first = service;
        }
        char others[TEXT_SIZE] = "";
        if (count > 1)
            text_format(others, sizeof(others), " and %zu more", count - 1);
        if (count > 0)
            out_line("Check %s can restart or move %s%s once it has passed; with failover = false, "
                     "it only notifies.",
                     check, first, others);
    }
    json_decref(before);
    json_decref(after);
    json_decref(existing);
}

json_t *report_consequences(const struct ctl *ctl, const Ephor__Policy *active,
                            const ProtobufCBinaryData *policy)
{
    struct errbuf e = {.text = ""};
    json_t *list = json_array();
    int err = has_commands(active) ? foresee(ctl, policy, list, &e) : ERR_OK;
    if (err != ERR_OK) {
        if (err != ERR_REFUSED && !ctl->is_json)
            out_line("Cannot find out which services this restarts: %s.", e.text);
        json_decref(list);
        return json_null();
    }
    if (ctl->is_json || json_array_size(list) == 0)
        return list;
    puts("Running services:");
    FOR_EACH_JSON (item, list)
        out_line("  %s %s", json_text(item, "service"), json_text(item, "text"));
    return list;
}
