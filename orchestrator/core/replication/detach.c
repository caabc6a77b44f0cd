#include "orchestrator/core/replication/detach.h"

#include "orchestrator/base/translate.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/pause.h"

struct replication *detach_of(const struct core *core, int32_t service)
{
    struct replication *r = replication_of(core, service);
    return r != NULL && r->detach_timeout_ms > 0 && r->synchronous > 0 ? r : NULL;
}

static bool can_be_asked(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct node *node = core_node(core, m->node);
    return node_takes_commands(node) && node->frozen[0] == '\0' &&
           pause_on(core, m->node, m->service) == NULL;
}

const char *detach_find_flaw(const struct core *core, const struct replication *r, int32_t primary)
{
    const struct service *s = core_service(core, r->service);
    int32_t count = 0;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        count +=
            i != primary && can_be_asked(core, i) && !replication_replica(core, r, i)->is_excluded;
    if (replication_count_copies(r) == 0)
        return _("the primary does not wait for a standby, or accepts one that is no member");
    if (count < replication_count_witnesses(core, r))
        return _("too few standbys can be detached: the others are unreachable or paused");
    return r->detach_again_ms > core->at_ms ? _("detaching the standbys has failed") : NULL;
}

void detach_begin_all(struct core *core, struct replication *r)
{
    const struct service *s = core_service(core, r->service);
    r->detaching = DETACHING_OPEN;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        replication_replica(core, r, i)->link = i == s->from ? LINK_ATTACHED : LINK_DUE;
}

/* It waits for all commands that run, because each detached standby is one more witness. */
void detach_review(struct core *core, struct replication *r)
{
    const struct service *s = core_service(core, r->service);
    int32_t done = 0, due = 0;
    if (r->detaching != DETACHING_OPEN)
        return;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        if (ledger_running(core_member(core, i)) == COMMAND_DETACH)
            return;
        if (replication_replica(core, r, i)->is_excluded)
            continue;
        done += replication_replica(core, r, i)->link == LINK_DETACHED;
        due += replication_replica(core, r, i)->link == LINK_DUE && can_be_asked(core, i);
    }
    if (done >= replication_count_witnesses(core, r)) {
        r->detaching = DETACHING_DONE;
    } else if (done + due < replication_count_witnesses(core, r)) {
        r->detaching = DETACHING_UNUSED;
        r->detach_again_ms = core->at_ms + DETACH_AGAIN_MS;
    }
}

bool detach_is_relied_on(const struct core *core, const struct replication *r)
{
    int32_t primary = replication_primary(core, r);
    return r->detaching == DETACHING_DONE && primary != NONE &&
           core_member_more(core, core_member(core, primary))->unconfirmed_stop_ms != 0 &&
           !node_is_off(core_node_of(core, primary));
}

/* ---------------------------------------------------------------- one standby */

bool detach_begin(struct core *core, int32_t member, struct effects *effects)
{
    struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    const struct replication *r =
        ledger_awaited(s) == COMMAND_ISOLATE ? detach_of(core, m->service) : NULL;
    char name[ID_SIZE];
    if (r == NULL || r->detaching != DETACHING_OPEN || !can_be_asked(core, member))
        return false;
    struct replica *replica = replication_replica(core, r, member);
    if (replica->link != LINK_DUE)
        return false;
    replica->link = LINK_UNKNOWN;
    replica->rejoin_ms = core->at_ms; /* It needs that also if the old primary stays. */
    replica->rejoin_tries = 0;
    ledger_open(core, m, COMMAND_DETACH, r->detach_timeout_ms);
    journal_add(effects, SEVERITY_INFO, EVENT_ORDER, journal_member(core, member, name),
                "detach it from %s", core_node_of(core, s->from)->name);
    return true;
}

/* The failure is NULL after a success. */
static void end_detach(struct core *core, int32_t member, const char *failure,
                       struct effects *effects)
{
    struct member *m = core_member(core, member);
    const struct replication *r = replication_of(core, m->service);
    char name[ID_SIZE];
    ledger_close(m);
    journal_add(effects, failure == NULL ? SEVERITY_INFO : SEVERITY_ERROR, EVENT_OUTCOME,
                journal_member(core, member, name), "detach: %s%s",
                failure == NULL ? "done" : "failed: ", failure == NULL ? "" : failure);
    if (failure == NULL && r != NULL)
        replication_replica(core, r, member)->link = LINK_DETACHED;
}

bool detach_advance(struct core *core, int32_t member, struct effects *effects)
{
    const struct member *m = core_member(core, member);
    if (detach_of(core, m->service) == NULL)
        end_detach(core, member, "the policy has changed", effects);
    else if (node_is_unreachable(core_node(core, m->node)))
        end_detach(core, member, "its node is unreachable", effects);
    else if (core->at_ms >= m->wake_ms)
        end_detach(core, member, "no answer in time", effects);
    return !ledger_is_busy(m);
}

void detach_outcome(struct core *core, int32_t member, const struct fact *f,
                    struct effects *effects)
{
    const char *why = f->outcome.text[0] != '\0' ? f->outcome.text : result_name(f->outcome.result);
    end_detach(core, member, f->outcome.result == RESULT_DONE ? NULL : why, effects);
}
