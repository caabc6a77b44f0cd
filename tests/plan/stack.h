/* A stack under the planner: web, which has an address, requires app, and app requires files. */
#ifndef TESTS_PLAN_STACK_H
#define TESTS_PLAN_STACK_H

#include "orchestrator/core/ledger/ledger.h"
#include "tests/harness/harness.h"
#include "tests/unit/core_fixture.h"

enum { WEB, APP, FILES, SERVICES };
enum { WEB_N1, WEB_N2, APP_N1, APP_N2, FILES_N1, FILES_N2, MEMBERS };

struct stack {
    bool is_group, has_fences;
};

static struct bench b;
static struct stack stack;
static const char *failing; /* This command fails. */

static inline struct service *service(int32_t i)
{
    return core_service(b.core, i);
}

static inline void stack_tie(struct core *core)
{
    for (int32_t i = WEB; i < FILES; i++) {
        struct tie *ties = core_change_service(core, core_service(core, i))->ties;
        ties[0] = (struct tie){DEPENDENCY_REQUIRES, i + 1};
        if (stack.is_group)
            ties[1] = (struct tie){DEPENDENCY_TOGETHER, FILES};
    }
    core_node(core, 0)->fence_timeout_ms = core_node(core, 1)->fence_timeout_ms =
        stack.has_fences ? 1000 : 0;
    core->fences_max = 1;
}

static inline bool stack_end_order(char done[LINE_SIZE])
{
    struct bench_orders orders = bench_orders(&b);
    for (const struct order *o = orders.list; o < orders.list + orders.count; o++) {
        char text[TEXT_SIZE];
        if (o->kind == ORDER_HOLD && !o->acquire)
            continue;
        const char *node = core_node(b.core, o->node)->name;
        const char *name = o->vip != NONE       ? "front"
                           : o->service != NONE ? service_name(service(o->service))
                                                : "node";
        text_format(text, sizeof(text), "%s %s %s, ", order_kind_name(o->kind), name, node);
        if (o->vip == NONE && o->kind != ORDER_PROBE && o->kind != ORDER_ASK)
            ck_assert(text_copy(done + strlen(done), LINE_SIZE - strlen(done), text));
        b.at_ms++;
        bench_tell(&b, o->kind, o->id, name, node,
                   strcmp(text, failing) == 0 ? RESULT_FAILED : RESULT_DONE);
        return true;
    }
    return false;
}

/* Ends all orders, and returns the commands among them. */
static inline const char *stack_carry_out(void)
{
    static char done[LINE_SIZE];
    done[0] = '\0';
    while (stack_end_order(done))
        continue;
    return done;
}

static inline void stack_open(struct stack kind)
{
    struct draft draft = draft_pair();
    stack = kind;
    failing = "";
    draft.services = SERVICES;
    draft.service_names[APP] = "app";
    draft.service_names[FILES] = "files";
    for (int i = APP; i < SERVICES; i++)
        memcpy(draft.members[i], draft.members[WEB], sizeof(draft.members[i]));
    draft.run = RUN_ACTIVE;
    draft.can_restart = true;
    draft.adjust = stack_tie;
    bench_open(&b, &draft);
    b.core->rules = RULES_PLANNER;
    for (uint32_t i = 0; i < MEMBERS; i++)
        bench_say(&b, 1, i, STATE_OK);
    bench_reach(&b, "n1", true);
    bench_reach(&b, "n2", true);
    ck_assert_str_eq(stack_carry_out(), "start files n1, start app n1, start web n1, ");
    bench_wait(&b, 700000);
}

#define STOPS "stop web n1, stop app n1, "
#define STARTS_ON(node) "start files " node ", start app " node ", start web " node ", "

static inline void expect(const char *commands)
{
    ck_assert_str_eq(stack_carry_out(), commands);
}

static inline void expect_all_on(int32_t node)
{
    for (int32_t i = 0; i < SERVICES; i++) {
        ck_assert(!ledger_is_moving(service(i)));
        ck_assert_int_eq(core_member(b.core, service(i)->active)->node, node);
    }
}

static inline void stack_close(void)
{
    bench_close(&b);
}

#endif
