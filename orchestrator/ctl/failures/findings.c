#include "orchestrator/ctl/failures/findings.h"

#include <stdlib.h>

bool findings_open(struct findings *findings, uint32_t services)
{
    *findings = (struct findings){.first = calloc(services + 1, sizeof(int32_t))};
    for (uint32_t i = 0; i < services && findings->first != NULL; i++)
        findings->first[i] = NONE;
    return findings->first != NULL;
}

void findings_close(struct findings *findings)
{
    free(findings->items);
    free(findings->first);
}

void findings_clear(struct findings *findings)
{
    while (findings->count > 0)
        findings->first[findings->items[--findings->count].service] = NONE;
}

bool finding_has_failing_commands(const struct finding *finding)
{
    enum failure_commands commands = finding->scenario.commands;
    return commands != COMMANDS_SUCCEED && commands != COMMANDS_RESTART_HELPS;
}

bool finding_is_of_sites(const struct finding *finding)
{
    return finding->scenario.count > 0 && finding->scenario.failures[0].kind >= FAILURE_SITE;
}

uint32_t finding_faults(const struct finding *finding)
{
    return 2 * finding->scenario.count + finding_has_failing_commands(finding);
}

const struct finding *findings_find(const struct findings *findings, int32_t service,
                                    const struct finding *like)
{
    for (int32_t i = findings->first[service]; i != NONE; i = findings->items[i].next) {
        const struct finding *f = &findings->items[i];
        if (f->result == like->result && f->setting == like->setting &&
            f->is_unavoidable == like->is_unavoidable &&
            finding_is_of_sites(f) == finding_is_of_sites(like))
            return f;
    }
    return NULL;
}

static bool make_room(struct findings *findings)
{
    if (findings->count < findings->room)
        return true;
    int32_t room = 2 * findings->room + 64;
    struct finding *items = realloc(findings->items, (size_t)room * sizeof(*items));
    findings->is_out_of_memory |= items == NULL;
    if (items == NULL)
        return false;
    findings->items = items;
    findings->room = room;
    return true;
}

void findings_add(struct findings *findings, struct finding finding)
{
    const struct finding *known = findings_find(findings, finding.service, &finding);
    if (known != NULL && finding_faults(&finding) < finding_faults(known)) {
        finding.next = known->next;
        findings->items[known - findings->items] = finding;
    } else if (known == NULL && make_room(findings)) {
        finding.next = findings->first[finding.service];
        findings->first[finding.service] = findings->count;
        findings->items[findings->count++] = finding;
    }
}

void findings_add_outcome(struct findings *findings, int32_t service,
                          const struct failure_outcome *outcome,
                          const struct failure_scenario *scenario, uint8_t origin)
{
    if (outcome->setting == BLAME_NONE ||
        (outcome->result == OUTCOME_ALREADY_DOWN && scenario->count > 0))
        return;
    findings_add(findings, (struct finding){.service = service,
                                            .result = outcome->result,
                                            .setting = outcome->setting,
                                            .rule = outcome->rule,
                                            .is_unavoidable = outcome->is_unavoidable,
                                            .origin = origin,
                                            .scenario = *scenario});
}
