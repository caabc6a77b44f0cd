/* ephorctl config gate: what a node needs so that the SSH key of this controller can do there what
 * the policy asks for, and nothing else; and the program that sees to it. See
 * actions/scripts/gate.sh. */
#include "actions/channel.h"
#include "orchestrator/base/lease_name.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/config.h"
#include "orchestrator/config/file_kinds.h"
#include "orchestrator/ctl/ctl.h"
#include "orchestrator/machine/policy/definition.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/machine/policy/policy_replication.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/sys/pki/pki.h"
#include "orchestrator/sys/ssh/ssh_key.h"

#include <stdio.h>
#include <string.h>

enum { LINE_MAX_BYTES = 64 << 10 };

#define GATE "/usr/local/lib/ephor/gate"

struct sources {
    struct conf *conf;     /* NULL: it cannot be read, and so neither can the key */
    Ephor__Policy *policy; /* NULL: it is that of conf */
};

/* ---------------------------------------------------------------- the lines of its file */

/* A word as the file wants it: quoted like for a shell, where that is needed. */
static void add_word(struct buf *line, const char *word)
{
    buf_text(line, " ");
    if (word[0] != '\0' && word[0] != '#' && strcmp(word, "*") != 0 &&
        strpbrk(word, " \t\r\"'") == NULL) {
        buf_text(line, word);
        return;
    }
    buf_text(line, "'");
    for (const char *s = word; *s != '\0'; s++) {
        if (*s == '\'')
            buf_text(line, "'\"'\"'");
        else
            buf_append(line, s, 1);
    }
    buf_text(line, "'");
}

/* Once: services may share a command. */
static void add_line(json_t *lines, const struct buf *line)
{
    size_t i;
    const json_t *other;
    json_array_foreach(lines, i, other)
    {
        if (strcmp(json_string_value(other), buf_string(line)) == 0)
            return;
    }
    json_array_append_new(lines, json_string_nocheck(buf_string(line)));
}

/* What is asked there: the plugins that run on it, and its own figures. */
static void add_checks(json_t *lines, const Ephor__Policy *policy, const Ephor__Node *node)
{
    struct buf line;
    buf_init(&line, LINE_MAX_BYTES);
    for (size_t i = 0; i < policy->n_checks; i++) {
        const Ephor__Check *check = policy->checks[i];
        if (!policy_is_remote_check(check) || check->kind == EPHOR__CHECK_KIND__FENCE_DEVICE ||
            policy->nodes[check->scope == EPHOR__SCOPE__MEMBER
                              ? policy->members[check->target]->node
                              : check->target] != node)
            continue;
        buf_clear(&line);
        buf_text(&line, "check");
        for (size_t j = 0; j < check->n_argv; j++)
            add_word(&line, check->argv[j]);
        add_line(lines, &line);
    }
    buf_close(&line);
}

/* Begins a line. */
static void add_words(struct buf *line, const char *kind, const Ephor__Action *action)
{
    buf_clear(line);
    buf_text(line, kind);
    for (size_t i = 0; i < action->n_argv; i++)
        add_word(line, action->argv[i]);
}

static void add_command(json_t *lines, const Ephor__Action *action)
{
    struct buf line;
    if (action == NULL || action->n_argv == 0)
        return;
    buf_init(&line, LINE_MAX_BYTES);
    add_words(&line, "command", action);
    for (size_t i = 0; i < action->n_params; i++)
        add_word(&line, action->params[i]);
    add_line(lines, &line);
    buf_close(&line);
}

static void add_port(json_t *lines, struct buf *line, uint32_t port)
{
    buf_clear(line);
    buf_format(line, "port %u", port);
    if (port != 0)
        add_line(lines, line);
}

static void add_ports(json_t *lines, struct buf *line, const Ephor__VipPorts *ports)
{
    if (ports == NULL)
        return;
    add_port(lines, line, ports->probe);
    add_port(lines, line, ports->probe_target);
    for (size_t i = 0; i < ports->n_guarded; i++)
        add_port(lines, line, ports->guarded[i]);
}

static void add_role(json_t *lines, struct buf *line, const Ephor__RoleLease *role)
{
    if (role == NULL)
        return;
    for (size_t i = 0; i < role->n_ports; i++)
        add_port(lines, line, role->ports[i]);
    buf_clear(line);
    buf_text(line, "watchdog");
    add_word(line, role->watchdog);
    if (role->watchdog[0] != '\0')
        add_line(lines, line);
    add_command(lines, role->stop);
}

static void add_addresses(json_t *lines, const Ephor__Policy *policy, uint32_t service)
{
    struct buf line;
    buf_init(&line, LINE_MAX_BYTES);
    for (size_t i = 0; i < policy->n_vips; i++) {
        if (policy->vips[i]->service != service)
            continue;
        buf_clear(&line);
        struct lease_name name =
            lease_name_of(policy->vips[i]->address, policy->vips[i]->interface);
        buf_format(&line, "address %s %s", name.address, name.interface);
        add_line(lines, &line);
        add_ports(lines, &line, policy->vips[i]->ports);
        add_role(lines, &line, policy->vips[i]->role);
    }
    buf_close(&line);
}

/* "roll *" would undo the gate: that is left to the node's administrator. */
static void add_rolls(json_t *lines, const Ephor__Policy *policy)
{
    struct buf line;
    buf_init(&line, LINE_MAX_BYTES);
    for (size_t i = 0; i < policy->n_roll_commands; i++) {
        if (strcmp(policy->roll_commands[i], "*") == 0)
            continue;
        buf_clear(&line);
        buf_text(&line, "roll");
        add_word(&line, policy->roll_commands[i]);
        add_line(lines, &line);
    }
    buf_close(&line);
}

/* position, verify and maintain run like checks; a rejoin names any other member as the primary. */
static void add_replication(json_t *lines, const Ephor__Policy *policy, const Ephor__Member *own)
{
    const Ephor__Replication *r = policy_replication_of(policy, own->service);
    struct buf line;
    if (r == NULL)
        return;
    buf_init(&line, LINE_MAX_BYTES);
    add_words(&line, "check", r->position);
    add_line(lines, &line);
    add_command(lines, r->detach);
    if (r->verify != NULL) {
        add_words(&line, "check", r->verify);
        buf_format(&line, " %u", r->synchronous);
        add_line(lines, &line);
    }
    if (r->maintain != NULL) {
        add_words(&line, "check", r->maintain);
        add_word(&line, policy->nodes[own->node]->name);
        for (size_t i = 0; i < policy->n_members; i++)
            if (policy->members[i] != own && policy->members[i]->service == own->service)
                add_word(&line, policy->nodes[policy->members[i]->node]->name);
        add_line(lines, &line);
    }
    for (size_t i = 0; i < policy->n_members && r->rejoin != NULL && r->rejoin->n_argv > 0; i++) {
        const Ephor__Member *other = policy->members[i];
        if (other == own || other->service != own->service)
            continue;
        add_words(&line, "command", r->rejoin);
        add_word(&line, policy->nodes[other->node]->name);
        add_word(&line, policy->nodes[other->node]->address);
        add_line(lines, &line);
    }
    buf_close(&line);
}

/* What may be ordered of the members of this node. */
static json_t *lines_of(const Ephor__Policy *policy, const Ephor__Node *node)
{
    json_t *lines = json_array();
    for (size_t i = 0; i < policy->n_members; i++) {
        uint32_t number = policy->members[i]->service;
        if (policy->nodes[policy->members[i]->node] != node)
            continue;
        Ephor__Service *service = message_copy(policy->services[number]);
        definition_complete(service);
        add_addresses(lines, policy, number);
        add_command(lines, service->restart);
        add_command(lines, service->restart_active);
        add_command(lines, service->start);
        add_command(lines, service->stop);
        add_command(lines, service->promote);
        add_command(lines, service->demote);
        add_replication(lines, policy, policy->members[i]);
        ephor__service__free_unpacked(service, NULL);
    }
    add_checks(lines, policy, node);
    add_rolls(lines, policy);
    return lines;
}

/* ---------------------------------------------------------------- the line of the key */

static const char *key_path_of(const struct conf *conf, const char *node)
{
    const struct conf_local *local = conf_local(conf);
    const char *path = NULL;
    for (uint32_t i = 0; i < local->ssh_count; i++)
        if (strcmp(local->ssh[i].node, node) == 0 ||
            (local->ssh[i].node[0] == '\0' && path == NULL))
            path = local->ssh[i].key_path;
    return path;
}

/* The public key, or what to put there instead. */
static void add_key(struct buf *line, const struct conf *conf, const char *node)
{
    struct errbuf e;
    const char *path = conf == NULL ? NULL : key_path_of(conf, node);
    char *text = path == NULL ? NULL : file_read_string(path, &conf_file_ssh_key, &e);
    if (text == NULL || ssh_key_public(text, line) != ERR_OK)
        buf_format(line, "PUT-HERE-WHAT-THIS-PRINTS: ssh-keygen -y -f %s",
                   path == NULL ? "KEY" : path);
    pki_text_free(text);
}

static json_t *key_line(const struct conf *conf, const char *node)
{
    struct buf line;
    buf_init(&line, LINE_MAX_BYTES);
    buf_text(&line, "restrict,command=\"" GATE "\" ");
    add_key(&line, conf, node);
    json_t *json = json_string_nocheck(buf_string(&line));
    buf_close(&line);
    return json;
}

/* ---------------------------------------------------------------- the whole */

static void print_needs(const Ephor__Node *node, const json_t *needs)
{
    size_t i;
    const json_t *line;
    printf("# How to restrict Ephor's key on %s to what Ephor needs: see ephor-gate(8).\n# 1. "
           "Install the gate. On this machine:\n#    ephorctl config gate --program | ssh root@%s "
           "'install -D /dev/stdin " GATE
           "'\n# 2. On the node, in /etc/ephor-gate.conf, writable by root only:\n",
           node->name, node->address);
    json_array_foreach(json_object_get(needs, "conf"), i, line)
    {
        puts(json_string_value(line));
    }
    printf("# 3. On the node, in ~%s/.ssh/authorized_keys, replace the line of the key by:\n%s\n",
           node->user, json_text(needs, "authorized_key"));
    if (json_text(needs, "sudoers")[0] != '\0')
        printf("# 4. On the node, in /etc/sudoers.d/ephor:\n%s\n", json_text(needs, "sudoers"));
}

static int report_needs(const struct ctl *ctl, const struct sources *from)
{
    const Ephor__Policy *policy = from->policy != NULL ? from->policy : conf_policy(from->conf);
    const Ephor__Node *node = NULL;
    char sudoers[128] = "";
    for (size_t i = 0; i < policy->n_nodes; i++)
        if (strcmp(policy->nodes[i]->name, ctl->operands[1]) == 0)
            node = policy->nodes[i];
    if (node == NULL || node->transport != EPHOR__TRANSPORT__SSH) {
        out_error(node == NULL ? "there is no node '%s'" : "%s is not reached over SSH",
                  ctl->operands[1]);
        return CTL_FAILED;
    }
    if (strcmp(node->user, "root") != 0)
        text_format(sudoers, sizeof(sudoers), "%s ALL = (root) NOPASSWD: " GATE, node->user);
    json_t *needs =
        json_pack("{s:s, s:o, s:o, s:s}", "node", node->name, "conf", lines_of(policy, node),
                  "authorized_key", key_line(from->conf, node->name), "sudoers", sudoers);
    if (ctl->is_json)
        out_json(needs);
    else
        print_needs(node, needs);
    json_decref(needs);
    return CTL_OK;
}

/* From a file, or from the policy in force and, for the path of the key, the file that ephord
 * reads. */
static int open_sources(const struct ctl *ctl, struct sources *from)
{
    char digest[DIGEST_SIZE];
    struct conf_report report;
    json_t *config = NULL;
    bool is_file = ctl->operand_count > 2;
    int code = is_file ? CTL_OK : ctl_get(ctl, "/api/v1/config", &config);
    if (code == CTL_OK && !is_file)
        from->policy = fetch_policy(ctl, 0, digest, &code);
    if (code == CTL_OK) {
        const char *path = is_file ? ctl->operands[2] : json_text(config, "path");
        conf_report_init(&report);
        if (is_file || path[0] == '/')
            conf_load_flags(path, CONF_ELSEWHERE, &from->conf, &report);
        if (is_file && from->conf == NULL) {
            report_config(ctl, path, NULL, &report);
            code = CTL_FAILED;
        }
        conf_report_close(&report);
    }
    json_decref(config);
    return code;
}

int gate_config(const struct ctl *ctl)
{
    struct sources from = {.conf = NULL};
    if (ctl->wants_program) {
        fputs(channel_gate, stdout);
        return CTL_OK;
    }
    int code = open_sources(ctl, &from);
    if (code == CTL_OK)
        code = report_needs(ctl, &from);
    ephor__policy__free_unpacked(from.policy, NULL);
    conf_free(from.conf);
    return code;
}
