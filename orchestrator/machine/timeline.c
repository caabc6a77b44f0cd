#include "orchestrator/machine/timeline.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/partners.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/standing.h"
#include "orchestrator/core/ledger/stop_request.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/state/names.h"
#include "orchestrator/core/verdicts/controllers.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/core/verdicts/probation.h"
#include "orchestrator/machine/fact_message.h"
#include "orchestrator/machine/incident_lines.h"
#include "orchestrator/machine/machine.h"

#include <stdlib.h>
#include <string.h>

enum { GROWTH = 64 };             /* events */
enum { LOSS_AGE_MAX_MS = 30000 }; /* A node that was lost earlier has served without SSH. */

void timeline_close(struct timeline *timeline)
{
    free(timeline->events);
    free(timeline->statuses);
    *timeline = (struct timeline){.events = NULL};
}

/* ---------------------------------------------------------------- planned time */

static bool is_covered(const struct machine *machine, struct object object, int64_t wall_ms)
{
    const struct silence *silence;
    object_complete(machine->core, &object);
    return notifications_planned(&machine->notifications, machine->core, &object, wall_ms,
                                 &silence) != QUIET_NOT;
}

/* The target of a move is the active member before it serves, but the gap is due to the origin. */
static bool is_drained(const struct machine *machine, const struct service *s, int64_t wall_ms)
{
    struct ledger_goal goal = ledger_goal(s);
    struct object origin = OBJECT_NONE;
    origin.member = goal.origin;
    return machine->core->rules >= RULES_PLANNER && ledger_is_moving(s) && goal.origin != NONE &&
           goal.urgency != MOVE_FAILURE && is_covered(machine, origin, wall_ms);
}

/* What is planned for a standby does not excuse the active member. */
static bool service_is_planned(const struct machine *machine, int32_t service, int64_t wall_ms)
{
    const struct service *s = core_service(machine->core, service);
    struct object member = OBJECT_NONE;
    bool is_planned = false;
    if (is_drained(machine, s, wall_ms))
        return true;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        member.member = i;
        if (s->active != NONE && s->active != i)
            continue;
        if (is_covered(machine, member, wall_ms))
            is_planned = true;
        else if (!s->is_spread || health_of_member(machine->core, i).serving == SERVING_NO)
            return false;
    }
    return is_planned;
}

bool timeline_is_planned(const struct machine *machine, struct object object, int64_t wall_ms)
{
    object_complete(machine->core, &object);
    if (object.service != NONE &&
        stop_request_excuses(machine->core, core_service(machine->core, object.service)))
        return true;
    if (object.member != NONE || object.service == NONE)
        return is_covered(machine, object, wall_ms);
    return service_is_planned(machine, object.service, wall_ms) ||
           (object.vip != NONE && is_covered(machine, object, wall_ms));
}

int64_t timeline_next_downtime_ms(const struct notifications *notifications, int64_t wall_ms)
{
    return notifications_next_change_ms(notifications, wall_ms, wall_ms);
}

static int64_t find_shortest_lease_ms(const struct core *core, int32_t service,
                                      bool trusts_promises)
{
    const struct service *s = core_service(core, service);
    int64_t shortest_ms = 0;
    for (int32_t i = s->vips; i != NONE && !s->is_observed; i = core_vip(core, i)->next) {
        int64_t lease_ms = vip_lease_ms(core_vip(core, i));
        if ((trusts_promises && partners_would_keep(core, core_vip(core, i))) ||
            site_vip_is_unused(core, core_vip(core, i)))
            continue;
        if (lease_ms > 0 && (shortest_ms == 0 || lease_ms < shortest_ms))
            shortest_ms = lease_ms;
    }
    return shortest_ms;
}

int64_t timeline_lease_ms(const struct core *core, int32_t service)
{
    return find_shortest_lease_ms(core, service, true);
}

int64_t timeline_unpromised_lease_ms(const struct core *core, int32_t service)
{
    return find_shortest_lease_ms(core, service, false);
}

/* ---------------------------------------------------------------- changes of services */

static struct timeline_event *append(struct timeline *t)
{
    if (t->count == TIMELINE_MAX) {
        t->complete_from_wall_ms = t->events[TIMELINE_MAX / 4].wall_ms;
        t->count -= TIMELINE_MAX / 4;
        memmove(t->events, t->events + TIMELINE_MAX / 4, t->count * sizeof(t->events[0]));
    }
    if (t->count % GROWTH == 0) {
        /* A controller that skipped an event would differ from the others. */
        struct timeline_event *events = realloc(t->events, (t->count + GROWTH) * sizeof(*events));
        PRE(events != NULL);
        t->events = events;
    }
    return memset(&t->events[t->count++], 0, sizeof(t->events[0]));
}

/* An address leaves a lost node before any check has failed there. */
static bool leaves_lost_node(const struct core *core, const struct service *s)
{
    return core->rules >= RULES_EVIDENCE && ledger_progress(s) < GOAL_SERVING &&
           ledger_was_moved_by(s, RULE_OUT_OF_REACH) && ledger_goal(s).origin != NONE &&
           node_is_unreachable(core_node_of(core, ledger_goal(s).origin));
}

/* Returns for how long a service has been down that is leaving a lost node, or 0. That node has
 * failed at some time within the lease that ran out before it counted as lost. */
static uint32_t find_loss_age_ms(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    if (core->rules < RULES_EVIDENCE || s->active == NONE ||
        !node_is_unreachable(core_node_of(core, s->active)) ||
        !(leaves_lost_node(core, s) || s->rule == RULE_OUT_OF_REACH))
        return 0;
    int64_t age_ms = core->at_ms - core_node_of(core, s->active)->reach_since_ms +
                     timeline_unpromised_lease_ms(core, service) / 2;
    return age_ms < LOSS_AGE_MAX_MS ? (uint32_t)age_ms : 0;
}

/* Such a check may be wrong, but nothing shows that the service works either. */
static bool fails_only_unproven_checks(const struct core *core, const struct service *s)
{
    return core->rules >= RULES_EVIDENCE && s->active != NONE &&
           probation_find_failing(core, core_member(core, s->active)->checks) != NONE &&
           !health_has_passing_check(core, core_member(core, s->active));
}

static struct service_status status_of(const struct machine *machine, int32_t service,
                                       int64_t wall_ms)
{
    const struct core *core = machine->core;
    const struct service *s = core_service(core, service);
    struct health health = health_of_service(core, service);
    int32_t node = s->active == NONE ? NONE : core_member(core, s->active)->node;
    if (stop_request_excuses(core, s)) /* This time is neither uptime nor an outage. */
        return (struct service_status){.node = node, .state = STATE_CRITICAL, .is_planned = true};
    bool is_first_start =
        !machine->timeline.statuses[service].has_incident && incident_lines_is_first_start(core, s);
    if (health_serves(health) ? fails_only_unproven_checks(core, s) : is_first_start)
        return (struct service_status){.node = node, .state = STATE_UNKNOWN};
    if (leaves_lost_node(core, s))
        health = (struct health){.serving = SERVING_NO, .check = NONE};
    bool matters = health.serving == SERVING_NO || health.serving == SERVING_PARTLY ||
                   timeline_lease_ms(core, service) > 0;
    return (struct service_status){
        .node = node,
        .state = (uint8_t)health_recorded_state(health, (enum state)s->verdict),
        .failing_percent = health.failing_percent,
        .is_planned = matters && service_is_planned(machine, service, wall_ms)};
}

static struct timeline_event *append_status(struct machine *machine, uint64_t index,
                                            int32_t service, int64_t wall_ms,
                                            struct service_status status)
{
    struct timeline_event *event = append(&machine->timeline);
    event->index = index;
    event->wall_ms = wall_ms;
    event->state = status.state;
    event->failing_percent = status.failing_percent;
    event->is_planned = status.is_planned;
    text_copy(event->service, NAME_SIZE, service_name(core_service(machine->core, service)));
    if (status.node != NONE)
        text_copy(event->node, NAME_SIZE, core_node(machine->core, status.node)->name);
    return event;
}

/* effects is NULL between entries, when only downtimes change. */
static void note_service(struct machine *machine, uint64_t index, int32_t service, int64_t wall_ms,
                         struct effects *effects)
{
    struct service_status *last = &machine->timeline.statuses[service];
    struct service_status now = status_of(machine, service, wall_ms);
    struct service_status before = *last;
    before.is_planned &= !now.is_planned; /* Incidents only need to know when that ends. */
    if (effects != NULL && machine->core->rules >= RULES_HEALTH)
        last->has_incident = incident_lines_note(machine->core, service, &before, effects);
    if (last->has_incident != before.has_incident)
        now = status_of(machine, service, wall_ms);
    now.has_incident = last->has_incident;
    if (now.node == last->node && now.state == last->state && now.is_planned == last->is_planned &&
        now.failing_percent == last->failing_percent)
        return;
    bool is_loss = last->state != STATE_CRITICAL && now.state == STATE_CRITICAL;
    *last = now;
    append_status(machine, index, service, wall_ms, now)->age_ms =
        is_loss ? find_loss_age_ms(machine->core, service) : 0;
}

/* Clients also meet a failure that ends before it causes a verdict. It is entered as a whole by the
 * report that leaves it without a majority, so no state has to remember it. */
static void note_blips(struct machine *machine, uint64_t index, const Ephor__Opinions *opinions)
{
    const struct core *core = machine->core;
    if (core->rules < RULES_EVIDENCE || opinions->policy_index != core->policy_index ||
        opinions->controller < 1 || opinions->controller > CONTROLLERS_MAX)
        return;
    for (size_t i = 0; i < opinions->n_changes; i++) {
        const Ephor__OpinionChange *change = opinions->changes[i];
        if (change->blip_ms <= change->age_ms || change->attempts > 0 ||
            change->state != EPHOR__STATE__STATE_OK || change->check >= core->shape.checks ||
            !health_has_bare_blip(core, (int32_t)change->check, opinions->controller))
            continue;
        int32_t member = core_check(core, (int32_t)change->check)->target;
        int32_t service = core_member(core, member)->service;
        int64_t wall_ms = machine->timeline.wall_ms;
        struct service_status well = machine->timeline.statuses[service], down = well;
        if (core_service(core, service)->active != member || well.state > STATE_WARNING ||
            well.failing_percent > 0)
            continue;
        down.state = STATE_CRITICAL;
        down.is_planned = service_is_planned(machine, service, wall_ms);
        append_status(machine, index, service, wall_ms, down)->age_ms = change->blip_ms;
        append_status(machine, index, service, wall_ms, well)->age_ms = change->age_ms;
    }
}

static void note_services(struct machine *machine, uint64_t index, int64_t wall_ms,
                          struct effects *effects)
{
    for (int32_t i = 0; i < core_service_count(machine->core); i++)
        note_service(machine, index, i, wall_ms, effects);
}

static int by_number(const void *a, const void *b)
{
    return *(const int32_t *)a - *(const int32_t *)b;
}

/* In the order of the policy. A controller that has just read a snapshot looks at services in
 * another order than the others, and has to get the same timeline. */
static void note_settled(struct machine *machine, struct effects *effects, int64_t wall_ms)
{
    int32_t services[SETTLED_MAX];
    memcpy(services, effects->settled, effects->settled_count * sizeof(services[0]));
    qsort(services, effects->settled_count, sizeof(services[0]), by_number);
    for (uint32_t i = 0; i < effects->settled_count; i++)
        note_service(machine, machine->index, services[i], wall_ms, effects);
}

/* Downtimes begin and end without an entry. The clocks of authors may also run backwards. */
static void pass_time(struct machine *machine, uint64_t index, int64_t wall_ms)
{
    const struct notifications *notifications = &machine->notifications;
    /* A clock that jumps by years must not make one entry visit every occurrence in between. */
    int64_t recent_ms = wall_ms - INT64_C(32) * 86400 * 1000;
    for (int64_t at_ms =
             notifications_next_change_ms(notifications, machine->timeline.wall_ms, recent_ms);
         at_ms <= wall_ms; at_ms = notifications_next_change_ms(notifications, at_ms, recent_ms))
        note_services(machine, index, at_ms, NULL);
    if (timeline_next_downtime_ms(notifications, wall_ms) <= machine->timeline.wall_ms)
        note_services(machine, index, wall_ms, NULL);
}

static struct service_status *new_statuses(const struct core *core)
{
    struct service_status *statuses = calloc((size_t)core->shape.services + 1, sizeof(*statuses));
    PRE(statuses != NULL);
    return statuses;
}

void timeline_adopt(struct machine *machine, const struct core *fresh)
{
    struct timeline *t = &machine->timeline;
    const struct core *old = machine->core;
    struct service_status *statuses = new_statuses(fresh);
    for (int32_t i = 0, was = NONE; i < core_service_count(fresh); i++) {
        was = old == NULL ? NONE : core_find_same(old, fresh, NOUN_SERVICE, i, was + 1);
        statuses[i] = (struct service_status){.node = NONE, .state = STATE_UNKNOWN};
        if (was != NONE)
            statuses[i] = t->statuses[was];
        statuses[i].node =
            core_find_same(fresh, old, NOUN_NODE, statuses[i].node, statuses[i].node);
    }
    free(t->statuses);
    t->statuses = statuses;
    if (old == NULL)
        t->complete_from_wall_ms = t->wall_ms;
}

/* ---------------------------------------------------------------- elections */

static struct timeline_event *last_election(const struct timeline *t)
{
    for (uint32_t i = t->count; i-- > 0;)
        if (t->events[i].service[0] == '\0')
            return &t->events[i];
    return NULL;
}

static void begin_election(struct machine *machine, uint64_t index)
{
    struct timeline_event *election = last_election(&machine->timeline);
    if (election != NULL && election->wall_ms == 0)
        return;
    election = append(&machine->timeline);
    election->index = index;
    election->stop_lease_ms = controllers_stop_lease_ms(machine->core);
    election->last_entry_wall_ms = election->led_until_wall_ms = machine->timeline.wall_ms;
    for (uint32_t i = 0; i < CONTROLLERS_MAX; i++) {
        const struct controller_state *c = &machine->core->controllers[i];
        election->witnesses |= (uint32_t)(c->is_member && c->presence != PRESENCE_ABSENT) << i;
    }
}

/* An idle leader writes no entries, so only the controllers know when it was lost. One that was
 * already absent had lost it earlier than the cluster, and one that was paused noticed it late. */
static void note_report(struct timeline_event *election, const Ephor__Presence *presence)
{
    uint32_t seat = presence->controller;
    int64_t until_ms = presence->led_until_wall_ms;
    if (until_ms <= 0 || seat < 1 || seat > CONTROLLERS_MAX ||
        (election->witnesses >> (seat - 1) & 1) == 0)
        return;
    if (until_ms < election->last_entry_wall_ms)
        until_ms = election->last_entry_wall_ms;
    if (!election->is_reported || until_ms < election->led_until_wall_ms)
        election->led_until_wall_ms = until_ms;
    election->is_reported = true;
}

static void note_election(struct timeline *t, const Ephor__Fact *fact)
{
    struct timeline_event *election = last_election(t);
    if (election != NULL && fact->body_case == EPHOR__FACT__BODY_PRESENCE)
        note_report(election, fact->presence);
    else if (election != NULL && election->wall_ms == 0)
        election->wall_ms = t->wall_ms;
}

bool timeline_has_all_reports(const struct machine *machine)
{
    const struct timeline_event *election = last_election(&machine->timeline);
    uint32_t awaited;
    core_is_gathered(machine->core, NULL, &awaited);
    return awaited == 0 && (election == NULL || election->wall_ms != 0);
}

/* ---------------------------------------------------------------- entries */

void timeline_begin_entry(struct machine *machine, uint64_t index, uint64_t term,
                          const Ephor__Fact *fact)
{
    if (machine->core != NULL && term != machine->term)
        begin_election(machine, index);
    if (fact == NULL || !fact_has_times(fact))
        return;
    if (machine->core != NULL)
        pass_time(machine, index, fact->wall_ms);
    machine->timeline.wall_ms = fact->wall_ms;
    if (machine->core != NULL && fact->body_case == EPHOR__FACT__BODY_OPINIONS)
        note_blips(machine, index, fact->opinions);
}

static bool is_about(const struct core *core, const struct check *check, int32_t service)
{
    if (check->scope == SCOPE_NODE)
        return dependency_member_on(core, service, check->target) != NONE;
    return service == (check->scope == SCOPE_VIP ? core_vip(core, check->target)->service
                                                 : core_member(core, check->target)->service);
}

/* Clients meet a failure before the controllers have agreed on it, and likewise its end. */
static void date_by_results(struct machine *machine, const Ephor__Opinions *opinions)
{
    const struct core *core = machine->core;
    struct timeline *t = &machine->timeline;
    if (core->rules < RULES_EVIDENCE || opinions->policy_index != core->policy_index)
        return;
    for (uint32_t i = t->count; i-- > 0 && t->events[i].index == machine->index;) {
        int32_t service = core_find_service(core, t->events[i].service);
        for (size_t k = 0; k < opinions->n_changes && service != NONE; k++) {
            const Ephor__OpinionChange *change = opinions->changes[k];
            const struct check *check = change->check < core->shape.checks
                                            ? core_check(core, (int32_t)change->check)
                                            : NULL;
            if (check != NULL && check->since_ms == core->at_ms && is_about(core, check, service) &&
                change->age_ms > t->events[i].age_ms)
                t->events[i].age_ms = change->age_ms;
        }
    }
}

void timeline_end_entry(struct machine *machine, const Ephor__Fact *fact, struct effects *effects)
{
    Ephor__Fact__BodyCase body = fact->body_case;
    int64_t wall_ms = machine->timeline.wall_ms;
    if (machine->core == NULL)
        return;
    if (machine->timeline.incidents_from_wall_ms == 0 && machine->core->rules >= RULES_HEALTH)
        machine->timeline.incidents_from_wall_ms = wall_ms;
    if (body == EPHOR__FACT__BODY_LEADER || body == EPHOR__FACT__BODY_PRESENCE)
        note_election(&machine->timeline, fact);
    if (((body == EPHOR__FACT__BODY_POLICY || machine->policy_index == machine->index) &&
         machine->appended.nodes == 0) ||
        body == EPHOR__FACT__BODY_SILENCE_REQUEST || body == EPHOR__FACT__BODY_REQUEST ||
        rolling_takes(fact) || effects->settled_count > SETTLED_MAX)
        note_services(machine, machine->index, wall_ms, effects);
    else
        note_settled(machine, effects, wall_ms);
    if (body == EPHOR__FACT__BODY_OPINIONS)
        date_by_results(machine, fact->opinions);
}

/* ---------------------------------------------------------------- snapshots */

Ephor__Timeline *timeline_to_message(const struct machine *machine)
{
    const struct timeline *t = &machine->timeline;
    uint32_t services = machine->core->shape.services;
    Ephor__Timeline *message =
        malloc(sizeof(*message) + t->count * (sizeof(Ephor__TimelineEvent) + sizeof(void *)) +
               services * sizeof(uint32_t));
    if (message == NULL)
        return NULL;
    Ephor__TimelineEvent *events = (void *)(message + 1);
    ephor__timeline__init(message);
    message->events = (void *)(events + t->count);
    message->n_events = t->count;
    message->complete_from_wall_ms = t->complete_from_wall_ms;
    message->wall_ms = t->wall_ms;
    message->incidents_from_wall_ms = t->incidents_from_wall_ms;
    message->open_incidents = (void *)(message->events + t->count);
    for (uint32_t i = 0; i < services; i++)
        if (t->statuses[i].has_incident)
            message->open_incidents[message->n_open_incidents++] = i;
    for (uint32_t i = 0; i < t->count; i++) {
        struct timeline_event *from = &t->events[i];
        Ephor__TimelineEvent *to = message->events[i] = &events[i];
        ephor__timeline_event__init(to);
        to->index = from->index;
        to->wall_ms = from->wall_ms;
        to->service = from->service;
        to->node = from->node;
        to->state = (Ephor__State)from->state;
        to->failing_percent = from->failing_percent;
        to->planned = from->is_planned;
        to->reported = from->is_reported;
        to->witnesses = from->witnesses;
        to->last_entry_wall_ms = from->last_entry_wall_ms;
        to->led_until_wall_ms = from->led_until_wall_ms;
        to->stop_lease_ms = from->stop_lease_ms;
        to->age_ms = from->age_ms;
    }
    return message;
}

static bool read_event(const Ephor__TimelineEvent *from, struct timeline_event *to)
{
    to->index = from->index;
    to->wall_ms = from->wall_ms;
    to->state = (uint8_t)from->state;
    to->failing_percent = (uint8_t)from->failing_percent;
    to->is_planned = from->planned;
    to->is_reported = from->reported;
    to->witnesses = from->witnesses;
    to->last_entry_wall_ms = from->last_entry_wall_ms;
    to->led_until_wall_ms = from->led_until_wall_ms;
    to->stop_lease_ms = from->stop_lease_ms;
    to->age_ms = from->age_ms;
    return (unsigned)from->state <= STATE_UNKNOWN && from->failing_percent < 100 &&
           text_copy(to->service, NAME_SIZE, from->service) &&
           text_copy(to->node, NAME_SIZE, from->node);
}

void timeline_restore(struct machine *machine, const Ephor__Timeline *message)
{
    struct timeline *t = &machine->timeline;
    bool is_valid = message != NULL && message->n_events <= TIMELINE_MAX;
    timeline_close(t);
    for (size_t i = 0; is_valid && i < message->n_events; i++)
        is_valid = read_event(message->events[i], append(t));
    if (!is_valid)
        timeline_close(t);
    t->wall_ms = is_valid ? message->wall_ms : machine->core->wall_ms;
    t->complete_from_wall_ms = is_valid ? message->complete_from_wall_ms : t->wall_ms;
    t->statuses = new_statuses(machine->core);
    t->incidents_from_wall_ms = is_valid ? message->incidents_from_wall_ms : 0;
    for (size_t i = 0; is_valid && i < message->n_open_incidents; i++)
        if (message->open_incidents[i] < machine->core->shape.services)
            t->statuses[message->open_incidents[i]].has_incident = true;
    for (int32_t i = 0; i < core_service_count(machine->core); i++) {
        bool has_incident = t->statuses[i].has_incident;
        t->statuses[i] = status_of(machine, i, t->wall_ms);
        t->statuses[i].has_incident = has_incident;
    }
}
