/* The directories of this controller: from the options, or else from its configuration. */
#include "orchestrator/base/text.h"
#include "orchestrator/config/config.h"
#include "orchestrator/ctl/ctl.h"

#include <unistd.h>

enum { ASK_MS = 2000 };

/* Users who may not read the file get the defaults. */
static void read_config(const char *path, struct directories *found)
{
    struct conf_report report;
    struct conf *conf = NULL;
    if (access(path, R_OK) != 0)
        return;
    conf_report_init(&report);
    conf_load_flags(path, CONF_ELSEWHERE, &conf, &report);
    conf_report_close(&report);
    if (conf == NULL) {
        out_error("%s has errors, so the default directories are assumed: %s and %s", path,
                  found->state, found->cluster);
        return;
    }
    text_copy(found->state, sizeof(found->state), conf_local(conf)->state_dir);
    text_copy(found->cluster, sizeof(found->cluster), conf_local(conf)->cluster_dir);
    conf_free(conf);
}

/* A running ephord knows which file is its configuration. */
static const struct directories *configured(const struct ctl *ctl)
{
    struct directories *found = ctl->directories;
    struct errbuf e;
    if (found->is_known)
        return found;
    *found = (struct directories){true, EPHOR_STATEDIR, EPHOR_SYSCONFDIR "/cluster", ""};
    json_t *daemon = api_is_remote(ctl->server.address) || ctl->config != NULL
                         ? NULL
                         : ctl_ask(ctl, "/api/v1/config", ASK_MS, &e);
    const char *path = json_text(daemon, "path");
    text_copy(found->config, sizeof(found->config),
              ctl->config != NULL ? ctl->config
              : path[0] == '/'    ? path
                                  : CONFIG_PATH);
    read_config(found->config, found);
    json_decref(daemon);
    return found;
}

const char *ctl_state_dir(const struct ctl *ctl)
{
    return ctl->state_dir != NULL ? ctl->state_dir : configured(ctl)->state;
}

const char *cluster_dir(const struct ctl *ctl)
{
    return ctl->dir != NULL ? ctl->dir : configured(ctl)->cluster;
}

const char *ctl_config_path(const struct ctl *ctl)
{
    return configured(ctl)->config;
}
