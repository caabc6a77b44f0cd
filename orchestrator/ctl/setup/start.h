/* The second half of ephorctl setup: from a configuration to an ephord that guards its services. */
#ifndef CTL_SETUP_START_H
#define CTL_SETUP_START_H

#include "orchestrator/config/config.h"
#include "orchestrator/ctl/ctl.h"

/* Start the daemon of this file unless it runs, and wait until it has a leader. is_new: no other
 * controller guards the services yet, so their checks are tried first. needs_restart: a daemon that
 * runs has to read its cluster's files. Returns an exit status. */
int start_daemon(const struct ctl *ctl, const struct conf *conf, bool is_new, bool needs_restart);

/* Makes a running daemon read its local settings and secrets again, or prints how to do so. A
 * reload would also activate the file's policy, so that is left to the operator if it is not the
 * active one. */
int start_refresh(const struct ctl *ctl, const struct conf *conf, bool needs_restart);

/* Wait until the services are up and this controller has its vote, and print the status. */
int start_await_services(const struct ctl *ctl);

#endif
