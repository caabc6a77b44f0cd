#include "orchestrator/status/notify/cut_off_notice.h"

#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/status/view/leaderless.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    FIRST_MS = 30000,
    SECOND_MS = 600000, /* The first controller may be unable to deliver anything. */
    NAMED_MAX = 3,
};

bool cut_off_is_due(const struct feed *feed, int64_t lost_ms, int64_t now_ms, int64_t *behind_ms)
{
    const Ephor__Membership *members = feed->state->members;
    uint32_t ahead = 0;
    for (size_t i = 0; members != NULL && i < members->n_members; i++) {
        const Ephor__ClusterMember *member = members->members[i];
        const Ephor__FeedPeer *peer = quorum_loss_peer(feed->state, member->id);
        /* A witness has no receivers, and a learner may not have the policy yet. */
        ahead += member->id < feed->controller && member->kind == EPHOR__MEMBER_KIND__VOTER &&
                 peer != NULL && peer->connected;
    }
    if (ahead > 0) /* When that one is gone, it may only be restarting. */
        *behind_ms = now_ms;
    return (now_ms - lost_ms >= FIRST_MS && now_ms - *behind_ms >= FIRST_MS) ||
           (now_ms - lost_ms >= SECOND_MS && ahead <= 1);
}

static const char *name_services(const struct view *view, enum state state, char names[LINE_SIZE])
{
    uint32_t count = 0;
    names[0] = '\0';
    for (int32_t i = 0; i < core_service_count(view->core); i++)
        if (leaderless_state(view, i) == state && count++ < NAMED_MAX)
            text_format(names + strlen(names), LINE_SIZE - strlen(names), "%s%s",
                        count > 1 ? ", " : "", service_name(core_service(view->core, i)));
    if (count > NAMED_MAX)
        text_format(names + strlen(names), LINE_SIZE - strlen(names), " and %u more",
                    count - NAMED_MAX);
    return names;
}

__attribute__((format(printf, 2, 3))) static void add_text(struct notice_item *item,
                                                           const char *fmt, ...)
{
    size_t used = strlen(item->text);
    va_list ap;
    va_start(ap, fmt);
    text_vformat_words(item->text + used, sizeof(item->text) - used, fmt, ap);
    va_end(ap);
}

/* A sole voter that reports over an authenticated link always names the partner that it awaits. */
bool cut_off_hears_only_beacons(const struct feed *feed)
{
    return feed->state->left_out_by != 0 && feed->state->awaited_partner == 0;
}

static bool has_failing_vip(const struct view *view, const struct service *s)
{
    for (int32_t i = s->vips; i != NONE && !s->is_stopped; i = core_vip(view->core, i)->next) {
        const struct vip *vip = core_vip(view->core, i);
        if (!site_vip_is_unused(view->core, vip) && leaderless_vip(view, vip) == SIGHTING_DOWN)
            return true;
    }
    return false;
}

/* The other controller may have moved the services, so only their addresses can be judged. */
static void describe_beacons(const struct view *view, struct notice_item *item)
{
    const char *other = quorum_loss_name(view->feed->state, view->feed->state->left_out_by);
    uint32_t down = 0;
    for (int32_t i = 0; i < core_service_count(view->core); i++)
        if (has_failing_vip(view, core_service(view->core, i)) && down++ == 0)
            add_text(item, "the address of %s fails its check; ",
                     service_name(core_service(view->core, i)));
    if (down > 1)
        add_text(item, "so do %u more; ", down - 1);
    add_text(item, "%s appears to lead alone, but %s cannot connect to it and moves nothing", other,
             view->feed->controller_name);
    text_format_words(item->advice, sizeof(item->advice),
                      "run 'ephorctl status' on %s, and check that no firewall blocks the port of "
                      "the cluster (7473 by default)",
                      other);
}

uint64_t cut_off_find_down(const struct view *view, const Ephor__Receiver *receiver)
{
    const struct notifications *notifications = &view->feed->machine.notifications;
    bool has_all = receiver->n_select == 0;
    uint64_t down = 0;
    for (size_t k = 0; k < (has_all ? view->core->shape.services : receiver->n_services); k++) {
        struct object about = OBJECT_NONE;
        const struct silence *silence;
        about.service = (int32_t)(has_all ? k : receiver->services[k]);
        bool is_down = cut_off_hears_only_beacons(view->feed)
                           ? has_failing_vip(view, core_service(view->core, about.service))
                           : view_service_state(view, about.service) == STATE_CRITICAL;
        if (is_down && notifications_planned(notifications, view->core, &about, view->now_wall_ms,
                                             &silence) != QUIET_DOWNTIME)
            down |= UINT64_C(1) << (k % 64);
    }
    return down;
}

/* The services come first, because they decide whether the reader has to get up. */
void cut_off_describe(const struct view *view, struct notice_item *item)
{
    struct leaderless_counts counts = leaderless_count(view);
    struct diagnosis diagnosis;
    char names[LINE_SIZE];
    item->text[0] = '\0';
    if (cut_off_hears_only_beacons(view->feed)) {
        describe_beacons(view, item);
        return;
    }
    if (counts.down > 0)
        add_text(item, "%s %s down; ", name_services(view, STATE_CRITICAL, names),
                 counts.down == 1 ? "is" : "are");
    if (counts.unknown > 0)
        add_text(item, "the state of %s is unknown; ", name_services(view, STATE_UNKNOWN, names));
    if (counts.working > 0)
        add_text(item, "all %sservices still work; ",
                 counts.down + counts.unknown > 0 ? "other " : "");
    quorum_loss_diagnose(view->feed, &view->loss, &diagnosis);
    add_text(item, "there is no quorum, so nothing %s %smoved; %s",
             counts.down > 0 ? "is" : "would be", view->loss.is_repaired ? "" : "restarted or ",
             diagnosis.evidence);
    text_copy_words(item->advice, sizeof(item->advice), diagnosis.next);
}

/* Returns false if there is no such file name. */
static bool name_mark(const char *dir, const char *receiver, char path[PATH_MAX])
{
    text_format(path, PATH_MAX, "%s/cut_off.%s", dir, receiver);
    return dir[0] != '\0' && text_is_name(receiver);
}

uint32_t cut_off_count_marked(const char *dir, const char *receiver)
{
    char path[PATH_MAX];
    struct stat status;
    if (!name_mark(dir, receiver, path) || stat(path, &status) != 0)
        return 0;
    return 1 + (uint32_t)(status.st_size < CUT_OFF_INCIDENTS_MAX ? status.st_size : 0);
}

void cut_off_mark(const char *dir, const char *receiver, uint32_t incidents)
{
    char path[PATH_MAX];
    if (!name_mark(dir, receiver, path))
        return;
    if (incidents == 0) {
        unlink(path);
        return;
    }
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0 || ftruncate(fd, incidents - 1) != 0)
        log_warning("notice", "cannot write %s: %s; after a restart, %s would get no recovery",
                    path, strerror(errno), receiver);
    if (fd >= 0)
        close(fd);
}
