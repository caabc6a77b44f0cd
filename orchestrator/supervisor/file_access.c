/* The kernel decides, so that ACLs and mounts count: a child process takes the identity of each
 * user in turn and calls faccessat. */
#include "orchestrator/supervisor/file_access.h"

#include "orchestrator/base/text.h"
#include "orchestrator/discovery/source_params.h"
#include "orchestrator/sys/process/privileges.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { TESTED_MAX = 64, REPORTS_MAX = 50 };

struct test {
    int out;
    unsigned reports;
    char user[CONF_USER_SIZE];
    uid_t uid;
    const char *tested[TESTED_MAX]; /* Thousands of checks share a few files. */
    size_t tested_count;
};

static bool is_denied(const char *path, int mode)
{
    return faccessat(AT_FDCWD, path, mode, AT_EACCESS) != 0 && errno == EACCES;
}

/* Unlike a binary, a script has to be readable to run. */
static bool is_script(const struct test *t, const char *path)
{
    char start[2];
    int fd = seteuid(0) == 0 ? open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;
    if (seteuid(t->uid) != 0)
        _exit(1);
    bool is = fd >= 0 && read(fd, start, 2) == 2 && memcmp(start, "#!", 2) == 0;
    if (fd >= 0)
        close(fd);
    return is;
}

/* Returns false if the user may enter all directories above path. */
static bool find_closed_directory(const char *path, char directory[PATH_MAX])
{
    for (const char *slash = path; (slash = strchr(slash + 1, '/')) != NULL;) {
        text_format(directory, PATH_MAX, "%.*s", (int)(slash - path), path);
        if (is_denied(directory, X_OK))
            return true;
    }
    return false;
}

static bool was_tested(struct test *t, const char *path)
{
    for (size_t i = 0; i < t->tested_count && i < TESTED_MAX; i++)
        if (strcmp(t->tested[i], path) == 0)
            return true;
    t->tested[t->tested_count++ % TESTED_MAX] = path;
    return false;
}

static void test_path(struct test *t, const char *what, const char *path, int mode)
{
    char directory[PATH_MAX];
    bool is_unreadable_script = mode == X_OK && is_denied(path, R_OK) && is_script(t, path);
    if ((!is_unreadable_script && !is_denied(path, mode)) || t->reports++ >= REPORTS_MAX)
        return;
    const char *verb = mode == X_OK ? "run" : mode == R_OK ? "read" : "write";
    const char *rights = mode == X_OK ? "rx" : mode == R_OK ? "r" : "rw";
    bool is_closed = find_closed_directory(path, directory);
    dprintf(t->out,
            "%s: user %s cannot %s this %s; allow it with chmod or: setfacl -m u:%s:%s %s\n", path,
            t->user, verb, what, t->user, is_closed ? "x" : rights, is_closed ? directory : path);
}

static void test_file(struct test *t, const char *what, const char *path, int mode)
{
    if (path[0] == '/' && !was_tested(t, path))
        test_path(t, what, path, mode);
}

static void test_program(struct test *t, const char *what, char *const *argv, size_t count)
{
    if (count > 0)
        test_file(t, what, argv[0], X_OK);
}

static void test_state(const struct test *t, const char *path)
{
    if (is_denied(path, R_OK | W_OK | X_OK))
        dprintf(t->out,
                "%s: user %s cannot write this directory; restart ephord to restore its owner\n",
                path, t->user);
}

/* ---------------------------------------------------------------- the files of each process */

static void test_plugins(struct test *t, const struct conf *conf)
{
    const Ephor__Policy *policy = conf_policy(conf);
    for (size_t i = 0; i < policy->n_checks; i++)
        if (policy->checks[i]->kind == EPHOR__CHECK_KIND__PLUGIN)
            test_program(t, "plugin", policy->checks[i]->argv, policy->checks[i]->n_argv);
}

static void test_checker(struct test *t, const struct conf *conf)
{
    const Ephor__Policy *policy = conf_policy(conf);
    for (size_t i = 0; i < policy->n_checks; i++) {
        char module[PATH_MAX];
        test_file(t, "tls_ca", policy->checks[i]->tls_ca, R_OK);
        if (policy->checks[i]->module[0] == '\0' || was_tested(t, policy->checks[i]->module))
            continue;
        text_format(module, sizeof(module), "%s/%s.so", conf_local(conf)->modules_dir,
                    policy->checks[i]->module);
        test_path(t, "module", module, R_OK);
    }
}

static void test_actor(struct test *t, const struct conf *conf)
{
    const Ephor__Policy *policy = conf_policy(conf);
    for (size_t i = 0; i < policy->n_fences; i++)
        test_file(t, "fence agent", policy->fences[i]->agent, X_OK);
    for (size_t i = 0; i < policy->n_vips; i++) {
        const Ephor__Provider *provider = policy->vips[i]->provider;
        if (provider != NULL)
            test_program(t, "provider", provider->argv, provider->n_argv);
    }
    for (size_t i = 0; i < policy->n_services; i++) {
        const Ephor__Action *hooks[] = {policy->services[i]->before, policy->services[i]->after};
        for (size_t k = 0; k < 2; k++)
            if (hooks[k] != NULL)
                test_program(t, "hook", hooks[k]->argv, hooks[k]->n_argv);
    }
}

static void test_source(struct test *t, const Ephor__Source *source)
{
    const char *command = source_param(source, "command", "");
    char program[PATH_MAX];
    text_format(program, sizeof(program), "%.*s", (int)strcspn(command, "\n"), command);
    test_path(t, "discovery command", program, X_OK);
    test_file(t, "list of targets", source_param(source, "path", ""), R_OK);
    test_file(t, "token_file", source_param(source, "token_file", ""), R_OK);
    test_file(t, "tls_ca", source_param(source, "tls_ca", ""), R_OK);
}

static void test_status(struct test *t, const struct conf *conf)
{
    const Ephor__Policy *policy = conf_policy(conf);
    const struct conf_local *local = conf_local(conf);
    for (size_t i = 0; i < policy->n_receivers; i++) {
        const Ephor__Receiver *receiver = policy->receivers[i];
        test_program(t, "notification command", receiver->command, receiver->n_command);
        test_file(t, "template", receiver->template_, R_OK);
    }
    for (size_t i = 0; i < policy->n_sources; i++)
        test_source(t, policy->sources[i]);
    for (uint32_t i = 0; i < local->push_count; i++)
        test_file(t, "tls_ca", local->pushes[i].tls_ca, R_OK);
}

static void test_quorum(struct test *t, const struct conf *conf)
{
    const struct conf_engine *engine = &conf_local(conf)->engine;
    test_file(t, "tls_ca", engine->tls_ca_path, R_OK);
    for (uint32_t i = 0; i < engine->place.endpoint_count; i++) /* Only disks are paths. */
        test_file(t, "quorum disk", engine->place.endpoints[i], R_OK | W_OK);
}

/* ---------------------------------------------------------------- as each user */

/* Returns false if the process stays root, or if its user is missing, which the start reports. */
static bool become(struct test *t, const struct conf *conf, Ephor__Role role)
{
    const struct conf_local *local = conf_local(conf);
    struct errbuf e;
    gid_t gid;
    t->tested_count = 0;
    conf_choose_user(local, role, t->user);
    if (t->user[0] == '\0' || (role == EPHOR__ROLE__ACTOR && conf_has_local_node(conf)))
        return false;
    return seteuid(0) == 0 && privileges_find_user(t->user, &t->uid, &gid, &e) == ERR_OK &&
           privileges_join_group(conf_group_user(local, role, t->user), &e) == ERR_OK &&
           setegid(gid) == 0 && seteuid(t->uid) == 0;
}

static void test_all(const struct conf *conf, enum file_access_time time, int out)
{
    static const struct {
        Ephor__Role role;
        void (*test)(struct test *t, const struct conf *conf);
    } processes[] = {{EPHOR__ROLE__QUORUM, test_quorum},
                     {EPHOR__ROLE__ACTOR, test_actor},
                     {EPHOR__ROLE__STATUS, test_status},
                     {EPHOR__ROLE__CHECKER, test_checker},
                     {EPHOR__ROLE__LAUNCHER, test_plugins}};
    struct test t = {.out = out};
    for (size_t i = 0; i < sizeof(processes) / sizeof(processes[0]); i++) {
        Ephor__Role role = processes[i].role;
        if (!become(&t, conf, role))
            continue;
        if (time == FILE_ACCESS_RUNNING && role == EPHOR__ROLE__QUORUM)
            test_state(&t, conf_local(conf)->state_dir);
        if (time == FILE_ACCESS_RUNNING && role == EPHOR__ROLE__STATUS)
            test_state(&t, conf_local(conf)->history.dir);
        processes[i].test(&t, conf);
    }
}

void file_access_check(const struct conf *conf, enum file_access_time time, struct buf *lines)
{
    char bytes[4096];
    int ends[2];
    if (geteuid() != 0 || pipe2(ends, O_CLOEXEC) != 0)
        return;
    pid_t pid = fork();
    if (pid == 0) {
        test_all(conf, time, ends[1]);
        _exit(0);
    }
    close(ends[1]);
    for (ssize_t n; (n = TEMP_FAILURE_RETRY(read(ends[0], bytes, sizeof(bytes) - 1))) > 0;) {
        bytes[n] = '\0';
        buf_text(lines, bytes);
    }
    close(ends[0]);
    if (pid > 0)
        TEMP_FAILURE_RETRY(waitpid(pid, NULL, 0));
}

static bool find_uid(const struct conf_local *local, Ephor__Role role, char user[CONF_USER_SIZE],
                     uid_t *uid)
{
    struct errbuf e;
    gid_t gid;
    conf_choose_user(local, role, user);
    if (user[0] == '\0')
        text_copy(user, CONF_USER_SIZE, "root");
    return privileges_find_user(user, uid, &gid, &e) == ERR_OK;
}

bool file_access_exposes_log(const struct conf_local *local, struct errbuf *e)
{
    char user[CONF_USER_SIZE];
    uid_t owner, plugins;
    if (geteuid() != 0 || !find_uid(local, EPHOR__ROLE__QUORUM, user, &owner) ||
        !find_uid(local, EPHOR__ROLE__LAUNCHER, user, &plugins) ||
        (plugins != owner && plugins != 0))
        return false;
    err_set(
        e, ERR_DENIED,
        "plugins run as user %s, so they can read and change %s/log.db; name a separate user in "
        "local.users.plugins",
        user, local->state_dir);
    return true;
}
