/* What has to be true of problems and notifications. "Calm" is when all checks have had the time to
 * notice the latest fault or repair.
 *
 *   USABLE      calm: a service has a critical row if, and only if, clients cannot use it
 *   NAMED       the text of a critical service is not that of a warning
 *   DEAD        calm: a node that does not answer has a critical row, and no check that is ok
 *   SEVERE      nothing critical follows from something that is not
 *   EXPLAINED   an old warning is neither cause nor consequence; calm: a root is at fault
 *   COVERED     an acknowledged warning does not cover a fault
 *   REPAIRED    the repair of a single fault makes no new problems
 *   AFTER       a message waits for `after` from the fault on, and dates it no earlier
 *   CAUSE       a receiver that is not notified of a failed switch reads its name
 *   ONE         a single fault opens one incident for each receiver concerned, and no other
 *   CLOSED      in the end, the incidents of faults are closed, and those of old warnings open */
#include "orchestrator/base/contract.h"
#include "orchestrator/status/notify/notice_text.h"
#include "tests/problems/site.h"

#include <string.h>

static bool is_calm(const struct site *site)
{
    return site->now_s >= site->changed_s + CALM_S && site->now_s >= site->restarted_s + AFTER_S;
}

static bool is_old_warning(const struct problem *problem)
{
    return problem->state == STATE_WARNING &&
           (strstr(problem->text, "in 5 days") != NULL || strstr(problem->text, "85%") != NULL);
}

/* NULL: it has none. */
static const struct problem *critical_row(const struct view *view, const char *object)
{
    for (uint32_t i = 0; i < view->problem_count; i++)
        if (view->problems[i].state == STATE_CRITICAL &&
            strcmp(view->problems[i].object, object) == 0)
            return &view->problems[i];
    return NULL;
}

static void check_service(struct site *site, const struct view *view, int32_t i)
{
    const struct problem *row = critical_row(view, site->service[i].name);
    bool is_usable = site_is_usable(site, i);
    if (row != NULL && view_service_state(view, i) == STATE_CRITICAL &&
        (strstr(row->text, "in 5 days") != NULL || row->diagnosis.kind == DIAGNOSIS_CERTIFICATE))
        site_break(site, "NAMED", "%s: %s", row->object, row->text);
    if (!is_calm(site))
        return;
    if (is_usable != (row == NULL) || is_usable == (view_service_state(view, i) == STATE_CRITICAL))
        site_break(site, "USABLE", "%s is %s", site->service[i].name,
                   is_usable ? "usable, but critical" : "unusable, but not critical");
    if (is_usable)
        return;
    site->inboxes[TO_ALL].is_concerned = site->inboxes[TO_PAGER].is_concerned = true;
    site->inboxes[TO_TEAM].is_concerned |= i == (int32_t)site->team_service;
}

static void check_node(struct site *site, const struct view *view, int32_t node)
{
    const char *name = site->hosts[node].name;
    if (site_is_reachable(site, node))
        return;
    site->inboxes[TO_ALL].is_concerned = site->inboxes[TO_PAGER].is_concerned = true;
    if (critical_row(view, name) == NULL || view_node_state(view, node) != STATE_CRITICAL)
        site_break(site, "DEAD", "%s is not critical", name);
    for (int32_t i = 0; i < (int32_t)site->policy.n_checks; i++)
        if (site->probes[i].node == node && view_check_state(view, i) == STATE_OK)
            site_break(site, "DEAD", "%s is ok", site->probes[i].id);
}

/* Could a failure of this node make the service fail? */
static bool needs_node(const struct site *site, int32_t service, int32_t node)
{
    for (size_t m = 0; m < site->policy.n_members; m++)
        if ((int32_t)site->member[m].service == service &&
            site_is_behind(site, (int32_t)site->member[m].node, node))
            return true;
    return site->service[service].n_ties > 0 &&
           needs_node(site, (int32_t)site->tie[service].other, node);
}

/* A node with checks over SSH alone cannot be told from a dead one while that port is blocked.
 * Nor can a repair be seen behind a switch that has failed in the meantime. */
static void check_root(struct site *site, const struct finding *f, const struct finding *root,
                       const char *name)
{
    int32_t node = root->about.service == NONE ? root->about.node : NONE;
    if (node == NONE) {
        if (root->about.service != NONE && f->about.service == NONE && f->kind != FINDING_NOTE)
            site_break(site, "EXPLAINED", "%s follows from a service", name);
        return;
    }
    bool is_at_fault = site->hosts[node].was_powerless || site_has_fault(site, FAULT_DISK, node) ||
                       (site_is_reachable(site, node) && !site->hosts[node].ssh_works);
    bool is_related = f->about.service != NONE ? needs_node(site, f->about.service, node)
                      : f->about.node != NONE  ? site_is_behind(site, f->about.node, node)
                                               : true;
    if (!is_at_fault || !is_related)
        site_break(site, "EXPLAINED", "%s follows from %s", name, site->hosts[node].name);
}

static void check_cause(struct site *site, const struct view *view, const struct problem *row,
                        const struct problem *root)
{
    const struct finding *f = row->finding;
    if (row->state == STATE_CRITICAL && view->findings[f->cause].state != STATE_CRITICAL)
        site_break(site, "SEVERE", "%s is worse than its cause", row->object);
    if (f->link != LINK_ALIKE && (is_old_warning(row) || is_old_warning(root)))
        site_break(site, "EXPLAINED", "%s (%s) follows from %s (%s)", row->object, row->text,
                   root->object, root->text);
    if (f->link != LINK_ALIKE && is_calm(site))
        check_root(site, f, root->finding, row->object);
}

static void check_silence(struct site *site, const struct problem *row)
{
    const struct finding *f = row->finding;
    const struct fault *fault = &site->faults[0];
    if (row->state == STATE_CRITICAL && f->link != LINK_IMPLIED && is_calm(site) &&
        !site->has_acknowledged_fault && f->quiet != QUIET_DOWNTIME && finding_is_handled(f))
        site_break(site, "COVERED", "%s is handled: %s", row->object, row->text);
    if (site->fault_count == 1 && !site_is_interfered(site) && fault->is_acknowledged &&
        site->now_s >= fault->end_s && row->state == STATE_CRITICAL && !finding_is_handled(f))
        site_break(site, "REPAIRED", "%s is new: %s", row->object, row->text);
}

static void trace_view(const struct site *site, const struct view *view)
{
    for (uint32_t i = 0; i < view->problem_count; i++) {
        const struct problem *row = &view->problems[i];
        site_trace(site, "    %s%s %s%s: %s", row->finding->cause == NONE ? "" : "  ",
                   state_name(row->state), row->object,
                   finding_is_handled(row->finding) ? " (handled)" : "", row->text);
    }
}

void site_check_view(struct site *site, const struct view *view)
{
    const struct problem *root = NULL;
    PRE(view->problem_count == view->problem_total);
    if (site->is_traced)
        trace_view(site, view);
    for (int32_t i = 0; i < (int32_t)site->policy.n_services; i++)
        check_service(site, view, i);
    for (int32_t i = 0; i < (int32_t)site->policy.n_nodes && is_calm(site); i++)
        check_node(site, view, i);
    for (const struct problem *row = view->problems; row < view->problems + view->problem_count;
         row++) {
        if (row->finding->cause == NONE)
            root = row;
        else if (root != NULL)
            check_cause(site, view, row, root);
        check_silence(site, row);
    }
}

/* ---------------------------------------------------------------- messages */

static struct incident *incident_of(struct site *site, struct site_inbox *inbox, uint64_t number)
{
    for (uint32_t i = 0; i < inbox->count; i++)
        if (inbox->incidents[i].number == number)
            return &inbox->incidents[i];
    PRE(inbox->count < SITE_INCIDENTS);
    inbox->incidents[inbox->count] =
        (struct incident){.number = number, .is_old = site->now_s < site->faults[0].begin_s};
    return &inbox->incidents[inbox->count++];
}

static void check_news(struct site *site, enum site_receiver to, const struct notice *notice,
                       const char *title)
{
    const struct fault *fault = &site->faults[0];
    const struct notice_item *item = &notice->items[0];
    /* A service that gets another name is placed again, which interrupts its dependants. */
    int64_t rename_s = site->operations.rename_s;
    int64_t begin_ms =
        SITE_WALL_MS +
        (rename_s != 0 && rename_s < fault->begin_s ? rename_s : fault->begin_s) * SECOND;
    bool is_new = notice->past.before == STATE_OK;
    if (item->state == STATE_CRITICAL &&
        (item->since_wall_ms < begin_ms ||
         (is_new && notice->wall_ms < begin_ms + site->receiver[to].after_ms)))
        site_break(site, "AFTER", "%s: %s", site->receiver[to].name, title);
    if (site->fault_count > 1 || site_is_interfered(site))
        return;
    /* A standby whose slow check is still failing may join the open incident as a warning. */
    if (site->now_s > fault->end_s + AFTER_S / 2 &&
        (item->state != STATE_WARNING || site->now_s >= fault->end_s + CALM_S))
        site_break(site, "REPAIRED", "%s: %s", site->receiver[to].name, title);
    if (fault->kind == FAULT_POWER && site->hosts[fault->target].name[0] == 's' &&
        strstr(title, site->hosts[fault->target].name) == NULL)
        site_break(site, "CAUSE", "%s: %s", site->receiver[to].name, title);
}

static void trace_details(const struct site *site, const struct notice *notice)
{
    struct buf details;
    buf_init(&details, DETAILS_MAX);
    notice_word(notice, NULL, "details", &details);
    site_trace(site, "\n%s", buf_string(&details));
    buf_close(&details);
}

void site_check_message(struct site *site, enum site_receiver to, const struct notify_due *due,
                        const struct notice *notice)
{
    struct incident *incident = incident_of(site, &site->inboxes[to], due->incident);
    char title[TITLE_SIZE];
    notice_title(notice, title);
    site_trace(site, "MESSAGE to %s, incident %llu: %s", site->receiver[to].name,
               (unsigned long long)due->incident, title);
    if (site->is_traced)
        trace_details(site, notice);
    if (notice->kind == NOTICE_PROBLEM)
        site->inboxes[to].told_s = site->now_s;
    if (notice->kind == NOTICE_PROBLEM && !incident->is_open)
        site->inboxes[to].paged_s = site->now_s;
    incident->is_open = notice->kind != NOTICE_RECOVERY;
    site_check_truth(site, to, notice);
    if (notice->kind == NOTICE_PROBLEM && site->now_s >= site->faults[0].begin_s)
        check_news(site, to, notice, title);
}

/* A disk that was nearly full is the same problem when it is full. */
static bool fills_old_disk(const struct site *site)
{
    for (size_t i = 0; i < site->policy.n_checks; i++)
        if (site->faults[0].kind == FAULT_DISK && site->probes[i].probe == PROBE_DISK &&
            site->probes[i].node == site->faults[0].target)
            return site->probes[i].has_old_warning;
    return false;
}

void site_check_end(struct site *site)
{
    for (int to = 0; to < SITE_RECEIVERS; to++) {
        const struct site_inbox *inbox = &site->inboxes[to];
        const char *name = site->receiver[to].name;
        uint32_t opened = 0;
        for (const struct incident *i = inbox->incidents; i < inbox->incidents + inbox->count;
             i++) {
            opened += !i->is_old;
            /* A downtime delays an old warning, and another name reports it again. */
            bool may_differ = site_is_interfered(site) && (to == TO_ALL || to == TO_TEAM);
            if (i->is_open != i->is_old && !may_differ)
                site_break(site, "CLOSED", "%s: incident %llu is %s", name,
                           (unsigned long long)i->number, i->is_open ? "open" : "closed");
        }
        bool is_missed = opened == 0 && inbox->is_concerned && !fills_old_disk(site);
        if (site->fault_count == 1 && !site_is_interfered(site) && (opened > 1 || is_missed))
            site_break(site, "ONE", "%s has %u incidents", name, opened);
    }
}
