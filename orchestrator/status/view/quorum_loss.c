#include "orchestrator/status/view/quorum_loss.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/lease_times.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/status/view/engine_trouble.h"
#include "orchestrator/status/view/locale.h"
#include "orchestrator/status/view/view.h"
#include "orchestrator/sys/now.h"
#include "orchestrator/sys/tls/tls_link.h"

#include <string.h>
#include <time.h>

enum {
    ELECTION_MS = 3000,  /* leaders change within this time */
    LAST_LINE_MS = 1000, /* the last leader may have extended leases for so long unseen */
    REASON_SIZE = 64
};

const Ephor__FeedPeer *quorum_loss_peer(const Ephor__FeedState *state, uint32_t id)
{
    for (size_t i = 0; i < state->n_peers; i++)
        if (state->peers[i]->id == id)
            return state->peers[i];
    return NULL;
}

const char *quorum_loss_name(const Ephor__FeedState *state, uint32_t id)
{
    for (size_t i = 0; state->members != NULL && i < state->members->n_members; i++)
        if (state->members->members[i]->id == id)
            return state->members->members[i]->name;
    return _("a controller");
}

static bool is_reached(const struct feed *feed, const Ephor__ClusterMember *member)
{
    const Ephor__FeedPeer *peer = quorum_loss_peer(feed->state, member->id);
    return member->id == feed->controller || (peer != NULL && peer->connected);
}

static bool votes(const Ephor__ClusterMember *member)
{
    return member->kind != EPHOR__MEMBER_KIND__LEARNER;
}

/* Only a leader gets the entry that removes it. Any other controller notices that most of the
 * voters that it knows reject its key. */
bool quorum_loss_is_removed(const struct feed *feed)
{
    const Ephor__FeedState *state = feed->is_linked ? feed->state : NULL;
    uint32_t others = 0, rejecting = 0;
    bool is_member = false;
    if (state == NULL || state->members == NULL || state->members->n_members == 0 ||
        state->looks != NULL || feed_is_fresh(feed))
        return false;
    for (size_t i = 0; i < state->members->n_members; i++) {
        const Ephor__ClusterMember *member = state->members->members[i];
        const Ephor__FeedPeer *peer = quorum_loss_peer(state, member->id);
        is_member |= member->id == feed->controller;
        if (peer == NULL || !votes(member))
            continue;
        others++;
        rejecting += !peer->connected && strcmp(peer->text, TLS_NOT_A_MEMBER) == 0;
    }
    /* Ids rise, so one that is joining has an id that its log has not reached. */
    return (!is_member && feed->controller < state->members->next_id) || 2 * rejecting > others;
}

void quorum_loss_read(const struct feed *feed, struct quorum_loss *loss)
{
    const Ephor__FeedState *state = feed->is_linked ? feed->state : NULL;
    *loss = (struct quorum_loss){.is_lost = false};
    if (state == NULL)
        return;
    for (size_t i = 0; state->members != NULL && i < state->members->n_members; i++) {
        loss->voters += votes(state->members->members[i]);
        loss->reached +=
            votes(state->members->members[i]) && is_reached(feed, state->members->members[i]);
    }
    loss->needed = engine_of(feed) != NULL ? 1 : loss->voters / 2 + 1;
    if (!feed->is_fed || feed->leaderless_ms == 0 || state->looks != NULL ||
        quorum_loss_is_removed(feed) || state->left_out_by != 0)
        return;
    loss->is_kept = state->keeping;
    loss->is_repaired = state->repairs;
    loss->for_ms = now_mono_ms() - feed->leaderless_ms;
    loss->is_lost = loss->for_ms >= ELECTION_MS;
}

bool quorum_loss_is_short(const struct quorum_loss *loss)
{
    return loss->voters > 0 && loss->reached < loss->needed;
}

static void write_missing(const struct feed *feed, char text[LINE_SIZE])
{
    const Ephor__Membership *members = feed->state->members;
    text[0] = '\0';
    for (size_t i = 0; members != NULL && i < members->n_members; i++) {
        const Ephor__ClusterMember *member = members->members[i];
        const Ephor__FeedPeer *peer = quorum_loss_peer(feed->state, member->id);
        char reason[REASON_SIZE];
        size_t used = strlen(text);
        if (!votes(member) || is_reached(feed, member))
            continue;
        text_copy_words(reason, sizeof(reason), peer == NULL ? "" : peer->text);
        text_format_words(text + used, LINE_SIZE - used, "%s%s%s%s%s", used > 0 ? ", " : "",
                          member->name, reason[0] == '\0' ? "" : " (", reason,
                          reason[0] == '\0' ? "" : ")");
    }
}

/* All of a cluster may end on the same day. Returns whether there are any. */
static bool write_ended(const struct feed *feed, char names[LINE_SIZE])
{
    const Ephor__Membership *members = feed->state->members;
    names[0] = '\0';
    for (size_t i = 0; members != NULL && i < members->n_members; i++) {
        const Ephor__Certificate *c = view_certificate(feed, members->members[i]->id);
        size_t used = strlen(names);
        if (c != NULL && c->expires_s > 0 && view_days_left(c, now_wall_ms()) < 0)
            text_format_words(names + used, LINE_SIZE - used, "%s%s", used > 0 ? ", " : "",
                              members->members[i]->name);
    }
    return names[0] != '\0';
}

static const char *choose_advice(const struct feed *feed, const struct quorum_loss *loss)
{
    if (!feed->is_storage_ok)
        return _("free some space on the disk of this controller's state directory, or repair it");
    if (!quorum_loss_is_short(loss))
        return _("an election takes seconds; if this lasts, check 'ephorctl cluster status' and "
                 "'journalctl -u ephor' on each controller");
    if (feed->state->hears_partner)
        return _("the other controller runs: read 'ephorctl status' there, and fix the network "
                 "between the two");
    if (feed->state->can_take_over && feed->state->takeover_risks_data)
        return _("start ephord on the other machine, which may have newer data; if it is off, run "
                 "'ephorctl cluster takeover' here, which moves no service with data");
    if (feed->state->can_take_over)
        return _("start ephord on the other controller, or fix the network to it; if its "
                 "machine is off, run 'ephorctl cluster takeover' here");
    return _("start ephord on the missing controllers, or fix the network to them; only if they "
             "are permanently lost, stop ephord here and run 'ephorctl cluster recover'");
}

/* A firewall that also ends established connections looks like a machine that is off. */
bool quorum_loss_advise_port(const struct feed *feed, const Ephor__ClusterMember *member,
                             struct diagnosis *d)
{
    const char *port = strrchr(member->address, ':');
    size_t used = strlen(d->next);
    if (port == NULL || is_reached(feed, member))
        return false;
    text_format_words(d->next + used, sizeof(d->next) - used,
                      _("; firewalls must allow TCP port %s"), port + 1);
    return true;
}

static void advise(const struct feed *feed, const struct quorum_loss *loss, struct diagnosis *d)
{
    char names[LINE_SIZE];
    if (quorum_loss_is_short(loss) && write_ended(feed, names))
        text_format_words(d->next, sizeof(d->next),
                          _("certificates have expired: on %s, run 'ephorctl cluster renew', "
                            "then 'systemctl reload ephor'"),
                          names);
    else
        text_copy(d->next, sizeof(d->next), choose_advice(feed, loss));
}

void quorum_loss_diagnose(const struct feed *feed, const struct quorum_loss *loss,
                          struct diagnosis *diagnosis)
{
    char missing[LINE_SIZE], since[LOCALE_TIME_SIZE];
    *diagnosis = (struct diagnosis){.kind = loss->is_lost ? DIAGNOSIS_QUORUM : DIAGNOSIS_NONE};
    if (!loss->is_lost || engine_diagnose(feed, diagnosis))
        return;
    advise(feed, loss, diagnosis);
    locale_weekday(since, now_wall_ms() - loss->for_ms);
    if (quorum_loss_is_short(loss)) {
        for (size_t i = 0; i < feed->state->members->n_members; i++)
            if (quorum_loss_advise_port(feed, feed->state->members->members[i], diagnosis))
                break;
        write_missing(feed, missing);
        if (loss->voters == 1)
            text_format_words(diagnosis->evidence, sizeof(diagnosis->evidence),
                              _("since %s, %s does not reach the only controller with a vote: %s"),
                              since, feed->controller_name, missing);
        else
            text_format_words(
                diagnosis->evidence, sizeof(diagnosis->evidence),
                _("since %s, %s reaches %u of %u controllers, but %u are needed; missing: %s"),
                since, feed->controller_name, loss->reached, loss->voters, loss->needed, missing);
        return;
    }
    text_format_words(diagnosis->evidence, sizeof(diagnosis->evidence),
                      _("since %s there is no leader, although %s reaches enough controllers%s%s"),
                      since, feed->controller_name,
                      feed->is_storage_ok ? "" : _("; its disk fails: "),
                      feed->is_storage_ok ? "" : feed->storage_text);
}

int64_t quorum_loss_lease_end_ms(const struct vip *vip)
{
    return LAST_LINE_MS + lease_wait_ms(vip_lease_ms(vip), vip->is_guarded);
}

bool quorum_loss_ends(const struct quorum_loss *loss, const struct vip *vip)
{
    return loss->is_lost && !loss->is_kept && vip->holder != NONE && vip_lease_ms(vip) > 0 &&
           loss->for_ms >= quorum_loss_lease_end_ms(vip);
}

bool quorum_loss_reaches(const struct feed *feed, const char *controller)
{
    const Ephor__Membership *members = feed->state == NULL ? NULL : feed->state->members;
    for (size_t i = 0; members != NULL && i < members->n_members; i++)
        if (strcmp(members->members[i]->name, controller) == 0)
            return is_reached(feed, members->members[i]);
    return true;
}
