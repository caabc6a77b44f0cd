/* These flaws may interrupt nothing before the next failover or restart. actor/member_warnings.h
 * finds those of members, and quorum/members/self_test.h those of controllers. */
#ifndef STATUS_VIEW_SETUP_WARNINGS_H
#define STATUS_VIEW_SETUP_WARNINGS_H

#include "orchestrator/status/view/findings.h"

/* These return the flaw with its remedy, or "". */
static inline const char *setup_warning_of_member(const struct core *core, int32_t member)
{
    const struct member_more *more = core_member_more(core, core_member(core, member));
    bool is_outdated = node_is_unreachable(core_node_of(core, member));
    return is_outdated || (more->is_hint && !view_member_fails(core, member)) ? "" : more->warning;
}

static inline const char *setup_hint_of_member(const struct core *core, int32_t member)
{
    bool is_hint = core_member_more(core, core_member(core, member))->is_hint;
    return is_hint ? setup_warning_of_member(core, member) : "";
}

const char *setup_warning_of_controller(const struct view *view, uint32_t seat,
                                        char text[LINE_SIZE]);

void findings_add_of_setup(struct view *view);

/* Returns which tokens and logins a controller accepts, or NULL if it has not reported that. */
const Ephor__AccessReport *setup_find_access(const Ephor__FeedState *state, uint32_t id);

#endif
