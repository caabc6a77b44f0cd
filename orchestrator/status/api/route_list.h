/* Each path has a row with its name in the code, its name in metrics, the path, its kind, and the
 * function that answers. A path that ends in '/' is a prefix, except for "/". These are the kinds:
 *   GET    only reads.
 *   SHOW   is a GET that shows the state of the cluster, and so supports ?consistent=1.
 *   PAGE   is a SHOW whose path may end in a format, such as ".json"; see page_routes.h.
 *   PLAIN  is a GET whose view contains only the feed and the core.
 *   QUICK  is a PLAIN that may be requested thousands of times a second.
 *   POST   changes something, and checks the caller's permission; most are in request_list.h.
 *
 * No request may hold the loop for more than 50 ms; tests/ctl/test_loop_time.py counts the work of
 * each route. Longer work belongs in view/slices.h or on a worker. */
#ifndef STATUS_API_ROUTE_LIST_H
#define STATUS_API_ROUTE_LIST_H

#include "orchestrator/status/api/page_routes.h"
#include "orchestrator/status/api/request_list.h"

#define ROUTE_LIST(X)                                                                    \
    PAGE_LIST(PAGE_ROUTE, X)                                                             \
    X(PUBLIC, "public", "/public", GET, get_public)                                      \
    X(PUBLIC_FILE, "public_file", "/public/", GET, get_public)                           \
    X(STYLE, "style", "/style.css", PLAIN, get_style)                                    \
    X(SCRIPT, "script", "/app.js", PLAIN, get_script)                                    \
    X(STATUS, "status", "/api/v1/status", SHOW, get_status)                              \
    X(ONE_SERVICE, "one_service", "/api/v1/services/", SHOW, get_one_service)            \
    X(ONE_NODE, "one_node", "/api/v1/nodes/", SHOW, get_one_node)                        \
    X(ONE_CHECK, "one_check", "/api/v1/checks/", SHOW, get_one_check)                    \
    X(WHY, "why", "/api/v1/why", SHOW, get_why)                                          \
    X(SIMULATE, "simulate", "/api/v1/simulate", SHOW, get_simulate)                      \
    X(JOURNAL, "journal", "/api/v1/journal", SHOW, get_journal)                          \
    X(HISTORY, "history", "/api/v1/history", PLAIN, get_history)                         \
    X(SERIES, "series", "/api/v1/series", PLAIN, get_series)                             \
    X(AVAILABILITY, "availability", "/api/v1/availability", PLAIN, get_availability)     \
    X(ANNOUNCEMENTS, "announcements", "/api/v1/announcements", SHOW, get_announcements)  \
    X(INCIDENTS, "incidents", "/api/v1/incidents", SHOW, get_incidents)                  \
    X(CLUSTER, "cluster", "/api/v1/cluster", SHOW, get_cluster)                          \
    X(CONFIG, "config", "/api/v1/config", SHOW, get_config)                              \
    X(CONFIG_POLICY, "config_policy", "/api/v1/config/policy", SHOW, get_policy)         \
    X(CONFIG_FILES, "config_files", "/api/v1/config/files", SHOW, get_files)             \
    X(CONFIG_STATE, "config_state", "/api/v1/config/state", SHOW, get_state)             \
    X(ROLL, "roll", "/api/v1/roll", SHOW, get_roll)                                      \
    X(TOKEN_LIST, "tokens", "/api/v1/tokens", PLAIN, get_tokens)                         \
    X(INTERNALS, "internals", "/api/v1/internals", PLAIN, get_internals)                 \
    X(METRICS, "metrics", "/metrics", GET, get_metrics)                                  \
    X(PROMETHEUS_SD, "prometheus_sd", "/api/v1/prometheus/sd", SHOW, get_prometheus_sd)  \
    X(DISCOVERY, "discovery", "/api/v1/discovery", SHOW, get_sources)                    \
    X(MEMBERS, "members", "/api/v1/members", SHOW, get_members)                          \
    X(LEADER, "leader", "/leader", QUICK, get_leader)                                    \
    X(SERVICE_HEALTH, "service_health", "/service/", QUICK, get_service_health)          \
    X(BADGE, "badge", "/badge/service/", QUICK, get_badge)                               \
    X(OPENAPI, "openapi", "/api/v1/openapi.yaml", PLAIN, get_openapi)                    \
    X(HEALTH, "healthz", "/healthz", PLAIN, get_health)                                  \
    X(READY, "readyz", "/readyz", PLAIN, get_ready)                                      \
    X(LOGIN, "login", "/login", PLAIN, get_login)                                        \
    X(CALLBACK, "login_callback", "/login/callback", PLAIN, get_login_callback)          \
    X(LOGOUT, "logout", "/logout", POST, post_logout)                                    \
    X(ACK_LINK, "ack_link", "/ack", PLAIN, get_ack_link)                                 \
    X(ACK_CONFIRM, "ack_confirm", "/ack/confirm", POST, post_ack_link)                   \
    X(FORM, "form", "/act", POST, post_form)                                             \
    X(PASSIVE, "passive", "/api/v1/passive", POST, post_passive)                         \
    X(COMMAND, "command", "/api/v1/command", POST, post_command)                         \
    X(COMMAND_ERROR, "command_error", "/api/v1/command-error", POST, post_command_error) \
    X(ROLL_ACTION, "roll_action", "/api/v1/roll/", POST, post_roll)                      \
    X(ANNOUNCE, "announce", "/api/v1/announce", POST, post_announce)                     \
    REQUEST_LIST(REQUEST_ROUTE, X)

#define PAGE_ROUTE(X, name, text, path, answer, ...) X(name, text, path, PAGE, answer)
#define REQUEST_ROUTE(X, name, text, path, ...) X(name, text, path, POST, post_action)

enum handler {
#define ROUTE(name, text, path, way, answer) HANDLER_##name,
    ROUTE_LIST(ROUTE)
#undef ROUTE
        HANDLER_OTHER, /* No route matches the path. */
    HANDLER_COUNT
};

static inline const char *route_path(enum handler handler)
{
#define ROUTE(name, text, path, way, answer) path,
    static const char *const paths[] = {ROUTE_LIST(ROUTE)};
#undef ROUTE
    return paths[handler];
}

#endif
