/* From the archive's answer to lines that pages and API read like the newest ones. */
#include "orchestrator/status/view/archived_lines.h"

#include "orchestrator/base/buf.h"
#include "orchestrator/base/contract.h"

#include <stdlib.h>

struct reader { /* who waits */
    struct routes *routes;
    struct http_request *request;
    struct archive_ask ask;
};

static struct lines *read_found(const struct buf *answer, struct older *older)
{
    const struct archive_found *found = (const void *)answer->data;
    struct lines *lines = lines_new(found->count + 1);
    if (lines == NULL) {
        older->trouble = "out of memory";
        return NULL;
    }
    const struct line_record *records = (const void *)(found + 1);
    lines_load(lines, records, found->count, (const char *)(records + found->count));
    older->lines = lines;
    older->begins_ms = found->begins_ms;
    older->is_cut = found->is_cut;
    return lines;
}

static bool is_asked_for(const struct archive_ask *ask, const struct line *line)
{
    return line->wall_ms < ask->to_ms &&
           (ask->wish.fits == NULL || ask->wish.fits(&ask->wish, line));
}

/* The archive cannot tell: then the newest lines are all that there is. */
static struct lines *find_here(const struct lines *newest, const struct archive_ask *ask,
                               struct older *older)
{
    struct lines *lines = lines_new(LINES_MAX);
    uint32_t first = lines_count(newest), end = first, skip = ask->skip, found = 0;
    if (lines == NULL)
        return NULL;
    while (ask->index == 0 && first > 0 && found < ask->count) {
        if (!is_asked_for(ask, lines_at(newest, --first)))
            continue;
        if (skip == 0)
            found++;
        else if (skip-- > 0)
            end = first;
    }
    for (uint32_t i = first; found > 0 && i < end; i++)
        if (is_asked_for(ask, lines_at(newest, i)))
            lines_add(lines, lines_at(newest, i));
    older->lines = lines;
    older->begins_ms = lines_count(newest) == 0 ? 0 : lines_at(newest, 0)->wall_ms;
    return lines;
}

static void on_answer(void *data, const struct buf *answer, const char *trouble)
{
    struct reader *r = data;
    struct older older = {.lines = r->routes->feed->lines, .trouble = trouble};
    struct lines *lines =
        trouble == NULL ? read_found(answer, &older) : find_here(older.lines, &r->ask, &older);
    r->routes->resume(
        &(struct context){.routes = r->routes, .request = r->request, .older = &older});
    lines_free(lines);
    free(r);
}

void archived_lines_fetch(struct context *c, const struct archive_ask *ask)
{
    struct reader *r = malloc(sizeof(*r));
    PRE(c->view.older == NULL);
    if (r == NULL) {
        context_error(c, 503, "out_of_memory", "out of memory");
        return;
    }
    *r = (struct reader){c->routes, c->request, *ask};
    archive_start(c->routes->feed->archive, ask, on_answer, r);
}
