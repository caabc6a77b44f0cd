/* Which problems are handled: acknowledged, in downtime or in maintenance. Each of these also
 * covers the consequences of its problem; an acknowledgement not what becomes critical later, nor
 * another check that begins to fail later. */
#include "orchestrator/status/fleet/tolerance.h"
#include "orchestrator/status/view/findings.h"

#include <stdlib.h>

bool finding_can_be_acknowledged(const struct view *view, const struct finding *f)
{
    return object_exists(&f->about) && object_has_problem(view->core, &f->about);
}

enum known { KNOWN_NOT, KNOWN_BELOW_CRITICAL, KNOWN_AS_CRITICAL };

/* What receivers had been notified of when it was acknowledged. These times are in the log, whereas
 * core time stands still without a leader, so that its moments appear later than they were. */
static enum known known_at(const struct view *view, const struct finding *f, int64_t wall_ms)
{
    const struct notifications *notifications = &view->feed->machine.notifications;
    enum known known = KNOWN_NOT;
    char name[ID_SIZE];
    finding_key(view, f, name);
    for (uint32_t i = 0; i < notifications->receiver_count; i++) {
        const struct notified_problem *told =
            notifications_notified(&notifications->receivers[i], name);
        if (told == NULL || told->first_wall_ms > wall_ms)
            continue;
        if (told->state == STATE_CRITICAL && told->last_wall_ms <= wall_ms)
            return KNOWN_AS_CRITICAL;
        known = KNOWN_BELOW_CRITICAL;
    }
    return known;
}

/* is_inherited: it is the acknowledgement of a cause. */
static bool is_new_since(const struct view *view, const struct finding *f,
                         const struct silence *ack, bool is_inherited)
{
    char text[TEXT_SIZE];
    bool is_later = view_wall_ms(view, finding_since_ms(view, f)) > ack->since_wall_ms;
    if (f->kind == FINDING_SERVICE && view_flaps(view, f->about.service, text))
        return known_at(view, f, ack->since_wall_ms) == KNOWN_BELOW_CRITICAL;
    /* What is behind a failed parent stops answering bit by bit, which is no news. */
    if (!is_later || (f->cause != NONE && f->link == LINK_IMPLIED) ||
        (is_inherited && f->about.service == NONE && finding_is_behind_parent(view, f)))
        return false;
    if (f->state == STATE_CRITICAL)
        return known_at(view, f, ack->since_wall_ms) != KNOWN_AS_CRITICAL;
    return f->kind == FINDING_CHECK && f->cause == NONE && ack->about.check == NONE &&
           known_at(view, f, ack->since_wall_ms) == KNOWN_NOT;
}

/* The newest acknowledgement of it or of one of its causes; NULL. */
static const struct silence *find_ack(const struct view *view, const struct silence *const *own,
                                      int32_t i)
{
    const struct silence *newest = NULL;
    for (; i != NONE; i = view->findings[i].cause)
        if (own[i] != NULL && (newest == NULL || own[i]->since_wall_ms > newest->since_wall_ms))
            newest = own[i];
    return newest;
}

/* The downtime or maintenance of it, or of one of its causes. */
static enum quiet find_planned(const struct view *view, const struct finding *f,
                               const struct silence **silence)
{
    for (;; f = &view->findings[f->cause]) {
        enum quiet quiet = notifications_planned(&view->feed->machine.notifications, view->core,
                                                 &f->about, view->now_wall_ms, silence);
        if (quiet != QUIET_NOT || f->cause == NONE || f->link == LINK_ALIKE)
            return quiet;
    }
}

static void judge_all(struct view *view)
{
    const struct notifications *notifications = &view->feed->machine.notifications;
    const struct silence **own = calloc(view->problem_total + 1, sizeof(const struct silence *));
    view->has_failed |= own == NULL;
    for (uint32_t i = 0; own != NULL && i < view->problem_total; i++)
        own[i] =
            notifications_acknowledged(notifications, &view->findings[i].about, view->now_wall_ms);
    for (int32_t i = 0; own != NULL && i < (int32_t)view->problem_total; i++) {
        struct finding *f = &view->findings[i];
        if (object_cannot_be_silenced(view->core, &f->about))
            continue;
        f->quiet = find_planned(view, f, &f->silence);
        if (f->quiet != QUIET_NOT || (f->silence = find_ack(view, own, i)) == NULL)
            continue;
        f->quiet = QUIET_ACKNOWLEDGED;
        f->is_new_since_ack =
            is_new_since(view, f, f->silence, find_ack(view, own, f->cause) == f->silence);
    }
    free(own);
}

/* "Many at once" cannot be acknowledged itself; it is once all that failed is handled. */
static void judge_summary(struct view *view)
{
    struct finding *many = NULL;
    for (struct finding *f = view->findings; f < view->findings + view->problem_total; f++) {
        if (f->kind == FINDING_NOTE && view->notes[f->note].diagnosis.kind == DIAGNOSIS_MANY)
            many = f;
        else if (f->kind != FINDING_NOTE && f->state == STATE_CRITICAL && !finding_is_handled(f))
            return;
    }
    if (many != NULL && many->quiet == QUIET_NOT)
        many->quiet = QUIET_ACKNOWLEDGED;
}

void findings_judge_handling(struct view *view)
{
    if (view->core != NULL && view->problem_total > 0) {
        judge_all(view);
        tolerance_judge(view);
        judge_summary(view);
    }
    for (uint32_t i = 0; i < view->problem_total; i++)
        view->findings[i].is_group_handled = true;
    for (uint32_t i = 0; i < view->problem_total; i++) {
        const struct finding *f = &view->findings[i];
        struct finding *root = &view->findings[f->root];
        root->is_group_handled &= finding_is_handled(f);
        if (state_is_worse(f->state, root->group_state))
            root->group_state = f->state;
    }
}
