#include "orchestrator/base/secret_file.h"

#include <string.h>

/* The value in this line; NULL: it has another name. */
static const char *value_of(const char *line, const char *name, size_t *size)
{
    size_t name_size = strlen(name);
    line += strspn(line, " \t");
    if (strncmp(line, name, name_size) != 0)
        return NULL;
    const char *at = line + name_size;
    at += strspn(at, " \t");
    if (*at != '=')
        return NULL;
    at++;
    at += strspn(at, " \t");
    *size = strcspn(at, "\r\n");
    while (*size > 0 && strchr(" \t", at[*size - 1]) != NULL)
        --*size;
    /* People quote a URL as in a shell. In a password, quotes may be meant. */
    bool is_quoted = strcmp(name, "url") == 0 && *size >= 2 && strchr("\"'", at[0]) != NULL &&
                     at[*size - 1] == at[0];
    *size -= is_quoted ? 2 : 0;
    return at + is_quoted;
}

static const char *next_line(const char *line)
{
    line += strcspn(line, "\r\n");
    return *line != '\0' ? line + 1 : line;
}

bool secret_file_value(const char *text, const char *name, struct buf *out)
{
    size_t size;
    for (; *text != '\0'; text = next_line(text)) {
        const char *value = value_of(text, name, &size);
        if (value != NULL)
            return buf_append(out, value, size) == 0;
    }
    return false;
}

void secret_file_values(const char *text, const char *name, struct buf *out)
{
    size_t size;
    for (; *text != '\0'; text = next_line(text)) {
        const char *value = value_of(text, name, &size);
        if (value == NULL)
            continue;
        buf_append(out, value, size);
        buf_text(out, "\n");
    }
}
