/* etcd 3.4 and newer as an external engine. */
#ifndef CONSENSUS_ETCD_H
#define CONSENSUS_ETCD_H

#include "orchestrator/consensus/backend.h"

extern const struct backend_ops etcd_backend;

#endif
