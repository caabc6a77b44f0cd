#include "orchestrator/core/verdicts/controllers.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/journal.h"

bool controllers_have_seat(uint32_t controller, struct effects *effects)
{
    if (controller >= 1 && controller <= CONTROLLERS_MAX)
        return true;
    journal_add(effects, SEVERITY_WARNING, EVENT_REFUSED, "controller", "there is no controller %u",
                controller);
    return false;
}

const char *controllers_name(const struct core *core, uint32_t seat, char text[NAME_SIZE])
{
    const struct controller_state *c = &core->controllers[seat - 1];
    if (c->name[0] != '\0')
        return c->name;
    text_format(text, NAME_SIZE, "controller %u", seat);
    return text;
}

int32_t controllers_node(const struct core *core, uint32_t seat)
{
    const struct controller_state *c = &core->controllers[seat - 1];
    if (!c->is_member)
        return NONE;
    return c->node > 0 ? c->node - 1 : core_find_node(core, c->name);
}

bool controllers_is_leader_isolated(const struct core *core)
{
    uint32_t others = 0;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct controller_state *c = &core->controllers[seat - 1];
        if (seat == core->leader || !c->is_member)
            continue;
        if (c->presence != PRESENCE_ABSENT)
            return false;
        others++;
    }
    return others > 0 && core->leader != 0 && core->controllers[core->leader - 1].is_blind;
}

uint32_t core_longest_fresh_ms(const struct core *core)
{
    uint32_t longest_ms = 0;
    for (uint32_t i = 0; i < CONTROLLERS_MAX; i++)
        if (core->controllers[i].fresh_ms > longest_ms)
            longest_ms = core->controllers[i].fresh_ms;
    return longest_ms;
}

uint32_t controllers_stop_lease_ms(const struct core *core)
{
    uint32_t longest_ms = 0;
    for (uint32_t i = 0; i < CONTROLLERS_MAX; i++)
        if (core->controllers[i].stop_lease_ms > longest_ms)
            longest_ms = core->controllers[i].stop_lease_ms;
    return longest_ms;
}

static bool is_able(const struct core *core, uint32_t seat)
{
    const struct controller_state *c = &core->controllers[seat - 1];
    if (c->is_blind || !core->is_controller_list_known)
        return !c->is_blind;
    return c->is_member && c->looks && c->presence == PRESENCE_THERE;
}

/* Who lagged leaves the judgement to the others, if there are any; alone it just does not act. */
bool core_sees(const struct core *core, uint32_t seat)
{
    if (!is_able(core, seat) || !core->controllers[seat - 1].is_lagging)
        return is_able(core, seat);
    for (uint32_t other = 1; other <= CONTROLLERS_MAX && core->is_controller_list_known; other++)
        if (is_able(core, other) && !core->controllers[other - 1].is_lagging)
            return false;
    return true;
}

bool core_controller_is_well(const struct core *core, uint32_t seat, char trouble[LINE_SIZE])
{
    const struct controller_state *c = &core->controllers[seat - 1];
    trouble[0] = '\0';
    if (c->presence == PRESENCE_ABSENT)
        text_copy(trouble, LINE_SIZE, _("absent: the leader receives nothing from it"));
    else if (c->presence == PRESENCE_UNCONFIRMED)
        text_copy(trouble, LINE_SIZE, _("has not reported since the leader changed"));
    else if (c->is_blind)
        text_format(trouble, LINE_SIZE, _("cannot see: %s"), c->blind_reason);
    else if (c->is_lagging)
        text_format(trouble, LINE_SIZE, _("only watches: %s"), c->reason);
    return trouble[0] == '\0';
}

bool core_is_gathered(const struct core *core, uint32_t *there, uint32_t *awaited)
{
    uint32_t all = 0, present = 0, unconfirmed = 0;
    for (uint32_t i = 0; i < CONTROLLERS_MAX; i++) {
        const struct controller_state *c = &core->controllers[i];
        if (!c->is_member || !c->looks)
            continue;
        all++;
        present += c->presence == PRESENCE_THERE;
        unconfirmed += c->presence == PRESENCE_UNCONFIRMED;
    }
    if (there != NULL)
        *there = present;
    if (awaited != NULL)
        *awaited = unconfirmed;
    return !core->is_controller_list_known || 2 * present > all || unconfirmed == 0;
}

bool core_file_differs(const struct core *core, uint32_t seat)
{
    const struct controller_state *c = &core->controllers[seat - 1];
    return c->is_member && c->file != 0 && c->file != core->policy_file;
}

uint32_t controllers_nodes_reached(const struct core *core, uint32_t seat)
{
    uint32_t count = 0;
    for (int32_t i = 0; i < core_node_count(core); i++)
        count += core_has_prompt_reach(core, core_node(core, i)) &&
                 core_node(core, i)->reach_by[seat - 1] == REACH_UP;
    return count;
}

bool core_reaches_all_of(const struct core *core, uint32_t seat, uint32_t other)
{
    for (int32_t i = 0; i < core_node_count(core); i++) {
        const struct node *node = core_node(core, i);
        if (core_has_prompt_reach(core, node) && node->reach_by[other - 1] == REACH_UP &&
            node->reach_by[seat - 1] != REACH_UP)
            return false;
    }
    return true;
}

uint32_t core_better_leader(const struct core *core)
{
    if (core->leader == 0)
        return 0;
    uint32_t best = 0, most = controllers_nodes_reached(core, core->leader);
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        if (seat == core->leader || !core->controllers[seat - 1].votes || !core_sees(core, seat))
            continue;
        uint32_t count = controllers_nodes_reached(core, seat);
        if (count > most && core_reaches_all_of(core, seat, core->leader)) {
            best = seat;
            most = count;
        }
    }
    return best;
}

uint32_t controllers_elect(const struct core *core, uint32_t failed_seats, bool is_one_enough)
{
    uint32_t voters = 0, running = 0, leader = 0;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct controller_state *c = &core->controllers[seat - 1];
        bool runs = c->presence != PRESENCE_ABSENT && (failed_seats >> seat & 1) == 0;
        if (!c->is_member || (!c->votes && c->looks)) /* A witness votes, but never leads. */
            continue;
        voters++;
        running += runs;
        if (c->votes && runs && (leader == 0 || seat == core->leader))
            leader = seat;
    }
    return is_one_enough || 2 * running > voters ? leader : 0;
}

uint32_t controllers_successor(const struct core *core)
{
    uint32_t best = 0, most = 0, least = UINT32_MAX;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        if (seat == core->leader || !core->controllers[seat - 1].votes)
            continue;
        uint32_t count = core_sees(core, seat) ? controllers_nodes_reached(core, seat) : 0;
        if (count < least)
            least = count;
        if (count > most) {
            best = seat;
            most = count;
        }
    }
    return most > least ? best : 0;
}

int64_t controllers_lost_node_ms(const struct core *core, const struct node *node)
{
    bool is_untried = core->rules >= RULES_PLANNER && core->leader != 0 &&
                      node->reach_by[core->leader - 1] == REACH_UNKNOWN;
    return is_untried && core->leads_ms > node->reach_since_ms ? core->leads_ms
                                                               : node->reach_since_ms;
}
