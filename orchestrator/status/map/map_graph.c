/* The objects of the policy as a graph, and the part of it that a request selects. All steps take
 * linear time. */
#include "orchestrator/status/map/map.h"

#include "orchestrator/status/pages/page_list.h"

#include <stdlib.h>

static int32_t service_object(const struct core *core, int32_t service)
{
    return core_vip_count(core) + service;
}

static int32_t node_object(const struct core *core, int32_t node)
{
    return core_vip_count(core) + core_service_count(core) + node;
}

/* ---------------------------------------------------------------- the graph */

static void add_object(struct map *map, enum map_kind kind, int32_t index, const char *name,
                       enum state state)
{
    map->objects[map->object_count++] = (struct map_object){.name = name,
                                                            .index = index,
                                                            .first_edge = map->edge_count,
                                                            .kind = (uint8_t)kind,
                                                            .state = (uint8_t)state};
}

/* From the newest object. */
static void add_edge(struct map *map, int32_t to, enum map_relation relation)
{
    map->edges[map->edge_count++] = (struct map_edge){to, (uint8_t)relation};
    map->objects[map->object_count - 1].edge_count++;
}

static void add_vip(struct map *map, int32_t i)
{
    const struct vip *vip = core_vip(map->view->core, i);
    bool is_well = view_vip_is_in_place(map->view, vip);
    add_object(map, MAP_VIP, i, vip->name, is_well ? STATE_OK : STATE_WARNING);
    if (vip->service != NONE)
        add_edge(map, service_object(map->view->core, vip->service), MAP_ADDRESS_OF);
}

static uint32_t count_ties(const struct core *core, const struct service *s)
{
    const struct tie *ties = core_service_more(core, s)->ties;
    uint32_t count = 0;
    while (count < DEPENDENCIES_MAX && ties[count].kind != DEPENDENCY_NONE)
        count++;
    return count;
}

/* "apart" is mutual; if both services have it, the first one gets the edge. */
static bool is_mirrored(const struct core *core, int32_t service, const struct tie *tie)
{
    const struct service *other = core_service(core, tie->other);
    const struct tie *ties = core_service_more(core, other)->ties;
    if (tie->kind != DEPENDENCY_APART || tie->other > service)
        return false;
    for (uint32_t i = count_ties(core, other); i-- > 0;)
        if (ties[i].kind == DEPENDENCY_APART && ties[i].other == service)
            return true;
    return false;
}

static void add_service(struct map *map, int32_t i)
{
    _Static_assert(DEPENDENCY_INHIBITED_BY - DEPENDENCY_REQUIRES == MAP_INHIBITED_BY, "same order");
    const struct core *core = map->view->core;
    const struct service *s = core_service(core, i);
    const struct tie *ties = core_service_more(core, s)->ties;
    add_object(map, MAP_SERVICE, i, service_name(s), view_service_state(map->view, i));
    for (uint32_t k = 0, count = count_ties(core, s); k < count; k++)
        if (!is_mirrored(core, i, &ties[k]))
            add_edge(map, service_object(core, ties[k].other),
                     (enum map_relation)(ties[k].kind - DEPENDENCY_REQUIRES));
    for (int32_t m = s->member_first; m < s->member_first + s->member_count; m++)
        add_edge(map, node_object(core, core_member(core, m)->node),
                 core_is_active(core, m) ? MAP_ACTIVE_ON : MAP_STANDBY_ON);
}

static void add_node(struct map *map, int32_t i)
{
    const struct node *node = core_node(map->view->core, i);
    add_object(map, MAP_NODE, i, node->name, view_node_state(map->view, i));
    for (size_t k = 0; k < PARENTS_MAX && node->parents[k] != NONE; k++)
        add_edge(map, node_object(map->view->core, node->parents[k]), MAP_BEHIND);
}

static size_t count_edges_max(const struct core *core)
{
    size_t count = (size_t)core->shape.vips + core->shape.members + PARENTS_MAX * core->shape.nodes;
    for (int32_t i = 0; i < core_service_count(core); i++)
        count += count_ties(core, core_service(core, i));
    return count;
}

/* ---------------------------------------------------------------- order */

struct visit {
    int32_t object;
    uint32_t edge; /* the next one to follow */
};

/* Depth first, without recursion. Different relations can form a cycle; its last edge is ignored.
 */
static bool sort_objects(struct map *map)
{
    struct visit *stack = calloc(map->object_count + 1, sizeof(*stack));
    bool *is_visited = calloc(map->object_count + 1, sizeof(*is_visited));
    uint32_t count = 0;
    for (int32_t i = 0; stack != NULL && is_visited != NULL && i < (int32_t)map->object_count;
         i++) {
        uint32_t depth = 0;
        if (!is_visited[i])
            stack[depth++] = (struct visit){i, 0};
        while (depth > 0) {
            struct visit *top = &stack[depth - 1];
            const struct map_object *object = &map->objects[top->object];
            is_visited[top->object] = true;
            if (top->edge == object->edge_count) {
                map->order[count++] = stack[--depth].object;
                continue;
            }
            int32_t to = map->edges[object->first_edge + top->edge++].to;
            if (!is_visited[to])
                stack[depth++] = (struct visit){to, 0};
        }
    }
    free(stack);
    free(is_visited);
    return count == map->object_count;
}

/* ---------------------------------------------------------------- selection */

static bool is_seed(const struct map *map, const struct map_object *object,
                    const struct page_request *request)
{
    if (request->node[0] != '\0' &&
        (object->kind != MAP_NODE || !list_fits(request->node, object->name)))
        return false;
    return list_fits(request->state, state_name((enum state)object->state)) &&
           (list_fits(request->service, object->name) ||
            (object->kind == MAP_VIP && request->service[0] != '!' &&
             list_fits(request->service, core_vip(map->view->core, object->index)->address)));
}

enum { ABOVE = 1, BELOW = 2, NEXT_TO = 4 }; /* a seed */

/* "apart" is no dependency: it selects the other service, and nothing behind it. */
static void spread_marks(const struct map *map, int32_t i, uint8_t *marks)
{
    const struct map_object *object = &map->objects[i];
    for (uint32_t k = 0; k < object->edge_count; k++) {
        const struct map_edge *edge = &map->edges[object->first_edge + k];
        if (edge->relation != MAP_APART) {
            marks[i] |= marks[edge->to] & ABOVE;
            marks[edge->to] |= marks[i] & BELOW;
        } else if (object->is_seed || map->objects[edge->to].is_seed) {
            marks[i] |= NEXT_TO;
            marks[edge->to] |= NEXT_TO;
        }
    }
}

static void mark_hubs(struct map *map, const struct map_object *object)
{
    for (uint32_t k = 0; k < object->edge_count; k++) {
        const struct map_edge *edge = &map->edges[object->first_edge + k];
        if (map->objects[edge->to].kind == object->kind && edge->relation != MAP_APART)
            map->objects[edge->to].is_hub = true;
    }
}

static bool select_objects(struct map *map, const struct page_request *request)
{
    uint8_t *marks = calloc(map->object_count + 1, sizeof(*marks));
    if (marks == NULL)
        return false;
    for (uint32_t i = 0; i < map->object_count; i++) {
        map->objects[i].is_seed = is_seed(map, &map->objects[i], request);
        if (map->objects[i].is_seed) {
            marks[i] = ABOVE | BELOW;
            map->focus = map->seed_count++ == 0 ? (int32_t)i : NONE;
        }
    }
    for (uint32_t i = 0; i < map->object_count; i++)
        spread_marks(map, map->order[i], marks);
    for (uint32_t i = map->object_count; i-- > 0;)
        spread_marks(map, map->order[i], marks);
    for (uint32_t i = 0; i < map->object_count; i++) {
        struct map_object *object = &map->objects[map->order[i]];
        object->is_selected = marks[map->order[i]] != 0;
        if (object->is_selected) {
            map->order[map->selected_count++] = map->order[i];
            mark_hubs(map, object);
        }
    }
    free(marks);
    return true;
}

void map_free(struct map *map)
{
    if (map == NULL)
        return;
    free(map->objects);
    free(map->edges);
    free(map->order);
    free(map);
}

struct map *map_new(const struct view *view, const struct page_request *request)
{
    const struct core *core = view->core;
    size_t count = (size_t)core->shape.vips + core->shape.services + core->shape.nodes;
    struct map *map = calloc(1, sizeof(*map));
    if (map == NULL)
        return NULL;
    map->view = view;
    map->focus = NONE;
    map->objects = calloc(count + 1, sizeof(map->objects[0]));
    map->order = calloc(count + 1, sizeof(map->order[0]));
    map->edges = calloc(count_edges_max(core) + 1, sizeof(map->edges[0]));
    if (map->objects != NULL && map->order != NULL && map->edges != NULL) {
        for (int32_t i = 0; i < core_vip_count(core); i++)
            add_vip(map, i);
        for (int32_t i = 0; i < core_service_count(core); i++)
            add_service(map, i);
        for (int32_t i = 0; i < core_node_count(core); i++)
            add_node(map, i);
        if (sort_objects(map) && select_objects(map, request))
            return map;
    }
    map_free(map);
    return NULL;
}
