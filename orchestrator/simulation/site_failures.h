/* What the loss of a site, or of the link between two, takes from the cluster. */
#ifndef SIMULATION_SITE_FAILURES_H
#define SIMULATION_SITE_FAILURES_H

#include "orchestrator/simulation/failure_outcome.h"

static inline uint32_t site_bit(uint8_t site)
{
    return 1U << site;
}

/* The index of FAILURE_SITE is the bit of its site, and that of FAILURE_LINK has both bits. */
static inline struct failure site_failure(uint8_t site, uint8_t other)
{
    return (struct failure){site == other ? FAILURE_SITE : FAILURE_LINK,
                            (int32_t)(site_bit(site) | site_bit(other))};
}

/* Reads "site/NAME" or "link/NAME/NAME". Returns false if the text names no such thing. */
bool site_failure_parse(const struct core *core, const char *text, struct failure *failure);

const char *site_failure_text(const struct core *core, const struct failure *failure,
                              char text[LINE_SIZE]);

/* Returns the controllers in these sites, as bits of seats. */
uint32_t site_failure_seats(const struct core *core, uint32_t sites);

/* Returns the bit of the site that the leader no longer reaches after the failure, or 0. */
uint32_t site_failure_unreached(const struct core *core, const struct failure *failure,
                                uint32_t failed_seats, bool has_external_quorum);

#endif
