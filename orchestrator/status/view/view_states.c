/* The states of services, addresses and controllers that a view shows, also without a leader. */
#include "config.h"
#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/stop_request.h"
#include "orchestrator/core/rules/rule_trace.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/core/verdicts/onset.h"
#include "orchestrator/status/fleet/coverage.h"
#include "orchestrator/status/view/leaderless.h"
#include "orchestrator/status/view/view.h"

#include <string.h>

enum state view_service_state(const struct view *view, int32_t service)
{
    enum state verdict = (enum state)core_service(view->core, service)->verdict;
    if (core_service(view->core, service)->is_stopped)
        return verdict;
    if (verdict == STATE_OK && !coverage_has_measured_service(&view->feed->machine, service))
        return STATE_UNKNOWN;
    return view->loss.is_lost ? leaderless_state(view, service)
                              : health_state(health_of_service(view->core, service), verdict);
}

int64_t view_member_since(const struct view *view, int32_t member)
{
    const struct member *m = core_member(view->core, member);
    return view_state_since(view, view_member_state(view, member), (enum state)m->verdict,
                            onset_of_member(view->core, m));
}

int64_t view_check_since(const struct view *view, int32_t i)
{
    const struct check *check = core_check(view->core, i);
    return view_state_since(view, view_check_state(view, i), (enum state)check->verdict,
                            onset_of_check(view->core, check));
}

int64_t view_service_since(const struct view *view, int32_t service)
{
    const struct service *s = core_service(view->core, service);
    return view_state_since(view, view_service_state(view, service), (enum state)s->verdict,
                            onset_of_service(view->core, s));
}

static bool has_expired(const struct view *view, const struct vip *vip)
{
    return vip->phase == VIP_HELD && view->core->at_ms >= vip_expiry_ms(view->core, vip);
}

static bool is_of_stopped_service(const struct core *core, const struct vip *vip)
{
    return vip->phase == VIP_FREE && vip->service != NONE &&
           stop_request_excuses(core, core_service(core, vip->service));
}

enum vip_phase view_vip_phase(const struct view *view, const struct vip *vip)
{
    if (site_vip_is_unused(view->core, vip) || is_of_stopped_service(view->core, vip))
        return VIP_UNUSED;
    enum sighting sighting =
        view->loss.is_lost && vip->holder != NONE ? leaderless_vip(view, vip) : SIGHTING_UNKNOWN;
    bool is_lost =
        sighting == SIGHTING_UNKNOWN ? has_expired(view, vip) : sighting != SIGHTING_WORKS;
    return is_lost ? VIP_LOST : (enum vip_phase)vip->phase;
}

bool view_vip_is_in_place(const struct view *view, const struct vip *vip)
{
    enum vip_phase phase = view_vip_phase(view, vip);
    return (phase == VIP_HELD && !vip_is_unpublished(vip)) || phase == VIP_UNUSED;
}

const char *view_vip_help(const struct view *view, int32_t i, char text[LINE_SIZE])
{
    const struct vip *vip = core_vip(view->core, i);
    if (is_of_stopped_service(view->core, vip))
        return _("its service is stopped on request");
    if (view_vip_phase(view, vip) == vip->phase || vip->phase == VIP_FREE)
        return core_vip_help(view->core, i, text);
    if (!view->loss.is_lost)
        return _("its lease has expired, because its holder is unreachable over SSH");
    return leaderless_vip(view, vip) == SIGHTING_DOWN
               ? _("it fails its check, and without a leader it cannot move")
               : _("its lease has expired, because there is no leader");
}

enum rule view_service_rule(const struct view *view, int32_t service, char text[LINE_SIZE])
{
    struct explanation list[EXPLANATIONS_MAX];
    uint32_t count = rule_explain_at(view->core, service, view->now_wall_ms, list);
    text[0] = '\0';
    for (uint32_t i = 0; i < count; i++) {
        if (list[i].decides) {
            text_copy(text, LINE_SIZE, list[i].text);
            if (view->loss.is_lost && !core_service(view->core, service)->is_stopped)
                leaderless_describe(view, service, text);
            return list[i].rule;
        }
    }
    return RULE_NONE;
}

bool view_is_ready(const struct feed *feed, char text[ERR_TEXT_SIZE])
{
    const struct core *core = feed->machine.core;
    text[0] = '\0';
    if (!feed->is_linked)
        text_copy(text, ERR_TEXT_SIZE, _("the quorum process is not running; it is being started"));
    else if (view_is_observer(feed))
        text_copy(text, ERR_TEXT_SIZE,
                  _("this is an observer, which only runs checks: ask a controller"));
    else if (quorum_loss_is_removed(feed))
        text_copy(text, ERR_TEXT_SIZE,
                  _("this controller was removed from the cluster: run 'systemctl disable --now "
                    "ephor' here"));
    else if (feed->state != NULL && feed->state->left_out_by != 0 &&
             feed->state->awaited_partner == 0)
        text_format(text, ERR_TEXT_SIZE,
                    _("%s leads without this controller, which cannot connect to it: run ephorctl "
                      "on the leader"),
                    quorum_loss_name(feed->state, feed->state->left_out_by));
    else if (feed->state != NULL && feed->state->left_out_by != 0)
        text_format(
            text, ERR_TEXT_SIZE,
            _("%s leads without this controller while %s is away: run ephorctl on the leader"),
            quorum_loss_name(feed->state, feed->state->left_out_by),
            quorum_loss_name(feed->state, feed->state->awaited_partner));
    else if (!feed->is_fed)
        text_copy(text, ERR_TEXT_SIZE, _("the state is being read"));
    else if (feed->trouble[0] != '\0')
        text_copy(text, ERR_TEXT_SIZE, feed->trouble);
    else if (core == NULL && feed->state != NULL && feed->state->members != NULL &&
             feed->state->members->n_members == 0)
        text_copy(
            text, ERR_TEXT_SIZE,
            _("no leader has reached this controller yet: check that the others run, and that "
              "no firewall blocks the port of the cluster (7473 by default)"));
    else if (core == NULL)
        text_copy(text, ERR_TEXT_SIZE, _("there is no policy yet"));
    else if (!feed_is_fresh(feed)) /* the state may still name who led when it was heard last */
        text_copy(text, ERR_TEXT_SIZE, _("there is no leader at the moment"));
    return text[0] == '\0';
}

const char *view_version(const struct feed *feed, const char *controller)
{
    const Ephor__Membership *members = feed->state == NULL ? NULL : feed->state->members;
    if (strcmp(controller, feed->controller_name) == 0)
        return PACKAGE_VERSION;
    for (size_t i = 0; members != NULL && i < members->n_members; i++) {
        const Ephor__FeedPeer *peer = quorum_loss_peer(feed->state, members->members[i]->id);
        if (peer != NULL && strcmp(members->members[i]->name, controller) == 0)
            return peer->version;
    }
    return "";
}
