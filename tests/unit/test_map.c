/* The dependency map, and "if this fails now". */
#include "orchestrator/status/map/map.h"
#include "tests/harness/harness.h"
#include "tests/unit/view_fixture.h"

static struct play play;
static struct view view;

static struct core *open_shop(uint32_t more)
{
    stage_use_policy(stage_shop_complete(more));
    play_open(&play);
    view = (struct view){.feed = &play.feed, .core = play.feed.machine.core};
    return play.feed.machine.core;
}

static void close_play(void)
{
    feed_close(&play.feed);
    stage_use_policy(NULL);
}

static const struct map_object *find(const struct map *map, const char *name)
{
    for (uint32_t i = 0; i < map->object_count; i++)
        if (strcmp(map->objects[i].name, name) == 0)
            return &map->objects[i];
    abort();
}

/* Each selected object is in a box of its state, and nothing overlaps or leaves the drawing. */
static struct map *arrange(const struct page_request *request)
{
    struct map *map = map_new(&view, request);
    uint32_t count = 0, mixed = 0, overlaps = 0;
    map_arrange(map);
    for (uint32_t i = 0; i < map->selected_count; i++) {
        const struct map_object *object = &map->objects[map->order[i]];
        mixed += map_first(map, &map->boxes[object->box])->state != object->state;
    }
    for (uint32_t i = 0; i < map->box_count; i++) {
        const struct map_box *box = &map->boxes[i];
        count += box->count;
        overlaps += box->y < MAP_BOX_HEIGHT / 2 || box->y + MAP_BOX_HEIGHT / 2 > map->height ||
                    box->x + box->width > map->width;
        for (uint32_t k = 0; k < map->slot_count; k++)
            overlaps += k != i && map->slots[k].column == box->column &&
                        abs(map->slots[k].y - box->y) <=
                            (k < map->box_count ? MAP_BOX_HEIGHT : MAP_BOX_HEIGHT / 2);
    }
    ck_assert_uint_eq(count, map->selected_count);
    ck_assert_uint_eq(mixed, 0);
    ck_assert_uint_eq(overlaps, 0);
    return map;
}

TEST(a_small_map_has_every_object_and_few_crossings)
{
    open_shop(0);
    struct map *map = arrange(&(struct page_request){.path = "/map"});
    ck_assert_uint_eq(map->box_count, 6 + 6 + 10);
    for (const struct map_link *link = map->links; link < map->links + map->link_count; link++)
        ck_assert_int_lt(map->boxes[link->from].x, map->boxes[link->to].x);
    ck_assert_uint_le(map_count_crossings(map), 8);
    map_free(map);
}

TEST(the_focus_follows_dependencies_in_both_directions)
{
    open_shop(0);
    struct map *map = arrange(&(struct page_request){.service = "database"});
    ck_assert(find(map, "web-ip1")->is_selected && find(map, "switch2")->is_selected);
    ck_assert(!find(map, "web1")->is_selected && !find(map, "cache")->is_selected);
    map_free(map);
    map = arrange(&(struct page_request){.service = "192.0.2.110"});
    ck_assert_str_eq(map->objects[map->focus].name, "cache-ip1");
    map_free(map);
}

TEST(one_failed_service_of_10000_has_its_own_box)
{
    struct core *core = open_shop(10000);
    core_service(core, core_find_service(core, "customer-04711"))->verdict = STATE_WARNING;
    struct map *map = arrange(&(struct page_request){.path = "/map"});
    ck_assert_uint_le(map->box_count, 40);
    ck_assert_uint_eq(map->boxes[find(map, "customer-04711")->box].count, 1);
    ck_assert_uint_eq(map->boxes[find(map, "database")->box].count, 1);
    map_free(map);
}

/* Also with cycles, which different relations can form. */
TEST(any_graph_fits, .rows = 7)
{
    struct core *core = open_shop(10U << _i);
    uint32_t seed = (uint32_t)_i, count = core->shape.services;
    for (int32_t i = 0; i < (int32_t)count; i++) {
        struct service *s = core_service(core, i);
        for (int k = 0; k < 1 + _i % 3; k++) {
            seed = seed * 1664525U + 1013904223U;
            core_change_service(core, s)->ties[k] =
                (struct tie){(uint8_t)(1 + (seed >> 8) % 5), (int32_t)((seed >> 12) % count)};
        }
        s->verdict = (uint8_t)(seed >> 30);
    }
    map_free(arrange(&(struct page_request){.path = "/map"}));
    map_free(arrange(&(struct page_request){.node = "db1"}));
    map_free(arrange(&(struct page_request){.service = "nothing"}));
}

TEST(the_forecast_follows_the_state)
{
    play_open_well(&play);
    ck_assert(page_says(&play, "/nodes/n1", "1 service moves."));
    ck_assert(page_says(&play, "/services/web", "Moves to n2; interrupted for about"));
    ck_assert(page_says(&play, "/nodes/n3", "No service that works now is interrupted."));
    play_request(&play, EPHOR__VERB__PAUSE, "", "");
    ck_assert(page_says(&play, "/nodes/n1", "1 service stays down."));
    ck_assert(page_says(&play, "/forecast/services/web", "ephorctl resume"));
}

TEST(a_large_policy_is_simulated_on_request_only)
{
    open_shop(200);
    ck_assert(page_says(&play, "/nodes/db1", "href=\"/forecast/nodes/db1\">Simulate this failure"));
    ck_assert(!page_says(&play, "/nodes/db1", "A simulation of the rules"));
    ck_assert(page_says(&play, "/forecast/nodes/db1", "A simulation of the rules"));
}

SUITE(.teardown = close_play);
