/* JSON from the view. */
#include "orchestrator/status/api/api.h"

#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/questions.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/planned_move.h"
#include "orchestrator/core/rules/profile.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/verdicts/election.h"
#include "orchestrator/status/api/about.h"
#include "orchestrator/status/api/api_roll.h"
#include "orchestrator/status/fleet/discovered.h"
#include "orchestrator/status/notify/silence_note.h"
#include "orchestrator/status/view/lease_wait.h"
#include "orchestrator/status/view/placement.h"
#include "orchestrator/status/view/setup_warnings.h"
#include "orchestrator/sys/now.h"
#include "orchestrator/sys/process/process.h"

#include <string.h>

static void write_at(struct jsonw *w, const char *key, const struct view *view, int64_t at_ms)
{
    api_write_time(w, key, view_wall_ms(view, at_ms));
}

/* null: it does not end by itself */
static void write_end(struct jsonw *w, const char *key, const struct view *view, int64_t until_ms)
{
    if (until_ms == 0)
        jsonw_null(w, key);
    else
        write_at(w, key, view, until_ms);
}

/* ---------------------------------------------------------------- the cluster */

static void write_paused(struct jsonw *w, const struct view *view)
{
    const struct core *core = view->core;
    if (core == NULL || !core->is_paused) {
        jsonw_null(w, "paused");
        return;
    }
    jsonw_object(w, "paused");
    jsonw_text(w, "author", core->paused_author);
    jsonw_text(w, "reason", core->paused_reason);
    write_at(w, "since", view, core->paused_since_ms);
    write_end(w, "until", view, core->paused_until_ms);
    jsonw_object_end(w);
}

static void write_pauses(struct jsonw *w, const struct view *view)
{
    const struct core *core = view->core;
    char name[ID_SIZE];
    jsonw_array(w, "pauses");
    for (uint32_t i = 0; core != NULL && i < core->pause_count; i++) {
        const struct pause *pause = &core->pauses[i];
        jsonw_object(w, NULL);
        jsonw_text(w, "object", core_pause_object(core, pause, name));
        jsonw_text(w, "author", pause->author);
        jsonw_text(w, "reason", pause->reason);
        write_at(w, "since", view, pause->since_ms);
        write_end(w, "until", view, pause->until_ms);
        jsonw_object_end(w);
    }
    jsonw_array_end(w);
}

/* null: the quorum process has not said who votes */
static void write_quorum(struct jsonw *w, const struct view *view)
{
    const struct quorum_loss *loss = &view->loss;
    if (loss->voters == 0) {
        jsonw_null(w, "quorum");
        return;
    }
    jsonw_object(w, "quorum");
    jsonw_int(w, "voters", loss->voters);
    jsonw_int(w, "reached", loss->reached);
    jsonw_int(w, "needed", loss->needed);
    api_write_time(w, "leaderless_since", loss->is_lost ? view->now_wall_ms - loss->for_ms : 0);
    jsonw_object_end(w);
}

static void write_weak_points(struct jsonw *w, const struct view *view)
{
    struct weak_point points[WEAK_POINTS_MAX];
    uint32_t count = view_weak_points(view, points);
    jsonw_array(w, "weak_points");
    for (uint32_t i = 0; i < count; i++) {
        jsonw_object(w, NULL);
        jsonw_int(w, "services", points[i].services);
        jsonw_text(w, "text", points[i].text);
        jsonw_object_end(w);
    }
    jsonw_array_end(w);
}

static void write_cluster(struct jsonw *w, const struct view *view)
{
    const struct feed *feed = view->feed;
    const struct core *core = view->core;
    jsonw_object(w, "cluster");
    jsonw_text(w, "name", core == NULL ? NULL : core->name);
    jsonw_text(w, "leader", feed_leader(feed));
    jsonw_int(w, "term", (int64_t)(feed->is_linked ? feed->term : feed->machine.term));
    jsonw_bool(w, "leading", feed->is_leading);
    write_quorum(w, view);
    write_weak_points(w, view);
    jsonw_int(w, "rules", core == NULL ? 0 : core->rules);
    jsonw_int(w, "policy_index", (int64_t)machine_policy_number(&feed->machine));
    jsonw_text(w, "policy_digest", feed->machine.policy_digest);
    write_paused(w, view);
    write_pauses(w, view);
    api_write_profile(w, view);
    jsonw_bool(w, "calm", feed->is_responsive);
    jsonw_text(w, "calm_reason", feed->calm_text);
    jsonw_bool(w, "storage_ok", feed->is_storage_ok);
    jsonw_text(w, "storage_text", feed->storage_text);
    api_write_time(w, "at", view->now_wall_ms);
    jsonw_object_end(w);
}

static void write_controllers(struct jsonw *w, const struct view *view)
{
    jsonw_array(w, "controllers");
    for (uint32_t seat = 1; view->core != NULL && seat <= CONTROLLERS_MAX; seat++) {
        const struct controller_state *c = &view->core->controllers[seat - 1];
        char trouble[LINE_SIZE];
        struct diagnosis diagnosis;
        if (!c->is_member)
            continue;
        core_controller_is_well(view->core, seat, trouble);
        jsonw_object(w, NULL);
        jsonw_text(w, "name", c->name);
        jsonw_int(w, "seat", seat);
        jsonw_bool(w, "there",
                   c->presence == PRESENCE_THERE &&
                       (!view->loss.is_lost || quorum_loss_reaches(view->feed, c->name)));
        jsonw_bool(w, "looks", c->looks);
        jsonw_bool(w, "sees", core_sees(view->core, seat));
        jsonw_text(w, "trouble", trouble);
        jsonw_text(w, "warning", setup_warning_of_controller(view, seat, trouble));
        jsonw_text(w, "frozen", c->frozen);
        jsonw_bool(w, "file_differs", core_file_differs(view->core, seat));
        jsonw_int(w, "rules", c->rules);
        jsonw_text(w, "version", view_version(view->feed, c->name));
        view_diagnose_controller(view, seat, &diagnosis);
        api_write_diagnosis(w, &diagnosis);
        jsonw_object_end(w);
    }
    jsonw_array_end(w);
}

/* ---------------------------------------------------------------- services */

/* Answers about a cluster without sites have no such fields. */
static void write_site(struct jsonw *w, const struct view *view, const char *key, uint8_t site)
{
    if (site != NO_SITE)
        jsonw_text(w, key, site_name(view->core, site));
}

static void write_vips(struct jsonw *w, const struct view *view, int32_t service)
{
    jsonw_array(w, "vips");
    for (int32_t i = core_service(view->core, service)->vips; i != NONE;
         i = core_vip(view->core, i)->next) {
        const struct vip *vip = core_vip(view->core, i);
        jsonw_object(w, NULL);
        jsonw_text(w, "name", vip->name);
        jsonw_text(w, "address", vip->address);
        jsonw_text(w, "interface", vip->interface);
        write_site(w, view, "site", vip->site);
        jsonw_text(w, "holder", view_node_name(view, vip->holder));
        jsonw_text(w, "phase", vip_phase_name(view_vip_phase(view, vip)));
        jsonw_int(w, "lease_ms", vip_lease_ms(vip));
        if (profile_is_active(view->core) && profile_short_lease_ms(view->core, vip) > 0)
            jsonw_int(w, "short_lease_ms", profile_short_lease_ms(view->core, vip));
        jsonw_bool(w, "kept", vip_lease_ms(vip) == 0);
        jsonw_bool(w, "guarded", vip->is_guarded);
        write_at(w, "since", view, vip->since_ms);
        jsonw_object_end(w);
    }
    jsonw_array_end(w);
}

static void write_member(struct jsonw *w, const struct view *view, int32_t i)
{
    const struct member *m = core_member(view->core, i);
    char reason[TEXT_SIZE], text[TEXT_SIZE];
    struct diagnosis diagnosis;
    bool is_fit = view_is_fit(view, i, reason);
    enum state state = view_member_state(view, i);
    jsonw_object(w, NULL);
    jsonw_text(w, "node", view_node_name(view, m->node));
    jsonw_int(w, "priority", m->priority);
    jsonw_text(w, "state", state_name(state));
    jsonw_bool(w, "active", core_is_active(view->core, i));
    write_site(w, view, "site", core_node_of(view->core, i)->site);
    jsonw_bool(w, "idle", core_is_idle(view->core, i));
    if (election_excuses_member(view->core, i))
        jsonw_bool(w, "secondary", true);
    discovered_write_membership(w, view->core, i);
    jsonw_text(w, "step", ledger_member_name(m));
    jsonw_text(w, "text", core_member_text(view->core, i, text));
    jsonw_bool(w, "fit", is_fit);
    jsonw_text(w, "unfit_reason", reason);
    core_is_ready(view->core, i, reason);
    jsonw_text(w, "unready_reason", reason);
    if (planned_move_may_return(view->core, i))
        jsonw_bool(w, "may_return", true);
    jsonw_text(w, "warning", setup_warning_of_member(view->core, i));
    if (replication_lag(view->core, i) != POSITION_UNKNOWN)
        jsonw_int(w, "lag", (int64_t)replication_lag(view->core, i));
    view_diagnose_member(view, i, &diagnosis);
    api_write_diagnosis(w, &diagnosis);
    api_write_time(w, "since", view_member_since(view, i));
    jsonw_array(w, "checks");
    for (int32_t c = view->member_check[i]; c != NONE; c = view->next_check[c])
        jsonw_text(w, NULL, core_check_id(view->core, core_check(view->core, c)));
    jsonw_array_end(w);
    jsonw_object_end(w);
}

static void write_service(struct jsonw *w, const struct view *view, int32_t i)
{
    const struct service *s = core_service(view->core, i);
    char why[LINE_SIZE], nodes[LINE_SIZE];
    struct diagnosis diagnosis;
    enum rule rule = view_service_rule(view, i, why);
    jsonw_object(w, NULL);
    jsonw_text(w, "name", service_name(s));
    jsonw_text(w, "state", state_name(view_service_state(view, i)));
    api_write_time(w, "since", view_service_since(view, i));
    jsonw_text(w, "phase", core_service_phase(view->core, i));
    api_write_mode(w, view, i);
    api_write_stop(w, view, i);
    jsonw_text(w, "active", core_active_nodes(view->core, i, nodes));
    write_site(w, view, "site", site_of_service(view->core, s));
    write_site(w, view, "returns_to", core_service_more(view->core, s)->site.drained);
    jsonw_int(w, "rule", rule);
    jsonw_text(w, "rule_name", rule_name(rule));
    jsonw_text(w, "reason", why);
    jsonw_text(w, "unconfirmed_stop",
               core_skippable_stop(view->core, dependency_head(view->core, i)));
    view_diagnose_service(view, i, &diagnosis);
    api_write_diagnosis(w, &diagnosis);
    notifications_write(w, view, service_name(s));
    discovered_write_size(w, view->core, s);
    write_vips(w, view, i);
    jsonw_array(w, "members");
    for (int32_t m = s->member_first; m < s->member_first + s->member_count; m++)
        write_member(w, view, m);
    jsonw_array_end(w);
    jsonw_object_end(w);
}

/* ---------------------------------------------------------------- nodes, checks, the rest */

static void write_node(struct jsonw *w, const struct view *view, int32_t i)
{
    const struct node *node = core_node(view->core, i);
    const struct channel *channel = feed_channel(view->feed, i);
    struct diagnosis diagnosis;
    jsonw_object(w, NULL);
    jsonw_text(w, "name", node->name);
    jsonw_text(w, "address", node->address);
    write_site(w, view, "site", node->site);
    discovered_write_node(w, view, i);
    jsonw_text(w, "state", state_name(view_node_state(view, i)));
    jsonw_text(w, "transport", node->is_local ? "local" : node->is_seen_only ? "none" : "ssh");
    if (view_node_reach(view, i) == REACH_UNKNOWN)
        jsonw_null(w, "reachable");
    else
        jsonw_bool(w, "reachable", view_node_reach(view, i) == REACH_UP);
    jsonw_text(w, "channel",
               node->is_seen_only                           ? "none"
               : channel == NULL                            ? "not known"
               : channel->text[0] == '\0' && channel->is_up ? "up"
                                                            : channel->text);
    jsonw_text(w, "channel_note", channel == NULL ? "" : channel->text + channel->note_offset);
    if (channel == NULL || channel->lease_program[0] == '\0')
        jsonw_null(w, "lease_program");
    else
        jsonw_text(w, "lease_program", channel->lease_program);
    jsonw_int(w, "rtt_us", channel == NULL ? 0 : channel->rtt_us);
    jsonw_text(w, "fence", fence_name((enum fence)node->fence));
    jsonw_text(w, "fence_text", node->fence_text);
    jsonw_bool(w, "fenceable", node->fence_timeout_ms > 0);
    jsonw_bool(w, "maintenance", node->in_maintenance);
    jsonw_text(w, "maintenance_author", node->maintenance_author);
    jsonw_text(w, "maintenance_reason", node->maintenance_reason);
    write_end(w, "maintenance_until", view, node->maintenance_until_ms);
    jsonw_text(w, "frozen", node->frozen);
    api_write_logins(w, view, i);
    view_diagnose_node(view, i, &diagnosis);
    api_write_diagnosis(w, &diagnosis);
    notifications_write(w, view, node->name);
    jsonw_array(w, "parents");
    for (int p = 0; p < PARENTS_MAX && node->parents[p] != NONE; p++)
        jsonw_text(w, NULL, view_node_name(view, node->parents[p]));
    jsonw_array_end(w);
    jsonw_array(w, "holding");
    for (uint32_t h = 0; channel != NULL && h < channel->holding_count; h++)
        jsonw_text(w, NULL, channel->holding[h]);
    jsonw_array_end(w);
    jsonw_object_end(w);
}

static void write_check(struct jsonw *w, const struct view *view, int32_t i)
{
    static const char *const scopes[] = {"member", "node", "vip"};
    const struct check *check = core_check(view->core, i);
    struct observed r = {.state = STATE_UNKNOWN};
    struct diagnosis diagnosis;
    bool has_result = view_result(view, i, &r);
    enum state state = view_check_state(view, i);
    jsonw_object(w, NULL);
    jsonw_text(w, "id", core_check_id(view->core, check));
    jsonw_text(w, "name", core_check_name(view->core, check));
    jsonw_text(w, "scope", scopes[check->scope % 3]);
    jsonw_text(w, "state", state_name(state));
    jsonw_text(w, "observed", has_result ? state_name(view_result_state(view, i, &r)) : NULL);
    jsonw_text(w, "output", has_result ? r.output : core_check_more(view->core, check)->text);
    if (has_result && r.is_truncated)
        jsonw_bool(w, "truncated", true);
    jsonw_text(w, "reason", has_result ? r.reason : "");
    jsonw_text(w, "perfdata", has_result ? r.perfdata : "");
    jsonw_double(w, "duration_ms", has_result ? (double)r.duration_us / 1000.0 : 0);
    jsonw_int(w, "attempt", has_result ? r.attempt : 0);
    jsonw_int(w, "runs", has_result ? (int64_t)r.runs : 0);
    if (core_check_more(view->core, check)->failing_percent > 0)
        jsonw_int(w, "failing_percent", core_check_more(view->core, check)->failing_percent);
    api_write_time(w, "not_asked_until",
                   has_result && view_rests(view, &r) ? r.asked_from_wall_ms : 0);
    api_write_time(w, "since", view_check_since(view, i));
    view_diagnose_check(view, i, &diagnosis);
    api_write_diagnosis(w, &diagnosis);
    notifications_write(w, view, core_check_id(view->core, check));
    if (has_result && r.origin != 0)
        jsonw_text(w, "result_from", view_result_origin(view, &r));
    api_write_vantage(w, view, i);
    jsonw_object_end(w);
}

static void write_processes(struct jsonw *w, const struct feed *feed)
{
    jsonw_array(w, "processes");
    for (uint32_t i = 0; i < feed->process_count; i++) {
        const struct process_view *p = &feed->processes[i];
        jsonw_object(w, NULL);
        jsonw_text(w, "role", process_role_name(p->role));
        jsonw_int(w, "instance", p->instance);
        jsonw_int(w, "pid", p->pid);
        jsonw_bool(w, "up", p->is_up);
        jsonw_int(w, "restarts", p->restarts);
        jsonw_text(w, "reason", p->reason);
        jsonw_object_end(w);
    }
    jsonw_array_end(w);
}

/* Checks of this controller that are due, and cannot begin yet. */
static void write_schedule(struct jsonw *w, const struct feed *feed)
{
    struct lag lag;
    observed_lag(feed->results, &lag);
    jsonw_object(w, "schedule");
    jsonw_int(w, "running", lag.running);
    jsonw_int(w, "waiting", lag.queued);
    jsonw_int(w, "late_failover_ms", lag.late_failover_ms);
    jsonw_int(w, "late_other_ms", lag.late_other_ms);
    jsonw_text(w, "lack", lag.lack);
    jsonw_object_end(w);
}

/* Returns false if it has to be continued. */
static bool write_rest(const struct view *view, const struct about *about, struct api_cursor *at,
                       int64_t end_ms)
{
    const struct feed *feed = view->feed;
    struct jsonw *w = &at->w;
    if (at->next == 0) {
        write_processes(w, feed);
        write_schedule(w, feed);
        api_write_problems(w, view, about->name);
    }
    if (!notifications_write_silences(w, view, &at->next, at->silences, end_ms))
        return false;
    jsonw_object(w, "config");
    jsonw_text(w, "path", feed->config_path);
    jsonw_bool(w, "last_reload_ok", !feed->has_reloaded || feed->is_reload_ok);
    jsonw_text(w, "last_reload_text", feed->reload_text);
    jsonw_object_end(w);
    return true;
}

typedef void write_one_fn(struct jsonw *w, const struct view *view, int32_t i);
typedef bool is_about_fn(const struct core *core, const struct about *about, int32_t i);

static void write_looks(struct jsonw *w, const Ephor__FeedLooks *looks)
{
    jsonw_object(w, "observer");
    jsonw_int(w, "policy_index", (int64_t)looks->policy_index);
    jsonw_bool(w, "sees", looks->sees);
    jsonw_text(w, "reason", looks->reason);
    jsonw_int(w, "silent", looks->silent);
    for (size_t i = 0; i < looks->n_states && i <= STATE_UNKNOWN; i++)
        jsonw_int(w, state_name((enum state)i), looks->states[i]);
    jsonw_object_end(w);
}

static void write_head(struct jsonw *w, const struct view *view)
{
    write_cluster(w, view);
    write_controllers(w, view);
    if (view_is_observer(view->feed))
        write_looks(w, view->feed->state->looks);
    jsonw_text(w, "state", state_name(view->state));
    jsonw_text(w, "headline", view->headline);
    struct situation situation;
    view_describe_situation(view, &situation);
    jsonw_text(w, "situation", situation.text);
    jsonw_text(w, "situation_counts", situation.counts);
    api_write_summary(w, view);
    api_write_roll(w, view);
}

/* One that is in maintenance is not to be missed. */
static enum state urgency_of_node(const struct view *view, int32_t i)
{
    enum state state = view_node_state(view, i);
    return state == STATE_OK && core_node(view->core, i)->in_maintenance ? STATE_WARNING : state;
}

struct list {
    const char *key;
    uint32_t count;
    write_one_fn *write;
    is_about_fn *is_about;
    api_state_fn *state_of;
};

/* The brief status passes through a list once for each state, the worst first. */
static const enum state passes[] = {STATE_CRITICAL, STATE_UNKNOWN, STATE_WARNING, STATE_OK};
enum { PASSES = sizeof(passes) / sizeof(passes[0]) };

static void write_next(const struct view *view, const struct list *list, const struct about *about,
                       struct api_cursor *at)
{
    int32_t i = (int32_t)(at->next % list->count);
    enum state state = passes[at->next++ / list->count];
    if (i == 0 && (state == STATE_CRITICAL || state == STATE_OK))
        at->written = 0;
    if (at->rows > 0 ? at->written == at->rows || list->state_of(view, i) != state
                     : about->name != NULL && !list->is_about(view->core, about, i))
        return;
    list->write(&at->w, view, i);
    at->written++;
}

bool api_status_continue(const struct view *view, struct api_cursor *at, int64_t end_ms,
                         struct buf *out)
{
    static const struct core_shape nothing = {0};
    const struct core_shape *shape = view->core == NULL ? &nothing : &view->core->shape;
    const struct list lists[] = {
        {"services", shape->services, write_service, about_has_service, view_service_state},
        {"nodes", shape->nodes, write_node, about_has_node, urgency_of_node},
        {"checks", at->rows > 0 ? 0 : shape->checks, write_check, about_has_check, NULL}};
    const struct about about = about_name(view->core, at->rows > 0 ? NULL : at->about);
    if (at->w.out == NULL) {
        jsonw_init(&at->w, out);
        jsonw_object(&at->w, NULL);
        write_head(&at->w, view);
    }
    for (; at->list < sizeof(lists) / sizeof(lists[0]); at->list++, at->next = 0) {
        const struct list *list = &lists[at->list];
        if (at->next == 0)
            jsonw_array(&at->w, list->key);
        while (at->next < list->count * (at->rows > 0 ? PASSES : 1)) {
            write_next(view, list, &about, at);
            if (at->next % 32 == 0 && now_mono_ms() >= end_ms)
                return false;
        }
        jsonw_array_end(&at->w);
    }
    if (!write_rest(view, &about, at, end_ms))
        return false;
    jsonw_object_end(&at->w);
    buf_text(out, "\n");
    return true;
}

void api_status_brief(const struct view *view, uint32_t rows, uint32_t silences, struct buf *out)
{
    api_status_continue(view, &(struct api_cursor){.rows = rows, .silences = silences}, INT64_MAX,
                        out);
}

static void write_one(const struct view *view, int32_t i, struct buf *out,
                      void (*write)(struct jsonw *w, const struct view *view, int32_t i))
{
    struct jsonw w;
    jsonw_init(&w, out);
    write(&w, view, i);
    buf_text(out, "\n");
}

void api_service(const struct view *view, int32_t service, struct buf *out)
{
    write_one(view, service, out, write_service);
}

void api_node(const struct view *view, int32_t node, struct buf *out)
{
    write_one(view, node, out, write_node);
}

void api_check(const struct view *view, int32_t check, struct buf *out)
{
    write_one(view, check, out, write_check);
}

/* ---------------------------------------------------------------- why */

void api_why(const struct view *view, int32_t service, struct buf *out)
{
    struct explanation list[EXPLANATIONS_MAX];
    uint32_t count = lease_wait_explain(view, service, list);
    struct jsonw w = jsonw_begin(out);
    jsonw_array(&w, "rules");
    for (uint32_t i = 0; i < count; i++) {
        jsonw_object(&w, NULL);
        jsonw_int(&w, "rule", list[i].rule);
        jsonw_text(&w, "name", rule_name(list[i].rule));
        jsonw_text(&w, "help", rule_help(list[i].rule));
        jsonw_bool(&w, "decides", list[i].decides);
        jsonw_text(&w, "text", list[i].text);
        jsonw_object_end(&w);
    }
    jsonw_array_end(&w);
    jsonw_array(&w, "services"); /* of one, in the form of the status */
    write_service(&w, view, service);
    jsonw_array_end(&w);
    jsonw_end(&w);
}
