#include "orchestrator/core/recovery/move_compare.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/replication/patience.h"
#include "orchestrator/core/replication/promotion.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/restart_pace.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/state/stale.h"

void move_compare_prepare(struct core *core, int32_t service, const struct fact *request)
{
    struct replication *r = replication_of(core, service);
    if (r == NULL)
        return;
    const struct service *s = core_service(core, service);
    r->primary = replication_primary(core, r) + 1;
    r->is_planned = promotion_is_planned(core, s);
    r->is_pinned = request != NULL ? request->request.node[0] != '\0'
                                   : r->is_planned && promotion_is_pinned(core, (enum rule)s->rule);
    r->is_pinned |= r->is_planned && core->rules < RULES_DATA;
    r->is_chosen = false;
    r->ended_ms = 0;
    r->accepts_loss = request != NULL && request->request.accepts_loss;
}

void move_compare_reset(struct core *core, int32_t service)
{
    struct replication *r = replication_of(core, service);
    if (r != NULL)
        r->is_confirmed = r->is_answered = false;
}

/* A primary can go on taking writes although its node and its checks do not answer. */
static bool may_have_served_unseen(const struct core *core, const struct replication *r,
                                   const struct service *s)
{
    const struct node *node = core_node_of(core, s->from);
    return core->rules >= RULES_REAL_TIME &&
           (node_is_unreachable(node) || node->reach_since_ms > r->seen_ms);
}

/* Other services may keep the comparison waiting long after the old primary has ended. */
static int64_t find_end_ms(const struct replication *r, const struct service *s)
{
    return r->ended_ms != 0 && r->ended_ms < s->since_ms ? r->ended_ms : s->since_ms;
}

/* After a failure, the policy lets the old primary run on while Ephor waits for its site and its
 * fence, and thus accepts what it writes meanwhile. Returns how much of that came before its
 * clients lost it. */
static int64_t accepted_wait_ms(const struct core *core, const struct replication *r,
                                const struct service *s)
{
    const struct member *m = core_member(core, s->from);
    const struct node *node = core_node_of(core, s->from);
    bool is_far = s->target != NONE && site_is_other(core, s->target);
    int64_t allowed_ms = is_far ? service_settings(s)->site_wait_ms : 0;
    if (node->fence_timeout_ms > 0)
        allowed_ms += (int64_t)core->fence_after_ms + node->fence_timeout_ms;
    int64_t from_ms = m->since_ms > node->reach_since_ms ? m->since_ms : node->reach_since_ms;
    int64_t end_ms = find_end_ms(r, s);
    int64_t until_ms = r->cut_off_ms != 0 && r->cut_off_ms < end_ms ? r->cut_off_ms : end_ms;
    if (m->verdict == STATE_OK || m->verdict == STATE_WARNING || until_ms < from_ms)
        return 0;
    return until_ms - from_ms < allowed_ms ? until_ms - from_ms : allowed_ms;
}

/* For how long after its last reading may the old primary have taken writes? */
static struct age count_unread_time(const struct core *core, const struct replication *r,
                                    const struct service *s)
{
    const struct member *m = core_member(core, s->from);
    const struct node *node = core_node_of(core, s->from);
    bool is_unseen = may_have_served_unseen(core, r, s);
    int64_t end_ms = find_end_ms(r, s);
    if (!is_unseen && m->verdict == STATE_CRITICAL && m->since_ms < end_ms)
        end_ms = m->since_ms;
    if (!is_unseen && node_is_unreachable(node) && node->reach_since_ms < end_ms)
        end_ms = node->reach_since_ms;
    /* It has been a standby since its boot. What it wrote unseen before that may still be on its
     * disk, unless its position shows otherwise. */
    if (r->away_ms >= r->seen_ms && r->away_ms != 0 && r->away_ms < end_ms &&
        r->away_boot != node->boot &&
        (!is_unseen || replication_replica(core, r, s->from)->position.is_known))
        return replication_reading_age(core, r, r->away_ms);
    if (!is_unseen)
        return replication_reading_age(core, r, end_ms);
    struct age age = replication_served_age(core, r, end_ms);
    age.ms -= accepted_wait_ms(core, r, s);
    return age;
}

/* If the primary was last seen long before it failed, it may have written any amount since. */
static bool is_outdated(const struct core *core, const struct replication *r,
                        const struct service *s)
{
    return replication_is_too_long(core, r, count_unread_time(core, r, s));
}

void move_compare_note_end(struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    struct replication *r = replication_of(core, service);
    if (r == NULL || s->from == NONE)
        return;
    r->ended_ms = core->at_ms;
    r->is_outdated = is_outdated(core, r, s);
}

/* Can standbys still receive writes from the old primary? */
static bool is_source_there(const struct core *core, const struct service *s)
{
    return s->from != NONE && node_is_reached(core_node_of(core, s->from));
}

/* Is it worth waiting for better positions? What max_lag or an operator allows is not lost without
 * need. */
static bool can_improve(const struct core *core, const struct replication *r,
                        const struct promotion *best)
{
    const struct service *s = core_service(core, r->service);
    int64_t waited_ms = core->at_ms - s->since_ms;
    if (!is_source_there(core, s))
        return false;
    enum server_state old = (enum server_state)replication_replica(core, r, s->from)->server;
    bool has_final = promotion_has_final(core, r);
    /* A server that has stopped sends nothing more. */
    if (waited_ms >= (old == SERVER_STOPPED ? CATCH_UP_BRIEFLY_MS : r->catch_up_ms))
        return false;
    if (best->member == NONE)
        return s->target != s->from || !has_final;
    if (!has_final && r->synchronous == 0 && !r->accepts_loss && old != SERVER_BROKEN &&
        waited_ms < patience_of(core, r->service))
        return true;
    return best->loss > 0 && (r->is_planned || (has_final && waited_ms < CATCH_UP_BRIEFLY_MS &&
                                                old != SERVER_STOPPED));
}

/* No other member may be promoted: may the old primary go on? After a planned stop it has
 * everything, whatever its position command says. */
static int32_t way_back(const struct core *core, const struct replication *r)
{
    const struct service *s = core_service(core, r->service);
    struct promotion_terms terms = {.pinned = s->from, .except = NONE};
    struct promotion back;
    if (!is_source_there(core, s))
        return NONE;
    if (r->is_planned)
        return s->from;
    promotion_choose(core, r, &terms, &back);
    return back.member;
}

/* Why the known loss was allowed. */
static const char *excuse_of(const struct core *core, const struct replication *r, uint64_t loss)
{
    bool is_second_limit = core->rules >= RULES_DATA && r->max_lag > 0;
    if (loss == 0)
        return "";
    if (r->synchronous == 0 || r->primary == 0 || (is_second_limit && loss > r->max_lag))
        return r->accepts_loss ? ", which an operator accepted" : ", within max_lag";
    return core->rules < RULES_DATA ? ", none of them acknowledged"
                                    : ", none of them acknowledged by a synchronous commit";
}

/* Without synchronous replication, no position shows the last writes of a primary that is gone. */
static void write_unknown_loss(const struct core *core, const struct replication *r,
                               char text[LINE_SIZE])
{
    char age[32];
    text[0] = '\0';
    if (core->rules >= RULES_DATA && r->synchronous == 0 && r->primary != 0 &&
        !promotion_has_final(core, r))
        text_format(text, LINE_SIZE, "; what %s wrote after its last reading, %s ago, may be lost",
                    core_node_of(core, r->primary - 1)->name,
                    age_text(replication_reading_age(core, r, core->at_ms), age));
}

static void report_choice(const struct core *core, const struct replication *r,
                          const struct promotion *best, struct effects *effects)
{
    const struct service *s = core_service(core, r->service);
    const char *to = s->target == NONE ? "" : core_node_of(core, s->target)->name;
    char amount[POSITION_AMOUNT_SIZE] = "an unknown amount", unknown[LINE_SIZE];
    if (best->member == NONE) {
        journal_add(effects, SEVERITY_ERROR, EVENT_HOLD, service_name(s), "%s%s (rule %d, %s): %s",
                    to, s->target == NONE ? "no member is promoted" : " stays the primary",
                    RULE_NEWEST_DATA, rule_name(RULE_NEWEST_DATA), best->why);
        journal_identify(effects, RULE_NEWEST_DATA, "", to);
        return;
    }
    if (best->loss != POSITION_UNKNOWN)
        position_amount(replication_replica(core, r, s->target)->position.unit, best->loss, amount);
    write_unknown_loss(core, r, unknown);
    journal_add(effects, best->loss == 0 && unknown[0] == '\0' ? SEVERITY_INFO : SEVERITY_WARNING,
                EVENT_DECISION, service_name(s),
                "chose %s by its position (rule %d, %s): it lacks %s%s%s", to, RULE_NEWEST_DATA,
                rule_name(RULE_NEWEST_DATA), best->loss == 0 ? "no known write" : amount,
                excuse_of(core, r, best->loss), unknown);
    journal_identify(effects, RULE_NEWEST_DATA, "", to);
}

static void set_target(struct core *core, int32_t service, int32_t target)
{
    struct service *s = core_service(core, service);
    stale_shared(core, core_member(core, s->target)->node, service);
    s->target = target;
    if (target != NONE)
        stale_shared(core, core_member(core, target)->node, service);
}

/* A planned move keeps its expected target if that catches up soon, since the preview and the hook
 * have named it. A primary that was only read-only stays if it lacks nothing. */
static void choose_member(const struct core *core, const struct replication *r,
                          struct promotion *best)
{
    const struct service *s = core_service(core, r->service);
    bool stays = core->rules >= RULES_DATA && s->target == s->from &&
                 (core_member(core, s->from)->verdict != STATE_CRITICAL ||
                  replication_rests(core, s->from) || ledger_was_moved_by(s, RULE_ROLE_LEASE));
    struct promotion_terms terms = {.pinned = s->target,
                                    .except = stays ? NONE : s->from,
                                    .may_return = core->rules >= RULES_PLANNER &&
                                                  cause_has(ledger_goal(s).rule, MOVE_JOINS_GROUP),
                                    .is_planned = r->is_planned,
                                    .accepts_loss = r->accepts_loss};
    if (r->is_pinned || r->is_planned || stays) {
        bool waits = r->is_planned && is_source_there(core, s) &&
                     core->at_ms - s->since_ms < CATCH_UP_TARGET_MS;
        promotion_choose(core, r, &terms, best);
        if (r->is_pinned || waits || (best->member != NONE && best->loss == 0))
            return;
    }
    terms.pinned = NONE;
    terms.except = s->from;
    terms.keeps_site =
        !site_is_other(core, s->target) && !site_may_be_left(core, s, ledger_goal(s).rule);
    promotion_choose(core, r, &terms, best);
}

/* A lease or a check can fail over a short gap of the network. If the old primary is back and fit,
 * or the goal was to begin there again, none of its writes need be lost. */
static void avoid_loss(const struct core *core, const struct replication *r, struct promotion *best)
{
    const struct service *s = core_service(core, r->service);
    struct promotion back;
    if (best->member == NONE || best->loss == 0 || r->accepts_loss || !is_source_there(core, s))
        return;
    /* What a synchronous standby lacks was never acknowledged, and is not worth a start. */
    if (r->synchronous > 0 && !r->is_planned && replication_rests(core, s->from))
        return;
    bool is_fit = core_is_fit(core, s->from, NULL);
    bool may_go_on =
        s->fencing == FENCING_LEASE && (is_fit || ledger_was_moved_by(s, RULE_ROLE_LEASE));
    if (core->rules >= RULES_PLANNER)
        may_go_on |= s->target == s->from || (is_fit && fit_is_ready(core, s->from));
    if (!may_go_on)
        return;
    promotion_choose(core, r, &(struct promotion_terms){.pinned = s->from, .except = NONE}, &back);
    if (back.member != NONE && back.loss == 0)
        *best = back;
}

bool move_compare_end(struct core *core, int32_t service, struct effects *effects)
{
    const struct service *s = core_service(core, service);
    struct replication *r = replication_of(core, service);
    struct promotion best;
    if (r == NULL) /* a new policy has removed it */
        return true;
    if (!r->is_answered && core->at_ms < s->deadline_ms)
        return false;
    if (!r->is_answered)
        replication_forget_positions(core, r);
    r->is_answered = false;
    if (s->from != NONE)
        r->is_outdated = is_outdated(core, r, s);
    choose_member(core, r, &best);
    if (can_improve(core, r, &best))
        return false;
    avoid_loss(core, r, &best);
    /* A target that has become unfit had no chance to catch up. */
    bool was_tried = core->rules < RULES_PLANNER || core_is_fit(core, s->target, NULL);
    if (best.member == NONE && r->is_planned)
        r->retry_ms = core->at_ms + (was_tried ? PLANNED_AGAIN_MS : OUTAGE_PAUSE_MS);
    if (best.member == NONE && core->rules >= RULES_DATA)
        r->accepts_loss = false; /* It was accepted for the target, not for the way back. */
    set_target(core, service, best.member != NONE ? best.member : way_back(core, r));
    r->is_confirmed = true;
    report_choice(core, r, &best, effects);
    return true;
}
