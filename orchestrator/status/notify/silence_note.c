#include "orchestrator/status/notify/silence_note.h"

#include "orchestrator/base/text.h"
#include "orchestrator/status/api/api.h"
#include "orchestrator/status/notify/notify_problems.h"
#include "orchestrator/status/view/findings.h"
#include "orchestrator/status/view/locale.h"
#include "orchestrator/sys/now.h"

#include <string.h>

enum { RECIPIENTS_SHOWN_MAX = 32 };

static const struct notifications *notifications_of(const struct view *view)
{
    return &view->feed->machine.notifications;
}

enum quiet notifications_quiet_of(const struct view *view, const char *object,
                                  const struct silence **silence)
{
    *silence = NULL;
    if (view->core == NULL || notifications_of(view)->silence_count == 0)
        return QUIET_NOT;
    enum quiet quiet =
        notifications_quiet(notifications_of(view), view->core, object, view->now_wall_ms, silence);
    for (uint32_t i = 0; quiet == QUIET_NOT && i < view->problem_count; i++) {
        const struct finding *f = view->problems[i].finding;
        if ((f->cause != NONE || f->silence != NULL) && finding_is_handled(f) &&
            strcmp(view->problems[i].object, object) == 0) {
            quiet = f->quiet;
            *silence = f->silence;
        }
    }
    return quiet;
}

/* To the minute: on a page as its reader writes it, otherwise in ISO 8601. */
static const char *write_minute(char text[LOCALE_TIME_SIZE], int64_t wall_ms)
{
    char iso[40];
    if (locale_is_active())
        return locale_format(text, _("%Y-%m-%d %H:%M %Z"), wall_ms);
    text_format(text, LOCALE_TIME_SIZE, "%.16sZ", text_from_wall(iso, sizeof(iso), wall_ms));
    return text;
}

const char *notifications_describe(const struct view *view, const struct silence *silence,
                                   char text[LINE_SIZE])
{
    char minute[LOCALE_TIME_SIZE], from[TEXT_SIZE] = "", until[TEXT_SIZE];
    struct occurrence period = silence_period(silence, view->now_wall_ms);
    if (silence_is_upcoming(silence, view->now_wall_ms))
        text_format(from, sizeof(from), _(" from %s"), write_minute(minute, period.from_ms));
    if (silence_recurs(silence))
        text_format(until, sizeof(until), _(" until %s, recurring %s (%s)"),
                    write_minute(minute, period.until_ms), silence->recurrence.hours,
                    silence->recurrence.zone);
    else if (period.until_ms > 0)
        text_format(until, sizeof(until), _(" until %s"), write_minute(minute, period.until_ms));
    else
        text_copy(until, sizeof(until), _(" until it is ok"));
    text_format(text, LINE_SIZE,
                silence->kind == SILENCE_DOWNTIME ? _("in downtime by %s%s%s%s%s")
                                                  : _("acknowledged by %s%s%s%s%s"),
                silence->author, from, until, silence->reason[0] ? ": " : "", silence->reason);
    return text;
}

const char *silence_note(const struct view *view, const char *object, char text[LINE_SIZE])
{
    const struct silence *silence;
    text[0] = '\0';
    notifications_quiet_of(view, object, &silence);
    if (silence != NULL)
        notifications_describe(view, silence, text);
    return text;
}

void notifications_write(struct jsonw *w, const struct view *view, const char *object)
{
    const struct silence *silence;
    char text[LINE_SIZE] = "";
    enum quiet quiet = notifications_quiet_of(view, object, &silence);
    if (silence != NULL)
        notifications_describe(view, silence, text);
    jsonw_bool(w, "acknowledged", quiet == QUIET_ACKNOWLEDGED);
    jsonw_bool(w, "downtime", quiet == QUIET_DOWNTIME);
    jsonw_text(w, "attention", text);
    if (silence != NULL)
        jsonw_text(w, "attention_object", silence->object);
}

const char *silence_note_problem(const struct view *view, const struct problem *problem,
                                 char text[LINE_SIZE])
{
    text[0] = '\0';
    if (finding_is_handled(problem->finding) && problem->finding->silence != NULL)
        notifications_describe(view, problem->finding->silence, text);
    else if (problem->finding->quiet == QUIET_TOLERATED)
        text_copy(text, LINE_SIZE, _("tolerated, because enough members work"));
    else if (problem->finding->is_recovering && problem->finding->cause != NONE)
        text_copy(text, LINE_SIZE, _("being checked again"));
    return text;
}

void notifications_write_problem(struct jsonw *w, const struct view *view,
                                 const struct problem *problem)
{
    const struct finding *f = problem->finding;
    char text[LINE_SIZE];
    jsonw_bool(w, "handled", finding_is_handled(f));
    jsonw_bool(w, "acknowledged", finding_is_handled(f) && f->quiet == QUIET_ACKNOWLEDGED);
    jsonw_bool(w, "downtime", f->quiet == QUIET_DOWNTIME);
    jsonw_bool(w, "recovering", f->is_recovering);
    jsonw_bool(w, "tolerated", f->quiet == QUIET_TOLERATED);
    jsonw_text(w, "attention", silence_note_problem(view, problem, text));
}

void notifications_each_recipient(const struct view *view, const struct finding *f,
                                  notifications_recipient_cb *cb, void *data)
{
    const Ephor__Policy *policy = view->feed->machine.policy;
    struct notify_time now = notify_local_time(view->now_wall_ms);
    struct notify_problem chain[NOTIFY_CHAIN_MAX];
    char text[LINE_SIZE];
    notify_problem_of(view, f, chain);
    size_t count = policy == NULL ? 0 : policy->n_receivers;
    uint32_t selected = 0;
    for (size_t r = 0; r < count; r++) {
        const Ephor__Receiver *receiver = policy->receivers[r];
        if ((count > RECIPIENTS_SHOWN_MAX && !notify_is_selected(receiver, chain)) ||
            ++selected > RECIPIENTS_SHOWN_MAX)
            continue;
        notify_explain(receiver, notifications_receiver(notifications_of(view), receiver->name),
                       chain, now, text);
        cb(data, text);
    }
    if (count <= RECIPIENTS_SHOWN_MAX)
        return;
    text_format(text, sizeof(text),
                selected > RECIPIENTS_SHOWN_MAX
                    ? _("It is selected by %u of %zu receivers, and only the first ones are listed")
                    : _("It is selected by %u of %zu receivers"),
                selected, count);
    cb(data, text);
}

static void write_sentence(void *data, const char *sentence)
{
    jsonw_text(data, NULL, sentence);
}

void notifications_write_recipients(struct jsonw *w, const struct view *view,
                                    const struct finding *f)
{
    jsonw_array(w, "told");
    notifications_each_recipient(view, f, write_sentence, w);
    jsonw_array_end(w);
}

static void write_silence(struct jsonw *w, const struct view *view, uint32_t i)
{
    const struct silence *silence = &notifications_of(view)->silences[i];
    if (silence_has_expired(silence, view->now_wall_ms))
        return;
    jsonw_object(w, NULL);
    jsonw_text(w, "kind", silence->kind == SILENCE_DOWNTIME ? "downtime" : "acknowledgement");
    jsonw_text(w, "object", silence->object);
    jsonw_text(w, "author", silence->author);
    jsonw_text(w, "reason", silence->reason);
    api_write_time(w, "since", silence->since_wall_ms);
    struct occurrence period = silence_period(silence, view->now_wall_ms);
    api_write_time(w, "from", period.from_ms);
    api_write_time(w, "until", period.until_ms);
    if (silence_recurs(silence)) {
        jsonw_text(w, "hours", silence->recurrence.hours);
        jsonw_text(w, "zone", silence->recurrence.zone);
    }
    jsonw_object_end(w);
}

bool notifications_write_silences(struct jsonw *w, const struct view *view, uint32_t *next,
                                  uint32_t max, int64_t end_ms)
{
    const struct notifications *all = notifications_of(view);
    uint32_t omitted = 0;
    if (*next == 0)
        jsonw_array(w, "silences");
    while (*next < all->silence_count && (max == 0 || *next < max)) {
        write_silence(w, view, (*next)++);
        if (*next % 32 == 0 && now_mono_ms() >= end_ms)
            return false;
    }
    jsonw_array_end(w);
    for (uint32_t i = *next; i < all->silence_count; i++)
        omitted += !silence_has_expired(&all->silences[i], view->now_wall_ms);
    if (omitted > 0)
        jsonw_int(w, "silences_omitted", omitted);
    return true;
}
