/* The released rules ration restarts by their number. */
#include "orchestrator/core/past/past.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"

const char *past_restart_limit(const struct core *core, const struct rule_trace *trace,
                               int32_t member, bool is_replaceable, struct decision *d,
                               char text[LINE_SIZE])
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    int64_t next_ms =
        budget_next_ms(&core_member_more(core, m)->restarts, core->at_ms,
                       service_settings(s)->restart_window_ms, service_settings(s)->restart_budget);
    char wait[32];
    uint32_t tries = core_member_more(core, m)->tries;
    if (is_replaceable) {
        text_format(text, LINE_SIZE, _("restarted %u of %u times in this incident"), tries,
                    service_settings(s)->restart_tries);
        return text;
    }
    /* Another member that becomes fit later forbids it, also while that one's service moves. */
    if (tries >= service_settings(s)->restart_tries && core->rules >= RULES_SAFE)
        rule_wake(d, fit_again_ms(core, dependency_head(core, m->service)));
    if (next_ms > core->at_ms) {
        if (next_ms == NEVER_MS)
            return _("the policy allows no restarts");
        rule_wake(d, next_ms);
        text_format(text, LINE_SIZE,
                    _("all %u restarts of the period are used; the next one is possible in %s"),
                    service_settings(s)->restart_budget,
                    rule_time_left(core, trace, next_ms, wait));
        return text;
    }
    return NULL;
}
