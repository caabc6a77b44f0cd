/* A client of the service, in a process of its own: every 10 ms it begins a try, whatever became of
 * those before. They are counted in the order in which they were begun, so that one that hangs is
 * waited for (for TRY_MAX_MS) and hides nothing that came after it.
 *
 * It writes into memory that it shares with ephorctl, and ends when ephorctl closes its end of a
 * pipe, or dies. */
#include "orchestrator/ctl/drill/drill.h"

#include "checks/check_ops.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/http/http_client.h"
#include "orchestrator/sys/now.h"

#include <errno.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    TRIES_MAX = 256,    /* under way; TRY_MAX_MS / TRY_EVERY_MS of them are enough */
    ANSWERED_MS = 1500, /* a try that hangs holds up the count for a second */
};

struct book { /* shared; the client writes all but `way` */
    _Atomic uint32_t way;
    _Atomic int64_t good_ms; /* when the newest good try was begun */
    struct tally tallies[WAYS_MAX];
    char trouble[TEXT_SIZE];
};

struct
try {
    struct tries *tries;
    int64_t begun_us;
    uint32_t way;
    bool is_over, is_good;
};

struct tries { /* of the client's process */
    struct book *book;
    const Ephor__Check *check;
    struct check_context context;
    struct timer *pace;
    struct watch *end;
    struct try ring[TRIES_MAX];
    uint32_t first, next; /* under way, by number */
    int64_t good_us;      /* when the newest good one was begun */
    struct tally *out;    /* where the outage is counted that goes on; NULL: none does */
};

/* ---------------------------------------------------------------- the client */

static void end_outage(struct tries *t, int64_t now_us)
{
    if (t->out != NULL && now_us - t->good_us > t->out->outage_us)
        t->out->outage_us = now_us - t->good_us;
    t->out = NULL;
}

static void count(struct tries *t, const struct try *try)
{
    struct tally *tally = &t->book->tallies[try->way];
    tally->tries++;
    if (!try->is_good) {
        tally->failed++;
        if (t->out != tally) /* A move may also break the last try of the way before it. */
            end_outage(t, try->begun_us);
        t->out = tally;
        return;
    }
    end_outage(t, try->begun_us);
    t->good_us = try->begun_us;
    atomic_store(&t->book->good_ms, try->begun_us / 1000);
}

static void count_all(struct tries *t)
{
    for (; t->first != t->next && t->ring[t->first % TRIES_MAX].is_over; t->first++)
        count(t, &t->ring[t->first % TRIES_MAX]);
    if (t->end == NULL && t->first == t->next)
        loop_stop(t->context.loop);
}

static void on_answer(void *data, const struct observation *observation)
{
    struct try *try = data;
    try->is_over = true;
    try->is_good = observation->state == EPHOR__STATE__STATE_OK &&
                   observation->duration_us <= TRY_MAX_MS * 1000; /* timers can be late */
    if (!try->is_good)
        text_copy(try->tries->book->trouble, TEXT_SIZE, observation->output);
    count_all(try->tries);
}

static void on_pace(void *data)
{
    struct tries *t = data;
    struct try *try = &t->ring[t->next % TRIES_MAX];
    if (t->next - t->first == TRIES_MAX)
        return;
    *try = (struct try){.tries = t, .begun_us = now_mono_us(), .way = atomic_load(&t->book->way)};
    if (check_start(&t->context, t->check, on_answer, try) != NULL)
        t->next++;
}

static void on_end(void *data, int events)
{
    struct tries *t = data;
    (void)events;
    timer_stop(t->pace);
    watch_free(t->end);
    t->end = NULL;
    count_all(t);
}

/* Never returns. */
static void live(struct book *book, const Ephor__Check *check, int end_fd)
{
    struct tries t = {.book = book, .check = check, .good_us = now_mono_us()};
    t.context.loop = loop_new();
    t.context.http = t.context.loop == NULL ? NULL : http_client_new(t.context.loop);
    if (t.context.http == NULL)
        _exit(1);
    http_client_disable_name_cache(t.context.http);
    t.pace = timer_new(t.context.loop, on_pace, &t);
    t.end = watch_new(t.context.loop, end_fd, on_end, &t);
    if (t.pace == NULL || t.end == NULL)
        _exit(1);
    watch_set(t.end, WATCH_READ);
    timer_start(t.pace, 0, TRY_EVERY_MS);
    loop_run(t.context.loop);
    end_outage(&t, now_mono_us());
    _exit(0); /* what ephorctl has not printed yet is not ours */
}

/* ---------------------------------------------------------------- ephorctl's side */

int client_init(struct client *client, const struct probe *probe, struct errbuf *e)
{
    int ends[2];
    *client = (struct client){.pid = 0};
    if (probe->name[0] == '\0')
        return ERR_OK;
    struct book *book =
        mmap(NULL, sizeof(*book), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (book == MAP_FAILED || pipe(ends) != 0)
        return err_set(e, err_from_errno(errno), "cannot try as a client: %s", strerror(errno));
    pid_t pid = fork();
    if (pid == 0) {
        close(ends[1]);
        live(book, &probe->check, ends[0]);
    }
    close(ends[0]);
    if (pid < 0)
        return err_set(e, err_from_errno(errno), "cannot try as a client: %s", strerror(errno));
    *client = (struct client){pid, ends[1], book};
    return ERR_OK;
}

bool client_is_answered(const struct client *client)
{
    return client->pid == 0 || now_mono_ms() - atomic_load(&client->book->good_ms) < ANSWERED_MS;
}

void client_go(const struct client *client, uint32_t way)
{
    if (client->pid != 0)
        atomic_store(&client->book->way, way);
}

void client_close(struct client *client, struct tally tallies[WAYS_MAX], char *trouble)
{
    if (client->pid == 0)
        return;
    close(client->end_fd);
    waitpid(client->pid, NULL, 0);
    memcpy(tallies, client->book->tallies, sizeof(client->book->tallies));
    if (trouble != NULL)
        text_copy(trouble, TEXT_SIZE, client->book->trouble);
    munmap(client->book, sizeof(struct book));
    client->pid = 0;
}
