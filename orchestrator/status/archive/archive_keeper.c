/* Who keeps the file: all of its work is done by one worker at a time, a job after the other, while
 * the loop goes on. After trouble the file is opened anew, and gets all that is still known. */
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/status/archive/archive_file.h"
#include "orchestrator/status/archive/archive_memory.h"
#include "orchestrator/sys/loop/loop.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

enum {
    ASKS_MAX = 16,
    ANSWER_MAX = 32 << 20,
    SAVE_MS = 5000,
    ALIVE_MS = 10000, /* so much is not known after a crash */
    NEWEST_MS = 3600000,
    TRIM_MS = 3600000,
    AGAIN_MS = 30000, /* after trouble */
    LOAD_MS = 15000,  /* views do not wait longer for what was */
};

struct waiting { /* for an answer */
    struct archive_ask ask;
    archive_cb *cb; /* NULL: a free place, or it has its answer */
    void *data;
};

struct job { /* what a worker does: all that is asked for here, in this order */
    struct keeper *keeper;
    struct archive_limits limits;
    int64_t wall_ms;
    struct archive *loaded; /* to be filled; NULL: nothing is read back */
    struct batch *batch;    /* NULL: nothing is written */
    bool wants_trim;
    int check;               /* a step of archive_file_check; -1: none */
    struct waiting *waiting; /* NULL: nobody asked */
    struct buf answer;
    int err;
    struct errbuf e;
    char told[ERR_TEXT_SIZE]; /* of a file that was damaged */
    int64_t bytes;
};

struct keeper {
    struct archive *archive;
    struct loop *loop;
    const struct lines *lines;
    char dir[256];
    struct archive_limits limits;
    struct archive_file file; /* the worker's while there is a job */
    struct job *job;
    struct waiting waiting[ASKS_MAX];
    bool is_ending, is_last; /* the last job has begun */
    bool wants_all;          /* the file lacks something that is known */
    int check;               /* the next step; -1: all was looked at */
    uint64_t line_index;     /* of the last line in a batch */
    uint32_t line_number;
    int64_t runs_from_s;
    int64_t begun_ms, saved_ms, newest_ms, trimmed_ms, again_ms; /* monotonic */
    int64_t offset_ms, steady_ms; /* of the wall clock from the monotonic one, and since when */
    struct archive_health health;
};

/* ---------------------------------------------------------------- on the worker */

static int open_file(struct job *job)
{
    struct archive_file *file = &job->keeper->file;
    if (file->db != NULL && memcmp(&file->limits, &job->limits, sizeof(job->limits)) != 0)
        archive_file_close(file);
    return file->db != NULL
               ? ERR_OK
               : archive_file_open(file, job->keeper->dir, &job->limits, job->told, &job->e);
}

/* A full file makes room. */
static int write_batch(struct job *job)
{
    struct archive_file *file = &job->keeper->file;
    int err = archive_file_write(file, job->batch, &job->e);
    if (err != ERR_NO_SPACE)
        return err;
    archive_file_trim(file, job->wall_ms, &job->e); /* even in part it helps */
    return archive_file_write(file, job->batch, &job->e);
}

static void work(void *data)
{
    struct job *job = data;
    struct archive_file *file = &job->keeper->file;
    job->err = open_file(job);
    if (job->err == ERR_OK && job->loaded != NULL)
        job->err = archive_file_load(file, job->loaded, job->wall_ms, &job->e);
    if (job->err == ERR_OK && job->batch != NULL)
        job->err = write_batch(job);
    if (job->err == ERR_OK && job->wants_trim)
        job->err = archive_file_trim(file, job->wall_ms, &job->e);
    if (job->err == ERR_OK && job->check >= 0)
        job->err = archive_file_check(file, job->check, &job->e);
    if (job->err == ERR_OK && job->waiting != NULL)
        job->err = archive_file_ask(file, &job->waiting->ask, &job->answer, &job->e);
    if (job->err == ERR_CORRUPT)
        job->err = archive_file_renew(file, job->told, &job->e);
    if (job->err != ERR_OK && job->err != ERR_NOT_FOUND)
        archive_file_close(file);
    job->bytes = file->db == NULL ? 0 : archive_file_bytes(file);
}

/* ---------------------------------------------------------------- jobs */

static void done(void *data);

static struct job *new_job(struct keeper *k)
{
    struct job *job = calloc(1, sizeof(*job));
    if (job == NULL)
        return NULL;
    job->keeper = k;
    job->limits = k->limits;
    job->wall_ms = now_wall_ms();
    job->check = -1;
    buf_init(&job->answer, ANSWER_MAX);
    return job;
}

static void free_job(struct job *job)
{
    archive_free_memory(job->loaded);
    batch_free(job->batch);
    buf_close(&job->answer);
    free(job);
}

static void start(struct keeper *k, struct job *job)
{
    k->job = job;
    if (loop_work(k->loop, work, done, job) == ERR_OK)
        return;
    job->err = err_set(&job->e, ERR_NOMEM, "out of memory");
    done(job);
}

/* What was gathered goes with the job. */
static void take_batch(struct keeper *k, struct job *job)
{
    struct archive *archive = k->archive;
    if (archive->batch == NULL)
        return;
    save_times(archive);
    job->batch = archive->batch;
    archive->batch = batch_new();
    k->wants_all = k->wants_all || archive->batch == NULL || batch_failed(job->batch);
    k->saved_ms = now_mono_ms();
}

/* ---------------------------------------------------------------- what is gathered */

static void gather_lines(struct keeper *k)
{
    struct batch *batch = k->archive->batch;
    uint32_t count = lines_count(k->lines);
    for (uint32_t i = lines_after(k->lines, k->line_index, k->line_number); i < count; i++) {
        const struct line *line = lines_at(k->lines, i);
        line_record(&batch->lines, &batch->names, line);
        k->line_index = line->index;
        k->line_number = line->number;
    }
}

void keeper_take_lines(struct keeper *k)
{
    if (k->archive->batch != NULL && !k->archive->is_loading)
        gather_lines(k);
}

/* Five minutes have ended, or all does. */
static void gather_runs(struct keeper *k, int64_t now_s, bool is_last)
{
    struct archive *archive = k->archive;
    int64_t from_s = now_s / RUNS_S * RUNS_S;
    if (from_s == k->runs_from_s && !is_last)
        return;
    if (archive->batch->runs.size == 0) { /* else the last ones wait still */
        archive->batch->runs_from_s = k->runs_from_s;
        rings_save_runs(&archive->rings, &archive->kinds[ARCHIVE_CHECK].ids,
                        k->runs_from_s == 0 ? NULL : archive->batch);
    }
    k->runs_from_s = from_s;
}

static void gather_newest(struct keeper *k, bool is_last)
{
    struct archive *archive = k->archive;
    int64_t now_ms = now_mono_ms();
    if (now_ms - k->newest_ms < NEWEST_MS && !is_last)
        return;
    rings_save_newest(&archive->rings, &archive->kinds[ARCHIVE_CHECK].ids, archive->batch);
    k->newest_ms = now_ms;
}

/* Everything that is known, for a file that may lack some of it. */
static void save_all(struct archive *archive, const struct core *core)
{
    char text[ID_SIZE];
    for (int kind = 0; kind < ARCHIVE_KINDS; kind++) {
        const struct objects *objects = &archive->kinds[kind];
        for (uint32_t i = 0; i < objects->ids.count; i++) {
            const struct past *past = &objects->pasts[i];
            batch_add_object(archive->batch, objects->ids.list[i], kind,
                             archive_name(core, (enum archive_kind)kind, (int32_t)i, text));
            for (uint32_t c = 0; c < past_count(past); c++) {
                struct change change = past_change(past, c);
                save_change(archive, objects->ids.list[i], &change);
            }
        }
    }
    buf_clear(&archive->batch->times);
    buf_append(&archive->batch->times, archive->known.list,
               archive->known.count * sizeof(archive->known.list[0]));
    save_service_times(archive);
}

static void gather(struct keeper *k, const struct core *core)
{
    struct archive *archive = k->archive;
    if (archive->batch == NULL)
        return;
    if (k->wants_all && core != NULL) {
        save_all(archive, core);
        k->line_index = k->line_number = 0;
        k->wants_all = false;
    }
    gather_lines(k);
    gather_runs(k, archive->wall_ms / 1000, k->is_ending);
    gather_newest(k, k->is_ending);
}

/* ---------------------------------------------------------------- after a job */

static void report_health(struct keeper *k, const struct job *job)
{
    struct archive_health *health = &k->health;
    bool is_ok = job->err == ERR_OK || job->err == ERR_NOT_FOUND;
    health->bytes = job->bytes;
    if (job->told[0] != '\0')
        log_warning("archive", "%s", job->told);
    if (is_ok && job->batch == NULL)
        return; /* whether it can be written is not known */
    if (!is_ok && health->is_ok)
        log_error("archive", "%s; new events are not stored until this is solved", job->e.text);
    if (is_ok && !health->is_ok)
        log_info("archive", "%s can be written again", k->file.path);
    health->is_ok = is_ok;
    text_copy(health->trouble, sizeof(health->trouble), is_ok ? "" : job->e.text);
}

static void take_loaded(struct keeper *k, struct job *job)
{
    struct archive *archive = k->archive;
    if (archive->is_loading && job->loaded != NULL && job->err == ERR_OK)
        archive_restore(archive, job->loaded);
    archive->is_loading = false;
}

static void answer(struct job *job)
{
    struct waiting *w = job->waiting;
    archive_cb *cb = w == NULL ? NULL : w->cb;
    if (cb == NULL)
        return;
    w->cb = NULL;
    bool is_ok = job->err == ERR_OK && job->told[0] == '\0' && !job->answer.failed;
    cb(w->data, &job->answer,
       is_ok                 ? NULL
       : job->answer.failed  ? "the answer is too large; request less"
       : job->e.text[0] == 0 ? "the stored history is lost"
                             : job->e.text);
}

/* What cannot wait: somebody who asks, and the end. */
static void go_on(struct keeper *k)
{
    struct waiting *w = k->waiting;
    while (w < k->waiting + ASKS_MAX && w->cb == NULL)
        w++;
    bool is_asked = w < k->waiting + ASKS_MAX;
    bool is_last = k->is_ending && !k->is_last && k->archive->batch != NULL;
    struct job *job = k->job != NULL || (!is_asked && !is_last) ? NULL : new_job(k);
    if (job == NULL)
        return;
    if (is_last)
        gather(k, NULL);
    else
        keeper_take_lines(k); /* who asks sees what was said a moment ago */
    take_batch(k, job);
    job->waiting = is_asked ? w : NULL;
    k->is_last = is_last;
    start(k, job);
}

static void done(void *data)
{
    struct job *job = data;
    struct keeper *k = job->keeper;
    struct archive *archive = k->archive;
    bool is_ok = job->err == ERR_OK || job->err == ERR_NOT_FOUND;
    k->job = NULL;
    report_health(k, job);
    if (job->check >= 0)
        k->check = job->err == ERR_OK ? job->check + 1 : -1;
    if ((job->told[0] != '\0' || k->file.is_new) && !archive->is_loading)
        k->wants_all = true;
    k->file.is_new = false;
    take_loaded(k, job);
    answer(job);
    if (!is_ok) {
        batch_free(archive->batch);
        archive->batch = NULL;
        k->wants_all = true;
        k->again_ms = now_mono_ms() + AGAIN_MS;
    } else if (archive->batch == NULL) {
        archive->batch = batch_new();
        rings_save_runs(&archive->rings, &archive->kinds[ARCHIVE_CHECK].ids, NULL);
    }
    free_job(job);
    go_on(k);
}

/* ---------------------------------------------------------------- every second */

static bool is_save_due(const struct keeper *k, int64_t now_ms)
{
    const struct batch *batch = k->archive->batch;
    if (batch == NULL)
        return now_ms >= k->again_ms; /* is it well again? */
    return now_ms - k->saved_ms >= (batch_is_empty(batch) ? ALIVE_MS : SAVE_MS);
}

/* Old rows are deleted by the clock, so it must have run for a while without a jump. */
static bool is_clock_steady(struct keeper *k, int64_t now_ms)
{
    int64_t offset_ms = k->archive->wall_ms - now_ms;
    if (llabs(offset_ms - k->offset_ms) > BEHIND_MS)
        k->steady_ms = now_ms;
    k->offset_ms = offset_ms;
    return now_ms - k->steady_ms >= BEHIND_MS;
}

void keeper_look(struct keeper *k, const struct core *core)
{
    int64_t now_ms = now_mono_ms();
    if (k->archive->is_loading && now_ms - k->begun_ms > LOAD_MS) {
        log_warning("archive", "reading %s takes long: past states are not shown", k->dir);
        k->archive->is_loading = false;
        k->wants_all = true;
    }
    if (k->archive->is_loading || k->is_ending)
        return;
    gather(k, core);
    bool is_steady = is_clock_steady(k, now_ms);
    if (k->job != NULL || (!is_save_due(k, now_ms) && k->check < 0))
        return;
    struct job *job = new_job(k);
    if (job == NULL)
        return;
    job->check = k->check;
    job->wants_trim = is_steady && now_ms - k->trimmed_ms >= TRIM_MS;
    k->trimmed_ms = job->wants_trim ? now_ms : k->trimmed_ms;
    take_batch(k, job);
    start(k, job);
}

/* ---------------------------------------------------------------- beginning and end */

int archive_keep(struct archive *archive, struct loop *loop, const struct lines *lines,
                 const char *dir, const struct archive_limits *limits)
{
    struct keeper *k = archive->keeper;
    if (k != NULL) {
        k->limits = *limits;
        return ERR_OK;
    }
    k = calloc(1, sizeof(*k));
    struct job *job = k == NULL ? NULL : new_job(k);
    if (job == NULL) {
        free(k);
        return ERR_NOMEM;
    }
    k->archive = archive;
    k->loop = loop;
    k->lines = lines;
    k->limits = job->limits = *limits;
    k->begun_ms = k->newest_ms = now_mono_ms();
    k->health = (struct archive_health){.is_kept = true, .is_ok = true};
    text_copy(k->dir, sizeof(k->dir), dir);
    archive->keeper = k;
    job->loaded = archive_new();
    archive->is_loading = job->loaded != NULL;
    start(k, job);
    return ERR_OK;
}

void archive_end(struct archive *archive)
{
    struct keeper *k = archive->keeper;
    if (k == NULL)
        return;
    k->is_ending = true;
    for (struct waiting *w = k->waiting; w < k->waiting + ASKS_MAX; w++) {
        archive_cb *cb = w->cb;
        w->cb = NULL;
        if (cb != NULL)
            cb(w->data, NULL, "ephord is shutting down");
    }
    go_on(k);
}

void keeper_free(struct keeper *k)
{
    if (k != NULL)
        archive_file_close(&k->file);
    free(k);
}

void archive_health(const struct archive *archive, struct archive_health *health)
{
    *health = (struct archive_health){.is_ok = true};
    if (archive != NULL && archive->keeper != NULL)
        *health = archive->keeper->health;
}

void archive_start(struct archive *archive, const struct archive_ask *ask, archive_cb *cb,
                   void *data)
{
    struct keeper *k = archive == NULL ? NULL : archive->keeper;
    if (k == NULL || k->is_ending) {
        cb(data, NULL, k == NULL ? "this controller stores no history" : "ephord is shutting down");
        return;
    }
    struct waiting *w = k->waiting;
    while (w < k->waiting + ASKS_MAX && (w->cb != NULL || (k->job != NULL && k->job->waiting == w)))
        w++;
    if (w == k->waiting + ASKS_MAX) {
        cb(data, NULL, "too many requests are already waiting; try again in a moment");
        return;
    }
    *w = (struct waiting){.ask = *ask, .cb = cb, .data = data};
    go_on(k);
}
