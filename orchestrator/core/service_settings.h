/* The numbers of a service that the rules read. A row here and a field of the same name in the
 * message Service are all that a new one needs: the schema, the builder and the core expand this
 * list. Its default should be 0, so that existing files keep their digests. */
#ifndef CORE_SERVICE_SETTINGS_H
#define CORE_SERVICE_SETTINGS_H

#include <stdbool.h>
#include <stdint.h>

enum { SHARE_BASE = 1000000 }; /* A setting of the type SHARE stores "80%" as this plus 80. */

/* A budget that the file sets is a hard limit, and a default one only slows a repair. The policy
 * marks those that their values do not give away. */
enum written_budget {
    WRITTEN_RESTARTS = 1,
    WRITTEN_MOVES = 2,
    WRITTEN_SITE_MOVES = 4,
    WRITTEN_TRIES = 8,
    WRITTEN_GRACE = 16
};
enum {
    DEFAULT_TRIES = 1,
    DEFAULT_GRACE_MS = 10000,
    AGENT_GRACE_MS = 40000,
    DEFAULT_RESTARTS = 3,
    DEFAULT_RESTART_WINDOW_MS = 600000,
    DEFAULT_MOVES = 6,
    DEFAULT_SITE_MOVES = 2,
    DEFAULT_MOVES_WINDOW_MS = 3600000,
};

/* Each row has the field, a type of config/schema/rows.h, the name in the file, and the arguments
 * of that type. */
#define SERVICE_SETTINGS(X)                                                                        \
    X(active_min, SHARE, "active_min", 1, 1000, .fallback = "1",                                   \
      .help = "Minimum number or share of working members with active = \"all\". With fewer, the " \
              "service is CRITICAL, and maintenance does not reduce the number below this. It "    \
              "is UNKNOWN if the number depends on holders of its addresses that have worked and " \
              "are UNKNOWN now. A share is rounded up, and omits new members until they have "     \
              "been checked.\n"                                                                    \
              "While the minimum is met, the service is OK, and failed members are tolerated: "    \
              "they are listed among the problems, but cause no notifications. A discovered node " \
              "is tolerated if all its members are. A number above 1 tolerates only discovered "   \
              "members. Warnings of members that work always cause notifications.")                \
    X(start_grace_ms, DURATION, "start_grace", MS, DAY,                                            \
      .help = "Time in which a newly discovered member has to become ready. The default is 2m.")   \
    X(allow_empty, BOOL, "allow_empty", .fallback = "false",                                       \
      .help = "Whether a service with discovered members may be scaled to zero.")                  \
    X(restart_tries, INT, "restart_tries", 0, 8, .fallback = "1",                                  \
      .help = "Number of restarts of a member before the service moves. Unless the file sets it, " \
              "addresses do not wait for a slow restart; see rule 9 in ephord(8).")                \
    X(restart_budget, INT, "restart_budget", 0, 8, .fallback = "3",                                \
      .help = "Maximum number of restarts of a member within restart_window. It is a hard limit "  \
              "only if the file sets one of the two, with any value. Otherwise further restarts "  \
              "only come more slowly; see rule 9 in ephord(8).")                                   \
    X(restart_window_ms, DURATION, "restart_window", SECOND, 7 * DAY, .fallback = "\"10m\"",       \
      .help = "Period for restart_budget.")                                                        \
    X(restart_grace_ms, DURATION, "restart_grace", 0, HOUR,                                        \
      .help = "Time in which the checks must confirm that a restart was successful. The default "  \
              "is 10s, or 40s with an agent, whose monitoring is slower.")                         \
    X(hold_down_ms, DURATION, "hold_down", 0, DAY, .fallback = "\"30s\"",                          \
      .help =                                                                                      \
          "Minimum time between the second and third automatic move within moves_window; it "      \
          "doubles for each further move. It does not apply if the active node is unreachable.")   \
    X(failback_after_ms, DURATION, "failback_after", 0, 7 * DAY, .fallback = "\"5m\"",             \
      .help = "How long the preferred member must be healthy before an automatic failback.")       \
    X(moves_max, INT, "moves_max", 1, 8, .fallback = "6",                                          \
      .help = "Maximum number of automatic moves within moves_window. It does not limit moves "    \
              "away from an unreachable node. Unless the file sets one of the two, a service "     \
              "that is down still moves once a minute. Services that belong together share the "   \
              "budget of the service that the others follow.")                                     \
    X(moves_window_ms, DURATION, "moves_window", SECOND, 7 * DAY, .fallback = "\"1h\"",            \
      .help = "Period for moves_max.")                                                             \
    X(site_wait_ms, DURATION, "site_wait", 0, DAY, .fallback = "\"30s\"",                          \
      .help = "How long the service must fail before it moves to another site.")                   \
    X(site_moves_max, INT, "site_moves_max", 0, 8, .fallback = "2",                                \
      .help = "Maximum number of automatic moves to another site within moves_window, including "  \
              "failbacks. It never keeps a service on an unreachable node, or without an active "  \
              "member. Unless the file sets it, moves_max or moves_window, a service that is "     \
              "down still moves once a minute. 0: only operators move it to another site, "        \
              "whatever fails.")                                                                   \
    X(flaps_max, INT, "flaps_max", 0, 8, .fallback = "5",                                          \
      .help = "Number of failures within flaps_window after which a member counts as flapping. "   \
              "It then takes over only if no other member can. A failure counts once until the "   \
              "member works again, and not during maintenance. 0: no member counts as flapping.")  \
    X(flaps_window_ms, DURATION, "flaps_window", SECOND, 7 * DAY, .fallback = "\"10m\"",           \
      .help = "Period for flaps_max.")

struct service_settings { /* All services with the same values share one. */
#define MEMBER(member, ...) uint32_t member;
    SERVICE_SETTINGS(MEMBER)
#undef MEMBER
    uint32_t before_timeout_ms, after_timeout_ms; /* of the hooks of a move; 0: There is none. */
    uint32_t written_budgets;                     /* bits of enum written_budget */
    uint32_t restart_timeout_ms, start_timeout_ms, stop_timeout_ms;
};

static inline bool settings_limit_restarts(const struct service_settings *s)
{
    return (s->written_budgets & WRITTEN_RESTARTS) != 0 || s->restart_budget != DEFAULT_RESTARTS ||
           s->restart_window_ms != DEFAULT_RESTART_WINDOW_MS;
}

static inline bool settings_limit_moves(const struct service_settings *s)
{
    return (s->written_budgets & WRITTEN_MOVES) != 0 || s->moves_max != DEFAULT_MOVES ||
           s->moves_window_ms != DEFAULT_MOVES_WINDOW_MS;
}

static inline bool settings_fix_tries(const struct service_settings *s)
{
    return (s->written_budgets & WRITTEN_TRIES) != 0 || s->restart_tries != DEFAULT_TRIES;
}

static inline bool settings_limit_site_moves(const struct service_settings *s)
{
    return (s->written_budgets & WRITTEN_SITE_MOVES) != 0 ||
           s->site_moves_max != DEFAULT_SITE_MOVES;
}

#endif
