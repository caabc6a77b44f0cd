#include "orchestrator/base/name.h"

#include "orchestrator/base/text.h"

#include <ctype.h>
#include <stdbool.h>
#include <string.h>
#include <strings.h>

enum { NAME_BYTES = 47 }; /* as text_is_name allows them */

static bool is_good(char c)
{
    return isalnum((unsigned char)c) || c == '_' || c == '-';
}

void name_from_text(char *dst, const char *text)
{
    bool is_word = strcasecmp(text, "true") == 0 || strcasecmp(text, "false") == 0;
    if (text_is_name(text) && !is_word) {
        text_copy(dst, NAME_BYTES + 1, text);
        return;
    }
    while (*text != '\0' && !is_good(*text))
        text++;
    text_copy(dst, NAME_BYTES + 1, is_word || !isalpha((unsigned char)*text) ? "n-" : "");
    size_t first = strlen(dst), size = first;
    for (; *text != '\0' && size - first < NAME_BYTES - 2; text++)
        if (is_good(*text) || dst[size - 1] != '-')
            dst[size++] = is_good(*text) ? *text : '-';
    while (size > first && dst[size - 1] == '-')
        size--;
    dst[size] = '\0';
}

void name_from_host(char *dst, const char *host)
{
    if (text_is_dotted_name(host) && !text_is_name(host))
        text_copy(dst, NAME_BYTES + 1, host);
    else
        name_from_text(dst, host);
}
