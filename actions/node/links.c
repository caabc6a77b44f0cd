/* Reports the carriers, MAC addresses and networks of the interfaces, as links.sh does. */
#include "actions/node/system.h"

#include "orchestrator/base/lease_name.h"
#include "orchestrator/base/text.h"

#include <arpa/inet.h>
#include <string.h>

#include <linux/if.h>
#include <linux/rtnetlink.h>

enum {
    EVERY_MS = 1000,   /* The kernel delays its events about carriers. */
    ROUTES_MAX = 2000, /* An old kernel ignores the filter, and a router may have a million. */
    REPORT_MAX = 65536,
};

/* Network managers often add the route to an interface's network themselves. Asking for each origin
 * keeps out the tables of routing daemons. */
static const struct {
    bool is_v6;
    uint8_t protocol;
} origins[] = {{false, RTPROT_KERNEL},
               {false, RTPROT_DHCP},
               {false, RTPROT_BOOT},
               {true, RTPROT_KERNEL},
               {true, RTPROT_RA}};

struct survey {
    const struct asked_links *asked;
    bool is_told[NETWORKS_MAX];
    struct buf report;
};

static int on_route(const struct nlmsghdr *message, void *data)
{
    struct asked_links *asked = data;
    const struct rtmsg *route = mnl_nlmsg_get_payload(message);
    const struct nlattr *has[RTA_PRIORITY + 1];
    char address[ADDRESS_SIZE];
    netlink_attributes(message, sizeof(*route), has, RTA_PRIORITY);
    if (route->rtm_type == RTN_UNICAST && route->rtm_table == RT_TABLE_MAIN &&
        has[RTA_GATEWAY] == NULL &&
        (route->rtm_family == AF_INET6 || route->rtm_scope == RT_SCOPE_LINK) &&
        route->rtm_dst_len < (route->rtm_family == AF_INET ? 32 : 128) && has[RTA_DST] != NULL &&
        has[RTA_OIF] != NULL && asked->count < NETWORKS_MAX &&
        inet_ntop(route->rtm_family, mnl_attr_get_payload(has[RTA_DST]), address,
                  sizeof(address)) != NULL &&
        !text_is_link_local(address)) {
        struct network *network = &asked->networks[asked->count++];
        network->index = mnl_attr_get_u32(has[RTA_OIF]);
        text_format(network->text, sizeof(network->text), "%s/%u/%u", address, route->rtm_dst_len,
                    has[RTA_PRIORITY] == NULL ? 0 : mnl_attr_get_u32(has[RTA_PRIORITY]));
    }
    return ++asked->routes < ROUTES_MAX ? MNL_CB_OK : MNL_CB_STOP;
}

/* Routes cost more than all the rest of a second, so they are only listed after an event. */
static void list_networks(struct system *system)
{
    struct asked_links *asked = &system->asked_links;
    if (!watch_has_route_news(&system->watch) && asked->is_listed)
        return;
    asked->count = asked->routes = 0;
    asked->is_listed = true;
    for (size_t i = 0; i < sizeof(origins) / sizeof(origins[0]); i++)
        asked->is_listed &= routes_list(origins[i].is_v6, origins[i].protocol, on_route, asked);
}

static int on_link(const struct nlmsghdr *message, void *data)
{
    struct survey *survey = data;
    const struct ifinfomsg *link = mnl_nlmsg_get_payload(message);
    const struct nlattr *has[IFLA_IFNAME + 1];
    netlink_attributes(message, sizeof(*link), has, IFLA_IFNAME);
    if (has[IFLA_IFNAME] == NULL)
        return MNL_CB_OK;
    buf_format(&survey->report, " %s,%s,", mnl_attr_get_str(has[IFLA_IFNAME]),
               (link->ifi_flags & IFF_LOWER_UP) != 0 ? "up" : "down");
    if (has[IFLA_ADDRESS] != NULL && mnl_attr_get_payload_len(has[IFLA_ADDRESS]) == MAC_SIZE)
        for (size_t i = 0; i < MAC_SIZE; i++)
            buf_format(&survey->report, "%s%02x", i == 0 ? "" : ":",
                       ((const uint8_t *)mnl_attr_get_payload(has[IFLA_ADDRESS]))[i]);
    for (size_t i = 0; i < survey->asked->count; i++) {
        const struct network *network = &survey->asked->networks[i];
        if (survey->is_told[i] || network->index != (uint32_t)link->ifi_index)
            continue;
        buf_format(&survey->report, ",%s", network->text);
        survey->is_told[i] = true;
    }
    return MNL_CB_OK;
}

static void describe(struct system *system, struct survey *survey, unsigned index)
{
    if (index == 0)
        return;
    struct nlmsghdr *request = mnl_nlmsg_put_header(netlink_next(&system->routes, LINE_SIZE));
    struct ifinfomsg *link = mnl_nlmsg_put_extra_header(request, sizeof(*link));
    request->nlmsg_type = RTM_GETLINK;
    request->nlmsg_flags = NLM_F_REQUEST;
    link->ifi_index = (int)index;
    netlink_get(&system->routes, on_link, survey);
}

void links_ask(struct system *system, const char *devices)
{
    text_copy(system->asked_links.devices, sizeof(system->asked_links.devices), devices);
    buf_clear(&system->asked_links.told);
    system->asked_links.due_ms = 0;
}

void links_report(struct system *system, int64_t now_ms, struct buf *output)
{
    struct asked_links *asked = &system->asked_links;
    char devices[sizeof(asked->devices)], *save = NULL;
    if (asked->devices[0] == '\0' || now_ms < asked->due_ms)
        return;
    struct survey survey = {.asked = asked};
    asked->due_ms = now_ms + EVERY_MS;
    system->device.name[0] = '\0';
    buf_init(&survey.report, REPORT_MAX);
    buf_text(&survey.report, "links");
    text_copy(devices, sizeof(devices), asked->devices);
    list_networks(system);
    for (const char *name = strtok_r(devices, " ", &save); name != NULL;
         name = strtok_r(NULL, " ", &save))
        if (!lease_follows_route(name))
            describe(system, &survey, addresses_device_index(system, name));
    for (size_t i = 0; i < asked->count; i++)
        describe(system, &survey, survey.is_told[i] ? 0 : asked->networks[i].index);
    if (strcmp(buf_string(&survey.report), buf_string(&asked->told)) != 0)
        buf_format(output, "%s\n", buf_string(&survey.report));
    buf_close(&asked->told);
    asked->told = survey.report;
}
