/* A failover is counted when it ends: "ok" on another member than before, "failed" otherwise. It
 * may begin and end within one fact, so its beginning is also seen by its date, which the core sets
 * only for some causes. */
#include "orchestrator/status/view/counts.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/stop_request.h"

#include <stdlib.h>
#include <string.h>

const int64_t counts_move_bounds_ms[MOVE_BUCKETS] = {500,   1000,  2000,   5000,     10000,
                                                     30000, 60000, 300000, INT64_MAX};

void counts_close(struct counts *counts)
{
    free(counts->moves);
    free(counts->move_places);
    *counts = (struct counts){0};
}

static const struct move_count never_moved;

const struct move_count *counts_move(const struct counts *counts, int32_t service)
{
    uint32_t place = (uint32_t)service < counts->services ? counts->move_places[service] : 0;
    return place == 0 ? &never_moved : &counts->moves[place - 1];
}

/* NULL: out of memory. */
static struct move_count *move_of(struct counts *counts, const struct core *core, int32_t service)
{
    if (counts->move_places[service] != 0)
        return &counts->moves[counts->move_places[service] - 1];
    if ((counts->move_count & (counts->move_count - 1)) == 0) { /* it is full: 1, 2, 4, ... */
        uint32_t capacity = counts->move_count == 0 ? 1 : 2 * counts->move_count;
        struct move_count *grown = realloc(counts->moves, capacity * sizeof(*grown));
        if (grown == NULL)
            return NULL;
        counts->moves = grown;
    }
    struct move_count *move = &counts->moves[counts->move_count++];
    *move = (struct move_count){.number = service};
    text_copy(move->service, sizeof(move->service), service_name(core_service(core, service)));
    counts->move_places[service] = counts->move_count;
    return move;
}

/* The services have other numbers, and some are gone. */
static void renumber(struct counts *counts, const struct core *core)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < counts->move_count; i++) {
        int32_t number = core_find_service(core, counts->moves[i].service);
        if (number == NONE)
            continue;
        counts->moves[kept] = counts->moves[i];
        counts->moves[kept].number = number;
        counts->move_places[number] = ++kept;
    }
    counts->move_count = kept;
}

void counts_adopt(struct counts *counts, const struct core *core)
{
    uint32_t *places = calloc((size_t)core->shape.services + 1, sizeof(*places));
    if (places == NULL)
        return;
    free(counts->move_places);
    counts->move_places = places;
    counts->services = core->shape.services;
    counts->moves_seen = core->moves;
    counts->open_moves = 0;
    renumber(counts, core);
    for (int32_t i = 0; i < core_service_count(core); i++) {
        const struct service *s = core_service(core, i);
        struct ledger_goal goal = ledger_goal(s);
        bool is_open = ledger_is_moving(s) && goal.origin != NONE;
        bool has_moved = core_service_more(core, s)->moved_ms > 0 || is_open || places[i] != 0;
        struct move_count *move = has_moved ? move_of(counts, core, i) : NULL;
        if (move == NULL)
            continue;
        move->is_open = is_open;
        move->moved_ms = core_service_more(core, s)->moved_ms;
        move->began_ms = move->moved_ms > 0 && ledger_was_moved_by(s, RULE_MOVE) ? move->moved_ms
                                                                                 : goal.since_ms;
        move->from = goal.origin;
        counts->open_moves += is_open;
        if (move->ended_wall_ms == 0 && !is_open)
            move->ended_wall_ms = real_time_date(core, core_service_more(core, s)->moved_ms);
    }
}

static void count_duration(struct counts *counts, int64_t ms)
{
    uint32_t bucket = 0;
    while (ms > counts_move_bounds_ms[bucket])
        bucket++;
    counts->move_durations[bucket]++;
    counts->moves_sum_ms += ms;
}

static void begin_move(struct counts *counts, const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    struct move_count *move = move_of(counts, core, service);
    if (move == NULL)
        return;
    if (!move->is_open)
        move->began_ms = core->at_ms;
    counts->open_moves += !move->is_open;
    move->moved_ms = core_service_more(core, s)->moved_ms;
    move->from = ledger_goal(s).origin;
    move->is_open = true;
}

static void end_move(struct counts *counts, struct move_count *move, const struct core *core,
                     bool is_new)
{
    const struct service *s = core_service(core, move->number);
    if (!move->is_open || ledger_is_moving(s))
        return;
    move->is_open = false;
    counts->open_moves--;
    move->ended_wall_ms = core->wall_ms;
    if (!is_new || stop_request_excuses(core, s))
        return;
    count_duration(counts, age_of_entry(core, move->began_ms).ms);
    if (s->active != NONE && s->active != move->from)
        move->ok++;
    else
        move->failed++;
}

static bool has_begun(const struct counts *counts, const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    const struct move_count *move = counts_move(counts, service);
    struct ledger_goal goal = ledger_goal(s);
    bool is_moving = ledger_is_moving(s) && goal.origin != NONE && goal.member != NONE &&
                     goal.member != goal.origin;
    return core_service_more(core, s)->moved_ms != move->moved_ms || (is_moving && !move->is_open);
}

static void count_moves(struct counts *counts, const struct core *core, bool is_new)
{
    for (int32_t i = 0; counts->moves_seen != core->moves && i < core_service_count(core); i++)
        if (has_begun(counts, core, i))
            begin_move(counts, core, i);
    counts->moves_seen = core->moves;
    for (uint32_t i = 0; i < counts->move_count; i++)
        end_move(counts, &counts->moves[i], core, is_new);
}

static void count_fence(struct counts *counts, const Ephor__Outcome *outcome)
{
    uint32_t i = 0;
    while (i < FENCED_MAX && counts->fences[i].node[0] != '\0' &&
           strcmp(counts->fences[i].node, outcome->node) != 0)
        i++;
    text_copy(counts->fences[i].node, sizeof(counts->fences[i].node),
              i < FENCED_MAX ? outcome->node : "(others)");
    if (outcome->result == EPHOR__RESULT__RESULT_DONE)
        counts->fences[i].ok++;
    else
        counts->fences[i].failed++;
}

static void count_outcome(struct counts *counts, const Ephor__Outcome *outcome)
{
    if ((unsigned)outcome->kind < ORDER_KINDS && (unsigned)outcome->result < RESULTS)
        counts->actions[outcome->kind][outcome->result] += 1 + outcome->n_more_orders;
    if ((int)outcome->kind == ORDER_FENCE)
        count_fence(counts, outcome);
}

void counts_fact(struct counts *counts, const Ephor__Fact *fact, const struct core *core,
                 bool is_new)
{
    counts->facts += is_new;
    counts->leader_changes += is_new && fact->body_case == EPHOR__FACT__BODY_LEADER;
    if (is_new && fact->body_case == EPHOR__FACT__BODY_OUTCOME &&
        fact->outcome->news == PROVIDER_NEWS_NONE)
        count_outcome(counts, fact->outcome);
    if (core != NULL && core->shape.services == counts->services &&
        (counts->open_moves > 0 || counts->moves_seen != core->moves))
        count_moves(counts, core, is_new);
}
