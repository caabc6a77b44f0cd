/* With ephor_quorum.c, this is ephor-quorum-disk: the quorum process for quorum.engine = "disk". */
#include "orchestrator/consensus/external/disk/disk.h"

const struct backend_ops *backend_linked(void)
{
    return &disk_backend;
}
