/* Any bytes as performance data, and as damage to the file of time series: what is read back can
 * be drawn. Behind the first NUL, each three bytes are a position in the file and its new value. */
#include "orchestrator/base/text.h"
#include "orchestrator/status/pages/chart_scale.h"
#include "orchestrator/status/series/series_file.h"

#include <dirent.h>
#include <fcntl.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { START_S = 1800000000 };
static const struct series_limits limits = {100, 16 << 20, 400};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int write_minutes(struct series_file *file, const char *perfdata)
{
    struct collector collector;
    struct errbuf e;
    struct buf ids;
    uint16_t added = 0;
    buf_init(&ids, 8 << 20);
    int err = series_file_load(file, true, &ids, &e);
    collector_init(&collector, (const void *)ids.data, (uint32_t)(ids.size / 8), START_S);
    collector.slots_max = limits.series_max;
    for (int i = 0; i < 2 && err == ERR_OK; i++) {
        struct series_batch batch;
        struct collector_result result = {"a/b/c", perfdata, collector.at_s * 1000, 1000};
        collector_add(&collector, &result, &added);
        collector_take(&collector, collector.at_s + 60, &batch);
        err = series_file_write(file, &batch, &e);
        series_batch_close(&batch);
    }
    collector_close(&collector);
    buf_close(&ids);
    return err;
}

static int draw(struct series_file *file)
{
    struct series_query *query = malloc(sizeof(*query) + sizeof(query->sources[0]));
    struct series_answer answer;
    struct errbuf e;
    *query = (struct series_query){
        .grid = series_choose_grid(3600, INT64_MAX, (START_S + 600) * INT64_C(1000)),
        .charts_max = SERIES_CHARTS_MAX,
        .service = "a",
        .count = 1};
    query->sources[0] = (struct series_source){.check = "a/b/c", .name = "b"};
    int err = series_file_read(file, query, &answer, &e);
    for (uint32_t i = 0; err == ERR_OK && i < answer.chart_count; i++) {
        struct value_axis axis = chart_value_axis(&answer.charts[i], query->grid.count);
        if (!isfinite(axis.high - axis.low) || axis.steps < 1 || axis.steps > 7 ||
            chart_reach(&answer.charts[i].lines[0], &query->grid) > query->grid.count)
            abort();
    }
    series_answer_close(&answer);
    free(query);
    return err;
}

static void damage(const char *path, const uint8_t *data, size_t size)
{
    int fd = open(path, O_WRONLY);
    for (size_t i = 0; i + 3 <= size && i < 60; i += 3)
        if (pwrite(fd, data + i + 2, 1, (data[i] << 8 | data[i + 1]) % (8 * 4096)) != 1)
            abort();
    close(fd);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char dir[] = "/tmp/fuzz_series.XXXXXX", perfdata[512];
    size_t length = size == 0 ? 0 : strnlen((const char *)data, size);
    struct series_file file;
    struct errbuf e;
    text_format(perfdata, sizeof(perfdata), "%.*s", (int)length,
                size == 0 ? "" : (const char *)data);
    if (mkdtemp(dir) == NULL || series_file_open(&file, dir, &limits, &e) != ERR_OK ||
        write_minutes(&file, perfdata) != ERR_OK || draw(&file) != ERR_OK)
        abort();
    series_file_close(&file);
    damage(file.path, data + length, size - length);
    const char *outcome;
    int err = series_file_open(&file, dir, &limits, &e);
    err = err != ERR_OK ? err : write_minutes(&file, perfdata);
    err = err != ERR_OK ? err : draw(&file);
    if (err == ERR_CORRUPT && (series_file_replace(&file, &outcome, &e) != ERR_OK ||
                               write_minutes(&file, perfdata) != ERR_OK || draw(&file) != ERR_OK))
        abort();
    series_file_close(&file);
    DIR *all = opendir(dir);
    for (const struct dirent *entry; (entry = readdir(all)) != NULL;)
        unlinkat(dirfd(all), entry->d_name, 0);
    closedir(all);
    rmdir(dir);
    return 0;
}
