/* For the tests of kinds of checks: a real server from a package, started for one test and ended
 * with it; or one that says what it is told, for what real servers do only in trouble. */
#ifndef TESTS_SERVER_FIXTURE_H
#define TESTS_SERVER_FIXTURE_H

#include "tests/harness/harness.h"
#include "tests/unit/observe_fixture.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <glob.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/wait.h>

/* The pauses between tries are real, because a server that is starting stops the clock. */
enum {
    SERVER_START_MS = 60000,
    SERVER_PAUSE_MS = 20,
    SERVER_TRIES = SERVER_START_MS / SERVER_PAUSE_MS
};

/* Debian keeps PostgreSQL's programs apart, by version; a client's folder has no initdb. */
static inline int server_need_postgres(void)
{
    char path[4096];
    glob_t found;
    if (glob("/usr/lib/postgresql/*/bin/initdb", 0, NULL, &found) == 0) {
        size_t size = strlen(found.gl_pathv[0]) - strlen("/initdb");
        snprintf(path, sizeof(path), "%.*s:%s", (int)size, found.gl_pathv[0], getenv("PATH"));
        setenv("PATH", path, 1);
    }
    globfree(&found);
    return need_program("initdb", "postgresql");
}

/* Start a program that ends with this process. Its output goes to a file. */
static inline pid_t server_start(const char *const *argv, const char *log_path)
{
    pid_t pid = fork();
    if (pid < 0) /* An assertion that passes would make both processes write to the same file. */
        ck_abort_msg("fork failed");
    if (pid > 0)
        return pid;
    int fd = open(log_path, O_WRONLY | O_CREAT | O_APPEND, 0600);
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    dup2(fd, 1);
    dup2(fd, 2);
    for (int other = 3; other < 64; other++)
        close(other);
    execvp(argv[0], (char *const *)(uintptr_t)argv);
    fprintf(stderr, "%s: %s\n", argv[0], strerror(errno));
    _exit(127);
}

static inline void server_stop(pid_t pid)
{
    kill(pid, SIGKILL);
    ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
}

/* It holds its connections and answers nobody, from here on. */
static inline void server_pause(pid_t pid)
{
    int status;
    kill(pid, SIGSTOP);
    ck_assert_int_eq(waitpid(pid, &status, WUNTRACED), pid);
    ck_assert(WIFSTOPPED(status));
}

static inline int server_remove_one(const char *path, const struct stat *status, int type,
                                    struct FTW *at)
{
    (void)status, (void)type, (void)at;
    return remove(path);
}

/* The folder with its data, when it has ended. */
static inline void server_remove(const char *folder)
{
    ck_assert_int_eq(nftw(folder, server_remove_one, 8, FTW_DEPTH | FTW_PHYS), 0);
}

/* Ask until it is OK, for a server that is starting. */
static inline const struct observation *observe_until_ok(struct observe *t,
                                                         const Ephor__Check *check)
{
    const struct observation *o = observe(t, check);
    for (int i = 0; i < SERVER_TRIES && o->state != EPHOR__STATE__STATE_OK; i++) {
        usleep(SERVER_PAUSE_MS * 1000);
        o = observe(t, check);
    }
    return o;
}

/* Ask until it says so, for what takes a moment. */
static inline const struct observation *observe_until(struct observe *t, const Ephor__Check *check,
                                                      const char *text)
{
    const struct observation *o = observe(t, check);
    for (int i = 0; i < SERVER_TRIES && strstr(o->output, text) == NULL; i++) {
        usleep(SERVER_PAUSE_MS * 1000);
        o = observe(t, check);
    }
    ck_assert_msg(strstr(o->output, text) != NULL, MISSED_DEADLINE "no '%s' in '%s'", text,
                  o->output);
    return o;
}

/* A server for one connection in a process of its own: it waits for `wait` (NULL: for nothing),
 * says `say` and closes, or with `hangs` says nothing more. */
static inline pid_t server_say(uint16_t *port, const char *wait, const char *say, size_t size,
                               bool hangs)
{
    int listener = listen_anywhere(port);
    pid_t pid = fork();
    if (pid < 0) /* An assertion that passes would make both processes write to the same file. */
        ck_abort_msg("fork failed");
    if (pid > 0) {
        close(listener);
        return pid;
    }
    char heard[4096];
    size_t used = 0;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    int fd = accept(listener, NULL, NULL);
    while (wait != NULL && memmem(heard, used, wait, strlen(wait)) == NULL) {
        ssize_t n = read(fd, heard + used, sizeof(heard) - used);
        if (n <= 0)
            _exit(1);
        used += (size_t)n;
    }
    if (write(fd, say, size) != (ssize_t)size)
        _exit(1);
    if (hangs)
        pause();
    shutdown(fd, SHUT_WR);
    (void)!read(fd, heard, sizeof(heard));
    _exit(0);
}

/* The same for one connection after the other, each with the next answer: it waits for the end of a
 * head of HTTP. The last answer is NULL. */
static inline pid_t server_answer_each(uint16_t *port, const char *const *answers)
{
    int listener = listen_anywhere(port);
    pid_t pid = fork();
    if (pid < 0) /* An assertion that passes would make both processes write to the same file. */
        ck_abort_msg("fork failed");
    if (pid > 0) {
        close(listener);
        return pid;
    }
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    for (; *answers != NULL; answers++) {
        char heard[65536];
        size_t used = 0;
        ssize_t n = 1;
        int fd = accept(listener, NULL, NULL);
        while (n > 0 && memmem(heard, used, "\r\n\r\n", 4) == NULL) {
            n = read(fd, heard + used, sizeof(heard) - used);
            used += n > 0 ? (size_t)n : 0;
        }
        (void)!write(fd, *answers, strlen(*answers));
        shutdown(fd, SHUT_WR);
        while (read(fd, heard, sizeof(heard)) > 0)
            continue;
        close(fd);
    }
    pause();
    _exit(0);
}

/* What a check says to such a server. */
static inline const struct observation *observe_said(struct observe *t, Ephor__Check *check,
                                                     const char *wait, const char *say, bool hangs)
{
    uint16_t port;
    pid_t pid = server_say(&port, wait, say, strlen(say), hangs);
    char host[] = "127.0.0.1";
    check->host = host;
    check->port = port;
    const struct observation *o = observe(t, check);
    check->host = (char *)(uintptr_t)protobuf_c_empty_string;
    server_stop(pid);
    return o;
}

#endif
