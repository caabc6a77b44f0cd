#include "orchestrator/config/expand/implied.h"

#include "orchestrator/base/dns_name.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/expand/macro.h"
#include "orchestrator/config/expand/model_nodes.h"
#include "orchestrator/config/schema/format.h"

#include <string.h>

enum { LISTED_BY_NODE = 1, LISTED_BY_SERVICE = 2 };
enum { REDIRECTS = 10 };

/* Messages about the new value name the place of its parent. */
static struct conf_value *add(const struct conf_doc *doc, struct conf_value *parent,
                              enum conf_kind kind, const char *name)
{
    struct conf_value *value = conf_value_new(doc->arena, kind, name, parent->file, parent->line);
    conf_value_append(doc->arena, parent, value);
    return value;
}

static void provide_text(const struct conf_doc *doc, struct conf_value *group, const char *name,
                         const char *text)
{
    if (conf_value_child(group, name) == NULL)
        add(doc, group, CONF_STRING, name)->text = text;
}

static const char *text_of(const struct conf_value *group, const char *name)
{
    const struct conf_value *value = conf_value_child(group, name);
    return value != NULL && value->kind == CONF_STRING && !value->is_bad ? value->text : "";
}

/* ---------------------------------------------------------------- an address of its own */

static bool needs_target(const struct conf_doc *doc, const struct conf_value *check)
{
    for (struct conf_value *child = NULL; (child = conf_value_next(check, child)) != NULL;) {
        const struct conf_row *row = conf_row_find(&doc->index, "checks.*", child->name);
        if (row != NULL && (row->flags & CONF_HAS_MACROS) != 0 &&
            !conf_macro_are_args(child, conf_value_child(check, "args")))
            return true;
    }
    return false;
}

/* Returns NULL if the check has no valid host of its own. */
static const char *find_host(const struct conf_doc *doc, const struct conf_value *check)
{
    char host[DNS_NAME_SIZE], room[DNS_NAME_SIZE];
    bool is_http = strcmp(text_of(check, "type"), "http") == 0;
    const struct conf_row *row = conf_row_find(&doc->index, "checks.*", is_http ? "url" : "host");
    struct conf_macro_flaw flaw = {.is_too_long = false};
    if (!conf_row_is_for(row, text_of(check, "type")) || needs_target(doc, check))
        return NULL;
    const char *text = conf_macro_expand(
        doc->arena, text_of(check, is_http ? "url" : "host"),
        &(struct conf_macros){.args = conf_value_child(check, "args"), .flaw = &flaw});
    if (!(is_http ? text_url_host(host, sizeof(host), text) : text_copy(host, sizeof(host), text)))
        return NULL;
    const char *encoded = dns_name_encode(host, room);
    return host[0] != '\0' && conf_format_flaw(CONF_TYPE_HOST, encoded) == NULL
               ? conf_arena_text(doc->arena, encoded)
               : NULL;
}

static bool wants_redirect(const struct conf_value *status)
{
    CONF_EACH_TEXT(term, status)
    if (wants_redirect(term))
        return true;
    return status != NULL && status->kind == CONF_STRING &&
           (status->text[0] == '3' || strstr(status->text, ",3") != NULL ||
            strstr(status->text, " 3") != NULL);
}

/* A visitor follows redirects, unless the redirect is what the check is about. */
static void follow_redirects(const struct conf_doc *doc, struct conf_value *check)
{
    const struct conf_scope scope = conf_scope_of(doc, "checks.*", check);
    if (strcmp(text_of(check, "type"), "http") == 0 &&
        conf_value_child(check, "redirects") == NULL &&
        !wants_redirect(conf_setting(&scope, "status")))
        add(doc, check, CONF_INT, "redirects")->number = REDIRECTS;
}

/* ---------------------------------------------------------------- scopes */

static void note_listed(const struct conf_doc *doc, const struct conf_value *user, uint8_t how,
                        uint8_t *listed)
{
    const struct conf_value *checks = conf_doc_map(doc, "checks");
    CONF_EACH_TEXT(name, conf_value_child(user, "checks"))
    {
        const struct conf_value *check = conf_value_child(checks, name->text);
        if (check != NULL)
            listed[check->order] |= how;
    }
}

static bool is_known_to_services(const struct conf_doc *doc, const char *word)
{
    CONF_EACH_GROUP(service, conf_doc_map(doc, "services"))
    if (strcmp(service->name, word) == 0 ||
        conf_value_child(conf_value_child(service, "labels"), word) != NULL)
        return true;
    return false;
}

static bool names_only_nodes(const struct conf_doc *doc, const struct conf_value *selectors)
{
    CONF_EACH_TEXT(word, selectors)
    {
        if (conf_value_child(conf_doc_map(doc, "nodes"), word->text) == NULL ||
            is_known_to_services(doc, word->text))
            return false;
    }
    return true;
}

static void imply_scope(const struct conf_doc *doc, struct conf_value *check, uint8_t listed,
                        bool has_services)
{
    const char *type = text_of(check, "type"), *scope = text_of(check, "scope");
    if (conf_count(conf_value_child(check, "nodes")) > 0)
        listed |= LISTED_BY_NODE;
    if (conf_count(conf_value_child(check, "apply")) > 0)
        listed |= has_services && !names_only_nodes(doc, conf_value_child(check, "apply"))
                      ? LISTED_BY_SERVICE
                      : LISTED_BY_NODE;
    check->is_standalone = listed == 0 && (scope[0] == '\0' || strcmp(scope, "node") == 0) &&
                           !check->is_bad &&
                           conf_value_child(conf_doc_map(doc, "nodes"), check->name) == NULL &&
                           find_host(doc, check) != NULL;
    if (check->is_standalone)
        follow_redirects(doc, check);
    if (strcmp(type, "holder") == 0)
        provide_text(doc, check, "scope", "vip");
    else if ((check->is_standalone || listed == LISTED_BY_NODE) && strcmp(type, "agent") != 0 &&
             strcmp(type, "compare") != 0)
        provide_text(doc, check, "scope", "node");
}

void conf_imply_settings(struct conf_doc *doc)
{
    uint8_t *listed = conf_arena_take(doc->arena, conf_count(conf_doc_map(doc, "checks")) + 1);
    bool has_services = conf_count(conf_doc_map(doc, "services")) > 0;
    CONF_EACH_GROUP(node, conf_doc_map(doc, "nodes"))
    if (strchr(node->name, '.') != NULL)
        provide_text(doc, node, "address", node->name);
    CONF_EACH_NODE_AND_MODEL (node, doc)
        note_listed(doc, node, LISTED_BY_NODE, listed);
    CONF_EACH_GROUP(service, conf_doc_map(doc, "services"))
    note_listed(doc, service, LISTED_BY_SERVICE, listed);
    CONF_EACH_GROUP(source, conf_doc_map(doc, "discover"))
    {
        has_services |= conf_model_service(source) != NULL;
        note_listed(doc, conf_model_service(source), LISTED_BY_SERVICE, listed);
    }
    CONF_EACH_GROUP(check, conf_doc_map(doc, "checks"))
    {
        if (conf_value_child(check, "url") != NULL && conf_value_child(check, "command") == NULL)
            provide_text(doc, check, "type", "http");
        imply_scope(doc, check, listed[check->order], has_services);
    }
}

/* ---------------------------------------------------------------- nodes */

static void add_node(const struct conf_doc *doc, struct conf_value *nodes,
                     const struct conf_value *check)
{
    struct conf_value *node = add(doc, nodes, CONF_GROUP, check->name);
    node->file = check->file;
    node->line = check->line;
    node->is_standalone = true;
    provide_text(doc, node, "address", find_host(doc, check));
    provide_text(doc, node, "transport", "none");
    add(doc, add(doc, node, CONF_ARRAY, "checks"), CONF_STRING, NULL)->text = check->name;
}

void conf_imply_nodes(struct conf_doc *doc)
{
    CONF_EACH_GROUP(check, conf_doc_map(doc, "checks"))
    {
        if (check->is_standalone && conf_value_child(doc->root, "nodes") == NULL)
            add(doc, doc->root, CONF_GROUP, "nodes");
        if (check->is_standalone && conf_doc_map(doc, "nodes") != NULL)
            add_node(doc, conf_doc_map(doc, "nodes"), check);
    }
}
