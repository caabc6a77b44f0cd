/* The problems; and how much is wrong, and why, in a few lines however many services there are. */
#include "orchestrator/base/text.h"
#include "orchestrator/core/verdicts/tally.h"
#include "orchestrator/status/api/api.h"
#include "orchestrator/status/notify/silence_note.h"
#include "orchestrator/status/problems/course.h"
#include "orchestrator/status/view/findings.h"

#include <stdlib.h>

enum { EXAMPLES_MAX = 3 };

struct group { /* services that are not ok for the same cause */
    enum cause cause;
    uint32_t count;
    int32_t examples[EXAMPLES_MAX];
};

/* What the answers to its worst check are like. */
static enum cause cause_of(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    int32_t worst = NONE;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count && worst == NONE; i++)
        if (core_member(core, i)->verdict != STATE_OK && (s->active == NONE || s->active == i))
            worst = tally_worst(core, core_member(core, i)->checks);
    for (uint32_t seat = 1; worst != NONE && seat <= CONTROLLERS_MAX; seat++) {
        const struct opinion *o = core_opinion(core, core_check(core, worst), seat);
        if (o->is_known && o->state != STATE_OK && core_sees(core, seat))
            return (enum cause)o->cause;
    }
    return CAUSE_NONE;
}

static int by_count(const void *a, const void *b)
{
    const struct group *x = a, *y = b;
    return (x->count < y->count) - (x->count > y->count);
}

static void write_causes(struct jsonw *w, const struct view *view)
{
    struct group groups[CAUSE_COUNT];
    for (enum cause cause = CAUSE_NONE; cause < CAUSE_COUNT; cause++)
        groups[cause] = (struct group){.cause = cause};
    for (int32_t i = 0; view->core != NULL && i < core_service_count(view->core); i++) {
        if (view_service_state(view, i) == STATE_OK)
            continue;
        struct group *group = &groups[cause_of(view->core, i) % CAUSE_COUNT];
        if (group->count < EXAMPLES_MAX)
            group->examples[group->count] = i;
        group->count++;
    }
    qsort(groups, CAUSE_COUNT, sizeof(groups[0]), by_count);
    jsonw_array(w, "causes");
    for (int g = 0; g < CAUSE_COUNT && groups[g].count > 0; g++) {
        jsonw_object(w, NULL);
        bool is_known = groups[g].cause != CAUSE_NONE;
        jsonw_text(w, "cause", is_known ? cause_name(groups[g].cause) : "other");
        jsonw_text(w, "help",
                   is_known ? cause_help(groups[g].cause) : "no answer to a check explains it");
        jsonw_int(w, "services", groups[g].count);
        jsonw_array(w, "examples");
        for (uint32_t i = 0; i < groups[g].count && i < EXAMPLES_MAX; i++)
            jsonw_text(w, NULL, service_name(core_service(view->core, groups[g].examples[i])));
        jsonw_array_end(w);
        jsonw_object_end(w);
    }
    jsonw_array_end(w);
}

static void write_counts(struct jsonw *w, const char *key, const struct view *view, uint32_t count,
                         api_state_fn *state_of)
{
    uint32_t counts[STATE_UNKNOWN + 1] = {0};
    for (int32_t i = 0; i < (int32_t)count; i++)
        counts[state_of(view, i) & 3]++;
    jsonw_object(w, key);
    for (enum state state = STATE_OK; state <= STATE_UNKNOWN; state++)
        jsonw_int(w, state_name(state), counts[state]);
    jsonw_object_end(w);
}

void api_write_summary(struct jsonw *w, const struct view *view)
{
    static const struct core_shape nothing = {0};
    const struct core_shape *shape = view->core == NULL ? &nothing : &view->core->shape;
    jsonw_object(w, "summary");
    write_counts(w, "services", view, shape->services, view_service_state);
    write_counts(w, "nodes", view, shape->nodes, view_node_state);
    jsonw_int(w, "problems", view->problem_total);
    jsonw_int(w, "new", view->new_count);
    jsonw_int(w, "acknowledged", view->acknowledged_count);
    jsonw_int(w, "planned", view->planned_count);
    jsonw_int(w, "tolerated", view->tolerated_count);
    jsonw_int(w, "recovering", view->recovering_count);
    write_causes(w, view);
    jsonw_object_end(w);
}

static void write_problem(struct jsonw *w, const struct view *view, const struct problem *problem)
{
    const struct finding *f = problem->finding, *root = &view->findings[f->root];
    char name[ID_SIZE];
    jsonw_object(w, NULL);
    jsonw_text(w, "state", state_name(problem->state));
    jsonw_text(w, "object", problem->object);
    jsonw_text(w, "text", problem->text);
    api_write_time(w, "since", problem->since_wall_ms);
    jsonw_text(w, "impact", problem_impact_name(finding_impact(view, f)));
    jsonw_text(w, "check",
               f->check == NONE ? NULL
                                : core_check_id(view->core, core_check(view->core, f->check)));
    jsonw_text(w, "failed_action",
               problem->failed_action[0] == '\0' ? NULL : problem->failed_action);
    jsonw_text(w, "cause", f == root ? NULL : finding_name(view, root, name));
    jsonw_int(w, "consequences", f->consequences);
    jsonw_text(w, "group_state", state_name(root->group_state));
    jsonw_bool(w, "group_handled", root->is_group_handled);
    api_write_diagnosis(w, &problem->diagnosis);
    struct notes notes = finding_notes(view, f);
    jsonw_text(w, "description", notes.description);
    jsonw_text(w, "runbook", notes.runbook);
    notifications_write_problem(w, view, problem);
    notifications_write_recipients(w, view, f);
    jsonw_object_end(w);
}

void api_write_problems(struct jsonw *w, const struct view *view, const char *name)
{
    jsonw_array(w, "problems");
    for (uint32_t i = 0; name == NULL && i < view->problem_count; i++)
        write_problem(w, view, &view->problems[i]);
    /* Those of one object need not be among the worst, which the view has described. */
    for (uint32_t i = 0, count = 0; name != NULL && i < view->problem_total && count < PROBLEMS_MAX;
         i++) {
        const struct finding *f = &view->findings[view->order[i]];
        struct problem problem;
        if (!text_has_word(finding_name(view, f, problem.object), name))
            continue;
        finding_describe(view, f, &problem);
        write_problem(w, view, &problem);
        count++;
    }
    jsonw_array_end(w);
}
