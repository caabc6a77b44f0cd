/* Any lines as answers of a node to the checks that it was asked: the actor's end tells each
 * checker once, within its limits, and what the figures are taken for is text. Channels and links
 * are played. The first byte says of which figure. */
#include "checks/agent.h"
#include "checks/figure.h"
#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/agent_scores.h"
#include "orchestrator/actor/beat.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/actor/readiness.h"
#include "orchestrator/actor/remote_check.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { ASKED = 3, OUT_MAX = 64 << 10, POLICY_SIZE = 512 };

static struct played { /* one input's world */
    const struct channel_ops *ops;
    void *channel_data;
    const struct link_ops *link_ops;
    void *link_data;
    Ephor__Check check;
    int told[ASKED + 1];
    int64_t now_ms;
} world;

const char channel_check_program[] = "";

/* ---------------------------------------------------------------- what is played */

int64_t now_mono_ms(void)
{
    return world.now_ms;
}

int64_t now_mono_us(void)
{
    return world.now_ms * 1000;
}

struct actor_node *actor_find_node(const struct actor *actor, const char *name)
{
    (void)name;
    return actor->nodes;
}

void beat_resume(struct actor *unused)
{
    (void)unused;
}

struct channel *channel_open(struct loop *loop, struct ssh *ssh, const char *name,
                             const char *program, const struct channel_ops *ops, void *data)
{
    (void)loop, (void)ssh, (void)name, (void)program;
    world.ops = ops;
    world.channel_data = data;
    return (struct channel *)&world;
}

bool channel_send(struct channel *channel, const char *line)
{
    return channel != NULL && strlen(line) < CHANNEL_LINE_MAX;
}

void channel_close(struct channel *channel)
{
    if (channel != NULL)
        world.ops = NULL;
}

struct link *link_new(struct loop *loop, int fd, const struct link_ops *ops, void *data)
{
    (void)loop, (void)fd;
    world.link_ops = ops;
    world.link_data = data;
    return (struct link *)&world;
}

void link_free(struct link *link)
{
    (void)link;
}

Ephor__AgentRole agent_role_of(const struct actor *actor, size_t member)
{
    return (Ephor__AgentRole)((member + actor->question_count) % 5);
}

const Ephor__Action *agent_find_former(const struct actor *actor, size_t member)
{
    (void)actor, (void)member;
    return NULL;
}

void agent_role_note(struct actor *actor, size_t member, int status)
{
    (void)actor, (void)member, (void)status;
}

bool agent_scores_prepare(struct actor_node *node, size_t member)
{
    (void)node, (void)member;
    return true;
}

void agent_scores_read(struct actor_node *node, size_t member, const char *text)
{
    (void)node, (void)member, (void)text;
}

void agent_scores_note_role(struct actor *actor, size_t member)
{
    (void)actor, (void)member;
}

void fence_devices_run(struct actor *actor)
{
    (void)actor;
}

void fence_devices_close(struct actor *actor)
{
    (void)actor;
}

static void see(const struct observation *o)
{
    char clean[RESULTS_OUTPUT_SIZE];
    text_sanitize(clean, sizeof(clean), o->output, strlen(o->output));
    if (o->state > EPHOR__STATE__STATE_UNKNOWN || o->output[0] == '\0' ||
        strcmp(clean, o->output) != 0)
        abort();
}

static void judge(const Ephor__RemoteCheckDone *done)
{
    struct observation o = {.state = EPHOR__STATE__STATE_OK};
    struct exec_result result = {.code = (int)done->status,
                                 .out = done->out.len == 0 ? "" : (const char *)done->out.data,
                                 .out_size = done->out.len == 0 ? 0 : done->out.len - 1,
                                 .err = done->err.len == 0 ? "" : (const char *)done->err.data,
                                 .err_size = done->err.len == 0 ? 0 : done->err.len - 1};
    figure_judge(&world.check, &result, &o);
    see(&o);
    agent_judge(&result, done->role, &o);
    see(&o);
}

void link_send(struct link *link, const Ephor__Message *m, int fd)
{
    const Ephor__RemoteCheckDone *done = m->remote_check_done;
    if (link == NULL || fd != -1 || m->body_case != EPHOR__MESSAGE__BODY_REMOTE_CHECK_DONE ||
        done->number == 0 || done->number > ASKED || world.told[done->number]++ > 0 ||
        done->out.len > OUT_MAX + 1 || done->err.len > OUT_MAX)
        abort();
    if (done->unasked[0] == '\0')
        judge(done);
}

/* ---------------------------------------------------------------- an input */

static void ask(struct actor *actor)
{
    static char *const words[][3] = {
        {(char *)(uintptr_t)"load"},
        {(char *)(uintptr_t)"memory"},
        {(char *)(uintptr_t)"disk", (char *)(uintptr_t)"/", (char *)(uintptr_t)"/var"},
        {(char *)(uintptr_t)"process", (char *)(uintptr_t)"x"},
        {(char *)(uintptr_t)"file", (char *)(uintptr_t)"/x"},
        {(char *)(uintptr_t)"host", (char *)(uintptr_t)"/x*"}};
    static const size_t counts[] = {1, 1, 3, 2, 2, 2};
    size_t which = (size_t)actor->session % 6;
    Ephor__RemoteCheck remote_check = EPHOR__REMOTE_CHECK__INIT;
    Ephor__Message m = EPHOR__MESSAGE__INIT;
    world.check.argv = (char **)(uintptr_t)words[which];
    world.check.n_argv = counts[which];
    if (ephor__policy__get_packed_size(actor->policy) > POLICY_SIZE)
        abort();
    actor->policy_bytes.len = ephor__policy__pack(actor->policy, actor->policy_bytes.data);
    remote_checks_adopt(actor);
    remote_checks_add_checker(actor, 0, -1);
    remote_check.question = policy_question_hash(&world.check);
    m.body_case = EPHOR__MESSAGE__BODY_REMOTE_CHECK;
    m.remote_check = &remote_check;
    for (remote_check.number = 1; remote_check.number <= ASKED; remote_check.number++)
        world.link_ops->on_message(world.link_data, &m, -1);
}

/* As a channel gives them. A line "t" lets time pass. */
static void give_lines(struct actor *actor, const uint8_t *data, size_t size)
{
    char line[CHANNEL_LINE_MAX + 1];
    while (size > 0) {
        const uint8_t *end = memchr(data, '\n', size);
        size_t piece = end == NULL ? size : (size_t)(end - data);
        size_t kept = piece < CHANNEL_LINE_MAX ? piece : CHANNEL_LINE_MAX;
        memcpy(line, data, kept);
        line[kept] = '\0';
        if (strcmp(line, "t") == 0) {
            world.now_ms += 700;
            remote_checks_run(actor);
        } else if (world.ops != NULL) {
            world.ops->on_line(world.channel_data, line);
        }
        piece += end != NULL;
        data += piece;
        size -= piece;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    Ephor__Node policy_node = EPHOR__NODE__INIT;
    Ephor__Policy policy = EPHOR__POLICY__INIT;
    Ephor__Node *nodes[] = {&policy_node};
    Ephor__Check *checks[] = {&world.check};
    char *params[] = {(char *)(uintptr_t)"warning=10", (char *)(uintptr_t)"critical=@20:1e3"};
    struct actor_node node = {.phase = NODE_WARM};
    uint8_t policy_bytes[POLICY_SIZE];
    struct actor actor = {
        .nodes = &node, .policy = &policy, .policy_bytes = {.data = policy_bytes}};
    if (size == 0)
        return 0;
    log_init("fuzz", LOG_LEVEL_ERROR);
    memset(&world, 0, sizeof(world));
    ephor__check__init(&world.check);
    world.now_ms = 1000;
    world.check.id = (char *)(uintptr_t)"node/n/figure";
    world.check.kind = EPHOR__CHECK_KIND__NODE_FIGURE;
    world.check.scope = EPHOR__SCOPE__NODE;
    world.check.timeout_ms = 1000;
    world.check.params = params;
    world.check.n_params = 2;
    policy.nodes = nodes;
    policy.checks = checks;
    policy.n_nodes = policy.n_checks = 1;
    node.actor = &actor;
    actor.session = data[0];
    ask(&actor);
    give_lines(&actor, data + 1, size - 1);
    remote_checks_cancel(&node);
    remote_checks_close(&actor);
    for (int i = 1; i <= ASKED; i++)
        if (world.told[i] != 1)
            abort();
    return 0;
}
