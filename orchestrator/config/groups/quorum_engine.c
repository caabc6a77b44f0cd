#include "orchestrator/config/groups/quorum_engine.h"

#include "orchestrator/base/text.h"
#include "orchestrator/config/builder/build.h"
#include "orchestrator/config/rules/rules.h"

#include <string.h>

struct engine_rules {
    const char *name;
    const char *settings; /* that it takes */
    const char *example;  /* of an endpoint */
    uint32_t session_ms;  /* the shortest that servers with default settings grant */
    uint32_t late_ms;     /* by which they may end a session late */
    void (*check_endpoint)(struct conf_issues *issues, const struct conf_scope *quorum,
                           struct conf_value *endpoint);
};

static const char *const settings[] = {"endpoints",   "prefix", "session",  "user",
                                       "secret_file", "tls_ca", "tls_cert", "tls_key"};

static struct conf_value *own(const struct conf_scope *quorum, const char *name)
{
    return conf_value_child(quorum->own, name);
}

static void check_etcd_endpoint(struct conf_issues *issues, const struct conf_scope *quorum,
                                struct conf_value *url)
{
    conf_rules_url(issues, url);
    if (strchr(url->text, '@') != NULL)
        conf_issue(issues, url, NULL, "has a user in it; set quorum.user and quorum.secret_file");
    else if (text_starts_with(url->text, "http://") &&
             (own(quorum, "tls_cert") != NULL || own(quorum, "tls_ca") != NULL))
        conf_issue(issues, url, NULL, "would not use the certificates of quorum; write https://");
}

static void check_zookeeper_endpoint(struct conf_issues *issues, const struct conf_scope *quorum,
                                     struct conf_value *endpoint)
{
    char host[CONF_ENDPOINT_SIZE], quote[CONF_QUOTE_SIZE];
    uint16_t port;
    (void)quorum;
    if (strpbrk(endpoint->text, "/, ") != NULL ||
        !text_split_port(endpoint->text, host, sizeof(host), &port))
        conf_issue(issues, endpoint, NULL, "'%s' is not one host:port, such as \"zk1:2181\"",
                   conf_text_quote(endpoint->text, quote));
}

static void check_disk(struct conf_issues *issues, const struct conf_scope *quorum,
                       struct conf_value *path)
{
    struct conf_value *disks = own(quorum, "endpoints");
    char quote[CONF_QUOTE_SIZE];
    if (path->text[0] != '/')
        conf_issue(issues, path, NULL, "'%s' is not an absolute path",
                   conf_text_quote(path->text, quote));
    else if (disks->count != 1 && disks->count != 3 && !disks->is_bad)
        conf_issue(issues, disks, NULL, "names %u disks; a quorum has one or three", disks->count);
}

static const struct engine_rules *rules_of(const struct conf_scope *quorum)
{
    static const struct engine_rules engines[] = {
        {"raft", "", "", 0, 0, NULL},
        {"etcd", "endpoints prefix session user secret_file tls_ca tls_cert tls_key",
         "https://etcd1.example.org:2379", 2000, 500, check_etcd_endpoint},
        {"zookeeper", "endpoints prefix session user secret_file", "zk1.example.org:2181", 4000, 0,
         check_zookeeper_endpoint},
        {"disk", "endpoints session", "/dev/disk/by-id/wwn-0x6001405a", 1000, 300, check_disk},
    };
    const struct conf_value *name = own(quorum, "engine");
    for (size_t i = 0; i < sizeof(engines) / sizeof(engines[0]); i++)
        if (name == NULL || (name->kind == CONF_STRING && strcmp(name->text, engines[i].name) == 0))
            return &engines[i];
    return NULL; /* told by the validator */
}

static uint32_t session_ms_of(const struct conf_scope *quorum, const struct engine_rules *engine)
{
    const struct conf_value *session = conf_setting(quorum, "session");
    return session == NULL || engine->session_ms == 0 ? engine->session_ms
                                                      : (uint32_t)session->number;
}

static void check_pair(struct conf_issues *issues, const struct conf_scope *quorum, const char *one,
                       const char *other)
{
    struct conf_value *first = own(quorum, one), *second = own(quorum, other);
    if ((first == NULL) != (second == NULL))
        conf_issue(issues, first != NULL ? first : second, NULL, "needs quorum.%s as well",
                   first != NULL ? other : one);
}

static void check_endpoints(struct conf_issues *issues, const struct conf_scope *quorum,
                            const struct engine_rules *engine)
{
    struct conf_value *endpoints = own(quorum, "endpoints");
    if (endpoints != NULL && (endpoints->is_bad || !conf_value_is_sequence(endpoints)))
        return;
    if (endpoints == NULL || endpoints->count == 0)
        conf_issue(issues, own(quorum, "engine"), NULL,
                   "needs quorum.endpoints, such as [ \"%s\" ]", engine->example);
    CONF_EACH_TEXT(endpoint, endpoints)
    {
        if (strlen(endpoint->text) >= CONF_ENDPOINT_SIZE)
            conf_issue(issues, endpoint, NULL, "is longer than %d bytes", CONF_ENDPOINT_SIZE - 1);
        else if (!conf_is_repeated(issues, endpoints, endpoint))
            engine->check_endpoint(issues, quorum, endpoint);
    }
}

static void check_prefix(struct conf_issues *issues, const struct conf_scope *quorum)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
    struct conf_value *prefix = conf_setting(quorum, "prefix");
    bool is_path = true;
    if (prefix == NULL)
        return;
    for (const char *at = prefix->text; *at != '\0'; at++)
        is_path &= *at == '/' ? at[1] != '\0' && strchr(letters, at[1]) != NULL
                              : strchr(letters, *at) != NULL || strchr("_-.", *at) != NULL;
    if (!is_path || prefix->text[0] != '/')
        conf_issue(issues, prefix, NULL,
                   "must be a path such as \"/ephor/shop\", of letters, digits, '_', '-' and '.'");
}

void conf_timing(const struct conf_doc *doc, uint32_t *election_ms, uint32_t *heartbeat_ms)
{
    static const uint32_t profiles[][2] = {{300, 50}, {2500, 400}}; /* lan, wan */
    struct conf_scope scope = conf_scope_top(doc, "quorum");
    int profile = conf_setting_is(&scope, "timing", "wan");
    const struct conf_value *election = conf_setting(&scope, "election");
    const struct conf_value *heartbeat = conf_setting(&scope, "heartbeat");
    *election_ms = election == NULL ? profiles[profile][0] : (uint32_t)election->number;
    *heartbeat_ms = heartbeat != NULL  ? (uint32_t)heartbeat->number
                    : election != NULL ? *election_ms / 6
                                       : profiles[profile][1];
}

/* The leader keeps its session alive with its heartbeats, and must be able to miss some. */
static void check_session(struct conf_issues *issues, const struct conf_scope *quorum,
                          const struct engine_rules *engine)
{
    uint32_t election_ms, heartbeat_ms, session_ms = session_ms_of(quorum, engine);
    struct conf_value *at = own(quorum, own(quorum, "session") != NULL ? "session" : "engine");
    conf_timing(quorum->doc, &election_ms, &heartbeat_ms);
    if (session_ms % 1000 != 0)
        conf_issue(issues, at, NULL, "'%s' is not a whole number of seconds", at->text);
    else if (session_ms < 2 * election_ms)
        conf_issue(issues, at, NULL,
                   "a session of %u ms does not fit an election timeout of %u ms: set "
                   "quorum.session to at least %us",
                   session_ms, election_ms, (2 * election_ms + 999) / 1000);
}

void conf_rules_engine(struct conf_issues *issues, struct conf_doc *doc)
{
    struct conf_scope quorum = conf_scope_top(doc, "quorum");
    const struct engine_rules *engine = rules_of(&quorum);
    /* With engine = "raft" written out, they may stay for another time. */
    if (engine == NULL || (engine->check_endpoint == NULL && own(&quorum, "engine") != NULL))
        return;
    for (size_t i = 0; i < sizeof(settings) / sizeof(settings[0]); i++)
        if (own(&quorum, settings[i]) != NULL && !text_has_word(engine->settings, settings[i]))
            conf_issue(issues, own(&quorum, settings[i]), NULL,
                       "is not used by the engine \"%s\"; remove it, or set quorum.engine",
                       engine->name);
    if (engine->check_endpoint == NULL)
        return;
    check_endpoints(issues, &quorum, engine);
    check_prefix(issues, &quorum);
    check_session(issues, &quorum, engine);
    check_pair(issues, &quorum, "user", "secret_file");
    check_pair(issues, &quorum, "tls_cert", "tls_key");
}

uint32_t conf_engine_delay_ms(const struct conf_doc *doc)
{
    struct conf_scope quorum = conf_scope_top(doc, "quorum");
    const struct engine_rules *engine = rules_of(&quorum);
    return engine == NULL ? 0 : session_ms_of(&quorum, engine) + engine->late_ms;
}

/* The next leader must have taken over before the leases that the last one gave run out: a fifth of
 * one may be over, an election takes up to twice its timeout, and then comes the first line. An
 * external engine has to give up the last leader before. */
uint32_t conf_shortest_lease_ms(uint32_t election_ms, uint32_t heartbeat_ms, uint32_t engine_ms)
{
    return 3 * election_ms + 2 * heartbeat_ms + engine_ms + engine_ms / 4;
}

static void copy_path(struct conf_issues *issues, const struct conf_scope *quorum, const char *name,
                      char to[CONF_ENGINE_PATH_SIZE])
{
    const char *path = conf_setting_path(quorum, name);
    if (!text_copy(to, CONF_ENGINE_PATH_SIZE, path))
        conf_issue(issues, conf_setting(quorum, name), NULL, "%.300s is longer than %d bytes", path,
                   CONF_ENGINE_PATH_SIZE - 1);
}

void conf_build_engine(struct conf_issues *issues, struct conf_doc *doc, struct conf_engine *engine)
{
    struct conf_scope quorum = conf_scope_top(doc, "quorum");
    const struct engine_rules *rules = rules_of(&quorum);
    const struct conf_value *endpoints = own(&quorum, "endpoints");
    if (rules->check_endpoint == NULL)
        return;
    text_copy(engine->place.name, sizeof(engine->place.name), rules->name);
    CONF_EACH_TEXT(endpoint, endpoints)
    text_copy(engine->place.endpoints[engine->place.endpoint_count++], CONF_ENDPOINT_SIZE,
              endpoint->text);
    text_copy(engine->place.prefix, sizeof(engine->place.prefix),
              own(&quorum, "prefix") == NULL ? "/ephor" : conf_setting_text(&quorum, "prefix"));
    engine->place.session_ms = session_ms_of(&quorum, rules);
    text_copy(engine->user, sizeof(engine->user), conf_setting_text(&quorum, "user"));
    copy_path(issues, &quorum, "secret_file", engine->secret_path);
    copy_path(issues, &quorum, "tls_ca", engine->tls_ca_path);
    copy_path(issues, &quorum, "tls_cert", engine->tls_cert_path);
    copy_path(issues, &quorum, "tls_key", engine->tls_key_path);
}
