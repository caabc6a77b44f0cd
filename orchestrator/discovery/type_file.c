/* Files with target groups. They are polled with stat, which unlike inotify also works on network
 * file systems and through symbolic links that are replaced. */
#include "orchestrator/base/file.h"
#include "orchestrator/base/text.h"
#include "orchestrator/discovery/types.h"
#include "orchestrator/sys/now.h"

#include <errno.h>
#include <fnmatch.h>
#include <glob.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

enum {
    POLL_MS = 100,
    WRITER_PAUSE_MS = 500, /* A writer that truncates the file in place gets this long to go on. */
    FILES_PER_POLL_MS = 2,
    FILES_MAX = 10000,
    REREADINGS_MAX = 3,
};

/* A folder that cannot be read must not look like an empty one. Call globfree() in any case. */
static int find_files(const char *path, glob_t *found, struct errbuf *e)
{
    int result = glob(path, GLOB_ERR | GLOB_BRACE, NULL, found);
    if (result != 0 && result != GLOB_NOMATCH)
        return err_set(e, ERR_IO, "%s: cannot read its folder: %s", path, strerror(errno));
    if (found->gl_pathc > FILES_MAX)
        return err_set(e, ERR_LIMIT, "%s matches more than %d files; join some", path, FILES_MAX);
    return ERR_OK;
}

static bool is_pattern(const char *path)
{
    return strpbrk(path, SOURCE_PATTERN_SIGNS) != NULL && access(path, F_OK) != 0;
}

static uint64_t version_of_file(const char *path, uint64_t seed)
{
    struct stat file;
    if (stat(path, &file) != 0)
        return seed + 2;
    const int64_t marks[] = {(int64_t)file.st_ino, file.st_size, file.st_ctim.tv_sec,
                             file.st_ctim.tv_nsec};
    return XXH3_64bits_withSeed(marks, sizeof(marks), seed) | 1;
}

static uint64_t version_of(const char *path, size_t *count)
{
    glob_t found = {.gl_pathc = 0};
    uint64_t version = version_of_file(path, 1);
    *count = is_pattern(path) && find_files(path, &found, NULL) == ERR_OK ? found.gl_pathc : 0;
    for (size_t i = 0; i < *count; i++)
        version = version_of_file(found.gl_pathv[i], version);
    globfree(&found);
    return version;
}

static bool wait_for_change(const char *path, uint64_t version, int64_t wait_ms)
{
    size_t count;
    for (int64_t end_ms = now_mono_ms() + wait_ms; version_of(path, &count) == version;) {
        int64_t left_ms = end_ms - now_mono_ms();
        int64_t pause_ms = POLL_MS + (int64_t)count / FILES_PER_POLL_MS;
        if (left_ms <= 0)
            return false;
        poll(NULL, 0, (int)(pause_ms < left_ms ? pause_ms : left_ms));
    }
    return true;
}

static int read_file(struct reading *reading, const char *path, bool *has_yaml, struct errbuf *e)
{
    static const struct file_kind kind = {.size_max = READING_SIZE_MAX, .flags = FILE_MAY_BE_EMPTY};
    bool is_yaml = fnmatch("*.y?(a)ml", path, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
    struct buf text;
    int err = file_read(path, &kind, &text, e);
    if (err == ERR_OK) {
        err = (is_yaml ? target_groups_parse_yaml
                       : target_groups_parse)(&reading->targets, buf_string(&text), text.size, e);
        if (err != ERR_OK)
            err_wrap(e, "%s", path);
    }
    *has_yaml |= is_yaml;
    file_close(&text);
    return err;
}

static int read_files(struct reading *reading, const char *path, bool *has_yaml, struct errbuf *e)
{
    glob_t found = {.gl_pathc = 0};
    reading->version = version_of(path, &(size_t){0});
    int err =
        is_pattern(path) ? find_files(path, &found, e) : read_file(reading, path, has_yaml, e);
    for (size_t i = 0; err == ERR_OK && i < found.gl_pathc; i++)
        err = read_file(reading, found.gl_pathv[i], has_yaml, e);
    globfree(&found);
    return err;
}

static bool is_readable(const struct reading *reading, const char *path)
{
    struct reading trial = *reading;
    struct errbuf e;
    bool has_yaml = false;
    targets_init(&trial.targets, reading->source, reading->labels_max);
    int err = read_file(&trial, path, &has_yaml, &e);
    targets_close(&trial.targets);
    return err == ERR_OK;
}

/* One broken file must not hide new targets in the others. Returns false if there are no others. */
static bool read_other_files(struct reading *reading, const char *path, const struct errbuf *flaw)
{
    glob_t found = {.gl_pathc = 0};
    struct errbuf e;
    bool has_yaml = false;
    size_t count = 0;
    targets_close(&reading->targets);
    targets_init(&reading->targets, reading->source, reading->labels_max);
    int err = find_files(path, &found, &e);
    for (size_t i = 0; err == ERR_OK && i < found.gl_pathc; i++) {
        if (!is_readable(reading, found.gl_pathv[i]))
            continue;
        err = read_file(reading, found.gl_pathv[i], &has_yaml, &e);
        count++;
    }
    globfree(&found);
    text_format(reading->targets.loss, sizeof(reading->targets.loss),
                "nodes are only added, until this is corrected: %s", flaw->text);
    return reading->is_partial = err == ERR_OK && count > 0;
}

/* The beginning of a YAML file is valid too, so after a change its writer always gets a pause. */
int source_read_file(struct reading *reading, struct errbuf *e)
{
    const char *path = source_param(reading->source, "path", "");
    bool has_yaml = false;
    bool has_changed =
        reading->previous_version != 0 &&
        wait_for_change(path, reading->previous_version, reading->source->interval_ms);
    int rereadings = has_changed ? REREADINGS_MAX : 0;
    reading_set_deadline(reading, 0);
    int err = read_files(reading, path, &has_yaml, e);
    while ((err != ERR_OK || (has_yaml && rereadings-- > 0)) &&
           reading_remaining_ms(reading) > WRITER_PAUSE_MS &&
           wait_for_change(path, reading->version, WRITER_PAUSE_MS)) {
        targets_close(&reading->targets);
        targets_init(&reading->targets, reading->source, reading->labels_max);
        err = read_files(reading, path, &has_yaml, e);
    }
    return err != ERR_OK && is_pattern(path) && read_other_files(reading, path, e) ? ERR_OK : err;
}
