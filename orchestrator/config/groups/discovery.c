#include "orchestrator/config/groups/discovery.h"

#include "orchestrator/base/ip_network.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/builder/check_models.h"
#include "orchestrator/config/expand/model_nodes.h"
#include "orchestrator/config/rules/rules.h"

#include <string.h>

char **conf_model_selectors(struct arena *arena, const struct conf_value *model,
                            const struct conf_value *array, size_t *count)
{
    char **texts = conf_arena_take(arena, (conf_count(array) + 1) * sizeof(char *));
    struct selector selector;
    CONF_EACH_TEXT(text, array)
    if (selector_read(text->text, &selector) && conf_model_may_match(model, &selector))
        texts[(*count)++] = conf_borrow(text->text);
    return texts;
}

/* Returns why the service takes no nodes of this model, or NULL. */
static const char *find_obstacle(const struct conf_doc *doc, const struct conf_value *model,
                                 const struct conf_value *service)
{
    const struct conf_scope scope = conf_scope_of(doc, "services.*", service);
    if (conf_value_child(service, "replication") != NULL)
        return "the members of a replicated service have to be in 'nodes'";
    if (conf_setting_is(&scope, "fencing", "required"))
        return "it requires fencing, and they have no fence devices";
    if (conf_service_action(service) != NULL &&
        conf_node_transport(doc, model) != EPHOR__TRANSPORT__SSH)
        return "it has commands or VIPs; to allow that, set node.transport = \"ssh\" in the source";
    return NULL;
}

bool conf_model_may_join(const struct conf_doc *doc, const struct conf_value *model,
                         const struct conf_value *service)
{
    return find_obstacle(doc, model, service) == NULL;
}

/* ---------------------------------------------------------------- rules */

static void refuse(struct conf_issues *issues, const struct conf_value *group, const char *name,
                   const char *why)
{
    if (conf_value_child(group, name) != NULL)
        conf_issue(issues, conf_value_child(group, name), NULL, "is not for discovered nodes: %s",
                   why);
}

static void check_model(struct conf_issues *issues, const struct conf_doc *doc,
                        const struct conf_value *model)
{
    struct conf_value *site = conf_value_child(model, "site");
    refuse(issues, model, "address", "the source provides it");
    refuse(issues, model, "alias", "all of them would have the same one");
    refuse(issues, model, "fence", "a device has to know which machine it switches off");
    refuse(issues, conf_value_child(model, "ssh"), "key", "they use that of the group ssh");
    refuse(issues, conf_value_child(model, "ssh"), "jump", "they use that of the group ssh");
    refuse(issues, conf_value_child(model, "ssh"), "known_hosts", "they use that of the group ssh");
    if (conf_node_transport(doc, model) == EPHOR__TRANSPORT__LOCAL)
        refuse(issues, model, "transport", "use \"ssh\" or \"none\"");
    if (site != NULL && !site->is_bad && site->kind == CONF_STRING)
        conf_refer(issues, site, conf_doc_map(doc, "sites"), "site");
}

static void check_url(struct conf_issues *issues, struct conf_value *url)
{
    if (url == NULL || url->is_bad)
        return;
    const char *host = url->text + strcspn(url->text, "/");
    host += strspn(host, "/");
    if (!text_starts_with(url->text, "http://") && !text_starts_with(url->text, "https://"))
        conf_issue(issues, url, NULL, "has to begin with http:// or https://");
    else if (host[strcspn(host, "@/?")] == '@')
        conf_issue(issues, url, NULL, "has a user in it; put user= and password= in secret_file");
}

static void check_type(struct conf_issues *issues, const struct conf_doc *doc,
                       struct conf_value *source)
{
    static const char *const required[] = {"path", "url", "names", "command"};
    const struct conf_scope scope = conf_scope_of(doc, "discover.*", source);
    const struct conf_value *type = conf_value_child(source, "type");
    struct conf_value *command = conf_value_child(source, "command");
    if (type == NULL || type->is_bad)
        return;
    bool lists_nodes = conf_setting_is(&scope, "role", "nodes");
    for (struct conf_value *child = source->first; child != NULL; child = child->next) {
        const struct conf_row *row = conf_row_find(&doc->index, "discover.*", child->name);
        if (row != NULL && !conf_row_is_for(row, type->text))
            conf_issue(issues, child, NULL,
                       "applies to sources of type %s; this one has type \"%s\"", row->only,
                       type->text);
        else if (strcmp(child->name, "service") == 0 && lists_nodes)
            conf_issue(issues, child, NULL,
                       "has no effect with role = \"nodes\"; use label_selector");
    }
    for (size_t i = 0; i < sizeof(required) / sizeof(required[0]); i++)
        if (conf_value_child(source, required[i]) == NULL &&
            conf_row_is_for(conf_row_find(&doc->index, "discover.*", required[i]), type->text))
            conf_issue(issues, source, required[i], "is required for type \"%s\"", type->text);
    bool has_cert = conf_value_child(source, "tls_cert") != NULL;
    if (has_cert != (conf_value_child(source, "tls_key") != NULL))
        conf_issue(issues, source, has_cert ? "tls_key" : "tls_cert",
                   "is missing; tls_cert and tls_key belong together");
    check_url(issues, conf_value_child(source, "url"));
    CONF_EACH_TEXT(word, command)
    if (word == command->first && word->text[0] != '/')
        conf_issue(issues, word, NULL, "'%.80s' is not the full path of a program", word->text);
}

/* A selector that matches configured nodes may match discovered ones by accident, so only a service
 * that could never have a member is an error. */
static void check_service(struct conf_issues *issues, const struct conf_doc *doc,
                          const struct conf_value *service)
{
    struct conf_value *members = conf_value_child(service, "members");
    const char *obstacle = NULL;
    if (members == NULL || !members->may_grow || members->count > 0)
        return;
    CONF_EACH_GROUP(source, conf_doc_map(doc, "discover"))
    for (struct conf_value **member = members->bases; *member != NULL; member++) {
        size_t count = 0;
        conf_model_selectors(doc->arena, conf_model_node(source), conf_value_own(*member, "select"),
                             &count);
        obstacle = count > 0 ? find_obstacle(doc, conf_model_node(source), service) : obstacle;
        if (count > 0 && obstacle == NULL)
            return;
    }
    if (obstacle != NULL)
        conf_issue(issues, members, NULL, "'%s' takes no discovered nodes: %s", service->name,
                   obstacle);
}

void conf_rules_discovery(struct conf_issues *issues, struct conf_doc *doc)
{
    char quote[CONF_QUOTE_SIZE];
    struct ip_network network;
    if (conf_doc_map(doc, "discover") == NULL)
        return;
    CONF_EACH_GROUP(source, conf_doc_map(doc, "discover"))
    {
        CONF_EACH_TEXT(text, conf_value_child(source, "networks"))
        if (!ip_network_parse_any(text->text, &network))
            conf_issue(issues, text, NULL, "'%s' is not a network such as \"10.0.0.0/8\"",
                       conf_text_quote(text->text, quote));
        check_type(issues, doc, source);
        check_model(issues, doc, conf_model_node(source));
    }
    CONF_EACH_GROUP(service, conf_doc_map(doc, "services"))
    check_service(issues, doc, service);
}

/* ---------------------------------------------------------------- the policy */

static void build_params(struct conf *conf, const struct conf_scope *scope, Ephor__Source *source)
{
    source->params = conf_arena_take(&conf->arena, CONF_PARAM_ROWS_MAX * sizeof(char *));
    CONF_EACH_ROW (row) {
        const char *name = (row->flags & CONF_PARAM) == 0 ? NULL : conf_row_name(row, "discover.*");
        const struct conf_value *value =
            name != NULL && conf_row_is_for(row, source->type) ? conf_setting(scope, name) : NULL;
        if (value != NULL)
            source->params[source->n_params++] = conf_arena_format(
                &conf->arena, "%s=%s", name, conf_param_text(&conf->arena, row, value));
    }
}

Ephor__Source *conf_build_discovery(struct conf *conf, const struct conf_value *from)
{
    const struct conf_scope scope = conf_scope_of(&conf->doc, "discover.*", from);
    Ephor__Source *source = conf_arena_take(&conf->arena, sizeof(*source));
    ephor__source__init(source);
    source->name = conf_borrow(from->name);
    conf_build_fields(&scope, "discover", source);
    build_params(conf, &scope, source);
    source->networks = conf_build_texts(conf, &scope, "networks", &source->n_networks);
    source->labels = conf_build_labels(conf, conf_model_node(from), &source->n_labels);
    return source;
}
