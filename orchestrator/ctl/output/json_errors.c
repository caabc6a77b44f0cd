#include "orchestrator/ctl/output/json_errors.h"

#include "orchestrator/base/text.h"
#include "orchestrator/ctl/ctl.h"

#include <string.h>

static ssize_t on_write(void *data, const char *bytes, size_t size)
{
    struct observed_stream *stream = data;
    size_t added = size < OBSERVED_SIZE ? size : OBSERVED_SIZE;
    size_t kept = stream->size < OBSERVED_SIZE - added ? stream->size : OBSERVED_SIZE - added;
    memmove(stream->tail, stream->tail + stream->size - kept, kept);
    memcpy(stream->tail + kept, bytes + size - added, added);
    stream->size = kept + added;
    bool is_written = fwrite(bytes, 1, size, stream->real) == size && fflush(stream->real) == 0;
    return is_written ? (ssize_t)size : 0;
}

static void observe(struct observed_stream *stream, FILE **file, int buffering)
{
    FILE *observer = fopencookie(stream, "w", (cookie_io_functions_t){.write = on_write});
    *stream = (struct observed_stream){.real = observer == NULL ? NULL : *file};
    if (observer == NULL)
        return;
    setvbuf(observer, NULL, buffering, 0);
    *file = observer;
}

static void restore(struct observed_stream *stream, FILE **file)
{
    if (stream->real == NULL)
        return;
    fclose(*file);
    *file = stream->real;
    stream->real = NULL;
}

void json_errors_begin(struct json_errors *observed)
{
    observe(&observed->output, &stdout, _IOFBF);
    observe(&observed->errors, &stderr, _IOLBF);
}

/* It has the form of the API's errors. */
static void print_document(const struct observed_stream *errors)
{
    static const char program[] = "ephorctl: ";
    char text[3 * OBSERVED_SIZE + 1];
    text_sanitize(text, sizeof(text), errors->tail,
                  errors->size - (errors->tail[errors->size - 1] == '\n'));
    const char *first = strstr(text, program);
    json_t *json = json_pack("{s:{s:s, s:s}}", "error", "code", "ephorctl", "message",
                             first == NULL ? text : first + strlen(program));
    out_json(json);
    json_decref(json);
}

void json_errors_end(struct json_errors *observed, int code)
{
    bool was_observed = observed->output.real != NULL;
    restore(&observed->output, &stdout);
    restore(&observed->errors, &stderr);
    if (was_observed && code != CTL_OK && observed->output.size == 0 && observed->errors.size > 0)
        print_document(&observed->errors);
}
