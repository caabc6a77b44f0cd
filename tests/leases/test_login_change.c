/* NO-HARM: the actor refuses a policy whose SSH login could not extend the leases of a node. */
#include "actions/channel.h"
#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/login_test.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/machine/policy/policy_logins.h"
#include "orchestrator/proto/message_copy.h"
#include "tests/harness/clock.h"
#include "tests/harness/harness.h"
#include "tests/harness/wrapped.h"

#include <stdlib.h>
#include <string.h>

WRAPPED(ssh_connect);
WRAPPED(ssh_free);
WRAPPED(channel_open);
WRAPPED(channel_send);
WRAPPED(channel_close);
WRAPPED(link_send);

enum login { UNTRIED, WORKS, UNREADY, DENIED, SILENT };

static const struct change {
    enum login new_login, old_login;
    bool is_refused;
    bool is_same_user, has_no_session;
} changes[] = {
    {WORKS, UNTRIED, .is_refused = false},
    {DENIED, UNTRIED, .is_refused = true},
    {SILENT, UNTRIED, .is_refused = true},
    {UNREADY, WORKS, .is_refused = true},
    {UNREADY, SILENT, .is_refused = true},
    {UNREADY, UNREADY, .is_refused = false},
    {UNTRIED, UNTRIED, false, .is_same_user = true},
    {UNTRIED, UNTRIED, false, .has_no_session = true},
};

static const struct change *row;
static enum login login;
static int results;

SUITE(.setup = clock_use_virtual);

struct ssh *__wrap_ssh_connect(struct loop *loop, const struct ssh_params *params,
                               const struct ssh_ops *ops, void *data)
{
    (void)loop;
    login = strcmp(params->user, "new") == 0 ? row->new_login : row->old_login;
    ck_assert_int_ne(login, UNTRIED);
    if (login == DENIED)
        ops->on_close(data, ERR_DENIED, "the key is not accepted");
    else if (login != SILENT)
        ops->on_ready(data);
    return data;
}

void __wrap_ssh_free(struct ssh *ssh)
{
    (void)ssh;
}

struct channel *__wrap_channel_open(struct loop *loop, struct ssh *ssh, const char *name,
                                    const char *program, const struct channel_ops *ops, void *data)
{
    (void)loop, (void)ssh, (void)name, (void)program;
    ops->on_line(data, login == WORKS ? "ready" : "unready it may not add addresses");
    return data;
}

bool __wrap_channel_send(struct channel *channel, const char *line)
{
    (void)channel, (void)line;
    return true;
}

void __wrap_channel_close(struct channel *channel)
{
    (void)channel;
}

void __wrap_link_send(struct link *link, const Ephor__Message *m, int fd)
{
    (void)link, (void)fd;
    ck_assert_int_eq(m->login_result->refusal[0] != '\0', row->is_refused);
    results++;
}

TEST(a_login_that_is_worse_than_the_active_one_is_refused, .rows = COUNT_OF(changes))
{
    char old_user[] = "old", new_user[] = "new";
    Ephor__Node settings = EPHOR__NODE__INIT, *nodes[] = {&settings};
    Ephor__Policy policy = EPHOR__POLICY__INIT;
    Ephor__LoginTest request = EPHOR__LOGIN_TEST__INIT;
    struct identity identity = {.key_size = 1};
    struct actor_node node = {.name = "n1"};
    struct actor actor = {.nodes = &node, .policy = &policy, .identities = &identity};
    row = &changes[_i];
    if (!row->has_no_session)
        node.phase = NODE_WARM;
    policy.nodes = nodes, policy.n_nodes = 1;
    settings.name = node.name;
    settings.transport = EPHOR__TRANSPORT__SSH;
    settings.user = row->is_same_user ? old_user : new_user;
    request.policy = message_to_bytes(&policy);
    settings.user = old_user;
    login_test_start(&actor, EPHOR__ROLE__QUORUM, &request, -1);
    for (int ms = 0; ms < LOGIN_TEST_MS; ms += 100) {
        login_tests_run(&actor);
        clock_advance(100);
    }
    ck_assert_int_eq(results, 1);
    free(request.policy.data);
}
