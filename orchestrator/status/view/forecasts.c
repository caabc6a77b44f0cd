#include "orchestrator/status/view/forecasts.h"

#include "orchestrator/base/translate.h"
#include "orchestrator/status/view/simulator.h"

#include <stdlib.h>

enum { CACHED = 256, PARENT_DEPTH_MAX = 16 };

struct waiter { /* their number is limited by that of the connections */
    struct waiter *next;
    uint64_t index; /* of the log, which the result has to include */
    forecasts_cb *cb;
    void *data;
};

struct cached {
    struct forecasts *forecasts;
    uint64_t policy_index; /* 0: the place is free */
    struct failure failure;
    struct forecast_result *result; /* NULL: there is none yet */
    uint64_t index;                 /* of the log, which the result includes */
    struct waiter *waiters;

    bool is_ordered;
    struct simulator_job job;
    struct forecast_result *next_result;
    uint64_t next_index;
};

struct forecasts {
    const struct feed *feed;
    struct simulator *simulator;
    forecasts_cb *on_result;
    void *data;
    struct cached list[CACHED];
    uint32_t next;
};

/* ---------------------------------------------------------------- on the worker */

static bool is_at_or_behind(const struct core *core, int32_t node, int32_t parent, int depth)
{
    const int32_t *parents = core_node(core, node)->parents;
    for (int i = 0; i < PARENTS_MAX && parents[i] != NONE && depth < PARENT_DEPTH_MAX; i++)
        if (is_at_or_behind(core, parents[i], parent, depth + 1))
            return true;
    return node == parent;
}

/* A service that is already down concerns a node only if it has a member there or behind it. */
static bool is_concerned(const struct core *core, struct failure failure, int32_t service)
{
    const struct service *s = core_service(core, service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count && !s->is_stopped; i++)
        if (failure.kind == FAILURE_MEMBER
                ? i == failure.index
                : is_at_or_behind(core, core_member(core, i)->node, failure.index, 0))
            return true;
    return false;
}

static struct forecast_result *collect(const struct core *core, struct failure failure,
                                       const struct failure_outcome *outcomes)
{
    int32_t own = failure.kind == FAILURE_MEMBER ? core_member(core, failure.index)->service : NONE;
    uint32_t room =
        core->shape.services < FORECAST_ROWS_MAX ? core->shape.services : FORECAST_ROWS_MAX;
    struct forecast_result *result = calloc(1, sizeof(*result) + room * sizeof(result->rows[0]));
    if (result == NULL)
        return NULL;
    if (own != NONE)
        result->rows[result->row_count++] = (struct forecast_row){own, outcomes[own]};
    for (enum failure_result r = FAILURE_RESULT_COUNT - 1; r >= OUTCOME_ALREADY_DOWN; r--)
        for (int32_t i = 0; i < core_service_count(core); i++) {
            if (outcomes[i].result != r ||
                (r == OUTCOME_ALREADY_DOWN && !is_concerned(core, failure, i)))
                continue;
            result->counts[r]++;
            if (i != own && result->row_count < room)
                result->rows[result->row_count++] = (struct forecast_row){i, outcomes[i]};
        }
    struct forecast_result *smaller =
        realloc(result, sizeof(*result) + result->row_count * sizeof(result->rows[0]));
    return smaller == NULL ? result : smaller;
}

static void play(void *data, struct core *copy, struct effects *scratch)
{
    struct cached *c = data;
    const struct failure_scenario scenario = {
        .failures = {c->failure}, .count = 1, .has_external_quorum = c->job.has_external_quorum};
    struct failure_outcome *outcomes = calloc(copy->shape.services + 1, sizeof(*outcomes));
    if (outcomes == NULL)
        return;
    /* Readers of all languages share the result. */
    const struct catalogue *catalogue = text_select_catalogue(NULL);
    bool is_complete = failure_play(copy, &scenario, scratch, outcomes).is_complete;
    text_select_catalogue(catalogue);
    if ((c->next_result = collect(copy, c->failure, outcomes)) != NULL)
        c->next_result->is_complete = is_complete;
    free(outcomes);
}

/* ---------------------------------------------------------------- on the loop */

static bool begin(void *data, const struct machine *machine)
{
    struct cached *c = data;
    c->next_index = machine->index;
    return c->policy_index == machine->policy_index;
}

/* The entry counts as ordered meanwhile, so that a callback cannot reuse its place. */
static void wake_waiters(struct cached *c, uint64_t index)
{
    for (struct waiter **link = &c->waiters; *link != NULL;) {
        struct waiter w = **link;
        if (w.index > index) {
            link = &(*link)->next;
            continue;
        }
        free(*link);
        *link = w.next;
        w.cb(w.data);
    }
}

static void on_done(void *data, const char *trouble)
{
    struct cached *c = data;
    struct forecasts *forecasts = c->forecasts;
    bool is_new = trouble == NULL && c->next_result != NULL;
    if (is_new) {
        free(c->result);
        c->result = c->next_result;
        c->index = c->next_index;
    } else {
        free(c->next_result);
    }
    c->next_result = NULL;
    /* A log that began again has lower indexes than those for which requests wait. */
    bool is_newest = !is_new || c->index == forecasts->feed->machine.index;
    wake_waiters(c, is_newest ? UINT64_MAX : c->index);
    c->is_ordered = c->waiters != NULL;
    if (c->is_ordered)
        simulator_add(forecasts->simulator, &c->job);
    if (is_new && forecasts->on_result != NULL)
        forecasts->on_result(forecasts->data);
}

/* Returns NULL if all places have a simulation pending. */
static struct cached *find_place(struct forecasts *forecasts, struct failure failure)
{
    uint64_t policy_index = forecasts->feed->machine.policy_index;
    for (struct cached *c = forecasts->list; c < forecasts->list + CACHED; c++)
        if (c->policy_index == policy_index && c->failure.kind == failure.kind &&
            c->failure.index == failure.index)
            return c;
    for (uint32_t n = 0; n < CACHED; n++) {
        struct cached *c = &forecasts->list[forecasts->next++ % CACHED];
        if (c->is_ordered)
            continue;
        free(c->result);
        *c = (struct cached){.forecasts = forecasts,
                             .policy_index = policy_index,
                             .failure = failure,
                             .job = {.begin = begin, .play = play, .done = on_done, .data = c}};
        return c;
    }
    return NULL;
}

static bool is_current(const struct cached *c)
{
    return c->result != NULL && c->index == c->forecasts->feed->machine.index;
}

static struct cached *order(struct forecasts *forecasts, struct failure failure)
{
    struct cached *c = find_place(forecasts, failure);
    if (c != NULL && !c->is_ordered && !is_current(c)) {
        c->is_ordered = true;
        simulator_add(forecasts->simulator, &c->job);
    }
    return c;
}

const struct forecast_result *forecasts_get(struct forecasts *forecasts, struct failure failure)
{
    const struct cached *c = order(forecasts, failure);
    return c == NULL ? NULL : c->result;
}

bool forecasts_await(struct forecasts *forecasts, struct failure failure, forecasts_cb *cb,
                     void *data)
{
    struct cached *c = order(forecasts, failure);
    struct waiter *w = c == NULL || !c->is_ordered || is_current(c) ? NULL : malloc(sizeof(*w));
    if (w == NULL)
        return false;
    *w = (struct waiter){c->waiters, forecasts->feed->machine.index, cb, data};
    c->waiters = w;
    return true;
}

/* ---------------------------------------------------------------- life */

struct forecasts *forecasts_new(const struct feed *feed)
{
    struct forecasts *forecasts = calloc(1, sizeof(*forecasts));
    if (forecasts == NULL || (forecasts->simulator = simulator_new(NULL, feed)) == NULL) {
        free(forecasts);
        return NULL;
    }
    forecasts->feed = feed;
    return forecasts;
}

int forecasts_start(struct forecasts *forecasts, struct loop *loop, forecasts_cb *on_result,
                    void *data)
{
    simulator_free(forecasts->simulator);
    forecasts->simulator = simulator_new(loop, forecasts->feed);
    forecasts->on_result = on_result;
    forecasts->data = data;
    return forecasts->simulator == NULL ? ERR_NOMEM : ERR_OK;
}

void forecasts_stop(struct forecasts *forecasts)
{
    simulator_stop(forecasts->simulator);
}

void forecasts_free(struct forecasts *forecasts)
{
    if (forecasts == NULL)
        return;
    for (size_t i = 0; i < CACHED; i++)
        free(forecasts->list[i].result);
    simulator_free(forecasts->simulator);
    free(forecasts);
}
