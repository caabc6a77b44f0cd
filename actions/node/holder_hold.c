/* Carries out a valid "hold" line, in the order of what clients would lose:
 *   1. Extend all guards, in one transaction.
 *   2. Renew the lifetimes of bare addresses.
 *   3. Delete what the line does not name, and what could not be extended.
 *   4. Acquire or restore: open the guard, add the address, announce it.
 *   5. Pin and block for cut-overs, open and close the ports that follow leases, and answer.
 * Steps 3 and 4 work in batches, and leave what takes too long to the next line. The leader sends
 * that at once, so leases are extended in between, and the first clients do not wait for the last.
 */
#include "actions/node/holder_hold.h"

#include "actions/node/holder_answers.h"
#include "actions/node/holder_cutover.h"
#include "actions/node/holder_leases.h"
#include "actions/node/holder_lifetimes.h"
#include "actions/node/holder_packets.h"
#include "actions/node/holder_ports.h"
#include "actions/node/holder_repair.h"
#include "actions/node/holder_share.h"
#include "orchestrator/base/text.h"

#include <string.h>

enum {
    WORK_MS = 40, /* for deleting and acquiring, after one batch of each */
    BARE_LATE_MS = 500,
    TRIES_MAX = 3,
    FLUSHES_MAX = 10, /* So many reloads of a firewall during one line use up no tries. */
    MANY_LEASES = 64,
    SMALL_GAIN = 10,         /* The part of a lease that is not worth extending many guards for. */
    CONTEST_AFTER_MS = 1500, /* The first two announcements go first. */
};

static holder_stage extend_guards, renew_bare, delete_batch, acquire_batch;

static bool is_wanted(const struct lease *lease)
{
    return lease->kind != LEASE_UNNAMED && lease->kind != LEASE_LEAVING && !lease->is_forbidden;
}

static bool has_time(const struct holder *holder)
{
    return holder->now_ms - holder->line.begun_ms < WORK_MS;
}

static void clear_changes(struct holder *holder)
{
    holder->share.change = SHARE_STAYS;
    FOR_EACH_LEASE (holder, lease) {
        lease->address_change = ADDRESS_STAYS;
        lease->guard_change = GUARD_STAYS;
        lease->packet = PACKET_NONE;
    }
}

/* A timeout starts when the kernel receives it. If that took longer than expected, the lease would
 * end too late, and has to be set again with an allowance for the delay. */
static bool was_in_time(struct holder *holder)
{
    int64_t took_ms = holder->now_ms - holder->asked_ms;
    bool is_in_time = took_ms <= holder->slow_ms + GUARD_LATE_MS;
    if (!is_in_time || took_ms <= GUARD_LATE_MS)
        holder->slow_ms = is_in_time ? 0 : took_ms;
    return is_in_time;
}

/* Returns false if the date of the lease has passed. */
static bool date_guard(const struct holder *holder, struct lease *lease, enum guard_change change)
{
    lease->guard_ms = lease->until_ms - holder->now_ms - holder->slow_ms;
    lease->guard_change = lease->guard_ms > 0 ? change : GUARD_STAYS;
    lease->is_doomed |= lease->guard_ms <= 0;
    return lease->guard_ms > 0;
}

static void note_extended(struct lease *lease, int64_t until_ms)
{
    lease->valid_until_ms = until_ms;
    lease->held_kind = lease->kind;
    lease->lacks_guard = false;
}

/* Returns false if less than a second is left. */
static bool date_lifetime(const struct holder *holder, struct lease *lease)
{
    int64_t left_s = (lease->until_ms - holder->now_ms) / 1000;
    lease->life_s = left_s < 1 ? 0 : left_s < HOLDER_KEPT_S ? (uint32_t)left_s : HOLDER_KEPT_S;
    return left_s >= 1;
}

/* ---------------------------------------------------------------- 5: the answer */

static void report_foreign(struct holder *holder, struct lease *lease)
{
    /* An earlier lease must not block an address that an operator has added by hand. A late line
     * opens no guard, though. Clients may still send to the former holder, which can be dead. */
    bool may_pass = is_wanted(lease) && !lease->is_here && lease->until_ms > holder->now_ms;
    if (may_pass && !lease->is_forgotten) {
        lease->guard_change = holder->can_guard ? GUARD_FORGET : GUARD_STAYS;
        lease->packet = PACKET_ANNOUNCEMENT;
        lease->is_forgotten = true;
    }
    holder_say_about(holder, "foreign", lease, "");
}

/* Partners are asked once the next line is half a period late. */
static void plan_asking(struct holder *holder)
{
    int64_t end_ms = INT64_MAX;
    FOR_EACH_LEASE (holder, lease)
        if (holder_may_ask_for(holder, lease) && lease->valid_until_ms < end_ms)
            end_ms = lease->valid_until_ms;
    holder->promises.ask_ms =
        end_ms == INT64_MAX ? 0 : holder->now_ms + 1 + (end_ms - holder->now_ms) * 3 / 8;
}

static enum holder_need say_held(struct holder *holder)
{
    clear_changes(holder);
    plan_asking(holder);
    holder_say_held(holder);
    return holder_renew_lifetimes(holder);
}

static enum holder_need announce_foreign(struct holder *holder)
{
    FOR_EACH_LEASE (holder, lease)
        if (lease->is_foreign && lease->packet != PACKET_NONE)
            return holder_await(holder, NEED_PACKETS, say_held);
    return say_held(holder);
}

/* Another program may have deleted it, and DNAT works without it for as long as its guard is open.
 */
static bool has_left_unshut(struct holder *holder, const struct lease *lease)
{
    return lease->kind == LEASE_LEAVING && !lease->is_here && !lease->is_done &&
           holder->can_guard && !holder_has_twin(holder, lease);
}

static enum holder_need answer(struct holder *holder)
{
    bool changes_guard = false;
    holder_report_restored(holder);
    if (holder->line.is_silent)
        return holder_renew_lifetimes(holder);
    FOR_EACH_LEASE (holder, lease) {
        lease->is_forgotten &= lease->is_foreign;
        if (lease->cutover.task != TASK_NONE)
            holder_report_cutover(holder, lease);
        if (lease->kind == LEASE_UNNAMED)
            continue;
        if (lease->is_forbidden && lease->kind != LEASE_LEAVING)
            holder_say_forbidden(holder, lease);
        else if (lease->is_foreign && !lease->is_here && lease->cutover.task != TASK_TAKE)
            report_foreign(holder, lease);
        else if (has_left_unshut(holder, lease))
            lease->guard_change = GUARD_SHUT;
        changes_guard |= lease->guard_change != GUARD_STAYS;
        /* A result that no acquisition waits for must not stand in for a later probe. */
        if ((!lease->is_here && lease->probes_first) || !holder_probe_has_ended(holder, lease))
            continue;
        if (lease->is_here && lease->probe.mac[0] != '\0')
            holder_say(holder, "contested %s %s", lease->word, lease->probe.mac);
        lease->probe = (struct probe){.due_ms = 0};
    }
    return changes_guard ? holder_await(holder, NEED_GUARD_CHANGES, announce_foreign)
                         : announce_foreign(holder);
}

static enum holder_need adjust_ports(struct holder *holder)
{
    return holder_adjust_ports(holder, answer);
}

/* ---------------------------------------------------------------- 4: acquire */

static bool is_doomed_here(const struct lease *lease)
{
    return lease->is_here && lease->is_doomed;
}

static bool awaits_acquiring(const struct lease *lease)
{
    return is_wanted(lease) && (lease->acquires || lease->is_being_restored) && !lease->is_done;
}

/* "held" would confirm a new grant while an older one is in force, which might never end. So
 * neither a grant that fails nor one for an address that is here can wait for the next line. An
 * address that is being restored cannot either: "held" would end its lease. */
static enum holder_need end_batch(struct holder *holder)
{
    bool goes_on = has_time(holder);
    clear_changes(holder);
    FOR_EACH_LEASE (holder, lease) {
        if (is_doomed_here(lease))
            return delete_batch(holder);
        goes_on |= (lease->is_here || lease->is_being_restored) && awaits_acquiring(lease);
    }
    return goes_on ? acquire_batch(holder) : holder_adjust_cutovers(holder, adjust_ports);
}

static enum holder_need announce_batch(struct holder *holder)
{
    return holder_await(holder, NEED_PACKETS, end_batch);
}

static void note_acquired(struct holder *holder, struct lease *lease)
{
    if (!lease->is_here) {
        holder_announce_acquired(holder, lease,
                                 holder->count > MANY_LEASES ? PACKET_TO_ALL : PACKET_ANNOUNCEMENT);
        holder_begin_probe(lease, holder->now_ms + CONTEST_AFTER_MS);
    }
    lease->is_here = true;
    lease->held_kind = lease->kind;
    lease->restorations = lease->is_being_restored ? lease->restorations : 0;
    lease->life_set_ms = holder->asked_ms;
    lease->extra_ms = lease->kind == LEASE_GUARDED ? lease->extra_ms : 0;
    lease->valid_until_ms = lease->kind == LEASE_KEPT ? INT64_MAX : lease->until_ms;
    if (lease->kind == LEASE_BARE && holder->now_ms - holder->asked_ms > BARE_LATE_MS) {
        holder_say(holder, "error %s: it takes too long", lease->word);
        lease->is_doomed = true;
        lease->packet = lease->unannounced = PACKET_NONE;
    }
}

static enum holder_need end_adding(struct holder *holder)
{
    bool changes_guard = false;
    FOR_EACH_LEASE (holder, lease) {
        if (lease->address_change != ADDRESS_SET)
            continue;
        bool is_guarded = lease->kind == LEASE_GUARDED;
        if (lease->error == NULL)
            note_acquired(holder, lease);
        else if (lease->acquires)
            holder_say_about(holder, "unable", lease, lease->error);
        lease->is_doomed |= lease->error != NULL;
        if (!is_guarded && !lease->is_doomed) /* An earlier session may have guarded it. */
            lease->guard_change = GUARD_FORGET;
        changes_guard |= lease->guard_change != GUARD_STAYS;
    }
    return changes_guard ? holder_await(holder, NEED_GUARD_CHANGES, announce_batch)
                         : announce_batch(holder);
}

static enum holder_need add_addresses(struct holder *holder)
{
    FOR_EACH_LEASE (holder, lease) {
        if (lease->address_change != ADDRESS_SET)
            continue;
        /* The first renewal adds a rule, so it is not put off until the node is at rest. */
        lease->owned_until_ms = 0;
        lease->guard_change = GUARD_STAYS;
        if (lease->kind == LEASE_KEPT)
            lease->life_s = HOLDER_KEPT_S;
        lease->is_doomed |= lease->until_ms <= holder->now_ms ||
                            (lease->kind == LEASE_BARE && !date_lifetime(holder, lease));
        if (lease->is_doomed)
            lease->address_change = ADDRESS_STAYS;
    }
    return holder_await(holder, NEED_ADDRESS_CHANGES, end_adding);
}

static holder_stage open_guards;

static enum holder_need give_up_opening(struct holder *holder)
{
    FOR_EACH_LEASE (holder, lease)
        lease->is_doomed |= lease->guard_change == GUARD_OPEN;
    return add_addresses(holder);
}

static enum holder_need reopen_guards(struct holder *holder)
{
    holder->has_rules = holder->can_guard = !holder_has_failed(holder);
    if (holder->has_rules)
        return open_guards(holder);
    holder_say(holder, "guardless %s", holder->error);
    return give_up_opening(holder);
}

static enum holder_need end_opening(struct holder *holder)
{
    bool has_failed = holder_has_failed(holder);
    holder->can_guard |= !has_failed;
    if (!has_failed && was_in_time(holder))
        return add_addresses(holder);
    if (++holder->tries < TRIES_MAX)
        return has_failed ? holder_await(holder, NEED_GUARD_RULES, reopen_guards)
                          : open_guards(holder);
    FOR_EACH_LEASE (holder, lease)
        if (has_failed && lease->guard_change == GUARD_OPEN && lease->acquires)
            holder_say_about(holder, "unable", lease, holder->error);
    return give_up_opening(holder);
}

static enum holder_need open_guards(struct holder *holder)
{
    int64_t extra_ms = holder_extra_life_ms(holder);
    bool opens = false;
    FOR_EACH_LEASE (holder, lease) {
        if (lease->address_change != ADDRESS_SET || lease->kind != LEASE_GUARDED ||
            !date_guard(holder, lease, GUARD_OPEN))
            continue;
        holder_choose_lifetimes(holder, lease, extra_ms);
        opens = true;
    }
    if (opens && !holder->has_rules) /* Sets without rules would guard nothing. */
        return holder_await(holder, NEED_GUARD_RULES, reopen_guards);
    return opens ? holder_await(holder, NEED_GUARD_CHANGES, end_opening) : add_addresses(holder);
}

/* The probe runs between lines, and a later line finds its result. */
static bool is_vacant(struct holder *holder, struct lease *lease)
{
    if (lease->probe.due_ms == 0)
        holder_begin_probe(lease, holder->now_ms);
    if (!holder_probe_has_ended(holder, lease))
        return false;
    if (lease->probe.mac[0] == '\0')
        return true;
    holder_say(holder, "taken %s %s", lease->word, lease->probe.mac);
    lease->probe = (struct probe){.due_ms = 0};
    return false;
}

static bool may_acquire(struct holder *holder, struct lease *lease)
{
    if (holder->share.state == SHARING_BROKEN) /* The token may outlive the new lease. */
        return false;
    if (lease->is_here)
        return true;
    if (lease->is_being_restored)
        return holder_may_restore_address(holder, lease) && !holder_has_twin(holder, lease);
    if (lease->cutover.task == TASK_TAKE)
        return lease->cutover.problem == NULL;
    return !lease->is_foreign && !holder_has_twin(holder, lease) &&
           (!lease->probes_first || is_vacant(holder, lease));
}

static enum holder_need acquire_batch(struct holder *holder)
{
    int count = 0;
    FOR_EACH_LEASE (holder, lease) {
        if (count == HOLDER_BATCH || !awaits_acquiring(lease))
            continue;
        lease->is_done = true;
        if (!may_acquire(holder, lease))
            continue;
        lease->address_change = ADDRESS_SET;
        count++;
    }
    holder->tries = 0;
    return count > 0 ? open_guards(holder) : holder_adjust_cutovers(holder, adjust_ports);
}

/* ---------------------------------------------------------------- 3: delete */

static enum holder_need end_shutting(struct holder *holder)
{
    clear_changes(holder);
    return has_time(holder) ? delete_batch(holder) : acquire_batch(holder);
}

/* A pin and a lease of the same address share the guard, and either may outlast the other. */
static enum guard_change guard_after_deletion(struct holder *holder, const struct lease *lease)
{
    if (lease->cutover.task == TASK_PIN && !lease->is_forbidden)
        return GUARD_FORGET;
    bool was_pin = strcmp(lease->address.device, "lo") == 0 && holder_has_twin(holder, lease);
    return was_pin ? GUARD_STAYS : GUARD_SHUT;
}

static enum holder_need shut_guards(struct holder *holder)
{
    FOR_EACH_LEASE (holder, lease) {
        if (lease->address_change != ADDRESS_DELETE)
            continue;
        if (lease->error != NULL) {
            holder_say(holder, "error %s cannot be deleted: %s", lease->word, lease->error);
            clear_changes(holder);
            holder->listed_ms = 0;
            return holder_refuse(holder, "an address cannot be deleted");
        }
        lease->is_here = false;
        lease->unannounced = PACKET_NONE;
        lease->valid_until_ms = 0;
        lease->held_kind = LEASE_UNNAMED;
        lease->probe = (struct probe){.due_ms = 0};
        lease->is_done |= lease->kind == LEASE_LEAVING;
        lease->guard_change = guard_after_deletion(holder, lease);
    }
    return holder->can_guard ? holder_await(holder, NEED_GUARD_CHANGES, end_shutting)
                             : end_shutting(holder);
}

/* What is doomed cannot wait for the next line, because "held" would confirm it. */
static enum holder_need delete_batch(struct holder *holder)
{
    int count = 0;
    FOR_EACH_LEASE (holder, lease) {
        if (!is_doomed_here(lease) && (!lease->is_here || is_wanted(lease) ||
                                       lease->cutover.is_copy || count >= HOLDER_BATCH))
            continue;
        lease->address_change = ADDRESS_DELETE;
        count++;
    }
    return count > 0 ? holder_await(holder, NEED_ADDRESS_CHANGES, shut_guards)
                     : acquire_batch(holder);
}

/* ---------------------------------------------------------------- 2: bare addresses */

static enum holder_need end_renewing(struct holder *holder)
{
    bool is_late = holder->now_ms - holder->asked_ms > BARE_LATE_MS;
    FOR_EACH_LEASE (holder, lease) {
        if (lease->address_change != ADDRESS_SET)
            continue;
        if (lease->error != NULL)
            holder_say(holder, "error %s: %s", lease->word, lease->error);
        else if (!is_late)
            note_extended(lease, lease->until_ms);
        /* The kernel counts from when it got the lifetime, so that is set again. */
        lease->is_done = !is_late;
        lease->is_doomed =
            is_late ? holder->tries + 1 >= TRIES_MAX || lease->until_ms - holder->now_ms < 1000
                    : lease->error != NULL && holder->tries > 0;
    }
    holder->tries = is_late ? holder->tries + 1 : 0;
    clear_changes(holder);
    return renew_bare(holder);
}

static enum holder_need renew_bare(struct holder *holder)
{
    int count = 0;
    FOR_EACH_LEASE (holder, lease) {
        if (count == HOLDER_BATCH || lease->kind != LEASE_BARE || !is_wanted(lease) ||
            lease->acquires || !lease->is_here || lease->is_done || lease->is_doomed ||
            !date_lifetime(holder, lease))
            continue;
        lease->address_change = ADDRESS_SET;
        count++;
    }
    if (count > 0)
        return holder_await(holder, NEED_ADDRESS_CHANGES, end_renewing);
    holder->line.begun_ms = holder->now_ms;
    return delete_batch(holder);
}

/* ---------------------------------------------------------------- 1: guards */

static bool is_being_extended(const struct lease *lease)
{
    return lease->guard_change != GUARD_STAYS;
}

static enum holder_need leave_out_expired(struct holder *holder)
{
    FOR_EACH_LEASE (holder, lease)
        lease->is_doomed |= is_being_extended(lease) && !lease->is_open && !lease->acquires &&
                            !holder->repair.lacks_rules;
    if (holder_has_failed(holder))
        holder->share.state = SHARING_BROKEN;
    clear_changes(holder);
    return extend_guards(holder);
}

/* No address stays whose real end is not known. */
static enum holder_need give_up_extending(struct holder *holder)
{
    FOR_EACH_LEASE (holder, lease)
        lease->is_doomed |=
            is_being_extended(lease) || (lease->acquires && holder->share.state != SHARING_NONE);
    if (holder->share.state != SHARING_NONE)
        holder->share.state = SHARING_BROKEN;
    clear_changes(holder);
    holder->tries = 0;
    return renew_bare(holder);
}

static enum holder_need retry_listed(struct holder *holder)
{
    if (holder_has_failed(holder))
        holder->share.state = SHARING_BROKEN;
    bool is_excused = holder->repair.lacks_rules && holder->repair.flushes++ < FLUSHES_MAX;
    return !is_excused && ++holder->tries >= TRIES_MAX ? give_up_extending(holder)
                                                       : leave_out_expired(holder);
}

/* A late extension gains nothing, but the earlier lease still allows a repair. */
static enum holder_need end_extending(struct holder *holder)
{
    if (holder_has_failed(holder)) /* One expired guard fails the whole transaction. */
        return holder_list_guards(holder, retry_listed);
    bool is_extended = was_in_time(holder);
    holder_note_share_changed(holder);
    FOR_EACH_LEASE (holder, lease)
        if (is_being_extended(lease))
            note_extended(lease, is_extended || lease->until_ms < lease->valid_until_ms
                                     ? lease->until_ms
                                     : lease->valid_until_ms);
    if (!is_extended && ++holder->tries >= TRIES_MAX)
        return give_up_extending(holder);
    clear_changes(holder);
    if (!is_extended)
        return extend_guards(holder);
    holder->tries = 0;
    return renew_bare(holder);
}

/* While many addresses move, lines follow each other within milliseconds. A guard that was set late
 * has to be set again in any case. */
static bool gains_little(const struct holder *holder, const struct lease *lease)
{
    int64_t gain_ms = lease->until_ms - lease->valid_until_ms;
    return holder->count > MANY_LEASES && holder->slow_ms == 0 && gain_ms >= 0 &&
           gain_ms < (lease->until_ms - holder->now_ms) / SMALL_GAIN;
}

/* The timeout of "owned" that was chosen last covers the lifetime of the address. */
static bool date_lost_guard(struct holder *holder, struct lease *lease)
{
    lease->is_doomed = !holder_lease_lasts(holder, lease);
    if (lease->is_doomed || !date_guard(holder, lease, GUARD_OPEN))
        return false;
    if (lease->owned_ms == 0)
        holder_choose_lifetimes(holder, lease, holder_extra_life_ms(holder));
    lease->owned_until_ms = 0;
    return true;
}

static enum holder_need extend_guards(struct holder *holder)
{
    bool extends = false;
    if (holder->repair.lacks_rules)
        return holder_reset_guard(holder, extend_guards);
    FOR_EACH_LEASE (holder, lease) {
        if (lease->kind != LEASE_GUARDED || !is_wanted(lease) || !lease->is_here ||
            lease->is_doomed)
            continue;
        if (lease->lacks_guard && !lease->acquires)
            extends |= date_lost_guard(holder, lease);
        else if (lease->is_shared || (!lease->acquires && !gains_little(holder, lease)))
            extends |= date_guard(holder, lease, GUARD_EXTEND);
    }
    if (holder_plan_share(holder) || extends)
        return holder_await(holder, NEED_GUARD_CHANGES, end_extending);
    holder->tries = 0;
    return renew_bare(holder);
}

static void begin(struct holder *holder, bool is_silent)
{
    holder->tries = holder->repair.flushes = 0;
    holder->slow_ms = 0; /* One stall must not shorten the leases of later lines. */
    holder->line.is_silent = is_silent;
    FOR_EACH_LEASE (holder, lease) {
        lease->acquires &= !is_silent;
        lease->is_being_restored = !lease->acquires && holder_may_restore_address(holder, lease);
        lease->is_done = is_silent && !lease->is_being_restored;
        lease->is_doomed = lease->lacks_guard = false;
    }
}

enum holder_need holder_extend(struct holder *holder)
{
    begin(holder, true);
    return extend_guards(holder);
}

/* A late line does not take back what promises have given. A new grant does, and so does a word
 * without partners, because then no release waits for those promises. */
static void keep_promised(struct lease *lease)
{
    if (lease->acquires || lease->kind != LEASE_GUARDED || lease->partner_count == 0)
        lease->kept_until_ms = 0;
    if (lease->kept_until_ms > lease->until_ms)
        lease->until_ms = lease->kept_until_ms;
}

enum holder_need holder_hold(struct holder *holder)
{
    begin(holder, false);
    holder->repair.lapsed_ms = 0;
    FOR_EACH_LEASE (holder, lease)
        keep_promised(lease);
    FOR_EACH_LEASE (holder, lease) /* A new leader has not set it, but may announce it. */
        if (lease->kind == LEASE_KEPT && !lease->acquires)
            lease->valid_until_ms = INT64_MAX;
    return holder->share.state == SHARING_UNKNOWN ? holder_list_guards(holder, leave_out_expired)
                                                  : extend_guards(holder);
}
