/* Who goes first on a busy machine: the loops on whose answers it depends that a service stays
 * where it is, and not what they start. */
#include "orchestrator/sys/process/privileges.h"
#include "tests/harness/harness.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

struct priorities {
    int own, of_thread, of_child;
};

static struct priorities told;

static void *look_in_thread(void *priority)
{
    *(int *)priority = getpriority(PRIO_PROCESS, 0);
    return NULL;
}

/* privileges_drop closes descriptors and is for good: it is done in a process of its own. */
static void look(Ephor__Role role, int to)
{
    struct errbuf e;
    struct priorities found;
    if (privileges_drop(role, "", "", to, &e) != ERR_OK)
        _exit(1);
    found.own = getpriority(PRIO_PROCESS, 0);
    pthread_t thread;
    if (pthread_create(&thread, NULL, look_in_thread, &found.of_thread) != 0)
        _exit(1);
    pthread_join(thread, NULL);
    pid_t child = fork();
    if (child == 0)
        _exit(getpriority(PRIO_PROCESS, 0) + 20);
    int status = 0;
    waitpid(child, &status, 0);
    found.of_child = WEXITSTATUS(status) - 20;
    _exit(write(to, &found, sizeof(found)) == (ssize_t)sizeof(found) ? 0 : 1);
}

static void ask(Ephor__Role role)
{
    int ends[2], status = 0;
    ck_assert_int_eq(pipe(ends), 0);
    pid_t pid = fork();
    if (pid == 0)
        look(role, ends[1]);
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_int_eq(status, 0);
    ck_assert_int_eq(read(ends[0], &told, sizeof(told)), sizeof(told));
    close(ends[0]);
    close(ends[1]);
}

/* Not every container lets its root do so. */
static bool may_go_first(void)
{
    int status = 0;
    pid_t pid = fork();
    if (pid == 0)
        _exit(setpriority(PRIO_PROCESS, 0, -10) == 0 ? 0 : 1);
    waitpid(pid, &status, 0);
    return status == 0;
}

TEST(loops_go_first_and_not_what_they_start)
{
    static const Ephor__Role roles[] = {EPHOR__ROLE__ACTOR, EPHOR__ROLE__CHECKER};
    int as_usual = getpriority(PRIO_PROCESS, 0);
    for (size_t i = 0; may_go_first() && i < sizeof(roles) / sizeof(roles[0]); i++) {
        ask(roles[i]);
        ck_assert_int_eq(told.own, -10);
        ck_assert_int_eq(told.of_child, 0);
    }
    ask(EPHOR__ROLE__STATUS); /* nobody is moved because a page comes late */
    ck_assert_int_eq(told.own, as_usual);
    ck_assert_int_eq(told.of_child, as_usual);
}

TEST(the_disk_thread_of_the_quorum_goes_first)
{
    ask(EPHOR__ROLE__QUORUM);
    ck_assert_int_eq(told.own, may_go_first() ? -10 : getpriority(PRIO_PROCESS, 0));
    ck_assert_int_eq(told.of_thread, told.own);
}
