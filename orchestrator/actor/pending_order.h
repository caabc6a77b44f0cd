/* Orders that are pending, and what was done about them. */
#ifndef ACTOR_PENDING_ORDER_H
#define ACTOR_PENDING_ORDER_H

#include "actions/channel.h"
#include "orchestrator/core/limits.h"
#include "orchestrator/proto/ephor.pb-c.h"

struct actor;
struct actor_node;

enum { BOOT_SIZE = 40 };

struct pending_order { /* an order of the newest list, and what was done about it */
    struct pending_order *next;
    struct actor *actor;
    Ephor__OrderKind kind;
    uint64_t id;
    char node[NAME_SIZE], service[NAME_SIZE], vip[NAME_SIZE];
    char address[ADDRESS_SIZE + INTERFACE_SIZE]; /* ADDRESS@INTERFACE */
    bool is_marker;                              /* See base/lease_name.h. */
    bool is_patient;                             /* See lease_pace_ms. */
    uint32_t lease_ms;
    uint32_t short_lease_ms; /* HOLD: see lease_short.h; 0: none */
    uint32_t sent_lease_ms;  /* HOLD: of the newest line that named it; 0: none did */
    uint32_t least_lease_ms; /* HOLD: that of the line that was answered at held_ms; likewise */
    bool serves;             /* RELEASE: clients are still served there */
    bool dismisses;          /* RELEASE of a role: the node leaves its service alone */
    uint64_t heir_seq;       /* RELEASE: the first line that has the heir open its guard; 0: none */
    char heir[NAME_SIZE]; /* RELEASE: the node that is to open its guard for lease_ms; "": none */
    bool strict;          /* RELEASE: only the node's own word ends it */
    bool guarded;         /* HOLD: by nft, and the lease is to the millisecond */
    bool is_kept;         /* HOLD: without a lease */
    uint32_t wait_ms;     /* RELEASE: after R, for one who does not know what was sent */
    uint8_t partner_count;
    char partners[PARTNERS_MAX][NAME_SIZE]; /* See lease_promises.h. */
    uint64_t first_version;                 /* of the orders of this term that have it */
    int64_t promises_end_ms; /* RELEASE: no promise is later than this; 0: not known yet */
    int64_t kept_ms;         /* HOLD: when a partner last said that it is kept; 0: none has */
    bool is_sole;            /* The node has said so; see order.sh. */
    bool is_repair;          /* A keeper orders it: see quorum/pair/repairs.h. */
    bool is_for_any_boot;    /* The log need not know that its node has booted. */
    bool is_absent;          /* HOLD: the newest `held` has not named it */
    uint8_t task;            /* CUTOVER: enum cutover_task; `output` has the latest report */
    bool acquire;
    bool probe;               /* with acquire: only if nobody else answers for it */
    int64_t deadline_ms;      /* this machine's clock: too late afterwards */
    Ephor__Order *order;      /* a copy, of commands and programs; NULL: HOLD, RELEASE */
    int64_t since_ms;         /* when it came */
    bool is_listed;           /* scratch while a list is merged */
    bool is_in_line;          /* scratch while a hold line is composed */
    bool is_reported;         /* the outcome went to the outbox */
    Ephor__Result told;       /* with is_reported: the newest outcome that was */
    bool is_held;             /* HOLD: a `held` has named it */
    int64_t held_ms;          /* ... when the last one did; 0: it was held before this order came */
    int64_t lost_reported_ms; /* HOLD: and then one has not; when that was said last, or 0 */
    uint64_t first_seq;       /* the first hold line that was sent under this order */
    bool was_in_line;         /* even if that line could not carry it out */
    uint64_t foreign_seq;     /* the newest answer with "foreign" (RELEASE) or a report (CUTOVER) */
    int64_t unable_ms;        /* HOLD: when the node said last that it cannot have it; 0: never */
    bool is_missed;           /* HOLD: not seen there by all who ask on its link */
    int announced;            /* how often, since the last reason to do so */
    int64_t announce_ms;      /* when again; 0 = not any more */
    struct channel *channel;  /* of a command on the node while it runs */
    struct program *program;  /* of one on this machine, likewise */
    struct {                  /* what the node said first on this channel */
        bool is_received, takes_cluster, knows_roles;
        char boot[BOOT_SIZE];
        int64_t until_cs; /* the deadline by its clock */
    } ready;
    bool is_asked;          /* what to do, over this channel */
    bool is_sent;           /* the node may have begun */
    bool is_superseded;     /* it must not begin any more */
    int64_t again_ms;       /* commands: not asked again before */
    int64_t lost_ms;        /* when the way to the node was lost while it ran */
    char output[TEXT_SIZE]; /* last line of the command's output */
    /* HOLD, RELEASE: who else is to be told of the address; NULL: nobody */
    struct provider *provider;
    Ephor__Check *monitor; /* PROBE: a copy of the check that was asked */
    bool is_promotable;    /* PROBE: only a promoted instance is active */
};

/* All that is pending now; what was pending before and is not any more ends, or is cancelled. */
void pending_orders_take(struct actor *actor, const Ephor__Orders *orders);
void pending_orders_close(struct actor *actor);

/* The orders for a node, and those of which it is the heir or a partner; NULL ends them. They are
 * valid until the next list of orders. */
struct pending_order *const *pending_orders_of(const struct actor_node *of);

#define FOR_EACH_ORDER(node, pending)                                                 \
    for (struct pending_order *const *at_ = pending_orders_of(node), *pending = *at_; \
         pending != NULL; pending = *++at_)

/* Is this an order of that kind for this node? */
bool pending_is_for_node(const struct pending_order *pending, const struct actor_node *node,
                         Ephor__OrderKind kind);

bool pending_has_partner(const struct pending_order *pending, const char *name);

/* Was it reported last that its node does not do it? */
bool pending_was_denied(const struct pending_order *pending);

/* EPHOR_EPOCH of a program for this order: the leader's term, then the order's place in the log in
 * twelve digits. The term comes first because a restored log repeats places, but never terms. */
uint64_t pending_epoch(const struct pending_order *pending);

#endif
