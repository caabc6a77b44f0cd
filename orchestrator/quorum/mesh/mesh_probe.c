#include "orchestrator/quorum/mesh/mesh_probe.h"

#include "orchestrator/base/log.h"
#include "orchestrator/quorum/mesh/mesh_peer.h"
#include "orchestrator/sys/net/address_search.h"
#include "orchestrator/sys/net/tcp_probe.h"

#include <errno.h>
#include <string.h>

enum {
    FAILURES_MIN = 3,      /* Lost packets cause fewer. */
    SILENT_ROUNDS_MAX = 3, /* A member that has stopped exceeds this before so many failures. */
    /* A firewall may limit the rate of connections: 'ufw limit' allows five in 30 seconds. */
    OPEN_ROUNDS = 6,
    FAILING_ROUNDS = 2,
};

static void on_result(void *data, int error)
{
    struct mesh_probe *probe = data;
    probe->error = error;
    mesh_probe_stop(probe);
}

/* A resolver that fails is a problem of its own. */
static void on_address(void *data, int err, const struct sockaddr *address, socklen_t size)
{
    struct mesh_peer *peer = data;
    struct mesh_probe *probe = &peer->probe;
    mesh_probe_stop(probe);
    if (err != ERR_OK)
        return;
    int error = tcp_probe_start(&probe->tcp, peer->mesh->loop, address, size, on_result, probe);
    probe->error = error != 0 ? error : ETIMEDOUT;
}

void mesh_probe_stop(struct mesh_probe *probe)
{
    address_search_free(probe->search);
    tcp_probe_end(probe->tcp);
    probe->search = NULL;
    probe->tcp = NULL;
}

bool mesh_probe_count_round(struct mesh_probe *probe, uint64_t run)
{
    if (++probe->rounds == 1) {
        probe->failures = probe->error == 0 ? 0 : probe->failures + 1;
        probe->closed_by = probe->failures >= FAILURES_MIN ? probe->error : 0;
    }
    bool is_silent = ++probe->silent_rounds > SILENT_ROUNDS_MAX;
    if (is_silent || run != probe->run) {
        probe->failures = 0;
        probe->closed_by = 0;
    }
    probe->run = run;
    if (is_silent || probe->rounds < (probe->failures > 0 ? FAILING_ROUNDS : OPEN_ROUNDS))
        return false;
    probe->rounds = 0;
    probe->error = 0;
    return true;
}

int mesh_probe_port(struct mesh *mesh, uint32_t id)
{
    struct mesh_peer *peer = mesh_find(mesh, id);
    if (peer == NULL)
        return 0;
    struct mesh_probe *probe = &peer->probe;
    bool was_closed = probe->closed_by != 0;
    if (probe->search != NULL && address_search_is_resolved(probe->search))
        probe->error = ETIMEDOUT; /* None of its several addresses answers. */
    mesh_probe_stop(probe);
    if (mesh_probe_count_round(probe, peer->run))
        probe->search = address_search_start(mesh->loop, peer->host, peer->port, ADDRESS_FOR_TCP,
                                             on_address, peer);
    if (probe->closed_by != 0 && !was_closed)
        log_warning(
            "peer",
            "%s is running, but new connections to its TCP port %u fail: %s; open that port",
            peer->name, peer->port, strerror(probe->closed_by));
    return probe->closed_by;
}
