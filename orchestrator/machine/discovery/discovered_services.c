#include "orchestrator/machine/discovery/discovered_services.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/machine/discovery/discovery.h"
#include "orchestrator/machine/machine.h"

#include <ctype.h>
#include <string.h>
#include <xxhash.h>

enum {
    KEY_SIZE = 2 * NAME_SIZE + SERVICE_LABELS_MAX * TARGET_LABEL_SIZE,
    HASH_DIGITS = 8,
    CHANGES_MAX = 1000, /* of each kind, in one fact */
    CHANGES_SIZE_MAX = 128 << 10,
};

static int32_t first_discovered(const struct machine *machine)
{
    return core_service_count(machine->core) - (int32_t)machine->policy->n_discovered_services;
}

const Ephor__DiscoveredService *discovered_service_at(const struct machine *machine,
                                                      int32_t service)
{
    int32_t i = machine->policy == NULL ? NONE : service - first_discovered(machine);
    return i < 0 ? NULL : machine->policy->discovered_services[i];
}

bool source_may_supply(const struct machine *machine, const Ephor__Source *source, int32_t service)
{
    const Ephor__DiscoveredService *discovered = discovered_service_at(machine, service);
    for (size_t i = 0; discovered == NULL && i < source->n_patterns; i++)
        if (source->patterns[i]->member != NULL &&
            source->patterns[i]->member->service == (uint32_t)service)
            return true;
    return discovered != NULL && strcmp(discovered->source, source->name) == 0;
}

struct instance discovered_service_as_instance(const Ephor__Policy *policy,
                                               const Ephor__DiscoveredService *service)
{
    struct instance instance = {.source = discovery_find_source(policy, service->source),
                                .target = EPHOR__TARGET__INIT};
    instance.target.labels = service->labels;
    instance.target.n_labels = service->n_labels;
    return instance;
}

/* ---------------------------------------------------------------- names */

static void append(char text[KEY_SIZE], const char *separator, const char *more)
{
    size_t size = strlen(text);
    text_format(text + size, KEY_SIZE - size, "%s%s", separator, more == NULL ? "" : more);
}

/* The key says which service is meant. Names are too short for that, and only have ASCII. */
static const char *write_key(const struct instance *instance, char key[KEY_SIZE])
{
    const Ephor__ServiceModel *model = instance->source->services;
    text_copy(key, KEY_SIZE, instance->source->name);
    append(key, "\n", model->prefix);
    for (size_t i = 0; i < model->n_by; i++)
        append(key, "\n", instance_label(instance, model->by[i]));
    return key;
}

/* Each attempt but the first has a hash. So has a name that would lose letters. */
static void write_name(const struct instance *instance, uint32_t attempt, char name[NAME_SIZE])
{
    const Ephor__ServiceModel *model = instance->source->services;
    char values[KEY_SIZE], text[KEY_SIZE] = "", key[KEY_SIZE];
    text_copy(values, KEY_SIZE, model->prefix);
    for (size_t i = 0; i < model->n_by; i++)
        append(values, i == 0 ? "" : "-", instance_label(instance, model->by[i]));
    /* The ids of the checks of nodes and addresses begin with these words. */
    if (!isascii(values[0]) || !isalpha((unsigned char)values[0]) || strcmp(values, "node") == 0 ||
        strcmp(values, "vip") == 0)
        append(text, instance->source->name, "-");
    append(text, "", values);
    bool needs_hash = attempt > 0 || strlen(text) >= NAME_SIZE;
    size_t size = 0;
    for (const char *c = text; *c != '\0' && size < NAME_SIZE - 1; c++) {
        needs_hash |= !isascii(*c);
        if (isascii(*c))
            name[size++] = (char)(isalnum((unsigned char)*c) || *c == '_' ? *c : '-');
        if (*c == '%')
            c += strnlen(c + 1, 2); /* See label_encode. */
    }
    name[size] = '\0';
    if (!needs_hash)
        return;
    while (size > NAME_SIZE - HASH_DIGITS - 2 || (size > 0 && name[size - 1] == '-'))
        size--;
    write_key(instance, key);
    text_format(name + size, HASH_DIGITS + 2, "-%0*x", HASH_DIGITS,
                (unsigned)XXH32(key, strlen(key), attempt));
}

bool discovered_service_name(const struct instance *instance, char name[NAME_SIZE])
{
    for (size_t i = 0; i < instance->source->n_patterns; i++) {
        const Ephor__Pattern *p = instance->source->patterns[i];
        if (p->member != NULL && p->member->service == SERVICE_OF_MODEL &&
            instance_matches(instance, p->select, p->n_select)) {
            write_name(instance, 0, name);
            return true;
        }
    }
    return false;
}

int32_t discovered_service_find(const struct machine *machine, const struct instance *instance)
{
    enum { ATTEMPTS = 4 }; /* The third is needed only if two hashes collide. */
    char name[NAME_SIZE], key[KEY_SIZE], other_key[KEY_SIZE];
    int32_t configured = NONE;
    write_key(instance, key);
    for (uint32_t attempt = 0; attempt < ATTEMPTS; attempt++) {
        write_name(instance, attempt, name);
        int32_t number = core_find_service(machine->core, name);
        const Ephor__DiscoveredService *service = discovered_service_at(machine, number);
        if (service == NULL) {
            configured = attempt == 0 ? number : configured;
            continue;
        }
        const struct instance other = discovered_service_as_instance(machine->policy, service);
        if (strcmp(write_key(&other, other_key), key) == 0)
            return number;
    }
    return configured;
}

/* ---------------------------------------------------------------- services without members */

static bool is_empty_of(const Ephor__DiscoveredService *service, const char *source)
{
    return service != NULL && service->empty_since_ms != 0 && strcmp(service->source, source) == 0;
}

/* The members limit the number of services, and the same limit applies to those without any. */
static int64_t room_for_empty(const Ephor__Policy *policy, const Ephor__Source *source)
{
    int64_t room = source->nodes_max;
    for (size_t i = 0; i < policy->n_discovered_services; i++)
        room -= is_empty_of(policy->discovered_services[i], source->name);
    return room;
}

static bool may_begin(const struct machine *machine, const struct instance *group)
{
    char name[NAME_SIZE];
    if (!discovery_has_valid_labels(&group->target) || !discovered_service_name(group, name))
        return false;
    int32_t namesake = core_find_service(machine->core, name);
    return namesake == NONE || namesake >= first_discovered(machine);
}

/* A service that has lost members is not ok, and its end would look like a recovery. */
static bool may_end(const struct machine *machine, const Ephor__Source *source, int32_t number,
                    bool is_crowded, int64_t at_ms)
{
    const Ephor__DiscoveredService *service = discovered_service_at(machine, number);
    if (!is_empty_of(service, source->name))
        return false;
    const struct service *s = core_service(machine->core, number);
    return s->verdict == STATE_OK && core_service_more(machine->core, s)->pool.vacant == 0 &&
           (is_crowded || service->empty_since_ms <= at_ms - source->keep_absent_ms);
}

void discovered_services_compare(const struct machine *machine, const Ephor__Source *source,
                                 const Ephor__SourceAnswer *answer, int64_t at_ms,
                                 struct arena *arena, Ephor__SourceChange *change)
{
    const Ephor__Policy *policy = machine->policy;
    struct text_map unknown = {.tree = NULL};
    char key[KEY_SIZE];
    if (source->services == NULL || answer->problem[0] != '\0' || answer->is_partial)
        return;
    int64_t room = room_for_empty(policy, source);
    change->empty_groups = arena_take(arena, CHANGES_MAX * sizeof(void *));
    change->ended_services = arena_take(arena, CHANGES_MAX * sizeof(void *));
    PRE(change->empty_groups != NULL && change->ended_services != NULL);
    for (size_t i = 0; i < answer->n_empty_groups; i++) {
        const struct instance group = {.source = source, .target = *answer->empty_groups[i]};
        text_map_set(&unknown, write_key(&group, key), answer->empty_groups[i]);
    }
    for (size_t i = 0; i < policy->n_discovered_services; i++) {
        const Ephor__DiscoveredService *service = policy->discovered_services[i];
        if (strcmp(service->source, source->name) != 0)
            continue;
        const struct instance known = discovered_service_as_instance(policy, service);
        if (text_map_get(&unknown, write_key(&known, key)) != NULL)
            text_map_set(&unknown, key, NULL);
        else if (change->n_ended_services < CHANGES_MAX &&
                 may_end(machine, source, first_discovered(machine) + (int32_t)i,
                         room + (int64_t)change->n_ended_services < 0, at_ms))
            change->ended_services[change->n_ended_services++] = service->name;
    }
    room = room < CHANGES_MAX ? room : CHANGES_MAX;
    for (size_t i = 0, size = 0; i < answer->n_empty_groups && size < CHANGES_SIZE_MAX; i++) {
        const struct instance group = {.source = source, .target = *answer->empty_groups[i]};
        if (text_map_get(&unknown, write_key(&group, key)) == NULL || !may_begin(machine, &group) ||
            --room < 0)
            continue;
        size += ephor__target__get_packed_size(&group.target);
        change->empty_groups[change->n_empty_groups++] = answer->empty_groups[i];
    }
    text_map_close(&unknown);
}

/* ---------------------------------------------------------------- during a graft */

static void *allocate(struct service_set *set, size_t count, size_t size)
{
    return text_map_allocate(&set->by_key, count * size);
}

/* The name is chosen unless it is given. */
static struct grafted_service *add(struct service_set *set, const struct instance *instance,
                                   const char *given)
{
    char key[KEY_SIZE], name[NAME_SIZE];
    struct grafted_service *s = allocate(set, 1, sizeof(*s));
    *s = (struct grafted_service){
        .message = EPHOR__DISCOVERED_SERVICE__INIT, .source = instance->source, .number = NONE};
    write_name(instance, 0, name);
    s->namesake = text_map_get(&set->configured, name);
    for (uint32_t attempt = 1; given == NULL && text_map_get(&set->taken, name) != NULL; attempt++)
        write_name(instance, attempt, name);
    s->message.name = text_map_set(&set->taken, given != NULL ? given : name, s);
    s->message.source = instance->source->name;
    s->message.labels = instance->target.labels;
    s->message.n_labels = instance->target.n_labels;
    text_map_set(&set->by_key, write_key(instance, key), s);
    return s;
}

struct grafted_service *service_set_find(struct service_set *set, const struct instance *instance)
{
    char key[KEY_SIZE];
    struct grafted_service *known = text_map_get(&set->by_key, write_key(instance, key));
    return known != NULL ? known : add(set, instance, NULL);
}

static void put_in_policy(struct service_set *set, struct grafted_service *s, int64_t empty_ms)
{
    Ephor__Policy *policy = set->policy;
    if (s->number != NONE)
        return;
    Ephor__Service *service = allocate(set, 1, sizeof(*service));
    *service = *s->source->services->service;
    service->name = s->message.name;
    s->message.empty_since_ms = empty_ms > 0 ? empty_ms : 1;
    s->number = (int32_t)policy->n_services;
    policy->services[policy->n_services++] = service;
    policy->discovered_services[policy->n_discovered_services++] = &s->message;
}

void service_set_join(struct service_set *set, struct grafted_service *s,
                      const struct instance *instance)
{
    Ephor__DiscoveredService *own = &s->message;
    char **labels = s->has_members ? own->labels : instance->target.labels;
    size_t count = s->has_members ? own->n_labels : instance->target.n_labels;
    put_in_policy(set, s, 0);
    if (!s->has_members)
        own->labels = allocate(set, count, sizeof(char *));
    s->has_members = true;
    own->empty_since_ms = 0;
    own->n_labels = 0;
    for (size_t i = 0; i < count; i++) {
        const char *value = instance_label(instance, labels[i]), *sign = strchr(labels[i], '=');
        if (value != NULL && sign != NULL && strcmp(value, sign + 1) == 0)
            own->labels[own->n_labels++] = labels[i];
    }
}

/* Commands name services, nodes and addresses alike, so a source must not take any of these names.
 */
static void reserve_names(struct service_set *set)
{
    const Ephor__Policy *policy = set->policy;
    for (size_t i = 0; i < policy->n_services; i++) {
        text_map_set(&set->configured, policy->services[i]->name, policy->services[i]);
        text_map_set(&set->taken, policy->services[i]->name, set);
    }
    for (size_t i = 0; i < policy->n_nodes; i++)
        text_map_set(&set->taken, policy->nodes[i]->name, set);
    for (size_t i = 0; i < policy->n_vips; i++)
        text_map_set(&set->taken, policy->vips[i]->name, set);
}

/* Returns for each service of the active policy whether the fact ends it. */
static bool *find_ended(struct service_set *set, const struct machine *machine,
                        const Ephor__Fact *fact)
{
    bool *ends = allocate(set, machine->core->shape.services, sizeof(bool));
    if (fact != NULL && fact->body_case == EPHOR__FACT__BODY_ACCEPT_ABSENCE) {
        for (size_t i = 0; i < fact->accept_absence->n_nodes; i++) {
            int32_t number = core_find_service(machine->core, fact->accept_absence->nodes[i]);
            if (is_empty_of(discovered_service_at(machine, number), fact->accept_absence->source))
                ends[number] = true;
        }
    } else if (fact != NULL && fact->body_case == EPHOR__FACT__BODY_SOURCE_CHANGE) {
        const Ephor__SourceChange *change = fact->source_change;
        const Ephor__Source *source = discovery_find_source(machine->policy, change->source);
        bool is_crowded = room_for_empty(machine->policy, source) < 0;
        for (size_t i = 0; i < change->n_ended_services; i++) {
            int32_t number = core_find_service(machine->core, change->ended_services[i]);
            if (may_end(machine, source, number, is_crowded, fact->at_ms))
                ends[number] = true;
        }
    }
    return ends;
}

/* A service from which a new policy takes all members ends at once: it was not scaled to zero. */
static void keep_active(struct service_set *set, const struct machine *machine,
                        const Ephor__Fact *fact)
{
    const bool *ends = find_ended(set, machine, fact) + first_discovered(machine);
    for (size_t i = 0; i < machine->policy->n_discovered_services; i++) {
        char key[KEY_SIZE], old_key[KEY_SIZE];
        const Ephor__DiscoveredService *old = machine->policy->discovered_services[i];
        const struct instance before = discovered_service_as_instance(machine->policy, old),
                              now = discovered_service_as_instance(set->policy, old);
        if (ends[i] || now.source == NULL || now.source->services == NULL ||
            strcmp(write_key(&before, old_key), write_key(&now, key)) != 0 ||
            text_map_get(&set->taken, old->name) != NULL)
            continue;
        struct grafted_service *s = add(set, &now, old->name);
        if (fact != NULL)
            put_in_policy(set, s, old->empty_since_ms != 0 ? old->empty_since_ms : fact->at_ms);
        else if (old->empty_since_ms != 0 && discovered_service_name(&now, key))
            put_in_policy(set, s, old->empty_since_ms);
    }
}

static void add_empty_groups(struct service_set *set, const struct machine *machine,
                             const Ephor__SourceChange *change, int64_t at_ms)
{
    const Ephor__Source *source = discovery_find_source(set->policy, change->source);
    int64_t room = room_for_empty(machine->policy, source);
    for (size_t i = 0; i < change->n_empty_groups && (int64_t)i < room; i++) {
        const struct instance group = {.source = source, .target = *change->empty_groups[i]};
        if (may_begin(machine, &group))
            put_in_policy(set, service_set_find(set, &group), at_ms);
    }
}

void service_set_open(struct service_set *set, Ephor__Policy *policy, const struct machine *machine,
                      const Ephor__Fact *fact, size_t more)
{
    bool is_change = fact != NULL && fact->body_case == EPHOR__FACT__BODY_SOURCE_CHANGE;
    *set = (struct service_set){.policy = policy};
    if (!discovered_services_are_used(policy))
        return;
    reserve_names(set);
    more += machine->policy->n_discovered_services +
            (is_change ? fact->source_change->n_empty_groups : 0);
    Ephor__Service **services = allocate(set, policy->n_services + more, sizeof(void *));
    for (size_t i = 0; i < policy->n_services; i++)
        services[i] = policy->services[i];
    policy->services = services;
    policy->discovered_services = allocate(set, more, sizeof(void *));
    policy->n_discovered_services = 0;
    keep_active(set, machine, fact);
    if (is_change)
        add_empty_groups(set, machine, fact->source_change, fact->at_ms);
}

void service_set_close(struct service_set *set)
{
    text_map_close(&set->by_key);
    text_map_close(&set->configured);
    text_map_close(&set->taken);
}
