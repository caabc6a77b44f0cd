#include "orchestrator/core/state/stale.h"

#include "orchestrator/core/ledger/activity.h"
#include "orchestrator/core/rules/dependencies.h"

#include <string.h>

enum mark {
    MARK_STALE,
    MARK_BUSY,
    MARK_CRITICAL,
    MARK_WORKING,
    MARK_HANDOVER,
    MARK_WAITING,
    MARK_ALIKE,
    MARK_UNPLANNED,
    MARKS
};

static size_t words_of(const struct core_shape *shape)
{
    return ((size_t)shape->services + 63) / 64;
}

size_t stale_words(const struct core_shape *shape)
{
    return MARKS * words_of(shape);
}

static uint64_t *marks_of(const struct core *core, enum mark mark)
{
    uint64_t *first = (uint64_t *)(void *)((char *)(uintptr_t)core + core->mark_offset);
    return first + (size_t)mark * words_of(&core->shape);
}

static void set_mark(struct core *core, enum mark mark, int32_t service, bool is_set)
{
    uint64_t *word = &marks_of(core, mark)[service / 64];
    uint64_t bit = UINT64_C(1) << (service % 64);
    *word = is_set ? *word | bit : *word & ~bit;
}

static bool has_mark(const struct core *core, enum mark mark, int32_t service)
{
    return (marks_of(core, mark)[service / 64] >> (service % 64) & 1U) != 0;
}

static int32_t next_mark(const struct core *core, enum mark mark, int32_t from)
{
    const uint64_t *marks = marks_of(core, mark);
    for (int32_t i = from; i < core_service_count(core);) {
        uint64_t rest = marks[i / 64] >> (i % 64);
        if (rest != 0)
            return i + __builtin_ctzll(rest);
        i = (i / 64 + 1) * 64;
    }
    return NONE;
}

int32_t stale_next(const struct core *core, int32_t service)
{
    return next_mark(core, MARK_STALE, service);
}

int32_t stale_next_busy(const struct core *core, int32_t service)
{
    return next_mark(core, MARK_BUSY, service);
}

int32_t stale_next_critical(const struct core *core, int32_t service)
{
    return next_mark(core, MARK_CRITICAL, service);
}

int32_t stale_next_alike(const struct core *core, int32_t service)
{
    return next_mark(core, MARK_ALIKE, service);
}

int32_t stale_next_working(const struct core *core, int32_t service)
{
    return next_mark(core, MARK_WORKING, service);
}

int32_t stale_next_handover(const struct core *core, int32_t service)
{
    return next_mark(core, MARK_HANDOVER, service);
}

int32_t stale_next_waiting(const struct core *core, int32_t service)
{
    return next_mark(core, MARK_WAITING, service);
}

int32_t stale_next_unplanned(const struct core *core, int32_t service)
{
    return next_mark(core, MARK_UNPLANNED, service);
}

bool stale_is_unplanned(const struct core *core, int32_t service)
{
    return core->rules >= RULES_PLANNER && has_mark(core, MARK_UNPLANNED, service);
}

void stale_replan(struct core *core, int32_t service)
{
    set_mark(core, MARK_UNPLANNED, service, true);
}

bool stale_has(const struct core *core, int32_t service)
{
    return has_mark(core, MARK_STALE, service);
}

void stale_settle(struct core *core, int32_t service)
{
    set_mark(core, MARK_STALE, service, false);
}

void stale_note_plan(struct core *core, int32_t service, int64_t wake_ms)
{
    set_mark(core, MARK_UNPLANNED, service, false);
    core_service(core, service)->plan_ms = wake_ms;
    core->plan_due_ms = wake_ms < core->plan_due_ms ? wake_ms : core->plan_due_ms;
}

void stale_find_unplanned(struct core *core)
{
    if (core->at_ms < core->plan_due_ms)
        return;
    core->plan_due_ms = NEVER_MS;
    for (int32_t i = 0; i < core_service_count(core); i++) {
        struct service *s = core_service(core, i);
        if (core->at_ms >= s->plan_ms) {
            set_mark(core, MARK_UNPLANNED, i, true);
            s->plan_ms = NEVER_MS;
        }
        core->plan_due_ms = s->plan_ms < core->plan_due_ms ? s->plan_ms : core->plan_due_ms;
    }
}

static int32_t *list_of(struct core *core, const struct check *check)
{
    switch ((enum scope)check->scope) {
    case SCOPE_MEMBER:
        return &core_member(core, check->target)->checks;
    case SCOPE_NODE:
        return &core_node(core, check->target)->checks;
    case SCOPE_VIP:
        break;
    }
    return &core_vip(core, check->target)->checks;
}

/* There may be thousands of inhibited services, which must not all be decided together. */
static void link_ties(struct core *core)
{
    for (int32_t i = 0; i < core_service_count(core); i++) {
        struct service *s = core_service(core, i);
        const struct tie *ties = core_service_more(core, s)->ties;
        for (int t = 0; t < DEPENDENCIES_MAX && ties[t].kind != DEPENDENCY_NONE; t++) {
            struct service *other = core_service(core, ties[t].other);
            if (ties[t].kind != DEPENDENCY_INHIBITED_BY)
                s->is_tied = other->is_tied = true;
            if (ties[t].kind == DEPENDENCY_APART)
                s->is_apart = other->is_apart = true;
            if (dependency_holds_actions(core, i, ties[t]))
                other->is_needed = true;
            other->inhibits |= ties[t].kind == DEPENDENCY_INHIBITED_BY;
            other->has_users |= ties[t].kind == DEPENDENCY_REQUIRES;
            other->has_followers |= ties[t].kind == DEPENDENCY_TOGETHER;
        }
    }
}

void stale_link_stops(struct core *core)
{
    bool has_grown = false;
    for (int32_t i = 0; i < core_service_count(core); i++) {
        struct service *s = core_service(core, i);
        s->is_stopped = core_service_more(core, s)->stop.since_ms != 0 && !s->is_observed;
        has_grown |= s->is_stopped;
    }
    while (has_grown) {
        has_grown = false;
        for (int32_t i = 0; i < core_service_count(core); i++) {
            struct service *s = core_service(core, i);
            if (s->is_stopped || !s->is_tied || s->is_observed ||
                dependency_find_stopped(core, i) == NONE)
                continue;
            s->is_stopped = has_grown = true;
        }
    }
}

static void link_parents(struct core *core)
{
    for (int32_t i = 0; i < core_node_count(core); i++)
        core_node(core, i)->is_parent = false;
    for (int32_t i = 0; i < core_node_count(core); i++) {
        const int32_t *parents = core_node(core, i)->parents;
        for (int p = 0; p < PARENTS_MAX && parents[p] != NONE; p++)
            core_node(core, parents[p])->is_parent = true;
    }
}

static void link_checks(struct core *core, int32_t first)
{
    for (int32_t i = core_check_count(core) - 1; i >= first; i--) {
        struct check *check = core_check(core, i);
        int32_t *list = list_of(core, check);
        check->next = *list;
        *list = i;
    }
}

static bool is_busy(const struct node *node)
{
    bool has_members = node->members != NONE && !(node->is_discovered && node->is_seen_only);
    return has_members || node->is_parent || node->may_fail || node->fence_timeout_ms > 0 ||
           node_is_condemned(node) || node->in_maintenance || node->leaving_ms != 0 ||
           node->ask_order != 0 || node->commands != 0;
}

static void find_busy_nodes(struct core *core)
{
    core->busy_nodes = (struct node_set){{0}};
    for (int32_t i = 0; i < core_node_count(core); i++)
        if (is_busy(core_node(core, i)))
            node_set_add(&core->busy_nodes, i);
}

void stale_link_appended(struct core *core, const struct core_shape *before)
{
    for (int32_t i = (int32_t)before->nodes; i < core_node_count(core); i++)
        core_node(core, i)->checks = core_node(core, i)->members = NONE;
    link_checks(core, (int32_t)before->checks);
    link_parents(core);
    find_busy_nodes(core);
    core->is_many_stale = core->is_fence_stale = true;
}

/* Each list is in the order of the policy: they are filled from behind. */
void stale_link(struct core *core)
{
    core->critical_nodes = core->silent_nodes = 0;
    for (int32_t i = 0; i < core_node_count(core); i++) {
        node_set_add(&core->nodes_to_diagnose, i);
        core->critical_nodes += core_node(core, i)->verdict == STATE_CRITICAL;
        core->silent_nodes += core_node(core, i)->is_silent;
    }
    for (int32_t i = 0; i < core_node_count(core); i++)
        core_node(core, i)->checks = core_node(core, i)->members = NONE;
    for (int32_t i = 0; i < core_service_count(core); i++)
        core_service(core, i)->vips = NONE;
    for (int32_t i = core_vip_count(core) - 1; i >= 0; i--) {
        struct vip *vip = core_vip(core, i);
        vip->checks = vip->next = NONE;
        if (vip->service == NONE)
            continue;
        if (vip->role_grace_ms != 0) {
            core_change_service(core, core_service(core, vip->service))->role_vip = i + 1;
            continue;
        }
        vip->next = core_service(core, vip->service)->vips;
        core_service(core, vip->service)->vips = i;
    }
    for (int32_t i = core_member_count(core) - 1; i >= 0; i--) {
        struct member *m = core_member(core, i);
        m->checks = NONE;
        m->next_on_node = core_node(core, m->node)->members;
        core_node(core, m->node)->members = i;
    }
    link_checks(core, 0);
    link_ties(core);
    stale_link_stops(core);
    link_parents(core);
    find_busy_nodes(core);
    for (int32_t i = 0; i < core_service_count(core); i++)
        stale_note(core, i);
    core_mark_all_stale(core);
}

void core_mark_all_stale(struct core *core)
{
    core->is_stale = core->is_many_stale = core->is_fence_stale = true;
    core->due_ms = 0;
    for (int32_t i = 0; i < core_node_count(core); i++)
        core_node(core, i)->is_fallen_stale = true;
}

void stale_service(struct core *core, int32_t service)
{
    if (service == NONE)
        return;
    set_mark(core, MARK_STALE, service, true);
    set_mark(core, MARK_UNPLANNED, service, true);
}

void stale_services(struct core *core)
{
    for (int32_t i = 0; i < core_service_count(core); i++)
        stale_service(core, i);
}

void stale_tied(struct core *core)
{
    for (int32_t i = 0; i < core_service_count(core); i++)
        if (core_service(core, i)->is_tied || core_service(core, i)->inhibits)
            stale_service(core, i);
}

static uint64_t add_to_digest(uint64_t digest, const void *record, size_t size)
{
    for (size_t at = 0; at + sizeof(digest) <= size; at += sizeof(digest)) {
        uint64_t word;
        memcpy(&word, (const char *)record + at, sizeof(word));
        digest = (digest ^ word) * UINT64_C(0x9e3779b97f4a7c15);
        digest ^= digest >> 32U;
    }
    return digest;
}

uint64_t stale_digest_tied(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    if (!s->is_tied || core->rules < RULES_PLANNER)
        return 0;
    uint64_t digest = add_to_digest(0, s, sizeof(*s));
    digest = add_to_digest(digest, core_service_more(core, s), sizeof(struct service_more));
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member *m = core_member(core, i);
        digest = add_to_digest(digest, m, sizeof(*m));
        digest = add_to_digest(digest, core_member_more(core, m), sizeof(struct member_more));
    }
    return digest;
}

void stale_dependents(struct core *core, int32_t service)
{
    if (core->rules < RULES_HEALTH || !core_service(core, service)->is_needed)
        return;
    for (int32_t i = 0; i < core_service_count(core); i++) {
        const struct tie *ties = core_service_more(core, core_service(core, i))->ties;
        for (int t = 0; t < DEPENDENCIES_MAX && ties[t].kind != DEPENDENCY_NONE; t++) {
            if (ties[t].other != service)
                continue;
            stale_service(core, i);
            stale_service(core, dependency_head(core, i));
        }
    }
}

static void stale_members(struct core *core, int32_t node)
{
    for (int32_t i = core_node(core, node)->members; i != NONE;
         i = core_member(core, i)->next_on_node)
        stale_service(core, core_member(core, i)->service);
}

static bool is_involved(const struct vip *vip, int32_t node)
{
    bool is_partner = false;
    for (uint8_t i = 0; i < vip->partner_count; i++)
        is_partner |= vip->partners[i] == node;
    return is_partner || vip->holder == node;
}

/* A node whose member has left the policy may still hold an address, or promise for one. */
void stale_node(struct core *core, int32_t node)
{
    bool may_hold = core->rules >= RULES_HEALTH && !core_node(core, node)->is_seen_only;
    for (int32_t i = 0; may_hold && i < core_vip_count(core); i++)
        if (is_involved(core_vip(core, i), node))
            stale_service(core, core_vip(core, i)->service);
    stale_members(core, node);
}

void stale_shared(struct core *core, int32_t node, int32_t service)
{
    if (core_node(core, node)->capacity > 0 || core_service(core, service)->is_tied)
        stale_members(core, node);
}

void stale_behind(struct core *core, int32_t node)
{
    if (!core_node(core, node)->is_parent)
        return;
    stale_services(core);
    core->is_many_stale = core->is_fence_stale = true;
}

static bool has_alike_members(const struct core *core, const struct service *s)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (core_member_more(core, core_member(core, i))->shared_cause == RULE_ALIKE)
            return true;
    return false;
}

void stale_note(struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    int64_t next_ms = activity_next_of_all_ms(core, s);
    core->due_ms = next_ms < core->due_ms ? next_ms : core->due_ms;
    set_mark(core, MARK_BUSY, service, activity_is_open(core, s));
    set_mark(core, MARK_CRITICAL, service, s->verdict == STATE_CRITICAL);
    set_mark(core, MARK_WORKING, service, activity_has_commands(core, s));
    set_mark(core, MARK_HANDOVER, service, activity_is_handover(s));
    set_mark(core, MARK_WAITING, service, activity_awaits_turn(core, s));
    set_mark(core, MARK_ALIKE, service, s->can_restart && has_alike_members(core, s));
}

/* Some may be due: all are looked at, and then none before the first of the others. */
static void find_due(struct core *core)
{
    core->due_ms = NEVER_MS;
    for (int32_t i = 0; i < core_service_count(core); i++) {
        int64_t next_ms = activity_next_of_all_ms(core, core_service(core, i));
        if (core->at_ms >= next_ms)
            stale_service(core, i);
        else if (next_ms < core->due_ms)
            core->due_ms = next_ms;
    }
}

void stale_due(struct core *core)
{
    if (core->at_ms >= core->due_ms)
        find_due(core);
    for (int32_t i = stale_next(core, 0); i != NONE; i = stale_next(core, i + 1)) {
        if (!core_service(core, i)->is_tied)
            continue;
        stale_tied(core);
        return;
    }
}
