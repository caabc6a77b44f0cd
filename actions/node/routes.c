/* The routes of the node. */
#include "actions/node/system.h"

#include <errno.h>

#include <linux/rtnetlink.h>

/* It has a socket of its own, because only closing that ends a list early. */
bool routes_list(bool is_v6, uint8_t protocol, mnl_cb_t on_entry, void *data)
{
    struct netlink netlink;
    int on = 1;
    if (netlink_open(&netlink, NETLINK_ROUTE) != 0)
        return false;
    mnl_socket_setsockopt(netlink.socket, NETLINK_GET_STRICT_CHK, &on, sizeof(on));
    struct nlmsghdr *request = mnl_nlmsg_put_header(netlink_next(&netlink, LINE_SIZE));
    struct rtmsg *route = mnl_nlmsg_put_extra_header(request, sizeof(*route));
    request->nlmsg_type = RTM_GETROUTE;
    request->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
    route->rtm_family = is_v6 ? AF_INET6 : AF_INET;
    route->rtm_table = RT_TABLE_MAIN;
    route->rtm_protocol = protocol;
    int error = netlink_list(&netlink, on_entry, data);
    netlink_close(&netlink);
    return error != EINTR;
}
