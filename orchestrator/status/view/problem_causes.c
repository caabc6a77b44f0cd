/* Which problem results from which. The first matching rule decides:
 *
 *   a check whose name does not resolve                       the resolver that fails
 *   any service, while there is no leader                     the missing quorum
 *   what gets no answer from a node that is down              that node
 *   the same behind parents that are all down                 the first parent
 *   a check that cannot run, on a node without SSH            that node
 *   a member on a node that is critical                       that node
 *   a service whose failing members have a single root        that node or standby
 *   a service that requires or is inhibited by one that is
 *   down                                                      that service
 *   failing members and addresses of a service that is down   that service
 *   lost members of a pool, and their nodes                   that pool
 *   a further check that fails with its member                that member or service
 *   a certificate that several checks report alike            the first of them
 *   what fails now and then on a node that loses packets      that node
 *   the same behind parents that all lose packets             the first parent
 *   members of a service that fail now and then               the first of them
 *   "many at once"                                            the largest group
 *
 * A cause that was repaired keeps its consequences for a while: problem_outages.c. */
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/verdicts/election.h"
#include "orchestrator/status/fleet/pool_problems.h"
#include "orchestrator/status/view/problem_links.h"
#include "orchestrator/status/view/problem_partial.h"

#include <stdlib.h>
#include <string.h>

enum { MANY_MIN = 3 };

bool finding_is_behind_parent(const struct view *view, const struct finding *f)
{
    for (; f->cause != NONE; f = &view->findings[f->cause])
        if (f->link == LINK_PARENT)
            return true;
    return false;
}

static struct symptom symptom_of(const struct links *l, int32_t i)
{
    return (struct symptom){links_at(l, i)->check, finding_since_ms(l->view, links_at(l, i))};
}

static void index_findings(const struct links *l)
{
    for (int32_t i = 0; i < (int32_t)l->view->problem_total; i++) {
        const struct finding *f = links_at(l, i);
        if (f->kind == FINDING_SERVICE)
            l->service[f->about.service] = i;
        if (f->kind == FINDING_MEMBER)
            l->member[f->about.member] = i;
        if (f->kind == FINDING_REACH)
            l->reach[f->about.node] = i;
        if (f->kind == FINDING_NODE &&
            (view_is_down(l->core, f->about.node) ||
             core_node(l->core, f->about.node)->verdict == STATE_CRITICAL ||
             health_of_node(l->core, f->about.node).serving == SERVING_NO))
            l->node[f->about.node] = i;
    }
}

/* ---------------------------------------------------------------- nodes */

/* Why a check on this node fails, if the node is the reason; NONE. */
static int32_t explain_check(const struct links *l, int32_t node, struct symptom symptom)
{
    int32_t cause = links_explain_by_node(l, node, symptom);
    bool was_not_run =
        symptom.check != NONE && core_check(l->core, symptom.check)->verdict == STATE_UNKNOWN;
    return cause == NONE && was_not_run ? l->reach[node] : cause;
}

/* The cause is a parent if it is about another node. */
static enum finding_link link_on(const struct links *l, int32_t node, int32_t cause)
{
    return cause != NONE && node != NONE && links_at(l, cause)->about.service == NONE &&
                   links_at(l, cause)->about.node != node
               ? LINK_PARENT
               : LINK_RESULT;
}

static void link_node(const struct links *l, int32_t i)
{
    const struct finding f = *links_at(l, i);
    int32_t node = f.about.node;
    bool is_other_note = f.kind == FINDING_NOTE &&
                         (f.state != STATE_WARNING || core_node(l->core, node)->frozen[0] != '\0');
    if (is_other_note) /* a fence that failed needs an operator, whatever the cause */
        return;
    struct symptom silence = {finding_silent_check(l->view, &f), finding_since_ms(l->view, &f)};
    if (l->node[node] == i && view_is_down(l->core, node))
        links_add(l, i, links_explain_by_parents(l, node, silence), LINK_PARENT);
    else if (f.kind == FINDING_NOTE)
        links_add(l, i, links_explain_by_node(l, node, symptom_of(l, i)), LINK_RESULT);
    else if (f.kind != FINDING_NODE || problem_find_lossy_check(l->core, node) == NONE)
        links_add(l, i, explain_check(l, node, symptom_of(l, i)), LINK_IMPLIED);
}

/* ---------------------------------------------------------------- services */

static int32_t explain_member(const struct links *l, int32_t member)
{
    const struct member *m = core_member(l->core, member);
    int32_t check = view_main_check(l->core, m->checks);
    if (health_node_condemns(l->core, member))
        return l->node[m->node];
    return explain_check(l, m->node,
                         (struct symptom){check, check == NONE
                                                     ? m->since_ms
                                                     : core_check(l->core, check)->since_ms});
}

/* Where the service is stopped on purpose, its checks fail as expected. */
static bool is_failing(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    if (s->run == RUN_ACTIVE && s->active != member)
        return view_is_down(core, m->node);
    return (!health_serves(health_of_member(core, member)) || health_node_condemns(core, member)) &&
           !election_excuses_member(core, member) && !membership_is_excused(core, member);
}

/* The finding that explains all members that fail, and in `node` where the first of them is. NONE
 * if they have several roots, or one of them a failure of its own. */
static int32_t explain_members(const struct links *l, int32_t service, int32_t *node)
{
    const struct service *s = core_service(l->core, service);
    bool is_down = view_service_fails(l->core, service);
    int32_t found = NONE;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        if (!is_failing(l->core, i))
            continue;
        int32_t cause = explain_member(l, i);
        if (!is_down && (cause == NONE || found == NONE))
            cause = l->member[i] != NONE ? l->member[i] : cause;
        bool differs = found != NONE && links_root(l, found) != links_root(l, cause);
        if (cause == NONE || (differs && is_down))
            return NONE;
        if (found == NONE) {
            found = cause;
            *node = core_member(l->core, i)->node;
        }
    }
    return found;
}

/* Its members work, but the node that holds an address, or that it leaves, does not. */
static int32_t explain_address(const struct links *l, int32_t i, int32_t *node)
{
    int32_t service = links_at(l, i)->about.service, vip = view_lost_vip(l->core, service);
    const struct service *s = core_service(l->core, service);
    struct symptom symptom = {NONE, finding_since_ms(l->view, links_at(l, i))};
    int32_t holder = vip == NONE ? NONE : core_vip(l->core, vip)->holder, cause = NONE;
    if (ledger_is_moving(s) && ledger_goal(s).origin != NONE) {
        *node = core_member(l->core, ledger_goal(s).origin)->node;
        cause = links_explain_by_node(l, *node, symptom);
    }
    if (cause == NONE && holder != NONE) {
        if (!node_is_unreachable(core_node(l->core, holder)))
            symptom.check = view_main_check(l->core, core_vip(l->core, vip)->checks);
        cause = links_explain_by_node(l, *node = holder, symptom);
    }
    /* After an outage, no member is fit until the leader has logged in again. */
    for (int32_t m = 0; m < s->member_count && cause == NONE && holder == NONE; m++) {
        int32_t of_member = core_member(l->core, s->member_first + m)->node;
        if (s->active == NONE && node_is_unreachable(core_node(l->core, of_member)))
            cause = links_explain_by_node(l, *node = of_member, symptom);
    }
    return cause == NONE && *node != NONE ? l->reach[*node] : cause;
}

/* Flapping, and trouble with its data, need an operator whatever else is wrong. */
static bool stands_alone(const struct links *l, int32_t service)
{
    char text[LINE_SIZE];
    return core_service(l->core, service)->rule == RULE_NEWEST_DATA ||
           core_service(l->core, service)->rule == RULE_SITE_BUDGET ||
           election_is_split(l->core, core_service(l->core, service)) ||
           replication_is_urgent(l->core, service) || view_flaps(l->view, service, text) ||
           (replication_problem(l->core, service, text) != NULL &&
            !view_service_fails(l->core, service));
}

/* Whether it fails in a way that the loss of another service can cause. The checks of a member
 * may recover before its node does, and then say nothing about why no other member takes over. */
static bool may_depend(const struct core *core, const struct finding *f, int32_t member)
{
    const struct service *s = core_service(core, f->about.service);
    if (member != NONE && view_member_fails(core, member) &&
        core_node(core, core_member(core, member)->node)->verdict == STATE_CRITICAL)
        return true;
    if (f->check == NONE)
        return s->active == NONE || ledger_is_moving(s);
    return check_has_power(core_check(core, f->check)) && !view_check_serves(core, f->check);
}

static void link_service(const struct links *l, int32_t i)
{
    const struct finding f = *links_at(l, i);
    int32_t member = view_failing_member(l->core, f.about.service), node = NONE, cause = NONE;
    bool only_warns = member == NONE || health_serves(health_of_member(l->core, member));
    if (f.cause != NONE || stands_alone(l, f.about.service))
        return;
    if (f.speaks_for_members) {
        only_warns = false;
    } else if (only_warns && f.check != NONE) {
        node = core_member(l->core, member)->node;
        cause = explain_check(l, node, symptom_of(l, i));
        if (cause == NONE)
            cause = links_explain_by_restart(l, member, symptom_of(l, i));
    } else if (!only_warns || !view_service_fails(l->core, f.about.service)) {
        cause = explain_members(l, f.about.service, &node);
    }
    if (cause == NONE && only_warns && f.check == NONE)
        cause = explain_address(l, i, &node);
    if (!links_add(l, i, cause, link_on(l, node, cause)) && may_depend(l->core, &f, member))
        links_add(l, i, links_explain_by_dependency(l, f.about.service, symptom_of(l, i)),
                  LINK_RESULT);
}

static void link_unready(const struct links *l, int32_t i)
{
    int32_t service = links_at(l, i)->about.service;
    int32_t best = fit_best(l->core, service, core_service(l->core, service)->active);
    links_add(l, i, l->reach[core_member(l->core, best)->node], LINK_RESULT);
}

/* ---------------------------------------------------------------- parts of services */

static void link_standby(const struct links *l, int32_t i)
{
    const struct finding f = *links_at(l, i);
    int32_t cause = explain_member(l, f.about.member);
    if (cause == NONE)
        cause = links_explain_by_restart(l, f.about.member, symptom_of(l, i));
    if (cause == NONE && view_member_fails(l->core, f.about.member))
        cause = links_explain_by_dependency(l, f.about.service, symptom_of(l, i));
    if (cause != NONE && f.state == STATE_CRITICAL)
        links_at(l, i)->state = STATE_WARNING; /* as if its other checks failed, too */
    links_add(l, i, cause, link_on(l, f.about.node, cause));
}

/* The problem of its member, or of the service, already says that nothing works there. */
static void link_member_check(const struct links *l, int32_t i)
{
    const struct finding f = *links_at(l, i);
    const struct check *check = core_check(l->core, f.check);
    struct symptom symptom = symptom_of(l, i);
    bool is_member_down = view_member_fails(l->core, f.about.member) &&
                          !election_excuses_member(l->core, f.about.member);
    bool is_unconnected =
        !view_check_serves(l->core, f.check) &&
        (view_cannot_connect(l->view, f.check) || view_is_improving(l->view, f.check));
    int32_t owner =
        l->member[f.about.member] != NONE ? l->member[f.about.member] : l->service[f.about.service];
    int32_t cause = explain_check(l, f.about.node, symptom);
    bool only_warns = owner != NONE && links_at(l, owner)->is_of_check &&
                      view_check_serves(l->core, links_at(l, owner)->check);
    if (cause == NONE && is_member_down && !only_warns &&
        (is_unconnected || (check_has_power(check) && view_check_fails(l->core, f.check))))
        cause = owner;
    if (cause == NONE)
        cause = links_explain_by_restart(l, f.about.member, symptom);
    if (cause != NONE && check->verdict == STATE_CRITICAL &&
        (owner == NONE || links_at(l, owner)->state != STATE_CRITICAL))
        links_at(l, i)->state = STATE_WARNING;
    if (!links_add(l, i, cause, is_unconnected ? LINK_IMPLIED : LINK_RESULT))
        links_at(l, i)->state = f.state;
}

/* A second machine that answers for an address is a problem of its own, unless the problem of the
 * service says just that. */
static void link_to_service(const struct links *l, int32_t i)
{
    const struct finding *f = links_at(l, i);
    const struct service *s = core_service(l->core, f->about.service);
    int32_t service = l->service[f->about.service];
    bool is_down = service != NONE && finding_is_service_outage(links_at(l, service));
    bool is_taken = f->check != NONE && core_check(l->core, f->check)->asks_holder &&
                    !view_has_no_answer(l->view, f->check);
    if (is_taken && is_down && links_at(l, service)->cause == NONE &&
        view_find_conflict(l->view, f->about.service) == f->check)
        links_add(l, i, service, LINK_IMPLIED);
    else if (f->about.vip != NONE ? (is_down || ledger_is_moving(s)) && !is_taken
                                  : is_down && is_failing(l->core, f->about.member))
        links_add(l, i, service, LINK_RESULT);
}

/* ---------------------------------------------------------------- the rest */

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

static void link_note(const struct links *l, int32_t i)
{
    const struct diagnosis *d = &l->view->notes[links_at(l, i)->note].diagnosis;
    if (links_at(l, i)->about.seat != 0 && d->kind == DIAGNOSIS_CERTIFICATE)
        links_add(l, i, find_note(l->view, DIAGNOSIS_CERTIFICATE, d->evidence, i), LINK_RESULT);
}

/* Nodes come first and parts of services last, because each asks for the roots of those before. */
static void link_all(const struct links *l)
{
    int32_t count = (int32_t)l->view->problem_total;
    int32_t quorum = find_note(l->view, DIAGNOSIS_QUORUM, NULL, NONE);
    index_findings(l);
    links_explain_by_resolver(l, find_note(l->view, DIAGNOSIS_NAME, NULL, NONE));
    for (int32_t i = 0; i < count; i++) {
        const struct finding f = *links_at(l, i);
        if (f.kind == FINDING_NOTE)
            link_note(l, i);
        if (f.kind == FINDING_SERVICE)
            links_add(l, i, quorum, LINK_RESULT);
        else if (f.kind == FINDING_MEMBER)
            link_standby(l, i);
        else if (f.about.node != NONE && f.about.service == NONE && f.about.vip == NONE)
            link_node(l, i);
    }
    for (int32_t i = 0; i < count; i++) {
        if (links_at(l, i)->kind == FINDING_SERVICE)
            link_service(l, i);
        else if (links_at(l, i)->kind == FINDING_UNREADY)
            link_unready(l, i);
    }
    for (int32_t i = 0; i < count; i++) {
        const struct finding f = *links_at(l, i);
        pool_problems_link(l, i);
        if (f.kind == FINDING_CHECK && f.about.member != NONE)
            link_member_check(l, i);
        else if (f.about.service != NONE &&
                 (f.kind == FINDING_MEMBER || f.kind == FINDING_VIP || f.kind == FINDING_CHECK))
            link_to_service(l, i);
    }
    links_group_certificates(l);
    links_group_partial(l);
}

/* Old warnings elsewhere do not count. */
static bool explains_most(const struct view *view, int32_t root)
{
    int32_t balance = 0;
    for (const struct finding *f = view->findings; f < view->findings + view->problem_total; f++)
        balance += f->root == root ? 1 : f->state == STATE_CRITICAL ? -1 : 0;
    return view->findings[root].consequences + 1 >= MANY_MIN && balance > 0;
}

static void count_consequences(const struct links *l)
{
    struct finding *list = l->view->findings;
    int32_t largest = 0, many = find_note(l->view, DIAGNOSIS_MANY, NULL, NONE);
    for (int32_t i = 0; i < (int32_t)l->view->problem_total; i++) {
        int32_t root = list[i].root = links_root(l, i);
        list[root].consequences += root != i;
        list[root].services_down += root != i && finding_is_service_outage(&list[i]);
        if (list[root].state == STATE_CRITICAL &&
            list[root].consequences > list[largest].consequences)
            largest = root;
    }
    if (many != NONE)
        list[many].is_summary = true;
    if (many != NONE && explains_most(l->view, largest) &&
        links_add(l, many, largest, LINK_IMPLIED)) {
        list[many].root = largest;
        list[largest].consequences++;
    }
    for (int32_t i = 0; i < (int32_t)l->view->problem_total; i++)
        for (int32_t c = i; c != NONE && !list[i].is_recovering; c = list[c].cause)
            list[i].is_recovering = list[c].kind == FINDING_REPAIRED;
}

/* A repaired cause may have been added for a problem that was then not linked to it. */
static void drop_unused_repairs(struct view *view, int32_t first)
{
    struct finding *list = view->findings;
    int32_t count = (int32_t)view->problem_total, kept = first;
    for (int32_t i = 0; i < first; i++)
        for (int32_t c = list[i].cause; c >= first; c = list[c].cause)
            list[c].is_recovering = true;
    for (int32_t i = first; i < count; i++)
        list[i].root = list[i].is_recovering ? kept++ : NONE; /* for now, its new place */
    for (int32_t i = 0; i < count; i++)
        if (list[i].cause >= first)
            list[i].cause = list[list[i].cause].root;
    for (int32_t i = first; i < count; i++)
        if (list[i].root != NONE)
            list[list[i].root] = list[i];
    view->problem_total = (uint32_t)kept;
}

void findings_link_causes(struct view *view)
{
    struct links l = {.view = view, .core = view->core};
    uint32_t found = view->problem_total;
    if (view->core != NULL && found > 0) {
        const struct core_shape *shape = &view->core->shape;
        size_t count = 3 * (size_t)shape->nodes + 2 * (size_t)shape->services + shape->members + 1;
        l.now_ms = real_time_now(view->core, view->now_wall_ms);
        l.node = malloc(count * sizeof(int32_t));
        view->has_failed |= l.node == NULL;
        if (l.node != NULL) {
            memset(l.node, 0xff, count * sizeof(int32_t)); /* NONE */
            l.reach = l.node + shape->nodes;
            l.repaired_node = l.reach + shape->nodes;
            l.service = l.repaired_node + shape->nodes;
            l.repaired_service = l.service + shape->services;
            l.member = l.repaired_service + shape->services;
            link_all(&l);
            drop_unused_repairs(view, (int32_t)found);
        }
    }
    count_consequences(&l);
    free(l.node);
}
