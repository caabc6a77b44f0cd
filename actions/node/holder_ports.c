#include "actions/node/holder_ports.h"

#include "actions/node/holder_answers.h"
#include "actions/node/holder_leases.h"

enum { TRIES_MAX = 4 }; /* One more transaction then closes all ports. */

/* ---------------------------------------------------------------- the line */

static bool read_port(const char *text, uint16_t *port)
{
    int64_t number = 0;
    bool is_valid = text_parse_int(text, 0, UINT16_MAX, &number);
    *port = (uint16_t)number;
    return is_valid;
}

/* The word is NAME/PROBE/TARGET/PORT,.../NETWORK,... */
static bool read_group(char *word, struct port_group *group)
{
    const char *name = holder_next_word(&word, "/");
    *group = (struct port_group){.port_count = 0};
    if (!holder_parse_address(name, &group->address) ||
        !text_copy(group->word, sizeof(group->word), name) ||
        !read_port(holder_next_word(&word, "/"), &group->probe) ||
        !read_port(holder_next_word(&word, "/"), &group->target))
        return false;
    char *networks = strchr(word, '/');
    if (networks == NULL)
        return false;
    *networks++ = '\0';
    if (group->probe != 0)
        group->ports[group->port_count++] = group->probe;
    while (word[0] != '\0')
        if (group->port_count > GUARDED_PORTS_MAX ||
            !read_port(holder_next_word(&word, ","), &group->ports[group->port_count++]))
            return false;
    while (networks[0] != '\0')
        if (group->network_count == EXEMPT_NETWORKS_MAX ||
            !ip_network_parse(holder_next_word(&networks, ","),
                              &group->networks[group->network_count++]))
            return false;
    return group->port_count > 0;
}

void holder_read_ports(struct holder *holder, char *rest)
{
    struct holder_ports *ports = holder->ports;
    ports->count = 0;
    ports->has_rules = ports->has_failed = false;
    for (char *word; (word = holder_next_word(&rest, " "))[0] != '\0';) {
        if (ports->count < PORT_GROUPS_MAX && read_group(word, &ports->groups[ports->count]))
            ports->count++;
        else
            holder_say(holder, "error malformed ports");
    }
}

/* ---------------------------------------------------------------- opening and closing */

static holder_stage set_ports;

static void report_groups(struct holder *holder, const char *problem)
{
    FOR_EACH_PORT_GROUP (holder->ports, group) {
        if (group->forbidden != 0 && holder->gate_problem[0] != '\0')
            holder_say(holder, "ports %s this node's /etc/ephor-gate.conf %s", group->word,
                       holder->gate_problem);
        else if (group->forbidden != 0)
            holder_say(holder, "ports %s this node's /etc/ephor-gate.conf has no line: port %u",
                       group->word, group->forbidden);
        else if (problem != NULL)
            holder_say(holder, "ports %s nftables cannot guard ports: %s", group->word, problem);
        else
            holder_say(holder, "ports %s", group->word);
    }
}

/* An answer could confirm a release, so there is none while ports may be open for too long. */
static enum holder_need give_up(struct holder *holder)
{
    struct holder_ports *ports = holder->ports;
    ports->has_failed = true;
    report_groups(holder, holder_has_failed(holder) ? holder->error : "it takes too long");
    return ports->may_be_open ? holder_refuse(holder, "the ports cannot be closed")
                              : ports->then(holder);
}

static enum holder_need end_setting(struct holder *holder)
{
    struct holder_ports *ports = holder->ports;
    bool is_set = !holder_has_failed(holder);
    int64_t took_ms = holder->now_ms - holder->asked_ms;
    ports->may_be_open &= !is_set;
    FOR_EACH_PORT_GROUP (ports, group) {
        group->is_open = is_set && group->open_ms > 0 && group->forbidden == 0;
        ports->may_be_open |= group->is_open;
    }
    if (ports->tries++ == TRIES_MAX)
        return give_up(holder);
    if (is_set && !ports->has_rules)
        report_groups(holder, NULL);
    ports->has_rules = is_set;
    if (is_set && (!ports->may_be_open || took_ms <= ports->slow_ms + GUARD_LATE_MS))
        return ports->then(holder);
    ports->slow_ms = is_set ? took_ms : 0;
    return set_ports(holder);
}

static int64_t lease_left_ms(struct holder *holder, const struct port_group *group)
{
    const struct lease *lease = holder_find(holder, &group->address);
    if (lease == NULL || !lease->is_here || lease->kind != LEASE_GUARDED ||
        lease->valid_until_ms == INT64_MAX)
        return 0;
    return lease->valid_until_ms - holder->now_ms;
}

static enum holder_need set_ports(struct holder *holder)
{
    struct holder_ports *ports = holder->ports;
    bool is_due = !ports->has_rules || ports->may_be_open;
    FOR_EACH_PORT_GROUP (ports, group) {
        int64_t left_ms = lease_left_ms(holder, group) - ports->slow_ms;
        group->open_ms = left_ms > 0 && ports->tries < TRIES_MAX ? left_ms : 0;
        is_due |= group->open_ms > 0;
    }
    return is_due ? holder_await(holder, NEED_PORTS, end_setting) : ports->then(holder);
}

enum holder_need holder_adjust_ports(struct holder *holder, holder_stage *then)
{
    struct holder_ports *ports = holder->ports;
    if (ports == NULL || ports->has_failed)
        return then(holder);
    ports->then = then;
    ports->tries = 0;
    ports->slow_ms = 0;
    return set_ports(holder);
}
