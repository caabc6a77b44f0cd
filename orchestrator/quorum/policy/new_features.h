/* Controllers of earlier releases adopt some policies that they cannot follow. */
#ifndef QUORUM_POLICY_NEW_FEATURES_H
#define QUORUM_POLICY_NEW_FEATURES_H

#include "orchestrator/proto/ephor.pb-c.h"

/* Returns what a controller with these rules would ignore or misread, or NULL. */
const char *new_features_find(const ProtobufCBinaryData *policy, uint32_t rules);

#endif
