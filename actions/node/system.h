/* What the holder needs of the node. Each function does one enum holder_need, and reports a failure
 * in holder.error. */
#ifndef NODE_SYSTEM_H
#define NODE_SYSTEM_H

#include "actions/node/holder.h"
#include "actions/node/netlink.h"

#include <sys/socket.h>
#include <sys/stat.h>

#define FOLDER "/run/ephor"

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

struct port {     /* for promises */
    int fd;       /* -1: not open */
    int watch_fd; /* It tells of changes in /run/ephor while the port is open; -1: it does not. */
    uint16_t number;
    bool is_v6;        /* The socket serves both families. */
    int64_t again_ms;  /* It is neither opened nor read before. */
    int64_t failed_ms; /* since when it cannot be opened; 0: it can; INT64_MAX: that was said */
    int64_t slice_ms;  /* since when `count` datagrams were read */
    int count;
    struct sockaddr_storage sender;
    socklen_t sender_size;
};

struct system {
    struct holder holder;
    struct netlink routes, filter;
    int folder_fd, lock_fd; /* -1: not open */
    int arp_fd, icmp6_fd;   /* -1: not available */
    struct port port;
    struct link_facts links[LINKS_MAX];
    struct {
        char name[INTERFACE_SIZE];
        unsigned index;
    } device; /* the one that was looked up last, during one need */
    struct {
        const char *path; /* NULL: there is no gate */
        uid_t owner;      /* The file has to belong to this user, which is root outside tests. */
        int64_t read_ms;
        struct buf words;  /* sorted, each of HOLDER_WORD_SIZE bytes */
        struct stat about; /* of the file when it was last looked at */
    } gate;
};

/* ---- memory.c: the files in /run/ephor, which lease.sh and order.sh use too. */
bool memory_open(struct system *system);
void memory_read(struct system *system, bool locks);
void memory_unlock(struct system *system);
void memory_begin_session(struct system *system);
void memory_record_leave(struct system *system);
void memory_record_leader(struct system *system);
void memory_forget_leader(struct system *system); /* with the lock; the epoch stays */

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

/* ---- port_guard.c */
void port_guard_change(struct system *system);

/* ---- neighbours.c */
void neighbours_open(struct system *system);
void neighbours_send(struct system *system);
void neighbours_receive(struct system *system);

/* ---- port.c */
/* Opens or closes the port as the holder wants. Returns when to call it again, or INT64_MAX. */
int64_t port_adjust(struct system *system, int64_t now_ms, struct buf *output);
void port_close(struct port *port);
void port_send(struct port *port, const struct holder_peer *to, const char *bytes, size_t size);
/* Returns the size of the next datagram, which is followed by a zero; -1: there is none. */
ssize_t port_receive(struct port *port, char bytes[HOLDER_DATAGRAM_SIZE + 1], int64_t now_ms);

/* ---- gate.c: sets lease.is_forbidden and port_group.forbidden by /etc/ephor-gate.conf. */
void gate_judge_leases(struct system *system);
void gate_judge_ports(struct system *system);

/* ---- privileges.c */
void privileges_raise_priority(void);
bool privileges_drop(const struct system *system);

#endif
