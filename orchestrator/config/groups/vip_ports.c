#include "orchestrator/config/groups/vip_ports.h"

#include "orchestrator/base/ip_network.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/rules/rules.h"

#include <string.h>

/* By default Linux gives these ports to outgoing connections (ip_local_port_range). */
enum { EPHEMERAL_MIN = 32768, EPHEMERAL_MAX = 60999 };

struct port_rules {
    struct conf_issues *issues;
    struct conf_doc *doc;
    struct conf_value *owners; /* It has a child "NODE:PORT" whose text is the name of a VIP. */
    const struct conf_value *service, *vip;
};

static struct conf_value *good_child(const struct conf_value *group, const char *name)
{
    struct conf_value *child = conf_value_child(group, name);
    return child == NULL || child->is_bad ? NULL : child;
}

uint32_t conf_port_number(const struct conf_value *port)
{
    int64_t number = port == NULL ? 0 : port->number;
    if (port != NULL && port->kind == CONF_STRING)
        text_parse_int(port->text, 1, UINT16_MAX, &number);
    return (uint32_t)number;
}

bool conf_rules_spare_ssh(struct conf_issues *issues, struct conf_doc *doc, struct conf_value *port,
                          const struct conf_value *node)
{
    struct conf_scope ssh = conf_scope_ssh(doc, node);
    if (conf_setting_u32(&ssh, "port") != conf_port_number(port))
        return true;
    conf_issue(issues, port, NULL, "%u is the SSH port of node '%s', which has to stay open",
               conf_port_number(port), node->name);
    return false;
}

static void check_port_on(struct port_rules *r, struct conf_value *port,
                          const struct conf_value *node)
{
    const char *key = conf_arena_format(r->doc->arena, "%s:%u", node->name, conf_port_number(port));
    struct conf_value *owner = conf_value_own(r->owners, key);
    if (owner != NULL) {
        conf_issue(
            r->issues, port, NULL,
            "port %u of node '%s' already follows VIP '%s'; name it only once, because it is "
            "closed on all addresses of the node",
            conf_port_number(port), node->name, owner->text);
    } else if (conf_rules_spare_ssh(r->issues, r->doc, port, node)) {
        owner = conf_value_new(r->doc->arena, CONF_STRING, key, NULL, 0);
        owner->text = r->vip->name;
        conf_value_append(r->doc->arena, r->owners, owner);
    }
}

static bool may_hold(const struct conf_value *node, const struct conf_value *vip)
{
    const struct conf_value *wanted = good_child(vip, "site"), *site = good_child(node, "site");
    return wanted == NULL || (site != NULL && strcmp(site->text, wanted->text) == 0);
}

static void check_port(struct port_rules *r, struct conf_value *port)
{
    if (conf_port_number(port) >= EPHEMERAL_MIN && conf_port_number(port) <= EPHEMERAL_MAX)
        conf_warn(r->issues, port,
                  "Linux may give port %u to an outgoing connection, which would then be blocked; "
                  "add it to net.ipv4.ip_local_reserved_ports, or use one above %d",
                  conf_port_number(port), EPHEMERAL_MAX);
    CONF_EACH_GROUP(member, good_child(r->service, "members"))
    {
        const struct conf_value *name = good_child(member, "node");
        const struct conf_value *node =
            name == NULL ? NULL : good_child(conf_doc_map(r->doc, "nodes"), name->text);
        if (node != NULL && !port->is_bad && may_hold(node, r->vip))
            check_port_on(r, port, node);
    }
}

static void check_settings(struct port_rules *r, struct conf_value *group)
{
    struct conf_scope scope = conf_scope_of(r->doc, "vips.*", r->vip);
    const struct conf_value *lease = conf_setting(&scope, "lease");
    const struct conf_value *guarded = conf_value_child(group, "guarded");
    struct conf_value *target = conf_value_child(group, "probe_target");
    bool has_probe = conf_value_child(group, "probe") != NULL;
    bool has_guarded = guarded != NULL && (guarded->is_bad || guarded->count > 0);
    if (lease != NULL && lease->number == 0)
        conf_issue(r->issues, group, NULL, "needs a lease that ends; remove lease = \"keep\"");
    else if (!has_probe && !has_guarded)
        conf_issue(r->issues, group, NULL, "names no port; set probe, guarded or both");
    else if (!has_probe && target != NULL)
        conf_issue(r->issues, target, NULL, "has no effect without probe");
    else if (!has_guarded && target == NULL)
        conf_issue(r->issues, group, "probe_target",
                   "is missing; name the port of the service that answers the probes");
    else if (has_guarded && conf_value_child(group, "exempt") == NULL)
        conf_issue(r->issues, group, "exempt",
                   "is missing; list the addresses of the controllers and members, whose checks "
                   "and replication have to reach a standby");
}

static void check_group(struct port_rules *r, struct conf_value *group)
{
    struct conf_value *probe = good_child(group, "probe");
    CONF_EACH_TEXT(port, good_child(group, "guarded"))
    {
        check_port(r, port);
    }
    if (probe != NULL)
        check_port(r, probe);
    check_settings(r, group);
}

void conf_rules_vip_ports(struct conf_issues *issues, struct conf_doc *doc)
{
    const struct conf_value *vips = conf_doc_map(doc, "vips");
    struct port_rules r = {.issues = issues,
                           .doc = doc,
                           .owners = conf_value_new(doc->arena, CONF_GROUP, NULL, NULL, 0)};
    CONF_EACH_GROUP(service, conf_doc_map(doc, "services"))
    {
        r.service = service;
        CONF_EACH_TEXT(name, good_child(service, "vips"))
        {
            r.vip = good_child(vips, name->text);
            struct conf_value *group = r.vip == NULL ? NULL : good_child(r.vip, "ports");
            if (group != NULL)
                check_group(&r, group);
        }
    }
}

Ephor__VipPorts *conf_build_vip_ports(struct conf *conf, const struct conf_value *vip)
{
    const struct conf_value *group = conf_value_child(vip, "ports");
    if (group == NULL)
        return NULL;
    const struct conf_value *guarded = conf_value_child(group, "guarded");
    const struct conf_value *exempt = conf_value_child(group, "exempt");
    Ephor__VipPorts *ports = conf_arena_take(&conf->arena, sizeof(*ports));
    ephor__vip_ports__init(ports);
    ports->guarded = conf_arena_take(&conf->arena, (conf_count(guarded) + 1) * sizeof(uint32_t));
    ports->exempt = conf_arena_take(&conf->arena, (conf_count(exempt) + 1) * sizeof(char *));
    CONF_EACH_TEXT(port, guarded)
    {
        ports->guarded[ports->n_guarded++] = conf_port_number(port);
    }
    CONF_EACH_TEXT(written, exempt)
    {
        struct ip_network network;
        char text[IP_NETWORK_SIZE];
        ip_network_parse(written->text, &network);
        ports->exempt[ports->n_exempt++] =
            conf_arena_text(&conf->arena, ip_network_format(&network, text));
    }
    ports->probe = conf_port_number(conf_value_child(group, "probe"));
    ports->probe_target = conf_port_number(conf_value_child(group, "probe_target"));
    if (ports->probe != 0 && ports->probe_target == 0)
        ports->probe_target = ports->guarded[0];
    return ports;
}
