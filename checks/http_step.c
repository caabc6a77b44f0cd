#include "checks/http_step.h"

#include "orchestrator/base/text.h"

#include <string.h>

static const char **find_setting(struct http_step *step, const char *line)
{
    const struct {
        const char *prefix, **setting;
    } settings[] = {
        {"url=", &step->url},   {"method=", &step->method},       {"headers=", &step->headers},
        {"send=", &step->send}, {"redirects=", &step->redirects}, {"status=", &step->status},
        {"body=", &step->body}, {"store=", &step->store},
    };
    for (size_t i = 0; i < sizeof(settings) / sizeof(settings[0]); i++)
        if (text_starts_with(line, settings[i].prefix))
            return settings[i].setting;
    return NULL;
}

bool http_step_read(char **cursor, struct http_step *step)
{
    const char **previous = NULL;
    char *to = *cursor;
    *step = (struct http_step){"", "", "", "", "", "", "", ""};
    for (const char *line; (line = strsep(cursor, "\n")) != NULL && *line != '\0';) {
        const char **setting = find_setting(step, line);
        if (setting == NULL)
            continue;
        if (setting == previous)
            to[-1] = '\n';
        else
            *setting = to;
        const char *value = line + strcspn(line, "=") + 1;
        size_t size = strlen(value) + 1;
        memmove(to, value, size);
        to += size;
        previous = setting;
    }
    return previous != NULL;
}

const char *http_source_name(enum http_source source)
{
    static const char *const names[HTTP_SOURCES] = {"json", "header", "cookie", "field"};
    return names[source];
}

/* Copies the text up to `end` without the blanks around it. */
static bool read_part(const char **cursor, char end, char *part, size_t part_size)
{
    const char *at = *cursor + strspn(*cursor, " ");
    size_t size = strcspn(at, (const char[]){'\n', end, '\0'});
    if (end != '\0' && at[size] != end)
        return false;
    *cursor = at + size + 1;
    while (size > 0 && at[size - 1] == ' ')
        size--;
    return size > 0 && text_format(part, part_size, "%.*s", (int)size, at);
}

bool http_store_parse(const char *text, struct http_store *store)
{
    char source[HTTP_NAME_SIZE];
    if (!read_part(&text, '=', store->name, sizeof(store->name)) || !text_is_name(store->name) ||
        !read_part(&text, ':', source, sizeof(source)) ||
        !read_part(&text, '\0', store->key, sizeof(store->key)))
        return false;
    for (store->source = 0; store->source < HTTP_SOURCES; store->source++)
        if (strcmp(source, http_source_name(store->source)) == 0)
            return true;
    return false;
}

bool http_name_is_built_in(const char *name)
{
    return strcmp(name, "user") == 0 || strcmp(name, "secret") == 0 || strcmp(name, "basic") == 0;
}

static bool read_name(const char **cursor, char name[HTTP_NAME_SIZE])
{
    char filter[sizeof("encode")];
    if ((*cursor)[strcspn(*cursor, "|}")] != '|')
        return read_part(cursor, '}', name, HTTP_NAME_SIZE);
    return read_part(cursor, '|', name, HTTP_NAME_SIZE) &&
           read_part(cursor, '}', filter, sizeof(filter)) && strcmp(filter, "encode") == 0;
}

const char *http_placeholder_next(const char **cursor, char name[HTTP_NAME_SIZE])
{
    for (const char *at = *cursor; (at = strstr(at, "{{")) != NULL; at++) {
        const char *end = at + 2;
        if (read_name(&end, name) && *end == '}' && text_is_name(name)) {
            *cursor = end + 1;
            return at;
        }
    }
    return NULL;
}

size_t http_origin_size(const char *url)
{
    const char *slashes = strstr(url, "//");
    return slashes == NULL ? 0 : (size_t)(slashes + 2 - url) + strcspn(slashes + 2, "/?#");
}
