/* Does this machine have the addresses on which ephord is to listen? */
#ifndef CONFIG_LISTEN_ADDRESSES_H
#define CONFIG_LISTEN_ADDRESSES_H

#include "orchestrator/config/config.h"

/* Splits HOST:PORT or [HOST]:PORT, as cluster.json has it. */
void conf_split_cluster_address(const char *address, struct conf_listen *at);

/* Returns true only for an IP address to which the kernel does not let a socket bind now. */
bool conf_address_is_missing(const char *address);

/* Returns true if an address is missing, and then names it and its setting in `e`.
 * `cluster_address` is this controller's own, or "". */
bool conf_find_missing_address(const struct conf_local *local, const char *cluster_address,
                               struct errbuf *e);

/* This does the same with the address of cluster.json, if that can be read. */
bool conf_lacks_address(const struct conf_local *local, struct errbuf *e);

#endif
