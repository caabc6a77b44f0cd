/* Memory is what /proc tells everybody: anonymous pages, which a process has for itself, and the
 * results table, which several have together and which is counted once. */
#include "orchestrator/status/view/internals.h"

#include "orchestrator/base/file.h"
#include "orchestrator/base/jsonw.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/state/snapshot.h"
#include "orchestrator/status/archive/archive.h"
#include "orchestrator/status/series/series_store.h"
#include "orchestrator/sys/process/process.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct memory_use {
    int64_t own_bytes, shared_bytes; /* -1: it cannot be told */
};

/* "RssAnon:     1234 kB" in bytes. */
static int64_t find_size(const char *text, const char *name)
{
    const char *line = strstr(text, name);
    return line == NULL ? -1 : strtoll(line + strlen(name), NULL, 10) * 1024;
}

static struct memory_use memory_of(int32_t pid)
{
    char path[64];
    struct buf text;
    text_format(path, sizeof(path), "/proc/%d/status", pid);
    file_read(path, &file_of_system, &text, NULL);
    struct memory_use use = {find_size(buf_string(&text), "RssAnon:"),
                             find_size(buf_string(&text), "RssShmem:")};
    file_close(&text);
    return use;
}

static void write_process(struct jsonw *w, const char *role, uint32_t instance, int32_t pid,
                          struct memory_use *sum)
{
    struct memory_use use = memory_of(pid);
    jsonw_object(w, NULL);
    jsonw_text(w, "role", role);
    jsonw_int(w, "instance", instance);
    jsonw_int(w, "pid", pid);
    jsonw_int(w, "memory_bytes", use.own_bytes);
    jsonw_object_end(w);
    sum->own_bytes += use.own_bytes > 0 ? use.own_bytes : 0;
    if (use.shared_bytes > sum->shared_bytes)
        sum->shared_bytes = use.shared_bytes;
}

static void write_memory(struct jsonw *w, const struct feed *feed, uint32_t checks)
{
    struct memory_use sum = {0, 0};
    jsonw_array(w, "processes");
    write_process(w, "supervisor", 0, getppid(), &sum);
    for (uint32_t i = 0; i < feed->process_count; i++)
        if (feed->processes[i].pid > 0)
            write_process(w, process_role_name(feed->processes[i].role),
                          feed->processes[i].instance, feed->processes[i].pid, &sum);
    jsonw_array_end(w);
    int64_t all = sum.own_bytes + sum.shared_bytes;
    jsonw_int(w, "results_bytes", sum.shared_bytes);
    jsonw_int(w, "memory_bytes", all);
    jsonw_int(w, "checks", checks);
    jsonw_int(w, "memory_bytes_per_check", checks == 0 ? 0 : all / checks);
}

static void write_checkers(struct jsonw *w, struct results *results)
{
    struct lag lag;
    jsonw_array(w, "checkers");
    for (uint32_t i = 0; observed_checker(results, i, &lag); i++) {
        uint64_t starts = 0;
        for (int b = 0; b < LAG_BUCKETS; b++)
            starts += lag.counts[b];
        if (starts == 0 && i > 0)
            continue;
        jsonw_object(w, NULL);
        jsonw_int(w, "instance", i);
        jsonw_int(w, "running", lag.running);
        jsonw_int(w, "queued", lag.queued);
        jsonw_int(w, "starts", (int64_t)starts);
        jsonw_int(w, "late_mean_us", starts == 0 ? 0 : lag.sum_us / (int64_t)starts);
        jsonw_int(w, "late_over_100_ms", (int64_t)(lag.counts[5] + lag.counts[6] + lag.counts[7]));
        jsonw_int(w, "late_over_1_s", (int64_t)lag.counts[LAG_BUCKETS - 1]);
        jsonw_object_end(w);
    }
    jsonw_array_end(w);
}

static void write_log(struct jsonw *w, const struct feed *feed)
{
    const Ephor__FeedState *state = feed->state;
    const struct machine *machine = &feed->machine;
    jsonw_object(w, "log");
    jsonw_int(w, "entries",
              state == NULL || state->last_index == 0
                  ? 0
                  : (int64_t)(state->last_index - state->first_index + 1));
    jsonw_int(w, "snapshot_index", state == NULL ? 0 : (int64_t)state->snapshot_index);
    jsonw_int(w, "policy_bytes", (int64_t)machine_policy_bytes(machine).len);
    jsonw_int(w, "state_bytes", machine->core == NULL ? 0 : (int64_t)snapshot_size(machine->core));
    jsonw_object_end(w);
}

static void write_archive(struct jsonw *w, const struct feed *feed)
{
    struct archive_health health;
    archive_health(feed->archive, &health);
    jsonw_object(w, "archive");
    jsonw_bool(w, "kept", health.is_kept);
    jsonw_bool(w, "ok", health.is_ok);
    jsonw_text(w, "trouble", health.trouble);
    jsonw_int(w, "bytes", health.bytes);
    jsonw_object_end(w);
}

static void write_series(struct jsonw *w, const struct feed *feed)
{
    struct series_health health;
    series_store_health(feed->series, &health);
    jsonw_object(w, "series");
    jsonw_int(w, "count", health.count);
    jsonw_int(w, "max", health.count_max);
    jsonw_bool(w, "full", health.is_full);
    jsonw_text(w, "trouble", health.trouble);
    jsonw_object_end(w);
}

void internals_write(const struct feed *feed, struct buf *out)
{
    uint32_t checks = feed->machine.core == NULL ? 0 : feed->machine.core->shape.checks;
    struct jsonw w = jsonw_begin(out);
    write_memory(&w, feed, checks);
    write_checkers(&w, feed->results);
    write_log(&w, feed);
    write_archive(&w, feed);
    write_series(&w, feed);
    jsonw_end(&w);
}
