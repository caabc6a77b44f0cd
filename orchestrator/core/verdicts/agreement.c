#include "orchestrator/core/verdicts/agreement.h"

#include "orchestrator/core/verdicts/distribution.h"
#include "orchestrator/core/verdicts/survey.h"

struct count { /* of the opinions about a check */
    uint32_t votes[4];
    uint32_t answers[4]; /* that speak for each state */
    uint32_t able;       /* to see it, whether they have looked yet or not */
    uint32_t silent;     /* those of them who have not */
    uint32_t watchers;   /* that look at it, whether able to see or not */
    uint32_t absent;     /* controllers that would, but do not reach the leader */
    uint32_t urgent;     /* votes for WARNING with a critical finding */
    bool is_known;       /* somebody has an opinion */
    bool has_doubt;      /* somebody's newest answers contradict its opinion */
};

/* The observers, who are counted already. */
static void add_census(const struct census *census, bool with_doubt, struct count *count)
{
    const uint16_t *votes = with_doubt ? census->newest : census->votes;
    count->watchers += census->watchers;
    count->urgent += census->urgent < votes[STATE_WARNING] ? census->urgent : votes[STATE_WARNING];
    count->able += census->silent;
    count->silent += census->silent;
    count->has_doubt |= census->unconfirmed > 0;
    for (int state = STATE_OK; state <= STATE_CRITICAL; state++) {
        uint32_t settled = (uint32_t)SETTLED * votes[state];
        count->able += votes[state];
        count->votes[state] += votes[state];
        count->answers[state] += with_doubt ? census->answers[state] : settled;
        count->is_known |= votes[state] > 0;
    }
}

/* Controllers that fail at the same time have seen one moment, which may be a blip. So their
 * failures add up only if no wait would change the answer. */
static bool is_certain(const struct opinion *o)
{
    return o->cause == CAUSE_REFUSED || survey_is_lost((enum cause)o->cause) || o->is_secondary;
}

/* with_doubt: what the newest answers say; else the opinions, which hold until `fall` or `rise`
 * answers have contradicted them. UNKNOWN is an abstention. presumes_ok: controllers that stood by
 * count as OK until they answer, as they would if they had run the check all the time. */
static struct count count_opinions(const struct core *core, int32_t i, bool with_doubt,
                                   bool presumes_ok)
{
    static const struct opinion presumed = {.is_known = true, .state = STATE_OK};
    const struct check *check = core_check(core, i);
    struct count count = {.watchers = 0};
    struct assignment assignment;
    bool is_patient = core->rules >= RULES_EVIDENCE && check_vote(check) != STATE_CRITICAL;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct opinion *o = core_opinion(core, check, seat);
        if ((!core->is_controller_list_known && !o->is_known) ||
            !core_may_run_check(core, i, seat, &assignment))
            continue;
        if (!o->is_known && presumes_ok)
            o = &presumed;
        bool is_absent = core->controllers[seat - 1].presence == PRESENCE_ABSENT;
        count.watchers += !is_absent;
        count.absent += is_absent && core->rules >= RULES_EVIDENCE;
        if (!core_sees(core, seat))
            continue;
        bool doubts = o->is_known && o->attempts > 0;
        bool is_newest =
            with_doubt && doubts && !(is_patient && o->suspect == STATE_CRITICAL && !is_certain(o));
        uint8_t state = is_newest ? o->suspect : o->state;
        count.is_known |= o->is_known && !survey_is_elsewhere(check, o);
        count.has_doubt |= doubts;
        if (o->is_known && state == STATE_UNKNOWN)
            continue;
        count.able++;
        count.silent += !o->is_known;
        if (!o->is_known)
            continue;
        count.votes[state]++;
        count.urgent += state == STATE_WARNING && o->is_urgent;
        count.answers[state] += is_newest ? o->attempts : SETTLED;
    }
    const struct census *census = &core_check_more(core, check)->census;
    bool is_falling = census->newest[STATE_CRITICAL] > census->votes[STATE_CRITICAL];
    if (!check->auto_observers)
        add_census(census, with_doubt && !(is_patient && is_falling), &count);
    return count;
}

/* How many have to say that it is down. One vantage point alone decides nothing where there are
 * more, unless the policy says so. While one of them sees it work, the absent ones may do so too,
 * on the other side of a cut. */
static uint32_t needed_for_critical(const struct check *check, const struct count *count)
{
    bool is_seen = count->votes[STATE_OK] + count->votes[STATE_WARNING] > 0;
    uint32_t voters = count->able + (is_seen ? count->absent : 0);
    uint32_t needed = check->agree == AGREE_ALL ? count->able : voters / 2 + 1;
    if (check->agree == AGREE_ANY)
        return 1;
    if (check->agree == AGREE_NUMBER)
        return check->agree_count;
    return needed < 2 && count->watchers >= 2 ? 2 : needed;
}

static enum state agreed(const struct check *check, const struct count *count)
{
    const uint32_t *votes = count->votes;
    if (votes[STATE_CRITICAL] > 0 && votes[STATE_CRITICAL] >= needed_for_critical(check, count))
        return STATE_CRITICAL;
    if (2 * votes[STATE_OK] > count->able)
        return STATE_OK;
    if (2 * (votes[STATE_OK] + votes[STATE_WARNING]) > count->able)
        return STATE_WARNING;
    return STATE_UNKNOWN;
}

/* Did enough answers, of all together, speak for this state in place of the verdict? */
static bool is_confirmed(const struct core *core, const struct check *check, enum state state,
                         const struct count *count)
{
    uint32_t answers = count->answers[state];
    bool is_fall = state_is_worse(state, check_vote(check));
    if (state == STATE_UNKNOWN || !check->is_known)
        return false;
    if (state == STATE_WARNING && (!is_fall || core->rules < RULES_HEALTH))
        answers += count->answers[STATE_OK];
    return state == check_vote(check) || answers >= (is_fall ? check->fall : check->rise);
}

/* Not agreed only because some have not looked yet, such as a controller that has just joined: what
 * was well and is not contradicted stays so; what nobody could judge so far is not known. */
static enum state wait_for_silent(const struct check *check, const struct count *count,
                                  enum state state, bool *is_known)
{
    bool was_well = check_vote(check) == STATE_OK || check_vote(check) == STATE_WARNING;
    if (state != STATE_UNKNOWN || count->silent == 0 || !count->is_known)
        return state;
    if (check->is_known && was_well && count->votes[STATE_CRITICAL] == 0)
        return check_vote(check);
    *is_known = check->is_known;
    return state;
}

enum state agreement_judge(const struct core *core, int32_t i, bool *is_known, bool *is_urgent)
{
    const struct check *check = core_check(core, i);
    struct distribution distribution;
    bool is_distributed = distribution_find(core, check, &distribution);
    if (is_distributed && !distribution.is_escalated) { /* OK lasts through a handover */
        *is_known = check->is_known || distribution_is_ok(core, check, &distribution);
        return *is_known ? STATE_OK : STATE_UNKNOWN;
    }
    bool presumes_ok = is_distributed && check->is_known && check->verdict == STATE_OK;
    struct count count = count_opinions(core, i, true, presumes_ok);
    *is_known = count.is_known;
    enum state state = agreed(check, &count);
    /* The presumption ends with a WARNING, so one that rested on it would come and go. */
    if (core->rules >= RULES_HEALTH && presumes_ok && count.has_doubt && state == STATE_WARNING) {
        struct count answered = count_opinions(core, i, true, false);
        state = agreed(check, &answered);
    }
    if (count.has_doubt && !is_confirmed(core, check, state, &count)) {
        count = count_opinions(core, i, false, presumes_ok);
        state = agreed(check, &count);
    }
    state = wait_for_silent(check, &count, state, is_known);
    uint32_t alarmed =
        count.urgent + count.votes[STATE_CRITICAL] + (check->is_urgent ? count.silent : 0);
    *is_urgent =
        state == STATE_WARNING && count.urgent > 0 && alarmed >= needed_for_critical(check, &count);
    return state;
}

uint32_t agreement_needed(const struct core *core, int32_t i)
{
    struct count count = count_opinions(core, i, false, false);
    return needed_for_critical(core_check(core, i), &count);
}
