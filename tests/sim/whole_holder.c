/* ephor-node on a node: the real holder on the kernel of kernel.c, with the loop of
 * actions/node/main.c. It may stall or be killed between any two needs, but only once for a line: a
 * timeout that reaches the kernel late is only safe because the holder corrects it at once. It
 * outlives its channel for as long as it has something to do. */
#include "actions/node/holder_await.h"
#include "orchestrator/base/text.h"
#include "tests/sim/whole_check.h"
#include "tests/sim/whole_model.h"
#include "tests/sim/whole_ports.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum {
    WAKE_MIN_US = 50,
    WAKE_MAX_US = 400,
    SHELL_MAX_US = 60000,
    STALLS_IN = 150, /* needs */
    KILLS_IN = 8,    /* stalls */
    STALL_US = 150000,
    LONG_STALL_US = 1200000,
    KERNEL_LATE_MS = 1050,
    TAKEN_PERCENT = 2,
    CAP_SLACK_MS = 100,
    OPEN_AGAIN_MS = 10,
    MAC_BYTES = 16,
    UNNOTICED_PERCENT = 30, /* of the changes of the leader, as on a node without inotify */
    WORD_SIZE = ADDRESS_SIZE + 24,
};

struct waiting_line {
    struct waiting_line *next;
    const char *text;
};

struct whole_holder {
    struct whole_node *node;
    struct channel *channel;
    struct holder holder;
    struct waiting_line *first, *last;
    struct whole_datagram *first_datagram, *last_datagram;
    struct whole_node *sender; /* of the one that is being read */
    struct whole_call *call;   /* that continues it; NULL: it waits for a line */
    enum holder_need need;
    bool is_performed; /* The need is, and the holder has not got the result yet. */
    bool is_sleeping;  /* A line does not have to wait for the call. */
    bool has_stalled, is_ended;
    bool is_hung_up;          /* It knows that its channel has ended. */
    bool must_recheck;        /* The files have changed. */
    const char *line, *hold;  /* the line that it carries out, and the newest "hold"; "": none */
    bool had[WHOLE_VIPS_MAX]; /* Its lease lasted when the lock was taken. */
    char *answer;
    size_t answer_size;
};

static struct sim_random *random_of(const struct whole_holder *h)
{
    return &h->node->whole->world->random;
}

/* The clock of the kernel is set only when somebody looks at it. */
struct kernel *whole_kernel_of(struct whole_node *node)
{
    node->kernel.now_ms = whole_node_uptime_us(node) / 1000;
    return &node->kernel;
}

/* ---- what the invariants need to know; lines are read here without the holder's help */

static bool names(const struct whole_holder *h, const char *line, char sign, int32_t vip)
{
    char word[WORD_SIZE];
    text_format(word, sizeof(word), "%c%s", sign, h->node->whole->words[vip]);
    return strstr(line, word) != NULL;
}

static bool wants(const struct whole_holder *h, const char *line, int32_t vip)
{
    return names(h, line, '~', vip) || names(h, line, '=', vip) || names(h, line, '^', vip) ||
           names(h, line, '+', vip);
}

/* VERB SEQ EPOCH BOOT ... Promises and repairs have the epoch of the newest line, and acquire
 * nothing. */
static void check_set(struct whole_holder *h, int32_t vip)
{
    bool is_promised = h->line[0] == '\0' && strstr(h->hold, " *") != NULL;
    char boot[BOOT_SIZE] = "", *rest = strchr(h->line[0] == '\0' ? h->hold : h->line, ' ');
    uint64_t epoch = 0;
    h->node->whole->totals->promised += is_promised;
    if (rest != NULL) {
        epoch = strtoull(rest + 1 + strcspn(rest + 1, " "), &rest, 10);
        text_format(boot, sizeof(boot), "%.*s", (int)strcspn(rest + 1, " "), rest + 1);
    }
    bool acquires = names(h, h->line, '^', vip) || names(h, h->line, '+', vip);
    whole_check_set(h->node, vip, epoch, h->had[vip], acquires, boot);
}

/* U of the line, or earlier. */
static int64_t dated_cs_of(struct whole_holder *h, int32_t vip)
{
    FOR_EACH_LEASE (&h->holder, lease)
        if (kernel_number_of(&h->node->kernel, lease) == vip + 1 && lease->kind != LEASE_KEPT)
            return (lease->until_ms - h->holder.line.cap_ms + CAP_SLACK_MS) / 10;
    return INT64_MAX;
}

static void show_address(struct whole_holder *h, int32_t vip)
{
    struct whole_node *node = h->node;
    struct whole_address *address = &node->addresses[vip];
    int64_t ends_us = 1000 * kernel_answers_until_ms(&node->kernel, vip + 1);
    ends_us = ends_us < WHOLE_NEVER_US ? ends_us : WHOLE_NEVER_US;
    if (!kernel_answers(&node->kernel, vip + 1)) {
        if (address->is_there && address->ends_us > whole_node_uptime_us(node) &&
            !wants(h, h->hold, vip))
            whole_check_dropped(node, vip);
        if (address->is_there)
            whole_node_drop(node, vip, "by ephor-node");
    } else if (!address->is_there || ends_us != address->ends_us) {
        address->dated_cs = dated_cs_of(h, vip);
        whole_node_answer_until(node, vip, ends_us);
        check_set(h, vip);
        address->deleted_ms = 0;
    }
}

/* The holder deletes the address at the end of its lease, which hides a guard that ends later. It
 * could be killed before that, though. */
static void check_guard_dates(struct whole_holder *h)
{
    FOR_EACH_LEASE (&h->holder, lease)
        if ((lease->guard_change == GUARD_OPEN || lease->guard_change == GUARD_EXTEND) &&
            h->holder.asked_ms + lease->guard_ms > lease->until_ms)
            sim_broken(h->node->whole->world, "WAIT-OUT",
                       "the guard of %s on %s outlasts its lease", lease->word, h->node->name);
}

/* Before any time passes, the others get to see what it has done. */
static void show_changes(struct whole_holder *h)
{
    struct whole *whole = h->node->whole;
    if (h->node->locker != h)
        return;
    for (int32_t v = 0; v < whole->profile.vips; v++)
        show_address(h, v);
    if (whole->crowd != NULL)
        whole_crowd_check(h->node, &h->holder);
}

static void note_answer(struct whole_holder *h)
{
    struct whole_node *node = h->node;
    struct whole *whole = node->whole;
    bool is_same = text_starts_with(h->answer, "same ");
    whole->totals->repeats += is_same;
    whole->totals->refused += text_starts_with(h->answer, "refused ");
    if (!is_same && !text_starts_with(h->answer, "held "))
        return;
    whole->totals->lines++;
    whole->model->note_lease_line(node, h->line);
    for (int32_t v = 0; v < whole->profile.vips; v++)
        if (!kernel_has(&node->kernel, v + 1) && !node->addresses[v].is_foreign &&
            names(h, h->line, '-', v))
            node->gone_us[v] = whole->world->now_us;
}

static void on_answer(void *data, const char *text)
{
    struct whole_holder *h = data;
    if (text[0] != '\n') {
        memcpy(h->answer + h->answer_size, text, strlen(text) + 1);
        h->answer_size += strlen(text);
        return;
    }
    note_answer(h);
    char *name = h->node->has_program ? NULL : strstr(h->answer, " ephor-node");
    if (name != NULL) /* It stands in for the shell; see whole_crowd.c. */
        *name = '\0';
    if (!h->is_hung_up)
        whole_channel_tell(h->channel, h->answer);
    h->answer_size = 0;
}

static void on_send(void *data, const struct holder_peer *to, const char *bytes, size_t size)
{
    struct whole_holder *h = data;
    struct whole *whole = h->node->whole;
    if (h->node->port != h)
        return;
    whole_trace(whole, "%s: %.*s", h->node->name, (int)size - MAC_BYTES, bytes + MAC_BYTES);
    whole_ports_send(h->node, to == NULL ? h->sender : whole_node_of(whole, to->name), bytes, size);
}

/* ---- needs */

static void close_port(struct whole_holder *h)
{
    if (h->node->port == h)
        h->node->port = NULL;
    h->first_datagram = NULL;
}

static void end(struct whole_holder *h)
{
    close_port(h);
    if (h->call != NULL)
        h->call->run = NULL;
    if (h->node->locker == h)
        h->node->locker = NULL;
    if (!h->is_ended && whole_channel_is_alive(h->channel))
        whole_channel_end(h->channel);
    h->is_ended = true;
}

/* The commands and the other cluster use the fields of the node for the same files. */
static void write_memory(struct whole_node *node)
{
    static const char *const clusters[] = {"", "0000000000000001", "0000000000000002"};
    struct holder_memory *memory = &node->kernel.memory;
    text_copy(memory->cluster, TEXT_SIZE, clusters[node->cluster]);
    text_copy(memory->handover, TEXT_SIZE, clusters[node->heir]);
    text_format(memory->word, TEXT_SIZE, node->who == 0 ? "%" PRIu64 : "%" PRIu64 " c%u %" PRId64,
                node->epoch, node->who, node->which);
    memory->epoch[0] = '\0';
}

/* A holder that has missed a deletion goes on extending the lease, which lasts while its guard
 * stays open without a gap. */
static void follow_deleted_leases(struct whole_node *node)
{
    for (int32_t v = 0; v < node->whole->profile.vips; v++) {
        const struct kernel_address *a = &node->kernel.addresses[v + 1];
        int64_t open_ms = a->is_shared ? node->kernel.token_ms : a->alive_ms;
        int64_t *until_ms = &node->addresses[v].deleted_ms;
        if (node->kernel.now_ms < *until_ms && open_ms > *until_ms)
            *until_ms = open_ms;
    }
}

static void take_lock(struct whole_holder *h)
{
    h->node->locker = h;
    for (int32_t v = 0; v < h->node->whole->profile.vips; v++) {
        h->had[v] = kernel_answers(&h->node->kernel, v + 1) ||
                    h->node->kernel.now_ms < h->node->addresses[v].deleted_ms;
        h->node->kernel.addresses[v + 1].is_foreign = h->node->addresses[v].is_foreign;
    }
}

static void wake(struct whole_holder *h);

/* The earlier session gets SIGHUP. The key lasts until the node boots. */
static void begin_session(struct whole_holder *h)
{
    struct whole_holder **own = &h->node->holders[h->holder.controller[1] - '0'];
    if (*own != NULL && *own != h && !(*own)->is_ended) {
        (*own)->first = NULL;
        whole_channel_end((*own)->channel);
        wake(*own);
    }
    *own = h;
    text_format(h->holder.promises.key, PROMISE_KEY_SIZE, "%016x%016x", (unsigned)h->node->index,
                h->node->life);
}

static void answer_probes(struct whole_holder *h)
{
    static const uint8_t mac[HOLDER_MAC_BYTES] = {2, 0, 0, 0, 0, 1};
    struct whole *whole = h->node->whole;
    FOR_EACH_LEASE (&h->holder, lease) {
        int32_t vip = kernel_number_of(&h->node->kernel, lease) - 1;
        if (lease->packet == PACKET_PROBE && vip < whole->profile.vips &&
            (whole_node_sees_foreign(h->node, vip) ||
             (!whole->is_responsive && sim_percent(random_of(h), TAKEN_PERCENT))))
            holder_note_neighbour(&h->holder, &lease->address, mac);
        else if (lease->packet == PACKET_UNICAST_PROBE &&
                 (whole_node_sees_foreign(h->node, vip) || !whole->is_responsive))
            holder_note_neighbour(&h->holder, &lease->address, mac);
    }
}

static bool fails(const struct whole_holder *h)
{
    if (h->need == NEED_GUARD_PROBE || h->need == NEED_GUARD_RULES)
        return !h->node->has_guard;
    FOR_EACH_LEASE (&h->holder, lease)
        if (h->node->refuses && lease->address_change == ADDRESS_SET && !lease->is_here)
            return h->need == NEED_ADDRESS_CHANGES;
    return false;
}

static void perform(struct whole_holder *h)
{
    struct whole_node *node = h->node;
    const struct holder *holder = &h->holder;
    if (h->need == NEED_LOCKED_MEMORY)
        take_lock(h);
    if (h->need == NEED_LOCKED_MEMORY || h->need == NEED_MEMORY)
        write_memory(node);
    else if (h->need == NEED_SESSION)
        begin_session(h);
    else if (h->need == NEED_LEADER)
        whole_node_follow(node, (uint64_t)holder->line.epoch,
                          (uint32_t)(holder->controller[1] - '0'), holder->session);
    else if (h->need == NEED_PACKETS)
        answer_probes(h);
    else if (h->need == NEED_GUARD_CHANGES)
        check_guard_dates(h);
    else if (h->need == NEED_ADDRESS_CHANGES)
        node->kernel.late_ms = sim_between(random_of(h), 0, KERNEL_LATE_MS);
    kernel_perform(&node->kernel, &h->holder, h->need, fails(h));
    follow_deleted_leases(node);
}

/* ---- the loop */

static void on_turn(struct whole_call *call);

static void continue_in(struct whole_holder *h, int64_t delay_us, bool is_sleeping)
{
    if (h->call != NULL)
        h->call->run = NULL;
    h->call = whole_call_in(h->node->whole, delay_us, NULL, h->node, on_turn, h);
    h->is_sleeping = is_sleeping;
}

static bool is_interrupted(struct whole_holder *h)
{
    struct whole_node *node = h->node;
    struct whole *whole = node->whole;
    if (whole->is_responsive || h->has_stalled || sim_below(random_of(h), STALLS_IN) != 0)
        return false;
    bool is_killed = sim_below(random_of(h), KILLS_IN) == 0;
    int64_t stall_us =
        sim_between(random_of(h), 0, sim_percent(random_of(h), 10) ? LONG_STALL_US : STALL_US);
    h->has_stalled = true;
    whole->totals->stalls++;
    whole_trace(whole, "%s: ephor-node of %s %s %s need %d", node->name, h->holder.controller,
                is_killed ? "is killed" : "stalls", h->is_performed ? "after" : "before", h->need);
    show_changes(h);
    if (node->locker == h && !is_killed)
        node->lock_us = whole->world->now_us + stall_us;
    if (is_killed)
        end(h);
    else
        continue_in(h, stall_us, false);
    return true;
}

static bool waits_for_lock(struct whole_holder *h)
{
    const struct whole_node *node = h->node;
    if (h->need != NEED_LOCKED_MEMORY || node->locker == NULL)
        return false;
    int64_t left_us = node->lock_us - node->whole->world->now_us;
    continue_in(h, (left_us > 0 ? left_us : 0) + WAKE_MAX_US, false);
    return true;
}

/* Returns false if it is continued later, or never. */
static bool finish(struct whole_holder *h)
{
    while (h->need != NEED_NOTHING) {
        if (!h->is_performed && (waits_for_lock(h) || is_interrupted(h)))
            return false;
        if (!h->is_performed)
            perform(h);
        h->is_performed = true;
        if (is_interrupted(h))
            return false;
        h->is_performed = false;
        h->need = holder_step(&h->holder, h->node->kernel.now_ms);
    }
    show_changes(h);
    if (h->node->locker == h)
        h->node->locker = NULL;
    return true;
}

static int64_t next_ms(const struct whole_holder *h)
{
    return holder_next_ms(&h->holder, !h->is_hung_up);
}

static enum holder_need read_port(struct whole_holder *h, int64_t now_ms)
{
    struct whole_datagram *datagram = h->first_datagram;
    bool rechecks = h->must_recheck;
    h->must_recheck = false;
    if (rechecks || datagram == NULL)
        return rechecks ? holder_recheck(&h->holder, now_ms) : NEED_NOTHING;
    h->first_datagram = datagram->next;
    h->sender = datagram->from;
    return holder_read_datagram(&h->holder, datagram->bytes, datagram->size, now_ms);
}

/* Returns when it tries again because another session still has the port. */
static int64_t adjust_port(struct whole_holder *h, int64_t now_ms)
{
    if (holder_port(&h->holder) == 0)
        close_port(h);
    else if (h->node->port == NULL)
        h->node->port = h;
    else if (h->node->port != h)
        return now_ms + OPEN_AGAIN_MS;
    return INT64_MAX;
}

static enum holder_need begin_work(struct whole_holder *h, int64_t now_ms)
{
    h->has_stalled = false;
    h->line = "";
    if (next_ms(h) <= now_ms)
        return holder_wake(&h->holder, now_ms);
    if (h->first == NULL)
        return read_port(h, now_ms);
    size_t size = strlen(h->first->text) + 1;
    h->line = h->first->text;
    h->hold = text_starts_with(h->line, "hold ") ? h->line : h->hold;
    h->first = h->first->next;
    return holder_read_line(&h->holder, memcpy(whole_alloc(h->node->whole, size), h->line, size),
                            now_ms);
}

static void on_turn(struct whole_call *call)
{
    struct whole_holder *h = call->data;
    int64_t now_ms = whole_kernel_of(h->node)->now_ms;
    h->call = NULL;
    if (h->need == NEED_NOTHING)
        h->need = begin_work(h, now_ms);
    if (!finish(h))
        return;
    if (h->first == NULL && !h->is_hung_up && !whole_channel_is_alive(h->channel)) {
        h->is_hung_up = true;
        holder_note_channel_end(&h->holder);
    }
    int64_t port_ms = adjust_port(h, now_ms), work_ms = next_ms(h);
    int64_t due_ms = port_ms < work_ms ? port_ms : work_ms;
    if (h->is_hung_up && work_ms == INT64_MAX)
        end(h);
    else if (h->first != NULL || h->first_datagram != NULL || h->must_recheck)
        continue_in(h, WAKE_MIN_US, false);
    else if (due_ms != INT64_MAX)
        continue_in(h, 1000 * (due_ms > now_ms ? due_ms - now_ms : 1), true);
}

static void wake(struct whole_holder *h)
{
    int64_t most_us = h->node->has_program ? WAKE_MAX_US : SHELL_MAX_US;
    if (!h->is_ended && (h->call == NULL || h->is_sleeping))
        continue_in(h, sim_between(random_of(h), WAKE_MIN_US, most_us), false);
}

/* ---- what happens to it */

void whole_holder_receive(struct whole_node *node, struct whole_datagram *datagram)
{
    struct whole_holder *h = node->port;
    if (h == NULL)
        return;
    *(h->first_datagram == NULL ? &h->first_datagram : &h->last_datagram->next) = datagram;
    h->last_datagram = datagram;
    wake(h);
}

void whole_holder_notice_change(struct whole_node *node)
{
    struct whole_holder *h = node->port;
    if (h == NULL || (!node->whole->is_responsive && sim_percent(random_of(h), UNNOTICED_PERCENT)))
        return;
    h->must_recheck = true;
    wake(h);
}

void whole_holder_notice_deletion(struct whole_node *node)
{
    for (size_t i = 0; i < sizeof(node->holders) / sizeof(node->holders[0]); i++) {
        struct whole_holder *h = node->holders[i];
        if (h == NULL || h->is_ended)
            continue;
        holder_note_address_event(&h->holder, node->kernel.now_ms);
        wake(h);
    }
}

/* Within a line this is left to is_interrupted. */
static bool is_idle(const struct whole_node *node)
{
    return !node->is_down && node->port != NULL && node->port->need == NEED_NOTHING;
}

void whole_holder_kill(struct whole_node *node)
{
    if (!is_idle(node))
        return;
    whole_trace(node->whole, "%s: ephor-node is killed", node->name);
    end(node->port);
}

void whole_holder_stop(struct whole_node *node, int64_t us)
{
    if (!is_idle(node))
        return;
    whole_trace(node->whole, "%s: ephor-node is stopped for %ld us", node->name, us);
    continue_in(node->port, us, false);
}

void whole_holder_line(struct whole_holder *h, const char *line)
{
    struct waiting_line *waiting = whole_alloc(h->node->whole, sizeof(*waiting));
    waiting->text = line;
    *(h->first == NULL ? &h->first : &h->last->next) = waiting;
    h->last = waiting;
    wake(h);
}

struct whole_holder *whole_holder_begin(struct whole_node *node, struct channel *channel)
{
    struct whole *whole = node->whole;
    struct whole_holder *h = whole_alloc(whole, sizeof(*h));
    size_t capacity = 4;
    while (capacity < (size_t)whole->profile.node_vips_max)
        capacity *= 2;
    *h = (struct whole_holder){.node = node, .channel = channel, .line = "", .hold = ""};
    h->answer = whole_alloc(whole, capacity * WORD_SIZE + (size_t)2 * LINE_SIZE);
    holder_init(&h->holder, whole_alloc(whole, capacity * sizeof(struct lease)),
                whole_alloc(whole, capacity * sizeof(int32_t)), (int32_t)capacity);
    whole_node_boot_id(node, h->holder.boot);
    h->holder.emit = on_answer;
    h->holder.send = on_send;
    h->holder.promises.peers =
        whole_alloc(whole, (size_t)whole->profile.nodes * sizeof(struct holder_peer));
    h->holder.promises.peer_capacity = whole->profile.nodes;
    h->holder.promises.run = (int64_t)sim_below(random_of(h), INT32_MAX);
    h->holder.data = h;
    h->holder.share.least = 1 + (int32_t)sim_below(random_of(h), 3);
    return h;
}

/* The markers of roles are the last addresses. */
static void add_markers(struct whole *whole, struct kernel *kernel)
{
    struct node_address *markers = whole_alloc(whole, WHOLE_VIPS_MAX * sizeof(*markers));
    for (int32_t v = 0; v < whole->profile.vips; v++) {
        char address[ADDRESS_SIZE];
        if (!text_starts_with(whole->words[v], "127."))
            continue;
        struct node_address *marker = &markers[kernel->marker_count++];
        text_format(address, sizeof(address), "%.*s", (int)strcspn(whole->words[v], "@"),
                    whole->words[v]);
        inet_pton(AF_INET, address, marker->bytes);
        text_copy(marker->device, sizeof(marker->device), "lo");
    }
    kernel->markers = markers;
}

void whole_holder_boot(struct whole_node *node)
{
    const struct whole_profile *profile = &node->whole->profile;
    int32_t count = 1 + profile->vips + profile->crowd_vips;
    node->has_program = sim_percent(&node->whole->world->random, profile->programs);
    node->kernel = (struct kernel){
        .addresses = whole_alloc(node->whole, (size_t)count * sizeof(struct kernel_address)),
        .count = count,
        .is_v6 = profile->is_v6};
    add_markers(node->whole, &node->kernel);
    node->locker = node->port = NULL;
    memset(node->holders, 0, sizeof(node->holders));
}
