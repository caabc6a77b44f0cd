#include "orchestrator/machine/consequences.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/plan/order.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/pause.h"
#include "orchestrator/core/rules/tie_walk.h"
#include "orchestrator/core/state/names.h"

#include <string.h>

enum { NAMES_SIZE = 80 };

struct names {
    char text[NAMES_SIZE + 24];
    uint32_t count, left_out;
};

static void names_add_one(struct names *names, const char *name)
{
    size_t used = strlen(names->text);
    if (names->left_out > 0 || (used > 0 && used + strlen(name) + 2 >= NAMES_SIZE))
        names->left_out++;
    else
        text_format(names->text + used, sizeof(names->text) - used, "%s%s", used > 0 ? ", " : "",
                    name);
    names->count++;
}

static const char *names_end(struct names *names)
{
    size_t used = strlen(names->text);
    if (names->left_out > 0)
        text_format(names->text + used, sizeof(names->text) - used, " and %u more",
                    names->left_out);
    names->left_out = 0;
    return names->text;
}

const char *consequence_kind_name(enum consequence_kind kind)
{
    static const char *const names[] = {"restart", "stop", "unchanged", "unmanaged"};
    return names[kind];
}

struct survey {
    const struct core *old, *fresh;
    const uint8_t *fates;
    consequence_fn *report;
    void *data;
    int32_t was, is; /* the service in both policies */
    char text[LINE_SIZE];
};

static void report_text(struct survey *v, enum consequence_kind kind)
{
    v->report(v->data,
              &(struct consequence){kind, service_name(core_service(v->old, v->was)), v->text});
}

static bool may_run(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    if (s->is_observed || node_is_off(core_node(core, m->node)))
        return false;
    if (s->is_clone)
        return !ledger_instance_of(core, member)->is_halted &&
               (m->has_worked || m->verdict != STATE_CRITICAL);
    return service_has_start(s) && (s->active == member || ledger_needs_stop(core, member));
}

static bool has_instance(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (may_run(core, i))
            return true;
    return false;
}

static struct names list_nodes(const struct survey *v, enum instance_fate fate)
{
    const struct service *s = core_service(v->old, v->was);
    struct names nodes = {.count = 0};
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (v->fates[i] == fate && may_run(v->old, i))
            names_add_one(&nodes, core_node_of(v->old, i)->name);
    return nodes;
}

/* An active/active service that has enough other members interrupts only the clones above it. */
static struct names list_dependants(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    struct names names = {.count = 0};
    struct tie_walk walk;
    bool is_needed = false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        is_needed |= ledger_is_outdated(core, i) && order_is_needed(core, i);
    tie_walk_begin(&walk, core, service, WALK_UP);
    for (int32_t i; (i = tie_walk_next(&walk)) != NONE;)
        if (has_instance(core, i) && pause_of(core, i) == NULL &&
            (is_needed || (core_service(core, i)->is_clone && s->vips == NONE)))
            names_add_one(&names, service_name(core_service(core, i)));
    return names;
}

static void report_definition(struct survey *v)
{
    struct names nodes = list_nodes(v, FATE_OUTDATED);
    if (nodes.count > 0) {
        struct names users = list_dependants(v->fresh, v->is);
        text_format(v->text, sizeof(v->text),
                    "will be restarted with its new definition on %s%s%s%s%s", names_end(&nodes),
                    nodes.count > 1 ? ", one at a time" : "",
                    pause_of(v->fresh, v->is) != NULL ? ", once it is resumed" : "",
                    users.count > 0 ? "; this also restarts " : "", names_end(&users));
        report_text(v, CONSEQUENCE_RESTART);
    }
    nodes = list_nodes(v, FATE_ORPHANED);
    if (nodes.count > 0) {
        text_format(v->text, sizeof(v->text),
                    "may keep running on %s with its earlier definition, which Ephor will not use "
                    "again: stop that instance by hand",
                    names_end(&nodes));
        report_text(v, CONSEQUENCE_UNMANAGED);
    }
    nodes = list_nodes(v, FATE_CORRECTED);
    if (nodes.count > 0) {
        text_format(v->text, sizeof(v->text),
                    "keeps running on %s; the changed command applies when it is next needed",
                    names_end(&nodes));
        report_text(v, CONSEQUENCE_UNCHANGED);
    }
}

static void report_removal(struct survey *v)
{
    const struct service *s = core_service(v->old, v->was);
    struct names nodes = {.count = 0};
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (may_run(v->old, i) && core_find_same(v->fresh, v->old, NOUN_MEMBER, i, i) == NONE)
            names_add_one(&nodes, core_node_of(v->old, i)->name);
    if (nodes.count == 0)
        return;
    if (v->is == NONE)
        text_format(v->text, sizeof(v->text),
                    "is removed, but keeps running on %s; to stop it, run 'ephorctl stop %s' "
                    "before it is removed",
                    names_end(&nodes), service_name(s));
    else
        text_format(v->text, sizeof(v->text),
                    "keeps running on %s, where it is no longer a member: stop it there by hand",
                    names_end(&nodes));
    report_text(v, CONSEQUENCE_UNMANAGED);
}

/* Returns a service that this one has not required before, and that has no instance, or NONE. */
static int32_t find_new_requirement(const struct survey *v)
{
    struct tie_walk walk;
    tie_walk_begin(&walk, v->fresh, v->is, WALK_DOWN);
    for (int32_t i; (i = tie_walk_next(&walk)) != NONE;) {
        const struct service *s = core_service(v->fresh, i);
        if (s->is_stopped && !core_service(v->old, v->was)->is_stopped)
            return i;
        if (!s->is_spread && s->active == NONE && service_has_start(s) &&
            order_find_going(v->old, v->was).service == NONE)
            return i;
    }
    return NONE;
}

static void report_stop(struct survey *v)
{
    const struct service *was = core_service(v->old, v->was), *is = core_service(v->fresh, v->is);
    if (is->is_observed || !(service_has_stop(is) || is->is_clone))
        return;
    int32_t required = is->is_tied ? find_new_requirement(v) : NONE;
    if (required != NONE)
        text_format(v->text, sizeof(v->text), "will be stopped until %s runs, which it requires",
                    service_name(core_service(v->fresh, required)));
    else if (is->is_stopped && !was->is_stopped)
        text_copy(v->text, sizeof(v->text),
                  "will be stopped, because it follows a service that is stopped");
    else if (was->is_clone && is->run == RUN_ACTIVE && is->member_count > 1)
        text_copy(v->text, sizeof(v->text), "will be stopped on all members but the active one");
    else
        return;
    report_text(v, CONSEQUENCE_STOP);
}

static void report_new_group(struct survey *v)
{
    const struct service *is = core_service(v->fresh, v->is);
    int32_t head = dependency_head(v->fresh, v->is), place = order_place_of_group(v->fresh, v->is);
    int32_t old_head = dependency_head(v->old, v->was);
    if (is->is_observed || head == v->is || is->active == NONE || place == NONE ||
        place == is->active ||
        core_find_same(v->fresh, v->old, NOUN_SERVICE, old_head, head) == head)
        return;
    struct names users = {.count = 0};
    struct tie_walk walk;
    tie_walk_begin(&walk, v->fresh, v->is, WALK_UP);
    for (int32_t i; (i = tie_walk_next(&walk)) != NONE;)
        names_add_one(&users, service_name(core_service(v->fresh, i)));
    text_format(v->text, sizeof(v->text), "will move to %s, where %s is%s%s",
                core_node_of(v->fresh, place)->name, service_name(core_service(v->fresh, head)),
                users.count > 0 ? "; this also restarts " : "", names_end(&users));
    report_text(v, CONSEQUENCE_RESTART);
}

void consequences_list(const struct core *old, const struct core *fresh, const uint8_t *fates,
                       consequence_fn *report, void *data)
{
    struct survey v = {
        .old = old, .fresh = fresh, .fates = fates, .report = report, .data = data, .is = NONE};
    for (v.was = 0; v.was < core_service_count(old); v.was++) {
        if (!has_instance(old, v.was))
            continue;
        v.is = core_find_same(fresh, old, NOUN_SERVICE, v.was, v.was);
        report_removal(&v);
        if (v.is == NONE)
            continue;
        report_definition(&v);
        report_new_group(&v);
        report_stop(&v);
    }
}
