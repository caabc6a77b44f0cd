/* The nodes, services, members and checks of a core. Their fields are of three kinds:
 * - `policy` is set when a policy is adopted, and never by a step.
 * - `state` is changed by steps, and is carried over whole to the next policy (state/adopt.c).
 * - Scratch can be computed from the other two, and is not part of snapshots.
 *
 * Indexes are int32_t, and NONE stands for no object. There may be very many members and checks, so
 * the order of their fields leaves no gaps. */
#ifndef CORE_OBJECTS_H
#define CORE_OBJECTS_H

#include "orchestrator/core/addresses/vip_state.h"
#include "orchestrator/core/limits.h"
#include "orchestrator/core/rules/budget_state.h"
#include "orchestrator/core/service_settings.h"
#include "orchestrator/core/struct_group.h"
#include "orchestrator/core/verdicts/item_set.h"
#include "orchestrator/core/words.h"

#include <stdbool.h>
#include <stdint.h>

enum { NONE = -1, NO_SITE = 0 };
#define NEVER_MS INT64_MAX /* a deadline that does not come */

struct opinion { /* of one controller about one check */
    int64_t since_ms;
    uint8_t state;
    bool is_known;
    uint8_t failing : 2;   /* enum failing */
    uint8_t suspect : 2;   /* With attempts > 0, its newest results have this state instead. */
    bool is_secondary : 1; /* Its newest result has found a working secondary. */
    uint8_t attempts;      /* the number of those results in a row */
    uint8_t cause;         /* enum cause, of the newest result that was reported */
    bool is_urgent : 1; /* Its WARNING stands for a critical finding about a target that serves. */
    uint8_t failing_percent : 7; /* It fails now and then; 0: It does not. */
    uint16_t holder;             /* the only node that answers for a VIP, plus 1; 0: not reported */
};

struct census {        /* The opinions of all observers about one check, counted by enum state. */
    uint16_t watchers; /* They run the check, whether or not they can judge it. */
    uint16_t silent;   /* They can judge it, but have no result yet. */
    uint16_t unconfirmed;    /* Their newest results contradict their opinion. */
    uint16_t urgent;         /* Their WARNING stands for a critical finding. */
    uint16_t votes[3];       /* opinions: OK, WARNING, CRITICAL; UNKNOWN is an abstention */
    uint16_t newest[3];      /* the same by the newest results */
    uint16_t answers[3];     /* results in favour of each; a settled opinion counts as SETTLED */
    uint16_t failing[3];     /* They report at least FAILING_SUSPECT, _PARTLY and _CLEARLY. */
    uint8_t failing_percent; /* the mean of those that report one */
};

struct answers { /* The results of one check, as bits of seats. Scratch of survey.c. */
    uint16_t known, lost, name, local, reported;
};

struct dissent {         /* How one controller differs from the others. Scratch of survey.c. */
    int32_t asked;       /* checks that others run, too */
    int32_t lost;        /* those that are silent or unreachable only from here */
    int32_t local, name; /* those that cannot run, or whose name does not resolve, only here */
};

enum probation { /* See probation.h. */
                 PROBATION_NONE,
                 PROBATION_CHANGED, /* Its verdict may be that of its previous definition. */
                 PROBATION_OPEN,
                 PROBATION_ENDING, /* It has passed on another member, but has no result here. */
};

struct check {
    STRUCT_GROUP(policy, {
        uint64_t hash;          /* of the identity, and the same on every controller */
        uint32_t id;            /* its place among the identities: core_check_id */
        int32_t target;         /* a member, node or VIP, by its scope */
        int32_t next;           /* the next check of the same target, set by stale_link */
        uint32_t vantage_names; /* of VANTAGE_NAMES: bits of core.vantage_names */
        uint16_t agree_count;   /* of AGREE_NUMBER */
        uint16_t observers;     /* So many observers run it, too. */
        uint16_t fall, rise;
        uint8_t scope;                  /* enum scope */
        uint8_t agree;                  /* enum agree */
        uint8_t vantage, vantage_count; /* enum vantage; of VANTAGE_NUMBER */
        uint8_t placement;              /* enum placement */
        bool failover;                  /* It may move or restart a service. */
        bool confirm;         /* The results of several controllers are added up for `fall`. */
        bool asks_holder : 1; /* It asks which machine answers for a VIP. */
        bool asks_fence : 1;  /* It asks a fence device about its node. */
        bool is_ping : 1;
        bool is_request : 1;     /* It speaks to a server over the network, as a client does. */
        bool has_thresholds : 1; /* That request may also fail because of a figure. */
        bool is_opaque : 1;      /* Its result need not come from its target. */
        bool is_passive : 1;
        bool is_connection : 1;  /* That request ends when the port has accepted it. */
        bool is_of_host : 1;     /* It passes whether or not a service runs. */
        bool is_monitor : 1;     /* It asks the agent of its service. */
        bool covers_host : 1;    /* Its type is "host". No rule reads this. */
        bool runs_on_node : 1;   /* It has no result while its node is unreachable. */
        bool wants_primary : 1;  /* Only the primary among the members passes it. */
        bool auto_observers : 1; /* Observers get a share of it, without a vote. */
    });
    STRUCT_GROUP(
        state,
        {                        /* The opinions are elsewhere: core_opinion. */
          int64_t since_ms;      /* of the verdict */
          uint8_t verdict;       /* enum state */
          uint8_t told;          /* the last verdict in the journal */
          bool is_known;         /* A controller has had an opinion under this policy. */
          bool has_more;         /* scratch: see core_check_more */
          uint16_t said;         /* the seats that have an opinion, as bits */
          bool is_quiet : 1;     /* scratch of survey.c: distribution_is_quiet, as of `answers` */
          uint8_t probation : 2; /* enum probation */
          bool keeps_power : 1;  /* It counts during its probation. */
          bool is_secondary : 1; /* election_judge_check */
          bool is_urgent; /* The verdict is CRITICAL, although the target serves: check_vote. */
        });
    struct answers answers;
};

struct check_news {         /* A check has become worse within its state: see check_news.h. */
    struct item_set items;  /* They fail now. */
    struct item_set before; /* They failed before items_ms, or before the check was ok. */
    int64_t items_ms;       /* when a further item began to fail; 0: None has. */
    int64_t before_ms;      /* the previous value of items_ms */
    int64_t worst_ms;       /* like items_ms, for items that are as bad as the whole result */
    int64_t outage_ms;      /* when its target ceased to serve after a critical finding, or 0 */
    uint8_t state;          /* enum state, of the items; OK if there are none */
    bool was_urgent;        /* Its finding was critical when its target last served. */
};

enum { FAILURE_SIZE = 69, LEFT_DOUBLINGS_MAX = 5 };

struct partial {                /* of a check that fails now and then: verdicts/partial.h */
    int64_t since_ms;           /* when its share was first agreed; 0: It has none. */
    uint8_t failing;            /* enum failing, as agreed */
    bool is_raised;             /* Its verdict would be OK without the share. */
    uint8_t cause;              /* enum cause, of a recent failure */
    char failure[FAILURE_SIZE]; /* the output of that */
};

struct definition {      /* of a check, as far as it can make the check fail */
    uint64_t digest;     /* 0: There is none. */
    uint32_t timeout_ms; /* It is not in the digest, because a longer one does no harm. */
};

enum { ONSET_URGENT = STATE_UNKNOWN + 1 }; /* A check is critical, although its target serves. */

struct onset {     /* of a problem whose verdict has been UNKNOWN since: verdicts/onset.h */
    int64_t at_ms; /* 0: There is none. */
    uint8_t state; /* enum state, or ONSET_URGENT */
};

struct check_more { /* More state, for checks that are not simply OK. */
    struct onset onset;
    struct partial partial;
    struct check_news news;
    struct census census;
    uint64_t changed_index;    /* It is on probation since this policy; 0: since the active one. */
    struct definition trusted; /* It had this one before its probation. */
    uint64_t restored_index;   /* This policy has brought that back; 0: None has. */
    bool has_failed;           /* It has, during this probation. */
    bool is_of_observers;      /* The text is their census, not a controller's result. */
    uint8_t resource;          /* enum resource, of the text */
    uint8_t offender_size;     /* So many bytes at the start of the text name the worst item. */
    uint8_t failing_percent; /* The controllers agree that it fails now and then; 0: They do not. */
    char text[TEXT_SIZE];    /* the newest output that was not OK; of a holder check, the newest */
};

struct lost_checks { /* The checks of a node and its members from one controller. Scratch of
                        survey.c. */
    int32_t asked;
    int32_t lost; /* those that are silent or unreachable */
};

struct node_outage {          /* Scratch of diagnosis/outage.c. */
    int64_t down_ms, back_ms; /* the latest one; 0: there was none, or it has not ended */
    int64_t asked_ms;
    uint64_t asked_index; /* of the entry at which `asks` applies */
    int32_t lost;         /* answers and logins that do not get through */
    uint16_t ssh_down;    /* seats */
    uint8_t asks;
    bool is_doubtful; /* It began while results were missing. */
    bool is_growing;  /* the last change of `lost` was an increase */
};

/* Has a node run without a break since before a data hold? LOST: It was unreachable by then. */
enum boot_proof { BOOT_LOST, BOOT_UNSEEN, BOOT_SAME, BOOT_CHANGED };

/* What a source thinks of an instance. The numbers are those of TargetCondition. */
enum condition { CONDITION_UNSTATED, CONDITION_READY, CONDITION_UNREADY, CONDITION_MAINTENANCE };

struct node_listing {  /* of a discovered node: rules/membership.h */
    int64_t joined_ms; /* when it was discovered */
    int64_t start_ms;  /* Its time to become ready began then; 0: It gets none. */
    uint8_t condition; /* enum condition */
    bool is_absent;
    bool is_outdated; /* Its source fails. */
};

/* What the devices say of a node whose power-off the budget holds back. */
enum power { POWER_UNASKED, POWER_ASKED, POWER_ON, POWER_OFF, POWER_COUNT };

struct node {
    STRUCT_GROUP(policy, {
        char name[NAME_SIZE];
        char address[TEXT_SIZE];
        uint16_t port; /* of SSH */
        bool is_local;
        uint8_t site;      /* see sites.h */
        bool is_seen_only; /* It is checked, but nothing is done on it. */
        bool is_monitored; /* No failover needs it, so the loss of its session is noticed late. */
        bool is_discovered;
        bool is_unguarded;            /* The policy wants no guard there. */
        uint32_t fence_timeout_ms;    /* of all its fence devices together; 0: It has none. */
        uint32_t capacity;            /* services that may be active on it; 0: any number */
        int32_t parents[PARENTS_MAX]; /* It is reached through these nodes. NONE ends the list. */
        uint32_t judged_ms;           /* Its checks need so long to find that it has failed. */
        uint32_t silence_judged_ms;   /* the same of those without `failover` */
    });
    STRUCT_GROUP(state, {
        uint8_t verdict; /* of its own checks; OK if it has none */
        uint8_t told;    /* the last verdict in the journal */
        int64_t since_ms;
        struct onset onset;
        bool is_silent;                    /* health_is_silent, from RULES_HEALTH on */
        int64_t parent_back_ms;            /* when this parent last ceased to be down; 0: never */
        uint8_t guard;                     /* enum guard, as the actors report it */
        uint8_t reach;                     /* enum reach, of the leader's actor */
        uint8_t reach_by[CONTROLLERS_MAX]; /* the same of each controller */
        int64_t reach_since_ms;
        bool has_expired;    /* It is unreachable, and its short leases have expired. */
        uint8_t promising;   /* enum promising */
        uint8_t keeping;     /* enum keeping, while it is unreachable */
        bool hosts_leader;   /* The leader runs on this machine. */
        int64_t answered_ms; /* It has answered the leader after this time: target_node.h. */
        uint64_t ask_order;  /* It is being asked, since asked_ms; 0: It is not. */
        int64_t asked_ms;
        char reach_text[TEXT_SIZE];
        char frozen[TEXT_SIZE]; /* the text of its file "freeze"; "": There is none. */
        uint8_t boot_proof;     /* enum boot_proof, while data is held */
        uint8_t fence;          /* enum fence */
        uint8_t fence_rule;     /* enum rule: why fencing has not begun, as the journal says */
        uint8_t power;          /* enum power */
        uint64_t fence_order;   /* of the running attempt, or of POWER_ASKED */
        uint64_t boot;          /* a digest of its last known boot_id; 0: unknown */
        uint64_t former_boot;   /* the one before that; 0: unknown */
        int64_t fence_ms;       /* when to decide again; with FENCE_DONE, since when it is off */
        uint32_t fence_tries;   /* that have failed in a row */
        char fence_author[NAME_SIZE]; /* who has asked for the running attempt, or "" */
        char fence_text[TEXT_SIZE];   /* how the last attempt ended */
        bool in_maintenance;
        bool is_drained_with_site; /* Its maintenance ends with that of its site. */
        uint8_t roll;              /* enum node_roll */
        int64_t maintenance_since_ms;
        int64_t maintenance_until_ms; /* when it ends by itself; 0: never */
        char maintenance_author[NAME_SIZE];
        char maintenance_reason[TEXT_SIZE];
        int64_t leaving_ms;       /* when it began to shut down (shutdown.h); 0: It has not. */
        uint64_t leaving_term;    /* A leader has last reported that in this term. */
        int64_t excused_until_ms; /* Its shutdown explains its problems until then. */
        struct node_listing listing;
        /* The rest is scratch. It is carried over, too, because outages span policies. */
        int64_t fallen_ms; /* when something that should run on it failed last; 0: never */
        int64_t failed_ms; /* the same of everything that it is to blame for (mass_failure.h) */
        uint32_t commands; /* that run there now */
        bool may_fail;     /* It is among the nodes whose failures are counted. */
        bool is_fallen_stale;
        bool is_parent;                                  /* Others are reached through it. */
        int32_t checks, members;                         /* the first of each */
        struct lost_checks lost_checks[CONTROLLERS_MAX]; /* by the seats that count */
        struct node_outage outage;
        uint8_t diagnosis;   /* the last one in the journal (diagnose.c) */
        bool is_to_diagnose; /* This step has observed something about it. */
    });
};

struct member {
    STRUCT_GROUP(policy, {
        int32_t service;
        int32_t node;
        int32_t priority;
        uint32_t capacity; /* its share of the addresses, relative to that of the others */
    });
    STRUCT_GROUP(state, {
        uint8_t verdict;
        uint8_t told;         /* the last verdict in the journal */
        bool is_known;        /* All of its failover checks have a result. */
        uint8_t step;         /* enum step */
        uint8_t rule;         /* enum rule, of the last decision about it */
        bool has_more : 1;    /* scratch: see core_member_more */
        bool has_served : 1;  /* See rules/membership.h for these four. */
        bool was_lost : 1;    /* at the last review */
        bool is_repair : 1;   /* It has just recovered, or replaced a lost member. */
        bool is_selected : 1; /* Its node counts as absent only because it left other services. */
        bool has_worked : 1;  /* This instance of a clone has, since the boot of its node. */
        bool was_down;        /* It is UNKNOWN, and was CRITICAL before. */
        bool had_peer;        /* When it was last seen to serve, another member served, too. */
        int64_t since_ms;     /* of the verdict */
        int64_t wake_ms;      /* when to decide again; during a step, its deadline */
    });
    int32_t checks, next_on_node; /* scratch */
};

enum instance_state { /* Is a member active although Ephor has not made it so? See recovery/probe.h.
                       */
                      INSTANCE_UNPROBED,
                      INSTANCE_ABSENT,
                      INSTANCE_FOUND,
                      INSTANCE_POSSIBLE, /* Only a stop makes it certain that it is not. */
                      INSTANCE_MANAGED,  /* Ephor has started or stopped it, and its checks may lag
                                            behind  that. */
};

enum monitor { MONITOR_UNASKED, MONITOR_NONE, MONITOR_AGENT };

/* May a member run although its checks fail? That is so if it answers after a boot, or if what it
 * requires turns out to run on its node. The next command of Ephor ends the suspicion. */
enum suspicion { SUSPICION_NONE, SUSPICION_BOOTED, SUSPICION_RAISED, SUSPICION_COUNT };

struct member_probe {
    uint64_t order;      /* of the open probe; 0: There is none. */
    int64_t due_ms;      /* its deadline, or when the next one begins; 0: None is planned. */
    int64_t begun_ms;    /* of the newest one */
    struct budget stops; /* of instances that it has started by itself */
    uint8_t instance;    /* enum instance_state */
    uint8_t monitor;     /* enum monitor */
    uint8_t suspicion;   /* enum suspicion */
    bool has_address;    /* Its node has an address of the service that Ephor has not added. */
    bool is_new;         /* No decision has seen that instance or address yet. */
    bool is_in_doubt; /* It is the active member, and was not seen to be so since a boot or a failed
                         command. */
    bool was_down;    /* It was demoted before its checks passed. */
    char failure[TEXT_SIZE]; /* of the newest probe; "": It has not failed. */
};

enum { FAILED_TRIES_MAX = 250 };

struct member_instance {       /* What else the ledger knows of the instance on a member. */
    uint64_t former_index;     /* It was started under this policy, whose definition was another. */
    int64_t booted_ms;         /* Its node has booted then, and Ephor has not started it since. */
    int64_t halt_again_ms;     /* Its stop as a clone ended then, or is not repeated until then. */
    int64_t failed_ms;         /* It has failed then where it should run, and not worked since. */
    int64_t doubted_ms;        /* A stop has failed then, which may still have ended it. */
    int64_t restarted_ms;      /* The command of its newest restart has ended then. */
    bool is_restart_failed;    /* That command has reported a failure. */
    bool is_restart_lost;      /* Or Ephor has lost its node then, and it may have gone on. */
    bool is_starting;          /* Or its node has declined it, because an earlier start goes on. */
    bool has_answered_wrongly; /* That was the reason for the first restart of its outage. */
    uint8_t failed_tries;      /* So many restarts of this outage have reported a failure. */
    uint8_t failed_halts;      /* in a row, up to FAILED_STOPS_MAX */
    bool is_halted;            /* It is part of a clone, and Ephor has stopped it. */
    bool owes_halt;            /* What it requires was stopped, but it could not be. */
    bool was_launched;         /* Ephor has ordered its start since the boot. */
    bool is_declared;          /* A person has said that it is stopped. */
    bool is_refuge; /* A drain has left it, and its group has not come up anywhere since. */
};

struct member_more { /* More state, for members that have failed or were restarted. */
    struct onset onset;
    struct member_instance instance;
    struct member_probe probe;
    struct budget restarts;
    uint32_t tries;           /* restarts in this incident */
    uint8_t failed_stops;     /* in a row, up to FAILED_STOPS_MAX */
    bool is_restart_doubtful; /* It is confirming a restart that did not report success. */
    uint8_t left_doublings;   /* See better_member.h for these two. */
    int64_t left_until_ms;
    uint64_t order;              /* of the newest restart, or of the stop of a leftover */
    struct budget falls;         /* when it went down, to detect flapping */
    int64_t avoid_until_ms;      /* It has failed to take over, and is no candidate until then. */
    int64_t unconfirmed_stop_ms; /* when it is to be stopped (unconfirmed_stop.h); 0: never */
    int64_t stale_until_ms;      /* Until then, its failure has to be repeated (evidence.h). */
    bool was_cut_off;            /* A timeout does not repeat it. */
    bool was_restarted;          /* No result repeats it. */
    uint8_t shared_cause;        /* enum rule: see shared_cause.h */
    bool has_lapsed;             /* It lost its addresses, but not its checks (lapses.h). */
    char unready[TEXT_SIZE]; /* why it could not take over, as its node reports; "": It could. */
    char warning[LINE_SIZE]; /* This flaw of its node may do no harm, so no rule reads it. */
    bool is_hint; /* The warning matters only while the member fails, which it may explain. */
    uint8_t bgp, bgp_use;             /* enum bgp_state, enum bgp_use */
    bool lacks_carrier;               /* See carrier.h. */
    int64_t carrier_ms;               /* when that has changed last */
    bool has_sole_copy, accepts_loss; /* See scores.h for these three. */
    uint32_t score;
};

struct tie {
    uint8_t kind;  /* enum dependency_kind; DEPENDENCY_NONE ends a list */
    int32_t other; /* a service */
};

struct service {
    STRUCT_GROUP(policy, {
        int32_t name_at, settings_at; /* see service_name and service_settings */
        int32_t member_first, member_count;
        uint8_t run;      /* enum run_mode */
        bool is_spread;   /* It is active/active: its addresses are on all fit members. */
        bool is_observed; /* Actions are only reported, and not carried out. */
        bool can_promote, can_demote; /* These use start_timeout_ms and stop_timeout_ms. */
        bool has_scores;              /* A resource agent promotes it; see scores.h. */
        uint8_t fencing;              /* enum fencing */
        bool awaits_after;            /* A move lasts until the hook after it has ended. */
        bool takes_vips_first;        /* It is started after its addresses have arrived. */
        bool can_restart;
        bool is_clone; /* It runs everywhere, and each instance can be stopped and started. */
        bool failback_auto;
    });
    /* scratch */
    bool is_tied;        /* It has ties, or others have some with it. */
    bool is_needed : 1;  /* Its failure holds the restarts of others. */
    bool inhibits : 1;   /* Others are `inhibited_by` it. */
    bool has_followers;  /* Others are `together` with it. */
    bool has_users : 1;  /* Others require it. */
    bool is_apart : 1;   /* It is `apart` from another one. */
    bool is_stopped : 1; /* It is to be stopped, by its own request or another: stop_request.h. */
    bool has_more;       /* see core_service_more */
    int64_t plan_ms;     /* when the planner has to look again; only the leader knows that */
    STRUCT_GROUP(state, {
        uint8_t phase;        /* enum phase */
        uint8_t cause;        /* enum rule, which began the open move */
        uint8_t rule;         /* enum rule, of the last decision */
        uint8_t verdict;      /* for views */
        bool is_stop_failed;  /* It may still run on `from`: see rule 16. */
        int32_t active;       /* a member */
        int32_t from, target; /* the members of the open move */
        int32_t vips;         /* scratch: the first one */
        int64_t since_ms;     /* of the phase */
        int64_t deadline_ms;  /* of the phase; NEVER_MS while it is steady or releasing */
        uint64_t order;       /* of the open start or stop */
        int64_t placing_ms;   /* when it was first seen without an active member */
        int64_t wake_ms;      /* when to decide again */
        int64_t state_since_ms;
        int64_t back_ms; /* scratch: when it last ceased to be critical; 0: never */
    });
};

struct site_state {          /* of a service; see sites.h */
    struct budget moves;     /* automatic ones to another site */
    int64_t failing_ms;      /* since when it fails in its site; 0: It does not. */
    int64_t return_until_ms; /* It is to return to `drained` before this time. */
    uint8_t origin;          /* the site in which its move began, until a member has taken over */
    uint8_t drained;         /* the site in which it was when that was drained */
};

struct pool_state {    /* of a service with discovered members: rules/membership.h */
    uint32_t vacant;   /* So many lost members are no longer listed, and were not replaced. */
    uint32_t replaced; /* So many lost members are still listed, but were replaced. */
    uint32_t size;     /* It expected so many members before the present ones began to start. */
    int64_t stalled_ms, stalled_until_ms; /* New members continue a start that began then. */
    int64_t renewed_ms;                   /* when a new member last began to serve */
    int64_t repaired_ms, relapse_ms;      /* the latest repair, and the latest failure of one */
    uint8_t relapses;
    bool is_pool;
    bool was_up;       /* since it was new or scaled to zero */
    bool was_critical; /* during these relapses */
    bool has_serving;
};

struct stop_request { /* of an operator; see stop_request.h */
    int64_t since_ms; /* 0: There is none. */
    char author[NAME_SIZE];
    char reason[TEXT_SIZE];
};

struct service_more {
    STRUCT_GROUP(policy, {
        struct tie ties[DEPENDENCIES_MAX];
        uint32_t provider_ms; /* The slowest provider of its addresses takes so long. */
        uint32_t handover_ms; /* Its checks may see two primaries so long; 0: None wants one. */
        bool may_share_role;  /* All of its members may be primaries by design, as with Galera. */
    });
    int32_t role_vip; /* scratch: the VIP of its leased role, plus 1 */
    STRUCT_GROUP(state, {
        struct onset onset;
        struct stop_request stop;
        bool tells_roles; /* Its agent has reported a promotion, so one that it omits is lost. */
        bool is_resting;  /* It was stopped on request, and its next start is not over. */
        struct budget moves;
        int64_t moved_ms;        /* of the last move; 0: never */
        int32_t after_member;    /* the target of the last move, while its hook runs */
        int32_t better;          /* a preferred member that has been fit since better_since_ms */
        uint64_t after_order;    /* of the hook after the last move; 0: It does not run. */
        int64_t after_ms;        /* its deadline */
        int64_t better_since_ms; /* 0: No member is better. */
        struct site_state site;
        struct pool_state pool;
        struct cutover cutover; /* It sets is_observed, whatever the policy says. */
        bool is_contested;      /* Rule 47 holds it. */
        bool is_isolated;       /* The open move has made `from` harmless: isolation.h. */
        int64_t calm_from_ms;   /* An outage before this time continues the last one. */
        int64_t stop_sent_ms;   /* The stop of the open move has had no answer since then; or 0. */
        struct budget lapses;   /* see lapses.h */
        uint8_t stretches;      /* Because of them, its leases are doubled so many times. */
    });
};

#endif
