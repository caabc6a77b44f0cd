#include "orchestrator/machine/discovery/graft.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/machine/discovery/limits.h"
#include "orchestrator/machine/policy/policy_pack.h"

#include <stdlib.h>
#include <string.h>

enum { LIST_MAX = 1 << 30, FILLED_MAX = 4 << 20 };

struct graft {
    struct arena arena;
    Ephor__Policy *policy;
    struct buf members, checks; /* These are the growing arrays of the policy. */
    struct buf text;
};

/* Returns a copy of an array with room for more elements. */
static void *extend(struct graft *g, const void *array, size_t count, size_t more, size_t size)
{
    void *copy = arena_take(&g->arena, (count + more) * size + 1);
    PRE(copy != NULL);
    return count == 0 ? copy : memcpy(copy, array, count * size);
}

static void *copy_of(struct graft *g, const void *bytes, size_t size)
{
    return extend(g, bytes, 1, 0, size);
}

static size_t count_of(const struct buf *list)
{
    PRE(!list->failed);
    return list->size / sizeof(void *);
}

/* ---------------------------------------------------------------- one instance */

/* Providers receive the labels, which may name the machine in a cloud. */
static void add_provider_labels(struct graft *g, Ephor__Node *node, const struct instance *instance)
{
    char *label;
    node->n_labels = 0;
    node->labels =
        extend(g, NULL, 0, instance->source->n_labels + instance->target.n_labels, sizeof(char *));
    for (size_t at = 0; (label = instance_next_label(instance, &at)) != NULL;)
        node->labels[node->n_labels++] = label;
}

static Ephor__Node *make_node(struct graft *g, const struct instance *instance)
{
    Ephor__Discovered discovered = EPHOR__DISCOVERED__INIT;
    discovered.source = instance->source->name;
    discovered.port = instance->target.port;
    discovered.labels = instance->target.labels;
    discovered.n_labels = instance->target.n_labels;
    Ephor__Node *node = copy_of(g, instance->source->node, sizeof(*node));
    node->name = instance->target.name;
    node->address = instance->target.address;
    node->discovered = copy_of(g, &discovered, sizeof(discovered));
    if (node->transport == EPHOR__TRANSPORT__SSH)
        add_provider_labels(g, node, instance);
    return node;
}

static void add_check(struct graft *g, const Ephor__Check *model, const struct instance *instance,
                      size_t target)
{
    char missing[NAME_SIZE], **place;
    Ephor__Check *check = copy_of(g, model, sizeof(*check));
    check->target = (uint32_t)target;
    check->argv = extend(g, model->argv, model->n_argv, 0, sizeof(char *));
    check->params = extend(g, model->params, model->n_params, 0, sizeof(char *));
    if (check->port >= BLANK_PORT_IF_ANY)
        check->port = instance->target.port;
    for (size_t i = 0; (place = blanks_place(check, i)) != NULL; i++) {
        if (strstr(*place, BLANK_BEGIN) == NULL)
            continue;
        buf_clear(&g->text);
        blanks_fill(*place, instance, &g->text, missing);
        *place = copy_of(g, buf_string(&g->text), g->text.size + 1);
    }
    buf_append(&g->checks, &check, sizeof(void *));
}

/* The patterns of one service are adjacent, and the first that matches makes the member. */
static void add_instance(struct graft *g, const struct instance *instance)
{
    Ephor__Policy *policy = g->policy;
    size_t node = policy->n_nodes++;
    uint32_t joined = UINT32_MAX;
    policy->nodes[node] = make_node(g, instance);
    for (size_t i = 0; i < instance->source->n_patterns; i++) {
        const Ephor__Pattern *pattern = instance->source->patterns[i];
        size_t target = node;
        if ((pattern->member != NULL && pattern->member->service == joined) ||
            !instance_matches(instance, pattern->select, pattern->n_select))
            continue;
        if (pattern->member != NULL) {
            Ephor__Member *member = copy_of(g, pattern->member, sizeof(*member));
            member->node = (uint32_t)node;
            joined = member->service;
            target = count_of(&g->members);
            buf_append(&g->members, &member, sizeof(void *));
        }
        for (size_t k = 0; k < pattern->n_checks; k++)
            add_check(g, pattern->checks[k], instance, target);
    }
}

/* ---------------------------------------------------------------- the whole */

static void list_holders(struct graft *g, Ephor__Check *check, uint32_t first, uint32_t end)
{
    check->nodes = extend(g, NULL, 0, end - first, sizeof(char *));
    check->node_addresses = extend(g, NULL, 0, end - first, sizeof(char *));
    check->n_nodes = check->n_node_addresses = end - first;
    for (uint32_t i = first; i < end; i++) {
        const Ephor__Node *node = g->policy->nodes[g->policy->members[i]->node];
        check->nodes[i - first] = node->name;
        check->node_addresses[i - first] = node->address;
    }
}

/* Members have to be grouped by service, and their checks have to follow them to their places. */
static void sort_members(struct graft *g)
{
    Ephor__Policy *policy = g->policy;
    Ephor__Member **unsorted = (void *)g->members.data;
    policy->n_members = count_of(&g->members);
    policy->members = extend(g, NULL, 0, policy->n_members, sizeof(void *));
    uint32_t *places = extend(g, NULL, 0, policy->n_members, sizeof(uint32_t));
    uint32_t *first = extend(g, NULL, 0, policy->n_services + 1, sizeof(uint32_t));
    for (size_t i = 0; i < policy->n_members; i++)
        places[i] = first[unsorted[i]->service + 1]++;
    for (size_t i = 0; i < policy->n_services; i++)
        first[i + 1] += first[i];
    for (size_t i = 0; i < policy->n_members; i++) {
        places[i] += first[unsorted[i]->service];
        policy->members[places[i]] = unsorted[i];
    }
    for (size_t i = 0; i < policy->n_checks; i++) {
        Ephor__Check *check = policy->checks[i];
        if (check->scope == EPHOR__SCOPE__MEMBER)
            check->target = places[check->target];
        if (check->scope != EPHOR__SCOPE__VIP || check->kind != EPHOR__CHECK_KIND__HOLDER)
            continue;
        uint32_t service = policy->vips[check->target]->service;
        list_holders(g, check, first[service], first[service + 1]);
    }
}

static void add_to_receiver(struct graft *g, Ephor__Receiver *r, const struct instance *instances,
                            size_t count)
{
    if (r->n_select == 0)
        return;
    r->nodes = extend(g, r->nodes, r->n_nodes, count, sizeof(r->nodes[0]));
    for (size_t i = 0; i < count; i++)
        if (instance_matches(&instances[i], r->select, r->n_select))
            r->nodes[r->n_nodes++] = (uint32_t)(g->policy->n_nodes - count + i);
}

struct shared_bytes *graft(const ProtobufCBinaryData *written, const struct instance *instances,
                           size_t count)
{
    struct graft g = {.policy = NULL};
    Ephor__Policy *policy = g.policy = policy_unpack(written, &g.arena);
    PRE(policy != NULL);
    buf_init(&g.members, LIST_MAX);
    buf_init(&g.checks, LIST_MAX);
    buf_init(&g.text, FILLED_MAX);
    buf_append(&g.members, policy->members, policy->n_members * sizeof(void *));
    buf_append(&g.checks, policy->checks, policy->n_checks * sizeof(void *));
    policy->nodes = extend(&g, policy->nodes, policy->n_nodes, count, sizeof(void *));
    for (size_t i = 0; i < count && count_of(&g.checks) <= GRAFTED_CHECKS_MAX; i++)
        add_instance(&g, &instances[i]);
    policy->checks = (void *)g.checks.data;
    policy->n_checks = count_of(&g.checks);
    struct shared_bytes *grafted = NULL;
    if (policy->n_checks <= GRAFTED_CHECKS_MAX) {
        sort_members(&g);
        for (size_t i = 0; i < policy->n_receivers; i++)
            add_to_receiver(&g, policy->receivers[i], instances, count);
        ProtobufCBinaryData bytes = policy_pack(policy);
        grafted = shared_bytes_new(&bytes);
        PRE(grafted != NULL);
        free(bytes.data);
    }
    buf_close(&g.members);
    buf_close(&g.checks);
    buf_close(&g.text);
    arena_close(&g.arena);
    return grafted;
}

/* ---------------------------------------------------------------- validation */

static bool is_valid_source(const struct packed_policy *policy, const Ephor__Source *source)
{
    for (size_t i = 0; i < source->n_patterns; i++) {
        const Ephor__Pattern *p = source->patterns[i];
        if (p->member != NULL && p->member->service >= policy->services)
            return false;
        for (size_t k = 0; k < p->n_checks; k++)
            if (p->checks[k]->scope !=
                (p->member == NULL ? EPHOR__SCOPE__NODE : EPHOR__SCOPE__MEMBER))
                return false;
    }
    return source->node != NULL && text_is_name(source->name);
}

static bool has_source(const Ephor__Policy *policy, const Ephor__Node *node)
{
    for (size_t i = 0; i < policy->n_sources; i++)
        if (strcmp(policy->sources[i]->name, node->discovered->source) == 0)
            return true;
    return false;
}

int graft_validate_sources(const struct packed_policy *policy, struct errbuf *e)
{
    const Ephor__Policy *few = policy->few;
    if (few->n_sources > SOURCES_MAX)
        return err_set(e, ERR_LIMIT, "more than %d sources", SOURCES_MAX);
    for (size_t i = 0; i < few->n_sources; i++)
        if (!is_valid_source(policy, few->sources[i]))
            return err_set(e, ERR_INVALID, "source %zu is incomplete", i);
    for (size_t i = 0; i < few->n_nodes; i++)
        if (few->nodes[i]->discovered != NULL && !has_source(few, few->nodes[i]))
            return err_set(e, ERR_INVALID, "node %s is from an unknown source",
                           few->nodes[i]->name);
    return ERR_OK;
}
