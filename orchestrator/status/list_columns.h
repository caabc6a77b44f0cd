/* The columns of the lists that both the status page and ephorctl show, a line each:
 *
 *   BOTH(name, title, put, key, cell, flags)
 *   PAGE(name, title, put)
 *   TERMINAL(name, key, cell, flags)
 *
 * `put` writes the cell to the page p, from the core. `cell` makes it from `key` in the JSON of the
 * API (ctl/output/table.h), because ephorctl also talks to daemons of other versions. Scripts
 * depend on the names and positions in both forms of CSV, so a new column comes last. */
#ifndef STATUS_LIST_COLUMNS_H
#define STATUS_LIST_COLUMNS_H

#include "orchestrator/core/verdicts/onset.h"

/* The page writes service i. In the terminal a row may also be a member. */
#define SERVICE_COLUMNS(BOTH, PAGE, TERMINAL)                                                     \
    BOTH("service", N_("Service"), put_service(p, i), "", cell_service, 0)                        \
    BOTH("state", N_("State"), put_service_state(p, i), "state", cell_serving, 0)                 \
    BOTH("active", N_("Active on"), put_active(p, i), "", cell_active, COLUMN_CUT)                \
    PAGE("addresses", N_("Address"), put_vips(p, i, 4))                                           \
    TERMINAL("address", "", cell_addresses, COLUMN_CUT)                                           \
    PAGE("standby", N_("Standby"), put_standby(p, i))                                             \
    PAGE("day", N_("Last 24 hours"), graph_day(p, ARCHIVE_SERVICE, i))                            \
    BOTH("since", N_("Since"), put_time(p, view_service_since(p->view, i)), "since", cell_age, 0) \
    TERMINAL("mode", "mode", cell_text, COLUMN_WIDE)                                              \
    TERMINAL("rule", "rule_name", cell_text, COLUMN_WIDE)                                         \
    TERMINAL("note", "", cell_service_note, COLUMN_CUT)

/* The page writes node i. */
#define NODE_COLUMNS(BOTH, PAGE, TERMINAL)                                                        \
    BOTH("node", N_("Node"), put_node(p, i), "name", cell_text, 0)                                \
    BOTH("state", N_("State"), put_state(p, view_node_state(p->view, i)), "state", cell_state, 0) \
    BOTH("address", N_("Address"), put_node_address(p, i), "address", cell_text, 0)               \
    BOTH("reach", N_("Reach"), put_listed_reach(p, i), "", cell_reach, 0)                         \
    PAGE("active", N_("Active services"), put_services(p, i))                                     \
    PAGE("maintenance", N_("Maintenance"), put_maintenance(p, i))                                 \
    TERMINAL("by", "transport", cell_text, COLUMN_WIDE)                                           \
    TERMINAL("rtt", "", cell_rtt, COLUMN_WIDE | COLUMN_RIGHT)                                     \
    TERMINAL("fence", "fence", cell_text, COLUMN_WIDE)                                            \
    TERMINAL("holds", "", cell_holding, COLUMN_WIDE)                                              \
    TERMINAL("note", "", cell_node_note, COLUMN_CUT)                                              \
    TERMINAL("leases_by", "lease_program", cell_text, COLUMN_WIDE)

/* The page writes `vip`, which has the index i. */
#define VIP_COLUMNS(BOTH, PAGE, TERMINAL)                                                   \
    BOTH("address", N_("Address"), put_vip(p, i, vip->address), "address", cell_text, 0)    \
    BOTH("name", N_("Name"), put_text(p, vip->name), "name", cell_text, 0)                  \
    BOTH("phase", N_("Phase"), put_phase(p, i), "phase", cell_phase, 0)                     \
    BOTH("holder", N_("Held by"), put_node(p, vip->holder), "holder", cell_text, 0)         \
    BOTH("service", N_("Service"), put_vip_service(p, vip), "service", cell_text, 0)        \
    TERMINAL("since", "since", cell_age, 0)                                                 \
    BOTH("interface", N_("Interface"), put_text(p, vip->interface), "interface", cell_text, \
         COLUMN_WIDE)                                                                       \
    PAGE("lease", N_("Lease"), put_lease(p, vip))                                           \
    TERMINAL("lease_ms", "lease_ms", cell_number, COLUMN_WIDE | COLUMN_RIGHT)               \
    PAGE("day", N_("Last 24 hours"), graph_holders(p, ARCHIVE_VIP, i))                      \
    PAGE("since", N_("Since"), put_time(p, view_wall_ms(p->view, vip->since_ms)))

/* The page writes `check`, which has the index i and the newest `result`, or NULL. */
#define CHECK_COLUMNS(BOTH, PAGE, TERMINAL)                                                        \
    BOTH("check", N_("Check"), put_check_name(p, i), "id", cell_text, 0)                           \
    BOTH("state", N_("State"), put_state(p, view_check_state(p->view, i)), "state", cell_state, 0) \
    PAGE("results", N_("Newest results"), graph_results(p, i))                                     \
    PAGE("answer", N_("Last answer"), put_answer(p, i))                                            \
    PAGE("took", N_("Duration"), put_took(p, result))                                              \
    BOTH("since", N_("Since"),                                                                     \
         put_time(p, view_wall_ms(p->view, onset_of_check(p->view->core, check))), "since",        \
         cell_age, 0)                                                                              \
    TERMINAL("took_ms", "duration_ms", cell_number, COLUMN_WIDE | COLUMN_RIGHT)                    \
    TERMINAL("runs", "runs", cell_number, COLUMN_WIDE | COLUMN_RIGHT)                              \
    TERMINAL("diagnosis", "", cell_diagnosis, COLUMN_WIDE)                                         \
    TERMINAL("output", "output", cell_text, COLUMN_CUT)

/* The page writes the controller c, which is in `state`. */
#define CONTROLLER_COLUMNS(BOTH, PAGE, TERMINAL)                                                 \
    BOTH("controller", N_("Controller"), put_strong(p, c->name), "name", cell_text, 0)           \
    TERMINAL("kind", "", cell_kind, 0)                                                           \
    BOTH("role", N_("Role"), put_role(p, c), "", cell_role, 0)                                   \
    PAGE("state", N_("State"), put_state(p, state))                                              \
    PAGE("trouble", N_("Problem"), put_trouble(p, c))                                            \
    TERMINAL("address", "address", cell_text, 0)                                                 \
    BOTH("link", N_("Link"), put_peer(p, c), "", cell_link, 0)                                   \
    TERMINAL("log", "", cell_log, 0)                                                             \
    BOTH("certificate", N_("Certificate"), put_certificate(p, c), "", cell_certificate, 0)       \
    BOTH("version", N_("Version"), put_text(p, view_version(p->view->feed, c->name)), "version", \
         cell_text, 0)

/* The page writes `observer` and its `link`, which may be NULL. */
#define OBSERVER_COLUMNS(BOTH, PAGE, TERMINAL)                                             \
    BOTH("observer", N_("Observer"), put_strong(p, observer->name), "name", cell_text, 0)  \
    TERMINAL("id", "id", cell_number, 0)                                                   \
    BOTH("link", N_("Link"),                                                               \
         put_text(p, link == NULL ? _("not linked to this controller") : _("linked")), "", \
         cell_link, 0)                                                                     \
    PAGE("sight", N_("Sight"), put_connectivity(p, link))                                  \
    TERMINAL("sees", "", cell_sees, 0)                                                     \
    PAGE("version", N_("Version"), put_text(p, link == NULL ? "" : link->version))         \
    TERMINAL("added", "since", cell_age, 0)

/* The page writes the figures f, after a link to their service or month. */
#define AVAILABILITY_COLUMNS(BOTH, PAGE, TERMINAL)                                            \
    TERMINAL("name", "name", cell_text, 0)                                                    \
    TERMINAL("kind", "kind", cell_text, 0)                                                    \
    BOTH("uptime", N_("Uptime"), put_figure(p, f, UPTIME), "", cell_percent, COLUMN_RIGHT)    \
    PAGE("target", N_("Target"), put_figure(p, f, TARGET))                                    \
    PAGE("result", N_("Result"), put_figure(p, f, RESULT))                                    \
    PAGE("budget", N_("Budget left"), put_figure(p, f, BUDGET))                               \
    BOTH("outages", N_("Outages"), put_figure(p, f, OUTAGES), "outages", cell_number,         \
         COLUMN_RIGHT)                                                                        \
    BOTH("longest", N_("Longest"), put_figure(p, f, LONGEST), "longest_outage_ms", cell_span, \
         COLUMN_RIGHT)                                                                        \
    BOTH("down", N_("Down"), put_figure(p, f, DOWN), "critical_ms", cell_span, COLUMN_RIGHT)  \
    BOTH("planned", N_("Planned"), put_figure(p, f, PLANNED), "planned_ms", cell_span,        \
         COLUMN_RIGHT)                                                                        \
    PAGE("not_known", N_("Not known"), put_figure(p, f, NOT_KNOWN))                           \
    TERMINAL("not known", "", cell_not_known, COLUMN_RIGHT)

/* A list becomes the elements of an array of headings or columns, or the statements of a row. */
#define PAGE_HEADINGS(LIST) LIST(AS_HEADING, AS_HEADING, AS_NOTHING){0}
#define PAGE_CELLS(LIST) LIST(AS_SHARED_CELL, AS_CELL, AS_NOTHING)(void) 0
#define TERMINAL_COLUMNS(LIST) LIST(AS_SHARED_COLUMN, AS_NOTHING, AS_COLUMN){0}

#define AS_NOTHING(...)
#define AS_HEADING(name, title, ...) {name, title},
#define AS_CELL(name, title, put) page_cell(p), put;
#define AS_SHARED_CELL(name, title, put, ...) AS_CELL(name, title, put)
#define AS_COLUMN(...) {__VA_ARGS__},
#define AS_SHARED_COLUMN(name, title, put, ...) AS_COLUMN(name, __VA_ARGS__)

#endif
