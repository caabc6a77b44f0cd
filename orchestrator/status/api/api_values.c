/* The values that many answers of the API contain. */
#include "orchestrator/status/api/api.h"

#include "orchestrator/core/addresses/cutover.h"
#include "orchestrator/core/ledger/activity.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/tie_walk.h"
#include "orchestrator/status/list_fields.h"
#include "orchestrator/status/view/stops.h"

void api_write_time(struct jsonw *w, const char *key, int64_t wall_ms)
{
    char iso[40];
    jsonw_text(w, key, wall_ms > 0 ? view_iso_time(wall_ms, iso) : NULL);
}

/* null: nothing is wrong */
void api_write_diagnosis(struct jsonw *w, const struct diagnosis *diagnosis)
{
    if (diagnosis->kind == DIAGNOSIS_NONE) {
        jsonw_null(w, "diagnosis");
        return;
    }
    jsonw_object(w, "diagnosis");
    jsonw_text(w, "kind", diagnosis_name(diagnosis->kind));
    jsonw_text(w, "help", diagnosis_help(diagnosis->kind));
    jsonw_text(w, "evidence", diagnosis->evidence);
    jsonw_text(w, "next", diagnosis->next);
    jsonw_object_end(w);
}

static const char *judge_group(const struct core *core, int32_t head)
{
    int32_t place = core_service(core, head)->active;
    bool is_complete = place != NONE;
    for (int32_t i = head; i != NONE; i = dependency_next_of_group(core, head, i)) {
        const struct service *s = core_service(core, i);
        if (ledger_is_moving(s))
            return "moving";
        is_complete = is_complete &&
                      (s->is_stopped || dependency_is_on(core, i, core_member(core, place)->node));
    }
    return is_complete ? "complete" : "incomplete";
}

static bool has_returning_dependant(const struct core *core, int32_t head)
{
    struct tie_walk walk;
    for (int32_t own = head; own != NONE; own = dependency_next_of_group(core, head, own)) {
        tie_walk_begin(&walk, core, own, WALK_UP);
        for (int32_t i; (i = tie_walk_next(&walk)) != NONE;)
            if (activity_is_open(core, core_service(core, i)))
                return true;
    }
    return false;
}

void api_write_mode(struct jsonw *w, const struct view *view, int32_t service)
{
    const struct service *s = core_service(view->core, service);
    int32_t head = dependency_head(view->core, service);
    const char *cutover = cutover_word(view->core, s);
    jsonw_text(w, "mode", s->is_observed ? "observe" : "act");
    if (cutover != NULL)
        jsonw_text(w, "cutover", cutover);
    int32_t node = cutover_find_node(view->core, service);
    if (s->is_observed && s->active != NONE && node != NONE &&
        node != core_member(view->core, s->active)->node)
        jsonw_text(w, "found_on", view_node_name(view, node));
    if (head != service)
        jsonw_text(w, "together", service_name(core_service(view->core, head)));
    if (core_service(view->core, head)->has_followers)
        jsonw_text(w, "group", judge_group(view->core, head));
    if (s->is_tied && has_returning_dependant(view->core, head))
        jsonw_bool(w, "dependants_busy", true);
}

void api_write_stop(struct jsonw *w, const struct view *view, int32_t service)
{
    static const char *const stages[] = {[STOP_STAGE_STOPPING] = "stopping",
                                         [STOP_STAGE_STUCK] = "failed",
                                         [STOP_STAGE_STOPPED] = "stopped",
                                         [STOP_STAGE_STARTING] = "starting"};
    const struct core *core = view->core;
    enum stop_stage stage = stop_request_stage(core, core_service(core, service));
    int32_t asked = stop_request_find(core, service);
    char text[LINE_SIZE];
    if (stage == STOP_STAGE_NONE)
        return;
    jsonw_object(w, "stop");
    jsonw_text(w, "stage", stages[stage]);
    jsonw_text(w, "text", stops_describe(core, service, text));
    if (asked != NONE) {
        const struct service *s = core_service(core, asked);
        const struct stop_request *stop = &core_service_more(core, s)->stop;
        jsonw_text(w, "author", stop->author);
        jsonw_text(w, "reason", stop->reason);
        api_write_time(w, "since", view_wall_ms(view, stop->since_ms));
        jsonw_text(w, "with", asked == service ? NULL : service_name(s));
    }
    jsonw_object_end(w);
}

void api_line_begin(struct jsonw *w, const struct line *line)
{
    jsonw_object(w, NULL);
    FIELDS_TO_JSON(LINE_FIELDS);
}
