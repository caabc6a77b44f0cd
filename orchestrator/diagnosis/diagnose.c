/* The rules of diagnose.h, in its order. */
#include "orchestrator/diagnosis/diagnose.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/core/verdicts/controllers.h"
#include "orchestrator/core/verdicts/election.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/core/verdicts/partial.h"
#include "orchestrator/core/verdicts/survey.h"
#include "orchestrator/core/verdicts/tally.h"
#include "orchestrator/diagnosis/diagnose_text.h"
#include "orchestrator/diagnosis/lockout.h"
#include "orchestrator/diagnosis/outage.h"

#include <string.h>

enum { MANY_MIN = 3, MANY_MS = 10000, MANY_LOOKS_MAX = 16 };

/* ---------------------------------------------------------------- a controller */

/* cause: of what is said of it, as far as it has one. */
static enum diagnosis_kind kind_of_controller(const struct core *core, uint32_t seat,
                                              enum cause *cause)
{
    const struct controller_state *c = &core->controllers[seat - 1];
    const struct dissent *d = &c->dissent;
    *cause = CAUSE_NONE;
    if (core->is_controller_list_known && !c->is_member)
        return DIAGNOSIS_NONE;
    if (c->presence == PRESENCE_ABSENT || c->is_blind)
        return DIAGNOSIS_CUT_OFF;
    if (c->is_lagging)
        return DIAGNOSIS_ILL;
    *cause = CAUSE_SILENT;
    if (2 * d->lost > d->asked && survey_loses_several(core, seat))
        return DIAGNOSIS_CUT_OFF;
    *cause = d->name > 0 ? CAUSE_NAME : CAUSE_LOCAL;
    return d->name + d->local > 0 ? DIAGNOSIS_ILL : DIAGNOSIS_NONE;
}

static void write_controller(const struct core *core, uint32_t seat, enum cause cause,
                             char line[DIAGNOSIS_SIZE])
{
    const struct controller_state *c = &core->controllers[seat - 1];
    const struct dissent *d = &c->dissent;
    char name[NAME_SIZE];
    const char *who = controllers_name(core, seat, name);
    const char *example = "";
    if (cause == CAUSE_NAME || cause == CAUSE_LOCAL) {
        int32_t check = survey_example(core, seat, cause);
        example = check == NONE ? "" : core_check_id(core, core_check(core, check));
    }
    line[0] = '\0';
    if (c->presence == PRESENCE_ABSENT)
        diagnose_add(
            line, "%s does not reach leader %s; it is disconnected or stopped, or its disk fails",
            who, core->leader_name);
    else if (c->is_blind)
        diagnose_add(line, "%s reports that it cannot check (%s)", who, c->blind_reason);
    else if (c->is_lagging)
        diagnose_add(line, "%s is lagging (%s)", who, c->reason);
    else if (cause == CAUSE_SILENT)
        diagnose_add(line, "%s gets no answer to %d of its %d checks; others do", who, d->lost,
                     d->asked);
    else if (cause == CAUSE_NAME)
        diagnose_add(line,
                     "DNS on %s does not resolve the name in %s; on other controllers it does", who,
                     example);
    else
        diagnose_add(line, "%s cannot run %s; others can", who, example);
}

void diagnose_controller(const struct core *core, uint32_t seat, struct diagnosis *diagnosis)
{
    struct concern concern = {.check = NONE, .node = NONE, .seat = seat};
    *diagnosis = (struct diagnosis){.kind = kind_of_controller(core, seat, &concern.cause)};
    if (diagnosis->kind == DIAGNOSIS_NONE)
        return;
    write_controller(core, seat, concern.cause, diagnosis->evidence);
    diagnose_write_next(core, diagnosis->kind, &concern, diagnosis->next);
}

/* ---------------------------------------------------------------- a node */

static bool is_down(const struct core *core, int32_t node)
{
    return health_of_node(core, node).serving == SERVING_NO ||
           outage_is_open(&core_node(core, node)->outage);
}

static bool is_behind_failed_parents(const struct core *core, int32_t node)
{
    const int32_t *parents = core_node(core, node)->parents;
    if (parents[0] == NONE)
        return false;
    for (int i = 0; i < PARENTS_MAX && parents[i] != NONE; i++)
        if (!is_down(core, parents[i]))
            return false;
    return true;
}

/* Checks that have not failed yet are no sign of life of a node that is known to be down. */
static bool is_behind_parents(const struct core *core, int32_t node, const struct ground *g)
{
    return (g->hear == 0 || (g->ssh_up == 0 && health_find_lost_check(core, node) != NONE)) &&
           is_behind_failed_parents(core, node);
}

/* Only one controller tells anything, and it hears from no node at all. */
static bool is_alone_in_silence(const struct core *core, uint32_t seats)
{
    uint32_t nodes = 0;
    for (int32_t i = 0; i < core_node_count(core); i++) {
        struct ground g = survey_ground(core, i);
        if (g.hear != 0 || (g.lose & ~seats) != 0)
            return false;
        nodes += g.lose != 0;
    }
    return survey_count(seats) == 1 && nodes > 1;
}

/* Nothing comes back from something on the node. */
static enum diagnosis_kind kind_of_lost(const struct core *core, int32_t node)
{
    struct ground g = survey_ground(core, node);
    if (is_behind_parents(core, node, &g))
        return DIAGNOSIS_PARENT;
    if (is_alone_in_silence(core, g.lose))
        return DIAGNOSIS_UNKNOWN;
    return survey_is_dead(&g) ? DIAGNOSIS_DEAD : DIAGNOSIS_NETWORK;
}

static void write_ground(const struct core *core, const struct ground *g, char line[DIAGNOSIS_SIZE])
{
    diagnose_write_answers(core, g->lose, g->part, g->hear & ~g->part, line);
    diagnose_add_ssh(core, g->ssh_up, g->ssh_down, line);
}

static uint32_t cut_off_seats(const struct core *core)
{
    enum cause cause;
    uint32_t seats = 0;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        if (kind_of_controller(core, seat, &cause) == DIAGNOSIS_CUT_OFF)
            seats |= SEAT_BIT(seat);
    return seats;
}

/* What is to be seen of the node as a whole; NONE: nothing, beyond its checks one by one. */
static enum diagnosis_kind kind_of_ground(const struct core *core, int32_t node,
                                          const struct ground *g, uint32_t *seat)
{
    uint32_t off = cut_off_seats(core);
    *seat = 0;
    if ((g->lose != 0 && g->hear == 0) || (g->part != 0 && is_behind_parents(core, node, g)))
        return kind_of_lost(core, node);
    uint32_t lose = g->lose & ~off, part = g->part & ~off;
    *seat = survey_only(lose | part);
    if (*seat != 0 && survey_count(g->hear | g->lose) > 1)
        return DIAGNOSIS_PATH;
    if (lose != 0 || part != 0)
        return DIAGNOSIS_NETWORK;
    return DIAGNOSIS_NONE;
}

/* If all its checks run over SSH, only the fencing shows that more than the login has failed. */
static bool is_switched_off(const struct node *node, const struct ground *g)
{
    return node_is_off(node) && node_is_unreachable(node) && g->hear == 0 && g->ssh_up == 0;
}

/* Nobody works on a node without members: a switch, say. */
static enum diagnosis_kind kind_of_ssh(const struct core *core, int32_t node,
                                       const struct ground *g, uint32_t *seat)
{
    uint32_t down = g->ssh_down & ~cut_off_seats(core);
    *seat = survey_only(down);
    return down == 0 || !survey_has_member(core, node) ? DIAGNOSIS_NONE : DIAGNOSIS_SSH;
}

void diagnose_reach(const struct core *core, int32_t i, struct diagnosis *diagnosis)
{
    struct ground g = survey_ground(core, i);
    struct concern concern = {.check = NONE, .node = i, .cause = CAUSE_SILENT};
    *diagnosis = (struct diagnosis){.kind = kind_of_ground(core, i, &g, &concern.seat)};
    if (diagnosis->kind == DIAGNOSIS_NONE)
        diagnosis->kind = kind_of_ssh(core, i, &g, &concern.seat);
    if (diagnosis->kind == DIAGNOSIS_NONE)
        return;
    write_ground(core, &g, diagnosis->evidence);
    if (diagnosis->kind == DIAGNOSIS_SSH && is_switched_off(core_node(core, i), &g)) {
        diagnosis->kind = DIAGNOSIS_DEAD;
        diagnose_add_clause(diagnosis->evidence, "%s was switched off", core_node(core, i)->name);
    }
    diagnose_write_next(core, diagnosis->kind, &concern, diagnosis->next);
}

void diagnose_node(const struct core *core, int32_t i, struct diagnosis *diagnosis)
{
    const struct node *node = core_node(core, i);
    diagnose_reach(core, i, diagnosis);
    bool is_explained = diagnosis->kind == DIAGNOSIS_SSH
                            ? node->verdict == STATE_UNKNOWN /* its checks run over SSH */
                            : diagnosis->kind != DIAGNOSIS_NONE;
    if (!is_explained && node->verdict != STATE_OK && tally_worst(core, node->checks) != NONE)
        diagnose_check(core, tally_worst(core, node->checks), diagnosis);
}

/* ---------------------------------------------------------------- a check */

/* The cause that most of the bad give; of several the one that tells more, in this order. */
static enum cause most_frequent(const struct check_views *sight)
{
    static const enum cause order[] = {CAUSE_CERTIFICATE, CAUSE_WRONG,  CAUSE_REFUSED,
                                       CAUSE_HUNG,        CAUSE_BROKEN, CAUSE_SLOW,
                                       CAUSE_LOSS,        CAUSE_NAME,   CAUSE_UNREACHABLE,
                                       CAUSE_SILENT,      CAUSE_LOCAL,  CAUSE_REPORTED};
    enum cause best = CAUSE_NONE;
    for (size_t i = 0; i < sizeof(order) / sizeof(order[0]); i++)
        if (survey_count(sight->by_cause[order[i]]) > survey_count(sight->by_cause[best]))
            best = order[i];
    return best;
}

static enum diagnosis_kind kind_of_cause(enum cause cause)
{
    switch (cause) {
    case CAUSE_WRONG:
    case CAUSE_REFUSED:
    case CAUSE_BROKEN:
        return DIAGNOSIS_WRONG;
    case CAUSE_HUNG:
        return DIAGNOSIS_HUNG;
    case CAUSE_SLOW:
        return DIAGNOSIS_SLOW;
    case CAUSE_SILENT:
    case CAUSE_UNREACHABLE:
    case CAUSE_LOSS:
        return DIAGNOSIS_NETWORK;
    case CAUSE_NAME:
        return DIAGNOSIS_NAME;
    case CAUSE_CERTIFICATE:
        return DIAGNOSIS_CERTIFICATE;
    case CAUSE_LOCAL:
        return DIAGNOSIS_ILL;
    case CAUSE_REPORTED:
        return DIAGNOSIS_REPORTED;
    case CAUSE_NONE:
    case CAUSE_COUNT:
        break;
    }
    return DIAGNOSIS_UNKNOWN;
}

/* The network may be the reason when only one sees it so. */
static bool is_of_the_way(enum cause cause)
{
    return survey_is_lost(cause) || cause == CAUSE_REFUSED || cause == CAUSE_BROKEN ||
           cause == CAUSE_HUNG || cause == CAUSE_LOSS;
}

/* Some see it well. */
static enum diagnosis_kind kind_of_split(const struct check_views *sight, enum cause cause)
{
    bool is_one = survey_count(sight->bad) == 1;
    if (is_one && is_of_the_way(cause))
        return DIAGNOSIS_PATH;
    return kind_of_cause(cause);
}

static enum diagnosis_kind kind_of_bad(const struct core *core, int32_t node,
                                       const struct check_views *sight, enum cause cause)
{
    if (sight->good != 0)
        return kind_of_split(sight, cause);
    if (!survey_is_lost(cause))
        return kind_of_cause(cause);
    return node == NONE ? DIAGNOSIS_UNKNOWN : kind_of_lost(core, node);
}

/* Take out the controllers that are themselves the reason. Returns one of those that see it bad; 0:
 * there is none. */
static uint32_t set_odd_aside(const struct core *core, struct check_views *sight)
{
    uint32_t first = 0;
    enum cause cause;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        if ((sight->bad & SEAT_BIT(seat)) == 0 ||
            kind_of_controller(core, seat, &cause) == DIAGNOSIS_NONE)
            continue;
        bool is_its_fault =
            cause == CAUSE_SILENT
                ? ((sight->by_cause[CAUSE_SILENT] | sight->by_cause[CAUSE_UNREACHABLE]) &
                   SEAT_BIT(seat)) != 0
                : (sight->by_cause[cause] & SEAT_BIT(seat)) != 0;
        if (!is_its_fault)
            continue;
        first = first == 0 ? seat : first;
        sight->bad &= ~SEAT_BIT(seat);
        for (enum cause other = CAUSE_NONE; other < CAUSE_COUNT; other++)
            sight->by_cause[other] &= ~SEAT_BIT(seat);
    }
    return first;
}

/* Nobody says anything bad of it now. */
static void diagnose_without_bad(const struct core *core, int32_t number,
                                 const struct check_views *sight, struct diagnosis *diagnosis)
{
    const struct check *check = core_check(core, number);
    struct concern concern = {.check = NONE, .node = NONE, .seat = survey_only(sight->unable)};
    if (check->verdict == STATE_OK || core_is_elsewhere(core, number))
        return;
    bool is_seen =
        (sight->good | sight->waiting) != 0 || core_check_more(core, check)->census.watchers > 0;
    diagnosis->kind = !is_seen && sight->unable != 0 ? DIAGNOSIS_CUT_OFF : DIAGNOSIS_UNKNOWN;
    diagnose_write_views(core, sight, &core_check_more(core, check)->census, diagnosis->evidence);
    if (diagnosis->evidence[0] == '\0')
        text_copy(diagnosis->evidence, DIAGNOSIS_SIZE, _("there is no result yet"));
    diagnose_write_next(core, diagnosis->kind, &concern, diagnosis->next);
}

static void diagnose_partial(const struct core *core, struct concern *concern,
                             struct diagnosis *diagnosis)
{
    const struct check *check = core_check(core, concern->check);
    char name[NAME_SIZE];
    concern->cause = (enum cause)core_check_more(core, check)->partial.cause;
    diagnosis->kind = kind_of_cause(concern->cause);
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        unsigned percent = core_opinion(core, check, seat)->failing_percent;
        if (percent > 0)
            diagnose_add_clause(diagnosis->evidence, "%u %% fail from %s", percent,
                                controllers_name(core, seat, name));
    }
    diagnose_write_next(core, diagnosis->kind, concern, diagnosis->next);
}

void diagnose_check(const struct core *core, int32_t i, struct diagnosis *diagnosis)
{
    const struct check *check = core_check(core, i);
    struct check_views sight = survey_views(core, i);
    struct concern concern = {.check = i, .node = survey_node(core, check)};
    *diagnosis = (struct diagnosis){.kind = DIAGNOSIS_NONE};
    if (election_excuses_check(core, check))
        return;
    if (partial_leads(core, check)) {
        diagnose_partial(core, &concern, diagnosis);
        return;
    }
    if (sight.bad == 0) {
        diagnose_without_bad(core, i, &sight, diagnosis);
        return;
    }
    diagnose_write_views(core, &sight, &core_check_more(core, check)->census, diagnosis->evidence);
    uint32_t odd = set_odd_aside(core, &sight);
    if (sight.bad == 0 && odd != 0) {
        concern.seat = odd;
        diagnosis->kind = kind_of_controller(core, odd, &concern.cause);
    } else {
        concern.cause = most_frequent(&sight);
        concern.seat = survey_only(sight.bad);
        diagnosis->kind = kind_of_bad(core, concern.node, &sight, concern.cause);
        if (check->asks_holder && diagnosis->kind == DIAGNOSIS_WRONG)
            diagnosis->kind = DIAGNOSIS_TAKEN;
        if (cause_is_answer(concern.cause) && !check->asks_holder &&
            diagnose_is_measured(core, concern.check))
            diagnosis->kind = DIAGNOSIS_LIMIT;
        if (sight.good == 0 && survey_is_lost(concern.cause))
            lockout_diagnose(core, &concern, diagnosis);
    }
    if (check->scope == SCOPE_VIP && concern.node == NONE && diagnosis->kind == DIAGNOSIS_UNKNOWN)
        diagnose_add_clause(diagnosis->evidence, "no node holds the address");
    diagnose_write_next(core, diagnosis->kind, &concern, diagnosis->next);
}

/* ---------------------------------------------------------------- a member, everything */

void diagnose_member(const struct core *core, int32_t i, struct diagnosis *diagnosis)
{
    const struct member *member = core_member(core, i);
    int32_t worst = tally_worst(core, member->checks);
    *diagnosis = (struct diagnosis){.kind = DIAGNOSIS_NONE};
    if (election_member_state(core, i) == STATE_OK || core_is_idle(core, i))
        return;
    diagnose_node(core, member->node, diagnosis);
    bool is_of_node = diagnosis->kind == DIAGNOSIS_DEAD || diagnosis->kind == DIAGNOSIS_PARENT ||
                      (core_node(core, member->node)->verdict == STATE_CRITICAL &&
                       tally_checks(core, member->checks).state != STATE_CRITICAL);
    if (!is_of_node && worst != NONE)
        diagnose_check(core, worst, diagnosis);
}

typedef int64_t fallen_fn(const struct core *core, int32_t i); /* since when; NEVER_MS: it is not */

/* A service that is down with what it requires is no further failure. */
static int64_t service_fallen_ms(const struct core *core, int32_t i)
{
    const struct service *s = core_service(core, i);
    for (int32_t base = NONE; core->rules >= RULES_PLANNER &&
                              (base = dependency_next(core, i, DEPENDENCY_REQUIRES, base)) != NONE;)
        if (core_service(core, base)->verdict == STATE_CRITICAL)
            return NEVER_MS;
    return health_of_service(core, i).serving == SERVING_NO ? s->state_since_ms : NEVER_MS;
}

static bool is_many(uint32_t fallen, int32_t count)
{
    return fallen >= MANY_MIN && 2 * fallen > (uint32_t)count;
}

/* Few services are critical, of many: that is seen without a look at them. */
static bool are_few_critical(const struct core *core)
{
    uint32_t critical = 0;
    for (int32_t i = 0; (i = stale_next_critical(core, i)) != NONE; i++)
        critical++;
    return !is_many(critical, core_service_count(core));
}

/* How many fell within MANY_MS: windows that end at the newest falls are looked at, up to one in
 * which there are many, unless all that fell are not. */
static uint32_t most_at_once(const struct core *core, int32_t count, fallen_fn *fallen_ms)
{
    int64_t end_ms = NEVER_MS;
    uint32_t most = 0, all = 0;
    for (int32_t i = 0; i < count; i++)
        all += fallen_ms(core, i) != NEVER_MS;
    if (!is_many(all, count))
        return 0;
    for (int look = 0; look < MANY_LOOKS_MAX; look++) {
        int64_t newest_ms = -1;
        uint32_t found = 0;
        for (int32_t i = 0; i < count; i++)
            if (fallen_ms(core, i) < end_ms && fallen_ms(core, i) > newest_ms)
                newest_ms = fallen_ms(core, i);
        if (newest_ms < 0)
            return most;
        for (int32_t i = 0; i < count; i++)
            found += fallen_ms(core, i) <= newest_ms && fallen_ms(core, i) >= newest_ms - MANY_MS;
        most = found > most ? found : most;
        if (is_many(most, count))
            return most;
        end_ms = newest_ms;
    }
    return most;
}

/* Does somebody see most of what is critical well? */
static bool is_seen_otherwise(const struct core *core)
{
    uint32_t critical[CONTROLLERS_MAX] = {0}, good[CONTROLLERS_MAX] = {0};
    for (int32_t i = 0; i < core_check_count(core); i++) {
        if (check_vote(core_check(core, i)) != STATE_CRITICAL ||
            core_check(core, i)->scope == SCOPE_VIP)
            continue;
        struct check_views sight = survey_views(core, i);
        for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
            critical[seat - 1] += ((sight.good | sight.bad) & SEAT_BIT(seat)) != 0;
            good[seat - 1] += (sight.good & SEAT_BIT(seat)) != 0;
        }
    }
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        if (2 * good[seat - 1] > critical[seat - 1])
            return true;
    return false;
}

void diagnose_all(const struct core *core, struct diagnosis *diagnosis)
{
    struct concern concern = {.check = NONE, .node = NONE};
    int32_t nodes = core_node_count(core), services = core_service_count(core);
    *diagnosis = (struct diagnosis){.kind = DIAGNOSIS_NONE};
    bool may_be_many = is_many(core->critical_nodes + core->silent_nodes, nodes);
    uint32_t fallen_nodes = may_be_many ? most_at_once(core, nodes, outage_failed_ms) : 0;
    uint32_t fallen_services =
        are_few_critical(core) ? 0 : most_at_once(core, services, service_fallen_ms);
    bool are_nodes = is_many(fallen_nodes, nodes);
    if ((!are_nodes && !is_many(fallen_services, services)) || is_seen_otherwise(core))
        return;
    diagnosis->kind = DIAGNOSIS_MANY;
    text_format(diagnosis->evidence, DIAGNOSIS_SIZE,
                _("%u of %d %s became critical within %d s, as seen by all controllers"),
                are_nodes ? fallen_nodes : fallen_services, are_nodes ? nodes : services,
                are_nodes ? _("nodes") : _("services"), MANY_MS / 1000);
    diagnose_write_next(core, DIAGNOSIS_MANY, &concern, diagnosis->next);
}

/* ---------------------------------------------------------------- the journal */

static void write_journal(const struct diagnosis *d, uint8_t *told, const char *object,
                          struct effects *effects)
{
    if (d->kind == DIAGNOSIS_NONE && *told != DIAGNOSIS_NONE)
        journal_add(effects, SEVERITY_INFO, EVENT_DIAGNOSIS, object, "'%s' no longer applies",
                    diagnosis_label((enum diagnosis_kind) * told));
    else if (d->kind != *told)
        journal_add(effects, SEVERITY_WARNING, EVENT_DIAGNOSIS, object, "%s: %s",
                    diagnosis_label(d->kind), d->evidence);
    *told = (uint8_t)d->kind;
}

static void report_node(struct core *core, int32_t i, struct effects *effects)
{
    struct diagnosis d = {.kind = DIAGNOSIS_NONE};
    struct ground g = survey_ground(core, i);
    bool is_lost = g.lose != 0 && g.hear == 0;
    if (is_lost && (is_behind_failed_parents(core, i) ||
                    (survey_is_dead(&g) && survey_count(g.lose) > 1))) /* one alone may be wrong */
        diagnose_node(core, i, &d);
    write_journal(&d, &core_node(core, i)->diagnosis, core_node(core, i)->name, effects);
    core_node(core, i)->is_to_diagnose = false;
}

/* Those of which something was seen; and what is behind others, when there are such. */
static bool report_nodes(struct core *core, struct effects *effects)
{
    int32_t count = core_node_count(core), first = count, last = NONE;
    bool has_parents = false;
    for (int32_t i = 0; (i = core_next_busy_node(core, i)) != NONE; i++)
        has_parents |= core_node(core, i)->is_parent || core_node(core, i)->parents[0] != NONE;
    for (int32_t i = 0; (i = node_set_next(&core->nodes_to_diagnose, i, count)) != NONE; i++) {
        if (!core_node(core, i)->is_to_diagnose)
            continue;
        outage_track(core, i, effects);
        first = last == NONE ? i : first;
        last = i;
    }
    core->nodes_to_diagnose = (struct node_set){{0}};
    bool is_any = last != NONE;
    if (is_any && has_parents) {
        first = 0;
        last = count - 1;
    }
    for (int32_t i = first; i <= last; i++)
        if (core_node(core, i)->is_to_diagnose || core_node(core, i)->parents[0] != NONE)
            report_node(core, i, effects);
    return is_any;
}

static void report_controller(struct core *core, uint32_t seat, struct effects *effects)
{
    struct diagnosis d = {.kind = DIAGNOSIS_NONE};
    enum cause cause;
    char name[NAME_SIZE];
    uint8_t *told = &core->controllers[seat - 1].diagnosis;
    if (kind_of_controller(core, seat, &cause) == *told)
        return;
    diagnose_controller(core, seat, &d);
    write_journal(&d, told, controllers_name(core, seat, name), effects);
}

/* How many are down changes only with verdicts; these are told. Any entry may end a diagnosis. */
void diagnose_report(struct core *core, struct effects *effects)
{
    struct diagnosis d;
    core->is_to_diagnose |= report_nodes(core, effects) || effects == NULL || effects->count > 0 ||
                            core->diagnosis != DIAGNOSIS_NONE;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        report_controller(core, seat, effects);
    if (core->at_ms < journal_next_diagnosis_ms(core))
        return;
    core->is_to_diagnose = false;
    core->diagnosed_ms = core->at_ms;
    diagnose_all(core, &d);
    write_journal(&d, &core->diagnosis, core->name, effects);
}

static enum diagnosis_kind classify(const struct core *core, enum event subject, int32_t i)
{
    struct diagnosis d;
    if (subject == EVENT_CHECK)
        diagnose_check(core, i, &d);
    else if (subject == EVENT_MEMBER)
        diagnose_member(core, i, &d);
    else
        diagnose_node(core, i, &d);
    return d.kind;
}

const struct diagnoser journal_diagnoser = {.classify = classify, .report = diagnose_report};
