#include "orchestrator/consensus/lineage.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/consensus/roster.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/raft/raft.h"

#include <stdlib.h>

/* ---------------------------------------------------------------- generations */

static bool votes_in(const Ephor__Membership *m, uint32_t id)
{
    const Ephor__ClusterMember *member = roster_find(m, id);
    return member != NULL && member->kind != EPHOR__MEMBER_KIND__LEARNER;
}

static bool has_same_voters(const Ephor__Membership *a, const Ephor__Membership *b)
{
    for (size_t i = 0; i < a->n_members; i++)
        if (votes_in(a, a->members[i]->id) != votes_in(b, a->members[i]->id))
            return false;
    return roster_voters(a) == roster_voters(b);
}

static void append(Ephor__Membership *m, const Ephor__Membership *of, uint64_t id,
                   Ephor__Origin origin)
{
    Ephor__Generation generation = EPHOR__GENERATION__INIT;
    uint32_t voters[RAFT_MEMBERS_MAX];
    generation.id = id;
    generation.origin = origin;
    generation.voters = voters;
    for (size_t i = 0; i < of->n_members && i < RAFT_MEMBERS_MAX; i++)
        if (votes_in(of, of->members[i]->id))
            voters[generation.n_voters++] = of->members[i]->id;
    Ephor__Generation **list = calloc(GENERATIONS_MAX, sizeof(Ephor__Generation *));
    size_t count = 0;
    PRE(list != NULL);
    for (size_t i = 0; i < m->n_generations; i++) {
        if (m->n_generations - i < GENERATIONS_MAX)
            list[count++] = m->generations[i];
        else
            ephor__generation__free_unpacked(m->generations[i], NULL);
    }
    list[count++] = message_copy(&generation);
    free(m->generations);
    m->generations = list;
    m->n_generations = count;
}

void lineage_continue(Ephor__Membership *m, const Ephor__Membership *before, uint64_t id,
                      Ephor__Origin origin, uint64_t first_index)
{
    if (has_same_voters(m, before) || (m->n_generations == 0 && m->alone_wall_ms == 0))
        return;
    if (m->n_generations == 0)
        append(m, before, 0, EPHOR__ORIGIN__ORIGIN_AGREED);
    append(m, m, id, origin);
    m->generations[m->n_generations - 1]->first_index = first_index;
}

const Ephor__Generation *lineage_newest(const Ephor__Membership *m)
{
    return m->n_generations == 0 ? NULL : m->generations[m->n_generations - 1];
}

bool lineage_is_stale(const Ephor__Membership *m)
{
    return m->n_generations > 0 && lineage_newest(m)->origin == EPHOR__ORIGIN__ORIGIN_STALE;
}

/* ---------------------------------------------------------------- two histories */

struct claim lineage_claim(const struct rivalry *rivalry, const struct own_log *log,
                           Ephor__Lineage *room)
{
    const Ephor__Membership *m = log->members;
    if (log->is_incomplete || roster_find(m, log->controller) == NULL)
        return (struct claim){.controller = log->controller};
    ephor__lineage__init(room);
    room->generations = m->generations;
    room->n_generations = m->n_generations;
    room->weight = rivalry->rival_term == 0 ? rivalry->weight : 0; /* A loser must not win later. */
    room->last_term = log->last_term;
    bool is_sole = roster_voters(m) == 1 && votes_in(m, log->controller);
    return (struct claim){log->controller, is_sole ? m->alone_wall_ms : 0, room};
}

struct branch { /* the generations of one log behind the last that both have */
    uint32_t controller;
    Ephor__Generation *const *list;
    size_t count;
};

static bool is_voter(const Ephor__Generation *g, uint32_t controller)
{
    for (size_t i = 0; i < g->n_voters; i++)
        if (g->voters[i] == controller)
            return true;
    return false;
}

/* Such a controller has every entry that was committed in the generation. */
static bool needs(const Ephor__Generation *g, uint32_t controller)
{
    return g->n_voters <= 2 && is_voter(g, controller);
}

static bool is_takeover(const Ephor__Generation *g)
{
    return g->origin != EPHOR__ORIGIN__ORIGIN_AGREED && g->n_voters == 1;
}

/* Has a takeover in `own` passed over entries that `other` may have committed? A leader that ends
 * the common generation has all of it, but a sole voter may lose that entry and commit others. */
static bool skips_commits(const Ephor__Generation *common, struct branch own, struct branch other)
{
    size_t first = 0;
    while (first < own.count && !is_takeover(own.list[first]))
        first++;
    if (first == own.count)
        return false;
    uint32_t taker = own.list[first]->voters[0];
    for (size_t i = 0; i < other.count; i++)
        if (!needs(other.list[i], taker))
            return true;
    return !needs(common, taker) &&
           (first == 0 || (common->n_voters == 1 && is_voter(common, other.controller)));
}

static struct branch branch_from(const struct claim *claim, size_t first)
{
    const Ephor__Lineage *l = claim->lineage;
    if (first >= l->n_generations)
        return (struct branch){.controller = claim->controller};
    return (struct branch){claim->controller, l->generations + first, l->n_generations - first};
}

/* Returns the place behind a generation, or 0. A log without any is still in generation 0. */
static size_t find_end(const Ephor__Lineage *l, uint64_t id)
{
    for (size_t i = 0; i < l->n_generations && i < GENERATIONS_MAX; i++)
        if (l->generations[i]->id == id)
            return i + 1;
    return l->n_generations == 0 && id == 0;
}

/* Without a common generation one log is far behind, as that of a third member can be. */
static bool has_skipped(const struct claim *own, const struct claim *other)
{
    for (size_t end = own->lineage->n_generations; end > 0; end--) {
        const Ephor__Generation *common = own->lineage->generations[end - 1];
        size_t other_end = find_end(other->lineage, common->id);
        if (other_end != 0)
            return skips_commits(common, branch_from(own, end), branch_from(other, other_end));
    }
    return false;
}

bool lineage_has_forked(const struct claim *one, const struct claim *other)
{
    if (one->alone_wall_ms != 0 && other->alone_wall_ms != 0)
        return true;
    return one->lineage != NULL && other->lineage != NULL &&
           (has_skipped(one, other) || has_skipped(other, one));
}

static bool is_lighter(int64_t own, int64_t other, bool has_higher_id)
{
    return own != 0 && other != 0 && (own != other ? own < other : has_higher_id);
}

/* Version 0.3 knows no weights, and lets the later takeover win. */
bool lineage_meet(struct rivalry *rivalry, const struct claim *own, const struct claim *other,
                  uint64_t leader_term, int64_t now_ms)
{
    if (!lineage_has_forked(own, other))
        return false;
    bool has_higher_id = own->controller > other->controller;
    if (own->lineage == NULL || other->lineage == NULL ||
        own->lineage->n_generations + other->lineage->n_generations == 0) {
        if (leader_term != 0 && is_lighter(own->alone_wall_ms, other->alone_wall_ms, has_higher_id))
            rivalry->rival_term = leader_term;
        return true;
    }
    if (other->lineage->weight != 0) {
        rivalry->rival_weight = other->lineage->weight;
        rivalry->rival_ms = now_ms;
    }
    if (is_lighter(own->lineage->weight, other->lineage->weight, has_higher_id))
        rivalry->rival_term = other->lineage->last_term;
    return true;
}
