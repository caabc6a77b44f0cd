/* The settings of virtual addresses and of services. */
#include "orchestrator/config/schema/rows.h"
#include "orchestrator/core/addresses/port_limits.h"
#include "orchestrator/core/service_settings.h"
#include "orchestrator/machine/discovery/discovered_services.h"
#include "orchestrator/proto/ephor.pb-c.h"

#define SERVICE_ROW(member, type, name, ...) \
    type("services.*." name, __VA_ARGS__, .flags = CONF_IN_DEFAULTS, FIELD(Service, member)),

const struct conf_row conf_service_rows[] = {
    MAP("vips", .help = "Virtual IP addresses. Each belongs to one service."),
    USE("vips.*.use"),
    TEXT("vips.*.address", ADDRESS, 63, .flags = CONF_REQUIRED,
         .help = "IP address, which a node holds as /32 or /128. With interface = \"none\" it may "
                 "be a DNS name."),
    TEXT("vips.*.interface", INTERFACE, INTERFACE_MAX, .flags = CONF_IN_DEFAULTS,
         .fallback = "\"auto\"", FIELD(Vip, interface),
         .help = "Network interface on the nodes. With \"auto\", each node uses the one that is in "
                 "the network of the address; of several, it uses the first by name. For IPv4, a "
                 "name of 15 characters needs Linux 4.18. \"none\": no node configures the "
                 "address; see providers.md."),
    {.path = "vips.*.lease",
     .type = CONF_TYPE_LEASE,
     .min = 200,
     .max = MINUTE,
     .flags = CONF_IN_DEFAULTS,
     .fallback = "\"1s\"",
     .help = "Time without renewal after which the kernel of the node drops the address. On nodes "
             "without nft the lease is in whole seconds and at least 3s.\n"
             "With a duration, failover is automatic even if the holder is unreachable: its "
             "address expires there, and another node acquires it. Without promises, this has a "
             "drawback: while there is no leader, or no controller reaches the nodes, the "
             "addresses expire although the services work.\n"
             "With \"keep\" the address never expires, whatever happens to the controllers and the "
             "network between them and the node. The drawback is that no other node can acquire "
             "the address until the holder confirms that it released it, or is switched off. "
             "Configure fences for such nodes; otherwise a service with an unreachable holder "
             "waits for an operator."},
    BOOL("vips.*.promises", .flags = CONF_IN_DEFAULTS, .fallback = "true",
         .help = "If true, the address stays without a leader while all other members promise not "
                 "to acquire it. All members need ephor-node(8) and the transport \"ssh\", and the "
                 "holder needs nft. See ephord(8)."),
    TEXT("vips.*.site", NAME, 47, FIELD(Vip, site),
         .help = "Site to which the address belongs. It is held only while its service is active "
                 "there; otherwise it is \"unused\", and its checks cause no problem. If not set, "
                 "it follows the service to every site. It requires active = \"one\"."),
    INT("vips.*.load", 1, 1000, .flags = CONF_IN_DEFAULTS, .fallback = "1", FIELD(Vip, load),
        .help = "Weight of the VIP when VIPs are distributed over several members (active = "
                "\"all\")."),
    BOOL("vips.*.watch", .flags = CONF_IN_DEFAULTS, .fallback = "true", FIELD(Vip, watched),
         .help = "If true, controllers on the same link check which machine answers for the VIP. "
                 "See addresses.md."),
    BOOL("vips.*.bgp", .flags = CONF_IN_DEFAULTS, .fallback = "true",
         .help = "If true, nodes that run BIRD or FRR check that it announces a VIP on \"lo\". See "
                 "addresses.md."),
    GROUP("vips.*.ports",
          .help =
              "TCP ports that are open only on the node that holds the lease. See addresses.md."),
    INT("vips.*.ports.probe", 1, 65535,
        .help = "Port for the health probes of a load balancer. No program has to listen on it."),
    INT("vips.*.ports.probe_target", 1, 65535,
        .help = "Port of the program that answers the probes. If not set, the first guarded port."),
    ARRAY("vips.*.ports.guarded", PORT, GUARDED_PORTS_MAX,
          .help = "Ports of the service. Without the lease, a node resets their connections."),
    ARRAY("vips.*.ports.exempt", NETWORK, EXEMPT_NETWORKS_MAX,
          .help = "Controllers and members, which reach the guarded ports of all nodes. Needed "
                  "with guarded."),
    ACTION("vips.*.provider", .flags = CONF_IN_DEFAULTS,
           .help = "Program that the leader runs to update a cloud or router after the VIP has "
                   "moved. If not set, only the node announces the address. See providers.md."),
    COMMAND("vips.*.provider.command", .flags = CONF_REQUIRED,
            .help = "Program, with its full path, and its arguments."),
    DURATION("vips.*.provider.timeout", SECOND, 10 * MINUTE, .fallback = "\"30s\"",
             .help = "Time limit for one change including retries."),
    {.path = "vips.*.provider.params",
     .type = CONF_TYPE_PARAMS,
     .max = PARAMS_MAX,
     .help = "Parameters, which the program receives as environment variables EPHOR_PARAM_name."},
    TEXT("vips.*.provider.site", NAME, 47,
         .help = "Site without which the provider fails. Only the failure analysis uses it."),
    TEXT("vips.*.provider.secret_file", PATH, 1023, .flags = CONF_NO_EMPTY,
         .help = "File that the program receives on standard input, mode 0600. The policy only "
                 "contains its path: every controller needs the file."),

    {.path = "services",
     .type = CONF_TYPE_MAP,
     .max = SERVICES_MAX,
     .help = "Services that Ephor keeps available. See services.md."},
    USE("services.*.use"),
    NOTES("services.*"),
    TEXT("services.*.alias", TEXT, 159, .fallback = "\"\"",
         .help = "Name that the command file uses for this service on its nodes. \"\": its name, "
                 "or that of one of its checks."),
    LABELS("services.*.labels",
           .help = "Labels by which selectors find the service. false: the same as no label."),
    {.path = "services.*.members",
     .type = CONF_TYPE_LIST,
     .min = 1,
     .max = ENTRIES_MAX,
     .flags = CONF_REQUIRED,
     .help = "Nodes on which the service can run."},
    TEXT("services.*.members[].node", DOTTED_NAME, 47, .flags = CONF_REQUIRED,
         .help = "Name of a node. It is not needed if select is set."),
    ARRAY("services.*.members[].select", SELECTOR, SELECTORS_MAX, .flags = CONF_FOR_OTHERS,
          .help = "Instead of node: selectors for labels of nodes; each node that matches becomes "
                  "a member. See check-templates.md."),
    INT("services.*.members[].priority", 0, 1000, .fallback = "100",
        .help = "The fit member with the highest priority is preferred."),
    INT("services.*.members[].capacity", 1, 1000, .fallback = "1",
        .help = "Weight of the member when VIPs are distributed (active = \"all\")."),
    BOOL("services.*.members[].promote", .fallback = "true",
         .help = "Whether this member of a replicated service may be promoted."),
    ARRAY("services.*.by", NAME, SERVICE_LABELS_MAX, .min = 1,
          .help = "Only in discover.*.services, and required there: labels whose values name the "
                  "service of a target. A target that lacks one of them gets no service."),
    TEXT("services.*.prefix", NAME, 24,
         .help = "Only in discover.*.services: text that precedes the name of each service, such "
                 "as \"staging-\". It has to differ between sources."),
    ARRAY("services.*.select", SELECTOR, SELECTORS_MAX, .min = 1,
          .help = "Only in discover.*.services: selectors for the targets that get a service. If "
                  "not set, all do."),
    ARRAY("services.*.checks", DOTTED_NAME, ENTRIES_MAX, .fallback = "[]",
          .help = "Checks of the service, with scope member or vip."),
    ARRAY("services.*.vips", NAME, ENTRIES_MAX, .fallback = "[]",
          .help = "VIPs that the active member holds."),
    CHOICE("services.*.mode", ENUM2("act", false, "observe", true), .flags = CONF_IN_DEFAULTS,
           .fallback = "\"act\"", FIELD(Service, observed),
           .help = "act: Ephor restarts and moves the service. observe: it only reports what it "
                   "would do."),
    CHOICE("services.*.active", ENUM2("one", false, "all", true), .flags = CONF_IN_DEFAULTS,
           .fallback = "\"one\"", FIELD(Service, spread),
           .help = "one: active/passive; one member holds all VIPs. all: active/active; the VIPs "
                   "are distributed over all fit members."),
    CHOICE("services.*.run",
           ENUM2("everywhere", EPHOR__RUN_MODE__EVERYWHERE, "active", EPHOR__RUN_MODE__ACTIVE_ONLY),
           .flags = CONF_IN_DEFAULTS,
           .help = "Whether the service runs on all members or only on the active one. The "
                   "default is \"active\" with an agent that is not promotable, and otherwise "
                   "\"everywhere\"."),
    ACTION("services.*.restart",
           .help = "Command that restarts the service on a node. If neither this nor agent is "
                   "set, the service is not restarted. Macros are not expanded."),
    COMMAND("services.*.restart.command", .flags = CONF_REQUIRED,
            .help = "Program and its arguments."),
    DURATION("services.*.restart.timeout", SECOND, HOUR, .fallback = "\"30s\"",
             .help =
                 "Time after which the command is terminated. All processes that it has started "
                 "receive SIGTERM, and SIGKILL two seconds later, except daemons that have left "
                 "both its session and their parent. If a command ends in time, the processes that "
                 "it leaves behind keep running. The limit needs timeout(1), setsid(1) and "
                 "flock(1) on the node; those of BusyBox are enough.\n"
                 "The SSH user may lack the right to signal the processes, as when the command "
                 "itself begins with sudo. Each stop of the service on that node then fails, and "
                 "names the processes, until they have ended. That needs a /proc without hidepid."),
    ACTION("services.*.start", .like = "services.*.restart",
           .help =
               "Command that starts the service. Required with run = \"active\" unless there is an "
               "agent. For its use with run = \"everywhere\", see clones in services.md."),
    ACTION("services.*.stop", .like = "services.*.restart",
           .help = "Command that stops the service. It must succeed if the service does not run. "
                   "Required with run = \"active\" unless there is an agent."),
    ACTION("services.*.promote", .like = "services.*.restart",
           .help = "Command that runs on the new active member. Only with run = \"everywhere\"."),
    ACTION("services.*.demote", .like = "services.*.restart",
           .help = "Command that runs on the previous active member. It also runs on standbys at "
                   "the start and after their boot, and must succeed there; see ephord(8). Only "
                   "with run = \"everywhere\"."),
    GROUP("services.*.replication",
          .help = "Promotes the member with the newest data, and only if the loss is acceptable; "
                  "see databases.md. It requires promote and demote, and at most 16 members."),
    ACTION("services.*.replication.position", .flags = CONF_REQUIRED,
           .help = "Command on the nodes that prints the replication position."),
    COMMAND("services.*.replication.position.command", .flags = CONF_REQUIRED,
            .help = "Program, as an absolute path, and its arguments."),
    DURATION("services.*.replication.position.timeout", SECOND, MINUTE, .fallback = "\"5s\"",
             .help = "Time after which the position is unknown."),
    DURATION("services.*.replication.interval", 100 * MS, HOUR, .fallback = "\"2s\"",
             .help = "Time between two readings of the positions. It is at most 2s while a member "
                     "has trouble."),
    INT("services.*.replication.max_lag", 0, INT64_C(1) << 50, .fallback = "0",
        .help = "Largest known loss that an automatic failover accepts, in the unit of the "
                "positions. Beyond it an operator decides. With synchronous, 0 means that there is "
                "no such limit."),
    INT("services.*.replication.synchronous", 0, REPLICAS_MAX - 1, .fallback = "0",
        .help = "Number of standbys that confirm each write before it is acknowledged. If not 0, "
                "a member that may lack such a write is never promoted."),
    DURATION("services.*.replication.patience", 0, 10 * MINUTE, .fallback = "\"10s\"",
             .help = "How long a primary may fail or be cut off before it is replaced; see rule 58 "
                     "in ephord(8). The leases of the service, and of those that are together with "
                     "it, last at least this long."),
    DURATION("services.*.replication.catch_up", SECOND, HOUR, .fallback = "\"10s\"",
             .help = "Time that standbys get to catch up with the demoted primary, before that is "
                     "promoted again."),
    ACTION("services.*.replication.rejoin",
           .help = "Command that makes a member follow a new primary. It receives the name and "
                   "the address of the primary's node as two more arguments."),
    COMMAND("services.*.replication.rejoin.command", .flags = CONF_REQUIRED,
            .help = "Program, as an absolute path, and its arguments."),
    DURATION("services.*.replication.rejoin.timeout", SECOND, HOUR, .fallback = "\"10m\"",
             .help = "Time after which the command is terminated."),
    ACTION("services.*.replication.verify",
           .help =
               "Command that checks the settings of a member's server. It receives the value of "
               "synchronous as one more argument, and runs on every member with the readiness "
               "checks. If it fails, its first line is the reason why the member is not ready."),
    COMMAND("services.*.replication.verify.command", .flags = CONF_REQUIRED,
            .help = "Program, as an absolute path, and its arguments."),
    DURATION("services.*.replication.verify.timeout", SECOND, MINUTE, .fallback = "\"10s\"",
             .help = "Time after which the member is not ready."),
    ACTION("services.*.replication.detach",
           .help = "Command that disconnects a standby from its primary until its next rejoin, "
                   "also across a restart. With synchronous, a lost primary is then replaced "
                   "without fence devices."),
    COMMAND("services.*.replication.detach.command", .flags = CONF_REQUIRED,
            .help = "Program, as an absolute path, and its arguments."),
    DURATION("services.*.replication.detach.timeout", SECOND, HOUR, .fallback = "\"30s\"",
             .help = "Time after which the command is terminated."),
    ACTION("services.*.replication.maintain",
           .help =
               "Command that maintains the slots and the synchronous standbys of a member, every "
               "30 seconds. It receives the name of its node, and then those of the other members. "
               "It does not run during a move, a pause or a freeze, or in mode observe."),
    COMMAND("services.*.replication.maintain.command", .flags = CONF_REQUIRED,
            .help = "Program, as an absolute path, and its arguments."),
    DURATION("services.*.replication.maintain.timeout", SECOND, HOUR, .fallback = "\"1m\"",
             .help = "Time after which the command is terminated."),
    ACTION("services.*.agent",
           .help = "OCF resource agent on the nodes and its parameters, such as [ "
                   "\"ocf:heartbeat:nginx\", \"name=value\" ], or a unit, such as [ "
                   "\"systemd:nginx\" ]. It performs every action that has no command of its own, "
                   "and monitors the service; see services.md."),
    COMMAND("services.*.agent.command", .flags = CONF_REQUIRED,
            .help = "Agent and its parameters."),
    DURATION("services.*.agent.timeout", SECOND, HOUR, .fallback = "\"2m\"",
             .help = "Time after which an action of the agent is terminated."),
    BOOL("services.*.promotable", .fallback = "false",
         .help = "If true, the agent also promotes the service on the active member, and demotes "
                 "it there before another member becomes active."),
    BOOL("services.*.vips_first", .flags = CONF_IN_DEFAULTS, .fallback = "false",
         FIELD(Service, vips_first),
         .help =
             "If true, a node acquires the VIPs before the service is started or promoted there. "
             "Programs that bind to these addresses need this. If false, it acquires them "
             "afterwards, so that no client connects to a service that is still starting."),
    ACTION("services.*.before_move", .like = "services.*.restart",
           .help = "Hook that the leader runs on its own machine before a move. If it exits with a "
                   "status other than 0, the service does not move. Its environment has "
                   "EPHOR_SERVICE, the nodes as EPHOR_FROM and EPHOR_TO, the name of the rule as "
                   "EPHOR_CAUSE, and EPHOR_EPOCH, which is explained in providers.md."),
    ACTION("services.*.after_move", .like = "services.*.restart",
           .help =
               "Hook that the leader runs after a move, with the same environment as before_move. "
               "Hooks run unprivileged, with a read-only file system; see rule 30 in ephord(8)."),
    CHOICE("services.*.awaited_hooks", "none|before|after|both", .flags = CONF_IN_DEFAULTS,
           .fallback = "\"before\"",
           .help = "Hooks that a move waits for. before_move can only prevent a move that waits "
                   "for it. A move that waits for after_move is not complete until the hook has "
                   "ended, and services that require this one are not started before that."),
    CHOICE(
        "services.*.fencing",
        ENUM4("auto", EPHOR__FENCING__FENCING_AUTO, "required", EPHOR__FENCING__FENCING_REQUIRED,
              "none", EPHOR__FENCING__FENCING_NONE, "lease", EPHOR__FENCING__FENCING_LEASE),
        .flags = CONF_IN_DEFAULTS, .fallback = "\"auto\"", FIELD(Service, fencing),
        .help =
            "What happens if the old node does not confirm that the service has stopped there.\n"
            "\"auto\": with replication.detach, its standbys are detached. Failing that, the node "
            "is switched off if it has fence devices. Otherwise the service stays where it is.\n"
            "\"required\": the node has to be switched off, even if it only has to release VIPs.\n"
            "\"lease\": the node stops the service by itself when the lease of its role ends, and "
            "the move waits for that; see role_lease. Unless the node has confirmed that it will "
            "do so, \"auto\" applies.\n"
            "\"none\": the service moves anyway, and may run twice until the old node is reachable "
            "again."),
    GROUP("services.*.role_lease",
          .help = "How a node ends the active role by itself with fencing = \"lease\". It needs "
                  "ephor-node(8), and ports or a watchdog. See without-fencing.md."),
    ARRAY("services.*.role_lease.ports", PORT, GUARDED_PORTS_MAX,
          .help = "TCP ports of the service. The kernel closes them when the lease ends, also for "
                  "local clients."),
    ACTION("services.*.role_lease.stop", .like = "services.*.restart",
           .help = "Command that the node runs when the lease ends. The default is the service's "
                   "stop or demote."),
    DURATION("services.*.role_lease.duration", 3 * SECOND, MINUTE, .fallback = "\"4s\"",
             .help = "Length of the lease. Ephor raises it if it would not outlast an election, or "
                     "replication.patience."),
    DURATION("services.*.role_lease.grace", 100, 10 * MINUTE,
             .help = "Time for the stop, which a failover waits for after the lease. The default "
                     "is 1s, or 10s with a watchdog, which needs at least 2s."),
    TEXT("services.*.role_lease.watchdog", TEXT, 31,
         .help = "Device, such as \"/dev/watchdog\", that resets the node unless the stop succeeds "
                 "within grace. Agents for storage need one."),
    TEXT("services.*.together", NAME, 47,
         .help = "Service that must be active on the same node. This service follows it, and "
                 "both move together."),
    ARRAY("services.*.apart", NAME, DEPENDENCIES_MAX, .fallback = "[]",
          .help = "Services that are never active on the same node as this one."),
    ARRAY("services.*.requires", NAME, DEPENDENCIES_MAX, .fallback = "[]",
          .help =
              "Services that must work before this one is started. This one is stopped before they "
              "move or restart. A clone needs another clone only on its own node; see services.md. "
              "For a service that reconnects by itself, use after and inhibited_by instead."),
    ARRAY("services.*.after", NAME, DEPENDENCIES_MAX, .fallback = "[]",
          .help = "Services that are started before this one, if they have to be started as well. "
                  "In a move, this service waits for them for up to a minute."),
    ARRAY("services.*.inhibited_by", NAME, DEPENDENCIES_MAX, .formerly = "hangs_on",
          .fallback = "[]",
          .help = "Services on which this one depends. While one of them is down, receivers that "
                  "are notified about it are not notified about this service, and its failed "
                  "members are not restarted."),
    TEXT("services.*.availability_target", PERCENT, 15, .flags = CONF_IN_DEFAULTS,
         .help = "Uptime that the service should reach, with at most four decimals. The "
                 "availability report compares with it; it does not affect any decision."),
    CHOICE("services.*.failback", ENUM2("manual", false, "auto", true), .flags = CONF_IN_DEFAULTS,
           .fallback = "\"manual\"", FIELD(Service, failback_auto),
           .help = "auto: the service returns to a preferred member when that is healthy again. "
                   "manual: an operator moves it back."),
    SERVICE_SETTINGS(SERVICE_ROW) END,
};
