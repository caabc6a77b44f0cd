/* What views and problems say about sources and the nodes that they have discovered. */
#ifndef STATUS_FLEET_DISCOVERED_H
#define STATUS_FLEET_DISCOVERED_H

#include "orchestrator/machine/discovery/discovery.h"
#include "orchestrator/status/view/view.h"

enum { LISTING_STATES = LISTING_GOING + 1 };

enum listing_state discovered_listing(const struct view *view, int32_t node); /* It may be NONE. */
const char *discovered_key(enum listing_state listing);
const char *discovered_describe(enum listing_state listing);

struct source_summary {
    const Ephor__Source *source;
    const Ephor__SourceState *log;
    enum state state; /* UNKNOWN: It has not been read yet. */
    uint32_t total, nodes[LISTING_STATES];
};

/* Returns false if there is no source with this number. */
bool discovered_summarize(const struct view *view, size_t i, struct source_summary *summary);

/* Returns the next absent node of a source after `node`. NONE begins and ends the list. */
int32_t discovered_next_absent(const struct view *view, const struct source_summary *summary,
                               int32_t node);

/* Returns the state that the members give a service, without those that are about to be removed
 * or have just been discovered. It is never worse than `state`. */
enum state discovered_excuse_service(const struct view *view, int32_t service, enum state state);

/* Could the next reading of a source show that this is only a scale-down? */
bool discovered_may_explain(const struct view *view, const struct finding *finding);

int64_t discovered_now_ms(const struct view *view); /* in core time, like that of absences */

#endif
