/* The files of role leases, which roles.h describes, and the warden's log. */
#include "actions/node/roles.h"

#include "actions/node/holder_await.h"

#include <fcntl.h>
#include <inttypes.h>
#include <sys/file.h>
#include <unistd.h>

static const char *const suffixes[] = {
    [ROLE_FILE_ARMED] = ".armed",     [ROLE_FILE_EXPIRED] = ".expired",
    [ROLE_FILE_STOPPED] = ".stopped", [ROLE_FILE_NEW] = ".new",
    [ROLE_FILE_END] = ".end",         [ROLE_FILE_ANSWER] = ".answer",
    [ROLE_FILE_LEASE] = ".lease"};

struct role_path role_path_of(const char *name, enum role_file file)
{
    struct role_path path = {""};
    text_format(path.text, sizeof(path.text), "%s%s", name, suffixes[file]);
    return path;
}

/* The folder above may belong to another user, who must not be able to give root a command. */
DIR *role_open_folder(void)
{
    struct stat about;
    mkdir(ROLES_FOLDER, 0700);
    int fd = open(ROLES_FOLDER, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0)
        return NULL;
    bool is_safe = fstat(fd, &about) == 0 && about.st_uid == geteuid() &&
                   (about.st_mode & (S_IWGRP | S_IWOTH)) == 0;
    DIR *folder = is_safe ? fdopendir(fd) : NULL;
    if (folder == NULL)
        close(fd);
    return folder;
}

int role_try_lock(DIR *folder)
{
    int fd = openat(dirfd(folder), "lock", O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0 || flock(fd, LOCK_EX | LOCK_NB) == 0)
        return fd;
    close(fd);
    return -1;
}

bool role_find_next(DIR *folder, struct node_role *role)
{
    for (const struct dirent *entry; (entry = readdir(folder)) != NULL;) {
        const char *name = entry->d_name, *suffix = strrchr(name, '.');
        for (enum role_file file = 0; suffix != NULL && file <= ROLE_FILE_END; file++) {
            *role = (struct node_role){.file = file};
            if (strcmp(suffix, suffixes[file]) == 0 &&
                text_format(role->service, NAME_SIZE, "%.*s", (int)(suffix - name), name))
                return true;
        }
    }
    return false;
}

static bool take_number(char **rest, int64_t max, int64_t *number)
{
    return text_parse_int(holder_next_word(rest, " ,"), 0, max, number);
}

static bool read_ports(struct node_role *role, char *rest)
{
    for (int64_t port; rest[0] != '\0' && strcmp(rest, "-") != 0;) {
        if (role->port_count == WARDEN_PORTS_MAX || !take_number(&rest, UINT16_MAX, &port))
            return false;
        role->ports[role->port_count++] = (uint16_t)port;
    }
    return true;
}

bool role_read_settings(DIR *folder, struct node_role *role)
{
    char line[LINE_SIZE], *rest = line;
    memory_read_line(dirfd(folder), role_path_of(role->service, role->file).text, line,
                     sizeof(line));
    return text_copy(role->marker, sizeof(role->marker), holder_next_word(&rest, "# ")) &&
           take_number(&rest, INT64_MAX, &role->run) &&
           read_ports(role, holder_next_word(&rest, " ")) &&
           take_number(&rest, INT32_MAX, &role->grace_ms) &&
           take_number(&rest, INT32_MAX, &role->timeout_s) &&
           (strcmp(rest, "-") == 0 || text_copy(role->watchdog, sizeof(role->watchdog), rest));
}

/* The file is overwritten in place, so only two equal readings count. */
bool role_read_lease(DIR *folder, const char *marker, struct role_lease *lease)
{
    const struct role_path path = role_path_of(marker, ROLE_FILE_LEASE);
    char line[TEXT_SIZE], again[TEXT_SIZE], *rest = line;
    do {
        memory_read_line(dirfd(folder), path.text, line, sizeof(line));
        memory_read_line(dirfd(folder), path.text, again, sizeof(again));
    } while (strcmp(line, again) != 0);
    return take_number(&rest, INT64_MAX / 4, &lease->run) &&
           take_number(&rest, INT64_MAX / 4, &lease->until_ms) &&
           take_number(&rest, INT64_MAX / 4, &lease->dismissed_run);
}

void role_write_lease(DIR *folder, const char *marker, const struct role_lease *lease)
{
    char line[TEXT_SIZE];
    text_format(line, sizeof(line), "%" PRId64 " %" PRId64 " %" PRId64, lease->run, lease->until_ms,
                lease->dismissed_run);
    memory_write_line(dirfd(folder), role_path_of(marker, ROLE_FILE_LEASE).text, line);
}

/* Under systemd this socket leads to the journal. A journal that hangs must not delay a stop. */
void warden_log(const char *fmt, ...)
{
    char line[LINE_SIZE];
    va_list ap;
    va_start(ap, fmt);
    text_vformat_words(line, sizeof(line), fmt, ap);
    va_end(ap);
    size_t size = strlen(line);
    line[size] = '\n';
    send(STDERR_FILENO, line, size + 1, MSG_DONTWAIT | MSG_NOSIGNAL);
}
