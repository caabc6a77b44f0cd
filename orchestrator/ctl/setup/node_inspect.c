#include "orchestrator/ctl/setup/node_inspect.h"

#include "checks/kinds.h"
#include "checks/params.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/builder/build.h"
#include "orchestrator/ctl/setup/listener.h"
#include "orchestrator/ctl/setup/node_question.h"
#include "orchestrator/machine/policy/policy_message.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    ANSWER_MS = 20000,
    PORTS_MAX = 1000,
    EPHEMERAL_PORT = 32768, /* From here on, a port mostly changes with each start. */
    SETTINGS_SIZE = 256,
    CONFIG_MAX = 1 << 20,
};

struct port {
    struct listener is;
    char check[NAME_SIZE]; /* "": None exists, and none can be proposed. */
    bool is_checked;       /* Otherwise the check is a proposal. */
};

struct inspection {
    const struct conf *conf;
    const struct login *login;
    struct node_answer answer;
    struct buf proposals;
    size_t count;
    struct port ports[PORTS_MAX];
};

/* ---------------------------------------------------------------- the node */

static bool ask_node(struct inspection *in)
{
    static const char *const words[] = {"listeners"};
    if (!node_ask(in->login, &(struct node_question){words, 1, ANSWER_MS}, &in->answer))
        return false;
    if (in->answer.has_ended && in->answer.status == 0)
        return true;
    out_error("%s: cannot list its ports with ss or netstat: %s", in->login->node,
              in->answer.error);
    return false;
}

/* Of several addresses with one port, a check uses the one with the highest rank. */
static int rank_address(const struct listener *l)
{
    return l->is_local ? 0 : l->address[0] == '\0' ? 2 : 1;
}

static int compare_ports(const void *a, const void *b)
{
    const struct listener *left = a, *right = b;
    return left->is_udp != right->is_udp ? left->is_udp - right->is_udp : left->port - right->port;
}

/* Returns false if there are too many. */
static bool read_ports(struct inspection *in)
{
    struct listener l;
    for (char *rest = in->answer.out.data, *line; (line = strsep(&rest, "\n")), rest != NULL;) {
        if (!listener_parse(line, &l) || (l.is_udp && l.port >= EPHEMERAL_PORT))
            continue;
        if (strcmp(l.address, in->login->host) == 0) {
            l.address[0] = '\0';
            l.is_local = false;
        }
        size_t i = 0;
        while (i < in->count && compare_ports(&in->ports[i], &l) != 0)
            i++;
        if (i == PORTS_MAX)
            return false;
        if (i == in->count || rank_address(&l) > rank_address(&in->ports[i].is))
            in->ports[i].is = l;
        in->count += i == in->count;
    }
    qsort(in->ports, in->count, sizeof(in->ports[0]), compare_ports);
    return !in->answer.out.failed;
}

/* ---------------------------------------------------------------- existing checks */

static unsigned find_url_port(const char *url)
{
    char authority[SETTINGS_SIZE], host[SETTINGS_SIZE];
    uint16_t port;
    const char *start = url + strcspn(url, "/");
    start += strspn(start, "/");
    text_format(authority, sizeof(authority), "%.*s", (int)strcspn(start, "/?#"), start);
    if (text_split_port(authority, host, sizeof(host), &port))
        return port;
    return text_starts_with(url, "https") ? 443 : 80;
}

static bool is_covered_by(const struct inspection *in, const struct listener *l,
                          const Ephor__Check *check)
{
    char number[8];
    const struct ephor_kind *kind = kinds_find(policy_check_type(check));
    if (policy_is_remote_check(check) && !l->is_udp && l->port == in->login->port)
        return true;
    if (strcmp(check->type, "process") == 0)
        return strcmp(check->argv[1], l->process) == 0;
    if (check->kind == EPHOR__CHECK_KIND__HTTP)
        return l->port == find_url_port(check->url);
    if (kind != NULL && check->port == 0) {
        bool has_tls_port = kind->tls_port != 0 && strcmp(check_param(check, "tls"), "yes") == 0;
        return l->port == (has_tls_port ? kind->tls_port : kind->port);
    }
    text_format(number, sizeof(number), "%u", l->port);
    for (size_t i = 1; i < check->n_argv; i++)
        if (strcmp(check->argv[i], number) == 0 && (strcasecmp(check->argv[i - 1], "-p") == 0 ||
                                                    strcmp(check->argv[i - 1], "--port") == 0))
            return true;
    return l->port == check->port;
}

static void find_checks(struct inspection *in)
{
    const Ephor__Policy *policy = conf_policy(in->conf);
    for (size_t i = 0; i < policy->n_checks; i++) {
        const Ephor__Check *check = policy->checks[i];
        if (check->scope == EPHOR__SCOPE__VIP || check->kind == EPHOR__CHECK_KIND__FENCE_DEVICE)
            continue;
        uint32_t node = check->scope == EPHOR__SCOPE__NODE ? check->target
                                                           : policy->members[check->target]->node;
        if (strcmp(policy->nodes[node]->name, in->login->node) != 0)
            continue;
        for (struct port *port = in->ports; port < in->ports + in->count; port++)
            if (!port->is_checked && is_covered_by(in, &port->is, check))
                port->is_checked = text_copy(port->check, sizeof(port->check), check->name);
    }
}

/* ---------------------------------------------------------------- proposals */

static void propose(struct inspection *in, struct port *port, const char *settings)
{
    const struct conf_value *checks = conf_doc_map(&in->conf->doc, "checks");
    char name[NAME_SIZE];
    text_format(name, sizeof(name), "%.32s-%s%u", in->login->node, port->is.is_udp ? "udp" : "tcp",
                port->is.port);
    text_copy(port->check, sizeof(port->check), name);
    for (unsigned i = 2; conf_value_child(checks, port->check) != NULL; i++)
        text_format(port->check, sizeof(port->check), "%s-%u", name, i);
    buf_format(
        &in->proposals,
        "  %s : { %s\n"
        "    scope = \"node\"; apply = [ \"%s\" ]; failover = false; interval = \"15s\"; };\n",
        port->check, settings, in->login->node);
}

static const char *guess_type(uint16_t port)
{
    const struct ephor_kind *kind;
    for (size_t i = 0; (kind = kinds_at(i)) != NULL; i++)
        if (kind->port == port && kinds_settings(kind->name)->needs == NULL)
            return kind->name;
    return "tcp";
}

/* Neither the name of a site nor one of its pages is known, so any answer but a 5xx is good. */
static void propose_connection(struct inspection *in, struct port *port)
{
    char settings[SETTINGS_SIZE];
    const struct listener *l = &port->is;
    bool is_https = l->port == 443;
    if (l->address[0] != '\0')
        text_format(settings, sizeof(settings), "type = \"%s\"; host = \"%s\"; port = %u;",
                    guess_type(l->port), l->address, l->port);
    else if (l->port == 80 || is_https)
        text_format(settings, sizeof(settings),
                    "type = \"http\"; url = \"%s://$ADDRESS$/\"; status = \"200-499\";%s",
                    is_https ? "https" : "http", is_https ? " tls_verify = false;" : "");
    else
        text_format(settings, sizeof(settings), "type = \"%s\"; port = %u;", guess_type(l->port),
                    l->port);
    propose(in, port, settings);
}

/* A check of another of its ports already shows that the process runs. */
static void propose_process(struct inspection *in, struct port *port)
{
    char settings[SETTINGS_SIZE];
    for (const struct port *other = in->ports; other < in->ports + in->count; other++) {
        if (other->check[0] != '\0' && strcmp(other->is.process, port->is.process) == 0) {
            text_copy(port->check, sizeof(port->check), other->check);
            port->is_checked = other->is_checked;
            return;
        }
    }
    text_format(settings, sizeof(settings), "type = \"process\"; process = \"%s\";",
                port->is.process);
    propose(in, port, settings);
}

static void propose_checks(struct inspection *in)
{
    for (struct port *p = in->ports; p < in->ports + in->count; p++)
        if (!p->is_checked && !p->is.is_udp && !p->is.is_local && p->is.port < EPHEMERAL_PORT)
            propose_connection(in, p);
    for (struct port *p = in->ports; p < in->ports + in->count; p++)
        if (p->check[0] == '\0' && p->is.process[0] != '\0')
            propose_process(in, p);
}

/* ---------------------------------------------------------------- output */

static void print_text(const struct inspection *in)
{
    printf("# %-9s  %-15s  %-15s  CHECK\n", "PORT", "ADDRESS", "PROCESS");
    for (const struct port *p = in->ports; p < in->ports + in->count; p++)
        printf("# %s %-5u  %-15s  %-15s  %s%s\n", p->is.is_udp ? "udp" : "tcp", p->is.port,
               p->is.address[0] == '\0' ? in->login->host : p->is.address,
               p->is.process[0] == '\0' ? "?" : p->is.process,
               p->is_checked         ? ""
               : p->check[0] == '\0' ? "none"
                                     : "none; proposed: ",
               p->check);
    if (in->proposals.size == 0)
        printf("# There is no check to propose for %s.\n", in->login->node);
    else
        printf("\n# Save this in a new file in " CONF_PARTS_DIR ", and run: ephorctl config apply\n"
               "checks : {\n%s};\n",
               buf_string(&in->proposals));
}

static int print_findings(struct inspection *in)
{
    bool is_whole = read_ports(in);
    find_checks(in);
    propose_checks(in);
    print_text(in);
    if (!is_whole)
        out_error("%s: the list is incomplete, because it exceeds %d ports or %d KiB; see 'ss "
                  "-lntup' there",
                  in->login->node, PORTS_MAX, NODE_ANSWER_MAX >> 10);
    return is_whole ? CTL_OK : CTL_FAILED;
}

int node_inspect(const struct conf *conf, const struct login *login)
{
    struct inspection *in = calloc(1, sizeof(*in));
    PRE(in != NULL);
    in->conf = conf;
    in->login = login;
    buf_init(&in->proposals, CONFIG_MAX);
    int code = ask_node(in) ? print_findings(in) : CTL_FAILED;
    buf_close(&in->answer.out);
    buf_close(&in->proposals);
    free(in);
    return code;
}
