/* Every page, a line each: its name in the code and in metrics, its path, the function that answers
 * (get_page, unless the page waits for something), the function that writes it, its title if it is
 * in the navigation, and its kind. A LIVE page is kept up to date; a REPORT is too expensive for
 * that, and a FORM must not be reloaded while a person types. */
#ifndef STATUS_API_PAGE_ROUTES_H
#define STATUS_API_PAGE_ROUTES_H

#define PAGE_LIST(P, X)                                                                           \
    P(X, OVERVIEW, "overview", "/", get_page, page_overview, N_("Overview"), LIVE)                \
    P(X, SERVICES, "services", "/services", get_page, page_objects, N_("Services"), LIVE)         \
    P(X, SERVICE, "service", "/services/", get_page, page_service, NULL, LIVE)                    \
    P(X, NODES, "nodes", "/nodes", get_page, page_objects, N_("Nodes"), LIVE)                     \
    P(X, NODE, "node", "/nodes/", get_page, page_node, NULL, LIVE)                                \
    P(X, SOURCES, "sources", "/discovery", get_page, page_sources, N_("Discovery"), LIVE)         \
    P(X, VIPS, "vips", "/vips", get_page, page_objects, N_("Addresses"), LIVE)                    \
    P(X, VIP, "vip", "/vips/", get_page, page_vip, NULL, LIVE)                                    \
    P(X, CHECKS, "checks", "/checks", get_page, page_objects, N_("Checks"), LIVE)                 \
    P(X, CHECK, "check", "/checks/", get_page, page_check, NULL, LIVE)                            \
    P(X, SEARCH, "search", "/search", get_page, page_search, NULL, LIVE)                          \
    P(X, EVENTS, "events", "/events", get_events, page_events, N_("Events"), LIVE)                \
    P(X, REPORTS, "reports", "/reports", get_page, page_reports, NULL, LIVE)                      \
    P(X, REPORT, "report", "/reports/", get_page, page_report, NULL, LIVE)                        \
    P(X, MAP, "map", "/map", get_page, page_map, N_("Map"), LIVE)                                 \
    P(X, FORECAST, "forecast", "/forecast/", get_page, page_forecast, NULL, REPORT)               \
    P(X, UPTIMES, "uptimes", "/availability", get_availability_page, page_availability,           \
      N_("Availability"), REPORT)                                                                 \
    P(X, UPTIME, "uptime", "/availability/", get_availability_page, page_service_availability,    \
      NULL, REPORT)                                                                               \
    P(X, CONTROLLERS, "controllers", "/cluster", get_page, page_cluster, N_("Controllers"), LIVE) \
    P(X, POLICY, "policy", "/config", get_page, page_config, N_("Configuration"), LIVE)           \
    P(X, ACTION, "action", "/actions/", get_action_page, page_action, NULL, FORM)                 \
    P(X, NEWS, "news", "/announcements", get_page, page_announcements, NULL, FORM)                \
    P(X, SILENCE, "silence", "/silence/", get_page, page_silence, NULL, FORM)                     \
    P(X, BULK, "bulk_acknowledge", "/acknowledge", get_page, page_acknowledge, NULL, LIVE)

#endif
