/* services.*.replication: its rules, and its part of the policy. */
#include "orchestrator/config/builder/build.h"
#include "orchestrator/config/rules/rules.h"
#include "orchestrator/core/limits.h"
#include "orchestrator/core/replication/patience.h"

#define PREFIX "services.*.replication"

static void check_command(struct conf_issues *issues, const struct conf_value *group,
                          const char *name)
{
    struct conf_value *action = conf_value_child(group, name);
    const struct conf_value *command = action == NULL ? NULL : conf_action_command(action);
    struct conf_value *program = command == NULL ? NULL : conf_next_text(command->first);
    if (program != NULL && program->text[0] != '/')
        conf_issue(issues, program, NULL,
                   "'%.80s' is not an absolute path of a program on the nodes", program->text);
}

/* It is no error without synchronous, which an operator sets to 0 to give up acknowledged writes.
 */
static void check_detach(struct conf_issues *issues, const struct conf_scope *service,
                         struct conf_value *group, int64_t copies)
{
    struct conf_value *detach = conf_value_child(group, "detach");
    check_command(issues, group, "detach");
    if (detach == NULL)
        return;
    if (conf_value_child(group, "rejoin") == NULL)
        conf_issue(issues, group, "rejoin",
                   "is missing; detached standbys need it to follow a primary again");
    else if (copies == 0)
        conf_warn(
            issues, detach,
            "has no effect without synchronous; an asynchronous service needs fencing = \"lease\"");
    else if (conf_setting_is(service, "fencing", "required"))
        conf_warn(issues, detach, "has no effect with fencing = \"required\"");
}

/* Returns the bits of the members with promote = false. */
static uint32_t find_unpromotable(struct conf_doc *doc, const struct conf_value *service)
{
    const struct conf_value *members = conf_value_child(service, "members");
    uint32_t bits = 0, bit = 1;
    for (const struct conf_value *m = members == NULL || members->is_bad ? NULL : members->first;
         m != NULL && bit != 0; m = m->next, bit <<= 1U) {
        if (m->is_bad || (m->count == 1 && m->bases == NULL))
            continue;
        struct conf_scope scope = conf_scope_of(doc, "services.*.members[]", m);
        bits |= conf_setting_bool(&scope, "promote") ? 0 : bit;
    }
    return bits;
}

static void check_promotable(struct conf_issues *issues, struct conf_doc *doc,
                             struct conf_value *service, bool is_replicated)
{
    uint32_t bits = find_unpromotable(doc, service);
    struct conf_value *members = conf_value_child(service, "members");
    if (bits != 0 && !is_replicated)
        conf_issue(issues, members, NULL,
                   "promote = false needs the group replication; leave that member out instead");
    else if (bits != 0 && (size_t)__builtin_popcount(bits) == members->count)
        conf_issue(issues, members, NULL,
                   "all have promote = false; at least one must be promoted");
}

void conf_rules_replication(struct conf_issues *issues, struct conf_doc *doc,
                            struct conf_value *service)
{
    static const char *const roles[] = {"promote", "demote"};
    struct conf_value *group = conf_value_child(service, "replication");
    check_promotable(issues, doc, service, group != NULL);
    if (group == NULL || group->is_bad)
        return;
    struct conf_scope scope = conf_scope_of(doc, "services.*", service);
    const struct conf_value *members = conf_value_child(service, "members");
    struct conf_value *synchronous = conf_value_child(group, "synchronous");
    struct conf_value *together = conf_value_child(service, "together");
    int64_t copies = synchronous == NULL || synchronous->is_bad ? 0 : synchronous->number;
    int64_t count = members == NULL || members->is_bad ? 0 : (int64_t)members->count;
    check_command(issues, group, "position");
    check_command(issues, group, "rejoin");
    check_command(issues, group, "verify");
    check_command(issues, group, "maintain");
    check_detach(issues, &scope, group, copies);
    if (conf_value_child(group, "maintain") != NULL && conf_value_child(group, "rejoin") == NULL)
        conf_issue(issues, group, "rejoin",
                   "is missing; standbys that maintain excludes need it to confirm commits again");
    for (size_t i = 0; i < 2 && !conf_setting_bool(&scope, "promotable"); i++)
        if (conf_value_child(service, roles[i]) == NULL)
            conf_issue(issues, service, roles[i],
                       "is missing; replication needs promote and demote");
    if (together != NULL)
        conf_issue(issues, together, NULL,
                   "a replicated service goes where its data is: let the other service follow it");
    if (count > REPLICAS_MAX)
        conf_issue(issues, group, NULL, "is possible with at most %d members", REPLICAS_MAX);
    if (count > 0 && copies >= count)
        conf_issue(issues, synchronous, NULL, "needs at least %lld members; the service has %lld",
                   (long long)copies + 1, (long long)count);
    if (copies > 0 && conf_setting_choice(&scope, "fencing") == EPHOR__FENCING__FENCING_NONE)
        conf_issue(issues, synchronous, NULL,
                   "cannot be guaranteed with fencing = \"none\": the old primary could still "
                   "acknowledge writes");
}

static Ephor__Replication *build_replication(struct conf *conf, const struct conf_value *service,
                                             const struct conf_value *group)
{
    struct conf_scope scope = conf_scope_of(&conf->doc, PREFIX, group);
    Ephor__Replication *r = conf_arena_take(&conf->arena, sizeof(*r));
    ephor__replication__init(r);
    r->service = service->order;
    r->members = conf_value_child(service, "members")->count;
    r->position = conf_build_action(conf, PREFIX ".position", conf_value_child(group, "position"));
    r->rejoin = conf_build_action(conf, PREFIX ".rejoin", conf_value_child(group, "rejoin"));
    if (conf_value_child(group, "verify") != NULL) /* other policies keep their digest */
        r->verify = conf_build_action(conf, PREFIX ".verify", conf_value_child(group, "verify"));
    if (conf_value_child(group, "detach") != NULL)
        r->detach = conf_build_action(conf, PREFIX ".detach", conf_value_child(group, "detach"));
    if (conf_value_child(group, "maintain") != NULL)
        r->maintain =
            conf_build_action(conf, PREFIX ".maintain", conf_value_child(group, "maintain"));
    uint32_t patience_ms = conf_setting_u32(&scope, "patience");
    if (patience_ms != DEFAULT_PATIENCE_MS)
        r->patience_ms = patience_ms > 0 ? patience_ms : 1;
    r->unpromotable = find_unpromotable(&conf->doc, service);
    r->max_lag = (uint64_t)conf_setting_number(&scope, "max_lag");
    r->synchronous = conf_setting_u32(&scope, "synchronous");
    r->interval_ms = conf_setting_u32(&scope, "interval");
    r->catch_up_ms = conf_setting_u32(&scope, "catch_up");
    return r;
}

void conf_build_replications(struct conf *conf, Ephor__Policy *policy)
{
    CONF_EACH_GROUP(service, conf_doc_map(&conf->doc, "services"))
    {
        const struct conf_value *group = conf_value_child(service, "replication");
        if (group == NULL)
            continue;
        if (policy->replications == NULL)
            policy->replications =
                conf_arena_take(&conf->arena, policy->n_services * sizeof(policy->replications[0]));
        policy->replications[policy->n_replications++] = build_replication(conf, service, group);
    }
}
