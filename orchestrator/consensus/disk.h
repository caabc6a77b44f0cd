/* The backend for quorum.engine = "disk": Disk Paxos on one or three shared disks. */
#ifndef CONSENSUS_DISK_H
#define CONSENSUS_DISK_H

#include "orchestrator/consensus/backend.h"

extern const struct backend_ops disk_backend;

#endif
