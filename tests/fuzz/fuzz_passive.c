/* Any bytes as results of passive checks: each line is taken or refused, and the end is reached. */
#include "orchestrator/base/charset.h"
#include "orchestrator/status/nagios/external_command.h"
#include "orchestrator/status/passive/passive_json.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const char *at = (const char *)data, *end = at + size;
    struct passive_line line;
    struct errbuf e;
    size_t lines = 0;
    int found;
    while ((found = passive_next(&at, end, size % 2 == 0 ? "n1" : "", &line, &e)) != 0)
        if (++lines > size || at > end ||
            (found > 0 && (line.node[0] == '\0' || line.name[0] == '\0' || line.state > 3)))
            abort();
    struct buf text;
    buf_init(&text, 3 * size + 1);
    charset_append_guessed(&text, (const char *)data, size);
    if (text.failed || charset_find_flaw(buf_string(&text), text.size) != NULL)
        abort();
    if (passive_from_json(buf_string(&text), text.size,
                          &(struct passive_query){.service = size % 2 == 0 ? "n!c" : NULL}, &line,
                          &e) == ERR_OK &&
        line.state > 3)
        abort();
    struct external_command command;
    if (text.size > 0 && external_command_parse(text.data, &command, &e) == ERR_OK &&
        command.verb == EXTERNAL_DOWNTIME && command.end_s <= command.start_s)
        abort();
    buf_close(&text);
    return 0;
}
