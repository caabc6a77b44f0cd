/* What a cut-over has to know about the machine. */
#include "actions/node/system.h"

#include "actions/node/holder_await.h"

#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>

enum { INSPECT_EVERY_MS = 1000 };

#define UNITS "/etc/systemd/system/multi-user.target.wants/"

static bool exists(const char *path)
{
    return access(path, F_OK) == 0;
}

/* If that cannot be told, the operator has to say that none runs. */
static bool does_rival_run(void)
{
    DIR *processes = opendir("/proc");
    bool is_found = false;
    if (processes == NULL)
        return true;
    for (const struct dirent *entry; !is_found && (entry = readdir(processes)) != NULL;) {
        char path[NAME_SIZE], name[NAME_SIZE];
        is_found = text_format(path, sizeof(path), "%s/comm", entry->d_name) &&
                   memory_read_line(dirfd(processes), path, name, sizeof(name)) == 0 &&
                   (strcmp(name, "keepalived") == 0 || strcmp(name, "pacemakerd") == 0);
    }
    closedir(processes);
    return is_found;
}

static const char *find_problem(struct system *system, const struct lease *lease)
{
    const struct lease_cutover *own = &lease->cutover;
    char path[TEXT_SIZE];
    text_format(path, sizeof(path), "/sys/class/net/%s/master", lease->address.device);
    if (addresses_device_index(system, lease->address.device) == 0)
        return "it lacks the interface of the address";
    if (exists(path))
        return "an address in a VRF cannot be pinned";
    /* Once the pin exists, the other program may do as it likes until Ephor takes the address. */
    if (!lease->is_foreign || (own->task != TASK_LOOK && own->task != TASK_TAKE))
        return NULL;
    if (own->prefix == 0)
        return "it has the address on another interface than the configured one";
    if (!lease->address.is_v6 && own->prefix < 32 &&
        !neighbours_have_route(system, &lease->address))
        return "its route would go with the address: add 'ip route add NETWORK dev INTERFACE "
               "metric 1' permanently";
    return NULL;
}

void cutover_inspect(struct system *system)
{
    struct holder *holder = &system->holder;
    FOR_EACH_LEASE (holder, lease) {
        if (lease->cutover.task == TASK_NONE || lease->is_forbidden)
            continue;
        lease->cutover.problem = find_problem(system, lease);
        if (lease->cutover.task >= TASK_PIN && lease->address.is_v6)
            neighbours_listen_for(system, &lease->address);
        int64_t every_ms = lease->cutover.task == TASK_LOOK ? 1 : INSPECT_EVERY_MS;
        if (holder->now_ms - system->inspected_ms < every_ms)
            continue;
        system->inspected_ms = holder->now_ms;
        holder->cutover.is_running = does_rival_run();
        holder->cutover.is_enabled =
            exists("/run/systemd/system") &&
            (exists(UNITS "keepalived.service") || exists(UNITS "pacemaker.service"));
    }
}
