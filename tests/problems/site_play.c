/* What happens, second by second: faults and repairs, checks, SSH sessions, orders, operators and
 * the notifier. */
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/verdicts/verdict.h"
#include "orchestrator/diagnosis/outage.h"
#include "orchestrator/status/notify/notify_changes.h"
#include "orchestrator/status/problems/course.h"
#include "orchestrator/sys/results.h"
#include "tests/problems/site.h"

#include <stdlib.h>
#include <string.h>

#define TEXT(literal) ((char *)(uintptr_t)(literal))
enum { RETRY_S = 3, LEASE_S = 3, LOGIN_S = 4, LOOK_ANYWAY_S = 10, ROWS_MAX = 64, ORDERS_MAX = 8 };
enum { SETTLE_MS = 3000 };

/* ---------------------------------------------------------------- the world */

static bool is_within(const struct site *site, const struct fault *fault, int64_t more_s)
{
    return site->now_s >= fault->begin_s && site->now_s < fault->end_s + more_s;
}

static bool has_fault(const struct site *site, enum fault_kind kind, int32_t target, bool boots)
{
    for (const struct fault *f = site->faults; f < site->faults + site->fault_count; f++)
        if (f->kind == kind && f->target == target && is_within(site, f, boots ? f->boot_s : 0))
            return true;
    return false;
}

bool site_has_fault(const struct site *site, enum fault_kind kind, int32_t target)
{
    return has_fault(site, kind, target, false);
}

static int32_t parent_of(const struct site *site, int32_t node)
{
    return site->node[node].n_parents == 0 ? NONE : (int32_t)site->hosts[node].parent;
}

bool site_is_behind(const struct site *site, int32_t node, int32_t parent)
{
    while (node != NONE && node != parent)
        node = parent_of(site, node);
    return node != NONE;
}

bool site_is_reachable(const struct site *site, int32_t node)
{
    while (node != NONE && !site_has_fault(site, FAULT_POWER, node))
        node = parent_of(site, node);
    return node == NONE;
}

static bool has_ssh(const struct site *site, int32_t node)
{
    for (size_t m = 0; m < site->policy.n_members; m++)
        if ((int32_t)site->member[m].node == node &&
            site_has_fault(site, FAULT_SSH, (int32_t)site->member[m].service))
            return false;
    return site_is_reachable(site, node);
}

static bool is_running(const struct site *site, int32_t member)
{
    return !has_fault(site, FAULT_POWER, (int32_t)site->member[member].node, true) &&
           !site_has_fault(site, FAULT_MEMBER, member) &&
           !site_has_fault(site, FAULT_SERVICE, (int32_t)site->member[member].service);
}

static bool has_dependency(const struct site *site, int32_t service)
{
    return site->service[service].n_ties == 0 ||
           site_is_usable(site, (int32_t)site->tie[service].other);
}

bool site_runs(const struct site *site, int32_t service)
{
    const struct core *core = site->feed->machine.core;
    const struct service *s = core_service(core, service);
    if (s->active == NONE || !is_running(site, s->active) ||
        !site_is_reachable(site, core_member(core, s->active)->node))
        return false;
    const struct vip *vip = s->vips == NONE ? NULL : core_vip(core, s->vips);
    return vip == NULL || (vip->phase == VIP_HELD && site->has_expired[s->vips] != vip->order);
}

bool site_is_usable(const struct site *site, int32_t service)
{
    return site_runs(site, service) && has_dependency(site, service);
}

struct answer {
    enum state state;
    Ephor__Cause cause;
    const char *text;
};

static struct answer answer_to(const struct site *site, const struct site_check *check)
{
    const struct site_node *host = &site->hosts[check->node];
    if (check->probe == PROBE_DISK && (!host->ssh_works || host->reach != REACH_UP))
        return (struct answer){STATE_UNKNOWN, EPHOR__CAUSE__CAUSE_SILENT, "no connection in time"};
    if (!site_is_reachable(site, check->node))
        return (struct answer){STATE_CRITICAL, EPHOR__CAUSE__CAUSE_SILENT, "no answer within 1s"};
    if (check->member != NONE && !is_running(site, check->member))
        return (struct answer){STATE_CRITICAL, EPHOR__CAUSE__CAUSE_REFUSED, "connection refused"};
    if (check->probe == PROBE_HTTP &&
        !has_dependency(site, (int32_t)site->member[check->member].service))
        return (struct answer){STATE_CRITICAL, EPHOR__CAUSE__CAUSE_WRONG, "HTTP 503"};
    if (check->probe == PROBE_DISK && site_has_fault(site, FAULT_DISK, check->node))
        return (struct answer){STATE_CRITICAL, EPHOR__CAUSE__CAUSE_WRONG, "/ is 99% full"};
    if (!check->has_old_warning)
        return (struct answer){STATE_OK, EPHOR__CAUSE__CAUSE_NONE, "fine"};
    return check->probe == PROBE_DISK
               ? (struct answer){STATE_WARNING, EPHOR__CAUSE__CAUSE_WRONG, "/ is 85% full"}
               : (struct answer){STATE_WARNING, EPHOR__CAUSE__CAUSE_CERTIFICATE,
                                 "the certificate expires in 5 days, on 2026-12-12T00:00:00Z"};
}

/* ---------------------------------------------------------------- the log */

static int64_t wall_ms(const struct site *site)
{
    return SITE_WALL_MS + site->now_s * SECOND;
}

/* As a checker does, unless it is already repeating the check. */
static void hasten(void *data, int32_t check)
{
    struct site *site = data;
    for (uint32_t seat = 0; seat < site->seats; seat++) {
        struct site_job *job = &site->probes[check].jobs[seat];
        job->is_outdated = job->opinion.attempt == 0;
        if (job->is_outdated)
            job->due_s = site->now_s + 1;
    }
}

static void apply(struct site *site, Ephor__Fact *fact)
{
    struct machine *machine = &site->feed->machine;
    const struct effects *effects = site->feed->effects;
    fact->at_ms = site->now_s * SECOND;
    fact->wall_ms = wall_ms(site);
    machine->plans_itself = true;
    machine_take(machine, machine->index + 1, 1, fact, site->feed->effects, NULL);
    for (uint32_t i = 0; site->is_traced && i < effects->count; i++)
        site_trace(site, "  %s: %s", effects_line(effects, i)->object,
                   effects_line(effects, i)->text);
    PRE(machine->core != NULL);
    for (uint32_t i = 0; i < effects->touched_count; i++)
        if (core_is_doubted(machine->core, (int32_t)effects->touched[i]) ||
            verdict_is_outdated(machine->core, (int32_t)effects->touched[i]))
            hasten(site, (int32_t)effects->touched[i]);
    if (effects->has_rechecks)
        outage_list_rechecks(machine->core, hasten, site);
}

#define APPLY(site, BODY, field, message)           \
    do {                                            \
        Ephor__Fact fact_ = EPHOR__FACT__INIT;      \
        fact_.body_case = EPHOR__FACT__BODY_##BODY; \
        fact_.field = message;                      \
        apply(site, &fact_);                        \
    } while (0)

static void adopt_policy(struct site *site)
{
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    adopted.policy.len = ephor__policy__get_packed_size(&site->policy);
    adopted.policy.data = malloc(adopted.policy.len);
    PRE(adopted.policy.data != NULL);
    ephor__policy__pack(&site->policy, adopted.policy.data);
    char digest[32];
    text_format(digest, sizeof(digest), "d%llu", (unsigned long long)site->feed->machine.index);
    adopted.digest = digest;
    APPLY(site, POLICY, policy, &adopted);
    free(adopted.policy.data);
}

static void gather_controllers(struct site *site)
{
    static const char *const names[SITE_SEATS] = {"c1", "c2", "c3"};
    Ephor__Leader leader = EPHOR__LEADER__INIT;
    Ephor__ControllerList board = EPHOR__CONTROLLER_LIST__INIT;
    Ephor__Seat seats[SITE_SEATS], *pointers[SITE_SEATS];
    for (uint32_t i = 0; i < SITE_SEATS; i++) {
        ephor__seat__init(pointers[i] = &seats[i]);
        seats[i].seat = i + 1;
        seats[i].name = TEXT(names[i]);
        seats[i].looks = seats[i].votes = true;
    }
    leader.controller = 1;
    leader.name = TEXT(names[0]);
    board.seats = pointers;
    board.n_seats = site->seats;
    APPLY(site, LEADER, leader, &leader);
    APPLY(site, CONTROLLER_LIST, controller_list, &board);
    for (uint32_t seat = 1; seat <= site->seats; seat++) {
        Ephor__Presence presence = EPHOR__PRESENCE__INIT;
        presence.controller = seat;
        presence.there = true;
        presence.run = (uint64_t)site->now_s;
        presence.rules = core_rules_max;
        APPLY(site, PRESENCE, presence, &presence);
    }
}

/* ---------------------------------------------------------------- checkers */

static void write_result(const struct site *site, uint32_t check, const struct answer *answer)
{
    struct result result = {.policy_index = site->feed->machine.policy_index,
                            .state = (uint8_t)answer->state,
                            .started_wall_ms = wall_ms(site),
                            .runs = 1};
    text_copy(result.output, sizeof(result.output), answer->text);
    results_write(site->feed->results, check, &result);
}

/* Returns whether there is something to report: another opinion, or another cause twice in a row.
 */
static bool run_check(struct site *site, uint32_t i, uint32_t seat, Ephor__OpinionChange *change)
{
    struct site_check *check = &site->probes[i];
    struct site_job *job = &check->jobs[seat];
    struct answer answer = answer_to(site, check);
    bool is_first = !job->opinion.is_known;
    bool is_new = opinion_observe(&job->opinion, (uint8_t)answer.state, site->check[i].fall,
                                  site->check[i].rise);
    is_new |= job->opinion.attempt == 0 && answer.cause != job->cause &&
              (answer.cause == job->cause_before || job->is_outdated);
    job->is_outdated = false;
    job->cause_before = (uint8_t)answer.cause;
    job->due_s = site->now_s + (job->opinion.attempt > 0 ? RETRY_S
                                : is_first ? sim_between(&site->random, 1, check->interval_s)
                                           : check->interval_s);
    if (seat == 0)
        write_result(site, i, &answer);
    if (!is_new)
        return false;
    job->cause = (uint8_t)answer.cause;
    ephor__opinion_change__init(change);
    change->check = i;
    change->state = (Ephor__State)answer.state;
    change->cause = answer.cause;
    change->text = TEXT(answer.text);
    return true;
}

static void run_checks(struct site *site, uint32_t seat)
{
    Ephor__OpinionChange changes[SITE_CHECKS], *pointers[SITE_CHECKS];
    size_t count = 0;
    for (uint32_t i = 0; i < site->policy.n_checks; i++) {
        pointers[count] = &changes[count];
        if (site->probes[i].jobs[seat].due_s <= site->now_s)
            count += run_check(site, i, seat, &changes[count]);
    }
    if (count == 0)
        return;
    Ephor__Opinions opinions = EPHOR__OPINIONS__INIT;
    opinions.controller = seat + 1;
    opinions.policy_index = site->feed->machine.policy_index;
    opinions.changes = pointers;
    opinions.n_changes = count;
    APPLY(site, OPINIONS, opinions, &opinions);
}

/* ---------------------------------------------------------------- actors */

static void report_reach(struct site *site, int32_t node)
{
    struct site_node *host = &site->hosts[node];
    host->reach = host->ssh_works ? REACH_UP : REACH_DOWN;
    for (uint32_t seat = 1; seat <= site->seats; seat++) {
        Ephor__Reach reach = EPHOR__REACH__INIT;
        reach.controller = seat;
        reach.node = host->name;
        reach.reachable = host->ssh_works;
        reach.text = TEXT(host->ssh_works ? "" : "no connection in time");
        APPLY(site, REACH, reach, &reach);
    }
}

static void keep_sessions(struct site *site)
{
    for (int32_t i = 0; i < (int32_t)site->policy.n_nodes; i++) {
        struct site_node *host = &site->hosts[i];
        host->was_powerless = site_has_fault(site, FAULT_POWER, i) ||
                              (host->was_powerless && !site_is_reachable(site, i));
        if (site->now_s == site->changed_s && host->ssh_works != has_ssh(site, i)) {
            host->ssh_works = !host->ssh_works;
            host->ssh_since_s = site->now_s;
        }
        bool is_noticed =
            host->reach == REACH_UNKNOWN || site->now_s >= host->ssh_since_s + LOGIN_S;
        if (host->has_ssh && is_noticed && host->reach != (host->ssh_works ? REACH_UP : REACH_DOWN))
            report_reach(site, i);
    }
}

struct orders {
    struct order list[ORDERS_MAX];
    uint32_t count;
};

static void keep_order(void *data, const struct order *order)
{
    struct orders *orders = data;
    PRE(orders->count < ORDERS_MAX);
    orders->list[orders->count++] = *order;
}

static void report_outcome(struct site *site, const struct order *order, Ephor__Result result)
{
    Ephor__Outcome outcome = EPHOR__OUTCOME__INIT;
    outcome.kind = (Ephor__OrderKind)order->kind;
    outcome.order = order->id;
    outcome.object =
        order->vip != NONE ? site->vip[order->vip].name : site->hosts[order->node].name;
    outcome.node = site->hosts[order->node].name;
    outcome.result = result;
    APPLY(site, OUTCOME, outcome, &outcome);
}

static void follow_order(struct site *site, const struct order *order)
{
    struct site_node *host = &site->hosts[order->node];
    bool is_reached = host->ssh_works && host->reach == REACH_UP;
    bool has_ended = !host->ssh_works && site->now_s >= host->ssh_since_s + LEASE_S;
    if (order->kind != ORDER_HOLD && order->kind != ORDER_RELEASE) {
        if (is_reached)
            report_outcome(site, order,
                           EPHOR__RESULT__RESULT_DONE); /* the leader asks whether it is there */
    } else if (order->kind == ORDER_RELEASE) {
        if (is_reached || has_ended)
            report_outcome(site, order,
                           is_reached ? EPHOR__RESULT__RESULT_DONE : EPHOR__RESULT__RESULT_ENDED);
    } else if (has_ended && !order->acquire) {
        site->has_expired[order->vip] = order->id;
    } else if (is_reached && (order->acquire || site->has_expired[order->vip] == order->id)) {
        report_outcome(site, order,
                       order->acquire ? EPHOR__RESULT__RESULT_DONE : EPHOR__RESULT__RESULT_ENDED);
    }
}

static void follow_orders(struct site *site)
{
    struct orders orders = {.count = 0};
    Ephor__Tick tick = EPHOR__TICK__INIT;
    if (core_next_deadline(site->feed->machine.core) <= site->now_s * SECOND)
        APPLY(site, TICK, tick, &tick);
    core_orders(site->feed->machine.core, keep_order, &orders);
    for (uint32_t i = 0; i < orders.count; i++)
        follow_order(site, &orders.list[i]);
}

/* ---------------------------------------------------------------- people */

/* Each new cause, as with "acknowledge all". */
static void acknowledge(struct site *site, const struct view *view)
{
    char names[ROWS_MAX][ID_SIZE];
    uint32_t count = 0;
    for (uint32_t i = 0; i < view->problem_count; i++) {
        const struct finding *f = view->problems[i].finding;
        if (f != NULL && f->cause == NONE && !f->is_group_handled)
            text_copy(names[count++], ID_SIZE, view->problems[i].object);
    }
    for (uint32_t i = 0; i < count; i++) {
        Ephor__SilenceRequest silence = EPHOR__SILENCE_REQUEST__INIT;
        silence.object = names[i];
        silence.author = TEXT("root");
        APPLY(site, SILENCE_REQUEST, silence_request, &silence);
    }
}

static void notify(struct site *site, const struct view *view, enum site_receiver to)
{
    struct notice_item items[NOTICE_ITEMS_MAX];
    uint32_t places[4 * ROWS_MAX];
    const Ephor__Receiver *receiver = &site->receiver[to];
    struct notify_due due = {.items = places, .has_records = true};
    struct notify_time now = {.wall_ms = view->now_wall_ms};
    if (!notify_next(receiver,
                     notifications_receiver(&site->feed->machine.notifications, receiver->name),
                     site->before.list, site->before.count, now, &due)) {
        if (due.next_wall_ms < SITE_WALL_MS + site->look_s * SECOND)
            site->look_s = (due.next_wall_ms - SITE_WALL_MS) / SECOND;
        return;
    }
    struct notify_message message = {view, &site->before, receiver, &due};
    struct notice notice = {.kind = due.kind, .cluster = "site", .wall_ms = now.wall_ms};
    notify_message_write(&message, &notice, items);
    site_check_message(site, to, &due, &notice);
    Ephor__Notification *told = notify_message_record(&message);
    PRE(told != NULL);
    APPLY(site, NOTIFICATION, notification, told);
    ephor__notification__free_unpacked(told, NULL);
}

static void record_problems(struct site *site, const struct view *view)
{
    Ephor__Notification *changes = notify_changes_next(view, &site->before, &(uint32_t){0});
    if (changes == NULL)
        return;
    APPLY(site, NOTIFICATION, notification, changes);
    ephor__notification__free_unpacked(changes, NULL);
}

static bool is_time_to_acknowledge(struct site *site)
{
    for (struct fault *f = site->faults; f < site->faults + site->fault_count; f++) {
        int64_t at_s = f->begin_s + CALM_S + 30;
        if (f->is_acknowledged && site->now_s >= at_s && site->acknowledged_s < at_s)
            return site->has_acknowledged_fault = true;
    }
    return site->acknowledges_warnings && site->now_s == OLD_S - 10;
}

/* As the notifier does: after each entry, when something is due, and now and then. */
static void look(struct site *site)
{
    struct notify_problems problems;
    struct view view;
    bool acknowledges = is_time_to_acknowledge(site);
    if (!acknowledges && site->looked_index == site->feed->machine.index &&
        site->now_s < site->look_s)
        return;
    site->looked_index = site->feed->machine.index;
    site->look_s = site->now_s + LOOK_ANYWAY_S;
    int err = view_init_large(&view, site->feed, wall_ms(site), ROWS_MAX);
    bool has_problems = err == ERR_OK && notify_problems_init(&problems, &view, &site->before);
    PRE(has_problems);
    notify_problems_close(&site->before);
    site->before = problems;
    site_check_view(site, &view);
    record_problems(site, &view);
    for (int to = 0; to < SITE_RECEIVERS && !acknowledges; to++)
        notify(site, &view, (enum site_receiver)to);
    if (acknowledges) {
        acknowledge(site, &view);
        site->acknowledged_s = site->now_s;
    }
    view_close(&view);
}

/* ---------------------------------------------------------------- operations */

static void forget_results(struct site *site, int32_t service)
{
    for (struct site_check *c = site->probes; c < site->probes + site->policy.n_checks; c++)
        if (service == NONE ||
            (c->member != NONE && (int32_t)site->member[c->member].service == service))
            for (uint32_t seat = 0; seat < site->seats; seat++)
                c->jobs[seat] =
                    (struct site_job){.due_s = site->now_s + sim_between(&site->random, 1, 10)};
}

/* Only the snapshot remains. */
static void restart(struct site *site)
{
    struct machine *machine = &site->feed->machine;
    struct errbuf e;
    size_t size;
    uint8_t *bytes = machine_snapshot(machine, &size);
    site_trace(site, "RESTART");
    int err = machine_restore(machine, machine->index, 1, bytes, size, &e);
    PRE(err == ERR_OK);
    free(bytes);
    notify_problems_close(&site->before);
    gather_controllers(site);
    forget_results(site, NONE);
    for (size_t i = 0; i < site->policy.n_nodes; i++)
        site->hosts[i].reach = REACH_UNKNOWN;
    site->restarted_s = site->now_s;
}

static void rename_service(struct site *site, int32_t service)
{
    site_trace(site, "RENAME %s", site->service[service].name);
    site->service[service].name = TEXT("store");
    for (size_t i = 0; i < site->policy.n_checks; i++) {
        struct site_check *c = &site->probes[i];
        if (c->member != NONE && (int32_t)site->member[c->member].service == service)
            text_format(c->id, sizeof(c->id), "store/%s/%s", site->hosts[c->node].name,
                        site->check[i].name);
    }
    adopt_policy(site);
    forget_results(site, service);
    site->changed_s = site->now_s;
}

static void plan_downtime(struct site *site)
{
    const struct operations *o = &site->operations;
    Ephor__SilenceRequest silence = EPHOR__SILENCE_REQUEST__INIT;
    silence.kind = EPHOR__SILENCE_KIND__DOWNTIME;
    silence.object = o->planned_node != NONE ? site->hosts[o->planned_node].name
                                             : site->service[o->planned_service].name;
    silence.author = TEXT("root");
    silence.for_ms = (o->downtime_end_s - o->downtime_s) * SECOND;
    APPLY(site, SILENCE_REQUEST, silence_request, &silence);
}

static void operate(struct site *site)
{
    const struct operations *o = &site->operations;
    if (o->first_restart_s != 0 && site->now_s >= o->first_restart_s &&
        site->now_s < site->end_s - CALM_S &&
        (site->now_s - o->first_restart_s) % o->restart_period_s == 0)
        restart(site);
    if (site->now_s == o->reload_s) {
        site_trace(site, "RELOAD");
        site->receiver[TO_BOSS].timeout_ms = SECOND;
        adopt_policy(site);
    }
    if (site->now_s == o->rename_s)
        rename_service(site, o->renamed);
    if (site->now_s == o->downtime_s)
        plan_downtime(site);
}

/* ---------------------------------------------------------------- all */

/* As the notifier of a new leader does. */
static bool has_settled(const struct site *site)
{
    int64_t led_ms = (site->now_s - site->restarted_s) * SECOND;
    return led_ms >= RESULTS_WAIT_MS || site->before.list != NULL ||
           (led_ms >= SETTLE_MS && !courses_await_results(&site->feed->machine));
}

static void note_faults(struct site *site)
{
    static const char *const names[] = {"power of node", "member", "service", "SSH of service",
                                        "disk of node"};
    for (const struct fault *f = site->faults; f < site->faults + site->fault_count; f++) {
        if (site->now_s != f->begin_s && site->now_s != f->end_s)
            continue;
        site->changed_s = site->now_s;
        site_trace(site, "%s: %s %d", site->now_s == f->begin_s ? "FAULT" : "REPAIR",
                   names[f->kind], f->target);
    }
}

void site_play(struct site *site)
{
    site->now_s = site->changed_s = 1;
    adopt_policy(site);
    gather_controllers(site);
    for (; site->now_s <= site->end_s && !site->is_broken; site->now_s++) {
        note_faults(site);
        operate(site);
        site_check_heard(site); /* The checks may find it usable before a move begins. */
        keep_sessions(site);
        for (uint32_t seat = 0; seat < site->seats; seat++)
            run_checks(site, seat);
        follow_orders(site);
        site_check_heard(site);
        if (site->now_s >= AFTER_S && has_settled(site))
            look(site);
    }
    site_check_end(site);
    notify_problems_close(&site->before);
    machine_close(&site->feed->machine);
    machine_init(&site->feed->machine);
}
