/* A firewall that is reloaded removes the guard, and a network manager removes addresses. No other
 * node can have an address while its lease lasts, so both are put back without a leader. The steps
 * of holder_hold.c do that; this file decides what they may restore, and when. */
#include "actions/node/holder_repair.h"

#include "actions/node/holder_answers.h"
#include "actions/node/holder_ports.h"

enum {
    SETTLE_MS = 20, /* "ip address flush" fails if addresses return while it runs. */
    /* A program that keeps deleting an address is not fought. The leader then decides. */
    FIGHT_MS = 150,
    ROUNDS_MAX = 10,
};

void holder_note_address_event(struct holder *holder, int64_t now_ms)
{
    if (holder->repair.due_ms == 0 || holder->repair.due_ms > now_ms + SETTLE_MS)
        holder->repair.due_ms = now_ms + SETTLE_MS;
}

void holder_note_damaged_rules(struct holder *holder)
{
    if (!holder->repair.lacks_rules)
        holder->repair.due_ms = 1;
    holder->repair.lacks_rules = true;
}

/* A new leader knows no leases until it has carried out a line. */
int64_t holder_next_repair_ms(const struct holder *holder)
{
    bool knows_leases = holder->is_leader && holder->share.state != SHARING_UNKNOWN;
    return knows_leases && holder->repair.due_ms > 0 ? holder->repair.due_ms : INT64_MAX;
}

/* NO-RESURRECTION. A kept address has no lease: an operator may have deleted it to move it. */
bool holder_lease_lasts(const struct holder *holder, const struct lease *lease)
{
    int64_t early_ms = lease->kind == LEASE_BARE ? 1000 : 0; /* A lifetime is rounded down. */
    return (lease->kind == LEASE_GUARDED || lease->kind == LEASE_BARE) &&
           lease->kind == lease->held_kind && lease->valid_until_ms - early_ms > holder->now_ms;
}

static bool is_soon_after_repair(const struct holder *holder)
{
    return holder->now_ms - holder->repair.restored_ms < FIGHT_MS;
}

bool holder_may_restore_address(const struct holder *holder, const struct lease *lease)
{
    return !lease->is_here && !lease->is_foreign && holder_lease_lasts(holder, lease) &&
           holder->frozen[0] == '\0' && !holder->repair.is_paused &&
           lease->restorations < ROUNDS_MAX;
}

static enum holder_need end_reset(struct holder *holder)
{
    bool is_needed = holder->ports != NULL && holder->ports->count > 0;
    holder->has_rules = !holder_has_failed(holder);
    holder->repair.lacks_rules = false;
    if (holder->ports != NULL)
        holder->ports->has_rules = false;
    FOR_EACH_LEASE (holder, lease) /* A refused line has changed its kind, so it gets no guard. */
        lease->is_doomed |=
            lease->held_kind == LEASE_GUARDED && lease->kind != LEASE_GUARDED && !lease->acquires;
    if (!holder->has_rules) {
        holder_say(holder, "error cannot restore the guard: %s", holder->error);
        FOR_EACH_LEASE (holder, lease)
            lease->is_doomed |= lease->kind == LEASE_GUARDED;
        return holder->repair.then(holder);
    }
    holder->share.state = SHARING_NONE;
    FOR_EACH_LEASE (holder, lease) {
        lease->is_shared = false;
        lease->lacks_guard = true;
        is_needed |= lease->is_here && lease->kind == LEASE_GUARDED;
    }
    if (is_needed)
        holder_say(holder,
                   "restored its nftables rules, which another program had removed or changed");
    return holder->repair.then(holder);
}

/* A saved ruleset may have brought back elements of earlier leases, so none is kept. */
enum holder_need holder_reset_guard(struct holder *holder, holder_stage *then)
{
    holder->repair.then = then;
    return holder_await(holder, NEED_GUARD_RESET, end_reset);
}

void holder_report_restored(struct holder *holder)
{
    const struct lease *first = NULL;
    char others[NAME_SIZE] = "";
    int count = 0;
    FOR_EACH_LEASE (holder, lease) {
        if (!lease->is_being_restored || !lease->is_here)
            continue;
        lease->restorations = is_soon_after_repair(holder) ? lease->restorations + 1 : 1;
        first = count++ == 0 ? lease : first;
    }
    if (first == NULL)
        return;
    holder->repair.restored_ms = holder->now_ms;
    if (count > 1)
        text_format(others, sizeof(others), " and %d more", count - 1);
    holder_say(holder, "restored %.*s on %s%s, which another program had deleted",
               (int)strcspn(first->word, "@"), first->word, first->address.device, others);
}
