/* The stage as a program: stage SOCKET, commands on standard input. With a number behind it, the
 * shop is played, with so many more services; the complete one if EPHOR_STAGE_COMPLETE is set, and
 * the large one with EPHOR_STAGE_LARGE, the one in racks with EPHOR_STAGE_RACKS. */
#include "tests/ctl/stage.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

int main(int argc, char **argv)
{
    if (argc != 2 && argc != 3) {
        fputs("usage: stage SOCKET [MORE_SERVICES]\n", stderr);
        return 2;
    }
    if (argc == 3)
        stage_use_policy((getenv("EPHOR_STAGE_LARGE") != NULL   ? stage_shop_large
                          : getenv("EPHOR_STAGE_RACKS") != NULL ? stage_shop_racks
                          : getenv("EPHOR_STAGE_COMPLETE") != NULL
                              ? stage_shop_complete
                              : stage_shop)((uint32_t)strtoul(argv[2], NULL, 10)));
    return stage_play(STDIN_FILENO, STDOUT_FILENO, argv[1]);
}
