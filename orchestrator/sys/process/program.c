#include "orchestrator/sys/process/program.h"

#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/process/memory.h"
#include "orchestrator/sys/process/privileges.h"
#include "orchestrator/sys/process/process.h"

#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>

static bool is_started_by_ephord(void)
{
    struct stat control;
    return fstat(PROGRAM_CONTROL_FD, &control) == 0 && S_ISSOCK(control.st_mode);
}

int program_run(const struct program *program, int argc, char **argv)
{
    struct errbuf e = {.text = ""};
    const char *role = process_role_name(program->role);
    char name[32];
    int64_t instance;
    memory_init();
    text_format(name, sizeof(name), "ephor-%s", role);
    prctl(PR_SET_NAME, name); /* it was started by a descriptor, which is none for people */
    if (argc != 5 || !text_parse_int(argv[2], 0, 63, &instance) || !is_started_by_ephord()) {
        fprintf(stderr, "%s: only ephord starts this\n", name);
        return PROGRAM_USAGE;
    }
    log_init(role, LOG_LEVEL_INFO);
    if (strcmp(argv[1], program->build) != 0) {
        log_error("start",
                  "%s is of build %s, and ephord of build %s: install all programs of one package",
                  name, program->build, argv[1]);
        return PROGRAM_OTHER_BUILD;
    }
    if (privileges_drop(program->role, argv[3], argv[4], PROGRAM_CONTROL_FD, &e) != ERR_OK) {
        log_error("start", "%s", e.text);
        return PROGRAM_NO_PERMISSION;
    }
    return program->main((uint32_t)instance, PROGRAM_CONTROL_FD);
}
