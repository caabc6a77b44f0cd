/* One pass over /proc is not atomic: a thread can wake another that was already visited, and fall
 * asleep before its own turn. But that changes its count of context switches, so two passes with
 * the same counts show that no thread has run in between. */
#include "tests/harness/idle.h"

#include "orchestrator/base/contract.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { PROC_TEXT_SIZE = 4096 };

static bool visit_process(long pid, uint64_t *digest);

/* Returns false if the thread has just ended. */
static bool read_proc(int tasks, long thread, const char *name, char text[PROC_TEXT_SIZE])
{
    char path[64];
    snprintf(path, sizeof(path), "%ld/%s", thread, name);
    int fd = openat(tasks, path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    ssize_t size = read(fd, text, PROC_TEXT_SIZE - 1);
    close(fd);
    text[size < 0 ? 0 : size] = '\0';
    return size >= 0;
}

static const char *find_value(const char *status, const char *label)
{
    const char *at = strstr(status, label);
    PRE(at != NULL);
    return at + strlen(label);
}

static bool visit_thread(int tasks, long thread, uint64_t *digest)
{
    char text[PROC_TEXT_SIZE];
    bool is_caller = thread == gettid();
    if (!is_caller) {
        if (!read_proc(tasks, thread, "status", text) ||
            strchr("STZ", *find_value(text, "\nState:\t")) == NULL)
            return false;
        uint64_t switches = strtoull(find_value(text, "\nvoluntary_ctxt_switches:"), NULL, 10);
        *digest = *digest * 1000003 + ((uint64_t)thread << 32) + switches;
    }
    if (!read_proc(tasks, thread, "children", text)) {
        if (is_caller)
            NEVER("the tests need a kernel with CONFIG_PROC_CHILDREN");
        return false;
    }
    char *rest = text;
    for (long child; (child = strtol(rest, &rest, 10)) > 0;)
        if (!visit_process(child, digest))
            return false;
    return true;
}

/* opendir would allocate 32 KiB in each call, which is slow with a sanitizer. */
static bool visit_process(long pid, uint64_t *digest)
{
    _Alignas(struct dirent64) char entries[PROC_TEXT_SIZE];
    char path[64];
    snprintf(path, sizeof(path), "/proc/%ld/task", pid);
    int tasks = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (tasks < 0)
        return false;
    bool is_idle = true;
    for (ssize_t size; is_idle && (size = getdents64(tasks, entries, sizeof(entries))) > 0;) {
        for (ssize_t at = 0; is_idle && at < size;) {
            const struct dirent64 *entry = (const void *)(entries + at);
            long thread = strtol(entry->d_name, NULL, 10);
            is_idle = thread == 0 || visit_thread(tasks, thread, digest);
            at += entry->d_reclen;
        }
    }
    close(tasks);
    return is_idle;
}

bool others_are_idle(pid_t root)
{
    static uint64_t previous;
    for (int pass = 0; pass < 2; pass++) {
        uint64_t digest = 1;
        if (!visit_process(root, &digest))
            return false;
        if (digest == previous)
            return true;
        previous = digest;
    }
    return false;
}
