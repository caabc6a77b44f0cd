/* Sessions with nodes, and the programs that run over them. A session is a TCP connection: bytes go
 * in order, wait in its queues while the path is cut, and arrive late rather than never, also after
 * the one who sent them has closed or died. Only after a long cut, or when the node was booted
 * anew, is it broken. */
#include "actions/channel.h"

#include "orchestrator/actor/fresh_logins.h"
#include "orchestrator/base/text.h"
#include "tests/sim/whole_check.h"
#include "tests/sim/whole_model.h"
#include "tests/sim/whole_switching.h"

#include <stdlib.h>
#include <string.h>

enum {
    AGAIN_MIN_US = 200000, /* retransmission */
    AGAIN_MAX_US = 3000000,
    LINEAR_US = 5 * AGAIN_MIN_US,
    PATIENCE_US = 15000000,
    CHANNELS_MAX = 32, /* of one session */
};

const char channel_lease_program[] = "lease";
const char channel_start_program[] = "start";
const char channel_watch_program[] = "watch";
const char channel_order_program[] = "order";
const char channel_ready_program[] = "ready";
const char channel_roll_program[] = "roll";
const char channel_check_program[] = "check"; /* for positions or monitors */

enum item_kind { ITEM_BEGIN, ITEM_LINE, ITEM_END };

struct item {
    struct item *next;
    enum item_kind kind;
    int64_t due_us;
    char text[];
};

struct pipe { /* one way of a channel */
    struct channel *channel;
    bool is_up; /* to the node */
    struct item *first, *last;
    bool is_moving;
    int64_t again_us, blocked_us; /* since when; 0: it is not */
};

struct ssh {
    struct process *process;
    struct whole_node *node;
    uint32_t node_life;
    const struct ssh_ops *ops;
    void *data;
    int64_t redial_us, give_up_us;
    bool is_open; /* the actor has it */
    bool is_dialing, is_ready, is_broken;
    struct channel *channels[CHANNELS_MAX];
    uint32_t channel_count;
};

struct channel {
    struct ssh *ssh;
    const char *program;
    const struct channel_ops *ops;
    void *data;
    bool is_open;  /* the actor has it */
    bool is_alive; /* its program runs */
    struct whole_command *command;
    struct whole_shell *shell;
    struct whole_holder *holder;
    struct whole_roll *roll;
    struct whole_inquiry inquiry;
    enum { LINKS_NOT_ASKED, LINKS_NOT_TOLD, LINKS_WERE_UP, LINKS_WERE_DOWN } links;
    struct pipe up, down;
};

static struct whole *whole_of(const struct ssh *ssh)
{
    return ssh->process->whole;
}

static bool is_cut(const struct ssh *ssh, bool is_up)
{
    return ssh->node->is_ssh_cut || whole_path_is_cut(ssh->process->controller, ssh->node, is_up);
}

static int64_t path_us(const struct ssh *ssh)
{
    struct whole *whole = whole_of(ssh);
    int64_t us = whole->profile.path_us + sim_between(&whole->world->random, 0, 500);
    if (sim_percent(&whole->world->random, 3) && !whole->is_responsive)
        us += sim_between(&whole->world->random, 0, 400000);
    return us;
}

/* ---- the end of a session */

static void end_channel(struct channel *channel, const char *text)
{
    if (!channel->is_open)
        return;
    channel->is_open = false;
    channel->ops->on_end(channel->data, text);
}

static void on_broken(struct whole_call *call)
{
    struct ssh *ssh = call->data;
    for (uint32_t i = 0; i < ssh->channel_count && ssh->is_open; i++)
        end_channel(ssh->channels[i], "the connection was lost");
    if (!ssh->is_open)
        return;
    ssh->is_open = false;
    ssh->ops->on_close(ssh->data, ERR_IO, "the connection was lost");
}

static void break_session(struct ssh *ssh)
{
    if (ssh->is_broken)
        return;
    ssh->is_broken = true;
    for (uint32_t i = 0; i < ssh->channel_count; i++)
        ssh->channels[i]->is_alive = false;
    whole_call_in(whole_of(ssh), 0, ssh->process, NULL, on_broken, ssh);
}

/* ---- pipes */

static void on_move(struct whole_call *call);

static void move_in(struct pipe *pipe, int64_t delay_us)
{
    struct ssh *ssh = pipe->channel->ssh;
    pipe->is_moving = true;
    whole_call_in(whole_of(ssh), delay_us, pipe->is_up ? NULL : ssh->process, NULL, on_move, pipe);
}

static void put(struct pipe *pipe, enum item_kind kind, const char *text)
{
    struct whole *whole = whole_of(pipe->channel->ssh);
    size_t size = strlen(text) + 1;
    struct item *item = whole_alloc(whole, sizeof(*item) + size);
    memcpy(item->text, text, size);
    item->kind = kind;
    item->due_us = whole->world->now_us + path_us(pipe->channel->ssh);
    if (pipe->first == NULL)
        pipe->first = item;
    else
        pipe->last->next = item;
    pipe->last = item;
    if (!pipe->is_moving)
        move_in(pipe, item->due_us - whole->world->now_us);
}

static void begin_program(struct channel *channel)
{
    struct whole_node *node = channel->ssh->node;
    channel->is_alive = true;
    if (channel->program == channel_lease_program &&
        (node->has_program || node->whole->crowd != NULL))
        channel->holder = whole_holder_begin(node, channel);
    else if (channel->program == channel_lease_program)
        channel->shell = whole_lease_begin(node, channel);
    else if (channel->program == channel_roll_program)
        channel->roll = whole_roll_begin(node, channel);
    else if (channel->program == channel_check_program)
        whole_channel_tell(channel, "ready");
    else if (channel->program != channel_ready_program)
        channel->command = whole_command_begin(node, channel);
}

/* Both programs of a node look at its links whenever a line comes. */
static void report_links(struct channel *channel)
{
    bool is_up = whole_machine_has_carrier(channel->ssh->node);
    if (channel->links == LINKS_NOT_ASKED || !channel->is_alive ||
        channel->links == (is_up ? LINKS_WERE_UP : LINKS_WERE_DOWN))
        return;
    channel->links = is_up ? LINKS_WERE_UP : LINKS_WERE_DOWN;
    whole_channel_tell(channel, is_up ? "links eth0,up,02" : "links eth0,down,02");
}

static void take_up(struct channel *channel, const struct item *item)
{
    if (item->kind == ITEM_BEGIN)
        begin_program(channel);
    else if (!channel->is_alive)
        return;
    else if (item->kind == ITEM_END)
        channel->is_alive = false;
    else if ((channel->holder != NULL || channel->shell != NULL) &&
             strncmp(item->text, "links ", 6) == 0)
        channel->links = LINKS_NOT_TOLD;
    else if (channel->holder != NULL)
        whole_holder_line(channel->holder, item->text);
    else if (channel->shell != NULL)
        whole_lease_line(channel->shell, item->text);
    else if (channel->roll != NULL)
        whole_roll_line(channel->roll, item->text);
    else if (channel->program == channel_ready_program)
        whole_ready_line(channel->ssh->node, channel, &channel->inquiry, item->text);
    else if (channel->program == channel_check_program)
        whole_of(channel->ssh)
            ->model->read_check_line(channel->ssh->node, channel, &channel->inquiry, item->text);
    else
        whole_command_line(channel->command, item->text);
    report_links(channel);
}

static void take_down(struct channel *channel, const struct item *item)
{
    if (!channel->is_open)
        return;
    if (item->kind == ITEM_END)
        end_channel(channel, "its program ended");
    else
        channel->ops->on_line(channel->data, item->text);
}

/* TCP sends again, each time later. True: it is of no use any more. */
static bool wait_for_path(struct pipe *pipe)
{
    struct ssh *ssh = pipe->channel->ssh;
    struct whole *whole = whole_of(ssh);
    if (pipe->blocked_us == 0) {
        pipe->blocked_us = whole->world->now_us;
        pipe->again_us = AGAIN_MIN_US;
    }
    if (whole->world->now_us - pipe->blocked_us > PATIENCE_US) {
        pipe->first = NULL;
        break_session(ssh);
        return true;
    }
    move_in(pipe, sim_between(&whole->world->random, pipe->again_us / 2, pipe->again_us));
    /* The controller's socket has linear timeouts (sys/net/tcp_prompt.h), which safety must not
     * need. */
    if (whole->is_responsive && pipe->is_up && whole->world->now_us - pipe->blocked_us < LINEAR_US)
        return false;
    pipe->again_us = pipe->again_us * 2 > AGAIN_MAX_US ? AGAIN_MAX_US : pipe->again_us * 2;
    return false;
}

static void on_move(struct whole_call *call)
{
    struct pipe *pipe = call->data;
    struct ssh *ssh = pipe->channel->ssh;
    struct whole_node *node = ssh->node;
    struct whole *whole = call->whole;
    pipe->is_moving = false;
    if (ssh->is_broken)
        return;
    bool is_away = pipe->is_up && (node->is_down || node->is_paused);
    bool is_lost = pipe->is_up && node->ssh_loss_percent > 0 &&
                   sim_percent(&whole->world->random, node->ssh_loss_percent);
    if (is_cut(ssh, pipe->is_up) || is_away || is_lost) {
        wait_for_path(pipe);
        return;
    }
    if (pipe->is_up && node->life != ssh->node_life) { /* it knows of no such connection */
        pipe->first = NULL;
        if (!is_cut(ssh, false))
            break_session(ssh);
        return;
    }
    pipe->blocked_us = 0;
    while (pipe->first != NULL && pipe->first->due_us <= whole->world->now_us && !ssh->is_broken) {
        struct item *item = pipe->first;
        pipe->first = item->next;
        if (pipe->is_up)
            take_up(pipe->channel, item);
        else
            take_down(pipe->channel, item);
    }
    if (pipe->first != NULL && !pipe->is_moving)
        move_in(pipe, pipe->first->due_us - whole->world->now_us);
}

/* ---- the interface of the actor */

static bool answers(const struct ssh *ssh)
{
    return !is_cut(ssh, true) && !is_cut(ssh, false) && !ssh->node->is_down &&
           !ssh->node->is_paused;
}

static void on_connect(struct whole_call *call)
{
    struct ssh *ssh = call->data;
    struct whole_node *node = ssh->node;
    if (!ssh->is_open)
        return;
    if (!answers(ssh)) {
        ssh->is_open = false;
        ssh->ops->on_close(ssh->data, ERR_TIMEOUT, "no connection in time");
        return;
    }
    ssh->is_ready = true;
    ssh->node_life = node->life;
    ssh->ops->on_ready(ssh->data);
}

/* The kernel's own repetitions of a SYN are left out. */
static void dial(struct ssh *ssh);

static void on_redial(struct whole_call *call)
{
    struct ssh *ssh = call->data;
    if (ssh->is_open)
        dial(ssh);
}

static void dial(struct ssh *ssh)
{
    struct whole *whole = whole_of(ssh);
    int64_t left_us = ssh->give_up_us - whole->world->now_us;
    ssh->is_dialing = !answers(ssh);
    if (!ssh->is_dialing)
        whole_call_in(whole, 8 * path_us(ssh), ssh->process, NULL, on_connect, ssh);
    else if (ssh->redial_us > 0 && ssh->redial_us < left_us)
        whole_call_in(whole, ssh->redial_us, ssh->process, NULL, on_redial, ssh);
    else
        whole_call_in(whole, left_us > 0 ? left_us : 0, ssh->process, NULL, on_connect, ssh);
}

struct ssh *ssh_connect(struct loop *loop, const struct ssh_params *params,
                        const struct ssh_ops *ops, void *data)
{
    struct process *process = (struct process *)loop;
    struct ssh *ssh = whole_alloc(process->whole, sizeof(*ssh));
    ssh->process = process;
    ssh->node = &process->whole->nodes[strtol(params->host + strlen("10.1.0."), NULL, 10) - 1];
    ssh->ops = ops;
    ssh->data = data;
    ssh->is_open = true;
    ssh->redial_us = params->redial_ms * 1000;
    ssh->give_up_us = process->whole->world->now_us + params->timeout_ms * 1000;
    dial(ssh);
    return ssh;
}

bool ssh_was_unanswered(const struct ssh *ssh)
{
    return ssh->is_dialing;
}

const struct ssh_host_key *ssh_host_key(const struct ssh *ssh)
{
    (void)ssh;
    return NULL;
}

/* No decision uses fresh logins. */
void fresh_logins_request(struct actor *actor, const Ephor__RecheckLogin *request)
{
    (void)actor, (void)request;
}

void fresh_logins_run(struct actor *actor)
{
    (void)actor;
}

void fresh_logins_close(struct actor *actor)
{
    (void)actor;
}

bool ssh_is_dialing(const struct ssh *ssh)
{
    return ssh->is_dialing;
}

void ssh_addresses(const struct ssh *ssh, char *node, char *own, size_t size)
{
    text_format(node, size, "10.1.0.%d", (int)(ssh->node - ssh->process->whole->nodes) + 1);
    own[0] = '\0';
}

void channel_close(struct channel *channel)
{
    if (channel == NULL)
        return;
    channel->is_open = false;
    put(&channel->up, ITEM_END, "");
}

void ssh_free(struct ssh *ssh)
{
    if (ssh == NULL)
        return;
    for (uint32_t i = 0; i < ssh->channel_count; i++)
        if (ssh->channels[i]->is_open)
            channel_close(ssh->channels[i]);
    ssh->is_open = false;
}

/* A new place, or that of a closed channel; NULL: all are in use. */
static struct channel **free_place(struct ssh *ssh)
{
    if (ssh->channel_count < CHANNELS_MAX)
        return &ssh->channels[ssh->channel_count++];
    for (uint32_t i = 0; i < CHANNELS_MAX; i++)
        if (!ssh->channels[i]->is_open)
            return &ssh->channels[i];
    return NULL;
}

struct channel *channel_open(struct loop *loop, struct ssh *ssh, const char *name,
                             const char *program, const struct channel_ops *ops, void *data)
{
    (void)loop;
    (void)name;
    if (program == channel_ready_program &&
        (ssh == NULL || !whole_of(ssh)->model->needs_readiness(whole_of(ssh))))
        return NULL;
    struct channel **place = ssh != NULL && ssh->is_ready && ssh->is_open ? free_place(ssh) : NULL;
    if (place == NULL)
        return NULL;
    struct channel *channel = whole_alloc(whole_of(ssh), sizeof(*channel));
    channel->ssh = ssh;
    /* Nodes behave like a gate that does not know watch.sh. */
    channel->program = program == channel_watch_program || program == channel_start_program
                           ? channel_lease_program
                           : program;
    channel->ops = ops;
    channel->data = data;
    channel->is_open = true;
    channel->up = (struct pipe){.channel = channel, .is_up = true};
    channel->down = (struct pipe){.channel = channel};
    *place = channel;
    put(&channel->up, ITEM_BEGIN, "");
    return channel;
}

bool channel_lacks_session([[maybe_unused]] const struct channel *channel)
{
    return false;
}

bool channel_is_open(const struct channel *channel)
{
    return channel->is_open;
}

bool channel_send(struct channel *channel, const char *line)
{
    struct process *process = channel->ssh->process;
    if (process->is_dark)
        return true;
    whole_trace(process->whole, "%u > %s %s", process->controller->id, channel->ssh->node->name,
                line);
    if (channel->program != channel_check_program &&
        channel->program != channel_ready_program) /* These only read. */
        whole_check_composed(process->controller, channel->ssh->node,
                             channel->program == channel_lease_program, line);
    put(&channel->up, ITEM_LINE, line);
    return true;
}

/* ---- the interface of the node */

bool whole_channel_is_alive(const struct channel *channel)
{
    return channel->is_alive && !channel->ssh->is_broken;
}

void whole_channel_tell(struct channel *channel, const char *line)
{
    whole_trace(whole_of(channel->ssh), "%s > %u %s", channel->ssh->node->name,
                channel->ssh->process->controller->id, line);
    if (!channel->ssh->is_broken)
        put(&channel->down, ITEM_LINE, line);
}

void whole_channel_end(struct channel *channel)
{
    channel->is_alive = false;
    if (!channel->ssh->is_broken)
        put(&channel->down, ITEM_END, "");
}

struct whole_controller *whole_channel_controller(const struct channel *channel)
{
    return channel->ssh->process->controller;
}
