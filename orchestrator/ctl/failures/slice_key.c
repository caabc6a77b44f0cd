/* Each object is hashed whole, after clearing what cannot change an outcome. A field that is added
 * to the core is therefore part of the key: that can cost time, but hides no finding. */
#include "orchestrator/ctl/failures/slice.h"

#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/verdicts/controllers.h"

#include <string.h>
#include <xxhash.h>

#define CLEAR(field) memset(&(field), 0, sizeof(field))

static void add(struct slice_key *key, const void *bytes, size_t size)
{
    XXH128_hash_t hash = XXH3_128bits_withSeed(bytes, size, key->low);
    key->low = hash.low64;
    key->high = key->high * 31 + hash.high64;
}

/* Only whether there is one. */
static void flatten_text(char text[TEXT_SIZE])
{
    char is_set = text[0] != '\0';
    memset(text, 0, TEXT_SIZE);
    text[0] = is_set;
}

static void drop_expired(const struct core *core, struct budget *budget, int64_t window_ms)
{
    struct budget kept = *budget;
    memset(budget, 0, sizeof(*budget));
    budget->count = budget_used(&kept, core->at_ms, window_ms);
    memcpy(budget->at_ms, kept.at_ms, budget->count * sizeof(kept.at_ms[0]));
}

static int64_t unless_older(const struct core *core, int64_t at_ms, int64_t age_ms)
{
    return at_ms + age_ms > core->at_ms ? at_ms : 0;
}

static void add_node(struct slice_key *key, const struct node *from)
{
    struct node node;
    memcpy(&node, from, sizeof(node));
    CLEAR(node.name), CLEAR(node.address), CLEAR(node.port), CLEAR(node.boot);
    CLEAR(node.reach_text), CLEAR(node.fence_text), CLEAR(node.lost_checks);
    CLEAR(node.outage), CLEAR(node.onset), CLEAR(node.maintenance_author),
        CLEAR(node.maintenance_reason);
    flatten_text(node.frozen);
    node.since_ms = node.answered_ms = node.asked_ms = node.maintenance_since_ms = 0;
    node.fallen_ms = node.failed_ms = node.excused_until_ms = 0;
    node.diagnosis = 0;
    node.is_to_diagnose = node.may_fail = false;
    if (node_is_reached(&node))
        node.reach_since_ms = 0;
    add(key, &node, sizeof(node));
}

static void add_service(struct slice_key *key, const struct core *core, const struct service *from)
{
    const struct service_settings *settings = service_settings(from);
    struct service s;
    struct service_more more;
    memcpy(&s, from, sizeof(s));
    memcpy(&more, core_service_more(core, from), sizeof(more));
    s.name_at = s.settings_at = 0;
    s.since_ms = s.back_ms = s.placing_ms = 0;
    s.state_since_ms = s.is_needed && s.verdict == STATE_CRITICAL
                           ? unless_older(core, s.state_since_ms, ALIKE_MS)
                           : 0;
    s.has_more = false;
    ledger_forget_move(&s);
    CLEAR(more.onset);
    drop_expired(core, &more.moves, settings->moves_window_ms);
    drop_expired(core, &more.site.moves, settings->moves_window_ms);
    drop_expired(core, &more.lapses, STRETCH_MS);
    if (more.moves.count == 0)
        more.moved_ms = unless_older(core, more.moved_ms, settings->hold_down_ms);
    if (more.calm_from_ms <= core->at_ms)
        more.calm_from_ms = 0;
    if (!s.failback_auto)
        more.better_since_ms = 0;
    if (more.after_order == 0)
        more.after_ms = more.after_member = 0;
    add(key, &s, sizeof(s));
    add(key, &more, sizeof(more));
    add(key, settings, sizeof(*settings));
}

static void add_member(struct slice_key *key, const struct core *core, const struct member *from)
{
    const struct service *s = core_service(core, from->service);
    struct member m;
    struct member_more more;
    memcpy(&m, from, sizeof(m));
    memcpy(&more, core_member_more(core, from), sizeof(more));
    m.since_ms = 0;
    m.has_more = false;
    m.priority = 0; /* its rank */
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        m.priority += core_member(core, i)->priority < from->priority;
    more.order = 0;
    CLEAR(more.onset);
    drop_expired(core, &more.restarts, service_settings(s)->restart_window_ms);
    drop_expired(core, &more.falls, service_settings(s)->flaps_window_ms);
    more.avoid_until_ms = unless_older(core, more.avoid_until_ms, AVOID_UNREADY_MS);
    more.left_until_ms = unless_older(core, more.left_until_ms, 0);
    more.stale_until_ms = unless_older(core, more.stale_until_ms, 0);
    more.was_cut_off &= more.stale_until_ms != 0;
    more.was_restarted &= more.stale_until_ms != 0;
    flatten_text(more.unready);
    memset(more.warning, 0, sizeof(more.warning));
    more.is_hint = false;
    add(key, &m, sizeof(m));
    add(key, &more, sizeof(more));
}

static void add_check(struct slice_key *key, const struct core *core, const struct check *from)
{
    struct check check;
    memcpy(&check, from, sizeof(check));
    check.id = 0;
    check.since_ms = 0;
    check.has_more = false;
    CLEAR(check.answers);
    add(key, &check, sizeof(check));
    add(key, &core_check_more(core, from)->census, sizeof(struct census));
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct opinion *o = core_opinion(core, from, seat);
        const uint8_t fields[] = {o->state, o->suspect, o->attempts, o->failing,
                                  o->failing_percent};
        if (o->is_known)
            add(key, fields, sizeof(fields));
    }
}

static void add_vip(struct slice_key *key, const struct core *core, const struct vip *from)
{
    struct vip vip;
    memcpy(&vip, from, sizeof(vip));
    CLEAR(vip.name), CLEAR(vip.address), CLEAR(vip.interface);
    vip.order = vip.grant_term = 0;
    vip.since_ms = 0;
    vip.granted_ms = vip.granted_ms > 0;
    drop_expired(core, &vip.put_backs, STRETCH_MS);
    vip.moved_ms = unless_older(core, vip.moved_ms,
                                service_settings(core_service(core, vip.service))->hold_down_ms);
    add(key, &vip, sizeof(vip));
}

struct slice_key slice_key(const struct core *core)
{
    struct slice_key key = {0, 0};
    const struct core_shape *shape = &core->shape;
    const uint32_t counts[] = {shape->nodes, shape->services, shape->members, shape->checks,
                               shape->vips};
    add(&key, counts, sizeof(counts));
    add(&key, core->left, sizeof(core->left));
    add(&key, core->pauses, core->pause_count * sizeof(core->pauses[0]));
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        int32_t node = controllers_node(core, seat);
        add(&key, &node, sizeof(node));
    }
    for (int32_t i = 0; i < core_node_count(core); i++)
        add_node(&key, core_node(core, i));
    for (int32_t i = 0; i < core_service_count(core); i++)
        add_service(&key, core, core_service(core, i));
    for (int32_t i = 0; i < core_member_count(core); i++)
        add_member(&key, core, core_member(core, i));
    for (int32_t i = 0; i < core_check_count(core); i++)
        add_check(&key, core, core_check(core, i));
    for (int32_t i = 0; i < core_vip_count(core); i++)
        add_vip(&key, core, core_vip(core, i));
    for (uint32_t i = 0; i < shape->replications; i++) {
        const struct replication *r = replication_at(core, i);
        const struct service *s = core_service(core, r->service);
        add(&key, r, sizeof(*r));
        add(&key, replication_replica(core, r, s->member_first),
            (size_t)s->member_count * sizeof(struct replica));
    }
    return key;
}
