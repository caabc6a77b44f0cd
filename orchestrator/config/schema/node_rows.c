/* The settings of nodes, of their sites and of their fence devices. */
#include "orchestrator/config/schema/rows.h"
#include "orchestrator/proto/ephor.pb-c.h"

const struct conf_row conf_node_rows[] = {
    MAP("nodes", .element = CONF_TYPE_DOTTED_NAME,
        .help =
            "Machines on which services run, and others that are only monitored, such as routers."),
    USE("nodes.*.use"),
    NOTES("nodes.*"),
    LABELS("nodes.*.labels", .help = "Labels by which selectors find the node. false: the same as "
                                     "no label. See check-templates.md."),
    TEXT("nodes.*.address", HOST, HOST_MAX, .flags = CONF_REQUIRED, FIELD(Node, address),
         .help = "Host name or IP address of the node. A node whose name has a dot needs none."),
    CHOICE("nodes.*.transport",
           ENUM3("ssh", EPHOR__TRANSPORT__SSH, "local", EPHOR__TRANSPORT__LOCAL, "none",
                 EPHOR__TRANSPORT__TRANSPORT_NONE),
           .fallback = "\"ssh\"", FIELD(Node, transport),
           .help = "How the leader runs commands on the node. \"ssh\": over SSH. A node on which "
                   "no service has addresses or commands only runs a small shell loop that reports "
                   "its time, at the normal priority. \"local\": directly, because the node is the "
                   "controller's own machine. After adding the first such node, restart ephord, "
                   "because its actor then needs root. \"none\": the node is only monitored."),
    CHOICE("nodes.*.guard", ENUM2("auto", false, "none", true), .fallback = "\"auto\"",
           FIELD(Node, unguarded),
           .help = "auto: nft, if installed on the node, blocks each address when its lease "
                   "expires, to the millisecond. none: leases do not use nft."),
    INT("nodes.*.promise_port", 1024, 65535, .fallback = "7490",
        .help = "UDP port on which ephor-node exchanges promises with other nodes."),
    GROUP("nodes.*.ssh", .like = "ssh", .flags = CONF_NOT_IN_SOURCE,
          .help = "Settings of ssh that differ for this node."),
    TEXT("nodes.*.host_key", HOST_KEY, HOST_KEY_MAX, .fallback = "\"\"",
         .help = "SSH host key of the node, which all controllers accept in addition to the keys "
                 "in their ssh.known_hosts. If all nodes have one, that file is not needed. "
                 "ephorctl node add writes this setting."),
    ARRAY("nodes.*.checks", DOTTED_NAME, ENTRIES_MAX, .fallback = "[]",
          .help = "The same as this node's name in apply of these checks."),
    TEXT("nodes.*.site", NAME, 47, FIELD(Node, site),
         .help = "Site in which the node is, one of sites. It is also the node's label \"site\"; "
                 "that label alone puts no node into a site."),
    ARRAY("nodes.*.parents", DOTTED_NAME, PARENTS_MAX, .fallback = "[]",
          .help = "Nodes through which this one is reached, such as switches, routers and hosts of "
                  "virtual machines. If all of them are down, the node may still be healthy, so "
                  "Ephor does not switch it off. Before it switches a node off, it therefore waits "
                  "for the checks of the parents, unless it reaches another node behind them."),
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
     .help = "Places that can fail as a whole, such as data centres or availability zones. Their "
             "names have at most 40 characters. See sites.md."},
    ARRAY("sites.*.controllers", NAME, CONTROLLERS_MAX, .fallback = "[]",
          .help =
              "Controllers and witnesses in the site, for the choice of the leader, simulations "
              "and the failure analysis. One that is not listed is in the site of the node on "
              "which it runs. Without a daemon, the analysis assumes that these controllers are "
              "the cluster, and that those in sites without members are witnesses."),

    MAP("fences",
        .help =
            "Fence devices, which switch nodes off. Every ten minutes each controller tests each "
            "device by requesting the status of its node with the same options. The result is the "
            "check node/NODE/fence, or fence2 and so on for further devices. It is WARNING if the "
            "request takes over 5 seconds and over a quarter of the device's timeout, because a "
            "power-off needs about four requests. It never triggers a failover.\n"
            "You need not configure fence delays. Normally only the leader fences, so nodes do not "
            "race to switch each other off. With Raft it needs a majority; with other engines it "
            "fences no node while it may be disconnected itself (rule 23 in ephord(8)). The "
            "exception is a pair of controllers whose tie-breaker is its fence devices. When the "
            "two lose contact, each may switch the other off, and Ephor gives one of them a head "
            "start. If their logs differ, or a device takes longer than the head start, both "
            "machines may be switched off; see pairs.md."),
    TEXT("fences.*.agent", WORD, 255, .flags = CONF_REQUIRED,
         .help = "Fence agent that controls the device, such as fence_ipmilan. Without a slash, it "
                 "is in /usr/sbin. After the action \"off\", the action \"status\" must confirm "
                 "that the node is off. For agents without \"status\", such as fence_kdump, the "
                 "success of \"off\" is sufficient. If an agent named fence_heuristics_* fails, "
                 "the devices after it are not used."),
    ARRAY(
        "fences.*.options", TEXT, 64, .fallback = "[]",
        .help =
            "Options of the agent, each \"name=value\". The agent receives them on standard input, "
            "as from Pacemaker. It also receives the name of the node as nodename and plug, unless "
            "the options or the secret file already select a machine, as with plug=3 or port=3.\n"
            "Two options are for Ephor itself. pcmk_host_map, as in \"pcmk_host_map=n1:3;n2:4,5\", "
            "names the plugs or virtual machines of all nodes that list the device, if they differ "
            "from the nodes' names. pcmk_host_argument names the option that carries the plug, "
            "such as port, or is none.\n"
            "Ephor refuses a device that might switch off another machine, in three cases. First, "
            "several nodes list it, but it controls one machine, like fence_ipmilan, or has a "
            "fixed plug other than the node's name; nodes that really share a machine each need a "
            "device with the same options. Second, its map lacks the node, or has the same plug "
            "for another one. Third, it has missing_as_off, but neither a plug nor a map. The test "
            "of the device then fails. ephorctl config check also warns, unless the cause is in "
            "the secret file."),
    TEXT("fences.*.secret", PATH, 1023, .fallback = "\"\"", FIELD(Fence, secret),
         .help = "File with further options, one per line, such as password=..., mode 0600. "
                 "Every controller needs it."),
    CHOICE("fences.*.action", ENUM2("off", false, "reboot", true), .fallback = "\"off\"",
           FIELD(Fence, reboots),
           .help = "off: the node stays off. reboot: it is switched on again."),
    DURATION("fences.*.timeout", SECOND, 10 * MINUTE, .fallback = "\"30s\"",
             FIELD(Fence, timeout_ms),
             .help = "Time limit for the device. After that the next device is tried. As under "
                     "Pacemaker, the agent's own time limits are off; an option such as "
                     "power_timeout=40 turns them on again."),
    END,
};
