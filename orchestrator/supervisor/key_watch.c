/* The actor gets SSH keys and known_hosts again when they change on disk, so that a corrected file
 * works without a reload. */
#include "orchestrator/supervisor/supervisor.h"

#include "orchestrator/base/log.h"

#include <string.h>
#include <sys/stat.h>
#include <xxhash.h>

static uint64_t add_file(uint64_t stamp, const char *path)
{
    struct stat file;
    if (stat(path, &file) != 0)
        return stamp + 1;
    const int64_t facts[] = {(int64_t)file.st_ino, file.st_size, file.st_ctim.tv_sec,
                             file.st_ctim.tv_nsec};
    return XXH3_64bits_withSeed(facts, sizeof(facts), stamp);
}

uint64_t key_watch_stamp(const struct conf_local *local)
{
    uint64_t stamp = 0;
    for (uint32_t i = 0; i < local->ssh_count; i++) {
        const struct conf_ssh *ssh = &local->ssh[i];
        /* Hundreds of nodes may have the same files, from a template. */
        if (i == 0 || strcmp(ssh->key_path, ssh[-1].key_path) != 0)
            stamp = add_file(stamp, ssh->key_path);
        if (i == 0 || strcmp(ssh->known_hosts_path, ssh[-1].known_hosts_path) != 0)
            stamp = add_file(stamp, ssh->known_hosts_path);
    }
    return stamp;
}

void key_watch_compare(struct supervisor *s)
{
    uint64_t stamp = key_watch_stamp(conf_local(s->conf));
    if (stamp == s->key_stamp)
        return;
    s->key_stamp = stamp;
    log_info("secrets", "an SSH key or known_hosts has changed and is read again");
    children_setup_role(s, EPHOR__ROLE__ACTOR);
}
