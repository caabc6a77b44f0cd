#include "orchestrator/status/view/failed_actions.h"

#include "orchestrator/base/text.h"

#include <stdlib.h>
#include <string.h>

void failed_actions_close(struct failed_actions *actions)
{
    free(actions->list);
    *actions = (struct failed_actions){.list = NULL};
}

const struct failed_action *failed_actions_find(const struct failed_actions *actions,
                                                const char *object, int64_t since_wall_ms)
{
    for (uint32_t i = actions->count; i-- > 0;)
        if (strcmp(actions->list[i].object, object) == 0)
            return actions->list[i].wall_ms >= since_wall_ms ? &actions->list[i] : NULL;
    return NULL;
}

static void forget(struct failed_actions *actions, const struct failed_action *action)
{
    size_t i = (size_t)(action - actions->list);
    memmove(&actions->list[i], &actions->list[i + 1], (--actions->count - i) * sizeof(*action));
}

/* A restart that works replaces one that failed. Of a move, the steps that follow a failed one,
 * such as the stop after a start, do not. */
void failed_actions_note(struct failed_actions *actions, const struct line *line)
{
    bool has_failed = line->severity != SEVERITY_INFO;
    if (strcmp(line->event, event_name(EVENT_OUTCOME)) != 0 ||
        (!has_failed && strstr(line->object, " on ") == NULL))
        return;
    const struct failed_action *last = failed_actions_find(actions, line->object, INT64_MIN);
    if (last != NULL)
        forget(actions, last);
    if (!has_failed)
        return;
    if (actions->count == FAILED_ACTIONS_MAX)
        forget(actions, actions->list);
    struct failed_action *list = realloc(actions->list, (actions->count + 1) * sizeof(*list));
    if (list == NULL)
        return;
    actions->list = list;
    struct failed_action *action = &list[actions->count++];
    text_copy(action->object, sizeof(action->object), line->object);
    text_copy(action->text, sizeof(action->text), line->text);
    action->wall_ms = line->wall_ms;
}
