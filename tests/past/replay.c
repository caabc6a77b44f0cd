/* Applies the histories on its input (log_format.h) to the state machine. This file is compiled
 * against this tree and against the newest release, so it may use only what both have.
 *
 *   past_replay               prints "INDEX ORDERS SNAPSHOT JOURNAL", three digests, for each entry
 *   past_replay INDEX         prints that entry, and the orders, journal and snapshot after it
 *   past_replay INDEX BYTE    prints the addresses of the calls that write this byte of the core
 *
 * The orders include the next deadline and whether a request was accepted. After some entries, a
 * new machine continues from the snapshot. Any change to the digests invalidates the sample's. */
#include "orchestrator/base/contract.h"
#include "orchestrator/core/state/snapshot.h"
#include "orchestrator/machine/machine.h"
#include "tests/past/log_format.h"

#include <execinfo.h>
#include <inttypes.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
#include <xxhash.h>

enum { RESTORE_ONE_OF = 64, TEXT_MAX = 1024, CALLS_MAX = 16 };

struct replay {
    struct machine machine;
    struct effects effects;
    uint64_t name_digest, policy_digest;
    uint64_t shown_index; /* 0: It prints digests. */
    int64_t traced_byte;  /* -1: none */
};

struct report { /* Lines that are either printed or digested. */
    bool is_shown;
    uint64_t digest;
};

__attribute__((format(printf, 2, 3))) static void add_line(struct report *report,
                                                           const char *format, ...)
{
    char line[TEXT_MAX];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof(line), format, arguments);
    va_end(arguments);
    report->digest = XXH3_64bits_withSeed(line, strlen(line), report->digest);
    if (report->is_shown)
        puts(line);
}

/* ---------------------------------------------------------------- orders and journal */

static void add_order(void *data, const struct order *o)
{
    add_line(data,
             "order %s %" PRIu64 ": node %d, service %d, vip %d, heir %d, task %d, deadline "
             "%" PRId64 "%s%s%s%s%s",
             order_kind_name(o->kind), o->id, o->node, o->service, o->vip, o->heir, o->task,
             o->deadline_ms, o->acquire ? ", acquire" : "", o->is_missed ? ", missed" : "",
             o->is_strict ? ", strict" : "", o->serves ? ", serves" : "",
             o->is_superseded ? ", superseded" : "");
}

static uint64_t report_orders(const struct replay *r, bool is_shown)
{
    struct report report = {.is_shown = is_shown};
    if (r->effects.has_reply)
        add_line(&report, "request %s", r->effects.is_accepted ? "accepted" : "refused");
    if (r->machine.core == NULL)
        return report.digest;
    core_orders(r->machine.core, add_order, &report);
    add_line(&report, "next deadline %" PRId64, core_next_deadline(r->machine.core));
    return report.digest;
}

static uint64_t report_journal(const struct replay *r, bool is_shown)
{
    struct report report = {.is_shown = is_shown};
    for (uint32_t i = 0; i < r->effects.count; i++) {
        const struct journal_line *line = effects_line(&r->effects, i);
        add_line(&report, "journal %d %s %s: %s", (int)line->severity, event_name(line->event),
                 line->object, line->text);
    }
    if (r->effects.has_reply)
        add_line(&report, "reply: %s", r->effects.reply);
    return report.digest;
}

/* ---------------------------------------------------------------- one entry in full */

static void show_bytes(const char *title, const uint8_t *bytes, size_t size)
{
    printf("%s ", title);
    for (size_t i = 0; i < size; i++)
        printf("%02x", bytes[i]);
    putchar('\n');
}

static void show_entry(const struct replay *r, const uint8_t *entry, size_t entry_size)
{
    size_t size = 0;
    uint8_t *snapshot = machine_snapshot(&r->machine, &size);
    show_bytes("fact", entry, entry_size);
    show_bytes("snapshot", snapshot, size);
    free(snapshot);
    report_orders(r, true);
    report_journal(r, true);
}

static void on_traced_byte(int number)
{
    void *calls[CALLS_MAX];
    (void)number;
    backtrace_symbols_fd(calls, backtrace(calls, CALLS_MAX), STDOUT_FILENO);
    _exit(0);
}

/* The core's snapshot does not name its fields. So it is written to memory that ends just before
 * the byte in question, and the fault shows which line writes that byte. */
static void trace_byte(const struct core *core, size_t byte)
{
    size_t page = (size_t)sysconf(_SC_PAGESIZE), room = (byte / page + 1) * page;
    uint8_t *memory =
        mmap(NULL, room + snapshot_size(core), PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (memory == MAP_FAILED || mprotect(memory, room, PROT_READ | PROT_WRITE) != 0 ||
        signal(SIGSEGV, on_traced_byte) == SIG_ERR)
        exit(1);
    snapshot_write(core, memory + room - byte);
    exit(0);
}

/* ---------------------------------------------------------------- replaying */

/* The policy is most of a snapshot, so it is digested only when it changes. */
static uint64_t digest_snapshot(struct replay *r, bool has_new_policy)
{
    const ProtobufCBinaryData policy = machine_policy_bytes(&r->machine);
    size_t size = 0;
    if (has_new_policy)
        r->policy_digest = XXH3_64bits(policy.data, policy.len);
    uint8_t *state = machine_state(&r->machine, &size);
    uint64_t digest = XXH3_64bits_withSeed(state, size, r->policy_digest);
    free(state);
    return digest;
}

static bool restore(struct machine *machine)
{
    struct errbuf e = {.text = ""};
    uint64_t index = machine->index, term = machine->term;
    size_t size;
    uint8_t *bytes = machine_snapshot(machine, &size);
    PRE(bytes != NULL);
    machine_close(machine);
    int err = machine_restore(machine, index, term, bytes, size, &e);
    free(bytes);
    return err == ERR_OK;
}

static void apply(struct replay *r, uint64_t index, uint64_t term, const uint8_t *bytes,
                  size_t size)
{
    char number[PAST_LINE_SIZE];
    bool adopted;
    machine_apply(&r->machine, index, term, bytes, size, &r->effects, &adopted);
    if (index == r->shown_index && r->traced_byte >= 0)
        trace_byte(r->machine.core, (size_t)r->traced_byte);
    if (index == r->shown_index)
        show_entry(r, bytes, size);
    uint64_t orders = report_orders(r, false), journal = report_journal(r, false);
    uint64_t snapshot = digest_snapshot(r, adopted);
    /* The index is digested as text, because bytes would depend on the platform. */
    size_t length = (size_t)snprintf(number, sizeof(number), "%" PRIu64, index);
    bool is_refused = XXH3_64bits_withSeed(number, length, r->name_digest) % RESTORE_ONE_OF == 0 &&
                      r->machine.core != NULL && !restore(&r->machine);
    if (r->shown_index == 0)
        printf("%s %08" PRIx32 " %08" PRIx32 "%s %08" PRIx32 "\n", number, (uint32_t)orders,
               (uint32_t)snapshot, is_refused ? "-unreadable" : "", (uint32_t)journal);
}

static void begin_history(struct replay *r, const char *line)
{
    machine_close(&r->machine);
    r->name_digest = XXH3_64bits(line, strlen(line));
    r->policy_digest = 0;
    if (r->shown_index == 0)
        fputs(line, stdout);
}

static bool read_entry(struct replay *r, char *line)
{
    static uint8_t bytes[PAST_ENTRY_MAX];
    uint64_t index = strtoull(line, &line, 10), term = strtoull(line, &line, 10);
    uint64_t size = strtoull(line, &line, 10);
    if (index == 0 || *line != '\n' || size > sizeof(bytes) ||
        fread(bytes, 1, (size_t)size, stdin) != size)
        return false;
    apply(r, index, term, bytes, (size_t)size);
    return true;
}

/* The last line of the output then shows at which entry the product has aborted. */
static void on_abort(int number)
{
    (void)number;
    fflush(stdout);
}

int main(int argc, char **argv)
{
    static struct replay replay;
    char line[PAST_LINE_SIZE];
    bool is_valid = argc <= 3;
    replay.shown_index = argc > 1 ? strtoull(argv[1], NULL, 10) : 0;
    replay.traced_byte = argc > 2 ? strtoll(argv[2], NULL, 10) : -1;
    machine_init(&replay.machine);
    signal(SIGABRT, on_abort);
    while (is_valid && fgets(line, sizeof(line), stdin) != NULL) {
        if (strncmp(line, PAST_HISTORY_WORD, strlen(PAST_HISTORY_WORD)) == 0)
            begin_history(&replay, line);
        else
            is_valid = read_entry(&replay, line);
    }
    machine_close(&replay.machine);
    if (!is_valid)
        fputs("usage: past_replay [INDEX [BYTE]] <LOG, with the output of past_record\n", stderr);
    return is_valid ? 0 : 2;
}
