/* The settings of discovery. */
#include "orchestrator/config/schema/rows.h"
#include "orchestrator/machine/discovery/limits.h"

const struct conf_row conf_discovery_rows[] = {
    {.path = "discover",
     .type = CONF_TYPE_MAP,
     .max = SOURCES_MAX,
     .help = "Sources that list nodes."},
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
    INT("discover.*.max_nodes", 1, 50000, .fallback = "20000", FIELD(Source, nodes_max),
        .help = "Maximum number of nodes from this source, including absent ones."),
    TEXT("discover.*.secret_file", PATH, 255, FIELD(Source, secret_file),
         .help = "File on each controller with the token for the source."),
    TEXT("discover.*.path", PATH, 1023, .flags = CONF_PARAM,
         .help = "File with the list, on each controller."),
    GROUP("discover.*.node", .like = "nodes.*",
          .help =
              "Settings that all nodes from this source have. The default transport is \"none\"."),
    END,
};
