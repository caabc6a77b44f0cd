#include "orchestrator/machine/recent_moves.h"

#include "orchestrator/base/text.h"

#include <stdlib.h>
#include <string.h>

void moves_close(struct moves *moves)
{
    free(moves->list);
    *moves = (struct moves){.list = NULL};
}

/* NULL: out of memory. */
static struct move *append(struct moves *moves)
{
    if (moves->count == MOVES_MAX)
        memmove(moves->list, moves->list + 1, --moves->count * sizeof(moves->list[0]));
    struct move *list = realloc(moves->list, (moves->count + 1) * sizeof(*list));
    if (list == NULL)
        return NULL;
    moves->list = list;
    return &list[moves->count++];
}

static const char *node_name(const struct core *core, int32_t member)
{
    return core_node(core, core_member(core, member)->node)->name;
}

void moves_note(struct moves *moves, const struct core *core, const struct effects *effects,
                uint64_t index, int64_t wall_ms)
{
    for (uint32_t i = 0; i < effects->moved_count; i++) {
        const struct moved *moved = &effects->moved[i];
        struct move *move = append(moves);
        if (move == NULL)
            return;
        *move = (struct move){.index = index, .wall_ms = wall_ms, .cause = moved->cause};
        text_copy(move->service, NAME_SIZE,
                  service_name(core_service(core, core_member(core, moved->to)->service)));
        text_copy(move->from, NAME_SIZE, node_name(core, moved->from));
        text_copy(move->to, NAME_SIZE, node_name(core, moved->to));
    }
}

uint64_t moves_newest_index(const struct moves *moves)
{
    return moves->count == 0 ? 0 : moves->list[moves->count - 1].index;
}

/* The core dates only the moves that count for its hold-down, and those of single addresses. */
int64_t moves_last_wall_ms(const struct moves *moves, const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    int64_t moved_ms = core_service_more(core, s)->moved_ms;
    for (uint32_t i = moves->count; i-- > 0 && !s->is_spread;)
        if (strcmp(moves->list[i].service, service_name(s)) == 0)
            return moves->list[i].wall_ms;
    return real_time_date(core, moved_ms);
}

bool moves_to_snapshot(const struct moves *moves, Ephor__Snapshot *snapshot)
{
    /* An even number of pointers keeps the messages after them aligned on 32-bit machines. */
    size_t pointers = ((size_t)moves->count / 2 + 1) * 2;
    snapshot->moves = calloc(pointers, sizeof(void *) + sizeof(Ephor__Move));
    if (snapshot->moves == NULL)
        return false;
    Ephor__Move *messages = (void *)(snapshot->moves + pointers);
    for (uint32_t i = 0; i < moves->count; i++) {
        struct move *from = &moves->list[i];
        Ephor__Move *to = snapshot->moves[snapshot->n_moves++] = &messages[i];
        ephor__move__init(to);
        to->index = from->index;
        to->wall_ms = from->wall_ms;
        to->cause = (uint32_t)from->cause;
        to->service = from->service;
        to->from = from->from;
        to->to = from->to;
    }
    return true;
}

void moves_restore(struct moves *moves, const Ephor__Snapshot *snapshot)
{
    moves_close(moves);
    for (size_t i = 0; i < snapshot->n_moves && i < MOVES_MAX; i++) {
        const Ephor__Move *from = snapshot->moves[i];
        struct move move = {
            .index = from->index, .wall_ms = from->wall_ms, .cause = (enum rule)from->cause};
        bool is_valid = from->cause < RULE_COUNT && from->wall_ms >= 0 &&
                        text_copy(move.service, NAME_SIZE, from->service) &&
                        text_copy(move.from, NAME_SIZE, from->from) &&
                        text_copy(move.to, NAME_SIZE, from->to);
        struct move *to = is_valid ? append(moves) : NULL;
        if (to != NULL)
            *to = move;
    }
}
