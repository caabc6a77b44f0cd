/* These flaws may interrupt nothing before the next failover or restart. actor/member_warnings.h
 * finds those of members, and quorum/members/self_test.h those of controllers. */
#ifndef STATUS_VIEW_SETUP_WARNINGS_H
#define STATUS_VIEW_SETUP_WARNINGS_H

#include "orchestrator/status/view/view.h"

/* Both return the flaw with its remedy, or "". */
const char *setup_warning_of_member(const struct core *core, int32_t member);
const char *setup_warning_of_controller(const struct view *view, uint32_t seat,
                                        char text[LINE_SIZE]);

void findings_add_of_setup(struct view *view);

#endif
