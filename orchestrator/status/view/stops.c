#include "orchestrator/status/view/stops.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/journal.h"

bool stops_is_quiet(const struct core *core, int32_t service)
{
    enum stop_stage stage = stop_request_stage(core, core_service(core, service));
    return stage != STOP_STAGE_NONE && stage != STOP_STAGE_STUCK;
}

const char *stops_word(const struct core *core, int32_t service)
{
    static const char *const words[] = {[STOP_STAGE_STOPPING] = N_("stopping"),
                                        [STOP_STAGE_STUCK] = N_("not stopped"),
                                        [STOP_STAGE_STOPPED] = N_("stopped"),
                                        [STOP_STAGE_STARTING] = N_("starting")};
    enum stop_stage stage = stop_request_stage(core, core_service(core, service));
    return stage == STOP_STAGE_NONE ? NULL : _(words[stage]);
}

const char *stops_describe(const struct core *core, int32_t service, char text[LINE_SIZE])
{
    int32_t asked = stop_request_find(core, service);
    enum stop_stage stage = stop_request_stage(core, core_service(core, service));
    if (asked == NONE) {
        text_copy(text, LINE_SIZE, stage == STOP_STAGE_NONE ? "" : _("starting after a stop"));
        return text;
    }
    const struct stop_request *stop = &core_service_more(core, core_service(core, asked))->stop;
    bool is_done = stage == STOP_STAGE_STOPPED;
    char who[LINE_SIZE];
    if (asked == service)
        text_format(who, sizeof(who), is_done ? _("stopped by %s") : _("stop requested by %s"),
                    stop->author);
    else
        text_format(who, sizeof(who),
                    is_done ? _("stopped with %s by %s") : _("stop requested with %s by %s"),
                    service_name(core_service(core, asked)), stop->author);
    text_format_words(text, LINE_SIZE, "%s%s%s", who, stop->reason[0] == '\0' ? "" : ": ",
                      stop->reason);
    return text;
}

/* The journal names the member for the stop of a clone or a leftover, and else the service. */
static const struct failed_action *find_failed_stop(const struct view *view, int32_t member)
{
    const struct core *core = view->core;
    const struct service *s = core_service(core, core_member(core, member)->service);
    const struct failed_actions *all = &view->feed->failed_actions;
    char name[ID_SIZE];
    const struct failed_action *own =
        failed_actions_find(all, journal_member(core, member, name), INT64_MIN);
    const struct failed_action *of_service =
        failed_actions_find(all, service_name(s), own == NULL ? INT64_MIN : own->wall_ms);
    return of_service != NULL ? of_service : own;
}

void stops_describe_failure(const struct view *view, int32_t service, struct problem *problem)
{
    const struct core *core = view->core;
    int32_t member = stop_request_find_stuck(core, core_service(core, service));
    const struct node *node = core_node_of(core, member);
    const char *asked = service_name(core_service(core, stop_request_find(core, service)));
    const struct failed_action *action = find_failed_stop(view, member);
    struct diagnosis *d = &problem->diagnosis;
    *d = (struct diagnosis){.kind = DIAGNOSIS_UNKNOWN};
    if (node_is_unreachable(node)) {
        text_format(problem->text, sizeof(problem->text),
                    _("it cannot be stopped on %s, which is unreachable"), node->name);
        text_format(d->next, sizeof(d->next),
                    _("restore the SSH login; if the node is off, run 'ephorctl fence %s --done'"),
                    node->name);
        return;
    }
    if (stop_request_is_defied(core, member)) {
        text_format(problem->text, sizeof(problem->text),
                    _("it runs on %s, although it was stopped on request"), node->name);
        text_format(d->next, sizeof(d->next),
                    _("find out what starts it and stop it there, or run 'ephorctl start %s'"),
                    asked);
        return;
    }
    text_format_words(problem->text, sizeof(problem->text),
                      _("its stop has failed, so it may still run on %s%s%s"), node->name,
                      action == NULL ? "" : "; ", action == NULL ? "" : action->text);
    text_format(d->next, sizeof(d->next),
                _("fix what the failed command reports, and repeat 'ephorctl stop %s'"), asked);
}

bool stops_write_headline(const struct core *core, char text[LINE_SIZE])
{
    uint32_t count = 0, stopped = 0, total = core->shape.services;
    int32_t last = NONE;
    char subject[LINE_SIZE];
    for (int32_t i = 0; i < core_service_count(core); i++) {
        if (!stop_request_excuses(core, core_service(core, i)))
            continue;
        count++;
        stopped += core_service(core, i)->is_stopped;
        last = i;
    }
    if (count == 0)
        return false;
    if (count == 1)
        text_format(subject, sizeof(subject),
                    stopped == 1 ? _("%s is stopped on request") : _("%s is starting"),
                    service_name(core_service(core, last)));
    else
        text_format(subject, sizeof(subject),
                    stopped == count ? _("%u services are stopped on request")
                    : stopped == 0   ? _("%u services are starting")
                                     : _("%u services are stopped or starting"),
                    count);
    if (count == total)
        text_copy(text, LINE_SIZE, subject);
    else
        text_format_words(text, LINE_SIZE,
                          P_("%s; %u other is up", "%s; %u others are up", total - count), subject,
                          total - count);
    return true;
}
