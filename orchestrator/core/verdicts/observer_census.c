#include "orchestrator/core/verdicts/observer_census.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/verdicts/check_news.h"
#include "orchestrator/core/verdicts/distribution.h"
#include "orchestrator/core/verdicts/probation.h"
#include "orchestrator/core/verdicts/verdict.h"

#include <string.h>

static uint16_t saturated(uint32_t number)
{
    return number > UINT16_MAX ? UINT16_MAX : (uint16_t)number;
}

/* Where nobody looks, nothing is left of what was said. */
static struct census census_of(const struct core *core, const struct census_change *change)
{
    struct census census = {.watchers = saturated(change->watchers)};
    if (change->watchers == 0)
        return census;
    census.urgent = core->rules >= RULES_HEALTH ? saturated(change->urgent) : 0;
    census.silent = saturated(change->silent);
    census.unconfirmed = saturated(change->unconfirmed);
    for (int state = STATE_OK; state <= STATE_CRITICAL; state++) {
        census.votes[state] = saturated(change->votes[state]);
        census.newest[state] = saturated(change->newest[state]);
        census.answers[state] = saturated(change->answers[state]);
    }
    return census;
}

static void add_shares(struct census *census, const struct census_change *change)
{
    for (int i = 0; i < 3; i++)
        census->failing[i] = saturated(change->failing[i]);
    census->failing_percent =
        (uint8_t)(change->failing_percent < 100 ? change->failing_percent : 100);
}

/* Of a check that asks for observers. */
static bool is_change_whole(const struct core *core, const struct census_change *change)
{
    return change->check < core->shape.checks &&
           distribution_has_observers(core, core_check(core, (int32_t)change->check));
}

bool observer_census_has_other_items(const struct core *core, const struct census_change *change)
{
    const struct check *check = core_check(core, (int32_t)change->check);
    const struct check_news *news = &core_check_more(core, check)->news;
    if (core->rules < RULES_HEALTH || change->items.count == 0 ||
        change->item_state != check_vote(check))
        return false;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct opinion *o = core_opinion(core, check, seat);
        if (o->is_known && (o->attempts > 0 ? o->suspect : o->state) == check_vote(check) &&
            core_sees(core, seat))
            return false;
    }
    return news->state != change->item_state || news->items.bits != change->items.bits ||
           news->items.count != change->items.count;
}

static void apply_change(struct core *core, const struct census_change *change,
                         struct effects *effects)
{
    struct check *check = core_check(core, (int32_t)change->check);
    struct census census = census_of(core, change);
    enum state before = (enum state)check->verdict;
    struct distribution was = {.seats = 0}, is = {.seats = 0};
    if (core->rules >= RULES_HEALTH && census.watchers > 0)
        add_shares(&census, change);
    distribution_find(core, check, &was);
    if (core_check_more(core, check)->census.unconfirmed > 0 || census.unconfirmed > 0)
        verdict_touch(effects, change->check);
    core_change_check(core, check)->census = census;
    if (census.newest[STATE_OK] > 0 || census.newest[STATE_WARNING] > 0)
        probation_note_pass(check);
    verdict_on_opinion(core, (int32_t)change->check, effects);
    if (observer_census_has_other_items(core, change))
        check_news_note_items(core, &(struct opinion_change){.check = change->check,
                                                             .state = check_vote(check),
                                                             .items = change->items});
    distribution_find(core, check, &is);
    if (is.observers != was.observers) /* a controller gets a place, or loses one */
        verdict_touch(effects, change->check);
    /* No controller's text is the evidence. */
    if (check->verdict != before && census.watchers > 0 && !check->auto_observers &&
        !core_check_more(core, check)->partial.is_raised) {
        char text[LINE_SIZE];
        core_census_text(&census, text);
        struct check_more *more = core_change_check(core, check);
        check_clear_text(more);
        more->is_of_observers = core->rules >= RULES_HEALTH;
        text_format(more->text, TEXT_SIZE, "observers: %s", text);
    }
}

static bool may_count(const struct core *core, const struct fact *f, struct effects *effects)
{
    if (f->census.policy_index == core->policy_index)
        return true;
    journal_add(effects, SEVERITY_INFO, EVENT_REFUSED, "census",
                "of another policy (%llu, now %llu)", (unsigned long long)f->census.policy_index,
                (unsigned long long)core->policy_index);
    return false;
}

void observer_census_apply(struct core *core, const struct fact *f, struct effects *effects)
{
    if (!may_count(core, f, effects))
        return;
    for (uint32_t i = 0; i < f->census.count; i++)
        if (is_change_whole(core, &f->census.changes[i]))
            apply_change(core, &f->census.changes[i], effects);
    for (uint32_t i = 0; i < f->census.count; i++)
        if (is_change_whole(core, &f->census.changes[i]))
            verdict_report(core, (int32_t)f->census.changes[i].check, NULL, effects);
}

/* ---------------------------------------------------------------- in words */

/* The first one says of how many. */
static void add_some(char text[LINE_SIZE], const struct census *census, uint32_t some,
                     const char *verb, const char *what)
{
    if (some == 0)
        return;
    if (text[0] == '\0')
        text_format(text, LINE_SIZE, _("%u of %u %s%s"), some, census->watchers, verb, what);
    else
        text_format(text + strlen(text), LINE_SIZE - strlen(text), ", %u %s", some, what);
}

void core_census_text(const struct census *census, char text[LINE_SIZE])
{
    static const enum state order[] = {STATE_CRITICAL, STATE_WARNING, STATE_OK};
    uint32_t told = census->silent;
    text[0] = '\0';
    for (int i = 0; i < 3; i++) {
        told += census->newest[order[i]];
        add_some(text, census, census_shown(census, order[i]), _("report "),
                 _(state_name(order[i])));
    }
    add_some(text, census, census->silent, "", _("have no result yet"));
    add_some(text, census, census->watchers > told ? census->watchers - told : 0, "",
             _("report no state"));
    if (census->unconfirmed > 0)
        text_format(text + strlen(text), LINE_SIZE - strlen(text), _("; %u are not certain yet"),
                    census->unconfirmed);
}
