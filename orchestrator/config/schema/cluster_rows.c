/* The settings that apply to the whole cluster. */
#include "orchestrator/config/schema/rows.h"
#include "orchestrator/proto/ephor.pb-c.h"

const struct conf_row conf_cluster_rows[] = {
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
    TEXT("ssh.key", PATH, 1023, .flags = CONF_NO_EMPTY | CONF_NOT_IN_SOURCE,
         .fallback = "\"" EPHOR_SYSCONFDIR "/ssh_key\"",
         .help = "Private key without a passphrase, mode 0600. If there is a file with the same "
                 "name and -cert.pub, that user certificate is tried first."),
    TEXT("ssh.known_hosts", PATH, 1023, .flags = CONF_NO_EMPTY | CONF_NOT_IN_SOURCE,
         .fallback = "\"" EPHOR_SYSCONFDIR "/known_hosts\"",
         .help = "Host keys of the nodes, in the format of ssh-keyscan(1). Patterns and @revoked "
                 "work as in ssh(1). A node without a listed key needs a certificate of a "
                 "@cert-authority."),
    TEXT("ssh.jump", JUMP, 330, .flags = CONF_NOT_IN_SOURCE, .fallback = "\"\"",
         .help =
             "Jump host through which nodes are reached, as \"USER@HOST:PORT\" or a part of that. "
             "It has to accept ssh.key, and to be in ssh.known_hosts. \"\": none."),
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
    DURATION("recovery.fence_after", 0, HOUR, .fallback = "\"5s\"", FIELD(Policy, fence_after_ms),
             .help = "How long a node must be unreachable before it is switched off."),
    INT("recovery.fences_max", 0, 8, .fallback = "2", FIELD(Policy, fences_max),
        .help = "Maximum number of nodes that are switched off automatically within "
                "fences_window. 0: only operators switch nodes off."),
    DURATION("recovery.fences_window", SECOND, 7 * DAY, .fallback = "\"1h\"",
             FIELD(Policy, fences_window_ms), .help = "Period for fences_max."),
    INT("recovery.failed_nodes_max", 0, 8, .formerly = "left_max", .fallback = "0",
        FIELD(Policy, failed_nodes_max),
        .help = "Maximum number of nodes that services leave because of failures within "
                "failed_nodes_window; those behind one failed parent count as one. 0: no limit."),
    DURATION("recovery.failed_nodes_window", SECOND, 7 * DAY, .formerly = "left_window",
             .fallback = "\"10m\"", FIELD(Policy, failed_nodes_window_ms),
             .help = "Period for failed_nodes_max."),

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
    END,
};
