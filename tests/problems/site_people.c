/* What people have received, compared with what clients experience. The pager rings only for an
 * incident that is not open, as PagerDuty does.
 *
 *   HEARD      an outage of a service rings the pager, unless it is planned or acknowledged, or has
 *              begun soon after another page; and it reaches the boss, whatever restarts
 *   TRUTHFUL   a service is called ok only if it has worked lately, and critical only if it has
 *              failed lately, also under a name that it no longer has */
#include "tests/problems/site.h"

#include <string.h>

enum {
    NOTICED_S = CALM_S + 2 * AFTER_S, /* checks, `after` and `group_wait` */
    ESCALATED_S = NOTICED_S + 5 * AFTER_S,
    SAME_EVENT_S = 120,
    LATELY_S = CALM_S,
};

/* Work on a node is a reason only if the service cannot run elsewhere. */
static bool is_planned(const struct site *site, int32_t service)
{
    const struct operations *o = &site->operations;
    uint32_t members = 0;
    bool is_on_node = false;
    if (site->now_s < o->downtime_s || site->now_s > o->downtime_end_s)
        return false;
    for (size_t m = 0; m < site->policy.n_members; m++) {
        if ((int32_t)site->member[m].service != service)
            continue;
        members++;
        is_on_node |= o->planned_node != NONE &&
                      site_is_behind(site, (int32_t)site->member[m].node, o->planned_node);
    }
    return service == o->planned_service || (is_on_node && members == 1) ||
           (site->service[service].n_ties > 0 &&
            is_planned(site, (int32_t)site->tie[service].other));
}

static void check_outage(struct site *site, int32_t i, const struct site_outage *outage)
{
    int64_t from_s = outage->since_s > outage->excused_s ? outage->since_s : outage->excused_s;
    if (site->acknowledged_s >= outage->since_s)
        return;
    if (site->now_s == from_s + NOTICED_S &&
        site->inboxes[TO_PAGER].paged_s < outage->since_s - SAME_EVENT_S)
        site_break(site, "HEARD", "%s is down since %lld, and the pager has not rung",
                   site->service[i].name, (long long)outage->since_s);
    if (site->now_s == from_s + ESCALATED_S &&
        site->inboxes[TO_BOSS].told_s < outage->since_s - SAME_EVENT_S)
        site_break(site, "HEARD", "%s is down since %lld, and is not escalated",
                   site->service[i].name, (long long)outage->since_s);
}

/* Do most checkers find that the active member works? Ephor can know no more than they do. */
static bool passes_checks(const struct site *site, int32_t service)
{
    int32_t active = core_service(site->feed->machine.core, service)->active;
    for (size_t i = 0; i < site->policy.n_checks; i++) {
        uint32_t failing = 0;
        for (uint32_t seat = 0; seat < site->seats; seat++)
            failing += !site->probes[i].jobs[seat].opinion.is_known ||
                       site->probes[i].jobs[seat].opinion.state == STATE_CRITICAL;
        if (site->probes[i].member == active && site->probes[i].probe == PROBE_HTTP &&
            2 * failing > site->seats)
            return false;
    }
    return true;
}

/* A repair that falls between two checks does not begin another outage. Likewise, a service counts
 * as repaired if its dependency has failed again since its last check. */
void site_check_heard(struct site *site)
{
    for (int32_t i = 0; i < (int32_t)site->policy.n_services && site->now_s > AFTER_S; i++) {
        struct site_outage *outage = &site->outages[i];
        bool is_usable = site_is_usable(site, i);
        *(is_usable ? &outage->usable_s : &outage->unusable_s) = site->now_s;
        bool seems_well = site_runs(site, i) && passes_checks(site, i);
        if (seems_well)
            outage->usable_s = site->now_s;
        if (is_usable ? seems_well : outage->since_s == 0)
            outage->since_s = is_usable ? 0 : site->now_s;
        if (is_planned(site, i))
            outage->excused_s = site->now_s;
        if (!is_usable)
            check_outage(site, i, outage);
    }
}

static int32_t find_service(const struct site *site, const char *name)
{
    for (int32_t i = 0; i < (int32_t)site->policy.n_services; i++)
        if (strcmp(site->service[i].name, name) == 0)
            return i;
    return NONE;
}

static void check_item(struct site *site, enum site_receiver to, const struct notice *notice,
                       const struct notice_item *item)
{
    static const char *const names[SITE_SERVICES] = {"db", "web", "shop"};
    int32_t i = find_service(site, item->object);
    bool is_well = strncmp(item->text, "is ok again", strlen("is ok again")) == 0;
    bool is_alarm = notice->kind == NOTICE_PROBLEM && item->state == STATE_CRITICAL;
    if (i == NONE && strcmp(item->object, names[site->operations.renamed]) != 0)
        return;
    const struct site_outage *outage = &site->outages[i == NONE ? site->operations.renamed : i];
    if ((is_well && outage->usable_s < site->now_s - LATELY_S) ||
        (is_alarm && outage->unusable_s < site->now_s - LATELY_S))
        site_break(site, "TRUTHFUL", "%s: %s %s", site->receiver[to].name, item->object,
                   item->text);
}

void site_check_truth(struct site *site, enum site_receiver to, const struct notice *notice)
{
    for (uint32_t i = 0; i < notice->item_count; i++)
        check_item(site, to, notice, &notice->items[i]);
}
