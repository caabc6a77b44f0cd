/* A sketch of what a controller observes. No check really runs: when the truth changes, the opinion
 * follows after the time that the schedule and the retries would need. They outlast a brief fault.
 */
#include "tests/generated/cluster/core_cluster.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/verdicts/verdict.h"

#include <string.h>

enum { CHECKS = GEN_NODES * (2 * GEN_SERVICES + 2) };
enum { RETRY_MS = 500, TIMEOUT_MS = 5000, RECHECK_MS = 100, LOST_MS = 1000, LOGIN_MS = 200 };
enum { READING_MS = 2000, REFRESH_MS = 20000, ASYNCHRONOUS_REFRESH_MS = 10000 };

struct result {
    enum state state;
    Ephor__Cause cause;
};

static struct {
    uint64_t policy_index;
    struct sketched_check {
        int32_t service, node; /* A check of a node has no service. */
        bool is_monitor, is_of_fence, is_told, is_asked;
        struct result told, pending;
        int64_t due_ms;
    } checks[CHECKS];
    struct {
        bool is_told, is_reached, is_due_reached;
        uint32_t boots;
        int64_t due_ms;
    } nodes[GEN_NODES];
    struct reader {
        char written[GEN_NODES][2][GEN_POSITION_SIZE]; /* as a primary: now, and a round ago */
        int64_t written_ms[GEN_NODES][2];
        int64_t due_ms, reported_ms;
        uint64_t changes;
        int repeats;
        bool has_reported;
    } readers[GEN_SERVICES];
} checker;

void core_checker_open(void)
{
    memset(&checker, 0, sizeof(checker));
    for (int32_t n = 0; n < GEN_NODES; n++)
        checker.nodes[n].due_ms = GEN_NEVER;
}

/* ---------------------------------------------------------------- checks */

/* An id is like s1/n2/s1http, s1/n2/s1agent, node/n2/ping or node/n2/fence-power. */
static void adopt(const struct core *core)
{
    checker.policy_index = core->policy_index;
    for (int32_t i = 0; i < core_check_count(core); i++) {
        const char *id = core_check_id(core, core_check(core, i));
        checker.checks[i] =
            (struct sketched_check){.service = id[0] == 's' ? id[1] - '1' : GEN_NONE,
                                    .node = strchr(id, '/')[2] - '1',
                                    .is_monitor = strstr(id, "agent") != NULL,
                                    .is_of_fence = id[0] != 's' && strstr(id, "ping") == NULL,
                                    .due_ms = GEN_NEVER};
    }
}

/* This is what checks/agent.c makes of the status, and of the role that the member should have. */
static struct result monitor(const struct core_cluster *c, int32_t i)
{
    const struct sketched_check *check = &checker.checks[i];
    const struct core *core = c->machine.core;
    const struct gen_service *settings = &c->w->in.services[check->service];
    int32_t member = core_check(core, i)->target;
    const struct service *service = core_service(core, core_member(core, member)->service);
    const Ephor__Service *former = former_definition_of(&c->machine, member);
    int status =
        gen_monitor(c->w, check->service, check->node,
                    former == NULL ? settings->definition : core_actor_read_definition(former));
    if (!gen_has(c->w->lasting.reached[0], check->node))
        return (struct result){STATE_UNKNOWN, EPHOR__CAUSE__CAUSE_SILENT};
    if (status != 0 && status != 8)
        return (struct result){STATE_CRITICAL, status == GEN_MONITOR_HANGS
                                                   ? EPHOR__CAUSE__CAUSE_HUNG
                                                   : EPHOR__CAUSE__CAUSE_WRONG};
    bool is_active = gen_is_active(c->w, check->service, check->node);
    if (!gen_is_exclusive(settings) || service->phase != PHASE_STEADY || service->active == NONE ||
        is_active == (service->active == member))
        return (struct result){STATE_OK, EPHOR__CAUSE__CAUSE_NONE};
    return (struct result){is_active ? STATE_WARNING : STATE_CRITICAL, EPHOR__CAUSE__CAUSE_WRONG};
}

static struct result observe(const struct core_cluster *c, int32_t i)
{
    static const Ephor__Cause causes[] = {[ANSWER_OK] = EPHOR__CAUSE__CAUSE_NONE,
                                          [ANSWER_ERROR] = EPHOR__CAUSE__CAUSE_WRONG,
                                          [ANSWER_REFUSED] = EPHOR__CAUSE__CAUSE_REFUSED,
                                          [ANSWER_HUNG] = EPHOR__CAUSE__CAUSE_HUNG,
                                          [ANSWER_SILENT] = EPHOR__CAUSE__CAUSE_SILENT};
    const struct sketched_check *check = &checker.checks[i];
    if (check->is_monitor)
        return monitor(c, i);
    enum gen_answer answer = gen_ask(c->w, &c->w->lasting, 0, check->service, check->node);
    if (check->is_of_fence)
        answer =
            gen_has(c->w->now.machines[check->node], ON_FENCE_FAILS) ? ANSWER_ERROR : ANSWER_OK;
    return (struct result){answer == ANSWER_OK ? STATE_OK : STATE_CRITICAL, causes[answer]};
}

static bool is_same(struct result a, struct result b)
{
    return a.state == b.state && a.cause == b.cause;
}

/* A check that the core doubts, as after a start, runs at once. */
static int64_t notice_ms(const struct core_cluster *c, int32_t i, struct result result)
{
    const struct sketched_check *check = &checker.checks[i];
    int64_t interval_ms =
        check->service == GEN_NONE ? 5000 : c->w->in.services[check->service].interval_ms;
    interval_ms /= interval_ms > 10000 && !check->is_monitor ? 4 : 1;
    bool is_prompt = !check->is_told || check->is_asked || core_is_doubted(c->machine.core, i);
    bool times_out = result.state == STATE_CRITICAL && (result.cause == EPHOR__CAUSE__CAUSE_HUNG ||
                                                        result.cause == EPHOR__CAUSE__CAUSE_SILENT);
    int64_t wait_ms =
        is_prompt ? 0 : interval_ms - (c->w->now_ms + 1700 * (int64_t)i) % interval_ms;
    return wait_ms + (times_out ? TIMEOUT_MS : 0) + (result.state == STATE_OK ? 1 : 2) * RETRY_MS;
}

static void report_opinion(struct core_cluster *c, int32_t i)
{
    struct sketched_check *check = &checker.checks[i];
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Opinions opinions = EPHOR__OPINIONS__INIT;
    Ephor__OpinionChange change = EPHOR__OPINION_CHANGE__INIT, *changes = &change;
    check->told = check->pending;
    check->is_told = true;
    check->due_ms = GEN_NEVER;
    change.check = (uint32_t)i;
    change.state = (Ephor__State)check->told.state;
    change.cause = check->told.cause;
    change.text = TEXT(check->told.state == STATE_OK ? "it works" : "it fails");
    opinions.controller = 1;
    opinions.policy_index = checker.policy_index;
    opinions.changes = &changes;
    opinions.n_changes = 1;
    fact.body_case = EPHOR__FACT__BODY_OPINIONS;
    fact.opinions = &opinions;
    core_cluster_take(c, &fact);
}

/* Known results keep their schedule, which is the harder case for the core. */
void core_checker_note_effects(const struct core *core, const struct effects *effects)
{
    for (uint32_t i = 0; i < effects->touched_count; i++) {
        int32_t check = (int32_t)effects->touched[i];
        if (check < core_check_count(core) && checker.checks[check].told.state == STATE_UNKNOWN)
            checker.checks[check].is_asked |= verdict_is_outdated(core, check);
    }
}

static int64_t follow_check(struct core_cluster *c, int32_t i, bool rechecks)
{
    struct sketched_check *check = &checker.checks[i];
    const struct core *core = c->machine.core;
    struct result result = observe(c, i);
    int64_t now_ms = c->w->now_ms;
    bool is_news = !check->is_told || !is_same(result, check->told) ||
                   !core_opinion(core, core_check(core, i), 1)->is_known;
    if (!is_same(result, check->pending))
        check->due_ms = GEN_NEVER;
    check->pending = result;
    if (is_news)
        check->due_ms = core_cluster_earlier(check->due_ms, now_ms + notice_ms(c, i, result));
    else if (rechecks && result.state != STATE_OK)
        check->due_ms = core_cluster_earlier(check->due_ms, now_ms + RECHECK_MS);
    check->is_asked = false;
    if (check->due_ms <= now_ms)
        report_opinion(c, i);
    return check->due_ms;
}

/* ---------------------------------------------------------------- the reach of nodes */

static int64_t follow_node(struct core_cluster *c, int32_t n)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Reach reach = EPHOR__REACH__INIT;
    char name[16], boot[24];
    bool is_reached = core_cluster_reaches(c, n);
    int64_t *due_ms = &checker.nodes[n].due_ms;
    if (checker.nodes[n].is_told && checker.nodes[n].is_reached == is_reached &&
        (!is_reached || checker.nodes[n].boots == c->w->boots[n]))
        return *due_ms = GEN_NEVER;
    if (checker.nodes[n].is_due_reached != is_reached)
        *due_ms = GEN_NEVER;
    checker.nodes[n].is_due_reached = is_reached;
    *due_ms = core_cluster_earlier(*due_ms, c->w->now_ms + (is_reached ? LOGIN_MS : LOST_MS));
    if (*due_ms > c->w->now_ms)
        return *due_ms;
    checker.nodes[n].is_told = true;
    checker.nodes[n].is_reached = is_reached;
    checker.nodes[n].boots = c->w->boots[n];
    text_format(name, sizeof(name), "n%d", n + 1);
    text_format(boot, sizeof(boot), "b%d-%u", n, c->w->boots[n]);
    reach.controller = 1;
    reach.node = name;
    reach.reachable = is_reached;
    reach.text = TEXT(is_reached ? "" : "no answer");
    if (is_reached) { /* No node here makes promises. */
        reach.boot = boot;
        reach.guard = EPHOR__GUARD__GUARD_NFT;
        reach.promising = gen_uses(&c->w->in, FEATURE_SHELL) ? EPHOR__PROMISING__PROMISING_NONE
                                                             : EPHOR__PROMISING__PROMISING_BLOCKED;
    }
    fact.body_case = EPHOR__FACT__BODY_REACH;
    fact.reach = &reach;
    core_cluster_take(c, &fact);
    return *due_ms = GEN_NEVER;
}

bool core_checker_has_logged_in(const struct core_cluster *c, int32_t node)
{
    return core_cluster_reaches(c, node) && checker.nodes[node].is_reached &&
           checker.nodes[node].boots == c->w->boots[node];
}

/* ---------------------------------------------------------------- positions */

/* As in actor/positions.c, standbys are compared with the primary of the previous round. */
static void read_position(struct core_cluster *c, int32_t s, int32_t n, bool is_ordered,
                          Ephor__MemberPosition *member, char text[GEN_POSITION_SIZE])
{
    struct reader *reader = &checker.readers[s];
    int64_t now_ms = c->w->now_ms;
    text[0] = '\0';
    memcpy(reader->written[n][1], reader->written[n][0], GEN_POSITION_SIZE);
    reader->written_ms[n][1] = reader->written_ms[n][0];
    if (!core_cluster_reaches(c, n) || gen_data_position(c->w, 0, s, n, text) != 0)
        member->problem = TEXT("it does not answer");
    if (core_cluster_reaches(c, n))
        member->server = gen_data_state(c->w, s, n);
    if (text_starts_with(text, "primary")) {
        memcpy(reader->written[n][0], text, GEN_POSITION_SIZE);
        reader->written_ms[n][0] = now_ms;
    }
    member->position = text;
    member->written = reader->written[n][!is_ordered];
    member->written_age_ms =
        member->written[0] == '\0' ? 0 : now_ms - reader->written_ms[n][!is_ordered];
}

/* A change is reported twice, because the core compares consecutive reports. */
void core_checker_read_positions(struct core_cluster *c, int32_t s, uint64_t order)
{
    struct reader *reader = &checker.readers[s];
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Positions report = EPHOR__POSITIONS__INIT;
    Ephor__MemberPosition members[GEN_NODES], *list[GEN_NODES];
    char service[16], names[GEN_NODES][16], texts[GEN_NODES][GEN_POSITION_SIZE];
    FOR_EACH_BIT (n, c->w->in.services[s].members) {
        ephor__member_position__init(list[report.n_members++] = &members[n]);
        text_format(members[n].node = names[n], sizeof(names[n]), "n%d", n + 1);
        read_position(c, s, n, order != 0, &members[n], texts[n]);
    }
    reader->due_ms = c->w->now_ms + READING_MS;
    bool is_stalled =
        gen_has(c->w->now.cluster, ON_STALL) || gen_has(c->w->now.cluster, ON_SITE_CUT);
    reader->repeats =
        order != 0 || is_stalled || reader->changes != c->w->changes ? 2 : reader->repeats - 1;
    reader->changes = c->w->changes;
    int64_t refresh_ms =
        gen_is(&c->w->in.services[s], TRAIT_SYNCHRONOUS) ? REFRESH_MS : ASYNCHRONOUS_REFRESH_MS;
    if (reader->has_reported && reader->repeats <= 0 &&
        c->w->now_ms < reader->reported_ms + refresh_ms)
        return;
    reader->reported_ms = c->w->now_ms;
    reader->has_reported = true;
    text_format(service, sizeof(service), "s%d", s + 1);
    report.controller = 1;
    report.service = service;
    report.order = order;
    report.term = c->term;
    report.members = list;
    fact.body_case = EPHOR__FACT__BODY_POSITIONS;
    fact.positions = &report;
    core_cluster_take(c, &fact);
}

int64_t core_checker_work(struct core_cluster *c)
{
    int64_t due_ms = GEN_NEVER;
    bool rechecks = c->has_rechecks;
    c->has_rechecks = false;
    if (checker.policy_index != c->machine.core->policy_index) {
        adopt(c->machine.core);
        for (int32_t n = 0; n < GEN_NODES; n++)
            checker.nodes[n].is_told &= n < c->w->in.nodes - 1; /* The last one may be new. */
    }
    for (int32_t n = 0; n < core_node_count(c->machine.core); n++)
        due_ms = core_cluster_earlier(due_ms, follow_node(c, n));
    for (int32_t i = 0; i < core_check_count(c->machine.core); i++)
        due_ms = core_cluster_earlier(due_ms, follow_check(c, i, rechecks));
    FOR_EACH_BIT (s, gen_services(&c->w->in)) {
        if (!gen_is(&c->w->in.services[s], TRAIT_REPLICATED))
            continue;
        if (checker.readers[s].due_ms <= c->w->now_ms)
            core_checker_read_positions(c, s, 0);
        due_ms = core_cluster_earlier(due_ms, checker.readers[s].due_ms);
    }
    return due_ms;
}
