/* The holder is the logic of ephor-node. It implements the node's side of the lease protocol
 * (actions/scripts/lease.sh) as a step function without I/O, clock or allocation.
 *
 * holder_read_line, holder_read_datagram, holder_wake and holder_recheck return what the holder
 * needs next. The caller does that, stores the results in the holder, and calls holder_step, until
 * nothing more is needed. */
#ifndef NODE_HOLDER_H
#define NODE_HOLDER_H

#include "orchestrator/core/addresses/cutover_state.h"
#include "orchestrator/core/limits.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    HOLDER_WORD_SIZE = ADDRESS_SIZE + INTERFACE_SIZE, /* ADDRESS@DEVICE */
    HOLDER_MAC_SIZE = 18,                             /* as a text */
    HOLDER_MAC_BYTES = 6,
    HOLDER_SUSPECTS_MAX = 3,
    HOLDER_PACKETS_A_SECOND = 3, /* for one address */
    HOLDER_BOOT_SIZE = 40,
    HOLDER_DATAGRAM_SIZE = 1200, /* No path has to fragment it. */
};

enum holder_need {
    NEED_NOTHING,
    NEED_MEMORY,          /* Read holder.memory. */
    NEED_LOCKED_MEMORY,   /* Take the lock first, and keep it until NEED_NOTHING. */
    NEED_SESSION,         /* End the previous session of this controller, and record this one. */
    NEED_LEADER,          /* Record this session as the leader of holder.line.epoch. */
    NEED_LEAVE,           /* Record holder.may_leave for the unit that delays the shutdown. */
    NEED_ADDRESSES,       /* Call holder_note_address for each address; set lease.is_forbidden. */
    NEED_ADDRESS_CHANGES, /* Carry out each lease.address_change, and set lease.error. */
    NEED_GUARD_PROBE,     /* Find out whether the rules of the guard could be installed. */
    NEED_GUARD_RULES,     /* Install them, and keep what is in their sets. */
    NEED_GUARD_RESET,     /* Install them with empty sets. */
    NEED_GUARD_CHANGES, /* Carry out share.change and all lease.guard_change in one transaction. */
    NEED_OPEN_GUARDS,   /* Call holder_note_open_guard and holder_note_shared_guard. */
    NEED_PACKETS,       /* Send each lease.packet. */
    NEED_PORTS,         /* Carry out holder.ports in one transaction. */
};

struct node_address {
    bool is_v6;
    uint8_t bytes[16]; /* IPv4 uses the first four, and the others are 0. */
    char device[INTERFACE_SIZE];
};

enum lease_kind {
    LEASE_UNNAMED, /* The line does not ask for it. */
    LEASE_BARE,    /* It ends with the lifetime of the address. */
    LEASE_GUARDED, /* It ends with its element in the guard. */
    LEASE_KEPT,    /* It ends when a line comes without it. */
    LEASE_LEAVING, /* The leader asks whether it is gone, even if Ephor did not add it. */
};

enum address_change { ADDRESS_STAYS, ADDRESS_SET, ADDRESS_DELETE };

enum guard_change {
    GUARD_STAYS,
    GUARD_OPEN,   /* Let it pass for guard_ms, and block it afterwards, until owned_ms. */
    GUARD_EXTEND, /* Let it pass for guard_ms. The transaction fails if it is blocked already. */
    GUARD_OWN,    /* Renew only owned_ms. */
    GUARD_SHUT,
    GUARD_FORGET,  /* Do not guard it any longer. */
    GUARD_SHARE,   /* Let it pass by the token alone. The transaction fails if it is blocked. */
    GUARD_SHARED,  /* It is extended with the token. */
    GUARD_UNSHARE, /* Let it pass for guard_ms. */
};

/* The last two make the transaction fail if the token has expired. */
enum share_change {
    SHARE_STAYS,
    SHARE_BEGIN,  /* Empty the set of shared guards, and let the token live for token_ms. */
    SHARE_EXTEND, /* Let the token live for token_ms. */
    SHARE_END,    /* Delete the token, and empty the set. */
};

enum sharing {
    SHARING_UNKNOWN, /* Another session has led. */
    SHARING_NONE,
    SHARING_INTACT,
    SHARING_BROKEN, /* The token is alive, and may let addresses pass that the table lacks. */
};

struct share { /* Many guards can share one timeout, the token; see holder_share.c. */
    enum sharing state;
    enum share_change change;
    int64_t token_ms;
    int32_t count; /* So many leases have is_shared, while the sharing is intact. */
    int32_t least; /* Fewer guards are extended one by one. */
};

/* An announcement has three kinds of packets, the most important first. IPv6 has only the first. */
enum packet {
    PACKET_NONE = 0,
    PACKET_TO_ALL = 1,
    PACKET_TO_ROUTERS = 2, /* Some routers learn only from a request that is for them. */
    PACKET_REPLY = 4,      /* Some devices learn only from replies. */
    PACKET_ANNOUNCEMENT = PACKET_TO_ALL | PACKET_TO_ROUTERS | PACKET_REPLY,
    PACKET_PROBE = 8,         /* Ask all machines who has the address. */
    PACKET_ROUTER_PROBE = 16, /* Ask for the MAC of the default router. */
    PACKET_UNICAST_PROBE = 32 /* Ask only probe.asked_mac whether it has the address. */
};

/* Where does an IPv4 address stand, compared with the machine's own on the same device? */
enum place { PLACE_ALONE, PLACE_BEHIND, PLACE_FIRST };

struct probe {        /* Does another machine answer for an address? */
    int64_t due_ms;   /* The next broadcast or the result is due then; 0 if idle. */
    int64_t quiet_ms; /* Answers to the newest packet are awaited until then. */
    uint8_t sent;     /* So many broadcasts were sent. */
    bool has_asked_router;
    bool is_unicast; /* The newest question was for asked_mac alone. */
    uint8_t asked_mac[HOLDER_MAC_BYTES];
    uint32_t stray_count; /* So many answers are due to broadcasts of other programs since. */
    uint8_t suspect_count;
    struct suspect { /* A broadcast was answered with this MAC. */
        uint8_t mac[HOLDER_MAC_BYTES];
        uint8_t sent; /* It was asked by unicast so often. */
    } suspects[HOLDER_SUSPECTS_MAX];
    char mac[HOLDER_MAC_SIZE]; /* It is "" until a machine answers a unicast. */
};

struct lease_cutover { /* See holder_cutover.c. */
    enum cutover_task task;
    bool is_copy;    /* This is the copy on lo of a pinned address. */
    bool is_pinned;  /* That copy exists. */
    bool is_blocked; /* This session has closed the guard. */
    bool is_exposed; /* It has removed the guard for a pin. */
    /* A listing sets the other fields. */
    bool is_tentative;   /* The foreign address does not work yet. */
    uint8_t prefix;      /* The foreign address has this length; 0 if it is not on this device. */
    const char *problem; /* This constant says why the task cannot be done, or is NULL. */
};

struct lease { /* The newest line names this address, or Ephor has added it here. */
    struct node_address address;
    char word[HOLDER_WORD_SIZE];
    int32_t next; /* This links the hash chain. */
    /* The line sets these fields. */
    enum lease_kind kind;
    bool acquires, probes_first;
    bool is_dismissed; /* If it is leaving, its role ends without a stop; see roles.h. */
    int64_t dated_ms;
    int64_t until_ms; /* This is dated_ms, or the date that promises give. */
    /* The fields of promises name peers by their numbers. */
    uint8_t promised_to; /* This peer holds the address; with 0, this node promises nothing. */
    uint8_t partner_count, partners[PARTNERS_MAX];
    int64_t promise_ms; /* It may be held for so long after all were asked. */
    /* Each partner was asked for its newest promise at this time; 0 if it has given none. */
    int64_t promised_ms[PARTNERS_MAX];
    int64_t kept_until_ms; /* Promises have extended this grant until then; 0 if never. */
    /* These fields describe the address on the node. */
    bool is_here;      /* It is on this device, with Ephor's mark. */
    bool is_foreign;   /* It is on some device without the mark. */
    bool is_forbidden; /* The gate does not allow it. */
    bool is_open;      /* The guard lets it pass; see NEED_OPEN_GUARDS. */
    bool is_shared;    /* The token lets it pass. */
    bool was_reported; /* The newest "held" has named it. */
    bool is_forgotten; /* The guard does not block it, although it is foreign. */
    bool is_permanent; /* It was listed with the lifetime of a kept address. */
    bool is_known;     /* It is in the set "known". */
    bool is_movable;   /* Its scope shows that no earlier version has added it. */
    enum place place;
    enum lease_kind held_kind; /* This session has set such a lease, until valid_until_ms. */
    uint8_t restorations;      /* It was restored so often in quick succession. */
    /* This session has set these times, unless they are 0. */
    int64_t valid_until_ms, owned_until_ms, life_set_ms;
    int64_t extra_ms; /* This prolongs its lifetime; see holder_lifetimes.c. */
    bool is_done;     /* The current line needs nothing more for it. */
    bool is_doomed;   /* It cannot be held as the line says, so it has to go. */
    bool lacks_guard; /* The tables were replaced during this line. */
    bool is_being_restored;
    struct lease_cutover cutover;
    struct probe probe;
    uint8_t unannounced; /* These kinds of enum packet wait for their turn. */
    uint8_t first_kinds; /* The acquisition at acquired_ms has announced it with these. */
    int64_t acquired_ms;
    int64_t turns_ms[HOLDER_PACKETS_A_SECOND]; /* Its next packets may be sent at these times. */
    /* These fields are the arguments of the pending need. */
    enum address_change address_change;
    enum guard_change guard_change;
    enum packet packet;
    uint32_t life_s;
    int64_t guard_ms, owned_ms;
    const char *error; /* This constant says why address_change failed, or is NULL. */
};

/* These are the first lines of the files that all sessions share, or "" for a missing file. */
struct holder_memory {
    char cluster[TEXT_SIZE];  /* ID NAME */
    char handover[TEXT_SIZE]; /* ID */
    char epoch[TEXT_SIZE];
    char word[TEXT_SIZE]; /* EPOCH CONTROLLER SESSION */
    char freeze[TEXT_SIZE];
    bool is_leaving; /* The file "leaving" exists. */
};

struct holder_line { /* This is the newest "hold". */
    int64_t seq, epoch, until_ms, cap_ms;
    int64_t base_seq; /* "repeat" refers to it by this number; with 0 it cannot be repeated. */
    bool is_repeated;
    int64_t begun_ms;
    bool is_silent; /* Promises extend it, so no controller waits for an answer. */
};

struct holder_peer { /* The newest line names this node. Number 0 is the local one. */
    char name[NAME_SIZE], address[ADDRESS_SIZE];
    char key[PROMISE_KEY_SIZE]; /* It is "" if the leader does not know how to ask it. */
    uint16_t port;
    uint8_t misses;         /* So many tests got no answer. */
    int32_t promised_count; /* It may be promised so many addresses. */
    struct {                /* This is the newest round in which it got a promise. */
        int64_t run, sent_ms;
        int32_t count;
    } round;
};

struct holder_promises {       /* See holder_promises.c. */
    struct holder_peer *peers; /* The array is borrowed for the life of the holder. */
    int32_t peer_count, peer_capacity;
    char key[PROMISE_KEY_SIZE];         /* This node keeps it until it boots; it may be "". */
    int64_t run;                        /* This random number identifies the process. */
    int64_t ask_ms, extend_ms, test_ms; /* Each is due at this time, unless it is 0. */
    bool is_heard;                      /* The controller knows that all peers answer. */
    struct {                            /* This request is being answered. */
        struct holder_peer *from;
        int64_t run, sent_ms;
        char *words;
    } request;
};

struct holder;
typedef enum holder_need holder_stage(struct holder *holder);
/* Writes the next piece of the answers to the controller. */
typedef void holder_emit(void *data, const char *text);
/* Sends a datagram, which may be lost. Without a peer, it answers the one that is being read. */
typedef void holder_send(void *data, const struct holder_peer *to, const char *bytes, size_t size);

struct holder_repair { /* See holder_repair.c. */
    int64_t due_ms;    /* It is 0 while nothing has happened. */
    int64_t restored_ms;
    int64_t lapsed_ms; /* A lease has ended then, and no line has come since; or 0. */
    bool is_paused;    /* An operator may be moving addresses by hand. */
    bool lacks_rules;  /* Another program has changed the tables. */
    int flushes;       /* It has done so this often during the current line. */
    holder_stage *then;
};

struct holder {
    holder_emit *emit;
    holder_send *send;
    void *data;
    struct lease *leases;
    int32_t *buckets;
    int32_t count, capacity; /* The capacity of both arrays is a power of two. */
    char boot[HOLDER_BOOT_SIZE];
    /* The caller stores the results of needs here. */
    struct holder_memory memory;
    char error[TEXT_SIZE]; /* It is "" after a success. */
    /* This says why the gate forbids all addresses. If it is "", only unlisted ones are
     * forbidden. */
    char gate_problem[TEXT_SIZE];
    /* These fields last for the session. */
    char cluster[NAME_SIZE], cluster_name[NAME_SIZE], controller[NAME_SIZE];
    int64_t session;
    bool is_heir;   /* An operator has handed the node over to this cluster. */
    bool is_leader; /* It was recorded as such, and no renewal of an earlier one is running. */
    bool can_guard, has_rules, has_link_local;
    char claimed[LINE_SIZE], frozen[TEXT_SIZE]; /* These texts were reported last. */
    bool is_ended;                              /* The controller does not speak the protocol. */
    bool is_leaving, may_leave; /* It has reported a shutdown, and the leader has answered. */
    struct share share;
    struct holder_promises promises;
    struct holder_repair repair;
    struct {
        bool is_running, is_enabled; /* NEED_ADDRESSES finds Keepalived or Pacemaker so. */
        holder_stage *then;
    } cutover;
    struct holder_ports *ports; /* It is borrowed for life. With NULL the node guards no ports. */
    /* These fields carry a step from one need to the next. */
    holder_stage *then;
    /* This is the node's uptime now, and when the pending need was returned. */
    int64_t now_ms, asked_ms;
    struct holder_line line;
    int64_t epoch; /* This is the highest epoch that the node has seen. */
    int64_t listed_ms, packets_ms, cleanup_ms, slow_ms;
    int64_t paced_us; /* The packets so far would have ended then, had they kept the pace. */
    int tries;
    bool has_changed; /* A reported address was removed from the table. */
};

/* `leases` and `buckets` have `capacity` places each, and are borrowed for life. */
void holder_init(struct holder *holder, struct lease *leases, int32_t *buckets, int32_t capacity);

/* The line must have no newline, and is modified in place. */
enum holder_need holder_read_line(struct holder *holder, char *line, int64_t now_ms);
enum holder_need holder_step(struct holder *holder, int64_t now_ms);

/* A zero must follow the bytes. They are modified, and borrowed until nothing more is needed. */
enum holder_need holder_read_datagram(struct holder *holder, char *bytes, size_t size,
                                      int64_t now_ms);
/* Returns the port on which the holder expects datagrams, or 0. */
uint16_t holder_port(const struct holder *holder);
/* Another session may have taken the lead, and then needs the port. */
enum holder_need holder_recheck(struct holder *holder, int64_t now_ms);
void holder_note_channel_end(struct holder *holder);

/* These make holder_wake restore what is missing. The second may also be called during a need. */
void holder_note_address_event(struct holder *holder, int64_t now_ms);
void holder_note_damaged_rules(struct holder *holder);

/* Returns when holder_wake is due, or INT64_MAX. Without a channel, only work that protects clients
 * counts. */
int64_t holder_next_ms(const struct holder *holder, bool has_channel);
enum holder_need holder_wake(struct holder *holder, int64_t now_ms);
bool holder_is_probing(const struct holder *holder, int64_t now_ms); /* Do answers matter now? */

/* For a link-local address the device counts, and for others it does not. */
void holder_note_address(struct holder *holder, const struct node_address *address, bool has_mark);
void holder_note_open_guard(struct holder *holder, const struct node_address *address,
                            int64_t left_ms);
/* Notes an address in the set of shared guards, whose token lives for left_ms. */
void holder_note_shared_guard(struct holder *holder, const struct node_address *address,
                              int64_t left_ms);
/* Notes an answer to a probe. With IPv6, that to a unicast may lack the MAC, which is NULL then. */
void holder_note_neighbour(struct holder *holder, const struct node_address *address,
                           const uint8_t *mac);
/* Notes that this machine has asked all neighbours for the address, as a controller on it does. A
 * cache answers that too, and its answer looks like one to a unicast. */
void holder_note_broadcast(struct holder *holder, const struct node_address *address);
/* A router that answers for all addresses (proxy ARP, clouds) has none of them. This forgets its
 * answers so far, and the caller has to leave out later ones. */
void holder_note_router(struct holder *holder, const struct node_address *router,
                        const uint8_t *mac);

static inline bool node_address_is_link_local(const struct node_address *address)
{
    return address->is_v6 && address->bytes[0] == 0xfe && (address->bytes[1] & 0xc0) == 0x80;
}

#endif
