/* The gateway that breaks the tie of a pair, as the command line names it. */
#ifndef CTL_SETUP_TIE_BREAKER_H
#define CTL_SETUP_TIE_BREAKER_H

#include "orchestrator/ctl/ctl.h"

/* Returns fe80::1 for fe80::1%eth0, in `address`, and any other text as it is. The zone is of no
 * use to the other machine, and each finds the link of its default router itself. */
const char *tie_breaker_drop_zone(const char *text, char address[ADDRESS_SIZE]);

/* Asks for the gateway as ephord will. If it cannot work on this machine, this prints why and
 * `way_out`, and returns false. A dry run only warns, because it may run on another machine. */
bool tie_breaker_verify(const struct ctl *ctl, const char *gateway, const char *way_out);

#endif
