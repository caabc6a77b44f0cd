/* The role that each route needs. A new route fails here until it has a row or is only for
 * reading. */
#include "tests/access/controller.h"

#define LOCAL "local : { operators = [\"71000\"]; operator_group = \"71500\"; };"

enum { OPERATOR = 71000, GROUP = 71500, STRANGER = 74711 };

static const struct guarded {
    const char *line;
    enum token_role role;
    const char *body; /* With one, the request has to reach the process that executes it. */
} guarded[] = {
    {"GET /api/v1/simulate", TOKEN_READ, NULL},
    {"GET /api/v1/config/policy", TOKEN_OPERATE, NULL},
    {"GET /api/v1/config/files", TOKEN_OPERATE, NULL},
    {"GET /api/v1/config/state", TOKEN_OPERATE, NULL},
    {"GET /api/v1/tokens", TOKEN_ADMIN, NULL},
    {"GET /actions/x", TOKEN_OPERATE, NULL},
    {"POST /act", TOKEN_OPERATE, "what=pause"},
    {"POST /api/v1/acknowledge", TOKEN_OPERATE, "{\"object\":\"web\"}"},
    {"POST /api/v1/announce", TOKEN_OPERATE, NULL},
    {"POST /api/v1/command", TOKEN_OPERATE, NULL},
    {"POST /api/v1/command-error", TOKEN_OPERATE, NULL},
    {"POST /api/v1/discovery/accept", TOKEN_OPERATE, "{\"source\":\"a\"}"},
    {"POST /api/v1/downtime", TOKEN_OPERATE, "{\"object\":\"web\"}"},
    {"POST /api/v1/failover", TOKEN_OPERATE, "{\"service\":\"web\"}"},
    {"POST /api/v1/fence", TOKEN_OPERATE, "{\"node\":\"n1\",\"done\":true}"},
    {"POST /api/v1/maintenance", TOKEN_OPERATE, "{\"node\":\"n1\",\"on\":true}"},
    {"POST /api/v1/notify/test", TOKEN_OPERATE, NULL},
    {"POST /api/v1/passive", TOKEN_OPERATE, "n1\tjob\t0\tfine\n"},
    {"POST /api/v1/pause", TOKEN_OPERATE, ""},
    {"POST /api/v1/adopt", TOKEN_OPERATE, "{\"service\":\"web\"}"},
    {"POST /api/v1/hand-back", TOKEN_OPERATE, "{\"service\":\"web\"}"},
    {"POST /api/v1/recheck", TOKEN_OPERATE, "{\"object\":\"web\"}"},
    {"POST /api/v1/restart", TOKEN_OPERATE, "{\"service\":\"web\"}"},
    {"POST /api/v1/stop", TOKEN_OPERATE, "{\"service\":\"web\"}"},
    {"POST /api/v1/start", TOKEN_OPERATE, "{\"service\":\"web\"}"},
    {"POST /api/v1/resume", TOKEN_OPERATE, ""},
    {"POST /api/v1/roll/cancel", TOKEN_OPERATE, ""},
    {"POST /api/v1/roll/pause", TOKEN_OPERATE, ""},
    {"POST /api/v1/roll/preview", TOKEN_ADMIN, NULL},
    {"POST /api/v1/roll/resume", TOKEN_ADMIN, ""},
    {"POST /api/v1/roll/retry", TOKEN_ADMIN, ""},
    {"POST /api/v1/roll/skip", TOKEN_ADMIN, NULL},
    {"POST /api/v1/roll/start", TOKEN_ADMIN, NULL},
    {"POST /api/v1/cluster/add", TOKEN_ADMIN, NULL},
    {"POST /api/v1/cluster/engine", TOKEN_ADMIN, "{\"name\":\"raft\"}"},
    {"POST /api/v1/cluster/promote", TOKEN_ADMIN, "{\"name\":\"c2\"}"},
    {"POST /api/v1/cluster/remove", TOKEN_ADMIN, "{\"name\":\"c2\"}"},
    {"POST /api/v1/cluster/clear-dropped", TOKEN_ADMIN, ""},
    {"POST /api/v1/cluster/takeover", TOKEN_ADMIN, ""},
    {"POST /api/v1/cluster/tie-breaker", TOKEN_ADMIN, ""},
    {"POST /api/v1/cluster/transfer", TOKEN_ADMIN, ""},
    {"POST /api/v1/config/apply", TOKEN_ADMIN, "{\"replaces\":\"\",\"digest\":\"\"}"},
    {"POST /api/v1/config/rollback", TOKEN_ADMIN, "{\"replaces\":\"\"}"},
};

static void expect(const struct guarded *route, struct visit visit, bool is_allowed)
{
    visit.line = route->line;
    visit.body = route->body;
    int status = controller_visit(visit);
    bool is_refused = status == 401 || status == 403;
    ck_assert_msg(is_refused != is_allowed &&
                      (is_refused || route->body == NULL || status == PASSED_ON),
                  "%s with '%s': %d %.900s", route->line, visit.headers, status, controller.answer);
}

static const struct {
    const char *headers;
    int role; /* -1: none */
} clients[] = {
    {SAME_ORIGIN, -1},
    {SAME_ORIGIN BEARER("unknown"), -1},
    {SAME_ORIGIN BEARER("read"), TOKEN_READ},
    {SAME_ORIGIN BEARER("operate"), TOKEN_OPERATE},
    {SAME_ORIGIN BEARER("admin"), TOKEN_ADMIN},
    {SAME_ORIGIN BY_PROXY("guests"), -1},
    {SAME_ORIGIN BY_PROXY("staff"), TOKEN_READ},
    {SAME_ORIGIN BY_PROXY("ops"), TOKEN_OPERATE},
    {SAME_ORIGIN BY_PROXY("admins"), TOKEN_ADMIN},
};

TEST(each_route_needs_its_role, .rows = COUNT_OF(clients))
{
    controller_configure("http : {" TOKENS "}; login : {" GROUPS PROXY "};");
    for (int i = 0; i < COUNT_OF(guarded); i++, controller.passed_ms += GUESSES_MS)
        expect(&guarded[i], (struct visit){.headers = clients[_i].headers},
               clients[_i].role >= (int)guarded[i].role);
}

TEST(without_tokens_and_logins_the_network_changes_nothing)
{
    controller_configure(" ");
    for (int i = 0; i < COUNT_OF(guarded); i++)
        if (text_starts_with(guarded[i].line, "POST"))
            ck_assert_int_eq(VISIT(guarded[i].line, .headers = SAME_ORIGIN BEARER("admin")), 403);
}

static const struct {
    const char *conf;
    uid_t uid;
    gid_t gid, second_gid;
    bool is_operator;
} users[] = {
    {LOCAL, 0, 1, 0, true},
    {LOCAL, OPERATOR, 1, 0, true},
    {LOCAL, STRANGER, GROUP, 0, true},
    {LOCAL, STRANGER, 1, GROUP, true},
    {LOCAL, STRANGER, 1, 0, false},
    {LOCAL, STRANGER, 0, GROUP + 1, false},
    {LOCAL, GROUP, OPERATOR, OPERATOR, false},
    {"local : { operator_group = \"\"; };", STRANGER, 0, 0, false},
};

/* The token does not count here, because the kernel identifies the user. */
TEST(local_users_read_and_only_operators_act, .rows = COUNT_OF(users))
{
    struct visit visit = {.line = "GET /api/v1/status",
                          .headers = "",
                          .listener = "ctl",
                          .uid = users[_i].uid,
                          .gid = users[_i].gid,
                          .second_gid = users[_i].second_gid};
    controller_configure("%s http : { read = \"token\";" TOKENS "};", users[_i].conf);
    ck_assert_int_eq(controller_visit(visit), 200);
    int err = callers_judge(&controller.routes->access.callers, NULL, controller.client,
                            TOKEN_ADMIN, false, &(struct errbuf){.text = ""});
    ck_assert((err == ERR_OK) == users[_i].is_operator);
    visit.headers = users[_i].is_operator ? "" : BEARER("admin");
    for (int i = 0; i < COUNT_OF(guarded); i++)
        expect(&guarded[i], visit,
               users[_i].is_operator || guarded[i].role == TOKEN_READ ||
                   text_starts_with(guarded[i].line, "GET /actions/"));
}

static int visit_route(const char *method, enum handler handler, struct visit visit)
{
    const char *path = route_path(handler);
    char line[128];
    text_format(line, sizeof(line), "%s %s%s", method, path,
                path[1] != '\0' && path[strlen(path) - 1] == '/' ? "x" : "");
    visit.line = line;
    return controller_visit(visit);
}

static bool has_row(enum handler handler)
{
    for (int i = 0; i < COUNT_OF(guarded); i++)
        if (text_starts_with(strchr(guarded[i].line, '/'), route_path(handler)))
            return true;
    return handler == HANDLER_LOGOUT || handler == HANDLER_ACK_CONFIRM; /* See test_logins.c. */
}

TEST(only_these_routes_are_open_to_all, .rows = 2)
{
    static const char open[] =
        "/healthz /readyz /leader /style.css /app.js /login /login/callback /ack";
    const struct visit stranger = {.host = "foreign.example"};
    const int refusal = _i == 0 ? 401 : 421;
    controller_configure("http : { %s" TOKENS "};", _i == 0 ? "read = \"token\";" : "");
    for (enum handler h = 0; h < HANDLER_OTHER; h++) {
        int status = visit_route("GET", h, stranger);
        if (status == 405) {
            ck_assert_msg(has_row(h), "%s needs a row", route_path(h));
            continue;
        }
        ck_assert_msg((status != refusal) == text_has_word(open, route_path(h)), "%s: %d",
                      route_path(h), status);
        ck_assert_int_eq(visit_route("POST", h, stranger), 405);
    }
    ck_assert_int_eq(VISIT("GET /services.json", .host = stranger.host), refusal);
    ck_assert_int_eq(VISIT("GET /unknown", .host = stranger.host), refusal);
}

TEST(a_public_listener_has_no_other_route)
{
    const struct visit admin = {.headers = BEARER("admin"),
                                .listener = "public",
                                .to = "127.0.0.1",
                                .host = "public.example"};
    controller_configure("http : { read = \"token\";" TOKENS "};"
                         "public : { services = ( { service = \"web\"; name = \"Shop\"; } ); };");
    for (enum handler h = 0; h < HANDLER_OTHER; h++) {
        bool is_public = text_has_word("/ /style.css /app.js", route_path(h));
        ck_assert_int_eq(visit_route("GET", h, admin), is_public ? 200 : 404);
        ck_assert_int_eq(visit_route("POST", h, admin), 405);
    }
    ck_assert_int_eq(VISIT("GET /status.json", .listener = "public"), 200);
    ck_assert(strstr(controller.answer, "Shop") != NULL && strstr(controller.answer, "n1") == NULL);
}
