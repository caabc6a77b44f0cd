/* The actor monitors an instance with the agent that has started it. Neither agent exists here, so
 * the answer of the node names the one that was asked. */
#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/readiness.h"
#include "orchestrator/actor/remote_check.h"
#include "orchestrator/base/text.h"
#include "tests/harness/harness.h"
#include "tests/unit/observe_fixture.h"

#define LITERAL(text) ((char *)(uintptr_t)(text))

static void on_done(void *answer, const Ephor__RemoteCheckDone *done)
{
    text_format(answer, TEXT_SIZE, "%u %s", done->status, done->unasked);
}

static bool is_answered(void *answer)
{
    return *(const char *)answer != '\0';
}

/* What starts programs keeps one descriptor for the life of the loop. */
static bool has_program_ended(void *idle_fds)
{
    return count_fds() <= *(const int *)idle_fds + 1;
}

TEST(only_an_outdated_member_is_asked_with_its_former_agent, .rows = 2)
{
    static struct observe t;
    static struct actor actor;
    static struct actor_node node = {.actor = &actor, .phase = NODE_WARM, .is_local = true};
    char *words[] = {LITERAL("agent"), LITERAL("web"), LITERAL("ocf:test:Active")};
    char *former_words[] = {LITERAL("ocf:test:Former"), LITERAL("restart")}, answer[TEXT_SIZE] = "";
    Ephor__Action former = EPHOR__ACTION__INIT, *agents[] = {&former};
    Ephor__Roles roles = EPHOR__ROLES__INIT;
    Ephor__Check check = EPHOR__CHECK__INIT;
    uint32_t outdated = 1;
    observe_init(&t);
    int idle_fds = count_fds();
    actor.loop = t.context.loop;
    former.argv = former_words;
    former.n_argv = 2;
    roles.outdated_members = &outdated;
    roles.former_agents = agents;
    roles.n_outdated_members = roles.n_former_agents = 1;
    agent_roles_take(&actor, &roles);
    check.kind = EPHOR__CHECK_KIND__NODE_AGENT;
    check.target = (uint32_t)_i;
    check.timeout_ms = 10000;
    check.argv = words;
    check.n_argv = 3;
    remote_checks_ask(&node, &check, 1, on_done, answer);
    wait_until(t.context.loop, is_answered, answer, 10000);
    ck_assert_msg(strstr(answer, _i ? "ocf:test:Former" : "ocf:test:Active") != NULL, "%s", answer);
    remote_checks_cancel(&node);
    agent_roles_forget(&actor);
    wait_until(t.context.loop, has_program_ended, &idle_fds, 10000);
    observe_close(&t);
}
