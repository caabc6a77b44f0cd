/* Which problem results from which. The first matching rule decides:
 *
 *   any service, while there is no leader                     the missing quorum
 *   a node whose parents are all down                         its first parent
 *   anything else about a node that is down                   that node
 *   a member on a node that is down                           that node
 *   a check without an answer, on a node that has none        that node
 *   a service whose trouble has a single root                 that node or standby
 *   a service that requires or is inhibited by one that is
 *   down                                                      that service
 *   members, addresses and their checks, of a service that
 *   is down                                                   that service
 *   a further failover check of the same member               that member or service
 *   a certificate that several checks report alike            the first of them
 *   "many at once"                                            the largest group */
#include "orchestrator/core/fit.h"
#include "orchestrator/core/replication.h"
#include "orchestrator/core/survey.h"
#include "orchestrator/status/view/findings.h"

#include <stdlib.h>
#include <string.h>

enum { CERTIFICATES_MAX = 64, SAME_TIME_MS = 300000, MANY_MIN = 3 };

struct links {
    struct view *view;
    const struct core *core;
    /* The finding of each; NONE. */
    int32_t *down, *reach; /* by node: it is down; it is hard to reach */
    int32_t *service, *member;
};

static int32_t root_of(const struct links *l, int32_t i)
{
    while (i != NONE && l->view->findings[i].cause != NONE)
        i = l->view->findings[i].cause;
    return i;
}

/* Refuses cycles. */
static bool link_to(const struct links *l, int32_t i, int32_t cause)
{
    if (cause == NONE || l->view->findings[i].cause != NONE || root_of(l, cause) == i)
        return false;
    l->view->findings[i].cause = cause;
    return true;
}

/* A node without checks of its own has no verdict, but may be dead all the same. */
static bool is_down(const struct core *core, int32_t node)
{
    struct diagnosis d;
    if (core_node(core, node)->state == STATE_CRITICAL)
        return true;
    core_diagnose_node(core, node, &d);
    return d.kind == DIAGNOSIS_DEAD || d.kind == DIAGNOSIS_PARENT;
}

static void index_findings(const struct links *l)
{
    for (int32_t i = 0; i < (int32_t)l->view->problem_total; i++) {
        const struct finding *f = &l->view->findings[i];
        bool is_of_node = f->kind == FINDING_NODE || f->kind == FINDING_REACH;
        if (f->kind == FINDING_SERVICE)
            l->service[f->about.service] = i;
        if (f->kind == FINDING_MEMBER)
            l->member[f->about.member] = i;
        if (f->kind == FINDING_REACH)
            l->reach[f->about.node] = i;
        if (is_of_node && l->down[f->about.node] == NONE && is_down(l->core, f->about.node))
            l->down[f->about.node] = i;
    }
}

/* ---------------------------------------------------------------- nodes */

static int32_t failed_parent(const struct links *l, int32_t node)
{
    const int32_t *parents = core_node(l->core, node)->parents;
    for (int p = 0; p < PARENTS_MAX && parents[p] != NONE; p++)
        if (l->down[parents[p]] == NONE)
            return NONE;
    return parents[0] == NONE ? NONE : l->down[parents[0]];
}

static bool has_no_answer(const struct core *core, int32_t check)
{
    return check == NONE || core_check(core, check)->state == STATE_UNKNOWN ||
           core_check(core, check)->answers.lost != 0;
}

static void link_to_node(const struct links *l, int32_t i)
{
    struct finding *f = &l->view->findings[i];
    int32_t node = f->about.node;
    if (node == NONE || f->about.vip != NONE ||
        (f->kind == FINDING_NOTE && f->state != STATE_WARNING))
        return; /* a fence that failed needs an operator, whatever the cause */
    int32_t down = l->down[node];
    if (down == i && has_no_answer(l->core, f->check))
        f->has_failed_parent = link_to(l, i, failed_parent(l, node));
    else if (down != NONE && f->kind == FINDING_CHECK)
        f->is_implied = has_no_answer(l->core, f->check) && link_to(l, i, down);
    else if (down != NONE)
        link_to(l, i, down);
    else if (f->check != NONE && core_check(l->core, f->check)->state == STATE_UNKNOWN)
        f->is_implied = link_to(l, i, l->reach[node]) && f->kind == FINDING_CHECK;
}

/* ---------------------------------------------------------------- services */

static int32_t failed_dependency(const struct links *l, int32_t service)
{
    const struct tie *ties = core_service_more(l->core, core_service(l->core, service))->ties;
    for (int t = 0; t < DEPENDENCIES_MAX && ties[t].kind != DEPENDENCY_NONE; t++)
        if (ties[t].kind != DEPENDENCY_AFTER && ties[t].kind != DEPENDENCY_APART &&
            core_service(l->core, ties[t].other)->state == STATE_CRITICAL)
            return l->service[ties[t].other];
    return NONE;
}

/* The one finding that explains all members that are not well; NONE if they have several, or if
 * the active member has a failure of its own. */
static int32_t common_cause(const struct links *l, int32_t service)
{
    const struct service *s = core_service(l->core, service);
    int32_t found = NONE;
    bool has_critical = false; /* then members that only warn are not the reason */
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        has_critical |=
            core_member(l->core, i)->state == STATE_CRITICAL && !core_is_idle(l->core, i);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member *m = core_member(l->core, i);
        int32_t cause = l->down[m->node];
        bool is_well = m->state == STATE_OK || core_is_idle(l->core, i) ||
                       (has_critical && m->state == STATE_WARNING && !core_is_active(l->core, i));
        if (cause == NONE && s->state != STATE_CRITICAL)
            cause = is_well ? l->reach[m->node] : l->member[i];
        if (cause == NONE && is_well)
            continue;
        if (cause == NONE || (found != NONE && root_of(l, found) != root_of(l, cause)))
            return NONE;
        found = cause;
    }
    return found;
}

static void link_service(const struct links *l, int32_t i)
{
    const struct finding *f = &l->view->findings[i];
    const struct service *s = core_service(l->core, f->about.service);
    if (f->kind == FINDING_UNREADY) {
        int32_t best = fit_best(l->core, f->about.service, s->active);
        link_to(l, i, l->reach[core_member(l->core, best)->node]);
    } else if (s->rule == RULE_NEWEST_DATA || replication_is_urgent(l->core, f->about.service)) {
        return;                        /* a loss of data needs an operator, whatever the cause */
    } else if (s->state != STATE_OK) { /* else it flaps */
        bool is_advisory = f->check != NONE && !core_check(l->core, f->check)->failover;
        if (!link_to(l, i, common_cause(l, f->about.service)) && !is_advisory)
            link_to(l, i, failed_dependency(l, f->about.service));
    }
}

static void link_to_service(const struct links *l, int32_t i)
{
    const struct finding *f = &l->view->findings[i];
    const struct service *s = core_service(l->core, f->about.service);
    const struct check *check = f->check == NONE ? NULL : core_check(l->core, f->check);
    int32_t service = l->service[f->about.service];
    if (f->about.vip != NONE) {
        if ((s->state == STATE_CRITICAL || s->phase != PHASE_STEADY) &&
            (check == NULL || !check->asks_holder))
            link_to(l, i, service);
    } else if (check == NULL || check->failover) {
        if (f->kind == FINDING_CHECK && link_to(l, i, l->member[f->about.member]))
            return;
        if (f->kind == FINDING_CHECK || s->state == STATE_CRITICAL)
            link_to(l, i, service);
    }
}

/* ---------------------------------------------------------------- the rest */

static bool reports_certificate(const struct core *core, int32_t check)
{
    return check != NONE && survey_views(core, check).by_cause[CAUSE_CERTIFICATE] != 0;
}

/* The part of a check's output that is about the certificate: its end, if that is there. */
static const char *certificate_text(const struct core *core, int32_t check, size_t *size)
{
    const char *output = core_check_more(core, core_check(core, check))->text;
    const char *text = strcasestr(output, "certificate");
    const char *end = text == NULL ? NULL : strstr(text, ", on ");
    text = end != NULL ? end : text != NULL ? text : output;
    *size = end != NULL ? strcspn(text, "Z") : strlen(text);
    return text;
}

/* "certificate has expired" names none: it is the same one if both began at the same time. */
static bool is_same_certificate(const struct core *core, int32_t a, int32_t b)
{
    size_t size, other_size;
    const char *text = certificate_text(core, a, &size);
    const char *other = certificate_text(core, b, &other_size);
    return size == other_size && memcmp(text, other, size) == 0 &&
           (strpbrk(text, "0123456789") != NULL ||
            llabs(core_check(core, a)->since_ms - core_check(core, b)->since_ms) < SAME_TIME_MS);
}

static void link_certificates(const struct links *l)
{
    const struct finding *list = l->view->findings;
    int32_t first[CERTIFICATES_MAX];
    uint32_t count = 0;
    for (int32_t i = 0; i < (int32_t)l->view->problem_total; i++) {
        if (list[i].cause != NONE || !reports_certificate(l->core, list[i].check))
            continue;
        uint32_t k = 0;
        while (k < count && !is_same_certificate(l->core, list[first[k]].check, list[i].check))
            k++;
        if (k < count)
            link_to(l, i, first[k]);
        else if (count < CERTIFICATES_MAX)
            first[count++] = i;
    }
}

/* The first note with this diagnosis, other than `except`; NONE. */
static int32_t find_note(const struct view *view, enum diagnosis_kind kind, const char *evidence,
                         int32_t except)
{
    for (int32_t i = 0; i < (int32_t)view->problem_total; i++) {
        const struct finding *f = &view->findings[i];
        if (f->kind == FINDING_NOTE && i != except && view->notes[f->note].diagnosis.kind == kind &&
            (evidence == NULL || strcmp(view->notes[f->note].diagnosis.evidence, evidence) == 0))
            return i;
    }
    return NONE;
}

static void link_all(const struct links *l)
{
    const struct view *view = l->view;
    int32_t count = (int32_t)view->problem_total;
    int32_t quorum = find_note(view, DIAGNOSIS_QUORUM, NULL, NONE);
    index_findings(l);
    for (int32_t i = 0; i < count; i++) {
        const struct finding *f = &view->findings[i];
        if (f->kind == FINDING_SERVICE)
            link_to(l, i, quorum);
        if (f->about.seat != 0 && view->notes[f->note].diagnosis.kind == DIAGNOSIS_CERTIFICATE)
            link_to(
                l, i,
                find_note(view, DIAGNOSIS_CERTIFICATE, view->notes[f->note].diagnosis.evidence, i));
        link_to_node(l, i);
    }
    for (int32_t i = 0; i < count; i++)
        if (view->findings[i].kind == FINDING_SERVICE || view->findings[i].kind == FINDING_UNREADY)
            link_service(l, i);
    for (int32_t i = 0; i < count; i++) {
        const struct finding *f = &view->findings[i];
        if (f->about.service != NONE &&
            (f->kind == FINDING_MEMBER || f->kind == FINDING_VIP || f->kind == FINDING_CHECK))
            link_to_service(l, i);
    }
    link_certificates(l);
}

static void count_consequences(const struct links *l)
{
    struct finding *list = l->view->findings;
    int32_t largest = 0, many = find_note(l->view, DIAGNOSIS_MANY, NULL, NONE);
    for (int32_t i = 0; i < (int32_t)l->view->problem_total; i++) {
        int32_t root = list[i].root = root_of(l, i);
        list[root].consequences += root != i;
        largest = list[root].consequences > list[largest].consequences ? root : largest;
    }
    if (many != NONE && 2 * list[largest].consequences >= l->view->problem_total &&
        list[largest].consequences >= MANY_MIN && link_to(l, many, largest)) {
        list[many].root = largest;
        list[largest].consequences++;
    }
}

void findings_link_causes(struct view *view)
{
    struct links l = {.view = view, .core = view->core};
    if (view->core != NULL && view->problem_total > 1) {
        const struct core_shape *shape = &view->core->shape;
        size_t count = 2 * (size_t)shape->nodes + shape->services + shape->members + 1;
        l.down = malloc(count * sizeof(int32_t));
        view->has_failed |= l.down == NULL;
        if (l.down != NULL) {
            memset(l.down, 0xff, count * sizeof(int32_t)); /* NONE */
            l.reach = l.down + shape->nodes;
            l.service = l.reach + shape->nodes;
            l.member = l.service + shape->services;
            link_all(&l);
        }
    }
    count_consequences(&l);
    free(l.down);
}
