/* With ephor_quorum.c, this is ephor-quorum-etcd: the quorum process for quorum.engine = "etcd". */
#include "orchestrator/consensus/external/etcd/etcd.h"

const struct backend_ops *backend_linked(void)
{
    return &etcd_backend;
}
