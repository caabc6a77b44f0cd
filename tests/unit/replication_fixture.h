/* A replicated service: web runs on n1, n2 and n3, in the order of their priorities. */
#ifndef UNIT_REPLICATION_FIXTURE_H
#define UNIT_REPLICATION_FIXTURE_H

#include "tests/unit/core_fixture.h"

#include "orchestrator/core/replication/replication.h"

static struct bench b;
static struct draft draft;
static uint32_t synchronous;
static int32_t addresses;
static uint64_t max_lag = 10;

static inline struct service *web(void)
{
    return core_service(b.core, 0);
}

static inline void replicate(struct core *core)
{
    core_service(core, 0)->can_promote = core_service(core, 0)->can_demote = true;
    if (core->shape.replications > 0)
        *replication_at(core, 0) = (struct replication){.max_lag = max_lag,
                                                        .synchronous = synchronous,
                                                        .interval_ms = 2000,
                                                        .position_timeout_ms = 1000,
                                                        .catch_up_ms = 5000,
                                                        .rejoin_timeout_ms = 9000};
}

/* The next reports say this of the members. Each test has a process of its own. */
static enum server_state servers[3];
static bool excluded[3];

/* "": that member does not answer. */
static inline void report_for(uint64_t order, const char *n1, const char *n2, const char *n3)
{
    const char *const texts[] = {n1, n2, n3};
    struct member_position members[3];
    for (int i = 0; i < 3; i++)
        members[i] = (struct member_position){draft.node_names[i],
                                              texts[i],
                                              texts[i][0] == '\0' ? "exit 1" : "",
                                              text_starts_with(texts[i], "standby") ? "" : texts[i],
                                              0,
                                              servers[i],
                                              "so it says",
                                              excluded[i]};
    bench_take(&b, (struct fact){.kind = FACT_POSITIONS,
                                 .positions = {b.core->leader, "web", order, 0, members, 3, 0}});
}

static inline void report(const char *n1, const char *n2, const char *n3)
{
    report_for(0, n1, n2, n3);
}

static inline void confirm(const char *n1, const char *n2, const char *n3)
{
    ck_assert(web()->phase == PHASE_COMPARING || web()->phase == PHASE_READING);
    report_for(web()->order, n1, n2, n3);
}

static inline const char *promoted(void)
{
    for (int i = 0; i < 3; i++)
        if (bench_order(&b, ORDER_PROMOTE, draft.node_names[i]) != 0)
            return draft.node_names[i];
    return "";
}

static inline const char *why(void)
{
    static struct explanation list[EXPLANATIONS_MAX];
    uint32_t count = core_explain(b.core, 0, list);
    for (uint32_t i = 0; i < count; i++)
        if (list[i].decides)
            return list[i].text;
    return "";
}

#define ck_assert_why(text) ck_assert_msg(strstr(why(), text) != NULL, "%s", why())

static inline void open_cluster(void)
{
    draft = draft_pair();
    draft.nodes = 3;
    draft.members[0][2] = 3;
    draft.vips = addresses;
    draft.is_replicated = true;
    draft.adjust = replicate;
    bench_open(&b, &draft);
    for (uint32_t i = 0; i < 3; i++)
        bench_reach(&b, draft.node_names[i], true);
    for (uint32_t i = 3; i-- > 0;)
        bench_say(&b, 1, i, STATE_OK);
}

/* n1 is the primary. */
static inline void begin(uint32_t copies, const char *n1, const char *n2, const char *n3)
{
    synchronous = copies;
    open_cluster();
    confirm(n1, "", "");
    bench_done(&b, ORDER_PROMOTE, "n1");
    if (addresses > 0)
        bench_done(&b, ORDER_HOLD, "n1");
    bench_wait(&b, 700000);
    report(n1, n2, n3);
    ck_assert_str_eq(bench_active(&b), "n1");
}

static inline void crash(void)
{
    bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_done(&b, ORDER_DEMOTE, "n1");
}

static inline void lose_node(void)
{
    bench_reach(&b, "n1", false);
    bench_ask(&b, VERB_FENCED, "", "n1");
}

static inline void accept_loss(const char *node)
{
    bench_take(&b, (struct fact){.kind = FACT_REQUEST,
                                 .request = {VERB_FAILOVER, "web", node, "ann", "", 0, true}});
}

static inline void teardown(void)
{
    synchronous = 0;
    max_lag = 10;
    bench_close(&b);
}

#endif
