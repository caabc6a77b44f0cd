/* What the holder needs of the node. Each function does one enum holder_need, and reports a failure
 * in holder.error. */
#ifndef NODE_SYSTEM_H
#define NODE_SYSTEM_H

#include "actions/node/holder.h"
#include "actions/node/netlink.h"

enum { LINKS_MAX = 64, ROUTERS_MAX = 8, MAC_SIZE = 6 };

struct link_facts { /* of a device, for announcements and probes */
    char device[INTERFACE_SIZE];
    bool is_v6;
    int64_t read_ms;
    int index; /* 0: it does not exist, or has no Ethernet address */
    uint8_t mac[MAC_SIZE];
    bool forwards;
    size_t router_count;
    uint8_t routers[ROUTERS_MAX][16];
    bool has_default;
    uint8_t default_router[16], default_mac[MAC_SIZE];
    int64_t asked_ms; /* for that MAC */
};

struct system {
    struct holder holder;
    struct netlink routes, filter;
    int folder_fd, lock_fd; /* -1: not open */
    int arp_fd, icmp6_fd;   /* -1: not available */
    struct link_facts links[LINKS_MAX];
    struct {
        char name[INTERFACE_SIZE];
        unsigned index;
    } device; /* the one that was looked up last, during one need */
    struct {
        bool is_used;
        int64_t read_ms;
        struct buf words; /* sorted, each of HOLDER_WORD_SIZE bytes */
    } gate;
};

/* ---- memory.c: the files in /run/ephor, which lease.sh and order.sh use too. */
bool memory_open(struct system *system);
void memory_read(struct system *system, bool locks);
void memory_unlock(struct system *system);
void memory_begin_session(struct system *system);
void memory_record_leader(struct system *system);

/* Reads the first line of a file, without blanks around it. Returns 0 or an errno. */
int memory_read_line(int folder_fd, const char *name, char *line, size_t size);

/* ---- addresses.c */
unsigned addresses_device_index(struct system *system, const char *name); /* 0: none */
bool addresses_device_name(struct system *system, unsigned index, char name[INTERFACE_SIZE]);
void addresses_list(struct system *system);
void addresses_change(struct system *system);

/* ---- guard_rules.c, guard.c */
void guard_install_rules(struct system *system, bool is_trial);
void guard_change(struct system *system);
void guard_list_open(struct system *system);

#define GUARD_TABLE "ephor1"

/* ---- neighbours.c */
void neighbours_open(struct system *system);
void neighbours_send(struct system *system);
void neighbours_receive(struct system *system);

/* ---- gate.c: sets lease.is_forbidden by /etc/ephor-gate.conf. */
void gate_judge_leases(struct system *system);

/* ---- privileges.c */
void privileges_raise_priority(void);
bool privileges_drop(const struct system *system);

#endif
