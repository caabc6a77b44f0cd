/* Snapshots. One visitor walks the state in one order and counts, writes or reads, so that the
 * three can never disagree. */
#include "orchestrator/core/state/snapshot.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/state/snapshot_visit.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/core/verdicts/survey.h"

#include <string.h>

/* Nodes that were left, newest first; NONE ends the list. */
static void visit_left(struct visit *v, struct core *core)
{
    for (int i = 0; i < BUDGET_MAX; i++) {
        visit_index(v, &core->left[i].node, core_node_count(core));
        if (core->left[i].node == NONE)
            return;
        visit_time(v, &core->left[i].at_ms);
    }
}

static void visit_pauses(struct visit *v, struct core *core)
{
    visit_u32(v, &core->pause_count);
    if (core->pause_count > PAUSES_MAX) {
        core->pause_count = 0;
        v->failed = true;
    }
    for (uint32_t i = 0; i < core->pause_count; i++) {
        struct pause *pause = &core->pauses[i];
        visit_index(v, &pause->service, core_service_count(core));
        visit_index(v, &pause->node, core_node_count(core));
        visit_time(v, &pause->since_ms);
        visit_time(v, &pause->until_ms);
        visit_text(v, pause->author, sizeof(pause->author));
        visit_text(v, pause->reason, sizeof(pause->reason));
        if (pause->service == NONE && pause->node == NONE)
            v->failed = true;
    }
}

static void visit_controller(struct visit *v, struct controller_state *c)
{
    visit_text(v, c->name, sizeof(c->name));
    visit_bool(v, &c->is_member);
    visit_bool(v, &c->looks);
    visit_bool(v, &c->votes);
    visit_u8(v, &c->presence, PRESENCE_ABSENT + 1);
    visit_bool(v, &c->is_missed);
    visit_u64(v, &c->run);
    visit_u64(v, &c->forgotten_index);
    visit_u32(v, &c->rules);
    visit_u64(v, &c->file);
    visit_bool(v, &c->is_blind);
    visit_bool(v, &c->is_lagging);
    visit_text(v, c->blind_reason, sizeof(c->blind_reason));
    visit_text(v, c->reason, sizeof(c->reason));
    visit_text(v, c->frozen, sizeof(c->frozen));
    if (v->version >= VERSION_SAFE)
        visit_u32(v, &c->fresh_ms);
    if (v->version < VERSION_DATA)
        return;
    visit_bool(v, &c->is_stopping);
    visit_u32(v, &c->stop_lease_ms);
    v->failed |= c->stop_lease_ms > LEASE_MAX_MS;
    if (v->version < VERSION_HEALTH)
        return;
    visit_u8(v, &c->resolver, STATE_CRITICAL + 1);
    visit_text(v, c->unresolved, sizeof(c->unresolved));
}

static void visit_head(struct visit *v, struct core *core)
{
    visit_u64(v, &core->index);
    visit_u64(v, &core->term);
    visit_u32(v, &core->leader);
    if (core->leader > CONTROLLERS_MAX)
        v->failed = true;
    visit_text(v, core->leader_name, sizeof(core->leader_name));
    visit_time(v, &core->at_ms);
    visit_time(v, &core->wall_ms);
    visit_bool(v, &core->is_paused);
    visit_time(v, &core->paused_since_ms);
    visit_text(v, core->paused_author, sizeof(core->paused_author));
    visit_text(v, core->paused_reason, sizeof(core->paused_reason));
    visit_time(v, &core->paused_until_ms);
    visit_u32(v, &core->rules);
    visit_bool(v, &core->is_controller_list_known);
    for (int i = 0; i < CONTROLLERS_MAX; i++)
        visit_controller(v, &core->controllers[i]);
    visit_budget(v, &core->fences);
    visit_left(v, core);
    visit_pauses(v, core);
    if (v->version >= VERSION_SAFE) {
        visit_time(v, &core->adopted_ms);
        visit_time(v, &core->leads_ms);
        visit_time(v, &core->fallback.since_ms);
        visit_time(v, &core->fallback.until_ms);
        visit_text(v, core->fallback.reason, sizeof(core->fallback.reason));
    }
}

static void visit_node(struct visit *v, struct node *node)
{
    visit_u8(v, &node->verdict, STATE_UNKNOWN + 1);
    visit_u8(v, &node->told, STATE_UNKNOWN + 1);
    visit_time(v, &node->since_ms);
    visit_u8(v, &node->reach, REACH_DOWN + 1);
    for (int i = 0; i < CONTROLLERS_MAX; i++)
        visit_u8(v, &node->reach_by[i], REACH_DOWN + 1);
    visit_time(v, &node->reach_since_ms);
    if (v->version >= VERSION_SAFE)
        visit_bool(v, &node->has_expired);
    visit_text(v, node->reach_text, sizeof(node->reach_text));
    visit_bool(v, &node->in_maintenance);
    visit_time(v, &node->maintenance_since_ms);
    visit_text(v, node->maintenance_author, sizeof(node->maintenance_author));
    visit_text(v, node->maintenance_reason, sizeof(node->maintenance_reason));
    visit_time(v, &node->maintenance_until_ms);
    visit_u8(v, &node->guard, GUARD_NFT + 1);
    visit_text(v, node->frozen, sizeof(node->frozen));
    visit_u8(v, &node->fence, FENCE_COUNT);
    visit_u8(v, &node->fence_rule, RULE_COUNT);
    visit_u64(v, &node->fence_order);
    visit_deadline(v, &node->fence_ms);
    visit_u32(v, &node->fence_tries);
    visit_text(v, node->fence_author, sizeof(node->fence_author));
    visit_text(v, node->fence_text, sizeof(node->fence_text));
    if (v->version >= VERSION_SAFE) {
        visit_time(v, &node->answered_ms);
        visit_u64(v, &node->ask_order);
        visit_time(v, &node->asked_ms);
        visit_u64(v, &node->boot);
    }
    if (v->version >= VERSION_DATA) {
        visit_u8(v, &node->roll, NODE_ROLL_COMMAND + 1);
        visit_u8(v, &node->promising, PROMISING_WORKS + 1);
        visit_u8(v, &node->keeping, KEEPING_UNSEEN + 1);
        visit_bool(v, &node->hosts_leader);
    }
    if (v->version >= VERSION_HEALTH) {
        visit_bool(v, &node->is_silent);
        visit_time(v, &node->parent_back_ms);
        visit_time(v, &node->leaving_ms);
        visit_u64(v, &node->leaving_term);
        visit_time(v, &node->excused_until_ms);
    }
    if (node->site != NO_SITE)
        visit_bool(v, &node->is_drained_with_site);
}

/* What earlier versions kept here, and others work out. */
static void visit_gone_text(struct visit *v)
{
    char text[TEXT_SIZE] = "";
    visit_text(v, text, sizeof(text));
}

static void visit_member(struct visit *v, struct core *core, struct member *m)
{
    struct member_more more = *core_member_more(core, m);
    visit_u8(v, &m->verdict, STATE_UNKNOWN + 1);
    visit_u8(v, &m->told, STATE_UNKNOWN + 1);
    visit_bool(v, &m->is_known);
    visit_time(v, &m->since_ms);
    visit_gone_text(v);
    visit_u8(v, &m->step, (v->version >= VERSION_REAL_TIME ? STEP_HALTING : STEP_DETACHING) + 1);
    visit_u64(v, &more.order);
    int64_t deadline_ms = ledger_is_busy(m) ? m->wake_ms : NEVER_MS;
    visit_deadline(v, &deadline_ms);
    visit_u32(v, &more.tries);
    visit_budget(v, &more.restarts);
    visit_u8(v, &m->rule, RULE_COUNT);
    visit_deadline(v, &m->wake_ms);
    if (v->mode == VISIT_READ && ledger_is_busy(m) != (deadline_ms != NEVER_MS) &&
        ledger_running(m) != COMMAND_CLEAR)
        v->failed = true;
    if (v->mode == VISIT_READ && ledger_is_busy(m))
        m->wake_ms = deadline_ms;
    visit_time(v, &more.avoid_until_ms);
    visit_budget(v, &more.falls);
    visit_text(v, more.unready, sizeof(more.unready));
    if (v->version >= VERSION_SAFE)
        visit_time(v, &more.unconfirmed_stop_ms);
    if (v->version >= VERSION_DATA) {
        visit_bool(v, &m->was_down);
        visit_u8(v, &more.failed_stops, FAILED_STOPS_MAX + 1);
    }
    if (v->version >= VERSION_HEALTH) {
        visit_time(v, &more.left_until_ms);
        visit_u8(v, &more.left_doublings, LEFT_DOUBLINGS_MAX + 1);
        visit_text(v, more.warning, sizeof(more.warning));
        visit_bool(v, &more.is_hint);
        visit_bool(v, &more.has_sole_copy);
        visit_bool(v, &more.accepts_loss);
        visit_u32(v, &more.score);
    }
    bool has_more = more.unconfirmed_stop_ms != 0 || more.restarts.count > 0 || more.order != 0 ||
                    more.tries > 0 || more.falls.count > 0 || more.avoid_until_ms != 0 ||
                    more.unready[0] != '\0' || more.failed_stops > 0 || more.left_until_ms != 0 ||
                    more.left_doublings > 0 || more.warning[0] != '\0' || more.is_hint;
    has_more |= more.has_sole_copy || more.accepts_loss || more.score != SCORE_UNSET;
    if (v->mode == VISIT_READ && has_more)
        *core_change_member(core, m) = more;
}

static void visit_opinion(struct visit *v, struct opinion *o, uint32_t nodes)
{
    visit_u8(v, &o->state, STATE_UNKNOWN + 1);
    visit_time(v, &o->since_ms);
    uint8_t suspect = o->suspect, failing = o->failing;
    visit_u8(v, &suspect, STATE_UNKNOWN + 1);
    o->suspect = suspect & 3U;
    visit_u8(v, &o->attempts, ATTEMPTS_MAX + 1);
    visit_u8(v, &o->cause, CAUSE_COUNT);
    visit_u16(v, &o->holder);
    if (o->holder > nodes)
        v->failed = true;
    if (v->version < VERSION_HEALTH)
        return;
    bool is_urgent = o->is_urgent, is_secondary = o->is_secondary;
    uint8_t percent = o->failing_percent;
    visit_bool(v, &is_urgent);
    visit_u8(v, &percent, 101);
    visit_u8(v, &failing, FAILING_CLEARLY + 1);
    visit_bool(v, &is_secondary);
    o->is_secondary = is_secondary;
    o->failing = failing & 3U;
    o->is_urgent = is_urgent;
    o->failing_percent = percent & 127U;
}

/* Of a check at which observers look; others have none. */
static void visit_census(struct visit *v, struct census *census)
{
    bool has_census = census->watchers > 0;
    visit_bool(v, &has_census);
    if (!has_census)
        return;
    visit_u16(v, &census->watchers);
    visit_u16(v, &census->silent);
    if (v->version >= VERSION_HEALTH)
        visit_u16(v, &census->urgent);
    visit_u16(v, &census->unconfirmed);
    for (int state = STATE_OK; state <= STATE_CRITICAL; state++) {
        visit_u16(v, &census->votes[state]);
        visit_u16(v, &census->newest[state]);
        visit_u16(v, &census->answers[state]);
    }
    if (v->version >= VERSION_HEALTH) {
        for (int i = 0; i < 3; i++)
            visit_u16(v, &census->failing[i]);
        visit_u8(v, &census->failing_percent, 101);
    }
    if (census->watchers == 0)
        v->failed = true;
}

static void visit_items(struct visit *v, struct item_set *items)
{
    visit_u64(v, &items->bits);
    visit_u32(v, &items->count);
    visit_u32(v, &items->worst);
    visit_u32(v, &items->tally.failing);
    visit_u32(v, &items->tally.critical);
}

static void visit_news(struct visit *v, struct core *core, struct check *check)
{
    struct check_news news = core_check_more(core, check)->news;
    bool is_there = news.state != STATE_OK || news.was_urgent || news.before.count > 0;
    visit_bool(v, &is_there);
    if (!is_there)
        return;
    visit_u8(v, &news.state, STATE_UNKNOWN + 1);
    visit_bool(v, &news.was_urgent);
    visit_items(v, &news.items);
    visit_items(v, &news.before);
    visit_time(v, &news.items_ms);
    visit_time(v, &news.before_ms);
    visit_time(v, &news.worst_ms);
    visit_time(v, &news.outage_ms);
    if (v->mode == VISIT_READ)
        core_change_check(core, check)->news = news;
}

static bool has_partial(const struct partial *p)
{
    return p->since_ms != 0 || p->failing != FAILING_NOT || p->is_raised ||
           p->cause != CAUSE_NONE || p->failure[0] != '\0';
}

static void visit_partial(struct visit *v, struct partial *partial)
{
    bool is_there = has_partial(partial);
    visit_bool(v, &is_there);
    if (!is_there)
        return;
    visit_time(v, &partial->since_ms);
    visit_u8(v, &partial->failing, FAILING_CLEARLY + 1);
    visit_bool(v, &partial->is_raised);
    visit_u8(v, &partial->cause, CAUSE_COUNT);
    visit_text(v, partial->failure, sizeof(partial->failure));
    v->failed |= !has_partial(partial);
}

static void visit_check(struct visit *v, struct core *core, struct check *check)
{
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        struct opinion opinion = *core_opinion(core, check, seat);
        visit_bool(v, &opinion.is_known);
        if (!opinion.is_known)
            continue;
        visit_opinion(v, &opinion, core->shape.nodes);
        if (v->mode == VISIT_READ)
            *core_change_opinion(core, check, seat) = opinion;
    }
    struct check_more more = *core_check_more(core, check);
    visit_census(v, &more.census);
    visit_u8(v, &check->verdict, STATE_UNKNOWN + 1);
    visit_u8(v, &check->told, STATE_UNKNOWN + 1);
    visit_bool(v, &check->is_known);
    visit_time(v, &check->since_ms);
    visit_text(v, more.text, sizeof(more.text));
    if (v->version >= VERSION_HEALTH) {
        visit_bool(v, &more.is_of_observers);
        visit_u8(v, &more.resource, RESOURCE_COUNT);
        visit_u8(v, &more.offender_size, TEXT_SIZE);
        visit_bool(v, &check->is_urgent);
        visit_u8(v, &more.failing_percent, 101);
        visit_partial(v, &more.partial);
        bool is_secondary = check->is_secondary;
        visit_bool(v, &is_secondary);
        if (v->mode == VISIT_READ)
            check->is_secondary = is_secondary;
    }
    bool has_more = more.census.watchers > 0 || more.text[0] != '\0' || more.failing_percent > 0 ||
                    has_partial(&more.partial);
    if (v->mode == VISIT_READ && has_more)
        *core_change_check(core, check) = more;
    if (v->version >= VERSION_HEALTH)
        visit_news(v, core, check);
}

/* What was granted. */
static void visit_lease(struct visit *v, struct vip *vip)
{
    visit_bool(v, &vip->is_guarded);
    visit_u32(v, &vip->granted_lease_ms);
    visit_u32(v, &vip->wait_ms);
    visit_budget(v, &vip->put_backs);
    if (vip->granted_lease_ms > LEASE_MAX_MS ||
        (vip->wait_ms > 2 * LEASE_MAX_MS && vip->wait_ms != WAIT_NEVER_MS))
        v->failed = true;
}

static void visit_partners(struct visit *v, const struct core *core, struct vip *vip)
{
    visit_u8(v, &vip->promises, PROMISES_ENDING + 1);
    visit_u8(v, &vip->partner_count, PARTNERS_MAX + 1);
    for (uint8_t i = 0; i < vip->partner_count && !v->failed; i++) {
        visit_index(v, &vip->partners[i], core_node_count(core));
        v->failed |= vip->partners[i] == NONE;
    }
}

static void visit_vip(struct visit *v, const struct core *core, struct vip *vip)
{
    visit_bool(v, &vip->is_retired);
    if (vip->is_retired) { /* no longer in the policy: the bytes have to tell all of it */
        visit_text(v, vip->name, sizeof(vip->name));
        visit_text(v, vip->address, sizeof(vip->address));
        visit_text(v, vip->interface, sizeof(vip->interface));
        visit_u32(v, &vip->lease_ms);
        if (vip->lease_ms > LEASE_MAX_MS)
            v->failed = true;
    }
    visit_u8(v, &vip->phase, VIP_RELEASING + 1);
    visit_index(v, &vip->holder, core_node_count(core));
    visit_u64(v, &vip->order);
    visit_u64(v, &vip->grant_term);
    visit_time(v, &vip->granted_ms);
    visit_time(v, &vip->since_ms);
    visit_lease(v, vip);
    visit_time(v, &vip->moved_ms);
    visit_bool(v, &vip->is_proven);
    visit_bool(v, &vip->has_run_out);
    visit_u8(v, &vip->stretches, STRETCHES_MAX + 1);
    visit_bool(v, &vip->is_missed);
    visit_bool(v, &vip->is_unable);
    visit_bool(v, &vip->is_foreign);
    visit_time(v, &vip->denied_ms);
    visit_u64(v, &vip->denied_term);
    if (v->version < VERSION_DATA)
        return;
    visit_partners(v, core, vip);
    visit_u8(v, &vip->publication, PUBLICATION_REPAIRING + 1);
    visit_index(v, &vip->previous, core_node_count(core));
}

/* Only policies with sites have this part. Returns whether anything is set. */
static bool visit_site(struct visit *v, const struct core *core, struct site_state *site)
{
    if (core->sites.count == 0)
        return false;
    visit_budget(v, &site->moves);
    visit_time(v, &site->failing_ms);
    visit_time(v, &site->return_until_ms);
    visit_u8(v, &site->origin, (uint8_t)(core->sites.count + 1));
    visit_u8(v, &site->drained, (uint8_t)(core->sites.count + 1));
    return site->moves.count > 0 || site->failing_ms != 0 || site->return_until_ms != 0 ||
           site->origin != NO_SITE || site->drained != NO_SITE;
}

static void visit_service(struct visit *v, struct core *core, struct service *s)
{
    struct service_more more = *core_service_more(core, s);
    int32_t members = core_member_count(core);
    visit_u8(v, &s->phase, PHASE_COUNT);
    visit_time(v, &s->since_ms);
    visit_deadline(v, &s->deadline_ms);
    visit_u64(v, &s->order);
    visit_index(v, &s->active, members);
    visit_index(v, &s->from, members);
    visit_index(v, &s->target, members);
    visit_u8(v, &s->cause, RULE_COUNT);
    visit_bool(v, &s->is_stop_failed);
    visit_budget(v, &more.moves);
    visit_time(v, &more.moved_ms);
    visit_time(v, &s->placing_ms);
    visit_time(v, &more.better_since_ms);
    visit_index(v, &more.better, members);
    visit_u8(v, &s->rule, RULE_COUNT);
    visit_deadline(v, &s->wake_ms);
    visit_u8(v, &s->verdict, STATE_UNKNOWN + 1);
    visit_time(v, &s->state_since_ms);
    visit_u64(v, &more.after_order);
    visit_time(v, &more.after_ms);
    visit_index(v, &more.after_member, members);
    bool has_more = more.moves.count > 0 || more.moved_ms != 0 || more.better != NONE ||
                    more.after_member != NONE || more.after_ms != 0;
    has_more |= visit_site(v, core, &more.site);
    if (v->mode == VISIT_READ && has_more)
        *core_change_service(core, s) = more;
}

static void visit_shape(struct visit *v, struct core_shape *shape)
{
    uint8_t head[4] = {'E', 'P', 'H', v->version};
    visit_bytes(v, head, sizeof(head));
    if (memcmp(head, "EPH", 3) != 0 || head[3] < VERSION_FIRST || head[3] > VERSION_REAL_TIME)
        v->failed = true;
    v->version = head[3];
    visit_u32(v, &shape->nodes);
    visit_u32(v, &shape->services);
    visit_u32(v, &shape->members);
    visit_u32(v, &shape->checks);
    visit_u32(v, &shape->vips);
}

static void visit_core(struct visit *v, struct core *core)
{
    struct core_shape shape = core->shape;
    visit_shape(v, &shape);
    if (v->failed || memcmp(&shape, &core->shape, sizeof(shape)) != 0) {
        v->failed = true;
        return;
    }
    visit_head(v, core);
    for (int32_t i = 0; i < core_node_count(core); i++)
        visit_node(v, core_node(core, i));
    for (int32_t i = 0; i < core_member_count(core); i++)
        visit_member(v, core, core_member(core, i));
    for (int32_t i = 0; i < core_check_count(core); i++)
        visit_check(v, core, core_check(core, i));
    for (int32_t i = 0; i < core_vip_count(core); i++)
        visit_vip(v, core, core_vip(core, i));
    for (int32_t i = 0; i < core_service_count(core); i++)
        visit_service(v, core, core_service(core, i));
    *v = snapshot_visit_replications(*v, core);
    if (v->version >= VERSION_HEALTH)
        *v = snapshot_visit_restraint(*v, core);
    if (v->version >= VERSION_HEALTH && core->has_sources)
        *v = snapshot_visit_memberships(*v, core);
    if (v->version >= VERSION_REAL_TIME)
        *v = snapshot_visit_ledger(snapshot_visit_time(*v, core), core);
    else if (v->mode == VISIT_READ)
        core->gaps.term = core->term;
}

/* Counting and writing only read the state, so that const may be cast away for them. */
static struct core *unconst(const struct core *core)
{
    return (struct core *)(uintptr_t)core;
}

static uint8_t version_of(const struct core *core)
{
    if (core->rules >= RULES_REAL_TIME)
        return VERSION_REAL_TIME;
    if (core->rules >= RULES_HEALTH)
        return VERSION_HEALTH;
    if (core->rules >= RULES_DATA)
        return VERSION_DATA;
    return core->rules >= RULES_SAFE ? VERSION_SAFE : VERSION_FIRST;
}

size_t snapshot_size(const struct core *core)
{
    struct visit v = {.mode = VISIT_COUNT, .version = version_of(core)};
    visit_core(&v, unconst(core));
    return v.at;
}

/* With the visitor inlined, the compiler drops its other modes and keeps its place in a register.
 */
__attribute__((flatten)) size_t snapshot_write(const struct core *core, void *bytes)
{
    struct visit v = {.mode = VISIT_WRITE, .out = bytes, .version = version_of(core)};
    visit_core(&v, unconst(core));
    POST(!v.failed);
    return v.at;
}

bool snapshot_shape(const void *bytes, size_t size, struct core_shape *shape)
{
    struct visit v = {.mode = VISIT_READ, .in = bytes, .size = size};
    *shape = (struct core_shape){.nodes = 0};
    visit_shape(&v, shape);
    return !v.failed;
}

bool snapshot_read(struct core *core, const void *bytes, size_t size)
{
    struct visit v = {.mode = VISIT_READ, .in = bytes, .size = size};
    visit_core(&v, core);
    if (v.failed || v.at != size || !snapshot_is_whole(core))
        return false;
    stale_link(core);
    core->is_stale = false; /* it was settled when it was written */
    stale_services(core);   /* but by what is not in it: whether rule 21 held anything */
    survey_refresh(core);
    return true;
}
