#include "orchestrator/ctl/setup/existing.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/builder/build.h"
#include "orchestrator/config/rules/rules.h"
#include "orchestrator/config/schema/format.h"

#include <stdlib.h>
#include <string.h>

/* Compares a setting with a text as an option would give it: a command with blanks between its
 * words, or one element of a list. */
static bool is_value(const struct conf_value *value, const char *wanted)
{
    char text[ANSWER_SIZE];
    if (value != NULL && value->kind == CONF_GROUP)
        value = conf_value_child(value, "command");
    if (value == NULL)
        return false;
    if (value->kind == CONF_INT)
        return text_format(text, sizeof(text), "%lld", (long long)value->number) &&
               strcmp(text, wanted) == 0;
    if (value->kind == CONF_STRING)
        return strcmp(conf_format_address(value->text, text) ? text : value->text, wanted) == 0;
    const char *rest = wanted;
    bool is_command = true;
    CONF_EACH_TEXT(word, value)
    {
        if (strcmp(word->text, wanted) == 0)
            return true;
        rest += strspn(rest, " \t");
        size_t size = strcspn(rest, " \t");
        is_command &= strlen(word->text) == size && text_starts_with(rest, word->text);
        rest += size;
    }
    return is_command && rest[strspn(rest, " \t")] == '\0';
}

/* Without a setting, `wanted` is the name of the entry. */
static bool has_entry(const struct conf_doc *doc, const char *map, const char *setting,
                      const char *wanted)
{
    const struct conf_value *entries = conf_doc_map(doc, map);
    if (entries == NULL || setting == NULL)
        return conf_value_child(entries, wanted) != NULL;
    for (const struct conf_value *entry = entries->first; entry != NULL; entry = entry->next)
        if (is_value(conf_value_child(entry, setting), wanted))
            return true;
    return false;
}

static bool has_node(const struct conf_doc *doc, const struct login *node)
{
    const struct conf_value *entry = conf_value_child(conf_doc_map(doc, "nodes"), node->node);
    if (entry == NULL)
        return false;
    struct conf_scope own = conf_scope_of(doc, "nodes.*", entry), ssh = conf_scope_ssh(doc, entry);
    return strcmp(conf_setting_text(&own, "address"), node->host) == 0 &&
           strcmp(conf_setting_text(&ssh, "user"), node->user) == 0 &&
           conf_setting_u32(&ssh, "port") == node->port;
}

static bool compare(const struct ctl *ctl, const struct plan *plan, const struct conf_doc *doc)
{
    const struct setup_options *given = &ctl->setup;
    const char *target = plan->check[0] == 'h' ? "url" : "port";
    const struct {
        const char *option, *given, *map, *setting, *wanted;
    } rows[] = {
        {"service", given->service, "services", NULL, plan->service},
        {"vip", given->vip, "vips", "address", plan->vip},
        {"interface", given->interface, "vips", "interface", plan->interface},
        {"reach", given->reach, "vips", "interface", plan->interface},
        {"monitor", given->only_monitors ? "" : NULL, "checks", "scope", "node"},
        {"check", given->check, "checks", plan->postgres.is_wanted ? "type" : target, plan->check},
        {"restart", given->restart, "services", "restart", plan->restart},
        {"mail", given->mail, "receivers", "to", plan->mail},
        {"mail-server", given->mail_server, "receivers", "server", plan->mail_server},
    };
    bool follows = true;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        if (rows[i].given == NULL || rows[i].wanted[0] == '\0' ||
            has_entry(doc, rows[i].map, rows[i].setting, rows[i].wanted))
            continue;
        out_error("--%s%s%s is not used: edit '%s' in %s, and run 'ephorctl config apply'",
                  rows[i].option, rows[i].given[0] != '\0' ? " " : "", rows[i].given, rows[i].map,
                  ctl->config);
        follows = false;
    }
    for (const struct login *node = plan->nodes; node < plan->nodes + plan->node_count; node++) {
        if (has_node(doc, node))
            continue;
        out_error("%s has no node %s at %s@%s, port %u: edit it, or run 'ephorctl node add'",
                  ctl->config, node->node, node->user, node->host, node->port);
        follows = false;
    }
    for (const struct plan_url *url = plan->urls; url < plan->urls + plan->url_count; url++) {
        char text[2 * ANSWER_SIZE];
        if (has_entry(doc, "checks", "url", plan_url_setting(url, text)))
            continue;
        char name[NAME_SIZE];
        text_copy(name, sizeof(name), url->name);
        for (int number = 2; conf_value_child(conf_doc_map(doc, "checks"), name) != NULL; number++)
            text_format(name, sizeof(name), "%.40s-%d", url->name, number);
        out_error("%s has no check of %s: run 'ephorctl config edit', and add to the checks: %s : "
                  "{ url = \"%s\"; };",
                  ctl->config, url->url, name, text);
        follows = false;
    }
    return follows;
}

bool existing_follows_options(const struct ctl *ctl)
{
    struct conf_report report;
    struct conf *conf = NULL;
    struct plan *plan = calloc(1, sizeof(*plan));
    PRE(plan != NULL);
    conf_report_init(&report);
    conf_load_flags(ctl->config, CONF_ELSEWHERE, &conf, &report);
    /* A later step reports the errors of the file. */
    bool follows = conf == NULL || (plan_read(ctl, false, plan) && compare(ctl, plan, &conf->doc));
    conf_report_close(&report);
    conf_free(conf);
    free(plan);
    return follows;
}
