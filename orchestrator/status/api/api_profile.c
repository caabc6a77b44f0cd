/* The fast profile and its fallback, in the status. */
#include "orchestrator/status/api/api.h"

#include "orchestrator/core/rules/profile.h"

void api_write_profile(struct jsonw *w, const struct view *view)
{
    const struct core *core = view->core;
    jsonw_object(w, "profile");
    jsonw_text(w, "configured", core != NULL && core->calm_ms > 0 ? "fast" : "default");
    jsonw_text(w, "active", core != NULL && profile_is_active(core) ? "fast" : "default");
    if (core == NULL || core->fallback.until_ms == 0) {
        jsonw_null(w, "fallback");
    } else {
        jsonw_object(w, "fallback");
        jsonw_text(w, "reason", core->fallback.reason);
        api_write_time(w, "since", view_wall_ms(view, core->fallback.since_ms));
        api_write_time(w, "until", view_wall_ms(view, core->fallback.until_ms));
        jsonw_object_end(w);
    }
    jsonw_object_end(w);
}
