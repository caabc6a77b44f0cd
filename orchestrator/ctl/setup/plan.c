#include "orchestrator/ctl/setup/plan.h"

#include "orchestrator/base/charset.h"
#include "orchestrator/base/lease_name.h"
#include "orchestrator/base/name.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/schema/format.h"
#include "orchestrator/ctl/setup/host_list.h"
#include "orchestrator/ctl/setup/system.h"
#include "orchestrator/ctl/setup/tie_breaker.h"
#include "orchestrator/sys/net/neighbour_packet.h"
#include "orchestrator/sys/pki/cluster_files.h"

#include <stdio.h>
#include <string.h>

/* Takes an answer or the value of an option. False: the error was printed. */
typedef bool answer_fn(struct plan *plan, const char *text);

/* ---------------------------------------------------------------- answers */

static bool keep(char to[ANSWER_SIZE], enum conf_type type, const char *text)
{
    const char *flaw = conf_format_flaw(type, text);
    if (flaw == NULL && !text_copy(to, ANSWER_SIZE, text))
        flaw = "is too long";
    if (flaw != NULL)
        out_error("'%s' %s", text, flaw);
    return flaw == NULL;
}

/* "web1=192.0.2.11" or "web1 192.0.2.11": returns the address; NULL: the error was printed. */
static const char *split(const char *text, char name[ANSWER_SIZE])
{
    size_t size = strcspn(text, "= \t");
    const char *address = text + size + strspn(text + size, "= \t");
    text_format(name, ANSWER_SIZE, "%.*s", (int)size, text);
    if (address[0] != '\0')
        return address;
    out_error("'%s' is not NAME=ADDRESS, such as web1=192.0.2.11", text);
    return NULL;
}

static bool set_service(struct plan *plan, const char *text)
{
    return keep(plan->service, CONF_TYPE_NAME, text);
}

static int count_free_nodes(const struct plan *plan)
{
    return (plan->only_monitors ? PLAN_NODES_MAX : PLAN_MEMBERS_MAX) - plan->node_count;
}

static bool add_node(struct plan *plan, const char *text)
{
    if (count_free_nodes(plan) == 0) {
        out_error("setup takes up to %d nodes for a service, and %d with --monitor",
                  PLAN_MEMBERS_MAX, PLAN_NODES_MAX);
        return false;
    }
    char name[ANSWER_SIZE];
    const char *address = split(text, name);
    struct login *node = &plan->nodes[plan->node_count];
    node->user[0] = '\0'; /* of a rejected answer */
    if (address == NULL || !login_parse(node, name, address))
        return false;
    node->port = node->port == 0 ? 22 : node->port;
    for (const struct login *other = plan->nodes; other < node; other++) {
        if (strcmp(other->node, name) == 0 ||
            (strcmp(other->host, node->host) == 0 && other->port == node->port)) {
            out_error("'%s' has the same name or address as the node %s", text, other->node);
            return false;
        }
    }
    plan->node_count++;
    return true;
}

static bool is_name_taken(const struct plan *plan, const char *name)
{
    bool is_taken = strcmp(name, "ping") == 0 || strcmp(name, "host") == 0;
    for (int i = 0; i < plan->node_count; i++)
        is_taken |= strcmp(plan->nodes[i].node, name) == 0;
    for (int i = 0; i < plan->url_count; i++)
        is_taken |= strcmp(plan->urls[i].name, name) == 0;
    return is_taken;
}

static bool add_url(struct plan *plan, const struct listed_host *listed)
{
    char host[ANSWER_SIZE];
    struct plan_url *url = &plan->urls[plan->url_count];
    const char *flaw = conf_format_flaw(CONF_TYPE_DOTTED_NAME, listed->name);
    if (!plan->only_monitors || plan->url_count == PLAN_NODES_MAX)
        out_error("setup takes up to %d URLs, and only with --monitor", PLAN_NODES_MAX);
    else if ((!text_starts_with(listed->address, "http://") &&
              !text_starts_with(listed->address, "https://")) ||
             !text_url_host(host, sizeof(host), listed->address))
        out_error("'%s' is not a URL such as https://shop.example/", listed->address);
    else if (flaw != NULL)
        out_error("'%s' %s", listed->name, flaw);
    else
        return text_copy(url->name, sizeof(url->name), listed->name) &&
               text_copy(url->url, sizeof(url->url), listed->address) && ++plan->url_count > 0;
    return false;
}

static bool add_listed(struct plan *plan, struct host_list *list, const char *line)
{
    struct listed_host listed;
    char named[2 * LISTED_SIZE];
    if (!host_list_read_line(list, line, &listed))
        return true;
    if (listed.is_url)
        return add_url(plan, &listed);
    text_format(named, sizeof(named), "%s=%s", listed.name, listed.address);
    for (int i = 0; i < plan->node_count; i++) /* An inventory repeats a host in each group. */
        if (listed.is_unnamed && strcmp(plan->nodes[i].node, listed.name) == 0)
            return true;
    if (!add_node(plan, named))
        return false;
    plan->is_unnamed[plan->node_count - 1] = listed.is_unnamed;
    return true;
}

static bool add_target(struct plan *plan, const char *text)
{
    return add_listed(plan, &(struct host_list){.skips_section = false}, text);
}

/* A host is named by its first label if that tells it from the others. */
static void shorten_names(struct plan *plan)
{
    char label[NAME_SIZE], other[NAME_SIZE];
    for (int i = 0; i < plan->node_count; i++) {
        char *name = plan->nodes[i].node;
        text_format(label, sizeof(label), "%.*s", (int)strcspn(name, "."), name);
        bool is_enough = plan->is_unnamed[i] && text_is_name(label);
        for (int k = 0; k < plan->node_count && is_enough; k++) {
            const char *rival = plan->nodes[k].node;
            text_format(other, sizeof(other), "%.*s", (int)strcspn(rival, "."), rival);
            is_enough = k == i || strcmp(label, other) != 0;
        }
        if (is_enough)
            text_copy(name, NAME_SIZE, label);
    }
}

/* Several URLs of one host differ by their paths. */
static void name_urls(struct plan *plan)
{
    int count = plan->url_count;
    for (plan->url_count = 0; plan->url_count < count; plan->url_count++) {
        struct plan_url *url = &plan->urls[plan->url_count];
        char name[NAME_SIZE];
        name_from_text(name, strstr(url->url, "://"));
        for (int number = 1; is_name_taken(plan, url->name); number++)
            if (number == 1)
                text_copy(url->name, sizeof(url->name), name);
            else
                text_format(url->name, sizeof(url->name), "%.40s-%d", name, number);
    }
}

static bool read_node_list(struct plan *plan, const char *path)
{
    const struct file_kind kind = {.size_max = system_text.size_max,
                                   .flags = FILE_MAY_BE_EMPTY | FILE_MAY_BE_PIPE};
    struct buf text;
    struct errbuf e;
    struct host_list list = {.skips_section = false};
    int err = file_read(path, &kind, &text, &e);
    char *rest = text.size == 0 ? NULL : text.data;
    if (err == ERR_OK && rest != NULL)
        charset_end_lines(rest);
    for (int number = 1; err == ERR_OK && rest != NULL; number++)
        if (!add_listed(plan, &list, strsep(&rest, "\n")))
            err = err_set(&e, ERR_INVALID,
                          "%s:%d: this line cannot be used; each has a host name, an address, NAME "
                          "ADDRESS, or a URL",
                          path, number);
    if (err == ERR_OK && plan->node_count + plan->url_count == 0)
        err = err_set(&e, ERR_INVALID, "%s names no node", path);
    if (err != ERR_OK)
        out_error("%s", e.text);
    file_close(&text);
    return err == ERR_OK;
}

static bool set_mail(struct plan *plan, const char *text)
{
    if (strcmp(text, "none") == 0)
        return true;
    if (strchr(text, '@') != NULL && strpbrk(text, " ,<>") == NULL)
        return keep(plan->mail, CONF_TYPE_TEXT, text);
    out_error("'%s' is not an e-mail address such as ops@example.org", text);
    return false;
}

static bool set_mail_server(struct plan *plan, const char *text)
{
    if (text_starts_with(text, "smtp://") || text_starts_with(text, "smtps://"))
        return keep(plan->mail_server, CONF_TYPE_TEXT, text);
    out_error("'%s' is not smtp://HOST:PORT or smtps://HOST:PORT", text);
    return false;
}

static bool set_vip(struct plan *plan, const char *text)
{
    char address[ADDRESS_SIZE];
    if (strcmp(text, "none") == 0 && plan->reach == REACH_LAN)
        return true;
    if (!reach_read_address(plan, text, address) || !keep(plan->vip, CONF_TYPE_ADDRESS, text))
        return false;
    for (int i = 0; i < plan->node_count; i++) {
        if (strcmp(plan->nodes[i].host, address) == 0) {
            out_error("%s is the address of %s; the virtual one has to be unused", text,
                      plan->nodes[i].node);
            plan->vip[0] = '\0';
            return false;
        }
    }
    return text_copy(plan->vip, sizeof(plan->vip), address);
}

static bool set_check(struct plan *plan, const char *text)
{
    int64_t port = 0;
    if (strcmp(text, "postgres") == 0 ||
        (text_starts_with(text, "postgres:") &&
         text_parse_int(text + strlen("postgres:"), 1, 65535, &port))) {
        plan->postgres.is_wanted = true;
        plan->postgres.port = (int)port;
        return text_copy(plan->check, sizeof(plan->check), "postgres");
    }
    if (text_parse_int(text, 1, 65535, &port))
        return text_format(plan->check, sizeof(plan->check), "%d", (int)port);
    if (text[0] == '/' && text_format(plan->check, sizeof(plan->check), "http://$ADDRESS$%s", text))
        return true;
    /* With a fixed host all nodes would get the same result. */
    if (text_starts_with(text, "http") && strstr(text, "://$ADDRESS$") != NULL)
        return keep(plan->check, CONF_TYPE_TEXT, text);
    out_error("'%s' is not a path such as /healthz, a TCP port, postgres[:PORT], or a URL such as "
              "'https://$ADDRESS$:8443/' (in single quotes for the shell)",
              text);
    return false;
}

static bool set_restart(struct plan *plan, const char *text)
{
    return keep(plan->restart, CONF_TYPE_TEXT, strcmp(text, "none") == 0 ? "" : text);
}

static bool add_controller(struct plan *plan, const char *text)
{
    char name[ANSWER_SIZE], address[CLUSTER_ADDRESS_SIZE];
    const char *given = split(text, name);
    if (plan->controller_count == PLAN_CONTROLLERS_MAX) {
        out_error("a cluster has at most %d controllers", PLAN_CONTROLLERS_MAX);
        return false;
    }
    struct plan_controller *controller = &plan->controllers[plan->controller_count];
    if (given == NULL || !keep(controller->name, CONF_TYPE_NAME, name))
        return false;
    if (!cluster_address(address, given)) {
        out_error("'%s' is not HOST or HOST:PORT", given);
        return false;
    }
    for (const struct plan_controller *other = plan->controllers; other < controller; other++) {
        if (strcmp(other->name, name) == 0 || strcmp(other->address, address) == 0) {
            out_error("'%s' has the same name or address as the controller %s", text, other->name);
            return false;
        }
    }
    text_copy(controller->address, sizeof(controller->address), address);
    plan->controller_count++;
    return true;
}

/* ---------------------------------------------------------------- questions */

enum asked { ASKED_TAKEN, ASKED_EMPTY, ASKED_ENDED };

/* Until the answer is good. usual: what an empty answer means; NULL: nothing. */
static enum asked ask(struct plan *plan, const char *question, const char *usual, answer_fn *take)
{
    char line[ANSWER_SIZE];
    for (;;) {
        printf(usual == NULL ? "%s:%s " : "%s [%s]: ", question, usual == NULL ? "" : usual);
        fflush(stdout);
        if (fgets(line, sizeof(line), stdin) == NULL) {
            putchar('\n');
            return ASKED_ENDED;
        }
        size_t size = strlen(line);
        while (size > 0 && strchr(" \t\r\n", line[size - 1]) != NULL)
            line[--size] = '\0';
        if (size == 0 && usual == NULL)
            return ASKED_EMPTY;
        if (take(plan, size == 0 ? usual : line + strspn(line, " \t")))
            return ASKED_TAKEN;
    }
}

static bool read_one(struct plan *plan, const char *option, const char *question, const char *usual,
                     answer_fn *take)
{
    if (option != NULL || question == NULL)
        return take(plan, option != NULL ? option : usual);
    return ask(plan, question, usual, take) == ASKED_TAKEN;
}

static bool read_options(struct plan *plan, const struct texts *options, answer_fn *take)
{
    for (int i = 0; i < options->count; i++)
        if (!take(plan, options->items[i]))
            return false;
    return true;
}

static bool ask_nodes(struct plan *plan)
{
    enum asked asked = ASKED_TAKEN;
    puts(plan->only_monitors ? "The web sites and machines to monitor: a URL, a host name, or "
                               "NAME=USER@ADDRESS.\nAn empty line ends the list."
                             : "The machines that run it, as NAME=ADDRESS, the preferred one "
                               "first; NAME=USER@ADDRESS if\n"
                               "root may not log in. An empty line ends the list.");
    while (asked != ASKED_ENDED && count_free_nodes(plan) > 0 &&
           (asked == ASKED_TAKEN || plan->node_count + plan->url_count == 0))
        asked = ask(plan, "  Node", NULL, plan->only_monitors ? add_target : add_node);
    return asked != ASKED_ENDED;
}

static bool read_nodes(const struct ctl *ctl, bool asks, struct plan *plan)
{
    const struct setup_options *given = &ctl->setup;
    struct login usual = {.user = "root"};
    if (!login_set_user(&usual, given->user) ||
        !(asks ? ask_nodes(plan) : read_options(plan, &given->nodes, add_node)) ||
        (given->nodes_file != NULL && !read_node_list(plan, given->nodes_file)))
        return false;
    for (int i = 0; i < ctl->operand_count; i++)
        if (!add_target(plan, ctl->operands[i]))
            return false;
    shorten_names(plan);
    name_urls(plan);
    for (struct login *node = plan->nodes; node < plan->nodes + plan->node_count; node++) {
        if (node->user[0] == '\0')
            text_copy(node->user, sizeof(node->user), usual.user);
        node->uses_sudo = !plan->only_monitors && strcmp(node->user, "root") != 0;
    }
    return true;
}

static bool read_restart(const struct setup_options *given, bool asks, struct plan *plan)
{
    char restart[ANSWER_SIZE];
    if (plan->postgres.is_wanted) {
        if (given->restart != NULL)
            out_error("Ephor's script starts and stops PostgreSQL: remove --restart");
        return given->restart == NULL;
    }
    text_format(restart, sizeof(restart), "systemctl restart %s",
                strcmp(plan->service, "web") == 0 ? "nginx" : plan->service);
    return read_one(plan, given->restart, asks ? "Command that restarts it, or none" : NULL,
                    asks ? restart : "none", set_restart);
}

static bool read_service(const struct ctl *ctl, bool asks, struct plan *plan)
{
    const struct setup_options *given = &ctl->setup;
    if (asks)
        puts("This sets up a service with failover. To only monitor machines, add --monitor.");
    if (!read_one(plan, given->service, asks ? "Name of the service" : NULL, "web", set_service) ||
        !read_nodes(ctl, asks, plan))
        return false;
    return read_one(plan, given->reach, asks && given->reach == NULL ? reach_explain() : NULL,
                    "lan", reach_set) &&
           read_one(plan, given->vip, asks ? reach_address_question(plan) : NULL, "none",
                    set_vip) &&
           read_one(plan, given->check,
                    asks ? "Check: an HTTP path, a TCP port, or postgres" : NULL, "/", set_check) &&
           read_restart(given, asks, plan) &&
           (given->interface == NULL ||
            keep(plan->interface, CONF_TYPE_INTERFACE, given->interface));
}

static bool read_mail(const struct setup_options *given, bool asks, struct plan *plan)
{
    if (!read_one(plan, given->mail, asks ? "E-mail address for notifications" : NULL, "none",
                  set_mail))
        return false;
    if (plan->mail[0] != '\0')
        return read_one(plan, given->mail_server, asks ? "Mail server" : NULL,
                        "smtp://127.0.0.1:25", set_mail_server);
    if (given->mail_server != NULL)
        out_error("--mail-server needs --mail ADDRESS");
    return given->mail_server == NULL;
}

bool plan_needs_questions(const struct ctl *ctl)
{
    return ctl->setup.nodes.count == 0 && ctl->setup.nodes_file == NULL &&
           (ctl->operand_count == 0 || plan_has_bundle(ctl));
}

bool plan_has_bundle(const struct ctl *ctl)
{
    return ctl->operand_count > 0 &&
           (!ctl->setup.only_monitors || strstr(ctl->operands[0], ".bundle") != NULL);
}

bool plan_read(const struct ctl *ctl, bool asks, struct plan *plan)
{
    const struct setup_options *given = &ctl->setup;
    plan->only_monitors = given->only_monitors;
    if (asks && !has_terminal()) {
        out_error("there is no terminal to ask on; name the nodes with options, for "
                  "example:\n  ephorctl setup --node web1=192.0.2.11 --node web2=192.0.2.12 --vip "
                  "192.0.2.100 --restart 'systemctl restart nginx', or: ephorctl setup --monitor "
                  "URL|HOST...");
        return false;
    }
    if (!plan->only_monitors)
        return read_service(ctl, asks, plan) && read_mail(given, false, plan);
    if (given->service != NULL || given->vip != NULL || given->interface != NULL ||
        given->check != NULL || given->restart != NULL || given->reach != NULL) {
        out_error("--monitor sets up no service: remove it, or the options that describe one");
        return false;
    }
    return read_nodes(ctl, asks, plan) && read_mail(given, asks, plan);
}

static bool set_gateway(struct plan *plan, const char *answer)
{
    struct ip_address address;
    char bare[ADDRESS_SIZE];
    const char *gateway = tie_breaker_drop_zone(answer, bare);
    plan->gateway[0] = '\0';
    if (strcmp(answer, "none") == 0)
        return true;
    if (neighbour_parse_address(gateway, &address))
        return text_copy(plan->gateway, sizeof(plan->gateway), gateway);
    out_error("'%s' is not an IP address: name the gateway of both machines, or none", answer);
    return false;
}

static bool read_tie_breaker(const struct ctl *ctl, bool may_ask, struct plan *plan)
{
    const char *given = ctl->setup.tie_breaker;
    if (given == NULL && ctl->setup.is_strict) {
        out_error("--strict needs --tie-breaker");
        return false;
    }
    if (given != NULL && plan->controller_count != 2 && plan->controller_count != 3) {
        out_error("--tie-breaker needs two or three controllers");
        return false;
    }
    if (given != NULL || plan->controller_count != 2)
        return given == NULL || set_gateway(plan, given);
    puts("Two machines: if the active one fails, run 'ephorctl cluster takeover' on the other.\n"
         "Or let the gateway decide (--tie-breaker), if machines that reach it reach each other.\n"
         "Fence devices, a witness or a shared disk can decide too; see ephorctl(8), cluster.");
    while (read_one(plan, NULL, may_ask ? "Address of the gateway, or none" : NULL, "none",
                    set_gateway))
        if (tie_breaker_verify(ctl, plan->gateway, "enter another address, or none"))
            return true;
    return false;
}

bool plan_read_controllers(const struct ctl *ctl, bool may_ask, struct plan *plan)
{
    enum asked asked = may_ask && ctl->setup.controllers.count == 0 ? ASKED_TAKEN : ASKED_EMPTY;
    if (!read_options(plan, &ctl->setup.controllers, add_controller))
        return false;
    bool asks = asked == ASKED_TAKEN;
    if (asks && plan->node_count == 2 && !plan->only_monitors)
        puts("If these two machines are all that you have, make each of them a controller.");
    if (asks)
        puts("With three controllers one may fail. Enter them as NAME=ADDRESS, this machine "
             "first,\nor an empty line to run alone; you can add them later.");
    while (asked == ASKED_TAKEN)
        asked = ask(plan, "  Controller", NULL, add_controller);
    return asked != ASKED_ENDED && read_tie_breaker(ctl, asks, plan);
}

/* ---------------------------------------------------------------- the interface */

const char *plan_interface_command(const struct plan *plan, char command[ANSWER_SIZE])
{
    if (reach_guards_ports(plan))
        return REACH_PEERS_COMMAND;
    text_format(command, ANSWER_SIZE, "ip -o route get %s", plan->vip);
    return plan->vip[0] == '\0' ? NULL : command;
}

bool plan_find_interface(struct plan *plan)
{
    bool is_given = plan->interface[0] != '\0';
    for (int i = 0; i < plan->node_count && plan->vip[0] != '\0'; i++) {
        const struct login *node = &plan->nodes[i];
        const char *device = strstr(node->output, " dev ");
        char name[ANSWER_SIZE];
        if (text_starts_with(node->output, "local ")) {
            printf("%s already has the address %s, so Ephor will only observe %s.\n", node->node,
                   plan->vip, plan->service);
            plan->observes = true;
            continue;
        }
        if (is_given || node->output[0] == '\0')
            continue;
        text_format(name, sizeof(name), "%.*s",
                    device == NULL ? 0 : (int)strcspn(device + 5, " \n"),
                    device == NULL ? "" : device + 5);
        if ((plan->reach == REACH_LAN && strstr(node->output, " via ") != NULL) ||
            name[0] == '\0' || conf_format_flaw(CONF_TYPE_INTERFACE, name) != NULL) {
            out_error(
                "%s is not in a network of %s; correct it, or name the interface with --interface",
                plan->vip, node->node);
            return false;
        }
        bool is_same = plan->interface[0] == '\0' || strcmp(plan->interface, name) == 0;
        text_copy(plan->interface, sizeof(plan->interface), is_same ? name : INTERFACE_AUTO);
    }
    return true;
}
