/* Lists of hosts as people have them: names, addresses, URLs, /etc/hosts, CSV, or an inventory of
 * Ansible in the INI format. */
#ifndef CTL_SETUP_HOST_LIST_H
#define CTL_SETUP_HOST_LIST_H

#include <stdbool.h>

enum { LISTED_SIZE = 1024 };

struct host_list {
    bool skips_section; /* of an inventory, which has variables or groups */
};

struct listed_host {
    char name[LISTED_SIZE];
    char address[LISTED_SIZE]; /* [USER@]HOST[:PORT], or a URL */
    bool is_url;
    bool is_unnamed; /* The name was made of the address. */
};

/* Returns false if the line names no host. */
bool host_list_read_line(struct host_list *list, const char *line, struct listed_host *host);

#endif
