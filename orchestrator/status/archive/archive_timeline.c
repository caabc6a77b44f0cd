/* The history of services is copied from the replicated timeline, so that all controllers have the
 * same one, also for the time in which they were away. */
#include "orchestrator/machine/machine.h"
#include "orchestrator/status/archive/archive_memory.h"

#include <stdlib.h>

struct copy {
    struct archive *archive;
    const struct machine *machine;
    int64_t from_ms;  /* earlier events were seen by this controller, or come from a wrong clock */
    int64_t floor_ms; /* the last election: facts that waited for it have earlier times */
    bool *is_planned; /* of each service; NULL unless a gap is being filled */
};

static int64_t later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static int64_t sooner(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static bool has_other_controllers(const struct core *core)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < CONTROLLERS_MAX; i++)
        count += core->controllers[i].is_member;
    return count > 1;
}

/* A single controller has no source for the time in which it did not run. */
static bool has_gap(const struct archive *archive, const struct core *core, int64_t wall_ms)
{
    return wall_ms - known_end_ms(&archive->service_known) > GAP_MS && has_other_controllers(core);
}

bool archive_may_resume(struct archive *archive, const struct machine *machine, int64_t wall_ms)
{
    if (!has_gap(archive, machine->core, wall_ms))
        return true;
    if (archive->resuming_ms == 0)
        archive->resuming_ms = wall_ms;
    /* A controller that returns writes an entry. A status process that returns alone does not. */
    bool is_current = machine->timeline.wall_ms >= wall_ms - GAP_MS;
    return (is_current && timeline_has_all_reports(machine)) ||
           llabs(wall_ms - archive->resuming_ms) > GAP_MS;
}

static const struct past *past_of(const struct copy *c, int32_t service)
{
    const struct objects *services = &c->archive->kinds[ARCHIVE_SERVICE];
    return service == NONE || (uint32_t)service >= services->ids.count ? NULL
                                                                       : &services->pasts[service];
}

static void copy_change(const struct copy *c, const struct timeline_event *event)
{
    struct archive *archive = c->archive;
    int32_t service = core_find_service(c->machine->core, event->service);
    const struct past *past = past_of(c, service);
    if (past == NULL || event->wall_ms > archive->wall_ms + GAP_MS)
        return;
    struct change newest,
        change = {.wall_ms = sooner(later(event->wall_ms, c->floor_ms), archive->wall_ms),
                  .state = event->state,
                  .is_planned = event->is_planned &&
                                (event->state == STATE_CRITICAL || event->failing_percent > 0),
                  .failing_percent = event->failing_percent,
                  .holder = event->node[0] == '\0' ? 0 : archive_holder(archive, event->node)};
    if (c->is_planned != NULL)
        c->is_planned[service] = event->is_planned;
    bool has_past = past_newest(past, &newest);
    if (change.wall_ms < c->from_ms || (has_past && newest.wall_ms > change.wall_ms))
        return;
    if (has_past)
        change.wall_ms = later(change.wall_ms - event->age_ms, later(newest.wall_ms, c->floor_ms));
    archive_add_change(archive, ARCHIVE_SERVICE, service, &change);
}

/* Leased addresses ended in this time, and no check had a verdict. */
static void add_leaderless_time(const struct copy *c, int64_t from_ms, int64_t until_ms,
                                int64_t stop_lease_ms)
{
    const struct core *core = c->machine->core;
    for (int32_t i = 0; i < core_service_count(core); i++) {
        int64_t lease_ms = timeline_lease_ms(core, i);
        struct change before, change = {.wall_ms = from_ms, .state = STATE_UNKNOWN};
        if (past_of(c, i) == NULL || !past_newest(past_of(c, i), &before))
            continue;
        if (lease_ms > 0)
            change = (struct change){.wall_ms = from_ms + later(lease_ms, stop_lease_ms),
                                     .state = STATE_CRITICAL,
                                     .is_planned = c->is_planned[i]};
        if (change.wall_ms >= until_ms)
            continue;
        before.wall_ms = until_ms;
        archive_add_change(c->archive, ARCHIVE_SERVICE, i, &change);
        archive_add_change(c->archive, ARCHIVE_SERVICE, i, &before);
    }
}

/* Returns the time from which the gap is still to be filled. A short election is bridged, as on the
 * controllers that saw it. */
static int64_t copy_election(struct copy *c, const struct timeline_event *election, int64_t from_ms)
{
    int64_t now_ms = c->archive->wall_ms;
    int64_t until_ms = election->wall_ms == 0 ? now_ms : election->wall_ms;
    if (until_ms <= from_ms || until_ms > now_ms + GAP_MS ||
        election->led_until_wall_ms >= until_ms - GAP_MS)
        return from_ms;
    c->floor_ms = until_ms = sooner(until_ms, now_ms);
    if (election->is_reported) {
        add_leaderless_time(c, later(election->led_until_wall_ms, c->from_ms), until_ms,
                            election->stop_lease_ms);
        return from_ms;
    }
    if (election->led_until_wall_ms > from_ms)
        known_join(&c->archive->service_known, from_ms, election->led_until_wall_ms);
    return until_ms;
}

/* A service without an event has not changed since the timeline begins. Of the others, the state
 * before their first event is unknown unless this controller has recorded it. */
static void begin_services(const struct copy *c, int64_t from_ms, bool is_continuous)
{
    const struct timeline *timeline = &c->machine->timeline;
    const struct core *core = c->machine->core;
    const struct change unknown = {.wall_ms = from_ms, .state = STATE_UNKNOWN};
    bool *has_event = c->is_planned; /* Each element is read before it gets its real meaning. */
    for (uint32_t i = 0; i < timeline->count; i++) {
        int32_t service = core_find_service(core, timeline->events[i].service);
        if (service != NONE)
            has_event[service] = true;
    }
    for (int32_t i = 0; i < core_service_count(core); i++) {
        if (!has_event[i])
            archive_see(c->archive, c->machine, ARCHIVE_SERVICE, i, from_ms);
        else if (!is_continuous)
            archive_add_change(c->archive, ARCHIVE_SERVICE, i, &unknown);
        c->is_planned[i] = !has_event[i] && timeline->statuses[i].is_planned;
    }
}

static void fill_gap(struct copy *c)
{
    struct archive *archive = c->archive;
    const struct timeline *timeline = &c->machine->timeline;
    int64_t end_ms = known_end_ms(&archive->service_known);
    int64_t from_ms = later(end_ms, timeline->complete_from_wall_ms);
    if (from_ms >= archive->wall_ms)
        return;
    begin_services(c, from_ms, from_ms == end_ms);
    for (uint32_t i = 0; i < timeline->count; i++) {
        const struct timeline_event *event = &timeline->events[i];
        if (event->service[0] == '\0') {
            from_ms = copy_election(c, event, from_ms);
            continue;
        }
        /* The past adds up old changes by the known time, which therefore has to keep pace. */
        if (event->wall_ms > from_ms && event->wall_ms <= archive->wall_ms) {
            known_join(&archive->service_known, from_ms, event->wall_ms);
            from_ms = event->wall_ms;
        }
        copy_change(c, event);
    }
    known_join(&archive->service_known, from_ms, archive->wall_ms);
    save_service_times(archive);
}

void archive_copy_timeline(struct archive *archive, const struct machine *machine)
{
    const struct timeline *timeline = &machine->timeline;
    bool is_gap = has_gap(archive, machine->core, archive->wall_ms);
    int64_t from_ms = is_gap ? known_end_ms(&archive->service_known) : archive->wall_ms;
    struct copy c = {
        .archive = archive, .machine = machine, .from_ms = from_ms - INT64_C(2) * GAP_MS};
    if (is_gap)
        c.is_planned = calloc((size_t)machine->core->shape.services + 1, sizeof(*c.is_planned));
    uint32_t first = timeline->count;
    while (first > 0 && timeline->events[first - 1].index > archive->copied_index)
        first--;
    if (c.is_planned != NULL)
        fill_gap(&c);
    for (uint32_t i = first; c.is_planned == NULL && i < timeline->count; i++)
        copy_change(&c, &timeline->events[i]);
    free(c.is_planned);
    archive->copied_index = machine->index;
    archive->resuming_ms = 0;
}
