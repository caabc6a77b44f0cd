#include "orchestrator/quorum/pair/repairs.h"

#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/quorum/pair/repair_rule.h"
#include "orchestrator/quorum/quorum.h"

#include <string.h>

enum {
    ELECTION_MS = 1000, /* A restart waits so long for a leader, which has more evidence. */
    BEGIN_MS = 3000,    /* A restart that has not begun by then is too late. */
    HANG_MS = 5000,     /* A person may have taken a machine that hung for so long to be off. */
};

/* These numbers are above those of the core, and below those of pair_fence.c. */
#define ORDER_FIRST (UINT64_C(1) << 61)

static struct keeper describe_keeper(const struct quorum *q)
{
    const struct core *newest = quorum_newest(q)->core;
    return (struct keeper){.newest = newest,
                           .committed = q->machine.core,
                           .seat = q->seat,
                           .is_current = q->repairs.is_current,
                           .at_ms = newest->at_ms + now_mono_ms() - q->repairs.index_ms};
}

static bool may_extend(const struct quorum *q)
{
    return pair_extend_until_ms(q, q->fresh_ms) > now_mono_ms();
}

/* Returns the term in which this controller may repair, or 0. */
static uint64_t find_term(const struct quorum *q)
{
    if (!q->pair.is_leaderless || q->machine.core == NULL || q->freeze.text[0] != '\0' ||
        q->stop.has_begun || q->repairs.log.retry_ms != 0 || !may_extend(q))
        return 0;
    /* A machine that was switched off for a pulled cable would hear no answer to its probes. */
    if (engine_members(q->engine)->fences && !q->repairs.is_current && !q->connectivity.is_online)
        return 0;
    const struct keeper keeper = describe_keeper(q);
    return repair_is_paused(&keeper) ? 0 : q->pair.term;
}

static bool has_stalled(const struct quorum *q)
{
    bool has_gateway = engine_members(q->engine)->gateway[0] != '\0';
    return now_mono_ms() - q->repairs.beat_ms >
           (has_gateway ? gateway_gap_max_ms(q->fresh_ms) : HANG_MS);
}

/* A message may arrive before the beat that notices a change. */
static bool is_active(const struct quorum *q)
{
    const struct repairs *r = &q->repairs;
    return r->term != 0 && r->term == find_term(q) && r->index == quorum_newest(q)->index &&
           !has_stalled(q);
}

static bool is_listed(char *const *names, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++)
        if (strcmp(names[i], name) == 0)
            return true;
    return false;
}

static bool obeys(const struct repairs *r, const char *node)
{
    return r->heard != NULL &&
           is_listed(r->heard->obedient_nodes, r->heard->n_obedient_nodes, node);
}

/* ---------------------------------------------------------------- addresses */

/* As in rule 15, a person who removes an address on purpose is not fought in a loop. */
static void restore(struct quorum *q, const char *name)
{
    const struct keeper keeper = describe_keeper(q);
    int32_t vip = core_find_vip(keeper.newest, name);
    if (vip == NONE || !repair_may_restore(&keeper, vip))
        return;
    const char *node = core_node(keeper.newest, core_vip(keeper.newest, vip)->holder)->name;
    const struct repair *last = repair_log_find(&q->repairs.log, name, "", node);
    if (last != NULL &&
        (last->is_open || budget_used(&last->times, now_mono_ms(), REGRANT_MS) >= REGRANTS_MAX))
        return;
    if (repair_log_add(&q->repairs.log, name, "", node) != NULL)
        log_warning("repair", "%s is missing on %s: restoring it without a leader", name, node);
}

/* One time stays, from which the pause until the next try counts. */
static void refund(struct budget *times)
{
    if (times->count > 1)
        memmove(times->at_ms, times->at_ms + 1, --times->count * sizeof(times->at_ms[0]));
}

/* Two keepers that outbid each other would use up their budgets before a probe has ended. */
static void refund_restore(struct repair *repair)
{
    if (repair->is_open && repair->vip[0] != '\0')
        refund(&repair->times);
}

void repairs_on_lead_heard(struct quorum *q, const Ephor__LeadHeard *heard)
{
    struct repairs *r = &q->repairs;
    bool has_ended = false;
    if (!is_active(q))
        return;
    ephor__lead_heard__free_unpacked(r->heard, NULL);
    r->heard = message_copy(heard);
    for (size_t i = 0; i < r->log.count; i++) {
        struct repair *repair = &r->log.list[i];
        if (!repair->is_open || repair->vip[0] == '\0')
            continue;
        bool is_missing = is_listed(heard->missing_vips, heard->n_missing_vips, repair->vip);
        if (!is_missing && !obeys(r, repair->node))
            refund_restore(repair);
        repair->is_open = is_missing;
        has_ended |= !repair->is_open;
    }
    for (size_t i = 0; i < heard->n_missing_vips; i++)
        restore(q, heard->missing_vips[i]);
    repair_log_save(&r->log);
    if (has_ended)
        q->repairs.send_orders(q, true);
}

bool repairs_restore(const struct quorum *q, int32_t i)
{
    const struct core *core = quorum_newest(q)->core;
    const struct vip *vip = core_vip(core, i);
    const struct repair_log *log = &q->repairs.log;
    const char *node = core_node(core, vip->holder)->name;
    return repair_log_allows(log, repair_log_find(log, vip->name, "", node)) && is_active(q);
}

/* ---------------------------------------------------------------- services */

static bool may_begin_restart(const struct quorum *q)
{
    return q->repairs.restart.order == 0 && q->clock_health.is_responsive &&
           now_mono_ms() - q->repairs.since_ms >= ELECTION_MS;
}

static void restart(struct quorum *q, const struct keeper *keeper, int32_t check, int64_t age_ms)
{
    struct repairs *r = &q->repairs;
    const struct core *core = keeper->newest;
    const struct member *m = core_member(core, core_check(core, check)->target);
    const struct service *s = core_service(core, m->service);
    const char *node = core_node(core, m->node)->name;
    struct repair *repair = repair_log_find(&r->log, "", service_name(s), node);
    struct own_restarts own = {.tries = 0};
    int64_t now_ms = now_mono_ms();
    if (repair != NULL) {
        if (now_ms - repair->failing_ms >= FAILED_CHECK_MS) {
            repair->tries = 0;
            repair->has_failed = false;
        }
        repair->failing_ms = now_ms;
        own = (struct own_restarts){repair->times, repair->tries, repair->has_failed};
    }
    for (uint32_t i = 0; i < own.times.count; i++)
        own.times.at_ms[i] += keeper->at_ms - now_ms;
    if (!may_begin_restart(q) || !obeys(r, node) ||
        !repair_may_restart(keeper, check, age_ms, &own))
        return;
    repair = repair_log_add(&r->log, "", service_name(s), node);
    if (repair == NULL)
        return;
    repair->tries++;
    repair->failing_ms = now_ms;
    text_format(repair->text, sizeof(repair->text), "check %s failed",
                core_check_name(core, core_check(core, check)));
    log_warning("repair", "%s on %s: restarting it without a leader, because %s", repair->service,
                node, repair->text);
    r->restart = (struct repair_restart){
        .order = ORDER_FIRST + (uint64_t)now_ms,
        .begin_until_ms = now_ms + BEGIN_MS,
        .end_ms = now_ms + BEGIN_MS + service_settings(s)->restart_timeout_ms + ORDER_SLACK_MS,
        .actor = q->actor.generation};
    text_copy(r->restart.service, NAME_SIZE, repair->service);
    text_copy(r->restart.node, NAME_SIZE, node);
    repair_log_save(&r->log);
}

void repairs_on_failed_checks(struct quorum *q, const Ephor__FailedChecks *failed)
{
    if (failed->policy_index != quorum_newest(q)->policy_index ||
        failed->n_ages_ms != failed->n_checks)
        return;
    for (size_t i = 0; i < failed->n_checks; i++)
        if (failed->checks[i] >= quorum_newest(q)->core->shape.checks || failed->ages_ms[i] < 0)
            return;
    if (failed->n_checks > 0) {
        ephor__failed_checks__free_unpacked(q->repairs.failed, NULL);
        q->repairs.failed = message_copy(failed);
        q->repairs.failed_ms = now_mono_ms();
    }
    for (size_t i = 0; i < failed->n_checks && is_active(q); i++) {
        const struct keeper keeper = describe_keeper(q);
        int32_t check = (int32_t)failed->checks[i];
        if (core_check(keeper.newest, check)->scope == SCOPE_MEMBER)
            restart(q, &keeper, check, failed->ages_ms[i]);
    }
}

static struct repair *find_restart(const struct repairs *r)
{
    return r->restart.order == 0
               ? NULL
               : repair_log_find(&r->log, "", r->restart.service, r->restart.node);
}

int32_t repairs_find_restart(const struct quorum *q)
{
    const struct repairs *r = &q->repairs;
    const struct core *core = quorum_newest(q)->core;
    if (!repair_log_allows(&r->log, find_restart(r)) || !is_active(q) ||
        r->restart.actor != q->actor.generation)
        return NONE;
    return dependency_member_on(core, core_find_service(core, r->restart.service),
                                core_find_node(core, r->restart.node));
}

/* restart_grace counts from the end of the command. */
static void end_restart(struct quorum *q, enum order_result result, const char *text)
{
    struct repair *repair = find_restart(&q->repairs);
    q->repairs.restart.order = 0;
    if (repair == NULL)
        return;
    size_t used = strlen(repair->text);
    text_format_words(repair->text + used, sizeof(repair->text) - used, "; outcome: %s%s%s",
                      result_name(result), text[0] == '\0' ? "" : ", ", text);
    log_info("repair", "%s on %s: %s", repair->service, repair->node, repair->text);
    repair->is_open = false;
    repair->has_failed = result == RESULT_FAILED;
    if (result == RESULT_UNREACHABLE) /* The node never got the order. */
        refund(&repair->times);
    repair->times.at_ms[0] = now_mono_ms();
    q->repairs.log.version++;
}

bool repairs_on_outcome(struct quorum *q, const Ephor__Outcome *outcome)
{
    char text[TEXT_SIZE];
    if (outcome->order / ORDER_FIRST != 1)
        return false;
    text_sanitize(text, sizeof(text), outcome->text, strlen(outcome->text));
    if (outcome->order == q->repairs.restart.order &&
        (uint32_t)outcome->result <= EPHOR__RESULT__RESULT_DECLINED)
        end_restart(q, (enum order_result)outcome->result, text);
    return true;
}

/* ---------------------------------------------------------------- the beat */

static void note_contact(struct quorum *q)
{
    struct repairs *r = &q->repairs;
    struct engine_status status;
    engine_status(q->engine, &status);
    if (!q->pair.fence.has_met || has_stalled(q) ||
        (q->pair.is_leaderless && takeover_may_be_stale(q)))
        r->is_current = false;
    else if (status.proven_ms != 0 && pair_gateway_has_contact(q, &status))
        r->is_current = true;
}

/* Whatever was decided has to be decided again. A restart may still run, so the next one waits. */
static void begin_term(struct quorum *q, uint64_t term)
{
    struct repairs *r = &q->repairs;
    bool was_open = false;
    for (size_t i = 0; i < r->log.count; i++) {
        refund_restore(&r->log.list[i]);
        was_open |= r->log.list[i].is_open;
        r->log.list[i].is_open = false;
    }
    ephor__lead_heard__free_unpacked(r->heard, NULL);
    r->heard = NULL;
    r->term = term;
    r->since_ms = now_mono_ms();
    if (was_open && q->pair.is_leaderless)
        q->repairs.send_orders(q, true);
}

void repairs_work(struct quorum *q)
{
    struct repairs *r = &q->repairs;
    Ephor__Tick now = EPHOR__TICK__INIT;
    note_contact(q);
    if (!is_active(q))
        begin_term(q, find_term(q));
    r->beat_ms = now_mono_ms();
    if (r->index != quorum_newest(q)->index) {
        r->index = quorum_newest(q)->index;
        r->index_ms = r->beat_ms;
    }
    if (r->restart.order != 0 && (r->beat_ms >= r->restart.end_ms || !q->pair.is_leaderless))
        end_restart(q, RESULT_UNKNOWN, "");
    for (uint32_t i = 0; i < QUORUM_CHECKERS_MAX && is_active(q); i++)
        link_send(q->checkers[i].link, MESSAGE_OF(LIST_FAILED_CHECKS, list_failed_checks, &now),
                  -1);
    repair_log_propose(q);
    repair_log_save(&r->log);
}

void repairs_close(struct repairs *r)
{
    repair_log_close(&r->log);
    ephor__failed_checks__free_unpacked(r->failed, NULL);
    r->failed = NULL;
    ephor__lead_heard__free_unpacked(r->heard, NULL);
    r->heard = NULL;
}
