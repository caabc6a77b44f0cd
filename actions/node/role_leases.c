/* The lease session tells the warden when the lease of each role's marker ends. */
#include "actions/node/roles.h"

#include "actions/node/holder_await.h"
#include "orchestrator/sys/now.h"

#include <sys/param.h>
#include <unistd.h>

/* These markers are in 127.64.0.0/10; see base/lease_name.h. */
static bool is_role_marker(const struct node_address *address)
{
    return !address->is_v6 && address->bytes[0] == 127 && address->bytes[1] >> 6 == 1 &&
           strcmp(address->device, "lo") == 0;
}

/* The leader relies on the answer, also if the warden is dead or slow. */
static void shorten_ports(struct system *system, DIR *folder, const char *marker, int64_t until_ms)
{
    for (struct node_role role; role_find_next(folder, &role);) {
        role.until_ms = until_ms;
        if (role_read_settings(folder, &role) && strcmp(role.marker, marker) == 0)
            role_ports_shorten(system, &role);
    }
}

static void publish(struct system *system, DIR *folder, const struct lease *lease,
                    bool is_answering)
{
    char marker[ADDRESS_SIZE];
    struct role_lease before = {.run = 0};
    text_format(marker, sizeof(marker), "%.*s", (int)strcspn(lease->word, "@"), lease->word);
    role_read_lease(folder, marker, &before);
    struct role_lease after = before;
    int64_t now_ms = now_mono_ms();
    bool is_held = lease->is_here && (lease->kind == LEASE_GUARDED || lease->kind == LEASE_BARE);
    bool is_dated = is_held && lease->held_kind == lease->kind && lease->valid_until_ms > now_ms;
    if (is_dated && (is_answering || lease->valid_until_ms > before.until_ms)) {
        after.run += before.until_ms <= now_ms;
        after.until_ms = lease->valid_until_ms;
    } else if (!is_held && is_answering) {
        after.until_ms = MIN(before.until_ms, now_ms);
        if (lease->kind == LEASE_LEAVING && lease->is_dismissed)
            after.dismissed_run = after.run;
    }
    if (memcmp(&before, &after, sizeof(after)) != 0)
        role_write_lease(folder, marker, &after);
    if (after.until_ms < before.until_ms && after.dismissed_run < after.run)
        shorten_ports(system, folder, marker, after.until_ms);
}

void role_publish_leases(struct system *system, bool is_answering)
{
    FOR_EACH_LEASE (&system->holder, lease) {
        DIR *folder = is_role_marker(&lease->address) ? role_open_folder() : NULL;
        if (folder == NULL)
            continue;
        publish(system, folder, lease, is_answering);
        closedir(folder);
    }
}

void role_dismiss_all(void)
{
    DIR *folder = role_open_folder();
    if (folder == NULL)
        return;
    for (struct node_role role; role_find_next(folder, &role);)
        unlinkat(dirfd(folder), role_path_of(role.service, role.file).text, 0);
    closedir(folder);
}

/* A ruleset that was saved on a primary would close the ports of a standby. The lock keeps a warden
 * from starting meanwhile. */
void role_delete_stale_table(struct system *system)
{
    struct node_role role;
    DIR *folder = watch_has_role_table(system) ? role_open_folder() : NULL;
    if (folder == NULL)
        return;
    int lock_fd = role_try_lock(folder);
    if (lock_fd >= 0) {
        if (!role_find_next(folder, &role))
            watch_delete_role_table(system);
        close(lock_fd);
    }
    closedir(folder);
}
