/* The settings of discovery. */
#include "orchestrator/config/schema/rows.h"
#include "orchestrator/machine/discovery/limits.h"

const struct conf_row conf_discovery_rows[] = {
    {.path = "discover",
     .type = CONF_TYPE_MAP,
     .max = SOURCES_MAX,
     .help = "Sources that list nodes. See discovery.md."},
    CHOICE("discover.*.type", "file|http|dns|consul|kubernetes|command", .flags = CONF_REQUIRED,
           FIELD(Source, type), .help = "Where the list comes from."),
    ARRAY("discover.*.networks", TEXT, ENTRIES_MAX, .min = 1, .flags = CONF_REQUIRED,
          .help = "Networks such as \"10.0.0.0/8\" in which the addresses have to lie. Other "
                  "targets are refused."),
    DURATION("discover.*.interval", 100 * MS, DAY, .fallback = "\"30s\"",
             FIELD(Source, interval_ms), .help = "Time between two readings of the source."),
    DURATION("discover.*.timeout", 100 * MS, 10 * MINUTE, .fallback = "\"10s\"",
             FIELD(Source, timeout_ms), .help = "Time limit of one reading."),
    DURATION("discover.*.keep_absent", SECOND, 21 * DAY, .fallback = "\"1d\"",
             FIELD(Source, keep_absent_ms),
             .help = "How long a healthy node stays after the source has ceased to list it."),
    DURATION("discover.*.stop_grace", MS, HOUR, FIELD(Source, stop_grace_ms),
             .help = "How long the source may go on listing an instance that was stopped on "
                     "purpose. The default is 5s."),
    INT("discover.*.max_nodes", 1, 50000, .fallback = "20000", FIELD(Source, nodes_max),
        .help = "Maximum number of nodes from this source, including absent ones."),
    TEXT("discover.*.secret_file", PATH, 255, FIELD(Source, secret_file),
         .help =
             "File on each controller with the credentials, mode 0600, which is read at a reload. "
             "It has a line token=, or the lines user= and password=, or lines such as "
             "\"header=Name: value\". A command receives the whole file on its standard input."),
    TEXT("discover.*.path", PATH, 1023, .flags = CONF_PARAM | CONF_NO_EMPTY, .only = "file",
         .help = "File with the list on each controller, or a pattern of files with *, ?, [ ] or "
                 "{a,b}. Required."),
    TEXT("discover.*.url", WORD, 1023, .flags = CONF_PARAM | CONF_NO_EMPTY,
         .only = "http|consul|kubernetes",
         .help = "URL of the list, of a Consul agent, or of the API server. Required."),
    TEXT("discover.*.tls_ca", PATH, 1023, .flags = CONF_PARAM | CONF_NO_EMPTY,
         .only = "http|consul|kubernetes",
         .help = "File of trusted CA certificates. The CAs of the system are trusted with or "
                 "without this file."),
    TEXT("discover.*.tls_cert", PATH, 1023, .flags = CONF_PARAM | CONF_NO_EMPTY,
         .only = "http|consul|kubernetes", .help = "File with a client certificate, in PEM."),
    TEXT("discover.*.tls_key", PATH, 1023, .flags = CONF_PARAM | CONF_NO_EMPTY,
         .only = "http|consul|kubernetes",
         .help =
             "File with its key. The status process reads both each time, so they may be rotated."),
    TEXT("discover.*.token_file", PATH, 1023, .flags = CONF_PARAM | CONF_NO_EMPTY,
         .only = "http|consul|kubernetes",
         .help = "File with only a bearer token. The status process reads it for each request, so "
                 "it may be rotated."),
    TEXT("discover.*.service", WORD, 255, .flags = CONF_PARAM | CONF_NO_EMPTY,
         .only = "consul|kubernetes", .help = "Name of the service. The default is all services."),
    TEXT("discover.*.tag", WORD, 255, .flags = CONF_PARAM | CONF_NO_EMPTY, .only = "consul",
         .help = "Tag that the instances must have."),
    TEXT("discover.*.datacenter", WORD, 255, .flags = CONF_PARAM | CONF_NO_EMPTY, .only = "consul",
         .help = "Datacenter to query. The default is that of the agent."),
    CHOICE("discover.*.role", "endpoints|nodes", .flags = CONF_PARAM, .only = "kubernetes",
           .fallback = "\"endpoints\"",
           .help = "What to list: the endpoints of a service, or the nodes of the cluster."),
    TEXT("discover.*.namespace", WORD, 255, .flags = CONF_PARAM | CONF_NO_EMPTY,
         .only = "kubernetes", .fallback = "\"default\"",
         .help = "Namespace of the services, or \"*\" for all."),
    TEXT("discover.*.port_name", WORD, 255, .flags = CONF_PARAM | CONF_NO_EMPTY,
         .only = "kubernetes",
         .help = "Name of the port to check. Required if the named service has several."),
    TEXT("discover.*.label_selector", WORD, 1023, .flags = CONF_PARAM | CONF_NO_EMPTY,
         .only = "kubernetes",
         .help = "Kubernetes selector that the nodes or EndpointSlices must match."),
    ARRAY("discover.*.names", WORD, ENTRIES_MAX, .min = 1, .flags = CONF_PARAM, .only = "dns",
          .help = "Fully qualified names to query. Required."),
    CHOICE("discover.*.record", "SRV|A|AAAA", .flags = CONF_PARAM, .only = "dns",
           .fallback = "\"SRV\"", .help = "Type of the records."),
    TEXT("discover.*.server", ENDPOINT, HOST_MAX, .flags = CONF_PARAM | CONF_NO_EMPTY,
         .only = "dns",
         .help = "Name server, as host:port. The default is those of /etc/resolv.conf, in turn."),
    ARRAY("discover.*.command", WORD, WORDS_MAX, .min = 1, .flags = CONF_PARAM, .only = "command",
          .help = "Program that prints the list, with its full path, and its arguments. Required."),
    INT("discover.*.port", 1, 65535, .flags = CONF_PARAM,
        .help = "Port of the targets for which the source names none."),
    GROUP("discover.*.node", .like = "nodes.*",
          .help = "Settings that all nodes from this source have. They cannot include address, "
                  "alias, fence, ssh.key and ssh.known_hosts. The default transport is \"none\"."),
    GROUP("discover.*.services", .like = "services.*",
          .help =
              "Makes a monitored, active/active service for each value of a label; see "
              "discovery-services.md. Of the settings of a service, it accepts only by, prefix, "
              "select, use, checks, labels, description, runbook, inhibited_by, "
              "availability_target, and those of defaults.service. allow_empty is true by default, "
              "unless active_min is set to a number. The labels are defaults for targets that lack "
              "them. A check with apply is added to each member whose labels match."),
    END,
};
