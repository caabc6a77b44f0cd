#include "orchestrator/machine/adoption.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/state/snapshot.h"
#include "orchestrator/diagnosis/diagnose.h"
#include "orchestrator/machine/discovery/discovered_services.h"
#include "orchestrator/machine/discovery/discovery.h"
#include "orchestrator/machine/discovery/graft.h"
#include "orchestrator/machine/discovery/saved_downtimes.h"
#include "orchestrator/machine/fact_message.h"
#include "orchestrator/machine/label_downtimes.h"
#include "orchestrator/machine/policy/changed_checks.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/machine/policy/policy_patch.h"
#include "orchestrator/machine/renames.h"
#include "orchestrator/machine/retired_nodes.h"
#include "orchestrator/proto/message_copy.h"

#include <stdlib.h>
#include <string.h>

/* The spare room decides how a policy is adopted, so these numbers are part of the rules. */
enum { RULES_APPENDED_NODES = 16, MEMBERS_PER_SPARE_NODE = 500, CHECKS_PER_SPARE_NODE = 8 };

static uint32_t left_of(uint32_t room, uint32_t used)
{
    return used < room ? room - used : 0;
}

/* Returns a state for a valid policy, with room for so many retired VIPs. */
static struct core *make_core(const struct successor *s, uint32_t retired)
{
    const struct packed_policy *policy = &s->packed;
    struct core_shape shape = policy_shape(policy);
    uint32_t spare = 1 + shape.members / MEMBERS_PER_SPARE_NODE;
    shape.spare_nodes = left_of(spare, s->appended.nodes);
    shape.spare_checks = left_of(spare * CHECKS_PER_SPARE_NODE, s->appended.checks);
    shape.ids_size += shape.spare_checks * ID_SIZE;
    shape.vips += retired;
    void *block = calloc(1, core_size(&shape)); /* what is never written takes no memory */
    PRE(block != NULL);
    struct core *core = core_init_zeroed(block, &shape);
    bool is_filled = policy_fill(policy, core);
    PRE(is_filled);
    core_index_names(core);
    return core;
}

void successor_close(struct successor *s)
{
    packed_policy_close(&s->packed);
    shared_bytes_drop(s->shared);
    shared_bytes_drop(s->written);
    free(s->core);
    free(s->fates);
    *s = (struct successor){.core = NULL};
}

/* The core knows nothing of receivers, whose selectors may find the new nodes. */
static bool has_same_rest(const Ephor__Policy *active, const Ephor__Policy *policy)
{
    Ephor__Policy old = *active, fresh = *policy;
    fresh.n_nodes = old.n_nodes;
    fresh.n_receivers = old.n_receivers = 0;
    return message_equals(&old, &fresh);
}

/* If the policy is the active one with more nodes and their checks at the end, this returns where
 * those checks begin, and otherwise 0. */
static size_t find_appended(const struct machine *machine, struct packed_policy policy)
{
    const struct core_shape *old = &machine->core->shape;
    const ProtobufCBinaryData *many = &machine->many;
    size_t nodes = policy.few->n_nodes;
    if (policy.few->n_sources > 0 || nodes <= old->nodes || nodes > old->nodes + old->spare_nodes ||
        policy.few->n_vips != old->vips || policy.services != old->services ||
        policy.members != old->members || policy.checks > old->checks + old->spare_checks ||
        many->len == 0 || policy.many.len < many->len ||
        memcmp(policy.many.data, many->data, many->len) != 0 ||
        !has_same_rest(machine->policy, policy.few))
        return 0;
    policy.known = (size_t)(policy.many.data - policy.bytes.data) + many->len;
    struct policy_walk walk = policy_walk(&policy);
    const Ephor__Check *check = policy_next_check(&walk);
    while (check != NULL && check->scope == EPHOR__SCOPE__NODE && check->target >= old->nodes)
        check = policy_next_check(&walk);
    bool are_of_new_nodes = check == NULL;
    return policy_walk_close(&walk) && are_of_new_nodes ? policy.known : 0;
}

/* Takes the policy. `active` is NULL if the successor needs a core of its own. */
static int successor_open(struct successor *s, struct shared_bytes *policy,
                          const struct machine *active, struct errbuf *e)
{
    *s = (struct successor){.shared = policy};
    int err = packed_policy_open(&s->packed, &policy->bytes, e);
    if (err == ERR_OK && active != NULL && active->core != NULL &&
        active->core->rules >= RULES_APPENDED_NODES)
        s->packed.known = find_appended(active, s->packed);
    return err != ERR_OK || policy->is_valid ? err : policy_validate(&s->packed, e);
}

static struct shared_bytes *share(const struct machine *machine, const ProtobufCBinaryData *bytes)
{
    bool is_left_out = bytes->len == 0 && machine->at_hand != NULL;
    struct shared_bytes *shared =
        is_left_out ? shared_bytes_keep(machine->at_hand) : shared_bytes_new(bytes);
    PRE(shared != NULL);
    return shared;
}

int successor_restore(struct successor *s, const struct machine *machine,
                      const Ephor__Snapshot *snapshot, struct errbuf *e)
{
    struct core_shape shape;
    if (successor_open(s, share(machine, &snapshot->policy), NULL, e) != ERR_OK)
        return ERR_CORRUPT;
    if (snapshot->written_policy.len > 0) {
        s->written = share(machine, &snapshot->written_policy);
        if (policy_validate_bytes(&s->written->bytes, e) != ERR_OK ||
            field_count(&s->written->bytes, POLICY_SERVICES) !=
                s->packed.services - s->packed.few->n_discovered_services)
            return err_set(e, ERR_CORRUPT, "the snapshot contains a damaged policy");
    }
    s->appended = (struct appended){snapshot->appended_nodes, snapshot->appended_checks};
    size_t vips = s->packed.few->n_vips;
    if (!snapshot_shape(snapshot->core.data, snapshot->core.len, &shape) || shape.vips < vips ||
        shape.vips > vips + 10000)
        return err_set(e, ERR_CORRUPT, "the snapshot is damaged or of another version");
    s->core = make_core(s, shape.vips - (uint32_t)vips);
    s->core->policy_index = snapshot->policy_index;
    s->core->policy_file = policy_digest_number(snapshot->policy_digest);
    if (!snapshot_read(s->core, snapshot->core.data, snapshot->core.len))
        return err_set(e, ERR_CORRUPT, "the snapshot is damaged");
    diagnose_report(s->core, NULL);
    return ERR_OK;
}

struct shared_bytes *successor_activate(struct machine *machine, struct successor *s,
                                        const char *digest)
{
    struct shared_bytes *old = machine->shared_policy;
    if (machine->written_policy != NULL) {
        shared_bytes_drop(old);
        old = machine->written_policy;
    }
    machine->written_policy = s->written;
    machine->written_checks =
        s->written == NULL ? 0 : (uint32_t)field_count(&s->written->bytes, POLICY_CHECKS);
    if (s->core != machine->core)
        free(machine->core);
    ephor__policy__free_unpacked(machine->policy, NULL);
    free(machine->service_places);
    free(s->fates);
    machine->core = s->core;
    machine->policy = s->packed.few;
    machine->service_places = policy_service_places(&s->shared->bytes);
    PRE(machine->service_places != NULL);
    machine->shared_policy = s->shared;
    machine->appended = s->appended;
    machine->many = s->packed.many;
    machine->source = s->packed.source;
    machine->policy_index = s->core->policy_index;
    text_copy(machine->policy_digest, sizeof(machine->policy_digest), digest);
    return old;
}

/* A patch has to fit even if nodes are discovered while it is on its way. */
static struct policy_version active_version(const struct machine *machine)
{
    if (machine->core == NULL)
        return (struct policy_version){.core = NULL};
    if (machine->written_policy != NULL)
        return (struct policy_version){machine->written_policy->bytes, NULL};
    return (struct policy_version){machine->shared_policy->bytes, machine->core};
}

static void remember(struct machine *machine, const Ephor__PolicyAdopted *adopted, int64_t wall_ms,
                     struct shared_bytes *old)
{
    struct past_policy policy = {.index = machine->policy_index, .wall_ms = wall_ms};
    text_copy(policy.author, sizeof(policy.author), adopted->author);
    text_copy(policy.changes, sizeof(policy.changes), adopted->changes);
    text_copy(policy.digest, sizeof(policy.digest), adopted->digest);
    history_add(&machine->history, &policy, old);
}

/* Without `replaces`, even the active policy counts as a new one. */
static bool is_active(const struct machine *machine, const Ephor__PolicyAdopted *adopted)
{
    return adopted->replaces[0] != '\0' && machine->core != NULL &&
           strcmp(adopted->digest, machine->policy_digest) == 0;
}

static bool changes_nothing(const struct machine *machine, const Ephor__PolicyAdopted *adopted)
{
    return is_active(machine, adopted) && retired_nodes_find_idle(machine) == NULL;
}

/* All controllers have to come to the same result. One that lacks the memory ends here, and applies
 * the entry again after its restart. */
static bool fill_successor(struct successor *s, struct shared_bytes *policy,
                           const struct machine *active, char *refusal)
{
    struct errbuf e = {.text = ""};
    int err = successor_open(s, policy, active, &e);
    PRE(err != ERR_NOMEM);
    text_copy(refusal, LINE_SIZE, e.text);
    if (err == ERR_OK && s->packed.known == 0)
        s->core = make_core(s, 0);
    return err == ERR_OK;
}

/* Replaces the policy of a successor by one with more nodes. */
static bool refill_successor(struct successor *s, struct shared_bytes *policy, char *refusal)
{
    struct shared_bytes *written = s->written;
    s->written = NULL;
    successor_close(s);
    text_format(refusal, LINE_SIZE, "with the discovered nodes there would be more than %d checks",
                GRAFTED_CHECKS_MAX);
    bool is_valid = policy != NULL && fill_successor(s, policy, NULL, refusal);
    s->written = written;
    return is_valid;
}

static bool keep_retired(struct successor *s, const struct machine *machine, char *refusal)
{
    struct shared_bytes *policy =
        s->core == NULL ? NULL : retired_nodes_append(machine, s->core, &s->shared->bytes);
    return policy == NULL || refill_successor(s, policy, refusal);
}

/* Discovered nodes stay if the new policy would admit them. */
static bool keep_discovered(struct successor *s, const struct machine *machine, char *refusal)
{
    if (s->packed.few->n_sources == 0)
        return true;
    s->written = shared_bytes_keep(s->shared);
    if (machine->core == NULL)
        return true;
    struct instance *instances = calloc(machine->policy->n_nodes + 1, sizeof(*instances));
    size_t count = 0;
    PRE(instances != NULL);
    for (size_t i = 0; i < machine->policy->n_nodes; i++) {
        const Ephor__Node *node = machine->policy->nodes[i];
        if (node->discovered == NULL || core_find_node(s->core, node->name) != NONE)
            continue;
        const struct instance instance = {
            discovery_find_source(s->packed.few, node->discovered->source),
            discovery_target_of(node)};
        if (instance.source != NULL && discovery_admits(instance.source, &instance.target, refusal))
            instances[count++] = instance;
    }
    bool is_valid =
        count + machine->policy->n_discovered_services == 0 ||
        refill_successor(s, graft(&s->written->bytes, instances, count, machine, NULL), refusal);
    free(instances);
    return is_valid;
}

/* A controller of an earlier version would refuse the policy, and so all have to. A new cluster
 * begins with earlier rules, too, but may already have that many. */
static bool fits_rules(const struct successor *s, const struct machine *machine, char *refusal)
{
    if (s->packed.few->n_discovered_services > 0) {
        text_copy(refusal, LINE_SIZE, "only sources may add discovered services");
        return false;
    }
    if (machine->core != NULL && machine->core->rules < RULES_DISCOVERED_SERVICES &&
        discovered_services_are_used(s->packed.few) &&
        !discovered_services_are_used(machine->policy)) {
        text_copy(refusal, LINE_SIZE,
                  "services can be discovered once all controllers have this version");
        return false;
    }
    if (machine->core == NULL || machine->core->rules >= RULES_MANY_RECEIVERS ||
        machine->policy->n_receivers > RECEIVERS_FIRST_MAX ||
        s->packed.few->n_receivers <= RECEIVERS_FIRST_MAX)
        return true;
    text_format(refusal, LINE_SIZE,
                "more than %d receivers can be applied once all controllers have this version",
                RECEIVERS_FIRST_MAX);
    return false;
}

static bool make_successor(struct successor *s, const struct machine *machine,
                           const Ephor__PolicyAdopted *adopted, char *refusal)
{
    const struct policy_version old = active_version(machine);
    if (adopted->replaces[0] != '\0' && strcmp(adopted->replaces, machine->policy_digest) != 0) {
        text_format(
            refusal, LINE_SIZE,
            "another policy became active in the meantime (number %llu): compare with that one",
            (unsigned long long)machine_policy_number(machine));
        return false;
    }
    bool is_patch =
        adopted->patch != NULL && (old.core == NULL || old.core->rules >= RULES_PATCHES);
    struct shared_bytes *policy =
        is_patch ? policy_patch_apply(&old, adopted->patch) : share(machine, &adopted->policy);
    text_copy(refusal, LINE_SIZE, "the change does not fit the active policy: apply it again");
    return policy != NULL && fill_successor(s, policy, machine, refusal) &&
           fits_rules(s, machine, refusal) && keep_discovered(s, machine, refusal) &&
           keep_retired(s, machine, refusal);
}

/* Earlier versions would adopt more sources, and then add none of their nodes. */
static bool has_room_for_sources(const struct successor *s, const struct core *old, char *refusal)
{
    if (old == NULL || old->rules >= RULES_MANY_SOURCES || s->packed.few == NULL ||
        s->packed.few->n_sources <= EARLIER_SOURCES_MAX)
        return true;
    text_format(refusal, LINE_SIZE,
                "more than %d sources can be configured once all controllers have this version",
                EARLIER_SOURCES_MAX);
    return false;
}

/* Earlier versions would give the discovered nodes other checks and services. */
static bool knows_target_texts(const struct successor *s, const struct core *old, char *refusal)
{
    if (old == NULL || old->rules >= RULES_TARGET_TEXTS || s->packed.few == NULL ||
        !blanks_need_texts(s->packed.few))
        return true;
    text_copy(refusal, LINE_SIZE,
              "discovery can use $URL$, $DNSNAME$ and labels in any script once "
              "all controllers have this version");
    return false;
}

static bool has_spread_dependant(const struct core *core)
{
    for (int32_t i = 0; i < core_service_count(core); i++)
        if (core_service(core, i)->is_spread &&
            dependency_next(core, i, DEPENDENCY_REQUIRES, NONE) != NONE)
            return true;
    return false;
}

/* Earlier versions would adopt such a service, and ignore what it requires. */
static bool can_order_clones(const struct successor *s, const struct core *old, char *refusal)
{
    if (old == NULL || old->rules >= RULES_PLANNER || s->core == NULL ||
        !has_spread_dependant(s->core) || has_spread_dependant(old))
        return true;
    text_copy(refusal, LINE_SIZE,
              "a service with active = \"all\" can require others once all controllers have "
              "this version");
    return false;
}

bool machine_may_adopt(const struct machine *machine, const Ephor__PolicyAdopted *adopted,
                       Ephor__PolicyPatch **patch, char *refusal)
{
    const struct policy_version old = active_version(machine);
    struct successor s = {.core = NULL};
    if (changes_nothing(machine, adopted))
        return true;
    bool may_adopt = make_successor(&s, machine, adopted, refusal) &&
                     has_room_for_sources(&s, machine->core, refusal) &&
                     knows_target_texts(&s, machine->core, refusal) &&
                     can_order_clones(&s, machine->core, refusal) &&
                     (s.core == NULL || core_may_adopt(s.core, machine->core, refusal));
    if (may_adopt && patch != NULL && (old.core == NULL || old.core->rules >= RULES_PATCHES))
        *patch = policy_patch_make(&old, &(struct policy_version){adopted->policy, s.core});
    successor_close(&s);
    return may_adopt;
}

static void append_nodes(struct successor *s, const struct machine *machine,
                         const Ephor__Fact *fact, struct effects *effects)
{
    const struct fact tick = {.kind = FACT_TICK,
                              .index = machine->index,
                              .term = machine->term,
                              .at_ms = fact->at_ms,
                              .wall_ms = fact->wall_ms};
    const struct core_shape before = machine->core->shape;
    uint32_t nodes = (uint32_t)s->packed.few->n_nodes - before.nodes,
             checks = (uint32_t)s->packed.checks - before.checks;
    s->appended =
        (struct appended){machine->appended.nodes + nodes, machine->appended.checks + checks};
    s->core = machine->core;
    s->core->policy_file = policy_digest_number(fact->policy->digest);
    core_grow(s->core, nodes, checks);
    bool is_filled = policy_fill_appended(&s->packed, s->core, &before);
    PRE(is_filled);
    core_adopt_appended(s->core, &before, &tick, effects);
}

static bool carry_state(struct successor *s, struct machine *machine, const Ephor__Fact *fact,
                        struct effects *effects, char *refusal)
{
    if (s->core == NULL) {
        append_nodes(s, machine, fact, effects);
        return true;
    }
    uint32_t retiring = core_retiring(machine->core, s->core);
    if (retiring > 0) {
        free(s->core);
        s->core = make_core(s, retiring);
    }
    s->core->term = machine->term;
    if (machine->core == NULL && fact->policy->rules >= RULES_NAMED)
        s->core->rules = fact->policy->rules;
    if (machine->core != NULL && machine->core->rules >= RULES_HEALTH &&
        fact->body_case == EPHOR__FACT__BODY_POLICY)
        changed_checks_mark(s->core, &s->shared->bytes, machine->core,
                            &machine->shared_policy->bytes);
    s->core->policy_file =
        policy_digest_number(fact->body_case == EPHOR__FACT__BODY_POLICY ? fact->policy->digest
                                                                         : machine->policy_digest);
    if (machine->core != NULL && core_may_adopt(s->core, machine->core, refusal))
        s->fates = former_definitions_adopt(machine, s->core, &s->shared->bytes);
    return core_adopt(s->core, machine->core, machine->index, fact->at_ms, fact->wall_ms, effects,
                      refusal);
}

static void journal_consequence(void *effects, const struct consequence *c)
{
    journal_add(effects, c->kind == CONSEQUENCE_UNMANAGED ? SEVERITY_WARNING : SEVERITY_INFO,
                EVENT_POLICY, c->service, "%s", c->text);
}

bool adoption_foresee(struct machine *machine, const ProtobufCBinaryData *policy,
                      consequence_fn *report, void *data)
{
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    Ephor__Fact fact = EPHOR__FACT__INIT;
    struct effects *effects = calloc(1, sizeof(*effects));
    struct successor s = {.core = NULL};
    char refusal[LINE_SIZE];
    PRE(effects != NULL);
    effects->is_logged = true;
    adopted.policy = *policy;
    fact.body_case = EPHOR__FACT__BODY_POLICY;
    fact.policy = &adopted;
    fact.at_ms = machine->core->at_ms;
    fact.wall_ms = machine->core->wall_ms;
    machine->index = machine->core->index + 1;
    machine->term = machine->core->term;
    bool is_valid = make_successor(&s, machine, &adopted, refusal) &&
                    (s.core == NULL || carry_state(&s, machine, &fact, effects, refusal));
    if (s.fates != NULL)
        consequences_list(machine->core, s.core, s.fates, report, data);
    successor_close(&s);
    free(effects);
    return is_valid;
}

static void activate(struct machine *machine, struct successor *s, const Ephor__Fact *fact,
                     struct effects *effects)
{
    char digest[DIGEST_SIZE];
    bool is_same = fact->body_case != EPHOR__FACT__BODY_POLICY || is_active(machine, fact->policy);
    text_copy(digest, sizeof(digest), is_same ? machine->policy_digest : fact->policy->digest);
    if (s->core != machine->core)
        timeline_adopt(machine, s->core);
    if (moves_newest_index(&machine->moves) > machine->policy_index &&
        s->core->rules >= RULES_TIMELINE)
        notifications_keep_moves(&machine->notifications, machine->policy, machine->policy_index);
    if (machine->core != NULL && machine->core->rules >= RULES_PATCHES) {
        machine->previous_policy_index = machine->policy_index;
        renumbering_make(&machine->previous_checks, s->core, machine->core, NOUN_CHECK);
    }
    if (!is_same) {
        saved_downtimes_store(machine, s->core);
        machine->has_renamed = renames_follow(machine, s->core, effects);
        renames_follow_receivers(machine, s->packed.few);
    }
    struct label_change labels;
    label_downtimes_prepare(&labels, machine, s->core);
    struct shared_bytes *old = successor_activate(machine, s, digest);
    label_downtimes_follow(&labels, machine, effects);
    if (is_same) { /* Only discovered or retired nodes differ, which is nothing to roll back. */
        shared_bytes_drop(old);
    } else {
        remember(machine, fact->policy, fact->wall_ms, old);
        source_states_adopt(&machine->sources, machine->policy, machine->core);
    }
    notifications_adopt(&machine->notifications, machine->policy);
    passive_waits_store(&machine->passive_waits, machine->core, NULL, 0);
}

bool adoption_graft(struct machine *machine, const struct instance *instances, size_t count,
                    const Ephor__Fact *fact, struct effects *effects, char *refusal)
{
    struct successor s = {.written = shared_bytes_keep(machine->written_policy)};
    if (!refill_successor(&s, graft(&s.written->bytes, instances, count, machine, fact), refusal) ||
        !keep_retired(&s, machine, refusal) || !carry_state(&s, machine, fact, effects, refusal)) {
        successor_close(&s);
        return false;
    }
    activate(machine, &s, fact, effects);
    return true;
}

bool adoption_apply(struct machine *machine, const Ephor__Fact *fact, struct effects *effects)
{
    const Ephor__PolicyAdopted *adopted = fact->policy;
    char refusal[LINE_SIZE] = "its times are none";
    struct successor s = {.core = NULL};
    if (changes_nothing(machine, adopted)) {
        journal_reply(effects, true, "unchanged");
        return false;
    }
    if (!fact_has_times(fact) || !make_successor(&s, machine, adopted, refusal) ||
        !carry_state(&s, machine, fact, effects, refusal)) {
        journal_add(effects, SEVERITY_ERROR, EVENT_REFUSED, "policy", "%s", refusal);
        journal_reply(effects, false, "%s", refusal);
        successor_close(&s);
        return false;
    }
    if (s.fates != NULL && s.core->rules >= RULES_PLANNER)
        consequences_list(machine->core, s.core, s.fates, journal_consequence, effects);
    activate(machine, &s, fact, effects);
    if (adopted->changes[0] != '\0')
        journal_add(effects, SEVERITY_INFO, EVENT_POLICY, machine->core->name, "by %s: %s",
                    adopted->author, adopted->changes);
    retired_nodes_report(machine, effects);
    journal_reply(effects, true, "adopted");
    return true;
}
