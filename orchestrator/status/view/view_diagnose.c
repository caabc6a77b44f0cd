/* What is wrong with a thing: what the core says, and what only this controller knows. */
#include "orchestrator/base/lease_name.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/carrier.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/stop_request.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/pause.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/verdicts/tally.h"
#include "orchestrator/diagnosis/diagnose_text.h"
#include "orchestrator/status/view/engine_trouble.h"
#include "orchestrator/status/view/policy_blame.h"
#include "orchestrator/status/view/setup_warnings.h"
#include "orchestrator/status/view/view.h"
#include "orchestrator/sys/pki/pki.h"

#include <string.h>

struct diagnosis view_diagnose_disk(const struct view *view)
{
    struct diagnosis d = {.kind = DIAGNOSIS_ILL};
    if (engine_diagnose(view->feed, &d))
        return d;
    text_format_words(d.evidence, sizeof(d.evidence), _("disk: %s"), view->feed->storage_text);
    text_format_words(d.next, sizeof(d.next), _("on %s, check 'df' and 'dmesg'"),
                      view->feed->controller_name);
    return d;
}

struct problem view_storage_problem(const struct view *view)
{
    const struct feed *feed = view->feed;
    struct problem problem = {.state = STATE_OK, .object = "engine"};
    if (!feed->is_storage_ok) {
        problem.state = STATE_CRITICAL;
        problem.diagnosis = view_diagnose_disk(view);
        if (engine_of(feed) == NULL)
            text_copy(problem.object, sizeof(problem.object), "storage");
        text_format_words(problem.text, sizeof(problem.text), _("%s; Ephor makes no decisions"),
                          feed->storage_text);
    } else if (feed->state != NULL && feed->state->engine_warning[0] != '\0') {
        problem.state = STATE_WARNING;
        text_copy_words(problem.text, sizeof(problem.text), feed->state->engine_warning);
    } else if (feed->state != NULL && feed->state->unused_engine[0] != '\0') {
        problem.state = STATE_WARNING;
        text_format(problem.text, sizeof(problem.text),
                    _("the cluster runs Raft, but this controller's file names another engine: run "
                      "'ephorctl cluster engine %s', or set quorum.engine = \"raft\""),
                    feed->state->unused_engine);
    }
    return problem;
}

uint32_t view_weak_points(const struct view *view, struct weak_point points[WEAK_POINTS_MAX])
{
    const Ephor__RollCluster *hosts = view->feed->state == NULL ? NULL : view->feed->state->hosts;
    return view->loss.is_lost
               ? 0
               : weak_points_find(&view->feed->machine, hosts, engine_of(view->feed), points);
}

bool view_diagnose_certificate(const struct view *view, const Ephor__ClusterMember *member,
                               struct diagnosis *diagnosis)
{
    const Ephor__Certificate *certificate = view_certificate(view->feed, member->id);
    char date[40];
    if (certificate == NULL || certificate->expires_s == 0)
        return false;
    int64_t days = view_days_left(certificate, view->now_wall_ms);
    if (days >= PKI_WARN_DAYS)
        return false;
    diagnosis->kind = DIAGNOSIS_CERTIFICATE;
    text_format(diagnosis->evidence, sizeof(diagnosis->evidence),
                days < 0 ? _("the certificate of %s ended on %.10s")
                         : _("the certificate of %s ends on %.10s"),
                member->name, view_iso_time(certificate->expires_s * 1000, date));
    text_format(diagnosis->next, sizeof(diagnosis->next),
                _("on %s, run 'ephorctl cluster renew', then 'systemctl reload ephor'"),
                member->name);
    return true;
}

/* Why a controller that is not heard has no link with this one. */
static void diagnose_link(const struct view *view, const char *name, struct diagnosis *diagnosis)
{
    const Ephor__FeedState *state = view->feed->state;
    struct diagnosis ended;
    for (size_t i = 0; state != NULL && state->members != NULL && i < state->members->n_members;
         i++) {
        const Ephor__ClusterMember *member = state->members->members[i];
        const Ephor__FeedPeer *peer = quorum_loss_peer(state, member->id);
        if (strcmp(member->name, name) != 0 || peer == NULL || peer->connected)
            continue;
        quorum_loss_advise_port(view->feed, member, diagnosis);
        if (view_diagnose_certificate(view, member, &ended) &&
            view_days_left(peer->certificate, view->now_wall_ms) < 0)
            *diagnosis = ended;
        else if (peer->text[0] != '\0')
            text_format_words(diagnosis->evidence + strlen(diagnosis->evidence),
                              sizeof(diagnosis->evidence) - strlen(diagnosis->evidence),
                              _("; no link from %s: %s"), view->feed->controller_name, peer->text);
    }
}

void view_diagnose_controller(const struct view *view, uint32_t seat, struct diagnosis *diagnosis)
{
    const struct feed *feed = view->feed;
    const char *name = view->core->controllers[seat - 1].name;
    bool is_own = strcmp(name, feed->controller_name) == 0;
    diagnose_controller(view->core, seat, diagnosis);
    if (diagnosis->kind == DIAGNOSIS_CUT_OFF)
        diagnose_link(view, name, diagnosis);
    if (is_own && !feed->is_storage_ok)
        *diagnosis = view_diagnose_disk(view);
}

const char *view_ssh_error(const struct view *view, int32_t i, uint32_t seat)
{
    const struct node *node = core_node(view->core, i);
    if (node->reach_by[seat - 1] != REACH_DOWN || !survey_counts(view->core, seat))
        return NULL;
    const char *text = ssh_errors_find(&view->feed->ssh_errors, node->name, seat);
    if (text != NULL)
        return text;
    return seat == view->core->leader ? node->reach_text
                                      : _("'ephorctl nodes' there shows the reason");
}

const char *view_ssh_errors(const struct view *view, int32_t node, char text[DIAGNOSIS_SIZE])
{
    uint32_t written = 0;
    text[0] = '\0';
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const char *error = view_ssh_error(view, node, seat);
        uint32_t alike = 0;
        if (error == NULL || (written & SEAT_BIT(seat)) != 0)
            continue;
        for (uint32_t other = seat; other <= CONTROLLERS_MAX; other++) {
            const char *its = view_ssh_error(view, node, other);
            alike |= its != NULL && strcmp(its, error) == 0 ? SEAT_BIT(other) : 0;
        }
        diagnose_add(text, "%sfrom ", written == 0 ? "" : "; ");
        diagnose_add_seats(view->core, alike, text);
        diagnose_add(text, ": %s", error);
        written |= alike;
    }
    return text;
}

void view_diagnose_check(const struct view *view, int32_t check, struct diagnosis *diagnosis)
{
    diagnose_check(view->core, check, diagnosis);
    policy_blame_in_advice(view, check, diagnosis);
}

void view_diagnose_member(const struct view *view, int32_t member, struct diagnosis *diagnosis)
{
    const struct core *core = view->core;
    diagnose_member(core, member, diagnosis);
    policy_blame_in_advice(view, view_main_check(core, core_member(core, member)->checks),
                           diagnosis);
    if (setup_hint_of_member(core, member)[0] != '\0')
        text_copy(diagnosis->next, sizeof(diagnosis->next), setup_hint_of_member(core, member));
}

static const struct node *find_drained_standby(const struct core *core, const struct service *s)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct node *node = core_node_of(core, i);
        if (i != s->active && node->in_maintenance && node_is_reached(node) &&
            !view_member_fails(core, i))
            return node;
    }
    return NULL;
}

/* Names what a person has set that keeps Ephor from ending an outage. Returns false if nothing
 * does. */
static bool advise_release(const struct core *core, int32_t service, struct diagnosis *diagnosis)
{
    const struct service *s = core_service(core, service);
    size_t used = strlen(diagnosis->next), room = sizeof(diagnosis->next) - used;
    char *end = diagnosis->next + used, name[ID_SIZE];
    if (used == 0 || s->is_observed || s->active == NONE || !view_service_fails(core, service))
        return false;
    const struct pause *pause = pause_of(core, service);
    pause = pause != NULL ? pause : pause_on(core, core_member(core, s->active)->node, service);
    const struct node *drained =
        s->rule == RULE_NO_CANDIDATE ? find_drained_standby(core, s) : NULL;
    if (s->rule == RULE_PAUSED && core->is_paused)
        text_copy_words(end, room, _("; or let Ephor act, with 'ephorctl resume'"));
    else if (s->rule == RULE_PAUSED && pause != NULL)
        text_format_words(end, room, _("; or let Ephor act, with 'ephorctl resume %s'"),
                          core_pause_object(core, pause, name));
    else if (s->rule == RULE_FROZEN && core_node_of(core, s->active)->frozen[0] != '\0')
        text_format_words(end, room, _("; or let Ephor act, by deleting /run/ephor/freeze on %s"),
                          core_node_of(core, s->active)->name);
    else if (drained != NULL)
        text_format_words(end, room, _("; or let %s move, with 'ephorctl drain %s --off'"),
                          service_name(s), drained->name);
    return *end != '\0';
}

/* The problem of the node stands for those of its services, so it has to name their remedy, too. */
static void advise_for_services(const struct core *core, int32_t i, struct diagnosis *diagnosis)
{
    const struct node *node = core_node(core, i);
    if (!node_is_unreachable(node) || node_is_off(node) || diagnosis->kind == DIAGNOSIS_SSH ||
        diagnosis->next[0] == '\0')
        return;
    for (int32_t m = node->members; m != NONE; m = core_member(core, m)->next_on_node) {
        const struct service *s = core_service(core, core_member(core, m)->service);
        size_t used = strlen(diagnosis->next);
        if (s->active == m && advise_release(core, core_member(core, m)->service, diagnosis))
            return;
        if (s->active != m || s->rule != RULE_STOP_FAILED)
            continue;
        text_format_words(
            diagnosis->next + used, sizeof(diagnosis->next) - used,
            _("; %s waits until you confirm that it is off, with 'ephorctl fence %s --done'"),
            service_name(s), node->name);
        return;
    }
}

void view_diagnose_node(const struct view *view, int32_t node, struct diagnosis *diagnosis)
{
    diagnose_node(view->core, node, diagnosis);
    policy_blame_in_advice(view, view_main_check(view->core, core_node(view->core, node)->checks),
                           diagnosis);
    if (diagnosis->kind == DIAGNOSIS_SSH)
        view_ssh_errors(view, node, diagnosis->evidence);
    advise_for_services(view->core, node, diagnosis);
}

void view_diagnose_reach(const struct view *view, int32_t node, struct diagnosis *diagnosis)
{
    diagnose_reach(view->core, node, diagnosis);
    if (diagnosis->kind == DIAGNOSIS_SSH)
        view_ssh_errors(view, node, diagnosis->evidence);
}

static bool holds(const struct view *view, int32_t node, const char *address)
{
    const struct channel *channel = feed_channel(view->feed, node);
    size_t size = strlen(address);
    for (uint32_t i = 0; channel != NULL && channel->is_up && i < channel->holding_count; i++)
        if (text_starts_with(channel->holding[i], address) &&
            strchr("@/", channel->holding[i][size]) != NULL) /* or its end */
            return true;
    return false;
}

uint32_t view_vip_holders(const struct view *view, const struct vip *vip, char text[LINE_SIZE])
{
    const struct service *s = core_service(view->core, vip->service);
    struct lease_name name = lease_name_of(vip->address, vip->interface);
    uint32_t count = 0;
    text[0] = '\0';
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        int32_t node = core_member(view->core, i)->node;
        size_t used = strlen(text);
        if (holds(view, node, name.address))
            text_format_words(text + used, LINE_SIZE - used, "%s%s", count++ > 0 ? _(" and ") : "",
                              view_node_name(view, node));
    }
    return count;
}

void view_diagnose_vip(const struct view *view, int32_t i, struct diagnosis *diagnosis)
{
    const struct vip *vip = core_vip(view->core, i);
    char nodes[LINE_SIZE];
    *diagnosis = (struct diagnosis){.kind = DIAGNOSIS_NONE};
    bool is_stopped = vip->service != NONE &&
                      stop_request_excuses(view->core, core_service(view->core, vip->service));
    for (int32_t c = vip->checks; c != NONE && !is_stopped; c = core_check(view->core, c)->next) {
        const struct check *check = core_check(view->core, c);
        if (!check->asks_holder || check->verdict != STATE_CRITICAL ||
            site_excuses_check(view->core, check))
            continue;
        view_diagnose_check(view, c, diagnosis);
        text_copy_words(diagnosis->evidence, sizeof(diagnosis->evidence),
                        core_check_more(view->core, check)->text);
        return;
    }
    if (vip->service == NONE || view_vip_holders(view, vip, nodes) < 2)
        return;
    diagnosis->kind = DIAGNOSIS_TAKEN;
    text_format_words(diagnosis->evidence, sizeof(diagnosis->evidence), _("%s is on %s"),
                      vip->address, nodes);
    text_format_words(
        diagnosis->next, sizeof(diagnosis->next),
        _("only %s was granted it: on the other one, check 'ip addr show to %s' and remove it"),
        vip->holder == NONE ? _("no node") : view_node_name(view, vip->holder), vip->address);
}

static void diagnose_route(const struct core *core, const struct vip *vip,
                           struct diagnosis *diagnosis)
{
    diagnosis->kind = DIAGNOSIS_NETWORK;
    text_copy(diagnosis->next, sizeof(diagnosis->next),
              carrier_is_missing(core, dependency_member_on(core, vip->service, vip->holder))
                  ? _("check 'ip link' on that node, its cable and its port of the switch")
                  : _("check the sessions and export filters of BIRD or FRR on that node"));
}

static void diagnose_lost_vip(const struct view *view, const struct vip *vip,
                              struct diagnosis *diagnosis)
{
    if (vip->holder != NONE && node_is_unreachable(core_node(view->core, vip->holder)))
        view_diagnose_reach(view, vip->holder, diagnosis);
    else if (route_vip_fault(view->core, vip) != NULL)
        diagnose_route(view->core, vip, diagnosis);
    else if (vip_is_down(view->core, vip))
        view_diagnose_check(view, tally_worst(view->core, vip->checks), diagnosis);
}

/* A verdict lags behind the results, of which the newest may only warn of a certificate. */
static bool has_only_warnings(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    int32_t worst = tally_worst(core, m->checks);
    struct diagnosis diagnosis;
    diagnose_member(core, member, &diagnosis);
    if (m->verdict == STATE_WARNING || worst == NONE || diagnosis.kind != DIAGNOSIS_CERTIFICATE)
        return m->verdict == STATE_WARNING;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct opinion *o = core_opinion(core, core_check(core, worst), seat);
        if (o->is_known && o->cause == CAUSE_CERTIFICATE &&
            (o->attempts > 0 ? o->suspect : o->state) == STATE_CRITICAL)
            return false;
    }
    return true;
}

static void diagnose_parts(const struct view *view, int32_t service, struct diagnosis *diagnosis)
{
    const struct service *s = core_service(view->core, service);
    int32_t member = view_failing_member(view->core, service);
    int32_t lost = view_lost_vip(view->core, service);
    bool only_warns = member == NONE || has_only_warnings(view->core, member);
    if (lost != NONE && only_warns &&
        view->core->at_ms >= vip_expiry_ms(view->core, core_vip(view->core, lost)))
        diagnose_lost_vip(view, core_vip(view->core, lost), diagnosis);
    for (int32_t i = s->vips; i != NONE && diagnosis->kind == DIAGNOSIS_NONE;
         i = core_vip(view->core, i)->next)
        view_diagnose_vip(view, i, diagnosis);
    if (diagnosis->kind != DIAGNOSIS_NONE)
        return;
    if (s->verdict == STATE_CRITICAL && only_warns) { /* a warning does not explain that */
        if (lost != NONE)
            diagnose_lost_vip(view, core_vip(view->core, lost), diagnosis);
        return;
    }
    if (member != NONE)
        view_diagnose_member(view, member, diagnosis);
    else if (s->active != NONE)
        view_diagnose_member(view, s->active, diagnosis);
    for (int32_t m = s->member_first; s->active == NONE && m < s->member_first + s->member_count &&
                                      diagnosis->kind == DIAGNOSIS_NONE;
         m++)
        view_diagnose_member(view, m, diagnosis);
}

void view_diagnose_service(const struct view *view, int32_t service, struct diagnosis *diagnosis)
{
    quorum_loss_diagnose(view->feed, &view->loss, diagnosis);
    if (diagnosis->kind != DIAGNOSIS_NONE)
        return;
    diagnose_parts(view, service, diagnosis);
    advise_release(view->core, service, diagnosis);
}
