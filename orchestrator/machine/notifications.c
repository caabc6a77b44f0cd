#include "orchestrator/machine/notifications.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/verdicts/survey.h"

#include <stdlib.h>
#include <string.h>

void notifications_close(struct notifications *notifications)
{
    notifications_close_told(notifications);
    buf_close(&notifications->refused);
    free(notifications->buckets);
    free(notifications->silences);
    *notifications = (struct notifications){.silences = NULL};
}

/* ---------------------------------------------------------------- silences */

static const char *const kind_words[] = {"acknowledgement", "downtime"};

/* "2026-11-23 10:00 UTC": nobody plans by the second. */
static const char *minute_of(int64_t wall_ms, char text[40])
{
    char iso[40];
    text_from_wall(iso, sizeof(iso), wall_ms);
    text_format(text, 40, "%.10s %.5s UTC", iso, iso[0] == '\0' ? "" : iso + 11);
    return text;
}

bool notifications_is_view_only(const struct notifications *notifications, const struct core *core,
                                const char *name)
{
    struct object object;
    const struct notified_problem *told;
    for (uint32_t at = 0; core->rules >= RULES_HEALTH &&
                          (told = notifications_next_notified(notifications, name, &at)) != NULL;)
        if (told->is_view_only || !object_find(core, name, &object))
            return true;
    return false;
}

static uint32_t limit_downtimes(const struct core *core)
{
    enum { DOWNTIMES_EACH = 4 };
    uint32_t max = SILENCES_MAX + DOWNTIMES_EACH * (core->shape.nodes + core->shape.services);
    return max < DOWNTIMES_MAX ? max : DOWNTIMES_MAX;
}

uint32_t notifications_downtime_room(const struct notifications *notifications,
                                     const struct core *core)
{
    uint32_t max = limit_downtimes(core), count = notifications->counts[SILENCE_DOWNTIME];
    return count < max ? max - count : 0;
}

/* Each kind has its own limit, so that downtimes cannot keep a problem from being acknowledged. */
static const char *why_full(const struct notifications *notifications, const struct core *core,
                            enum silence_kind kind, char text[LINE_SIZE])
{
    uint32_t max = core->rules >= RULES_BULK_SILENCES ? SILENCES_MAX : SILENCES_FIRST_MAX;
    uint32_t count =
        notifications->counts[SILENCE_ACKNOWLEDGEMENT] + notifications->counts[SILENCE_DOWNTIME];
    const char *what = "acknowledgements and downtimes";
    if (core->rules >= RULES_HEALTH && kind == SILENCE_DOWNTIME) {
        max = limit_downtimes(core);
        count = notifications->counts[kind];
        what = "downtimes";
    } else if (core->rules >= RULES_HEALTH) {
        max = ACKNOWLEDGEMENTS_MAX;
        count = notifications->counts[kind];
        what = "acknowledgements";
    }
    if (count < max)
        return NULL;
    text_format(text, LINE_SIZE, "there are already %u %s; end some with --off", max, what);
    return text;
}

static const char *why_not(const struct notifications *notifications, const struct core *core,
                           const Ephor__SilenceRequest *asked, int64_t wall_ms,
                           char text[LINE_SIZE])
{
    struct object object;
    if ((unsigned)asked->kind > EPHOR__SILENCE_KIND__DOWNTIME || strlen(asked->object) >= ID_SIZE)
        return "it is not known what is asked for";
    bool is_view_only = notifications_is_view_only(notifications, core, asked->object);
    if (!object_find(core, asked->object, &object) && !is_view_only) {
        text_format(text, LINE_SIZE,
                    "there is no service, node, VIP, check or controller '%.100s'; a member is "
                    "SERVICE/NODE",
                    asked->object);
        return text;
    }
    struct recurrence recurrence;
    bool recurs = asked->hours[0] != '\0';
    if (!recurrence_set(&recurrence, asked->hours, asked->zone, asked->zone_rules) ||
        (recurs && core->rules < recurrence_rules(asked->hours)))
        return "its hours or its time zone cannot be used";
    if (recurs && (asked->for_ms != 0 || asked->from_wall_ms != 0))
        return "a recurring downtime has hours instead of a start and a length";
    if (asked->kind == EPHOR__SILENCE_KIND__DOWNTIME && asked->for_ms <= 0 && !recurs)
        return "a downtime needs an end: specify its length";
    if (asked->from_wall_ms > wall_ms + SWITCH_MAX_MS)
        return "a downtime begins within a year";
    if (asked->kind == EPHOR__SILENCE_KIND__ACKNOWLEDGEMENT && !is_view_only &&
        !object_has_problem(core, &object)) {
        text_format(text, LINE_SIZE,
                    "%.100s is ok, there is nothing to acknowledge; use 'ephorctl downtime' for "
                    "planned work",
                    asked->object);
        return text;
    }
    return why_full(notifications, core, (enum silence_kind)asked->kind, text);
}

/* Returns how many there were. */
static uint32_t take_out(struct notifications *notifications, const Ephor__SilenceRequest *asked)
{
    uint32_t count = 0;
    for (struct silence *s = NULL;
         (s = notifications_find_asked(notifications, asked, s)) != NULL;) {
        s->has_ended = silence_is_meant(s, asked);
        count += s->has_ended;
    }
    notifications->counts[asked->kind] -= count;
    return count;
}

static void refuse_end(const struct notifications *notifications,
                       const Ephor__SilenceRequest *asked, struct effects *effects)
{
    const struct silence *s = notifications_find_asked(notifications, asked, NULL);
    while (s != NULL && !silence_recurs(s))
        s = notifications_find_asked(notifications, asked, s);
    if (s != NULL)
        journal_reply(effects, false,
                      "the downtime of %.100s recurs: end it with --off --hours '%s'", s->object,
                      s->recurrence.hours);
    else
        journal_reply(effects, false, "there is no %s%s of %.100s",
                      asked->hours[0] != '\0' ? "recurring " : "", kind_words[asked->kind],
                      asked->object);
}

static void end(struct notifications *notifications, const Ephor__SilenceRequest *asked,
                struct effects *effects)
{
    const char *word = asked->hours[0] != '\0' ? "recurring downtime" : kind_words[asked->kind];
    if (take_out(notifications, asked) == 0) {
        refuse_end(notifications, asked, effects);
        return;
    }
    journal_add(effects, SEVERITY_INFO, EVENT_OPERATOR, asked->object, "%s ended by %s", word,
                asked->author);
    journal_reply(effects, true, "the %s of %.100s has ended", word, asked->object);
}

static const char *describe_cover(const struct core *core, const struct silence *silence)
{
    if (silence->kind != SILENCE_DOWNTIME)
        return "unless it gets worse";
    return silence->about.node != NONE && silence->about.check == NONE &&
                   core->rules >= RULES_PROBLEMS && survey_has_member(core, silence->about.node)
               ? "meanwhile, unless a service with other members goes down"
               : "meanwhile, even if it causes an outage";
}

static void report_begin(const struct core *core, const struct silence *silence, int64_t wall_ms,
                         struct effects *effects)
{
    char from[40], until[40] = "it is ok", times[120];
    if (silence->until_wall_ms > 0)
        minute_of(silence->until_wall_ms, until);
    if (silence_recurs(silence))
        text_format(times, sizeof(times), "recurring %s (%s)", silence->recurrence.hours,
                    silence->recurrence.zone);
    else if (silence->from_wall_ms > wall_ms)
        text_format(times, sizeof(times), "from %s until %s",
                    minute_of(silence->from_wall_ms, from), until);
    else
        text_format(times, sizeof(times), "until %s", until);
    journal_add(effects, SEVERITY_INFO, EVENT_OPERATOR, silence->object, "%s by %s %s%s%s",
                kind_words[silence->kind], silence->author, times, silence->reason[0] ? ": " : "",
                silence->reason);
    journal_reply(effects, true, "%s: %s %s; no notifications %s", silence->object,
                  kind_words[silence->kind], times, describe_cover(core, silence));
}

/* Returns the start or the end of a downtime, whichever follows after_ms. */
static int64_t change_ms(const struct silence *silence, int64_t after_ms)
{
    struct occurrence period = silence_period(silence, after_ms);
    return period.from_ms > after_ms ? period.from_ms : period.until_ms;
}

/* The downtimes of one request are neighbours, and share the work. */
static void cache_period(struct silence *silences, uint32_t i, int64_t wall_ms)
{
    recurrence_cache(&silences[i].recurrence, &silences[i - (i > 0)].recurrence, wall_ms);
}

static void narrow_steady(struct notifications *notifications, uint32_t i, int64_t wall_ms)
{
    struct occurrence *steady = &notifications->steady;
    cache_period(notifications->silences, i, wall_ms);
    int64_t next_ms = change_ms(&notifications->silences[i], wall_ms);
    steady->from_ms = wall_ms > steady->from_ms ? wall_ms : steady->from_ms;
    steady->until_ms = next_ms < steady->until_ms ? next_ms : steady->until_ms;
}

static void begin(struct notifications *notifications, const struct core *core,
                  const Ephor__SilenceRequest *asked, int64_t wall_ms, struct effects *effects)
{
    int64_t for_ms = asked->for_ms > SWITCH_MAX_MS ? SWITCH_MAX_MS : asked->for_ms;
    struct silence silence = {.kind = (enum silence_kind)asked->kind, .since_wall_ms = wall_ms};
    text_copy(silence.object, sizeof(silence.object), asked->object);
    if (!object_find(core, silence.object, &silence.about) || silence.kind != SILENCE_DOWNTIME)
        silence.is_view_only = notifications_is_view_only(notifications, core, silence.object);
    silence.since_at_ms = core->rules >= RULES_HEALTH ? core->at_ms : 0;
    text_copy(silence.author, sizeof(silence.author), asked->author);
    text_copy(silence.reason, sizeof(silence.reason), asked->reason);
    bool is_planned = silence.kind == SILENCE_DOWNTIME && asked->from_wall_ms > wall_ms;
    silence.from_wall_ms = is_planned ? asked->from_wall_ms : wall_ms;
    silence.until_wall_ms = for_ms > 0 ? silence.from_wall_ms + for_ms : 0;
    recurrence_set(&silence.recurrence, asked->hours, asked->zone, asked->zone_rules);
    if (silence.kind == SILENCE_ACKNOWLEDGEMENT || silence_recurs(&silence))
        take_out(notifications, asked);
    notifications_append(notifications, &silence);
    if (silence.kind == SILENCE_DOWNTIME)
        narrow_steady(notifications, notifications->silence_count - 1, wall_ms);
    report_begin(core, &silence, wall_ms, effects);
}

static void apply_one(struct notifications *notifications, const struct core *core,
                      const Ephor__SilenceRequest *asked, int64_t wall_ms, struct effects *effects)
{
    char text[LINE_SIZE];
    if (asked->off && (unsigned)asked->kind <= EPHOR__SILENCE_KIND__DOWNTIME) {
        end(notifications, asked, effects);
        return;
    }
    const struct silence *other = asked->keeps_from_wall_ms != 0 && core->rules >= RULES_HEALTH &&
                                          asked->kind == EPHOR__SILENCE_KIND__ACKNOWLEDGEMENT
                                      ? notifications_find_asked(notifications, asked, NULL)
                                      : NULL;
    if (other != NULL && other->since_wall_ms >= asked->keeps_from_wall_ms) {
        journal_reply(effects, false, "%s has just acknowledged %.100s", other->author,
                      other->object);
        return;
    }
    const char *refusal = why_not(notifications, core, asked, wall_ms, text);
    if (refusal == NULL)
        begin(notifications, core, asked, wall_ms, effects);
    else
        journal_reply(effects, false, "%s", refusal);
}

/* Each object by itself: one that has recovered in the meantime does not stop the others. */
void notifications_apply(struct notifications *notifications, const struct core *core,
                         const Ephor__SilenceRequest *asked, int64_t wall_ms,
                         struct effects *effects)
{
    size_t count = 1 + (core->rules >= RULES_BULK_SILENCES ? asked->n_more_objects : 0), done = 0;
    count = count < DOWNTIMES_MAX ? count : DOWNTIMES_MAX; /* The API sends no more. */
    Ephor__SilenceRequest one = *asked;
    char refusal[LINE_SIZE] = "", none[] = "";
    if (core->rules < RULES_RECURRENCE || one.kind != EPHOR__SILENCE_KIND__DOWNTIME)
        one.hours = none;
    one.selects = one.selects && core->rules >= RULES_SELECTED_SILENCES;
    buf_close(&notifications->refused);
    buf_init(&notifications->refused, count * ID_SIZE);
    notifications_reserve(notifications, asked->off ? 0 : count);
    for (size_t i = 0; i < count; i++) {
        one.object = i == 0 ? asked->object : asked->more_objects[i - 1];
        apply_one(notifications, core, &one, wall_ms, effects);
        done += effects != NULL && effects->is_accepted;
        if (effects == NULL || effects->is_accepted || count == 1)
            continue;
        text_copy(refusal, sizeof(refusal), effects->reply);
        buf_append(&notifications->refused, one.object, strlen(one.object) + 1);
    }
    if (notifications->counts[0] + notifications->counts[1] < notifications->silence_count)
        notifications_index(notifications);
    if (count == 1 || done == 0)
        return;
    const char *what = asked->off                                     ? "ended"
                       : asked->kind == EPHOR__SILENCE_KIND__DOWNTIME ? "planned"
                                                                      : "acknowledged";
    if (done == count)
        journal_reply(effects, true, "%zu %s", count, what);
    else
        journal_reply(effects, false, "%zu of %zu %s; %s", done, count, what, refusal);
}

/* What flaps is well again and again, and still the same problem. */
static bool is_well(const struct core *core, const struct object *object)
{
    return !object_exists(object) ||
           (!object_flaps(core, object) && !object_has_problem(core, object) &&
            (core->rules < RULES_PROBLEMS || !object_awaits_results(core, object)));
}

static bool is_solved(const struct notifications *notifications, const struct core *core,
                      const struct silence *silence)
{
    return silence->kind == SILENCE_ACKNOWLEDGEMENT &&
           !(silence->is_view_only &&
             notifications_find_notified(notifications, silence->object) != NULL) &&
           is_well(core, &silence->about);
}

static int64_t convert_end_ms(const struct silence *silence, int64_t at_ms, int64_t wall_ms)
{
    int64_t left_ms = silence->until_wall_ms - wall_ms;
    return at_ms + (left_ms < TIME_MAX_MS ? left_ms : TIME_MAX_MS);
}

int64_t silence_until_at_ms(const struct notifications *notifications,
                            const struct silence *silence)
{
    int64_t wall_ms = notifications->skipped_wall_ms;
    return wall_ms > 0 && silence->until_wall_ms > wall_ms
               ? convert_end_ms(silence, notifications->skipped_at_ms, wall_ms)
               : silence->until_at_ms;
}

/* The wall clock of any controller may be wrong for a while, and must not delete a silence then. So
 * core time, which never jumps, has to agree. Because that stands still while there is no leader, a
 * wall clock that insists for a day is believed, too. */
static bool has_run_out(struct silence *silence, int64_t at_ms, int64_t wall_ms)
{
    enum { CLOCKS_DIFFER_MS = 60000, DOUBT_MS = 86400000 };
    if (silence->until_wall_ms <= 0)
        return false;
    if (!silence_has_expired(silence, wall_ms)) {
        silence->until_at_ms = convert_end_ms(silence, at_ms, wall_ms);
        return false;
    }
    if (silence->until_at_ms > at_ms + DOUBT_MS)
        silence->until_at_ms = at_ms + DOUBT_MS;
    return silence->until_at_ms <= at_ms + CLOCKS_DIFFER_MS;
}

/* Why it ends by itself; NULL: it does not yet. */
static const char *why_over(const struct notifications *notifications, struct silence *silence,
                            const struct core *core, int64_t at_ms, int64_t wall_ms, bool is_stale)
{
    if (core->rules >= RULES_TWO_CLOCKS ? has_run_out(silence, at_ms, wall_ms)
                                        : silence_has_expired(silence, wall_ms))
        return "its time has ended";
    if (is_stale && !object_find(core, silence->object, &silence->about) && !silence->is_view_only)
        return "it is no longer in the policy";
    return is_solved(notifications, core, silence) ? "it is ok again" : NULL;
}

static bool is_steady(const struct notifications *notifications, int64_t wall_ms)
{
    return wall_ms >= notifications->steady.from_ms && wall_ms < notifications->steady.until_ms;
}

int64_t notifications_next_change_ms(const struct notifications *notifications, int64_t wall_ms,
                                     int64_t recurring_ms)
{
    int64_t next_ms = NEVER_MS;
    if (recurring_ms <= wall_ms && is_steady(notifications, wall_ms))
        return notifications->steady.until_ms;
    for (uint32_t i = 0; i < notifications->silence_count; i++) {
        const struct silence *s = &notifications->silences[i];
        int64_t after_ms = silence_recurs(s) && recurring_ms > wall_ms ? recurring_ms : wall_ms;
        cache_period(notifications->silences, i, after_ms);
        int64_t at_ms = change_ms(s, after_ms);
        if (s->kind == SILENCE_DOWNTIME && at_ms > wall_ms && at_ms < next_ms)
            next_ms = at_ms;
    }
    return next_ms;
}

/* Most entries change no silence, and must not cost a visit to each downtime. */
static bool is_unchanged(const struct notifications *notifications, const struct core *core,
                         int64_t wall_ms)
{
    if (notifications->policy_index != core->policy_index || core->rules < RULES_TWO_CLOCKS ||
        wall_ms <= 0 || !is_steady(notifications, wall_ms))
        return false;
    for (uint32_t i = notifications->watched; i != 0;
         i = notifications->silences[i - 1].next[CHAIN_WATCHED]) {
        const struct silence *silence = &notifications->silences[i - 1];
        struct object about = silence->about;
        if (object_may_change(&about))
            object_find(core, silence->object, &about);
        if (memcmp(&about, &silence->about, sizeof(about)) != 0 ||
            silence_has_expired(silence, wall_ms) || is_solved(notifications, core, silence))
            return false;
    }
    return true;
}

void notifications_settle(struct notifications *notifications, const struct core *core,
                          int64_t at_ms, int64_t wall_ms, struct effects *effects)
{
    bool has_changed = false, doubts_clock = false;
    if (is_unchanged(notifications, core, wall_ms)) {
        notifications->skipped_at_ms = at_ms;
        notifications->skipped_wall_ms = wall_ms;
        return;
    }
    for (uint32_t i = 0; i < notifications->silence_count; i++) {
        struct silence *silence = &notifications->silences[i];
        bool is_stale =
            notifications->policy_index != core->policy_index || object_may_change(&silence->about);
        silence->until_at_ms = silence_until_at_ms(notifications, silence);
        const char *why = why_over(notifications, silence, core, at_ms, wall_ms, is_stale);
        silence->has_ended = why != NULL;
        has_changed |= is_stale || why != NULL;
        doubts_clock |= why == NULL && silence_has_expired(silence, wall_ms);
        if (why != NULL)
            journal_add(effects, SEVERITY_INFO, EVENT_OPERATOR, silence->object,
                        "the %s by %s has ended: %s", kind_words[silence->kind], silence->author,
                        why);
    }
    notifications->skipped_wall_ms = 0;
    notifications->policy_index = core->policy_index;
    if (has_changed)
        notifications_index(notifications);
    int64_t next_ms = notifications_next_change_ms(notifications, wall_ms, wall_ms);
    notifications->steady = (struct occurrence){wall_ms, doubts_clock ? wall_ms : next_ms};
}
