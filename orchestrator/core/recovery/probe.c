#include "orchestrator/core/recovery/probe.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/activity.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/unconfirmed_stop.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/tie_walk.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/core/verdicts/probation.h"
#include "orchestrator/core/verdicts/verdict.h"

#include <string.h>

enum {
    ANSWER_MS = 120000,
    AGAIN_MS = 10000,          /* while the finding may keep a service from starting */
    OBSERVED_AGAIN_MS = 60000, /* No check shows that another cluster has promoted a member. */
    BOOTING_MS = 600000,       /* A database may need so long to start after its node. */
};

static struct member_probe *change(struct core *core, int32_t member)
{
    return &core_change_member(core, core_member(core, member))->probe;
}

/* The verdict of the member would hide a check that is on probation. */
enum signs probe_read_checks(const struct core *core, int32_t member)
{
    enum signs signs = SIGNS_NONE;
    for (int32_t i = core_member(core, member)->checks; i != NONE; i = core_check(core, i)->next) {
        const struct check *check = core_check(core, i);
        if (!check->failover || check->is_of_host)
            continue;
        if (check->is_known && check_vote(check) > STATE_WARNING)
            return SIGNS_FAIL;
        signs = check->is_known && signs != SIGNS_AWAITED ? SIGNS_PASS : SIGNS_AWAITED;
    }
    return signs;
}

/* ---------------------------------------------------------------- findings */

static void note_change(struct core *core, int32_t member)
{
    int32_t service = core_member(core, member)->service;
    stale_service(core, service);
    if (core_service(core, service)->is_tied)
        stale_tied(core);
}

/* An observed service fails where Ephor would have moved it, because it has really stayed here. */
static void renew_finding(struct core *core, int32_t member)
{
    if (member == NONE || probe_of(core, member)->instance != INSTANCE_FOUND)
        return;
    const struct service *s = core_service(core, core_member(core, member)->service);
    if (s->is_observed && s->active != NONE && s->active != member &&
        core_member(core, s->active)->verdict == STATE_CRITICAL)
        change(core, member)->is_new = true;
}

/* ORDERED: whatever has started this instance may have started its dependants, too, and their next
 * checks would come after its stop. */
static void suspect_dependants(struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    struct tie_walk walk;
    tie_walk_begin(&walk, core, m->service, WALK_UP);
    for (int32_t i; (i = tie_walk_next(&walk)) != NONE;) {
        const struct service *s = core_service(core, i);
        int32_t user = dependency_member_on(core, i, m->node);
        if (user == NONE || !probe_applies(core, i) || s->is_observed || ledger_involves(s, user) ||
            probe_is_positive(core, user))
            continue;
        struct member_probe *p = change(core, user);
        if (p->monitor == MONITOR_AGENT) {
            p->instance = INSTANCE_UNPROBED;
            p->due_ms = p->order == 0 ? core->at_ms : p->due_ms;
        } else if (s->run == RUN_ACTIVE && p->monitor == MONITOR_NONE) {
            p->instance = INSTANCE_POSSIBLE;
            p->suspicion = SUSPICION_RAISED;
        } else {
            p->suspicion = SUSPICION_RAISED;
        }
    }
}

static void set_instance(struct core *core, int32_t member, enum instance_state instance,
                         struct effects *effects)
{
    struct member_probe *p = change(core, member);
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    char name[ID_SIZE];
    if (p->instance == instance)
        return;
    if (instance == INSTANCE_ABSENT && probe_is_positive(core, member))
        unconfirmed_stop_forget(core, member);
    if (instance == INSTANCE_ABSENT && p->instance == INSTANCE_UNPROBED && s->active != member &&
        p->monitor == MONITOR_AGENT)
        ledger_forget_definition(core, member);
    if (instance == INSTANCE_FOUND &&
        (s->active != member || p->suspicion != SUSPICION_NONE || s->is_observed))
        journal_add(effects, s->active == NONE || s->is_observed ? SEVERITY_INFO : SEVERITY_WARNING,
                    EVENT_SERVICE, journal_member(core, member, name), "%s",
                    s->run == RUN_ACTIVE ? "runs, although Ephor has not started it"
                                         : "is promoted, although Ephor has not promoted it");
    p->instance = (uint8_t)instance;
    p->is_new = instance == INSTANCE_FOUND;
    if (p->is_new && core->rules >= RULES_PLANNER && s->has_users && !s->is_observed &&
        s->active != NONE && s->active != member)
        suspect_dependants(core, member);
    if (p->is_new)
        renew_finding(core, dependency_member_on(core, dependency_head(core, m->service), m->node));
    note_change(core, member);
}

static bool serves(const struct core *core, const struct service *s)
{
    return s->active != NONE && ledger_progress(s) >= GOAL_STARTING &&
           core_member(core, s->active)->verdict != STATE_CRITICAL;
}

/* A failing check is no proof before a start: it may be mistyped, or the instance may hang or lack
 * another service. Otherwise it is enough, because a needless stop could harm the active member. */
static enum instance_state judge_by_checks(const struct core *core, int32_t member,
                                           enum signs signs)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    enum instance_state known = (enum instance_state)probe_of(core, member)->instance;
    bool is_unsure = known == INSTANCE_UNPROBED || known == INSTANCE_POSSIBLE;
    bool is_first = core->rules < RULES_PLANNER
                        ? s->active == NONE && is_unsure
                        : !serves(core, s) && (is_unsure || known == INSTANCE_FOUND);
    if (signs == SIGNS_PASS)
        return known == INSTANCE_MANAGED ? known : INSTANCE_FOUND;
    if (signs == SIGNS_AWAITED &&
        (known != INSTANCE_UNPROBED || core->at_ms < probe_of(core, member)->begun_ms + PLACING_MS))
        return known;
    bool is_stuck = probe_is_positive(core, member) && core_member_more(core, m)->failed_stops > 0;
    return is_first || is_stuck || probe_of(core, member)->suspicion == SUSPICION_RAISED
               ? INSTANCE_POSSIBLE
               : INSTANCE_ABSENT;
}

/* After a boot SSH often works before the server does, which then starts as a master after all. */
static enum instance_state judge_by_address(const struct core *core, int32_t member,
                                            enum signs signs)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    const struct member_probe *p = probe_of(core, member);
    if ((p->instance == INSTANCE_MANAGED || p->instance == INSTANCE_ABSENT) && !s->is_observed)
        return p->was_down && signs == SIGNS_PASS ? INSTANCE_POSSIBLE
                                                  : (enum instance_state)p->instance;
    return p->has_address && (s->active == NONE || s->is_observed) ? INSTANCE_FOUND
                                                                   : INSTANCE_POSSIBLE;
}

static void judge_without_monitor(struct core *core, int32_t member, struct effects *effects)
{
    const struct member *m = core_member(core, member);
    enum signs signs = probe_read_checks(core, member);
    if (core_service(core, m->service)->run == RUN_ACTIVE && signs != SIGNS_NONE) {
        set_instance(core, member, judge_by_checks(core, member, signs), effects);
        return;
    }
    enum instance_state before = (enum instance_state)probe_of(core, member)->instance;
    set_instance(core, member, judge_by_address(core, member, signs), effects);
    if (before == INSTANCE_POSSIBLE || probe_of(core, member)->instance == INSTANCE_POSSIBLE)
        change(core, member)->was_down = signs == SIGNS_FAIL || signs == SIGNS_AWAITED;
}

/* ---------------------------------------------------------------- probes */

static bool has_changed_check(const struct core *core, int32_t member)
{
    for (int32_t i = core_member(core, member)->checks; i != NONE; i = core_check(core, i)->next)
        if (core_check(core, i)->since_ms > probe_of(core, member)->begun_ms)
            return true;
    return false;
}

static bool is_due(const struct core *core, int32_t member)
{
    const struct member_probe *p = probe_of(core, member);
    if (p->due_ms != 0 && p->due_ms <= core->at_ms)
        return true;
    if (p->monitor == MONITOR_AGENT)
        return has_changed_check(core, member);
    return p->monitor == MONITOR_UNASKED && p->instance != INSTANCE_ABSENT && p->due_ms == 0;
}

static void end_probe(struct core *core, int32_t member, const char *failure,
                      struct effects *effects)
{
    struct member_probe *p = change(core, member);
    char name[ID_SIZE];
    if (failure[0] != '\0' && p->failure[0] == '\0' && p->instance == INSTANCE_UNPROBED)
        journal_add(effects, SEVERITY_WARNING, EVENT_OUTCOME, journal_member(core, member, name),
                    "probe: failed: %s", failure);
    /* The new definition may work. What Ephor has started needs the old one for its stop. */
    if (failure[0] != '\0' && p->instance == INSTANCE_UNPROBED &&
        core_service(core, core_member(core, member)->service)->active != member)
        ledger_forget_definition(core, member);
    memset(p->failure, 0, sizeof(p->failure));
    text_copy(p->failure, sizeof(p->failure), failure);
    bool is_clear = p->instance == INSTANCE_ABSENT || p->instance == INSTANCE_MANAGED;
    bool is_observed = core_service(core, core_member(core, member)->service)->is_observed;
    bool is_slow = is_clear || (is_observed && p->instance != INSTANCE_UNPROBED);
    bool is_last = failure[0] == '\0' && (p->monitor == MONITOR_NONE || (is_clear && !is_observed));
    p->order = 0;
    p->due_ms = is_last ? 0 : core->at_ms + (is_slow ? OBSERVED_AGAIN_MS : AGAIN_MS);
    note_change(core, member);
}

void probe_outcome(struct core *core, const struct fact *f, struct effects *effects)
{
    int32_t service = core_find_service(core, f->outcome.object);
    int32_t member = service == NONE ? NONE
                                     : dependency_member_on(core, service,
                                                            core_find_node(core, f->outcome.node));
    const char *text = f->outcome.text;
    if (member == NONE || f->outcome.order == 0 ||
        probe_of(core, member)->order != f->outcome.order)
        return;
    if (f->outcome.result != RESULT_DONE) {
        end_probe(core, member, text[0] != '\0' ? text : result_name(f->outcome.result), effects);
        return;
    }
    bool has_monitor = strcmp(text, PROBE_NO_MONITOR) != 0;
    change(core, member)->monitor = has_monitor ? MONITOR_AGENT : MONITOR_NONE;
    if (!has_monitor)
        verdict_ask(core, core_member(core, member)->checks, effects);
    else if (strcmp(text, PROBE_ACTIVE) == 0)
        set_instance(core, member, INSTANCE_FOUND, effects);
    else if (strcmp(text, PROBE_BROKEN) != 0)
        set_instance(core, member, INSTANCE_ABSENT, effects);
    else if (probe_of(core, member)->instance == INSTANCE_UNPROBED ||
             probe_of(core, member)->instance == INSTANCE_FOUND)
        set_instance(core, member, INSTANCE_POSSIBLE, effects);
    renew_finding(core, member);
    end_probe(core, member, "", effects);
}

static bool is_promoted_again(const struct core *core, const struct service *s)
{
    return ledger_is_moving(s) &&
           (core->rules < RULES_PLANNER || ledger_progress(s) == GOAL_STARTING);
}

static void review_member(struct core *core, int32_t member, struct effects *effects)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    struct member_probe *p = change(core, member);
    p->is_in_doubt &= s->active == member && p->instance != INSTANCE_FOUND;
    bool is_managed = s->active == member && !s->is_observed && !p->is_in_doubt;
    if (is_managed && (p->instance != INSTANCE_ABSENT ||
                       (p->monitor == MONITOR_NONE && is_promoted_again(core, s))))
        set_instance(core, member, INSTANCE_MANAGED, effects);
    p->was_down &= !is_managed;
    if (is_managed || ledger_running(m) == COMMAND_STOP ||
        !node_is_reached(core_node(core, m->node))) {
        p->due_ms = p->order != 0 ? core->at_ms : p->due_ms;
        p->order = 0;
        return;
    }
    if (p->order != 0 && core->at_ms >= p->due_ms)
        end_probe(core, member, "no answer in time", effects);
    if (p->order == 0 && is_due(core, member)) {
        p->order = core->index;
        p->begun_ms = core->at_ms;
        p->due_ms = core->at_ms + ANSWER_MS;
    }
    if (p->monitor == MONITOR_NONE)
        judge_without_monitor(core, member, effects);
}

/* By then, the position of a replica that has booted was read again. */
static int64_t probe_read_ms(const struct core *core, int32_t member)
{
    const struct replication *r = replication_of(core, core_member(core, member)->service);
    return probe_of(core, member)->begun_ms + r->interval_ms + r->position_timeout_ms;
}

bool probe_is_awaited(const struct core *core, int32_t member)
{
    const struct member_probe *p = probe_of(core, member);
    if (replication_of(core, core_member(core, member)->service) != NULL)
        return core->at_ms < probe_read_ms(core, member);
    return p->instance == INSTANCE_UNPROBED && p->failure[0] == '\0';
}

/* A second primary is demoted only soon after its boot. A later one was promoted by a person, and
 * may have the writes that count. */
static void review_replica(struct core *core, const struct replication *r, int32_t member)
{
    const struct service *s = core_service(core, r->service);
    struct member_probe *p = change(core, member);
    p->is_in_doubt &= s->active == member &&
                      (core->at_ms < probe_read_ms(core, member) ||
                       replication_replica(core, r, member)->position.role == POSITION_STANDBY ||
                       !replication_replica(core, r, member)->position.is_known);
    if (p->instance == INSTANCE_UNPROBED) {
        p->instance = INSTANCE_MANAGED;
        p->due_ms = s->active == NONE ? 0 : core->at_ms + BOOTING_MS;
    }
    if (s->active == member || ledger_running(core_member(core, member)) == COMMAND_STOP)
        p->due_ms = 0;
    if (core->at_ms >= p->due_ms || s->active == NONE || ledger_is_moving(s) ||
        replication_replica(core, r, member)->position.role != POSITION_PRIMARY ||
        replication_replica(core, r, s->active)->position.role != POSITION_PRIMARY)
        return;
    p->due_ms = 0;
    core_change_member(core, core_member(core, member))->unconfirmed_stop_ms = core->at_ms;
    struct replica *replica = replication_replica(core, r, member);
    if (position_missing(&r->seen, &replica->position) == 0) /* A rejoin would discard nothing. */
        replica->rejoin_ms = core->at_ms;
}

bool probe_review(struct core *core, int32_t service, struct effects *effects)
{
    const struct service *s = core_service(core, service);
    const struct replication *r = replication_of(core, service);
    bool is_changed = false;
    for (int32_t i = s->member_first;
         i < s->member_first + s->member_count && findings_matter(core, s); i++) {
        uint8_t before = probe_of(core, i)->instance;
        bool was_in_doubt = probe_of(core, i)->is_in_doubt;
        if (r != NULL)
            review_replica(core, r, i);
        else
            review_member(core, i, effects);
        is_changed |=
            probe_of(core, i)->instance != before || probe_of(core, i)->is_in_doubt != was_in_doubt;
    }
    return is_changed;
}

int64_t probe_next_ms(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    int64_t next_ms = NEVER_MS;
    if (replication_of(core, service) != NULL && s->active != NONE &&
        probe_of(core, s->active)->is_in_doubt && probe_is_awaited(core, s->active))
        return probe_read_ms(core, s->active);
    if (!probe_applies(core, service))
        return next_ms;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member_probe *p = probe_of(core, i);
        bool awaits_checks = p->monitor == MONITOR_NONE && p->instance == INSTANCE_UNPROBED;
        int64_t due_ms = awaits_checks ? p->begun_ms + PLACING_MS : p->due_ms;
        if (due_ms > core->at_ms && due_ms < next_ms)
            next_ms = due_ms;
    }
    return next_ms;
}

/* ---------------------------------------------------------------- events */

void probe_note_answer(struct core *core, int32_t member)
{
    if (probe_of(core, member)->suspicion != SUSPICION_BOOTED)
        return;
    change(core, member)->suspicion = SUSPICION_RAISED;
    note_change(core, member);
}

static void note_command(struct core *core, int32_t member)
{
    if (probe_of(core, member)->suspicion != SUSPICION_NONE)
        change(core, member)->suspicion = SUSPICION_NONE;
}

static void trust_monitor(struct core *core, int32_t member, struct effects *effects)
{
    if (probation_note_start(core, member) && core_is_gathered(core, NULL, NULL))
        verdict_refresh_member(core, member, effects);
}

void probe_note_start(struct core *core, int32_t member, struct effects *effects)
{
    note_command(core, member);
    trust_monitor(core, member, effects);
    if (probe_of(core, member)->is_in_doubt)
        change(core, member)->is_in_doubt = false;
    if (ledger_instance_of(core, member)->booted_ms != 0)
        core_change_member(core, core_member(core, member))->instance.booted_ms = 0;
}

void probe_note_launch(struct core *core, int32_t member)
{
    int32_t service = core_member(core, member)->service;
    const struct service *s = core_service(core, service);
    if (s->can_promote && s->active == NONE && probe_applies(core, service) &&
        probe_of(core, member)->monitor == MONITOR_AGENT && probe_of(core, member)->order == 0)
        change(core, member)->due_ms = core->at_ms;
}

bool probe_follows_launch(const struct core *core, int32_t member)
{
    const struct member_probe *p = probe_of(core, member);
    return p->order != 0 && p->begun_ms == ledger_instance_of(core, member)->restarted_ms;
}

void probe_note_address(struct core *core, int32_t member, bool has_address)
{
    if (core->rules < RULES_PROBE || probe_of(core, member)->has_address == has_address)
        return;
    struct member_probe *p = change(core, member);
    p->has_address = has_address;
    p->is_new |= has_address;
    if (p->monitor == MONITOR_AGENT && p->order == 0)
        p->due_ms = core->at_ms;
    note_change(core, member);
}

static bool has_hung(const struct fact *stop)
{
    return text_starts_with(stop->outcome.text, "exit 124") ||
           text_starts_with(stop->outcome.text, "exit 137");
}

/* This includes the services that Ephor only observes. */
static bool has_all_it_requires(const struct core *core, int32_t service)
{
    const struct service_more *more = core_service_more(core, core_service(core, service));
    for (int t = 0; t < DEPENDENCIES_MAX && more->ties[t].kind != DEPENDENCY_NONE; t++) {
        int32_t other = more->ties[t].other;
        if (more->ties[t].kind == DEPENDENCY_REQUIRES &&
            (!dependency_is_up(core, other) ||
             core->at_ms < core_service(core, other)->state_since_ms + RETURN_MS))
            return false;
    }
    return true;
}

/* Commands such as "nginx -s stop" fail if nothing runs. One that hangs may have met an instance
 * that hangs, too. The checks of one that runs also fail without what it requires, and for a moment
 * after its return. */
static bool has_found_nothing(const struct core *core, int32_t member, const struct fact *stop)
{
    int32_t service = core_member(core, member)->service;
    return (core->rules < RULES_PLANNER || has_all_it_requires(core, service)) &&
           probe_of(core, member)->monitor == MONITOR_NONE &&
           probe_of(core, member)->instance == INSTANCE_POSSIBLE &&
           probe_read_checks(core, member) == SIGNS_FAIL && stop->outcome.result == RESULT_FAILED &&
           !has_hung(stop);
}

void probe_note_stop(struct core *core, int32_t member, const struct fact *f)
{
    const struct member_probe *p = probe_of(core, member);
    /* After a boot, the checks may answer only when the stop has already failed. */
    bool stays_suspect = f->kind == FACT_OUTCOME && f->outcome.result != RESULT_DONE &&
                         (has_hung(f) || p->suspicion == SUSPICION_BOOTED);
    if (!stays_suspect)
        note_command(core, member);
    if (!probe_applies(core, core_member(core, member)->service) || p->instance == INSTANCE_ABSENT)
        return;
    if (f->kind != FACT_OUTCOME || f->outcome.result == RESULT_DONE) {
        change(core, member)->instance = INSTANCE_MANAGED;
    } else if (has_found_nothing(core, member, f)) {
        set_instance(core, member, INSTANCE_ABSENT, NULL);
        change(core, member)->was_down = true;
    }
    note_change(core, member);
}

void probe_note_assumed_stop(struct core *core, int32_t member)
{
    if (probe_of(core, member)->is_in_doubt && probe_of(core, member)->suspicion == SUSPICION_NONE)
        change(core, member)->instance = INSTANCE_MANAGED;
}

void probe_note_halt(struct core *core, int32_t member)
{
    if (probe_of(core, member)->instance == INSTANCE_FOUND)
        change(core, member)->instance = INSTANCE_MANAGED;
}

static void forget_member(struct core *core, int32_t member)
{
    bool has_address = probe_of(core, member)->has_address;
    if (!core_member(core, member)->has_more)
        return;
    memset(change(core, member), 0, sizeof(struct member_probe));
    change(core, member)->has_address = change(core, member)->is_new = has_address;
}

/* No monitor would report that this member has returned as a standby. */
static bool is_unwatched_master(const struct core *core, int32_t member)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    if (s->active != member || !s->can_promote)
        return false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (probe_of(core, i)->monitor == MONITOR_NONE)
            return true;
    return false;
}

bool probe_has_lost_role(const struct core *core, int32_t member)
{
    const struct member_probe *p = probe_of(core, member);
    const struct service *s = core_service(core, core_member(core, member)->service);
    if (p->instance != INSTANCE_ABSENT || !probe_applies(core, core_member(core, member)->service))
        return false;
    return p->monitor == MONITOR_NONE
               ? is_unwatched_master(core, member)
               : p->is_in_doubt && s->can_promote && ledger_has_failed_stop(s);
}

void probe_doubt_active(struct core *core, int32_t member)
{
    int32_t service = core_member(core, member)->service;
    if (!findings_matter(core, core_service(core, service)))
        return;
    struct member_probe *p = change(core, member);
    if (replication_of(core, service) != NULL) {
        p->is_in_doubt = core_service(core, service)->has_users;
        p->begun_ms = core->at_ms;
    } else if (is_unwatched_master(core, member)) {
        p->instance = INSTANCE_ABSENT;
        p->monitor = MONITOR_NONE;
    } else if (p->monitor == MONITOR_AGENT) {
        p->instance = INSTANCE_UNPROBED;
        p->is_in_doubt = true;
        p->due_ms = core->at_ms;
    }
}

void probe_note_boot(struct core *core, int32_t node, struct effects *effects)
{
    for (int32_t i = core_node(core, node)->members; i != NONE;
         i = core_member(core, i)->next_on_node) {
        ledger_note_boot(core, i);
        /* SAME: its last run is forgotten, so members on failing nodes may be condemned again. */
        if (core->rules >= RULES_PLANNER && core->critical_nodes > 0 &&
            core_is_gathered(core, NULL, NULL))
            verdict_refresh_member(core, i, effects);
        if (core->rules >= RULES_PLANNER) /* No instance of an earlier definition is left. */
            trust_monitor(core, i, effects);
        if (!findings_matter(core, core_service(core, core_member(core, i)->service)))
            continue;
        bool loses_role = is_unwatched_master(core, i);
        forget_member(core, i);
        if (loses_role) {
            change(core, i)->instance = INSTANCE_ABSENT;
            change(core, i)->monitor = MONITOR_NONE;
        } else if (core->rules >= RULES_PLANNER) {
            change(core, i)->begun_ms = core->at_ms;
            change(core, i)->suspicion = SUSPICION_BOOTED;
            change(core, i)->is_in_doubt =
                core_service(core, core_member(core, i)->service)->has_users;
        }
        note_change(core, i);
    }
}

bool probe_is_repromoting(const struct service *s)
{
    return ledger_was_moved_by(s, RULE_PROBE_FIRST) && s->target == s->from;
}

/* ONE-PRIMARY: the member may have booted as a master, and such a move has not demoted it. */
void probe_note_dropped_target(struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    if (probe_is_repromoting(s) && probe_applies(core, service))
        forget_member(core, s->target);
}

void probe_forget(struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (!probe_has_lost_role(core, i))
            forget_member(core, i);
}

void probe_assume_managed(struct core *core)
{
    for (int32_t i = 0; i < core_member_count(core); i++) {
        const struct service *s = core_service(core, core_member(core, i)->service);
        if (findings_matter(core, s) && !s->is_observed &&
            (s->active != NONE || s->from != NONE || ledger_is_moving(s)))
            change(core, i)->instance = INSTANCE_MANAGED;
    }
}
