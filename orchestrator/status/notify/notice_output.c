#include "orchestrator/status/notify/notice_output.h"

#include "orchestrator/base/text.h"

#include <string.h>

enum { KEPT_MIN = 256, INDENT_SIZE = 4 };

_Static_assert((int)NOTICE_OUTPUT_SIZE == (int)OBSERVED_OUTPUT_SIZE, "an output fits whole");
_Static_assert(NOTICE_ITEMS_MAX *KEPT_MIN + 2 * NOTICE_OUTPUT_SIZE <= NOTICE_OUTPUTS_KIB << 10,
               "the first outputs fit whole");

void notice_output_write(const struct view *view, int32_t check, struct notice_item *item)
{
    struct observed result;
    if (check == NONE || !view_result(view, check, &result) || result.state == STATE_OK)
        return;
    const char *rest = result.output + strcspn(result.output, "\n");
    if (rest[strspn(rest, "\n \t")] == '\0' && rest - result.output < TEXT_SIZE)
        return;
    bool lacks_mark = result.is_truncated && strstr(result.output, "…") == NULL;
    if (!text_format(item->output, sizeof(item->output), "%s%s", result.output,
                     lacks_mark ? " …" : ""))
        text_mark_cut(item->output, sizeof(item->output));
}

/* Returns how much of the room it has used. */
static size_t fit(char *output, size_t room)
{
    size_t size = 0, used = 0;
    for (; output[size] != '\0' && used + INDENT_SIZE < room; size++)
        used += output[size] == '\n' ? 1 + INDENT_SIZE : 1;
    if (output[size] != '\0')
        text_mark_cut(output, size + 1);
    return used;
}

void notice_output_limit(struct notice_item *items, uint32_t count)
{
    size_t room = NOTICE_OUTPUTS_KIB << 10, waiting = 0;
    for (uint32_t i = 0; i < count; i++)
        waiting += items[i].output[0] != '\0';
    for (uint32_t i = 0; i < count; i++)
        if (items[i].output[0] != '\0')
            room -= fit(items[i].output, room - KEPT_MIN * --waiting);
}
