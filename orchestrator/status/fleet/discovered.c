#include "orchestrator/status/fleet/discovered.h"

#include "orchestrator/base/translate.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/status/view/findings.h"

int64_t discovered_now_ms(const struct view *view)
{
    return view->core->at_ms + view->now_wall_ms - view->core->wall_ms;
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

bool discovered_may_explain(const struct view *view, const struct finding *f)
{
    if (view->core == NULL || !view->core->has_sources)
        return false;
    if (f->kind == FINDING_NOTE)
        return view->notes[f->note].diagnosis.kind == DIAGNOSIS_MANY;
    if (f->kind != FINDING_SERVICE)
        return view_discovered(view, f->about.node) != NULL;
    const struct service *s = core_service(view->core, f->about.service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (core_member(view->core, i)->verdict != STATE_OK &&
            core_node_of(view->core, i)->is_discovered)
            return true;
    return s->member_count == 0;
}
