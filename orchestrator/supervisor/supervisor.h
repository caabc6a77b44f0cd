/* The supervisor: reads and checks the configuration, starts, watches and restarts the other
 * processes, passes descriptors, reloads. It never touches the network itself. */
#ifndef SUPERVISOR_SUPERVISOR_H
#define SUPERVISOR_SUPERVISOR_H

#include "orchestrator/config/config.h"
#include "orchestrator/machine/history.h"
#include "orchestrator/supervisor/secrets.h"
#include "orchestrator/sys/callers.h"
#include "orchestrator/sys/link.h"
#include "orchestrator/sys/loop/loop.h"
#include "orchestrator/sys/pki/cluster_files.h"
#include "orchestrator/sys/process/memory.h"
#include "orchestrator/sys/process/notify.h"
#include "orchestrator/sys/process/process.h"

#include <sys/types.h>

enum { CHILDREN_MAX = 12, LISTENERS_MAX = 3 * CONF_LISTEN_MAX + 2 };

struct supervisor;

struct child {
    struct supervisor *supervisor;
    Ephor__Role role;
    uint32_t instance;
    pid_t pid; /* 0 = not running */
    struct link *control;
    struct timer *restart;
    bool is_ready;
    uint32_t restarts;
    int64_t started_ms, alive_ms;
    uint64_t errors, warnings; /* that it logged */
    int64_t since_wall_ms;
    int64_t back_off_ms;
    char reason[128];    /* why it ended last */
    bool knows_resolver; /* It has reported the next two fields. */
    Ephor__State resolver;
    char unresolved[TEXT_SIZE];
};

struct listener {
    int fd;
    char name[48]; /* "http", "agent", "ctl", "cluster" */
    bool is_local;
    Ephor__Role role; /* whose it is */
};

struct operators { /* who may act over the local socket */
    uint32_t uids[CONF_OPERATORS_MAX + 1];
    size_t count;
    uint32_t gid; /* 0: none */
    uint32_t process_uids[CONF_ROLES];
    size_t process_count;
};

enum { RELOAD_CLIENTS_MAX = 8, RELOAD_ANSWER_SIZE = ERR_TEXT_SIZE + 64 };

struct reload_socket {
    int fd;
    struct watch *watch;
    int clients[RELOAD_CLIENTS_MAX]; /* They wait for the result of the reload. */
    size_t client_count;
};

/* Takes `fresh`. refusal is "" if no working login would be lost. */
typedef void logins_then(struct supervisor *supervisor, struct conf *fresh,
                         const Ephor__PolicyApply *apply, const char *refusal);

/* A test replaces an earlier one with the same purpose. */
enum login_purpose { LOGIN_FOR_KEYS, LOGIN_FOR_TRIAL, LOGIN_FOR_RELOAD, LOGIN_PURPOSES };

struct pending_login {
    logins_then *then; /* NULL: no test is running */
    struct conf *conf;
    Ephor__PolicyApply *apply;
    uint64_t sequence;
    int64_t begin_ms;
};

struct supervisor {
    struct loop *loop;
    struct conf *conf;
    struct secrets_past past; /* of files before that one */
    struct operators operators;
    struct callers callers; /* the same, with the tokens */
    bool acts_here;         /* when it started, a node was this machine: the actor is root */
    const char *conf_path;
    bool has_cluster;
    struct cluster_files cluster;        /* with has_cluster */
    char cluster_trouble[ERR_TEXT_SIZE]; /* why its newest certificates cannot be read; or "" */
    const char *build;
    int programs[CONF_ROLES];               /* open, to be executed */
    char users[CONF_ROLES][CONF_USER_SIZE]; /* whom they become, started as root */
    struct notify notify;
    struct child children[CHILDREN_MAX];
    uint32_t child_count;
    uint32_t checkers; /* among them, or of a witness; the same until it ends */
    struct listener listeners[LISTENERS_MAX];
    uint32_t listener_count;
    char wait_reason[ERR_TEXT_SIZE]; /* It names the address that is awaited, or is "". */
    int results_fd;
    int lock_fd;
    struct timer *watch; /* every second: are the children alive */
    int64_t watched_ms;
    struct timer *stop_limit;
    bool is_stopping, is_policy_accepted, is_ready_reported;
    int64_t ready_ms;       /* when it is ready even without a policy; 0: not all are up yet */
    bool is_preparing_stop; /* It is stopping, and waits for the quorum process. */
    bool is_reload_open;
    uint64_t trial_sequence; /* of the last PolicyApply that was only a trial */
    bool last_reload_ok;
    char last_reload_text[ERR_TEXT_SIZE];
    int64_t last_reload_wall_ms;
    char file_trouble[ERR_TEXT_SIZE];   /* why the file on disk cannot be used now; "": it can */
    char access_trouble[ERR_TEXT_SIZE]; /* the first file that a process may not use; or "" */
    char cluster_reload_trouble[ERR_TEXT_SIZE]; /* why the last reload kept the cluster's files */
    struct reload_socket reload_socket;
    int64_t compare_ms;    /* when it is read next */
    int64_t soon_until_ms; /* It is read more often until then. */
    uint64_t file_stamp;   /* of the main file at the last look; 0: there was none */
    uint64_t token_stamp;  /* of the tokens and revocations that were read last */
    uint64_t key_stamp;    /* of the SSH files that were read last */
    int64_t key_retry_ms;  /* when they are tested again; 0: the actor has them */
    bool has_key_noted;    /* last_reload_text is about these files */
    struct pending_login logins[LOGIN_PURPOSES];
    uint64_t login_sequence;
    bool are_logins_tested; /* of the file whose test has just ended */
    int status;
    struct memory memory;
};

/* Run until told to end. Returns the exit status. conf is taken. */
int supervisor_run(struct conf *conf, const char *conf_path, const char *build);

/* Is this ephord one that only looks? */
static inline bool supervisor_observes(const struct supervisor *s)
{
    return s->has_cluster && s->cluster.is_observer;
}

static inline bool child_is_monitor(const struct child *child)
{
    return child->role == EPHOR__ROLE__ACTOR && child->instance == MONITOR_INSTANCE;
}

/* reload.c */
void supervisor_apply(struct supervisor *supervisor,
                      const Ephor__PolicyApply *apply);                   /* NULL: SIGHUP */
int reload_open_cluster(struct supervisor *supervisor, struct errbuf *e); /* at the start */

/* reload_socket.c */
void reload_socket_open(struct supervisor *supervisor);
void reload_socket_close(struct supervisor *supervisor);
int reload_socket_request(pid_t pid); /* Prints the result, and returns the exit status. */

/* children.c */
void children_init(struct supervisor *supervisor);
void children_start(struct supervisor *supervisor);
void children_reap(struct supervisor *supervisor);
void children_watch(struct supervisor *supervisor); /* end those that hang */
void children_close(struct supervisor *supervisor);

/* key_watch.c */
void key_watch_reset(struct supervisor *supervisor); /* the actor is about to get the SSH files */
void key_watch_compare(struct supervisor *supervisor);

/* token_watch.c */
void token_watch_reset(struct supervisor *s); /* The children are about to get the tokens. */
void token_watch_compare(struct supervisor *s);

/* credential_tests.c; `fresh` NULL: only the SSH files have changed. `then` may be called at once.
 */
void logins_test(struct supervisor *supervisor, struct conf *fresh, const Ephor__PolicyApply *apply,
                 logins_then *then);
void logins_on_result(struct supervisor *supervisor, const Ephor__LoginResult *result);
void logins_watch(struct supervisor *supervisor);
void logins_cancel(struct supervisor *supervisor, enum login_purpose purpose);
void logins_close(struct supervisor *supervisor);

/* names.c */
int names_open_dir(const struct child *child); /* Returns a descriptor, or -1. */
void names_on_state(struct child *child, const Ephor__ResolverState *state);
void names_report(struct supervisor *s); /* Sends the sum to the quorum process. */

/* programs.c */
int programs_open(struct supervisor *supervisor, struct errbuf *e);
void programs_close(struct supervisor *supervisor);
pid_t programs_start(const struct supervisor *supervisor, Ephor__Role role, uint32_t instance,
                     const char *user, int control_fd); /* 0: no */

/* offer.c; apply is NULL if no operator waits for it */
void offer_digest(const struct conf *conf, char digest[DIGEST_SIZE]);
void offer_send(struct supervisor *supervisor, const struct conf *conf, bool asked,
                const Ephor__PolicyApply *apply);
void offer_refuse(struct supervisor *supervisor, const Ephor__PolicyApply *apply, const char *text);
void offer_require_restart(struct supervisor *supervisor, const Ephor__PolicyApply *apply,
                           const char *setting);
void offer_on_reply(struct supervisor *supervisor, const Ephor__PolicyReply *reply);
void offer_compare(struct supervisor *supervisor);       /* regularly: was the file edited since? */
void offer_on_new_policy(struct supervisor *supervisor); /* The file may contain it already. */
/* Updates access_trouble for a configuration that is not settled. Returns true if it changed. */
bool offer_check_access(struct supervisor *supervisor, const struct conf *conf);
void offer_share(struct supervisor *supervisor, int fd); /* the policy in force; taken, -1: none */

/* listeners.c */
int listeners_open(struct supervisor *supervisor, struct errbuf *e);
int listeners_open_ctl(const struct supervisor *s, struct errbuf *e); /* a descriptor, or -1 */
void listeners_close(struct supervisor *supervisor);

/* address_wait.c. It returns when this machine has all addresses, or with is_stopping. */
int address_wait_run(struct supervisor *s, struct errbuf *e);

/* setup.c */
void setup_find_operators(struct supervisor *supervisor); /* once for each configuration */
void setup_send(struct child *child, int names_fd); /* Only the first one has that; else -1. */
void children_setup(struct supervisor *s);          /* Sends it to all children, after a reload. */
void children_setup_role(struct supervisor *s, Ephor__Role role);
bool children_need_root(const struct supervisor *s, const struct conf *fresh);

/* stop.c. In an orderly stop the quorum process may first extend leases (quorum/orderly_stop.h). */
void supervisor_stop(struct supervisor *s, bool is_orderly);
void supervisor_give_up(struct supervisor *s, int status);
void supervisor_stop_children(struct supervisor *s); /* They are killed after a time limit. */
void supervisor_on_stop_limit(void *data);
void supervisor_end_if_gone(struct supervisor *s);
void children_kill(struct supervisor *s);

/* report.c */
void children_report(struct supervisor *s, Ephor__Role role, const Ephor__Message *m,
                     int fd);                    /* -1: none */
void supervisor_on_change(struct supervisor *s); /* Informs systemd and the status process. */
void reload_report(struct supervisor *s);        /* Sends the last result to the status process. */
void reload_note(struct supervisor *s, bool ok, const char *text); /* Records and sends it. */
void reload_socket_answer(struct supervisor *s); /* Answers all clients if the result is known. */
void reload_answer_client(int fd, int status, const char *prefix, const char *text);

#endif
