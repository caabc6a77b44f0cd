#include "checks/json_value.h"

#include "orchestrator/base/foreign_json.h"
#include "orchestrator/base/text.h"

#include <stdlib.h>
#include <string.h>

enum { KEY_SIZE = 1024 };

static const json_t *find_child(const json_t *json, const char *name, size_t size)
{
    char key[KEY_SIZE];
    int64_t place;
    if (!text_format(key, sizeof(key), "%.*s", (int)size, name))
        return NULL;
    if (json_is_array(json))
        return text_parse_int(key, 0, INT32_MAX, &place) ? json_array_get(json, (size_t)place)
                                                         : NULL;
    return json_object_get(json, key);
}

/* A dot either separates two keys or is part of one. The shortest key that leads to a value wins.
 * No value of the document is visited twice. */
static const json_t *find_value(const json_t *json, const char *path)
{
    if (json == NULL || *path == '\0')
        return json;
    for (const char *end = path;; end++) {
        end += strcspn(end, ".");
        const json_t *found =
            find_value(find_child(json, path, (size_t)(end - path)), end + (*end == '.'));
        if (found != NULL || *end == '\0')
            return found;
    }
}

/* Reads [2], [-1] for the last element, ["a.b"] or ['a.b'], and moves *path behind it. */
static const json_t *find_subscript(const json_t *json, const char **path)
{
    const char *at = *path + 1;
    bool is_quoted = *at == '"' || *at == '\'';
    const char *end = strchr(at + is_quoted, is_quoted ? *at : ']');
    if (end == NULL || end[is_quoted] != ']')
        return NULL;
    *path = end + is_quoted + 1;
    if (*at != '-' || !json_is_array(json))
        return find_child(json, at + is_quoted, (size_t)(end - at) - is_quoted);
    char *rest;
    unsigned long back = strtoul(at + 1, &rest, 10);
    return rest == end && back <= json_array_size(json)
               ? json_array_get(json, json_array_size(json) - back)
               : NULL;
}

/* The notation of JSONPath and JavaScript. Returns a new reference, because a length is no part of
 * the document. */
static json_t *follow_notation(const json_t *json, const char *path)
{
    json_t *found = NULL;
    path += *path == '.';
    if (json == NULL || *path == '\0')
        return json_incref((json_t *)(uintptr_t)json);
    if (*path == '[') {
        const json_t *child = find_subscript(json, &path);
        return follow_notation(child, path);
    }
    for (const char *end = path; found == NULL && *end != '\0';) {
        end += 1 + strcspn(end + 1, ".[");
        found = follow_notation(find_child(json, path, (size_t)(end - path)), end);
    }
    if (found == NULL && strcmp(path, "length") == 0 && json_is_array(json))
        found = json_integer((json_int_t)json_array_size(json));
    return found;
}

static void write_value(const json_t *json, char *value, size_t value_size)
{
    if (json_is_string(json)) {
        text_copy(value, value_size, json_string_value(json));
        return;
    }
    char *text = json_dumps(json, JSON_ENCODE_ANY | JSON_COMPACT | JSON_REAL_PRECISION(12));
    text_copy(value, value_size, text == NULL ? "" : text);
    free(text);
}

/* Each value in an array or object has to be accepted, so this ends at the first one that is not.
 * Programs differ in whether they write 1 or 1.0. */
static bool show_parts(const json_t *json, struct match *match)
{
    char text[KEY_SIZE];
    const char *key;
    const json_t *part;
    for (size_t i = 0; i < json_array_size(json); i++)
        if (!show_parts(json_array_get(json, i), match))
            return false;
    json_object_foreach((json_t *)(uintptr_t)json, key, part)
    {
        if (!show_parts(part, match))
            return false;
    }
    if (json_is_array(json) || json_is_object(json))
        return true;
    match->found = 0;
    if (json_is_string(json)) {
        match_see(match, json_string_value(json), json_string_length(json));
    } else {
        write_value(json, text, sizeof(text));
        size_t size = strlen(text);
        match_see(match, text, size);
        if (size > 2 && strcmp(text + size - 2, ".0") == 0)
            match_see(match, text, size - 2);
    }
    return match_has_any(match);
}

/* A single text is compared with an array or an object as a whole. */
static void show(const json_t *json, const char *value, struct match *match)
{
    if (!match_is_list(match->wanted) && (json_is_array(json) || json_is_object(json)))
        match_see(match, value, strlen(value));
    else
        show_parts(json, match);
}

bool json_value_is_query(const char *path)
{
    static const char *const signs[] = {"[*]", "[?", "[]", "$..", ".*", " | ", "()"};
    for (size_t i = 0; i < sizeof(signs) / sizeof(signs[0]); i++)
        if (strstr(path, signs[i]) != NULL)
            return true;
    return false;
}

bool json_value_match(const char *bytes, size_t size, const char *path, char *value,
                      size_t value_size, struct match *match)
{
    json_error_t error;
    json_t *root = foreign_json_read(bytes, size, JSON_DECODE_ANY, &error);
    if (root == NULL) {
        text_format(value, value_size, "the body is not JSON: %s (line %d)", error.text,
                    error.line);
        return false;
    }
    const json_t *json = find_value(root, path); /* Keys may have brackets, so this comes first. */
    json_auto_t *noted = json != NULL ? NULL : follow_notation(root, path + (path[0] == '$'));
    json = json != NULL ? json : noted;
    if (json != NULL)
        write_value(json, value, value_size);
    else
        text_format(value, value_size, "there is no '%.200s' in the body", path);
    if (json != NULL && match != NULL)
        show(json, value, match);
    json_decref(root);
    return json != NULL;
}

bool json_value_find(const char *bytes, size_t size, const char *path, char *value,
                     size_t value_size)
{
    return json_value_match(bytes, size, path, value, value_size, NULL);
}
