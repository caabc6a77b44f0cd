/* The state that the files of the quorum process share. The process keeps the replicated log,
 * applies it to the core, and sends the resulting orders and views to the other processes.
 *
 * - quorum.c has the log, the state machine and the process; proposals.c brings facts into the log.
 * - peers/ talks to the other processes of this ephord, and mesh/ to the other controllers.
 * - members/ changes who belongs to the cluster, and policy/ proposes a new configuration.
 * - pair/ is for clusters of two voters, and observer/ is the process of an observer. */
#ifndef QUORUM_QUORUM_H
#define QUORUM_QUORUM_H

#include "orchestrator/consensus/engine.h"
#include "orchestrator/machine/machine.h"
#include "orchestrator/quorum/catch_up.h"
#include "orchestrator/quorum/clock_health.h"
#include "orchestrator/quorum/connectivity.h"
#include "orchestrator/quorum/fast_timing.h"
#include "orchestrator/quorum/freeze.h"
#include "orchestrator/quorum/gap_meter.h"
#include "orchestrator/quorum/leader_handover.h"
#include "orchestrator/quorum/linearizable_reads.h"
#include "orchestrator/quorum/members/certificate.h"
#include "orchestrator/quorum/members/observers.h"
#include "orchestrator/quorum/members/presence.h"
#include "orchestrator/quorum/members/registry_work.h"
#include "orchestrator/quorum/members/self_test.h"
#include "orchestrator/quorum/members/token_sharing.h"
#include "orchestrator/quorum/members/tokens.h"
#include "orchestrator/quorum/mesh/mesh.h"
#include "orchestrator/quorum/orderly_stop.h"
#include "orchestrator/quorum/pair/pair.h"
#include "orchestrator/quorum/pair/repairs.h"
#include "orchestrator/quorum/peers/retired.h"
#include "orchestrator/quorum/policy/file_base.h"
#include "orchestrator/quorum/policy/file_sharing.h"
#include "orchestrator/quorum/policy/file_survey.h"
#include "orchestrator/quorum/policy/login_tests.h"
#include "orchestrator/quorum/policy/policy_proposals.h"
#include "orchestrator/quorum/proposals.h"
#include "orchestrator/quorum/roll_work.h"
#include "orchestrator/sys/callers.h"
#include "orchestrator/sys/link.h"
#include "orchestrator/sys/now.h"
#include "orchestrator/sys/process/process.h"

enum { QUORUM_CHECKERS_MAX = 8 };

struct quorum;
struct waiting_change;

struct peer { /* a link to another process of this ephord */
    struct quorum *quorum;
    struct link *link;   /* NULL while there is none */
    uint64_t generation; /* of links; replies go only to the link that asked */
    Ephor__Role role;
    uint32_t instance;
};

struct resignation {      /* See pair/resignation.c. */
    int64_t failed_ms;    /* since when the disk does not work; 0: it does */
    bool has_given_up;    /* This lasts for the rest of the run. */
    uint64_t obeyed_term; /* as the actor has reported last */
};

struct quorum {
    struct process *process;
    struct loop *loop;
    struct engine *engine;
    struct machine machine;
    struct effects *effects; /* of the last entry */
    uint32_t controller;     /* own id in the log */
    uint32_t seat;           /* own place in the core, 1-9 */
    char controller_name[NAME_SIZE];
    uint32_t checker_count;
    struct callers callers; /* on whose word the status process may ask for something */
    int64_t fresh_ms;       /* X of the lease protocol */
    int64_t heartbeat_ms;   /* of the log, as configured */

    bool is_too_old; /* for the rules of the cluster: about to end */
    bool is_leading;
    uint64_t term;                    /* in which this controller leads, or led last */
    int64_t base_at_ms, base_mono_ms; /* core time runs from here while leading */
    struct age gap;                   /* It stood still for so long before. */
    uint64_t reported_term;           /* the leader fact of this term is in the log */
    bool is_state_withheld;           /* from the status process */
    bool is_tick_proposed, is_plan_proposed;
    struct timer *tick, *orders;

    bool is_storage_ok;
    char storage_text[ERR_TEXT_SIZE];
    struct catch_up catch_up;
    struct clock_health clock_health;
    struct gap_meter gap_meter;
    struct fast_timing fast;
    struct freeze freeze;
    bool is_lag_proposed, is_connectivity_proposed; /* one fact of each at a time */
    struct timer *beat;                             /* lead messages, self-doubt */
    struct timer *report;                           /* feed state once a second */

    struct proposals proposals;
    struct linearizable_reads readers;
    struct presence_state presence;
    struct orderly_stop stop;
    struct resignation resignation;
    struct leader_handover handover;
    struct pair pair;
    struct roll_work roll;
    struct repairs repairs;
    struct observers *observers;
    struct connectivity connectivity;
    uint64_t grafted_objects; /* Discovery has rebuilt so many since the last snapshot. */
    uint32_t leader;          /* id; 0: unknown */
    uint64_t leader_term;     /* in which it leads */
    int64_t led_ms;           /* For so long this process has known a leader, in all. */
    struct {                  /* See outage_watch.h. */
        int64_t since_ms;     /* 0: there is none */
        int64_t seen_ms, asked_ms;
    } outage;

    struct mesh *mesh; /* NULL: this controller is in no cluster */
    struct certificate certificate;
    struct self_tests self_tests;
    struct quorum_tokens tokens;
    struct token_sharing token_sharing;
    struct file_sharing file_sharing;
    Ephor__Membership *contacts; /* whom to reach before the log tells */
    size_t linked_count;         /* of the members that the mesh has */
    uint64_t removal_index;      /* the entry of the last removal is not behind this one */
    int64_t unlink_ms;           /* when it loses one that was removed; 0: there is none */
    int64_t heard_ms[CONTROLLERS_MAX + 1]; /* by seat: its last message of the log, or new link */
    struct left_out { /* by a sole voter, as votes_tell_left_out or its beacons show */
        uint32_t by, partner;
        int64_t told_ms;
    } left_out;
    uint64_t cluster;
    char address[128];
    bool change_is_pending;                 /* of the members or the observers */
    struct registry_work registry_work;     /* of the observers */
    struct waiting_change *waiting_changes; /* asked for meanwhile; oldest first */
    uint32_t unmet_id;                      /* 0: none */
    uint64_t unmet_incarnation;

    struct policy_proposals offers; /* policies on their way into the log */
    struct login_tests login_tests;
    char file_digest[DIGEST_SIZE]; /* of the policy that this controller's file says */
    struct file_base file_base;
    struct file_survey file_survey;

    struct peer checkers[QUORUM_CHECKERS_MAX];
    struct peer actor, status;
    Ephor__Lead last_lead;  /* without the names of doubted nodes */
    uint64_t last_actives;  /* a digest of the active members that it named */
    uint32_t leads_unheard; /* how often it was told that we lead, without an answer */
    uint64_t orders_digest; /* of what the actor was last told */
    uint64_t roles_digest;  /* likewise; 0: it was told nothing */
    struct retired retired; /* It has the providers of retired VIPs. */
};

int quorum_main(uint32_t instance, int control_fd);

/* Of a controller; an observer's is in observer_process.h. */
extern const struct process_ops quorum_ops; /* data: a struct quorum */
struct quorum *quorum_new(void);            /* NULL: out of memory */
void quorum_free(struct quorum *quorum);    /* NULL is fine */

/* The committed state, or the one at the end of the log while a pair has no leader. */
static inline const struct machine *quorum_newest(const struct quorum *quorum)
{
    return quorum->pair.ahead != NULL ? quorum->pair.ahead : &quorum->machine;
}

/* Core time now; only while leading. */
static inline int64_t quorum_at_ms(const struct quorum *quorum)
{
    return quorum->base_at_ms + (now_mono_ms() - quorum->base_mono_ms);
}

#endif
