#include "orchestrator/core/verdicts/onset.h"

/* Returns whether the onset has changed. `now` has the state that ends, and its time. */
static bool follow(const struct core *core, struct onset *onset, struct onset now, uint8_t next)
{
    bool is_problem = now.state != STATE_OK && now.state != STATE_UNKNOWN;
    if (core->rules >= RULES_REAL_TIME && is_problem && next == STATE_UNKNOWN && onset->at_ms == 0)
        *onset = now;
    else if (onset->at_ms != 0 && next != STATE_UNKNOWN && next != onset->state)
        *onset = (struct onset){0};
    else
        return false;
    return true;
}

static int64_t date(struct onset onset, uint8_t state, int64_t since_ms)
{
    return onset.at_ms != 0 && onset.state == state ? onset.at_ms : since_ms;
}

static uint8_t state_of_check(uint8_t verdict, bool is_urgent)
{
    return is_urgent ? ONSET_URGENT : verdict;
}

void onset_note_node(const struct core *core, struct node *node, enum state next)
{
    follow(core, &node->onset, (struct onset){node->since_ms, node->verdict}, (uint8_t)next);
}

void onset_note_member(struct core *core, struct member *member, enum state next)
{
    struct onset onset = core_member_more(core, member)->onset;
    if (follow(core, &onset, (struct onset){member->since_ms, member->verdict}, (uint8_t)next))
        core_change_member(core, member)->onset = onset;
}

void onset_note_service(struct core *core, struct service *service, enum state next)
{
    struct onset onset = core_service_more(core, service)->onset;
    const struct onset now = {service->state_since_ms, service->verdict};
    if (follow(core, &onset, now, (uint8_t)next))
        core_change_service(core, service)->onset = onset;
}

void onset_note_check(struct core *core, struct check *check, enum state before, bool was_urgent)
{
    struct onset onset = core_check_more(core, check)->onset;
    const struct onset now = {check->since_ms, state_of_check((uint8_t)before, was_urgent)};
    if (follow(core, &onset, now, state_of_check(check->verdict, check->is_urgent)))
        core_change_check(core, check)->onset = onset;
}

static struct onset hand_down(struct onset onset, uint8_t state, int64_t since_ms)
{
    if (state != STATE_UNKNOWN)
        onset = (struct onset){date(onset, state, since_ms), state};
    return onset.state == STATE_CRITICAL || onset.state == ONSET_URGENT ? onset : (struct onset){0};
}

void onset_follow_rename(struct core *next, struct check *check, const struct core *old,
                         const struct check *former)
{
    if (former->told == STATE_OK || former->scope == SCOPE_VIP)
        return;
    core_change_check(next, check)->onset =
        hand_down(core_check_more(old, former)->onset,
                  state_of_check(former->verdict, former->is_urgent), former->since_ms);
    if (former->scope == SCOPE_NODE) {
        const struct node *node = core_node(old, former->target);
        core_node(next, check->target)->onset =
            hand_down(node->onset, node->verdict, node->since_ms);
        return;
    }
    const struct member *m = core_member(old, former->target);
    const struct service *s = core_service(old, m->service);
    struct member *heir = core_member(next, check->target);
    core_change_member(next, heir)->onset =
        hand_down(core_member_more(old, m)->onset, m->verdict, m->since_ms);
    core_change_service(next, core_service(next, heir->service))->onset =
        hand_down(core_service_more(old, s)->onset, s->verdict, s->state_since_ms);
}

int64_t onset_of_node(const struct node *node)
{
    return date(node->onset, node->verdict, node->since_ms);
}

int64_t onset_of_member(const struct core *core, const struct member *member)
{
    return date(core_member_more(core, member)->onset, member->verdict, member->since_ms);
}

int64_t onset_of_service(const struct core *core, const struct service *service)
{
    return date(core_service_more(core, service)->onset, service->verdict, service->state_since_ms);
}

int64_t onset_of_check(const struct core *core, const struct check *check)
{
    return date(core_check_more(core, check)->onset,
                state_of_check(check->verdict, check->is_urgent), check->since_ms);
}
