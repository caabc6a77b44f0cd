/* Whatever passes conf_lex() is the same to libconfig piece by piece, as conf_parse() gives it, and
 * at once. For libFuzzer. */
#include "orchestrator/config/syntax/lex.h"
#include "orchestrator/config/syntax/parse.h"
#include "orchestrator/config/syntax/token.h"

#include <ctype.h>
#include <libconfig.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void must(bool is_so, const char *what, const struct conf_value *value, const char *text)
{
    char path[CONF_PATH_SIZE] = "";
    if (is_so)
        return;
    if (value != NULL)
        conf_value_path(value, path);
    fprintf(stderr, "%s differs at '%s' in:\n%s\n", what, path, text);
    abort();
}

static enum conf_kind kind_of(const config_setting_t *setting)
{
    switch (config_setting_type(setting)) {
    case CONFIG_TYPE_INT:
    case CONFIG_TYPE_INT64:
        return CONF_INT;
    case CONFIG_TYPE_FLOAT:
        return CONF_FLOAT;
    case CONFIG_TYPE_BOOL:
        return CONF_BOOL;
    case CONFIG_TYPE_ARRAY:
        return CONF_ARRAY;
    case CONFIG_TYPE_LIST:
        return CONF_LIST;
    case CONFIG_TYPE_GROUP:
        return CONF_GROUP;
    default:
        return CONF_STRING;
    }
}

static void compare(const struct conf_value *own, config_setting_t *other, const char *text)
{
    const char *name = config_setting_name(other);
    must(own->kind == kind_of(other), "the kind", own, text);
    must((own->name == NULL) == (name == NULL) && (name == NULL || strcmp(own->name, name) == 0),
         "the name", own, text);
    if (own->kind == CONF_INT) {
        must(own->number == config_setting_get_int64(other), "the number", own, text);
    } else if (own->kind == CONF_FLOAT) {
        double real = config_setting_get_float(other);
        must(memcmp(&own->real, &real, sizeof(real)) == 0, "the number", own, text);
    } else if (own->kind == CONF_BOOL) {
        must(own->number == config_setting_get_bool(other), "the truth", own, text);
    } else if (own->kind == CONF_STRING) {
        const char *string = config_setting_get_string(other);
        must(strcmp(own->text, string == NULL ? "" : string) == 0, "the text", own, text);
    } else {
        must(own->count == (uint32_t)config_setting_length(other), "the count", own, text);
        const struct conf_value *child = own->first;
        for (unsigned i = 0; child != NULL; child = child->next, i++)
            compare(child, config_setting_get_elem(other, i), text);
    }
}

static bool is_host_name(const struct conf_token *token)
{
    return token->kind == CONF_TOKEN_WORD &&
           (isdigit((unsigned char)*token->text) || memchr(token->text, '.', token->size) != NULL);
}

/* Does it have a blank or a name that only Ephor accepts? */
static bool goes_beyond_libconfig(const char *text)
{
    struct conf_tokens tokens;
    struct conf_token token;
    conf_tokens_init(&tokens, text, strlen(text));
    while ((token = conf_tokens_next(&tokens)).kind != CONF_TOKEN_END) {
        if (is_host_name(&token))
            return true;
    }
    return tokens.blank != NULL || strchr(text, '\v') != NULL;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct conf_file file = {.name = "text", .directory = "/"};
    struct arena arena = {NULL};
    struct conf_issues issues = {.arena = &arena};
    uint32_t long_string_line;
    char *text = malloc(size + 2);
    if (text == NULL)
        abort();
    size = strnlen((const char *)data, size);
    memcpy(text, data, size);
    memcpy(text + size, "\n", 2); /* libconfig wants one behind a comment */
    bool is_lexed = conf_lex(&issues, &file, text, strlen(text), &long_string_line);
    const struct conf_value *own = is_lexed ? conf_parse(&issues, &file, text, strlen(text)) : NULL;
    if (is_lexed && !goes_beyond_libconfig(text)) {
        config_t config;
        config_init(&config);
        bool is_read = config_read_string(&config, text) == CONFIG_TRUE;
        must((own != NULL) == is_read, "whether it can be read", NULL, text);
        if (own != NULL)
            compare(own, config_root_setting(&config), text);
        config_destroy(&config);
    }
    arena_close(&arena);
    free(text);
    return 0;
}
