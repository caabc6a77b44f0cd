/* A random installation with old warnings, and faults whose causes are known. Its checks, nodes and
 * receivers are played; state machine, views and notification rules are the product's.
 *
 *   site_plan.c   what a seed chooses      site_play.c   what happens, second by second
 *   site_rules.c  what has to be true      site_people.c what people must have received
 *   problems.c    the program */
#ifndef TESTS_PROBLEMS_SITE_H
#define TESTS_PROBLEMS_SITE_H

#include "orchestrator/core/verdicts/opinion.h"
#include "orchestrator/status/notify/notify_message.h"
#include "orchestrator/status/view/findings.h"
#include "tests/raft/sim_random.h"

enum {
    SITE_NODES = 8,
    SITE_SERVICES = 3,
    SITE_MEMBERS = 2 * SITE_SERVICES,
    SITE_CHECKS = 2 * SITE_NODES + 2 * SITE_MEMBERS,
    SITE_SEATS = 3,
    SITE_FAULTS = 3,
    SITE_INCIDENTS = 64,
};
enum { SECOND = 1000, AFTER_S = 30, OLD_S = 150, CALM_S = 120 }; /* CALM: all has been noticed */
#define SITE_WALL_MS INT64_C(1796601600000)

enum site_receiver { TO_ALL, TO_PAGER, TO_TEAM, TO_BOSS, SITE_RECEIVERS };
enum site_probe { PROBE_PING, PROBE_DISK, PROBE_HTTP, PROBE_CERTIFICATE };

enum fault_kind {
    FAULT_POWER,   /* of a node, which may be a switch */
    FAULT_MEMBER,  /* it is stopped */
    FAULT_SERVICE, /* all of its members are */
    FAULT_SSH,     /* packets to the port are dropped on all nodes of a service */
    FAULT_DISK,    /* of a node is full */
    FAULT_KINDS
};

struct fault {
    enum fault_kind kind;
    int32_t target;
    int64_t begin_s, end_s;
    int64_t boot_s;       /* after a loss of power, services start so much later than the node */
    bool is_acknowledged; /* an operator acknowledges each new cause that appears meanwhile */
};

/* Half of the seeds have some of these. A time of 0 means never. */
struct operations {
    int64_t first_restart_s, restart_period_s; /* of all controllers */
    int64_t reload_s;                          /* It changes nothing that has a problem. */
    int64_t rename_s;
    int32_t renamed; /* a service */
    int64_t downtime_s, downtime_end_s;
    int32_t planned_service, planned_node; /* One of them is NONE. */
};

struct site_outage {              /* of a service, as its clients see it */
    int64_t since_s;              /* 0: It is usable, and its checks have found that. */
    int64_t usable_s, unusable_s; /* when it last was so */
    int64_t excused_s;            /* when people last had a reason not to hear of it */
};

struct site_job { /* a check on one controller */
    struct damping opinion;
    int64_t due_s;
    uint8_t cause, cause_before;
    bool is_outdated;
};

struct site_check {
    enum site_probe probe;
    int32_t node, member;
    int64_t interval_s;
    bool has_old_warning;
    struct site_job jobs[SITE_SEATS];
    char id[ID_SIZE];
};

struct site_node {
    char name[8];
    uint32_t parent;
    bool has_ssh;
    enum reach reach;    /* as it was reported */
    int64_t ssh_since_s; /* when SSH began or ceased to work */
    bool ssh_works;
    bool was_powerless; /* It has lost power, and could not be reached since. */
};

struct incident {
    uint64_t number;
    bool is_old, is_open;
};

struct site_inbox {
    struct incident incidents[SITE_INCIDENTS];
    uint32_t count;
    bool is_concerned; /* by a fault, as the world shows it */
    int64_t paged_s;   /* when it last got an incident that was not open */
    int64_t told_s;    /* when it last got any problem */
};

struct site {
    uint64_t seed;
    struct sim_random random;
    bool is_traced, is_broken;
    const char *broken; /* the name of the property */
    /* the plan */
    uint32_t seats;
    Ephor__Policy policy;
    Ephor__Node node[SITE_NODES], *nodes[SITE_NODES];
    Ephor__Service service[SITE_SERVICES], *services[SITE_SERVICES];
    Ephor__Tie tie[SITE_SERVICES], *ties[SITE_SERVICES];
    Ephor__Member member[SITE_MEMBERS], *members[SITE_MEMBERS];
    Ephor__Check check[SITE_CHECKS], *checks[SITE_CHECKS];
    Ephor__Vip vip[SITE_SERVICES], *vips[SITE_SERVICES];
    Ephor__Receiver receiver[SITE_RECEIVERS], *receivers[SITE_RECEIVERS];
    uint32_t team_service;
    struct site_node hosts[SITE_NODES];
    struct site_check probes[SITE_CHECKS];
    struct fault faults[SITE_FAULTS];
    uint32_t fault_count;
    bool acknowledges_warnings;
    int64_t end_s;
    struct operations operations;
    /* the play */
    struct feed *feed;
    int64_t now_s, changed_s;            /* the latest fault or repair */
    uint64_t has_expired[SITE_SERVICES]; /* the grant of an address whose lease has ended */
    uint64_t looked_index;
    int64_t look_s;
    struct notify_problems before;
    struct site_inbox inboxes[SITE_RECEIVERS];
    bool has_acknowledged_fault;
    int64_t restarted_s, acknowledged_s;
    struct site_outage outages[SITE_SERVICES];
};

void site_plan(struct site *site);
void site_play(struct site *site);

/* The world, whatever Ephor thinks of it. */
bool site_has_fault(const struct site *site, enum fault_kind kind, int32_t target);
bool site_is_behind(const struct site *site, int32_t node, int32_t parent); /* or it is that one */
bool site_is_reachable(const struct site *site, int32_t node);
bool site_runs(const struct site *site, int32_t service); /* whatever its dependency does */
bool site_is_usable(const struct site *site, int32_t service);

void site_check_view(struct site *site, const struct view *view);
void site_check_message(struct site *site, enum site_receiver to, const struct notify_due *due,
                        const struct notice *notice);
void site_check_end(struct site *site);
void site_check_heard(struct site *site); /* each second */
void site_check_truth(struct site *site, enum site_receiver to, const struct notice *notice);

/* Operators have planned work, or have given a problem another name. */
static inline bool site_is_interfered(const struct site *site)
{
    return site->operations.downtime_s != 0 || site->operations.rename_s != 0;
}

void site_trace(const struct site *site, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
void site_break(struct site *site, const char *property, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

#endif
