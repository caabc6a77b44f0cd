/* The search: every state that can be reached, breadth first, and the way to the first bad one. */
#include "tests/explorer/search.h"

#include "tests/explorer/state_set.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { LIVENESS_EVERY = 7, PATH_MAX_STEPS = 200 };

struct entry { /* one state: how it was first reached */
    uint32_t parent;
    struct action action;
};

struct frontier {
    uint8_t *blocks;
    uint32_t *entries;
    uint32_t count, capacity;
};

struct search {
    const struct plan *plan;
    size_t block_size;
    struct entry *entries;
    uint32_t entry_count, states_max;
    struct state_set met;
    struct frontier now, next;
    uint8_t *scratch;
    struct effects *effects;
    uint32_t depth, lives;
    uint64_t steps;
    bool is_bounded;
    bool is_new; /* the state that the last step led to */
    struct violation violation;
    uint32_t violation_parent;
    struct action violation_action;
    bool violation_is_of_state; /* LIVENESS: of the parent itself */
};

static void *need(void *memory)
{
    if (memory == NULL) {
        fputs("explorer: out of memory\n", stderr);
        exit(2);
    }
    return memory;
}

/* ---------------------------------------------------------------- states met */

/* True: this state is new; it was entered. */
static bool enter(struct search *search, struct system sys, uint32_t parent, struct action action)
{
    uint8_t bytes[BYTES_MAX];
    size_t size = canonical_bytes(sys, search->plan, bytes, sizeof(bytes));
    if (!state_set_add(&search->met, bytes, size))
        return false;
    search->entries[search->entry_count++] = (struct entry){.parent = parent, .action = action};
    return true;
}

static void frontier_add(struct search *search, struct frontier *frontier, const void *block)
{
    if (frontier->count == frontier->capacity) {
        frontier->capacity = frontier->capacity == 0 ? 1024 : frontier->capacity * 2;
        frontier->blocks = need(realloc(frontier->blocks, frontier->capacity * search->block_size));
        frontier->entries = need(realloc(frontier->entries, frontier->capacity * sizeof(uint32_t)));
    }
    memcpy(frontier->blocks + frontier->count * search->block_size, block, search->block_size);
    frontier->entries[frontier->count++] = search->entry_count - 1;
}

/* ---------------------------------------------------------------- searching */

static void found(struct search *search, uint32_t parent, struct action action, bool is_of_state)
{
    search->violation_parent = parent;
    search->violation_action = action;
    search->violation_is_of_state = is_of_state;
}

/* The step by itself, then the state that it leads to, if nobody was there before: is_new. */
static bool step_is_well(struct search *search, struct system before, struct system now,
                         uint32_t entry, struct action action)
{
    uint8_t *scratch = search->scratch + search->block_size;
    invariants_check_step(before, now, action, search->plan, scratch, &search->violation);
    canonical_form(now, search->plan);
    search->is_new = search->violation.name == NULL && enter(search, now, entry, action);
    if (search->is_new)
        invariants_check_state(now, search->plan, scratch, &search->violation);
    if (search->violation.name != NULL)
        found(search, entry, action, false);
    return search->violation.name == NULL;
}

/* Everything that can happen to one state. False: a violation was found. */
static bool expand(struct search *search, uint8_t *block, uint32_t entry)
{
    struct action actions[ACTIONS_MAX];
    struct system sys = world_system(block, search->plan);
    uint32_t count = world_actions(sys, search->plan, actions);
    uint8_t *next_block = search->scratch;
    uint8_t *scratch = search->scratch + search->block_size;
    struct system next = world_system(next_block, search->plan);
    if (entry % LIVENESS_EVERY == 0) {
        search->lives++;
        liveness_check(sys, search->plan, scratch, &search->violation);
        if (search->violation.name != NULL) {
            found(search, entry, (struct action){0}, true);
            return false;
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        memcpy(next_block, block, search->block_size);
        act_do(next, search->plan, actions[i], search->effects);
        search->steps++;
        if (!step_is_well(search, sys, next, entry, actions[i]))
            return false;
        if (!search->is_new)
            continue;
        frontier_add(search, &search->next, next_block);
        if (search->entry_count == search->states_max) {
            search->is_bounded = true;
            return true;
        }
    }
    return true;
}

/* From nothing, or from where all is well. */
static void begin(struct search *search, struct system sys)
{
    world_init(sys, search->plan, search->effects);
    if (search->plan->is_settled)
        liveness_calm(sys, search->plan, search->effects);
    act_do(sys, search->plan, (struct action){.act = ACT_LATER}, search->effects);
    if (!search->plan->is_cut_off)
        return;
    act_do(sys, search->plan, (struct action){.act = ACT_POSITIONS}, search->effects);
    sys.world->is_cut[0] = true;
    act_reach(sys, 0, false, search->effects);
    act_opinion(sys, 1, 0, STATE_CRITICAL, search->effects);
}

static void run(struct search *search)
{
    struct system first = world_system(search->scratch, search->plan);
    begin(search, first);
    canonical_form(first, search->plan);
    enter(search, first, UINT32_MAX, (struct action){0});
    frontier_add(search, &search->next, search->scratch);
    while (search->next.count > 0 && !search->is_bounded) {
        struct frontier swap = search->now;
        search->now = search->next;
        search->next = swap;
        search->next.count = 0;
        search->depth++;
        for (uint32_t i = 0; i < search->now.count && !search->is_bounded; i++)
            if (!expand(search, search->now.blocks + i * search->block_size,
                        search->now.entries[i]))
                return;
    }
}

/* ---------------------------------------------------------------- telling */

/* The steps from the first state, replayed without normal forms. Returns whether the replay ends
 * in the same violation. */
static bool replay(struct search *search)
{
    struct action path[PATH_MAX_STEPS];
    uint32_t count = 0;
    if (!search->violation_is_of_state)
        path[count++] = search->violation_action;
    for (uint32_t e = search->violation_parent; search->entries[e].parent != UINT32_MAX;
         e = search->entries[e].parent)
        if (count < PATH_MAX_STEPS)
            path[count++] = search->entries[e].action;
    uint8_t *before_block = need(malloc(search->block_size));
    struct system sys = world_system(search->scratch, search->plan);
    struct system before = world_system(before_block, search->plan);
    struct violation violation = {.name = NULL};
    begin(search, sys);
    for (uint32_t i = count; i > 0; i--) {
        char text[200];
        act_tell(sys, path[i - 1], text, sizeof(text));
        memcpy(before_block, search->scratch, search->block_size);
        act_do(sys, search->plan, path[i - 1], search->effects);
        printf("  %2u. [%lld ms] %s\n", count - i + 1,
               (long long)(sys.core->at_ms - WORLD_START_MS), text);
        for (uint32_t l = 0; l < search->effects->count; l++)
            printf("        %-9s %-10s %s\n", event_name(search->effects->lines[l].event),
                   search->effects->lines[l].object, search->effects->lines[l].text);
        if (violation.name == NULL)
            invariants_check_step(before, sys, path[i - 1], search->plan,
                                  search->scratch + search->block_size, &violation);
        if (violation.name == NULL)
            invariants_check_state(sys, search->plan, search->scratch + search->block_size,
                                   &violation);
    }
    if (search->violation_is_of_state)
        liveness_check(sys, search->plan, search->scratch + search->block_size, &violation);
    free(before_block);
    return violation.name != NULL && strcmp(violation.name, search->violation.name) == 0;
}

static uint32_t states_max_of(const struct plan *plan)
{
    const char *wanted = getenv("EXPLORE_STATES");
    uint32_t max = wanted == NULL ? EXPLORE_STATES_MAX : (uint32_t)strtoul(wanted, NULL, 10);
    return plan->states_max > 0 && plan->states_max < max ? plan->states_max : max;
}

const char *explore(const struct plan *plan)
{
    struct search search = {.plan = plan,
                            .block_size = (world_size(plan) + 15) / 16 * 16,
                            .states_max = states_max_of(plan)};
    search.entries = need(malloc(search.states_max * sizeof(struct entry)));
    search.scratch = need(calloc(1, search.block_size * 2 + sizeof(struct effects) + 16));
    search.effects = need(calloc(1, sizeof(struct effects)));
    run(&search);
    printf("%-30s %u accidents: %8u states, %9llu steps, depth %3u, %6u calm endings: %s\n",
           plan->name, plan->accidents, search.entry_count, (unsigned long long)search.steps,
           search.depth, search.lives,
           search.violation.name != NULL ? search.violation.name
           : search.is_bounded           ? "holds, up to the bound"
                                         : "holds, complete");
    if (search.violation.name != NULL) {
        printf("  %s: %s\n", search.violation.name, search.violation.text);
        if (!replay(&search))
            puts("  the replay does not show it: the normal form joins states that differ");
    }
    fflush(stdout);
    free(search.entries);
    state_set_free(&search.met);
    free(search.now.blocks);
    free(search.now.entries);
    free(search.next.blocks);
    free(search.next.entries);
    free(search.scratch);
    free(search.effects);
    return search.violation.name;
}
