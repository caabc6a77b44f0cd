/* Metrics of nodes, services and addresses, from the applied state and the counters. */
#include "orchestrator/status/metrics/metrics_samples.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/stop_request.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/profile.h"
#include "orchestrator/core/verdicts/election.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/status/fleet/coverage.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---------------------------------------------------------------- nodes */

void metric_ephor_node_state(struct page *page)
{
    for (int32_t i = 0; i < core_node_count(page->view->core); i++) {
        const struct node *node = core_node(page->view->core, i);
        enum state state =
            health_state(health_of_node(page->view->core, i), (enum state)node->verdict);
        metrics_states(page, "node", node->name,
                       coverage_has_measured_node(page->view->core, i) ? state : STATE_UNKNOWN);
    }
}

void metric_ephor_node_reachable(struct page *page)
{
    for (int32_t i = 0; i < core_node_count(page->view->core); i++) {
        const struct node *node = core_node(page->view->core, i);
        if (!node->is_seen_only)
            metrics_sample(page, &(struct labels){{"node"}, {node->name}}, node_is_reached(node));
    }
}

void metric_ephor_node_channel_up(struct page *page)
{
    for (uint32_t i = 0; i < page->view->feed->channel_count; i++) {
        const struct channel *channel = &page->view->feed->channels[i];
        metrics_sample(page, &(struct labels){{"node"}, {channel->node}}, channel->is_up);
    }
}

void metric_ephor_node_channel_rtt_seconds(struct page *page)
{
    for (uint32_t i = 0; i < page->view->feed->channel_count; i++) {
        const struct channel *channel = &page->view->feed->channels[i];
        if (channel->is_up && channel->rtt_us > 0)
            metrics_sample_us(page, &(struct labels){{"node"}, {channel->node}}, channel->rtt_us);
    }
}

void metric_ephor_ssh_connects_total(struct page *page)
{
    for (uint32_t i = 0; i < page->view->feed->channel_count; i++) {
        const struct channel *channel = &page->view->feed->channels[i];
        metrics_sample(page, &(struct labels){{"node"}, {channel->node}}, channel->opened);
    }
}

void metric_ephor_maintenance(struct page *page)
{
    for (int32_t i = 0; i < core_node_count(page->view->core); i++) {
        const struct node *node = core_node(page->view->core, i);
        metrics_sample(page, &(struct labels){{"kind", "name"}, {"node", node->name}},
                       node->in_maintenance);
    }
}

void metric_ephor_paused(struct page *page)
{
    metrics_sample(page, NULL, page->view->core->is_paused);
}

void metric_ephor_fast_profile_fallback(struct page *page)
{
    const struct core *core = page->view->core;
    metrics_sample(page, NULL, core->calm_ms > 0 && !profile_is_active(core));
}

/* ---------------------------------------------------------------- services */

void metric_ephor_service_state(struct page *page)
{
    for (int32_t i = 0; i < core_service_count(page->view->core); i++) {
        const struct service *s = core_service(page->view->core, i);
        metrics_states(page, "service", service_name(s), view_service_state(page->view, i));
    }
}

void metric_ephor_service_state_code(struct page *page)
{
    for (int32_t i = 0; i < core_service_count(page->view->core); i++) {
        const struct service *s = core_service(page->view->core, i);
        metrics_sample(page, &(struct labels){{"service"}, {service_name(s)}},
                       view_service_state(page->view, i));
    }
}

/* Most services have no sample, because there may be very many of them. */
void metric_ephor_service_failing_ratio(struct page *page)
{
    const struct core *core = page->view->core;
    for (int32_t i = 0; i < core_service_count(core) && !page->view->loss.is_lost; i++) {
        struct health health = health_of_service(core, i);
        if (health.serving == SERVING_PARTLY)
            metrics_sample_double(
                page, &(struct labels){{"service"}, {service_name(core_service(core, i))}},
                health.failing_percent / 100.0);
    }
}

void metric_ephor_service_healthy_members(struct page *page)
{
    for (int32_t i = 0; i < core_service_count(page->view->core); i++) {
        const struct service *s = core_service(page->view->core, i);
        uint64_t healthy = 0;
        for (int32_t m = s->member_first; m < s->member_first + s->member_count; m++)
            healthy += election_excuses_member(page->view->core, m) ||
                       (core_member(page->view->core, m)->verdict == STATE_OK &&
                        health_serves(health_of_member(page->view->core, m)));
        metrics_sample(page, &(struct labels){{"service"}, {service_name(s)}}, healthy);
    }
}

void metric_ephor_service_active_members(struct page *page)
{
    for (int32_t i = 0; i < core_service_count(page->view->core); i++) {
        const struct service *s = core_service(page->view->core, i);
        uint64_t active = 0;
        for (int32_t m = s->member_first; m < s->member_first + s->member_count; m++)
            active += core_is_active(page->view->core, m);
        metrics_sample(page, &(struct labels){{"service"}, {service_name(s)}}, active);
    }
}

void metric_ephor_service_moving(struct page *page)
{
    for (int32_t i = 0; i < core_service_count(page->view->core); i++) {
        const struct service *s = core_service(page->view->core, i);
        metrics_sample(page, &(struct labels){{"service"}, {service_name(s)}}, ledger_is_moving(s));
    }
}

static void write_flags(struct page *page,
                        bool (*holds)(const struct core *, const struct service *))
{
    for (int32_t i = 0; i < core_service_count(page->view->core); i++) {
        const struct service *s = core_service(page->view->core, i);
        if (holds(page->view->core, s))
            metrics_sample(page, &(struct labels){{"service"}, {service_name(s)}}, 1);
    }
}

void metric_ephor_service_stopped(struct page *page)
{
    write_flags(page, stop_request_excuses);
}

void metric_ephor_service_stop_failed(struct page *page)
{
    write_flags(page, stop_request_is_stuck);
}

/* To explain one costs as much as to decide about it. */
void metric_ephor_service_rule(struct page *page)
{
    uint32_t left = PROBLEMS_MAX;
    for (int32_t i = 0; i < core_service_count(page->view->core) && left > 0; i++) {
        const struct service *s = core_service(page->view->core, i);
        char text[LINE_SIZE];
        if (view_service_state(page->view, i) != STATE_CRITICAL)
            continue;
        left--;
        metrics_sample(
            page,
            &(struct labels){{"service", "rule"},
                             {service_name(s), rule_name(view_service_rule(page->view, i, text))}},
            1);
    }
}

void metric_ephor_member_role(struct page *page)
{
    static const char *const roles[] = {"active", "standby"};
    for (int32_t i = 0; i < core_member_count(page->view->core); i++) {
        const struct member *m = core_member(page->view->core, i);
        const struct service *s = core_service(page->view->core, m->service);
        for (int role = 0; role < 2; role++)
            metrics_sample(page,
                           &(struct labels){
                               {"service", "node", "role"},
                               {service_name(s), view_node_name(page->view, m->node), roles[role]}},
                           core_is_active(page->view->core, i) == (role == 0));
    }
}

void metric_ephor_service_flapping(struct page *page)
{
    char text[TEXT_SIZE];
    for (int32_t i = 0; i < core_service_count(page->view->core); i++)
        if (view_flaps(page->view, i, text))
            metrics_sample(
                page,
                &(struct labels){{"service"}, {service_name(core_service(page->view->core, i))}},
                1);
}

void metric_ephor_member_ready(struct page *page)
{
    const struct core *core = page->view->core;
    for (int32_t i = 0; i < core_member_count(core); i++) {
        const struct member *m = core_member(core, i);
        metrics_sample(page,
                       &(struct labels){{"service", "node"},
                                        {service_name(core_service(core, m->service)),
                                         view_node_name(page->view, m->node)}},
                       core_is_fit(core, i, NULL) && fit_is_ready(core, i));
    }
}

/* One series for each node that may hold the address. An unused one must not raise an alert. */
void metric_ephor_vip_assigned(struct page *page)
{
    for (int32_t i = 0; i < core_vip_count(page->view->core); i++) {
        const struct vip *vip = core_vip(page->view->core, i);
        if (vip->service == NONE || view_vip_phase(page->view, vip) == VIP_UNUSED)
            continue;
        const struct service *s = core_service(page->view->core, vip->service);
        for (int32_t m = s->member_first; m < s->member_first + s->member_count; m++) {
            int32_t node = core_member(page->view->core, m)->node;
            metrics_sample(
                page,
                &(struct labels){{"vip", "node"}, {vip->name, view_node_name(page->view, node)}},
                vip->holder == node && view_vip_phase(page->view, vip) == VIP_HELD);
        }
    }
}

/* How many answer for the address, as perfdata of its first such check tells; -1: not known here.
 */
static long count_holders(const struct view *view, const struct vip *vip)
{
    static const char name[] = "holders=";
    struct observed result;
    int32_t i = vip->checks;
    while (i != NONE && !core_check(view->core, i)->asks_holder)
        i = core_check(view->core, i)->next;
    if (i == NONE || !view_result(view, i, &result) || !text_starts_with(result.perfdata, name))
        return -1;
    return strtol(result.perfdata + strlen(name), NULL, 10);
}

void metric_ephor_vip_holders(struct page *page)
{
    for (int32_t i = 0; i < core_vip_count(page->view->core); i++) {
        const struct vip *vip = core_vip(page->view->core, i);
        long holders = count_holders(page->view, vip);
        if (holders >= 0)
            metrics_sample(page, &(struct labels){{"vip"}, {vip->name}}, (uint64_t)holders);
    }
}

void metric_ephor_vip_lease_seconds(struct page *page)
{
    for (int32_t i = 0; i < core_vip_count(page->view->core); i++) {
        const struct vip *vip = core_vip(page->view->core, i);
        if (vip->service != NONE)
            metrics_sample_us(page, &(struct labels){{"vip"}, {vip->name}},
                              (int64_t)vip_lease_ms(vip) * 1000);
    }
}

void metric_ephor_failovers_total(struct page *page)
{
    const struct core *core = page->view->core;
    for (int32_t i = 0; i < core_service_count(core); i++) {
        const struct move_count *move = counts_move(&page->view->feed->counts, i);
        const char *name = service_name(core_service(core, i));
        metrics_sample(page, &(struct labels){{"service", "result"}, {name, "ok"}}, move->ok);
        metrics_sample(page, &(struct labels){{"service", "result"}, {name, "failed"}},
                       move->failed);
    }
}

void metric_ephor_failover_duration_seconds(struct page *page)
{
    const struct counts *counts = &page->view->feed->counts;
    metrics_histogram(page, NULL, counts_move_bounds_ms, counts->move_durations, MOVE_BUCKETS,
                      counts->moves_sum_ms * 1000);
}

void metric_ephor_last_failover_timestamp_seconds(struct page *page)
{
    const struct core *core = page->view->core;
    for (int32_t i = 0; i < core_service_count(core); i++) {
        const struct move_count *move = counts_move(&page->view->feed->counts, i);
        if (move->ended_wall_ms > 0)
            metrics_sample_us(page, &(struct labels){{"service"}, {move->service}},
                              move->ended_wall_ms * 1000);
    }
}

void metric_ephor_action_runs_total(struct page *page)
{
    for (enum order_kind kind = ORDER_HOLD; kind < ORDER_KIND_COUNT; kind++)
        for (enum order_result result = RESULT_DONE; result <= RESULT_DECLINED; result++)
            metrics_sample(page,
                           &(struct labels){{"action", "result"},
                                            {order_kind_name(kind), result_name(result)}},
                           page->view->feed->counts.actions[kind][result]);
}

void metric_ephor_fencing_total(struct page *page)
{
    const struct fence_count *fences = page->view->feed->counts.fences;
    for (uint32_t i = 0; i <= FENCED_MAX && fences[i].node[0] != '\0'; i++) {
        metrics_sample(page, &(struct labels){{"node", "result"}, {fences[i].node, "ok"}},
                       fences[i].ok);
        metrics_sample(page, &(struct labels){{"node", "result"}, {fences[i].node, "failed"}},
                       fences[i].failed);
    }
}

static bool is_there(const struct core *core, uint32_t seat)
{
    return core->controllers[seat - 1].presence == PRESENCE_THERE;
}

static void sample_controllers(struct page *page, bool (*is)(const struct core *, uint32_t))
{
    const struct core *core = page->view->core;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        if (core->controllers[seat - 1].is_member)
            metrics_sample(page,
                           &(struct labels){{"controller"}, {core->controllers[seat - 1].name}},
                           is(core, seat));
}

void metric_ephor_controller_there(struct page *page)
{
    sample_controllers(page, is_there);
}

void metric_ephor_controller_sees(struct page *page)
{
    sample_controllers(page, core_sees);
}

static bool is_witness(const struct core *core, uint32_t seat)
{
    return !core->controllers[seat - 1].looks;
}

void metric_ephor_controller_witness(struct page *page)
{
    sample_controllers(page, is_witness);
}

void metric_ephor_controller_file_differs(struct page *page)
{
    sample_controllers(page, core_file_differs);
}

/* An object may have several problems of one kind. */
static bool is_told_before(const struct view *view, uint32_t i)
{
    for (uint32_t k = 0; k < i; k++)
        if (view->problems[k].diagnosis.kind == view->problems[i].diagnosis.kind &&
            strcmp(view->problems[k].object, view->problems[i].object) == 0)
            return true;
    return false;
}

void metric_ephor_diagnosis(struct page *page)
{
    for (uint32_t i = 0; i < page->view->problem_count; i++) {
        const struct problem *p = &page->view->problems[i];
        if (p->diagnosis.kind != DIAGNOSIS_NONE && !is_told_before(page->view, i))
            metrics_sample(page,
                           &(struct labels){{"object", "kind"},
                                            {p->object, diagnosis_name(p->diagnosis.kind)}},
                           1);
    }
}
