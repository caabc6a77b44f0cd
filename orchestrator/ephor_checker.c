/* ephor-checker: runs checks. */
#include "orchestrator/build_id.h"
#include "orchestrator/checker/checker.h"
#include "orchestrator/sys/process/program.h"

int main(int argc, char **argv)
{
    static const struct program program = {EPHOR__ROLE__CHECKER, BUILD_ID, checker_main};
    return program_run(&program, argc, argv);
}
