#include "orchestrator/status/view/forecasts.h"

#include "orchestrator/base/translate.h"

#include <stdlib.h>
#include <string.h>

enum { CACHED = 32 };

struct cached {
    uint64_t index; /* of the log */
    struct failure failure;
    struct forecast_result *result; /* NULL: the place is free */
};

struct forecasts {
    struct cached list[CACHED];
    uint32_t next;
};

struct forecasts *forecasts_new(void)
{
    return calloc(1, sizeof(struct forecasts));
}

void forecasts_free(struct forecasts *forecasts)
{
    for (size_t i = 0; forecasts != NULL && i < CACHED; i++)
        free(forecasts->list[i].result);
    free(forecasts);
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
    for (enum failure_result r = FAILURE_RESULT_COUNT - 1; r >= OUTCOME_RESTARTED; r--)
        for (int32_t i = 0; i < core_service_count(core); i++) {
            if (outcomes[i].result != r)
                continue;
            result->counts[r]++;
            if (i != own && result->row_count < room)
                result->rows[result->row_count++] = (struct forecast_row){i, outcomes[i]};
        }
    return result;
}

static struct forecast_result *play(const struct core *core, struct failure failure,
                                    bool has_external_quorum)
{
    const struct failure_scenario scenario = {
        .failures = {failure}, .count = 1, .has_external_quorum = has_external_quorum};
    size_t size = core_size(&core->shape);
    struct core *copy = malloc(size);
    struct effects *effects = malloc(sizeof(*effects));
    struct failure_outcome *outcomes = calloc(core->shape.services + 1, sizeof(*outcomes));
    struct forecast_result *result = NULL;
    if (copy != NULL && effects != NULL && outcomes != NULL) {
        memcpy(copy, core, size);
        /* Readers of all languages share the result. */
        const struct catalogue *catalogue = text_select_catalogue(NULL);
        bool is_complete = failure_play(copy, &scenario, effects, outcomes).is_complete;
        text_select_catalogue(catalogue);
        if ((result = collect(core, failure, outcomes)) != NULL)
            result->is_complete = is_complete;
    }
    free(copy);
    free(effects);
    free(outcomes);
    return result;
}

const struct forecast_result *forecasts_get(struct forecasts *forecasts,
                                            const struct machine *machine, struct failure failure,
                                            bool has_external_quorum)
{
    struct cached *c = forecasts->list;
    while (c < forecasts->list + CACHED && (c->result == NULL || c->failure.kind != failure.kind ||
                                            c->failure.index != failure.index))
        c++;
    if (c == forecasts->list + CACHED)
        c = &forecasts->list[forecasts->next++ % CACHED];
    else if (c->index == machine->index)
        return c->result;
    free(c->result);
    *c =
        (struct cached){machine->index, failure, play(machine->core, failure, has_external_quorum)};
    return c->result;
}
