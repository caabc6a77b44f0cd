/* Every kind of check against real servers, its own and those of others: it answers, it is another
 * one, it is slow, it hangs, it refuses connections. Nobody is taken for somebody else, and people
 * are told who it is. */
#include "checks/kinds.h"
#include "tests/harness/harness.h"
#include "tests/harness/wait.h"
#include "tests/unit/proxy_fixture.h"
#include "tests/unit/town_fixture.h"

#include <ctype.h>

enum { TOLD_MS = 20000, SILENT_MS = 150 };

static struct observe t;
static struct town town;

/* Those who wait to be greeted, and those who speak first. With "+" it logs in. */
#define LISTENERS "ftp imap mysql pop3 smtp mysql+ "
#define SPEAKERS "etcd http ldap memcached postgres prometheus redis ssh postgres+ "

static const struct {
    const char *kind;
    const char *says;    /* what people are told of it ... */
    const char *told_by; /* ... by these; for others it may be silent */
} servers[TOWN_SERVERS] = {
    [TOWN_HTTP] = {"http", "'HTTP/1.1 400 Bad Request'",
                   "ldap memcached postgres redis ssh zookeeper postgres+ "},
    [TOWN_REDIS] = {"redis", "'-ERR unknown command", "memcached "},
    [TOWN_MEMCACHED] = {"memcached", "'ERROR'", "redis "},
    [TOWN_SSH] = {"ssh", "'SSH-2.0-OpenSSH", LISTENERS SPEAKERS},
    [TOWN_LDAP] = {"ldap", "the server closed the connection", "http etcd postgres prometheus "},
    [TOWN_FTP] = {"ftp", "'220 (vsFTPd", LISTENERS SPEAKERS},
    [TOWN_IMAP] = {"imap", "'* OK ", LISTENERS SPEAKERS},
    [TOWN_POP3] = {"pop3", "'+OK Dovecot", LISTENERS SPEAKERS},
    [TOWN_SMTP] = {"smtp", "'220 ", LISTENERS SPEAKERS},
    [TOWN_MYSQL] = {"mysql", "a greeting of MySQL", LISTENERS SPEAKERS},
    [TOWN_POSTGRES] = {"postgres", "the server closed the connection",
                       "etcd http ldap memcached prometheus redis ssh tls zookeeper "},
};

static const char *const kinds[] = {
    "etcd",       "ftp",   "http", "imap", "ldap", "memcached", "mysql",     "pop3",   "postgres",
    "prometheus", "redis", "smtp", "ssh",  "tcp",  "tls",       "zookeeper", "mysql+", "postgres+",
};
enum { KINDS = sizeof(kinds) / sizeof(kinds[0]) };

struct asked { /* one kind at one server */
    const char *kind;
    int server;
    uint16_t port; /* 0: the server's */
    bool is_own, is_told;
    uint32_t timeout_ms;
    size_t *left;
    struct observation o;
};

static void start_town(void)
{
    town_start(&town, "test_strangers");
}

static void stop_town(void)
{
    town_stop(&town);
}

static void set_up(void)
{
    observe_init(&t);
    t.context.kinds = kinds_new(TEST_MODULES);
    for (int i = 0; i < TOWN_SERVERS; i++)
        box_wait(&t, &town.box, town.ports[i]);
}

static void tear_down(void)
{
    observe_close(&t);
    kinds_free(t.context.kinds);
}

static void on_told(void *data, const struct observation *o)
{
    struct asked *asked = data;
    asked->o = *o;
    --*asked->left;
}

static bool are_all_told(void *data)
{
    return *(size_t *)data == 0;
}

static void start_asking(struct asked *asked)
{
    char type[32], url[64], expect[] = "expect=hello", query[] = "query=up",
                            user[] = "user=postgres";
    char *params[1] = {strcmp(asked->kind, "tcp") == 0 ? expect : query};
    size_t size = strcspn(asked->kind, "+");
    snprintf(type, sizeof(type), "%.*s", (int)size, asked->kind);
    uint16_t port = asked->port == 0 ? town.ports[asked->server] : asked->port;
    Ephor__Check check = box_check(&town.box, type, port);
    if (asked->kind[size] == '+')
        params[0] = user;
    check.params = params;
    check.n_params = 1;
    check.timeout_ms = asked->timeout_ms;
    if (strcmp(type, "http") == 0) {
        snprintf(url, sizeof(url), "http://127.0.0.1:%u/", (unsigned)port);
        check.kind = EPHOR__CHECK_KIND__HTTP;
        check.url = url;
        check.http_status_min = 200;
        check.http_status_max = 499;
    }
    ck_assert_ptr_nonnull(check_start(&t.context, &check, on_told, asked));
}

/* At once: most are as quick as their server, and the others wait beside each other. */
static void ask_all(struct asked *all, size_t count)
{
    size_t left = count;
    for (size_t i = 0; i < count; i++) {
        all[i].left = &left;
        start_asking(&all[i]);
    }
    ck_assert(wait_until(t.context.loop, are_all_told, &left, 2 * TOLD_MS));
}

static bool has_word(const char *words, const char *word)
{
    char whole[32];
    snprintf(whole, sizeof(whole), "%s ", word);
    const char *at = strstr(words, whole);
    return at != NULL && (at == words || at[-1] == ' ');
}

/* One line that anybody can read. */
static bool is_readable(const char *text)
{
    for (const char *c = text; *c != '\0'; c++)
        if (!isprint((unsigned char)*c))
            return false;
    return strlen(text) >= 10;
}

static void judge(const struct asked *asked)
{
    const struct observation *o = &asked->o;
    bool is_witness = strcmp(asked->kind, "prometheus") == 0;
    Ephor__State wanted = asked->is_own ? EPHOR__STATE__STATE_OK
                          : is_witness  ? EPHOR__STATE__STATE_UNKNOWN
                                        : EPHOR__STATE__STATE_CRITICAL;
    bool is_told = !asked->is_told || strstr(o->output, servers[asked->server].says) != NULL;
    ck_assert_msg(o->state == wanted && is_told && is_readable(o->output),
                  "%s asked a server of %s: state %d, reason '%s', output '%s'", asked->kind,
                  servers[asked->server].kind, o->state, o->reason, o->output);
}

static bool is_kind_of(const char *kind, int server)
{
    return strncmp(kind, servers[server].kind, strcspn(kind, "+")) == 0;
}

static bool is_built(const char *kind)
{
    char path[256];
    size_t size = strcspn(kind, "+");
    snprintf(path, sizeof(path), "%s/%.*s.so", TEST_MODULES, (int)size, kind);
    return kind[size] == '\0' || access(path, R_OK) == 0;
}

TEST(nobody_is_taken_for_somebody_else)
{
    static struct asked all[TOWN_SERVERS * KINDS];
    size_t count = 0;
    for (int i = 0; i < TOWN_SERVERS; i++)
        for (size_t j = 0; j < KINDS; j++) {
            bool is_same = is_kind_of(kinds[j], i);
            bool is_own = is_same && strchr(kinds[j], '+') == NULL;
            bool is_told = has_word(servers[i].told_by, kinds[j]) && !is_same;
            if (is_built(kinds[j]) && (is_own || !is_same))
                all[count++] =
                    (struct asked){.kind = kinds[j],
                                   .server = i,
                                   .is_own = is_own,
                                   .is_told = is_told,
                                   .timeout_ms = is_own || is_told ? TOLD_MS : SILENT_MS};
        }
    ask_all(all, count);
    for (size_t i = 0; i < count; i++)
        judge(&all[i]);
}

TEST(slow_servers)
{
    static const struct {
        enum pace pace;
        uint32_t timeout_ms;
        Ephor__State state;
        const char *reason, *text;
    } cases[] = {
        {PACE_LATE, 700, EPHOR__STATE__STATE_CRITICAL, "hung", "no answer within 700ms"},
        {PACE_BYTES, TOLD_MS, EPHOR__STATE__STATE_OK, "", ""},
        {PACE_HALF, 700, EPHOR__STATE__STATE_CRITICAL, "hung", "within 700ms"},
        {PACE_BREAK, TOLD_MS, EPHOR__STATE__STATE_CRITICAL, "closed", ""},
    };
    static struct asked all[4 * KINDS];
    pid_t pids[4 * KINDS];
    size_t count = 0;
    for (size_t j = 0; j < 4 * KINDS; j++) {
        int server = 0;
        const char *kind = kinds[j / 4];
        while (server < TOWN_SERVERS && !is_kind_of(kind, server))
            server++;
        if (server == TOWN_SERVERS || !is_built(kind))
            continue;
        all[count] =
            (struct asked){.kind = kind, .server = server, .timeout_ms = cases[j % 4].timeout_ms};
        pids[count] = proxy_start(&all[count].port, town.ports[server], cases[j % 4].pace);
        count++;
    }
    ask_all(all, count);
    for (size_t i = 0; i < count; i++) {
        const struct observation *o = &all[i].o;
        server_stop(pids[i]);
        ck_assert_msg(o->state == cases[i % 4].state &&
                          strcmp(o->reason, cases[i % 4].reason) == 0 &&
                          strstr(o->output, cases[i % 4].text) != NULL && is_readable(o->output),
                      "%s, pace %zu: state %d, reason '%s', output '%s'", all[i].kind, i % 4,
                      o->state, o->reason, o->output);
    }
}

/* Until the kernel has stopped it: it is no child of this process. */
static void pause_server(pid_t pid)
{
    char path[64], line[256] = "";
    int64_t end_ms = now_mono_ms() + SERVER_START_MS;
    snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
    kill(pid, SIGSTOP);
    while (strstr(line, ") T ") == NULL) {
        FILE *file = fopen(path, "r");
        ck_assert_ptr_nonnull(file);
        ck_assert_ptr_nonnull(fgets(line, sizeof(line), file));
        fclose(file);
        run_step(NULL, end_ms, "the server to stop");
    }
}

TEST(they_hang_and_go)
{
    static const int victims[] = {TOWN_HTTP, TOWN_REDIS, TOWN_MEMCACHED, TOWN_SSH};
    enum { VICTIMS = sizeof(victims) / sizeof(victims[0]) };
    struct asked all[VICTIMS];
    for (int i = 0; i < VICTIMS; i++) {
        pause_server(town.pids[victims[i]]);
        all[i] = (struct asked){
            .kind = servers[victims[i]].kind, .server = victims[i], .timeout_ms = 200};
    }
    ask_all(all, VICTIMS);
    for (int i = 0; i < VICTIMS; i++) {
        ASSERT_OBSERVED(&all[i].o, CRITICAL, "hung", "connected, but no answer within 200ms");
        kill(town.pids[victims[i]], SIGKILL);
        Ephor__Check check = box_check(&town.box, "tcp", town.ports[victims[i]]);
        observe_until(&t, &check, "refused");
    }
    ask_all(all, VICTIMS);
    for (int i = 0; i < VICTIMS; i++)
        ASSERT_OBSERVED(&all[i].o, CRITICAL, "refused", "connection refused");
}

static bool prepare_suite(void)
{
    return town_is_complete();
}

SUITE(.prepare = prepare_suite, .setup_once = start_town, .teardown_once = stop_town,
      .setup = set_up, .teardown = tear_down);
