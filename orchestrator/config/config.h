/* The configuration: libconfig text, checked against one table, with every error in one pass.
 * A struct conf is immutable. Its two halves: the policy (what all controllers must agree on; it
 * becomes a fact) and the local settings of this controller (listen addresses, paths, secrets). */
#ifndef CONFIG_CONFIG_H
#define CONFIG_CONFIG_H

#include "orchestrator/base/buf.h"
#include "orchestrator/base/err.h"
#include "orchestrator/proto/ephor.pb-c.h"
#include "orchestrator/proto/shared_bytes.h"

#include <stdbool.h>
#include <stdint.h>

enum {
    CONF_LISTEN_MAX = 8,
    CONF_OPERATORS_MAX = 256,
    CONF_CANARIES_MAX = 16,
    CONF_PUSHES_MAX = 8,
    CONF_HTTP_NAMES_MAX = 16,
    CONF_LOGIN_GROUPS_MAX = 1000, /* of one role */
    CONF_PAGE_URL_MAX = 180,      /* a link has a name behind it, and 255 bytes */
};

struct conf_listen {
    char address[64]; /* IP literal */
    uint16_t port;
};

struct conf_ssh { /* node "" is the default */
    const char *node;
    const char *key_path;
    const char *known_hosts_path;
    const char *jump; /* "": none */
};

struct conf_push { /* where metrics are pushed */
    char name[48], url[1024], job[48], user[256];
    char secret_path[1024], tls_ca[1024], tenant[151]; /* "" = none */
    Ephor__PushKind kind;
    uint32_t interval_ms, timeout_ms, buffer_mib;
};

struct conf_history { /* of the status process */
    char dir[272];    /* in state_dir */
    int64_t keep_ms, keep_results_ms;
    int64_t size_max; /* bytes */
    uint32_t series_max;
    int64_t series_size_max; /* bytes */
};

enum { CONF_ENDPOINTS_MAX = 9, CONF_ENDPOINT_SIZE = 256, CONF_ENGINE_PATH_SIZE = 256 };

struct conf_engine {   /* an external one */
    struct {           /* a change needs a restart */
        char name[16]; /* "" = Raft */
        char endpoints[CONF_ENDPOINTS_MAX][CONF_ENDPOINT_SIZE];
        char prefix[128];
        uint32_t endpoint_count, session_ms;
    } place;
    char user[128]; /* "" = none; likewise the paths */
    char secret_path[CONF_ENGINE_PATH_SIZE], tls_ca_path[CONF_ENGINE_PATH_SIZE];
    char tls_cert_path[CONF_ENGINE_PATH_SIZE], tls_key_path[CONF_ENGINE_PATH_SIZE];
};

enum { CONF_ROLES = 6, CONF_USER_SIZE = 64 }; /* by Ephor__Role */

struct conf_logo {    /* It belongs to the configuration. */
    const char *type; /* NULL = none */
    uint8_t *bytes;
    size_t size;
};

struct conf_local {
    char state_dir[256];
    char cluster_dir[256];
    char modules_dir[256];    /* shared objects with kinds of checks */
    char controller_name[48]; /* when it is alone */
    uint32_t election_ms, heartbeat_ms, shortest_lease_ms;
    bool has_fast_profile, has_fast_elections; /* the second: if that is selected */
    struct conf_engine engine;
    char ctl_socket[108];                   /* path of the local API socket */
    char users[CONF_ROLES][CONF_USER_SIZE]; /* name or number; used when started as root */
    bool has_user[CONF_ROLES];              /* of its own, in the configuration */
    enum { CONF_LOG_ERROR, CONF_LOG_WARNING, CONF_LOG_INFO, CONF_LOG_DEBUG } log_level;
    struct conf_listen http[CONF_LISTEN_MAX];
    uint32_t http_count;
    char page_url[CONF_PAGE_URL_MAX + 1];                         /* "" = none */
    char passive_secret_path[256];                                /* "" = none */
    char tokens_path[256], tls_cert_path[256], tls_key_path[256]; /* likewise */
    bool read_needs_token, takes_insecure_tokens;
    char http_names[CONF_HTTP_NAMES_MAX][256]; /* "*": any */
    uint32_t http_name_count;
    struct conf_logo logo;
    Ephor__LoginSetup *login;                        /* without its secrets; NULL: none */
    struct conf_listen agent_check[CONF_LISTEN_MAX]; /* for HAProxy */
    uint32_t agent_check_count;
    struct conf_listen public_listen[CONF_LISTEN_MAX];
    uint32_t public_listen_count;
    uint32_t perfdata_series_max;
    bool perfdata_thresholds;
    struct conf_push pushes[CONF_PUSHES_MAX];
    uint32_t push_count;
    char heartbeat_url[1024]; /* "" = none */
    uint32_t heartbeat_interval_ms;
    bool heartbeat_by_leader;
    char operators[CONF_OPERATORS_MAX][64]; /* user names or numbers that may act */
    uint32_t operator_count;
    char operator_group[64]; /* "" = none */
    char canaries[CONF_CANARIES_MAX][256];
    uint32_t canary_count;
    struct conf_history history;
    uint32_t checkers; /* processes; 0: see conf_checkers */
    uint32_t stop_lease_ms;
    uint32_t checks_running_max; /* plugins in each of them; 0: see conf_programs_max */
    struct conf_ssh *ssh;
    uint32_t ssh_count;
    const char **check_secrets; /* paths that checks name */
    uint32_t check_secret_count;
};

struct conf;

/* One line an error, "file:line: path: what", sorted by place; warnings likewise, with "warning: "
 * before the path. */
struct conf_report {
    struct buf errors;
    struct buf warnings;
    uint32_t error_count;
    uint32_t warning_count;
};

void conf_report_init(struct conf_report *report);
void conf_report_close(struct conf_report *report);

/* Read, merge and check the file at path and what it includes. On success *conf is the caller's;
 * otherwise it is NULL and report->error_count > 0. */
int conf_load(const char *path, struct conf **conf, struct conf_report *report);

/* CONF_ELSEWHERE: judge the text alone, as for another machine. Plugins, keys and other files that
 * it names are not looked at. */
enum { CONF_ELSEWHERE = 1 };
int conf_load_flags(const char *path, unsigned flags, struct conf **conf,
                    struct conf_report *report);

/* Judges a text that includes no files, as CONF_ELSEWHERE does. */
int conf_load_text(const struct buf *text, struct conf **conf, struct conf_report *report);

/* The usual directory of included files, next to the main file. */
#define CONF_PARTS_DIR "conf.d"

/* This follows the name of a setting in the refusal of a trial. Releases up to 0.3.0 depend on
 * these words. */
#define CONF_NEEDS_RESTART " changed: ephord has to be restarted"

struct conf_part {
    const char *path, *place;
};

/* Like conf_load, as if the file part->path had been copied to part->place. */
int conf_load_part(const char *path, const struct conf_part *part, struct conf **conf,
                   struct conf_report *report);
void conf_free(struct conf *conf);

const Ephor__Policy *conf_policy(const struct conf *conf);

/* The policy as bytes, of which there is one digest; and as it can be sent. Both are borrowed. */
const ProtobufCBinaryData *conf_packed(const struct conf *conf);
const struct shared_bytes *conf_shared(const struct conf *conf);

/* If these are the same bytes, keep them in place of its own: one copy less. */
void conf_share(struct conf *conf, struct shared_bytes *policy);

/* It stays in use for long: forget all but the packed policy, its nodes, fences and VIPs, and the
 * local half. It cannot be dumped any more. */
void conf_settle(struct conf *conf);

/* The common part of its files, as StoredFiles has it. It is empty before conf_settle. */
const ProtobufCBinaryData *conf_files(const struct conf *conf);

const struct conf_local *conf_local(const struct conf *conf);

/* Whom the process of a role becomes. False: it has no user of its own, and should have one. */
bool conf_choose_user(const struct conf_local *local, Ephor__Role role, char user[CONF_USER_SIZE]);

/* The user whose group a process joins when it runs as `user`, the result of conf_choose_user; or
 * "". That keeps files of the group of local.user usable, except for plugins. */
const char *conf_group_user(const struct conf_local *local, Ephor__Role role, const char *user);

/* Returns true if a node has the transport "local", for which the actor stays root. */
bool conf_has_local_node(const struct conf *conf);

/* How many checkers there are to be on this machine as it is now. */
uint32_t conf_checkers(const struct conf_local *local);

/* How many plugins may run at once in each of so many. */
uint32_t conf_programs_max(const struct conf_local *local, uint32_t checkers);

/* The effective configuration as libconfig text (loads again to the same), every setting with a
 * comment "# file:line" or "# default". Secrets are paths only, so nothing is hidden. */
void conf_dump(const struct conf *conf, struct buf *out);

/* The table itself: every setting with type, range, default and help; for ephor.conf(5). */
void conf_print_schema(struct buf *out);

#endif
