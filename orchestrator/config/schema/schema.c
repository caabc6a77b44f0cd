#include "orchestrator/config/schema/schema.h"

#include "checks/kinds.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/schema/rows.h"

#include <string.h>

const struct conf_row *conf_table_at(size_t i)
{
    static const struct conf_row none[] = {END};
    static const struct conf_row *const tables[] = {
        conf_controller_rows, conf_view_rows,     conf_cluster_rows, conf_node_rows,
        conf_discovery_rows,  conf_receiver_rows, conf_check_rows,   conf_service_rows};
    const size_t count = sizeof(tables) / sizeof(tables[0]);
    if (i < count)
        return tables[i];
    if (kinds_at(i - count) == NULL)
        return NULL;
    const struct conf_row *own = kinds_settings(kinds_at(i - count)->name)->rows;
    return own == NULL ? none : own;
}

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
    CONF_EACH_ROW (row) {
        const char *path = row->path, *dot = strrchr(path, '.');
        if (!is_name(dot == NULL ? path : dot + 1))
            continue;
        uint32_t at = dot == NULL ? place_of(0, path) : place_of((size_t)(dot - path), dot + 1);
        while (index->places[at] != NULL)
            at = (at + 1) % CONF_INDEX_SIZE;
        index->places[at] = row;
    }
}

uint32_t conf_row_place(const struct conf_index *index, const char *prefix, const char *name)
{
    uint32_t at = place_of(strlen(prefix), name);
    for (; index->places[at] != NULL; at = (at + 1) % CONF_INDEX_SIZE) {
        const char *own = behind(index->places[at], prefix);
        if (own != NULL && strcmp(own, name) == 0)
            break;
    }
    return at;
}

const struct conf_row *conf_row_find(const struct conf_index *index, const char *prefix,
                                     const char *name)
{
    return index->places[conf_row_place(index, prefix, name)];
}

const struct conf_row *conf_row_find_former(const char *prefix, const char *name)
{
    CONF_EACH_ROW (row)
        if (row->formerly != NULL && strcmp(row->formerly, name) == 0 &&
            conf_row_name(row, prefix) != NULL)
            return row;
    return NULL;
}

const char *conf_row_former_name(const char *name)
{
    CONF_EACH_ROW (row) {
        const char *dot = strrchr(row->path, '.');
        if (row->formerly != NULL && dot != NULL && strcmp(dot + 1, name) == 0)
            return row->formerly;
    }
    return name;
}

static bool is_among(const char *words, const char *word)
{
    return conf_row_choice(&(struct conf_row){.choices = words}, word) >= 0;
}

bool conf_row_binds_if_written(const struct conf_row *row)
{
    static const char *const paths[] = {"services.*.restart_tries", "services.*.restart_budget",
                                        "services.*.moves_max", "services.*.site_moves_max"};
    for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++)
        if (strcmp(row->path, paths[i]) == 0)
            return true;
    return false;
}

bool conf_row_is_for(const struct conf_row *row, const char *type)
{
    if (row->only == NULL || is_among(row->only, type))
        return true;
    const struct kind_settings *kind = kinds_settings(type);
    const char *name = conf_row_name(row, "checks.*");
    return kind != NULL && name != NULL && is_among(kind->takes, name);
}

const char *conf_row_types(const struct conf_row *row, char types[CONF_TYPES_SIZE])
{
    text_copy(types, CONF_TYPES_SIZE, row->only);
    for (size_t i = 0; kinds_at(i) != NULL; i++) {
        const char *type = kinds_at(i)->name;
        size_t used = strlen(types);
        if (!is_among(row->only, type) && conf_row_is_for(row, type))
            text_format(types + used, CONF_TYPES_SIZE - used, "%s%s", used == 0 ? "" : "|", type);
    }
    return types;
}

bool conf_word_is_path(const struct conf_row *row, const char *text)
{
    return row->type == CONF_TYPE_WORD && strchr(text, '/') != NULL &&
           (strcmp(row->path, "fences.*.agent") == 0 ||
            strcmp(row->path, "receivers.*.template") == 0);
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
        [CONF_TYPE_DOTTED_NAME] = "a name",
        [CONF_TYPE_PATH] = "a path",
        [CONF_TYPE_PATTERN] = "a path, perhaps with * and ?",
        [CONF_TYPE_USER] = "a name or number",
        [CONF_TYPE_HOST] = "a host name or IP address",
        [CONF_TYPE_ENDPOINT] = "a \"host:port\"",
        [CONF_TYPE_LISTEN] = "an \"IP address:port\"",
        [CONF_TYPE_ADDRESS] = "an IP address",
        [CONF_TYPE_INTERFACE] = "the name of a network interface",
        [CONF_TYPE_PORT] = "a port number",
        [CONF_TYPE_NETWORK] = "an IP address or network",
        [CONF_TYPE_HOST_KEY] = "an SSH host key such as \"ssh-ed25519 AAAA...\"",
        [CONF_TYPE_HOURS] = "a time of the week such as \"mon-fri 08:00-18:00\"",
        [CONF_TYPE_LINK] = "a URL",
        [CONF_TYPE_CANARY] = "\"gateway\", an IP address or a \"host:port\"",
        [CONF_TYPE_AGREE] = "\"majority\", \"all\", \"any\" or a number",
        [CONF_TYPE_VANTAGE] = "\"auto\", \"all\", a number or an array [ ] of names",
        [CONF_TYPE_OBSERVERS] = "\"none\", \"auto\", \"all\" or a number",
        [CONF_TYPE_LEASE] = "\"keep\" or a duration such as \"10s\"",
        [CONF_TYPE_JUMP] = "a jump host such as \"ops@gate.example:22\"",
        [CONF_TYPE_STATUS] = "a status or range such as \"200-399\"",
        [CONF_TYPE_RANGE] = "a range such as \"10\" or \"5:20\"",
        [CONF_TYPE_PERCENT] = "a percentage such as \"99.9%\"",
        [CONF_TYPE_SHARE] = "a share from \"1%\" to \"100%\" or a whole number",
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
