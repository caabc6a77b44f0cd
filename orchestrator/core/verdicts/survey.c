#include "orchestrator/core/verdicts/survey.h"

#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/verdicts/distribution.h"

#include <string.h>

uint32_t survey_count(uint32_t seats)
{
    uint32_t count = 0;
    for (; seats != 0; seats &= seats - 1)
        count++;
    return count;
}

uint32_t survey_only(uint32_t seats)
{
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        if (seats == SEAT_BIT(seat))
            return seat;
    return 0;
}

static bool is_there(const struct core *core, uint32_t seat)
{
    const struct controller_state *c = &core->controllers[seat - 1];
    if (!core->is_controller_list_known)
        return !c->is_blind;
    return c->is_member && c->looks && c->presence != PRESENCE_ABSENT && !c->is_blind;
}

bool survey_counts(const struct core *core, uint32_t seat)
{
    if (!is_there(core, seat) || !core->controllers[seat - 1].is_lagging)
        return is_there(core, seat);
    for (uint32_t other = 1; other <= CONTROLLERS_MAX && core->is_controller_list_known; other++)
        if (is_there(core, other) && !core->controllers[other - 1].is_lagging)
            return false;
    return true;
}

bool survey_has_member(const struct core *core, int32_t node)
{
    return core_node(core, node)->members != NONE;
}

bool survey_is_lost(enum cause cause)
{
    return cause == CAUSE_SILENT || cause == CAUSE_UNREACHABLE;
}

/* The cause is that of the newest answer: with attempts it says nothing about the opinion. */
bool survey_is_elsewhere(const struct check *check, const struct opinion *o)
{
    return check->asks_holder && o->is_known && o->state == STATE_UNKNOWN &&
           (o->cause == CAUSE_NONE || o->attempts > 0);
}

int32_t survey_node(const struct core *core, const struct check *check)
{
    if (check->scope == SCOPE_NODE)
        return check->target;
    if (check->scope == SCOPE_MEMBER)
        return core_member(core, check->target)->node;
    return core_vip(core, check->target)->holder;
}

/* By its newest answer; what most think well has to look bad more than once. */
static bool is_bad(const struct check *check, const struct opinion *o)
{
    uint8_t newest = o->attempts > 0 ? o->suspect : o->state;
    return newest != STATE_OK && (check->verdict != STATE_OK || o->state != STATE_OK);
}

bool survey_has_bad_opinion(const struct core *core, int32_t i)
{
    const struct check *check = core_check(core, i);
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct opinion *o = core_opinion(core, check, seat);
        if (o->is_known && is_bad(check, o) && !survey_is_elsewhere(check, o) &&
            survey_counts(core, seat))
            return true;
    }
    return false;
}

struct check_views survey_views(const struct core *core, int32_t i)
{
    const struct check *check = core_check(core, i);
    struct check_views sight = {.good = 0};
    struct assignment assignment;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct opinion *o = core_opinion(core, check, seat);
        if (!survey_counts(core, seat) || !o->is_known) {
            bool looks =
                core->is_controller_list_known && core_runs_check(core, i, seat, &assignment);
            if (looks && survey_counts(core, seat))
                sight.waiting |= SEAT_BIT(seat);
            else if (looks)
                sight.unable |= SEAT_BIT(seat);
        } else if (survey_is_elsewhere(check, o)) {
            continue;
        } else if (is_bad(check, o)) {
            sight.bad |= SEAT_BIT(seat);
            sight.by_cause[o->cause] |= SEAT_BIT(seat);
        } else {
            sight.good |= SEAT_BIT(seat);
        }
    }
    return sight;
}

static int32_t first_member_check(const struct core *core, int32_t member)
{
    while (member != NONE && core_member(core, member)->checks == NONE)
        member = core_member(core, member)->next_on_node;
    return member == NONE ? NONE : core_member(core, member)->checks;
}

int32_t survey_first_check(const struct core *core, int32_t i)
{
    const struct node *node = core_node(core, i);
    return node->checks != NONE ? node->checks : first_member_check(core, node->members);
}

int32_t survey_next_check(const struct core *core, int32_t i)
{
    const struct check *check = core_check(core, i);
    if (check->next != NONE)
        return check->next;
    return first_member_check(core, check->scope == SCOPE_NODE
                                        ? core_node(core, check->target)->members
                                        : core_member(core, check->target)->next_on_node);
}

/* ---------------------------------------------------------------- counting */

/* A check over SSH that could not be run is no answer from the node, and no failure of its network
 * either: only the SSH port may be blocked. */
static bool was_not_run(const struct core *core, const struct opinion *o)
{
    return core->rules >= RULES_TRUTHFUL && o->state == STATE_UNKNOWN && o->attempts == 0 &&
           (o->cause == CAUSE_NONE || survey_is_lost((enum cause)o->cause));
}

/* Of a seat that tells something; CAUSE_NONE: it sees it well. */
static enum cause cause_of(const struct core *core, const struct check *check, uint32_t seat)
{
    const struct opinion *o = core_opinion(core, check, seat);
    return is_bad(check, o) ? (enum cause)o->cause : CAUSE_NONE;
}

static uint32_t counting_seats(const struct core *core)
{
    uint32_t seats = 0;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        if (survey_counts(core, seat))
            seats |= SEAT_BIT(seat);
    return seats;
}

static struct answers answers_to(const struct core *core, const struct check *check,
                                 uint32_t counting)
{
    struct answers answers = {.known = 0};
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        uint16_t bit = (uint16_t)(counting & SEAT_BIT(seat));
        if (bit == 0 || !core_opinion(core, check, seat)->is_known ||
            survey_is_elsewhere(check, core_opinion(core, check, seat)) ||
            was_not_run(core, core_opinion(core, check, seat)))
            continue;
        enum cause cause = cause_of(core, check, seat);
        answers.known |= bit;
        if (cause == CAUSE_NAME)
            answers.name |= bit;
        else if (cause == CAUSE_LOCAL)
            answers.local |= bit;
        else if (cause == CAUSE_REPORTED)
            answers.reported |= bit;
        else if (survey_is_lost(cause))
            answers.lost |= bit;
    }
    return answers;
}

/* Is it so from this seat, and otherwise from hardly any? */
static bool is_rare(uint32_t seats, uint32_t seat, uint32_t known)
{
    return seats == SEAT_BIT(seat) ||
           ((seats & SEAT_BIT(seat)) != 0 && 2 * survey_count(seats) < survey_count(known));
}

static void count_answers(struct core *core, const struct check *check, int32_t by)
{
    const struct answers *answers = &check->answers;
    if (survey_count(answers->known) < 2 && !check->is_quiet)
        return;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        struct dissent *dissent = &core->controllers[seat - 1].dissent;
        if ((answers->known & SEAT_BIT(seat)) == 0)
            continue;
        dissent->asked += by;
        dissent->lost += is_rare(answers->lost, seat, answers->known) ? by : 0;
        dissent->name += is_rare(answers->name, seat, answers->known) ? by : 0;
        dissent->local += is_rare(answers->local, seat, answers->known) ? by : 0;
    }
}

/* One controller runs a quiet check for all. After a restart, it is quiet before it has run. */
static bool speaks_for_all(const struct core *core, const struct check *check)
{
    return check->is_quiet && (check->answers.known != 0 || core->rules < RULES_EVIDENCE ||
                               distribution_has_observers(core, check));
}

/* Who cannot ask, or does not find the name, says nothing about the node. Controllers that stand by
 * for a check that is OK are presumed to agree: else one filtered port would look like a dead node.
 */
static void count_lost_checks(struct core *core, const struct check *check, int32_t by)
{
    const struct answers *answers = &check->answers;
    uint32_t asked =
        answers->known & ~(uint32_t)(answers->name | answers->local | answers->reported);
    if (check->scope == SCOPE_VIP || (check->asks_fence && core->rules >= RULES_PLANNER))
        return; /* A fence device also answers for a node that is dead. */
    if (check->is_opaque && check->scope == SCOPE_NODE && core->rules >= RULES_EVIDENCE)
        asked &= answers->lost; /* So may the plugin for its backup. */
    else if (speaks_for_all(core, check))
        asked = SEAT_BIT(CONTROLLERS_MAX + 1) - 1;
    struct node *node = core_node(core, survey_node(core, check));
    for (uint32_t seat = 1; asked >> (seat - 1) != 0; seat++) {
        node->lost_checks[seat - 1].asked += (asked & SEAT_BIT(seat)) != 0 ? by : 0;
        node->lost_checks[seat - 1].lost += (answers->lost & SEAT_BIT(seat)) != 0 ? by : 0;
    }
    core_mark_to_diagnose(core, node);
}

static void count(struct core *core, const struct check *check, int32_t by)
{
    count_answers(core, check, by);
    count_lost_checks(core, check, by);
}

void survey_check(struct core *core, int32_t i)
{
    struct check *check = core_check(core, i);
    count(core, check, -1);
    check->answers = answers_to(core, check, counting_seats(core));
    check->is_quiet = distribution_is_quiet(core, check);
    count(core, check, 1);
}

void survey_refresh(struct core *core)
{
    uint32_t counting = counting_seats(core);
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        core->controllers[seat - 1].dissent = (struct dissent){.asked = 0};
    for (int32_t i = 0; i < core_node_count(core); i++) {
        memset(core_node(core, i)->lost_checks, 0, sizeof(core_node(core, i)->lost_checks));
        core_mark_to_diagnose(core, core_node(core, i));
    }
    for (int32_t i = 0; i < core_check_count(core); i++) {
        core_check(core, i)->answers = answers_to(core, core_check(core, i), counting);
        core_check(core, i)->is_quiet = distribution_is_quiet(core, core_check(core, i));
        count(core, core_check(core, i), 1);
    }
}

/* ---------------------------------------------------------------- questions */

/* Of a node that has only checks over SSH, or plugins that name no cause, the sessions are all that
 * can be lost. */
static bool has_lost_session(const struct core *core, int32_t node, uint32_t seat)
{
    /* The result of a slow check may be older than the session. */
    if (core->rules >= RULES_EVIDENCE && core_node(core, node)->reach_by[seat - 1] == REACH_UP)
        return false;
    for (int32_t i = survey_first_check(core, node); i != NONE; i = survey_next_check(core, i)) {
        const struct opinion *o = core_opinion(core, core_check(core, i), seat);
        if (o->is_known && was_not_run(core, o) && o->cause != CAUSE_NONE)
            return true;
        if (o->is_known && o->cause == CAUSE_REPORTED && o->state == STATE_CRITICAL &&
            core_node(core, node)->reach_by[seat - 1] == REACH_DOWN)
            return true;
    }
    return false;
}

struct ground survey_ground(const struct core *core, int32_t i)
{
    const struct node *node = core_node(core, i);
    struct ground g = {.hear = 0};
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        if (!survey_counts(core, seat))
            continue;
        struct lost_checks r = node->lost_checks[seat - 1];
        if (r.asked > 0 ? r.lost == r.asked : has_lost_session(core, i, seat))
            g.lose |= SEAT_BIT(seat);
        else if (r.asked > 0)
            g.hear |= SEAT_BIT(seat);
        if (r.lost > 0 && r.lost < r.asked)
            g.part |= SEAT_BIT(seat);
        if (node->reach_by[seat - 1] == REACH_UP)
            g.ssh_up |= SEAT_BIT(seat);
        if (node->reach_by[seat - 1] == REACH_DOWN)
            g.ssh_down |= SEAT_BIT(seat);
    }
    return g;
}

/* Who holds an address changes while a step goes on: not counted as a node. */
bool survey_loses_several(const struct core *core, uint32_t seat)
{
    int32_t lost = NONE;
    for (int32_t i = 0; i < core_check_count(core); i++) {
        const struct check *check = core_check(core, i);
        const struct answers *answers = &check->answers;
        if (check->scope == SCOPE_VIP || survey_count(answers->known) < 2 ||
            !is_rare(answers->lost, seat, answers->known))
            continue;
        int32_t node = survey_node(core, check);
        if (lost != NONE && lost != node)
            return true;
        lost = node;
    }
    return false;
}

int32_t survey_example(const struct core *core, uint32_t seat, enum cause cause)
{
    for (int32_t i = 0; i < core_check_count(core); i++) {
        const struct answers *answers = &core_check(core, i)->answers;
        uint32_t seats = cause == CAUSE_NAME ? answers->name : answers->local;
        if (survey_count(answers->known) > 1 && is_rare(seats, seat, answers->known))
            return i;
    }
    return NONE;
}

bool core_is_elsewhere(const struct core *core, int32_t i)
{
    const struct check *check = core_check(core, i);
    bool has_looked = false;
    if (site_excuses_check(core, check))
        return true;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct opinion *o = core_opinion(core, check, seat);
        if (o->is_known && !survey_is_elsewhere(check, o))
            return false;
        has_looked |= o->is_known;
    }
    return has_looked && !check->is_known; /* observers may tell something */
}
