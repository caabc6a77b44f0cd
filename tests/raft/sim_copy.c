/* A copy of a machine is started while the original runs on. Both are the same server for the
 * others, which talk to the copy alone and refuse the original: runs_twice() of
 * orchestrator/quorum/mesh/mesh_accept.c. The original is servers[0] meanwhile. */
#include "tests/raft/sim_world.h"

#include <stdlib.h>

#ifndef SIM_ADMITS_COPIES
#define SIM_ADMITS_COPIES 0 /* 1: a planted mistake: the others talk to both */
#endif

bool sim_copy_is_admitted(const struct sim_world *world, const struct sim_server *server)
{
    return SIM_ADMITS_COPIES || server != &world->servers[0];
}

bool sim_copy_shares_messages(const struct sim_world *world, uint32_t id)
{
    return SIM_ADMITS_COPIES && world->servers[0].id == id;
}

static void move_original(struct sim_world *world, struct sim_server *server)
{
    struct sim_server *original = &world->servers[0], empty = *original;
    *original = *server;
    *server = empty;
    if (original->outbox == NULL)
        original->outbox_last = &original->outbox;
    if (original->disk.first == NULL)
        original->disk.last = &original->disk.first;
    server->disk.last = &server->disk.first;
    original->disk.in_flush = 0;
    original->ambush = SIM_NO_AMBUSH;
    sim_disk_start_flush(world, original);
}

/* What the original stores later may count for a commit, and the copy would vote without it: Raft
 * is not safe then. */
bool sim_copy_is_complete(const struct sim_server *server)
{
    return server->state == SIM_RUNNING && server->disk.first == NULL;
}

void sim_copy_begin(struct sim_world *world, struct sim_server *server, bool is_older)
{
    const struct sim_server *original = &world->servers[0];
    bool may_be_older = is_older && sim_fault_can_be_spared(world, server);
    sim_trace(world, "a copy of %u is started", server->id);
    move_original(world, server);
    server->id = original->id;
    server->life = original->life;
    server->params = original->params;
    server->offset_ms = sim_between(&world->random, 1, 5000000);
    server->ppm = original->ppm;
    server->disk.term = original->disk.term;
    server->disk.voted_for = original->disk.voted_for;
    server->disk.snapshot = original->disk.snapshot;
    sim_log_copy(&server->disk.log, &original->disk.log);
    if (may_be_older)
        sim_fault_revert(world, server);
    sim_server_start(world, server);
}

void sim_copy_end(struct sim_world *world)
{
    sim_trace(world, "the original of %u is switched off", world->servers[0].id);
    sim_server_clear(&world->servers[0]);
}
