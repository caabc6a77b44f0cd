/* The lifetimes of guarded addresses: the last layer, for the case that the guard is flushed and
 * ephor-node is killed. Otherwise it deletes what has expired, also after its channel has ended.
 *
 * Linux walks through all IPv6 addresses for each lifetime that is set, so that renewing a thousand
 * takes 0.4 s. With many addresses the lifetimes are therefore longer and renewed less often. */
#include "actions/node/holder_lifetimes.h"

#include "actions/node/holder_answers.h"
#include "actions/node/holder_leader.h"
#include "actions/node/holder_leases.h"

enum {
    BEHIND_S = 2,        /* An address outlives its guard by this. */
    RENEW_MS = 1000,     /* Its lifetime is renewed at this age. */
    RENEWING_MS = 10,    /* of a line, at most, unless a lifetime is about to end */
    OWNED_MS = 20000,    /* The guard blocks an address for so long after its lifetime ... */
    OWNED_MIN_MS = 5000, /* ... and at least so long; the kernel removes addresses late. */
    /* The extra lifetime, in microseconds for the square of the number of addresses. Renewing then
     * takes at most 0.5 % of a core. */
    EXTRA_V4_US = 10,
    EXTRA_V6_US = 160,
    CLEANUP_AGAIN_MS = 1000,
};

static bool is_guarded_here(const struct lease *lease)
{
    return lease->kind == LEASE_GUARDED && lease->is_here && !lease->is_forbidden;
}

int64_t holder_extra_life_ms(const struct holder *holder)
{
    int64_t counts[2] = {0, 0};
    FOR_EACH_LEASE (holder, lease)
        counts[lease->address.is_v6] += lease->kind == LEASE_GUARDED;
    int64_t extra_us = counts[0] * counts[0] * EXTRA_V4_US + counts[1] * counts[1] * EXTRA_V6_US;
    return extra_us / 1000000 * 1000;
}

void holder_choose_lifetimes(const struct holder *holder, struct lease *lease, int64_t extra_ms)
{
    int64_t left_ms = lease->until_ms - holder->now_ms + extra_ms;
    lease->life_s = (uint32_t)((left_ms > INT32_MAX ? INT32_MAX : left_ms + 999) / 1000 + BEHIND_S);
    int64_t owned_ms = lease->life_s * INT64_C(1000) + OWNED_MS;
    /* Each other timeout needs a transaction, so a line that is merely late changes none. */
    if (lease->owned_ms < owned_ms - OWNED_MIN_MS || lease->owned_ms > owned_ms + OWNED_MIN_MS)
        lease->owned_ms = owned_ms;
    lease->extra_ms = extra_ms;
}

/* ---------------------------------------------------------------- after an answer */

static holder_stage renew_batch;

static enum holder_need end_batch(struct holder *holder)
{
    FOR_EACH_LEASE (holder, lease) {
        if (lease->address_change == ADDRESS_SET && lease->error != NULL)
            holder_say(holder, "error %s: %s", lease->word, lease->error);
        if (lease->address_change == ADDRESS_SET)
            lease->life_set_ms = holder->asked_ms;
        lease->address_change = ADDRESS_STAYS;
    }
    return holder->now_ms - holder->line.begun_ms < RENEWING_MS ? renew_batch(holder)
                                                                : NEED_NOTHING;
}

static enum holder_need set_lifetimes(struct holder *holder)
{
    FOR_EACH_LEASE (holder, lease) {
        if (holder_has_failed(holder)) /* The address would outlive the guard that blocks it. */
            lease->address_change = ADDRESS_STAYS;
        else if (lease->guard_change == GUARD_OWN)
            lease->owned_until_ms = holder->asked_ms + lease->owned_ms;
        lease->guard_change = GUARD_STAYS;
    }
    return holder_has_failed(holder) ? NEED_NOTHING
                                     : holder_await(holder, NEED_ADDRESS_CHANGES, end_batch);
}

static enum holder_need renew_batch(struct holder *holder)
{
    int64_t extra_ms = holder_extra_life_ms(holder);
    int count = 0;
    bool owns = false;
    FOR_EACH_LEASE (holder, lease) {
        bool is_due = lease->life_set_ms == 0 ||
                      holder->now_ms - lease->life_set_ms >= RENEW_MS + lease->extra_ms / 2;
        if (count == HOLDER_BATCH || !is_guarded_here(lease) || !is_due ||
            lease->valid_until_ms <= holder->now_ms)
            continue;
        int64_t owned_ms = lease->owned_ms;
        holder_choose_lifetimes(holder, lease, extra_ms);
        lease->address_change = ADDRESS_SET;
        if (lease->owned_ms != owned_ms ||
            lease->owned_until_ms < holder->now_ms + lease->life_s * INT64_C(1000) + OWNED_MIN_MS)
            lease->guard_change = GUARD_OWN;
        owns |= lease->guard_change == GUARD_OWN;
        count++;
    }
    if (count == 0)
        return NEED_NOTHING;
    holder->error[0] = '\0';
    return owns ? holder_await(holder, NEED_GUARD_CHANGES, set_lifetimes) : set_lifetimes(holder);
}

static enum holder_need renew_listed(struct holder *holder)
{
    holder->listed_ms = holder_has_failed(holder) ? 0 : holder->now_ms;
    holder->line.begun_ms = holder->now_ms;
    return holder_has_failed(holder) ? NEED_NOTHING : renew_batch(holder);
}

static enum holder_need end_rules(struct holder *holder)
{
    holder->has_rules = !holder_has_failed(holder);
    return holder_list_addresses(holder, renew_listed);
}

/* Setting a lifetime creates an address that an operator has deleted, so it follows a listing. */
enum holder_need holder_renew_lifetimes(struct holder *holder)
{
    bool is_due = false;
    FOR_EACH_LEASE (holder, lease) {
        if (is_guarded_here(lease) && !holder->has_rules) /* Another version may have set them. */
            return holder_await(holder, NEED_GUARD_RULES, end_rules);
        is_due |= is_guarded_here(lease) &&
                  holder->now_ms - lease->life_set_ms >= RENEW_MS + lease->extra_ms / 2;
    }
    return is_due ? holder_list_addresses(holder, renew_listed) : NEED_NOTHING;
}

/* ---------------------------------------------------------------- after the last line */

/* Returns when this session deletes the address, or INT64_MAX. The guard may be gone, and a routing
 * daemon announces an address for as long as it exists. A failed listing does not prevent this. */
static int64_t deletion_ms(const struct holder *holder, const struct lease *lease)
{
    bool may_be_here = lease->is_here || (holder->listed_ms == 0 && !lease->is_foreign);
    return may_be_here && lease->held_kind == LEASE_GUARDED ? lease->valid_until_ms : INT64_MAX;
}

int64_t holder_next_cleanup_ms(const struct holder *holder)
{
    int64_t next_ms = INT64_MAX;
    if (!holder->is_leader)
        return next_ms;
    FOR_EACH_LEASE (holder, lease)
        if (deletion_ms(holder, lease) < next_ms)
            next_ms = deletion_ms(holder, lease);
    return next_ms > holder->cleanup_ms ? next_ms : holder->cleanup_ms;
}

static enum holder_need end_cleanup(struct holder *holder)
{
    FOR_EACH_LEASE (holder, lease) {
        if (lease->address_change == ADDRESS_DELETE) {
            lease->is_here = lease->error != NULL;
            lease->held_kind = LEASE_UNNAMED;
        }
        lease->address_change = ADDRESS_STAYS;
    }
    holder->cleanup_ms = holder->now_ms + 1; /* Other sessions get the lock between batches. */
    return NEED_NOTHING;
}

static enum holder_need delete_expired(struct holder *holder)
{
    int count = 0;
    if (!holder_still_leads(holder)) /* A new leader has deleted them or set its own leases. */
        return NEED_NOTHING;
    holder->repair.lapsed_ms = holder->now_ms;
    FOR_EACH_LEASE (holder, lease) {
        if (count == HOLDER_BATCH || deletion_ms(holder, lease) > holder->now_ms)
            continue;
        lease->address_change = ADDRESS_DELETE;
        count++;
    }
    return holder_await(holder, NEED_ADDRESS_CHANGES, end_cleanup);
}

enum holder_need holder_clean_up(struct holder *holder)
{
    holder->cleanup_ms = holder->now_ms + CLEANUP_AGAIN_MS;
    return holder_await(holder, NEED_LOCKED_MEMORY, delete_expired);
}
