/* What ephor-node asks of its machine, played: addresses with lifetimes, the elements of the guard
 * with timeouts, and the files in /run/ephor. The simulator, the explorer of leases and the fuzz
 * target run the real holder on it, and each adds time, locks and faults in its own way.
 *
 * Address number N is 10.0.0.0 + N, or fd00:: + N, on eth0. */
#ifndef TESTS_SIM_KERNEL_H
#define TESTS_SIM_KERNEL_H

#include "actions/node/holder.h"

struct kernel_address {
    int64_t life_ms;  /* It is configured until then. */
    int64_t owned_ms; /* The guard blocks it until then, ... */
    int64_t alive_ms; /* ... but not before then. */
    bool is_shared;   /* ... nor while the token is alive. */
    bool is_foreign;  /* An operator has added it. */
};

struct kernel {
    struct kernel_address *addresses;
    const struct node_address *markers; /* They replace the last addresses. */
    int32_t count, marker_count;
    bool is_v6;
    bool has_rules;
    int64_t now_ms;
    int64_t token_ms; /* It is alive until then. */
    int64_t late_ms;  /* An address that is set now stays so much longer than its lifetime. */
    struct holder_memory memory;
};

/* If it `fails`, nothing is changed, except that addresses are still deleted. */
void kernel_perform(struct kernel *kernel, struct holder *holder, enum holder_need need,
                    bool fails);

void kernel_replace_tables(struct kernel *kernel, bool has_rules); /* Their sets are empty. */

int32_t kernel_number_of(const struct kernel *kernel, const struct lease *lease);
void kernel_address_text(const struct kernel *kernel, int32_t number, char text[ADDRESS_SIZE]);

static inline bool kernel_has(const struct kernel *kernel, int32_t number)
{
    return kernel->now_ms < kernel->addresses[number].life_ms;
}

/* Until when clients can reach it if nothing is changed. */
static inline int64_t kernel_answers_until_ms(const struct kernel *kernel, int32_t number)
{
    const struct kernel_address *a = &kernel->addresses[number];
    int64_t passes_ms =
        a->is_shared && kernel->token_ms > a->alive_ms ? kernel->token_ms : a->alive_ms;
    return a->owned_ms >= a->life_ms && passes_ms < a->life_ms ? passes_ms : a->life_ms;
}

static inline bool kernel_answers(const struct kernel *kernel, int32_t number)
{
    return kernel->now_ms < kernel_answers_until_ms(kernel, number);
}

#endif
