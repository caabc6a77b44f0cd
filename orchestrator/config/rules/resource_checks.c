/* People add a check of a disk or a backup in order to be told, and do not expect it to move their
 * services. Because failover = true is the default, which existing files rely on, the configuration
 * only warns about it. The same holds for a check of a log, which several controllers would run. */
#include "orchestrator/config/rules/rules.h"

#include "orchestrator/base/text.h"

#include <string.h>

enum { COMMAND_SIZE = 2048, PROGRAM_SIZE = 256 };

static const char disk[] = "a full disk", load[] = "a high load", memory[] = "a lack of memory";

/* This is expected of the check of a service, but not of that of a node. */
static const char any[] = "its failure";

struct watched {
    const char *name, *condition;
};

static const struct watched types[] = {
    {"disk", disk}, {"host", disk}, {"load", load}, {"memory", memory}};

/* Monitoring Plugins, Manubulon's SNMP plugins, NSClient++, and the variables of check_nt. */
static const struct watched plugins[] = {{"check_disk", disk},      {"check_snmp_storage", disk},
                                         {"check_drivesize", disk}, {"USEDDISKSPACE", disk},
                                         {"check_load", load},      {"check_cpu", load},
                                         {"check_snmp_load", load}, {"CPULOAD", load},
                                         {"check_mem", memory},     {"check_memory", memory},
                                         {"check_swap", memory},    {"check_snmp_mem", memory},
                                         {"MEMUSE", memory}};

/* Returns true if the program runs a plugin that its arguments name. */
static bool is_wrapper(const char *program)
{
    static const char *const wrappers[] = {"check_nrpe", "check_by_ssh", "check_nt", "sudo",
                                           "env",        "timeout",      "nice",     "ssh",
                                           "sh",         "bash"};
    for (size_t i = 0; i < sizeof(wrappers) / sizeof(wrappers[0]); i++)
        if (text_has_word(program, wrappers[i]))
            return true;
    return false;
}

static bool runs_plugin(const char *command, const char *plugin)
{
    char path[PROGRAM_SIZE];
    text_format(path, sizeof(path), "%.*s", (int)strcspn(command, " "), command);
    const char *slash = strrchr(path, '/'), *program = slash == NULL ? path : slash + 1;
    return text_has_word(is_wrapper(program) ? command : program, plugin);
}

const char *conf_resource_condition(const char *command)
{
    for (size_t i = 0; i < sizeof(plugins) / sizeof(plugins[0]); i++)
        if (runs_plugin(command, plugins[i].name))
            return plugins[i].condition;
    return NULL;
}

bool conf_reports_once(const char *command)
{
    return runs_plugin(command, "check_log") || runs_plugin(command, "check_log3") ||
           runs_plugin(command, "check_logfiles") || runs_plugin(command, "check_logwarn");
}

static void append_words(char command[COMMAND_SIZE], const struct conf_value *words)
{
    CONF_EACH_TEXT(word, words)
    text_format(command + strlen(command), COMMAND_SIZE - strlen(command), "%s ", word->text);
}

/* Returns NULL if the check measures something else, or if a file sets its failover. */
static const char *find_undecided(const struct conf_doc *doc, const struct conf_value *check)
{
    struct conf_scope scope = conf_scope_of(doc, "checks.*", check);
    const char *type = conf_setting_text(&scope, "type");
    char command[COMMAND_SIZE] = "";
    if (conf_setting(&scope, "failover")->file != NULL)
        return NULL;
    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++)
        if (strcmp(type, types[i].name) == 0)
            return types[i].condition;
    if (strcmp(type, "plugin") != 0)
        return strcmp(type, "passive") == 0 || strcmp(type, "file") == 0 ? any : NULL;
    append_words(command, conf_setting(&scope, "command"));
    append_words(command, conf_setting(&scope, "args"));
    const char *condition = conf_resource_condition(command);
    return condition == NULL ? any : condition;
}

static void warn_about_log(struct conf_issues *issues, const struct conf_doc *doc,
                           const struct conf_value *check)
{
    struct conf_scope scope = conf_scope_of(doc, "checks.*", check);
    char command[COMMAND_SIZE] = "";
    if (strcmp(conf_setting_text(&scope, "type"), "plugin") != 0)
        return;
    append_words(command, conf_setting(&scope, "command"));
    append_words(command, conf_setting(&scope, "args"));
    if (conf_reports_once(command) && (conf_setting(&scope, "vantage")->file == NULL ||
                                       conf_setting(&scope, "fall")->file == NULL))
        conf_warn(issues, check,
                  "its plugin reports each line of the log only once, so a second run would hide "
                  "the problem; set vantage = 1 and fall = 1");
}

struct search {
    struct conf_issues *issues;
    const struct conf_value *checks;
    const char **conditions; /* by the order of the checks; NULL: no warning is due */
};

/* Each check is reported once, with the first node or service that uses it. */
static void warn_about_checks_of(const struct search *search, const struct conf_value *user,
                                 bool is_surprising, const char *before, const char *after)
{
    const struct conf_value *names = conf_value_child(user, "checks");
    CONF_EACH_TEXT(name, names)
    {
        const struct conf_value *check = conf_value_child(search->checks, name->text);
        if (search->conditions[check->order] == NULL ||
            (search->conditions[check->order] == any && !is_surprising))
            continue;
        conf_warn(search->issues, check,
                  "%s would %s '%s'%s; set failover = false to only report it, or failover = true "
                  "if that is intended",
                  search->conditions[check->order], before, user->name, after);
        search->conditions[check->order] = NULL;
    }
}

/* Returns a flag for each node, by its order. */
static const bool *find_acting_nodes(struct conf_doc *doc)
{
    const struct conf_value *nodes = conf_doc_map(doc, "nodes");
    bool *acts = conf_arena_take(doc->arena, (nodes == NULL ? 0 : nodes->count) + 1);
    CONF_EACH_GROUP(service, conf_doc_map(doc, "services"))
    {
        struct conf_scope scope = conf_scope_of(doc, "services.*", service);
        const struct conf_value *members = conf_value_child(service, "members");
        if (members == NULL || members->count < 2 ||
            strcmp(conf_setting_text(&scope, "mode"), "act") != 0)
            continue;
        CONF_EACH_GROUP(member, members)
        {
            const struct conf_value *name = conf_value_child(member, "node");
            const struct conf_value *node =
                name == NULL ? NULL : conf_value_child(nodes, name->text);
            if (node != NULL)
                acts[node->order] = true;
        }
    }
    return acts;
}

void conf_warn_resource_checks(struct conf_issues *issues, struct conf_doc *doc)
{
    struct search search = {.issues = issues, .checks = conf_doc_map(doc, "checks")};
    bool has_any = false;
    if (search.checks == NULL)
        return;
    search.conditions = conf_arena_take(doc->arena, (search.checks->count + 1) * sizeof(char *));
    CONF_EACH_GROUP(check, search.checks)
    {
        search.conditions[check->order] = find_undecided(doc, check);
        warn_about_log(issues, doc, check);
        has_any |= search.conditions[check->order] != NULL;
    }
    if (!has_any)
        return;
    const bool *acts = find_acting_nodes(doc);
    CONF_EACH_GROUP(node, conf_doc_map(doc, "nodes"))
    warn_about_checks_of(&search, node, acts[node->order], "move the services away from node", "");
    CONF_EACH_GROUP(service, conf_doc_map(doc, "services"))
    {
        struct conf_scope scope = conf_scope_of(doc, "services.*", service);
        if (strcmp(conf_setting_text(&scope, "mode"), "act") == 0)
            warn_about_checks_of(&search, service, false, "restart or move service", "");
    }
}
