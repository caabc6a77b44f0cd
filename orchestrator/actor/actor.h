/* The actor process: carries out orders on nodes, extends leases, reports outcomes. It has the SSH
 * keys and nothing else: no log, no HTTP. What it is sent is a list of all pending orders, which
 * replaces the one before.
 * This is the state that its files share. Which of them does what: see the headers beside it. */
#ifndef ACTOR_ACTOR_H
#define ACTOR_ACTOR_H

#include "orchestrator/core/limits.h"
#include "orchestrator/proto/ephor.pb-c.h"
#include "orchestrator/proto/shared_bytes.h"
#include "orchestrator/sys/link.h"
#include "orchestrator/sys/process/process.h"

#include <sys/queue.h>

enum { CHECKERS_MAX = 8, GRANT_BUCKETS = 16384 };
enum { ACTOR_FILES_MAX = 16384 }; /* A policy has up to 10,000 nodes, each with a socket. */
enum {
    NODE_LOGINS_MAX = 32,      /* at once */
    NODE_PLAIN_LOGINS_MAX = 8, /* A node without addresses waits while so many are under way. */
};

struct actor;
struct actor_node;
struct pending_order;

struct checker_link {
    struct actor *actor;
    struct link *link; /* NULL: it does not run */
};

struct actor {
    struct process *process;
    struct loop *loop;
    struct link *quorum, *status; /* In the monitor, both are the link to the actor. */
    struct link *monitor;
    bool is_monitor;       /* See monitored_hosts.h. */
    bool keeps_all_nodes;  /* No supervisor would start a monitor, as in the simulator. */
    struct node_use *uses; /* by node of the policy */
    uint8_t *delegated;    /* likewise: Does the monitor have its session? */
    int64_t borrowed_ms;   /* when the actor last looked for nodes to give back */
    struct checker_link checkers[CHECKERS_MAX];
    struct actor_node *nodes;
    struct actor_node **sorted_nodes; /* by name; NULL: They are too few to need that. */
    size_t sorted_count;
    struct pending_order *pending;
    struct grant *grants[GRANT_BUCKETS]; /* hashed by address */
    struct identity *identities;
    struct login_test *login_tests;
    struct fresh_login *fresh_logins; /* that are running */
    int64_t fresh_logins_ms;          /* The next one does not begin before. */
    Ephor__Secret **secrets;          /* files that the policy names */
    size_t secret_count;
    struct provider_run *provider_runs;
    struct provider_account *provider_accounts;
    struct validation *validations;
    size_t validation_count;
    Ephor__Policy *policy; /* in force, but for services, members and checks; NULL: none yet */
    uint64_t policy_index;
    struct shared_bytes *shared_policy; /* all of it; NULL: there is none yet */
    ProtobufCBinaryData policy_bytes;   /* what is in there */
    uint32_t *service_places;           /* in these */
    struct finding *findings;           /* by member of the policy */
    size_t member_count;
    struct question *questions; /* the remote checks of its nodes, by hash */
    struct active_role *roles;  /* by service */
    size_t role_count;
    Ephor__Roles *outdated; /* NULL: No instance has an earlier agent. */
    size_t question_count;
    struct position_reader *readers; /* one for each replicated service */
    size_t reader_count;
    struct remote_check *strays; /* that no policy here knows yet */
    struct remote_check *asked;  /* of fence devices */
    struct roll_command *roll_commands;
    uint64_t orders_version;              /* It rises when the pending orders change. */
    struct report *reports, *last_report; /* The latter is NULL if it is not known. */
    uint64_t sequence, sent_sequence;     /* the highest ones */
    struct timer *resend;
    struct timer *expiry; /* of the next lease that a release waits for */
    struct timer *beat;   /* waiting orders, states to the status process */
    struct timer *logins; /* of their queue; NULL before the first one */
    TAILQ_HEAD(login_queue, actor_node) urgent_logins, plain_logins;
    struct actor_node *login_places[NODE_LOGINS_MAX];
    char name[NAME_SIZE];
    int64_t session; /* the number of the lease channel opened last */
    bool is_leading;
    bool has_leader;        /* This controller knows one, which may be another. */
    bool is_keeping;        /* A pair has no leader; is_leading then only allows extensions. */
    int64_t fence_until_ms; /* Until then it may switch a node off to break the tie. */
    bool is_stopping;
    uint64_t cluster; /* nodes obey only one; 0: not known yet */
    uint64_t term;
    uint64_t orders_term; /* whose orders these are */
    uint32_t rules;       /* that the cluster follows */
    int64_t fresh_until_ms;
    int64_t extend_until_ms;  /* the same for hold lines: no sooner */
    int64_t acquire_until_ms; /* for acquisitions; 0: there is no further limit */
    bool probes, withdraws;   /* as the Lead says */
    int64_t short_until_ms;   /* short leases may be used until then */
    int64_t overloaded_ms;    /* when something was last too slow for them; 0: never */
    char overload[TEXT_SIZE]; /* what, until the quorum process was told; "": nothing */
    int64_t fresh_ms;         /* this controller may lead for so long unconfirmed ... */
    int64_t longest_fresh_ms; /* ... and so long any other */
    bool is_distant;          /* as in Lead */
    int64_t confirmed_ms;     /* a quorum was asked then, and has confirmed our leadership */
    int64_t paused_ms; /* when a node's clock has shown that this machine was paused; 0: never */
    int64_t blind_until_ms; /* before it, another one may have extended leases unseen */
    int64_t reported_status_ms;
    int64_t beat_ms; /* of the last beat, or of the end of the rest */
    bool is_resting; /* See beat.h. */
    int64_t rest_until_ms;
};

int actor_main(uint32_t instance, int control_fd);

/* ---- state.c */
struct actor_node *actor_find_node(const struct actor *actor, const char *name);
void actor_sort_nodes(struct actor *actor); /* Call this when the list has changed. */

/* Is this process responsible for the node with this number in the policy? */
static inline bool actor_owns(const struct actor *actor, size_t node)
{
    return (actor->delegated != NULL && actor->delegated[node]) == actor->is_monitor;
}

/* A file that the policy names; NULL: it is not in the configuration of this controller. */
const Ephor__Secret *actor_find_secret(const struct actor *actor, const char *path);

/* The service of a member, by number in the policy; free it. */
Ephor__Service *actor_service_of(const struct actor *actor, size_t member);

/* LEADER-FRESH: may an order begin, a hold line be composed, now? Asked at that very moment. */
bool actor_may_act(const struct actor *actor);
bool actor_may_extend(const struct actor *actor);
bool actor_may_run(const struct actor *actor); /* a fence agent or a hook */

#endif
