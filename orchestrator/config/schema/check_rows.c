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
     .help = "Checks. A service lists its checks, and apply gives a check to nodes. One with a url "
             "or host of its own runs by itself."},
    USE("checks.*.use"),
    NOTES("checks.*"),
    ARRAY("checks.*.apply", SELECTOR, SELECTORS_MAX, .flags = CONF_FOR_OTHERS, .fallback = "[]",
          .help =
              "Selectors for the labels or names of nodes (with scope node) or services. The check "
              "applies to them in addition to those that list it."),
    ARRAY("checks.*.nodes", DOTTED_NAME, ENTRIES_MAX, .flags = CONF_FOR_OTHERS, .fallback = "[]",
          .help = "The same as the names of nodes in apply."),
    CHOICE("checks.*.type",
           "plugin|http|agent|holder|passive|compare|" HOSTS "|" NODE_FIGURES "|host",
           .fallback = "\"plugin\"",
           .help = "plugin: runs a Nagios plugin. The other types are built in; see ephor.conf(5). "
                   "With a url, the default is http."),
    CHOICE(
        "checks.*.scope",
        ENUM3("member", EPHOR__SCOPE__MEMBER, "node", EPHOR__SCOPE__NODE, "vip", EPHOR__SCOPE__VIP),
        .fallback = "\"member\"", FIELD(Check, scope),
        .help =
            "What is checked: a service on each of its nodes, a node, or a service "
            "through each of its VIPs. If not set, it is node for a check that only nodes list."),
    DURATION("checks.*.interval", 100 * MS, DAY, .flags = CONF_IN_DEFAULTS, .fallback = "\"5s\"",
             FIELD(Check, interval_ms),
             .help = "Time between the starts of two runs. Runs of a check never overlap."),
    DURATION("checks.*.timeout", 10 * MS, HOUR, .flags = CONF_IN_DEFAULTS, .fallback = "\"5s\"",
             .help = "Time limit for a run, which may exceed the interval. For type smtp the "
                     "default is 10s."),
    DURATION("checks.*.slow", 0, HOUR, .flags = CONF_IN_DEFAULTS, .fallback = "\"0s\"",
             FIELD(Check, slow_ms),
             .help = "A successful run that takes longer than this is WARNING. 0s: never."),
    DURATION("checks.*.trend", 0, 365LL * DAY, .only = "plugin|passive|disk|memory|host",
             .fallback = "\"0s\"",
             .help = "The check is WARNING if a value of its performance data is forecast to reach "
                     "its limit within this time. 0s: never."),
    DURATION("checks.*.retry", 50 * MS, DAY, .flags = CONF_IN_DEFAULTS, .fallback = "\"500ms\"",
             FIELD(Check, retry_ms),
             .help = "Interval while the results contradict the current state; never longer than "
                     "interval."),
    INT("checks.*.fall", 1, 100, .flags = CONF_IN_DEFAULTS, .fallback = "3", FIELD(Check, fall),
        .help = "Number of consecutive failures after which a controller considers the target "
                "down."),
    INT("checks.*.rise", 1, 100, .flags = CONF_IN_DEFAULTS, .fallback = "2", FIELD(Check, rise),
        .help = "Number of consecutive successes after which a controller considers the target "
                "up."),
    TEXT("checks.*.agree", AGREE, 8, .flags = CONF_IN_DEFAULTS, .fallback = "\"majority\"",
         .help = "How many of the controllers and observers that can currently judge the target "
                 "must consider it down: \"majority\", \"all\", \"any\" or a number."),
    {.path = "checks.*.vantage",
     .type = CONF_TYPE_VANTAGE,
     .min = 1,
     .max = VANTAGE_NAMES_MAX,
     .flags = CONF_IN_DEFAULTS,
     .fallback = "\"auto\"",
     .help = "Controllers that run the check: \"auto\", \"all\", a number of them, or an array of "
             "their names."},
    TEXT("checks.*.observers", OBSERVERS, 8, .flags = CONF_IN_DEFAULTS, .fallback = "\"none\"",
         .help = "Observers that run the check as well: \"none\", \"all\" or a number of them. "
                 "\"auto\": they share the work of the controllers."),
    BOOL(
        "checks.*.confirm", .flags = CONF_IN_DEFAULTS, .fallback = "true", FIELD(Check, confirm),
        .help =
            "If true, a result that contradicts the agreed state makes all controllers run "
            "the check immediately. Their results add up, except for failures that may be a blip."),
    BOOL("checks.*.stagger", .flags = CONF_IN_DEFAULTS, .fallback = "true", FIELD(Check, stagger),
         .help = "If true, controllers run the check at different times within the interval. If "
                 "false, they run it simultaneously."),
    BOOL("checks.*.failover", .flags = CONF_IN_DEFAULTS, .fallback = "true", FIELD(Check, failover),
         .help = "If true, the check can trigger a restart or a failover. If false, it is "
                 "only reported, and may still count for the availability."),
    ARRAY("checks.*.hours", HOURS, HOURS_MAX, .flags = CONF_IN_DEFAULTS, .fallback = "[]",
          .help = "Hours in which the check runs, such as \"mon-fri 08:00-18:00\", in the time "
                  "zone of the controllers; []: always. Only for checks that cannot trigger a "
                  "failover."),
    COMMAND("checks.*.command", .only = "plugin", .flags = CONF_HAS_MACROS,
            .help = "Program and its arguments, started without a shell. Required."),
    ARRAY("checks.*.args", TEXT, 32, .only = "plugin|http", .flags = CONF_HAS_MACROS,
          .fallback = "[]",
          .help = "Values of the macros $ARG1$, $ARG2$ and so on, so that many checks can share "
                  "a template."),
    CHOICE("checks.*.via", "local|ssh", .only = "plugin", .fallback = "\"local\"",
           .help = "Where the program runs: on the controller, or over SSH on the node."),
    CHOICE("checks.*.timeout_state", "critical|unknown", .only = "plugin",
           .flags = CONF_IN_DEFAULTS, .fallback = "\"critical\"", .help = "State after a timeout."),
    CHOICE("checks.*.exit_status", "nagios|script", .only = "plugin", .flags = CONF_IN_DEFAULTS,
           .fallback = "\"nagios\"",
           .help = "nagios: 0 ok, 1 warning, 2 critical, 3 unknown. script: every status other "
                   "than 0 is critical."),
    BOOL("checks.*.resident", .only = "plugin", .flags = CONF_IN_DEFAULTS, .fallback = "false",
         .help = "If true, the program keeps running and is asked for a result each time. It "
                 "must support this."),
    BOOL("checks.*.new_privileges", .only = "plugin", .flags = CONF_IN_DEFAULTS,
         .fallback = "false",
         .help = "If true, the program may gain privileges through sudo, setuid programs and "
                 "file capabilities. This requires that ephord is started as root."),
    CHOICE("checks.*.raw_sockets", "yes|no|auto", .only = "plugin", .flags = CONF_IN_DEFAULTS,
           .fallback = "\"yes\"",
           .help =
               "Whether the program has CAP_NET_RAW, with which it can ping, but also read all "
               "network traffic. \"auto\": only known programs that need it, such as check_icmp."),
    DURATION("checks.*.fresh", 0, 49LL * DAY, .only = "passive", .flags = CONF_IN_DEFAULTS,
             .fallback = "\"10m\"", .help = "How long a result is valid. 0s: until the next one."),
    CHOICE("checks.*.stale_state", "unknown|warning|critical", .only = "passive",
           .flags = CONF_IN_DEFAULTS, .fallback = "\"unknown\"",
           .help = "State after that time without a new result."),
    BOOL("checks.*.volatile", .only = "passive", .flags = CONF_PARAM, .fallback = "false",
         .help = "If true, results are events, such as traps: a further one in the same state is "
                 "notified, too."),
    TEXT("checks.*.alias", TEXT, 159, .formerly = "told_as", .only = "passive", .flags = CONF_PARAM,
         .fallback = "\"\"",
         .help = "Name that other programs use for this check when they send results. \"\": its "
                 "name."),
    TEXT("checks.*.host", TEXT, TEXT_MAX, .only = HOSTS, .flags = CONF_HAS_MACROS | CONF_NO_EMPTY,
         .fallback = "\"$ADDRESS$\"", .help = "Host name or IP address of the server."),
    INT("checks.*.port", 1, 65535, .only = TALKS,
        .help = "Port of the server. Required for tcp and tls; the other types have a default."),
    TEXT("checks.*.send", TEXT, TEXT_MAX, .only = "http", .flags = CONF_PARAM, .fallback = "\"\"",
         .help = "Text that is sent after connecting, or the body of the HTTP request."),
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
         .help = "Text that the response must contain, or the required value (dns, SQL, http "
                 "with json). Only dns and http take terms. \"\": any response is accepted, and a "
                 "connection is enough."),
    TEXT("checks.*.base", TEXT, TEXT_MAX, .only = "", .flags = CONF_PARAM | CONF_HAS_MACROS,
         .fallback = "\"\"",
         .help = "Entry that must exist, such as \"dc=example,dc=org\". \"\": the root entry of "
                 "the server."),
    CHOICE("checks.*.role", "any|master|primary|replica", .only = "", .flags = CONF_PARAM,
           .help = "Required role of the server; a replica must also be connected to its master. "
                   "If not set, neither is checked."),
    TEXT("checks.*.database", TEXT, 255, .only = "",
         .flags = CONF_PARAM | CONF_HAS_MACROS | CONF_NO_EMPTY, .help = "Database for the login."),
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
         .help = "Range for the measured value; outside of it the check is WARNING. "
                 "ephor.conf(5) describes the value of each type."),
    TEXT("checks.*.critical", RANGE, 63, .only = "http|icmp|" NODE_FIGURES, .flags = CONF_PARAM,
         .help = "Range outside of which the check is CRITICAL."),
    CHOICE("checks.*.tls", "no|yes|start", .only = "module", .flags = CONF_PARAM,
           .fallback = "\"no\"",
           .help = "yes: the connection uses TLS from the start. start: it uses STARTTLS."),
    TEXT("checks.*.tls_name", TEXT, HOST_MAX, .only = TALKS, .flags = CONF_PARAM | CONF_HAS_MACROS,
         .fallback = "\"\"",
         .help = "Name that the certificate of the server must contain. \"\": the host."),
    TEXT("checks.*.url", TEXT, TEXT_MAX, .only = "http", .flags = CONF_HAS_MACROS,
         .help = "URL to request, http or https. Required."),
    TEXT("checks.*.vhost", TEXT, HOST_MAX + 6, .only = "http", .flags = CONF_HAS_MACROS,
         .fallback = "\"\"", .help = "Host header. \"\": the host in the URL."),
    TEXT("checks.*.status", STATUS, 127, .only = "http", .flags = CONF_IN_DEFAULTS | CONF_MATCH,
         .fallback = "\"200-399\"",
         .help = "Accepted statuses and ranges of them, such as \"200,401\"."),
    TEXT("checks.*.body", TEXT, TEXT_MAX, .only = "http", .flags = CONF_MATCH, .fallback = "\"\"",
         .help = "Text that the body must contain within its first 4 MiB. \"\": any body is "
                 "accepted."),
    BOOL("checks.*.tls_verify", .only = TLS_TYPES, .flags = CONF_IN_DEFAULTS, .fallback = "true",
         .help = "If true, the certificate must be valid and issued for the host."),
    TEXT("checks.*.tls_ca", PATH, 1023, .only = TLS_TYPES, .flags = CONF_IN_DEFAULTS,
         .fallback = "\"\"", .help = "File of trusted CA certificates. \"\": those of the system."),
    TEXT("checks.*.tls_cert", PATH, 1023, .only = "http|module",
         .flags = CONF_PARAM | CONF_NO_EMPTY,
         .help = "Client certificate in PEM, for servers that require one. Every controller "
                 "needs the file; a reload activates a renewed certificate."),
    TEXT("checks.*.tls_key", PATH, 1023, .only = "http|module", .flags = CONF_PARAM | CONF_NO_EMPTY,
         .help = "Private key of the client certificate, without a passphrase, mode 0600."),
    INT("checks.*.tls_warning_days", 0, 3650, .only = TLS_TYPES, .flags = CONF_IN_DEFAULTS,
        .fallback = "14",
        .help = "A certificate that expires in fewer days is WARNING. The default is at most a "
                "sixth of its lifetime. 0: never."),
    INT("checks.*.tls_critical_days", 0, 3650, .only = TLS_TYPES, .flags = CONF_IN_DEFAULTS,
        .fallback = "3",
        .help = "A certificate that expires in fewer days is CRITICAL. The default is at most a "
                "twentieth of its lifetime."),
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
          .help = "Mount points of the file systems to check on the node."),
    TEXT("checks.*.inodes_warning", RANGE, 63, .only = "disk", .flags = CONF_PARAM,
         .help = "Range for the used inodes in percent; outside of it the check is WARNING."),
    TEXT("checks.*.inodes_critical", RANGE, 63, .only = "disk", .flags = CONF_PARAM,
         .help = "Range outside of which the check is CRITICAL."),
    TEXT("checks.*.process", TEXT, PROCESS_MAX, .only = "process", .flags = CONF_NO_EMPTY,
         .help = "Name of the processes to count, as printed by ps -e: up to 15 bytes. Required. "
                 "Without warning and critical, at least one must run."),
    TEXT("checks.*.arguments", TEXT, TEXT_MAX, .only = "process", .flags = CONF_PARAM | CONF_MATCH,
         .fallback = "\"\"",
         .help = "Only processes count whose command line contains this text. \"\": all count."),
    TEXT("checks.*.file", TEXT, 1023, .only = "file",
         .help = "Path of the file on the node. Required."),
    CHOICE("checks.*.missing", "ok|warning|critical|unknown", .only = "file", .flags = CONF_PARAM,
           .fallback = "\"critical\"", .help = "State if the file does not exist."),
    CHOICE("checks.*.method", METHODS, .only = "http", .flags = CONF_PARAM,
           .help = "HTTP method. The default is GET, or POST if send is set."),
    ARRAY("checks.*.headers", TEXT, 32, .only = "grpc|http", .flags = CONF_PARAM | CONF_HAS_MACROS,
          .fallback = "[]", .help = "Additional headers, each \"Name: value\"."),
    INT("checks.*.redirects", 0, 20, .only = "http", .flags = CONF_PARAM, .fallback = "0",
        .help = "Maximum number of redirects to follow. 0: a redirect is the response. For a check "
                "that runs by itself, the default is 10."),
    BOOL("checks.*.http2", .only = "http", .flags = CONF_PARAM, .fallback = "false",
         .help = "If true, HTTP/2 is used where the server supports it."),
    TEXT("checks.*.json", TEXT, 1023, .only = "http", .flags = CONF_PARAM, .fallback = "\"\"",
         .help = "Path of a value in a JSON response, such as \"nodes[0].role\". The value must "
                 "exist, and is compared with expect, warning and critical."),
    {.path = "checks.*.steps",
     .type = CONF_TYPE_LIST,
     .max = HTTP_STEPS_MAX,
     .only = "http",
     .flags = IN_STEP,
     .help = "Requests that precede that for url, such as a login. They share its cookies and its "
             "timeout."},
    TEXT("checks.*.steps[].url", TEXT, TEXT_MAX, .flags = IN_STEP | CONF_REQUIRED,
         .help = "URL to request."),
    CHOICE("checks.*.steps[].method", METHODS, .flags = IN_STEP,
           .help = "HTTP method. The default is GET, or POST if send is set."),
    ARRAY("checks.*.steps[].headers", TEXT, 32, .flags = IN_STEP, .help = "Additional headers."),
    TEXT("checks.*.steps[].send", TEXT, TEXT_MAX, .flags = IN_STEP, .help = "Body of the request."),
    INT("checks.*.steps[].redirects", 0, 20, .flags = IN_STEP,
        .help = "Maximum number of redirects to follow; none if not set."),
    TEXT("checks.*.steps[].status", STATUS, 127, .flags = IN_STEP | CONF_MATCH,
         .help = "Accepted statuses and ranges of them; 200-399 if not set."),
    TEXT("checks.*.steps[].body", TEXT, TEXT_MAX, .flags = IN_STEP | CONF_MATCH,
         .help = "Text that the body must contain."),
    ARRAY("checks.*.steps[].store", TEXT, HTTP_STORES_MAX, .flags = IN_STEP,
          .help = "Values of the response, such as \"token=json:access_token\". Later requests "
                  "insert them with {{token}}."),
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
         .help = "Body of the request."),
    TEXT("checks.*.logout[].status", STATUS, 127, .flags = IN_STEP | CONF_MATCH,
         .help = "Accepted statuses and ranges of them; 200-399 if not set."),
    BOOL("checks.*.proxy", .only = "http", .flags = CONF_PARAM, .fallback = "false",
         .help = "If true, requests use the proxy in the environment of ephord. If that fails, the "
                 "check is UNKNOWN."),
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
         .help = "If true, the next run reuses the connection, for up to 10 minutes."),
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
