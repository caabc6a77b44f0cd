/* Dependencies of Nagios' services, as what services of Ephor hang on. */
#include "orchestrator/ctl/nagios/import.h"

#include <string.h>

enum { NAME_MAX_BYTES = 256, CHAIN_MAX = 50 /* Ephor takes no long ones */ };

/* Marks, by the order of hosts and of services. */
struct scratch {
    uint8_t *hosts, *on, *dependent;
};

/* Does the way from `at` lead to `goal`? round: one that no service has seen. */
static bool leads_to(struct nagios_assignment *at, const struct nagios_assignment *goal,
                     uint32_t round, int depth)
{
    if (at == goal || depth == CHAIN_MAX)
        return true;
    if (at->round == round)
        return false;
    at->round = round;
    for (uint32_t i = 0; i < DEPENDENCIES_MAX && at->inhibited_by[i] != NULL; i++)
        if (leads_to(at->inhibited_by[i], goal, round, depth + 1))
            return true;
    return false;
}

static void hang(struct nagios *nagios, const struct nagios_place *at,
                 struct nagios_assignment *service, struct nagios_assignment *on)
{
    const char *name = nagios_get(service->service, "service_description");
    uint32_t count = 0;
    while (count < DEPENDENCIES_MAX && service->inhibited_by[count] != NULL &&
           service->inhibited_by[count] != on)
        count++;
    if (count == DEPENDENCIES_MAX)
        nagios_note(nagios, at, "left out: dependencies of '%.100s' on more than %d services", name,
                    DEPENDENCIES_MAX);
    else if (service->inhibited_by[count] == on || service == on)
        return;
    else if (leads_to(on, service, ++nagios->round, 0))
        nagios_note(nagios, at, "left out: a dependency of '%.100s' on itself, through others",
                    name);
    else
        service->inhibited_by[count] = on;
}

/* Would nobody be told, or nobody asked, while the other one is critical? */
static bool is_quiet(const struct nagios_definition *dependency)
{
    static const char *const criteria[] = {"notification_failure_criteria",
                                           "execution_failure_criteria"};
    char name[NAME_MAX_BYTES];
    for (size_t i = 0; i < 2; i++) {
        const char *list = nagios_get(dependency, criteria[i]);
        while (nagios_next_name(&list, name, sizeof(name)))
            if (name[0] == 'c' || name[0] == 'a') /* critical, all */
                return true;
    }
    return false;
}

/* Its master services, or those that depend on them. */
static struct nagios_names names_of(const struct nagios_definition *dependency, bool is_dependent)
{
    static const char *const settings[2][4] = {
        {"host_name", "hostgroup_name", "servicegroup_name", "service_description"},
        {"dependent_host_name", "dependent_hostgroup_name", "dependent_servicegroup_name",
         "dependent_service_description"}};
    const char *const *setting = settings[is_dependent];
    return (struct nagios_names){.hosts = nagios_get(dependency, setting[0]),
                                 .hostgroups = nagios_get(dependency, setting[1]),
                                 .servicegroups = nagios_get(dependency, setting[2]),
                                 .services = nagios_get(dependency, setting[3])};
}

static bool has_place(const struct nagios_names *names)
{
    return names->hosts != NULL || names->hostgroups != NULL || names->servicegroups != NULL;
}

/* Services without hosts are on those of the others: each depends on the one beside it. */
static void select_beside(struct nagios *nagios, const struct nagios_definition *dependency,
                          const char *services, const uint8_t *others, struct scratch *scratch,
                          uint8_t *marks)
{
    memset(scratch->hosts, 0, nagios->by_name[NAGIOS_HOST].count);
    memset(marks, 0, nagios->assignments.count);
    for (const struct nagios_assignment *a = nagios->first_assignment; a != NULL; a = a->next)
        scratch->hosts[a->host->order] |= others[a->order];
    nagios_mark_services(nagios, dependency, services, scratch->hosts, marks);
    for (uint32_t i = 0; i < nagios->assignments.count; i++)
        marks[i] = marks[i] == 1; /* not excluded */
}

static void take_dependency(struct nagios *nagios, const struct nagios_definition *dependency,
                            struct scratch *scratch)
{
    struct nagios_names on = names_of(dependency, false), of = names_of(dependency, true);
    bool is_beside = !has_place(&on) || !has_place(&of);
    if (has_place(&on))
        nagios_select(nagios, dependency, &on, scratch->hosts, scratch->on);
    if (has_place(&of))
        nagios_select(nagios, dependency, &of, scratch->hosts, scratch->dependent);
    else
        select_beside(nagios, dependency, of.services, scratch->on, scratch, scratch->dependent);
    if (!has_place(&on))
        select_beside(nagios, dependency, on.services, scratch->dependent, scratch, scratch->on);
    for (struct nagios_assignment *a = nagios->first_assignment; a != NULL; a = a->next) {
        struct nagios_assignment *other = is_beside ? a->host->services : nagios->first_assignment;
        for (; scratch->on[a->order] != 0 && other != NULL;
             other = is_beside ? other->next_on_host : other->next)
            if (scratch->dependent[other->order] != 0)
                hang(nagios, &dependency->place, other, a);
    }
}

/* Icinga has a dependency for each pair, so searching all services would take quadratic time. */
static void take_pair(struct nagios *nagios, const struct nagios_definition *pair)
{
    const struct nagios_entry *child = nagios_find(&nagios->assignments, nagios_get(pair, "child"));
    const struct nagios_entry *on = nagios_find(&nagios->assignments, nagios_get(pair, "parent"));
    if (child != NULL && child->value != NULL && on != NULL && on->value != NULL)
        hang(nagios, &pair->place, child->value, on->value);
}

void nagios_find_hangs(struct nagios *nagios)
{
    uint32_t count = nagios->assignments.count;
    struct scratch scratch = {
        .hosts = conf_arena_take(&nagios->arena, nagios->by_name[NAGIOS_HOST].count + 1),
        .on = conf_arena_take(&nagios->arena, count + 1),
        .dependent = conf_arena_take(&nagios->arena, count + 1)};
    for (const struct nagios_definition *d = nagios->first[NAGIOS_SERVICEDEPENDENCY]; d != NULL;
         d = d->next) {
        if (d->is_abstract)
            continue;
        if (nagios->is_icinga)
            take_pair(nagios, d);
        else if (is_quiet(d))
            take_dependency(nagios, d, &scratch);
        else
            nagios_note(
                nagios, &d->place,
                "a servicedependency that does not apply while the other service is critical");
    }
}
