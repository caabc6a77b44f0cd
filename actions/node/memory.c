/* What the node remembers until it boots; memory.sh describes the files. */
#include "actions/node/system.h"

#include "actions/node/holder_answers.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

enum { WAIT_MAX_MS = 2000, WAIT_STEP_MS = 2, RECALL_EVERY_MS = 10000 };

static const char locked_text[] = "another session holds the lock";

static void fail(struct system *system, const char *text)
{
    text_copy(system->holder.error, sizeof(system->holder.error), text);
}

int memory_read_line(int folder_fd, const char *name, char *line, size_t size)
{
    char text[LINE_SIZE];
    int fd = openat(folder_fd, name, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    ssize_t got = fd < 0 ? -1 : read(fd, text, sizeof(text) - 1);
    int error = got < 0 ? errno : 0;
    if (fd >= 0)
        close(fd);
    text[got < 0 ? 0 : got] = '\0';
    size_t end = strcspn(text, "\n"), begin = strspn(text, " \t");
    while (end > begin && strchr(" \t", text[end - 1]) != NULL)
        end--;
    text_sanitize(line, size, text + begin, end > begin ? end - begin : 0);
    return error;
}

/* A file is overwritten in place, which needs no free space. Blanks cover what was there. */
bool memory_write_line(int folder_fd, const char *name, const char *text)
{
    char line[LINE_SIZE];
    text_format(line, sizeof(line), "%-30s\n", text);
    int fd = openat(folder_fd, name, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    bool is_written = fd >= 0 && write(fd, line, strlen(line)) == (ssize_t)strlen(line);
    if (fd >= 0)
        close(fd);
    return is_written;
}

static bool remember(const struct system *system, const char *name, const char *text)
{
    return memory_write_line(system->folder_fd, name, text);
}

static void close_file(int *fd)
{
    if (*fd >= 0)
        close(*fd);
    *fd = -1;
}

/* The folder and the lock are opened after each change, since an operator may have removed them.
 * The watch comes first, so that it reports whatever happens to them afterwards. */
bool memory_open(struct system *system)
{
    const uint32_t changes = IN_MODIFY | IN_ATTRIB | IN_CREATE | IN_DELETE | IN_MOVE | IN_MOVE_SELF;
    close_file(&system->folder_fd);
    close_file(&system->lock_fd);
    system->recalled_ms = -RECALL_EVERY_MS;
    mkdir(FOLDER, 0700);
    system->is_watched = inotify_add_watch(system->changes_fd, FOLDER, changes) >= 0;
    system->folder_fd = open(FOLDER, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return system->folder_fd >= 0;
}

static bool lock(struct system *system)
{
    int64_t until_ms = now_mono_ms() + WAIT_MAX_MS;
    if (system->lock_fd < 0)
        system->lock_fd = openat(system->folder_fd, "lock", O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    while (system->lock_fd >= 0 && now_mono_ms() < until_ms) {
        system->is_locked = flock(system->lock_fd, LOCK_EX | LOCK_NB) == 0;
        if (system->is_locked)
            return true;
        poll(NULL, 0, WAIT_STEP_MS);
    }
    fail(system, system->lock_fd < 0 ? "cannot write " FOLDER : locked_text);
    return false;
}

void memory_unlock(struct system *system)
{
    if (system->is_locked)
        flock(system->lock_fd, LOCK_UN);
    system->is_locked = false;
}

/* The kernel queues an event before the call that caused it returns, so none is missed under the
 * lock. It reports no mount over the folder, which is why the files are also read now and then. */
static bool is_unchanged(struct system *system)
{
    char events[4096];
    while (read(system->changes_fd, events, sizeof(events)) > 0)
        system->is_watched = false;
    return system->is_watched && system->holder.now_ms - system->recalled_ms < RECALL_EVERY_MS;
}

/* What cannot be read must not count as removed by an operator, which would release the node. */
static void recall(struct system *system, const char *name, char text[TEXT_SIZE])
{
    int error = memory_read_line(system->folder_fd, name, text, TEXT_SIZE);
    if (error != 0 && error != ENOENT)
        text_format(system->holder.error, sizeof(system->holder.error),
                    "cannot read " FOLDER "/%s: %s", name, strerror(error));
}

void memory_read(struct system *system, bool locks)
{
    struct holder_memory *memory = &system->holder.memory;
    if (locks && system->lock_fd >= 0)
        system->is_locked = flock(system->lock_fd, LOCK_EX | LOCK_NB) == 0;
    if (is_unchanged(system) && locks == system->is_locked)
        return;
    memory_unlock(system);
    if (!memory_open(system)) {
        fail(system, "cannot open " FOLDER);
        return;
    }
    if (locks && !lock(system))
        return;
    recall(system, "cluster", memory->cluster);
    recall(system, "handover", memory->handover);
    recall(system, "epoch", memory->epoch);
    recall(system, "word", memory->word);
    if (memory_read_line(system->folder_fd, "freeze", memory->freeze, TEXT_SIZE) != ENOENT &&
        memory->freeze[0] == '\0')
        text_copy(memory->freeze, TEXT_SIZE, "it gives no reason");
    memory->is_leaving = faccessat(system->folder_fd, "leaving", F_OK, 0) == 0;
    if (!holder_has_failed(&system->holder))
        system->recalled_ms = system->holder.now_ms;
}

void memory_record_leave(struct system *system)
{
    char text[NAME_SIZE];
    text_format(text, sizeof(text), "%s %" PRId64, system->holder.may_leave ? "go" : "wait",
                system->holder.now_ms / 10);
    remember(system, "leave", text);
}

void memory_record_repair(struct system *system, const char *line)
{
    system->has_recorded_repair = remember(system, "restored", line);
}

void memory_forget_repair(struct system *system)
{
    if (system->has_recorded_repair)
        unlinkat(system->folder_fd, "restored", 0);
    system->has_recorded_repair = false;
}

void memory_report_repair(struct system *system)
{
    static const char earlier[] = " in an earlier session";
    char line[LINE_SIZE];
    if (memory_read_line(system->folder_fd, "restored", line, sizeof(line)) == 0 &&
        unlinkat(system->folder_fd, "restored", 0) == 0 && text_starts_with(line, "restored "))
        holder_say(&system->holder, "%s%s", line, strstr(line, earlier) == NULL ? earlier : "");
}

void memory_record_early_address(struct system *system)
{
    if (!memory_has_early_address(system))
        remember(system, "early", "");
}

bool memory_has_early_address(const struct system *system)
{
    return faccessat(system->folder_fd, "early", F_OK, 0) == 0;
}

/* ---------------------------------------------------------------- other sessions */

typedef bool file_fn(struct system *system, const char *name, int64_t until_ms);

static bool for_each_file(struct system *system, const char *prefix, file_fn *visit)
{
    int64_t until_ms = now_mono_ms() + WAIT_MAX_MS;
    DIR *folder = opendir(FOLDER);
    bool is_done = folder != NULL;
    for (const struct dirent *file; is_done && (file = readdir(folder)) != NULL;)
        is_done = !text_starts_with(file->d_name, prefix) || visit(system, file->d_name, until_ms);
    if (folder != NULL)
        closedir(folder);
    return is_done;
}

static bool remove_file(struct system *system, const char *name, int64_t until_ms)
{
    (void)until_ms;
    return unlinkat(system->folder_fd, name, 0) == 0;
}

/* lease.sh renews short leases without the lock; see renew.sh. */
static bool await_renewal(struct system *system, const char *name, int64_t until_ms)
{
    char text[NAME_SIZE];
    int64_t pid;
    while (memory_read_line(system->folder_fd, name, text, sizeof(text)) == 0 &&
           text_parse_int(text, 1, INT32_MAX, &pid) &&
           (kill((pid_t)pid, 0) == 0 || errno == EPERM)) {
        if (now_mono_ms() >= until_ms)
            return false;
        poll(NULL, 0, WAIT_STEP_MS);
    }
    if (text[0] != '\0') /* The number may be used again. */
        remember(system, name, "");
    return true;
}

static bool is_lease_program(int64_t pid)
{
    char path[NAME_SIZE], piece[4096];
    const size_t overlap = strlen("ephor-lease");
    size_t kept = 0;
    bool is_found = false;
    text_format(path, sizeof(path), "/proc/%" PRId64 "/cmdline", pid);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    for (ssize_t got;
         fd >= 0 && !is_found && (got = read(fd, piece + kept, sizeof(piece) - kept)) > 0;) {
        size_t size = kept + (size_t)got;
        is_found = memmem(piece, size, "ephor-lease", overlap) != NULL;
        kept = size < overlap ? size : overlap;
        memmove(piece, piece + size - kept, kept);
    }
    if (fd >= 0)
        close(fd);
    return is_found;
}

/* ephor-node replaces its input when it outlives a session. */
static bool lacks_channel(struct system *system, const char *name, int64_t until_ms)
{
    char text[TEXT_SIZE], path[NAME_SIZE], input[NAME_SIZE] = "";
    int64_t pid;
    (void)until_ms;
    memory_read_line(system->folder_fd, name, text, sizeof(text));
    text[strcspn(text, " ")] = '\0';
    if (!text_parse_int(text, 2, INT32_MAX, &pid) || !is_lease_program(pid))
        return true;
    text_format(path, sizeof(path), "/proc/%" PRId64 "/fd/0", pid);
    return readlink(path, input, sizeof(input) - 1) < 0 ? errno == ENOENT
                                                        : strcmp(input, "/dev/null") == 0;
}

bool memory_has_controller(struct system *system)
{
    return !for_each_file(system, "lease.", lacks_channel);
}

/* A session that publishes role leases has a copy of its file "lease.CONTROLLER". */
static bool knows_roles(struct system *system, const char *name, int64_t until_ms)
{
    char copy_name[2 * NAME_SIZE], text[TEXT_SIZE], copy[TEXT_SIZE];
    text_format(copy_name, sizeof(copy_name), "roles-%s", name);
    memory_read_line(system->folder_fd, name, text, sizeof(text));
    memory_read_line(system->folder_fd, copy_name, copy, sizeof(copy));
    return strcmp(text, copy) == 0 || lacks_channel(system, name, until_ms);
}

bool memory_sessions_know_roles(struct system *system)
{
    return for_each_file(system, "lease.", knows_roles);
}

/* ephor-node may still keep addresses by promises, so it is only told that its channel has ended.
 */
static void end_session(int64_t pid)
{
    char path[NAME_SIZE], name[NAME_SIZE];
    text_format(path, sizeof(path), "/proc/%" PRId64 "/comm", pid);
    memory_read_line(AT_FDCWD, path, name, sizeof(name));
    kill((pid_t)pid, text_starts_with(name, "ephor-node") ? SIGHUP : SIGTERM);
}

/* All sessions use one key until the node boots, so that it outlasts a change of the leader. */
static void recall_key(struct system *system)
{
    char *key = system->holder.promises.key;
    uint64_t bits[2] = {0, 0};
    memory_read_line(system->folder_fd, "key", key, PROMISE_KEY_SIZE);
    if (text_parse_hex(key, (unsigned char *)bits, sizeof(bits)))
        return;
    bool is_random = getrandom(bits, sizeof(bits), GRND_NONBLOCK) == sizeof(bits);
    text_format(key, PROMISE_KEY_SIZE, "%016" PRIx64 "%016" PRIx64, bits[0], bits[1]);
    if (!is_random || !remember(system, "key", key))
        key[0] = '\0';
}

/* Each controller has one session; an earlier one has lost its connection. Another cluster may have
 * a controller of the same name. */
void memory_begin_session(struct system *system)
{
    const struct holder *holder = &system->holder;
    char name[2 * NAME_SIZE], text[TEXT_SIZE];
    int64_t pid;
    for_each_file(system, "renewing.", await_renewal);
    text_format(name, sizeof(name), "lease.%s", holder->controller);
    memory_read_line(system->folder_fd, name, text, sizeof(text));
    char *cluster = strchr(text, ' ');
    if (cluster != NULL)
        *cluster++ = '\0';
    if ((cluster == NULL || strcmp(cluster, holder->cluster) == 0) &&
        text_parse_int(text, 2, INT32_MAX, &pid) && pid != getpid() && is_lease_program(pid))
        end_session(pid);
    recall_key(system);
    text_format(text, sizeof(text), "%d %s", getpid(), holder->cluster);
    remember(system, name, text);
    text_format(name, sizeof(name), "roles-lease.%s", holder->controller);
    remember(system, name, text);
    /* These are created while there is room: a new leader needs them when there may be none. */
    text_format(text, sizeof(text), "%" PRId64, holder->epoch);
    if (holder->memory.word[0] == '\0')
        remember(system, "word", text);
    if (holder->memory.epoch[0] == '\0')
        remember(system, "epoch", text);
    if (holder->memory.cluster[0] == '\0')
        remember(system, "cluster", "");
}

/* All that belongs to the previous cluster is forgotten before its name is. */
void memory_record_leader(struct system *system)
{
    const struct holder *holder = &system->holder;
    char epoch[NAME_SIZE], word[TEXT_SIZE], cluster[TEXT_SIZE];
    text_format(epoch, sizeof(epoch), "%" PRId64, holder->line.epoch);
    text_format(word, sizeof(word), "%s %s %" PRId64, epoch, holder->controller, holder->session);
    text_format(cluster, sizeof(cluster), "%s %s", holder->cluster, holder->cluster_name);
    bool is_recorded =
        (!holder->is_heir || for_each_file(system, "order.", remove_file)) &&
        remember(system, "epoch", epoch) && remember(system, "word", word) &&
        (holder->cluster[0] == '\0' || remember(system, "cluster", cluster) || !holder->is_heir);
    if (is_recorded && holder->is_heir)
        unlinkat(system->folder_fd, "handover", 0);
    if (!is_recorded)
        fail(system, "cannot write " FOLDER ": is the disk full, or read-only?");
    else if (!for_each_file(system, "renewing.", await_renewal))
        fail(system, locked_text);
}

void memory_forget_leader(struct system *system)
{
    char epoch[NAME_SIZE];
    text_format(epoch, sizeof(epoch), "%" PRId64, system->holder.epoch);
    unlinkat(system->folder_fd, "known", 0); /* See nat.sh. */
    if (!remember(system, "word", epoch))
        fail(system, "cannot write " FOLDER);
}
