#include "orchestrator/sys/process/program_path.h"

#include "orchestrator/base/text.h"

#include <string.h>
#include <unistd.h>

void program_path(const char *name, char path[PROGRAM_PATH_SIZE])
{
    ssize_t size = readlink("/proc/self/exe", path, PROGRAM_PATH_SIZE - 1);
    path[size < 0 ? 0 : size] = '\0';
    char *slash = strrchr(path, '/');
    if (slash != NULL)
        text_format(slash + 1, PROGRAM_PATH_SIZE - (size_t)(slash + 1 - path), "ephor-%s", name);
    if (slash == NULL || access(path, X_OK) != 0)
        text_format(path, PROGRAM_PATH_SIZE, "%s/ephor-%s", EPHOR_LIBEXECDIR, name);
}
