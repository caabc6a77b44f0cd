/* The dependency map, in four steps: the graph of the selected objects (map_graph.c), boxes for
 * similar objects (map_boxes.c), their positions (map_layout.c), and the drawing (map_svg.c).
 * Edges lead from an object to what it depends on, and are drawn from left to right. */
#ifndef STATUS_MAP_MAP_H
#define STATUS_MAP_MAP_H

#include "orchestrator/status/pages/page_writer.h"

enum {
    MAP_BOXES_MAX = 128, /* whatever the size of the policy */
    MAP_LINKS_MAX = 384,
    MAP_SLOTS_MAX = 1024,
    MAP_LABEL_MAX = 28,  /* characters */
    MAP_BOX_HEIGHT = 44, /* pixels */
};

enum map_kind { MAP_VIP, MAP_SERVICE, MAP_NODE };

enum map_relation {
    MAP_REQUIRES, /* these five are ties, in the order of enum dependency_kind */
    MAP_AFTER,
    MAP_TOGETHER,
    MAP_APART,
    MAP_INHIBITED_BY,
    MAP_ADDRESS_OF,
    MAP_ACTIVE_ON,
    MAP_STANDBY_ON,
    MAP_BEHIND, /* parents */
    MAP_RELATIONS
};

struct map_edge {
    int32_t to;
    uint8_t relation;
};

struct map_object {
    const char *name;
    int32_t index; /* in the core */
    uint32_t first_edge, edge_count;
    uint8_t kind, state;
    bool is_seed;     /* the filter matches it */
    bool is_selected; /* it is a seed, depends on one, or one depends on it */
    bool is_hub;      /* another selected object of its kind depends on it */
    uint64_t signature;
    int32_t box;
    uint32_t row; /* in the table */
};

struct map_box { /* one object, or several similar ones */
    int32_t first;
    uint32_t count;
    int32_t column;
    int32_t group;       /* of nodes: the first box with the same parents; NONE without parents */
    int32_t x, y, width; /* y: of its middle */
    char label[MAP_LABEL_MAX + 8];
};

struct map_link { /* all edges of one relation between two boxes */
    int32_t from, to;
    uint8_t relation;
    int32_t first_slot; /* right of `from`; follow `next` to the box `to` */
};

/* A place in a column: of a box (the first box_count slots), or of links that pass through. */
struct map_slot {
    int32_t column, y;
    int32_t next; /* NONE for a box */
    int32_t target;
    uint8_t relation;
};

struct map {
    const struct view *view;
    struct map_object *objects; /* addresses, services, nodes */
    struct map_edge *edges;
    int32_t *order; /* the selected objects, each after those that it depends on */
    uint32_t object_count, edge_count, selected_count, seed_count;
    int32_t focus; /* the only seed; NONE */
    struct map_box boxes[MAP_BOXES_MAX];
    struct map_link links[MAP_LINKS_MAX];
    struct map_slot slots[MAP_SLOTS_MAX];
    uint32_t box_count, link_count, slot_count;
    int32_t column_x[MAP_BOXES_MAX], column_width[MAP_BOXES_MAX];
    int32_t width, height;
};

/* The graph of the objects that a request selects. NULL: out of memory. */
struct map *map_new(const struct view *view, const struct page_request *request);
void map_free(struct map *map);

/* Combine as few objects as necessary for a readable drawing, lay it out, and number the rows of
 * the table. */
void map_arrange(struct map *map);

/* Assign positions to the boxes and links. False: they need too many slots. */
bool map_lay_out(struct map *map);

/* The number of crossings of the laid out links. */
uint32_t map_count_crossings(const struct map *map);

void map_draw(struct page *p, const struct map *map);

/* Words, for the drawing and for its table. */
void put_map_relation(struct page *p, enum map_relation relation);
void put_map_kind(struct page *p, enum map_kind kind, uint32_t count);

static inline const struct map_object *map_first(const struct map *map, const struct map_box *box)
{
    return &map->objects[box->first];
}

#endif
