/* The settings of nodes, of their sites and of their fence devices. */
#include "orchestrator/config/schema/rows.h"
#include "orchestrator/proto/ephor.pb-c.h"

const struct conf_row conf_node_rows[] = {
    MAP("nodes", .element = CONF_TYPE_DOTTED_NAME,
        .help = "Machines on which services run, and others that are only monitored."),
    USE("nodes.*.use"),
    NOTES("nodes.*"),
    LABELS("nodes.*.labels",
           .help = "Labels by which selectors find the node. false: the same as no label."),
    TEXT("nodes.*.address", HOST, HOST_MAX, .flags = CONF_REQUIRED, FIELD(Node, address),
         .help = "Host name or IP address of the node. A node whose name has a dot needs none."),
    CHOICE("nodes.*.transport",
           ENUM3("ssh", EPHOR__TRANSPORT__SSH, "local", EPHOR__TRANSPORT__LOCAL, "none",
                 EPHOR__TRANSPORT__TRANSPORT_NONE),
           .fallback = "\"ssh\"", FIELD(Node, transport),
           .help = "How the leader runs commands on the node. \"local\": directly, on the "
                   "controller's own machine; restart ephord after adding the first such node. "
                   "\"none\": the node is only monitored."),
    CHOICE("nodes.*.guard", ENUM2("auto", false, "none", true), .fallback = "\"auto\"",
           FIELD(Node, unguarded),
           .help = "auto: nft, if installed on the node, blocks each address when its lease "
                   "expires, to the millisecond. none: leases do not use nft."),
    INT("nodes.*.promise_port", 1024, 65535, .fallback = "7490",
        .help = "UDP port on which ephor-node exchanges promises with other nodes."),
    GROUP("nodes.*.ssh", .like = "ssh", .flags = CONF_NOT_IN_SOURCE,
          .help = "Settings of ssh that differ for this node."),
    TEXT("nodes.*.host_key", HOST_KEY, HOST_KEY_MAX, .fallback = "\"\"",
         .help = "SSH host key of the node, which all controllers accept in addition to "
                 "ssh.known_hosts. ephorctl node add writes it."),
    ARRAY("nodes.*.checks", DOTTED_NAME, ENTRIES_MAX, .fallback = "[]",
          .help = "The same as this node's name in apply of these checks."),
    TEXT("nodes.*.site", NAME, 47, FIELD(Node, site),
         .help = "Site in which the node is. It is also the node's label \"site\"."),
    ARRAY("nodes.*.parents", DOTTED_NAME, PARENTS_MAX, .fallback = "[]",
          .help = "Nodes (switches, routers, hosts) through which this one is reached. If all of "
                  "them are down, the node may still be healthy and is not switched off."),
    ARRAY("nodes.*.fence", NAME, 8, .fallback = "[]",
          .help = "Fence devices that can switch the node off, in the order in which they are "
                  "tried."),
    INT("nodes.*.capacity", 0, 10000, .fallback = "0", FIELD(Node, capacity),
        .help = "Maximum number of services that may be active on the node. 0: no limit."),
    TEXT("nodes.*.alias", TEXT, 159, .fallback = "\"\"", FIELD(Node, alias),
         .help = "Name that other programs use for this node when they send passive check "
                 "results. \"\": its name."),

    {.path = "sites",
     .type = CONF_TYPE_MAP,
     .max = SITES_MAX,
     .help = "Places that can fail as a whole, such as data centres or availability zones."},
    ARRAY("sites.*.controllers", NAME, CONTROLLERS_MAX, .fallback = "[]",
          .help =
              "Controllers and witnesses in the site, for the choice of the leader and for "
              "simulations. One that is not listed is in the site of the node on which it runs."),

    MAP("fences", .help = "Fence devices, which switch nodes off."),
    TEXT("fences.*.agent", WORD, 255, .flags = CONF_REQUIRED,
         .help = "Fence agent that controls the device, such as fence_ipmilan. Without a slash, "
                 "it is in /usr/sbin."),
    ARRAY("fences.*.options", TEXT, 64, .fallback = "[]",
          .help = "Options of the agent, each \"name=value\"."),
    TEXT("fences.*.secret", PATH, 1023, .fallback = "\"\"", FIELD(Fence, secret),
         .help = "File with further options, one per line, such as password=..., mode 0600. "
                 "Every controller needs it."),
    CHOICE("fences.*.action", ENUM2("off", false, "reboot", true), .fallback = "\"off\"",
           FIELD(Fence, reboots),
           .help = "off: the node stays off. reboot: it is switched on again."),
    DURATION("fences.*.timeout", SECOND, 10 * MINUTE, .fallback = "\"30s\"",
             FIELD(Fence, timeout_ms),
             .help = "Time limit for the device. After that the next device is tried."),
    END,
};
