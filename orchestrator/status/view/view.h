/* A view is the whole cluster at one moment. Pages, API and metrics agree because they all read it.
 * It owns its indexes and problems, and borrows the state from the feed. */
#ifndef STATUS_VIEW_VIEW_H
#define STATUS_VIEW_VIEW_H

#include "orchestrator/diagnosis/diagnose.h"
#include "orchestrator/diagnosis/outage.h"
#include "orchestrator/machine/weak_points.h"
#include "orchestrator/status/view/feed.h"
#include "orchestrator/status/view/quorum_loss.h"

enum { PROBLEMS_MAX = 200 };

struct problem {
    const struct finding *finding; /* It has the cause, and whether it is handled. */
    enum state state;
    bool is_dead_node;     /* The text only says that it is down, and how that was noticed. */
    bool is_predicate;     /* The name of the object and the text form a sentence. */
    int64_t since_wall_ms; /* It is 0 if the time is unknown. */
    char object[ID_SIZE];
    char text[2 * LINE_SIZE];
    char failed_action[LINE_SIZE]; /* It is also part of the text, and may be "". */
    struct diagnosis diagnosis;
};

struct view {
    const struct feed *feed;
    const struct core *core;            /* It is NULL until a policy is adopted. */
    const struct lines *lines;          /* These are the journal lines to show. */
    const struct older *older;          /* It is their source, or NULL for the newest. */
    const struct series_answer *graphs; /* It is NULL unless the page shows graphs. */
    const struct json_t *preview;       /* It is NULL unless the page confirms an action. */
    int64_t now_wall_ms;
    struct quorum_loss loss;  /* The state is outdated while there is no leader. */
    bool is_patch;            /* The page's script fills in ages, so time alone changes nothing. */
    enum state state;         /* This is the state of the whole cluster. */
    char headline[LINE_SIZE]; /* It describes that state. */
    /* Each cause is grouped with its consequences. New groups come first, the worst at the top. */
    struct problem *problems;
    uint32_t problem_count; /* This refers to the array `problems`. */
    uint32_t problem_total;
    uint32_t problems_max; /* This refers to the array `problems`. */
    uint32_t new_count, acknowledged_count, planned_count,
        tolerated_count;                    /* These count groups. */
    uint32_t recovering_count, group_count; /* So do these. */
    enum state new_state;                   /* This is the worst unhandled state. */
    struct finding *findings;               /* There are problem_total of them. */
    int32_t *order;        /* It lists the findings in the order of the problems. */
    uint32_t own_total;    /* The first so many findings concern only this controller. */
    struct problem *notes; /* They hold the texts of FINDING_NOTE. */
    uint32_t note_count;
    bool has_failed;         /* Memory ran out while the view was made. */
    struct diagnosis unkept; /* It takes the diagnosis of a note that was not kept. */
    int32_t *member_check;   /* Each member has its first check here, or NONE. */
    int32_t *next_check;     /* It links the checks of a member. */
    bool *is_planned; /* It says of each service whether its problem is planned, or is NULL. */
};

/* Returns 0 or ERR_NOMEM. */
int view_init(struct view *view, const struct feed *feed, int64_t now_wall_ms);

/* Does the same with room for problems_max problems. With 0 it skips the search for problems, which
 * takes most of the time, and leaves `state` and `headline` without meaning. */
int view_init_large(struct view *view, const struct feed *feed, int64_t now_wall_ms,
                    uint32_t problems_max);
void view_close(struct view *view);

/* Returns the date of a core time, or 0 if that is unknown. */
int64_t view_wall_ms(const struct view *view, int64_t at_ms);

/* These describe the storage of this controller: its disk, and its disk or engine. */
struct diagnosis view_diagnose_disk(const struct view *view);
struct problem view_storage_problem(const struct view *view); /* Its state may be OK. */

/* Has the member's certificate expired, or will it soon? Broken links then cannot be reopened. */
bool view_diagnose_certificate(const struct view *view, const Ephor__ClusterMember *member,
                               struct diagnosis *diagnosis);

/* Writes the nodes that report having the address, and returns their number. */
uint32_t view_vip_holders(const struct view *view, const struct vip *vip, char text[LINE_SIZE]);

/* Extends diagnose_controller by the state of the local disk, which no other controller knows. */
void view_diagnose_controller(const struct view *view, uint32_t seat, struct diagnosis *diagnosis);

/* These extend diagnose_check and diagnose_member by the policy with which a failure began. */
void view_diagnose_check(const struct view *view, int32_t check, struct diagnosis *diagnosis);
void view_diagnose_member(const struct view *view, int32_t member, struct diagnosis *diagnosis);

/* Extends diagnose_node by that, and by the reasons for which logins fail. */
void view_diagnose_node(const struct view *view, int32_t node, struct diagnosis *diagnosis);

/* Extends diagnose_reach by those reasons. */
void view_diagnose_reach(const struct view *view, int32_t node, struct diagnosis *diagnosis);

/* Returns why a controller cannot log in to a node, or NULL if it can or has not tried. */
const char *view_ssh_error(const struct view *view, int32_t node, uint32_t seat);

/* Returns these reasons for all controllers: "from c2 and c3: REASON; from c1: REASON". */
const char *view_ssh_errors(const struct view *view, int32_t node, char text[DIAGNOSIS_SIZE]);

/* Diagnoses an address, for example that a machine other than its holder answers for it. */
void view_diagnose_vip(const struct view *view, int32_t vip, struct diagnosis *diagnosis);

/* Diagnoses the addresses of a service, then its active member or, without one, the first member
 * that is not OK. */
void view_diagnose_service(const struct view *view, int32_t service, struct diagnosis *diagnosis);

/* These return what the core says or, while no controller leads, what leaderless.h concludes. */
enum state view_service_state(const struct view *view, int32_t service);

/* These return the date from which an object has been in the state that is shown. */
int64_t view_service_since(const struct view *view, int32_t service);
int64_t view_member_since(const struct view *view, int32_t member);
int64_t view_check_since(const struct view *view, int32_t check);
enum vip_phase view_vip_phase(const struct view *view, const struct vip *vip);
bool view_vip_is_in_place(const struct view *view, const struct vip *vip); /* held, or unused */
const char *view_vip_help(const struct view *view, int32_t vip, char text[LINE_SIZE]);

/* Reads this controller's latest result of a check. Returns false if there is none under this
 * policy, or if only other controllers can judge the check. Outside the check's hours, the output
 * says when it runs again, and may be all that the result contains. */
bool view_result(const struct view *view, int32_t check, struct observed *result);

/* Is the check outside of its hours? */
bool view_rests(const struct view *view, const struct observed *result);

/* Returns the rule that currently decides about a service, and writes its explanation. */
enum rule view_service_rule(const struct view *view, int32_t service, char text[LINE_SIZE]);

/* Does the active member fail repeatedly, as verdict_flaps defines it? This writes how often. */
bool view_flaps(const struct view *view, int32_t service, char text[TEXT_SIZE]);

const char *view_node_name(const struct view *view, int32_t node); /* NONE gives NULL. */

/* Returns the failing check of this list that the problem of their target names, or NONE. */
int32_t view_main_check(const struct core *core, int32_t first);

/* Returns the member whose failure the problem of a service names, or NONE. */
int32_t view_failing_member(const struct core *core, int32_t service);

/* Does a controller fail to log in to a node, or to reach one whose checks are ok? */
bool view_is_hard_to_reach(const struct core *core, int32_t node);

/* Has the node stopped answering, or failed a check that shows whether it is up? */
static inline bool view_is_down(const struct core *core, int32_t node)
{
    return outage_is_open(&core_node(core, node)->outage);
}

/* Returns the core time at which a node, member or service began to work again. */
int64_t view_back_ms(const struct core *core, const struct object *object);

/* These classify a failing check. A refused connection is an answer, but no connection. A check is
 * improving if its latest result is better than its verdict. */
bool view_has_no_answer(const struct view *view, int32_t check);
bool view_cannot_connect(const struct view *view, int32_t check);
bool view_is_improving(const struct view *view, int32_t check);

/* Returns an address of the service that its clients have lost, or NONE. */
int32_t view_lost_vip(const struct core *core, int32_t service);

/* Returns the state of the node's worst problem. */
enum state view_node_state(const struct view *view, int32_t node);

/* Verdicts are frozen while no controller leads. A node or member that was ok is then unknown, a
 * check has the state of this controller's own result, and a node is reachable if it is from here.
 */
enum state view_member_state(const struct view *view, int32_t member);
enum state view_check_state(const struct view *view, int32_t check);

/* Returns the state of a result, or OK if it shows a secondary where one is expected. */
enum state view_result_state(const struct view *view, int32_t check, const struct observed *result);
enum reach view_node_reach(const struct view *view, int32_t node);
bool view_is_fit(const struct view *view, int32_t member, char reason[TEXT_SIZE]);

/* Returns the wall time since which `shown`, the result of one of those functions, applies. */
int64_t view_state_since(const struct view *view, enum state shown, enum state verdict,
                         int64_t verdict_since_ms);

/* Returns the number of weak points. Without a leader it is 0, because the failure has happened. */
uint32_t view_weak_points(const struct view *view, struct weak_point points[WEAK_POINTS_MAX]);

/* Returns the number of controllers to which an observer is connected. */
uint32_t view_count_linked(const Ephor__FeedState *state);

/* Is this an observer, which has results of checks but no replicated state? */
bool view_is_observer(const struct feed *feed);

/* Can this controller accept requests of operators now? If not, this writes why. */
bool view_is_ready(const struct feed *feed, char text[ERR_TEXT_SIZE]);

/* Returns the version of a controller's program, or "" if it is not known here. */
const char *view_version(const struct feed *feed, const char *controller);

/* Returns advice for a controller whose file differs from the active policy. */
const char *view_file_text(const struct feed *feed, uint32_t seat, char text[LINE_SIZE]);

/* Returns the certificate of a controller, or NULL if it is not known here. */
const Ephor__Certificate *view_certificate(const struct feed *feed, uint32_t id);

/* Returns the whole days until the certificate expires, and a negative number afterwards. */
int64_t view_days_left(const Ephor__Certificate *certificate, int64_t now_wall_ms);

/* Returns a time such as "2026-11-23T10:00:00.000Z", or "" for 0. */
const char *view_iso_time(int64_t wall_ms, char dst[40]);

/* Returns NULL for NONE, and for a node of the configuration. */
static inline const Ephor__Discovered *view_discovered(const struct view *view, int32_t node)
{
    const Ephor__Policy *policy = view->feed->machine.policy;
    return policy == NULL || (size_t)node >= policy->n_nodes ? NULL
                                                             : policy->nodes[node]->discovered;
}

#endif
