/* The settings that apply to the whole cluster. */
#include "orchestrator/config/schema/rows.h"
#include "orchestrator/proto/ephor.pb-c.h"

const struct conf_row conf_cluster_rows[] = {
    GROUP("ssh", .help =
                     "How controllers log in to nodes. nodes.*.ssh overrides these settings for "
                     "one node. A change of these settings, or of a node's address or host key, is "
                     "tested before it replaces a working login; see config apply in ephorctl(8).\n"
                     "Debian 12's libssh2 1.10 lacks RSA keys and RSA host keys with SHA-2, "
                     "AES-GCM, ChaCha20, the MACs that end in -etm, and user certificates for any "
                     "keys but ECDSA. A server has to allow something else, or the controller "
                     "needs Debian 13. No version of libssh2 has a post-quantum key exchange."),
    TEXT("ssh.user", USER, 63, .flags = CONF_NO_EMPTY, .fallback = "\"root\"",
         .help = "User on the nodes. Only root may change addresses. On nodes that hold addresses, "
                 "another user therefore needs either ssh.sudo, or the gate with a sudo rule for "
                 "it alone; see ephor-gate(8). ephorctl setup --user and ephorctl node add --user "
                 "test the login, and write this setting and ssh.sudo."),
    BOOL("ssh.sudo", .fallback = "false",
         .help = "If true, everything on the nodes runs as root with sudo -n, including checks. "
                 "The user needs the rule that cloud images provide, such as \"admin ALL = (root) "
                 "NOPASSWD: ALL\"."),
    INT("ssh.port", 1, 65535, .fallback = "22", .help = "Port of the SSH server."),
    TEXT("ssh.key", PATH, 1023, .flags = CONF_NO_EMPTY | CONF_NOT_IN_SOURCE,
         .fallback = "\"" EPHOR_SYSCONFDIR "/ssh_key\"",
         .help = "Private key without a passphrase, mode 0600. If there is a user certificate next "
                 "to it, such as ssh_key-cert.pub, that is tried first. Ephor notices a renewed "
                 "certificate by itself. To create one, run \"ssh-keygen -s ca -I ephor -n root -V "
                 "+52w /etc/ephor/ssh_key.pub\"."),
    TEXT("ssh.known_hosts", PATH, 1023, .flags = CONF_NO_EMPTY | CONF_NOT_IN_SOURCE,
         .fallback = "\"" EPHOR_SYSCONFDIR "/known_hosts\"",
         .help =
             "Host keys of the nodes, in the format of ssh-keyscan(1). Patterns and @revoked work "
             "as in ssh(1); a key that is revoked for a host name is revoked on all of its ports.\n"
             "A node without a listed key needs a certificate of a @cert-authority, in which one "
             "principal matches the node's address. To create one, run \"ssh-keygen -s ca -h -I "
             "web1 -n 10.0.0.11 ssh_host_ed25519_key.pub\". Ephor fetches the certificate on an "
             "extra connection before each login, which sshd(8) logs as closed before "
             "authentication. Revocation lists (KRL) and authorities on FIDO keys are not "
             "supported."),
    TEXT("ssh.jump", JUMP, 330, .flags = CONF_NOT_IN_SOURCE, .fallback = "\"\"",
         .help = "Jump host through which nodes are reached, as for ssh -J: \"USER@HOST:PORT\" or "
                 "a part of that. The default user is ssh.user. The host has to accept ssh.key, to "
                 "allow TCP forwarding, and to be in ssh.known_hosts. Checks that connect to a "
                 "server do not use it. \"\": none.\n"
                 "While the jump host is down, no controller that uses it reaches the nodes, so "
                 "leases of addresses expire. Therefore set nodes.*.ssh.jump = \"\" for nodes that "
                 "hold addresses."),
    DURATION("ssh.connect_timeout", 100 * MS, MINUTE, .fallback = "\"3s\"",
             .help = "Time limit for connection, handshake and authentication together. After the "
                     "login, the node has the same time for its first answer. It then counts as "
                     "unreachable, but the session is replaced only after four times as long."),

    GROUP("plugins", .help = "Location of the programs for checks of type plugin."),
    ARRAY("plugins.path", PATH, 16,
          .fallback = "[ \"" EPHOR_LIBDIR "/plugins\", \"/usr/lib/nagios/plugins\" ]",
          .help = "Directories that are searched, in this order, for a command without a slash."),

    GROUP("recovery", .help = "Timing and limits of automatic actions in the whole cluster."),
    CHOICE("recovery.profile", "default|fast", .fallback = "\"default\"",
           .help =
               "\"fast\" moves the address of a lost node sooner; see measurements.md. It changes "
               "only defaults, and not what the configuration sets explicitly. vips.*.lease "
               "becomes 200ms on nodes with nft. For checks of members that can move a service "
               "with VIPs, interval becomes 250ms and retry 50ms. quorum.election becomes 60ms and "
               "quorum.heartbeat 10ms, if neither is set and the engine is Raft with the timing "
               "\"lan\"; otherwise you must set leases that fit.\n"
               "The fast profile requires a round trip below 10 ms without packet loss between all "
               "controllers and nodes, disks of controllers that sync within 10 ms, and machines "
               "that are never paused for more than 100 ms. A node that suddenly does not answer "
               "for longer cannot be distinguished from a failed one, and loses its addresses. A "
               "leader that pauses for more than 50 ms may be replaced; the addresses stay. To "
               "keep busy programs from causing such a pause, controllers that are started as root "
               "and the lease loop on the nodes raise their priority. If other systemd services of "
               "a machine set CPUWeight, give ephor.service a higher one.\n"
               "If a controller runs late, or heartbeats or renewals of leases are slow, the "
               "cluster falls back: leases below 1s become 1s, and the election timeout becomes "
               "300ms. Checks keep their intervals. The journal (event \"profile\"), the status "
               "and the metric ephor_fast_profile_fallback report that. ephorctl config apply "
               "switches the profile in a running cluster, but a witness follows its own file."),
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
                "failed_nodes_window. Nodes behind one failed parent count as one. If more nodes "
                "fail, the nodes are probably not the cause, so their services stay until the "
                "period ends or an operator moves them. 0: no limit."),
    DURATION("recovery.failed_nodes_window", SECOND, 7 * DAY, .formerly = "left_window",
             .fallback = "\"10m\"", FIELD(Policy, failed_nodes_window_ms),
             .help = "Period for failed_nodes_max."),

    GROUP("roll", .help = "Rolling maintenance with ephorctl roll."),
    ARRAY("roll.commands", WORD, 64, .fallback = "[]",
          .help =
              "Shell commands that an administrator may run on the nodes with ephorctl roll, each "
              "exactly as given to --run. \"*\" allows any command, and thereby gives every "
              "operator and every token of role admin the rights of the SSH user on all nodes."),

    GROUP("defaults", .flags = CONF_FOR_OTHERS, .help = "Defaults for all objects of a kind."),
    GROUP("defaults.check", .like = "checks.*", .help = "Defaults for checks."),
    GROUP("defaults.service", .like = "services.*", .help = "Defaults for services."),
    GROUP("defaults.vip", .like = "vips.*", .help = "Defaults for VIPs."),

    GROUP("templates", .flags = CONF_FOR_OTHERS,
          .help = "Settings that several objects share. Each object lists its templates in its "
                  "setting \"use\". See check-templates.md."),
    MAP("templates.nodes", .like = "nodes", .help = "Templates of nodes."),
    MAP("templates.checks", .like = "checks", .help = "Templates of checks."),
    MAP("templates.vips", .like = "vips", .help = "Templates of VIPs."),
    MAP("templates.services", .like = "services", .help = "Templates of services."),
    END,
};
