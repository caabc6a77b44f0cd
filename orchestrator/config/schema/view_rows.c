/* The settings of the status page, metrics, history and heartbeats. */
#include "orchestrator/config/schema/rows.h"

#include "orchestrator/machine/announcements.h"
#include "orchestrator/proto/ephor.pb-c.h"

const struct conf_row conf_view_rows[] = {
    GROUP("http", .help = "The HTTP server of this controller: status page, API and metrics."),
    ARRAY("http.listen", LISTEN, CONF_LISTEN_MAX, .fallback = "[ \"127.0.0.1:7480\" ]",
          .help = "IP addresses and ports on which the server listens. []: none."),
    TEXT("http.url", TEXT, CONF_PAGE_URL_MAX, .fallback = "\"\"",
         .help =
             "Public URL of the status page, such as \"https://status.example.org\". Notifications "
             "link to the affected object there. If the URL has a path, the page and the API are "
             "also served under that path, and all links begin with it. \"\": no links."),
    ARRAY("http.names", WORD, CONF_HTTP_NAMES_MAX, .fallback = "[]",
          .help = "Further host names by which clients may address this server over the network. [ "
                  "\"*\" ]: any name.\n"
                  "The server always accepts IP addresses, names that are only valid in a local "
                  "network, the host name in http.url, its own host name, and names in its "
                  "domains. It rejects requests for other names, because a malicious web page "
                  "could otherwise point its own name at this server and read the content (DNS "
                  "rebinding). A loopback address accepts only itself, localhost, and the names in "
                  "this setting and http.url; \"*\" does not apply there."),
    TEXT("http.passive_secret_file", PATH, 255, .flags = CONF_NO_EMPTY,
         .help =
             "File with the secret that clients need to send results of passive checks over the "
             "network. If not set, they need a token with the role operate. See checks.md."),
    TEXT("http.tokens_file", PATH, 255, .flags = CONF_NO_EMPTY,
         .help = "File with hashes of access tokens, written by ephorctl token. A client with a "
                 "token can do over the network what the role of the token permits. If not set, "
                 "only logins and the tokens of other controllers are accepted. See logins.md."),
    CHOICE("http.read", "open|token", .fallback = "\"open\"",
           .help = "Who may read over the network. \"open\": every client that can reach the port. "
                   "\"token\": clients with a token or a login. This also applies to metrics, "
                   "badges, and the health checks of load balancers for services. All users of "
                   "this machine, including plugins, can always read over the local socket."),
    BOOL("http.insecure_tokens", .fallback = "false",
         .help = "If true, the server accepts tokens and the secret for passive results from "
                 "other machines without TLS. They can then be intercepted."),
    TEXT("http.tls_cert", PATH, 255, .flags = CONF_NO_EMPTY,
         .help = "Certificate in PEM, followed by its intermediate certificates; http.listen "
                 "then uses https. A reload activates a renewed certificate."),
    TEXT("http.tls_key", PATH, 255, .flags = CONF_NO_EMPTY,
         .help = "Private key of the certificate, without a passphrase."),
    ARRAY("http.agent_check", LISTEN, CONF_LISTEN_MAX, .fallback = "[]",
          .help = "IP addresses and ports that respond to HAProxy's agent-check. They require no "
                  "token. A change requires a restart."),
    ARRAY("http.public_listen", LISTEN, CONF_LISTEN_MAX, .fallback = "[]",
          .help = "IP addresses and ports that serve only the public page, over http and without "
                  "tokens. A change requires a restart."),
    TEXT("http.public_logo", PATH, 255, .flags = CONF_NO_EMPTY,
         .help = "Image next to the title of the public page: an SVG, PNG or JPEG file of at most "
                 "64 KiB. Each controller reads its own copy at the start and at a reload; if it "
                 "cannot, it warns and shows no logo."),

    GROUP("login",
          .help = "Personal logins, and acknowledgement links in notifications. See logins.md."),
    TEXT("login.key_file", PATH, 1023, .flags = CONF_NO_EMPTY,
         .help = "File whose first line signs sessions and links: at least 32 random characters, "
                 "mode 0600, the same on all controllers. If not set, there are no links."),
    DURATION("login.lifetime", SECOND, 7 * DAY, .fallback = "\"12h\"",
             .help = "Time after which a person has to log in again."),
    DURATION("login.link_lifetime", 0, 7 * DAY, .fallback = "\"1d\"",
             .help = "Time after which an acknowledgement link expires. 0s: no links."),
    ARRAY("login.read", WORD, CONF_LOGIN_GROUPS_MAX, .fallback = "[]",
          .help = "Groups whose members get the role read. \"*\": every person who can log in."),
    ARRAY("login.operate", WORD, CONF_LOGIN_GROUPS_MAX, .fallback = "[]",
          .help = "Groups whose members get the role operate. \"*\": every person who can log in."),
    ARRAY("login.admin", WORD, CONF_LOGIN_GROUPS_MAX, .fallback = "[]",
          .help = "Groups whose members get the role admin. \"*\": every person who can log in."),
    GROUP("login.oidc", .help = "Logins with OpenID Connect."),
    TEXT("login.oidc.issuer", TEXT, 255, .flags = CONF_REQUIRED | CONF_NO_EMPTY,
         .help = "URL of the provider, exactly as it appears in its tokens."),
    TEXT("login.oidc.client_id", TEXT, 255, .flags = CONF_REQUIRED | CONF_NO_EMPTY,
         .help = "Name under which Ephor is registered at the provider."),
    TEXT("login.oidc.secret_file", PATH, 1023, .flags = CONF_NO_EMPTY,
         .help = "File whose first line is the client secret, mode 0600. If not set, Ephor is a "
                 "public client."),
    TEXT("login.oidc.tls_ca", PATH, 1023, .flags = CONF_NO_EMPTY,
         .help = "File of trusted CA certificates, which must be readable by the status process. "
                 "The CAs of the system are trusted with or without this file."),
    TEXT("login.oidc.scope", TEXT, 1023, .fallback = "\"openid profile email\"",
         .help = "Scopes to request. Some providers send groups only with the scope groups."),
    TEXT("login.oidc.name_claim", TEXT, 255, .flags = CONF_NO_EMPTY,
         .fallback = "\"preferred_username\"",
         .help = "Claim that names the person in the journal. If it is missing, a verified address "
                 "or another name is used."),
    TEXT("login.oidc.groups_claim", TEXT, 255, .flags = CONF_NO_EMPTY, .fallback = "\"groups\"",
         .help = "Claim with the groups of the person, or a path such as realm_access.roles."),
    GROUP("login.proxy", .help = "Logins at a reverse proxy, which names the person in a header."),
    TEXT("login.proxy.secret_file", PATH, 1023, .flags = CONF_REQUIRED | CONF_NO_EMPTY,
         .help = "File whose first line the proxy sends in the header X-Ephor-Proxy-Secret, or as "
                 "a password: at "
                 "least 32 random characters, mode 0600."),
    TEXT("login.proxy.user_header", NAME, 47, .fallback = "\"X-Forwarded-User\"",
         .help = "Header with the name of the person."),
    TEXT("login.proxy.groups_header", NAME, 47, .fallback = "\"X-Forwarded-Groups\"",
         .help = "Header with the groups of the person."),
    TEXT("login.proxy.separator", TEXT, 1, .flags = CONF_NO_EMPTY, .fallback = "\",\"",
         .help = "Character between two groups in that header."),

    GROUP("public", .help = "The public status page for customers. See status-page.md."),
    TEXT("public.title", TEXT, PUBLIC_NAME_SIZE - 1, .flags = CONF_NO_EMPTY,
         .fallback = "\"Service status\"", FIELD(PublicPage, title),
         .help = "Title of the page and of its feed."),
    TEXT("public.url", TEXT, CONF_PAGE_URL_MAX, .fallback = "\"\"", FIELD(PublicPage, url),
         .help = "URL at which customers reach the page, for links in the feed. \"\": relative "
                 "links."),
    CHOICE("public.language", "en|de", .fallback = "\"en\"", FIELD(PublicPage, language),
           .help = "Language of the page."),
    {.path = "public.services",
     .type = CONF_TYPE_LIST,
     .max = PUBLIC_SERVICES_MAX,
     .help = "Services on the page, in this order. If there are none, there is no public page."},
    TEXT("public.services[].service", DOTTED_NAME, 47, .flags = CONF_REQUIRED,
         .help = "Name of a service, of a check that runs by itself, or of a node. It does not "
                 "appear on the page."),
    TEXT("public.services[].name", TEXT, PUBLIC_NAME_SIZE - 1,
         .flags = CONF_REQUIRED | CONF_NO_EMPTY, .help = "Name that customers see."),
    TEXT("public.services[].group", TEXT, PUBLIC_NAME_SIZE - 1, .fallback = "\"\"",
         .help = "Heading under which the service is listed. Groups appear in the order of their "
                 "first services."),

    GROUP("metrics",
          .help = "Optional contents of the metrics page. All metrics are listed in metrics.md."),
    INT("metrics.perfdata_series_max", 0, 1000000, .fallback = "20000",
        .help = "Maximum number of series from the performance data of checks. Further series are "
                "omitted and counted in ephor_perfdata_dropped_series."),
    BOOL("metrics.thresholds", .fallback = "false",
         .help = "If true, the thresholds in performance data are exported as well."),

    {.path = "push",
     .type = CONF_TYPE_MAP,
     .max = CONF_PUSHES_MAX,
     .help = "Targets to which this controller pushes its own metrics. Use them only if Prometheus "
             "cannot reach the controllers, because scraping also detects a controller that does "
             "not respond. The metrics ephor_push_* show whether pushes succeed."},
    CHOICE("push.*.type",
           ENUM3("pushgateway", EPHOR__PUSH_KIND__PUSHGATEWAY, "text", EPHOR__PUSH_KIND__PUSH_TEXT,
                 "remote_write", EPHOR__PUSH_KIND__REMOTE_WRITE),
           .fallback = "\"pushgateway\"",
           .help = "Protocol of the target. \"pushgateway\": a Pushgateway, from which the "
                   "controller deletes its metrics when it ends. \"text\": any server that accepts "
                   "the metrics page by POST. \"remote_write\": Prometheus, and other servers that "
                   "support its remote-write protocol."),
    TEXT("push.*.url", TEXT, 1023, .flags = CONF_REQUIRED | CONF_NO_EMPTY,
         .help = "URL of the target, http or https. For a Pushgateway, omit the path "
                 "/metrics/job/..., which is added automatically."),
    DURATION("push.*.interval", SECOND, HOUR, .fallback = "\"15s\"",
             .help = "Time between two pushes."),
    DURATION("push.*.timeout", 100 * MS, 5 * MINUTE, .fallback = "\"10s\"",
             .help = "Time after which a push without a response has failed."),
    TEXT("push.*.job", NAME, 47, .fallback = "\"ephor\"",
         .help = "Label \"job\" of all series. They also have the labels \"cluster\" and "
                 "\"instance\", which is the name of the controller."),
    TEXT("push.*.user", TEXT, 255, .flags = CONF_NO_EMPTY,
         .help = "User for basic authentication. If not set, the secret is sent as a bearer "
                 "token."),
    TEXT("push.*.secret_file", PATH, 1023, .flags = CONF_NO_EMPTY,
         .help = "File whose first line is the password or token, mode 0600."),
    TEXT("push.*.tenant", WORD, 150, .flags = CONF_NO_EMPTY,
         .help = "Value of the header X-Scope-OrgID, which Mimir and Cortex require by default."),
    TEXT("push.*.tls_ca", PATH, 1023, .flags = CONF_NO_EMPTY,
         .help = "File of trusted CA certificates, which must be readable by the status process. "
                 "The CAs of the system are trusted with or without this file."),
    INT("push.*.buffer_mib", 1, 1024, .fallback = "16",
        .help = "Memory in MiB for data that a remote_write target has not accepted yet. When it "
                "is full, the oldest data is dropped. After a timeout or a response of 429 or 5xx, "
                "the controller retries after 1s, 2s, 4s and so on, up to one minute. After any "
                "other error it discards the data. The other types have no buffer, because their "
                "format has no timestamps."),

    GROUP("history", .help = "History that this controller keeps in local.state_dir, which "
                             "ephorctl history and ephorctl availability show."),
    DURATION("history.keep", DAY, 3660LL * DAY, .fallback = "\"400d\"",
             .help = "How long to keep states, holders of addresses, the journal, hourly "
                     "check results, and daily values of graphs."),
    DURATION("history.keep_results", HOUR, 366LL * DAY, .fallback = "\"8d\"",
             .help = "How long to keep check results in steps of five minutes."),
    INT("history.max_mib", 16, 1 << 20, .fallback = "1024",
        .help = "Maximum size of the history file in MiB. The oldest data is deleted first. Of "
                "removed nodes, members and checks, only the latest 20 for each MiB are kept, with "
                "their lines of the journal."),
    INT("history.max_series", 0, 1000000, .fallback = "400000",
        .help = "Maximum number of values that are recorded for graphs: the response time and each "
                "item of performance data of each check. 0: no graphs. With discovery, the oldest "
                "graphs of removed checks are deleted while less than a quarter of this number is "
                "free."),
    INT("history.max_series_mib", 0, 1 << 20, .fallback = "0",
        .help =
            "Maximum size of the file of these values in MiB. Values for which it has no room are "
            "not recorded, which is shown as a problem. 0: half of the space that would be free "
            "without the file, but at least 1024. See graphs.md for the space that a value needs."),

    GROUP("notify",
          .help = "Requests by which another monitoring system detects that Ephor has failed."),
    TEXT("notify.heartbeat_url", TEXT, TEXT_MAX, .fallback = "\"\"",
         .help = "URL that this controller requests periodically while it has a quorum and its "
                 "checkers run. Use a hosted dead man's switch, or another monitoring system that "
                 "raises an alert when the requests stop. \"\": none."),
    DURATION("notify.heartbeat_interval", 5 * SECOND, HOUR, .fallback = "\"1m\"",
             .help = "Time between two requests."),
    CHOICE("notify.heartbeat_by", "all|leader", .fallback = "\"all\"",
           .help = "all: every controller sends the requests, preferably each to its own URL. "
                   "leader: only the leader does."),
    END,
};
