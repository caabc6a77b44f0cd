/* Each function does what its counterpart in actions/node/ has Linux do. */
#include "tests/sim/kernel.h"

#include "actions/node/holder_await.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"

#include <inttypes.h>
#include <string.h>

static struct node_address address_of(const struct kernel *kernel, int32_t number)
{
    int32_t first_marker = kernel->count - kernel->marker_count;
    if (number >= first_marker)
        return kernel->markers[number - first_marker];
    struct node_address address = {.is_v6 = kernel->is_v6, .device = "eth0"};
    size_t last = kernel->is_v6 ? 15 : 3;
    address.bytes[0] = kernel->is_v6 ? 0xfd : 10;
    address.bytes[last - 1] = (uint8_t)(number / 256);
    address.bytes[last] = (uint8_t)(number % 256);
    return address;
}

int32_t kernel_number_of(const struct kernel *kernel, const struct lease *lease)
{
    for (int32_t i = 0; i < kernel->marker_count; i++)
        if (memcmp(lease->address.bytes, kernel->markers[i].bytes, 4) == 0)
            return kernel->count - kernel->marker_count + i;
    const uint8_t *end = lease->address.bytes + (lease->address.is_v6 ? 14 : 2);
    return (end[0] * 256 + end[1]) % kernel->count;
}

void kernel_address_text(const struct kernel *kernel, int32_t number, char text[ADDRESS_SIZE])
{
    if (kernel->is_v6)
        text_format(text, ADDRESS_SIZE, "fd00::%x", (unsigned)number);
    else
        text_format(text, ADDRESS_SIZE, "10.0.%d.%d", number / 256, number % 256);
}

static void fail(struct holder *holder)
{
    text_copy(holder->error, sizeof(holder->error), "it fails");
}

static void list_addresses(const struct kernel *kernel, struct holder *holder)
{
    for (int32_t i = 0; i < kernel->count; i++) {
        if (!kernel_has(kernel, i) && !kernel->addresses[i].is_foreign)
            continue;
        struct node_address address = address_of(kernel, i);
        if (kernel_has(kernel, i))
            holder_note_address(holder, &address, true);
        if (kernel->addresses[i].is_foreign)
            holder_note_address(holder, &address, false);
    }
}

static void list_open_guards(const struct kernel *kernel, struct holder *holder)
{
    for (int32_t i = 0; i < kernel->count; i++) {
        struct node_address address = address_of(kernel, i);
        int64_t left_ms = kernel->addresses[i].alive_ms - kernel->now_ms;
        if (left_ms > 0)
            holder_note_open_guard(holder, &address, left_ms);
        if (kernel->addresses[i].is_shared && kernel->token_ms > kernel->now_ms)
            holder_note_shared_guard(holder, &address, kernel->token_ms - kernel->now_ms);
    }
}

static void change_addresses(struct kernel *kernel, struct holder *holder, bool fails)
{
    FOR_EACH_LEASE (holder, lease) {
        struct kernel_address *a = &kernel->addresses[kernel_number_of(kernel, lease)];
        if (lease->address_change == ADDRESS_STAYS)
            continue;
        bool is_set = lease->address_change == ADDRESS_SET;
        bool exists = !lease->is_here && (a->is_foreign || kernel->now_ms < a->life_ms);
        PRE(!is_set || lease->life_s > 0);
        lease->error = !is_set  ? NULL
                       : fails  ? "Cannot find device"
                       : exists ? "File exists"
                                : NULL;
        if (lease->error == NULL)
            a->life_ms =
                is_set ? kernel->now_ms + lease->life_s * INT64_C(1000) + kernel->late_ms : 0;
    }
}

static bool can_change_guards(const struct kernel *kernel, const struct holder *holder)
{
    FOR_EACH_LEASE (holder, lease)
        if ((lease->guard_change == GUARD_EXTEND || lease->guard_change == GUARD_SHARE) &&
            kernel->addresses[kernel_number_of(kernel, lease)].alive_ms <= kernel->now_ms)
            return false;
    bool needs_token = holder->share.change == SHARE_EXTEND || holder->share.change == SHARE_END;
    return kernel->has_rules && (!needs_token || kernel->token_ms > kernel->now_ms);
}

static void change_share(struct kernel *kernel, const struct share *share)
{
    if (share->change == SHARE_STAYS)
        return;
    for (int32_t i = 0; i < kernel->count && share->change != SHARE_EXTEND; i++)
        kernel->addresses[i].is_shared = false;
    PRE(share->change == SHARE_END || share->token_ms > 0);
    kernel->token_ms = share->change == SHARE_END ? 0 : kernel->now_ms + share->token_ms;
}

static void change_guards(struct kernel *kernel, const struct holder *holder)
{
    change_share(kernel, &holder->share);
    FOR_EACH_LEASE (holder, lease) {
        struct kernel_address *a = &kernel->addresses[kernel_number_of(kernel, lease)];
        enum guard_change change = lease->guard_change;
        if (change == GUARD_OPEN || change == GUARD_EXTEND || change == GUARD_UNSHARE) {
            PRE(lease->guard_ms > 0); /* An element without a timeout would never end. */
            a->alive_ms = kernel->now_ms + lease->guard_ms;
        }
        if (change == GUARD_OPEN || change == GUARD_OWN)
            a->owned_ms = kernel->now_ms + lease->owned_ms;
        if (change == GUARD_SHUT || change == GUARD_FORGET || change == GUARD_SHARE)
            a->alive_ms = 0;
        a->is_shared |= change == GUARD_SHARE;
        a->owned_ms = change == GUARD_FORGET ? 0 : a->owned_ms;
    }
}

static void record_leader(struct holder_memory *memory, const struct holder *holder)
{
    text_format(memory->epoch, TEXT_SIZE, "%" PRId64, holder->line.epoch);
    text_format(memory->word, TEXT_SIZE, "%" PRId64 " %s %" PRId64, holder->line.epoch,
                holder->controller, holder->session);
    if (holder->cluster[0] != '\0')
        text_format(memory->cluster, TEXT_SIZE, "%s %s", holder->cluster, holder->cluster_name);
    if (holder->is_heir)
        memory->handover[0] = '\0';
}

void kernel_replace_tables(struct kernel *kernel, bool has_rules)
{
    kernel->has_rules = has_rules;
    kernel->token_ms = 0;
    for (struct kernel_address *a = kernel->addresses; a < kernel->addresses + kernel->count; a++)
        *a = (struct kernel_address){.life_ms = a->life_ms, .is_foreign = a->is_foreign};
}

void kernel_perform(struct kernel *kernel, struct holder *holder, enum holder_need need, bool fails)
{
    if (need == NEED_ADDRESS_CHANGES)
        change_addresses(kernel, holder, fails);
    else if (need == NEED_OPEN_GUARDS && !fails)
        list_open_guards(kernel, holder);
    else if (fails || (need == NEED_GUARD_CHANGES && !can_change_guards(kernel, holder)))
        fail(holder);
    else if (need == NEED_GUARD_CHANGES)
        change_guards(kernel, holder);
    else if (need == NEED_GUARD_RULES)
        kernel->has_rules = true;
    else if (need == NEED_GUARD_RESET)
        kernel_replace_tables(kernel, true);
    else if (need == NEED_ADDRESSES)
        list_addresses(kernel, holder);
    else if (need == NEED_LEADER)
        record_leader(&kernel->memory, holder);
    else if (need == NEED_MEMORY || need == NEED_LOCKED_MEMORY)
        holder->memory = kernel->memory;
}
