/* Any damage to the archive's file: bytes of it, and values that nobody wrote there. It is read, or
 * refused, and what was read makes sense: spans follow each other, shares are shares. For
 * libFuzzer: the input is a list of changes, three bytes each. */
#include "orchestrator/status/archive/archive_file.h"
#include "orchestrator/status/archive/archive_memory.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { OBJECTS = 3, CHANGES = 70, SAVED_MAX = 1 << 20 };
static const int64_t START = INT64_C(1800000000000), HOUR = 3600000;

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static char dir[64], told[ERR_TEXT_SIZE];
static unsigned char *saved; /* the file as it was written */
static size_t saved_size;
static struct errbuf e;
static const struct archive_limits limits = {INT64_C(400) * 86400000, INT64_C(8) * 86400000,
                                             64 << 20};

#define need(is_true) need_true((is_true), #is_true, __LINE__)

static void need_true(bool is_true, const char *what, int line)
{
    if (is_true)
        return;
    fprintf(stderr, "fuzz_archive.c:%d: this does not hold: %s (%s)\n", line, what, e.text);
    abort();
}

static const char *path_in(const char *name)
{
    static char path[400];
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    return path;
}

static void clean(void)
{
    DIR *all = opendir(dir);
    for (const struct dirent *entry; all != NULL && (entry = readdir(all)) != NULL;)
        if (entry->d_name[0] != '.')
            unlink(path_in(entry->d_name));
    closedir(all);
}

static void close_world(void)
{
    clean();
    rmdir(dir);
    free(saved);
}

/* ---------------------------------------------------------------- a file to begin with */

static void fill(struct batch *batch)
{
    struct known_time time = {START, START + CHANGES * HOUR};
    struct line line = {
        .index = 1, .wall_ms = START, .event = "check", .object = "web", .text = ""};
    uint64_t results[4] = {0, 1, 2, 3};
    for (uint64_t object = 1; object <= OBJECTS; object++) {
        struct batch_runs runs = {object, {1, 2, 3, 4}, 5, 6, 7};
        struct batch_ring ring = {object, 4};
        batch_add_object(batch, object, (int)object, "web");
        for (int i = 0; i < CHANGES; i++) {
            struct batch_change change = {object,           START + i * HOUR, 2,
                                          (uint8_t)(i % 4), i % 3 == 0,       0};
            buf_append(&batch->changes, &change, sizeof(change));
        }
        buf_append(&batch->runs, &runs, sizeof(runs));
        buf_append(&batch->rings, &ring, sizeof(ring));
        buf_append(&batch->rings, results, sizeof(results));
    }
    batch->runs_from_s = START / 1000;
    line_record(&batch->lines, &batch->names, &line);
    buf_append(&batch->times, &time, sizeof(time));
}

static void open_world(void)
{
    struct archive_file file;
    struct batch *batch = batch_new();
    snprintf(dir, sizeof(dir), "%s/ephor-fuzz-XXXXXX",
             access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp");
    need(mkdtemp(dir) != NULL);
    atexit(close_world);
    need(archive_file_open(&file, dir, &limits, told, &e) == ERR_OK);
    fill(batch);
    need(archive_file_write(&file, batch, &e) == ERR_OK);
    batch_free(batch);
    archive_file_close(&file); /* which brings all into the one file */
    saved = malloc(SAVED_MAX);
    int fd = open(path_in("archive.db"), O_RDONLY | O_CLOEXEC);
    ssize_t size = read(fd, saved, SAVED_MAX);
    close(fd);
    need(size > 0 && size < SAVED_MAX);
    saved_size = (size_t)size;
}

/* ---------------------------------------------------------------- damage */

static void change_bytes(const uint8_t *data, size_t size)
{
    int fd = open(path_in("archive.db"), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    need(fd >= 0 && write(fd, saved, saved_size) == (ssize_t)saved_size);
    for (size_t i = 0; i + 3 <= size; i += 3) {
        off_t at = (off_t)((data[i] * 256U + data[i + 1]) * 3U % saved_size);
        if (data[i] % 2 == 0)
            need(pwrite(fd, &data[i + 2], 1, at) == 1);
    }
    close(fd);
}

/* What SQLite takes without a word. */
static void change_rows(struct archive_file *file, const uint8_t *data, size_t size)
{
    static const struct {
        const char *column, *is_row;
    } changes[] = {
        {"changes SET at_ms", "at_ms / 3600000 % 5"},
        {"changes SET state", "at_ms / 3600000 % 5"},
        {"changes SET planned", "at_ms / 3600000 % 5"},
        {"changes SET holder", "at_ms / 3600000 % 5"},
        {"changes SET object", "at_ms / 3600000 % 5"},
        {"objects SET kind", "id"},
        {"objects SET name", "id"},
        {"objects SET hash", "id"},
        {"newest SET results", "object"},
        {"newest SET object", "object"},
        {"minutes SET ok", "object"},
        {"minutes SET at_s", "object"},
        {"minutes SET mean_ms", "object"},
        {"known SET from_ms", "1"},
        {"known SET until_ms", "1"},
        {"journal SET wall_ms", "idx"},
        {"journal SET severity", "idx"},
        {"journal SET text", "idx"},
    };
    static const char *const values[] = {"-1",
                                         "4",
                                         "5",
                                         "99",
                                         "'x'",
                                         "x'0102030405060708ff'",
                                         "9223372036854775807",
                                         "(-9223372036854775807 - 1)",
                                         "0",
                                         "1.5e300",
                                         "1800100000000",
                                         "zeroblob(5000)"};
    char sql[200];
    for (size_t i = 0; i + 3 <= size; i += 3) {
        size_t which = data[i + 1] % (sizeof(changes) / sizeof(changes[0]));
        if (data[i] % 2 == 0)
            continue;
        snprintf(sql, sizeof(sql), "UPDATE OR REPLACE %s = %s WHERE %s = %d", changes[which].column,
                 values[data[i + 2] % (sizeof(values) / sizeof(values[0]))], changes[which].is_row,
                 data[i] / 2 % 5);
        sqlite3_exec(file->db, sql, NULL, NULL, NULL);
    }
}

/* ---------------------------------------------------------------- what is read */

static void look_at(struct archive *archive)
{
    struct past_span spans[PAST_SPANS];
    struct past_result results[PAST_RESULTS];
    archive->wall_ms = START + CHANGES * HOUR;
    for (int kind = 0; kind < ARCHIVE_KINDS; kind++) {
        for (uint32_t i = 0; i < archive->kinds[kind].ids.count; i++) {
            uint32_t count = archive_spans(archive, (enum archive_kind)kind, (int32_t)i, spans);
            need(count <= PAST_SPANS);
            for (uint32_t s = 0; s < count; s++)
                need(spans[s].state <= STATE_UNKNOWN && memchr(spans[s].holder, 0, NAME_SIZE));
            for (int period = 0; period < ARCHIVE_PERIODS; period++)
                need(archive_uptime(archive, (enum archive_kind)kind, (int32_t)i,
                                    (enum archive_period)period) <= 1);
        }
    }
    for (uint32_t i = 0; i < archive->rings.count; i++)
        need(archive_results(archive, (int32_t)i, results) <= PAST_RESULTS);
}

static void ask(struct archive_file *file, enum archive_question what, const char *object)
{
    struct archive_ask question = {.question = what, .to_ms = START + CHANGES * HOUR, .count = 100};
    struct buf out;
    snprintf(question.object, sizeof(question.object), "%s", object);
    buf_init(&out, 1 << 20);
    archive_file_ask(file, &question, &out, &e);
    buf_close(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct archive_file file;
    if (dir[0] == '\0')
        open_world();
    clean();
    change_bytes(data, size);
    if (archive_file_open(&file, dir, &limits, told, &e) != ERR_OK)
        return 0;
    change_rows(&file, data, size);
    struct archive *archive = archive_new();
    archive_file_load(&file, archive, START + CHANGES * HOUR, &e);
    look_at(archive);
    archive_free(archive);
    ask(&file, ARCHIVE_HISTORY, "");
    ask(&file, ARCHIVE_HISTORY, "web");
    ask(&file, ARCHIVE_SHARES, "");
    ask(&file, ARCHIVE_LINES, "");
    archive_file_trim(&file, START + 500 * 24 * HOUR, &e);
    archive_file_close(&file);
    return 0;
}
