#include "orchestrator/machine/notifications.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/journal.h"

#include <stdlib.h>
#include <string.h>

/* Room for one more; the arrays grow by steps, and never shrink. */
static void *grown(void *array, uint32_t count, size_t size)
{
    enum { STEP = 16 };
    return count % STEP != 0 ? array : realloc(array, (count + STEP) * size);
}

void notifications_close(struct notifications *notifications)
{
    for (uint32_t i = 0; i < notifications->receiver_count; i++)
        free(notifications->receivers[i].problems);
    free(notifications->receivers);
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
    for (uint32_t i = 0; core->rules >= RULES_HEALTH && i < notifications->receiver_count; i++) {
        const struct notified_problem *told =
            notifications_notified(&notifications->receivers[i], name);
        if (told != NULL && (told->is_view_only || !object_find(core, name, &object)))
            return true;
    }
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
    text_format(text, LINE_SIZE, "there are already %u %s; end some with --off", max, what);
    return count >= max ? text : NULL;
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

static void keep(struct notifications *notifications, uint32_t place, const struct silence *silence)
{
    if (silence != &notifications->silences[place])
        notifications->silences[place] = *silence;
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

static void report_begin(const struct silence *silence, int64_t wall_ms, struct effects *effects)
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
                  kind_words[silence->kind], times,
                  silence->kind == SILENCE_DOWNTIME ? "meanwhile" : "unless it gets worse");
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
    struct silence *silences =
        grown(notifications->silences, notifications->silence_count, sizeof(*silences));
    if (silences == NULL) {
        journal_reply(effects, false, "out of memory");
        return;
    }
    notifications->silences = silences;
    notifications_append(notifications, &silence);
    report_begin(&silence, wall_ms, effects);
}

static void apply_one(struct notifications *notifications, const struct core *core,
                      const Ephor__SilenceRequest *asked, int64_t wall_ms, struct effects *effects)
{
    char text[LINE_SIZE];
    if (asked->off && (unsigned)asked->kind <= EPHOR__SILENCE_KIND__DOWNTIME) {
        end(notifications, asked, effects);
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
    Ephor__SilenceRequest one = *asked;
    char refusal[LINE_SIZE] = "", none[] = "";
    if (core->rules < RULES_RECURRENCE || one.kind != EPHOR__SILENCE_KIND__DOWNTIME)
        one.hours = none;
    one.selects = one.selects && core->rules >= RULES_SELECTED_SILENCES;
    for (size_t i = 0; i < count; i++) {
        if (i % SILENCES_MAX == 0) /* The index has 16 bits, however long the request is. */
            notifications_compact(notifications);
        one.object = i == 0 ? asked->object : asked->more_objects[i - 1];
        apply_one(notifications, core, &one, wall_ms, effects);
        done += effects != NULL && effects->is_accepted;
        if (effects != NULL && !effects->is_accepted)
            text_copy(refusal, sizeof(refusal), effects->reply);
    }
    notifications_compact(notifications);
    notifications_index(notifications);
    if (count == 1 || done == 0)
        return;
    const char *what = asked->off                                     ? "ended"
                       : asked->kind == EPHOR__SILENCE_KIND__DOWNTIME ? "planned"
                                                                      : "acknowledged";
    if (done == count)
        journal_reply(effects, true, "%zu %s", count, what);
    else
        journal_reply(effects, true, "%zu of %zu %s; %s", done, count, what, refusal);
}

/* What flaps is well again and again, and still the same problem. */
static bool is_well(const struct core *core, const struct object *object)
{
    return !object_exists(object) ||
           (!object_flaps(core, object) && !object_has_problem(core, object));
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
        int64_t left_ms = silence->until_wall_ms - wall_ms;
        silence->until_at_ms = at_ms + (left_ms < TIME_MAX_MS ? left_ms : TIME_MAX_MS);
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
    if (silence->kind != SILENCE_ACKNOWLEDGEMENT ||
        (silence->is_view_only &&
         notifications_find_notified(notifications, silence->object) != NULL))
        return NULL;
    return is_well(core, &silence->about) ? "it is ok again" : NULL;
}

void notifications_settle(struct notifications *notifications, const struct core *core,
                          int64_t at_ms, int64_t wall_ms, struct effects *effects)
{
    uint32_t kept = 0;
    bool has_changed = false;
    for (uint32_t i = 0; i < notifications->silence_count; i++) {
        struct silence *silence = &notifications->silences[i];
        /* Under one policy, only controllers and the holders of addresses change. */
        bool is_stale = notifications->policy_index != core->policy_index ||
                        silence->about.seat > 0 || silence->about.vip != NONE;
        const char *why = why_over(notifications, silence, core, at_ms, wall_ms, is_stale);
        recurrence_cache(&silence->recurrence, wall_ms);
        has_changed |= is_stale || why != NULL;
        if (why == NULL)
            keep(notifications, kept++, silence);
        else
            journal_add(effects, SEVERITY_INFO, EVENT_OPERATOR, silence->object,
                        "the %s by %s has ended: %s", kind_words[silence->kind], silence->author,
                        why);
    }
    notifications->silence_count = kept;
    notifications->policy_index = core->policy_index;
    if (has_changed)
        notifications_index(notifications);
}

/* ---------------------------------------------------------------- who was told */

const struct notified_receiver *notifications_receiver(const struct notifications *notifications,
                                                       const char *name)
{
    for (uint32_t i = 0; i < notifications->receiver_count; i++)
        if (strcmp(notifications->receivers[i].name, name) == 0)
            return &notifications->receivers[i];
    return NULL;
}

/* Where it is, or would be. */
static uint32_t place_of(const struct notified_receiver *receiver, const char *object,
                         bool *is_there)
{
    uint32_t low = 0, high = receiver->count;
    *is_there = false;
    while (low < high && !*is_there) {
        uint32_t middle = low + (high - low) / 2;
        int order = strcmp(receiver->problems[middle].object, object);
        *is_there = order == 0;
        if (order < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return *is_there ? high : low;
}

const struct notified_problem *notifications_notified(const struct notified_receiver *receiver,
                                                      const char *object)
{
    bool is_there = false;
    uint32_t place = receiver == NULL ? 0 : place_of(receiver, object, &is_there);
    return is_there ? &receiver->problems[place] : NULL;
}

const struct notified_problem *
notifications_find_notified(const struct notifications *notifications, const char *object)
{
    const struct notified_problem *found = NULL;
    for (uint32_t i = 0; i < notifications->receiver_count && found == NULL; i++)
        found = notifications_notified(&notifications->receivers[i], object);
    return found;
}

/* NULL: out of memory, or there are too many. */
static struct notified_receiver *receiver_of(struct notifications *notifications, const char *name)
{
    struct notified_receiver *receiver =
        (struct notified_receiver *)(uintptr_t)notifications_receiver(notifications, name);
    if (receiver != NULL || notifications->receiver_count == TOLD_RECEIVERS_MAX ||
        strlen(name) >= NAME_SIZE || name[0] == '\0')
        return receiver;
    receiver = grown(notifications->receivers, notifications->receiver_count, sizeof(*receiver));
    if (receiver == NULL)
        return NULL;
    notifications->receivers = receiver;
    receiver += notifications->receiver_count++;
    *receiver = (struct notified_receiver){.number = 0};
    text_copy(receiver->name, sizeof(receiver->name), name);
    return receiver;
}

static void forget(struct notified_receiver *receiver, uint32_t place)
{
    memmove(&receiver->problems[place], &receiver->problems[place + 1],
            (--receiver->count - place) * sizeof(receiver->problems[0]));
}

static void learn(struct notified_receiver *receiver, uint32_t place, const char *object,
                  uint64_t incident)
{
    struct notified_problem *problems =
        grown(receiver->problems, receiver->count, sizeof(*problems));
    if (problems == NULL)
        return;
    receiver->problems = problems;
    memmove(&problems[place + 1], &problems[place],
            (receiver->count++ - place) * sizeof(*problems));
    problems[place] =
        (struct notified_problem){.incident = incident, .first_wall_ms = receiver->last_wall_ms};
    text_copy(problems[place].object, sizeof(problems[place].object), object);
}

static bool is_worse(enum state a, enum state b)
{
    static const int rank[] = {0, 1, 3, 2};
    return rank[a & 3] > rank[b & 3];
}

static void note_details(struct notified_problem *told, const Ephor__NotifiedItem *item)
{
    const Ephor__NotifiedDetails *details = item->details;
    if (details == NULL)
        return;
    bool is_news = details->news_ms > told->news_ms;
    if (is_news)
        told->news_ms = details->news_ms;
    if (details->impact == IMPACT_SERVES || details->impact == IMPACT_OUTAGE)
        told->impact = (enum impact)details->impact;
    told->is_view_only = details->view_only;
    if (!is_news && !is_worse((enum state)item->state, told->state))
        return;
    if (told->times == 0) {
        text_copy(told->name, sizeof(told->name), details->name);
        told->since_wall_ms = details->since_wall_ms;
    }
    text_copy(told->text, sizeof(told->text), details->text);
    told->is_consequence = details->consequence;
}

static void note(struct notified_receiver *receiver, const Ephor__NotifiedItem *item,
                 uint64_t incident)
{
    bool is_there;
    uint32_t place = place_of(receiver, item->object, &is_there);
    if (item->state == EPHOR__STATE__STATE_OK || (unsigned)item->state > STATE_UNKNOWN) {
        if (is_there)
            forget(receiver, place);
        return;
    }
    if (!is_there && receiver->count < TOLD_MAX && strlen(item->object) < ID_SIZE)
        learn(receiver, place, item->object, incident);
    if (place >= receiver->count || strcmp(receiver->problems[place].object, item->object) != 0)
        return;
    struct notified_problem *told = &receiver->problems[place];
    note_details(told, item);
    if (told->impact != IMPACT_UNRECORDED && told->critical_wall_ms == 0)
        told->critical_wall_ms =
            told->state == STATE_CRITICAL ? told->last_wall_ms : receiver->last_wall_ms;
    told->times++;
    told->last_wall_ms = receiver->last_wall_ms;
    if (is_worse((enum state)item->state, told->state))
        told->state = (enum state)item->state;
}

/* "was told: web critical, db ok, and 48 more" */
static void journal_told(const Ephor__Notification *m, struct effects *effects)
{
    char text[LINE_SIZE] = "was notified: ";
    size_t i = 0, used = strlen(text), room = sizeof(text) - 24;
    for (; i < m->n_items; i++) {
        const char *state = state_name((enum state)(m->items[i]->state & 3));
        if (used + strlen(m->items[i]->object) + strlen(state) + 3 >= room)
            break;
        text_format(text + used, sizeof(text) - used, "%s%s %s", i == 0 ? "" : ", ",
                    m->items[i]->object, state);
        used = strlen(text);
    }
    if (i < m->n_items)
        text_format(text + used, sizeof(text) - used, ", and %zu more", m->n_items - i);
    journal_add(effects, SEVERITY_INFO, EVENT_NOTICE, m->receiver, "%s", text);
}

/* Only who began can end it: another one may have begun meanwhile. */
static void note_sender(struct notified_receiver *receiver, const Ephor__Notification *m)
{
    if (!m->ended)
        text_copy(receiver->sender, sizeof(receiver->sender), m->sender);
    else if (strcmp(receiver->sender, m->sender) == 0)
        receiver->sender[0] = '\0';
}

/* notifications_settle then ends the acknowledgement, unless the object has another problem. */
static void note_solved(struct notifications *notifications, const char *name)
{
    for (uint32_t i = 0; i < notifications->silence_count; i++) {
        struct silence *silence = &notifications->silences[i];
        if (silence->is_view_only && silence->kind == SILENCE_ACKNOWLEDGEMENT &&
            strcmp(silence->object, name) == 0)
            silence->is_view_only = false;
    }
}

void notifications_report(struct notifications *notifications, const Ephor__Notification *m,
                          int64_t wall_ms, struct effects *effects)
{
    for (size_t i = 0; i < m->n_solved; i++)
        note_solved(notifications, m->solved[i]);
    struct notified_receiver *receiver = receiver_of(notifications, m->receiver);
    if (receiver == NULL)
        return;
    if (m->sender[0] != '\0') {
        note_sender(receiver, m);
        return;
    }
    if (m->trouble[0] != '\0') {
        if (receiver->trouble[0] == '\0')
            journal_add(effects, SEVERITY_WARNING, EVENT_NOTICE, receiver->name,
                        "cannot be notified of problems: %s", m->trouble);
        text_copy(receiver->trouble, sizeof(receiver->trouble), m->trouble);
        return;
    }
    if (m->number <= receiver->number)
        return;
    receiver->number = m->number;
    receiver->last_wall_ms = wall_ms;
    receiver->trouble[0] = receiver->sender[0] = '\0';
    for (size_t i = 0; i < m->n_items; i++)
        note(receiver, m->items[i], m->incident != 0 ? m->incident : m->number);
    if (m->moves_index != 0) {
        receiver->moves_index = m->moves_index;
        journal_add(effects, SEVERITY_INFO, EVENT_NOTICE, receiver->name, "was notified of moves");
    }
    if (!m->reminder)
        journal_told(m, effects);
}

void notifications_merge(struct notifications *notifications, const struct notified_receiver *other)
{
    struct notified_receiver *own = receiver_of(notifications, other->name);
    if (own == NULL)
        return;
    own->number = other->number > own->number ? other->number : own->number;
    for (uint32_t i = 0; i < other->count && own->count < TOLD_MAX; i++) {
        bool is_there;
        uint32_t count = own->count, place = place_of(own, other->problems[i].object, &is_there);
        if (!is_there)
            learn(own, place, other->problems[i].object, 0);
        if (own->count == count)
            continue;
        own->problems[place] = other->problems[i];
        own->problems[place].news_ms = 0; /* It is in the core time of the other history. */
    }
}

static const Ephor__Receiver *find_receiver(const Ephor__Policy *policy, const char *name)
{
    for (size_t i = 0; i < policy->n_receivers; i++)
        if (strcmp(policy->receivers[i]->name, name) == 0)
            return policy->receivers[i];
    return NULL;
}

void notifications_keep_moves(struct notifications *notifications, const Ephor__Policy *policy,
                              uint64_t policy_index)
{
    for (size_t i = 0; i < policy->n_receivers; i++) {
        struct notified_receiver *receiver =
            policy->receivers[i]->moves ? receiver_of(notifications, policy->receivers[i]->name)
                                        : NULL;
        if (receiver != NULL && receiver->moves_index == 0)
            receiver->moves_index = policy_index;
    }
}

void notifications_adopt(struct notifications *notifications, const Ephor__Policy *policy)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < notifications->receiver_count; i++) {
        const Ephor__Receiver *receiver = find_receiver(policy, notifications->receivers[i].name);
        if (receiver != NULL && !receiver->moves)
            notifications->receivers[i].moves_index = 0;
        if (receiver != NULL)
            notifications->receivers[kept++] = notifications->receivers[i];
        else
            free(notifications->receivers[i].problems);
    }
    notifications->receiver_count = kept;
}
