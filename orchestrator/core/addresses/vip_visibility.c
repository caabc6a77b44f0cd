#include "orchestrator/core/addresses/vip_visibility.h"

#include "orchestrator/core/addresses/carrier.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/verdicts/survey.h"

/* An opinion from before a move names the old holder: it counts until somebody has looked again. A
 * node that is not named may be any. */
static bool misses(const struct vip *vip, const struct opinion *o)
{
    return o->is_known && o->state != STATE_UNKNOWN &&
           (o->state != STATE_OK || (o->holder != 0 && o->holder != vip->holder + 1));
}

bool vip_is_unseen(const struct core *core, const struct vip *vip)
{
    for (int32_t i = vip->checks; i != NONE; i = core_check(core, i)->next) {
        const struct check *check = core_check(core, i);
        for (uint32_t seat = 1; seat <= CONTROLLERS_MAX && check->asks_holder; seat++)
            if (misses(vip, core_opinion(core, check, seat)) && core_sees(core, seat))
                return true;
    }
    return false;
}

/* Only a controller that receives packets of other machines reports silence; any other may itself
 * be cut off. One that runs on the holder always finds the address, so a tie is enough. If another
 * machine answers for the address, that one is to blame. */
bool vip_check_finds_nobody(const struct core *core, const struct check *check)
{
    uint32_t silent = 0, found = 0;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct opinion *o = core_opinion(core, check, seat);
        bool has_failed = o->is_known && o->state == STATE_CRITICAL;
        if (has_failed && !survey_is_lost(o->cause))
            return false;
        silent += has_failed && o->cause == CAUSE_SILENT && core_sees(core, seat);
        found += o->is_known && o->state == STATE_OK && core_sees(core, seat);
    }
    return check->asks_holder && core->rules >= RULES_CARRIER && check->verdict == STATE_CRITICAL &&
           silent > 0 && silent >= found;
}

static void write_journal(const struct core *core, const struct vip *vip, struct effects *effects)
{
    const char *holder = core_node(core, vip->holder)->name;
    if (vip->is_missed)
        journal_add(effects, SEVERITY_WARNING, EVENT_VIP, vip->name,
                    "not all controllers find %s on %s: announcing it until they do", vip->address,
                    holder);
    else
        journal_add(effects, SEVERITY_INFO, EVENT_VIP, vip->name, "%s is seen on %s", vip->address,
                    holder);
}

int64_t vip_visibility_report(struct core *core, int32_t service, struct effects *effects)
{
    const struct service *s = core_service(core, service);
    int64_t wake_ms = NEVER_MS;
    if (core_service_more(core, s)->provider_ms > 0) /* nobody hears it announced */
        return wake_ms;
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        struct vip *vip = core_vip(core, i);
        bool is_held = vip->phase == VIP_HELD, is_missed = is_held && vip_is_unseen(core, vip);
        int64_t due_ms = vip->since_ms + ANNOUNCED_MS;
        if (is_missed && !vip->is_missed && core->at_ms < due_ms) {
            wake_ms = due_ms < wake_ms ? due_ms : wake_ms;
        } else if (is_missed != vip->is_missed) {
            vip->is_missed = is_missed;
            if (is_held)
                write_journal(core, vip, effects);
        }
    }
    return wake_ms;
}
