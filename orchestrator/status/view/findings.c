/* Finding the problems of services, addresses, nodes and checks. */
#include "orchestrator/status/view/findings.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/bgp.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/questions.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/address_check.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/lapses.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/verdicts/election.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/core/verdicts/onset.h"
#include "orchestrator/core/verdicts/partial.h"
#include "orchestrator/core/verdicts/survey.h"
#include "orchestrator/core/verdicts/verdict.h"
#include "orchestrator/status/fleet/discovered.h"
#include "orchestrator/status/fleet/pool_problems.h"
#include "orchestrator/status/view/problem_partial.h"
#include "orchestrator/status/view/stops.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

/* ---------------------------------------------------------------- the list */

/* Arrays double whenever their count reaches a power of two. NULL: out of memory. */
static void *grow(void *array, uint32_t count, size_t size)
{
    return (count & (count - 1)) != 0 ? array : realloc(array, (count == 0 ? 1 : 2 * count) * size);
}

/* A standby that fails most requests is no worse than one that is down. */
static bool is_share_of_standby(const struct core *core, const struct check *check)
{
    return check->scope == SCOPE_MEMBER && check_has_power(check) &&
           !core_is_active(core, check->target) && partial_is_only_urgency(core, check);
}

/* Without a leader no verdict ends, and it may be from before the boot. */
static bool is_refuted(const struct view *view, enum finding_kind kind, int32_t node, int32_t check)
{
    if (!view->loss.is_lost || kind == FINDING_SERVICE)
        return false;
    if (kind == FINDING_REACH)
        return view_node_reach(view, node) == REACH_UP;
    return check != NONE && view_check_state(view, check) == STATE_OK;
}

/* All that is wrong with a stopped service is expected, except that its stop fails. */
static bool is_caused_by_stop(const struct core *core, enum finding_kind kind, int32_t service)
{
    return service != NONE && kind != FINDING_NOTE && kind != FINDING_REPAIRED &&
           kind != FINDING_SERVICE && stop_request_excuses(core, core_service(core, service));
}

int32_t findings_add(struct view *view, enum finding_kind kind, enum state state,
                     struct object about, int32_t check)
{
    struct finding *list = grow(view->findings, view->problem_total, sizeof(*list));
    const struct check *named = check == NONE ? NULL : core_check(view->core, check);
    view->has_failed |= list == NULL;
    if (list == NULL)
        return NONE;
    view->findings = list;
    if (kind != FINDING_NOTE)
        object_complete(view->core, &about);
    if (kind != FINDING_NOTE && kind != FINDING_REPAIRED && about.vip == NONE &&
        (discovered_listing(view, about.node) == LISTING_GOING ||
         pool_problems_excuse(view->core, &about)))
        return NONE;
    if (is_refuted(view, kind, about.node, check) ||
        is_caused_by_stop(view->core, kind, about.service))
        return NONE;
    if (named != NULL && (!check_has_power(named) || named->is_urgent) &&
        state_is_worse((enum state)named->verdict, state))
        state = (enum state)named->verdict; /* the core caps it at warning */
    if (named != NULL && kind != FINDING_SERVICE && is_share_of_standby(view->core, named))
        state = STATE_WARNING;
    bool is_down = kind == FINDING_SERVICE && view_service_fails(view->core, about.service);
    list[view->problem_total] = (struct finding){
        .kind = kind,
        .state = state,
        .about = about,
        .check = check,
        .note = NONE,
        .has_head_start = is_down && named != NULL && view_cannot_connect(view, check),
        .down_ms = is_down ? onset_of_service(view->core, core_service(view->core, about.service))
                           : NEVER_MS,
        .is_of_check =
            named != NULL && (!check_has_power(named) || !view_cannot_connect(view, check)),
        .cause = NONE};
    return (int32_t)view->problem_total++;
}

/* For an outage, or trouble beyond what the check reports. */
static void add_of_target(struct view *view, enum finding_kind kind, enum state state,
                          struct object about, int32_t check)
{
    int32_t i = findings_add(view, kind, state, about, check);
    if (i != NONE)
        view->findings[i].is_of_check = false;
}

struct diagnosis *view_add_note(struct view *view, enum state state, const char *object,
                                const char *fmt, ...)
{
    struct object about = OBJECT_NONE;
    char text[2 * ERR_TEXT_SIZE];
    va_list ap;
    if (view->core != NULL)
        object_find(view->core, object, &about);
    struct problem *notes = grow(view->notes, view->note_count, sizeof(*notes));
    view->notes = notes == NULL ? view->notes : notes;
    int32_t i = notes == NULL ? NONE : findings_add(view, FINDING_NOTE, state, about, NONE);
    view->has_failed |= i == NONE;
    if (i == NONE)
        return &view->unkept;
    view->findings[i].note = (int32_t)view->note_count;
    struct problem *note = &notes[view->note_count++];
    *note = (struct problem){.state = state};
    text_copy(note->object, sizeof(note->object), object);
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), _(fmt), ap);
    va_end(ap);
    text_copy_words(note->text, sizeof(note->text), text);
    return &note->diagnosis;
}

const char *finding_name(const struct view *view, const struct finding *f, char name[ID_SIZE])
{
    const struct core *core = view->core;
    if (f->kind == FINDING_MEMBER || (f->kind == FINDING_REPAIRED && f->about.member != NONE))
        return journal_member(core, f->about.member, name);
    text_copy(name, ID_SIZE,
              f->kind == FINDING_NOTE    ? view->notes[f->note].object
              : f->about.check != NONE   ? core_check_id(core, core_check(core, f->about.check))
              : f->about.vip != NONE     ? core_vip(core, f->about.vip)->name
              : f->about.service != NONE ? service_name(core_service(core, f->about.service))
                                         : core_node(core, f->about.node)->name);
    return name;
}

/* A problem keeps the key under which it was notified. Earlier versions used the name of the row
 * for a critical finding, and the first ones, which recorded no beginning, for every problem. */
static bool has_key_of_check(const struct view *view, int32_t i, const char *row)
{
    const struct notifications *notifications = &view->feed->machine.notifications;
    const struct check *check = core_check(view->core, i);
    const struct notified_problem *of_row = notifications_find_notified(notifications, row);
    const struct notified_problem *own =
        notifications_find_notified(notifications, core_check_id(view->core, check));
    if (!check_has_power(check))
        return own != NULL || of_row == NULL || of_row->since_wall_ms != 0;
    if (own != NULL)
        return own->target != TARGET_SERVES || !view_check_fails(view->core, i);
    if (check->is_urgent && of_row != NULL)
        return of_row->state != STATE_CRITICAL || of_row->target == TARGET_FAILS;
    return of_row == NULL && view_check_serves(view->core, i);
}

const char *finding_key(const struct view *view, const struct finding *f, char key[ID_SIZE])
{
    finding_name(view, f, key);
    if (!f->is_of_check)
        return key;
    if (has_key_of_check(view, f->check, key))
        text_copy(key, ID_SIZE, core_check_id(view->core, core_check(view->core, f->check)));
    return key;
}

int32_t finding_silent_check(const struct view *view, const struct finding *f)
{
    int32_t check = f->check != NONE ? f->check : survey_first_check(view->core, f->about.node);
    while (f->check == NONE && check != NONE && !view_has_no_answer(view, check) &&
           core_check(view->core, check)->answers.lost == 0)
        check = survey_next_check(view->core, check);
    return check;
}

int64_t view_first_flap_ms(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    const struct budget *falls = &core_member_more(core, m)->falls;
    uint32_t count = budget_used(falls, core->at_ms, service_settings(s)->flaps_window_ms);
    uint32_t max = service_settings(s)->flaps_max;
    bool flaps = (max > 0 && count >= max) || verdict_flaps(core, s, core->at_ms) > 0;
    return flaps && count > 0 ? falls->at_ms[count - 1] : 0;
}

/* An address is also free during a stop on request, which is no part of a later outage. */
static bool dates_from_service(const struct core *core, const struct finding *f)
{
    return core->rules >= RULES_PLANNER && f->kind != FINDING_NOTE && f->about.vip != NONE &&
           f->about.service != NONE && core_vip(core, f->about.vip)->phase == VIP_FREE &&
           view_service_fails(core, f->about.service);
}

int64_t finding_since_ms(const struct view *view, const struct finding *f)
{
    const struct core *core = view->core;
    if (dates_from_service(core, f))
        return core_service(core, f->about.service)->state_since_ms;
    if (f->kind == FINDING_REPAIRED)
        return view_back_ms(core, &f->about);
    if (finding_is_service_outage(f))
        return f->down_ms;
    if (f->speaks_for_members)
        return object_since_ms(core, &f->about);
    if (f->check != NONE && core_check_more(core, core_check(core, f->check))->partial.is_raised)
        return core_check_more(core, core_check(core, f->check))->partial.since_ms;
    int64_t check_ms =
        f->check == NONE ? NEVER_MS : onset_of_check(core, core_check(core, f->check));
    if (f->kind == FINDING_NODE && view_is_down(core, f->about.node)) {

        int64_t down_ms = core_node(core, f->about.node)->outage.down_ms;
        return down_ms < check_ms ? down_ms : check_ms;
    }
    if (f->check != NONE)
        return check_ms;
    if (f->kind == FINDING_REACH && node_is_unreachable(core_node(core, f->about.node)))
        return core_node(core, f->about.node)->reach_since_ms;
    bool is_undated =
        f->kind == FINDING_NOTE || f->kind == FINDING_DISSENT || f->kind == FINDING_REACH;
    return is_undated ? 0 : object_since_ms(core, &f->about);
}

/* ---------------------------------------------------------------- services */

static struct object about_service(int32_t service)
{
    struct object about = OBJECT_NONE;
    about.service = service;
    return about;
}

/* Is more wrong with it than the checks of its members report? */
static bool has_own_trouble(const struct view *view, int32_t i)
{
    const struct service *s = core_service(view->core, i);
    char text[LINE_SIZE];
    for (int32_t v = s->vips; v != NONE && !s->is_observed; v = core_vip(view->core, v)->next)
        if ((core_vip(view->core, v)->phase != VIP_HELD ||
             bgp_vip_doubt(view->core, core_vip(view->core, v)) != NULL) &&
            !site_vip_is_unused(view->core, core_vip(view->core, v)))
            return true;
    return ledger_is_moving(s) || election_is_split(view->core, s) ||
           ledger_find_leftover(view->core, s) != NONE ||
           core_rival_problem(view->core, i, text) != STATE_OK ||
           replication_problem(view->core, i, text) != NULL || view_flaps(view, i, text);
}

/* The check that makes a member fail, and not one that only warns next to that; NONE. */
static int32_t find_failing_check(const struct core *core, int32_t member)
{
    int32_t check = view_main_check(core, core_member(core, member)->checks);
    const struct check *found = check == NONE ? NULL : core_check(core, check);
    return found != NULL && check_has_power(found) && !view_check_serves(core, check) ? check
                                                                                      : NONE;
}

/* A check with failover = false may show an outage, although its member only has a warning. */
static bool state_is_of_check(const struct core *core, int32_t member)
{
    return health_state(health_of_member(core, member), STATE_WARNING) == STATE_CRITICAL;
}

/* What flaps is critical also while it is up, or it would be a new problem each time. */
static void find_services(struct view *view)
{
    const struct core *core = view->core;
    char text[TEXT_SIZE];
    for (int32_t i = 0; i < core_service_count(core); i++) {
        if (stop_request_excuses(core, core_service(core, i))) {
            if (!stops_is_quiet(core, i))
                add_of_target(view, FINDING_SERVICE, STATE_CRITICAL, about_service(i), NONE);
            continue;
        }
        enum state state = view_flaps(view, i, text) ? STATE_CRITICAL : view_service_state(view, i);
        if (pool_of(core, core_service(core, i))->is_pool)
            state = pool_problems_judge(view, core_service(core, i), state);
        else if (state != STATE_OK && core->has_sources && !has_own_trouble(view, i))
            state = discovered_excuse_service(view, i, state);
        if (election_is_split(core, core_service(core, i))) /* Writes to one will be lost. */
            state = STATE_CRITICAL;
        /* A check that fails now and then is the problem itself. */
        bool is_of_share = state == STATE_WARNING && !view->loss.is_lost &&
                           core_service(core, i)->verdict == STATE_OK;
        if (state == STATE_OK || is_of_share)
            continue;
        int32_t member = view->loss.is_lost ? NONE : view_failing_member(core, i);
        int32_t check = member == NONE ? NONE : find_failing_check(core, member);
        bool speaks = pool_problems_speak(view, i), is_own = speaks || has_own_trouble(view, i);
        if (member != NONE && core_member(core, member)->verdict == STATE_WARNING &&
            (state == STATE_CRITICAL ? state_is_of_check(core, member) : !is_own))
            check = view_main_check(core, core_member(core, member)->checks);
        if (is_own)
            add_of_target(view, FINDING_SERVICE, state, about_service(i), check);
        else
            findings_add(view, FINDING_SERVICE, state, about_service(i), check);
        if (speaks && !view->has_failed)
            view->findings[view->problem_total - 1].speaks_for_members = true;
    }
}

static void add_network_note(struct view *view, const struct service *s, const char *text,
                             const char *advice)
{
    struct diagnosis *d = view_add_note(view, STATE_WARNING, service_name(s), "%s", text);
    d->kind = DIAGNOSIS_NETWORK;
    text_copy(d->next, sizeof(d->next), advice);
}

/* These moves have left members whose checks show nothing. */
static void find_unexplained_moves(struct view *view)
{
    for (int32_t i = 0; i < core_service_count(view->core); i++) {
        const struct service *s = core_service(view->core, i);
        char text[LINE_SIZE];
        if (stop_request_excuses(view->core, s))
            continue;
        if (lapses_problem(view->core, s, text) != NULL)
            add_network_note(view, s, text,
                             _("look for packet loss or overload; with ephor-node, nodes keep "
                               "their addresses without SSH"));
        if (address_check_problem(view->core, s, text) != NULL)
            add_network_note(view, s, text,
                             _("check the MTU, firewall and listening addresses of that node"));
    }
}

/* The best of the others is not ready: so none is. */
static void find_unready(struct view *view)
{
    for (int32_t i = 0; i < core_service_count(view->core); i++) {
        const struct service *s = core_service(view->core, i);
        int32_t best = s->active == NONE ? NONE : fit_best(view->core, i, s->active);
        char reason[TEXT_SIZE];
        if (best != NONE && !core_is_ready(view->core, best, reason))
            findings_add(view, FINDING_UNREADY, STATE_WARNING, about_service(i), NONE);
    }
}

/* A standby that is down interrupts nothing, so it is a warning. */
static void find_members(struct view *view)
{
    for (int32_t i = 0; i < core_member_count(view->core); i++) {
        const struct member *m = core_member(view->core, i);
        struct object about = OBJECT_NONE;
        if (election_member_state(view->core, i) == STATE_OK || core_is_active(view->core, i) ||
            core_service(view->core, m->service)->run == RUN_ACTIVE ||
            (m->verdict == STATE_UNKNOWN && !m->is_known))
            continue;
        about.member = i;
        if (view_member_fails(view->core, i))
            findings_add(view, FINDING_MEMBER, STATE_WARNING, about,
                         find_failing_check(view->core, i));
        else
            findings_add(view, FINDING_MEMBER, (enum state)m->verdict, about,
                         view_main_check(view->core, m->checks));
    }
}

/* ---------------------------------------------------------------- addresses */

static void find_vips(struct view *view)
{
    for (int32_t i = 0; i < core_vip_count(view->core); i++) {
        const struct vip *vip = core_vip(view->core, i);
        const char *node = view_node_name(view, vip->holder);
        struct object about = OBJECT_NONE;
        char nodes[LINE_SIZE];
        about.vip = i;
        if (vip->is_retired && node == NULL)
            continue;
        if (vip->is_retired)
            view_add_note(view, STATE_WARNING, vip->name,
                          "%s was removed from the policy but is still on %s", vip->address, node);
        else if ((vip->phase != VIP_HELD || vip_is_unpublished(vip)) && !view->loss.is_lost &&
                 vip->role_grace_ms == 0 && !site_vip_is_unused(view->core, vip) &&
                 !core_service(view->core, vip->service)->is_observed)
            findings_add(view, FINDING_VIP,
                         vip->denied_ms > 0 || vip->is_foreign || vip_is_unpublished(vip)
                             ? STATE_CRITICAL
                             : STATE_WARNING,
                         about, NONE);
        if (vip->service != NONE && view_vip_holders(view, vip, nodes) > 1)
            view_diagnose_vip(
                view, i,
                view_add_note(view, STATE_CRITICAL, vip->name, "%s is on %s", vip->address, nodes));
    }
}

/* ---------------------------------------------------------------- nodes */

/* Nodes that were switched off, or could not be. */
static void find_fences(struct view *view)
{
    for (int32_t i = 0; i < core_node_count(view->core); i++) {
        const struct node *node = core_node(view->core, i);
        if (node->fence == FENCE_FAILED)
            view_add_note(view, STATE_CRITICAL, node->name,
                          "could not be switched off, and services wait for that: %s; once it is "
                          "off, run 'ephorctl fence %s --done'",
                          node->fence_text, node->name);
        else if (node_is_condemned(node))
            view_add_note(view, STATE_WARNING, node->name, "%s%s%s",
                          fence_help((enum fence)node->fence),
                          node_is_off(node) && node->fence_text[0] != '\0' ? ": " : "",
                          node_is_off(node) ? node->fence_text : "");
    }
}

/* A node without members needs SSH only for its checks. */
static bool lacks_session(const struct core *core, int32_t node)
{
    if (!node_is_unreachable(core_node(core, node)))
        return false;
    for (int32_t i = survey_first_check(core, node); i != NONE; i = survey_next_check(core, i))
        if (core_check(core, i)->is_known && core_check(core, i)->verdict == STATE_UNKNOWN)
            return true;
    return false;
}

/* The kernel still answers pings when the root disk is dead or memory is exhausted. Whatever the
 * reason is, nothing on the host is watched any more. */
static bool is_unwatched(const struct core *core, int32_t node)
{
    if (!node_is_unreachable(core_node(core, node)) || survey_ground(core, node).ssh_up != 0)
        return false;
    for (int32_t i = survey_first_check(core, node); i != NONE; i = survey_next_check(core, i)) {
        const struct check *check = core_check(core, i);
        if (check->covers_host && check->is_known && check->verdict == STATE_UNKNOWN)
            return problem_find_lossy_check(core, node) == NONE;
    }
    return false;
}

static bool awaits_first_result(const struct core *core, const struct node *node)
{
    return node->is_discovered && view_main_check(core, node->checks) == NONE;
}

static void find_nodes(struct view *view)
{
    const struct core *core = view->core;
    for (int32_t i = 0; i < core_node_count(core); i++) {
        const struct node *node = core_node(core, i);
        struct object about = OBJECT_NONE;
        bool is_down = view_is_down(core, i);
        int32_t lossy = node->verdict == STATE_WARNING ? problem_find_lossy_check(core, i) : NONE;
        about.node = i;
        if (is_down && node->verdict != STATE_CRITICAL)
            add_of_target(view, FINDING_NODE, STATE_CRITICAL, about,
                          health_find_lost_check(core, i));
        else if (lossy != NONE) /* A node that flaps has one problem, whether it is up or down. */
            add_of_target(view, FINDING_NODE, (enum state)core_check(core, lossy)->verdict, about,
                          lossy);
        else if (node->verdict != STATE_OK && !awaits_first_result(core, node))
            findings_add(view, FINDING_NODE, (enum state)node->verdict, about,
                         view_main_check(core, node->checks));
        if (is_down ? node_is_unreachable(node) && survey_has_member(core, i)
                    : view_is_hard_to_reach(core, i) || lacks_session(core, i))
            findings_add(view, FINDING_REACH,
                         !is_down && is_unwatched(core, i) ? STATE_CRITICAL : STATE_WARNING, about,
                         NONE);
    }
}

/* ---------------------------------------------------------------- checks */

/* Where a service is stopped on purpose, or is being started, its checks fail as expected. */
static bool is_expected_to_fail(const struct core *core, const struct check *check)
{
    if (check->scope != SCOPE_MEMBER)
        return false;
    const struct service *s = core_service(core, core_member(core, check->target)->service);
    return s->run == RUN_ACTIVE && (!core_is_active(core, check->target) || ledger_is_moving(s));
}

/* A check recovers when most controllers have seen the repair. The others follow with their next
 * runs, and do not disagree until then. */
static bool awaits_other_controllers(const struct view *view, const struct check *check)
{
    const struct core *core = view->core;
    if (check->since_ms == 0 ||
        view->now_wall_ms - view_wall_ms(view, check->since_ms) >= RECHECK_MAX_MS)
        return false;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct opinion *o = core_opinion(core, check, seat);
        if (o->is_known && o->state != STATE_OK && o->since_ms >= check->since_ms)
            return false;
    }
    return true;
}

/* Most controllers see it well, some do not; unless a node or controller already explains that. */
static bool has_dissent(const struct view *view, int32_t i)
{
    const struct core *core = view->core;
    const struct check *check = core_check(core, i);
    struct diagnosis d;
    if (!survey_has_bad_opinion(core, i) || awaits_other_controllers(view, check) ||
        (check->scope == SCOPE_MEMBER && view_member_fails(core, check->target)))
        return false;
    diagnose_check(core, i, &d);
    if (d.kind == DIAGNOSIS_NONE || d.kind == DIAGNOSIS_CUT_OFF || d.kind == DIAGNOSIS_ILL)
        return false;
    if (check->scope == SCOPE_VIP)
        return true;
    diagnose_node(core, survey_node(core, check), &d);
    return d.kind == DIAGNOSIS_NONE;
}

static void find_checks(struct view *view)
{
    const struct core *core = view->core;
    bool *is_named = calloc(core->shape.checks + 1, sizeof(*is_named));
    view->has_failed |= is_named == NULL;
    for (uint32_t i = 0; is_named != NULL && i < view->problem_total; i++)
        if (view->findings[i].check != NONE)
            is_named[view->findings[i].check] = true;
    for (int32_t i = 0; is_named != NULL && i < core_check_count(core); i++) {
        const struct check *check = core_check(core, i);
        struct object about = OBJECT_NONE;
        about.check = i;
        if (check->verdict == STATE_OK && has_dissent(view, i))
            findings_add(view, FINDING_DISSENT, STATE_WARNING, about, NONE);
        if (check->verdict == STATE_OK || !check->is_known || is_named[i] || check->is_secondary ||
            is_expected_to_fail(core, check) || site_excuses_check(core, check))
            continue;
        bool is_of_standby =
            check->scope == SCOPE_MEMBER && check_has_power(check) && view_check_fails(core, i) &&
            (!core_is_active(core, check->target) ||
             view_service_state(view, core_member(core, check->target)->service) != STATE_CRITICAL);
        findings_add(view, FINDING_CHECK,
                     is_of_standby ? STATE_WARNING : (enum state)check->verdict, about, i);
    }
    free(is_named);
}

/* Many nodes fail at once in a scale-down, too. */
static bool have_all_failed_nodes_left(const struct view *view)
{
    uint32_t going = 0;
    for (int32_t i = 0; i < core_node_count(view->core); i++) {
        struct object about = OBJECT_NONE;
        about.node = i;
        if (discovered_listing(view, i) == LISTING_GOING ||
            (health_of_node(view->core, i).serving == SERVING_NO &&
             pool_problems_excuse(view->core, &about)))
            going++;
        else if (core_node(view->core, i)->verdict == STATE_CRITICAL)
            return false;
    }
    return going > 0;
}

void findings_add_of_objects(struct view *view)
{
    struct diagnosis d;
    diagnose_all(view->core, &d);
    if (d.kind != DIAGNOSIS_NONE && !have_all_failed_nodes_left(view))
        *view_add_note(view, STATE_CRITICAL, view->core->name, "in this cluster, %s",
                       diagnosis_help(d.kind)) = d;
    find_services(view);
    find_vips(view);
    find_fences(view);
    find_nodes(view);
    find_unready(view);
    find_unexplained_moves(view);
    find_members(view);
    find_checks(view);
}
