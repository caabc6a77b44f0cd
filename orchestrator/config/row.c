/* Looking things up in the table of settings. */
#include "orchestrator/base/text.h"
#include "orchestrator/config/schema.h"

#include <string.h>

/* The path behind the prefix; NULL: it is no path of that group. */
static const char *behind(const struct conf_row *row, const char *prefix)
{
    size_t size = strlen(prefix);
    if (size == 0)
        return row->path;
    return strncmp(row->path, prefix, size) == 0 && row->path[size] == '.' ? row->path + size + 1
                                                                           : NULL;
}

static bool is_name(const char *text)
{
    return strpbrk(text, ".*[") == NULL;
}

const char *conf_row_name(const struct conf_row *row, const char *prefix)
{
    const char *name = behind(row, prefix);
    return name != NULL && is_name(name) ? name : NULL;
}

/* The length of its prefix is enough to tell a name from the same one in most other groups. */
static uint32_t place_of(size_t prefix_size, const char *name)
{
    uint32_t hash = (uint32_t)prefix_size;
    for (; *name != '\0'; name++)
        hash = hash * 33 ^ (unsigned char)*name;
    return hash * 0x9e3779b1U >> 22; /* as many as CONF_INDEX_SIZE */
}

void conf_index_init(struct conf_index *index)
{
    memset(index, 0, sizeof(*index));
    for (size_t i = 0; i < conf_row_count; i++) {
        const char *path = conf_rows[i].path, *dot = strrchr(path, '.');
        if (!is_name(dot == NULL ? path : dot + 1))
            continue;
        uint32_t at = dot == NULL ? place_of(0, path) : place_of((size_t)(dot - path), dot + 1);
        while (index->places[at] != 0)
            at = (at + 1) % CONF_INDEX_SIZE;
        index->places[at] = (uint16_t)(i + 1);
    }
}

const struct conf_row *conf_row_find(const struct conf_index *index, const char *prefix,
                                     const char *name)
{
    uint32_t at = place_of(strlen(prefix), name);
    for (; index->places[at] != 0; at = (at + 1) % CONF_INDEX_SIZE) {
        const struct conf_row *row = &conf_rows[index->places[at] - 1];
        const char *own = behind(row, prefix);
        if (own != NULL && strcmp(own, name) == 0)
            return row;
    }
    return NULL;
}

const struct conf_row *conf_row_find_former(const char *prefix, const char *name)
{
    for (size_t i = 0; i < conf_row_count; i++)
        if (conf_rows[i].formerly != NULL && strcmp(conf_rows[i].formerly, name) == 0 &&
            conf_row_name(&conf_rows[i], prefix) != NULL)
            return &conf_rows[i];
    return NULL;
}

const char *conf_row_former_name(const char *name)
{
    for (size_t i = 0; i < conf_row_count; i++) {
        const char *dot = strrchr(conf_rows[i].path, '.');
        if (conf_rows[i].formerly != NULL && dot != NULL && strcmp(dot + 1, name) == 0)
            return conf_rows[i].formerly;
    }
    return name;
}

bool conf_row_is_for(const struct conf_row *row, const char *type)
{
    struct conf_row types = {.choices = row->only};
    return row->only == NULL || conf_row_choice(&types, type) >= 0;
}

const char *conf_row_prefix(const struct conf_row *row, char prefix[CONF_PREFIX_SIZE])
{
    const char *tail = row->type == CONF_TYPE_MAP ? ".*" : row->type == CONF_TYPE_LIST ? "[]" : "";
    text_copy(prefix, CONF_PREFIX_SIZE, row->like == NULL ? row->path : row->like);
    size_t used = strlen(prefix);
    text_copy(prefix + used, CONF_PREFIX_SIZE - used, tail);
    return prefix;
}

int conf_row_choice(const struct conf_row *row, const char *text)
{
    int position = 0;
    for (const char *choice = row->choices; *choice != '\0'; position++) {
        size_t size = strcspn(choice, "|");
        if (strlen(text) == size && memcmp(text, choice, size) == 0)
            return position;
        choice += size + (choice[size] == '|');
    }
    return -1;
}

const char *conf_type_text(enum conf_type type)
{
    static const char *const texts[] = {
        [CONF_TYPE_GROUP] = "a group { }",
        [CONF_TYPE_MAP] = "a group { } of named groups",
        [CONF_TYPE_LIST] = "a list ( ) of groups",
        [CONF_TYPE_BOOL] = "true or false",
        [CONF_TYPE_INT] = "a whole number",
        [CONF_TYPE_DURATION] = "a duration such as \"10s\"",
        [CONF_TYPE_CHOICE] = "a text",
        [CONF_TYPE_TEXT] = "a text",
        [CONF_TYPE_NAME] = "a name",
        [CONF_TYPE_PATH] = "a path",
        [CONF_TYPE_PATTERN] = "a path, perhaps with * and ?",
        [CONF_TYPE_USER] = "a name or number",
        [CONF_TYPE_HOST] = "a host name or IP address",
        [CONF_TYPE_ENDPOINT] = "a \"host:port\"",
        [CONF_TYPE_LISTEN] = "an \"IP address:port\"",
        [CONF_TYPE_ADDRESS] = "an IP address",
        [CONF_TYPE_INTERFACE] = "the name of a network interface",
        [CONF_TYPE_HOST_KEY] = "an SSH host key such as \"ssh-ed25519 AAAA...\"",
        [CONF_TYPE_HOURS] = "a time of the week such as \"mon-fri 08:00-18:00\"",
        [CONF_TYPE_CANARY] = "\"gateway\", an IP address or a \"host:port\"",
        [CONF_TYPE_AGREE] = "\"majority\", \"all\", \"any\" or a number",
        [CONF_TYPE_VANTAGE] = "\"auto\", \"all\", a number or an array [ ] of names",
        [CONF_TYPE_OBSERVERS] = "\"none\", \"auto\", \"all\" or a number",
        [CONF_TYPE_LEASE] = "\"keep\" or a duration such as \"10s\"",
        [CONF_TYPE_STATUS] = "a status or range such as \"200-399\"",
        [CONF_TYPE_RANGE] = "a range such as \"10\" or \"5:20\"",
        [CONF_TYPE_PERCENT] = "a percentage such as \"99.9%\"",
        [CONF_TYPE_WORD] = "a text",
        [CONF_TYPE_ARRAY] = "an array [ ]",
        [CONF_TYPE_ACTION] = "a command [ ] or a group { } of command and timeout",
        [CONF_TYPE_PARAMS] = "a group { } of texts",
        [CONF_TYPE_LABELS] = "a group { } of texts, true or false",
        [CONF_TYPE_LABEL] = "a text, true or false",
        [CONF_TYPE_SELECTOR] = "a selector such as \"os=linux !container\"",
    };
    return texts[type];
}
