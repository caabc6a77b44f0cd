/* What controllers say of themselves, of each other and of the nodes that they reach. */
#include "orchestrator/core/verdicts/controllers.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/carrier.h"
#include "orchestrator/core/addresses/partners.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/past/past.h"
#include "orchestrator/core/recovery/fence.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/rules/evidence.h"
#include "orchestrator/core/rules/profile.h"
#include "orchestrator/core/rules/shutdown.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/core/verdicts/verdict.h"

#include <string.h>

/* ---------------------------------------------------------------- rules */

/* The newest rules that all members know, but for witnesses, which keep no state. */
static uint32_t rules_known(const struct core *core)
{
    uint32_t known = UINT32_MAX;
    for (uint32_t i = 0; i < CONTROLLERS_MAX; i++) {
        const struct controller_state *c = &core->controllers[i];
        if (c->is_member && c->looks && c->rules < known)
            known = c->rules;
    }
    return known;
}

/* What every controller knows is followed from now on, and for good. */
static void follow_rules(struct core *core, struct effects *effects)
{
    uint32_t known = rules_known(core);
    if (known == UINT32_MAX || known <= core->rules)
        return;
    journal_add(
        effects, SEVERITY_INFO, EVENT_POLICY, core->name,
        "every controller supports decision rules %u: they apply from now on (%u until now)", known,
        core->rules);
    /* Earlier rules have dropped a part of each opinion. */
    for (int i = 0; i < CONTROLLERS_MAX && core->rules < RULES_HEALTH && known >= RULES_HEALTH; i++)
        core->controllers[i].forgotten_index = core->index;
    if (core->rules < RULES_HEALTH && known >= RULES_HEALTH) {
        stale_services(core);
        core_mark_all_stale(core); /* Rule 21 counts other members from now on. */
    }
    bool has_probed = core->rules >= RULES_PROBE;
    if (core->rules < RULES_PLANNER && known >= RULES_PLANNER)
        past_hand_over(core);
    core->rules = known;
    if (!has_probed)
        probe_assume_managed(core);
    core->is_many_stale = core->is_fence_stale = true;
}

/* ---------------------------------------------------------------- facts */

static void forget_reach(struct core *core, uint32_t seat)
{
    for (int32_t i = 0; i < core_node_count(core); i++)
        core_node(core, i)->reach_by[seat - 1] = REACH_UNKNOWN;
}

/* It reports everything again when it learns of this. Its SSH sessions may be gone, and as the
 * leader it would let leases expire while it logs in. */
static void forget_reports(struct core *core, uint32_t seat)
{
    verdict_forget(core, seat);
    if (core->rules >= RULES_FRESH_REACH)
        forget_reach(core, seat);
}

static void report_lost_vote(const struct core *core, const struct controller_state *c,
                             const struct fact *f, struct effects *effects)
{
    uint32_t voters = 0;
    for (uint32_t i = 0; i < CONTROLLERS_MAX; i++)
        voters += f->controller_list.seats[i].votes;
    if (core->rules >= RULES_ALONE && c->is_stopping)
        journal_add(effects, SEVERITY_INFO, EVENT_CONTROLLER, c->name,
                    "stops, and has no vote until it is back");
    else if (core->rules >= RULES_ALONE && voters == 2)
        journal_add(effects, SEVERITY_WARNING, EVENT_CONTROLLER, c->name,
                    "has no vote until it is back: the other two are a pair");
    else if (core->rules >= RULES_PAIR)
        journal_add(effects, SEVERITY_WARNING, EVENT_CONTROLLER, c->name,
                    "has no vote until it is back: %s has taken over", core->leader_name);
}

void controllers_apply(struct core *core, const struct fact *f, struct effects *effects)
{
    core->is_controller_list_known = core->is_stale = true;
    effects->controller_list_changed = true;
    for (uint32_t i = 0; i < CONTROLLERS_MAX; i++) {
        struct controller_state *c = &core->controllers[i];
        const struct seat *seat = &f->controller_list.seats[i];
        bool is_new = seat->is_taken && (!c->is_member || strcmp(c->name, seat->name) != 0);
        if (is_new || !seat->is_taken) {
            bool has_left = c->is_member;
            if (has_left)
                journal_add(effects, SEVERITY_INFO, EVENT_CONTROLLER, c->name,
                            "is no longer a controller");
            if (core->parting.partner == i + 1) /* A hold lasts until an operator ends it. */
                core->parting.partner = 0;
            *c = (struct controller_state){.is_member = seat->is_taken};
            verdict_forget(core, i + 1);
            forget_reach(core, i + 1);
        }
        if (!seat->is_taken)
            continue;
        text_copy(c->name, sizeof(c->name), seat->name);
        if (c->votes && !seat->votes)
            report_lost_vote(core, c, f, effects);
        c->looks = seat->looks;
        c->votes = seat->votes;
        if (is_new)
            journal_add(effects, SEVERITY_INFO, EVENT_CONTROLLER, c->name, "is a controller (%s)",
                        !c->looks   ? "a witness"
                        : !c->votes ? "without a vote"
                                    : "with a vote");
    }
    follow_rules(core, effects);
}

static void apply_stop(const struct core *core, struct controller_state *c, const char *name,
                       const struct fact *f, struct effects *effects)
{
    char limit[32];
    if (core->rules < RULES_STOP_LEASE)
        return;
    c->is_stopping = f->presence.is_there && f->presence.is_stopping;
    uint32_t lease_ms = c->is_stopping ? f->presence.stop_lease_ms : 0;
    lease_ms = lease_ms < LEASE_MAX_MS ? lease_ms : LEASE_MAX_MS;
    if (lease_ms > c->stop_lease_ms)
        journal_add(effects, SEVERITY_WARNING, EVENT_CONTROLLER, name,
                    "stops, which leaves no leader: addresses get leases of %s",
                    text_from_duration(limit, sizeof(limit), lease_ms));
    c->stop_lease_ms = lease_ms;
}

static void apply_resolver(const struct core *core, struct controller_state *c, const char *name,
                           const struct fact *f, struct effects *effects)
{
    if (core->rules < RULES_HEALTH || f->presence.unresolved == NULL)
        return;
    if (f->presence.resolver > c->resolver)
        journal_add(effects, SEVERITY_WARNING, EVENT_CONTROLLER, name,
                    "cannot resolve %s, and uses the last known addresses", f->presence.unresolved);
    else if (f->presence.resolver == STATE_OK && c->resolver != STATE_OK)
        journal_add(effects, SEVERITY_INFO, EVENT_CONTROLLER, name, "resolves all names again");
    c->resolver = (uint8_t)f->presence.resolver;
    text_copy(c->unresolved, sizeof(c->unresolved), f->presence.unresolved);
}

/* Two controllers that return to a sole voter would outvote it with results from the time apart. */
static void doubt_returning_majority(struct core *core, const struct controller_state *returning)
{
    int32_t balance = 0;
    if (core->rules < RULES_ALONE || !returning->is_missed || returning->votes)
        return;
    for (uint32_t i = 0; i < CONTROLLERS_MAX; i++)
        if (core->controllers[i].is_member)
            balance += core->controllers[i].is_missed ? 1 : -1;
    for (int32_t i = 0; balance > 0 && i < core_node_count(core); i++)
        if (core_node(core, i)->reach == REACH_UP)
            evidence_expire_node(core, i, true);
}

void controllers_apply_presence(struct core *core, const struct fact *f, struct effects *effects)
{
    char text[NAME_SIZE];
    if (!controllers_have_seat(f->presence.controller, effects))
        return;
    struct controller_state *c = &core->controllers[f->presence.controller - 1];
    const char *name = controllers_name(core, f->presence.controller, text);
    core->is_stale = true;
    effects->controller_list_changed |= (c->presence == PRESENCE_ABSENT) == f->presence.is_there;
    apply_stop(core, c, name, f, effects);
    if (!f->presence.is_there) {
        c->presence = PRESENCE_ABSENT;
        forget_reports(core, f->presence.controller);
        if (!c->is_missed)
            journal_add(effects, SEVERITY_WARNING, EVENT_CONTROLLER, name, "is absent%s%s",
                        f->presence.text[0] ? ": " : "", f->presence.text);
        c->is_missed = true;
        return;
    }
    if (c->run != f->presence.run) {
        forget_reports(core, f->presence.controller); /* it began anew: it has to look again */
        c->is_blind = c->is_lagging = false;
    }
    doubt_returning_majority(core, c);
    if (c->is_missed)
        journal_add(effects, SEVERITY_INFO, EVENT_CONTROLLER, name, "is back");
    if (c->file != f->presence.file && f->presence.text[0] != '\0')
        journal_add(effects, SEVERITY_INFO, EVENT_CONTROLLER, name, "%s", f->presence.text);
    c->presence = PRESENCE_THERE;
    c->is_missed = false;
    c->run = f->presence.run;
    c->rules = f->presence.rules;
    if (core->rules >= RULES_SAFE)
        c->fresh_ms = f->presence.fresh_ms;
    c->file = f->presence.file;
    apply_resolver(core, c, name, f, effects);
    follow_rules(core, effects);
}

/* A node may still hold the address of a service of which it is no longer a member. */
static void stale_held(struct core *core, int32_t node)
{
    for (int32_t i = 0; i < core_vip_count(core) && core->rules >= RULES_TRUTHFUL; i++)
        if (core_vip(core, i)->holder == node)
            stale_service(core, core_vip(core, i)->service);
}

static void reach_set(struct core *core, int32_t i, enum reach reach, const char *text,
                      struct effects *effects)
{
    struct node *node = core_node(core, i);
    if (node->reach == reach && strcmp(node->reach_text, text) == 0)
        return;
    if (node->reach != reach) {
        if (node->reach == REACH_DOWN)
            evidence_expire_node(core, i, true);
        node->reach_since_ms = core->at_ms;
        node->has_expired = false;
        node->keeping = KEEPING_UNTOLD;
        core->is_many_stale = true;
        stale_node(core, i);
        stale_held(core, i);
    }
    node->reach = (uint8_t)reach;
    if (core->rules >= RULES_SAFE) {
        node->answered_ms = reach == REACH_UP ? core->at_ms : 0;
        stale_node(core, i); /* it may be a target now (target_node.h) */
    }
    if (node->ask_order != 0) /* somebody waits for its answer */
        stale_node(core, i);
    node->ask_order = 0;
    text_copy(node->reach_text, sizeof(node->reach_text), text);
    journal_add(effects, reach == REACH_UP ? SEVERITY_INFO : SEVERITY_ERROR, EVENT_REACH,
                node->name, "%s%s%s",
                reach == REACH_UP ? "reachable over SSH" : "unreachable over SSH",
                text[0] ? ": " : "", text);
    if (reach == REACH_UP)
        fence_came_back(core, i, effects);
    for (int p = 0; reach == REACH_DOWN && p < PARENTS_MAX && node->parents[p] != NONE; p++)
        verdict_ask(core, core_node(core, node->parents[p])->checks, effects);
}

/* Who leads now may reach other nodes than the one before. */
static void reach_of_leader(struct core *core, struct effects *effects)
{
    for (int32_t i = 0; i < core_node_count(core); i++) {
        struct node *node = core_node(core, i);
        enum reach reach = (enum reach)node->reach_by[core->leader - 1];
        char text[TEXT_SIZE];
        text_format(text, sizeof(text), "%s does not reach it", core->leader_name);
        if (reach != REACH_UNKNOWN && reach != node->reach)
            reach_set(core, i, reach, reach == REACH_UP ? "" : text, effects);
    }
}

void controllers_apply_leader(struct core *core, const struct fact *f, struct effects *effects)
{
    if (!controllers_have_seat(f->leader.controller, effects))
        return;
    core->leader = f->leader.controller;
    if (core->rules >= RULES_SAFE)
        core->leads_ms = core->at_ms;
    core->is_stale = true;
    text_copy(core->leader_name, sizeof(core->leader_name), f->leader.name);
    for (uint32_t i = 0; i < CONTROLLERS_MAX; i++)
        core->controllers[i].presence = PRESENCE_UNCONFIRMED;
    journal_add(effects, SEVERITY_INFO, EVENT_LEADER, core->leader_name, "leads in term %llu",
                (unsigned long long)core->term);
    reach_of_leader(core, effects);
}

void controllers_apply_connectivity(struct core *core, const struct fact *f,
                                    struct effects *effects)
{
    char text[NAME_SIZE];
    if (!controllers_have_seat(f->connectivity.controller, effects))
        return;
    struct controller_state *c = &core->controllers[f->connectivity.controller - 1];
    core->is_stale = true;
    verdict_forget(core, f->connectivity.controller);
    text_copy(c->blind_reason, sizeof(c->blind_reason),
              f->connectivity.sees ? "" : f->connectivity.reason);
    if (c->is_blind == !f->connectivity.sees)
        return;
    c->is_blind = !f->connectivity.sees;
    effects->controller_list_changed = true;
    journal_add(effects, c->is_blind ? SEVERITY_WARNING : SEVERITY_INFO, EVENT_SIGHT,
                controllers_name(core, f->connectivity.controller, text), "%s%s%s",
                c->is_blind ? "cannot see" : "sees again", f->connectivity.reason[0] ? ": " : "",
                f->connectivity.reason);
}

void controllers_apply_lag(struct core *core, const struct fact *f, struct effects *effects)
{
    char text[NAME_SIZE];
    if (!controllers_have_seat(f->calm.controller, effects))
        return;
    struct controller_state *c = &core->controllers[f->calm.controller - 1];
    if (c->is_lagging == !f->calm.calm)
        return;
    c->is_lagging = !f->calm.calm;
    core->is_stale = true;
    text_copy(c->reason, sizeof(c->reason), f->calm.reason);
    journal_add(effects, c->is_lagging ? SEVERITY_WARNING : SEVERITY_INFO, EVENT_CALM,
                controllers_name(core, f->calm.controller, text), "%s%s%s",
                c->is_lagging ? "only observes for a while" : "runs normally again",
                f->calm.reason[0] ? ": " : "", f->calm.reason);
}

void controllers_apply_freeze(struct core *core, const struct fact *f, struct effects *effects)
{
    char name[NAME_SIZE];
    if (!controllers_have_seat(f->freeze.controller, effects))
        return;
    struct controller_state *c = &core->controllers[f->freeze.controller - 1];
    if (strcmp(c->frozen, f->freeze.text) == 0)
        return;
    text_copy(c->frozen, sizeof(c->frozen), f->freeze.text);
    if (c->frozen[0] == '\0')
        evidence_note_resume(core, NONE, NONE);
    stale_services(core);
    journal_add(effects, SEVERITY_WARNING, EVENT_FREEZE,
                controllers_name(core, f->freeze.controller, name), "%s%s",
                c->frozen[0] ? "frozen by a file 'freeze': " : "no longer frozen", c->frozen);
}

static void node_freeze(struct core *core, int32_t i, const char *text, struct effects *effects)
{
    struct node *node = core_node(core, i);
    if (strcmp(node->frozen, text) == 0)
        return;
    text_copy(node->frozen, sizeof(node->frozen), text);
    if (node->frozen[0] == '\0')
        evidence_note_resume(core, NONE, i);
    stale_node(core, i);
    journal_add(effects, SEVERITY_WARNING, EVENT_FREEZE, node->name, "%s%s",
                node->frozen[0] ? "frozen by a file 'freeze': " : "no longer frozen", node->frozen);
}

/* Rule 9 weighs the results of a controller by its login, so those from before it are stale. */
static void note_login(struct core *core, int32_t i, uint32_t seat, enum reach reach)
{
    enum reach before = (enum reach)core_node(core, i)->reach_by[seat - 1];
    core_node(core, i)->reach_by[seat - 1] = (uint8_t)reach;
    if (core->rules < RULES_HEALTH || before == reach)
        return;
    stale_node(core, i);
    if (before == REACH_DOWN && core_node(core, i)->reach == REACH_UP)
        evidence_expire_node(core, i, false);
}

/* A new leader reports each node with a duty again, when it has answered. */
static void note_answer(struct core *core, int32_t i, const struct fact *f, struct effects *effects)
{
    if (core->rules >= RULES_ALONE && core_node(core, i)->answered_ms < core->leads_ms) {
        core_node(core, i)->answered_ms = core->leads_ms;
        stale_node(core, i);
    }
    shutdown_apply(core, i, f->reach.is_leaving, effects);
}

void controllers_apply_reach(struct core *core, const struct fact *f, struct effects *effects)
{
    uint32_t seat = f->reach.controller;
    if (seat == 0 && !core->is_controller_list_known)
        seat = core->leader;
    int32_t i = core_find_node(core, f->reach.node);
    enum reach reach = f->reach.reachable ? REACH_UP : REACH_DOWN;
    if (i == NONE) {
        journal_add(effects, SEVERITY_INFO, EVENT_REFUSED, "reach", "there is no node '%s'",
                    f->reach.node);
        return;
    }
    bool is_told = seat != 0 ||
                   core->is_controller_list_known; /* before there is a leader, it is just taken */
    if (is_told && !controllers_have_seat(seat, effects))
        return;
    if (core->rules >= RULES_SAFE && f->reach.boot != 0)
        fence_note_boot(core, i, f, effects);
    if (is_told) /* after what a boot means: nobody reached it then */
        note_login(core, i, seat, reach);
    core_mark_to_diagnose(core, core_node(core, i));
    verdict_refresh_silence(core, i, effects);
    if (f->reach.guard != GUARD_UNTOLD && f->reach.guard != core_node(core, i)->guard) {
        core_node(core, i)->guard = f->reach.guard;
        stale_node(core, i);
    }
    if (f->reach.reachable)
        node_freeze(core, i, f->reach.frozen, effects);
    if (seat == core->leader) {
        reach_set(core, i, reach, f->reach.text, effects);
        stale_held(core, i); /* Whether it keeps them may change while it stays unreachable. */
    }
    if (seat == core->leader && reach == REACH_UP) {
        note_answer(core, i, f, effects);
        carrier_apply(core, i, f->reach.unlinked, f->reach.unlinked_count, effects);
    }
    partners_apply_reach(core, i, seat, f, effects);
    if (seat == core->leader && reach == REACH_DOWN && f->reach.has_expired &&
        profile_is_selected(core)) {
        core_node(core, i)->has_expired = true;
        stale_node(core, i);
    }
}
