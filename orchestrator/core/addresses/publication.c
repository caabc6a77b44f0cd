#include "orchestrator/core/addresses/publication.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/rules/planned_move.h"
#include "orchestrator/core/rules/way_back.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/core/verdicts/verdict.h"

#include <string.h>

static void set_error(const struct core *core, struct vip *vip, const char *text)
{
    static const char prefix[] = "provider: ";
    memset(vip->provider.error, 0, TEXT_SIZE);
    if (core->rules >= RULES_PROVIDER_HEALTH)
        text_copy_words(vip->provider.error, TEXT_SIZE,
                        text_starts_with(text, prefix) ? text + strlen(prefix) : text);
}

/* The node holds the address, and the provider would fail for any other node too. If only the lease
 * has changed, the address still leads to the node. */
static void apply_overdue(struct core *core, struct vip *vip, const struct fact *f,
                          struct effects *effects)
{
    bool is_routed = vip->phase == VIP_GRANTED && vip->publication == PUBLICATION_DONE;
    if (vip->phase == VIP_GRANTED)
        vip_held(core, vip, effects);
    if (!is_routed)
        vip->publication = PUBLICATION_OVERDUE;
    set_error(core, vip, f->outcome.text);
    bool returns = !is_routed && planned_move_note_failure(vip);
    journal_add(effects, is_routed ? SEVERITY_WARNING : SEVERITY_ERROR, EVENT_OUTCOME, vip->name,
                "%s %s %s: %s", vip->address, returns ? "is not routed to" : "stays on",
                f->outcome.node, f->outcome.text);
}

static void apply_done(struct core *core, struct vip *vip, struct effects *effects)
{
    if (vip->phase == VIP_GRANTED) {
        vip_held(core, vip, effects);
    } else if (vip->publication >= PUBLICATION_OVERDUE || vip->provider.error[0] != '\0') {
        set_error(core, vip, "");
        verdict_ask(core, vip->checks, effects);
        journal_add(effects, SEVERITY_INFO, EVENT_VIP, vip->name, "%s is routed to %s",
                    vip->address, core_node(core, vip->holder)->name);
    }
    vip->publication = PUBLICATION_DONE;
    vip->provider.routed = NONE;
    planned_move_note_success(vip);
}

static void apply_news(const struct core *core, struct vip *vip, const struct fact *f,
                       struct effects *effects)
{
    enum provider_news news = f->outcome.news;
    bool has_failed = vip->provider.error[0] != '\0';
    if (news == PROVIDER_NEWS_FAILS && !has_failed) {
        set_error(core, vip, f->outcome.text);
        journal_add(effects, SEVERITY_WARNING, EVENT_VIP, vip->name,
                    "its provider fails, so planned moves wait: %s", f->outcome.text);
    } else if (news == PROVIDER_NEWS_WORKS && has_failed) {
        set_error(core, vip, "");
        journal_add(effects, SEVERITY_INFO, EVENT_VIP, vip->name, "its provider works again");
    } else if (news == PROVIDER_NEWS_DISPLACED) {
        journal_add(effects, SEVERITY_WARNING, EVENT_VIP, vip->name,
                    "its provider no longer routes %s to %s: repairing that", vip->address,
                    f->outcome.node);
    } else if (news == PROVIDER_NEWS_ACCEPTED) {
        planned_move_note_success(vip);
    }
    if (news == PROVIDER_NEWS_DISPLACED || news == PROVIDER_NEWS_ACCEPTED) {
        vip->provider.routed = NONE;
        if (!vip_is_unpublished(vip))
            vip->publication = PUBLICATION_REPAIRING;
    }
}

bool publication_apply(struct core *core, struct vip *vip, const struct fact *f,
                       struct effects *effects)
{
    enum order_result result = f->outcome.result;
    bool is_news = f->outcome.news != PROVIDER_NEWS_NONE;
    if (!vip_tracks_provider(core, vip) || (vip->phase != VIP_GRANTED && vip->phase != VIP_HELD))
        return is_news;
    if (core->rules >= RULES_PROVIDER_HEALTH && core_service(core, vip->service)->is_tied)
        stale_tied(core);
    bool is_back = vip->provider.must_return && vip->provider.routed == vip->holder;
    if (is_news) {
        apply_news(core, vip, f, effects);
    } else if (result == RESULT_DONE && f->outcome.text[0] == '\0') {
        apply_done(core, vip, effects);
    } else if (result == RESULT_UNKNOWN || (result == RESULT_FAILED && is_back)) {
        apply_overdue(core, vip, f, effects);
    } else if (result == RESULT_DECLINED && vip->phase == VIP_HELD) {
        /* It declines the new grant too, and the rules for a denied address apply. */
        vip->publication = PUBLICATION_OVERDUE;
        vip_grant(core, vip, vip->holder, effects);
    } else {
        if (result == RESULT_FAILED || result == RESULT_DECLINED)
            way_back_note_refusal(core, vip);
        return false;
    }
    return true;
}
