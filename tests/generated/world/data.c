/* Replicated data with timelines. A primary that serves gets a write every GEN_WRITE_MS, and
 * acknowledges it at once. A position counts the writes.
 *
 * Nothing happens between two changes of the world, except that clients write. The writes of that
 * time are therefore made together, just before the next change. */
#include "tests/generated/world/world.h"

#include "orchestrator/base/text.h"

#include <string.h>

enum { LAG_WRITES = 5, BRANCHES_LISTED = 8 };

static int64_t least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

void gen_data_open(struct gen_world *w, int32_t service, int32_t primary)
{
    w->branches[service][0] = (struct gen_branch){.parent = GEN_NONE};
    w->branch_counts[service] = 1;
    for (int32_t n = 0; n < w->in.nodes; n++)
        w->instances[service][n].copy =
            (struct gen_copy){.end = 1, .source = n == primary ? GEN_NONE : primary};
}

int64_t gen_data_extent(const struct gen_world *w, int32_t service, int32_t node, int32_t branch)
{
    const struct gen_copy *copy = &w->instances[service][node].copy;
    const struct gen_branch *branches = w->branches[service];
    int64_t end = copy->end;
    for (int32_t b = copy->branch; b != GEN_NONE; b = branches[b].parent) {
        if (b == branch)
            return end;
        end = least(end, branches[b].fork);
    }
    return branches[branch].fork;
}

int64_t gen_data_missing(const struct gen_world *w, int32_t service, int32_t node)
{
    int64_t missing = 0;
    for (int32_t b = 0; b < w->branch_counts[service]; b++) {
        int64_t count = w->branches[service][b].acknowledged - gen_data_extent(w, service, node, b);
        missing += count > 0 ? count : 0;
    }
    return missing;
}

/* ---------------------------------------------------------------- replication */

static bool is_connected(const struct gen_world *w, const struct gen_conditions *c, int32_t service,
                         int32_t a, int32_t b)
{
    return gen_has(c->links[a], b) && gen_runs(w, service, a) && gen_runs(w, service, b) &&
           !w->instances[service][a].is_expired && !w->instances[service][b].is_expired &&
           !gen_has(c->instances[service][a] | c->instances[service][b], ON_HANG);
}

/* A standby follows only a source whose history continues its own. */
static uint32_t find_standbys(const struct gen_world *w, const struct gen_conditions *c,
                              int32_t service, int32_t source)
{
    uint32_t standbys = 0;
    FOR_EACH_BIT (n, w->in.services[service].members) {
        const struct gen_copy *copy = &w->instances[service][n].copy;
        if (copy->source == source && is_connected(w, c, service, n, source) &&
            !gen_has(c->instances[service][n], ON_STALL) &&
            gen_data_extent(w, service, source, copy->branch) >= copy->end)
            standbys |= GEN_BIT(n);
    }
    return standbys;
}

bool gen_data_can_commit(const struct gen_world *w, const struct gen_conditions *c, int32_t service,
                         int32_t node)
{
    return !gen_is(&w->in.services[service], TRAIT_SYNCHRONOUS) ||
           find_standbys(w, c, service, node) != 0;
}

static void replicate(struct gen_world *w, int32_t s, int32_t source, bool has_written)
{
    const struct gen_service *service = &w->in.services[s];
    const struct gen_copy *original = &w->instances[s][source].copy;
    bool confirms = gen_is(service, TRAIT_SYNCHRONOUS);
    FOR_EACH_BIT (n, find_standbys(w, &w->now, s, source)) {
        struct gen_copy *copy = &w->instances[s][n].copy;
        bool lags = has_written && !confirms && gen_is(service, TRAIT_LAG);
        int64_t end = original->end - (lags ? LAG_WRITES : 0);
        confirms = false;
        if (end > copy->end && end > w->branches[s][original->branch].fork)
            *copy = (struct gen_copy){original->branch, end, source};
    }
}

/* Without an address, clients write to the primary that was promoted last. */
static bool has_clients(const struct gen_world *w, int32_t s, int32_t node)
{
    return gen_serves_on(w, &w->now, s, node) &&
           (gen_is(&w->in.services[s], TRAIT_ADDRESS) ||
            w->instances[s][node].copy.branch == w->branch_counts[s] - 1);
}

void gen_data_write(struct gen_world *w)
{
    int64_t count = w->now_ms / GEN_WRITE_MS - w->written_ms / GEN_WRITE_MS;
    if (count == 0)
        return;
    w->written_ms = w->now_ms;
    for (int32_t s = 0; s < GEN_SERVICES; s++) {
        for (int32_t n = 0; n < w->in.nodes && w->branch_counts[s] > 0; n++) {
            struct gen_copy *copy = &w->instances[s][n].copy;
            bool writes = has_clients(w, s, n);
            if (writes)
                w->branches[s][copy->branch].acknowledged = copy->end += count;
            replicate(w, s, n, writes);
        }
    }
}

/* ---------------------------------------------------------------- commands */

/* Clients no longer count on what the new primary lacks. The judge has seen that by now. */
void gen_data_promote(struct gen_world *w, int32_t service, int32_t node)
{
    struct gen_copy *copy = &w->instances[service][node].copy;
    int32_t *count = &w->branch_counts[service];
    if (*count == 0 || *count == GEN_BRANCHES)
        return;
    for (int32_t b = 0; b < *count; b++)
        w->branches[service][b].acknowledged =
            least(w->branches[service][b].acknowledged, gen_data_extent(w, service, node, b));
    w->branches[service][*count] = (struct gen_branch){copy->branch, copy->end, copy->end};
    *copy = (struct gen_copy){(*count)++, copy->end + 1, GEN_NONE};
}

/* It discards what the primary lacks. */
bool gen_data_rejoin(struct gen_world *w, int32_t service, int32_t node, int32_t primary)
{
    struct gen_instance *instance = &w->instances[service][node];
    const struct gen_copy *original = &w->instances[service][primary].copy;
    if (!is_connected(w, &w->now, service, node, primary) || !gen_is_active(w, service, primary))
        return false;
    instance->is_promoted = false;
    if (gen_data_extent(w, service, primary, instance->copy.branch) < instance->copy.end)
        instance->copy = *original;
    instance->copy.source = primary;
    return true;
}

static void append(char text[GEN_POSITION_SIZE], const char *more)
{
    text_copy(text + strlen(text), GEN_POSITION_SIZE - strlen(text), more);
}

bool gen_data_tells_state(const struct gen_world *w, int32_t service)
{
    const struct gen_service *s = &w->in.services[service];
    return gen_is(s, TRAIT_REPLICATED) && !gen_is(s, TRAIT_AGENT) && s->stop_ms % 2 == 1;
}

enum server_state gen_data_state(const struct gen_world *w, int32_t service, int32_t node)
{
    if (!gen_data_tells_state(w, service) || gen_runs(w, service, node))
        return SERVER_UNTOLD;
    return w->instances[service][node].is_parked ? SERVER_STOPPED : SERVER_BROKEN;
}

/* "primary synchronous=1 b3:40 b0:17", and a second line. */
int gen_data_position(struct gen_world *w, int32_t controller, int32_t s, int32_t node,
                      char text[GEN_POSITION_SIZE])
{
    const struct gen_service *service = &w->in.services[s];
    const struct gen_instance *instance = &w->instances[s][node];
    char word[40];
    text[0] = '\0';
    bool has_files = gen_data_tells_state(w, s) && !instance->is_promoted;
    if (gen_runs(w, s, node) ? gen_has(w->now.instances[s][node], ON_HANG) : !has_files)
        return gen_runs(w, s, node) ? GEN_MONITOR_HANGS : 1;
    gen_data_write(w);
    w->observer.on_position(w->observer.data, s, node, controller);
    append(text, instance->is_promoted ? "primary" : "standby");
    append(text, gen_is(service, TRAIT_SYNCHRONOUS) ? " synchronous=1" : " synchronous=0");
    int32_t b = instance->copy.branch;
    for (int i = 0; i < BRANCHES_LISTED && b != GEN_NONE; i++, b = w->branches[s][b].parent) {
        text_format(word, sizeof(word), " b%d:%lld", b, (long long)gen_data_extent(w, s, node, b));
        append(text, word);
    }
    append(text, gen_is(service, TRAIT_SELF_STARTING) ? "\n" : "\nboots=standby ");
    text_format(word, sizeof(word), "confirming=%d",
                __builtin_popcount(find_standbys(w, &w->now, s, node)));
    append(text, instance->is_promoted ? word : "");
    return 0;
}
