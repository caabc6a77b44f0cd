/* Every setting. A new one is a row here, a line in the reference sample and one in ephor.conf(5);
 * tests compare the three. Settings of a group stand directly behind it. */
#include "orchestrator/config/schema.h"

#include "orchestrator/base/text.h"
#include "orchestrator/config/config.h"
#include "orchestrator/config/value.h"
#include "orchestrator/core/limits.h"
#include "orchestrator/machine/announcements.h"
#include "orchestrator/machine/attention.h"
#include "orchestrator/machine/hours.h"

#include <string.h>

#define MS 1
#define SECOND 1000
#define MINUTE (60 * SECOND)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)

/* What the core keeps of a name or address (core/limits.h), and what Linux and DNS allow. */
enum {
    TEXT_MAX = 4096,
    QUERY_MAX = 16384,
    HOST_MAX = 253,
    INTERFACE_MAX = 15,
    WORDS_MAX = 256,
    ENTRIES_MAX = 1000,
    OBJECTS_MAX = 10000,
    SERVICES_MAX = 100000,
    PARAMS_MAX = 32,
    LABELS_MAX = 32,
    SELECTORS_MAX = 100,
    DISKS_MAX = 32,
    HOST_KEY_MAX = 4000, /* RSA with 16,384 bits has 2,800 */
    PROCESS_MAX = 15
};

/* What nodes tell of themselves (checks/figure.h). */
#define NODE_FIGURES "load|memory|disk|process|file"

/* Types of checks that hold a conversation (checks/kinds/list.h): those over TCP, and all. */
#define STREAMS                                                                              \
    "tcp|module|redis|etcd|ftp|imap|ldap|memcached|mysql|pop3|postgres|prometheus|smtp|ssh|" \
    "zookeeper"
#define TALKS STREAMS "|dns|ntp|tls"
#define HOSTS TALKS "|icmp"
#define TLS_TYPES "http|" TALKS
/* They can show a certificate of their own. */
#define CERTIFIED                                                                             \
    "http|tcp|module|redis|etcd|ftp|imap|ldap|memcached|mysql|pop3|postgres|prometheus|smtp|" \
    "tls|zookeeper"
#define LOGINS "http|redis|ftp|imap|ldap|mysql|pop3|postgres|prometheus"
/* They have a figure that can be judged. */
#define FIGURES \
    "etcd|http|icmp|memcached|mysql|ntp|postgres|prometheus|redis|zookeeper|" NODE_FIGURES

/* The columns of a row in the order in which they are written below. */
#define GROUP(p, ...) {.path = p, .type = CONF_TYPE_GROUP, __VA_ARGS__}
#define MAP(p, ...) {.path = p, .type = CONF_TYPE_MAP, .max = OBJECTS_MAX, __VA_ARGS__}
#define BOOL(p, ...) {.path = p, .type = CONF_TYPE_BOOL, __VA_ARGS__}
#define INT(p, lo, hi, ...) {.path = p, .type = CONF_TYPE_INT, .min = lo, .max = hi, __VA_ARGS__}
#define DURATION(p, lo, hi, ...) \
    {.path = p, .type = CONF_TYPE_DURATION, .min = lo, .max = hi, __VA_ARGS__}
#define CHOICE(p, c, ...) {.path = p, .type = CONF_TYPE_CHOICE, .choices = c, __VA_ARGS__}
#define TEXT(p, t, hi, ...) {.path = p, .type = CONF_TYPE_##t, .max = hi, __VA_ARGS__}
#define ARRAY(p, e, hi, ...) \
    {.path = p, .type = CONF_TYPE_ARRAY, .element = CONF_TYPE_##e, .max = hi, __VA_ARGS__}
#define COMMAND(p, ...)         \
    {.path = p,                 \
     .type = CONF_TYPE_ARRAY,   \
     .element = CONF_TYPE_WORD, \
     .min = 1,                  \
     .max = WORDS_MAX,          \
     __VA_ARGS__}
#define USE(p)                                                                                  \
    ARRAY(p, NAME, 32, .flags = CONF_FOR_OTHERS, .fallback = "[]",                              \
          .help = "Templates that provide the settings missing here. If several have one, the " \
                  "first is used.")
#define LABELS(p, ...) {.path = p, .type = CONF_TYPE_LABELS, .max = LABELS_MAX, __VA_ARGS__}
#define ACTION(p, ...) \
    {.path = p, .type = CONF_TYPE_ACTION, .min = 1, .max = WORDS_MAX, __VA_ARGS__}

const struct conf_row conf_rows[] = {
    INT("version", 1, 1, .fallback = "1", .help = "Version of the file format."),
    TEXT("name", NAME, 47, .flags = CONF_REQUIRED, .help = "Name of the cluster."),
    ARRAY("include", PATTERN, CONF_FILES_MAX, .flags = CONF_FOR_OTHERS,
          .help = "Includes other files, in alphabetical order; relative to the directory of "
                  "this file. Maps are merged by name; any other setting may be in one file only."),

    GROUP("local", .help = "Settings of this controller."),
    TEXT("local.state_dir", PATH, 255, .flags = CONF_NO_EMPTY, .fallback = "\"" EPHOR_STATEDIR "\"",
         .help = "Directory of the replicated log and the history. Do not edit its files."),
    TEXT("local.socket", PATH, 107, .flags = CONF_NO_EMPTY,
         .fallback = "\"" EPHOR_RUNDIR "/ctl.sock\"",
         .help = "Socket of the local API, which ephorctl uses."),
    TEXT("local.cluster_dir", PATH, 255, .flags = CONF_NO_EMPTY,
         .fallback = "\"" EPHOR_SYSCONFDIR "/cluster\"",
         .help = "Directory in which ephorctl cluster init and join store keys and certificates. "
                 "Without it the controller runs alone."),
    TEXT("local.controller_name", NAME, 47,
         .help = "Name of a controller that runs alone. The default is the host name."),
    TEXT("local.user", USER, 63, .fallback = "\"ephor\"",
         .help = "User, by name or number, as which the processes run when ephord is started as "
                 "root. \"\": they stay root. If NAME-checker, NAME-actor, NAME-status or "
                 "NAME-plugins exist, these processes run as them."),
    GROUP("local.users", .help = "Users of single processes, which override local.user."),
    TEXT("local.users.checker", USER, 63, .help = "User of the checker processes."),
    TEXT("local.users.plugins", USER, 63,
         .help = "User of the plugins that the checkers start. The default is "
                 "local.users.checker, if set."),
    TEXT("local.users.quorum", USER, 63, .help = "User of the quorum process."),
    TEXT("local.users.actor", USER, 63, .help = "User of the actor process."),
    TEXT("local.users.status", USER, 63, .help = "User of the status process."),
    ARRAY("local.operators", USER, CONF_OPERATORS_MAX, .fallback = "[]",
          .help = "Users, besides root, who may make changes with ephorctl."),
    TEXT("local.operator_group", USER, 63, .fallback = "\"ephor\"",
         .help = "Group whose members may do the same. \"\": none."),
    CHOICE("local.log_level", "error|warning|info|debug", .fallback = "\"info\"",
           .help = "Lowest severity that is logged."),
    ARRAY("local.canaries", CANARY, CONF_CANARIES_MAX, .fallback = "[ \"gateway\" ]",
          .help = "Hosts that this controller uses to test its own network. If all of them and "
                  "its nodes stop responding together, it considers itself disconnected."),
    INT("local.checkers", 0, 8, .fallback = "0",
        .help = "Number of checker processes. 0: one for each processor, at most 8."),
    INT("local.checks_running_max", 0, 1000, .fallback = "0",
        .help = "Number of plugins that each checker runs in parallel; further ones are queued, "
                "checks that can trigger a failover first. 0: as many as fit into memory at 32 "
                "MB each, from 32 to 512."),

    DURATION("local.stop_lease", 0, HOUR, .fallback = "\"5m\"",
             .help = "How long addresses stay on their nodes if the orderly stop of this "
                     "controller leaves no leader. \"0s\": only for their usual leases."),
    TEXT("local.modules_dir", PATH, 255, .flags = CONF_NO_EMPTY,
         .fallback = "\"" EPHOR_LIBDIR "/checks\"",
         .help = "Directory of shared objects that add types of checks; see ephor-plugins(7)."),

    GROUP("quorum",
          .help = "How controllers agree on a leader and a log. The members of the cluster are "
                  "not in this file; see ephorctl cluster."),
    CHOICE("quorum.timing", "lan|wan", .fallback = "\"lan\"",
           .help = "Profile for the next two settings. lan: election 300ms, heartbeat 50ms; wan: "
                   "2500ms and 400ms."),
    DURATION("quorum.election", 20 * MS, MINUTE,
             .help = "Election timeout: a new leader is elected after one to two times this "
                     "period without a heartbeat. The default depends on quorum.timing."),
    DURATION("quorum.heartbeat", 5 * MS, 20 * SECOND,
             .help = "Interval of the leader's heartbeats, at most a third of quorum.election."),
    CHOICE("quorum.engine", "raft|etcd|zookeeper|disk", .fallback = "\"raft\"",
           .help = "Who keeps the log and chooses the leader: the controllers themselves, or an "
                   "external engine, which the following settings describe."),
    ARRAY("quorum.endpoints", TEXT, CONF_ENDPOINTS_MAX,
          .help = "Servers of the engine. etcd: URLs, http or https. zookeeper: host:port. "
                  "disk: one or three paths."),
    TEXT("quorum.prefix", TEXT, 127, .flags = CONF_NO_EMPTY,
         .help = "Path below which the engine keeps the keys of this cluster; /ephor if not set."),
    DURATION("quorum.session", SECOND, MINUTE,
             .help = "Time after which the engine gives up a silent leader, in whole seconds. The "
                     "default is 2s with etcd, 4s with zookeeper, 1s with disk."),
    TEXT("quorum.user", TEXT, 127, .flags = CONF_NO_EMPTY, .help = "User at the engine."),
    TEXT("quorum.secret_file", PATH, 255, .flags = CONF_NO_EMPTY,
         .help = "File whose first line is the password of that user, mode 0600."),
    TEXT("quorum.tls_ca", PATH, 255, .flags = CONF_NO_EMPTY,
         .help = "File of trusted CA certificates, which must be readable by the quorum process. "
                 "The default is those of the system."),
    TEXT("quorum.tls_cert", PATH, 255, .flags = CONF_NO_EMPTY,
         .help = "File of the client certificate for the engine."),
    TEXT("quorum.tls_key", PATH, 255, .flags = CONF_NO_EMPTY,
         .help = "File of its key, mode 0600."),

#include "orchestrator/config/schema_views.h"

    GROUP("ssh",
          .help = "How controllers log in to nodes. nodes.*.ssh overrides these settings for one "
                  "node."),
    TEXT("ssh.user", USER, 63, .flags = CONF_NO_EMPTY, .fallback = "\"root\"",
         .help = "User on the nodes. To change addresses, any other than root needs ssh.sudo or "
                 "the gate."),
    BOOL("ssh.sudo", .fallback = "false",
         .help = "Run everything on the nodes as root, with sudo, which must not ask for a "
                 "password."),
    INT("ssh.port", 1, 65535, .fallback = "22", .help = "Port of the SSH server."),
    TEXT("ssh.key", PATH, 1023, .flags = CONF_NO_EMPTY,
         .fallback = "\"" EPHOR_SYSCONFDIR "/ssh_key\"",
         .help = "Private key without a passphrase, mode 0600."),
    TEXT("ssh.known_hosts", PATH, 1023, .flags = CONF_NO_EMPTY,
         .fallback = "\"" EPHOR_SYSCONFDIR "/known_hosts\"",
         .help = "Host keys of the nodes, in the format of ssh-keyscan(1). Patterns and @revoked "
                 "work as in ssh(1); @cert-authority is not supported."),
    DURATION("ssh.connect_timeout", 100 * MS, MINUTE, .fallback = "\"3s\"",
             .help = "Time limit for connection, handshake and authentication together."),

    GROUP("plugins", .help = "Location of the programs for checks of type plugin."),
    ARRAY("plugins.path", PATH, 16,
          .fallback = "[ \"" EPHOR_LIBDIR "/plugins\", \"/usr/lib/nagios/plugins\" ]",
          .help = "Directories that are searched, in this order, for a command without a slash."),

    GROUP("recovery", .help = "Timing and limits of automatic actions in the whole cluster."),
    CHOICE("recovery.profile", "default|fast", .fallback = "\"default\"",
           .help = "fast: short leases, elections and check intervals for a reliable network, "
                   "unless they are set explicitly; the default timing during an overload."),
    DURATION("recovery.calm_period", SECOND, DAY, .fallback = "\"1m\"",
             .help = "Time without an overload after which the fast profile is used again."),
    DURATION("recovery.fence_after", 0, HOUR, .fallback = "\"5s\"",
             .help = "How long a node must be unreachable before it is switched off."),
    INT("recovery.fences_max", 0, 8, .fallback = "2",
        .help = "Maximum number of nodes that are switched off automatically within "
                "fences_window. 0: only operators switch nodes off."),
    DURATION("recovery.fences_window", SECOND, 7 * DAY, .fallback = "\"1h\"",
             .help = "Period for fences_max."),
    INT("recovery.failed_nodes_max", 0, 8, .formerly = "left_max", .fallback = "0",
        .help = "Maximum number of nodes that services leave because of failures within "
                "failed_nodes_window; those behind one failed parent count as one. 0: no limit."),
    DURATION("recovery.failed_nodes_window", SECOND, 7 * DAY, .formerly = "left_window",
             .fallback = "\"10m\"", .help = "Period for failed_nodes_max."),

    GROUP("roll", .help = "Rolling maintenance with ephorctl roll."),
    ARRAY("roll.commands", WORD, 64, .fallback = "[]",
          .help = "Shell commands that an administrator may run on the nodes with ephorctl roll, "
                  "each exactly as given to --run. \"*\": any command."),

    GROUP("defaults", .flags = CONF_FOR_OTHERS, .help = "Defaults for all objects of a kind."),
    GROUP("defaults.check", .like = "checks.*",
          .help = "Defaults for checks, such as interval, fall, agree and hours; ephor.conf(5) "
                  "lists all."),
    GROUP("defaults.service", .like = "services.*",
          .help = "Defaults for services, such as mode, run, fencing and failback; ephor.conf(5) "
                  "lists all."),
    GROUP("defaults.vip", .like = "vips.*",
          .help = "Defaults for VIPs: interface, lease, load, watch and provider."),

    GROUP("templates", .flags = CONF_FOR_OTHERS,
          .help = "Settings that several objects share. Each object lists its templates in use."),
    MAP("templates.nodes", .like = "nodes", .help = "Templates of nodes."),
    MAP("templates.checks", .like = "checks", .help = "Templates of checks."),
    MAP("templates.vips", .like = "vips", .help = "Templates of VIPs."),
    MAP("templates.services", .like = "services", .help = "Templates of services."),

    MAP("nodes", .help = "Machines on which services run, and others that are only monitored."),
    USE("nodes.*.use"),
    LABELS("nodes.*.labels",
           .help = "Labels by which selectors find the node. false: the same as no label."),
    TEXT("nodes.*.address", HOST, HOST_MAX, .flags = CONF_REQUIRED,
         .help = "Host name or IP address of the node."),
    CHOICE("nodes.*.transport", "ssh|local|none", .fallback = "\"ssh\"",
           .help = "How the leader runs commands on the node. \"local\": directly, on the "
                   "controller's own machine; restart ephord after adding the first such node. "
                   "\"none\": the node is only monitored."),
    CHOICE("nodes.*.guard", "auto|none", .fallback = "\"auto\"",
           .help = "auto: nft, if installed on the node, blocks each address when its lease "
                   "expires, to the millisecond. none: nft is not used."),
    INT("nodes.*.promise_port", 1024, 65535, .fallback = "7490",
        .help = "UDP port on which ephor-node exchanges promises with other nodes."),
    GROUP("nodes.*.ssh", .like = "ssh", .help = "Settings of ssh that differ for this node."),
    TEXT("nodes.*.host_key", HOST_KEY, HOST_KEY_MAX, .fallback = "\"\"",
         .help = "SSH host key of the node, which all controllers accept in addition to "
                 "ssh.known_hosts. ephorctl node add writes it."),
    ARRAY("nodes.*.checks", NAME, ENTRIES_MAX, .fallback = "[]",
          .help = "Checks of the node, with scope node."),
    ARRAY("nodes.*.parents", NAME, PARENTS_MAX, .fallback = "[]",
          .help = "Nodes (switches, routers, hosts) through which this one is reached. If all of "
                  "them are down, the node may still be healthy and is not switched off."),
    ARRAY("nodes.*.fence", NAME, 8, .fallback = "[]",
          .help = "Fence devices that can switch the node off, in the order in which they are "
                  "tried."),
    INT("nodes.*.capacity", 0, 10000, .fallback = "0",
        .help = "Maximum number of services that may be active on the node. 0: no limit."),
    TEXT("nodes.*.alias", TEXT, 159, .fallback = "\"\"",
         .help = "Name that other programs use for this node when they send passive check "
                 "results. \"\": its name."),

    MAP("fences", .help = "Fence devices, which switch nodes off."),
    TEXT("fences.*.agent", WORD, 255, .flags = CONF_REQUIRED,
         .help = "Fence agent that controls the device, such as fence_ipmilan. Without a slash, "
                 "it is in /usr/sbin."),
    ARRAY("fences.*.options", TEXT, 64, .fallback = "[]",
          .help = "Options of the agent, each \"name=value\"."),
    TEXT("fences.*.secret", PATH, 1023, .fallback = "\"\"",
         .help = "File with further options, one per line, such as password=..., mode 0600. "
                 "Every controller needs it."),
    CHOICE("fences.*.action", "off|reboot", .fallback = "\"off\"",
           .help = "off: the node stays off. reboot: it is switched on again."),
    DURATION("fences.*.timeout", SECOND, 10 * MINUTE, .fallback = "\"30s\"",
             .help = "Time limit for the device. After that the next device is tried."),

#include "orchestrator/config/schema_receivers.h"

#include "orchestrator/config/schema_checks.h"

    MAP("vips", .help = "Virtual IP addresses. Each belongs to one service."),
    USE("vips.*.use"),
    TEXT("vips.*.address", ADDRESS, 63, .flags = CONF_REQUIRED,
         .help = "IP address, which a node holds as /32 or /128."),
    TEXT("vips.*.interface", INTERFACE, INTERFACE_MAX, .flags = CONF_REQUIRED | CONF_IN_DEFAULTS,
         .help = "Network interface on the nodes, for an IPv4 address with at most 14 characters."),
    {.path = "vips.*.lease",
     .type = CONF_TYPE_LEASE,
     .min = 200,
     .max = MINUTE,
     .flags = CONF_IN_DEFAULTS,
     .fallback = "\"1s\"",
     .help = "Time without renewal after which the kernel of the node drops the address; on "
             "nodes without nft at least 3s, in whole seconds. \"keep\": it never does."},
    BOOL("vips.*.promises", .flags = CONF_IN_DEFAULTS, .fallback = "true",
         .help = "If true, the address stays without a leader while all other members promise not "
                 "to acquire it. All of them need ephor-node."),
    INT("vips.*.load", 1, 1000, .flags = CONF_IN_DEFAULTS, .fallback = "1",
        .help = "Weight of the VIP when VIPs are distributed over several members (active = "
                "\"all\")."),
    BOOL("vips.*.watch", .flags = CONF_IN_DEFAULTS, .fallback = "true",
         .help = "If true, controllers on the same link check which machine answers for the VIP."),
    ACTION("vips.*.provider", .flags = CONF_IN_DEFAULTS,
           .help = "Program that the leader runs to update a cloud or router after the VIP has "
                   "moved. If not set, only the node announces the address."),
    COMMAND("vips.*.provider.command", .flags = CONF_REQUIRED,
            .help = "Program, with its full path, and its arguments."),
    DURATION("vips.*.provider.timeout", SECOND, 10 * MINUTE, .fallback = "\"30s\"",
             .help = "Time limit for one change including retries."),
    {.path = "vips.*.provider.params",
     .type = CONF_TYPE_PARAMS,
     .max = PARAMS_MAX,
     .help = "Parameters, which the program receives as environment variables EPHOR_PARAM_name."},
    TEXT("vips.*.provider.secret_file", PATH, 1023, .flags = CONF_NO_EMPTY,
         .help = "File that the program receives on standard input, mode 0600. The policy only "
                 "contains its path: every controller needs the file."),

    {.path = "services",
     .type = CONF_TYPE_MAP,
     .max = SERVICES_MAX,
     .help = "Services that Ephor keeps available."},
    USE("services.*.use"),
    LABELS("services.*.labels",
           .help = "Labels by which selectors find the service. false: the same as no label."),
    {.path = "services.*.members",
     .type = CONF_TYPE_LIST,
     .min = 1,
     .max = ENTRIES_MAX,
     .flags = CONF_REQUIRED,
     .help = "Nodes on which the service can run."},
    TEXT("services.*.members[].node", NAME, 47, .flags = CONF_REQUIRED, .help = "Name of a node."),
    ARRAY("services.*.members[].select", SELECTOR, SELECTORS_MAX, .flags = CONF_FOR_OTHERS,
          .help = "Instead of node: selectors for labels of nodes; each node that matches "
                  "becomes a member."),
    INT("services.*.members[].priority", 0, 1000, .fallback = "100",
        .help = "The fit member with the highest priority is preferred."),
    INT("services.*.members[].capacity", 1, 1000, .fallback = "1",
        .help = "Weight of the member when VIPs are distributed (active = \"all\")."),
    ARRAY("services.*.checks", NAME, ENTRIES_MAX, .fallback = "[]",
          .help = "Checks of the service, with scope member or vip."),
    ARRAY("services.*.vips", NAME, ENTRIES_MAX, .fallback = "[]",
          .help = "VIPs that the active member holds."),
    CHOICE("services.*.mode", "act|observe", .flags = CONF_IN_DEFAULTS, .fallback = "\"act\"",
           .help = "act: Ephor restarts and moves the service. observe: it only reports what it "
                   "would do."),
    CHOICE("services.*.active", "one|all", .flags = CONF_IN_DEFAULTS, .fallback = "\"one\"",
           .help = "one: active/passive; one member holds all VIPs. all: active/active; the VIPs "
                   "are distributed over all fit members."),
    INT("services.*.active_min", 1, 1000, .flags = CONF_IN_DEFAULTS, .fallback = "1",
        .help = "Minimum number of working members with active = \"all\". With fewer, the "
                "service is CRITICAL, and maintenance does not reduce the number below this."),
    CHOICE("services.*.run", "everywhere|active", .flags = CONF_IN_DEFAULTS,
           .help = "Whether the service runs on all members or only on the active one. The "
                   "default is \"active\" with an agent that is not promotable, and otherwise "
                   "\"everywhere\"."),
    ACTION("services.*.restart",
           .help = "Command that restarts the service on a node. If neither this nor agent is "
                   "set, the service is not restarted. Macros are not expanded."),
    COMMAND("services.*.restart.command", .flags = CONF_REQUIRED,
            .help = "Program and its arguments."),
    DURATION("services.*.restart.timeout", SECOND, HOUR, .fallback = "\"30s\"",
             .help = "Time after which the command is terminated."),
    ACTION("services.*.start", .like = "services.*.restart",
           .help = "Command that starts the service. Required with run = \"active\" unless there "
                   "is an agent."),
    ACTION("services.*.stop", .like = "services.*.restart",
           .help = "Command that stops the service. Required with run = \"active\" unless there "
                   "is an agent."),
    ACTION("services.*.promote", .like = "services.*.restart",
           .help = "Command that runs on the new active member. Only with run = \"everywhere\"."),
    ACTION("services.*.demote", .like = "services.*.restart",
           .help = "Command that runs on the previous active member. Only with run = "
                   "\"everywhere\"."),
    GROUP("services.*.replication",
          .help = "Promote the member with the newest data, and only if the loss is acceptable."),
    ACTION("services.*.replication.position", .flags = CONF_REQUIRED,
           .help = "Command on the nodes that prints the replication position."),
    COMMAND("services.*.replication.position.command", .flags = CONF_REQUIRED,
            .help = "Program, as an absolute path, and its arguments."),
    DURATION("services.*.replication.position.timeout", SECOND, MINUTE, .fallback = "\"5s\"",
             .help = "Time after which the position is unknown."),
    DURATION("services.*.replication.interval", 100 * MS, HOUR, .fallback = "\"2s\"",
             .help = "Time between two readings of the positions."),
    INT("services.*.replication.max_lag", 0, INT64_C(1) << 50, .fallback = "0",
        .help = "Largest known loss that an automatic failover accepts, in the unit of the "
                "positions. Beyond it an operator decides."),
    INT("services.*.replication.synchronous", 0, REPLICAS_MAX - 1, .fallback = "0",
        .help = "Number of standbys that confirm each write before it is acknowledged. If not 0, "
                "a member that may lack such a write is never promoted."),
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
           .help = "Command that checks the settings of a member's server. It receives the value "
                   "of synchronous as one more argument."),
    COMMAND("services.*.replication.verify.command", .flags = CONF_REQUIRED,
            .help = "Program, as an absolute path, and its arguments."),
    DURATION("services.*.replication.verify.timeout", SECOND, MINUTE, .fallback = "\"10s\"",
             .help = "Time after which the member is not ready."),
    ACTION("services.*.agent",
           .help = "OCF resource agent on the nodes, [ \"ocf:heartbeat:nginx\", \"name=value\" "
                   "]. It performs every action that has no command of its own, and monitors the "
                   "service."),
    COMMAND("services.*.agent.command", .flags = CONF_REQUIRED,
            .help = "Agent and its parameters."),
    DURATION("services.*.agent.timeout", SECOND, HOUR, .fallback = "\"2m\"",
             .help = "Time after which an action of the agent is terminated."),
    BOOL("services.*.promotable", .fallback = "false",
         .help = "If true, the agent also promotes the service on the active member, and demotes "
                 "it there before another member becomes active."),
    BOOL("services.*.vips_first", .flags = CONF_IN_DEFAULTS, .fallback = "false",
         .help = "If true, a node acquires the VIPs before the service is started or promoted "
                 "there, for programs that bind to them. If false, it acquires them afterwards."),
    ACTION("services.*.before_move", .like = "services.*.restart",
           .help = "Hook that the leader runs on its own machine before a move. If it exits with "
                   "a status other than 0, the service does not move."),
    ACTION("services.*.after_move", .like = "services.*.restart",
           .help = "Hook that the leader runs after a move."),
    CHOICE("services.*.awaited_hooks", "none|before|after|both", .flags = CONF_IN_DEFAULTS,
           .fallback = "\"before\"",
           .help = "Hooks that a move waits for. before_move can only prevent a move that waits "
                   "for it."),
    CHOICE("services.*.fencing", "auto|required|none", .flags = CONF_IN_DEFAULTS,
           .fallback = "\"auto\"",
           .help = "If the old node does not confirm that the service has stopped, auto: it is "
                   "switched off if it has fence devices, else the service stays. required: also "
                   "if it only has to release VIPs. none: the service moves anyway and may run "
                   "twice."),
    TEXT("services.*.together", NAME, 47,
         .help = "Service that must be active on the same node. This service follows it, and "
                 "both move together."),
    ARRAY("services.*.apart", NAME, DEPENDENCIES_MAX, .fallback = "[]",
          .help = "Services that are never active on the same node as this one."),
    ARRAY("services.*.requires", NAME, DEPENDENCIES_MAX, .fallback = "[]",
          .help = "Services that must work before this one is started. This one is stopped "
                  "before them."),
    ARRAY("services.*.after", NAME, DEPENDENCIES_MAX, .fallback = "[]",
          .help = "Services that are started before this one, if they have to be started as well."),
    ARRAY("services.*.inhibited_by", NAME, DEPENDENCIES_MAX, .formerly = "hangs_on",
          .fallback = "[]",
          .help = "Services on which this one depends. While one of them is down, receivers that "
                  "are notified about it are not notified about this service."),
    TEXT("services.*.availability_target", PERCENT, 15, .flags = CONF_IN_DEFAULTS,
         .help = "Uptime that the service should reach, such as \"99.9%\". The availability "
                 "report compares with it; it does not affect any decision."),
    INT("services.*.restart_tries", 0, 8, .flags = CONF_IN_DEFAULTS, .fallback = "1",
        .help = "Number of restarts of a member before the service moves."),
    INT("services.*.restart_budget", 0, 8, .flags = CONF_IN_DEFAULTS, .fallback = "3",
        .help = "Maximum number of restarts of a member within restart_window."),
    DURATION("services.*.restart_window", SECOND, 7 * DAY, .flags = CONF_IN_DEFAULTS,
             .fallback = "\"10m\"", .help = "Period for restart_budget."),
    DURATION("services.*.restart_grace", 0, HOUR, .flags = CONF_IN_DEFAULTS,
             .help = "Time in which the checks must confirm that a restart was successful. The "
                     "default is 10s, or 40s with an agent."),
    DURATION("services.*.hold_down", 0, DAY, .flags = CONF_IN_DEFAULTS, .fallback = "\"30s\"",
             .help = "Minimum time between the second and third automatic move within "
                     "moves_window; it doubles for each further move. It does not apply if the "
                     "active node is unreachable."),
    CHOICE("services.*.failback", "manual|auto", .flags = CONF_IN_DEFAULTS,
           .fallback = "\"manual\"",
           .help = "auto: the service returns to a preferred member when that is healthy again. "
                   "manual: an operator moves it back."),
    DURATION("services.*.failback_after", 0, 7 * DAY, .flags = CONF_IN_DEFAULTS,
             .fallback = "\"5m\"",
             .help = "How long the preferred member must be healthy before an automatic failback."),
    INT("services.*.moves_max", 1, 8, .flags = CONF_IN_DEFAULTS, .fallback = "6",
        .help = "Maximum number of automatic moves within moves_window; moves away from an "
                "unreachable node are not limited. Services that belong together share one "
                "budget."),
    DURATION("services.*.moves_window", SECOND, 7 * DAY, .flags = CONF_IN_DEFAULTS,
             .fallback = "\"1h\"", .help = "Period for moves_max."),
    INT("services.*.flaps_max", 0, 8, .flags = CONF_IN_DEFAULTS, .fallback = "5",
        .help = "Number of failures within flaps_window after which a member takes over only if "
                "no other can. 0: no limit."),
    DURATION("services.*.flaps_window", SECOND, 7 * DAY, .flags = CONF_IN_DEFAULTS,
             .fallback = "\"10m\"", .help = "Period for flaps_max."),
};

const size_t conf_row_count = sizeof(conf_rows) / sizeof(conf_rows[0]);
