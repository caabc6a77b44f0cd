#include "orchestrator/status/passive/passive_match.h"

#include "orchestrator/base/name.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/limits.h"

#include <stdlib.h>
#include <string.h>

/* How surely a name is meant; the surest ones count. */
enum match { MATCH_NONE, MATCH_NEAREST, MATCH_NAME, MATCH_ALIAS };

/* Entries of different keys may share a bucket, so the index only proposes candidates. */
struct entry {
    uint32_t item; /* a node or a check */
    uint32_t next; /* in the order of the policy, plus 1 */
};

struct table {
    uint32_t *buckets; /* their first entry, plus 1 */
    struct entry *entries;
    uint32_t size, count; /* there are as many buckets as entries have room */
};

struct passive_index {
    const Ephor__Policy *policy;
    Ephor__Check *const *checks;
    struct table nodes;      /* by name, alias and address */
    struct table identities; /* of checks */
    struct table names;      /* of checks: by their node, and their name or alias */
};

/* ---------------------------------------------------------------- the index */

/* FNV-1a of a name within a scope, which ends at a slash. */
static uint32_t *bucket_of(const struct table *table, const char *scope, const char *name)
{
    uint64_t hash = UINT64_C(0xcbf29ce484222325);
    for (; *scope != '\0' && *scope != '/'; scope++)
        hash = (hash ^ (unsigned char)*scope) * UINT64_C(0x100000001b3);
    for (; *name != '\0'; name++)
        hash = (hash ^ (unsigned char)*name) * UINT64_C(0x100000001b3);
    return &table->buckets[hash % table->size];
}

static bool open_table(struct table *table, size_t room)
{
    table->size = (uint32_t)room + 1;
    table->buckets = calloc(table->size, sizeof(*table->buckets));
    table->entries = calloc(table->size, sizeof(*table->entries));
    return table->buckets != NULL && table->entries != NULL;
}

/* Items are added from the last to the first, and at most once to a bucket. */
static void add_entry(struct table *table, const char *scope, const char *name, size_t item)
{
    uint32_t *bucket = bucket_of(table, scope, name);
    if (name[0] == '\0' || (*bucket != 0 && table->entries[*bucket - 1].item == item))
        return;
    table->entries[table->count] = (struct entry){(uint32_t)item, *bucket};
    *bucket = ++table->count;
}

static const char *alias_of(const Ephor__Check *check)
{
    static const char key[] = "told_as="; /* the setting's earlier name stays in policies */
    for (size_t i = 0; i < check->n_params; i++)
        if (text_starts_with(check->params[i], key))
            return check->params[i] + strlen(key);
    return "";
}

struct passive_index *passive_index_new(const Ephor__Policy *policy, Ephor__Check *const *checks,
                                        size_t count)
{
    struct passive_index *index = calloc(1, sizeof(*index));
    if (index == NULL || !open_table(&index->nodes, 3 * policy->n_nodes) ||
        !open_table(&index->identities, count) || !open_table(&index->names, 2 * count)) {
        passive_index_free(index);
        return NULL;
    }
    index->policy = policy;
    index->checks = checks;
    for (size_t i = policy->n_nodes; i-- > 0;) {
        add_entry(&index->nodes, "", policy->nodes[i]->name, i);
        add_entry(&index->nodes, "", policy->nodes[i]->alias, i);
        add_entry(&index->nodes, "", policy->nodes[i]->address, i);
    }
    for (size_t i = count; i-- > 0;) {
        const char *node = strchr(checks[i]->id, '/');
        const char *name = node == NULL ? NULL : strchr(node + 1, '/');
        add_entry(&index->identities, "", checks[i]->id, i);
        if (name == NULL)
            continue;
        add_entry(&index->names, node + 1, name + 1, i);
        add_entry(&index->names, node + 1, alias_of(checks[i]), i);
    }
    return index;
}

void passive_index_free(struct passive_index *index)
{
    if (index == NULL)
        return;
    struct table *tables[] = {&index->nodes, &index->identities, &index->names};
    for (size_t i = 0; i < sizeof(tables) / sizeof(tables[0]); i++) {
        free(tables[i]->buckets);
        free(tables[i]->entries);
    }
    free(index);
}

#define EACH_CANDIDATE(entry_, table, scope, name)                                     \
    for (const struct entry *entry_ = entry_at(table, *bucket_of(table, scope, name)); \
         entry_ != NULL; entry_ = entry_at(table, entry_->next))

static const struct entry *entry_at(const struct table *table, uint32_t number)
{
    return number == 0 ? NULL : &table->entries[number - 1];
}

/* ---------------------------------------------------------------- nodes */

/* Is `wanted` its name or its alias in the way that `match` says? */
static bool is_match(enum match match, const char *wanted, const char *name, const char *alias)
{
    if (match == MATCH_ALIAS)
        return alias[0] != '\0' && strcmp(alias, wanted) == 0;
    return strcmp(name, wanted) == 0 && (match == MATCH_NAME || alias[0] == '\0');
}

static const Ephor__Node *find_node(const struct passive_index *index, enum match match,
                                    const char *wanted)
{
    EACH_CANDIDATE(entry, &index->nodes, "", wanted)
    {
        const Ephor__Node *node = index->policy->nodes[entry->item];
        if (is_match(match, wanted, node->name, node->alias))
            return node;
    }
    return NULL;
}

/* Names in other alphabets lose their letters, so that several have the same nearest name. The
 * import from Nagios has then numbered the nodes. */
static bool is_ambiguous(const struct passive_index *index, const char *name, const char *host)
{
    char second[NAME_SIZE];
    bool loses_letters = false;
    for (const char *c = host; *c != '\0'; c++)
        loses_letters = loses_letters || (unsigned char)*c >= 0x80;
    text_format(second, sizeof(second), "%.36s-2", name);
    return loses_letters && find_node(index, MATCH_NAME, second) != NULL;
}

/* Nagios accepts the address of a host in place of its name. */
static const Ephor__Node *find_by_address(const struct passive_index *index, const char *host,
                                          struct errbuf *e)
{
    const Ephor__Node *found = NULL;
    EACH_CANDIDATE(entry, &index->nodes, "", host)
    {
        const Ephor__Node *node = index->policy->nodes[entry->item];
        if (host[0] == '\0' || strcmp(node->address, host) != 0)
            continue;
        if (found != NULL) {
            err_set(e, ERR_INVALID, "'%s' is the address of both %s and %s: send the name", host,
                    found->name, node->name);
            return NULL;
        }
        found = node;
    }
    if (found == NULL)
        err_set(e, ERR_NOT_FOUND, "there is no node '%s'", host);
    return found;
}

const Ephor__Node *passive_find_node(const struct passive_index *index, const char *host,
                                     struct errbuf *e)
{
    char nearest[NAME_SIZE];
    const Ephor__Node *found = find_node(index, MATCH_ALIAS, host);
    if (found != NULL || (found = find_node(index, MATCH_NAME, host)) != NULL)
        return found;
    name_from_text(nearest, host);
    if ((found = find_node(index, MATCH_NEAREST, nearest)) == NULL)
        return find_by_address(index, host, e);
    if (is_ambiguous(index, found->name, host)) {
        err_set(e, ERR_INVALID,
                "'%s' may be node %s or %.36s-2: set nodes.*.alias to the name that is sent", host,
                found->name, found->name);
        return NULL;
    }
    return found;
}

/* ---------------------------------------------------------------- checks */

/* The identity of a check is "node/N/NAME" or "SERVICE/N/NAME". */
static size_t find_checks(const struct passive_index *index, const char *node, enum match match,
                          const char *wanted, const Ephor__Check **meant)
{
    size_t count = 0, size = strlen(node);
    EACH_CANDIDATE(entry, &index->names, node, wanted)
    {
        const Ephor__Check *check = index->checks[entry->item];
        const char *rest = strchr(check->id, '/') + 1;
        if (strncmp(rest, node, size) == 0 && rest[size] == '/' &&
            is_match(match, wanted, rest + size + 1, alias_of(check)))
            meant[count++] = check;
    }
    return count;
}

size_t passive_match(const struct passive_index *index, const struct passive_line *line,
                     const Ephor__Check **meant, struct errbuf *e)
{
    char nearest[NAME_SIZE];
    size_t count = 0;
    EACH_CANDIDATE(entry, &index->identities, "", line->name)
    {
        meant[0] = index->checks[entry->item];
        if (strcmp(meant[0]->id, line->name) == 0)
            return 1;
    }
    const Ephor__Node *node = passive_find_node(index, line->node, e);
    if (node == NULL)
        return 0;
    name_from_text(nearest, line->name);
    for (enum match match = MATCH_ALIAS; match > MATCH_NONE && count == 0; match--)
        count = find_checks(index, node->name, match, match == MATCH_NEAREST ? nearest : line->name,
                            meant);
    if (count == 0)
        err_set(e, ERR_NOT_FOUND, "there is no passive check '%s' on node '%s'", line->name,
                line->node);
    return count;
}
