/* ephor-node: holds the leases of a node for one controller, over standard input and output. */
#include "actions/node/system.h"

#include "config.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
    LEASES_MAX = 32768, /* Two consecutive lines may name different addresses. */
    CHANNEL_MAX = 4 << 20,
    READ_SIZE = 65536,
    EXIT_USAGE = 64,
};

struct program {
    struct system system;
    struct buf input, output;
    bool has_channel;
};

static void add_output(void *data, const char *text)
{
    buf_text(&((struct program *)data)->output, text);
}

/* It never waits: a dead connection must not keep the lock from the next leader. */
static void flush_output(struct program *program)
{
    struct buf *output = &program->output;
    ssize_t written = output->size == 0 ? 0 : write(STDOUT_FILENO, output->data, output->size);
    if (written > 0)
        buf_consume(output, (size_t)written);
    if (output->failed || (written < 0 && errno != EAGAIN))
        program->has_channel = false;
    if (!program->has_channel)
        buf_clear(output);
}

static void perform(struct system *system, enum holder_need need)
{
    system->device.name[0] = '\0'; /* A device may have been replaced since the last need. */
    switch (need) {
    case NEED_NOTHING:
        break;
    case NEED_MEMORY:
    case NEED_LOCKED_MEMORY:
        memory_read(system, need == NEED_LOCKED_MEMORY);
        break;
    case NEED_SESSION:
        memory_begin_session(system);
        break;
    case NEED_LEADER:
        memory_record_leader(system);
        break;
    case NEED_ADDRESSES:
        addresses_list(system);
        gate_judge_leases(system);
        break;
    case NEED_ADDRESS_CHANGES:
        addresses_change(system);
        break;
    case NEED_GUARD_PROBE:
    case NEED_GUARD_RULES:
        guard_install_rules(system, need == NEED_GUARD_PROBE);
        break;
    case NEED_GUARD_CHANGES:
        guard_change(system);
        break;
    case NEED_OPEN_GUARDS:
        guard_list_open(system);
        break;
    case NEED_PACKETS:
        neighbours_send(system);
        break;
    }
}

static void finish(struct program *program, enum holder_need need)
{
    struct system *system = &program->system;
    for (; need != NEED_NOTHING; need = holder_step(&system->holder, now_mono_ms())) {
        flush_output(program);
        perform(system, need);
    }
    memory_unlock(system);
    flush_output(program);
}

static void read_lines(struct program *program)
{
    struct buf *input = &program->input;
    struct holder *holder = &program->system.holder;
    char *room = buf_reserve(input, READ_SIZE);
    ssize_t size = room == NULL ? 0 : read(STDIN_FILENO, room, READ_SIZE);
    if (size <= 0) {
        program->has_channel = size < 0 && errno == EAGAIN;
        return;
    }
    buf_commit(input, (size_t)size);
    char *line = input->data, *end;
    while (!holder->is_ended &&
           (end = memchr(line, '\n', input->size - (size_t)(line - input->data))) != NULL) {
        *end = '\0';
        finish(program, holder_read_line(holder, line, now_mono_ms()));
        line = end + 1;
    }
    buf_consume(input, (size_t)(line - input->data));
    program->has_channel &= !holder->is_ended;
}

/* Returns false when nothing is left to do. Addresses stay, and end by their leases. */
static bool run_once(struct program *program)
{
    struct system *system = &program->system;
    int64_t now_ms = now_mono_ms(), next_ms = holder_next_ms(&system->holder, program->has_channel);
    bool is_probing = holder_is_probing(&system->holder, now_ms);
    struct pollfd fds[] = {{program->has_channel ? STDIN_FILENO : -1, POLLIN, 0},
                           {program->output.size > 0 ? STDOUT_FILENO : -1, POLLOUT, 0},
                           {is_probing ? system->arp_fd : -1, POLLIN, 0},
                           {is_probing ? system->icmp6_fd : -1, POLLIN, 0}};
    if (!program->has_channel && next_ms == INT64_MAX)
        return false;
    int64_t wait_ms = next_ms > now_ms ? next_ms - now_ms : 0;
    poll(fds, sizeof(fds) / sizeof(fds[0]), wait_ms > INT32_MAX ? -1 : (int)wait_ms);
    bool is_due = next_ms <= now_mono_ms();
    if (is_probing || is_due) /* Before a probe, this discards what was not an answer to it. */
        neighbours_receive(system);
    if (fds[0].revents != 0)
        read_lines(program);
    if (is_due)
        finish(program, holder_wake(&system->holder, now_mono_ms()));
    flush_output(program);
    return true;
}

/* Returns what is wrong, or NULL. */
static const char *open_system(struct system *system)
{
    if (memory_read_line(AT_FDCWD, "/proc/sys/kernel/random/boot_id", system->holder.boot,
                         sizeof(system->holder.boot)) != 0)
        return "cannot read /proc/sys/kernel/random/boot_id";
    if (!memory_open(system) || faccessat(system->folder_fd, ".", W_OK, AT_EACCESS) != 0)
        return "cannot write /run/ephor; ephor-node has to run as root";
    if (netlink_open(&system->routes, NETLINK_ROUTE) != 0)
        return "cannot open a netlink socket";
    netlink_open(&system->filter, NETLINK_NETFILTER); /* Without it, "ready" reports no guard. */
    neighbours_open(system);
    privileges_raise_priority();
    return privileges_drop(system) ? NULL : "cannot drop its capabilities";
}

static int serve(bool uses_gate)
{
    struct program program = {.system = {.folder_fd = -1, .lock_fd = -1}, .has_channel = true};
    struct holder *holder = &program.system.holder;
    struct lease *leases = calloc(LEASES_MAX, sizeof(*leases)); /* Unused pages take no memory. */
    int32_t *buckets = calloc(LEASES_MAX, sizeof(*buckets));
    PRE(leases != NULL && buckets != NULL);
    holder_init(holder, leases, buckets, LEASES_MAX);
    holder->emit = add_output;
    holder->data = &program;
    program.system.gate.is_used = uses_gate;
    buf_init(&program.system.gate.words, CHANNEL_MAX);
    buf_init(&program.input, CHANNEL_MAX);
    buf_init(&program.output, CHANNEL_MAX);
    const char *problem = open_system(&program.system);
    if (problem != NULL)
        printf("error ephor-node: %s\n", problem);
    else
        fcntl(STDOUT_FILENO, F_SETFL, O_NONBLOCK);
    signal(SIGPIPE, SIG_IGN);
    signal(SIGHUP, SIG_IGN);
    while (problem == NULL && run_once(&program))
        continue;
    int status = problem != NULL || holder->is_ended ? EXIT_FAILURE : EXIT_SUCCESS;
    netlink_close(&program.system.routes);
    netlink_close(&program.system.filter);
    buf_close(&program.system.gate.words);
    buf_close(&program.input);
    buf_close(&program.output);
    free(leases);
    free(buckets);
    return status;
}

int main(int argc, char **argv)
{
    bool uses_gate = argc == 3 && strcmp(argv[1], "--gate") == 0;
    if (argc == 2 && strcmp(argv[1], "--version") == 0)
        return puts("ephor-node " PACKAGE_VERSION) < 0;
    /* Sessions recognise each other by this word in their command lines. */
    if (argc == 2 + uses_gate && strcmp(argv[argc - 1], "ephor-lease") == 0)
        return serve(uses_gate);
    fputs("Usage: ephor-node [--gate] ephor-lease\n"
          "Controllers start this program over SSH; see ephor-node(8).\n",
          stderr);
    return EXIT_USAGE;
}
