#include "orchestrator/machine/decision_diff.h"

#include "orchestrator/base/err.h"

#include <stdlib.h>
#include <string.h>

int decision_diff_open(struct comparison *comparison, comparison_fn *on_decision, void *data)
{
    *comparison = (struct comparison){.on_decision = on_decision, .data = data};
    comparison->list = calloc(COMPARISON_MAX, sizeof(comparison->list[0]));
    return comparison->list == NULL ? ERR_NOMEM : ERR_OK;
}

void decision_diff_close(struct comparison *comparison)
{
    free(comparison->list);
    comparison->list = NULL;
    comparison->count = 0;
}

static bool is_same(const struct journal_line *a, const struct journal_line *b)
{
    return a->event == b->event && strcmp(a->object, b->object) == 0 && a->decided == b->decided &&
           a->identity == b->identity;
}

/* The first `count` are told. */
static void report_first(struct comparison *c, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        c->on_decision(c->data, &c->list[i]);
    c->count -= count;
    memmove(c->list, c->list + count, c->count * sizeof(c->list[0]));
}

void decision_diff_advance(struct comparison *c, int64_t at_ms)
{
    uint32_t count = 0;
    while (count < c->count && (c->list[count].compared == COMPARED_SAME || at_ms == NEVER_MS ||
                                c->list[count].at_ms + COMPARISON_NEAR_MS <= at_ms))
        count++;
    if (count > 0)
        report_first(c, count);
}

void decision_diff_add(struct comparison *c, enum compared side, const struct journal_line *line,
                       int64_t at_ms, int64_t wall_ms)
{
    if (line->event != EVENT_DECISION && line->event != EVENT_HOLD)
        return;
    decision_diff_advance(c, at_ms);
    for (uint32_t i = 0; i < c->count; i++) {
        struct compared_decision *d = &c->list[i];
        if (d->compared != COMPARED_SAME && d->compared != side && is_same(&d->line, line)) {
            d->compared = COMPARED_SAME;
            return;
        }
    }
    if (c->count == COMPARISON_MAX)
        report_first(c, COMPARISON_MAX / 2);
    c->list[c->count++] = (struct compared_decision){
        .compared = side, .at_ms = at_ms, .wall_ms = wall_ms, .line = *line};
}
