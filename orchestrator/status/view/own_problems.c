/* Finding the problems of Ephor itself: this controller, the others, receivers, pauses. */
#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/cutover.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/status/archive/archive.h"
#include "orchestrator/status/series/trend_alerts.h"
#include "orchestrator/status/view/findings.h"
#include "orchestrator/sys/now.h"
#include "orchestrator/sys/pki/pki.h"
#include "orchestrator/sys/process/process.h"

/* Of this controller; each reports its own. */
static void find_certificate_problem(struct view *view)
{
    const Ephor__Certificate *own = view_certificate(view->feed, view->feed->controller);
    if (own == NULL)
        return;
    int64_t days = view_days_left(own, view->now_wall_ms);
    if (own->trouble[0] != '\0' && own->ca.len == 0)
        view_add_note(view, STATE_CRITICAL, "certificate", "no links to other controllers: %s",
                      own->trouble);
    else if (own->trouble[0] != '\0')
        view_add_note(view, STATE_WARNING, "certificate", "the previous one stays in use: %s",
                      own->trouble);
    if (own->ca.len > 0 && days < 0)
        view_add_note(view, STATE_CRITICAL, "certificate",
                      "it has expired: run 'ephorctl cluster renew'");
    else if (own->ca.len > 0 && days < PKI_WARN_DAYS)
        view_add_note(view, days < PKI_ALARM_DAYS ? STATE_CRITICAL : STATE_WARNING, "certificate",
                      "it expires in %lld days: run 'ephorctl cluster renew'", (long long)days);
}

static void find_history_problem(struct view *view)
{
    char lead[32];
    int64_t lead_ms = archive_lead_ms(view->feed->archive);
    if (lead_ms > BEHIND_MS)
        view_add_note(view, STATE_WARNING, "history",
                      "availability is not recorded, because the history ends %s in the future: "
                      "check the clock; if it is right, recording resumes by itself",
                      text_from_age(lead, sizeof(lead), lead_ms));
}

static void find_series_problems(struct view *view)
{
    const struct feed *feed = view->feed;
    if (feed->series_problem[0] != '\0')
        view_add_note(view, STATE_WARNING, "graphs", "values are not recorded: %s",
                      feed->series_problem);
    if (feed->omitted_trends > 0)
        view_add_note(
            view, STATE_WARNING, "trends",
            "warnings beyond the limit of %d are missing (%u): fix the others, or shorten 'trend'",
            TREND_WARNINGS_MAX, feed->omitted_trends);
}

/* It is shown but not notified, because a person may take any time to install the bundle. */
static void find_unjoined(struct view *view)
{
    enum { JOIN_MS = 30000 };
    const Ephor__ClusterMember *member = feed_find_unjoined(view->feed);
    char object[ID_SIZE];
    if (member == NULL || view->core == NULL || !feed_is_fresh(view->feed) ||
        now_mono_ms() - view->feed->unjoined_ms < JOIN_MS)
        return;
    text_format(object, sizeof(object), "controller %s", member->name);
    view_add_note(view, STATE_WARNING, object,
                  "it has not joined yet: set it up with its bundle, and check that no firewall "
                  "blocks the port of the cluster (%s)",
                  member->address);
}

static void find_command_error(struct view *view)
{
    enum { SHOWN_MS = 3600000 };
    const struct feed *feed = view->feed;
    if (feed->command_error[0] == '\0' || now_mono_ms() - feed->command_error_ms >= SHOWN_MS)
        return;
    struct diagnosis *d =
        view_add_note(view, STATE_WARNING, "command file", "%s", feed->command_error);
    d->kind = DIAGNOSIS_UNKNOWN;
    text_copy(d->next, sizeof(d->next),
              _("'journalctl -u ephor-commands' lists the failed commands; this warning ends an "
                "hour after the last one"));
}

void findings_add_own(struct view *view)
{
    const struct feed *feed = view->feed;
    char why[ERR_TEXT_SIZE];
    struct diagnosis d;
    quorum_loss_diagnose(feed, &view->loss, &d);
    if (d.kind != DIAGNOSIS_NONE && view->core != NULL)
        *view_add_note(view, STATE_CRITICAL, "ephor",
                       view->loss.is_repaired
                           ? "there is no leader, so no service is moved"
                           : N_("there is no leader, so no service is restarted or moved")) = d;
    else if (!view_is_ready(feed, why) && !view_is_observer(feed))
        view_add_note(view, view->core == NULL ? STATE_UNKNOWN : STATE_CRITICAL, "ephor", "%s%s",
                      why, view->core == NULL ? "" : _("; the data shown is outdated"));
    struct problem storage = view_storage_problem(view);
    if (storage.state != STATE_OK)
        *view_add_note(view, storage.state, storage.object, "%s", storage.text) = storage.diagnosis;
    find_certificate_problem(view);
    find_history_problem(view);
    find_series_problems(view);
    find_unjoined(view);
    find_command_error(view);
    if (!feed->is_responsive)
        view_add_note(view, STATE_WARNING, "ephor", "only observes for a while: %s",
                      feed->calm_text);
    if (feed->has_reloaded && !feed->is_reload_ok)
        view_add_note(view, STATE_WARNING, "configuration",
                      "the last reload failed, the previous configuration stays active: %s",
                      feed->reload_text);
    else if (feed->file_trouble[0] != '\0')
        view_add_note(view, STATE_WARNING, "configuration",
                      "ephord would not start with the present file: %s", feed->file_trouble);
    if (feed->access_trouble[0] != '\0')
        view_add_note(view, STATE_WARNING, "permissions", "%s", feed->access_trouble);
    for (uint32_t i = 0; i < feed->process_count; i++) {
        const struct process_view *p = &feed->processes[i];
        if (!p->is_up)
            view_add_note(view, STATE_WARNING, process_role_name(p->role),
                          "process is not running%s%s", p->reason[0] != '\0' ? ": " : "",
                          p->reason);
    }
}

/* Of the others; its own one is reported above. */
static void find_certificate_problems(struct view *view)
{
    const Ephor__FeedState *state = view->feed->state;
    struct diagnosis d;
    for (size_t i = 0; state != NULL && state->members != NULL && i < state->members->n_members;
         i++) {
        const Ephor__ClusterMember *member = state->members->members[i];
        char object[ID_SIZE];
        if (member->id == view->feed->controller || !view_diagnose_certificate(view, member, &d))
            continue;
        int64_t days = view_days_left(view_certificate(view->feed, member->id), view->now_wall_ms);
        text_format(object, sizeof(object), "certificate of %s", member->name);
        *view_add_note(view, days < PKI_ALARM_DAYS ? STATE_CRITICAL : STATE_WARNING, object,
                       days < 0 ? "it has expired" : N_("it expires in %lld days"),
                       (long long)days) = d;
    }
}

/* The third of three is back, but gets no vote from a sole voter. Returns whether that is so. */
static bool add_left_out(struct view *view, uint32_t seat)
{
    const Ephor__FeedState *state = view->feed->state;
    if (state == NULL || !state->leading || state->awaited_partner == 0)
        return false;
    const char *partner = quorum_loss_name(state, state->awaited_partner);
    for (size_t i = 0; state->members != NULL && i < state->members->n_members; i++) {
        const Ephor__ClusterMember *member = state->members->members[i];
        if (member->seat != seat || !member->is_set_aside ||
            !quorum_loss_reaches(view->feed, member->name))
            continue;
        view_add_note(view, STATE_WARNING, member->name,
                      "it cannot take over while %s is away: start that controller, or run "
                      "'ephorctl cluster remove %s' on %s",
                      partner, partner, view->feed->controller_name);
        return true;
    }
    return false;
}

static void find_controller_problems(struct view *view)
{
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct controller_state *c = &view->core->controllers[seat - 1];
        char trouble[LINE_SIZE];
        if (!c->is_member || add_left_out(view, seat))
            continue;
        struct diagnosis d;
        view_diagnose_controller(view, seat, &d);
        if (d.kind == DIAGNOSIS_CERTIFICATE)
            *view_add_note(view, STATE_WARNING, c->name,
                           "the other controllers reject it: its certificate has expired") = d;
        else if (!core_controller_is_well(view->core, seat, trouble))
            *view_add_note(view, STATE_WARNING, c->name, "%s", trouble) = d;
        else if (d.kind != DIAGNOSIS_NONE)
            *view_add_note(view, STATE_WARNING, c->name, "%s", diagnosis_help(d.kind)) = d;
    }
}

/* The receivers that work are notified of those that do not. */
static void find_receiver_problems(struct view *view)
{
    const struct notifications *notifications = &view->feed->machine.notifications;
    const struct notified_receiver *largest = NULL;
    for (uint32_t i = 0; i < notifications->receiver_count; i++) {
        const struct notified_receiver *receiver = &notifications->receivers[i];
        char object[ID_SIZE];
        text_format(object, sizeof(object), "receiver %s", receiver->name);
        if (receiver->trouble[0] != '\0')
            view_add_note(view, STATE_WARNING, object, "cannot be notified of problems: %s",
                          receiver->trouble);
        largest = largest == NULL || receiver->count > largest->count ? receiver : largest;
    }
    if (largest != NULL && notifications_is_full(notifications, view->core->rules, largest))
        view_add_note(view, STATE_WARNING, "notified problems",
                      "the limit is reached, so further ones get no reminder and no recovery; "
                      "%s has %u: narrow its select or severity",
                      largest->name, largest->count);
    for (uint32_t i = 0; i < view->feed->notice_count; i++) {
        const struct notice_count *count = &view->feed->notices[i];
        char object[ID_SIZE];
        text_format(object, sizeof(object), "receiver %s", count->receiver);
        if (count->refusal[0] != '\0')
            view_add_note(view, STATE_WARNING, object, "some recipients get no notifications: %s",
                          count->refusal);
    }
}

/* So that they are not forgotten. */
static void find_freezes(struct view *view)
{
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct controller_state *c = &view->core->controllers[seat - 1];
        if (c->frozen[0] != '\0' && (c->is_member || !view->core->is_controller_list_known))
            view_add_note(view, STATE_WARNING, c->name, "frozen by a file 'freeze': %s", c->frozen);
    }
    for (int32_t i = 0; i < core_node_count(view->core); i++) {
        const struct node *node = core_node(view->core, i);
        if (node->frozen[0] != '\0')
            view_add_note(view, STATE_WARNING, node->name, "frozen by a file 'freeze': %s",
                          node->frozen);
    }
    for (uint32_t i = 0; i < view->core->pause_count; i++) {
        const struct pause *pause = &view->core->pauses[i];
        char name[ID_SIZE];
        view_add_note(view, STATE_WARNING, core_pause_object(view->core, pause, name),
                      "paused by %s%s%s", pause->author, pause->reason[0] ? ": " : "",
                      pause->reason);
    }
}

/* These have rows of their own, because the failed node would otherwise hide what has to be done.
 */
static void find_held_services(struct view *view)
{
    for (int32_t i = 0; i < core_service_count(view->core); i++) {
        const struct service *s = core_service(view->core, i);
        char object[ID_SIZE], copies[LINE_SIZE];
        struct decision d;
        if (!data_hold_decides(view->core, i, NULL, &d) || d.rule == RULE_PATIENCE)
            continue;
        text_format(object, sizeof(object), "data of %s", service_name(s));
        struct diagnosis *advice =
            d.rule == RULE_TWO_HISTORIES
                ? view_add_note(view, STATE_CRITICAL, object, "both controllers went on alone: %s",
                                data_hold_describe_copies(view->core, i, copies))
                : view_add_note(view, s->verdict == STATE_CRITICAL ? STATE_CRITICAL : STATE_WARNING,
                                object,
                                "it may be outdated, so the service is not started or moved");
        advice->kind = DIAGNOSIS_CUT_OFF;
        text_copy(advice->evidence, sizeof(advice->evidence), rule_help(d.rule));
        text_copy(advice->next, sizeof(advice->next), d.text);
    }
}

static void find_cutovers(struct view *view)
{
    for (int32_t i = 0; i < core_service_count(view->core); i++) {
        const struct service *s = core_service(view->core, i);
        char object[ID_SIZE];
        struct decision d;
        bool is_abandoned =
            s->verdict == STATE_CRITICAL && cutover_of(view->core, s)->stage == CUTOVER_RETURNED;
        if (!is_abandoned &&
            (!cutover_decides(view->core, i, NULL, &d) || dependency_head(view->core, i) != i))
            continue;
        text_format(object, sizeof(object), "cut-over of %s", service_name(s));
        if (is_abandoned)
            view_add_note(view, STATE_WARNING, object,
                          "it was handed back, and is only observed until 'ephorctl adopt %s'",
                          service_name(s));
        else
            view_add_note(view, s->verdict == STATE_CRITICAL ? STATE_CRITICAL : STATE_WARNING,
                          object, "no failover until it ends: %s", d.text);
    }
}

static void find_dropped_histories(struct view *view)
{
    const Ephor__DroppedHistories *all = view->feed->machine.dropped;
    for (size_t i = all == NULL ? 0 : all->n_list; i-- > 0;) {
        if (all->list[i]->is_cleared)
            continue;
        view_add_note(view, STATE_CRITICAL, "dropped decisions",
                      "%s has dropped what it had decided alone: see 'ephorctl cluster status', "
                      "then run 'ephorctl cluster clear-dropped'",
                      all->list[i]->controller);
        return;
    }
}

void findings_add_of_cluster(struct view *view)
{
    if (view->core->is_paused)
        view_add_note(view, STATE_WARNING, "ephor", "paused by %s%s%s: no automatic actions",
                      view->core->paused_author, view->core->paused_reason[0] ? ", " : "",
                      view->core->paused_reason);
    const Ephor__Roll *roll = view->feed->machine.rolling.roll;
    if (roll != NULL && ROLL_IS(roll, STOPPED))
        view_add_note(view, STATE_WARNING, "roll", "it has stopped: %s", roll->problem);
    if (view->core->fallback.until_ms != 0)
        view_add_note(view, STATE_WARNING, "ephor",
                      "failovers are slower: the fast profile fell back to the default: %s",
                      view->core->fallback.reason);
    find_held_services(view);
    find_cutovers(view);
    find_dropped_histories(view);
    find_freezes(view);
    find_certificate_problems(view);
    find_controller_problems(view);
    find_receiver_problems(view);
}

/* ---------------------------------------------------------------- of an observer */

uint32_t view_count_linked(const Ephor__FeedState *state)
{
    uint32_t linked = 0;
    for (size_t i = 0; i < state->n_peers; i++)
        linked += state->peers[i]->connected ? 1 : 0;
    return linked;
}

void findings_add_of_observer(struct view *view)
{
    const Ephor__FeedState *state = view->feed->state;
    const Ephor__FeedLooks *looks = state->looks;
    bool is_alone = view_count_linked(state) == 0;
    for (size_t i = 0; i < state->n_peers; i++)
        if (!state->peers[i]->connected)
            view_add_note(view, is_alone ? STATE_CRITICAL : STATE_WARNING,
                          quorum_loss_name(state, state->peers[i]->id), "it is not connected: %s",
                          state->peers[i]->text);
    if (looks->policy_index == 0)
        view_add_note(view, STATE_UNKNOWN, "observer",
                      "it has not received the policy from a leader yet");
    if (!looks->sees)
        view_add_note(view, STATE_WARNING, "observer", "its results do not count: %s",
                      looks->reason);
    for (size_t i = 0; i < looks->n_wrong; i++)
        view_add_note(view, (enum state)looks->wrong[i]->state, looks->wrong[i]->check, "%s: %s",
                      _(state_name((enum state)looks->wrong[i]->state)), looks->wrong[i]->text);
}
