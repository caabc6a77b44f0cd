#include "orchestrator/quorum/pair/resignation.h"

#include "orchestrator/base/log.h"
#include "orchestrator/consensus/roster.h"
#include "orchestrator/core/verdicts/controllers.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/quorum/members/cluster.h"

/* The engine retries a failed write several times meanwhile. It reports a write as hanging after as
 * long again. */
enum { PATIENCE_MS = 2000 };

static void send_to(struct quorum *q, uint32_t id, bool is_answer, int64_t answered_ms)
{
    Ephor__Resignation message = EPHOR__RESIGNATION__INIT;
    message.is_answer = is_answer;
    message.answered_ms = answered_ms;
    cluster_talk(q, id, TALK_OF(RESIGNATION, resignation, &message));
}

/* ---------------------------------------------------------------- the controller without a disk */

/* A sole voter has decisions that the other one lacks, and extends leases without its disk. */
static bool wants_to_give_up(const struct quorum *q)
{
    return !q->is_storage_ok && q->resignation.failed_ms != 0 &&
           now_mono_ms() - q->resignation.failed_ms >= PATIENCE_MS && !cluster_is_alone(q);
}

void resignation_work(struct quorum *q)
{
    struct resignation *r = &q->resignation;
    if (q->is_storage_ok && r->has_given_up && r->failed_ms != 0) {
        log_info("pair", "the disk works again: restarting to rejoin the other controller");
        process_restart(q->process);
    }
    if (q->is_storage_ok || r->failed_ms == 0)
        r->failed_ms = q->is_storage_ok ? 0 : now_mono_ms();
    if (!wants_to_give_up(q))
        return;
    const Ephor__ClusterMember *partner = roster_partner(engine_members(q->engine), q->controller);
    if (partner != NULL)
        send_to(q, partner->id, false, 0);
}

static void give_up(struct quorum *q, const Ephor__ClusterMember *partner, int64_t answered_ms)
{
    if (!wants_to_give_up(q))
        return;
    if (!q->resignation.has_given_up)
        log_warning("pair", "the disk does not work: leaving all decisions to %s", partner->name);
    q->resignation.has_given_up = true;
    pair_work(q);
    /* The next leader counts its wait from its election, so the last Lead has to precede that. */
    if (!q->is_leading)
        send_to(q, partner->id, false, answered_ms);
}

/* ---------------------------------------------------------------- the other one */

/* A leader whose disk hangs still extends leases, so it must not give way to a worse one. */
static bool can_go_on(const struct quorum *q, const Ephor__ClusterMember *partner)
{
    const struct core *core = quorum_newest(q)->core;
    return roster_is_pair_for(engine_members(q->engine), q->controller) && q->is_storage_ok &&
           !q->resignation.has_given_up && !q->stop.has_begun && core != NULL &&
           core->rules >= RULES_ALONE && core_reaches_all_of(core, q->seat, partner->seat);
}

/* A message of the log since the answer could come from a later run. Without a gateway, the holders
 * have to learn of the takeover; if they are unreachable, a fence device or a person decides. */
static bool may_take_over(const struct quorum *q, int64_t answered_ms)
{
    struct engine_status status;
    engine_status(q->engine, &status);
    return q->pair.is_leaderless && answered_ms > status.heard_ms && answered_ms <= now_mono_ms() &&
           (engine_members(q->engine)->gateway[0] != '\0' ||
            (q->pair.has_report && q->pair.holds_unreached == 0));
}

void resignation_on_talk(struct quorum *q, uint32_t from, const Ephor__Resignation *message)
{
    const Ephor__ClusterMember *partner = roster_partner(engine_members(q->engine), q->controller);
    if (partner == NULL || partner->id != from)
        return;
    if (message->is_answer)
        give_up(q, partner, message->answered_ms);
    else if (can_go_on(q, partner) && message->answered_ms == 0)
        send_to(q, from, true, now_mono_ms());
    else if (can_go_on(q, partner) && may_take_over(q, message->answered_ms))
        takeover_begin(q, TAKEOVER_BY_CONSENT, "the disk of the other controller does not work");
}
