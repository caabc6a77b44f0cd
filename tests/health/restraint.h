/* A pair for the tests of rules 39 to 45: web runs on n1 and n2, and can be restarted. */
#ifndef TESTS_HEALTH_RESTRAINT_H
#define TESTS_HEALTH_RESTRAINT_H

#include "tests/harness/harness.h"
#include "tests/unit/core_fixture.h"

enum { ON_N1, ON_N2 }; /* members, and their checks */

static struct bench b;
static struct draft draft;

static inline void draw_up(void)
{
    draft = draft_pair();
    draft.can_restart = true;
}

static inline void begin(void)
{
    bench_open(&b, &draft);
    bench_settle(&b);
}

static inline void begin_with_three_controllers(void)
{
    begin();
    bench_board(&b, "VVV");
    for (uint32_t seat = 1; seat <= 3; seat++) {
        bench_presence(&b, seat, true, 1);
        bench_say(&b, seat, ON_N1, STATE_OK);
        bench_say(&b, seat, ON_N2, STATE_OK);
    }
}

static inline void end(void)
{
    bench_close(&b);
}

static inline void fails(uint32_t check, enum cause cause)
{
    b.at_ms += 10;
    bench_see(&b, 1, check, STATE_CRITICAL, cause);
}

static inline void passes(uint32_t check)
{
    b.at_ms += 10;
    bench_say(&b, 1, check, STATE_OK);
}

static inline uint32_t restarts(int32_t member)
{
    return core_member_more(b.core, core_member(b.core, member))->restarts.count;
}

static inline bool leaves(const char *node)
{
    return bench_order(&b, ORDER_RELEASE, node) != 0;
}

static inline void hand_over(const char *from, const char *to)
{
    bench_done(&b, ORDER_RELEASE, from);
    bench_done(&b, ORDER_HOLD, to);
}

static inline bool is_explained(enum rule rule, const char *text)
{
    struct explanation list[EXPLANATIONS_MAX];
    uint32_t count = core_explain(b.core, 0, list);
    for (uint32_t i = 0; i < count; i++)
        if (list[i].rule == rule && strstr(list[i].text, text) != NULL)
            return true;
    return false;
}

/* This is an `adjust` for a draft with one more check. */
static inline void add_address_check(struct core *core)
{
    int32_t i = core_check_count(core) - 1;
    core_set_check_id(core, i, "vip/front/page");
    core_check(core, i)->scope = SCOPE_VIP;
    core_check(core, i)->failover = true;
}

/* The file sets restart_tries, so even a member that hangs is restarted first. */
static inline void write_restart_tries(void)
{
    service_settings(core_service(b.core, 0))->written_budgets |= WRITTEN_TRIES;
}

#endif
