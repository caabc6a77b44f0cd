/* Steps and assertions that the tests of rolls share. */
#ifndef TESTS_ROLL_STEPS_H
#define TESTS_ROLL_STEPS_H

#include "tests/unit/roll_fixture.h"

#include <check.h>

#define assert_has(text, part) ck_assert_msg(strstr(text, part) != NULL, "'%s'", text)

static inline void start(void)
{
    ck_assert_msg(request(ROLL_VERB(START), NULL), "%s", w.effects.reply);
}

static inline void assert_refused(char *node, const char *part)
{
    ck_assert(!request(ROLL_VERB(START), node));
    assert_has(w.effects.reply, part);
}

static inline bool is_in_maintenance(int32_t node)
{
    return core_node(w.machine.core, node)->in_maintenance;
}

static inline int32_t holder(int32_t vip)
{
    return core_vip(w.machine.core, vip)->holder;
}

static inline void behave(enum behaviour behaviour)
{
    for (int i = 0; i < NODES; i++)
        w.nodes[i].behaviour = behaviour;
}

static inline void run_until(uint32_t node, Ephor__RollPhase phase)
{
    for (int beats = 0; roll()->nodes[node]->phase != phase; beats++) {
        ck_assert_msg(beats < 5000, "n%u is %s: %s", node,
                      roll_phase_name(roll()->nodes[node]->phase), roll()->problem);
        beat();
    }
}

static inline void run_while_running(void)
{
    for (int beats = 0; ROLL_IS(roll(), RUNNING); beats++) {
        ck_assert_int_lt(beats, 10000);
        beat();
    }
    pass(10000);
}

static inline void assert_stops(const char *part)
{
    run_while_running();
    ck_assert_str_eq(roll_state_name(roll()->state), "stopped");
    assert_has(roll()->problem, part);
}

static inline void assert_finishes(const char *order)
{
    run_while_running();
    ck_assert_msg(ROLL_IS(roll(), FINISHED), "%s", roll()->problem);
    if (order != NULL)
        ck_assert_str_eq(w.order, order);
}

#endif
