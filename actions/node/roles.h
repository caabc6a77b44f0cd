/* Role leases on a node. The lease session publishes when each one ends, role.sh arms and ends
 * roles, and the warden enforces them. They share these files in the folder "roles", so any of them
 * can be killed and started again:
 *
 *   MARKER.lease     The leading session writes "RUN UNTIL DISMISSED"; see struct role_lease.
 *   SERVICE.new      This asks the warden to arm the role. It is a script that stops the service,
 *                    and begins with "# MARKER RUN PORT,...|- GRACE_MS TIMEOUT_S WATCHDOG|-".
 *   SERVICE.answer   The warden writes the answer of order.sh here before it takes that request.
 *   SERVICE.armed, .expired, .stopped
 *                    The warden renames the script, which needs no free space. If the script
 *                    disappears, the role has ended.
 *   SERVICE.end      This asks the warden to end the role. It removes the file when that is done.
 *   watchdog         This names a device that may be running.
 *   lock             The warden holds it. */
#ifndef NODE_ROLES_H
#define NODE_ROLES_H

#include "actions/node/system.h"

#include <dirent.h>

#define ROLES_FOLDER FOLDER "/roles"

enum { WARDEN_ROLES_MAX = 256, WARDEN_PORTS_MAX = 16, WATCHDOG_PATH_SIZE = 64 };

enum role_file {
    ROLE_FILE_ARMED,
    ROLE_FILE_EXPIRED,
    ROLE_FILE_STOPPED,
    ROLE_FILE_NEW,
    ROLE_FILE_END,
    ROLE_FILE_ANSWER,
    ROLE_FILE_LEASE,
};

struct role_lease {
    int64_t run; /* This number grows whenever the lease begins again after it has ended. */
    int64_t until_ms;
    int64_t dismissed_run; /* Roles of this run and of earlier ones end without a stop. */
};

struct node_role {
    char service[NAME_SIZE], marker[ADDRESS_SIZE];
    enum role_file file;
    int64_t run, grace_ms, timeout_s;
    uint16_t ports[WARDEN_PORTS_MAX];
    int port_count;
    char watchdog[WATCHDOG_PATH_SIZE]; /* It is "" if the role has none. */
    /* Only the warden sets the other fields. */
    int64_t until_ms;
    pid_t stop_pid;     /* It is 0 unless the stop command is running. */
    int64_t stop_ms;    /* The command is started then, or else killed. */
    bool is_stop_final; /* No order that could start the service was running when it began. */
};

struct node_roles {
    struct node_role list[WARDEN_ROLES_MAX];
    int count;
};

#define FOR_EACH_ROLE(roles, role) \
    for (struct node_role *role = (roles)->list; role < (roles)->list + (roles)->count; role++)

/* ---- role_files.c */
struct role_path {
    char text[NAME_SIZE + 16];
};

struct role_path role_path_of(const char *name, enum role_file file);
/* Creates the folder. Returns NULL if that fails, or if another user could write there. */
DIR *role_open_folder(void);
/* Sets only role.service and role.file, from the next script or request in the folder. */
bool role_find_next(DIR *folder, struct node_role *role);
bool role_read_settings(DIR *folder, struct node_role *role);
bool role_read_lease(DIR *folder, const char *marker, struct role_lease *lease);
void role_write_lease(DIR *folder, const char *marker, const struct role_lease *lease);
int role_try_lock(DIR *folder); /* Returns the descriptor that holds it, or -1. */
void warden_log(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/* ---- role_leases.c: the part of the lease session. */
/* This needs the lock. Leases are only extended, unless the session is about to answer a "hold". */
void role_publish_leases(struct system *system, bool is_answering);
void role_dismiss_all(void);
void role_delete_stale_table(struct system *system);

/* ---- role_ports.c. These return 0 or an errno. */
int role_ports_install(struct system *system, struct node_roles *roles);
int role_ports_follow(struct system *system, const struct node_role *role);
int role_ports_shorten(struct system *system, const struct node_role *role); /* It opens none. */

/* ---- role_stop.c */
/* Runs the stop command of an expired role until it has succeeded, and then returns true. */
bool role_stop_advance(struct node_role *role, int64_t now_ms);
void role_stop_cancel(struct node_role *role);

/* ---- role_watchdog.c */
struct watchdog {
    char path[WATCHDOG_PATH_SIZE]; /* This device may be running, unless it is "". */
    int fd;                        /* It is -1 while the device is closed. */
    int timeout_s;
};

void watchdog_recall(struct watchdog *watchdog);
/* Feeds, starves or disarms it. This sets the problem if it cannot be fed. */
void watchdog_follow(struct watchdog *watchdog, struct node_roles *roles, char problem[TEXT_SIZE]);

/* ---- warden.c. Its working directory is the folder. */
int warden_run(struct system *system);

#endif
