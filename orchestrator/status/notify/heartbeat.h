/* The beat that somebody outside waits for: a request to a URL, as long as this controller can do
 * its work. When it stays away, they wake people: also when all controllers are gone, and with them
 * everybody who could tell. */
#ifndef STATUS_HEARTBEAT_H
#define STATUS_HEARTBEAT_H

#include "orchestrator/status/view/feed.h"
#include "orchestrator/sys/loop/loop.h"

struct heartbeat;

/* feed is borrowed for life. NULL: out of memory. */
struct heartbeat *heartbeat_new(struct loop *loop, const struct feed *feed);
void heartbeat_free(struct heartbeat *heartbeat); /* NULL is fine */

/* What the configuration says now. */
void heartbeat_set(struct heartbeat *heartbeat, const Ephor__Setup *setup);

/* May it beat? There is a quorum, facts can be kept, and the checkers are there. Writes why not. */
bool heartbeat_is_well(const struct feed *feed, char text[ERR_TEXT_SIZE]);

#endif
