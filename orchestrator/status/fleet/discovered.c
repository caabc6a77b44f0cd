#include "orchestrator/status/fleet/discovered.h"

#include "orchestrator/base/translate.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/membership.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/machine/discovery/comparison.h"
#include "orchestrator/machine/discovery/departures.h"
#include "orchestrator/status/view/findings.h"

enum { REREAD_MS = 3000 }; /* A message about discovered nodes waits at least so long. */

int64_t discovered_now_ms(const struct view *view)
{
    return real_time_now(view->core, view->now_wall_ms);
}

/* Without a leader no node is removed, so its failure has to stay visible. */
enum listing_state discovered_listing(const struct view *view, int32_t node)
{
    if (view_discovered(view, node) == NULL)
        return LISTING_CONFIGURED;
    enum listing_state listing =
        discovery_listing(&view->feed->machine, node, discovered_now_ms(view));
    return listing == LISTING_GOING && view->loss.is_lost ? LISTING_KEPT : listing;
}

static const char *const words[LISTING_STATES][2] = {
    [LISTING_CONFIGURED] = {"configured", N_("configured")},
    [LISTING_LISTED] = {"listed", N_("listed")},
    [LISTING_KEPT] = {"kept", N_("absent, but kept")},
    [LISTING_IN_USE] = {"in_use", N_("absent, but kept until its services have moved")},
    [LISTING_GOING] = {"going", N_("absent, and about to be removed")},
};

const char *discovered_key(enum listing_state listing)
{
    return words[listing][0];
}

const char *discovered_describe(enum listing_state listing)
{
    return _(words[listing][1]);
}

bool discovered_summarize(const struct view *view, size_t i, struct source_summary *s)
{
    const Ephor__Policy *policy = view->feed->machine.policy;
    if (policy == NULL || i >= policy->n_sources)
        return false;
    *s = (struct source_summary){.source = policy->sources[i]};
    s->log = discovery_state(&view->feed->machine, s->source->name);
    s->state = s->log->problem[0] != '\0'      ? STATE_WARNING
               : s->log->answered_wall_ms == 0 ? STATE_UNKNOWN
                                               : STATE_OK;
    for (size_t node = 0; node < policy->n_nodes; node++) {
        if (!discovery_owns(s->source, policy->nodes[node]))
            continue;
        s->nodes[discovered_listing(view, (int32_t)node)]++;
        s->total++;
    }
    return true;
}

int32_t discovered_next_absent(const struct view *view, const struct source_summary *s,
                               int32_t node)
{
    const struct machine *machine = &view->feed->machine;
    while (s->log->n_absent > 0 && ++node < (int32_t)machine->policy->n_nodes)
        if (discovery_owns(s->source, machine->policy->nodes[node]) &&
            discovery_absence(machine, node) != NULL)
            return node;
    return NONE;
}

/* ---------------------------------------------------------------- problems */

/* After a switch from blue to green, or back, the old instances may run on. */
static bool is_superseded(const struct machine *machine, int32_t node)
{
    const struct core *core = machine->core;
    int64_t since_ms = discovery_absence(machine, node)->since_ms;
    int32_t first = core_node(core, node)->members;
    for (int32_t i = first; i != NONE; i = core_member(core, i)->next_on_node) {
        const struct service *s = core_service(core, core_member(core, i)->service);
        const struct pool_state *pool = pool_of(core, s);
        int32_t newest = s->member_first + s->member_count - 1;
        bool is_renewed =
            membership_of(core, newest) == MEMBERSHIP_STARTING ||
            (pool->has_serving && pool->renewed_ms >= since_ms - pool_start_grace_ms(s));
        bool is_older =
            pool->renewed_ms >= since_ms ||
            core_member(core, i)->since_ms < core_node_of(core, newest)->listing.joined_ms;
        bool are_enough = 3 * pool->size >= (uint32_t)s->member_count;
        if (!(is_renewed && is_older && are_enough) && !core_member(core, i)->is_selected)
            return false;
    }
    return first != NONE;
}

bool discovered_is_missed(const struct machine *machine, int32_t node, int64_t at_ms)
{
    const Ephor__AbsentNode *absence = discovery_absence(machine, node);
    return absence != NULL && absence->since_ms <= at_ms - DISCOVERED_SETTLE_MS &&
           !is_superseded(machine, node);
}

enum state discovered_excuse_service(const struct view *view, int32_t service, enum state state)
{
    const struct core *core = view->core;
    const struct service *s = core_service(core, service);
    uint32_t going = 0, fresh = 0, unwell = 0;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member *m = core_member(core, i);
        if (health_of_member(core, i).serving == SERVING_NO &&
            discovered_listing(view, m->node) == LISTING_GOING)
            going++;
        else if (m->verdict == STATE_UNKNOWN && !m->is_known &&
                 core_node(core, m->node)->is_discovered)
            fresh++;
        else
            unwell += m->verdict != STATE_OK;
    }
    if (going + fresh == 0 || view->loss.is_lost || view_lost_vip(core, service) != NONE)
        return state;
    if (!s->is_spread)
        return state == STATE_WARNING && unwell == 0 ? STATE_OK : state;
    if (dependency_count_working(core, s) < dependency_count_needed_without(core, s, going))
        return state;
    return unwell == 0 || dependency_has_share(s) ? STATE_OK : STATE_WARNING;
}

/* A source that hangs delays a message by no more than the running reading and the next one. */
static int64_t wait_for_node(const struct view *view, int32_t node, int64_t wait_ms)
{
    const struct machine *machine = &view->feed->machine;
    const Ephor__Discovered *discovered = view_discovered(view, node);
    if (discovered == NULL || wait_ms > REREAD_MS)
        return wait_ms;
    if (departures_reread_ms(machine, node) == NEVER_MS)
        return REREAD_MS;
    const Ephor__Source *source = discovery_find_source(machine->policy, discovered->source);
    return REREAD_MS + departures_grace_ms(source) + 2 * (int64_t)source->timeout_ms +
           discovery_pause_ms(machine);
}

int64_t discovered_reread_ms(const struct view *view, const struct finding *f)
{
    if (view->core == NULL || !view->core->has_sources ||
        (f->kind == FINDING_NOTE && view->notes[f->note].diagnosis.kind != DIAGNOSIS_MANY))
        return 0;
    if (f->kind != FINDING_NOTE && f->kind != FINDING_SERVICE)
        return wait_for_node(view, f->about.node, 0);
    int64_t wait_ms = REREAD_MS;
    if (f->kind == FINDING_NOTE) {
        for (int32_t i = 0; i < core_node_count(view->core); i++)
            wait_ms = wait_for_node(view, i, wait_ms);
        return wait_ms;
    }
    const struct service *s = core_service(view->core, f->about.service);
    wait_ms = s->member_count == 0 || f->speaks_for_members ? REREAD_MS : 0;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (core_member(view->core, i)->verdict != STATE_OK)
            wait_ms = wait_for_node(view, core_member(view->core, i)->node, wait_ms);
    return wait_ms;
}

/* ---------------------------------------------------------------- JSON */

void discovered_write_node(struct jsonw *w, const struct view *view, int32_t node)
{
    const Ephor__Discovered *discovered = view_discovered(view, node);
    if (discovered == NULL)
        return;
    jsonw_object(w, "discovered");
    jsonw_text(w, "source", discovered->source);
    jsonw_int(w, "port", discovered->port);
    jsonw_text(w, "presence", discovered_key(discovered_listing(view, node)));
    jsonw_text(w, "text", discovered_describe(discovered_listing(view, node)));
    jsonw_object_end(w);
}

void discovered_write_membership(struct jsonw *w, const struct core *core, int32_t member)
{
    if (pool_of(core, core_service(core, core_member(core, member)->service))->is_pool)
        jsonw_text(w, "membership", membership_name(membership_of(core, member)));
}

void discovered_write_size(struct jsonw *w, const struct core *core, const struct service *s)
{
    if (!pool_of(core, s)->is_pool)
        return;
    struct pool_size size = pool_count(core, s);
    jsonw_object(w, "size");
    jsonw_int(w, "expected", size.expected);
    for (enum membership i = MEMBERSHIP_STARTING; i <= MEMBERSHIP_LOST; i++)
        jsonw_int(w, membership_name(i), size.members[i]);
    jsonw_object_end(w);
}
