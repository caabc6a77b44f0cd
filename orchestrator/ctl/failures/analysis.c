#include "orchestrator/ctl/failures/analysis.h"

#include "orchestrator/base/text.h"
#include "orchestrator/ctl/failures/start_state.h"
#include "orchestrator/simulation/site_failures.h"
#include "orchestrator/sys/now.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

struct group {
    int32_t service; /* its first */
    int32_t size, slice_size;
    int32_t position; /* of that service in the slice */
    struct slice_key key;
};

enum { THREADS = 2 };

struct search { /* of one state, by one thread */
    struct analysis *analysis;
    uint32_t thread; /* it takes every THREADS-th piece of work */
    uint8_t origin;
    struct coupling coupling;
    struct slice slice;
    struct core *copy; /* of the slice, to be played on */
    size_t copy_room;
    struct effects *effects;
    struct failure_outcome *outcomes;
    struct failure *failures; /* that are combined */
    int32_t failure_count;
    struct findings local; /* of a slice, by its indexes */
    struct group *groups;
    int32_t group_count;
    bool is_out_of_memory;
};

static bool search_open(struct search *s, struct analysis *analysis, uint8_t origin)
{
    const struct core *core = (origin & FOUND_RESUMED) != 0 ? analysis->resumed : analysis->core;
    const struct core_shape *shape = &core->shape;
    *s = (struct search){
        .analysis = analysis,
        .origin = origin,
        .effects = calloc(1, sizeof(struct effects)),
        .outcomes = calloc(shape->services + shape->nodes + 1, sizeof(struct failure_outcome)),
        .failures = calloc(shape->nodes + shape->members + CONTROLLERS_MAX, sizeof(struct failure)),
        .groups = calloc(shape->services + 1, sizeof(struct group))};
    return s->effects != NULL && s->outcomes != NULL && s->failures != NULL && s->groups != NULL &&
           coupling_open(&s->coupling, core) && findings_open(&s->local, shape->services) &&
           slice_open(&s->slice, core, s->coupling.occupancy);
}

static void search_close(struct search *s)
{
    slice_close(&s->slice);
    findings_close(&s->local);
    coupling_close(&s->coupling);
    free(s->copy);
    free(s->effects);
    free(s->outcomes);
    free(s->failures);
    free(s->groups);
}

static bool must_stop(const struct search *s)
{
    return s->is_out_of_memory || now_mono_ms() >= s->analysis->deadline_ms;
}

/* ---------------------------------------------------------------- playing on the slice */

/* The first step works out what the slice has only copied: do that once. */
static bool prepare(struct search *s)
{
    s->is_out_of_memory |= !slice_build(&s->slice);
    if (!s->is_out_of_memory && s->slice.size > s->copy_room) {
        free(s->copy);
        s->copy = malloc(s->slice.size);
        s->copy_room = s->slice.size;
        s->is_out_of_memory = s->copy == NULL;
    }
    if (s->is_out_of_memory)
        return false;
    struct core *core = s->slice.core;
    struct fact tick = {.kind = FACT_TICK,
                        .index = core->index + 1,
                        .term = core->term,
                        .at_ms = core->at_ms,
                        .wall_ms = core->wall_ms};
    core_step(core, &tick, s->effects);
    return true;
}

static struct failure_summary play(struct search *s, const struct failure_scenario *scenario)
{
    memcpy(s->copy, s->slice.core, s->slice.size);
    return failure_play(s->copy, scenario, s->effects, s->outcomes);
}

/* Play, and add the outcomes to s->local. */
static uint32_t play_and_record(struct search *s, const struct failure_scenario *scenario,
                                uint8_t origin)
{
    struct failure_summary summary = play(s, scenario);
    s->analysis->played++;
    s->analysis->unending += !summary.is_complete;
    for (int32_t i = 0; i < s->slice.services.count; i++)
        findings_add_outcome(&s->local, i, &s->outcomes[i], scenario, s->origin | origin);
    return summary.commands;
}

/* What was found on a slice holds for the one that is selected now: for this group of it,
 * or for all its services (NULL). */
static void publish(struct search *s, const struct group *group)
{
    s->is_out_of_memory |= s->local.is_out_of_memory;
    for (int32_t i = 0; i < s->local.count; i++) {
        struct finding finding = s->local.items[i];
        finding.service = s->slice.services.whole[finding.service];
        finding.scenario = slice_to_whole(&s->slice, finding.scenario);
        if (group == NULL || coupling_first(&s->coupling, finding.service) == group->service)
            findings_add(&s->analysis->findings, finding);
    }
}

static void add_failure(struct search *s, enum failure_kind kind, int32_t index)
{
    s->failures[s->failure_count++] = (struct failure){kind, index};
}

/* The n-th ordered pair, or the n-th single failure, of which the last is no failure at all. */
static struct failure_scenario combine(const struct search *s, bool are_pairs, uint64_t n)
{
    struct failure_scenario scenario = {.has_external_quorum = s->analysis->has_external_quorum};
    uint64_t count = (uint64_t)s->failure_count;
    if (!are_pairs) {
        scenario.count = n < count;
        scenario.failures[0] = s->failures[n < count ? n : 0];
        return scenario;
    }
    /* All pairs of the first k failures come before any with a later one: nodes are listed first.
     */
    uint64_t later = 1;
    while ((later + 1) * later <= n)
        later++;
    uint64_t rest = n - later * (later - 1);
    scenario.count = 2;
    scenario.failures[rest % 2] = s->failures[rest / 2];
    scenario.failures[1 - rest % 2] = s->failures[later];
    return scenario;
}

static uint64_t count_combinations(const struct search *s, bool are_pairs)
{
    uint64_t count = (uint64_t)s->failure_count;
    return are_pairs ? count * (count > 0 ? count - 1 : 0) : count + 1;
}

/* ---------------------------------------------------------------- each group on its own */

static int compare_groups(const void *x, const void *y)
{
    const struct group *a = x, *b = y;
    if (a->slice_size != b->slice_size) /* small ones first: most services for the time */
        return a->slice_size - b->slice_size;
    if (a->position != b->position)
        return a->position - b->position;
    int order = memcmp(&a->key, &b->key, sizeof(a->key));
    return order != 0 ? order : a->service - b->service;
}

static bool is_alike(const struct group *a, const struct group *b)
{
    return a->position == b->position && memcmp(&a->key, &b->key, sizeof(a->key)) == 0;
}

static void find_groups(struct search *s)
{
    for (int32_t i = 0; i < core_service_count(s->coupling.core) && !must_stop(s); i++) {
        if (coupling_first(&s->coupling, i) != i)
            continue;
        int32_t size = coupling_select_group(&s->coupling, i, &s->slice);
        s->is_out_of_memory |= !slice_build(&s->slice);
        if (!s->is_out_of_memory)
            s->groups[s->group_count++] =
                (struct group){i, size, s->slice.members.count, s->slice.services.local[i],
                               slice_key(s->slice.core)};
    }
    qsort(s->groups, (size_t)s->group_count, sizeof(s->groups[0]), compare_groups);
}

static void list_failures_of_slice(struct search *s)
{
    s->failure_count = 0;
    for (int32_t i = 0; i < s->slice.nodes.count; i++)
        add_failure(s, FAILURE_NODE, i);
    for (int32_t i = 0; i < s->slice.members.count; i++)
        add_failure(s, FAILURE_MEMBER, i);
    for (int32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct controller_state *c = &s->slice.core->controllers[seat - 1];
        if (c->is_member && c->presence != PRESENCE_ABSENT)
            add_failure(s, FAILURE_CONTROLLER, seat);
    }
}

/* False: it was interrupted. */
static bool play_group(struct search *s, const struct group *group, bool are_pairs)
{
    findings_clear(&s->local);
    coupling_select_group(&s->coupling, group->service, &s->slice);
    if (!prepare(s))
        return false;
    list_failures_of_slice(s);
    for (uint64_t n = 0; n < count_combinations(s, are_pairs); n++) {
        if (must_stop(s))
            return false;
        struct failure_scenario scenario = combine(s, are_pairs, n);
        uint32_t relevant = play_and_record(s, &scenario, 0);
        while (++scenario.commands < FAILURE_COMMANDS_COUNT)
            if ((relevant >> scenario.commands & 1) != 0 && scenario.count > 0)
                play_and_record(s, &scenario, 0);
    }
    return true;
}

static void search_groups(struct search *s, bool are_pairs, struct progress *progress)
{
    progress->total += s->coupling.core->shape.services;
    for (int32_t i = 0, turn = 0; i < s->group_count && !must_stop(s); turn++) {
        const struct group *first = &s->groups[i];
        bool is_mine = (uint32_t)turn % THREADS == s->thread;
        bool is_done = is_mine && play_group(s, first, are_pairs);
        for (; i < s->group_count && is_alike(first, &s->groups[i]); i++) {
            if (!is_mine)
                continue;
            coupling_select_group(&s->coupling, s->groups[i].service, &s->slice);
            publish(s, &s->groups[i]);
            progress->done += is_done ? (uint64_t)first->size : 0;
        }
    }
}

/* ---------------------------------------------------------------- competition for limits */

static void list_competing_failures(struct search *s)
{
    const struct core *core = s->coupling.core;
    s->failure_count = 0;
    for (int32_t i = 0; i < core_node_count(core); i++)
        if (core_node(core, i)->members != NONE || core_node(core, i)->is_parent)
            add_failure(s, FAILURE_NODE, i);
    for (int32_t i = 0; i < core_member_count(core); i++)
        if (coupling_competes(&s->coupling, i))
            add_failure(s, FAILURE_MEMBER, i);
}

static uint32_t play_shared(struct search *s, const struct failure_scenario *scenario)
{
    findings_clear(&s->local);
    coupling_select_scenario(&s->coupling, scenario, &s->slice);
    if (s->slice.services.count == 0 || !prepare(s))
        return 0;
    struct failure_scenario local = slice_to_local(&s->slice, *scenario);
    uint32_t relevant = play_and_record(s, &local, FOUND_SHARED);
    publish(s, NULL);
    return relevant;
}

static void play_shared_variants(struct search *s, struct failure_scenario scenario)
{
    uint32_t relevant = play_shared(s, &scenario);
    while (++scenario.commands < FAILURE_COMMANDS_COUNT)
        if ((relevant >> scenario.commands & 1) != 0)
            play_shared(s, &scenario);
}

static void search_shared(struct search *s, bool are_pairs, struct progress *progress)
{
    if (!s->coupling.is_budget_tight && !s->coupling.is_capacity_tight)
        return;
    list_competing_failures(s);
    uint64_t count = are_pairs ? count_combinations(s, true) : (uint64_t)s->failure_count;
    progress->total += count;
    for (uint64_t n = s->thread; n < count && !must_stop(s); n += THREADS, progress->done++) {
        struct failure_scenario scenario = combine(s, are_pairs, n);
        play_shared_variants(s, scenario);
    }
}

static void search_sites(struct search *s, struct progress *progress)
{
    struct failure_scenario scenario = {.count = 1,
                                        .has_external_quorum = s->analysis->has_external_quorum};
    int count = s->coupling.core->sites.count;
    /* One thread plays all sites before the links, so that a site is the example of a finding. */
    for (int distance = 0; distance < count; distance++) {
        for (int site = 1; site + distance <= count; site++) {
            progress->total++;
            if (s->thread != 0 || must_stop(s))
                continue;
            scenario.failures[0] = site_failure((uint8_t)site, (uint8_t)(site + distance));
            play_shared_variants(s, scenario);
            progress->done++;
        }
    }
}

/* ---------------------------------------------------------------- the whole */

struct share { /* of one thread */
    struct analysis analysis;
    uint32_t thread;
    bool is_done; /* false: out of memory */
};

static void *run_share(void *data)
{
    struct share *share = data;
    struct analysis *a = &share->analysis;
    struct search searches[2] = {{.analysis = NULL}};
    int count = a->resumed == NULL ? 1 : 2;
    share->is_done = findings_open(&a->findings, a->core->shape.services);
    for (int i = 0; i < count && share->is_done; i++) {
        share->is_done = search_open(&searches[i], a, i == 0 ? 0 : FOUND_RESUMED);
        searches[i].thread = share->thread;
        if (share->is_done)
            find_groups(&searches[i]);
    }
    for (enum stage stage = 0; stage < STAGE_COUNT && share->is_done; stage++)
        for (int i = 0; i < count; i++) {
            bool are_pairs = stage >= STAGE_PAIRS;
            if (stage == STAGE_SINGLES || stage == STAGE_PAIRS)
                search_groups(&searches[i], are_pairs, &a->progress[stage]);
            else if (stage == STAGE_SITES)
                search_sites(&searches[i], &a->progress[stage]);
            else
                search_shared(&searches[i], are_pairs, &a->progress[stage]);
        }
    for (int i = 0; i < count; i++) {
        share->is_done &= !searches[i].is_out_of_memory && !a->findings.is_out_of_memory;
        search_close(&searches[i]);
    }
    return NULL;
}

static void merge(struct analysis *a, const struct analysis *part)
{
    for (int32_t i = 0; i < part->findings.count; i++)
        findings_add(&a->findings, part->findings.items[i]);
    for (enum stage stage = 0; stage < STAGE_COUNT; stage++) {
        a->progress[stage].done += part->progress[stage].done;
        a->progress[stage].total = part->progress[stage].total;
    }
    a->played += part->played;
    a->unending += part->unending;
}

/* A pause or a freeze of the cluster is the answer to every failure, and would hide the rest. */
static bool make_resumed(struct analysis *a)
{
    size_t size = core_size(&a->core->shape);
    if (!start_state_is_held(a->core))
        return true;
    a->resumed = malloc(size);
    return a->resumed != NULL && start_state_resume(memcpy(a->resumed, a->core, size));
}

bool analysis_run(struct analysis *a)
{
    struct share shares[THREADS];
    pthread_t threads[THREADS];
    bool is_started[THREADS], is_done = true;
    if (!findings_open(&a->findings, a->core->shape.services) || !make_resumed(a))
        return false;
    for (uint32_t i = 0; i < THREADS; i++) {
        shares[i] = (struct share){.analysis = *a, .thread = i};
        is_started[i] = pthread_create(&threads[i], NULL, run_share, &shares[i]) == 0;
    }
    for (uint32_t i = 0; i < THREADS; i++) {
        if (is_started[i])
            pthread_join(threads[i], NULL);
        else
            run_share(&shares[i]);
        is_done = is_done && shares[i].is_done;
        merge(a, &shares[i].analysis);
        findings_close(&shares[i].analysis.findings);
    }
    return is_done && !a->findings.is_out_of_memory;
}

void analysis_close(struct analysis *a)
{
    findings_close(&a->findings);
    free(a->resumed);
}

bool analysis_is_complete(const struct analysis *a)
{
    for (enum stage stage = 0; stage < STAGE_COUNT; stage++)
        if (a->progress[stage].done < a->progress[stage].total)
            return false;
    return a->unending == 0;
}

bool analysis_explain(const struct analysis *analysis, const struct finding *finding,
                      char reason[LINE_SIZE])
{
    struct analysis same = *analysis;
    struct search s;
    bool is_open = search_open(&s, &same, finding->origin);
    if (is_open && (finding->origin & FOUND_SHARED) != 0)
        coupling_select_scenario(&s.coupling, &finding->scenario, &s.slice);
    else if (is_open)
        coupling_select_group(&s.coupling, finding->service, &s.slice);
    is_open = is_open && prepare(&s);
    if (is_open) {
        struct failure_scenario scenario = slice_to_local(&s.slice, finding->scenario);
        play(&s, &scenario);
        text_copy(reason, LINE_SIZE, s.outcomes[s.slice.services.local[finding->service]].reason);
    }
    search_close(&s);
    return is_open;
}
