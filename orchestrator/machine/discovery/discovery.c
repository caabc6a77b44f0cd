#include "orchestrator/machine/discovery/discovery.h"

#include "orchestrator/base/ip_network.h"
#include "orchestrator/base/selector.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/diagnosis/outage.h"
#include "orchestrator/machine/discovery/blanks.h"
#include "orchestrator/machine/machine.h"
#include "orchestrator/proto/message_copy.h"

#include <stdlib.h>
#include <string.h>

const Ephor__SourceState *discovery_state(const struct machine *machine, const char *source)
{
    static const Ephor__SourceState empty = EPHOR__SOURCE_STATE__INIT;
    const Ephor__SourceState *state = source_states_find(&machine->sources, source);
    return state == NULL ? &empty : state;
}

bool discovery_owns(const Ephor__Source *source, const Ephor__Node *node)
{
    return node->discovered != NULL && strcmp(node->discovered->source, source->name) == 0;
}

Ephor__Target discovery_target_of(const Ephor__Node *node)
{
    Ephor__Target target = EPHOR__TARGET__INIT;
    target.name = node->name;
    target.address = node->address;
    target.port = node->discovered->port;
    target.url = node->discovered->url;
    target.labels = node->discovered->labels;
    target.n_labels = node->discovered->n_labels;
    return target;
}

/* ---------------------------------------------------------------- what may be removed */

static int compare_absence(const void *name, const void *absence)
{
    return strcmp(name, (*(Ephor__AbsentNode *const *)absence)->name);
}

const Ephor__AbsentNode *discovery_absence(const struct machine *machine, int32_t node)
{
    const Ephor__Node *own = machine->policy->nodes[node];
    if (own->discovered == NULL)
        return NULL;
    const Ephor__SourceState *state = discovery_state(machine, own->discovered->source);
    if (state->n_absent == 0)
        return NULL;
    Ephor__AbsentNode **found =
        bsearch(own->name, state->absent, state->n_absent, sizeof(void *), compare_absence);
    return found == NULL ? NULL : *found;
}

/* A machine often outlives its service, so it need not be down itself. A member
 * that serves outweighs the silence of its node. */
int64_t discovery_failing_ms(const struct core *core, int32_t node)
{
    const struct node *own = core_node(core, node);
    int64_t node_ms = outage_failed_ms(core, node), since_ms = 0;
    if (own->verdict == STATE_CRITICAL)
        return node_ms;
    for (int32_t i = own->members; i != NONE; i = core_member(core, i)->next_on_node) {
        const struct member *member = core_member(core, i);
        const struct service *s = core_service(core, member->service);
        if (s->run == RUN_ACTIVE && s->active != i)
            continue; /* It is meant to be stopped there. */
        if (health_of_member(core, i).serving != SERVING_NO)
            return 0;
        since_ms = member->since_ms > since_ms ? member->since_ms : since_ms;
    }
    return node_ms != NEVER_MS ? node_ms : since_ms;
}

static bool is_in_use(const struct core *core, int32_t node)
{
    const struct node *own = core_node(core, node);
    if (own->is_seen_only)
        return false;
    for (int32_t i = 0; i < core_vip_count(core); i++)
        if (core_vip(core, i)->holder == node)
            return true;
    for (int32_t i = own->members; i != NONE; i = core_member(core, i)->next_on_node)
        if (ledger_involves(core_service(core, core_member(core, i)->service), i))
            return true;
    return false;
}

/* A node in maintenance is expected to fail, and to be out of its registry while it reboots. */
enum listing_state discovery_judge_absence(const struct machine *machine, int32_t node,
                                           const Ephor__AbsentNode *absence, int64_t at_ms)
{
    const struct core *core = machine->core;
    const Ephor__Source *source =
        discovery_find_source(machine->policy, machine->policy->nodes[node]->discovered->source);
    bool has_failed =
        discovery_failing_ms(core, node) != 0 && !core_node(core, node)->in_maintenance;
    if (!absence->leaving && !has_failed && at_ms - source->keep_absent_ms < absence->since_ms)
        return LISTING_KEPT;
    return is_in_use(core, node) ? LISTING_IN_USE : LISTING_GOING;
}

enum listing_state discovery_listing(const struct machine *machine, int32_t node, int64_t at_ms)
{
    const Ephor__Discovered *discovered = machine->policy->nodes[node]->discovered;
    const Ephor__AbsentNode *absence = discovery_absence(machine, node);
    if (absence == NULL)
        return discovered == NULL ? LISTING_CONFIGURED : LISTING_LISTED;
    if (!absence->leaving && discovery_state(machine, discovered->source)->problem[0] != '\0')
        return LISTING_KEPT;
    return discovery_judge_absence(machine, node, absence, at_ms);
}

/* ---------------------------------------------------------------- what may be added */

bool discovery_is_in_networks(const Ephor__Source *source, const char *text)
{
    struct ip_network address, network;
    if (strchr(text, '/') != NULL || !ip_network_parse_any(text, &address))
        return false;
    for (size_t i = 0; i < source->n_networks; i++)
        if (ip_network_parse_any(source->networks[i], &network) &&
            ip_network_contains(&network, &address))
            return true;
    return false;
}

static bool is_label(const char *text)
{
    char name[NAME_SIZE] = "";
    size_t size = strcspn(text, "=");
    if (size >= sizeof(name) || text[size] == '\0')
        return false;
    memcpy(name, text, size);
    return text_is_name(name) && selector_is_value(text + size + 1);
}

static bool is_well_formed(const Ephor__Target *target)
{
    return text_is_name(target->name) && target->port <= UINT16_MAX &&
           discovery_has_valid_labels(target) && blanks_is_url(target->url);
}

static bool can_fill(const struct instance *instance, Ephor__Check *check, char reason[LINE_SIZE])
{
    char missing[NAME_SIZE] = "port";
    bool is_whole = check->port != BLANK_PORT || instance->target.port != 0;
    for (size_t i = 0; is_whole && blanks_place(check, i) != NULL; i++)
        is_whole = blanks_fill(*blanks_place(check, i), instance, NULL, missing);
    if (!is_whole)
        text_format(reason, LINE_SIZE, "%s has no usable '%s', which check '%s' needs",
                    instance->target.name, missing, check->name);
    return is_whole;
}

bool discovery_has_valid_labels(const Ephor__Target *target)
{
    for (size_t i = 0; i < target->n_labels; i++)
        if (!is_label(target->labels[i]))
            return false;
    return target->n_labels <= TARGET_LABELS_MAX;
}

bool discovery_admits(const Ephor__Source *source, const Ephor__Target *target,
                      char reason[LINE_SIZE])
{
    const struct instance instance = {source, *target};
    reason[0] = '\0';
    if (!is_well_formed(target))
        text_format(reason, LINE_SIZE, "%s has an invalid name, port or label",
                    text_is_name(target->name) ? target->name : "a target");
    else if (target->flaw != NULL && target->flaw[0] != '\0')
        text_format(reason, LINE_SIZE, "%s %s", target->name, target->flaw);
    else if (target->address[0] == '\0')
        text_format(reason, LINE_SIZE, "the host name of %s does not resolve", target->name);
    else if (!discovery_is_in_networks(source, target->address))
        text_format(reason, LINE_SIZE,
                    "%s has the address %.47s, which is not in discover.%s.networks", target->name,
                    target->address, source->name);
    for (size_t i = 0; i < source->n_patterns && reason[0] == '\0'; i++) {
        const Ephor__Pattern *pattern = source->patterns[i];
        if (!instance_matches(&instance, pattern->select, pattern->n_select))
            continue;
        for (size_t k = 0; k < pattern->n_checks; k++)
            if (!can_fill(&instance, pattern->checks[k], reason))
                return false;
    }
    return reason[0] == '\0';
}

size_t discovery_room(const Ephor__Policy *policy, const Ephor__Source *source)
{
    size_t room = source->nodes_max;
    for (size_t i = 0; i < policy->n_nodes && room > 0; i++)
        room -= discovery_owns(source, policy->nodes[i]);
    return room;
}

static bool is_flat_form(const char *known, const char *label)
{
    char flat[LABEL_SIZE];
    size_t size = strcspn(label, "=") + 1;
    return label[size - 1] == '=' && strncmp(known, label, size) == 0 &&
           strcmp(known + size, label_flatten(flat, label + size)) == 0;
}

/* Unless `is_exact`, the node may lack what release 0.3.0 did not store. */
static bool is_same(const Ephor__Node *node, const Ephor__Target *target, bool is_exact)
{
    const Ephor__Discovered *known = node->discovered;
    if (strcmp(node->address, target->address) != 0 || known->port != target->port ||
        known->n_labels != target->n_labels)
        return false;
    for (size_t i = 0; i < target->n_labels; i++)
        if (strcmp(known->labels[i], target->labels[i]) != 0 &&
            (is_exact || !is_flat_form(known->labels[i], target->labels[i])))
            return false;
    if (known->url == NULL)
        return target->url == NULL || !is_exact;
    return target->url != NULL && message_equals(known->url, target->url);
}

enum target_effect discovery_judge_target(const struct machine *machine,
                                          const Ephor__Source *source, const Ephor__Target *target,
                                          size_t *room, int32_t *node, char reason[LINE_SIZE])
{
    int32_t named = core_find_node(machine->core, target->name);
    *node = named != NONE && discovery_owns(source, machine->policy->nodes[named]) ? named : NONE;
    if (target->leaving)
        return *node == NONE ? TARGET_IGNORED : TARGET_SAME;
    /* An upgrade is no reason to ask for a drain. */
    if (*node != NONE &&
        is_same(machine->policy->nodes[named], target, !is_in_use(machine->core, named)))
        return TARGET_SAME;
    if (!discovery_admits(source, target, reason))
        return TARGET_REFUSED;
    if (target->n_labels > discovery_labels_max(machine->core))
        text_format(reason, LINE_SIZE, "%s has too many labels for the oldest controller",
                    target->name);
    else if (named != *node)
        text_format(reason, LINE_SIZE, "there is another node with the name %s", target->name);
    else if (named != NONE && is_in_use(machine->core, named))
        text_format(reason, LINE_SIZE, "%s has changed, but is active: run 'ephorctl drain %s'",
                    target->name, target->name);
    else if (named == NONE && *room == 0)
        text_format(reason, LINE_SIZE, "%s is beyond discover.%s.max_nodes, which is %u",
                    target->name, source->name, source->nodes_max);
    if (reason[0] != '\0')
        return TARGET_REFUSED;
    *room -= named == NONE;
    return named == NONE ? TARGET_NEW : TARGET_CHANGED;
}
