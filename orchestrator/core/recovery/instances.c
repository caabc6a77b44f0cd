#include "orchestrator/core/recovery/instances.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/activity.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/unconfirmed_stop.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/pause.h"

/* Another cluster manager may start it again each time, and Ephor does not fight that. */
enum { STOPS_MAX = 3, STOPS_WINDOW_MS = 3600000 };

enum { RANK_FOLLOWER = 1, RANK_ADDRESS = 2, RANK_HEAD = 4, RANK_FOUND = 8 };

#define FOR_EACH_MEMBER(s, i) \
    for (int32_t i = (s)->member_first; (i) < (s)->member_first + (s)->member_count; (i)++)

static const struct service *service_of(const struct core *core, int32_t member)
{
    return core_service(core, core_member(core, member)->service);
}

static bool may_be_active(const struct core *core, int32_t member)
{
    return findings_of(core, member) == INSTANCE_FOUND ||
           findings_of(core, member) == INSTANCE_POSSIBLE;
}

bool instances_may_exist(const struct core *core, const struct service *s)
{
    FOR_EACH_MEMBER (s, i)
        if (findings_of(core, i) == INSTANCE_FOUND || findings_of(core, i) == INSTANCE_UNPROBED)
            return true;
    return false;
}

/* The report of the node is outdated once Ephor holds the addresses. */
static bool has_address(const struct core *core, int32_t member)
{
    if (member == NONE || !probe_of(core, member)->has_address ||
        !node_is_reached(core_node_of(core, member)))
        return false;
    for (int32_t i = service_of(core, member)->vips; i != NONE; i = core_vip(core, i)->next)
        if (core_vip(core, i)->phase == VIP_HELD)
            return false;
    return true;
}

bool instances_is_pinned(const struct core *core, const struct service *s)
{
    int32_t service = core_member(core, s->active)->service,
            node = core_member(core, s->active)->node;
    bool is_pinned = has_address(core, s->active);
    for (int32_t i = NONE; (i = dependency_next_follower(core, service, i)) != NONE;)
        is_pinned |= has_address(core, dependency_member_on(core, i, node));
    return is_pinned && !s->is_observed;
}

/* ---------------------------------------------------------------- adoption */

int instances_rank(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    int32_t head = dependency_head(core, m->service);
    int rank = findings_of(core, member) == INSTANCE_FOUND ? RANK_FOUND : 0;
    rank |= has_address(core, member) ? RANK_ADDRESS : 0;
    rank |= head != m->service && dependency_is_on(core, head, m->node) ? RANK_HEAD : 0;
    for (int32_t i = NONE; (i = dependency_next_follower(core, m->service, i)) != NONE;) {
        int32_t own = dependency_member_on(core, i, m->node);
        rank |= has_address(core, own) ? RANK_ADDRESS : 0;
        rank |= findings_of(core, own) == INSTANCE_FOUND ? RANK_FOLLOWER : 0;
    }
    return rank;
}

struct ranking {
    int32_t best, equal; /* members, or NONE */
    bool is_new;
};

/* A service without commands is where its address is. */
static struct ranking rank_members(const struct core *core, const struct service *s)
{
    struct ranking r = {NONE, NONE, false};
    FOR_EACH_MEMBER (s, i) {
        if (activity_moves_by_command(s) ? findings_of(core, i) != INSTANCE_FOUND
                                         : !has_address(core, i))
            continue;
        r.is_new |= probe_of(core, i)->is_new;
        if (r.best == NONE || instances_rank(core, i) > instances_rank(core, r.best))
            r = (struct ranking){i, NONE, r.is_new};
        else if (instances_rank(core, i) == instances_rank(core, r.best))
            r.equal = i;
    }
    return r;
}

/* A check that passes on every member may not depend on the service at all, and that of a
 * dependent service may pass as soon as the other one runs. */
static bool is_certain(const struct core *core, int32_t member)
{
    const struct service *s = service_of(core, member);
    if (probe_of(core, member)->monitor != MONITOR_NONE || ledger_is_outdated(core, member) ||
        (instances_rank(core, member) & RANK_ADDRESS) != 0)
        return true;
    if (core_service_more(core, s)->ties[0].kind != DEPENDENCY_NONE && !s->is_observed)
        return false;
    FOR_EACH_MEMBER (s, i)
        if (probe_read_checks(core, i) == SIGNS_FAIL)
            return true;
    return false;
}

static bool needs_choice(const struct core *core, const struct service *s, struct rule_trace *trace,
                         struct decision *d)
{
    struct ranking r = rank_members(core, s);
    if (r.equal == NONE || !service_has_stop(s) ||
        (s->fencing == FENCING_NONE && !is_certain(core, r.best)))
        return false;
    const char *first = core_node_of(core, r.best)->name,
               *second = core_node_of(core, r.equal)->name;
    if (s->is_observed)
        rule_decide(d, trace, RULE_PROBE_FIRST, "it is active on both %s and %s: stop one of them",
                    first, second);
    else
        rule_decide(
            d, trace, RULE_PROBE_FIRST,
            "it is active on both %s and %s: keep one with 'ephorctl switchover %s --to NODE'",
            first, second, service_name(s));
    return true;
}

static bool awaits_probe(const struct core *core, int32_t service, struct rule_trace *trace,
                         struct decision *d)
{
    FOR_EACH_MEMBER (core_service(core, service), i) {
        if (!findings_await_probe(core, i) && !probe_follows_launch(core, i))
            continue;
        rule_decide(d, trace, RULE_WAITING, "finding out what runs on %s",
                    core_node_of(core, i)->name);
        return true;
    }
    for (int32_t i = NONE; (i = dependency_next_follower(core, service, i)) != NONE;)
        if (awaits_probe(core, i, trace, d))
            return true;
    return false;
}

/* Only a new finding changes the place of an observed service, or it would undo each move that
 * Ephor would make. */
bool instances_decide(const struct core *core, int32_t service, struct rule_trace *trace,
                      struct decision *d)
{
    const struct service *s = core_service(core, service);
    const struct service *head = core_service(core, dependency_head(core, service));
    bool is_managed = s->active != NONE && !s->is_observed && activity_moves_by_command(s);
    if (core->rules < RULES_PROBE || is_managed || ledger_is_moving(head) ||
        (head != s && head->active == NONE))
        return false;
    if (s->active == NONE &&
        (awaits_probe(core, service, trace, d) || needs_choice(core, s, trace, d)))
        return true;
    struct ranking r = rank_members(core, s);
    if (r.best == NONE || r.equal != NONE || !is_certain(core, r.best) ||
        (s->active != NONE && !r.is_new))
        return false;
    if (!decide_is_allowed(core, service, trace, d))
        return true;
    rule_decide(d, trace, RULE_IN_PLACE, "%s",
                !activity_moves_by_command(s) ? _("its address is there")
                : s->run == RUN_ACTIVE        ? _("it already runs there")
                                              : _("it is already promoted there"));
    d->acts = true;
    d->target = r.best;
    return true;
}

void instances_note_placement(struct core *core, int32_t service, struct effects *effects)
{
    const struct service *s = core_service(core, service);
    FOR_EACH_MEMBER (s, i) {
        if (probe_of(core, i)->is_new)
            core_change_member(core, core_member(core, i))->probe.is_new = false;
        if (s->is_observed && i != s->active && service_has_stop(s) && may_be_active(core, i) &&
            (!ledger_was_moved_by(s, RULE_IN_PLACE) || s->run != RUN_ACTIVE ||
             probe_of(core, i)->monitor != MONITOR_NONE ||
             probe_read_checks(core, i) != SIGNS_FAIL))
            journal_add(effects, SEVERITY_INFO, EVENT_DECISION, service_name(s),
                        "would %s it on %s, where it may be active (rule %d, %s)",
                        s->run == RUN_ACTIVE ? "stop" : "demote", core_node_of(core, i)->name,
                        RULE_PROBE_FIRST, rule_name(RULE_PROBE_FIRST));
    }
}

/* ---------------------------------------------------------------- stops */

bool instances_is_heir(const struct core *core, int32_t member)
{
    const struct service *s = service_of(core, member);
    if (findings_of(core, member) != INSTANCE_FOUND || s->run != RUN_ACTIVE ||
        (s->is_tied && core->rules < RULES_PLANNER) || ledger_has_failed_stop(s) ||
        ledger_is_moving(s) || s->active == NONE || s->active == member)
        return false;
    const struct member *active = core_member(core, s->active);
    int32_t head = dependency_head(core, active->service);
    int32_t place = dependency_member_on(core, head, core_member(core, member)->node);
    if (core->rules >= RULES_PLANNER && role_lease_has_expired(core, s->active))
        return false;
    return place != NONE && core_is_fit(core, place, NULL) && active->verdict == STATE_CRITICAL &&
           !ledger_is_busy(active) && node_is_reached(core_node(core, active->node)) &&
           rank_members(core, s).best == member &&
           core_member_more(core, core_member(core, member))->unconfirmed_stop_ms == 0 &&
           core_is_fit(core, member, NULL);
}

static bool keeps_returning(const struct core *core, int32_t member)
{
    const struct budget *stops = &probe_of(core, member)->stops;
    return stops->count > 0 &&
           core_member_more(core, core_member(core, member))->unconfirmed_stop_ms == 0 &&
           budget_used(stops, stops->at_ms[0], STOPS_WINDOW_MS) >= STOPS_MAX;
}

/* A follower without a place has to make way where its head does. A stop that has failed keeps the
 * service from getting any place, so it is repeated without one. */
static bool is_surplus(const struct core *core, int32_t member)
{
    if (!may_be_active(core, member))
        return false;
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    int32_t head = dependency_head(core, m->service),
            target = ledger_is_moving(s) ? s->target : NONE;
    if (s->is_observed || !service_has_stop(s) || member == s->active || member == target)
        return false;
    bool is_in_the_way = core->rules >= RULES_PLANNER && !findings_show_active(core, member) &&
                         core_member_more(core, m)->failed_stops > 0;
    if (s->active == NONE && target == NONE)
        return s->is_stopped || is_in_the_way ||
               (head != m->service && is_surplus(core, dependency_member_on(core, head, m->node)));
    return !instances_is_heir(core, member);
}

/* Returns why Ephor can neither probe nor stop a member that may be active, or NULL. */
static const char *find_obstacle(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct node *node = core_node(core, m->node);
    struct decision unused;
    if (node_is_unreachable(node) || node->is_seen_only)
        return _("unreachable over SSH");
    if (findings_of(core, member) == INSTANCE_UNPROBED)
        return findings_await_probe(core, member) ? NULL : probe_of(core, member)->failure;
    if (core_member_more(core, m)->failed_stops > 0)
        return service_of(core, member)->run == RUN_ACTIVE ? _("its stop has failed")
                                                           : _("its demotion has failed");
    if (decide_is_held(core, m->node, m->service, NULL, &unused))
        return _("paused or frozen");
    return keeps_returning(core, member) ? _("something keeps starting it") : NULL;
}

bool instances_is_stray(const struct core *core, int32_t member)
{
    return findings_await_probe(core, member) || is_surplus(core, member);
}

bool instances_is_in_hand(const struct core *core, int32_t member)
{
    return find_obstacle(core, member) == NULL;
}

bool instances_stop_takes_turn(const struct core *core, int32_t member)
{
    const struct service *s = service_of(core, member);
    return may_be_active(core, member) && !ledger_is_moving(s) && s->active != NONE;
}

/* One that is seen to run is taken over, and renewed afterwards. */
static bool may_hide_old_instance(const struct core *core, int32_t member)
{
    const struct service *s = service_of(core, member);
    return ledger_is_moving(s) && s->target == member && s->from != member &&
           s->run == RUN_ACTIVE && ledger_is_outdated(core, member) &&
           !findings_show_active(core, member);
}

void instances_prepare_stop(struct core *core, int32_t member)
{
    struct member *m = core_member(core, member);
    /* After a pause, it may be the instance that serves. */
    bool is_open = core->rules >= RULES_PLANNER &&
                   (core->is_paused || pause_of(core, m->service) != NULL) &&
                   !ledger_is_moving(service_of(core, member));
    if (core_member_more(core, m)->unconfirmed_stop_ms == 0 &&
        (is_surplus(core, member) || may_hide_old_instance(core, member)) && !is_open &&
        !keeps_returning(core, member)) {
        core_change_member(core, m)->unconfirmed_stop_ms = core->at_ms;
        if (findings_of(core, member) == INSTANCE_FOUND)
            budget_spend(&core_change_member(core, m)->probe.stops, core->at_ms);
    }
}

/* ---------------------------------------------------------------- starts */

static enum rival judge_rival(const struct core *core, int32_t member)
{
    const struct service *s = service_of(core, member);
    if (member == s->active || !service_has_stop(s) ||
        (findings_of(core, member) != INSTANCE_UNPROBED && !may_be_active(core, member) &&
         !findings_show_stray_primary(core, member)))
        return RIVAL_NONE;
    return find_obstacle(core, member) == NULL ? RIVAL_PASSING : RIVAL_LASTING;
}

bool instances_is_rival(const struct core *core, int32_t member)
{
    return judge_rival(core, member) != RIVAL_NONE;
}

static void describe_rival(const struct core *core, int32_t member, char text[LINE_SIZE])
{
    const struct node *node = core_node_of(core, member);
    const struct service *s = service_of(core, member);
    char obstacle[LINE_SIZE / 2];
    text_copy_words(obstacle, sizeof(obstacle), find_obstacle(core, member));
    if (node_is_unreachable(node))
        text_format(text, LINE_SIZE,
                    _("it may be active on %s, which is unreachable over SSH; if that is off, run "
                      "'ephorctl fence %s --done'"),
                    node->name, node->name);
    else if (findings_show_active(core, member))
        text_format(text, LINE_SIZE, _("it is active on %s, too (%s): stop it there"), node->name,
                    obstacle);
    else if (s->active != NONE && core_member(core, s->active)->verdict != STATE_CRITICAL)
        text_format(text, LINE_SIZE, _("it may be active on %s, too (%s)"), node->name, obstacle);
    else
        text_format(
            text, LINE_SIZE,
            _("it may be active on %s (%s); if not, run 'ephorctl switchover %s --stopped'"),
            node->name, obstacle, service_name(s));
}

enum rival instances_find_rival(const struct core *core, int32_t target, struct rule_trace *trace,
                                struct decision *d)
{
    const struct service *s = service_of(core, target);
    int32_t passing = NONE;
    char text[LINE_SIZE];
    if (s->fencing == FENCING_NONE)
        return RIVAL_NONE;
    FOR_EACH_MEMBER (s, i) {
        enum rival rival = i == target ? RIVAL_NONE : judge_rival(core, i);
        if (rival == RIVAL_LASTING) {
            describe_rival(core, i, text);
            rule_decide(d, trace, RULE_PROBE_FIRST, "%s", text);
            return rival;
        }
        passing = rival == RIVAL_PASSING ? i : passing;
    }
    /* Without an active member, only the move itself decides which instances are to be stopped. */
    if (passing == NONE || s->is_observed || (s->active == NONE && !ledger_is_moving(s)))
        return RIVAL_NONE;
    rule_decide(d, trace, RULE_WAITING, "making sure that it is not active on %s",
                core_node_of(core, passing)->name);
    return RIVAL_PASSING;
}

/* An agent promotes the active member again after its restart, and a server may keep its role. */
bool instances_restart_activates(const struct core *core, int32_t member)
{
    const struct service *s = service_of(core, member);
    if (s->active != member || core->rules >= RULES_PLANNER)
        return s->active == member;
    FOR_EACH_MEMBER (s, i)
        if (s->run == RUN_ACTIVE || probe_of(core, i)->monitor == MONITOR_AGENT)
            return true;
    return false;
}

bool instances_refuse_move(struct core *core, int32_t target, const struct fact *f,
                           bool is_declared, char reply[LINE_SIZE], struct effects *effects)
{
    const struct service *s = service_of(core, target);
    struct decision d;
    if ((s->active == NONE && f->request.node[0] == '\0' && needs_choice(core, s, NULL, &d)) ||
        (!is_declared && instances_find_rival(core, target, NULL, &d) == RIVAL_LASTING)) {
        text_copy(reply, LINE_SIZE, d.text);
        return true;
    }
    FOR_EACH_MEMBER (s, i) {
        if (i == target || !is_declared || judge_rival(core, i) != RIVAL_LASTING)
            continue;
        journal_add(effects, SEVERITY_WARNING, EVENT_SERVICE, service_name(s),
                    "declared stopped on %s by %s", core_node_of(core, i)->name, f->request.author);
        /* Without a monitor, nothing else would correct a declaration that is wrong. */
        bool needs_stop = may_be_active(core, i) && probe_of(core, i)->monitor == MONITOR_NONE;
        if (node_is_reached(core_node_of(core, i)) && !needs_stop)
            unconfirmed_stop_forget(core, i);
        else
            unconfirmed_stop_note(core, i);
        probe_note_stop(core, i, f);
    }
    return false;
}

enum state instances_problem(const struct core *core, int32_t service, char text[LINE_SIZE])
{
    const struct service *s = core_service(core, service);
    enum state state = STATE_OK;
    struct decision d;
    if (core->rules >= RULES_PLANNER && s->rule == RULE_STOP_FAILED && s->active != NONE &&
        !s->is_stopped && node_is_reached(core_node_of(core, s->active))) {
        text_format(text, LINE_SIZE, _("it cannot leave %s, because a stop is not confirmed"),
                    core_node_of(core, s->active)->name);
        state = STATE_WARNING;
    }
    if (s->active == NONE)
        return state;
    if (s->is_observed && needs_choice(core, s, NULL, &d)) {
        text_copy(text, LINE_SIZE, d.text);
        return STATE_CRITICAL;
    }
    FOR_EACH_MEMBER (s, i) {
        bool is_found = findings_show_active(core, i) && node_is_reached(core_node_of(core, i));
        if (state == STATE_CRITICAL || judge_rival(core, i) != RIVAL_LASTING || s->is_observed ||
            (!is_found && s->fencing == FENCING_NONE))
            continue;
        state = is_found && s->fencing != FENCING_NONE ? STATE_CRITICAL : STATE_WARNING;
        describe_rival(core, i, text);
    }
    return state;
}
