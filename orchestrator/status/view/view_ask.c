/* Questions about the moment that a view shows. */
#include "orchestrator/base/text.h"
#include "orchestrator/core/ledger/stop_request.h"
#include "orchestrator/core/verdicts/verdict.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/status/view/locale.h"
#include "orchestrator/status/view/view.h"

#include <string.h>

enum { DAY_S = 86400 };

int64_t view_wall_ms(const struct view *view, int64_t at_ms)
{
    return view->core == NULL ? 0 : real_time_date(view->core, at_ms);
}

bool view_rests(const struct view *view, const struct observed *result)
{
    return result->asked_from_wall_ms > view->now_wall_ms;
}

/* An old answer must not look like a new one. */
static void report_rest(struct observed *result)
{
    char until[LOCALE_TIME_SIZE], before[sizeof(result->output)];
    locale_weekday(until, result->asked_from_wall_ms);
    text_copy(before, sizeof(before), result->output);
    text_format(result->output, sizeof(result->output), _("not run until %s%s%s"), until,
                before[0] == '\0' ? "" : _("; before: "), before);
}

bool view_result(const struct view *view, int32_t check, struct observed *result)
{
    if (!observed_read(view->feed->results, (uint32_t)check, result) ||
        !machine_is_same_check(&view->feed->machine, result->policy_index, (uint32_t)check) ||
        (strcmp(result->reason, "elsewhere") == 0 && !core_is_elsewhere(view->core, check)))
        return false;
    if (view_rests(view, result))
        report_rest(result);
    return result->runs > 0 || view_rests(view, result);
}

/* Returns the date until which the failures of a service were planned, or 0. The record learns of
 * the end of a downtime only after a view has shown it. */
static int64_t find_excused_wall_ms(const struct view *view, int32_t service)
{
    const struct machine *machine = &view->feed->machine;
    const Ephor__ProblemRecord *record =
        problem_records_find(&machine->problems, service_name(core_service(view->core, service)));
    const struct silence *silence;
    struct object about = OBJECT_NONE;
    about.service = service;
    if (record == NULL)
        return 0;
    bool has_just_ended = problem_is_excused(record->course) &&
                          notifications_planned(&machine->notifications, view->core, &about,
                                                view->now_wall_ms, &silence) != QUIET_DOWNTIME;
    return has_just_ended ? view->now_wall_ms : record->course->excused_wall_ms;
}

/* Failures in a downtime still count for decisions, which no silence changes. */
static uint32_t count_unplanned_flaps(const struct view *view, int32_t service)
{
    const struct service *s = core_service(view->core, service);
    int64_t at_ms = real_time_now(view->core, view->now_wall_ms);
    if (verdict_flaps(view->core, s, at_ms) == 0)
        return 0;
    struct budget falls = core_member_more(view->core, core_member(view->core, s->active))->falls;
    int64_t excused_wall_ms = find_excused_wall_ms(view, service);
    while (falls.count > 0 && view_wall_ms(view, falls.at_ms[falls.count - 1]) <= excused_wall_ms)
        falls.count--;
    return verdict_count_flaps(view->core, s, &falls, at_ms);
}

bool view_flaps(const struct view *view, int32_t service, char text[TEXT_SIZE])
{
    const struct service *s = core_service(view->core, service);
    char window[32], quiet[32];
    uint32_t count = count_unplanned_flaps(view, service);
    if (count == 0 || stop_request_excuses(view->core, s))
        return false;
    uint32_t divisor = count < service_settings(s)->flaps_max ? FLAPS_QUICK_DIVISOR : 2;
    text_format(
        text, TEXT_SIZE,
        _("it flaps: down %u times in %s; it counts as stable after %s without a failure"), count,
        text_from_duration(window, sizeof(window), service_settings(s)->flaps_window_ms),
        text_from_duration(quiet, sizeof(quiet), service_settings(s)->flaps_window_ms / divisor));
    return true;
}

const char *view_node_name(const struct view *view, int32_t node)
{
    return node == NONE ? NULL : core_node(view->core, node)->name;
}

bool view_is_observer(const struct feed *feed)
{
    return feed->is_linked && feed->state != NULL && feed->state->looks != NULL;
}

const char *view_file_text(const struct feed *feed, uint32_t seat, char text[LINE_SIZE])
{
    const struct history *history = &feed->machine.history;
    uint64_t file = feed->machine.core->controllers[seat - 1].file;
    for (uint32_t i = 0; i + 1 < history->count; i++) {
        const struct past_policy *active = &history->policies[history->count - 1];
        if (policy_digest_number(history->policies[i].digest) != file)
            continue;
        text_format_words(
            text, LINE_SIZE,
            _("its file lacks policy %llu (by %s); 'ephorctl config pull' there updates it"),
            (unsigned long long)active->index, active->author);
        return text;
    }
    text_copy(text, LINE_SIZE,
              _("its file differs from the active policy: run 'ephorctl config diff' there"));
    return text;
}

const Ephor__Certificate *view_certificate(const struct feed *feed, uint32_t id)
{
    const Ephor__FeedState *state = feed->state;
    if (state == NULL || id == feed->controller)
        return state == NULL ? NULL : state->certificate;
    for (size_t i = 0; i < state->n_peers; i++) {
        if (state->peers[i]->id == id)
            return state->peers[i]->certificate;
    }
    return NULL;
}

int64_t view_days_left(const Ephor__Certificate *certificate, int64_t now_wall_ms)
{
    int64_t left_s = certificate->expires_s - now_wall_ms / 1000;
    return left_s >= 0 ? left_s / DAY_S : (left_s - DAY_S + 1) / DAY_S;
}

const char *view_iso_time(int64_t wall_ms, char dst[40])
{
    return text_from_wall(dst, 40, wall_ms);
}
