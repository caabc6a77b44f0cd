/* Giving up privileges: each process keeps what its one job needs and nothing else. */
#ifndef SYS_PROCESS_PRIVILEGES_H
#define SYS_PROCESS_PRIVILEGES_H

#include "orchestrator/base/err.h"
#include "orchestrator/proto/ephor.pb-c.h"

#include <stdbool.h>
#include <sys/types.h>

/* A user name or number to ids. ERR_NOT_FOUND says what to do. */
int privileges_find_user(const char *user, uid_t *uid, gid_t *gid, struct errbuf *e);

/* A group name or number to its id. */
int privileges_find_group(const char *group, gid_t *gid, struct errbuf *e);

/* Makes the primary group of group_user the only supplementary group; "": none. Memberships are not
 * looked up, because a directory service that is down would delay the restart of a process. */
int privileges_join_group(const char *group_user, struct errbuf *e);

/* With autogroups the kernel shares time among sessions first, and a nice value counts only within
 * one. Let the session go before others, if this process leads it. Plugins and commands have
 * sessions of their own. Best effort. */
void privileges_raise_session(void);

/* Become `user` (when started as root; "" = stay) in the group of `group_user`, keep only the
 * role's capabilities (the checker's CAP_NET_RAW, for ping and ARP), bound the rest away, no new
 * privileges (but for the launcher, which decides that for each plugin), not dumpable, and die with
 * the parent. All but the status process go before other programs of this machine, as far as the
 * kernel allows it. Closes every descriptor above `keep_fd`. */
int privileges_drop(Ephor__Role role, const char *user, const char *group_user, int keep_fd,
                    struct errbuf *e);

#endif
