/* Runs checks of a file once on this machine, before ephord relies on them. */
#ifndef CTL_CONFIG_CHECK_TRIALS_H
#define CTL_CONFIG_CHECK_TRIALS_H

#include "checks/check_ops.h"
#include "orchestrator/ctl/ctl.h"

enum { TRIALS_MAX = 20 };

struct check_trials {
    const Ephor__Check *checks[TRIALS_MAX];
    size_t count;
    size_t passed, failed; /* check_trials_run counts them; the rest had no result. */
};

/* Runs them side by side, and prints a line for each unless JSON is wanted. Returns an array. */
json_t *check_trials_run(const struct ctl *ctl, const struct conf *conf,
                         struct check_trials *trials, int64_t limit_ms);

/* Does that with a sample of the checks that `fresh` adds or changes. Returns an object. */
json_t *check_trials_of_change(const struct ctl *ctl, const struct conf *conf,
                               const Ephor__Policy *old, const Ephor__Policy *fresh);

/* Runs one check with the privileges of a checker, and ends the process (check_run.c). `seen` is
 * left as it is if the check has no result in time. */
_Noreturn void check_run_and_exit(const struct conf *conf, const Ephor__Check *check,
                                  int64_t limit_ms, struct observation *seen);

#endif
