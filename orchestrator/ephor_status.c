/* ephor-status: serves people and programs that ask. */
#include "orchestrator/build_id.h"
#include "orchestrator/status/status.h"
#include "orchestrator/sys/process/program.h"

int main(int argc, char **argv)
{
    static const struct program program = {EPHOR__ROLE__STATUS, BUILD_ID, status_main};
    return program_run(&program, argc, argv);
}
