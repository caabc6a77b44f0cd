#include "orchestrator/core/verdicts/partial.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/state/stale.h"

#include <string.h>

enum { URGENT_PERCENT = 50 };

void partial_take_opinion(struct core *core, struct check *check, struct opinion *opinion,
                          const struct opinion_change *change)
{
    opinion->failing = change->failing & 3U;
    opinion->failing_percent = change->failing_percent & 127U;
    if (opinion->failing_percent == 0)
        return;
    struct partial *partial = &core_change_check(core, check)->partial;
    partial->cause = (uint8_t)(change->failure_cause <
                                       (core->rules < RULES_EVIDENCE ? CAUSE_REPORTED : CAUSE_COUNT)
                                   ? change->failure_cause
                                   : CAUSE_NONE);
    text_copy(partial->failure, FAILURE_SIZE, change->failure == NULL ? "" : change->failure);
}

bool partial_leads(const struct core *core, const struct check *check)
{
    return core_check_more(core, check)->failing_percent > 0 && check_vote(check) == STATE_WARNING;
}

static bool is_urgent(const struct check_more *more)
{
    return more->partial.failing == FAILING_CLEARLY && more->failing_percent >= URGENT_PERCENT;
}

bool partial_is_only_urgency(const struct core *core, const struct check *check)
{
    for (uint32_t seat = 1; check->said >> seat != 0; seat++)
        if (core_opinion(core, check, seat)->is_urgent)
            return false;
    return check->is_urgent && is_urgent(core_check_more(core, check));
}

bool partial_has_begun(const struct core *core, const struct check *check)
{
    const struct check_more *more = core_check_more(core, check);
    return more->failing_percent > 0 && more->partial.since_ms == core->at_ms;
}

enum state partial_plain_vote(const struct core *core, const struct check *check)
{
    return core_check_more(core, check)->partial.is_raised ? STATE_OK : check_vote(check);
}

bool partial_lower(struct core *core, struct check *check)
{
    const struct check_more *more = core_check_more(core, check);
    bool has_share = more->partial.failing != FAILING_NOT || more->failing_percent > 0 ||
                     more->census.failing[0] > 0;
    if (more->partial.is_raised) {
        check->verdict = STATE_OK;
        check->is_urgent = false;
        return true;
    }
    for (uint32_t seat = 1; check->said >> seat != 0 && !has_share; seat++) {
        const struct opinion *o = core_opinion(core, check, seat);
        has_share = o->failing != FAILING_NOT || o->failing_percent > 0;
    }
    return has_share;
}

struct votes { /* how many vantage points report each value */
    uint32_t failing[FAILING_CLEARLY + 1], percent[101];
};

static void count_votes(const struct core *core, int32_t i, struct votes *votes)
{
    const struct check *check = core_check(core, i);
    const struct census *census = &core_check_more(core, check)->census;
    struct assignment assignment;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct opinion *o = core_opinion(core, check, seat);
        if (!o->is_known || o->state == STATE_UNKNOWN || !core_sees(core, seat) ||
            !core_may_run_check(core, i, seat, &assignment))
            continue;
        votes->failing[o->failing]++;
        votes->percent[o->failing_percent]++;
    }
    if (check->auto_observers)
        return;
    uint32_t higher = 0;
    for (int failing = FAILING_CLEARLY; failing > FAILING_NOT; failing--) {
        votes->failing[failing] += census->failing[failing - 1] - higher;
        higher = census->failing[failing - 1];
    }
    votes->percent[census->failing_percent] += census->failing[FAILING_PARTLY - 1];
}

static uint8_t highest_agreed(const uint32_t *votes, uint8_t value, uint32_t needed)
{
    for (uint32_t sum = 0; value > 0; value--) {
        sum += votes[value];
        if (sum > 0 && sum >= needed)
            break;
    }
    return value;
}

const char *partial_write_share(const struct core *core, const struct check *check,
                                char text[TEXT_SIZE])
{
    const struct check_more *more = core_check_more(core, check);
    unsigned percent = more->failing_percent;
    if (more->partial.cause == CAUSE_LOSS)
        text_format(text, TEXT_SIZE, _("loses %u %% of its packets"), percent);
    else if (check->scope == SCOPE_NODE || !check->failover)
        text_format(text, TEXT_SIZE, _("fails in %u %% of its runs"), percent);
    else
        text_format(text, TEXT_SIZE, _("fails %u %% of requests"), percent);
    return text;
}

const char *partial_write_text(const struct core *core, const struct check *check,
                               char text[TEXT_SIZE])
{
    const char *failure = core_check_more(core, check)->partial.failure;
    char share[TEXT_SIZE];
    text_format_words(text, TEXT_SIZE, "%s%s%s", partial_write_share(core, check, share),
                      failure[0] == '\0' ? "" : ": ", failure);
    return text;
}

static void raise_verdict(struct core *core, struct check *check, struct check_more *more)
{
    check->verdict = STATE_WARNING;
    check_clear_text(more);
    more->resource = RESOURCE_NONE;
    partial_write_text(core, check, more->text);
}

void partial_raise(struct core *core, int32_t i, uint32_t needed)
{
    struct check *check = core_check(core, i);
    struct check_more *more = core_change_check(core, check);
    struct votes votes = {.failing = {0}};
    count_votes(core, i, &votes);
    uint8_t failing = highest_agreed(votes.failing, FAILING_CLEARLY, needed);
    uint8_t percent = highest_agreed(votes.percent, 100, needed);
    bool is_changed = failing != more->partial.failing || percent != more->failing_percent;
    if (is_changed && check->scope == SCOPE_VIP)
        stale_service(core, core_vip(core, check->target)->service);
    else if (is_changed)
        stale_node(core, check->scope == SCOPE_NODE ? check->target
                                                    : core_member(core, check->target)->node);
    if (percent == 0 || more->failing_percent == 0)
        more->partial.since_ms = percent == 0 ? 0 : core->at_ms;
    more->partial.failing = failing;
    more->failing_percent = percent;
    if (more->partial.is_raised)
        check_clear_text(more);
    more->partial.is_raised = percent > 0 && check->verdict == STATE_OK;
    if (more->partial.is_raised)
        raise_verdict(core, check, more);
    if (check->verdict == STATE_WARNING && is_urgent(more)) {
        check->verdict = STATE_CRITICAL;
        check->is_urgent = true;
    }
}
