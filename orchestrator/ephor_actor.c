/* ephor-actor: carries out orders on nodes. */
#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/monitored_hosts.h"
#include "orchestrator/build_id.h"
#include "orchestrator/sys/process/program.h"

static int run_instance(uint32_t instance, int control_fd)
{
    return instance == MONITOR_INSTANCE ? monitor_main(control_fd)
                                        : actor_main(instance, control_fd);
}

int main(int argc, char **argv)
{
    static const struct program program = {EPHOR__ROLE__ACTOR, BUILD_ID, run_instance};
    return program_run(&program, argc, argv);
}
