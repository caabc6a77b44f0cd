/* From the state of the cluster to what customers may know of it. */
#include "orchestrator/status/public/public_status.h"

#include "orchestrator/base/translate.h"
#include "orchestrator/core/ledger/stop_request.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/status/archive/tallies.h"
#include "orchestrator/status/view/quorum_loss.h"

#include <string.h>

const char *public_state_name(enum public_state state)
{
    static const char *const names[] = {"operational", "maintenance", "unknown", "disrupted",
                                        "outage"};
    return names[state];
}

const char *public_phase_title(const struct public_announcement *a, Ephor__AnnouncedPhase phase)
{
    if (a->is_maintenance)
        return phase == EPHOR__ANNOUNCED_PHASE__ANNOUNCED_RESOLVED ? _("Closed") : _("Scheduled");
    if (phase == EPHOR__ANNOUNCED_PHASE__ANNOUNCED_INVESTIGATING)
        return _("Investigating");
    if (phase == EPHOR__ANNOUNCED_PHASE__ANNOUNCED_IDENTIFIED)
        return _("Cause identified");
    return phase == EPHOR__ANNOUNCED_PHASE__ANNOUNCED_MONITORING ? _("Monitoring") : _("Resolved");
}

static void read_announcement(struct public_status *status, const Ephor__PublicPage *page,
                              const Ephor__Announcement *from)
{
    struct public_announcement *a = &status->announcements[status->announcement_count++];
    *a = (struct public_announcement){.number = from->number,
                                      .title = from->title,
                                      .is_maintenance = announcement_is_maintenance(from),
                                      .has_ended = announcement_has_ended(from, status->now_ms),
                                      .from_ms = from->from_wall_ms,
                                      .until_ms = from->until_wall_ms,
                                      .updates = from->updates,
                                      .update_count = from->n_updates};
    for (size_t i = 0; i < from->n_services; i++)
        for (uint32_t k = 0; k < status->service_count; k++)
            a->affects[k] |= strcmp(from->services[i], page->services[k]->service) == 0;
}

/* Is an incident open, or maintenance in progress? service: NONE for any. */
static bool is_announced(const struct public_status *status, bool is_maintenance, int32_t service)
{
    for (uint32_t i = 0; i < status->announcement_count; i++) {
        const struct public_announcement *a = &status->announcements[i];
        if (a->is_maintenance == is_maintenance && !a->has_ended &&
            (!is_maintenance || a->from_ms <= status->now_ms) &&
            (service == NONE || a->affects[service]))
            return true;
    }
    return false;
}

/* A warning, such as a failed standby, does not concern customers. Without a leader nothing is
 * known: the state is frozen here, and the other controllers may have moved the service. */
static enum public_state measure(const struct feed *feed, const char *name)
{
    struct quorum_loss loss;
    int32_t service = core_find_service(feed->machine.core, name);
    int32_t node = core_find_node(feed->machine.core, name);
    quorum_loss_read(feed, &loss);
    if ((service == NONE && node == NONE) || loss.is_lost || !feed->is_linked ||
        feed->trouble[0] != '\0')
        return PUBLIC_UNKNOWN;
    if (service != NONE &&
        stop_request_excuses(feed->machine.core, core_service(feed->machine.core, service)))
        return PUBLIC_MAINTENANCE;
    static const enum public_state states[] = {[SERVING_YES] = PUBLIC_OPERATIONAL,
                                               [SERVING_PARTLY] = PUBLIC_DISRUPTED,
                                               [SERVING_UNMEASURED] = PUBLIC_UNKNOWN,
                                               [SERVING_NO] = PUBLIC_OUTAGE};
    if (service == NONE)
        return health_uptime_state(feed->machine.core, node) == STATE_CRITICAL
                   ? PUBLIC_OUTAGE
                   : states[health_of_node(feed->machine.core, node).serving];
    return states[health_of_service(feed->machine.core, service).serving];
}

static enum public_state judge(const struct public_status *status, int32_t service,
                               enum public_state measured)
{
    if (is_announced(status, false, service))
        return measured == PUBLIC_OUTAGE ? PUBLIC_OUTAGE : PUBLIC_DISRUPTED;
    return is_announced(status, true, service) ? PUBLIC_MAINTENANCE : measured;
}

static struct public_period period_of(const struct tally_row *row, uint32_t i)
{
    if (row == NULL)
        return (struct public_period){.uptime = -1};
    const struct tally *t = &row->periods[i];
    return (struct public_period){shares_uptime(&t->shares), tally_down_ms(t),
                                  t->shares.planned_ms};
}

static void read_days(struct public_service *service, const struct tallies *days, const char *name)
{
    const struct tally_row *row = NULL;
    for (uint32_t i = 0; days != NULL && !days->is_cut && i < days->row_count; i++)
        if (strcmp(tallies_row(days, i)->name, name) == 0)
            row = tallies_row(days, i);
    service->total = period_of(row, 0);
    for (uint32_t day = 0; day < PUBLIC_DAYS; day++)
        service->days[day] = period_of(row, day + 1);
}

void public_status_read(struct public_status *status, const struct feed *feed,
                        const struct tallies *days, int64_t now_ms)
{
    const struct announcements *all = &feed->machine.announcements;
    const Ephor__PublicPage *page = feed->machine.policy->public_page;
    status->title = page->title;
    status->url = page->url;
    status->logo = "";
    status->language = strcmp(page->language, "de") == 0 ? "de" : "en";
    status->now_ms = now_ms;
    status->first_day_ms = days != NULL
                               ? days->ask.periods[1].from_ms
                               : (now_ms / PUBLIC_DAY_MS - PUBLIC_DAYS + 1) * PUBLIC_DAY_MS;
    status->service_count =
        page->n_services < PUBLIC_SERVICES_MAX ? (uint32_t)page->n_services : PUBLIC_SERVICES_MAX;
    status->announcement_count = 0;
    for (uint32_t i = all->count; i-- > 0;)
        read_announcement(status, page, all->list[i]);
    status->state = is_announced(status, false, NONE)  ? PUBLIC_DISRUPTED
                    : is_announced(status, true, NONE) ? PUBLIC_MAINTENANCE
                                                       : PUBLIC_OPERATIONAL;
    for (int32_t i = 0; i < (int32_t)status->service_count; i++) {
        struct public_service *service = &status->services[i];
        service->name = page->services[i]->name;
        service->group = page->services[i]->group;
        service->state = judge(status, i, measure(feed, page->services[i]->service));
        read_days(service, days, page->services[i]->service);
        status->state = service->state > status->state ? service->state : status->state;
    }
}
