/* The layer above backend.h, with a backend in memory that does the worst that it may: requests
 * take effect late, also after their answer has told of a timeout, and overtake each other. */
#include "tests/harness/harness.h"
#include "tests/unit/engine_world.h"

#include <stdlib.h>
#include <string.h>

enum { SESSION_MS = 400, RECORDS_MAX = 1 << 16, RECORD_MAX = 16 << 10, READ_MAX = 7 };

static struct {
    struct backend_record records[RECORDS_MAX];
    uint64_t first, last, capacity;
    uint64_t hold, holds; /* 0: the lock is free */
    uint32_t holder;
    int64_t until_ms;
    bool is_down, is_full;
    unsigned seed;
    struct request *requests;
} memory;

struct client {
    struct backend_params params;
    uint64_t hold;
};

struct request {
    struct request *next;
    struct client *client; /* NULL: the caller is gone */
    struct timer *timer;
    enum backend_request kind;
    uint64_t hold, number;
    bool times_out;
    size_t size;
    unsigned char bytes[];
};

static void drop_below(uint64_t number)
{
    for (; memory.first < number; memory.first++)
        free((void *)(uintptr_t)memory.records[memory.first].bytes);
}

static void read_records(uint64_t from, struct backend_answer *answer)
{
    from = from > memory.first ? from : memory.first;
    uint64_t count = memory.last >= from ? memory.last - from + 1 : 0;
    answer->records = &memory.records[from];
    answer->count = count < READ_MAX ? count : READ_MAX;
    answer->has_more = count > READ_MAX;
    answer->last = memory.last;
    answer->holder = memory.hold == 0 ? 0 : memory.holder;
}

static int acquire(struct client *client)
{
    if (client == NULL || (memory.hold != 0 && memory.holder != client->params.controller))
        return ERR_AGAIN;
    client->hold = memory.hold = ++memory.holds;
    memory.holder = client->params.controller;
    memory.until_ms = now_mono_ms() + SESSION_MS;
    return ERR_OK;
}

static int append(const struct request *r, struct backend_answer *answer)
{
    if (memory.is_full || memory.last + 1 - memory.first >= memory.capacity)
        return ERR_NO_SPACE;
    if (r->number <= memory.last)
        return ERR_OK;
    ck_assert(r->number == memory.last + 1 && r->number < RECORDS_MAX);
    memory.records[++memory.last] =
        (struct backend_record){r->number, memcpy(malloc(r->size), r->bytes, r->size), r->size};
    answer->wants_trim = memory.last - memory.first > memory.capacity / 2;
    return ERR_OK;
}

static int execute(const struct request *r, struct backend_answer *answer)
{
    if (memory.is_down)
        return ERR_REFUSED;
    if (now_mono_ms() > memory.until_ms)
        memory.hold = 0;
    if (r->kind == BACKEND_READ)
        read_records(r->number, answer);
    else if (r->kind == BACKEND_ACQUIRE)
        return acquire(r->client);
    else if (r->hold != memory.hold)
        return r->kind == BACKEND_TRIM ? ERR_OK : ERR_STALE;
    else if (r->kind == BACKEND_APPEND)
        return append(r, answer);
    else if (r->kind == BACKEND_CONFIRM)
        memory.until_ms = now_mono_ms() + SESSION_MS;
    else if (r->kind == BACKEND_TRIM)
        drop_below(r->number);
    else
        memory.hold = 0;
    return ERR_OK;
}

static void free_request(struct request *r)
{
    struct request **at = &memory.requests;
    while (*at != r)
        at = &(*at)->next;
    *at = r->next;
    timer_free(r->timer);
    free(r);
}

static void on_request(void *data)
{
    struct request *r = data;
    struct client *client = r->client;
    enum backend_request kind = r->kind;
    struct backend_answer answer = {.err = ERR_TIMEOUT, .text = "so says the memory"};
    if (r->times_out) {
        r->times_out = false;
        r->client = NULL;
        timer_start(r->timer, rand_r(&memory.seed) % 40, 0);
    } else {
        answer.err = execute(r, &answer);
        free_request(r);
    }
    if (client != NULL)
        client->params.on_answer(client->params.data, kind, &answer);
}

static void request(struct client *client, enum backend_request kind, uint64_t number,
                    const void *bytes, size_t size)
{
    for (const struct request *r = memory.requests; r != NULL; r = r->next)
        if (r->client == client && r->kind == kind)
            ck_abort_msg("two requests of kind %d are under way", kind);
    struct request *r = malloc(sizeof(*r) + size);
    *r = (struct request){memory.requests, client, timer_new(world.loop, on_request, r), kind,
                          client->hold,    number, rand_r(&memory.seed) % 50 == 0,       size};
    if (size > 0)
        memcpy(r->bytes, bytes, size);
    memory.requests = r;
    timer_start(r->timer, rand_r(&memory.seed) % 3, 0);
}

static int memory_open(struct loop *loop, const struct backend_params *params, void **backend,
                       struct errbuf *e)
{
    struct client *client = malloc(sizeof(*client));
    (void)loop, (void)e;
    *client = (struct client){.params = *params};
    *backend = client;
    return ERR_OK;
}

static void memory_close(void *backend)
{
    for (struct request *r = memory.requests; r != NULL; r = r->next)
        r->client = r->client == backend ? NULL : r->client;
    free(backend);
}

static void memory_read(void *backend, uint64_t from)
{
    request(backend, BACKEND_READ, from, NULL, 0);
}

static void memory_acquire(void *backend)
{
    request(backend, BACKEND_ACQUIRE, 0, NULL, 0);
}

static void memory_confirm(void *backend)
{
    request(backend, BACKEND_CONFIRM, 0, NULL, 0);
}

static void memory_append(void *backend, uint64_t number, const void *bytes, size_t size)
{
    request(backend, BACKEND_APPEND, number, bytes, size);
}

static void memory_trim(void *backend, uint64_t number)
{
    request(backend, BACKEND_TRIM, number, NULL, 0);
}

static void memory_release(void *backend)
{
    request(backend, BACKEND_RELEASE, 0, NULL, 0);
}

static void lose_data(void)
{
    drop_below(memory.last + 1);
    memory.first = 1;
    memory.last = memory.hold = 0;
}

static void prepare(Ephor__EngineSetup *setup, const char *dir)
{
    (void)setup, (void)dir;
    memory.first = 1;
    memory.capacity = RECORDS_MAX;
}

static void clean_up(void)
{
    while (memory.requests != NULL)
        free_request(memory.requests);
    lose_data();
}

static void end_hold(void)
{
    memory.hold = 0;
}

static void set_down(bool is_down)
{
    memory.is_down = is_down;
}

static void set_full(bool is_full)
{
    memory.is_full = is_full;
}

static uint64_t count_records(void)
{
    return memory.last + 1 - memory.first;
}

TEST(a_small_backend_gets_its_snapshots_early)
{
    memory.capacity = WORLD_TRAILING / 2 + 2;
    world_start(1);
    world_commit(4 * WORLD_TRAILING, 1);
    ck_assert_uint_gt(world.controllers[1].snapshots_taken, 4);
}

/* As after a restore of the engine from a backup, and a leader that knew no better. */
TEST(a_log_that_went_another_way_is_refused)
{
    struct controller *second = &world.controllers[2];
    struct answer answer;
    world_grow(2);
    world_stop(world_other(&world.controllers[1])->id);
    uint64_t last = memory.last;
    world_propose(world_await_leader(), 1, &answer);
    AWAIT(answer.is_there);
    world_stop(1);
    for (; memory.last > last; memory.last--)
        free((void *)(uintptr_t)memory.records[memory.last].bytes);
    world_forget(answer.index);
    world_start(2);
    world_commit(3, 1);
    struct controller *first = world_start(1);
    first->is_astray = true;
    AWAIT(first->storage_err == ERR_INVALID);
    ck_assert_ptr_nonnull(strstr(first->storage_text, "not the one that was agreed"));
    ck_assert(first->index == answer.index && second->is_leading);
}

static const struct backend_ops memory_backend = {
    "memory",       RECORD_MAX,     memory_open,   memory_close, memory_read,
    memory_acquire, memory_confirm, memory_append, memory_trim,  memory_release};

const struct engine_kind engine_kind = {.name = "memory",
                                        .backend = &memory_backend,
                                        .session_ms = SESSION_MS,
                                        .prepare = prepare,
                                        .clean_up = clean_up,
                                        .end_hold = end_hold,
                                        .set_down = set_down,
                                        .set_full = set_full,
                                        .lose_data = lose_data,
                                        .count_records = count_records};

bool engine_kind_prepare(void)
{
    setenv("CK_EXCLUDE_TAGS", "long", 0); /* make check-engines runs these, too */
    return true;
}

SUITE(ENGINE_SUITE);
