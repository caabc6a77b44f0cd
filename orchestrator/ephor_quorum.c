/* ephor-quorum: keeps the log, decides, and is linked to the other controllers. */
#include "orchestrator/build_id.h"
#include "orchestrator/quorum/quorum.h"
#include "orchestrator/sys/process/program.h"

int main(int argc, char **argv)
{
    static const struct program program = {EPHOR__ROLE__QUORUM, BUILD_ID, quorum_main};
    return program_run(&program, argc, argv);
}
