/* ephor-actor: carries out orders on nodes. */
#include "orchestrator/actor/actor.h"
#include "orchestrator/build_id.h"
#include "orchestrator/sys/process/program.h"

int main(int argc, char **argv)
{
    static const struct program program = {EPHOR__ROLE__ACTOR, BUILD_ID, actor_main};
    return program_run(&program, argc, argv);
}
