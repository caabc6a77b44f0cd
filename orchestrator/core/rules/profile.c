#include "orchestrator/core/rules/profile.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/plain_lease.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/verdicts/controllers.h"

bool profile_is_selected(const struct core *core)
{
    return core->calm_ms > 0 && core->rules >= RULES_SAFE;
}

bool profile_is_active(const struct core *core)
{
    return profile_is_selected(core) && core->fallback.until_ms == 0;
}

void profile_apply_overload(struct core *core, const struct fact *f, struct effects *effects)
{
    struct fallback *fallback = &core->fallback;
    char name[NAME_SIZE];
    if (!profile_is_selected(core) || !controllers_have_seat(f->overload.controller, effects))
        return;
    text_format(fallback->reason, sizeof(fallback->reason), "%s: %s",
                controllers_name(core, f->overload.controller, name), f->overload.reason);
    if (fallback->until_ms == 0) {
        fallback->since_ms = core->at_ms;
        journal_add(effects, SEVERITY_WARNING, EVENT_PROFILE, core->name,
                    "falling back from the fast profile to the default timing: %s",
                    fallback->reason);
    }
    fallback->until_ms = core->at_ms + core->calm_ms;
}

void profile_end_fallback(struct core *core, struct effects *effects)
{
    if (core->at_ms < profile_next_ms(core))
        return;
    char calm[32];
    core->fallback = (struct fallback){.until_ms = 0};
    journal_add(effects, SEVERITY_INFO, EVENT_PROFILE, core->name,
                "returning to the fast profile: no overload for %s",
                text_from_duration(calm, sizeof(calm), core->calm_ms));
}

int64_t profile_next_ms(const struct core *core)
{
    return core->fallback.until_ms == 0 ? NEVER_MS : core->fallback.until_ms;
}

uint32_t profile_short_lease_ms(const struct core *core, const struct vip *vip)
{
    bool is_shorter = vip->is_guarded && vip->short_lease_ms < vip->granted_lease_ms &&
                      !vip_is_patient(core, vip);
    bool is_allowed = profile_is_selected(core) && controllers_stop_lease_ms(core) == 0;
    return is_allowed && is_shorter ? vip->short_lease_ms : 0;
}

bool profile_explains_expiry(const struct core *core, const struct vip *vip)
{
    return profile_short_lease_ms(core, vip) > 0 &&
           (profile_is_active(core) ||
            core->at_ms < core->fallback.since_ms + vip->granted_lease_ms);
}
