/* The limits of discovery. */
#ifndef MACHINE_DISCOVERY_LIMITS_H
#define MACHINE_DISCOVERY_LIMITS_H

enum {
    SOURCES_MAX = 64,
    GRAFTED_CHECKS_MAX = 1 << 18, /* The table of results has so many places. */
    TARGET_LABELS_MAX = 32,
    TARGET_LABEL_SIZE = 256, /* of "name=value" */
};

#endif
