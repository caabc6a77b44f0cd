/* Finding incidents. */
#include "orchestrator/status/view/incidents.h"

#include "orchestrator/base/text.h"

#include <stdlib.h>
#include <string.h>

enum { SOON_MS = 10000 }; /* Within this time, one event is taken for the result of another. */

static bool is_of(const struct line *line, enum event event)
{
    return strcmp(line->event, event_name(event)) == 0;
}

/* Returns the name of the service that a line may be about: itself, a member or an address. */
static const char *name_of(const struct core *core, const struct line *line, char name[ID_SIZE])
{
    int32_t vip = core_find_vip(core, line->object);
    if (vip != NONE && core_vip(core, vip)->service != NONE)
        return service_name(core_service(core, core_vip(core, vip)->service));
    text_copy(name, ID_SIZE, line->object);
    name[strcspn(name, " /")] = '\0'; /* "web on n1", "web/n1/http" */
    return name;
}

static bool is_end_of_record(const struct line *line)
{
    return is_of(line, EVENT_NOTICE) && strpbrk(line->object, " /") == NULL &&
           (text_starts_with(line->text, PROBLEM_REMOVED) ||
            text_starts_with(line->text, PROBLEM_UNMEASURED) ||
            text_starts_with(line->text, PROBLEM_RENAMED));
}

/* The line is like "was notified: n1 critical, web critical". */
static bool is_notification(const struct line *line, const char *name)
{
    char first[NAME_SIZE + 4], later[NAME_SIZE + 4];
    text_format(first, sizeof(first), ": %s ", name);
    text_format(later, sizeof(later), ", %s ", name);
    return is_of(line, EVENT_NOTICE) && text_starts_with(line->text, "was notified:") &&
           (strstr(line->text, first) != NULL || strstr(line->text, later) != NULL);
}

/* Does it tell of something that concerns all services? */
static bool is_common(const struct line *line)
{
    static const enum event events[] = {EVENT_LEADER, EVENT_NODE,      EVENT_REACH,
                                        EVENT_SIGHT,  EVENT_CALM,      EVENT_OPERATOR,
                                        EVENT_FREEZE, EVENT_DIAGNOSIS, EVENT_CONTROLLER};
    for (size_t i = 0; i < sizeof(events) / sizeof(events[0]); i++)
        if (is_of(line, events[i]))
            return true;
    return false;
}

bool incidents_has(const struct view *view, const struct incident *incident,
                   const struct line *line)
{
    char name[ID_SIZE];
    return line->wall_ms >= incident->seen_wall_ms - LINES_BEFORE_MS &&
           (incident->over_wall_ms == 0 || line->wall_ms <= incident->over_wall_ms) &&
           (strcmp(name_of(view->core, line, name), incident->name) == 0 || is_common(line) ||
            is_notification(line, incident->name));
}

bool incidents_need(const struct line_wish *wish, const struct line *line)
{
    static const enum event events[] = {EVENT_MEMBER,  EVENT_DECISION, EVENT_OUTCOME,
                                        EVENT_SERVICE, EVENT_VIP,      EVENT_INCIDENT};
    (void)wish;
    for (size_t i = 0; i < sizeof(events) / sizeof(events[0]); i++)
        if (is_of(line, events[i]))
            return true;
    return is_end_of_record(line);
}

/* ---------------------------------------------------------------- the list */

struct clues { /* The lines of a service that precede the record of an incident in its entry. */
    const struct line *cause, *decision, *moved;
};

struct subject {     /* of a line */
    int32_t service; /* NONE: It is not in the policy. */
    const char *name;
};

static bool is_member(const char *object)
{
    return strchr(object, ' ') != NULL;
}

/* A standby's failure is only a warning, and restarting it does not concern clients either. */
static bool is_cause(const struct line *line)
{
    if (is_member(line->object))
        return is_of(line, EVENT_MEMBER) && line->severity == SEVERITY_ERROR;
    return is_of(line, EVENT_DECISION) ||
           (is_of(line, EVENT_OUTCOME) && line->severity != SEVERITY_INFO);
}

static bool is_open(const struct incident *incident)
{
    return incident != NULL && incident->over_wall_ms == 0;
}

static struct incident *find_last(struct incidents *all, struct subject of)
{
    for (uint32_t i = all->count; i > 0; i--)
        if (all->list[i - 1].service == of.service &&
            (of.service != NONE || strcmp(all->list[i - 1].name, of.name) == 0))
            return &all->list[i - 1];
    return NULL;
}

static struct incident *add(struct incidents *all, struct subject of, const struct line *line)
{
    if (all->count == INCIDENTS_MAX) {
        all->count--;
        memmove(all->list, all->list + 1, all->count * sizeof(all->list[0]));
    }
    struct incident *incident = &all->list[all->count++];
    *incident = (struct incident){.service = of.service,
                                  .number = line->index,
                                  .seen_wall_ms = line->wall_ms,
                                  .last_wall_ms = line->wall_ms,
                                  .object = line->object,
                                  .cause = line->text};
    text_copy(incident->name, sizeof(incident->name), of.name);
    return incident;
}

/* The clocks of the lines' authors may differ. */
static void finish(struct incident *incident, int64_t wall_ms, const char *end)
{
    incident->over_wall_ms = wall_ms > incident->seen_wall_ms ? wall_ms : incident->seen_wall_ms;
    incident->end = end;
}

static bool ends_move(const struct line *line)
{
    return is_of(line, EVENT_SERVICE) && line->severity == SEVERITY_INFO;
}

/* Notes the first decision, and how the last action has ended. Returns false for a line about
 * another member than the failed one. */
static bool follow(struct incident *open, const struct line *line)
{
    open->last_wall_ms = line->wall_ms;
    if (is_cause(line)) {
        open->end = NULL;
        open->object = is_member(open->object) ? open->object : line->object;
    }
    if (is_member(line->object) && strcmp(line->object, open->object) != 0)
        return false;
    if (is_of(line, EVENT_DECISION)) {
        open->decided_wall_ms = open->decided_wall_ms == 0 ? line->wall_ms : open->decided_wall_ms;
        open->is_moving |= !is_member(line->object);
    } else if (ends_move(line)) {
        open->is_moving = false;
        open->end = line->text;
    }
    return true;
}

/* ---------------------------------------------------------------- recorded incidents */

/* A controller that catches up by a snapshot misses lines, but not the changes of services. */
static void finish_unrecorded(struct incident *open, const struct view *view)
{
    const struct timeline *t = &view->feed->machine.timeline;
    finish(open, open->last_wall_ms, "its end is not in this journal");
    for (uint32_t i = 0; i < t->count && t->complete_from_wall_ms <= open->last_wall_ms; i++) {
        const struct timeline_event *e = &t->events[i];
        if (e->index > open->number && e->wall_ms >= open->last_wall_ms &&
            e->state <= STATE_WARNING && e->failing_percent == 0 &&
            strcmp(e->service, open->name) == 0) {
            finish(open, e->wall_ms, "works again");
            return;
        }
    }
}

static bool is_same_entry(const struct line *earlier, const struct line *line)
{
    return earlier != NULL && earlier->index == line->index;
}

static void begin(struct incidents *all, struct subject of, const struct clues *clues,
                  const struct line *line)
{
    struct incident *incident = find_last(all, of);
    if (incident == NULL || incident->number != line->index)
        incident = add(all, of, is_same_entry(clues->cause, line) ? clues->cause : line);
    incident->over_wall_ms = 0;
    incident->is_outage |= line->severity == SEVERITY_ERROR;
    if (is_same_entry(clues->decision, line))
        follow(incident, clues->decision);
    if (is_same_entry(clues->moved, line))
        follow(incident, clues->moved);
}

/* A service whose failing check was removed seems to work again, just before its record ends. */
static void read_end_of_record(struct incident *last, const struct line *line)
{
    if (is_open(last))
        finish(last, line->wall_ms, line->text);
    else if (last != NULL && line->wall_ms < last->over_wall_ms + SOON_MS)
        last->end = line->text;
}

static void read_recorded(struct incidents *all, const struct view *view, struct subject of,
                          struct clues *clues, const struct line *line)
{
    struct incident *last = find_last(all, of);
    if (is_cause(line) && !is_same_entry(clues->cause, line))
        clues->cause = line;
    if (is_of(line, EVENT_DECISION) && (is_cause(line) || !is_same_entry(clues->decision, line)))
        clues->decision = line;
    if (ends_move(line))
        clues->moved = line;
    if (is_of(line, EVENT_INCIDENT) && line->severity != SEVERITY_INFO) {
        if (is_open(last))
            finish_unrecorded(last, view);
        begin(all, of, clues, line);
    } else if (is_open(last)) {
        follow(last, line);
        if (is_of(line, EVENT_INCIDENT))
            finish(last, line->wall_ms, last->end == NULL ? line->text : last->end);
    } else if (last != NULL && is_of(line, EVENT_DECISION) && is_cause(line)) {
        last->is_moving = false;
    } else if (last != NULL && last->is_moving && ends_move(line)) {
        follow(last, line); /* Clients were served before the move was verified. */
    }
}

/* Nothing is written without a leader, so the journal learns of an expired lease only after the
 * election. That promises work today does not show that they did before an outage. */
static void date_back(struct incidents *all, const struct core *core,
                      const struct timeline_event *election)
{
    for (struct incident *i = all->list; i < all->list + all->count; i++) {
        if (i->service == NONE || i->number < election->index ||
            i->seen_wall_ms < election->led_until_wall_ms ||
            i->seen_wall_ms > election->wall_ms + SOON_MS)
            continue;
        bool is_first = true;
        for (const struct incident *other = all->list; other < i; other++)
            is_first &=
                other->service != i->service || other->over_wall_ms <= election->led_until_wall_ms;
        int64_t lease_ms = i->is_outage ? timeline_unpromised_lease_ms(core, i->service)
                                        : timeline_lease_ms(core, i->service);
        int64_t lost_ms = election->led_until_wall_ms +
                          (lease_ms > election->stop_lease_ms ? lease_ms : election->stop_lease_ms);
        if (!is_first || lease_ms == 0 || lost_ms >= election->wall_ms)
            continue;
        i->seen_wall_ms = lost_ms < i->seen_wall_ms ? lost_ms : i->seen_wall_ms;
        if (!is_open(i) && i->over_wall_ms < election->wall_ms)
            i->over_wall_ms = election->wall_ms;
    }
}

/* An incident lasts as long as its failure, as in the availability. */
static void date_by_results(struct incidents *all, const struct timeline_event *change)
{
    int64_t at_ms = change->wall_ms - change->age_ms;
    for (struct incident *i = all->list; i < all->list + all->count; i++) {
        if (strcmp(i->name, change->service) != 0)
            continue;
        if (i->number == change->index && at_ms < i->seen_wall_ms)
            i->seen_wall_ms = at_ms;
        else if (i->over_wall_ms == change->wall_ms && at_ms > i->seen_wall_ms &&
                 at_ms > i->decided_wall_ms)
            i->over_wall_ms = at_ms;
    }
}

/* ---------------------------------------------------------------- before RULES_HEALTH */

/* The releases have stored the rule of a decision only as a citation in its text. */
static bool is_placement_or_request(const struct line *line)
{
    static const char citation[] = "(rule ";
    const char *at = is_of(line, EVENT_DECISION) ? strstr(line->text, citation) : NULL;
    long rule = at == NULL ? RULE_NONE : strtol(at + strlen(citation), NULL, 10);
    return rule == RULE_PLACE || rule == RULE_OPERATOR;
}

static void read_inferred(struct incidents *all, const struct core *core, struct subject of,
                          const struct line *line)
{
    const struct service *s = core_service(core, of.service);
    struct incident *last = find_last(all, of);
    if (!is_open(last) && is_cause(line) && !is_placement_or_request(line))
        last = add(all, of, line);
    if (last == NULL || (is_open(last) && !follow(last, line)))
        return;
    bool is_decided = last->decided_wall_ms != 0 && !s->is_observed;
    bool is_good = line->severity == SEVERITY_INFO;
    if (is_of(line, EVENT_VIP) && is_good && (s->is_spread || !is_member(last->object))) {
        /* An address is granted and then held, so the last of these lines is the end. */
        if ((!is_decided || s->is_spread) &&
            (is_open(last) || line->wall_ms < last->over_wall_ms + SOON_MS))
            finish(last, line->wall_ms, line->text);
    } else if (is_open(last) && ends_move(line)) {
        finish(last, line->wall_ms, line->text);
    } else if (is_open(last) && is_of(line, EVENT_MEMBER) && !is_cause(line) &&
               (!is_decided || (is_good && !last->is_moving))) {
        finish(last, line->wall_ms,
               is_decided ? "works again after the restart" : "works again without an action");
    }
}

/* ---------------------------------------------------------------- both */

void incidents_find(struct incidents *all, const struct view *view)
{
    const struct timeline *t = &view->feed->machine.timeline;
    int64_t recorded_ms = t->incidents_from_wall_ms == 0 ? NEVER_MS : t->incidents_from_wall_ms;
    struct clues *clues =
        view->core == NULL ? NULL : calloc((size_t)view->core->shape.services + 1, sizeof(*clues));
    all->count = 0;
    if (clues == NULL)
        return;
    for (uint32_t i = 0; i < lines_count(view->lines); i++) {
        const struct line *line = lines_at(view->lines, i);
        char name[ID_SIZE];
        if (!incidents_need(NULL, line))
            continue;
        struct subject of = {.name = name_of(view->core, line, name)};
        struct clues none = {0}; /* Former services keep no clues. */
        of.service = core_find_service(view->core, of.name);
        if (is_of(line, EVENT_INCIDENT) && line->wall_ms < recorded_ms)
            recorded_ms = line->wall_ms; /* The log was replaced, or the clock was set back. */
        if (is_end_of_record(line))
            read_end_of_record(find_last(all, of), line);
        else if (line->wall_ms >= recorded_ms)
            read_recorded(all, view, of, of.service == NONE ? &none : &clues[of.service], line);
        else if (of.service != NONE)
            read_inferred(all, view->core, of, line);
    }
    free(clues);
    for (struct incident *i = all->list; i < all->list + all->count; i++)
        if (is_open(i) && i->service == NONE)
            finish(i, i->last_wall_ms, PROBLEM_REMOVED);
        else if (is_open(i) && t->incidents_from_wall_ms != 0 &&
                 !t->statuses[i->service].has_incident)
            finish_unrecorded(i, view);
    for (uint32_t i = 0; i < t->count; i++)
        if (t->events[i].is_reported)
            date_back(all, view->core, &t->events[i]);
        else if (t->events[i].age_ms > 0)
            date_by_results(all, &t->events[i]);
}
