/* With ephor_quorum.c, this is ephor-quorum-zookeeper: the quorum process for quorum.engine =
 * "zookeeper". */
#include "orchestrator/consensus/external/zookeeper/zookeeper.h"

const struct backend_ops *backend_linked(void)
{
    return &zookeeper_backend;
}
