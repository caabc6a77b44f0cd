/* What the checks have in common that ask a database through its client library. */
#ifndef CHECKS_MODULES_CLIENT_H
#define CHECKS_MODULES_CLIENT_H

#include "checks/ephor_check.h"

enum { CLIENT_PATH_SIZE = 32 };

/* There is no connection, or no more; text is what the library says. */
void client_lost(struct ephor_talk *talk, const char *text);

/* The first column of the first row of the user's query; NULL: it is NULL, or there is no row. */
void client_judge_value(struct ephor_talk *talk, const char *value);

struct client_role {
    bool is_replica;
    bool is_linked;     /* a replica: it hears its primary */
    bool lacks_standby; /* a primary whose commits wait for one */
    bool is_read_only;  /* a primary that takes no writes */
    double lag_s;       /* of a replica; below 0: it does not tell */
};

/* Against the setting role. */
void client_judge_role(struct ephor_talk *talk, const struct client_role *role);

/* The certificate to show, and its key: libraries take them from files only, and checkers cannot
 * read those of the settings. So these are in memory. */
struct client_files {
    int cert_fd, key_fd;
    char cert[CLIENT_PATH_SIZE], key[CLIENT_PATH_SIZE]; /* paths; "": there is none to show */
};

/* False: that ended the check. Close them also then. */
bool client_files_open(struct client_files *files, struct ephor_talk *talk);
void client_files_close(struct client_files *files);

#endif
