/* ephor-node: holds the leases of a node for one controller, over standard input and output. It
 * outlives that channel for as long as it holds, promises or blocks addresses. */
#include "actions/node/system.h"

#include "actions/node/holder_ports.h"
#include "actions/node/roles.h"
#include "config.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/param.h>
#include <sys/random.h>
#include <sys/signalfd.h>
#include <unistd.h>

enum {
    LEASES_MAX = 32768, /* Two consecutive lines may name different addresses. */
    CHANNEL_MAX = 4 << 20,
    READ_SIZE = 65536,
    EXIT_USAGE = 64,
};

struct program {
    struct system system;
    struct holder_peer peers[PEERS_MAX];
    struct buf input, output;
    bool has_channel;
    int hangup_fd; /* A later session of the same controller sends SIGHUP; -1: the channel is
                      closed. */
};

static void add_output(void *data, const char *text)
{
    struct program *program = data;
    if (text_starts_with(text, "restored "))
        memory_record_repair(&program->system, text);
    if (text_starts_with(text, "held ") || text_starts_with(text, "same "))
        role_publish_leases(&program->system, true);
    buf_text(&program->output, text);
}

static void send_datagram(void *data, const struct holder_peer *to, const char *bytes, size_t size)
{
    port_send(&((struct program *)data)->system.port, to, bytes, size);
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
        role_delete_stale_table(system);
        break;
    case NEED_LEADER:
        memory_record_leader(system);
        memory_report_repair(system);
        nat_take_over(system);
        watch_note_rules(system);
        break;
    case NEED_LEAVE:
        memory_record_leave(system);
        break;
    case NEED_ADDRESSES:
        addresses_list(system);
        gate_judge_leases(system);
        cutover_inspect(system);
        break;
    case NEED_ADDRESS_CHANGES:
        if (nat_follow_changes(system))
            guard_install_rules(system, NEED_GUARD_RULES);
        addresses_change(system);
        break;
    case NEED_GUARD_PROBE:
    case NEED_GUARD_RULES:
    case NEED_GUARD_RESET:
        guard_install_rules(system, need);
        break;
    case NEED_GUARD_CHANGES:
        guard_change(system);
        break;
    case NEED_OPEN_GUARDS:
        guard_list_open(system);
        break;
    case NEED_PORTS:
        port_guard_change(system);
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
    flush_output(program);
    if (system->is_locked && system->holder.is_leader)
        role_publish_leases(system, false);
    if (system->is_locked && system->holder.is_leader && system->holder.listed_ms != 0 &&
        nat_follow_promises(system))
        guard_install_rules(system, NEED_GUARD_RULES);
    memory_unlock(system);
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
    memory_forget_repair(&program->system);
    char *line = input->data, *end;
    while (!holder->is_ended &&
           (end = memchr(line, '\n', input->size - (size_t)(line - input->data))) != NULL) {
        *end = '\0';
        if (text_starts_with(line, "links "))
            links_ask(&program->system, line + strlen("links "));
        else
            finish(program, holder_read_line(holder, line, now_mono_ms()));
        links_report(&program->system, now_mono_ms(), &program->output);
        line = end + 1;
    }
    buf_consume(input, (size_t)(line - input->data));
    program->has_channel &= !holder->is_ended;
}

static void read_datagrams(struct program *program)
{
    struct system *system = &program->system;
    char bytes[HOLDER_DATAGRAM_SIZE + 1];
    for (ssize_t size; (size = port_receive(&system->port, bytes, now_mono_ms())) >= 0;)
        finish(program, holder_read_datagram(&system->holder, bytes, (size_t)size, now_mono_ms()));
}

/* sshd keeps the session until these are closed. */
static void close_channel(struct program *program)
{
    int fd = open("/dev/null", O_RDWR | O_CLOEXEC);
    for (int i = STDIN_FILENO; fd >= 0 && i <= STDERR_FILENO; i++)
        dup2(fd, i);
    if (fd >= 0)
        close(fd);
    close(program->hangup_fd);
    program->hangup_fd = -1;
    holder_note_channel_end(&program->system.holder);
}

enum {
    FD_INPUT,
    FD_OUTPUT,
    FD_HANGUP,
    FD_PORT,
    FD_WATCH,
    FD_EVENTS,
    FD_ARP,
    FD_ICMP6,
    FD_FLOWS,
    FDS
};

/* Returns false when nothing is left to do. Bare and kept addresses stay. */
static bool run_once(struct program *program)
{
    struct system *system = &program->system;
    if (!program->has_channel && program->hangup_fd >= 0)
        close_channel(program);
    int64_t now_ms = now_mono_ms(), next_ms = holder_next_ms(&system->holder, program->has_channel);
    if (!program->has_channel && next_ms == INT64_MAX && !watch_is_urgent(system, now_ms))
        return false;
    int64_t port_ms = port_adjust(system, now_ms, &program->output);
    bool is_probing = holder_is_probing(&system->holder, now_ms);
    struct pollfd fds[FDS] = {
        [FD_INPUT] = {program->has_channel ? STDIN_FILENO : -1, POLLIN, 0},
        [FD_OUTPUT] = {program->output.size > 0 ? STDOUT_FILENO : -1, POLLOUT, 0},
        [FD_HANGUP] = {program->hangup_fd, POLLIN, 0},
        [FD_PORT] = {port_ms == INT64_MAX ? system->port.fd : -1, POLLIN, 0},
        [FD_WATCH] = {system->holder.is_leader ? system->changes_fd : -1, POLLIN, 0},
        [FD_EVENTS] = {system->holder.is_leader ? system->watch.fd : -1, POLLIN, 0},
        [FD_ARP] = {is_probing ? system->arp_fd : -1, POLLIN, 0},
        [FD_ICMP6] = {is_probing ? system->icmp6_fd : -1, POLLIN, 0},
        [FD_FLOWS] = {stale_flows_search(&system->flows), POLLIN, 0}};
    int64_t wait_ms = MIN(MIN(port_ms, next_ms), watch_next_ms(system, now_ms)) - now_ms;
    poll(fds, FDS, wait_ms > INT32_MAX ? -1 : wait_ms < 0 ? 0 : (int)wait_ms);
    bool is_due = next_ms <= now_mono_ms();
    if (is_probing || is_due) /* Before a probe, this discards what was not an answer to it. */
        neighbours_receive(system);
    program->has_channel &= fds[FD_HANGUP].revents == 0;
    watch_look(system, now_mono_ms());
    if (system->watch.swept_generation != system->watch.generation)
        role_delete_stale_table(system);
    system->watch.swept_generation = system->watch.generation;
    if (fds[FD_EVENTS].revents != 0) {
        watch_read_events(system, now_mono_ms());
        system->asked_links.due_ms = 0;
    }
    if (fds[FD_INPUT].revents != 0 && program->has_channel)
        read_lines(program);
    if (fds[FD_WATCH].revents != 0)
        finish(program, holder_recheck(&system->holder, now_mono_ms()));
    if (fds[FD_PORT].revents != 0)
        read_datagrams(program);
    if (is_due)
        finish(program, holder_wake(&system->holder, now_mono_ms()));
    flush_output(program);
    if (fds[FD_FLOWS].revents != 0)
        stale_flows_read(system);
    return true;
}

/* Returns what is wrong, or NULL. */
static const char *open_system(struct system *system)
{
    if (memory_read_line(AT_FDCWD, "/proc/sys/kernel/random/boot_id", system->holder.boot,
                         sizeof(system->holder.boot)) != 0)
        return "cannot read /proc/sys/kernel/random/boot_id";
    system->changes_fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
    if (!memory_open(system) || faccessat(system->folder_fd, ".", W_OK, AT_EACCESS) != 0)
        return "cannot write /run/ephor; ephor-node has to run as root";
    if (netlink_open(&system->routes, NETLINK_ROUTE) != 0)
        return "cannot open a netlink socket";
    netlink_open(&system->filter, NETLINK_NETFILTER); /* Without it, "ready" reports no guard. */
    netlink_open(&system->queries, NETLINK_NETFILTER);
    renewal_open(&system->renewal);
    watch_open(&system->watch);
    neighbours_open(system);
    privileges_protect_memory();
    privileges_raise_priority();
    return privileges_drop(system) ? NULL : "cannot drop its capabilities";
}

static int serve(struct program *program)
{
    sigset_t hangup;
    sigemptyset(&hangup);
    sigaddset(&hangup, SIGHUP);
    sigprocmask(SIG_BLOCK, &hangup, NULL);
    signal(SIGPIPE, SIG_IGN);
    const char *problem = open_system(&program->system);
    program->hangup_fd = signalfd(-1, &hangup, SFD_CLOEXEC);
    if (problem != NULL) {
        printf("error ephor-node: %s\n", problem);
        return EXIT_FAILURE;
    }
    program->has_channel = true;
    fcntl(STDOUT_FILENO, F_SETFL, O_NONBLOCK);
    while (run_once(program))
        continue;
    return program->system.holder.is_ended ? EXIT_FAILURE : EXIT_SUCCESS;
}

/* ---------------------------------------------------------------- --release */

static void note_held(void *data, const char *text)
{
    *(bool *)data |= text_starts_with(text, "held ");
}

/* Returns whether the holder has carried it out. */
static bool obey(struct program *program, char *line)
{
    struct holder *holder = &program->system.holder;
    bool is_held = false;
    holder->emit = note_held;
    holder->data = &is_held;
    finish(program, holder_read_line(holder, line, now_mono_ms()));
    holder->data = NULL;
    return is_held;
}

static void forget_leader(struct system *system)
{
    memory_read(system, true);
    memory_forget_leader(system);
    memory_unlock(system);
}

/* It leads for a moment, which ends the promises of all sessions, and holds nothing. */
static int release(struct program *program)
{
    struct system *system = &program->system;
    const char *problem = open_system(system);
    char line[LINE_SIZE] = "serve release. 0"; /* No controller has this name. */
    if (problem == NULL) {
        obey(program, line);
        forget_leader(system);
    }
    for (bool holds = true; holds && problem == NULL;) {
        text_format(line, sizeof(line), "hold 1 %" PRId64 " %s 0 0", system->holder.epoch,
                    system->holder.boot);
        if (!obey(program, line))
            problem = "cannot release the addresses: stop ephord on all controllers first";
        holds = false;
        for (int32_t i = 0; i < system->holder.count; i++)
            holds |= system->holder.leases[i].is_here;
    }
    if (problem == NULL)
        role_dismiss_all();
    if (problem == NULL && watch_delete_tables(system) != 0)
        problem = "cannot delete the nftables tables " GUARD_TABLE;
    if (system->holder.is_leader)
        forget_leader(system);
    if (problem != NULL)
        fprintf(stderr, "ephor-node: %s\n", problem);
    else if (memory_has_controller(system))
        fputs("ephor-node: a controller is still connected, and may put the addresses back: stop "
              "ephord on all controllers, then run this again\n",
              stderr);
    return problem == NULL ? EXIT_SUCCESS : EXIT_FAILURE;
}

/* ---------------------------------------------------------------- the program */

static int guard_roles(struct program *program)
{
    return warden_run(&program->system);
}

static int run(int (*work)(struct program *program), bool uses_gate)
{
    struct program program = {.system = {.folder_fd = -1, .lock_fd = -1, .port = {.fd = -1}}};
    struct holder *holder = &program.system.holder;
    privileges_lock_code();
    struct lease *leases = calloc(LEASES_MAX, sizeof(*leases)); /* Unused pages take no memory. */
    int32_t *buckets = calloc(LEASES_MAX, sizeof(*buckets));
    uint64_t bits = (uint64_t)getpid();
    PRE(leases != NULL && buckets != NULL);
    holder_init(holder, leases, buckets, LEASES_MAX);
    holder->ports = calloc(1, sizeof(*holder->ports));
    PRE(holder->ports != NULL);
    holder->emit = add_output;
    holder->send = send_datagram;
    holder->data = &program;
    holder->promises.peers = program.peers;
    holder->promises.peer_capacity = PEERS_MAX;
    if (getrandom(&bits, sizeof(bits), GRND_NONBLOCK) > 0)
        bits >>= 1;
    holder->promises.run = (int64_t)bits;
    program.system.gate.path = uses_gate ? "/etc/ephor-gate.conf" : NULL;
    buf_init(&program.system.gate.words, CHANNEL_MAX);
    buf_init(&program.system.nat.known, CHANNEL_MAX);
    buf_init(&program.system.flows.keys, CHANNEL_MAX);
    buf_init(&program.input, CHANNEL_MAX);
    buf_init(&program.output, CHANNEL_MAX);
    int status = work(&program);
    port_close(&program.system.port);
    netlink_close(&program.system.routes);
    netlink_close(&program.system.filter);
    netlink_close(&program.system.queries);
    netlink_close(&program.system.flows.table);
    buf_close(&program.system.flows.keys);
    buf_close(&program.system.nat.known);
    buf_close(&program.system.gate.words);
    buf_close(&program.system.asked_links.told);
    buf_close(&program.input);
    buf_close(&program.output);
    free(holder->ports);
    free(leases);
    free(buckets);
    return status;
}

int main(int argc, char **argv)
{
    bool uses_gate = argc == 3 && strcmp(argv[1], "--gate") == 0;
    if (argc == 2 && strcmp(argv[1], "--version") == 0)
        return puts("ephor-node " PACKAGE_VERSION) < 0;
    if (argc == 2 && strcmp(argv[1], "--release") == 0)
        return run(release, false);
    if (argc == 2 && strcmp(argv[1], "--warden") == 0)
        return run(guard_roles, false);
    /* Sessions recognise each other by this word in their command lines. */
    if (argc == 2 + uses_gate && strcmp(argv[argc - 1], "ephor-lease") == 0)
        return run(serve, uses_gate);
    /* role.sh looks for "--warden" in this text. */
    fputs("Usage: ephor-node --release             remove Ephor's addresses and rules from this "
          "node\n"
          "       ephor-node --warden              enforce role leases; controllers start it\n"
          "       ephor-node [--gate] ephor-lease  for controllers, over SSH; see ephor-node(8)\n",
          stderr);
    return EXIT_USAGE;
}
