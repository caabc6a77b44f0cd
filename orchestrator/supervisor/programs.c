/* The programs of the other processes. They are opened once, so that what is started again is of
 * the same build, also after a newer package was installed. */
#include "orchestrator/supervisor/supervisor.h"

#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/process/process.h"
#include "orchestrator/sys/process/program.h"
#include "orchestrator/sys/process/program_path.h"

#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <string.h>
#include <unistd.h>

extern char **environ;

static const Ephor__Role roles[] = {EPHOR__ROLE__CHECKER, EPHOR__ROLE__QUORUM, EPHOR__ROLE__ACTOR,
                                    EPHOR__ROLE__STATUS, EPHOR__ROLE__LAUNCHER};
enum { ROLES = sizeof(roles) / sizeof(roles[0]) };

int programs_open(struct supervisor *s, struct errbuf *e)
{
    const char *engine = conf_local(s->conf)->engine.place.name;
    char path[PROGRAM_PATH_SIZE], name[64];
    for (size_t i = 0; i < ROLES; i++) {
        /* Only that of an external engine has its client library. */
        bool has_engine = roles[i] == EPHOR__ROLE__QUORUM && engine[0] != '\0';
        text_format(name, sizeof(name), "%s%s%s", process_role_name(roles[i]),
                    has_engine ? "-" : "", has_engine ? engine : "");
        program_path(name, path);
        int fd = open(path, O_PATH | O_CLOEXEC);
        /* not where the child gets its control link */
        s->programs[roles[i]] = fd < 0 ? -1 : fcntl(fd, F_DUPFD_CLOEXEC, PROGRAM_CONTROL_FD + 1);
        if (fd < 0)
            return err_set(e, ERR_NOT_FOUND, "%s: %s; %s", path, strerror(errno),
                           has_engine ? "quorum.engine needs this program: install it"
                                      : "install all programs of the package");
        close(fd);
    }
    return ERR_OK;
}

void programs_close(struct supervisor *s)
{
    for (size_t i = 0; i < ROLES; i++)
        if (s->programs[roles[i]] > 0)
            close(s->programs[roles[i]]);
}

pid_t programs_start(const struct supervisor *s, Ephor__Role role, uint32_t number,
                     const char *user, int fd)
{
    char name[32], instance[16], path[32];
    const char *group_user = conf_group_user(conf_local(s->conf), role, user);
    char *const argv[] = {name,
                          (char *)(uintptr_t)s->build,
                          instance,
                          (char *)(uintptr_t)user,
                          (char *)(uintptr_t)group_user,
                          NULL};
    posix_spawn_file_actions_t actions;
    pid_t pid = 0;
    text_format(name, sizeof(name), "ephor-%s", process_role_name(role));
    text_format(instance, sizeof(instance), "%u", number);
    text_format(path, sizeof(path), "/proc/self/fd/%d", s->programs[role]);
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, fd, PROGRAM_CONTROL_FD);
    int err = posix_spawn(&pid, path, &actions, NULL, argv, environ);
    posix_spawn_file_actions_destroy(&actions);
    if (err != 0)
        log_error("start", "cannot start %s: %s", name, strerror(err));
    return err == 0 ? pid : 0;
}
