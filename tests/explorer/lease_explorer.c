/* Explores the real logic of ephor-node on the kernel of tests/sim/kernel.c: every history of so
 * many events, with so many faults at any need. It checks what world.h assumes of nodes.
 *
 *   lease_explorer [EVENTS FAULTS]
 *
 * Two controllers, of which the second has the higher epoch, send lines about one address, in time
 * or late. After each event:
 *   NO-RESURRECTION  The address answers no longer than a leader would wait for it, and begins to
 *                    answer only by a line that acquires it, or within the lease during which it
 *                    was deleted. A line of an old epoch changes nothing.
 *   WAIT-OUT         "held" and "same" name the address if the kernel has it.
 *   LIVENESS         A line that acquires it in time and without a fault makes it answer. */
#include "actions/node/holder.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "tests/sim/kernel.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#ifndef PLANTED_EXPECTS
#define PLANTED_EXPECTS "" /* the invariant that a planted mistake breaks */
#endif

enum { SESSIONS = 2, CAPACITY = 2, EVENTS_MAX = 10, NEEDS_MAX = 100, SEEN_MAX = 1 << 24 };
#ifdef __SANITIZE_ADDRESS__
enum { DEFAULT_EVENTS = 3 };
#else
enum { DEFAULT_EVENTS = 4 };
#endif
enum { TICK_MS = 700, CAP_MS = 3100 };

enum kind { GUARDED, BARE, KEPT };
static const struct {
    int64_t lease_ms, margin_ms; /* The margin is the part of E that is not the kernel's. */
} terms[] = {[GUARDED] = {1000, 50}, [BARE] = {2000, 500}, [KEPT] = {2000, INT64_MAX / 2}};

enum verb { ACQUIRE_GUARDED, ACQUIRE_BARE, ACQUIRE_KEPT, EXTEND, REPEAT, RELEASE, VERBS };
enum event { TICK, LONG_TICK, DELETE, CONFIGURE, FLUSH, WAKE, FIRST_LINE };
enum { EVENTS = FIRST_LINE + SESSIONS * VERBS * 2 }; /* Each line is in time, or a tick late. */
enum fault { FAILS, STALLS, IS_KILLED, FAULT_KINDS };

struct session {
    struct holder holder;
    struct lease leases[CAPACITY];
    int32_t buckets[CAPACITY];
    bool is_reported;   /* in its newest "held" */
    bool is_repeatable; /* Its newest line only extended. */
};

static struct world { /* Its pointers lead into this variable, also those of its copies. */
    struct session sessions[SESSIONS];
    struct kernel kernel;
    struct kernel_address address;
    int64_t promised_ms; /* until when a leader would wait */
    int epoch;           /* the highest that the node has confirmed */
    enum kind kind;      /* of the newest grant */
    bool is_confirmed;   /* That grant is, so that leaders extend it. */
    int64_t deleted_ms;  /* It was deleted from a lease that would have ended then. */
    bool is_tended;      /* The session that has confirmed the last line still runs and leads. */
    int events_left, faults_left;
} world;

static struct frame { /* of the search */
    struct world before;
    int event;
    int fault; /* 0: none; else 1 + its kind + FAULT_KINDS * the number of the need */
    int needs; /* of the event without a fault */
    char text[LINE_SIZE], answers[LINE_SIZE];
} frames[EVENTS_MAX + 1], *frame = frames;

static void check(bool is_true, const char *invariant, const char *what)
{
    static const char *const faults[] = {"fails", "stalls", "is killed"};
    if (is_true)
        return;
    printf("%s is broken: %s\n", invariant, what);
    for (const struct frame *f = frames; f <= frame; f++) {
        printf("%" PRId64 " ms: %s\n", f->before.kernel.now_ms, f->text);
        if (f->fault > 0)
            printf("it %s at need %d\n", faults[(f->fault - 1) % FAULT_KINDS],
                   (f->fault - 1) / FAULT_KINDS);
        fputs(f->answers, stdout);
    }
    exit(strcmp(invariant, PLANTED_EXPECTS) == 0 ? EXIT_SUCCESS : EXIT_FAILURE);
}

/* ---------------------------------------------------------------- the node */

static bool has_said(const char *words)
{
    return strstr(frame->answers, words) != NULL;
}

static void on_answer(void *data, const char *text)
{
    size_t used = strlen(frame->answers);
    (void)data;
    text_copy(frame->answers + used, sizeof(frame->answers) - used, text);
}

/* Returns false if the program is killed. */
static bool finish(struct session *s, enum holder_need need, int fault)
{
    for (int i = 0; need != NEED_NOTHING; i++) {
        int kind = fault - 1 - FAULT_KINDS * i;
        check(i < NEEDS_MAX, "LIVENESS", "the line never ends");
        if (kind == IS_KILLED)
            return false;
        world.kernel.now_ms += kind == STALLS ? TICK_MS : 0;
        kernel_perform(&world.kernel, &s->holder, need, kind == FAILS);
        need = holder_step(&s->holder, world.kernel.now_ms);
        frame->needs += frame->fault == 0;
    }
    return true;
}

static bool carry_out(struct session *s, char *line, int fault)
{
    return finish(s, holder_read_line(&s->holder, line, world.kernel.now_ms), fault);
}

static void begin_session(int number)
{
    struct session *s = &world.sessions[number];
    char line[LINE_SIZE];
    memset(s, 0, sizeof(*s));
    holder_init(&s->holder, s->leases, s->buckets, CAPACITY);
    text_copy(s->holder.boot, sizeof(s->holder.boot), "b");
    s->holder.emit = on_answer;
    s->holder.share.least = 1;
    text_format(line, sizeof(line), "serve c%d 1", number + 1);
    carry_out(s, line, 0);
}

/* ---------------------------------------------------------------- the leaders */

struct line {
    int epoch;
    enum verb verb;
    bool is_late;
    enum kind kind;
    int64_t until_ms;
};

static bool acquires(const struct line *line)
{
    return line->verb < EXTEND;
}

static void compose(const struct line *line, char text[LINE_SIZE])
{
    int64_t until_cs = line->until_ms / 10;
    char end[TEXT_SIZE] = "";
    const char *signs = line->verb == RELEASE ? "--" : line->kind == GUARDED ? "~^" : "=+";
    if (line->verb != RELEASE && line->kind != BARE)
        text_format(end, sizeof(end), line->kind == KEPT ? "/keep" : "/%" PRId64, until_cs);
    if (line->verb == REPEAT)
        text_format(text, LINE_SIZE, "repeat 2 %d b 1 %" PRId64, line->epoch, until_cs);
    else
        text_format(text, LINE_SIZE, "hold 1 %d b %" PRId64 " %d %c10.0.0.0@eth0%s", line->epoch,
                    until_cs, CAP_MS / 10, signs[acquires(line)], end);
}

static void promise(const struct line *line)
{
    int64_t end_ms = line->until_ms + terms[line->kind].margin_ms;
    if (line->verb != RELEASE && end_ms > world.promised_ms)
        world.promised_ms = end_ms;
    if (!acquires(line))
        return;
    world.kind = line->kind;
    world.is_confirmed = false;
    for (int i = 0; i < SESSIONS; i++)
        world.sessions[i].is_repeatable = false;
}

/* After a confirmation, a leader no longer waits for earlier promises. */
static void read_confirmation(struct session *s, const struct line *line)
{
    if (has_said("held "))
        s->is_reported = strstr(strstr(frame->answers, "held "), "@eth0\n") != NULL;
    check(s->is_reported || !kernel_has(&world.kernel, 0), "WAIT-OUT", "it is not reported");
    world.epoch = line->epoch;
    world.is_tended = true;
    if (!s->is_reported)
        world.promised_ms = 0;
    if (s->is_reported && acquires(line)) {
        world.promised_ms = line->until_ms + terms[line->kind].margin_ms;
        world.is_confirmed = true;
    }
}

static void check_line(const struct line *line, bool is_outranked)
{
    const struct kernel_address *before = &frame->before.address;
    struct kernel earlier = frame->before.kernel;
    earlier.addresses = &frame->before.address;
    bool answers = kernel_answers(&world.kernel, 0);
    check(!is_outranked || (before->life_ms == world.address.life_ms &&
                            before->alive_ms == world.address.alive_ms),
          "NO-RESURRECTION", "a line of an old epoch changes it");
    check(!answers || acquires(line) || kernel_answers(&earlier, 0) ||
              earlier.now_ms < world.deleted_ms,
          "NO-RESURRECTION", "a line that extends creates it");
    check(answers || !acquires(line) || frame->fault > 0 || world.address.is_foreign ||
              has_said("outranked "),
          "LIVENESS", "it is not acquired");
}

/* Returns false if no leader would send it. */
static bool send_line(struct line line)
{
    struct session *s = &world.sessions[line.epoch - 1];
    bool is_outranked = line.epoch < world.epoch;
    char text[LINE_SIZE];
    if ((line.verb == EXTEND && !world.is_confirmed) || (line.verb == REPEAT && !s->is_repeatable))
        return false;
    line.kind = acquires(&line) ? (enum kind)line.verb : world.kind;
    line.until_ms = world.kernel.now_ms + terms[line.kind].lease_ms - (line.is_late ? TICK_MS : 0);
    compose(&line, text);
    text_copy(frame->text, sizeof(frame->text), text);
    if (!is_outranked)
        promise(&line);
    s->is_repeatable = line.verb == EXTEND || line.verb == REPEAT;
    world.is_tended &= line.epoch <= world.epoch;
    bool lives = carry_out(s, text, frame->fault);
    if (has_said("held ") || has_said("same "))
        read_confirmation(s, &line);
    check_line(&line, is_outranked);
    world.is_tended &= lives;
    if (!lives)
        begin_session(line.epoch - 1);
    return true;
}

/* ---------------------------------------------------------------- the search */

/* Each session does what is due without a line. */
static void wake_sessions(int fault)
{
    for (int i = 0; i < SESSIONS; i++) {
        struct session *s = &world.sessions[i];
        for (; holder_next_ms(&s->holder, false) <= world.kernel.now_ms; fault = 0) {
            if (finish(s, holder_wake(&s->holder, world.kernel.now_ms), fault))
                continue;
            world.is_tended = false;
            begin_session(i);
        }
    }
}

/* Only a program that works can make up for a flush. */
static bool flush_ruleset(void)
{
    if (!world.is_tended || (frame->fault > 0 && (frame->fault - 1) % FAULT_KINDS != STALLS))
        return false;
    kernel_replace_tables(&world.kernel, false);
    for (int i = 0; i < SESSIONS; i++)
        holder_note_damaged_rules(&world.sessions[i].holder);
    wake_sessions(frame->fault);
    return true;
}

static void delete_address(void)
{
    if (kernel_has(&world.kernel, 0))
        world.deleted_ms =
            world.kind == BARE ? world.address.life_ms : kernel_answers_until_ms(&world.kernel, 0);
    world.address.life_ms = 0;
    for (int i = 0; i < SESSIONS; i++) /* The event is dated so that the repair is due at once. */
        holder_note_address_event(&world.sessions[i].holder, 0);
}

static bool play_event(int event)
{
    static const char *const texts[] = {"time passes",
                                        "much time passes",
                                        "an operator deletes it",
                                        "an operator adds or deletes it without the mark",
                                        "the ruleset is flushed",
                                        "the sessions wake"};
    int n = event - FIRST_LINE;
    if (event >= FIRST_LINE)
        return send_line((struct line){
            .epoch = n / 2 / VERBS + 1, .verb = (enum verb)(n / 2 % VERBS), .is_late = n % 2 == 1});
    text_copy(frame->text, sizeof(frame->text), texts[event]);
    if (event == FLUSH)
        return flush_ruleset();
    if (event == WAKE)
        wake_sessions(frame->fault);
    else if (event == TICK || event == LONG_TICK)
        world.kernel.now_ms += event == TICK ? TICK_MS : 2 * TICK_MS;
    else
        delete_address();
    world.address.is_foreign ^= event == CONFIGURE;
    return true;
}

static bool play(void)
{
    memcpy(&world, &frame->before, sizeof(world));
    frame->answers[0] = '\0';
    if (!play_event(frame->event))
        return false;
    check(!kernel_answers(&world.kernel, 0) ||
              kernel_answers_until_ms(&world.kernel, 0) <= world.promised_ms,
          "NO-RESURRECTION", "it answers for longer than a leader waits");
    world.faults_left -= frame->fault > 0;
    return --world.events_left > 0;
}

static bool is_new(void)
{
    static uint64_t seen[SEEN_MAX], count;
    uint64_t hash = XXH3_64bits(&world, sizeof(world)) | 1, at = (hash >> 1) % SEEN_MAX;
    while (seen[at] != 0 && seen[at] != hash)
        at = (at + 1) % SEEN_MAX;
    if (seen[at] == hash)
        return false;
    count++;
    PRE(count < SEEN_MAX);
    seen[at] = hash;
    return true;
}

static void enter_frame(void)
{
    memcpy(&frame->before, &world, sizeof(world));
    frame->event = frame->fault = frame->needs = 0;
}

/* Returns false if all were tried. */
static bool choose_next(void)
{
    if (frame->before.faults_left > 0 && frame->fault < FAULT_KINDS * frame->needs) {
        frame->fault++;
        return true;
    }
    frame->fault = frame->needs = 0;
    return ++frame->event < EVENTS;
}

/* Returns the number of events that were tried. */
static uint64_t search(void)
{
    enter_frame();
    for (uint64_t count = 1;; count++) {
        if (play() && is_new()) {
            frame++;
            enter_frame();
            continue;
        }
        while (!choose_next()) {
            if (frame == frames)
                return count;
            frame--;
        }
    }
}

int main(int argc, char **argv)
{
    int64_t events = DEFAULT_EVENTS, faults = 1;
    if (argc > 1 && (argc != 3 || !text_parse_int(argv[1], 1, EVENTS_MAX, &events) ||
                     !text_parse_int(argv[2], 0, EVENTS_MAX, &faults))) {
        fputs("usage: lease_explorer [EVENTS FAULTS]\n", stderr);
        return 2;
    }
    world.kernel = (struct kernel){.addresses = &world.address, .count = 1, .now_ms = 100000};
    world.events_left = (int)events;
    world.faults_left = (int)faults;
    for (int i = 0; i < SESSIONS; i++)
        begin_session(i);
    printf("no invariant is broken in %" PRIu64 " steps\n", search());
    return PLANTED_EXPECTS[0] == '\0' ? EXIT_SUCCESS : EXIT_FAILURE;
}
