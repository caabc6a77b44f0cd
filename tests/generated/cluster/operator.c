/* Only this file reads the state of the core for the judge, and only as the views do. */
#include "tests/generated/cluster/cluster.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/ledger/stop_request.h"
#include "orchestrator/core/questions.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/machine/discovery/comparison.h"
#include "orchestrator/simulation/failure_outcome.h"

#include <stdlib.h>

#define TEXT(text) ((char *)(uintptr_t)(text))

static int32_t number_of(const char *name)
{
    return name[1] - '1';
}

struct gen_status gen_operator_read_status(void)
{
    const struct machine *machine = gen_cluster_machine();
    if (machine == NULL)
        return (struct gen_status){.has_leader = false};
    const struct core *core = machine->core;
    struct gen_status status = {.has_leader = true, .is_paused = core->is_paused};
    for (int32_t i = 0; i < core_node_count(core); i++)
        if (core_node(core, i)->in_maintenance)
            status.drained |= GEN_BIT(number_of(core_node(core, i)->name));
    for (int32_t i = 0; i < core_service_count(core); i++) {
        const struct service *service = core_service(core, i);
        struct health health = health_of_service(core, i);
        uint32_t bit = GEN_BIT(number_of(service_name(service)));
        status.stopped |= stop_request_excuses(core, service) ? bit : 0;
        status.requested |= stop_request_find(core, i) == i ? bit : 0;
        status.down |= health.serving == SERVING_NO ? bit : 0;
        status.critical |=
            health_state(health, (enum state)service->verdict) == STATE_CRITICAL ? bit : 0;
    }
    return status;
}

void gen_operator_tell_why(const struct gen_world *w)
{
    const struct machine *machine = gen_cluster_machine();
    for (int32_t i = 0; machine != NULL && i < core_service_count(machine->core); i++) {
        struct decision d;
        core_decide(machine->core, i, NULL, &d);
        gen_tell(w, "    why %s: %s (rule %d)", service_name(core_service(machine->core, i)),
                 d.text, d.rule);
    }
}

bool gen_operator_simulate_power_loss(int32_t node, struct gen_forecast forecasts[GEN_SERVICES])
{
    static struct effects scratch;
    struct failure_outcome outcomes[GEN_SERVICES];
    struct core *copy = gen_cluster_copy_state();
    struct failure_scenario scenario = {.failures = {{FAILURE_NODE, node}}, .count = 1};
    bool is_complete = copy != NULL && node < core_node_count(copy) &&
                       failure_play(copy, &scenario, &scratch, outcomes).is_complete;
    for (int32_t i = 0; is_complete && i < core_service_count(copy); i++) {
        const struct failure_outcome *o = &outcomes[i];
        forecasts[number_of(service_name(core_service(copy, i)))] = (struct gen_forecast){
            .is_down = o->result == OUTCOME_DOWN || o->result == OUTCOME_ALREADY_DOWN,
            .node = o->result == OUTCOME_MOVED ? o->node : GEN_NONE,
            .after_ms = o->after_ms};
        is_complete = o->result != OUTCOME_REPEATED;
    }
    free(copy);
    return is_complete;
}

void gen_operator_request(enum verb verb, int32_t service, int32_t node, int64_t for_ms)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Request request = EPHOR__REQUEST__INIT;
    char service_text[16] = "", node_text[16] = "";
    if (service != GEN_NONE)
        text_format(service_text, sizeof(service_text), "s%d", service + 1);
    if (node != GEN_NONE)
        text_format(node_text, sizeof(node_text), "n%d", node + 1);
    request.verb = (Ephor__Verb)verb;
    request.service = service_text;
    request.node = node_text;
    request.author = TEXT("ann");
    request.for_ms = for_ms;
    fact.body_case = EPHOR__FACT__BODY_REQUEST;
    fact.request = &request;
    gen_cluster_propose(&fact);
}

bool gen_operator_is_adopted(int number)
{
    const struct machine *machine = gen_cluster_machine();
    return machine != NULL && machine->policy_digest[1] == '1' + number;
}

void gen_operator_read_source(const struct gen_world *w)
{
    const struct machine *machine = gen_cluster_machine();
    Ephor__SourceAnswer answer = EPHOR__SOURCE_ANSWER__INIT;
    Ephor__Target target = EPHOR__TARGET__INIT, *targets[] = {&target};
    Ephor__Fact fact = EPHOR__FACT__INIT;
    char name[16], address[24];
    if (machine == NULL || machine->policy->n_sources == 0)
        return;
    text_format(name, sizeof(name), "n%d", w->in.nodes);
    text_format(address, sizeof(address), "10.1.0.%d", w->in.nodes);
    target.name = name;
    target.address = address;
    answer.read_ms = machine->core->at_ms;
    answer.targets = targets;
    answer.n_targets = !gen_has(w->now.cluster, ON_OMITTED);
    fact.body_case = EPHOR__FACT__BODY_SOURCE_CHANGE;
    fact.source_change =
        discovery_compare(machine, machine->policy->sources[0], &answer, 1, machine->core->at_ms);
    if (fact.source_change != NULL)
        gen_cluster_propose(&fact);
    ephor__source_change__free_unpacked(fact.source_change, NULL);
}
