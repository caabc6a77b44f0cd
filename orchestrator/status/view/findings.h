/* Everything that is wrong, in a few bytes each, so that thousands of problems can be grouped,
 * counted and sorted; only those that are shown get a text (problem_text.c).
 *
 *   own_problems.c, findings.c → problem_causes.c → problems/handling.c → view.c sorts them
 *
 * The result depends on the state, which includes the records of problems, on the latest results,
 * and on the time. tests/problems/ checks
 * its rules with random installations and faults. */
#ifndef STATUS_VIEW_FINDINGS_H
#define STATUS_VIEW_FINDINGS_H

#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/status/view/view.h"

/* After a repair, what failed with it has this long to be checked again. */
enum { RECHECK_MAX_MS = 600000 };

/* A service that does not answer is more likely the culprit than one that answers with an error, so
 * it counts as having failed this much earlier. Checks notice one event within such a time. */
enum { HEAD_START_MS = 10000 };

enum finding_kind {
    FINDING_NOTE,     /* rare, and described at once: view_add_note */
    FINDING_SERVICE,  /* it is not ok, or it flaps */
    FINDING_VIP,      /* it is not held */
    FINDING_NODE,     /* one of its checks fails */
    FINDING_REACH,    /* a controller cannot log in to a node, or does not reach it */
    FINDING_UNREADY,  /* no standby of a service is ready */
    FINDING_MEMBER,   /* a standby is not ok */
    FINDING_CHECK,    /* it fails, and no other finding names it */
    FINDING_DISSENT,  /* a check is ok, but not from all controllers */
    FINDING_REPAIRED, /* a node, member or service works again; its consequences await their checks
                       */
    FINDING_KINDS     /* Each needs a case in tests/problems/test_problem_kinds.c. */
};

enum finding_link {
    LINK_RESULT,  /* it results from its cause, and deserves a mention of its own */
    LINK_PARENT,  /* its node is behind a parent that is down */
    LINK_IMPLIED, /* it adds nothing to its cause, such as a check on a node that is down */
    LINK_ALIKE,   /* it reports the same certificate as its cause */
};

struct finding {
    enum finding_kind kind;
    enum state state;
    struct object about;
    int32_t check;   /* the failing check that it names; NONE */
    int32_t note;    /* in view.notes; NONE */
    int64_t down_ms; /* when its service ceased to serve; NEVER_MS for any other finding */
    bool has_head_start;
    bool speaks_for_members; /* See fleet/pool_problems.h. */
    bool is_summary;         /* It only says that much has failed at once. */
    bool is_of_check;      /* that check is all that is wrong, and it is no outage of its target */
    bool is_notified_once; /* It causes no reminders. */
    bool has_own_name;     /* This note is about an object, but is acknowledged separately. */
    /* problem_causes.c */
    int32_t cause; /* the finding that it directly results from; NONE */
    enum finding_link link;
    int32_t root;           /* the end of that chain; itself if it has no cause */
    uint32_t consequences;  /* of a root */
    uint32_t services_down; /* among those consequences */
    bool is_recovering;     /* FINDING_REPAIRED, or a consequence of one */
    /* problems/handling.c */
    enum quiet quiet;
    const struct silence *silence; /* NULL: none, maintenance, or a summary of handled problems */
    bool is_new_since_ack;         /* it began or became worse after the acknowledgement */
    bool is_news_minor;            /* Only a warning within a critical result is new. */
    enum state group_state;        /* of a root: the worst of its group */
    bool is_group_handled;
    bool is_view_only; /* See notifications_is_view_only. */
};

/* Returns its place, or NONE if memory is exhausted or its node is about to be removed. Pointers to
 * findings become invalid. */
int32_t findings_add(struct view *view, enum finding_kind kind, enum state state,
                     struct object about, int32_t check);

/* Returns where the caller may put a diagnosis. */
struct diagnosis *view_add_note(struct view *view, enum state state, const char *object,
                                const char *fmt, ...) __attribute__((format(printf, 4, 5)));

void findings_add_own(struct view *view);         /* of this controller alone */
void findings_add_of_observer(struct view *view); /* its links and its results */
void findings_add_of_cluster(struct view *view);  /* controllers, receivers, pauses */
void findings_add_of_resolver(struct view *view); /* of all controllers together */
void findings_add_of_sources(struct view *view);  /* of discovered nodes */
void findings_add_of_logins(struct view *view);   /* next to open sessions */
void findings_add_of_providers(struct view *view);
void findings_add_of_objects(struct view *view); /* services, addresses, nodes, checks */

void findings_link_causes(struct view *view);
void findings_judge_handling(struct view *view);

static inline bool view_service_fails(const struct core *core, int32_t service)
{
    return health_of_service(core, service).serving == SERVING_NO;
}

static inline bool view_member_fails(const struct core *core, int32_t member)
{
    return health_of_member(core, member).serving == SERVING_NO;
}

static inline bool view_check_fails(const struct core *core, int32_t check)
{
    return health_of_check(core, check).serving == SERVING_NO;
}

static inline bool view_check_serves(const struct core *core, int32_t check)
{
    return health_serves(health_of_check(core, check));
}

static inline bool finding_is_service_outage(const struct finding *f)
{
    return f->down_ms != NEVER_MS;
}

static inline bool finding_is_handled(const struct finding *finding)
{
    return finding->is_recovering || (finding->quiet != QUIET_NOT && !finding->is_new_since_ack);
}

/* Is it, or one of its causes, a node behind a parent that is down? */
bool finding_is_behind_parent(const struct view *view, const struct finding *finding);

/* Does the log accept an acknowledgement of it? */
bool finding_can_be_acknowledged(const struct view *view, const struct finding *finding);

/* "web", "web on n1", "node/n1/disk". */
const char *finding_name(const struct view *view, const struct finding *finding,
                         char name[ID_SIZE]);

/* Returns its identity: receivers know it under this name, and a silence of this name covers it. An
 * old finding and an outage of the same object are two problems, and the finding stays the same one
 * while the outage takes its row. */
const char *finding_key(const struct view *view, const struct finding *finding, char key[ID_SIZE]);

/* Of a node that is down: the check that it names, or else any that gets no answer; NONE. */
int32_t finding_silent_check(const struct view *view, const struct finding *finding);

/* Returns the core time of the first recent failure of a member that flaps, or 0. */
int64_t view_first_flap_ms(const struct core *core, int32_t member);

/* In core time; 0: the state does not date it. */
int64_t finding_since_ms(const struct view *view, const struct finding *finding);

void finding_describe(const struct view *view, const struct finding *finding,
                      struct problem *problem);

/* Writes the output of a check that is not ok, as problems quote it. */
const char *problem_write_output(const struct view *view, int32_t i, char text[LINE_SIZE]);

/* Needs the sorted problems. */
void view_write_headline(struct view *view);

enum { WORST_SIZE = 120 }; /* of the worst problem: three lines on a phone */

/* These write the parts of a headline. It quotes at most `size` bytes of the problem's text. */
const char *headline_write_counts(const struct view *view, char text[LINE_SIZE]);
const char *headline_write_problem(const struct problem *problem, size_t size,
                                   char text[WORST_SIZE]);

/* People read this in place of the headline. Both texts are "" if the headline says it all. */
struct situation {
    char text[2 * LINE_SIZE]; /* It says what clients experience, and then what Ephor did. */
    char counts[LINE_SIZE];   /* An example is "1 new problem, 2 acknowledged". */
};

/* This visits each service once, so only views that are shown pay for it. */
void view_describe_situation(const struct view *view, struct situation *situation);

/* Writes only what clients experience, or "". The array has an element for each service. */
void view_describe_impact(const struct view *view, const bool *is_concerned, char text[LINE_SIZE]);

/* Returns the check which finds another machine at an address of this service, if that is the only
 * reason for which the service is critical. Otherwise it returns NONE. */
int32_t view_find_conflict(const struct view *view, int32_t service);

static inline struct notes finding_notes(const struct view *view, const struct finding *f)
{
    return labels_find_notes(feed_labels(view->feed), view->core, &f->about, f->check);
}

#endif
