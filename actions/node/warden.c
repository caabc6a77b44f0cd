/* ephor-node --warden enforces the role leases of a node, and exits when none is left. role.sh
 * starts it under a supervisor. It reads only the files of roles.h, and nothing from the network.
 */
#include "actions/node/roles.h"

#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    LOOK_MS = 250,
    URGENT_LOOK_MS =
        20, /* Until an expired service has stopped, only the rules keep clients away. */
    LOCK_TRIES = 100,
    LOCK_AGAIN_MS = 20,
};

struct warden {
    struct system *system;
    DIR *folder;
    struct node_roles roles;
    struct watchdog watchdog;
    char problem[TEXT_SIZE]; /* The latest enforcement has failed for this reason, unless it is "".
                              */
};

/* ---------------------------------------------------------------- the life of a role */

static struct node_role *find_role(struct warden *warden, const char *service)
{
    FOR_EACH_ROLE (&warden->roles, role)
        if (strcmp(role->service, service) == 0)
            return role;
    return NULL;
}

static bool is_missing(const char *service, enum role_file file)
{
    return access(role_path_of(service, file).text, F_OK) != 0 && errno == ENOENT;
}

static void advance(struct node_role *role, enum role_file file, const char *news)
{
    rename(role_path_of(role->service, role->file).text, role_path_of(role->service, file).text);
    role->file = file;
    warden_log("%s: %s", role->service, news);
}

static void end_role(struct warden *warden, struct node_role *role)
{
    warden_log("%s: the role has ended", role->service);
    role_stop_cancel(role);
    unlink(role_path_of(role->service, role->file).text);
    *role = warden->roles.list[--warden->roles.count];
    holder_note_damaged_rules(&warden->system->holder);
}

/* The clock is read before the lease, so that a stall in between ends no role. */
static void follow_lease(struct warden *warden, struct node_role *role)
{
    struct role_lease lease;
    int64_t now_ms = now_mono_ms();
    bool is_known = role_read_lease(warden->folder, role->marker, &lease);
    if (is_missing(role->service, role->file) || (is_known && lease.dismissed_run >= role->run)) {
        end_role(warden, role);
        return;
    }
    if (role->file == ROLE_FILE_ARMED && is_known) /* NO-RESURRECTION */
        role->until_ms = lease.run == role->run ? lease.until_ms : 0;
    if (role->file == ROLE_FILE_ARMED && role->until_ms <= now_ms)
        advance(role, ROLE_FILE_EXPIRED, "the lease of the role has ended; stopping the service");
    if (role->file == ROLE_FILE_EXPIRED && role_stop_advance(role, now_ms))
        advance(role, ROLE_FILE_STOPPED,
                "stopped; its ports stay closed until a leader ends the role");
}

static int enforce_ports(struct warden *warden)
{
    struct system *system = warden->system;
    watch_check_rules(system);
    int first = system->holder.repair.lacks_rules ? role_ports_install(system, &warden->roles) : 0;
    system->holder.repair.lacks_rules = false;
    FOR_EACH_ROLE (&warden->roles, role) {
        int error = role_ports_follow(system, role);
        first = first != 0 ? first : error;
    }
    system->holder.repair.lacks_rules |= first != 0;
    return first;
}

/* Makes the kernel follow the roles. Returns false with warden.problem if that fails. */
static bool enforce(struct warden *warden)
{
    char problem[TEXT_SIZE] = "";
    watchdog_follow(&warden->watchdog, &warden->roles, problem);
    int error = enforce_ports(warden);
    if (error != 0)
        text_format(problem, sizeof(problem), "nftables cannot guard the ports: %s",
                    strerror(error));
    if (problem[0] != '\0' && strcmp(problem, warden->problem) != 0)
        warden_log("%s", problem);
    text_copy(warden->problem, sizeof(warden->problem), problem);
    return problem[0] == '\0';
}

/* ---------------------------------------------------------------- requests */

static const char *judge_pair(const struct node_role *a, const struct node_role *b)
{
    for (int i = 0; i < a->port_count; i++)
        for (int k = 0; k < b->port_count; k++)
            if (a->ports[i] == b->ports[k])
                return "another role on this node has one of these role_lease.ports";
    if (a->watchdog[0] != '\0' && b->watchdog[0] != '\0' && strcmp(a->watchdog, b->watchdog) != 0)
        return "another role on this node has a different role_lease.watchdog: use the same";
    return NULL;
}

/* Completes the role from its request, and returns why it cannot be armed, or NULL. */
static const char *read_request(struct warden *warden, struct node_role *wanted,
                                const struct node_role *old)
{
    struct role_lease lease;
    if (!role_read_settings(warden->folder, wanted))
        return "ephor-node cannot read the settings of role_lease";
    if (!memory_open(warden->system) || !memory_sessions_know_roles(warden->system))
        return "a controller has logged in before ephor-node was updated: restart the controllers "
               "one after the other";
    if (!role_read_lease(warden->folder, wanted->marker, &lease) || lease.run != wanted->run ||
        lease.until_ms <= now_mono_ms() || (old != NULL && old->run != wanted->run))
        return "this node does not hold the lease of the role";
    wanted->until_ms = lease.until_ms;
    FOR_EACH_ROLE (&warden->roles, other)
        if (other != old && judge_pair(wanted, other) != NULL)
            return judge_pair(wanted, other);
    return old == NULL && warden->roles.count == WARDEN_ROLES_MAX ? "this node has too many roles"
                                                                  : NULL;
}

/* After a failure the old settings stay, because the leader may still count on them. */
static bool try_role(struct warden *warden, const struct node_role *wanted, struct node_role *old)
{
    struct node_role *place = old != NULL ? old : &warden->roles.list[warden->roles.count++];
    const struct node_role before = *place;
    *place = *wanted;
    place->file = ROLE_FILE_ARMED;
    if (old == NULL || memcmp(before.ports, wanted->ports, sizeof(before.ports)) != 0)
        holder_note_damaged_rules(&warden->system->holder);
    if (enforce(warden))
        return true;
    *place = before;
    warden->roles.count -= old == NULL;
    holder_note_damaged_rules(&warden->system->holder);
    return false;
}

static void answer_arming(struct warden *warden, struct node_role *wanted)
{
    char answer[LINE_SIZE] = "expired";
    struct node_role *old = find_role(warden, wanted->service);
    const struct role_path path = role_path_of(wanted->service, ROLE_FILE_ANSWER);
    if (old == NULL || old->file == ROLE_FILE_ARMED) {
        const char *refusal = read_request(warden, wanted, old);
        if (refusal == NULL && try_role(warden, wanted, old)) {
            memory_write_line(AT_FDCWD, path.text, "exit 0");
            advance(wanted, ROLE_FILE_ARMED, "the role is armed");
            return;
        }
        text_format(answer, sizeof(answer), "refused %s",
                    refusal != NULL ? refusal : warden->problem);
        enforce(warden);
    }
    memory_write_line(AT_FDCWD, path.text, answer);
    unlink(role_path_of(wanted->service, ROLE_FILE_NEW).text);
}

/* An end that role.sh has given up waiting for is older than a request to arm. */
static void answer_requests(struct warden *warden)
{
    rewinddir(warden->folder);
    for (struct node_role found; role_find_next(warden->folder, &found);) {
        if (found.file == ROLE_FILE_NEW && is_missing(found.service, ROLE_FILE_END))
            answer_arming(warden, &found);
        if (found.file != ROLE_FILE_END)
            continue;
        struct node_role *role = find_role(warden, found.service);
        if (role != NULL)
            end_role(warden, role);
        enforce(warden);
        unlink(role_path_of(found.service, ROLE_FILE_END).text);
    }
}

/* ---------------------------------------------------------------- the loop */

static void wait_for_work(struct warden *warden, int changes_fd)
{
    char events[4096];
    int64_t now_ms = now_mono_ms(), wait_ms = LOOK_MS;
    bool is_stopping = false;
    FOR_EACH_ROLE (&warden->roles, role) {
        is_stopping |= role->file == ROLE_FILE_EXPIRED;
        if (role->file == ROLE_FILE_ARMED)
            wait_ms = MIN(wait_ms, MAX(role->until_ms - now_ms, 0));
    }
    if (is_stopping)
        wait_ms = MIN(wait_ms, URGENT_LOOK_MS);
    else /* This collects a stop command that was cancelled. */
        waitpid(-1, NULL, WNOHANG);
    poll(&(struct pollfd){changes_fd, POLLIN, 0}, 1, (int)wait_ms);
    while (read(changes_fd, events, sizeof(events)) > 0)
        continue;
}

static void serve(struct warden *warden)
{
    struct node_roles *roles = &warden->roles;
    int changes_fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
    inotify_add_watch(changes_fd, ".", IN_MODIFY | IN_CREATE | IN_DELETE | IN_MOVED_TO);
    watchdog_recall(&warden->watchdog);
    holder_note_damaged_rules(&warden->system->holder);
    for (struct node_role found;
         roles->count < WARDEN_ROLES_MAX && role_find_next(warden->folder, &found);)
        if (found.file <= ROLE_FILE_STOPPED && role_read_settings(warden->folder, &found))
            roles->list[roles->count++] = found;
    for (;; wait_for_work(warden, changes_fd)) {
        for (int i = roles->count - 1; i >= 0; i--)
            follow_lease(warden, &roles->list[i]);
        enforce(warden);
        answer_requests(warden);
        if (roles->count == 0)
            return;
    }
}

/* Others take the lock for a moment, to see whether a warden runs. It is kept until the exit. */
static bool is_only_warden(DIR *folder)
{
    for (int i = 0; i < LOCK_TRIES; i++) {
        if (role_try_lock(folder) >= 0)
            return true;
        poll(NULL, 0, LOCK_AGAIN_MS);
    }
    return false;
}

int warden_run(struct system *system)
{
    struct warden warden = {.system = system, .folder = role_open_folder()};
    if (warden.folder == NULL || fchdir(dirfd(warden.folder)) != 0) {
        fputs("ephor-node: " ROLES_FOLDER " must be a folder that only root can write\n", stderr);
        return EXIT_FAILURE;
    }
    signal(SIGCHLD, SIG_DFL);
    system->changes_fd = -1;
    system->watch.is_of_warden = true;
    netlink_open(&system->filter, NETLINK_NETFILTER);
    netlink_open(&system->queries, NETLINK_NETFILTER);
    renewal_open(&system->renewal);
    privileges_protect_memory();
    privileges_raise_priority();
    if (is_only_warden(warden.folder))
        serve(&warden);
    closedir(warden.folder);
    return EXIT_SUCCESS;
}
