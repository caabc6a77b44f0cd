/* Finding the problems of services, addresses, nodes and checks. */
#include "orchestrator/status/view/findings.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/fit.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/survey.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

/* ---------------------------------------------------------------- the list */

/* Arrays double whenever their count reaches a power of two. NULL: out of memory. */
static void *grow(void *array, uint32_t count, size_t size)
{
    return (count & (count - 1)) != 0 ? array : realloc(array, (count == 0 ? 1 : 2 * count) * size);
}

/* NULL: out of memory. */
static struct finding *add(struct view *view, enum finding_kind kind, enum state state,
                           struct object about, int32_t check)
{
    struct finding *list = grow(view->findings, view->problem_total, sizeof(*list));
    view->has_failed |= list == NULL;
    if (list == NULL)
        return NULL;
    view->findings = list;
    if (kind != FINDING_NOTE)
        object_complete(view->core, &about);
    if (check != NONE && view_is_worse((enum state)core_check(view->core, check)->state, state) &&
        !core_check(view->core, check)->failover)
        state = (enum state)core_check(view->core, check)->state; /* the core caps it at warning */
    list[view->problem_total] = (struct finding){
        .kind = kind, .state = state, .about = about, .check = check, .note = NONE, .cause = NONE};
    return &list[view->problem_total++];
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
    struct finding *finding = notes == NULL ? NULL : add(view, FINDING_NOTE, state, about, NONE);
    view->has_failed |= finding == NULL;
    if (finding == NULL)
        return &view->unkept;
    finding->note = (int32_t)view->note_count++;
    struct problem *note = &notes[finding->note];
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
    if (f->kind == FINDING_MEMBER)
        return journal_member(core, f->about.member, name);
    text_copy(name, ID_SIZE,
              f->kind == FINDING_NOTE    ? view->notes[f->note].object
              : f->about.check != NONE   ? core_check_id(core, core_check(core, f->about.check))
              : f->about.vip != NONE     ? core_vip(core, f->about.vip)->name
              : f->about.service != NONE ? service_name(core_service(core, f->about.service))
                                         : core_node(core, f->about.node)->name);
    return name;
}

int64_t finding_since_ms(const struct view *view, const struct finding *f)
{
    const struct core *core = view->core;
    if (f->kind == FINDING_SERVICE && core_service(core, f->about.service)->state == STATE_CRITICAL)
        return core_service(core, f->about.service)->state_since_ms;
    if (f->check != NONE)
        return core_check(core, f->check)->since_ms;
    if (f->kind == FINDING_REACH && core_node(core, f->about.node)->reach == REACH_DOWN)
        return core_node(core, f->about.node)->reach_since_ms;
    bool is_undated = f->kind == FINDING_NOTE || f->kind == FINDING_DISSENT;
    return is_undated ? 0 : object_since_ms(core, &f->about);
}

/* ---------------------------------------------------------------- services */

static struct object about_service(int32_t service)
{
    struct object about = OBJECT_NONE;
    about.service = service;
    return about;
}

static void find_services(struct view *view)
{
    char text[TEXT_SIZE];
    for (int32_t i = 0; i < core_service_count(view->core); i++) {
        enum state state = view_service_state(view, i);
        if (state == STATE_OK && !view_flaps(view, i, text))
            continue;
        int32_t member = view->loss.is_lost ? NONE : view_failing_member(view->core, i);
        add(view, FINDING_SERVICE, state == STATE_OK ? STATE_WARNING : state, about_service(i),
            member == NONE ? NONE
                           : view_main_check(view->core, core_member(view->core, member)->checks));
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
            add(view, FINDING_UNREADY, STATE_WARNING, about_service(i), NONE);
    }
}

/* A standby that is down interrupts nothing, so it is a warning. */
static void find_members(struct view *view)
{
    for (int32_t i = 0; i < core_member_count(view->core); i++) {
        const struct member *m = core_member(view->core, i);
        struct object about = OBJECT_NONE;
        if (m->state == STATE_OK || core_is_active(view->core, i) ||
            core_service(view->core, m->service)->run == RUN_ACTIVE ||
            (m->state == STATE_UNKNOWN && !m->is_known))
            continue;
        about.member = i;
        add(view, FINDING_MEMBER, m->state == STATE_CRITICAL ? STATE_WARNING : (enum state)m->state,
            about, view_main_check(view->core, m->checks));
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
        if (vip->is_retired)
            view_add_note(view, STATE_WARNING, vip->name,
                          "%s was removed from the policy but is still on %s", vip->address,
                          node == NULL ? _("its old node") : node);
        else if (vip->phase != VIP_HELD && !view->loss.is_lost &&
                 !core_service(view->core, vip->service)->is_observed)
            add(view, FINDING_VIP,
                vip->denied_ms > 0 || vip->is_foreign ? STATE_CRITICAL : STATE_WARNING, about,
                NONE);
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
        else if (node->fence != FENCE_IDLE)
            view_add_note(view, STATE_WARNING, node->name, "%s%s%s",
                          fence_help((enum fence)node->fence),
                          node->fence == FENCE_DONE && node->fence_text[0] != '\0' ? ": " : "",
                          node->fence == FENCE_DONE ? node->fence_text : "");
    }
}

static void find_nodes(struct view *view)
{
    for (int32_t i = 0; i < core_node_count(view->core); i++) {
        const struct node *node = core_node(view->core, i);
        struct object about = OBJECT_NONE;
        about.node = i;
        if (node->state != STATE_OK)
            add(view, FINDING_NODE, (enum state)node->state, about,
                view_main_check(view->core, node->checks));
        if (view_is_hard_to_reach(view->core, i))
            add(view, FINDING_REACH, STATE_WARNING, about, NONE);
    }
}

/* ---------------------------------------------------------------- checks */

/* Where a service is stopped on purpose, or is being started, its checks fail as expected. */
static bool is_expected_to_fail(const struct core *core, const struct check *check)
{
    if (check->scope != SCOPE_MEMBER)
        return false;
    const struct service *s = core_service(core, core_member(core, check->target)->service);
    return s->run == RUN_ACTIVE &&
           (!core_is_active(core, check->target) || s->phase != PHASE_STEADY);
}

/* Most controllers see it well, some do not; unless a node or controller already explains that. */
static bool has_dissent(const struct core *core, int32_t i)
{
    const struct check *check = core_check(core, i);
    struct diagnosis d;
    if (!survey_has_bad_opinion(core, i))
        return false;
    core_diagnose_check(core, i, &d);
    if (d.kind == DIAGNOSIS_NONE || d.kind == DIAGNOSIS_CUT_OFF || d.kind == DIAGNOSIS_ILL)
        return false;
    if (check->scope == SCOPE_VIP)
        return true;
    core_diagnose_node(core, survey_node(core, check), &d);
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
        if (check->state == STATE_OK && has_dissent(core, i))
            add(view, FINDING_DISSENT, STATE_WARNING, about, NONE);
        if (check->state == STATE_OK || !check->is_known || is_named[i] ||
            is_expected_to_fail(core, check))
            continue;
        bool is_of_standby =
            check->scope == SCOPE_MEMBER && check->failover && check->state == STATE_CRITICAL &&
            (!core_is_active(core, check->target) ||
             view_service_state(view, core_member(core, check->target)->service) != STATE_CRITICAL);
        add(view, FINDING_CHECK, is_of_standby ? STATE_WARNING : (enum state)check->state, about,
            i);
    }
    free(is_named);
}

void findings_add_of_objects(struct view *view)
{
    struct diagnosis d;
    core_diagnose_all(view->core, &d);
    if (d.kind != DIAGNOSIS_NONE)
        *view_add_note(view, STATE_CRITICAL, view->core->name, "%s", diagnosis_help(d.kind)) = d;
    find_services(view);
    find_vips(view);
    find_fences(view);
    find_nodes(view);
    find_unready(view);
    find_members(view);
    find_checks(view);
}
