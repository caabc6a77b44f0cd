/* Do the nodes run one PostgreSQL primary with all its standbys, which nothing else manages? */
#include "actions/channel.h"
#include "orchestrator/base/foreign_json.h"
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/setup/dialogue.h"
#include "orchestrator/ctl/setup/postgres.h"

#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

enum { SERVERS_MAX = 100 * PLAN_MEMBERS_MAX };

struct survey {
    struct plan *plan;
    json_t *servers; /* These are the items of postgres.sh, each with the name of its "node". */
    const char *asked_node;
    const json_t *members[PLAN_MEMBERS_MAX];
};

/* ---------------------------------------------------------------- what runs */

static void on_item(void *data, const char *text)
{
    struct survey *survey = data;
    json_t *server = foreign_json_read(text, strlen(text), 0, NULL);
    if (json_is_object(server) && json_array_size(survey->servers) < SERVERS_MAX) {
        json_object_set_new(server, "node", json_string(survey->asked_node));
        json_array_append(survey->servers, server);
    }
    json_decref(server);
}

static bool ask_node(const struct login_session *session, void *data)
{
    struct survey *survey = data;
    struct dialogue dialogue = {.session = session, .on_item = on_item, .data = survey};
    survey->asked_node = session->node;
    dialogue_begin(&dialogue, channel_postgres_program, "survey");
    return dialogue_end(&dialogue,
                        survey->plan->postgres.is_wanted ? "cannot look for PostgreSQL" : NULL);
}

static bool replicates(const json_t *server)
{
    return json_is_false(json_object_get(server, "is_primary")) ||
           json_number(server, "standbys") > 0;
}

/* Other servers on the same machines do not matter, unless they replicate, too. */
static bool choose_port(const struct survey *survey)
{
    long long port = 0;
    FOR_EACH_JSON (server, survey->servers) {
        long long own = json_number(server, "port");
        if (!replicates(server))
            continue;
        if (port != 0 && port != own) {
            out_error("servers replicate on the ports %lld and %lld: all members need the same "
                      "port; choose it with --check postgres:PORT",
                      port, own);
            return false;
        }
        port = own;
    }
    if (port == 0)
        port = json_number(json_array_get(survey->servers, 0), "port");
    survey->plan->postgres.port = port == 0 ? PLAN_POSTGRES_PORT : (int)port;
    return true;
}

static bool find_members(struct survey *survey)
{
    const struct plan *plan = survey->plan;
    bool are_usable = true;
    for (int i = 0; i < plan->node_count; i++) {
        const char *node = plan->nodes[i].node;
        const char *flaw = "it does not run: start it, on the same port as the other members";
        FOR_EACH_JSON (server, survey->servers) {
            if (json_number(server, "port") != plan->postgres.port ||
                strcmp(json_text(server, "node"), node) != 0)
                continue;
            flaw = survey->members[i] == NULL ? json_text(server, "flaw")
                                              : "two servers claim this port: stop one";
            survey->members[i] = server;
        }
        if (flaw[0] != '\0')
            out_error("%s: PostgreSQL on port %d: %s", node, plan->postgres.port, flaw);
        are_usable &= flaw[0] == '\0';
    }
    return are_usable;
}

/* ---------------------------------------------------------------- do they belong together? */

static bool find_primary(const struct survey *survey)
{
    struct plan *plan = survey->plan;
    long long most = -1;
    for (int i = 0; i < plan->node_count; i++) {
        const json_t *server = survey->members[i];
        if (json_flag(server, "is_primary") && json_number(server, "standbys") > most) {
            most = json_number(server, "standbys");
            plan->postgres.primary = i;
        }
    }
    if (most < 0)
        out_error("all of these PostgreSQL servers are standbys: add their primary with --node");
    return most >= 0;
}

static bool listens_for_clients(const struct plan *plan, const json_t *server)
{
    const char *addresses = json_text(server, "listen");
    return plan->vip[0] == '\0' || reach_guards_ports(plan) || text_has_word(addresses, "*") ||
           text_has_word(addresses, strchr(plan->vip, ':') != NULL ? "::" : "0.0.0.0") ||
           text_has_word(addresses, plan->vip);
}

static bool judge_member(const struct plan *plan, const json_t *server, const json_t *primary)
{
    const char *node = json_text(server, "node"), *other = json_text(primary, "node");
    if (strcmp(json_text(server, "system"), json_text(primary, "system")) != 0)
        out_error("%s: its PostgreSQL is no copy of that on %s (system identifier %s, not %s): "
                  "leave it out, or make it a standby with pg_basebackup",
                  node, other, json_text(server, "system"), json_text(primary, "system"));
    else if (server != primary && json_flag(server, "is_primary"))
        out_error("%s and %s are both primaries: decide whose data counts, and make the other one "
                  "its standby",
                  other, node);
    else if (server != primary && !json_flag(server, "is_streaming"))
        out_error("%s: this standby receives nothing from %s: see its log and primary_conninfo",
                  node, other);
    else if (!listens_for_clients(plan, server))
        out_error("%s: PostgreSQL would not answer at %s: set listen_addresses = '*', and restart "
                  "it",
                  node, plan->vip);
    else
        return true;
    return false;
}

/* A standby that Ephor does not know would go on following a former primary. If it confirms
 * commits, that server can acknowledge writes which no member has. */
static bool has_all_standbys(const struct ctl *ctl, const struct survey *survey)
{
    static const char remedy[] = "add the missing standby with --node, or --force if it never "
                                 "confirms commits and need not follow a failover";
    const struct plan *plan = survey->plan;
    const json_t *primary = survey->members[plan->postgres.primary];
    const char *node = json_text(primary, "node"), *list = json_text(primary, "standby_list");
    long long named = plan->node_count - 1, streaming = 0;
    for (int i = 0; i < plan->node_count; i++)
        streaming += json_number(survey->members[i], "standbys");
    if (json_number(primary, "confirming") > named)
        out_error("these standbys can confirm commits of %s, so each needs a --node: %s", node,
                  list);
    else if (named == 0 || named < json_number(primary, "synchronous"))
        out_error("%s needs more standbys than %lld: add them with --node", node, named);
    else if (streaming < named)
        out_error("a standby follows another server than these, since %s only has: %s; add that "
                  "server with --node",
                  node, list[0] != '\0' ? list : "none");
    else if (!ctl->forces && streaming > named)
        out_error("there are %lld standbys, not %lld (%s has %s): %s", streaming, named, node, list,
                  remedy);
    else if (!ctl->forces && json_number(primary, "listed") > plan->node_count)
        out_error("synchronous_standby_names on %s has more names than there are nodes: %s", node,
                  remedy);
    else if (!ctl->forces && json_text(primary, "unused_slot")[0] != '\0')
        out_error("%s has the unused replication slot %s: drop it, %s", node,
                  json_text(primary, "unused_slot"), remedy);
    else
        return true;
    return false;
}

static bool judge(const struct ctl *ctl, struct survey *survey)
{
    struct plan *plan = survey->plan;
    if ((plan->postgres.port == 0 && !choose_port(survey)) || !find_members(survey) ||
        !find_primary(survey))
        return false;
    const json_t *primary = survey->members[plan->postgres.primary];
    bool are_good = true;
    for (int i = 0; i < plan->node_count; i++)
        are_good &= judge_member(plan, survey->members[i], primary);
    if (!are_good || !has_all_standbys(ctl, survey))
        return false;
    plan->postgres.synchronous = (int)json_number(primary, "synchronous");
    printf("PostgreSQL on port %d: %s is the primary, and replicates %s\n", plan->postgres.port,
           json_text(primary, "node"),
           plan->postgres.synchronous > 0 ? "synchronously" : "asynchronously");
    return true;
}

/* ---------------------------------------------------------------- is it what the operator means?
 */

static bool has_usual_check(const struct ctl *ctl, const struct plan *plan)
{
    return ctl->setup.check == NULL && ctl->setup.restart == NULL &&
           strcmp(plan->check, "http://$ADDRESS$/") == 0;
}

/* The node's own sockets would not show a port that a container has published. */
static bool accepts_http(const char *host)
{
    const struct timeval patience = {.tv_sec = 2};
    struct addrinfo *all;
    bool is_open = false;
    if (getaddrinfo(host, "80", &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &all) != 0)
        return false;
    for (const struct addrinfo *one = all; one != NULL && !is_open; one = one->ai_next) {
        int fd = socket(one->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
        if (fd < 0)
            continue;
        setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience));
        is_open = connect(fd, one->ai_addr, one->ai_addrlen) == 0;
        close(fd);
    }
    freeaddrinfo(all);
    return is_open;
}

static bool means_web_server(const struct ctl *ctl, const struct plan *plan)
{
    bool is_so = ctl->setup.service != NULL && strcmp(ctl->setup.service, "web") == 0;
    for (int i = 0; i < plan->node_count && !is_so; i++)
        is_so = accepts_http(plan->nodes[i].host);
    return is_so;
}

static bool offer(const struct ctl *ctl, struct survey *survey)
{
    struct plan *plan = survey->plan;
    bool is_usual = has_usual_check(ctl, plan);
    if (is_usual && json_array_size(survey->servers) > 0 && !means_web_server(ctl, plan)) {
        puts("The nodes run PostgreSQL and no web server. For another service, add --check.");
        plan->postgres.is_wanted = true;
        return judge(ctl, survey) &&
               (ctl->is_dry_run || ask_yes(ctl, "Install Ephor's script there, and guard it?"));
    }
    FOR_EACH_JSON (server, survey->servers) {
        long long port = json_number(server, "port");
        if (replicates(server) && (is_usual || port == strtol(plan->check, NULL, 10))) {
            printf("PostgreSQL replicates on these nodes, and this service will promote no "
                   "standby. For that, use --check postgres:%lld.\n",
                   port);
            break;
        }
    }
    return true;
}

bool postgres_recognize(const struct ctl *ctl, struct plan *plan)
{
    bool is_wanted = plan->postgres.is_wanted, is_complete = true;
    if (plan->only_monitors || (plan->check[0] == 'h' && !has_usual_check(ctl, plan)))
        return true;
    struct survey survey = {.plan = plan, .servers = json_array()};
    for (int i = 0; i < plan->node_count && is_complete; i++) {
        struct login *node = &plan->nodes[i];
        if (!node->works && is_wanted)
            out_error("%s: a dry run cannot examine PostgreSQL before the login works", node->node);
        is_complete = node->works && login_visit(node, ask_node, &survey);
    }
    bool may_go_on =
        is_wanted ? is_complete && judge(ctl, &survey) : !is_complete || offer(ctl, &survey);
    json_decref(survey.servers);
    if (plan->postgres.is_wanted && ctl->setup.service == NULL && strcmp(plan->service, "web") == 0)
        text_copy(plan->service, sizeof(plan->service), "db");
    return may_go_on;
}
