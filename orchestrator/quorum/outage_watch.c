#include "orchestrator/quorum/outage_watch.h"

#include "orchestrator/base/text.h"
#include "orchestrator/consensus/roster.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/quorum/quorum.h"

#include <string.h>

enum {
    HOSTS_MAX = 12,
    CONTROLLER_HOSTS_MAX = 8,
    LINGER_MS = 2000,  /* The first hosts to return may end the outage before the others do. */
    EAGER_MS = 600000, /* A switch has restarted by then. */
    SLOW_MS = 1000,    /* between questions after that */
};

struct host_list {
    char *hosts[HOSTS_MAX];
    size_t count;
    char partner[TEXT_SIZE]; /* Its beacons show its return; "": There are none. */
    char controllers[CONTROLLER_HOSTS_MAX][TEXT_SIZE];
};

static void add_host(struct host_list *list, char *host)
{
    for (size_t i = 0; i < list->count; i++)
        if (strcmp(list->hosts[i], host) == 0)
            return;
    if (list->count < HOSTS_MAX && strcmp(list->partner, host) != 0)
        list->hosts[list->count++] = host;
}

static void add_controllers(const struct quorum *q, struct host_list *list)
{
    const Ephor__Membership *m = engine_members(q->engine);
    for (size_t i = 0; i < m->n_members && list->count < CONTROLLER_HOSTS_MAX; i++) {
        char *host = list->controllers[list->count];
        uint16_t port;
        if (m->members[i]->id != q->controller &&
            text_split_port(m->members[i]->address, host, TEXT_SIZE, &port))
            add_host(list, host);
    }
}

static void add_node(const struct machine *machine, int32_t node, struct host_list *list)
{
    if (node != NONE && (size_t)node < machine->policy->n_nodes &&
        machine->policy->nodes[node]->transport == EPHOR__TRANSPORT__SSH)
        add_host(list, machine->policy->nodes[node]->address);
}

static bool is_stranded(const struct core *core, const struct vip *vip)
{
    if (vip->holder != NONE)
        return node_is_unreachable(core_node(core, vip->holder));
    const struct service *s = vip->service == NONE ? NULL : core_service(core, vip->service);
    return s != NULL && !s->is_observed && !s->is_spread && !s->is_stopped && s->active == NONE;
}

static void add_nodes(const struct machine *machine, bool only_stranded, struct host_list *list)
{
    const struct core *core = machine->core;
    for (int32_t i = 0; i < core_vip_count(core) && list->count < HOSTS_MAX; i++) {
        const struct vip *vip = core_vip(core, i);
        if (vip->service == NONE || (only_stranded && !is_stranded(core, vip)))
            continue;
        const struct service *s = core_service(core, vip->service);
        add_node(machine, vip->holder, list);
        for (int32_t m = 0; m < s->member_count && m < HOSTS_MAX; m++)
            add_node(machine, core_member(core, s->member_first + m)->node, list);
    }
}

static bool has_outage(const struct quorum *q)
{
    const struct core *core = quorum_newest(q)->core;
    for (int32_t i = 0; core != NULL && i < core_vip_count(core); i++)
        if (q->leader == 0 || q->pair.is_leaderless || is_stranded(core, core_vip(core, i)))
            return true;
    return false;
}

static void find_partner(const struct quorum *q, char host[TEXT_SIZE])
{
    const Ephor__ClusterMember *partner = roster_partner(engine_members(q->engine), q->controller);
    if (partner != NULL && engine_members(q->engine)->uses_beacons)
        text_split_port(partner->address, host, TEXT_SIZE, &(uint16_t){0});
}

void outage_watch_work(struct quorum *q)
{
    const struct machine *machine = quorum_newest(q);
    int64_t now_ms = now_mono_ms();
    if (has_outage(q)) {
        q->outage.seen_ms = now_ms;
        q->outage.since_ms = q->outage.since_ms == 0 ? now_ms : q->outage.since_ms;
    }
    if (q->outage.since_ms == 0 ||
        (now_ms - q->outage.since_ms > EAGER_MS && now_ms - q->outage.asked_ms < SLOW_MS))
        return;
    struct host_list list = {.count = 0};
    Ephor__Hosts hosts = EPHOR__HOSTS__INIT;
    if (now_ms - q->outage.seen_ms > LINGER_MS || machine->core == NULL) {
        q->outage.since_ms = 0;
    } else {
        find_partner(q, list.partner);
        add_controllers(q, &list);
        add_nodes(machine, true, &list);
        add_nodes(machine, false, &list);
    }
    hosts.hosts = list.hosts;
    hosts.n_hosts = list.count;
    q->outage.asked_ms = now_ms;
    link_send(q->checkers[0].link, MESSAGE_OF(WATCH_HOSTS, watch_hosts, &hosts), -1);
}

void outage_watch_on_returned(struct quorum *q, Ephor__Hosts *returned)
{
    if (q->outage.since_ms == 0)
        return;
    for (size_t i = 0; i < returned->n_hosts && i < HOSTS_MAX && q->mesh != NULL; i++)
        mesh_hurry(q->mesh, returned->hosts[i]);
    link_send(q->actor.link, MESSAGE_OF(HOSTS_RETURNED, hosts_returned, returned), -1);
}

void outage_watch_on_beacon(struct quorum *q)
{
    char partner[TEXT_SIZE] = "", *host = partner;
    Ephor__Hosts returned = EPHOR__HOSTS__INIT;
    find_partner(q, partner);
    returned.hosts = &host;
    returned.n_hosts = 1;
    outage_watch_on_returned(q, &returned);
}
