/* The settings of the file, of this controller, and of its quorum. */
#include "orchestrator/config/schema/rows.h"

const struct conf_row conf_controller_rows[] = {
    INT("version", 1, 1, .fallback = "1", .help = "Version of the file format."),
    TEXT("name", NAME, 47, .flags = CONF_REQUIRED, .help = "Name of the cluster."),
    ARRAY("include", PATTERN, 256, .flags = CONF_FOR_OTHERS,
          .help = "Includes other files, in alphabetical order. Maps such as nodes are merged by "
                  "name; any other setting may be in one file only. Each level of subfolders needs "
                  "its own pattern, such as \"conf.d/*/*.conf\"."),

    GROUP("local", .help = "Settings of this controller."),
    TEXT("local.state_dir", PATH, 255, .flags = CONF_NO_EMPTY, .fallback = "\"" EPHOR_STATEDIR "\"",
         .help = "Directory of the replicated log and the history. Do not edit its files."),
    TEXT("local.socket", PATH, 107, .flags = CONF_NO_EMPTY,
         .fallback = "\"" EPHOR_RUNDIR "/ctl.sock\"",
         .help = "Socket of the local API, which ephorctl uses."),
    TEXT("local.cluster_dir", PATH, 255, .flags = CONF_NO_EMPTY,
         .fallback = "\"" EPHOR_SYSCONFDIR "/cluster\"",
         .help = "Directory in which ephorctl cluster init and join store keys and certificates. "
                 "Without this directory the controller runs alone."),
    TEXT("local.controller_name", NAME, 47,
         .help = "Name of a controller that runs alone. The default is the host name."),
    TEXT("local.user", USER, 63, .fallback = "\"ephor\"",
         .help = "User as which the processes run when ephord is started as root. \"\": they stay "
                 "root. If there are users with the same name plus -checker, -actor, -status or "
                 "-plugins, such as ephor-checker, these processes run as them. Except for "
                 "plugins, they also join the group of this user, so that they can use the "
                 "programs and files of that group."),
    GROUP("local.users", .help = "Users of single processes, which override local.user. A process "
                                 "that is named here has only the primary group of its user."),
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
         .help = "Group whose primary and supplementary members may make changes with ephorctl. "
                 "This excludes the users of the checkers, the plugins, the actor and the status "
                 "process. \"\": none."),
    CHOICE("local.log_level",
           ENUM4("error", CONF_LOG_ERROR, "warning", CONF_LOG_WARNING, "info", CONF_LOG_INFO,
                 "debug", CONF_LOG_DEBUG),
           .fallback = "\"info\"", .help = "Lowest severity that is logged."),
    ARRAY("local.canaries", CANARY, CONF_CANARIES_MAX, .fallback = "[ \"gateway\" ]",
          .help =
              "Hosts that this controller uses to test its own network. It pings \"gateway\" and "
              "IP addresses, and connects to each \"host:port\". If all of them and its nodes stop "
              "responding together, the controller considers itself disconnected. It ignores a "
              "canary that has never responded. It also ignores the silence of discovered nodes "
              "that are only monitored, if there are at least two other nodes.\n"
              "Without a canary or a link to its peers, a controller distrusts its own results "
              "when most nodes stop responding. It trusts them again once two other nodes have "
              "kept passing a network check for twice its interval and retries. One node is enough "
              "if an SSH login has shown that it is not the controller's own machine. An SSH "
              "session to such a node that lasts for another 30 seconds is also enough."),
    INT("local.checkers", 0, 8, .fallback = "0",
        .help = "Number of checker processes. 0: one for each processor, at most 8."),
    INT("local.checks_running_max", 0, 1000, .fallback = "0",
        .help =
            "Number of plugins that each checker runs in parallel. More than 32 run in parallel "
            "only while they mostly wait and use little processor time. Further plugins are "
            "queued. Checks that can trigger a failover start first, and a quarter of the slots is "
            "reserved for them. 0: as many as fit into memory at 32 MB each, from 32 to 512."),

    DURATION(
        "local.stop_lease", 0, HOUR, .fallback = "\"5m\"",
        .help =
            "How long addresses stay on their nodes if the orderly stop of this controller leaves "
            "no leader. It should cover a reboot. The drawback is that, if a holder is unreachable "
            "when a leader is back, its addresses move only after this time, unless it is fenced. "
            "\"0s\": they stay only for their usual leases. See ephord(8)."),
    TEXT("local.modules_dir", PATH, 255, .flags = CONF_NO_EMPTY,
         .fallback = "\"" EPHOR_LIBDIR "/checks\"",
         .help = "Directory of shared objects that add types of checks; see ephor-plugins(7)."),

    GROUP("quorum",
          .help = "How controllers agree on a leader and a log. The members of the cluster are "
                  "not in this file; see ephorctl cluster."),
    CHOICE("quorum.timing", "lan|wan", .fallback = "\"lan\"",
           .help = "Profile for quorum.election and quorum.heartbeat. \"lan\": 300ms and 50ms. "
                   "\"wan\": 2500ms and 400ms."),
    DURATION("quorum.election", 20 * MS, MINUTE,
             .help =
                 "Election timeout: a new leader is elected after one to two times this period "
                 "without a heartbeat. The default depends on quorum.timing.\n"
                 "The lease of a VIP must last until a new leader can renew it, which takes three "
                 "election timeouts plus two heartbeats. A shorter lease of 1s or more is used "
                 "while promises work (vips.*.promises), all members are reachable, and the leader "
                 "runs on no standby of the service; otherwise Ephor lengthens it. Without "
                 "promises, or with the fast profile, a shorter lease is an error."),
    DURATION("quorum.heartbeat", 5 * MS, 20 * SECOND,
             .help = "Interval of the leader's heartbeats, at most a third of quorum.election. The "
                     "default is a sixth of quorum.election if that is set, and otherwise depends "
                     "on quorum.timing. With an external engine, the leader asks the engine at "
                     "this interval whether it still leads, and renews leases only while the "
                     "newest confirmation is younger than quorum.election."),
    CHOICE(
        "quorum.engine", "raft|etcd|zookeeper|disk", .fallback = "\"raft\"",
        .help =
            "Where the log is kept and the leader is chosen. \"raft\": among the controllers "
            "themselves, which then do not use the following settings. \"etcd\": in etcd 3.4 or "
            "newer, through its JSON gateway. \"zookeeper\": in ZooKeeper 3.5 or newer, without "
            "TLS. This needs the program ephor-quorum-zookeeper, which is built only if the client "
            "library is installed. \"disk\": on one or three shared disks. See quorums.md.\n"
            "With an external engine, any number of controllers works, and one survivor is enough. "
            "All controllers of a cluster need the same engine and prefix. A reload adopts a new "
            "user, password and certificates; the other settings of the engine need a restart. A "
            "cluster that already runs Raft continues with it, and warns, until ephorctl cluster "
            "engine switches it."),
    ARRAY("quorum.endpoints", TEXT, CONF_ENDPOINTS_MAX,
          .help = "Servers of the engine. Required with an external engine. For etcd they are URLs "
                  "such as \"https://etcd1.example.org:2379\", for ZooKeeper \"host:port\", and "
                  "for disks one or three paths. A controller uses one server until a request "
                  "fails there, and then the next."),
    TEXT("quorum.prefix", TEXT, 127, .flags = CONF_NO_EMPTY,
         .help = "Path below which the engine keeps the keys of this cluster. Each cluster needs "
                 "its own. The default is \"/ephor\"."),
    DURATION(
        "quorum.session", SECOND, MINUTE,
        .help =
            "Time after which the engine gives up a silent leader, in whole seconds and at least "
            "twice quorum.election. The default is 1s with disks, 2s with etcd and 4s with "
            "ZooKeeper; servers with default settings grant no shorter sessions.\n"
            "Without promises, leases must also outlast the session: with the defaults, they need "
            "4200ms with etcd and 6s with ZooKeeper. Use such leases also if servers of the engine "
            "run on the nodes, where one failure can stop both the leader and the promises."),
    TEXT("quorum.user", TEXT, 127, .flags = CONF_NO_EMPTY,
         .help = "User at the engine. It must be allowed to read and write all keys below the "
                 "prefix. With ZooKeeper it is a login of the scheme digest, and only that user "
                 "with that password can use the znodes that Ephor creates."),
    TEXT("quorum.secret_file", PATH, 255, .flags = CONF_NO_EMPTY,
         .help = "File whose first line is the password of that user, mode 0600."),
    TEXT("quorum.tls_ca", PATH, 255, .flags = CONF_NO_EMPTY,
         .help = "File of trusted CA certificates for etcd, which must be readable by the quorum "
                 "process. The CAs of the system are trusted with or without this file."),
    TEXT("quorum.tls_cert", PATH, 255, .flags = CONF_NO_EMPTY,
         .help = "File of the client certificate for etcd. If etcd has authentication enabled, its "
                 "gateway accepts only certificates without a common name."),
    TEXT("quorum.tls_key", PATH, 255, .flags = CONF_NO_EMPTY,
         .help = "File of its key, mode 0600."),
    END,
};
