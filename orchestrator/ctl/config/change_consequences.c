/* The policy is adopted on a copy of the state, so the forecast has the words of the journal. */
#include "orchestrator/ctl/config/change_consequences.h"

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
