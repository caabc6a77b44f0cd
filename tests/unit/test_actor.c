/* What the actor says and does not say: only a leader that is fresh decides that something was not
 * done, and of a node only the last word counts. Without nodes, quorum process and loop. */
#include "tests/harness/harness.h"
#include "tests/unit/actor_fixture.h"

TEST(test_only_a_fresh_leader_may_act)
{
    ck_assert(actor_may_act(&actor));
    actor.fresh_until_ms = now_mono_ms();
    ck_assert(!actor_may_act(&actor));
    actor.fresh_until_ms = now_mono_ms() + FRESH_MS;
    actor.is_leading = false;
    ck_assert(!actor_may_act(&actor));
    actor.is_leading = true;
    actor.term = TERM + 1; /* its orders have not come yet: an empty hold line would release all */
    ck_assert(!actor_may_act(&actor));
}

TEST(test_what_was_not_done_is_told_by_the_leader_alone)
{
    pending.deadline_ms = now_mono_ms() - 1;
    actor.fresh_until_ms = 0;
    commands_run(&actor);
    ck_assert_int_eq(told(), -1);
    actor.fresh_until_ms = now_mono_ms() + FRESH_MS;
    commands_run(&actor);
    ck_assert_int_eq(told(), EPHOR__RESULT__RESULT_TOO_LATE);
    commands_run(&actor);
    ck_assert_int_eq(told(), EPHOR__RESULT__RESULT_TOO_LATE); /* once */
}

TEST(test_what_may_have_begun_is_unknown_not_late)
{
    pending.deadline_ms = now_mono_ms() - 1;
    pending.is_sent = true;
    commands_run(&actor);
    ck_assert_int_eq(told(), EPHOR__RESULT__RESULT_UNKNOWN);
}

TEST(test_a_lost_connection_is_no_outcome)
{
    pending.is_sent = true;
    pending.since_ms = now_mono_ms() - LONG_AGO_MS;
    pending.lost_ms = now_mono_ms();
    commands_run(&actor);
    ck_assert_int_eq(told(), -1); /* the node is asked as soon as it can be */
    pending.lost_ms = now_mono_ms() - LONG_AGO_MS;
    commands_run(&actor);
    ck_assert_int_eq(told(), EPHOR__RESULT__RESULT_UNKNOWN);
}

TEST(test_a_node_that_cannot_be_reached_is_told_after_a_while)
{
    commands_run(&actor);
    ck_assert_int_eq(told(), -1);
    pending.since_ms = now_mono_ms() - LONG_AGO_MS;
    commands_run(&actor);
    ck_assert_int_eq(told(), EPHOR__RESULT__RESULT_UNREACHABLE);
}

TEST(test_only_the_last_word_on_a_node_waits)
{
    outbox_outcome(&actor, &pending, EPHOR__RESULT__RESULT_DONE, "");
    struct actor_node other = {.actor = &actor, .name = "n2"};
    outbox_reach(&node, false, "why");
    outbox_reach(&other, false, "why");
    node.guard = EPHOR__GUARD__GUARD_NFT;
    outbox_reach(&node, true, "");
    const struct report *first = actor.reports, *second = first->next, *third = second->next;
    ck_assert_int_eq(first->fact->body_case, EPHOR__FACT__BODY_OUTCOME);
    ck_assert_str_eq(second->fact->reach->node, "n2");
    ck_assert_str_eq(third->fact->reach->node, "n1");
    ck_assert(third->fact->reach->reachable);
    ck_assert_int_eq(third->fact->reach->guard, EPHOR__GUARD__GUARD_NFT);
    ck_assert_ptr_null(third->next);
}

/* Whatever an order has begun on this machine goes on, with its lock, as over SSH: the next order
 * must not run beside it. */
TEST(test_a_program_here_outlives_its_channel)
{
    static const struct channel_ops ops = {on_echo, on_echo};
    char dir[] = P_tmpdir "/ephor-actor-XXXXXX", fifo[64], program[96], word[8] = "";
    actor.loop = loop_new();
    ck_assert_ptr_nonnull(mkdtemp(dir));
    text_format(fifo, sizeof(fifo), "%s/fifo", dir);
    text_format(program, sizeof(program), "cat; echo ended >%s", fifo);
    ck_assert_int_eq(mkfifo(fifo, 0600), 0);
    channel_close(channel_open(actor.loop, NULL, "order", program, &ops, NULL));
    int fd = open(fifo, O_RDONLY);
    ck_assert_int_eq(read(fd, word, sizeof(word)), 6);
    close(fd);
    unlink(fifo);
    rmdir(dir);
}

static void run_until_it_ends(void)
{
    ASSERT_EVENTUALLY(actor.loop, actor.pending == NULL || actor.pending->program == NULL);
}

/* What it tells others must not stay half said because the next move begins. */
TEST(test_a_hook_that_nobody_waits_for_goes_on_to_its_end, .rows = 3)
{
    char *argv[] = {(char[]){"/bin/sh"}, (char[]){"-c"}, (char[]){"exit 3"}};
    Ephor__Order order = EPHOR__ORDER__INIT;
    bool is_after = _i == 1, goes_on = _i > 0;
    order.kind = is_after ? EPHOR__ORDER_KIND__AFTER : EPHOR__ORDER_KIND__BEFORE;
    order.beside = _i == 2;
    order.id = pending.id;
    order.node = pending.node;
    order.service = pending.service;
    order.argv = argv;
    order.n_argv = 3;
    order.left_ms = order.timeout_ms = FRESH_MS;
    actor.loop = loop_new();
    actor.pending = NULL;
    owe(&order);
    ck_assert_ptr_nonnull(actor.pending->program);
    ck_assert_int_eq(told(), order.beside ? EPHOR__RESULT__RESULT_DONE : -1);
    outbox_close(&actor);
    owe(NULL);
    ck_assert_int_eq(actor.pending != NULL, goes_on);
    run_until_it_ends();
    ck_assert_int_eq(told(), goes_on ? EPHOR__RESULT__RESULT_FAILED : -1);
    owe(NULL);
    ck_assert_ptr_null(actor.pending);
}

/* The node may have been switched off by the next leader, and be back. */
TEST(test_who_leads_no_more_tells_no_further_device, .rows = 2)
{
    Ephor__Fence devices[2], *fences[] = {&devices[0], &devices[1]};
    Ephor__Order order = EPHOR__ORDER__INIT;
    char *agents[] = {(char[]){"/bin/false"}, (char[]){"/bin/true"}};
    for (int i = 0; i < 2; i++) {
        ephor__fence__init(&devices[i]);
        devices[i].agent = devices[i].name = agents[i];
        devices[i].timeout_ms = FRESH_MS;
        devices[i].reboots = true;
    }
    order.kind = EPHOR__ORDER_KIND__FENCE;
    order.id = pending.id;
    order.node = pending.node;
    order.fences = fences;
    order.n_fences = 2;
    order.left_ms = order.timeout_ms = FRESH_MS;
    actor.loop = loop_new();
    actor.pending = NULL;
    owe(&order);
    actor.is_leading = _i == 1;
    run_until_it_ends();
    ck_assert_int_eq(told(), actor.is_leading ? EPHOR__RESULT__RESULT_DONE : -1);
    owe(NULL);
}

/* What each agent lists among its actions, and whether its "off" counts though "status" fails. */
TEST(test_off_counts_where_there_is_no_status, .rows = 4)
{
    static const struct {
        const char *agent, *actions;
        Ephor__Result result;
    } rows[] = {
        {"fence_kdump", "<actions><action name=\"off\" /></actions>", EPHOR__RESULT__RESULT_DONE},
        {"fence_bmc", "<actions><action name=\"status\" /></actions>",
         EPHOR__RESULT__RESULT_FAILED},
        {"fence_odd", "", EPHOR__RESULT__RESULT_FAILED},
        {"fence_heuristics_ping", "<actions></actions>", EPHOR__RESULT__RESULT_FAILED},
    };
    char dir[] = P_tmpdir "/ephor-actor-XXXXXX", path[96];
    Ephor__Fence device = EPHOR__FENCE__INIT, *fences[] = {&device};
    Ephor__Order order = EPHOR__ORDER__INIT;
    ck_assert_ptr_nonnull(mkdtemp(dir));
    text_format(path, sizeof(path), "%s/%s", dir, rows[_i].agent);
    FILE *file = fopen(path, "w");
    fprintf(file,
            "#!/bin/sh\nread -r action\ncase $action in\n*=off) ;;\n*=metadata) echo '%s' ;;\n"
            "*) exit 1 ;;\nesac\n",
            rows[_i].actions);
    ck_assert_int_eq(fchmod(fileno(file), 0755), 0);
    fclose(file);
    device.agent = device.name = path;
    device.timeout_ms = FRESH_MS;
    order.kind = EPHOR__ORDER_KIND__FENCE;
    order.id = pending.id;
    order.node = pending.node;
    order.fences = fences;
    order.n_fences = 1;
    order.left_ms = order.timeout_ms = FRESH_MS;
    actor.loop = loop_new();
    actor.pending = NULL;
    owe(&order);
    run_until_it_ends();
    ck_assert_int_eq(told(), rows[_i].result);
    owe(NULL);
    unlink(path);
    rmdir(dir);
}

/* ---- readiness: a node that is this machine, asked with the real program */

static Ephor__Service web = EPHOR__SERVICE__INIT;
static Ephor__Vip *web_vips[SHELL_ADDRESSES_MAX + 1];
static size_t web_vip_count;

static void adopt_program(char *program)
{
    static Ephor__Node n1 = EPHOR__NODE__INIT, n2 = EPHOR__NODE__INIT, *nodes[] = {&n1, &n2};
    static Ephor__Service *services[] = {&web};
    static Ephor__Member on_n2 = EPHOR__MEMBER__INIT, on_n1 = EPHOR__MEMBER__INIT;
    static Ephor__Member *members[] = {&on_n2, &on_n1};
    static Ephor__Action restart = EPHOR__ACTION__INIT;
    static char *argv[] = {NULL, (char *)(uintptr_t)"two words"};
    Ephor__Policy policy = EPHOR__POLICY__INIT;
    n1.name = (char *)(uintptr_t)"n1";
    n2.name = (char *)(uintptr_t)"n2";
    web.name = (char *)(uintptr_t)"web";
    on_n2.node = 1;
    argv[0] = program;
    restart.argv = argv;
    restart.n_argv = 2;
    web.restart = &restart;
    policy.nodes = nodes;
    policy.n_nodes = 2;
    policy.services = services;
    policy.n_services = 1;
    policy.members = members;
    policy.n_members = 2;
    policy.vips = web_vips;
    policy.n_vips = web_vip_count;
    ProtobufCBinaryData bytes = {.len = ephor__policy__get_packed_size(&policy)};
    bytes.data = malloc(bytes.len + 1);
    ephor__policy__pack(&policy, bytes.data);
    struct policy_counts counts;
    Ephor__Policy *few = policy_unpack_few(&bytes, &counts);
    readiness_adopt(&actor, few, shared_bytes_new(&bytes), counts.members);
    free(bytes.data);
}

static bool has_reported(void *data)
{
    (void)data;
    readiness_run(&actor);
    return actor.reports != NULL;
}

/* What is told next about web on n1. */
static const char *next_ready(void)
{
    static char text[TEXT_SIZE];
    ck_assert(wait_until(actor.loop, has_reported, NULL, PATIENCE_MS));
    const Ephor__Fact *fact = actor.reports->fact;
    ck_assert_int_eq(fact->body_case, EPHOR__FACT__BODY_READY);
    ck_assert_str_eq(fact->ready->node, "n1");
    ck_assert_uint_eq(fact->ready->n_members, 1);
    ck_assert_str_eq(fact->ready->members[0]->service, "web");
    text_copy(text, sizeof(text), fact->ready->members[0]->text);
    return text;
}

static void open_readiness(const char *program)
{
    actor.loop = loop_new();
    actor.pending = NULL;
    node.phase = NODE_OPEN;
    adopt_program((char *)(uintptr_t)program);
}

/* Its members are on n2 and n1; it is active on n1, which is node 0. */
TEST(test_resource_agents_are_expected_to_know_their_role)
{
    Ephor__Action promote = EPHOR__ACTION__INIT;
    char *agent[] = {(char[]){"ocf:x:db"}, (char[]){"promote"}};
    uint32_t service = 0, nodes[] = {0, 1};
    Ephor__Roles roles = EPHOR__ROLES__INIT;
    roles.services = &service;
    roles.nodes = nodes;
    roles.n_services = roles.n_nodes = 1;
    promote.argv = agent;
    promote.n_argv = 2;
    web.promote = &promote;
    adopt_program((char *)(uintptr_t)"/bin/sh");
    ck_assert_int_eq(agent_role_of(&actor, 1), EPHOR__AGENT_ROLE__ROLE_ANY); /* not known yet */
    agent_roles_take(&actor, &roles);
    ck_assert_int_eq(agent_role_of(&actor, 0), EPHOR__AGENT_ROLE__ROLE_STANDBY);
    ck_assert_int_eq(agent_role_of(&actor, 1), EPHOR__AGENT_ROLE__ROLE_PROMOTED);
    ck_assert_int_eq(agent_role_of(&actor, 2), EPHOR__AGENT_ROLE__ROLE_ANY); /* no such member */
    agent_role_note(&actor, 1, 8);
    agent_role_note(&actor, 0, 8);
    ck_assert_int_eq(agent_role_of(&actor, 1), EPHOR__AGENT_ROLE__ROLE_STILL_PROMOTED);
    roles.nodes = nodes + 1; /* it has moved */
    agent_roles_take(&actor, &roles);
    ck_assert_int_eq(agent_role_of(&actor, 0), EPHOR__AGENT_ROLE__ROLE_PROMOTED);
    ck_assert_int_eq(agent_role_of(&actor, 1), EPHOR__AGENT_ROLE__ROLE_STANDBY);
    roles.telling = &service; /* The log remembers what an earlier actor has seen. */
    roles.n_telling = 1;
    agent_roles_take(&actor, &roles);
    ck_assert_int_eq(agent_role_of(&actor, 0), EPHOR__AGENT_ROLE__ROLE_STILL_PROMOTED);
    web.run = EPHOR__RUN_MODE__ACTIVE_ONLY;
    adopt_program((char *)(uintptr_t)"/bin/sh");
    agent_roles_take(&actor, &roles);
    ck_assert_int_eq(agent_role_of(&actor, 0), EPHOR__AGENT_ROLE__ROLE_ANY);
    ck_assert_int_eq(agent_role_of(&actor, 1), EPHOR__AGENT_ROLE__ROLE_STOPPED);
    readiness_adopt(&actor, NULL, NULL, 0);
    web = (Ephor__Service)EPHOR__SERVICE__INIT;
}

TEST(test_a_node_tells_whether_its_members_are_ready)
{
    open_readiness("/bin/sh");
    ck_assert_str_eq(next_ready(), "");
    adopt_program((char *)(uintptr_t)"/no/such program");
    outbox_close(&actor);
    ck_assert_str_eq(next_ready(), "there is no program /no/such program");
    readiness_adopt(&actor, NULL, NULL, 0);
}

TEST(test_readiness_is_told_when_it_changes)
{
    open_readiness("/bin/sh");
    ck_assert_str_eq(next_ready(), "");
    ck_assert_int_gt(node.inquiry.due_ms, now_mono_ms() + LONG_AGO_MS); /* after a while */
    node.inquiry.due_ms = 1;
    readiness_run(&actor);
    ck_assert(!node.inquiry.is_open); /* what was told before is not in the log yet */
    outbox_close(&actor);
    readiness_run(&actor);
    ck_assert(node.inquiry.is_open);
    actor.findings[1].text = strdup("it was not before");
    ck_assert_str_eq(next_ready(), "");
    outbox_close(&actor);
    readiness_restart(&actor); /* this controller leads anew */
    ck_assert_str_eq(next_ready(), "");
    readiness_adopt(&actor, NULL, NULL, 0);
}

/* The advice is reported with the node's reachability, and never as a finding about a member. */
TEST(test_readiness_recommends_the_program_for_many_addresses, .rows = 3)
{
    Ephor__Vip vip = EPHOR__VIP__INIT;
    vip.address = (char[]){"192.0.2.1"};
    vip.interface = (char[]){"absent0"};
    for (web_vip_count = 0; web_vip_count < SHELL_ADDRESSES_MAX + (_i > 0); web_vip_count++)
        web_vips[web_vip_count] = &vip;
    node.has_program = _i == 2;
    node.guard = EPHOR__GUARD__GUARD_NFT;
    node.told = REACH_TOLD_UP;
    open_readiness("/bin/sh");
    ck_assert_ptr_null(strstr(next_ready(), "ephor-node"));
    ck_assert_int_eq(actor.reports->next != NULL, _i == 1);
    if (_i == 1) {
        const Ephor__Reach *reach = actor.reports->next->fact->reach;
        ck_assert(reach->reachable);
        ck_assert_str_eq(reach->text, "it may hold 201 addresses, but the shell script suits up to "
                                      "200; install ephor-node there");
    }
    web_vip_count = 0;
    readiness_adopt(&actor, NULL, NULL, 0);
}

TEST(test_readiness_is_the_leaders_business)
{
    open_readiness("/bin/sh");
    node.inquiry.due_ms = 1;
    node.phase = NODE_WARM;
    readiness_run(&actor);
    ck_assert(!node.inquiry.is_open);
    node.phase = NODE_OPEN;
    node.inquiry.due_ms = 1;
    readiness_run(&actor);
    ck_assert(node.inquiry.is_open);
    readiness_adopt(&actor, NULL, NULL, 0);
}

/* Whatever it was before. */
TEST(test_nobody_connects_to_a_node_that_is_only_looked_at)
{
    Ephor__Policy policy = EPHOR__POLICY__INIT;
    Ephor__Node seen = EPHOR__NODE__INIT, local = EPHOR__NODE__INIT;
    Ephor__Node *nodes[] = {&seen, &local};
    char names[2][8] = {"printer", "here"};
    actor.nodes = NULL;
    actor.loop = loop_new();
    ck_assert_ptr_nonnull(actor.loop);
    seen.name = names[0];
    local.name = names[1];
    local.transport = EPHOR__TRANSPORT__LOCAL;
    policy.nodes = nodes;
    policy.n_nodes = 2;
    nodes_adopt(&actor, &policy);
    ck_assert_ptr_nonnull(actor_find_node(&actor, "printer"));
    ck_assert_ptr_nonnull(actor_find_node(&actor, "here"));
    seen.transport = EPHOR__TRANSPORT__TRANSPORT_NONE;
    nodes_adopt(&actor, &policy);
    ck_assert_ptr_null(actor_find_node(&actor, "printer"));
    ck_assert_ptr_nonnull(actor_find_node(&actor, "here"));
    nodes_close(&actor);
    loop_free(actor.loop);
}

SUITE(.setup = set_up, .teardown = tear_down);
