/* An operator's request to switch the engine, at the leader. */
#ifndef QUORUM_MEMBERS_ENGINE_REQUEST_H
#define QUORUM_MEMBERS_ENGINE_REQUEST_H

#include "orchestrator/proto/ephor.pb-c.h"

struct quorum;

/* No change of the members may be pending, and none starts until `done` has run. */
void engine_request_start(struct quorum *quorum, uint32_t from,
                          const Ephor__ClusterRequest *request,
                          void (*done)(struct quorum *quorum));

#endif
