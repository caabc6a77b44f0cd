/* The page of the map: a filter, the drawing, and the same as a table. */
#include "orchestrator/status/map/map.h"

#include "orchestrator/status/pages/pages.h"

static void write_form(struct page *p)
{
    const struct page_request *r = p->request;
    if (!page_is_html(p))
        return;
    buf_text(p->out, "<form class=\"filter\" action=\"/map\"><label>");
    put(p, "Focus on");
    html_format(p->out,
                " <input name=\"service\" value=\"%s\" placeholder=\"web*\" autocomplete=\"off\">"
                "</label> <label><input type=\"checkbox\" name=\"state\" value=\"!ok\"%s> ",
                r->service[0] != '\0' ? r->service : r->node,
                r->state[0] != '\0' ? " checked" : "");
    put(p, "problems only");
    buf_text(p->out, "</label> ");
    page_form_choices(p, false);
    buf_text(p->out, "<button>");
    put(p, "Show");
    buf_text(p->out, "</button></form>\n");
}

static void write_summary(struct page *p, const struct map *map)
{
    page_paragraph(p, "rest");
    if (map->selected_count == 0)
        put(p, "No object matches.");
    else if (map->focus != NONE)
        put(p, "%s, what it depends on (right), and what depends on it (left).",
            map->objects[map->focus].name);
    else
        put(p, "%u of %u objects. Each depends on those to its right; select one to focus on it.",
            map->selected_count, map->object_count);
    put_text(p, " ");
    if (map->box_count < map->selected_count)
        put(p, "Similar objects in the same state share a box.");
    put_text(p, " ");
    if (map->seed_count < map->object_count && page_is_html(p))
        put_link(p, "/map", "", _("Show all"));
    page_paragraph_end(p);
}

static void put_map_object(struct page *p, const struct map_object *object)
{
    if (object->kind == MAP_VIP)
        put_vip(p, object->index, object->name);
    else if (object->kind == MAP_SERVICE)
        put_service(p, object->index);
    else
        put_node(p, object->index);
}

static void put_box(struct page *p, const struct map *map, const struct map_box *box,
                    uint32_t names_max)
{
    uint32_t named = box->count < names_max ? box->count : names_max;
    for (uint32_t i = 0; i < named; i++) {
        put_text(p, i == 0 ? "" : ", ");
        put_map_object(p, &map->objects[box->samples[i]]);
    }
    if (named < box->count) {
        put_text(p, " ");
        put_dim(p, "and %u more", box->count - named);
    }
}

static void put_dependencies(struct page *p, const struct map *map, int32_t box)
{
    const char *separator = "";
    for (enum map_relation r = 0; r < MAP_RELATIONS; r++) {
        uint32_t count = 0;
        for (const struct map_link *l = map->links; l < map->links + map->link_count; l++) {
            if (l->from != box || l->relation != r)
                continue;
            if (count++ == 0) {
                put_text(p, separator);
                put_map_relation(p, r);
            }
            put_text(p, count == 1 ? ": " : ", ");
            put_box(p, map, &map->boxes[l->to], 1);
            separator = "; ";
        }
    }
}

static void box_row(struct page *p, const struct map *map, int32_t i)
{
    const struct map_box *box = &map->boxes[i];
    enum state state = (enum state)map_first(map, box)->state;
    page_row(p, "box", i, state_name(state));
    page_cell(p);
    put_box(p, map, box, MAP_SAMPLES);
    page_cell_end(p);
    page_cell(p);
    put_state(p, state);
    page_cell_end(p);
    page_cell(p);
    put_map_kind(p, map, box);
    page_cell_end(p);
    page_cell(p);
    put_dependencies(p, map, i);
    page_cell_end(p);
    page_row_end(p);
}

static void write_table(struct page *p, const struct map *map)
{
    static const struct column columns[] = {{"objects", N_("Objects")},
                                            {"state", N_("State")},
                                            {"kind", N_("Kind")},
                                            {"dependencies", N_("Dependencies")},
                                            {NULL, NULL}};
    static const enum map_kind kinds[] = {MAP_SERVICE, MAP_NODE, MAP_VIP};
    page_section(p, "dependencies", map->box_count == 0 ? NULL : N_("Dependencies"));
    page_table(p, "dependencies", "The boxes of the map and their dependencies", columns);
    for (size_t k = 0; k < sizeof(kinds) / sizeof(kinds[0]); k++)
        for (int32_t i = 0; i < (int32_t)map->box_count; i++)
            if (map_first(map, &map->boxes[i])->kind == kinds[k])
                box_row(p, map, i);
    page_table_end(p);
    page_section_end(p);
}

bool page_map(struct page *p, const char *name)
{
    struct map *map = map_new(p->view, p->request);
    (void)name;
    if (map == NULL) {
        p->out->failed = true;
        return true;
    }
    map_arrange(map);
    page_section(p, "map-head", "Map");
    write_form(p);
    write_summary(p, map);
    page_section_end(p);
    page_section(p, "map", "");
    if (page_is_html(p) && map->box_count > 0)
        map_draw(p, map);
    page_section_end(p);
    write_table(p, map);
    map_free(map);
    return true;
}
