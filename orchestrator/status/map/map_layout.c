/* A layered layout after Sugiyama: assign columns, give long links a slot in each column that they
 * pass, order the slots by the mean position of their neighbours, and straighten the links. */
#include "orchestrator/status/map/map.h"

#include <stdlib.h>
#include <string.h>

enum {
    SWEEPS = 6,
    SMALL_SLOTS = 96, /* up to so many, several initial orders are tried */
    SMALL_STARTS = 8,
    MARGIN = 16,
    COLUMN_GAP = 96,
    BOX_GAP = 12,
    LINK_ROOM = 10, /* height of a slot that a link passes through */
    CHARACTER_WIDTH = 8,
    BOX_WIDTH_MIN = 176,
    SEGMENTS_MAX = MAP_LINKS_MAX + MAP_SLOTS_MAX
};

/* ---------------------------------------------------------------- columns */

static enum map_kind kind_of(const struct map *map, int32_t box)
{
    return (enum map_kind)map_first(map, &map->boxes[box])->kind;
}

/* Boxes are numbered so that dependencies come first. Only a link within a box, or one that closes
 * a cycle, leads to a box that is not earlier; the layout ignores these. */
static bool is_forward(const struct map_link *link)
{
    return link->to < link->from;
}

/* Nodes with services share a column, their parents follow. Services are as close to the nodes as
 * their dependencies allow, and addresses are next to their service. Counted from the nodes. */
static void assign_columns(struct map *map)
{
    int32_t first = 0, used[2 * MAP_BOXES_MAX + 2] = {0}, count = 0;
    for (int32_t i = 0; i < (int32_t)map->box_count; i++)
        map->boxes[i].column = kind_of(map, i) == MAP_NODE ? 0 : -1;
    for (uint32_t i = map->link_count; i-- > 0;) {
        const struct map_link *link = &map->links[i];
        int32_t column = map->boxes[link->from].column + 1;
        if (link->relation == MAP_BEHIND && is_forward(link) &&
            map->boxes[link->to].column < column)
            map->boxes[link->to].column = column;
    }
    for (const struct map_link *link = map->links; link < map->links + map->link_count; link++) {
        int32_t column = map->boxes[link->to].column - 1;
        if (link->relation != MAP_BEHIND && is_forward(link) &&
            map->boxes[link->from].column > column)
            map->boxes[link->from].column = column;
    }
    for (uint32_t i = 0; i < map->box_count; i++)
        first = map->boxes[i].column < first ? map->boxes[i].column : first;
    for (uint32_t i = 0; i < map->box_count; i++)
        used[map->boxes[i].column - first] = 1;
    for (size_t i = 0; i < sizeof(used) / sizeof(used[0]); i++)
        used[i] = used[i] ? count++ : 0;
    for (uint32_t i = 0; i < map->box_count; i++)
        map->boxes[i].column = used[map->boxes[i].column - first];
}

/* The parents of a box of nodes, whatever their order; 0: there are none. */
static uint64_t sign_parents(const struct map *map, int32_t box)
{
    uint64_t sum = 0;
    for (const struct map_link *link = map->links; link < map->links + map->link_count; link++) {
        uint64_t hash = (uint64_t)(link->to + 1) * UINT64_C(0x9e3779b97f4a7c15);
        sum += link->from == box && link->relation == MAP_BEHIND ? hash ^ hash >> 29 : 0;
    }
    return sum;
}

static void assign_groups(struct map *map)
{
    uint64_t parents[MAP_BOXES_MAX];
    for (int32_t i = 0; i < (int32_t)map->box_count; i++) {
        int32_t first = 0;
        parents[i] = sign_parents(map, i);
        while (parents[first] != parents[i] || map->boxes[first].column != map->boxes[i].column)
            first++;
        map->boxes[i].group = parents[i] == 0 ? NONE : first;
    }
}

static void place_columns(struct map *map)
{
    int32_t x = MARGIN;
    memset(map->column_width, 0, sizeof(map->column_width));
    for (const struct map_box *box = map->boxes; box < map->boxes + map->box_count; box++) {
        int32_t width = (int32_t)strlen(box->label) * CHARACTER_WIDTH + 24;
        width = width < BOX_WIDTH_MIN ? BOX_WIDTH_MIN : width;
        if (width > map->column_width[box->column])
            map->column_width[box->column] = width;
    }
    for (int32_t c = 0; c < MAP_BOXES_MAX && map->column_width[c] > 0; c++) {
        map->column_x[c] = x;
        x += map->column_width[c] + COLUMN_GAP;
    }
    map->width = x - COLUMN_GAP + MARGIN;
}

/* ---------------------------------------------------------------- slots */

/* Links with the same target and relation share their slots, which bundles them. NONE: no room. */
static int32_t find_slot(struct map *map, const struct map_link *link, int32_t column, int32_t next)
{
    for (uint32_t i = map->box_count; i < map->slot_count; i++)
        if (map->slots[i].column == column && map->slots[i].target == link->to &&
            map->slots[i].relation == link->relation)
            return (int32_t)i;
    if (map->slot_count == MAP_SLOTS_MAX)
        return NONE;
    map->slots[map->slot_count] = (struct map_slot){column, 0, next, link->to, link->relation};
    return (int32_t)map->slot_count++;
}

/* A link that closes a cycle gets none, and appears only in the table. */
static bool assign_slots(struct map *map)
{
    map->slot_count = map->box_count;
    for (uint32_t i = 0; i < map->box_count; i++)
        map->slots[i] = (struct map_slot){.column = map->boxes[i].column, .next = NONE};
    for (struct map_link *link = map->links; link < map->links + map->link_count; link++) {
        int32_t from = map->boxes[link->from].column, to = map->boxes[link->to].column;
        link->first_slot = from < to ? link->to : NONE;
        for (int32_t column = to - 1; column > from; column--)
            if ((link->first_slot = find_slot(map, link, column, link->first_slot)) == NONE)
                return false;
    }
    return true;
}

struct segment { /* between slots in adjacent columns */
    int32_t left, right;
};

static uint32_t list_segments(const struct map *map, struct segment segments[SEGMENTS_MAX])
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < map->link_count; i++)
        if (map->links[i].first_slot != NONE)
            segments[count++] = (struct segment){map->links[i].from, map->links[i].first_slot};
    for (uint32_t i = map->box_count; i < map->slot_count; i++)
        segments[count++] = (struct segment){(int32_t)i, map->slots[i].next};
    return count;
}

uint32_t map_count_crossings(const struct map *map)
{
    struct segment segments[SEGMENTS_MAX];
    const struct map_slot *s = map->slots;
    uint32_t count = list_segments(map, segments), crossings = 0;
    for (const struct segment *a = segments; a < segments + count; a++)
        for (const struct segment *b = segments; b < a; b++)
            crossings +=
                s[a->left].column == s[b->left].column &&
                (int64_t)(s[a->left].y - s[b->left].y) * (s[a->right].y - s[b->right].y) < 0;
    return crossings;
}

/* ---------------------------------------------------------------- rows */

struct wish {
    int32_t slot;
    int32_t y;              /* the mean of its neighbours */
    int32_t before;         /* its present y, which breaks ties */
    int32_t group, group_y; /* slots of a group stay together, at the mean of their wishes */
};

enum { LEFT = 1, RIGHT = 2 };

static int by_wish(const void *left, const void *right)
{
    const struct wish *a = left, *b = right;
    return a->y != b->y             ? a->y - b->y
           : a->before != b->before ? a->before - b->before
                                    : a->slot - b->slot;
}

static int by_group(const void *left, const void *right)
{
    const struct wish *a = left, *b = right;
    return a->group_y != b->group_y ? a->group_y - b->group_y
           : a->group != b->group   ? a->group - b->group
                                    : by_wish(left, right);
}

static int by_position(const void *left, const void *right)
{
    return ((const struct wish *)left)->before - ((const struct wish *)right)->before;
}

static int32_t half_height(const struct map *map, int32_t slot)
{
    return (slot < (int32_t)map->box_count ? MAP_BOX_HEIGHT + BOX_GAP : LINK_ROOM) / 2;
}

/* The positions closest to the wishes that keep their order without overlap: slots that collide
 * form a block, which moves to the mean of their wishes (pool adjacent violators). */
static void pack(struct map *map, const struct wish *wishes, uint32_t count)
{
    struct block {
        int32_t sum, count;
    } blocks[MAP_SLOTS_MAX];
    int32_t offsets[MAP_SLOTS_MAX], offset = 0;
    uint32_t n = 0;
    for (uint32_t i = 0; i < count; i++) {
        offsets[i] = offset + half_height(map, wishes[i].slot);
        offset = offsets[i] + half_height(map, wishes[i].slot);
        blocks[n++] = (struct block){wishes[i].y - offsets[i], 1};
        for (; n > 1 &&
               blocks[n - 2].sum / blocks[n - 2].count > blocks[n - 1].sum / blocks[n - 1].count;
             n--)
            blocks[n - 2] = (struct block){blocks[n - 2].sum + blocks[n - 1].sum,
                                           blocks[n - 2].count + blocks[n - 1].count};
    }
    for (uint32_t b = 0, i = 0; b < n; b++)
        for (int32_t k = 0; k < blocks[b].count; k++, i++)
            map->slots[wishes[i].slot].y = blocks[b].sum / blocks[b].count + offsets[i];
}

static void join_groups(const struct map *map, struct wish *wishes, uint32_t count)
{
    int32_t sums[MAP_BOXES_MAX] = {0}, counts[MAP_BOXES_MAX] = {0};
    for (struct wish *w = wishes; w < wishes + count; w++) {
        w->group = w->slot < (int32_t)map->box_count ? map->boxes[w->slot].group : NONE;
        if (w->group != NONE) {
            sums[w->group] += w->y;
            counts[w->group]++;
        }
    }
    for (struct wish *w = wishes; w < wishes + count; w++)
        w->group_y = w->group == NONE ? w->y : sums[w->group] / counts[w->group];
}

static void arrange_column(struct map *map, int32_t column, int sides, bool may_reorder)
{
    struct segment segments[SEGMENTS_MAX];
    struct wish wishes[MAP_SLOTS_MAX] = {{0}};
    int32_t sums[MAP_SLOTS_MAX] = {0}, counts[MAP_SLOTS_MAX] = {0};
    uint32_t count = 0;
    for (uint32_t i = list_segments(map, segments); i-- > 0;) {
        const struct segment *s = &segments[i];
        sums[s->right] += (sides & LEFT) != 0 ? map->slots[s->left].y : 0;
        counts[s->right] += (sides & LEFT) != 0;
        sums[s->left] += (sides & RIGHT) != 0 ? map->slots[s->right].y : 0;
        counts[s->left] += (sides & RIGHT) != 0;
    }
    for (int32_t i = 0; i < (int32_t)map->slot_count; i++) {
        int32_t y = map->slots[i].y;
        if (map->slots[i].column == column)
            wishes[count++] = (struct wish){
                .slot = i, .y = counts[i] == 0 ? y : sums[i] / counts[i], .before = y};
    }
    join_groups(map, wishes, count);
    qsort(wishes, count, sizeof(wishes[0]), may_reorder ? by_group : by_position);
    pack(map, wishes, count);
}

static void sweep(struct map *map, int32_t columns, bool is_rightward, int sides, bool may_reorder)
{
    for (int32_t i = 0; i < columns; i++)
        arrange_column(map, is_rightward ? i : columns - 1 - i, sides, may_reorder);
}

/* Another initial order; the same one each time, so that the drawing is stable. */
static void shuffle(struct map *map, uint32_t seed)
{
    for (uint32_t i = 0; i < map->slot_count; i++) {
        seed = seed * 1664525U + 1013904223U;
        map->slots[i].y = (int32_t)(seed >> 20);
    }
}

static void assign_rows(struct map *map)
{
    int32_t best[MAP_SLOTS_MAX] = {0}, columns = 0;
    uint32_t fewest = UINT32_MAX;
    while (columns < MAP_BOXES_MAX && map->column_width[columns] > 0)
        columns++;
    sweep(map, columns, true, 0, true); /* in the order of the configuration */
    int rounds = SWEEPS * (map->slot_count <= SMALL_SLOTS ? SMALL_STARTS : 1);
    for (int round = 0; round < rounds && fewest > 0; round++) {
        bool is_rightward = round % 2 == 1;
        if (round > 0 && round % SWEEPS == 0)
            shuffle(map, (uint32_t)round);
        sweep(map, columns, is_rightward, is_rightward ? LEFT : RIGHT, true);
        uint32_t crossings = map_count_crossings(map);
        for (uint32_t i = 0; crossings < fewest && i < map->slot_count; i++)
            best[i] = map->slots[i].y;
        fewest = crossings < fewest ? crossings : fewest;
    }
    for (uint32_t i = 0; i < map->slot_count; i++)
        map->slots[i].y = best[i];
    for (int round = 0; round < SWEEPS; round++)
        sweep(map, columns, round % 2 == 0, LEFT | RIGHT, false);
}

/* Rows in which no column has anything are removed. */
static void close_gaps(struct map *map)
{
    struct wish rows[MAP_SLOTS_MAX] = {{0}};
    int32_t bottom = MARGIN - BOX_GAP / 2, shift = 0;
    for (int32_t i = 0; i < (int32_t)map->slot_count; i++)
        rows[i] = (struct wish){.slot = i, .y = map->slots[i].y - half_height(map, i)};
    qsort(rows, map->slot_count, sizeof(rows[0]), by_wish);
    for (uint32_t i = 0; i < map->slot_count; i++) {
        struct map_slot *slot = &map->slots[rows[i].slot];
        if (i == 0 || rows[i].y + shift > bottom)
            shift = bottom - rows[i].y;
        slot->y += shift;
        int32_t end = slot->y + half_height(map, rows[i].slot);
        bottom = end > bottom ? end : bottom;
    }
    map->height = bottom + MARGIN - BOX_GAP / 2;
}

bool map_lay_out(struct map *map)
{
    assign_columns(map);
    assign_groups(map);
    if (!assign_slots(map))
        return false;
    place_columns(map);
    assign_rows(map);
    close_gaps(map);
    for (uint32_t i = 0; i < map->box_count; i++) {
        struct map_box *box = &map->boxes[i];
        box->x = map->column_x[box->column];
        box->width = map->column_width[box->column];
        box->y = map->slots[i].y;
    }
    return true;
}
