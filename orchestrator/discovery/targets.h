/* Collects what a source lists, and turns its foreign names and labels into those of nodes. */
#ifndef DISCOVERY_TARGETS_H
#define DISCOVERY_TARGETS_H

#include "orchestrator/base/arena.h"
#include "orchestrator/base/buf.h"
#include "orchestrator/base/err.h"
#include "orchestrator/machine/discovery/discovery.h"

#include <jansson.h>

enum { TARGETS_MAX = 50000, TARGET_ID_SIZE = 1024 };

struct target_labels { /* It begins as zero. */
    char *items[TARGET_LABELS_MAX];
    size_t count;
    bool is_leaving;
};

struct target {
    Ephor__Target message;
    const char *id;   /* identifies the instance within its source */
    const char *host; /* NULL: there is no name to resolve */
    int rank;         /* of its address; the highest one is used */
};

struct targets {
    const Ephor__Source *source;
    uint16_t default_port;
    struct arena arena;
    struct buf list; /* of pointers to struct target */
};

void targets_init(struct targets *targets, const Ephor__Source *source);
void targets_close(struct targets *targets);

size_t targets_count(const struct targets *targets);
struct target *targets_at(const struct targets *targets, size_t index);

/* The first value of a name counts. Empty values, and labels beyond the limit, are ignored. */
void targets_add_label(struct targets *targets, struct target_labels *labels, const char *name,
                       const char *value);
void targets_add_labels(struct targets *targets, struct target_labels *labels, json_t *object);

/* `host` is an address, a name or empty. Targets with the same id become one node. */
struct target *targets_add(struct targets *targets, const char *id, const char *host, int64_t port,
                           const struct target_labels *labels);

/* Keeps the best address, whatever their order: one in the source's networks, then IPv4, then the
 * lowest. `bytes` is a struct in_addr or in6_addr. */
void targets_offer_address(struct targets *targets, struct target *target, int family,
                           const void *bytes);
bool target_is_in_networks(const struct target *target);

/* Fills the list of the answer, which borrows it. */
int targets_finish(struct targets *targets, Ephor__SourceAnswer *answer, struct errbuf *e);

#endif
