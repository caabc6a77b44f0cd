/* What the supervisor tells systemd. */
#include "orchestrator/sys/process/notify.h"
#include "tests/harness/harness.h"

#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

static void await_rest(pid_t pid)
{
    char path[64], line[256];
    snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
    do {
        FILE *file = fopen(path, "re");
        ck_assert(file != NULL && fgets(line, sizeof(line), file) != NULL);
        fclose(file);
    } while (strstr(line, ") S ") == NULL && strstr(line, ") Z ") == NULL);
}

TEST(ready_is_not_lost_in_a_full_queue)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct notify notify;
    char text[64] = "";
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    ck_assert_int_ge(fd, 0);
    int length = snprintf(address.sun_path, sizeof(address.sun_path), "@ephor-%d", (int)getpid());
    setenv("NOTIFY_SOCKET", address.sun_path, 1);
    address.sun_path[0] = '\0';
    socklen_t size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + (size_t)length);
    ck_assert_int_eq(bind(fd, (struct sockaddr *)&address, size), 0);
    notify_init(&notify);
    for (int i = 0; i < 10000; i++)
        notify_send(&notify, "STATUS=%d", i);
    pid_t pid = fork();
    if (pid == 0) {
        notify_send(&notify, "READY=1");
        _exit(0);
    }
    await_rest(pid);
    while (memcmp(text, "READY=1", strlen("READY=1")) != 0)
        ck_assert_int_gt(recv(fd, text, sizeof(text), 0), 0);
    waitpid(pid, NULL, 0);
    notify_close(&notify);
    close(fd);
}
