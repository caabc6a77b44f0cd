/* The logic of ephor-node: the node's side of the lease protocol (actions/scripts/lease.sh) as a
 * step function without I/O, clock or allocation.
 *
 * holder_read_line, holder_read_datagram, holder_wake and holder_recheck return what the holder
 * needs next. The caller does that, stores the results in the holder, and calls holder_step, until
 * nothing more is needed. */
#ifndef NODE_HOLDER_H
#define NODE_HOLDER_H

#include "orchestrator/core/limits.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    HOLDER_WORD_SIZE = ADDRESS_SIZE + INTERFACE_SIZE, /* ADDRESS@DEVICE */
    HOLDER_MAC_SIZE = 18,
    HOLDER_BOOT_SIZE = 40,
    HOLDER_DATAGRAM_SIZE = 1200, /* No path has to fragment it. */
};

enum holder_need {
    NEED_NOTHING,
    NEED_MEMORY,          /* Read holder.memory. */
    NEED_LOCKED_MEMORY,   /* The same, after taking the lock, which is kept until NEED_NOTHING. */
    NEED_SESSION,         /* End the previous session of this controller, and record this one. */
    NEED_LEADER,          /* Record this session as the leader of holder.line.epoch. */
    NEED_ADDRESSES,       /* Call holder_note_address for each address; set lease.is_forbidden. */
    NEED_ADDRESS_CHANGES, /* Carry out each lease.address_change, and set lease.error. */
    NEED_GUARD_PROBE,     /* Find out whether the rules of the guard could be installed. */
    NEED_GUARD_RULES,     /* Install them, and keep what is in their sets. */
    NEED_GUARD_CHANGES, /* Carry out share.change and all lease.guard_change in one transaction. */
    NEED_OPEN_GUARDS,   /* Call holder_note_open_guard and holder_note_shared_guard. */
    NEED_PACKETS,       /* Send each lease.packet. */
};

struct node_address {
    bool is_v6;
    uint8_t bytes[16]; /* IPv4 uses the first four; the others are 0 */
    char device[INTERFACE_SIZE];
};

enum lease_kind {
    LEASE_UNNAMED, /* The line does not ask for it. */
    LEASE_BARE,    /* It ends with the lifetime of the address. */
    LEASE_GUARDED, /* It ends with its element in the guard. */
    LEASE_KEPT,    /* It ends when a line comes without it. */
    LEASE_LEAVING, /* The leader asks whether it is gone, whoever added it. */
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

enum share_change { /* The last two make the transaction fail if the token has expired. */
                    SHARE_STAYS,
                    SHARE_BEGIN,  /* Empty the set of shared guards, and let the token live for
                                     token_ms. */
                    SHARE_EXTEND, /* Let the token live for token_ms. */
                    SHARE_END,    /* Delete the token, and empty the set. */
};

enum sharing {
    SHARING_UNKNOWN, /* Another session has led. */
    SHARING_NONE,
    SHARING_INTACT,
    SHARING_BROKEN, /* The token is alive, and may let addresses pass that the table lacks. */
};

struct share { /* of one timeout by many guards; see holder_share.c */
    enum sharing state;
    enum share_change change;
    int64_t token_ms;
    int32_t count; /* of leases with is_shared, while it is intact */
    int32_t least; /* Fewer guards are extended one by one. */
};

enum packet { PACKET_NONE, PACKET_FIRST_ANNOUNCEMENT, PACKET_ANNOUNCEMENT, PACKET_PROBE };

struct probe {                 /* Does another machine answer for an address? */
    int64_t due_ms;            /* of the next packet, or of the result; 0: no probe is running */
    uint8_t sent;              /* packets */
    char mac[HOLDER_MAC_SIZE]; /* of that machine; "": none has answered */
};

struct lease { /* An address that the newest line names, or that Ephor has added here. */
    struct node_address address;
    char word[HOLDER_WORD_SIZE];
    int32_t next; /* in its hash chain */
    /* What the line asks for. */
    enum lease_kind kind;
    bool acquires, probes_first;
    int64_t dated_ms;
    int64_t until_ms; /* the same, or the date that promises give */
    /* Promises; peers are named by their numbers. */
    uint8_t promised_to; /* It holds the address; 0: this node promises nothing. */
    uint8_t partner_count, partners[PARTNERS_MAX];
    int64_t promise_ms;                /* It may be held for so long after all were asked. */
    int64_t promised_ms[PARTNERS_MAX]; /* when each was asked for its newest promise; 0: never */
    int64_t kept_until_ms;             /* the newest date that they gave for this grant; 0: none */
    /* What the node has. */
    bool is_here;      /* with Ephor's mark, on this device */
    bool is_foreign;   /* without the mark, on any device */
    bool is_forbidden; /* by the gate */
    bool is_open;      /* see NEED_OPEN_GUARDS */
    bool is_shared;    /* The token lets it pass. */
    bool was_reported; /* in the newest "held" */
    bool is_forgotten; /* The guard does not block it, although it is foreign. */
    /* What this session has set; 0: nothing. */
    int64_t valid_until_ms, owned_until_ms, life_set_ms;
    int64_t extra_ms; /* of its lifetime; see holder_lifetimes.c */
    bool is_done;     /* for this line */
    bool is_doomed;   /* It cannot be held as the line says, so it has to go. */
    struct probe probe;
    bool awaits_announcement;
    /* What is needed now. */
    enum address_change address_change;
    enum guard_change guard_change;
    enum packet packet;
    uint32_t life_s;
    int64_t guard_ms, owned_ms;
    const char *error; /* of address_change, a constant text; NULL: it succeeded */
};

struct holder_memory { /* The first lines of the files that all sessions share; "": there is none.
                        */
    char cluster[TEXT_SIZE];  /* ID NAME */
    char handover[TEXT_SIZE]; /* ID */
    char epoch[TEXT_SIZE];
    char word[TEXT_SIZE]; /* EPOCH CONTROLLER SESSION */
    char freeze[TEXT_SIZE];
};

struct holder_line { /* The newest "hold". */
    int64_t seq, epoch, until_ms, cap_ms;
    int64_t base_seq; /* the number by which "repeat" refers to it; 0: it cannot be repeated */
    bool is_repeated;
    int64_t begun_ms;
    bool is_silent; /* Promises extend it, so that nobody waits for an answer. */
};

struct holder_peer { /* A node that the newest line names. Number 0 is this one. */
    char name[NAME_SIZE], address[ADDRESS_SIZE];
    char key[PROMISE_KEY_SIZE]; /* "": the leader does not know how it can be asked */
    uint16_t port;
    uint8_t misses;         /* tests without an answer */
    int32_t promised_count; /* addresses that it may be promised */
    struct {                /* the newest round in which it was promised one */
        int64_t run, sent_ms;
        int32_t count;
    } round;
};

struct holder_promises {       /* See holder_promises.c. */
    struct holder_peer *peers; /* borrowed for life */
    int32_t peer_count, peer_capacity;
    char key[PROMISE_KEY_SIZE];         /* of this node until it boots; "": it has none */
    int64_t run;                        /* a random number of this process */
    int64_t ask_ms, extend_ms, test_ms; /* when each is due; 0: it is not */
    bool is_heard;                      /* The controller knows that all peers answer. */
    struct {                            /* that is being answered */
        struct holder_peer *from;
        int64_t run, sent_ms;
        char *words;
    } request;
};

struct holder;
typedef enum holder_need holder_stage(struct holder *holder);
typedef void holder_emit(void *data, const char *text); /* the next piece of the answers */
/* It may be lost. Without a peer it goes to the sender of the datagram that is being read. */
typedef void holder_send(void *data, const struct holder_peer *to, const char *bytes, size_t size);

struct holder {
    holder_emit *emit;
    holder_send *send;
    void *data;
    struct lease *leases;
    int32_t *buckets;
    int32_t count, capacity; /* of both; capacity is a power of two */
    char boot[HOLDER_BOOT_SIZE];
    /* Results of needs. */
    struct holder_memory memory;
    char error[TEXT_SIZE]; /* "": it succeeded */
    char
        gate_problem[TEXT_SIZE]; /* why is_forbidden holds for all; "": the address is not listed */
    /* The session. */
    char cluster[NAME_SIZE], cluster_name[NAME_SIZE], controller[NAME_SIZE];
    int64_t session;
    bool is_heir;   /* An operator has handed the node over to this cluster. */
    bool is_leader; /* It was recorded as such, and no renewal of an earlier one is running. */
    bool can_guard, has_rules, has_link_local;
    char claimed[LINE_SIZE], frozen[TEXT_SIZE]; /* as they were reported */
    bool is_ended;                              /* The controller does not speak the protocol. */
    struct share share;
    struct holder_promises promises;
    /* The step. */
    holder_stage *then;
    int64_t now_ms, asked_ms; /* the node's uptime, and that when the pending need was returned */
    struct holder_line line;
    int64_t epoch; /* the highest that the node has seen */
    int64_t listed_ms, packets_ms, cleanup_ms, slow_ms;
    int tries;
    bool has_changed; /* A reported address was removed from the table. */
};

/* `leases` and `buckets` have `capacity` places each, and are borrowed for life. */
void holder_init(struct holder *holder, struct lease *leases, int32_t *buckets, int32_t capacity);

/* The line has no newline, and is changed. */
enum holder_need holder_read_line(struct holder *holder, char *line, int64_t now_ms);
enum holder_need holder_step(struct holder *holder, int64_t now_ms);

/* The bytes are followed by a zero, are changed, and are borrowed until nothing more is needed. */
enum holder_need holder_read_datagram(struct holder *holder, char *bytes, size_t size,
                                      int64_t now_ms);
uint16_t holder_port(const struct holder *holder); /* on which datagrams are expected; 0: none */
/* Another session may have taken the lead, and then needs the port. */
enum holder_need holder_recheck(struct holder *holder, int64_t now_ms);
void holder_note_channel_end(struct holder *holder);

/* When holder_wake has something to do; INT64_MAX: never. Without a channel only what protects
 * clients counts. */
int64_t holder_next_ms(const struct holder *holder, bool has_channel);
enum holder_need holder_wake(struct holder *holder, int64_t now_ms);
bool holder_is_probing(const struct holder *holder, int64_t now_ms); /* Do answers matter now? */

/* For a link-local address the device counts, and for others it does not. */
void holder_note_address(struct holder *holder, const struct node_address *address, bool has_mark);
void holder_note_open_guard(struct holder *holder, const struct node_address *address,
                            int64_t left_ms);
/* An address in the set of shared guards, while the token is alive for left_ms. */
void holder_note_shared_guard(struct holder *holder, const struct node_address *address,
                              int64_t left_ms);
void holder_note_neighbour(struct holder *holder, const struct node_address *address,
                           const char *mac);

static inline bool node_address_is_link_local(const struct node_address *address)
{
    return address->is_v6 && address->bytes[0] == 0xfe && (address->bytes[1] & 0xc0) == 0x80;
}

#endif
