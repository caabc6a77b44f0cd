/* What Ephor tells its operator, against what happens: the status (TRUTHFUL), a forecast
 * (PREDICTED), and the end of a drain for a given time (REAL-TIME). */
#include "tests/generated/judge/judge.h"

enum { REPORTED_MS = 30000, ENDED_MS = 15000, STARTED_AGAIN_MS = 180000 };

/* ---------------------------------------------------------------- the status */

/* A controller that loses all nodes at once doubts its own cable. Monitors, positions and leases
 * need SSH. A monitor does not see that its service lacks another one. No check here watches an
 * address, so one working member is enough for a spread service. */
static bool is_unseen(const struct gen_judge *j, int32_t s)
{
    const uint64_t cuts = GEN_EVENT_BIT(ON_FILTER) | GEN_EVENT_BIT(ON_SITE_CUT) |
                          GEN_EVENT_BIT(ON_BLIND) | GEN_EVENT_BIT(ON_SSH);
    const struct gen_world *w = j->w;
    const struct gen_service *service = &w->in.services[s];
    FOR_EACH_BIT (c, w->in.controllers <= 2 ? w->now.running : 0)
        if (gen_has(w->now.machines[gen_machine_of(&w->in, c)], ON_CABLE) ||
            (w->now.open == 0 && w->in.nodes > 1))
            return true;
    return (w->now.cluster & cuts) != 0 ||
           (gen_is(service, TRAIT_MONITOR_ONLY) && gen_is(service, TRAIT_NEEDY)) ||
           (gen_is(service, TRAIT_ADDRESS) && gen_is(service, TRAIT_SPREAD));
}

/* Ephor counts a service as down without those that it requires, whether or not it needs them. A
 * follower without an address is where its head is, although its other members work, too. */
static bool has_its_base(const struct gen_judge *j, int32_t s)
{
    FOR_EACH_BIT (other, j->records[s].required) {
        int32_t place = gen_place(j->w, other);
        int32_t head = j->w->in.services[other].together;
        if (!j->records[other].is_served || gen_may_lack_place(j, other) ||
            (place == GEN_NONE && head != GEN_NONE && !j->records[head].is_served) ||
            (place != GEN_NONE && j->w->instances[other][place].is_self_started))
            return false;
    }
    return true;
}

/* The status is about the member that Ephor calls active. Only an address or a command shows from
 * outside which one that is. */
static bool is_surely_served(const struct gen_judge *j, int32_t s)
{
    const struct gen_world *w = j->w;
    const struct gen_service *service = &w->in.services[s];
    int32_t place = gen_place(w, s);
    if (!has_its_base(j, s) || gen_has_hidden_role(j, s))
        return false;
    if (place != GEN_NONE)
        return gen_is(service, TRAIT_ADDRESS) ||
               (!w->instances[s][place].is_self_started && gen_apart(j, s) == 0);
    FOR_EACH_BIT (n, service->members)
        if (!gen_serves_on(w, &w->now, s, n))
            return false;
    return j->records[s].upstream == GEN_BIT(s) && !gen_may_lack_place(j, s);
}

static void check_status(struct gen_judge *j, int32_t s)
{
    struct gen_record *r = &j->records[s];
    bool is_wrong = r->is_served ? gen_has(j->status.down, s) && is_surely_served(j, s)
                                 : !gen_has(j->status.critical, s);
    is_wrong &= !gen_has(j->status.stopped, s) ||
                ((j->status.requested & r->upstream) == 0 &&
                 !gen_is_recent(j, j->event_ms[ON_HALT], STARTED_AGAIN_MS));
    r->is_unseen &= is_wrong && is_unseen(j, s);
    if (!is_wrong || r->is_unseen || j->leader_ms == GEN_NEVER || !gen_is_judged(j, s)) {
        r->misreported_ms = GEN_NEVER;
        return;
    }
    if (is_unseen(j, s))
        r->unseen_ms = j->w->now_ms;
    if (r->misreported_ms == GEN_NEVER || r->misreported_ms < r->served_ms)
        r->misreported_ms = j->w->now_ms;
    if (gen_is_recent(j, r->misreported_ms, REPORTED_MS + gen_notice_ms(j, s) + gen_work_ms(j, s)))
        return;
    r->misreported_ms = GEN_NEVER;
    r->is_unseen = gen_excuse(j, EXCEPTION_UNSEEN, gen_is_recent(j, r->unseen_ms, REPORTED_MS));
    if (!r->is_unseen)
        gen_blame(j, r->is_served ? BREACH_FALSE_OUTAGE : BREACH_HIDDEN_OUTAGE, s, "",
                  r->is_served ? "clients get s%d, and the status says that it is down"
                               : "clients cannot use s%d, and the status is not critical",
                  s + 1);
}

static void check_drain(struct gen_judge *j, int32_t n)
{
    struct gen_node_record *r = &j->nodes[n];
    int64_t left_ms = r->drained_until_ms - j->w->now_ms;
    bool is_drained = gen_has(j->status.drained, n);
    if (r->drained_until_ms == 0 || !j->status.has_leader)
        return;
    r->was_drained |= is_drained;
    bool is_early =
        r->was_drained && !is_drained && left_ms > ENDED_MS && !gen_is_discovered(&j->w->in, n);
    bool is_late = is_drained && -left_ms >= ENDED_MS && !gen_is_recent(j, j->leader_ms, ENDED_MS);
    if ((is_early || is_late) &&
        !gen_excuse(j, EXCEPTION_UNMEASURED_GAP,
                    j->has_restarts && gen_uses(&j->w->in, FEATURE_WRONG_CLOCKS)))
        gen_blame(j, is_early ? BREACH_EARLY_END : BREACH_LATE_END, 0, "",
                  "the drain of n%d %s %lld s %s its end", n + 1, is_early ? "is over" : "goes on",
                  (long long)(is_early ? left_ms : -left_ms) / 1000, is_early ? "before" : "after");
}

/* ---------------------------------------------------------------- forecasts */

/* A forecast assumes that checks fail at once, and that commands take a second. */
void gen_reports_expect(struct gen_judge *j, const struct gen_forecast *forecasts)
{
    int64_t longest_ms = 0;
    FOR_EACH_BIT (s, gen_services(&j->w->in)) {
        int64_t takes_ms = (forecasts[s].is_down ? 0 : forecasts[s].after_ms) +
                           gen_notice_ms(j, s) + 2 * gen_work_ms(j, s);
        j->records[s].forecast = forecasts[s];
        longest_ms = takes_ms > longest_ms ? takes_ms : longest_ms;
    }
    j->forecast_ms = j->w->now_ms + longest_ms + REPORTED_MS;
}

/* Which standby has the last write is not known beforehand. */
static void check_forecast(struct gen_judge *j, int32_t s)
{
    const struct gen_record *r = &j->records[s];
    int32_t place = gen_place(j->w, s);
    FOR_EACH_BIT (other, r->component)
        place = gen_is(&j->w->in.services[other], TRAIT_REPLICATED) ? GEN_NONE : place;
    bool requires_observed = false;
    FOR_EACH_BIT (other, r->upstream)
        requires_observed |= (j->w->in.services[other].required & ~j->records[other].required) != 0;
    if (r->is_served ? !is_surely_served(j, s) : requires_observed)
        return;
    if (r->forecast.is_down == r->is_served)
        gen_blame(j, BREACH_MISPREDICTED, s, r->is_served ? "survives" : "dies",
                  "s%d is %s, against the forecast", s + 1, r->is_served ? "up" : "down");
    else if (r->is_served && place != GEN_NONE && r->forecast.node != GEN_NONE &&
             r->forecast.node != place)
        gen_blame(j, BREACH_MISPREDICTED, s, "elsewhere",
                  "s%d is on n%d, and the forecast said n%d", s + 1, place + 1,
                  r->forecast.node + 1);
}

void gen_reports_look(struct gen_judge *j)
{
    bool is_due = j->w->now_ms >= j->forecast_ms;
    FOR_EACH_BIT (s, gen_services(&j->w->in)) {
        check_status(j, s);
        if (is_due && gen_is_judged(j, s))
            check_forecast(j, s);
    }
    if (is_due)
        j->forecast_ms = GEN_NEVER;
    for (int32_t n = 0; n < j->w->in.nodes; n++)
        check_drain(j, n);
}
