/* How a program of this machine ended, in one line. */
#include "orchestrator/actor/fence_devices.h"

#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/process/exec.h"

#include <string.h>

/* The last line that says something. */
static void last_line(char line[TEXT_SIZE], const char *output, size_t size)
{
    while (size > 0 && strchr(" \t\r\n", output[size - 1]) != NULL)
        size--;
    size_t begin = size;
    while (begin > 0 && output[begin - 1] != '\n')
        begin--;
    mask_sanitize(line, TEXT_SIZE, output + begin, size - begin);
}

void program_result_write(char text[TEXT_SIZE], const struct exec_result *result)
{
    char said[TEXT_SIZE];
    last_line(said, result->err, result->err_size);
    if (said[0] == '\0')
        last_line(said, result->out, result->out_size);
    const char *colon = said[0] == '\0' ? "" : ": ";
    if (result->end == EXEC_TIMEOUT)
        text_format_words(text, TEXT_SIZE, "out of time%s%s", colon, said);
    else
        text_format_words(text, TEXT_SIZE, "%s %d%s%s",
                          result->end == EXEC_EXITED ? "exit" : "signal", result->code, colon,
                          said);
}
