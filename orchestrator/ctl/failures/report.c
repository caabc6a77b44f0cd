#include "orchestrator/ctl/failures/report.h"

#include "orchestrator/ctl/failures/site_votes.h"

#include <inttypes.h>
#include <stdlib.h>

struct entry {
    const struct finding *finding;
    bool is_new;
    int32_t count; /* of its group */
};

/* That a service without a standby goes down with its node is no news about a service that has just
 * been added. */
static bool is_new(const struct analysis *a, const struct finding *f, const struct analysis *before)
{
    if (before == NULL)
        return false;
    int32_t service =
        core_find_service(before->core, service_name(core_service(a->core, f->service)));
    if (service == NONE)
        return !f->is_unavoidable;
    const struct finding *old = findings_find(&before->findings, service, f);
    if (old != NULL && finding_faults(old) <= finding_faults(f))
        return false;
    if (!f->is_unavoidable)
        return true;
    /* What cannot be avoided is new only if the service used to survive as many faults. */
    for (int32_t i = before->findings.first[service]; i != NONE; i = old->next) {
        old = &before->findings.items[i];
        if (old->result != OUTCOME_REPEATED && finding_faults(old) <= finding_faults(f))
            return false;
    }
    return true;
}

/* Worst first. Entries of one group are equal. */
static int compare_ranks(const struct entry *x, const struct entry *y)
{
    const struct finding *a = x->finding, *b = y->finding;
    if (a->is_unavoidable != b->is_unavoidable)
        return a->is_unavoidable - b->is_unavoidable;
    if ((a->result == OUTCOME_REPEATED) != (b->result == OUTCOME_REPEATED))
        return a->result == OUTCOME_REPEATED ? 1 : -1;
    if (finding_faults(a) != finding_faults(b))
        return finding_faults(a) < finding_faults(b) ? -1 : 1;
    if (finding_is_of_sites(a) != finding_is_of_sites(b))
        return finding_is_of_sites(a) ? 1 : -1;
    if (x->is_new != y->is_new)
        return y->is_new - x->is_new;
    if (x->count != y->count)
        return y->count - x->count;
    if (a->setting != b->setting)
        return (int)a->setting - (int)b->setting;
    return (int)a->result - (int)b->result;
}

static int compare_entries(const void *x, const void *y)
{
    const struct entry *a = x, *b = y;
    int order = compare_ranks(a, b);
    return order != 0 ? order : a->finding->service - b->finding->service;
}

/* Sort into groups, count each, and sort again with the larger groups first. */
static void sort_entries(struct entry *entries, int32_t count)
{
    qsort(entries, (size_t)count, sizeof(entries[0]), compare_entries);
    for (int32_t first = 0, end = 0; first < count; first = end) {
        while (end < count && compare_ranks(&entries[first], &entries[end]) == 0)
            end++;
        for (int32_t i = first; i < end; i++)
            entries[i].count = end - first;
    }
    qsort(entries, (size_t)count, sizeof(entries[0]), compare_entries);
}

static json_t *group_to_json(const struct analysis *a, const struct entry *first)
{
    const struct finding *f = first->finding;
    char scenario[LINE_SIZE], reason[LINE_SIZE];
    if (!analysis_explain(a, f, reason))
        return NULL;
    json_t *names = json_array();
    for (int32_t i = 0; i < first->count; i++)
        json_array_append_new(
            names, json_string(service_name(core_service(a->core, first[i].finding->service))));
    failure_scenario_text(a->core, &f->scenario, scenario);
    json_t *words = json_string(reason); /* NULL if a node's text is not UTF-8 */
    json_t *example = json_pack("{s:s, s:s, s:s, s:i, s:s, s:o}", "service",
                                service_name(core_service(a->core, f->service)), "scenario",
                                scenario, "commands", failure_commands_name(f->scenario.commands),
                                "rule", (int)f->rule, "rule_name", rule_name(f->rule), "reason",
                                words != NULL ? words : json_string(rule_help(f->rule)));
    return json_pack("{s:s, s:i, s:b, s:s, s:s, s:b, s:b, s:o, s:o}", "result",
                     failure_result_name(f->result), "failures", (int)f->scenario.count,
                     "commands_fail", finding_has_failing_commands(f), "setting",
                     failure_setting_name(f->setting), "advice", failure_setting_help(f->setting),
                     "unavoidable", f->is_unavoidable, "new", first->is_new, "services", names,
                     "example", example);
}

static json_t *findings_to_json(const struct analysis *a, const struct analysis *before)
{
    int32_t count = a->findings.count;
    struct entry *entries = calloc((size_t)count + 1, sizeof(*entries));
    if (entries == NULL)
        return NULL;
    for (int32_t i = 0; i < count; i++)
        entries[i] = (struct entry){.finding = &a->findings.items[i],
                                    .is_new = is_new(a, &a->findings.items[i], before)};
    sort_entries(entries, count);
    json_t *groups = json_array();
    for (int32_t i = 0; i < count && groups != NULL; i += entries[i].count) {
        if (json_array_append_new(groups, group_to_json(a, &entries[i])) == 0)
            continue;
        json_decref(groups);
        groups = NULL;
    }
    free(entries);
    return groups;
}

static json_t *gaps_to_json(const struct analysis *a, const struct analysis *before)
{
    static const char *const subjects[STAGE_COUNT][2] = {
        [STAGE_SINGLES] = {"single failures", "services"},
        [STAGE_SHARED_SINGLES] = {"competition for capacity and budgets", "single failures"},
        [STAGE_SITES] = {"failures of sites", "sites and links"},
        [STAGE_PAIRS] = {"pairs of failures", "services"},
        [STAGE_SHARED_PAIRS] = {"competition for capacity and budgets", "pairs of failures"},
    };
    json_t *gaps = json_array();
    for (enum stage stage = 0; stage < STAGE_COUNT; stage++) {
        const struct progress *p = &a->progress[stage];
        if (p->done < p->total)
            json_array_append_new(
                gaps, json_sprintf("%s: analysed for %" PRIu64 " of %" PRIu64 " %s",
                                   subjects[stage][0], p->done, p->total, subjects[stage][1]));
    }
    if (a->unending > 0)
        json_array_append_new(
            gaps, json_sprintf("%" PRIu64 " scenarios did not reach a stable state", a->unending));
    if (before != NULL && !analysis_is_complete(before))
        json_array_append_new(gaps, json_string("the active policy was analysed only in part: a "
                                                "finding that is marked as new may be old"));
    return gaps;
}

json_t *failures_report(const struct analysis *a, const struct analysis *before)
{
    json_t *gaps = gaps_to_json(a, before);
    bool is_complete = json_array_size(gaps) == 0;
    int controllers = 0;
    for (int i = 0; i < CONTROLLERS_MAX; i++)
        controllers += a->core->controllers[i].is_member;
    return json_pack("{s:i, s:i, s:I, s:b, s:o, s:o, s:o*}", "controllers", controllers, "services",
                     core_service_count(a->core), "scenarios", (json_int_t)a->played, "complete",
                     is_complete, "gaps", gaps, "findings", findings_to_json(a, before), "sites",
                     site_votes_report(a->core, a->has_external_quorum));
}
