#include "orchestrator/discovery/targets.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/selector.h"
#include "orchestrator/base/text.h"
#include "orchestrator/discovery/source_params.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <xxhash.h>

enum { RANK_ADDRESS = 1, RANK_IPV4 = 2, RANK_IN_NETWORKS = 4 };
enum { LISTINGS_MAX = 4 * TARGETS_MAX }; /* An instance may be listed once for each address. */
enum { HASH_DIGITS = 10 };

static void *allocate(struct targets *targets, size_t size)
{
    void *memory = arena_take(&targets->arena, size);
    PRE(memory != NULL);
    return memory;
}

static char *copy_text(struct targets *targets, const char *text)
{
    size_t size = strlen(text) + 1;
    return memcpy(allocate(targets, size), text, size);
}

static void replace_others(char *text, const char *signs, char replacement)
{
    for (; *text != '\0'; text++)
        if (!isalnum((unsigned char)*text) && strchr(signs, *text) == NULL)
            *text = replacement;
}

void targets_init(struct targets *targets, const Ephor__Source *source)
{
    int64_t port;
    *targets = (struct targets){.source = source};
    if (text_parse_int(source_param(source, "port", ""), 1, UINT16_MAX, &port))
        targets->default_port = (uint16_t)port;
    buf_init(&targets->list, LISTINGS_MAX * sizeof(void *));
}

void targets_close(struct targets *targets)
{
    arena_close(&targets->arena);
    buf_close(&targets->list);
}

size_t targets_count(const struct targets *targets)
{
    return targets->list.size / sizeof(void *);
}

struct target *targets_at(const struct targets *targets, size_t index)
{
    return ((void **)(void *)targets->list.data)[index];
}

/* ---------------------------------------------------------------- labels */

void targets_add_label(struct targets *targets, struct target_labels *labels, const char *name,
                       const char *value)
{
    char label[NAME_SIZE + LABEL_SIZE];
    if (text_starts_with(name, "__meta_"))
        name += strlen("__meta_");
    if (strcmp(name, "ephor_leaving") == 0 && strcasecmp(value, "true") == 0)
        labels->is_leaving = true;
    if (!isalpha((unsigned char)name[0]) || text_starts_with(name, "ephor_") ||
        labels->count == TARGET_LABELS_MAX)
        return;
    text_copy(label, NAME_SIZE, name);
    replace_others(label, "-", '_');
    size_t name_size = strlen(label);
    label[name_size++] = '=';
    text_copy(label + name_size, LABEL_SIZE, value);
    replace_others(label + name_size, "-.:/@+", '_');
    size_t at = 0;
    while (at < labels->count && strncmp(labels->items[at], label, name_size) < 0)
        at++;
    bool is_known = at < labels->count && strncmp(labels->items[at], label, name_size) == 0;
    if (is_known || label[name_size] == '\0')
        return;
    memmove(&labels->items[at + 1], &labels->items[at], (labels->count++ - at) * sizeof(char *));
    labels->items[at] = copy_text(targets, label);
}

void targets_add_labels(struct targets *targets, struct target_labels *labels, json_t *object)
{
    for (void *at = json_object_iter(object); at != NULL; at = json_object_iter_next(object, at)) {
        const json_t *value = json_object_iter_value(at);
        const char *text = json_string_value(value);
        char word[LABEL_SIZE] = "";
        if (json_is_number(value) || json_is_boolean(value))
            json_dumpb(value, word, sizeof(word) - 1, JSON_ENCODE_ANY | JSON_REAL_PRECISION(15));
        targets_add_label(targets, labels, json_object_iter_key(at), text != NULL ? text : word);
    }
}

/* ---------------------------------------------------------------- names and addresses */

static char *make_name(struct targets *targets, const char *id, bool needs_hash)
{
    char name[NAME_SIZE + TARGET_ID_SIZE];
    text_format(name, sizeof(name), "%s-%s", targets->source->name, id);
    size_t size = strlen(name), kept_max = NAME_SIZE - HASH_DIGITS - 2;
    if (needs_hash || size >= NAME_SIZE)
        text_format(name + (size < kept_max ? size : kept_max), HASH_DIGITS + 2, "-%0*" PRIx64,
                    HASH_DIGITS, (uint64_t)XXH3_64bits(name, size) >> (64 - 4 * HASH_DIGITS));
    replace_others(name, "_", '-');
    return copy_text(targets, name);
}

void targets_offer_address(struct targets *targets, struct target *target, int family,
                           const void *bytes)
{
    char address[INET6_ADDRSTRLEN];
    inet_ntop(family, bytes, address, sizeof(address));
    int rank = RANK_ADDRESS + (family == AF_INET ? RANK_IPV4 : 0) +
               (discovery_is_in_networks(targets->source, address) ? RANK_IN_NETWORKS : 0);
    if (rank < target->rank ||
        (rank == target->rank && strverscmp(address, target->message.address) >= 0))
        return;
    target->rank = rank;
    target->message.address = copy_text(targets, address);
}

bool target_is_in_networks(const struct target *target)
{
    return target->rank >= RANK_IN_NETWORKS;
}

struct target *targets_add(struct targets *targets, const char *id, const char *host, int64_t port,
                           const struct target_labels *labels)
{
    if (targets->list.failed && targets_count(targets) > 0) /* The list will be rejected. */
        return targets_at(targets, 0);
    struct target *target = allocate(targets, sizeof(*target));
    Ephor__Target *message = &target->message;
    size_t labels_size = labels->count * sizeof(char *);
    int family = strchr(host, ':') != NULL ? AF_INET6 : AF_INET;
    struct in6_addr bytes;
    ephor__target__init(message);
    target->id = copy_text(targets, id);
    message->name = make_name(targets, id, false);
    message->port = port > 0 && port <= UINT16_MAX ? (uint32_t)port : targets->default_port;
    message->labels = memcpy(allocate(targets, labels_size), labels->items, labels_size);
    message->n_labels = labels->count;
    message->leaving = labels->is_leaving;
    if (inet_pton(family, host, &bytes) == 1)
        targets_offer_address(targets, target, family, &bytes);
    else if (host[0] != '\0')
        target->host = copy_text(targets, host);
    buf_append(&targets->list, &target, sizeof(void *));
    return target;
}

/* ---------------------------------------------------------------- the answer */

/* The order is total, so that the choice among duplicates does not depend on the source's order. */
static int compare_targets(const void *one, const void *other)
{
    const struct target *a = *(void *const *)one, *b = *(void *const *)other;
    const Ephor__Target *x = &a->message, *y = &b->message;
    int order = strcmp(x->name, y->name);
    if (order != 0)
        return order;
    const int orders[] = {strcmp(a->id, b->id),        x->leaving - y->leaving,
                          b->rank - a->rank,           strverscmp(x->address, y->address),
                          (int)x->port - (int)y->port, (int)y->n_labels - (int)x->n_labels};
    for (size_t i = 0; order == 0 && i < sizeof(orders) / sizeof(orders[0]); i++)
        order = orders[i];
    for (size_t i = 0; order == 0 && i < x->n_labels; i++)
        order = strcmp(x->labels[i], y->labels[i]);
    return order;
}

static void sort(struct targets *targets)
{
    if (targets_count(targets) > 0)
        qsort(targets->list.data, targets_count(targets), sizeof(void *), compare_targets);
}

/* Different ids, such as "a.b" and "a-b", may give one name. Returns whether any did. */
static bool separate_namesakes(struct targets *targets)
{
    const struct target *first = NULL;
    bool has_renamed = false;
    for (size_t i = 0; i < targets_count(targets); i++) {
        struct target *target = targets_at(targets, i);
        if (first == NULL || strcmp(first->message.name, target->message.name) != 0) {
            first = target;
        } else if (strcmp(first->id, target->id) != 0) {
            target->message.name = make_name(targets, target->id, true);
            has_renamed = true;
        }
    }
    return has_renamed;
}

int targets_finish(struct targets *targets, Ephor__SourceAnswer *answer, struct errbuf *e)
{
    Ephor__Target **list = allocate(targets, targets->list.size);
    size_t count = 0;
    sort(targets);
    if (separate_namesakes(targets))
        sort(targets);
    for (size_t i = 0; i < targets_count(targets); i++) {
        Ephor__Target *target = &targets_at(targets, i)->message;
        if (count == 0 || strcmp(list[count - 1]->name, target->name) != 0)
            list[count++] = target;
    }
    if (targets->list.failed || count > TARGETS_MAX)
        return err_set(e, ERR_LIMIT, "it lists more than %d targets; narrow the query",
                       TARGETS_MAX);
    answer->targets = list;
    answer->n_targets = count;
    return ERR_OK;
}
