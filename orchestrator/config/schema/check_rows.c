/* The settings of checks. `only` names the types that are not in checks/kinds/, because those say
 * themselves what they take. The order of the rows with CONF_PARAM is part of the digest of a
 * policy. */
#include "orchestrator/config/schema/rows.h"

#include "checks/http_step.h"
#include "checks/kinds/list.h"
#include "orchestrator/machine/hours.h"
#include "orchestrator/proto/ephor.pb-c.h"

#define NODE_FIGURES "load|memory|disk|process|file" /* checks/figure.h */
#define KIND_OR(name) #name "|"
#define TALKS KIND_LIST(KIND_OR) "module"
#define HOSTS TALKS "|icmp"
#define TLS_TYPES "http|" TALKS
#define METHODS "GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS"
#define IN_STEP (CONF_PARAM | CONF_HAS_MACROS)
#define OVERRIDDEN_RANGE(name) \
    TEXT("checks.*.overrides[]." name, RANGE, 63, .help = "Replaces that of the check.")

const struct conf_row conf_check_rows[] = {
    {.path = "checks",
     .type = CONF_TYPE_MAP,
     .max = SERVICES_MAX,
     .element = CONF_TYPE_DOTTED_NAME,
     .help =
         "Checks, by name; see checks.md. Services and nodes list their checks, and apply adds "
         "checks by label or name. A check with a url or host of its own runs by itself. For the "
         "problems of a check, its description and runbook replace those of the service or node.\n"
         "A setting that belongs to another type of check is an error. ephorctl config check warns "
         "about a setting that has no effect in its check, and names the remedy. Examples are "
         "expect in an http check without json, tls_ca without TLS, and fall in a passive check. A "
         "setting of a template is reported if it has no effect in any check that inherits it. "
         "Settings in defaults are not reported, nor are those that only repeat the built-in "
         "default, or that a module ignores."},
    USE("checks.*.use"),
    NOTES("checks.*"),
    ARRAY("checks.*.apply", SELECTOR, SELECTORS_MAX, .flags = CONF_FOR_OTHERS, .fallback = "[]",
          .help = "Selectors for the names or labels of nodes, with scope node, or of services, "
                  "with other scopes; see check-templates.md. The check applies to them in "
                  "addition to those that list it. If the check has to run on the node, it skips "
                  "nodes with transport \"none\"."),
    ARRAY("checks.*.nodes", DOTTED_NAME, ENTRIES_MAX, .flags = CONF_FOR_OTHERS, .fallback = "[]",
          .help = "The same as the names of nodes in apply."),
    CHOICE("checks.*.type",
           "plugin|http|agent|holder|passive|compare|" HOSTS "|" NODE_FIGURES "|host",
           .fallback = "\"plugin\"",
           .help = "\"plugin\" runs a Nagios plugin. The other types are built in; see "
                   "check-types.md. With a url, the default is \"http\"."),
    CHOICE(
        "checks.*.scope",
        ENUM3("member", EPHOR__SCOPE__MEMBER, "node", EPHOR__SCOPE__NODE, "vip", EPHOR__SCOPE__VIP),
        .fallback = "\"member\"", FIELD(Check, scope),
        .help =
            "What is checked. \"member\": a service on each of its nodes. \"node\": a node. "
            "\"vip\": a service through each of its VIPs. The default is \"node\" if apply has "
            "only the names of nodes, if there are no services, or if only nodes list the check."),
    DURATION("checks.*.interval", 100 * MS, DAY, .flags = CONF_IN_DEFAULTS, .fallback = "\"5s\"",
             FIELD(Check, interval_ms),
             .help = "Time between the starts of two runs. Runs of a check never overlap."),
    DURATION(
        "checks.*.timeout", 10 * MS, HOUR, .flags = CONF_IN_DEFAULTS, .fallback = "\"5s\"",
        .help =
            "Time limit for a run, which may exceed the interval. For type smtp the default is "
            "10s, because Postfix may wait 6 seconds before its greeting (postscreen_greet_wait)."),
    DURATION("checks.*.slow", 0, HOUR, .flags = CONF_IN_DEFAULTS, .fallback = "\"0s\"",
             FIELD(Check, slow_ms),
             .help = "A successful run that takes longer than this is WARNING. 0s: never."),
    DURATION("checks.*.trend", 0, 365LL * DAY, .only = "plugin|passive|disk|memory|host",
             .fallback = "\"0s\"",
             .help =
                 "The check is WARNING if a value of its performance data is forecast to reach its "
                 "limit within this time, as in \"/ full in 9 days\". 0s: never. See graphs.md."),
    DURATION("checks.*.retry", 50 * MS, DAY, .flags = CONF_IN_DEFAULTS, .fallback = "\"500ms\"",
             FIELD(Check, retry_ms),
             .help = "Interval while the results contradict the current state; never longer than "
                     "interval."),
    INT("checks.*.fall", 1, 100, .flags = CONF_IN_DEFAULTS, .fallback = "3", FIELD(Check, fall),
        .help = "Number of consecutive failures after which a controller considers the target "
                "down. A passive result always counts at once."),
    INT("checks.*.rise", 1, 100, .flags = CONF_IN_DEFAULTS, .fallback = "2", FIELD(Check, rise),
        .help = "Number of consecutive successes after which a controller considers the target "
                "up."),
    TEXT("checks.*.agree", AGREE, 8, .flags = CONF_IN_DEFAULTS, .fallback = "\"majority\"",
         .help = "How many of the controllers and observers that can currently judge the target "
                 "must consider it down. See quorums.md."),
    {.path = "checks.*.vantage",
     .type = CONF_TYPE_VANTAGE,
     .min = 1,
     .max = VANTAGE_NAMES_MAX,
     .flags = CONF_IN_DEFAULTS,
     .fallback = "\"auto\"",
     .help = "Controllers that run the check. See quorums.md."},
    TEXT("checks.*.observers", OBSERVERS, 8, .flags = CONF_IN_DEFAULTS, .fallback = "\"none\"",
         .help = "Observers that run the check as well. \"auto\": they share the work of the "
                 "controllers."),
    BOOL("checks.*.confirm", .flags = CONF_IN_DEFAULTS, .fallback = "true", FIELD(Check, confirm),
         .help = "If true, a result that contradicts the agreed state makes all controllers run "
                 "the check immediately. Their results are added up for fall and rise, except for "
                 "failures that may be a blip."),
    BOOL("checks.*.stagger", .flags = CONF_IN_DEFAULTS, .fallback = "true", FIELD(Check, stagger),
         .help = "If true, controllers run the check at different times within the interval. If "
                 "false, they run it simultaneously."),
    BOOL("checks.*.failover", .flags = CONF_IN_DEFAULTS, .fallback = "true", FIELD(Check, failover),
         .help = "If true, the check can trigger a restart or a failover. If false, it is "
                 "only reported, and may still count for the availability."),
    ARRAY("checks.*.hours", HOURS, HOURS_MAX, .flags = CONF_IN_DEFAULTS, .fallback = "[]",
          .help = "Hours in which the check runs, in the time zone of the controllers. []: always. "
                  "Only checks that cannot trigger a failover may have hours; see checks.md."),
    COMMAND("checks.*.command", .only = "plugin", .flags = CONF_HAS_MACROS,
            .help = "Program and its arguments, started without a shell. Required."),
    ARRAY("checks.*.args", TEXT, 32, .only = "plugin|http", .flags = CONF_HAS_MACROS,
          .fallback = "[]",
          .help = "Values of the macros $ARG1$, $ARG2$ and so on, so that many checks can share a "
                  "template. In a check of type http, $ARG1$ may also be the scheme of the URL, as "
                  "in several templates of check-templates.md."),
    CHOICE("checks.*.via", "local|ssh", .only = "plugin", .fallback = "\"local\"",
           .help =
               "Where the program runs. \"local\": on the controller. \"ssh\": on the node, over "
               "the SSH session that the controller keeps open; see hosts.md.\n"
               "If this is not set and no argument names the node, ephorctl config check warns "
               "that the plugin tests the controller. It does so for services with several "
               "members, commands or VIPs. It also warns about a loopback address in host or url."),
    CHOICE("checks.*.timeout_state", "critical|unknown", .only = "plugin",
           .flags = CONF_IN_DEFAULTS, .fallback = "\"critical\"", .help = "State after a timeout."),
    CHOICE("checks.*.exit_status", "nagios|script", .only = "plugin", .flags = CONF_IN_DEFAULTS,
           .fallback = "\"nagios\"",
           .help = "Meaning of the exit status. \"nagios\": 0 ok, 1 warning, 2 critical, 3 "
                   "unknown. \"script\": every status other than 0 is critical, as for a "
                   "vrrp_script of Keepalived. A program that is missing (127) or cannot be "
                   "executed (126) is unknown in both cases."),
    BOOL("checks.*.resident", .only = "plugin", .flags = CONF_IN_DEFAULTS, .fallback = "false",
         .help = "If true, the program keeps running and is asked for a result each time. It must "
                 "support this; see ephor-plugins(7)."),
    BOOL("checks.*.new_privileges", .only = "plugin", .flags = CONF_IN_DEFAULTS,
         .fallback = "false",
         .help = "If true, the program may gain privileges through sudo, setuid programs and "
                 "file capabilities. This requires that ephord is started as root."),
    CHOICE("checks.*.raw_sockets", "yes|no|auto", .only = "plugin", .flags = CONF_IN_DEFAULTS,
           .fallback = "\"yes\"",
           .help = "Whether the program has CAP_NET_RAW, with which it can ping, but also read all "
                   "network traffic. With \"auto\", which ephorctl setup writes into defaults, it "
                   "has that capability if a word of its command is check_ping, check_icmp, "
                   "check_fping, check_host, check_dhcp, ping, fping, arping, traceroute or mtr. A "
                   "script that runs one of these needs \"yes\"."),
    DURATION("checks.*.fresh", 0, 49LL * DAY, .only = "passive", .flags = CONF_IN_DEFAULTS,
             .fallback = "\"10m\"", .help = "How long a result is valid. 0s: until the next one."),
    CHOICE("checks.*.stale_state", "unknown|warning|critical", .only = "passive",
           .flags = CONF_IN_DEFAULTS, .fallback = "\"unknown\"",
           .help = "State after that time without a new result."),
    BOOL("checks.*.volatile", .only = "passive", .flags = CONF_PARAM, .fallback = "false",
         .help = "If true, results are events, such as traps: a further warning or critical result "
                 "in the same state causes another notification, even after an acknowledgement."),
    TEXT("checks.*.alias", TEXT, 159, .formerly = "told_as", .only = "passive", .flags = CONF_PARAM,
         .fallback = "\"\"",
         .help = "Name that other programs use for this check when they send results. \"\": its "
                 "name."),
    TEXT("checks.*.host", TEXT, TEXT_MAX, .only = HOSTS, .flags = CONF_HAS_MACROS | CONF_NO_EMPTY,
         .fallback = "\"$ADDRESS$\"",
         .help = "Host name or IP address of the server. If a name has several addresses, IPv4 and "
                 "IPv6, they are tried as in RFC 8305."),
    INT("checks.*.port", 1, 65535, .only = TALKS,
        .help = "Port of the server. Required for tcp and tls; the other types have a default."),
    TEXT("checks.*.send", TEXT, TEXT_MAX, .only = "http", .flags = CONF_PARAM, .fallback = "\"\"",
         .help = "Text that is sent after connecting, or the body of the HTTP request. End lines "
                 "with \\r\\n where the protocol requires it."),
    TEXT("checks.*.query", TEXT, QUERY_MAX, .only = "",
         .flags = CONF_PARAM | CONF_HAS_MACROS | CONF_NO_EMPTY,
         .help = "Query to send: a name (dns), PromQL (prometheus) or SQL. Required for dns and "
                 "prometheus."),
    CHOICE("checks.*.record", "A|AAAA|CAA|CNAME|MX|NS|PTR|SOA|SRV|TXT", .only = "",
           .flags = CONF_PARAM, .fallback = "\"A\"", .help = "Type of the requested records."),
    INT("checks.*.packets", 1, 20, .only = "icmp", .flags = CONF_PARAM, .fallback = "3",
        .help = "Number of pings, sent at intervals of 0.1 seconds."),
    TEXT("checks.*.expect", TEXT, TEXT_MAX, .only = "http", .flags = CONF_PARAM | CONF_MATCH,
         .fallback = "\"\"",
         .help = "Text that the response must contain, or the value that is required by dns and "
                 "snmp, by an SQL query, or by json. To search a web page, use body. Only dns and "
                 "http accept terms; see checks.md. \"\": any response is accepted, and tcp and "
                 "tls only need a connection."),
    TEXT("checks.*.base", TEXT, TEXT_MAX, .only = "", .flags = CONF_PARAM | CONF_HAS_MACROS,
         .fallback = "\"\"",
         .help = "Entry that must exist, such as \"dc=example,dc=org\". \"\": the root entry of "
                 "the server."),
    CHOICE("checks.*.role", "any|master|primary|replica", .only = "", .flags = CONF_PARAM,
           .help = "Required role of the server. \"primary\" is a synonym of \"master\", and "
                   "\"any\" accepts both roles. A replica must also be connected to its master. A "
                   "master is WARNING if its writes fail or wait for lack of replicas or, with "
                   "Redis, of memory. If not set, none of this is checked."),
    TEXT("checks.*.database", TEXT, 255, .only = "",
         .flags = CONF_PARAM | CONF_HAS_MACROS | CONF_NO_EMPTY,
         .help = "Database for the login. Without a user, the check asks PostgreSQL for this "
                 "database as a role of the same name, so that a line in pg_hba.conf can request a "
                 "password instead of logging a refusal."),
    TEXT("checks.*.user", TEXT, 255, .only = "http", .flags = CONF_PARAM | CONF_HAS_MACROS,
         .help = "User for the login."),
    TEXT("checks.*.secret_file", PATH, 1023, .only = "http|module", .flags = CONF_NO_EMPTY,
         .help = "File with the password, mode 0600. The policy only contains its path: every "
                 "controller needs the file."),
    TEXT("checks.*.path", TEXT, 255, .only = "", .flags = CONF_PARAM, .fallback = "\"\"",
         .help = "Path in front of /api/v1, such as \"/prometheus\" for Mimir."),
    CHOICE("checks.*.no_data", "unknown|ok|warning|critical", .only = "", .flags = CONF_PARAM,
           .fallback = "\"unknown\"", .help = "State if the query returns no value."),
    TEXT("checks.*.warning", RANGE, 63, .only = "http|icmp|" NODE_FIGURES, .flags = CONF_PARAM,
         .help = "Range for the measured value; outside of it the check is WARNING. The format is "
                 "that of plugins; see ephor-plugins(7). See check-types.md for the value that "
                 "each type measures."),
    TEXT("checks.*.critical", RANGE, 63, .only = "http|icmp|" NODE_FIGURES, .flags = CONF_PARAM,
         .help = "Range outside of which the check is CRITICAL."),
    CHOICE("checks.*.tls", "no|yes|start", .only = "module", .flags = CONF_PARAM,
           .fallback = "\"no\"",
           .help = "\"yes\": the connection uses TLS from the start. \"start\": it uses STARTTLS, "
                   "if the protocol has it."),
    TEXT("checks.*.tls_name", TEXT, HOST_MAX, .only = TALKS, .flags = CONF_PARAM | CONF_HAS_MACROS,
         .fallback = "\"\"",
         .help = "Name that the certificate of the server must contain. \"\": the host."),
    TEXT("checks.*.url", TEXT, TEXT_MAX, .only = "http", .flags = CONF_HAS_MACROS,
         .help = "URL to request, http or https. Required."),
    TEXT("checks.*.vhost", TEXT, HOST_MAX + 6, .only = "http", .flags = CONF_HAS_MACROS,
         .fallback = "\"\"",
         .help = "Name for the Host header, for TLS and for the certificate. \"\": the name of a "
                 "Host header in headers, or else the host in the URL. If only such a header sets "
                 "the name, a certificate for the host in the URL is accepted, too, as by curl."),
    TEXT("checks.*.status", STATUS, 127, .only = "http", .flags = CONF_IN_DEFAULTS | CONF_MATCH,
         .fallback = "\"200-399\"",
         .help = "Accepted statuses and ranges of them, such as \"200-204,401\"."),
    TEXT("checks.*.body", TEXT, TEXT_MAX, .only = "http", .flags = CONF_MATCH, .fallback = "\"\"",
         .help =
             "Text that the body must contain within its first 4 MiB. \"\": any body is accepted. "
             "For text that must be absent, and for patterns, write terms; see checks.md. For this "
             "setting and for json, the body is converted from the character set in its byte order "
             "mark, Content-Type, meta element or XML declaration. HTML entities are not decoded."),
    BOOL("checks.*.tls_verify", .only = TLS_TYPES, .flags = CONF_IN_DEFAULTS, .fallback = "true",
         .help = "If true, the certificate must be valid and issued for the host."),
    TEXT(
        "checks.*.tls_ca", PATH, 1023, .only = TLS_TYPES, .flags = CONF_IN_DEFAULTS,
        .fallback = "\"\"",
        .help =
            "File of trusted CA certificates. \"\": those of the system. Checks of the types http, "
            "etcd and prometheus trust those in /etc/ssl/certs in addition to the file; the other "
            "types trust only the file. A changed file takes effect with the next connection."),
    TEXT("checks.*.tls_cert", PATH, 1023, .only = "http|module",
         .flags = CONF_PARAM | CONF_NO_EMPTY,
         .help = "Client certificate in PEM, for servers that require one. Every controller "
                 "needs the file; a reload activates a renewed certificate."),
    TEXT("checks.*.tls_key", PATH, 1023, .only = "http|module", .flags = CONF_PARAM | CONF_NO_EMPTY,
         .help = "Private key of the client certificate, without a passphrase, mode 0600."),
    INT("checks.*.tls_warning_days", 0, 3650, .only = TLS_TYPES, .flags = CONF_IN_DEFAULTS,
        .fallback = "14",
        .help = "A certificate that expires in fewer days is WARNING. 0: never. For a short-lived "
                "certificate, the value 14 means a sixth of its lifetime; any other value is "
                "exact. The limit applies to the whole verified chain up to the root, in every "
                "redirect and step; without tls_verify, it applies only to the servers' own "
                "certificates. The output names the most urgent certificate by its common name, or "
                "else by its first DNS name."),
    INT("checks.*.tls_critical_days", 0, 3650, .only = TLS_TYPES, .flags = CONF_IN_DEFAULTS,
        .fallback = "3",
        .help = "A certificate that expires in fewer days is CRITICAL. For a short-lived "
                "certificate, the value 3 means a twentieth of its lifetime. With both limits at 0 "
                "and without tls_verify, an expired certificate is accepted."),
    TEXT("checks.*.module", NAME, 47, .only = "module",
         .help = "Name of the shared object in local.modules_dir that implements the check, "
                 "without .so. Required."),
    {.path = "checks.*.params",
     .type = CONF_TYPE_PARAMS,
     .max = PARAMS_MAX,
     .only = "module",
     .help = "Settings of the module."},
    TEXT("checks.*.swap_warning", RANGE, 63, .only = "memory", .flags = CONF_PARAM,
         .help = "Range for the used swap in percent; outside of it the check is WARNING."),
    TEXT("checks.*.swap_critical", RANGE, 63, .only = "memory", .flags = CONF_PARAM,
         .help = "Range outside of which the check is CRITICAL."),
    ARRAY("checks.*.disks", WORD, DISKS_MAX, .only = "disk", .fallback = "[ \"/\" ]",
          .help = "Mount points or devices of the file systems to check on the node. A device that "
                  "is not mounted is CRITICAL."),
    TEXT("checks.*.inodes_warning", RANGE, 63, .only = "disk", .flags = CONF_PARAM,
         .help = "Range for the used inodes in percent; outside of it the check is WARNING."),
    TEXT("checks.*.inodes_critical", RANGE, 63, .only = "disk", .flags = CONF_PARAM,
         .help = "Range outside of which the check is CRITICAL."),
    TEXT("checks.*.process", TEXT, PROCESS_MAX, .only = "process", .flags = CONF_NO_EMPTY,
         .help = "Name of the processes to count, as printed by ps -e. Required. Without warning "
                 "and critical, at least one must run."),
    TEXT("checks.*.arguments", TEXT, TEXT_MAX, .only = "process", .flags = CONF_PARAM | CONF_MATCH,
         .fallback = "\"\"",
         .help =
             "Text that the command line of a process must contain for the process to count. \"\": "
             "all count. The command lines are sent to the controller, but are never shown."),
    TEXT("checks.*.file", TEXT, 1023, .only = "file",
         .help = "Path of the file on the node. Required."),
    CHOICE("checks.*.missing", "ok|warning|critical|unknown", .only = "file", .flags = CONF_PARAM,
           .fallback = "\"critical\"", .help = "State if the file does not exist."),
    CHOICE("checks.*.method", METHODS, .only = "http", .flags = CONF_PARAM,
           .help = "HTTP method. The default is GET, or POST if send is set."),
    ARRAY("checks.*.headers", TEXT, 32, .only = "grpc|http", .flags = CONF_PARAM | CONF_HAS_MACROS,
          .fallback = "[]", .help = "Additional headers, each \"Name: value\"."),
    INT("checks.*.redirects", 0, 20, .only = "http", .flags = CONF_PARAM, .fallback = "0",
        .help =
            "Maximum number of redirects to follow. Cookies that are set on the way are sent. 0: a "
            "redirect is the response. For a check that runs by itself, the default is 10."),
    BOOL("checks.*.http2", .only = "http", .flags = CONF_PARAM, .fallback = "false",
         .help = "If true, HTTP/2 is used where the server supports it."),
    TEXT("checks.*.json", TEXT, 1023, .only = "http", .flags = CONF_PARAM, .fallback = "\"\"",
         .help = "Path of a value in a JSON response, such as \"nodes[0].role\", \"nodes.0.role\" "
                 "or \"$.nodes[-1]['role']\". The value must exist, and is compared with expect, "
                 "warning and critical. \"nodes.length\" is the length of an array. There are no "
                 "wildcards or filters. Keys that contain dots are written as they are; if several "
                 "values match, the shorter key wins."),
    {.path = "checks.*.steps",
     .type = CONF_TYPE_LIST,
     .max = HTTP_STEPS_MAX,
     .only = "http",
     .flags = IN_STEP,
     .help = "Requests that precede that for url, such as a login. They share its cookies and its "
             "timeout. See check-types.md."},
    TEXT("checks.*.steps[].url", TEXT, TEXT_MAX, .flags = IN_STEP | CONF_REQUIRED,
         .help = "URL to request."),
    CHOICE("checks.*.steps[].method", METHODS, .flags = IN_STEP,
           .help = "HTTP method. The default is GET, or POST if send is set."),
    ARRAY("checks.*.steps[].headers", TEXT, 32, .flags = IN_STEP, .help = "Additional headers."),
    TEXT("checks.*.steps[].send", TEXT, TEXT_MAX, .flags = IN_STEP,
         .help = "Body of the request, on one line."),
    INT("checks.*.steps[].redirects", 0, 20, .flags = IN_STEP,
        .help = "Maximum number of redirects to follow; none if not set."),
    TEXT("checks.*.steps[].status", STATUS, 127, .flags = IN_STEP | CONF_MATCH,
         .help = "Accepted statuses and ranges of them; 200-399 if not set."),
    TEXT("checks.*.steps[].body", TEXT, TEXT_MAX, .flags = IN_STEP | CONF_MATCH,
         .help = "Text that the body must contain within its first MiB."),
    ARRAY("checks.*.steps[].store", TEXT, HTTP_STORES_MAX, .flags = IN_STEP,
          .help = "Values of the response, each \"NAME=SOURCE:KEY\", such as "
                  "\"token=json:access_token\". Later requests insert this one with {{token}}."),
    {.path = "checks.*.logout",
     .type = CONF_TYPE_LIST,
     .max = HTTP_STEPS_MAX,
     .only = "http",
     .flags = IN_STEP,
     .help = "Requests that end the session of the steps, also after a failure."},
    TEXT("checks.*.logout[].url", TEXT, TEXT_MAX, .flags = IN_STEP | CONF_REQUIRED,
         .help = "URL to request."),
    CHOICE("checks.*.logout[].method", METHODS, .flags = IN_STEP,
           .help = "HTTP method. The default is GET, or POST if send is set."),
    ARRAY("checks.*.logout[].headers", TEXT, 32, .flags = IN_STEP, .help = "Additional headers."),
    TEXT("checks.*.logout[].send", TEXT, TEXT_MAX, .flags = IN_STEP,
         .help = "Body of the request, on one line."),
    TEXT("checks.*.logout[].status", STATUS, 127, .flags = IN_STEP | CONF_MATCH,
         .help = "Accepted statuses and ranges of them; 200-399 if not set."),
    BOOL("checks.*.proxy", .only = "http", .flags = CONF_PARAM, .fallback = "false",
         .help =
             "If true, requests use the proxy in the environment of ephord. Without a working "
             "proxy, the check is UNKNOWN. A server that the proxy cannot reach is CRITICAL with "
             "failover = false, and otherwise UNKNOWN, because the fault may be the proxy's.\n"
             "The check asks for a tunnel (CONNECT), in which only the server answers. If the "
             "proxy denies that with 403, as Squid does for port 80, an http URL without vhost is "
             "requested in the ordinary way. Any page may then be the proxy's own, so set body. "
             "Status 403 is then UNKNOWN, and with failover = true every other failure is UNKNOWN, "
             "too."),
    TEXT("checks.*.of", DOTTED_NAME, 47, .only = "compare", .flags = CONF_PARAM,
         .help = "Another check of the same service, whose results are compared. Required."),
    TEXT("checks.*.value", TEXT, 127, .only = "compare", .flags = CONF_PARAM | CONF_NO_EMPTY,
         .fallback = "\"output\"",
         .help = "What is compared: a label in the performance data, or \"output\", the first "
                 "line of the output."),
    INT("checks.*.lag_max", 0, INT64_C(1000000000000), .only = "compare", .flags = CONF_PARAM,
        .help = "Maximum difference between a value and the highest one; the values must be "
                "numbers. If not set, all values must be equal."),
    BOOL("checks.*.keepalive", .only = "http", .flags = CONF_IN_DEFAULTS, .fallback = "false",
         .help = "If true, the next run reuses the connection, for up to 10 minutes. This saves "
                 "most of the CPU time of an https check. The expiry dates of the certificates are "
                 "checked in every run. But until the next connection, the check notices neither a "
                 "replaced certificate nor a server that accepts no new connections. The interval "
                 "must be below two minutes and below the server's idle timeout. Each checker "
                 "keeps up to 2000 connections.\n"
                 "If false, each run opens a new connection. At an interval below 30 s, four full "
                 "TLS handshakes alternate with 30 s in which the session is resumed. So a "
                 "replaced certificate is noticed within a minute; on one of many balanced servers "
                 "that share their tickets, it can take longer. No session is resumed for ten "
                 "minutes after a failure or a different certificate, while a certificate is about "
                 "to expire, or for a request that must not be repeated."),
    ARRAY(
        "checks.*.exclude", WORD, SELECTORS_MAX, .only = "host", .fallback = "[]",
        .help =
            "Shell patterns for the items that are not checked, such as \"/mnt/*\" or \"clock\"."),
    {.path = "checks.*.items",
     .type = CONF_TYPE_LIST,
     .max = SELECTORS_MAX,
     .only = "host",
     .flags = CONF_PARAM,
     .help = "Limits that differ from the defaults. Each setting comes from the first matching "
             "group that has it."},
    TEXT("checks.*.items[].match", TEXT, 255, .flags = CONF_PARAM | CONF_REQUIRED | CONF_NO_EMPTY,
         .help = "Shell pattern for the names of items, such as \"/srv\" or \"memory\"."),
    TEXT("checks.*.items[].warning", RANGE, 63, .flags = CONF_PARAM,
         .help = "Range for the value of the item; outside of it the item is WARNING."),
    TEXT("checks.*.items[].critical", RANGE, 63, .flags = CONF_PARAM,
         .help = "Range outside of which the item is CRITICAL."),
    CHOICE("checks.*.items[].state", "warning|critical", .flags = CONF_PARAM,
           .help = "State of the item whenever it is not OK."),
    {.path = "checks.*.overrides",
     .type = CONF_TYPE_LIST,
     .max = ENTRIES_MAX,
     .help = "Settings that differ on some nodes. The first group that selects a node applies."},
    ARRAY("checks.*.overrides[].select", SELECTOR, SELECTORS_MAX, .min = 1, .flags = CONF_REQUIRED,
          .help = "Selectors for the labels or names of nodes."),
    OVERRIDDEN_RANGE("warning"),
    OVERRIDDEN_RANGE("critical"),
    OVERRIDDEN_RANGE("swap_warning"),
    OVERRIDDEN_RANGE("swap_critical"),
    OVERRIDDEN_RANGE("inodes_warning"),
    OVERRIDDEN_RANGE("inodes_critical"),
    DURATION("checks.*.overrides[].slow", 0, HOUR, .help = "Replaces that of the check."),
    ARRAY("checks.*.overrides[].args", TEXT, 32, .flags = CONF_HAS_MACROS,
          .help = "Replace those of the check, such as the thresholds of a plugin."),
    ARRAY("checks.*.overrides[].exclude", WORD, SELECTORS_MAX,
          .help = "Patterns in addition to those of the check."),
    {.path = "checks.*.overrides[].items",
     .type = CONF_TYPE_LIST,
     .max = SELECTORS_MAX,
     .like = "checks.*.items",
     .help = "Groups that precede those of the check."},
    END,
};
