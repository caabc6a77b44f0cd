#include "orchestrator/machine/policy/definition.h"

#include "orchestrator/base/ocf.h"
#include "orchestrator/proto/message_copy.h"

#include <string.h>

static bool is_there(const Ephor__Action *action)
{
    return action != NULL && action->n_argv > 0;
}

static bool is_agent(const Ephor__Action *action)
{
    return action != NULL && ocf_is_agent(action->argv, action->n_argv);
}

bool definition_is_clone(const Ephor__Service *service)
{
    return service->run != EPHOR__RUN_MODE__ACTIVE_ONLY &&
           (!is_there(service->promote) || is_agent(service->promote)) &&
           ((is_there(service->start) && is_there(service->stop)) || is_agent(service->restart));
}

const Ephor__Action *definition_find_agent(const Ephor__Service *service)
{
    const Ephor__Action *actions[] = {service->restart, service->start, service->stop,
                                      service->promote, service->demote};
    for (size_t i = 0; i < sizeof(actions) / sizeof(actions[0]); i++)
        if (is_agent(actions[i]))
            return actions[i];
    return NULL;
}

/* ---------------------------------------------------------------- comparison */

static const Ephor__Action *or_agent(const Ephor__Service *service, const Ephor__Action *own)
{
    return is_there(own) ? own : definition_find_agent(service);
}

/* Of several parameters with one name, the agent receives the last. */
static const char *find_parameter(const Ephor__Action *action, const char *like)
{
    size_t size = strcspn(like, "=") + 1;
    for (size_t i = action->n_params; i-- > 0;)
        if (strncmp(action->params[i], like, size) == 0)
            return action->params[i];
    return "";
}

static bool has_parameters_of(const Ephor__Action *action, const Ephor__Action *other)
{
    for (size_t i = 0; i < other->n_params; i++)
        if (strcmp(find_parameter(action, other->params[i]),
                   find_parameter(other, other->params[i])) != 0)
            return false;
    return true;
}

/* For systemd, "nginx" is "nginx.service". */
static size_t measure_agent(const char *agent)
{
    const char *suffix = strrchr(agent, '.');
    return ocf_is_unit(agent) && suffix != NULL && strcmp(suffix, ".service") == 0
               ? (size_t)(suffix - agent)
               : strlen(agent);
}

static bool is_same_command(const Ephor__Action *a, const Ephor__Action *b)
{
    if (a == NULL || b == NULL)
        return a == b;
    if (is_agent(a) && is_agent(b))
        return measure_agent(a->argv[0]) == measure_agent(b->argv[0]) &&
               strncmp(a->argv[0], b->argv[0], measure_agent(a->argv[0])) == 0 &&
               has_parameters_of(a, b) && has_parameters_of(b, a);
    bool is_same = a->n_argv == b->n_argv;
    for (size_t i = 0; is_same && i < a->n_argv; i++)
        is_same = strcmp(a->argv[i], b->argv[i]) == 0;
    return is_same;
}

bool definition_has_other_start(const Ephor__Service *old, const Ephor__Service *fresh)
{
    return !is_same_command(or_agent(old, old->start), or_agent(fresh, fresh->start));
}

bool definition_has_other_stop(const Ephor__Service *old, const Ephor__Service *fresh)
{
    return !is_same_command(or_agent(old, old->stop), or_agent(fresh, fresh->stop));
}

bool definition_differs(const Ephor__Service *old, const Ephor__Service *fresh)
{
    const Ephor__Action *was = or_agent(old, old->start), *is = or_agent(fresh, fresh->start);
    bool has_other_stop = definition_has_other_stop(old, fresh);
    if (!is_same_command(was, is))
        return has_other_stop || (is_agent(was) && is_agent(is));
    return has_other_stop && is_agent(or_agent(old, old->stop)) &&
           is_agent(or_agent(fresh, fresh->stop));
}

/* ---------------------------------------------------------------- orders */

/* If `former` has no such command, its agent gets the verb. */
static void restore_action(Ephor__Action **action, const Ephor__Service *former,
                           const Ephor__Action *own, const char *verb)
{
    const Ephor__Action *from = or_agent(former, own);
    if (from == NULL || (!is_there(own) && from->n_argv != 2))
        return;
    Ephor__Action *copy = message_copy(from);
    if (!is_there(own))
        message_set_text(&copy->argv[1], verb);
    if (is_there(*action))
        copy->timeout_ms = (*action)->timeout_ms;
    ephor__action__free_unpacked(*action, NULL);
    *action = copy;
}

void definition_complete(Ephor__Service *service)
{
    if (!definition_is_clone(service) || !is_agent(service->restart))
        return;
    Ephor__Action **actions[] = {&service->start, &service->stop};
    for (size_t i = 0; i < 2; i++)
        if (!is_there(*actions[i]))
            restore_action(actions[i], service, NULL, i == 0 ? "start" : "stop");
}

void definition_restore(Ephor__Service *service, const Ephor__Service *former)
{
    const struct {
        Ephor__Action **action;
        const Ephor__Action *own;
        const char *verb;
    } steps[] = {{&service->start, former->start, "start"},
                 {&service->stop, former->stop, "stop"},
                 {&service->restart, former->restart, "restart"},
                 {&service->restart_active, former->restart_active, "restart-promoted"},
                 {&service->promote, former->promote, "promote"},
                 {&service->demote, former->demote, "demote"}};
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++)
        if (is_there(*steps[i].action))
            restore_action(steps[i].action, former, steps[i].own, steps[i].verb);
}
