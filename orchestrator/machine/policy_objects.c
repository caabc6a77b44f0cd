/* The objects of a policy, sorted by name, and what belongs to which. */
#include "orchestrator/base/err.h"
#include "orchestrator/machine/policy_settings.h"

#include <stdlib.h>
#include <string.h>

static int by_name(const void *a, const void *b)
{
    const struct policy_object *left = a, *right = b;
    int order = strcmp(left->name, right->name);
    return order != 0 ? order : (left->number > right->number) - (left->number < right->number);
}

static int by_id(const void *a, const void *b, void *policy)
{
    const Ephor__Policy *p = policy;
    uint32_t left = *(const uint32_t *)a, right = *(const uint32_t *)b;
    int order = strcmp(p->checks[left]->id, p->checks[right]->id);
    return order != 0 ? order : (left > right) - (left < right);
}

static const char *name_of(const Ephor__Policy *p, enum policy_noun noun, size_t i)
{
    if (noun == POLICY_NODE)
        return p->nodes[i]->name;
    if (noun == POLICY_CHECK)
        return p->checks[i]->name;
    if (noun == POLICY_FENCE)
        return p->fences[i]->name;
    if (noun == POLICY_RECEIVER)
        return p->receivers[i]->name;
    return noun == POLICY_VIP ? p->vips[i]->name : p->services[i]->name;
}

static size_t count_of(const Ephor__Policy *p, enum policy_noun noun)
{
    const size_t counts[POLICY_NOUNS] = {p->n_nodes,    p->n_checks, p->n_vips,
                                         p->n_services, p->n_fences, p->n_receivers};
    return counts[noun];
}

/* Thousands of targets mostly share a few checks, which need not be sorted for each of them. */
static bool is_recent(const struct policy_object *list, size_t count, const char *name)
{
    enum { RECENT = 8 };
    for (size_t i = count > RECENT ? count - RECENT : 0; i < count; i++)
        if (strcmp(list[i].name, name) == 0)
            return true;
    return false;
}

/* Sorted, and of several with one name (checks of several targets) the first. Implied checks are a
 * setting of their VIP. */
static int sort_noun(struct policy_objects *objects, enum policy_noun noun)
{
    size_t count = count_of(objects->policy, noun), said = 0, kept = 0;
    struct policy_object *sorted = calloc(count + 1, sizeof(sorted[0]));
    objects->sorted[noun] = sorted;
    if (sorted == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < count; i++)
        if (noun != POLICY_CHECK || (!objects->policy->checks[i]->implied &&
                                     !is_recent(sorted, said, name_of(objects->policy, noun, i))))
            sorted[said++] = (struct policy_object){name_of(objects->policy, noun, i), (uint32_t)i};
    qsort(sorted, said, sizeof(sorted[0]), by_name);
    for (size_t i = 0; i < said; i++)
        if (i == 0 || strcmp(sorted[i].name, sorted[kept - 1].name) != 0)
            sorted[kept++] = sorted[i];
    objects->counts[noun] = kept;
    return ERR_OK;
}

/* From the last to the first, so that the lists have the order of the policy. */
static void make_lists(struct policy_objects *objects)
{
    const Ephor__Policy *p = objects->policy;
    for (size_t i = p->n_checks; i-- > 0;) {
        const Ephor__Check *c = p->checks[i];
        if (c->implied)
            continue;
        uint32_t *first = c->scope == EPHOR__SCOPE__NODE ? &objects->node_checks[c->target]
                          : c->scope == EPHOR__SCOPE__VIP
                              ? &objects->service_checks[p->vips[c->target]->service]
                              : &objects->service_checks[p->members[c->target]->service];
        objects->next_check[i] = *first;
        *first = (uint32_t)i + 1;
    }
    for (size_t i = p->n_vips; i-- > 0;) {
        uint32_t *first = &objects->service_vips[p->vips[i]->service];
        objects->next_vip[i] = *first;
        *first = (uint32_t)i + 1;
    }
    for (size_t i = p->n_members; i-- > 0;)
        objects->first_member[p->members[i]->service] = (uint32_t)i + 1;
}

static uint32_t *new_numbers(size_t count)
{
    return calloc(count + 1, sizeof(uint32_t));
}

int policy_objects_init(struct policy_objects *objects, const Ephor__Policy *p)
{
    *objects = (struct policy_objects){.policy = p};
    objects->by_id = new_numbers(p->n_checks);
    objects->next_check = new_numbers(p->n_checks);
    objects->node_checks = new_numbers(p->n_nodes);
    objects->service_checks = new_numbers(p->n_services);
    objects->service_vips = new_numbers(p->n_services);
    objects->first_member = new_numbers(p->n_services);
    objects->next_vip = new_numbers(p->n_vips);
    if (objects->by_id == NULL || objects->next_check == NULL || objects->node_checks == NULL ||
        objects->service_checks == NULL || objects->service_vips == NULL ||
        objects->first_member == NULL || objects->next_vip == NULL)
        return ERR_NOMEM;
    for (int noun = 0; noun < POLICY_NOUNS; noun++)
        if (sort_noun(objects, (enum policy_noun)noun) != ERR_OK)
            return ERR_NOMEM;
    make_lists(objects);
    return ERR_OK;
}

void policy_objects_sort_checks(struct policy_objects *objects)
{
    const Ephor__Policy *p = objects->policy;
    for (size_t i = 0; i < p->n_checks; i++)
        objects->by_id[i] = (uint32_t)i;
    qsort_r(objects->by_id, p->n_checks, sizeof(uint32_t), by_id, (void *)(uintptr_t)p);
}

void policy_objects_close(struct policy_objects *objects)
{
    for (int noun = 0; noun < POLICY_NOUNS; noun++)
        free(objects->sorted[noun]);
    free(objects->by_id);
    free(objects->next_check);
    free(objects->node_checks);
    free(objects->service_checks);
    free(objects->service_vips);
    free(objects->first_member);
    free(objects->next_vip);
    *objects = (struct policy_objects){.policy = NULL};
}
