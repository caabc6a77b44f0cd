/* What the end of a plugin means, wherever it ran. */
#ifndef CHECKS_PLUGIN_H
#define CHECKS_PLUGIN_H

#include "checks/check_ops.h"
#include "orchestrator/sys/process/exec.h"

struct plugin_limit { /* of the check */
    int64_t timeout_ms;
    Ephor__State timeout_state;
    bool may_gain;       /* privileges, as far as Ephor has a say in that */
    bool is_script;      /* each exit status but 0 is a failure */
    bool is_without_raw; /* It does not get CAP_NET_RAW. */
};

struct plugin_limit plugin_limit_of(const Ephor__Check *check);

/* Fill in the observation of the run. */
void plugin_judge(struct check_run *run, const struct plugin_limit *limit,
                  const struct exec_result *result);

/* It could not even be started: errno_value as of exec_start. For inside start. */
int plugin_report_not_started(struct check_run *run, int errno_value, const struct errbuf *e);

#endif
