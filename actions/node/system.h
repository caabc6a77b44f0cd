/* What the holder needs of the node. Each function does one enum holder_need, and reports a failure
 * in holder.error. */
#ifndef NODE_SYSTEM_H
#define NODE_SYSTEM_H

#include "actions/node/holder.h"
#include "actions/node/nft_sets.h"
#include "orchestrator/base/lease_name.h"

#include <sys/socket.h>
#include <sys/stat.h>

#define FOLDER "/run/ephor"

enum { LINKS_MAX = 64, ROUTERS_MAX = 8, MAC_SIZE = 6, RENEWAL_RULES_MAX = 512 };

struct link_facts { /* of a device, for announcements and probes */
    char device[INTERFACE_SIZE];
    bool is_v6;
    int64_t read_ms;
    int index; /* 0: it does not exist, or has no Ethernet address */
    uint8_t mac[MAC_SIZE];
    bool forwards;
    int defences; /* of pinned addresses since read_ms */
    size_t router_count;
    uint8_t routers[ROUTERS_MAX][16];
    bool has_default;
    uint8_t default_router[16], default_mac[MAC_SIZE];
    int64_t asked_ms, answered_ms; /* for that MAC */
    uint8_t own_v6[16];            /* The newest answer to a solicitation came to this address. */
};

struct port { /* for promises */
    int fd;   /* -1: not open */
    uint16_t number;
    bool is_v6;        /* The socket serves both families. */
    int64_t again_ms;  /* It is neither opened nor read before. */
    int64_t failed_ms; /* since when it cannot be opened; 0: it can; INT64_MAX: that was said */
    int64_t slice_ms;  /* since when `count` datagrams were read */
    int count;
    struct sockaddr_storage sender;
    socklen_t sender_size;
};

struct renewal {
    int v4_fd, v6_fd, arp_fd; /* Each is -1 if it is not available. */
    uint32_t secret;          /* A mark has these bits and the number of a rule. */
    struct renewal_rule {
        const struct nft_set *set; /* It is NULL for a free place. */
        int64_t timeout_ms;
        bool is_installed;
    } rules[RENEWAL_RULES_MAX];
};

struct nat {
    enum { NAT_UNGUARDED, NAT_GUARDED, NAT_UNSUPPORTED } state;
    bool has_sets;    /* This session has filled the sets "known". */
    struct buf known; /* It has a struct nft_key for each address. */
};

struct stale_flows {
    struct buf keys; /* It has a struct nft_key for each address that has come or gone. */
    size_t searched; /* The table is being read for so many of the first ones. */
    struct netlink table;
};

struct watch {
    int fd;              /* It receives the events of addresses and links, unless it is -1. */
    int routes_fd;       /* the same with those of routes; it wakes nobody */
    uint32_t generation; /* Ephor's tables had the digest in this generation of the ruleset. */
    uint64_t digest;
    int64_t looked_ms;
    bool is_of_warden;         /* It watches the table of roles instead of the others. */
    uint32_t swept_generation; /* The session has looked for a stale table of roles in this one. */
};

enum { NETWORKS_MAX = 256 };

struct asked_links { /* See links.c. */
    char devices[LINKS_LINE_SIZE];
    struct buf told;
    int64_t due_ms;
    struct network {
        uint32_t index; /* of its interface */
        char text[ADDRESS_SIZE + 16];
    } networks[NETWORKS_MAX];
    size_t count, routes;
    bool is_listed;
};

struct system {
    struct asked_links asked_links;
    struct holder holder;
    struct netlink routes, filter;
    struct netlink queries; /* It reads the ruleset while `filter` collects a transaction. */
    struct renewal renewal;
    struct nat nat;
    struct stale_flows flows;
    struct watch watch;
    int folder_fd, lock_fd, changes_fd; /* Each is -1 if it is not open. The last is inotify. */
    bool is_locked, has_recorded_repair;
    bool is_watched;               /* The folder has not changed since it was opened. */
    int64_t recalled_ms;           /* holder.memory was read then. */
    int64_t inspected_ms;          /* holder.cutover was set then. */
    int arp_fd, icmp6_fd, sent_fd; /* -1: not available */
    bool watches_sent; /* sent_fd receives the questions that this machine sends to all. */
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

/* ---- links.c, which answers the line "links" without the holder */
void links_ask(struct system *system, const char *devices);
void links_report(struct system *system, int64_t now_ms, struct buf *output); /* if it is news */

/* ---- routes.c lists the main table. Recent kernels filter it by the protocol, unless that is 0.
 * This returns false if the list may lack routes. */
bool routes_list(bool is_v6, uint8_t protocol, mnl_cb_t on_entry, void *data);

/* ---- memory.c: the files in /run/ephor, which lease.sh and order.sh use too. */
bool memory_open(struct system *system);
void memory_read(struct system *system, bool locks);
void memory_unlock(struct system *system);
void memory_begin_session(struct system *system);
bool memory_has_controller(struct system *system);      /* Is one connected? */
bool memory_sessions_know_roles(struct system *system); /* Could each one extend a role? */
void memory_record_leave(struct system *system);
void memory_record_leader(struct system *system);
void memory_forget_leader(struct system *system); /* with the lock; the epoch stays */
/* The controller may hang. Until it sends another line, the latest repair is therefore kept for the
 * next leader to report. */
void memory_record_repair(struct system *system, const char *line);
void memory_forget_repair(struct system *system);
void memory_report_repair(struct system *system);
/* Later sessions may move an address that was added before the machine's own one. */
void memory_record_early_address(struct system *system);
bool memory_has_early_address(const struct system *system);

/* Reads the first line of a file, without blanks around it. Returns 0 or an errno. */
int memory_read_line(int folder_fd, const char *name, char *line, size_t size);
bool memory_write_line(int folder_fd, const char *name, const char *text);

/* ---- addresses.c */
unsigned addresses_device_index(struct system *system, const char *name); /* 0: none */
bool addresses_device_name(struct system *system, unsigned index, char name[INTERFACE_SIZE]);
void addresses_list(struct system *system);
void addresses_change(struct system *system);

/* ---- guard_rules.c, guard.c */
void guard_install_rules(struct system *system, enum holder_need need);
void guard_change(struct system *system);
void guard_list_open(struct system *system);

#define GUARD_TABLE "ephor1"
#define PORTS_TABLE GUARD_TABLE "-ports"
#define ROLES_TABLE GUARD_TABLE "-roles"

/* ---- guard_nat.c */
void nat_take_over(struct system *system);
/* Both need the lock, and return whether the rules have to be installed again. */
bool nat_follow_changes(struct system *system); /* This precedes addresses_change. */
bool nat_follow_promises(struct system *system);

/* ---- stale_flows.c */
int stale_flows_search(struct stale_flows *flows); /* Returns the descriptor to wait for, or -1. */
void stale_flows_read(struct system *system);

/* ---- guard_renewal.c. Sets must be static. A renewal that fails needs a transaction. */
void renewal_open(struct renewal *renewal);
void renewal_forget_rules(struct renewal *renewal, const char *table);
/* The element may expire a little earlier than most_ms, but not later. */
bool renewal_extend(struct system *system, const struct nft_set *set, const struct nft_key *key,
                    int64_t most_ms);
/* Each different timeout needs a rule. */
bool renewal_set(struct system *system, const struct nft_set *set, const struct nft_key *key,
                 int64_t timeout_ms);

/* ---- watch.c */
void watch_open(struct watch *watch);
void watch_read_events(struct system *system, int64_t now_ms);
bool watch_has_route_news(const struct watch *watch); /* since the last call */
/* Accepts the rules as they are, and returns whether they have changed. */
bool watch_note_rules(struct system *system);
void watch_check_rules(struct system *system); /* This reports a change to the holder. */
/* These return 0 or an errno. Every transaction that changes rules ends with the first. */
int watch_commit_rules(struct system *system);
int watch_delete_tables(struct system *system);
int watch_delete_role_table(struct system *system);
bool watch_has_role_table(struct system *system);
/* Does the watch have to go on without a channel? */
bool watch_is_urgent(const struct system *system, int64_t now_ms);
int64_t watch_next_ms(const struct system *system, int64_t now_ms);
void watch_look(struct system *system, int64_t now_ms);

/* ---- port_guard.c */
struct nft_table;
void port_guard_change(struct system *system);
/* Creates a table with the empty sets "guarded" and "open", whose rules exempt no client. */
void port_guard_add_strict_rules(const struct nft_table *table);

/* ---- neighbours.c */
void neighbours_open(struct system *system);
void neighbours_send(struct system *system);
void neighbours_receive(struct system *system);
void neighbours_listen_for(struct system *system, const struct node_address *address);
/* Does a route of its device cover the address, other than the one that comes with it? */
bool neighbours_have_route(struct system *system, const struct node_address *address);

/* ---- cutover.c: sets holder.cutover and lease.cutover.problem after a listing. */
void cutover_inspect(struct system *system);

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
void privileges_lock_code(void); /* This precedes the large allocations, which it would fill. */
void privileges_protect_memory(void);
void privileges_raise_priority(void);
void privileges_become_ordinary(void); /* A child gives up the priority and the protection. */
bool privileges_drop(const struct system *system);

#endif
