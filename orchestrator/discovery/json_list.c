#include "orchestrator/discovery/json_list.h"

#include "orchestrator/base/foreign_json.h"
#include "orchestrator/base/text.h"

#include <string.h>

const char *json_member_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

static const char *skip_blanks(const char *text)
{
    return text + strspn(text, " \t\r\n");
}

/* Leaves `*at` where the error is. */
static int parse_elements(struct targets *targets, const char **at, const char *end,
                          json_element_fn *parse, struct errbuf *e)
{
    if (text_starts_with(*at, "null") && skip_blanks(*at + strlen("null")) == end)
        return ERR_OK; /* This is how Go writes an empty list. */
    if (**at != '[')
        return err_set(e, ERR_PROTOCOL, "expected a JSON array");
    *at = skip_blanks(*at + 1);
    for (bool is_first = true; **at != ']'; is_first = false) {
        json_error_t error;
        if (!is_first && **at != ',')
            return err_set(e, ERR_PROTOCOL, "invalid JSON: ',' or ']' expected");
        *at = skip_blanks(*at + !is_first);
        if (**at == ']')
            return err_set(e, ERR_PROTOCOL, "invalid JSON: remove the comma before ']'");
        json_t *element = foreign_json_read(
            *at, (size_t)(end - *at), JSON_DISABLE_EOF_CHECK | JSON_REJECT_DUPLICATES, &error);
        if (element == NULL) {
            *at += error.position;
            return err_set(e, ERR_PROTOCOL, "invalid JSON: %s", error.text);
        }
        int err = parse(targets, element, e);
        json_decref(element);
        if (err != ERR_OK)
            return err;
        *at = skip_blanks(*at + error.position);
    }
    *at = skip_blanks(*at + 1);
    return *at == end ? ERR_OK : err_set(e, ERR_PROTOCOL, "invalid JSON: text follows the array");
}

int json_list_parse(struct targets *targets, const char *text, size_t size, json_element_fn *parse,
                    struct errbuf *e)
{
    static const char order_mark[] = "\xef\xbb\xbf";
    const char *at = skip_blanks(text + (text_starts_with(text, order_mark) ? 3 : 0));
    if (at == text + size)
        return err_set(e, ERR_PROTOCOL, "the text is empty; a list without targets is []");
    int err = parse_elements(targets, &at, text + size, parse, e);
    if (err == ERR_OK)
        return ERR_OK;
    size_t line = 1;
    for (; text < at; text++)
        line += *text == '\n';
    err_wrap(e, "line %zu", line);
    return err;
}
