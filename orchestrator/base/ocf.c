#include "orchestrator/base/ocf.h"

#include "orchestrator/base/text.h"

#include <stddef.h>

const char *ocf_status_name(int status)
{
    static const struct {
        int status;
        const char *name;
    } names[] = {
        {OCF_DONE, "running"},
        {1, "failed"},
        {2, "wrong parameters"},
        {3, "not implemented"},
        {4, "not permitted"},
        {OCF_NOT_INSTALLED, "not installed"},
        {OCF_NOT_CONFIGURED, "not configured"},
        {OCF_NOT_RUNNING, "not running"},
        {OCF_PROMOTED, "running as promoted"},
        {9, "failed as promoted"},
        {190, "running, but degraded"},
        {191, "running as promoted, but degraded"},
    };
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        if (names[i].status == status)
            return names[i].name;
    return NULL;
}

bool ocf_is_agent(char *const *argv, unsigned long count)
{
    return count > 0 && (text_starts_with(argv[0], "ocf:") || ocf_is_unit(argv[0]));
}

bool ocf_is_unit(const char *agent)
{
    return text_starts_with(agent, "systemd:");
}
