#include "orchestrator/status/view/moves.h"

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
    if (moves->count > 0 && moves->list[moves->count - 1].index >= index)
        return; /* a restarted quorum process repeats entries */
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
