/* The nodes: one session each, and what is known of them.
 * node.c (connecting), node_session.c (the end of a session), node_standing.c (does the node obey
 * this controller?), node_reach.c (what is reported about it), node_clocks.c (was this machine
 * paused?). */
#ifndef ACTOR_NODE_H
#define ACTOR_NODE_H

#include "actions/channel.h"
#include "orchestrator/actor/identity.h"
#include "orchestrator/actor/login_pace.h"
#include "orchestrator/actor/pending_order.h"
#include "orchestrator/core/limits.h"
#include "orchestrator/machine/policy/policy_duties.h"
#include "orchestrator/proto/ephor.pb-c.h"

#include <sys/queue.h>

struct remote_check;

struct inquiry { /* of questions to one node, whether its members are ready */
    struct channel *channel;
    struct verify *verify; /* of the member, after the node has found it ready; NULL: none runs */
    size_t member;         /* of the policy: who is asked about */
    size_t address_count;  /* of the members that were asked about */
    int64_t due_ms;        /* the next one; in an open one, the answer; 0: not decided yet */
    bool is_open;          /* it goes on, with or without a channel */
    bool has_warning;      /* A warning is confirmed, and may stay for good. */
    bool has_bgp;      /* The node runs a routing daemon, whose failure has to be noticed soon. */
    bool is_amiss;     /* some member was not ready */
    bool is_refused;   /* the node's gate is too old for it, and that was said */
    bool is_hastened;  /* A probe waits for it. */
    bool was_complete; /* One has covered all members, under this policy and in this session. */
};

struct remote_checks { /* checks on one node */
    struct channel *channel;
    bool doubts_session; /* The monitor is to ask the node for the time. */
    bool is_ready;       /* the program at its other end */
    int64_t again_ms;    /* opened again not before; with a channel: the program is to be ready */
    struct remote_check *list; /* waiting or running, the oldest first */
    uint32_t last;             /* number on the channel */
    char refusal[TEXT_SIZE];   /* of the node's gate; "": none */
};

struct short_leases {      /* of one node: lease_short.h */
    uint32_t sent_ms;      /* the longest in the newest hold line; 0: it has none */
    int64_t sent_until_ms; /* when that expires, on this machine's clock */
    int64_t until_ms;      /* the same of the newest line that was answered; 0: they are long */
    int64_t expired_ms;    /* when they expired without an answer; 0: the node has answered since */
    bool is_prepared;      /* its shell was asked to keep nft running */
    int64_t busy_ms;       /* when it last had more to do than to extend leases */
};

struct node_promises { /* See lease_promises.h. */
    uint16_t port;
    char key[PROMISE_KEY_SIZE]; /* "": not known */
    char ip[ADDRESS_SIZE];      /* at which this controller reaches it; "": not known */
    char own_ip[ADDRESS_SIZE];  /* from which it does */
    /* As a partner. */
    uint64_t line_version; /* of the orders from which its newest hold line was composed */
    int64_t led_ms; /* when it first answered a hold line of this channel and term; 0: not yet */
    /* As a holder. */
    int64_t promised_ms; /* It has got no later promise through the channels of this controller. */
    Ephor__Keeping keeping;  /* as it was reported */
    bool is_tested;          /* on this channel */
    char unheard[NAME_SIZE]; /* a working node that does not answer it; "": there is none */
};

struct node_repairs {         /* See node_repairs.c. */
    char text[TEXT_SIZE + 1]; /* This is the latest one. */
    int64_t wall_ms;
    uint32_t unlogged, unreported; /* So many still have to reach the system log and the journal. */
    int64_t paid_ms;               /* The lines so far have used up the rate until then. */
};

struct node_fresh { /* See fresh_logins.h. */
    struct login_pace pace;
    uint64_t spread;
    uint64_t asked_index, answered_index; /* of rechecks in the log */
    int64_t session_ms;                   /* since_ms of the newest session that was noted */
    int64_t reported_ms;
    bool is_running;
    char error[TEXT_SIZE + 40]; /* of the last test; "": It has succeeded. */
};

struct node_links {                                                         /* See node_links.h. */
    enum { LINKS_UNASKED, LINKS_ASKED, LINKS_TOLD, LINKS_REFUSED } support; /* on this channel */
    struct node_link *rows;
    size_t count;
};

enum node_phase {
    NODE_WAITING,
    NODE_CONNECTING,
    NODE_OPENING, /* the lease shell starts */
    NODE_WARM,    /* it answers; another controller has the word */
    NODE_ASKING,  /* this one leads, and asks what time it is there */
    NODE_OPEN,
};

enum node_duty { DUTY_NONE, DUTY_COMMANDS, DUTY_ADDRESSES };

struct actor_node {
    struct actor_node *next;
    struct actor *actor;
    char name[NAME_SIZE];
    uint32_t number;          /* in the policy */
    uint32_t previous_number; /* in the policy before; UINT32_MAX: The node is new. */
    char address[256], user[64];
    char *host_key; /* of the policy; NULL: none */
    uint16_t port;
    bool is_local, uses_sudo;
    int64_t connect_timeout_ms;
    bool is_listed;       /* scratch while a policy is merged */
    enum node_duty duty;  /* by the policy, or higher since an order named the node */
    int64_t restarted_ms; /* A killed ephor-node was last started again then; 0 if never. */
    bool is_watched;      /* The lease channel leads to watch.sh, which only reports the time. */
    int64_t needed_ms;    /* when the actor last had a reason to keep it from the monitor */
    bool is_led;          /* The monitor has found that a lease loop has run there. */
    bool was_returned;    /* The monitor has got it back from the actor, which has cleaned it up. */
    enum node_phase phase;
    struct ssh *ssh;
    struct channel *lease;
    struct timer *retry;             /* connect again */
    struct timer *beat;              /* the next hold line, or the next question to a warm node */
    struct login_queue *login_queue; /* in which it waits, or NULL */
    TAILQ_ENTRY(actor_node) login_entry;
    int64_t first_login_ms;
    struct known_search key_search;
    int64_t login_ms; /* when the latest login began */
    int64_t back_off_ms;
    int64_t patience_ms; /* for the first line of the lease channel */
    int64_t since_ms;    /* when the channel began to answer; 0: it does not */
    unsigned slow;       /* how often it was given up lately because it did not answer in time */
    /* the lease channel */
    uint64_t seq;                   /* of the last line sent */
    uint64_t answered_seq;          /* of the last line answered */
    int64_t sent_ms;                /* since when an answer is awaited; 0: none is */
    bool has_news;                  /* orders changed while it was at a hold line */
    bool may_acquire;               /* The link allowed that when the last line was composed. */
    int64_t uptime_cs, received_ms; /* U and R: the node's clock, and when we heard it */
    char boot[BOOT_SIZE];
    char **held; /* ADDRESS@INTERFACE, sorted, in one block with their texts; NULL: nothing yet */
    size_t held_count;
    uint64_t seen_epoch; /* by its last answer */
    bool has_held;       /* They were reported on this channel. */
    bool has_program;    /* The channel leads to ephor-node, and not to the shell. */
    bool shell_repeats;  /* The shell knows the line "repeat". That of an older gate does not. */
    struct {             /* The newest "hold", if "repeat" can refer to it. */
        uint64_t seq;    /* 0: there is none */
        int64_t uptime_cs;
        char *text; /* behind its number */
    } base;
    struct { /* See pending_orders_of. */
        struct pending_order **list;
        size_t count, capacity;
        uint64_t version;
    } orders;
    int64_t rtt_us;
    bool is_stale;           /* U is too old to date a lease: the node was asked for the time */
    int64_t doubted_ms;      /* when U was heard, and this machine may have been paused before */
    bool awaits_quorum;      /* a line waits until our leadership was confirmed after that */
    bool is_doubted;         /* the leader cannot work on it */
    uint64_t outranked_term; /* in which the node told us that others have the word */
    int64_t outranked_ms;    /* ... for the first time */
    uint64_t rival_epoch;    /* ... and in which epoch they have it */
    uint64_t obeyed_term;    /* in which it has last carried out a line */
    bool awaits_heir;        /* a line that releases waits until the next holder is prepared */
    struct short_leases short_leases;
    struct node_promises promises;
    struct node_fresh fresh;
    struct node_links links;
    struct node_ports { /* See lease_ports.h. */
        struct vip_ports *list;
        size_t count;
        bool is_due;     /* The node has not received the present ones. */
        int64_t sent_ms; /* It is 0 until this channel has had a line "ports". */
    } ports;
    /* what was reported about it */
    enum { REACH_UNTOLD, REACH_TOLD_UP, REACH_TOLD_DOWN } told;
    uint64_t reach_sequence;     /* of the newest report */
    struct report *reach_report; /* That report is only sure to exist until it is sent. */
    uint64_t status_hash; /* of what the monitor has sent to the status process; 0: nothing */
    bool was_reachable;   /* in the newest report, which is repeated for other news */
    Ephor__Cause silence; /* SILENT or UNREACHABLE while nothing answers there; else NONE */
    char reported_text[TEXT_SIZE], told_boot[BOOT_SIZE];
    char logged_boot[BOOT_SIZE]; /* the log knows of it: see node_boot_is_logged */
    int64_t down_since_ms;
    uint64_t previous_reason;   /* a hash of the one before reported_text in this outage; 0: none */
    int64_t reason_seen_ms;     /* when reported_text was last true */
    char problem[TEXT_SIZE];    /* the last `error` line */
    char refusal[TEXT_SIZE];    /* why the last login was refused; "": none was */
    Ephor__Guard guard;         /* what it said when its shell started */
    char guard_text[TEXT_SIZE]; /* why it has none */
    char frozen[TEXT_SIZE];     /* what its file "freeze" says; "": there is none */
    char claimed[TEXT_SIZE];    /* which other cluster it belongs to; "": none */
    bool is_paused;             /* It was asked on this channel to restore no address. */
    bool is_leaving;            /* It has reported on this channel that it is shutting down. */
    bool was_leaving;           /* in the newest report */
    uint64_t cluster;           /* that this channel was told of as ours */
    bool has_old_gate;          /* which does not know what a cluster is */
    size_t address_count;       /* that it may have to hold, as readiness has counted them */
    unsigned chatter;           /* lines of this channel that are not of the protocol */
    struct node_repairs repairs;
    struct inquiry inquiry;
    struct remote_checks remote_checks;
};

enum {
    NODE_PATIENCE_MS = 800, /* for the first line of its lease channel */
    /* A leader that has taken over waits for no X, so a dead holder must be reported as early as
     * vip_patience_ms assumes. Otherwise the decision comes after the end of the lease. */
    NODE_TAKEOVER_PATIENCE_MS = 600,
    NODE_BACK_OFF_MIN_MS = 100,
};

/* ---- node.c */
void nodes_adopt(struct actor *actor, const Ephor__Policy *policy);
void nodes_graft(struct actor *actor, const Ephor__Policy *policy); /* It repeats no reports. */
void nodes_reconnect(struct actor *actor);                          /* identities changed */
/* This controller leads from now on; is_unrivalled: by a takeover of the tie-breaker. */
void nodes_lead(struct actor *actor, bool is_unrivalled);
void nodes_follow(struct actor *actor); /* it does not any more */
void nodes_close(struct actor *actor);
void nodes_excuse(struct actor *actor); /* we were late ourselves: answers lie in the sockets */

void nodes_adopt_duties(struct actor *actor); /* once the policy and its members are known */

static inline void node_add_duty(struct actor_node *node, enum node_duty duty)
{
    node->duty = duty > node->duty ? duty : node->duty;
}

/* ---- node_logins.c */
void node_queue_login(struct actor_node *node);
void node_cancel_login(struct actor_node *node);
struct actor_node *node_next_login(struct actor *actor); /* whose turn it is now, or NULL */

/* ---- node_session.c */
void node_lost(struct actor_node *node, const char *why);
void node_close_session(struct actor_node *node);
/* The network may be back. Nodes with addresses wait for no back-off, neither ours nor TCP's. */
void nodes_hurry(struct actor *actor);

/* ---- node_standing.c */
/* Returns the present term if every node with an address has accepted it, and otherwise 0. */
uint64_t nodes_obeyed_term(const struct actor *actor);

/* It answers on its lease channel, and has seen this epoch. */
void node_answers(struct actor_node *node, uint64_t epoch);
void node_outranked(struct actor_node *node, uint64_t epoch, const char *text);
void node_obeys(struct actor_node *node); /* it did what a hold line says */
/* Do the holders of all addresses answer and obey? */
void nodes_describe_holders(const struct actor *actor, Ephor__LeadHeard *heard);

/* Fills in obedient_nodes and missing_vips. The caller frees the two arrays. */
void nodes_list_repairable(const struct actor *actor, Ephor__LeadHeard *heard);

/* ---- node_reach.c */
void node_report_reach(struct actor_node *node, bool reachable, const char *text);
void node_report_up(struct actor_node *node);
void node_report_news(struct actor_node *node); /* A node that answers is reported again. */
void node_frozen(struct actor_node *node, const char *text);  /* "": not any more */
void node_claimed(struct actor_node *node, const char *text); /* "": it has no other cluster */
void node_note_leaving(struct actor_node *node, bool is_leaving);
void node_has_old_gate(struct actor_node *node);
void node_note_address_count(struct actor_node *node, size_t count);
void node_guardless(struct actor_node *node, const char *why);
void nodes_report(struct actor *actor); /* again, which ones can be worked on */
void node_send_status(struct actor_node *node);

/* ---- node_repairs.c */
void node_note_repair(struct actor_node *node, const char *text);
void nodes_report_repairs(struct actor *actor); /* those that had to wait */

/* ---- node_clocks.c */
/* A node has read this on its clock, and that is heard now; before it replaces what was heard last.
 */
void node_clock_compare(struct actor_node *node, int64_t uptime_cs, const char *boot);
/* May a lease or an order be dated by what was heard last? */
bool node_clock_is_trusted(const struct actor_node *node);
/* ... and our leadership was not confirmed since: no program is started. */
bool actor_was_paused(const struct actor *actor);

/* ---- state.c */
Ephor__Promising node_promising(const struct actor_node *node);
const char *node_trouble(const struct actor_node *node);       /* why nothing can be done there */
int64_t node_splay(const struct actor_node *node, int64_t ms); /* up to a quarter more */

/* Does the log know that the node was booted? Before, nothing begins there: whoever had it switched
 * off would take that boot for the proof, and what began in it for ended. */
bool node_boot_is_logged(const struct actor_node *node);

#endif
