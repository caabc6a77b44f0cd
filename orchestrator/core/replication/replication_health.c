/* What the positions and replication.verify show to be wrong with a member or a whole service. */
#include "orchestrator/core/replication/replication.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/replication/scores.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/rules/shutdown.h"

static const struct position *position_of(const struct core *core, const struct replication *r,
                                          int32_t member)
{
    return &replication_replica(core, r, member)->position;
}

/* ---------------------------------------------------------------- a primary without writes */

uint32_t replication_count_required(const struct replication *r, const struct position *primary)
{
    return primary->has_synchronous ? primary->synchronous : r->synchronous;
}

/* After a failure or a shutdown the standbys may be too few without the old primary, as with two
 * members. The outage then goes on until that one has rejoined. Without a command for it, nothing
 * would ever mark the rejoin as done. */
static bool needs_old_primary(const struct core *core, const struct replication *r)
{
    const struct service *s = core_service(core, r->service);
    const struct position *own = position_of(core, r, s->active);
    if (core->rules < RULES_DATA || r->rejoin_timeout_ms == 0 || own->role == POSITION_STANDBY ||
        (uint32_t)s->member_count >= replication_count_required(r, own) + 2)
        return false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        bool is_leaving = core->rules >= RULES_ALONE && shutdown_has_begun(core_node_of(core, i));
        if ((!r->is_planned || is_leaving) &&
            (replication_replica(core, r, i)->rejoin_ms != 0 ||
             ledger_running(core_member(core, i)) == COMMAND_REJOIN))
            return true;
    }
    return false;
}

/* If the primary does not report it, every standby counts that is not evidently down. What it
 * reported before its promotion says nothing about that. */
static uint32_t count_confirming(const struct core *core, const struct replication *r)
{
    const struct service *s = core_service(core, r->service);
    const struct position *primary = position_of(core, r, s->active);
    uint32_t count = 0;
    if (!r->has_led && needs_old_primary(core, r))
        return s->member_count > 2 ? (uint32_t)s->member_count - 2 : 0;
    if (primary->has_confirming)
        return primary->confirming;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        count += i != s->active && (position_of(core, r, i)->is_known ||
                                    core_member(core, i)->verdict != STATE_CRITICAL);
    return count;
}

static bool is_first_rejoin_open(const struct core *core, const struct replication *r)
{
    const struct service *s = core_service(core, r->service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (ledger_running(core_member(core, i)) == COMMAND_REJOIN &&
            replication_replica(core, r, i)->rejoin_tries == 0)
            return core->at_ms < r->promoted_ms + REJOIN_EXPECTED_MS;
    return false;
}

static int64_t critical_ms(const struct core *core, const struct replication *r)
{
    bool is_hurried = core->rules >= RULES_PATIENCE && r->interval_ms > POSITION_HURRY_MS;
    return r->no_writes_ms + (is_hurried ? POSITION_HURRY_MS : r->interval_ms) + NO_WRITES_SLACK_MS;
}

/* A service that is only observed may be active elsewhere than Ephor assumes, and so a standby is
 * no evidence there. */
static bool shows_no_writes(const struct core *core, const struct replication *r)
{
    const struct service *s = core_service(core, r->service);
    /* A goal may wait for other services for any time, and changes nothing until then. */
    bool is_untouched =
        !ledger_is_moving(s) || (core->rules >= RULES_PLANNER && ledger_progress(s) == GOAL_SET);
    if (s->active == NONE ||
        (!is_untouched && (ledger_progress(s) < GOAL_STARTED || !needs_old_primary(core, r))))
        return false;
    const struct position *own = position_of(core, r, s->active);
    if (own->role == POSITION_STANDBY)
        return !s->is_observed;
    /* A reading that fails, as on a primary with many waiting commits, is no recovery. */
    bool is_judged = own->is_known || (core->rules >= RULES_ALONE && r->no_writes_ms != 0);
    return own->refuses_writes ||
           (is_judged && count_confirming(core, r) < replication_count_required(r, own));
}

static void note_absence(const struct core *core, struct replication *r)
{
    int32_t active = core_service(core, r->service)->active;
    if (active == NONE || !replication_replica(core, r, active)->boots_as_standby ||
        !node_is_unreachable(core_node_of(core, active)) || r->away_ms >= r->seen_ms)
        return;
    r->away_ms = core->at_ms;
    r->away_boot = core_node_of(core, active)->boot;
}

static void end_cut_off(const struct core *core, struct replication *r)
{
    r->serving = instant_of_age(core, replication_served_age(core, r, core->at_ms));
    r->cut_off_ms = 0;
}

static bool is_dead(const struct core *core, const struct replication *r, int32_t primary)
{
    const struct node *node = core_node_of(core, primary);
    return node_is_off(node) ||
           (node_is_reached(node) && core_member(core, primary)->verdict == STATE_CRITICAL &&
            !position_of(core, r, primary)->is_known);
}

/* The controllers of a pair extend leases without a leader, which leaves no trace in the log. */
static bool has_keepers(const struct core *core)
{
    uint32_t voters = core->parting.partner != 0;
    for (uint32_t i = 0; i < CONTROLLERS_MAX; i++)
        voters += core->controllers[i].votes && core->parting.partner != i + 1;
    return core->rules >= RULES_PLANNER && voters == 2;
}

/* Clients lose the primary with its process, its last address, or the armed lease of its role.
 * Promises and the long leases of a stop can keep those for long after its node was lost. */
static void note_cut_off(const struct core *core, struct replication *r)
{
    const struct service *s = core_service(core, r->service);
    int32_t primary = replication_primary(core, r);
    int64_t gap_ms = core->gaps.count > 0 ? core->gaps.list[core->gaps.count - 1].at_ms : 0;
    bool has_address = false, has_any = false, has_role = false, is_stopped = false;
    if (core->rules < RULES_REAL_TIME || primary == NONE)
        return;
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        const struct vip *vip = core_vip(core, i);
        bool is_its = vip->holder == core_member(core, primary)->node;
        bool is_held = is_its && core->at_ms < vip_expiry_ms(core, vip);
        if (is_its && r->cut_off_ms != 0 && r->cut_off_ms <= gap_ms && has_keepers(core) &&
            !is_dead(core, r, primary))
            r->cut_off_ms = gap_ms + 1;
        if (vip->role_grace_ms == 0) {
            has_any |= vip->phase != VIP_UNUSED;
            has_address |= is_held;
        } else {
            has_role = is_held;
            is_stopped = is_its && !is_held && vip->role.arming >= ARMING_DONE;
        }
    }
    if (is_stopped || (has_any && !has_address) || is_dead(core, r, primary))
        r->cut_off_ms = r->cut_off_ms == 0 ? core->at_ms : r->cut_off_ms;
    else if (r->cut_off_ms != 0 &&
             (s->fencing != FENCING_LEASE || has_role || r->cut_off_ms < r->seen_ms))
        end_cut_off(core, r);
}

static int64_t watch_writes(const struct core *core, struct replication *r)
{
    int32_t service = r->service;
    bool has_no_writes = shows_no_writes(core, r);
    if (!has_no_writes ||
        (is_first_rejoin_open(core, r) && !replication_takes_no_writes(core, service))) {
        r->no_writes_ms = 0;
        return has_no_writes ? r->promoted_ms + REJOIN_EXPECTED_MS : NEVER_MS;
    }
    if (r->no_writes_ms == 0)
        r->no_writes_ms = core->at_ms;
    return critical_ms(core, r) > core->at_ms ? critical_ms(core, r) : NEVER_MS;
}

/* Returns when its trouble becomes a problem. A rejoin has had its chance by then. */
static int64_t trouble_shown_ms(const struct core *core, const struct replication *r,
                                int32_t member)
{
    int64_t since_ms = replication_replica(core, r, member)->troubled_ms;
    return since_ms == 0 ? NEVER_MS : since_ms + r->patience_ms + REJOIN_AGAIN_MS;
}

int64_t replication_watch(struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    struct replication *r = replication_of(core, service);
    if (r == NULL || core->rules < RULES_DATA)
        return NEVER_MS;
    note_absence(core, r);
    note_cut_off(core, r);
    int64_t next_ms = watch_writes(core, r);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        int64_t due_ms = trouble_shown_ms(core, r, i);
        next_ms = due_ms > core->at_ms && due_ms < next_ms ? due_ms : next_ms;
    }
    return next_ms;
}

/* The delay is for a standby that reconnects or reboots, which one on a lost node does not. */
static bool has_lost_standbys(const struct core *core, const struct replication *r)
{
    const struct service *s = core_service(core, r->service);
    const struct position *own = position_of(core, r, s->active);
    uint32_t left = 0;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        left += i != s->active && (!node_is_unreachable(core_node_of(core, i)) ||
                                   shutdown_has_begun(core_node_of(core, i)));
    return core->rules >= RULES_ALONE && own->role == POSITION_PRIMARY && own->has_confirming &&
           left < replication_count_required(r, own);
}

bool replication_takes_no_writes(const struct core *core, int32_t service)
{
    const struct replication *r = replication_of(core, service);
    const struct service *s = core_service(core, service);
    /* A demotion that keeps failing leaves the primary as it was for any time. */
    if (r != NULL && core->rules >= RULES_PLANNER && ledger_progress(s) == GOAL_LEAVING &&
        s->active != NONE)
        return has_lost_standbys(core, r);
    return r != NULL && shows_no_writes(core, r) &&
           ((r->no_writes_ms != 0 && core->at_ms >= critical_ms(core, r)) ||
            needs_old_primary(core, r) || has_lost_standbys(core, r));
}

bool replication_is_read_only(const struct core *core, int32_t service)
{
    return replication_takes_no_writes(core, service) &&
           position_of(core, replication_of(core, service), core_service(core, service)->active)
                   ->role == POSITION_STANDBY;
}

bool replication_is_urgent(const struct core *core, int32_t service)
{
    const struct replication *r = replication_of(core, service);
    return r != NULL && (r->lost.is_known || replication_takes_no_writes(core, service));
}

/* ---------------------------------------------------------------- in words */

bool replication_is_behind(const struct core *core, int32_t member, char reason[TEXT_SIZE])
{
    const struct replication *r = replication_of(core, core_member(core, member)->service);
    char amount[POSITION_AMOUNT_SIZE];
    if (r == NULL || !r->is_reported)
        return false;
    const struct replica *replica = replication_replica(core, r, member);
    uint64_t lag = replication_lag(core, member);
    if (!replica->position.is_known)
        text_format_words(reason, TEXT_SIZE, _("its position is unknown: %s"), replica->problem);
    else if (!r->seen.is_known || member == replication_primary(core, r))
        return false;
    else if (lag == POSITION_UNKNOWN)
        text_copy(reason, TEXT_SIZE, _("its data has no common history with the primary's"));
    else if (replication_drop_errant(core, r, member, NULL))
        text_copy(reason, TEXT_SIZE,
                  _("it has diverged: it has writes that the primary never had"));
    else if (position_has_diverged(&replica->position, &r->seen))
        text_format(reason, TEXT_SIZE, _("its data has diverged from the primary's, and lacks %s"),
                    position_amount(r->seen.unit, lag, amount));
    else if (lag > r->max_lag)
        text_format(reason, TEXT_SIZE, _("it is %s behind the primary (max_lag is %llu)"),
                    position_amount(r->seen.unit, lag, amount), (unsigned long long)r->max_lag);
    else
        return false;
    return true;
}

static const char *write_loss(const struct core *core, const struct replication *r,
                              char text[LINE_SIZE])
{
    const struct service *s = core_service(core, r->service);
    char where[TEXT_SIZE] = "";
    for (int32_t i = s->member_first + s->member_count; i-- > s->member_first;)
        if (position_missing(position_of(core, r, i), &r->lost) == 0 &&
            position_missing(&r->seen, &r->lost) > 0)
            text_format(where, sizeof(where), _(", which %s still has"),
                        core_node_of(core, i)->name);
    text_format(text, LINE_SIZE,
                _("the position of the primary went back: it has lost data%s; no member rejoins "
                  "until you run: ephorctl resume %s --accept-loss"),
                where, service_name(s));
    return text;
}

static bool write_no_writes(const struct core *core, const struct replication *r,
                            char text[LINE_SIZE])
{
    int32_t active = core_service(core, r->service)->active;
    const struct position *own = position_of(core, r, active);
    if (own->role == POSITION_STANDBY)
        text_format(text, LINE_SIZE, _("%s is active but reports that it is a standby"),
                    core_node_of(core, active)->name);
    else if (!replication_takes_no_writes(core, r->service))
        return false;
    else if (own->refuses_writes && replication_replica(core, r, active)->server != SERVER_UNTOLD)
        text_format(text, LINE_SIZE, _("the primary takes no writes: %s"),
                    replication_replica(core, r, active)->problem);
    else if (own->refuses_writes)
        text_copy(text, LINE_SIZE, _("the primary refuses writes"));
    else
        text_format(text, LINE_SIZE,
                    _("the primary cannot commit: %u of %u required standbys can confirm a write"),
                    count_confirming(core, r), replication_count_required(r, own));
    return true;
}

static bool write_second_primary(const struct core *core, const struct replication *r,
                                 char text[LINE_SIZE])
{
    const struct service *s = core_service(core, r->service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        if (i == s->active || position_of(core, r, i)->role != POSITION_PRIMARY)
            continue;
        const char *name = core_node_of(core, i)->name;
        if (position_missing(position_of(core, r, s->active), position_of(core, r, i)) == 0)
            text_format(text, LINE_SIZE,
                        _("%s also reports that it is a primary: make it a standby"), name);
        else
            text_format(text, LINE_SIZE,
                        _("%s also reports that it is a primary, and may have the only copy of "
                          "some writes: back it up before you change either"),
                        name);
        return true;
    }
    return false;
}

static bool write_primary_flaw(const struct core *core, const struct replication *r,
                               char text[LINE_SIZE])
{
    const struct replica *own =
        replication_replica(core, r, core_service(core, r->service)->active);
    /* What it reported as a standby does not show its setting as a primary. */
    bool has_setting = r->has_led || core->rules < RULES_DATA;
    if (!own->position.is_known)
        text_format(text, LINE_SIZE, _("the position of the primary is unknown: %s"), own->problem);
    else if (has_setting && replication_count_required(r, &own->position) < r->synchronous)
        text_format(text, LINE_SIZE,
                    _("the primary waits for %u standbys that are certainly members, but "
                      "replication.synchronous is %u"),
                    own->position.synchronous, r->synchronous);
    else if (own->setup[0] != '\0')
        text_format(text, LINE_SIZE, _("the primary fails replication.verify: %s"), own->setup);
    else
        return false;
    return true;
}

/* Once the primary has written past the fork, a member's own writes are no mere surplus. Those of a
 * former primary are expected, and left to its rejoin. */
static bool has_forked(const struct core *core, const struct replication *r, int32_t member)
{
    const struct replica *replica = replication_replica(core, r, member);
    return core->rules >= RULES_ISOLATION && replica->errant.count > 0 && replica->rejoin_ms == 0 &&
           replica->rejoined_ms < r->seen_ms && position_has_diverged(&replica->position, &r->seen);
}

/* A rejoin that is in progress may discard those writes. */
static bool write_errant(const struct core *core, const struct replication *r, char text[LINE_SIZE])
{
    const struct service *s = core_service(core, r->service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        if (ledger_running(core_member(core, i)) == COMMAND_REJOIN ||
            (!replication_drop_errant(core, r, i, NULL) && !has_forked(core, r, i)))
            continue;
        text_format(text, LINE_SIZE,
                    _("%s has diverged: it has writes that the primary never had; back them up, "
                      "then rebuild it"),
                    core_node_of(core, i)->name);
        return true;
    }
    return false;
}

/* Its lag would show that only beyond max_lag. One failure is normal while a server starts, and a
 * member that is down has a problem of its own. */
static bool write_failed_rejoin(const struct core *core, const struct replication *r,
                                char text[LINE_SIZE])
{
    const struct service *s = core_service(core, r->service);
    if (core->rules < RULES_ISOLATION || r->rejoin_timeout_ms == 0 || s->is_observed)
        return false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct node *node = core_node_of(core, i);
        if (replication_replica(core, r, i)->rejoin_tries < 2 ||
            core_member(core, i)->verdict > STATE_WARNING || node->in_maintenance)
            continue;
        text_format(text, LINE_SIZE,
                    _("%s cannot rejoin, so it may not receive the primary's writes: see 'ephorctl "
                      "journal'"),
                    node->name);
        return true;
    }
    return false;
}

/* A member that is down has a problem of its own. */
static bool write_trouble(const struct core *core, const struct replication *r,
                          char text[LINE_SIZE])
{
    const struct service *s = core_service(core, r->service);
    if (core_member(core, s->active)->verdict == STATE_CRITICAL)
        return false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct replica *replica = replication_replica(core, r, i);
        const struct node *node = core_node_of(core, i);
        if (core_member(core, i)->verdict > STATE_WARNING || node->in_maintenance ||
            (replica->server != SERVER_WARNING && core->at_ms < trouble_shown_ms(core, r, i)))
            continue;
        text_format(text, LINE_SIZE, "%s: %s", node->name,
                    replica->server != SERVER_UNTOLD ? replica->problem
                                                     : _("it has stopped replicating"));
        return true;
    }
    return false;
}

static bool write_spared(const struct core *core, int32_t service, char text[LINE_SIZE])
{
    int32_t member = data_hold_find_spared(core, service);
    if (member == NONE)
        return false;
    text_format(text, LINE_SIZE,
                _("%s may have the only copy of writes from while the controllers were apart; to "
                  "let it rejoin now, back it up and run: ephorctl resume %s --accept-loss"),
                core_node_of(core, member)->name, service_name(core_service(core, service)));
    return true;
}

/* The loss comes first, because it may be the reason why no standby can confirm a write. */
const char *replication_problem(const struct core *core, int32_t service, char text[LINE_SIZE])
{
    const struct service *s = core_service(core, service);
    const struct replication *r = replication_of(core, service);
    if (r == NULL || !r->is_reported || ledger_is_moving(s) || s->active == NONE)
        return scores_problem(core, s, text);
    if (core_service_more(core, s)->is_contested)
        return data_hold_describe_copies(core, service, text);
    if (r->lost.is_known)
        return write_loss(core, r, text);
    bool has_problem = write_spared(core, service, text) || write_no_writes(core, r, text) ||
                       write_second_primary(core, r, text) || write_primary_flaw(core, r, text) ||
                       write_errant(core, r, text) || write_failed_rejoin(core, r, text) ||
                       write_trouble(core, r, text);
    return has_problem ? text : NULL;
}

void replication_explain(const struct core *core, int32_t service, struct rule_trace *trace)
{
    const struct service *s = core_service(core, service);
    const struct replication *r = replication_of(core, service);
    char text[LINE_SIZE], amount[POSITION_AMOUNT_SIZE], age[32];
    if (r == NULL)
        return;
    if (r->lost.is_known)
        rule_pass(trace, RULE_NEWEST_DATA, "%s", write_loss(core, r, text));
    else if (replication_problem(core, service, text) != NULL)
        rule_pass(trace, RULE_NEWEST_DATA, "%s", text);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (replication_replica(core, r, i)->setup[0] != '\0')
            rule_pass(trace, RULE_NEWEST_DATA, "%s fails replication.verify: %s",
                      core_node_of(core, i)->name, replication_replica(core, r, i)->setup);
    if (!r->seen.is_known)
        return;
    int64_t read_ms = core->at_ms + (trace->age_ms > 0 ? trace->age_ms : 0);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        if (i == replication_primary(core, r))
            rule_pass(trace, RULE_NEWEST_DATA, "%s: the primary's position was recorded %s ago",
                      core_node_of(core, i)->name,
                      age_text(replication_reading_age(core, r, read_ms), age));
        else if (replication_is_behind(core, i, text))
            rule_pass(trace, RULE_NEWEST_DATA, "%s: %s", core_node_of(core, i)->name, text);
        else if (replication_lag(core, i) != POSITION_UNKNOWN)
            rule_pass(trace, RULE_NEWEST_DATA, "%s: it is %s behind the primary",
                      core_node_of(core, i)->name,
                      position_amount(r->seen.unit, replication_lag(core, i), amount));
    }
}
