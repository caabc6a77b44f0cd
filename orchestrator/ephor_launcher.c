/* ephor-launcher: starts plugins, as the user that they have. */
#include "orchestrator/build_id.h"
#include "orchestrator/sys/process/launcher.h"
#include "orchestrator/sys/process/program.h"

static int launcher_main(uint32_t instance, int fd)
{
    (void)instance;
    return launcher_serve(fd);
}

int main(int argc, char **argv)
{
    static const struct program program = {EPHOR__ROLE__LAUNCHER, BUILD_ID, launcher_main};
    return program_run(&program, argc, argv);
}
