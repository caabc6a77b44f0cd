/* Which outage explains a failure. One that has ended still does until the failure has been checked
 * again, or each repair would look like many new problems. */
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/shared_cause.h"
#include "orchestrator/core/verdicts/onset.h"
#include "orchestrator/core/verdicts/survey.h"
#include "orchestrator/status/view/problem_links.h"

enum {
    IN_FLIGHT_MS = 10000, /* a check that began before a repair may fail so long after it */
    SETTLE_MS = 30000,    /* until sessions are open again, and the services of a node run */
};

static bool is_outdated(const struct links *l, int32_t check, int64_t back_ms)
{
    struct observed result;
    return view_is_improving(l->view, check) ||
           (view_result(l->view, check, &result) &&
            result.started_wall_ms < view_wall_ms(l->view, back_ms));
}

/* A slow check must not hide a failure that logins, or other checks of its member, still find. */
static bool is_confirmed(const struct links *l, const struct check *check, int64_t back_ms)
{
    int32_t node = survey_node(l->core, check);
    if (check->verdict == STATE_UNKNOWN)
        return node != NONE && node_is_unreachable(core_node(l->core, node));
    int32_t i = check->scope == SCOPE_MEMBER ? core_member(l->core, check->target)->checks : NONE;
    for (; i != NONE; i = core_check(l->core, i)->next)
        if (view_check_fails(l->core, i) && !is_outdated(l, i, back_ms))
            return true;
    return false;
}

static bool awaits_check(const struct links *l, struct symptom symptom, int64_t back_ms)
{
    int64_t age_ms = l->now_ms - back_ms;
    if (back_ms == 0 || age_ms >= RECHECK_MAX_MS || symptom.since_ms > back_ms + IN_FLIGHT_MS ||
        l->view->loss.is_lost)
        return false;
    if (age_ms < SETTLE_MS)
        return true;
    return symptom.check != NONE && is_outdated(l, symptom.check, back_ms) &&
           !is_confirmed(l, core_check(l->core, symptom.check), back_ms);
}

static bool is_older(struct symptom symptom, int64_t down_ms)
{
    return symptom.since_ms != 0 && symptom.since_ms < down_ms - SAME_TIME_MS;
}

/* An improving check no longer says why it failed. */
static bool is_improving(const struct links *l, int32_t check)
{
    return check != NONE && !view_check_serves(l->core, check) && view_is_improving(l->view, check);
}

static bool is_silent(const struct links *l, struct symptom symptom)
{
    return symptom.check == NONE || view_has_no_answer(l->view, symptom.check) ||
           is_improving(l, symptom.check);
}

static bool is_unconnected(const struct links *l, struct symptom symptom)
{
    return is_silent(l, symptom) || view_cannot_connect(l->view, symptom.check);
}

/* ---------------------------------------------------------------- nodes */

static bool node_explains(const struct links *l, int32_t node, struct symptom symptom)
{
    const struct node_outage *outage = &core_node(l->core, node)->outage;
    if (outage->down_ms == 0 || is_older(symptom, outage->down_ms))
        return false;
    return outage_is_open(outage) ? l->node[node] != NONE
                                  : awaits_check(l, symptom, outage->back_ms);
}

/* A parent without checks of its own is down when its parents are. */
static bool parents_explain(const struct links *l, int32_t node, struct symptom symptom)
{
    const int32_t *parents = core_node(l->core, node)->parents;
    for (int p = 0; p < PARENTS_MAX && parents[p] != NONE; p++)
        if (!node_explains(l, parents[p], symptom) && !parents_explain(l, parents[p], symptom))
            return false;
    return parents[0] != NONE;
}

/* A node that came back with its parents was down because of them. */
static int32_t find_repaired_node(const struct links *l, int32_t node)
{
    const struct node_outage *outage = &core_node(l->core, node)->outage;
    struct object about = OBJECT_NONE;
    if (l->repaired_node[node] != NONE)
        return l->repaired_node[node];
    about.node = node;
    int32_t i = findings_add(l->view, FINDING_REPAIRED, STATE_WARNING, about, NONE);
    struct links then = *l;
    then.now_ms = outage->back_ms;
    if (i != NONE)
        links_add(l, i,
                  links_explain_by_parents(&then, node, (struct symptom){NONE, outage->down_ms}),
                  LINK_PARENT);
    return l->repaired_node[node] = i;
}

int32_t links_explain_by_parents(const struct links *l, int32_t node, struct symptom symptom)
{
    if (!parents_explain(l, node, symptom) || !is_silent(l, symptom))
        return NONE;
    int32_t parent = core_node(l->core, node)->parents[0];
    if (!node_explains(l, parent, symptom))
        return links_explain_by_parents(l, parent, symptom);
    return view_is_down(l->core, parent) ? l->node[parent] : find_repaired_node(l, parent);
}

/* A node that boots refuses connections before its own check has recovered. */
int32_t links_explain_by_node(const struct links *l, int32_t node, struct symptom symptom)
{
    int32_t down = view_is_down(l->core, node) ? l->node[node] : NONE;
    if (down != NONE) {
        bool is_booting = is_improving(l, finding_silent_check(l->view, links_at(l, down)));
        return (is_booting ? is_unconnected(l, symptom) : is_silent(l, symptom)) ? down : NONE;
    }
    if (node_explains(l, node, symptom) && is_unconnected(l, symptom))
        return find_repaired_node(l, node);
    return links_explain_by_parents(l, node, symptom);
}

/* ---------------------------------------------------------------- services */

/* A start or restart that has failed is as good as a new result. So is a recovery, but not for a
 * standby or another check that was failing before it. */
static bool was_seen_since(const struct core *core, int32_t service, struct symptom symptom,
                           int64_t since_ms)
{
    const struct service *s = core_service(core, service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member *m = core_member(core, i);
        const struct member_more *more = core_member_more(core, m);
        if (more->avoid_until_ms - AVOID_MS >= since_ms ||
            (more->tries > 0 && more->restarts.at_ms[0] >= since_ms && !ledger_is_busy(m)))
            return true;
    }
    return s->back_ms > since_ms && (symptom.check == NONE || symptom.since_ms >= s->back_ms);
}

/* A node that boots refuses connections, which does not show that the service has crashed. */
static bool is_booting(const struct links *l, struct symptom symptom)
{
    int32_t node = survey_node(l->core, core_check(l->core, symptom.check));
    return node != NONE && !view_is_down(l->core, node) && node_explains(l, node, symptom);
}

int32_t links_explain_by_dependency(const struct links *l, int32_t service, struct symptom symptom)
{
    const struct tie *ties = core_service_more(l->core, core_service(l->core, service))->ties;
    struct object about = OBJECT_NONE;
    for (int t = 0; t < DEPENDENCIES_MAX && ties[t].kind != DEPENDENCY_NONE; t++) {
        const struct service *other = core_service(l->core, ties[t].other);
        /* Each failed start gives the other one a new date, while this one only waits for it. */
        if (ties[t].kind == DEPENDENCY_REQUIRES && view_service_fails(l->core, ties[t].other) &&
            core_service(l->core, service)->active == NONE &&
            core_service(l->core, service)->rule == RULE_ORDERED)
            return l->service[ties[t].other];
        if (ties[t].kind == DEPENDENCY_AFTER || ties[t].kind == DEPENDENCY_APART ||
            (shared_cause_is_unrelated(l->core, service, ties[t], symptom.check) &&
             !is_booting(l, symptom)))
            continue;
        bool is_down = view_service_fails(l->core, ties[t].other);
        if (is_down && !is_older(symptom, onset_of_service(l->core, other)))
            return l->service[ties[t].other];
        if (!is_down && awaits_check(l, symptom, other->back_ms) &&
            !was_seen_since(l->core, service, symptom, other->back_ms))
            about.service = ties[t].other;
    }
    if (about.service == NONE)
        return NONE;
    if (l->repaired_service[about.service] == NONE)
        l->repaired_service[about.service] =
            findings_add(l->view, FINDING_REPAIRED, STATE_WARNING, about, NONE);
    return l->repaired_service[about.service];
}

/* A member that began to warn after this check had failed was worse before. */
int32_t links_explain_by_restart(const struct links *l, int32_t member, struct symptom symptom)
{
    const struct member *m = core_member(l->core, member);
    struct object about = OBJECT_NONE;
    about.member = member;
    if (m->verdict != STATE_WARNING || symptom.check == NONE || symptom.since_ms >= m->since_ms ||
        !view_check_fails(l->core, symptom.check) || !is_unconnected(l, symptom) ||
        !awaits_check(l, symptom, m->since_ms))
        return NONE;
    return findings_add(l->view, FINDING_REPAIRED, STATE_WARNING, about, NONE);
}
