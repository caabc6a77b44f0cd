/* Metrics of this process, its siblings and the log. */
#include "orchestrator/status/metrics/metrics_samples.h"

#include "config.h"
#include "orchestrator/base/file.h"
#include "orchestrator/base/text.h"
#include "orchestrator/status/archive/archive.h"
#include "orchestrator/status/observer_links.h"
#include "orchestrator/sys/process/process.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

/* ---------------------------------------------------------------- this process */

void metric_ephor_build_info(struct page *page)
{
    metrics_sample(page, &(struct labels){{"version"}, {PACKAGE_VERSION}}, 1);
}

void metric_process_cpu_seconds_total(struct page *page)
{
    struct rusage usage;
    getrusage(RUSAGE_SELF, &usage);
    metrics_sample_us(page, NULL,
                      (int64_t)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1000000 +
                          usage.ru_utime.tv_usec + usage.ru_stime.tv_usec);
}

void metric_process_resident_memory_bytes(struct page *page)
{
    struct buf text;
    file_read("/proc/self/statm", &file_of_system, &text, NULL);
    const char *second = strchr(buf_string(&text), ' ');
    if (second != NULL)
        metrics_sample(page, NULL, strtoull(second, NULL, 10) * (uint64_t)sysconf(_SC_PAGESIZE));
    file_close(&text);
}

void metric_process_open_fds(struct page *page)
{
    uint64_t count = 0;
    DIR *dir = opendir("/proc/self/fd");
    if (dir == NULL)
        return;
    for (const struct dirent *entry; (entry = readdir(dir)) != NULL;)
        count += entry->d_name[0] != '.';
    closedir(dir);
    metrics_sample(page, NULL, count - 1); /* without the one that looks */
}

void metric_process_max_fds(struct page *page)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0)
        metrics_sample(page, NULL, limit.rlim_cur);
}

void metric_process_start_time_seconds(struct page *page)
{
    metrics_sample_us(page, NULL, page->view->feed->started_wall_ms * 1000);
}

/* One figure of each process; level may be NULL. */
static void report_process(struct page *page, const struct process_view *p, const char *level,
                           uint64_t value)
{
    char index[16];
    text_format(index, sizeof(index), "%u", p->instance);
    metrics_sample(page,
                   &(struct labels){{"role", "index", level == NULL ? NULL : "level"},
                                    {process_role_name(p->role), index, level}},
                   value);
}

void metric_ephor_process_up(struct page *page)
{
    const struct feed *feed = page->view->feed;
    for (uint32_t i = 0; i < feed->process_count; i++)
        report_process(page, &feed->processes[i], NULL, feed->processes[i].is_up);
}

void metric_ephor_process_restarts_total(struct page *page)
{
    const struct feed *feed = page->view->feed;
    for (uint32_t i = 0; i < feed->process_count; i++)
        report_process(page, &feed->processes[i], NULL, feed->processes[i].restarts);
}

void metric_ephor_log_messages_total(struct page *page)
{
    const struct feed *feed = page->view->feed;
    for (uint32_t i = 0; i < feed->process_count; i++) {
        report_process(page, &feed->processes[i], "error", feed->processes[i].errors);
        report_process(page, &feed->processes[i], "warning", feed->processes[i].warnings);
    }
}

void metric_ephor_config_last_reload_successful(struct page *page)
{
    metrics_sample(page, NULL, !page->view->feed->has_reloaded || page->view->feed->is_reload_ok);
}

void metric_ephor_config_last_reload_success_timestamp_seconds(struct page *page)
{
    metrics_sample_us(page, NULL, page->view->feed->reload_ok_wall_ms * 1000);
}

void metric_ephor_config_info(struct page *page)
{
    metrics_sample(page, &(struct labels){{"digest"}, {page->view->feed->machine.policy_digest}},
                   1);
}

void metric_ephor_http_requests_total(struct page *page)
{
    for (uint32_t h = 0; h < page->from->http->handler_count; h++) {
        for (uint32_t c = 0; c < page->from->http->code_count; c++) {
            char code[16];
            if (page->from->http->requests[h][c] == 0 && page->from->http->codes[c] != 200)
                continue;
            text_format(code, sizeof(code), "%u", page->from->http->codes[c]);
            metrics_sample(
                page, &(struct labels){{"handler", "code"}, {page->from->http->handlers[h], code}},
                page->from->http->requests[h][c]);
        }
    }
}

void metric_ephor_http_refused_total(struct page *page)
{
    metrics_sample(page, NULL, page->from->http->refused);
}

void metric_ephor_http_sse_clients(struct page *page)
{
    metrics_sample(page, NULL, page->from->http->streams);
}

/* ---------------------------------------------------------------- push */

void metric_ephor_push_requests_total(struct page *page)
{
    static const char *const results[] = {"ok", "failed", "refused"};
    for (uint32_t i = 0; i < page->from->push_count; i++) {
        const struct push_count *push = &page->from->pushes[i];
        const uint64_t counts[] = {push->ok, push->failed, push->refused};
        for (int r = 0; r < 3; r++)
            metrics_sample(page, &(struct labels){{"target", "result"}, {push->target, results[r]}},
                           counts[r]);
    }
}

void metric_ephor_push_last_success_timestamp_seconds(struct page *page)
{
    for (uint32_t i = 0; i < page->from->push_count; i++)
        metrics_sample_us(page, &(struct labels){{"target"}, {page->from->pushes[i].target}},
                          page->from->pushes[i].success_wall_ms * 1000);
}

void metric_ephor_push_waiting_bytes(struct page *page)
{
    for (uint32_t i = 0; i < page->from->push_count; i++)
        metrics_sample(page, &(struct labels){{"target"}, {page->from->pushes[i].target}},
                       page->from->pushes[i].waiting_bytes);
}

void metric_ephor_push_dropped_total(struct page *page)
{
    for (uint32_t i = 0; i < page->from->push_count; i++)
        metrics_sample(page, &(struct labels){{"target"}, {page->from->pushes[i].target}},
                       page->from->pushes[i].dropped);
}

/* ---------------------------------------------------------------- the log */

void metric_ephor_raft_is_leader(struct page *page)
{
    metrics_sample(page, NULL, page->view->feed->is_leading);
}

void metric_ephor_raft_has_leader(struct page *page)
{
    const Ephor__FeedState *state = page->view->feed->state;
    metrics_sample(page, NULL,
                   page->view->feed->is_linked && state != NULL &&
                       (state->leading || state->leader != 0));
}

void metric_ephor_raft_log_entries(struct page *page)
{
    const Ephor__FeedState *state = page->view->feed->state;
    if (state != NULL)
        metrics_sample(page, NULL,
                       state->first_index > 0 && state->last_index >= state->first_index
                           ? state->last_index - state->first_index + 1
                           : 0);
}

/* The name of a controller that this one may be linked to; NULL: it is being removed. */
static const char *peer_name(const Ephor__FeedState *state, uint32_t id)
{
    for (size_t i = 0; state->members != NULL && i < state->members->n_members; i++)
        if (state->members->members[i]->id == id)
            return state->members->members[i]->name;
    return NULL;
}

void metric_ephor_controller_linked(struct page *page)
{
    const Ephor__FeedState *state = page->view->feed->state;
    for (size_t i = 0; state != NULL && i < state->n_peers; i++) {
        const char *name = peer_name(state, state->peers[i]->id);
        if (name != NULL)
            metrics_sample(page, &(struct labels){{"controller"}, {name}},
                           page->view->feed->is_linked && state->peers[i]->connected);
    }
}

void metric_ephor_controller_lag_entries(struct page *page)
{
    const Ephor__FeedState *state = page->view->feed->state;
    for (size_t i = 0; state != NULL && state->leading && i < state->n_peers; i++) {
        const char *name = peer_name(state, state->peers[i]->id);
        uint64_t has = state->peers[i]->match_index;
        if (name != NULL)
            metrics_sample(page, &(struct labels){{"controller"}, {name}},
                           state->last_index > has ? state->last_index - has : 0);
    }
}

void metric_ephor_raft_term(struct page *page)
{
    metrics_sample(page, NULL, page->view->feed->term);
}

void metric_ephor_raft_commit_index(struct page *page)
{
    metrics_sample(page, NULL, page->view->feed->commit_index);
}

void metric_ephor_raft_applied_index(struct page *page)
{
    metrics_sample(page, NULL, page->view->feed->machine.index);
}

void metric_ephor_raft_leader_changes_total(struct page *page)
{
    metrics_sample(page, NULL, page->view->feed->counts.leader_changes);
}

void metric_ephor_storage_ok(struct page *page)
{
    metrics_sample(page, NULL, page->view->feed->is_storage_ok);
}

void metric_ephor_archive_ok(struct page *page)
{
    struct archive_health health;
    archive_health(page->view->feed->archive, &health);
    if (health.is_kept)
        metrics_sample(page, NULL, health.is_ok);
}

/* Of all controllers whose certificates are known here. */
void metric_ephor_certificate_expiry_timestamp_seconds(struct page *page)
{
    const Ephor__FeedState *state = page->view->feed->state;
    for (size_t i = 0; state != NULL && state->members != NULL && i < state->members->n_members;
         i++) {
        const Ephor__ClusterMember *m = state->members->members[i];
        const Ephor__Certificate *certificate = view_certificate(page->view->feed, m->id);
        if (certificate != NULL && certificate->expires_s > 0)
            metrics_sample(page, &(struct labels){{"controller"}, {m->name}},
                           (uint64_t)certificate->expires_s);
    }
}

void metric_ephor_calm(struct page *page)
{
    metrics_sample(page, NULL, page->view->feed->is_responsive);
}

/* ---------------------------------------------------------------- observers */

void metric_ephor_observers(struct page *page)
{
    metrics_sample(page, NULL, observer_links_counted(page->view->feed).added);
}

void metric_ephor_observers_linked(struct page *page)
{
    metrics_sample(page, NULL, observer_links_counted(page->view->feed).linked);
}

void metric_ephor_observers_blind(struct page *page)
{
    metrics_sample(page, NULL, observer_links_counted(page->view->feed).blind);
}

/* ---------------------------------------------------------------- who is told */

void metric_ephor_notifications_total(struct page *page)
{
    for (uint32_t i = 0; i < page->view->feed->notice_count; i++) {
        const struct notice_count *count = &page->view->feed->notices[i];
        metrics_sample(page, &(struct labels){{"receiver", "result"}, {count->receiver, "arrived"}},
                       count->arrived);
        metrics_sample(page, &(struct labels){{"receiver", "result"}, {count->receiver, "failed"}},
                       count->failed);
    }
}

void metric_ephor_silences(struct page *page)
{
    const struct notifications *notifications = &page->view->feed->machine.notifications;
    uint64_t counts[2] = {0, 0};
    for (uint32_t i = 0; i < notifications->silence_count; i++)
        counts[notifications->silences[i].kind] +=
            !silence_has_expired(&notifications->silences[i], page->view->now_wall_ms);
    metrics_sample(page, &(struct labels){{"kind"}, {"acknowledgement"}},
                   counts[SILENCE_ACKNOWLEDGEMENT]);
    metrics_sample(page, &(struct labels){{"kind"}, {"downtime"}}, counts[SILENCE_DOWNTIME]);
}

void metric_ephor_metrics_left_out(struct page *page)
{
    metrics_sample(page, NULL, page->left_out);
}
