#include "orchestrator/sys/http/http_steps.h"

#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"

#include <string.h>

enum { STEP_SIZE = 1024 };

int http_steps_debug(CURL *easy, curl_infotype type, char *bytes, size_t size, void *steps)
{
    const struct http_steps *s = steps;
    const char *sign = type == CURLINFO_HEADER_OUT ? "> " : type == CURLINFO_HEADER_IN ? "< " : "";
    char line[STEP_SIZE];
    (void)easy;
    if (type == CURLINFO_DATA_IN || type == CURLINFO_DATA_OUT) {
        text_format(line, sizeof(line), "%c %zu bytes of body",
                    type == CURLINFO_DATA_IN ? '<' : '>', size);
        s->tell(s->data, line);
    }
    if (type != CURLINFO_TEXT && type != CURLINFO_HEADER_IN && type != CURLINFO_HEADER_OUT)
        return 0;
    for (const char *at = bytes; at < bytes + size;) {
        const char *end = memchr(at, '\n', (size_t)(bytes + size - at));
        int length = (int)((end == NULL ? bytes + size : end) - at);
        text_format(line, sizeof(line), "%s%.*s", sign, length, at);
        line[strcspn(line, "\r")] = '\0';
        mask_text(line);
        if (line[strlen(sign)] != '\0' && strcasestr(line, "Authorization:") == NULL)
            s->tell(s->data, line);
        at += length + 1;
    }
    return 0;
}
