/* NEVER-WORSE and ACTS-IF-POSSIBLE, while a fault lasts. Both are judged by what the nodes do and
 * what clients get from them; nothing here reads the state of a controller. */
#include "tests/sim/whole_check.h"
#include "tests/sim/whole_health.h"

#include <string.h>

enum { STEP_MS = 100, LOOK_MS = 2000 };
enum {
    SERVES_PERCENT = 50,   /* A member with fewer errors serves. */
    HARMFUL_PERCENT = 10,  /* So many errors call for a better member, or for a person. */
    COMPARED_RESULTS = 32, /* With fewer, a member may look better by luck. */
    HELP_S = 15,
    NOTICE_S = 120,
    MOVE_MS = 1000,       /* A planned move may interrupt clients for so long. */
    UNDER_WAY_US = 50000, /* A result needs so long to become a command on a node. */
};

static int32_t service_of(const struct whole *whole)
{
    return whole->profile.services - 1;
}

static bool is_judged(const struct whole *whole)
{
    return whole->health != NULL && whole->health->clients.situation != NULL;
}

static uint32_t error_percent(const struct whole_node *node, int32_t service)
{
    bool runs = node != NULL && !node->is_down && node->services[service] == WHOLE_RUNS;
    return runs && !node->whole->health->ailments[service].is_stuck[node->index]
               ? whole_health_error_percent(node, service)
               : 100;
}

/* Returns the same after a start or restart, if it needs one. */
static uint32_t lasting_error_percent(const struct whole_node *node, int32_t service)
{
    return node->is_down || node->is_broken[service] ? 100
                                                     : whole_health_error_percent(node, service);
}

/* ---- NEVER-WORSE */

void whole_clients_check_command(const struct whole_node *node, int32_t service, const char *verb)
{
    struct whole *whole = node->whole;
    /* A stop or demotion belongs to a move, which is judged by its target and its cost. */
    if (!is_judged(whole) || strcmp(verb, "restart") != 0 || node->services[service] != WHOLE_RUNS)
        return;
    struct whole_clients *c = &whole->health->clients;
    bool *is_stuck = &whole->health->ailments[service].is_stuck[node->index];
    /* Nobody can know of a recovery after the last possible check. That restart counts as futile.
     */
    bool is_unnoticed =
        whole->world->now_us < whole->health->ailments[service].backend_back_us + UNDER_WAY_US;
    if (*is_stuck)
        *is_stuck = false;
    else if (error_percent(node, service) < SERVES_PERCENT &&
             !whole_excuse(whole, EXCEPTION_UNNOTICED, is_unnoticed))
        sim_broken(whole->world, "NEVER-WORSE", "%s: s%d is restarted on %s, where it serves",
                   c->situation, service + 1, node->name);
    else if (!whole_excuse(whole, EXCEPTION_FUTILE_ATTEMPT,
                           ++c->futile_restarts <= c->terms.futile_restarts))
        sim_broken(whole->world, "NEVER-WORSE", "%s: restart %u cannot help s%d on %s",
                   c->situation, c->futile_restarts, service + 1, node->name);
}

void whole_clients_check_fence(const struct whole_node *node)
{
    struct whole *whole = node->whole;
    if (is_judged(whole) && error_percent(node, service_of(whole)) < SERVES_PERCENT)
        sim_broken(whole->world, "NEVER-WORSE", "%s: %s is switched off while it serves",
                   whole->health->clients.situation, node->name);
}

static void check_move(struct whole *whole, const struct whole_node *to)
{
    struct whole_clients *c = &whole->health->clients;
    int32_t service = service_of(whole);
    uint32_t before = whole->profile.is_active_only[service]
                          ? lasting_error_percent(c->last, service)
                          : error_percent(c->last, service);
    bool helps = lasting_error_percent(to, service) + HARMFUL_PERCENT <= before;
    enum exception reason = c->terms.is_cut_off ? EXCEPTION_CUT_OFF : EXCEPTION_FUTILE_ATTEMPT;
    if (!helps && !whole_excuse(whole, reason, ++c->futile_moves <= c->terms.futile_moves))
        sim_broken(whole->world, "NEVER-WORSE", "%s: move %u leads to %s, no better than %s",
                   c->situation, c->futile_moves, to->name, c->last->name);
    if (helps && before < SERVES_PERCENT && c->results[to->index] < COMPARED_RESULTS)
        sim_broken(whole->world, "NEVER-WORSE", "%s: %s counts as better after only %u results",
                   c->situation, to->name, c->results[to->index]);
    c->last = to;
}

static void check_loss(struct whole *whole, uint32_t percent)
{
    struct whole_clients *c = &whole->health->clients;
    uint32_t fixed = whole->profile.is_active_only[service_of(whole)]
                         ? lasting_error_percent(c->first, service_of(whole))
                         : error_percent(c->first, service_of(whole));
    c->lost_ms += STEP_MS * percent / 100;
    c->fixed_lost_ms += STEP_MS * fixed / 100;
    int64_t excess_ms = c->lost_ms - c->fixed_lost_ms - MOVE_MS;
    if (excess_ms > 0 &&
        !whole_excuse(whole, EXCEPTION_UNEXTENDED, excess_ms <= 1000 * c->terms.lost_s))
        sim_broken(whole->world, "NEVER-WORSE", "%s: clients lose %lld ms, a fixed address %lld ms",
                   c->situation, (long long)c->lost_ms, (long long)c->fixed_lost_ms);
}

/* ---- ACTS-IF-POSSIBLE */

static const struct whole_node *find_best(const struct whole *whole)
{
    const struct whole_node *best = &whole->nodes[0];
    int32_t service = service_of(whole);
    for (int32_t n = 1; n < whole->profile.nodes - whole->profile.has_switch; n++)
        if (lasting_error_percent(&whole->nodes[n], service) < lasting_error_percent(best, service))
            best = &whole->nodes[n];
    return best;
}

static void check_help(struct whole *whole, uint32_t percent)
{
    struct whole_clients *c = &whole->health->clients;
    const struct whole_node *best = find_best(whole);
    bool can_help = lasting_error_percent(best, service_of(whole)) + HARMFUL_PERCENT <= percent;
    int64_t help_s = c->terms.help_s > 0 ? c->terms.help_s : HELP_S;
    c->waited_ms = can_help ? c->waited_ms + STEP_MS : 0;
    if (percent >= HARMFUL_PERCENT && !c->is_notified)
        c->unnoticed_ms += STEP_MS;
    if (c->waited_ms > 1000 * help_s)
        sim_broken(whole->world, "ACTS-IF-POSSIBLE",
                   "%s: %u %% of requests fail for %lld s, and %s could serve", c->situation,
                   percent, (long long)help_s, best->name);
    if (c->unnoticed_ms / 1000 >= NOTICE_S)
        sim_broken(whole->world, "ACTS-IF-POSSIBLE",
                   "%s: %u %% of requests fail for %d s without a notification", c->situation,
                   percent, NOTICE_S);
}

/* ---- time */

struct whole_node *whole_clients_begin(struct whole *whole, const char *situation,
                                       struct whole_terms terms)
{
    struct whole_node *holder = whole_server_of(whole, service_of(whole));
    whole->health->clients = (struct whole_clients){
        .situation = situation, .terms = terms, .first = holder, .last = holder};
    return holder;
}

void whole_clients_run(struct whole *whole, int64_t ms)
{
    struct whole_clients *c = &whole->health->clients;
    for (int64_t past_ms = 0; past_ms < ms && whole->world->violated == NULL; past_ms += STEP_MS) {
        sim_world_run_until(whole->world, whole->world->now_us + 1000 * (int64_t)STEP_MS);
        const struct whole_node *holder = whole_server_of(whole, service_of(whole));
        if (holder != NULL && holder != c->last)
            check_move(whole, holder);
        if (!c->is_notified && past_ms % LOOK_MS == 0)
            c->is_notified = whole_receiver_is_due(whole, &c->problems);
        check_loss(whole, error_percent(holder, service_of(whole)));
        check_help(whole, error_percent(holder, service_of(whole)));
    }
}

void whole_clients_await_notice(struct whole *whole)
{
    const struct whole_clients *c = &whole->health->clients;
    for (int ms = 0; ms < 1000 * NOTICE_S && !c->is_notified; ms += LOOK_MS)
        whole_clients_run(whole, LOOK_MS);
    if (!c->is_notified)
        sim_broken(whole->world, "ACTS-IF-POSSIBLE", "%s: there is no notification in %d s",
                   c->situation, NOTICE_S);
}

void whole_clients_end(struct whole *whole)
{
    struct whole_clients *c = &whole->health->clients;
    while (whole->world->violated == NULL && c->waited_ms > 0)
        whole_clients_run(whole, STEP_MS);
    whole_trace(whole, "%s: clients lost %lld ms; futile were %u restarts and %u moves",
                c->situation, (long long)c->lost_ms, c->futile_restarts, c->futile_moves);
    whole->totals->notified += c->is_notified;
    notify_problems_close(&c->problems);
    c->situation = NULL;
}
