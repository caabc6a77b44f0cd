/* The rules of fences, of ties between services, and of what a service does when it moves. */
#include "orchestrator/config/rules/rules.h"

#include "orchestrator/base/fence_target.h"
#include "orchestrator/base/ocf.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/config.h"
#include "orchestrator/core/limits.h"
#include "orchestrator/proto/ephor.pb-c.h"

#include <string.h>

struct recovery_rules {
    struct conf_issues *issues;
    struct conf_doc *doc;
    struct conf_value *services, *fences;
    uint32_t *seen; /* by order of services: the last round of waits_for that came there */
    uint32_t round;
    unsigned flags;
};

static const struct conf_value *array_of(const struct conf_value *group, const char *name)
{
    const struct conf_value *array = conf_value_child(group, name);
    return array != NULL && conf_value_is_sequence(array) ? array : NULL;
}

/* ---------------------------------------------------------------- fences */

static bool is_spread(const struct recovery_rules *rules, const struct conf_value *service)
{
    struct conf_scope scope = conf_scope_of(rules->doc, "services.*", service);
    return conf_setting_is(&scope, "active", "all");
}

static bool is_option(const char *text)
{
    const char *sign = strchr(text, '=');
    return sign != NULL && sign > text && strchr(text, '\n') == NULL;
}

static void check_fence(struct recovery_rules *rules, struct conf_value *fence)
{
    struct conf_value *agent = conf_value_child(fence, "agent");
    const struct conf_value *options = array_of(fence, "options");
    struct conf_scope scope = conf_scope_of(rules->doc, "fences.*", fence);
    bool reboots = conf_setting_is(&scope, "action", "reboot");
    struct errbuf e;
    if (agent != NULL && !agent->is_bad &&
        conf_fence_path(rules->doc, agent, rules->flags, &e) == NULL)
        conf_issue(rules->issues, agent, NULL, "%.400s (package fence-agents)", e.text);
    CONF_EACH_TEXT(option, options)
    {
        if (!is_option(option->text))
            conf_issue(rules->issues, option, NULL, "'%.80s' is not a \"name=value\"",
                       option->text);
        else if (text_starts_with(option->text, "password=") ||
                 text_starts_with(option->text, "passwd="))
            conf_issue(rules->issues, option, NULL,
                       "a password here could be read by all users: put this line into a file, and "
                       "the path of that file into secret");
        else if (text_starts_with(option->text, "action="))
            conf_issue(rules->issues, option, NULL, "use the setting action");
        else if (strcmp(option->text, "method=cycle") == 0 && reboots)
            conf_warn(rules->issues, option,
                      "the agent may report success before the node is off: use \"method=onoff\"");
    }
}

static void check_node(struct recovery_rules *rules, struct conf_value *node)
{
    const struct conf_value *names = array_of(node, "fence");
    CONF_EACH_TEXT(name, names)
    {
        if (conf_refer(rules->issues, name, rules->fences, "fence") != NULL)
            conf_is_repeated(rules->issues, names, name);
    }
    if (names != NULL && names->count > 0 &&
        conf_node_transport(rules->doc, node) == EPHOR__TRANSPORT__LOCAL)
        conf_issue(rules->issues, names->first, NULL,
                   "this node is the controller's own machine, which does not switch itself off");
}

struct fence_use {
    uint32_t nodes;
    bool is_reported;
};

/* The secret file is not read here. The node's check `fence` reports a plug in that. */
static void check_target(struct recovery_rules *rules, const struct conf_value *node,
                         const struct conf_value *name, struct fence_use *use)
{
    const struct conf_value *fence = conf_value_child(rules->fences, name->text);
    const struct conf_value *options = array_of(fence, "options");
    struct buf lines;
    struct errbuf e;
    buf_init(&lines, 1 << 20);
    CONF_EACH_TEXT(option, options)
    buf_format(&lines, "%s\n", option->text);
    const struct fence_target target = {.agent = conf_value_child(fence, "agent")->text,
                                        .options = buf_string(&lines),
                                        .node = node->name,
                                        .is_shared = use->nodes > 1};
    use->is_reported = fence_target_write(&target, NULL, &e) != ERR_OK;
    buf_close(&lines);
    if (use->is_reported)
        conf_warn(rules->issues, name, "'%s' will not switch '%s' off, because %.200s", fence->name,
                  node->name, e.text);
}

/* The first pass counts the nodes of each device. */
static void check_targets(struct recovery_rules *rules)
{
    struct fence_use *uses =
        conf_arena_take(rules->doc->arena, (conf_count(rules->fences) + 1) * sizeof(*uses));
    for (int pass = 0; pass < 2; pass++) {
        CONF_EACH_GROUP(node, conf_doc_map(rules->doc, "nodes"))
        {
            const struct conf_value *names = array_of(node, "fence");
            CONF_EACH_TEXT(name, names)
            {
                struct fence_use *use = &uses[conf_value_child(rules->fences, name->text)->order];
                if (pass == 0)
                    use->nodes++;
                else if (!use->is_reported)
                    check_target(rules, node, name, use);
            }
        }
    }
}

/* ---------------------------------------------------------------- what a service does */

static bool is_started(const struct recovery_rules *rules, const struct conf_value *service)
{
    struct conf_scope scope = conf_scope_of(rules->doc, "services.*", service);
    return conf_service_run(&scope) == EPHOR__RUN_MODE__ACTIVE_ONLY;
}

/* This is definition_is_clone in the words of the file. */
static bool is_clone(const struct recovery_rules *rules, const struct conf_value *service)
{
    return !is_started(rules, service) && conf_value_child(service, "promote") == NULL &&
           ((conf_value_child(service, "start") != NULL &&
             conf_value_child(service, "stop") != NULL) ||
            (conf_value_child(service, "agent") != NULL &&
             conf_value_child(service, "restart") == NULL));
}

/* Settings that do nothing in this kind of service. Empty lists say nothing, as in a dump. */
static void refuse(struct recovery_rules *rules, const struct conf_value *service,
                   const char *const *names, const char *why)
{
    for (; *names != NULL; names++) {
        struct conf_value *value = conf_value_child(service, *names);
        if (value != NULL && (!conf_value_is_sequence(value) || value->count > 0))
            conf_issue(rules->issues, value, NULL, "%s", why);
    }
}

static void check_run(struct recovery_rules *rules, struct conf_value *service)
{
    static const char *const commands[] = {"start", "stop"};
    static const char *const roles[] = {"promote", "demote", NULL};
    bool has_agent = conf_value_child(service, "agent") != NULL;
    for (size_t i = 0; i < 2; i++) {
        const struct conf_value *action = conf_value_child(service, commands[i]);
        if (is_started(rules, service) && action == NULL && !has_agent)
            conf_issue(rules->issues, service, commands[i],
                       "is missing; run = \"active\" needs start and stop");
        else if (!is_started(rules, service) && !is_clone(rules, service) && action != NULL)
            conf_warn(rules->issues, action, "%s",
                      conf_value_child(service, "promote") != NULL
                          ? "is not used in a service with a promote command"
                          : "is not used unless both start and stop are set");
    }
    if (is_clone(rules, service) && !has_agent && conf_value_child(service, "restart") == NULL)
        conf_warn(rules->issues, conf_value_child(service, "start"),
                  "only starts what Ephor has stopped: add restart for members that are down, or "
                  "set run = \"active\"");
    if (is_started(rules, service))
        refuse(rules, service, roles,
               "belongs to run = \"everywhere\"; with run = \"active\" it is start and stop");
    if (!is_spread(rules, service))
        return;
    static const char *const others[] = {"promote",  "demote", "before_move", "after_move",
                                         "together", "after",  NULL};
    refuse(rules, service, others, "belongs to active = \"one\"; here all members are active");
    if (is_started(rules, service))
        conf_issue(rules->issues, service, "active",
                   "is \"all\", so the service has to run everywhere: remove run = \"active\"");
}

/* What is done on nodes, where one of them is only looked at. */
static void check_reach(struct recovery_rules *rules, const struct conf_value *service)
{
    const struct conf_value *nodes = conf_doc_map(rules->doc, "nodes");
    const struct conf_value *members = array_of(service, "members");
    struct conf_value *done = conf_service_action(service);
    CONF_EACH_GROUP(member, members)
    {
        const struct conf_value *name = conf_value_child(member, "node");
        if (done == NULL || name == NULL || name->kind != CONF_STRING)
            continue;
        const struct conf_value *node = conf_value_child(nodes, name->text);
        if (node != NULL &&
            conf_node_transport(rules->doc, node) == EPHOR__TRANSPORT__TRANSPORT_NONE)
            conf_issue(rules->issues, done, NULL,
                       "no command can run on '%s', which has transport \"none\"", node->name);
    }
}

static void check_promotable(struct recovery_rules *rules, struct conf_value *service)
{
    struct conf_value *promotable = conf_value_child(service, "promotable");
    if (promotable == NULL || promotable->is_bad || promotable->number == 0)
        return;
    if (conf_value_child(service, "agent") == NULL)
        conf_issue(rules->issues, promotable, NULL, "needs an agent that promotes and demotes");
    else if (is_started(rules, service) || is_spread(rules, service))
        conf_issue(rules->issues, promotable, NULL,
                   "belongs to run = \"everywhere\" and active = \"one\"");
}

static void check_vips_first(struct recovery_rules *rules, struct conf_value *service)
{
    const struct conf_value *promotable = conf_value_child(service, "promotable");
    struct conf_value *first = conf_value_child(service, "vips_first");
    bool is_promoted = conf_value_child(service, "promote") != NULL ||
                       (promotable != NULL && promotable->number != 0);
    if (first != NULL && !first->is_bad && first->number != 0 && !is_promoted &&
        !is_started(rules, service))
        conf_issue(
            rules->issues, first, NULL,
            "applies to services that are started or promoted; this one has no command for that");
}

/* systemctl would take a pattern for all units that match it. */
static void check_unit(struct recovery_rules *rules, const struct conf_value *service,
                       struct conf_value *word)
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789:_.\\@-";
    struct conf_value *promotable = conf_value_child(service, "promotable");
    const char *unit = word->text + strlen("systemd:"), *at = strchr(unit, '@');
    if (unit[0] == '\0' || unit[strspn(unit, letters)] != '\0')
        conf_issue(rules->issues, word, NULL, "'%.80s' is not a unit such as \"systemd:nginx\"",
                   word->text);
    else if (at != NULL && (at[1] == '\0' || at + 1 == strrchr(unit, '.')))
        conf_issue(rules->issues, word, NULL, "'%.80s' is a template: name an instance after the @",
                   word->text);
    if (word->next != NULL)
        conf_issue(rules->issues, word->next, NULL,
                   "'%.80s' takes no parameters: set them in a drop-in of the unit", word->text);
    if (promotable != NULL && !promotable->is_bad && promotable->number != 0)
        conf_issue(rules->issues, promotable, NULL,
                   "'%.80s' cannot promote: set the commands promote and demote instead",
                   word->text);
}

/* "ocf:PROVIDER:TYPE", then parameters; or "systemd:UNIT". */
static void check_agent(struct recovery_rules *rules, struct conf_value *service)
{
    struct conf_value *agent = conf_value_child(service, "agent");
    if (agent == NULL || agent->is_bad)
        return;
    const struct conf_value *command =
        conf_value_is_sequence(agent) ? agent : array_of(agent, "command");
    const char *colon = NULL;
    CONF_EACH_TEXT(word, command)
    {
        if (word == command->first && ocf_is_unit(word->text)) {
            check_unit(rules, service, word);
            return;
        }
        if (word == command->first) {
            colon = text_starts_with(word->text, "ocf:") ? strchr(word->text + 4, ':') : NULL;
            if (colon == NULL || colon == word->text + 4 || colon[1] == '\0' ||
                strpbrk(word->text, "/ ") != NULL)
                conf_issue(rules->issues, word, NULL,
                           "'%.80s' is not a resource agent such as \"ocf:heartbeat:nginx\"",
                           word->text);
        } else if (!is_option(word->text)) {
            conf_issue(rules->issues, word, NULL, "'%.80s' is not a \"name=value\"", word->text);
        }
    }
}

/* The leader runs them, so that they have to be programs of its machine. */
static void check_hook(struct recovery_rules *rules, const struct conf_value *service,
                       const char *name)
{
    const struct conf_value *hook = conf_value_child(service, name);
    if (hook == NULL || hook->is_bad)
        return;
    const struct conf_value *command =
        conf_value_is_sequence(hook) ? hook : array_of(hook, "command");
    if (command != NULL && command->first != NULL && command->first->text[0] != '/')
        conf_issue(rules->issues, command->first, NULL,
                   "'%.80s' is not an absolute path of a program on the controllers",
                   command->first->text);
}

/* ---------------------------------------------------------------- ties */

enum wait { WAIT_ENDS, WAIT_CIRCLE, WAIT_LONG };

static enum wait follow(const struct recovery_rules *rules, const struct conf_value *service,
                        const struct conf_value *goal, bool is_order, int depth);

static enum wait follow_name(const struct recovery_rules *rules, const struct conf_value *name,
                             const struct conf_value *goal, bool is_order, int depth)
{
    const struct conf_value *other =
        name->kind == CONF_STRING ? conf_value_child(rules->services, name->text) : NULL;
    return other == NULL   ? WAIT_ENDS
           : other == goal ? WAIT_CIRCLE
                           : follow(rules, other, goal, is_order, depth + 1);
}

/* Where does the way of what a service waits for lead: to `goal`, or on and on? What goes where
 * another one goes is started after it (is_order); nobody hangs on another one for that. */
static enum wait follow(const struct recovery_rules *rules, const struct conf_value *service,
                        const struct conf_value *goal, bool is_order, int depth)
{
    static const char *const lists[] = {"requires", "after", "inhibited_by"};
    const struct conf_value *head = is_order ? conf_value_child(service, "together") : NULL;
    if (depth > WAITS_MAX)
        return WAIT_LONG;
    if (rules->seen[service->order] == rules->round)
        return WAIT_ENDS;
    rules->seen[service->order] = rules->round;
    for (size_t i = 0; i < (is_order ? 2 : 3); i++) {
        const struct conf_value *names = array_of(service, lists[i]);
        CONF_EACH_TEXT(name, names)
        {
            enum wait wait = follow_name(rules, name, goal, is_order, depth);
            if (wait != WAIT_ENDS)
                return wait;
        }
    }
    return head == NULL ? WAIT_ENDS : follow_name(rules, head, goal, is_order, depth);
}

/* Returns why a list of this name would order nothing in this service, or NULL. */
static const char *why_unordered(const struct recovery_rules *rules,
                                 const struct conf_value *service, const char *list)
{
    if (is_started(rules, service) || conf_value_child(service, "promote") != NULL)
        return NULL;
    if (strcmp(list, "after") == 0 && is_spread(rules, service))
        return NULL; /* check_run refuses that. */
    if (strcmp(list, "after") == 0 && is_clone(rules, service))
        return "has no effect on a service that runs everywhere: use requires";
    if (strcmp(list, "after") == 0)
        return "this service is never started or promoted, so it has no start order: it needs "
               "run = \"active\" or promote";
    if (is_clone(rules, service))
        return NULL;
    if (conf_value_child(service, "agent") != NULL)
        return "with its own restart command, this service is never started or stopped by its "
               "agent: remove restart, or add start and stop";
    return "this service is never started or promoted, so it has no start order: it needs an "
           "agent, start and stop, or promote";
}

static void check_list(struct recovery_rules *rules, struct conf_value *service, const char *list)
{
    const struct conf_value *names = array_of(service, list);
    bool is_order = strcmp(list, "requires") == 0 || strcmp(list, "after") == 0;
    CONF_EACH_TEXT(name, names)
    {
        const struct conf_value *other =
            conf_refer(rules->issues, name, rules->services, "service");
        if (other == NULL || conf_is_repeated(rules->issues, names, name))
            continue;
        rules->round++;
        enum wait wait = other == service || strcmp(list, "apart") == 0
                             ? WAIT_ENDS
                             : follow(rules, other, service, is_order, 1);
        if (other == service)
            conf_issue(rules->issues, name, NULL, "this is the service itself");
        else if (wait == WAIT_CIRCLE)
            conf_issue(rules->issues, name, NULL,
                       "a circle: '%s' itself waits for '%s'; remove one of the two", other->name,
                       service->name);
        else if (wait == WAIT_LONG)
            conf_issue(rules->issues, name, NULL,
                       "the first of more than %d services that wait for each other in a chain",
                       WAITS_MAX);
    }
    const char *why =
        is_order && names != NULL && names->count > 0 ? why_unordered(rules, service, list) : NULL;
    if (why != NULL)
        conf_issue(rules->issues, names->first, NULL, "%s", why);
}

static bool has_member(const struct conf_value *service, const char *node)
{
    const struct conf_value *members = array_of(service, "members");
    CONF_EACH_GROUP(member, members)
    {
        const struct conf_value *name = conf_value_child(member, "node");
        if (name != NULL && name->kind == CONF_STRING && strcmp(name->text, node) == 0)
            return true;
    }
    return false;
}

static void check_together(struct recovery_rules *rules, struct conf_value *service)
{
    struct conf_value *name = conf_value_child(service, "together");
    if (name == NULL || name->is_bad)
        return;
    const struct conf_value *head = conf_refer(rules->issues, name, rules->services, "service");
    if (head == NULL)
        return;
    const struct conf_value *next = conf_value_child(head, "together");
    const struct conf_value *members = array_of(head, "members");
    if (head == service)
        conf_issue(rules->issues, name, NULL, "this is the service itself");
    else if (next != NULL)
        conf_issue(rules->issues, name, NULL,
                   "'%s' itself follows '%.47s': name that service here, too", head->name,
                   next->kind == CONF_STRING ? next->text : "another one");
    else if (is_spread(rules, head))
        conf_issue(rules->issues, name, NULL, "'%s' is active on all its members", head->name);
    CONF_EACH_GROUP(member, members)
    {
        const struct conf_value *node = conf_value_child(member, "node");
        if (node != NULL && node->kind == CONF_STRING && !has_member(service, node->text))
            conf_warn(rules->issues, name,
                      "'%s' can be active on '%s', where this service has no member", head->name,
                      node->text);
    }
}

static void check_service(struct recovery_rules *rules, struct conf_value *service)
{
    static const char *const lists[] = {"requires", "after", "apart", "inhibited_by"};
    size_t ties = conf_value_child(service, "together") != NULL;
    check_run(rules, service);
    check_reach(rules, service);
    check_agent(rules, service);
    check_promotable(rules, service);
    conf_rules_replication(rules->issues, rules->doc, service);
    check_vips_first(rules, service);
    check_hook(rules, service, "before_move");
    check_hook(rules, service, "after_move");
    check_together(rules, service);
    for (size_t i = 0; i < 4; i++) {
        const struct conf_value *names = array_of(service, lists[i]);
        ties += names == NULL ? 0 : names->count;
        check_list(rules, service, lists[i]);
    }
    if (ties > DEPENDENCIES_MAX)
        conf_issue(
            rules->issues, service, NULL,
            "together, apart, requires, after and inhibited_by name %zu services; at most %d are "
            "possible",
            ties, DEPENDENCIES_MAX);
}

void conf_rules_recovery(struct conf_issues *issues, struct conf_doc *doc, unsigned flags)
{
    struct recovery_rules rules = {.issues = issues,
                                   .doc = doc,
                                   .flags = flags,
                                   .services = conf_doc_map(doc, "services"),
                                   .fences = conf_doc_map(doc, "fences")};
    rules.seen =
        conf_arena_take(doc->arena, ((rules.services == NULL ? 0 : rules.services->count) + 1) *
                                        sizeof(rules.seen[0]));
    CONF_EACH_GROUP(fence, rules.fences)
    check_fence(&rules, fence);
    CONF_EACH_GROUP(node, conf_doc_map(doc, "nodes"))
    check_node(&rules, node);
    if (issues->errors == 0 && rules.fences != NULL)
        check_targets(&rules);
    bool has_defaults = conf_value_child(conf_doc_map(doc, "defaults"), "service") != NULL;
    CONF_EACH_GROUP(service, rules.services)
    if (has_defaults || !conf_service_is_plain(service))
        check_service(&rules, service);
    else
        check_reach(&rules, service);
}
