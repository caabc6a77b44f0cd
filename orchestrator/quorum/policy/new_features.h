/* Controllers of 0.1.0 and 0.2.0 adopt some policies that they cannot follow. */
#ifndef QUORUM_POLICY_NEW_FEATURES_H
#define QUORUM_POLICY_NEW_FEATURES_H

#include "orchestrator/proto/ephor.pb-c.h"

/* Returns what a controller from before RULES_SOURCE would ignore or misread, or NULL. */
const char *new_features_find(const ProtobufCBinaryData *policy);

#endif
