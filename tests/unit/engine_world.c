#include "tests/unit/engine_world.h"

#include "orchestrator/base/text.h"
#include "tests/harness/wait.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <xxhash.h>

enum { ENTRIES_MAX = 1 << 18, ELECTION_MS = 200 };

struct letter {
    struct letter *next;
    uint32_t from, to;
    size_t size;
    unsigned char bytes[];
};

struct world world;
static struct timer *post;
static struct letter *letters, **letters_end;
static uint64_t hashes[ENTRIES_MAX]; /* of the log up to each index; 0: nobody has it */
static const struct answer *authors[ENTRIES_MAX];
static uint64_t proposals, newest; /* index */
static bool is_inside;             /* a call of the interface */

/* Rule 6 of the lease protocol. */
static void check_freshness(void)
{
    for (uint32_t id = 1; id <= WORLD_SIZE; id++) {
        const struct controller *c = &world.controllers[id];
        int64_t since_ms = c->engine == NULL ? 0 : engine_fresh_since(c->engine);
        if (since_ms > now_mono_ms() || (c->term < world.term && since_ms > world.led_ms))
            ck_abort_msg("controller %u is fresh in term %llu, after term %llu began", id,
                         (unsigned long long)c->term, (unsigned long long)world.term);
    }
}

/* ---------------------------------------------------------------- between controllers */

static void on_send(void *data, uint32_t to, const void *bytes, size_t size)
{
    const struct controller *c = data;
    if ((c->cut & CUT_OUT) != 0 || to > WORLD_SIZE)
        return;
    struct letter *letter = malloc(sizeof(*letter) + size);
    *letter = (struct letter){.from = c->id, .to = to, .size = size};
    memcpy(letter->bytes, bytes, size);
    *letters_end = letter;
    letters_end = &letter->next;
    timer_start(post, 0, 0);
}

static void on_post(void *data)
{
    struct letter *letter = letters;
    (void)data;
    letters = NULL;
    letters_end = &letters;
    while (letter != NULL) {
        struct letter *next = letter->next;
        struct controller *to = &world.controllers[letter->to];
        if (to->engine != NULL && (to->cut & CUT_IN) == 0 && !to->is_unlinked &&
            !world.controllers[letter->from].is_unlinked)
            engine_receive(to->engine, letter->from, letter->bytes, letter->size);
        free(letter);
        letter = next;
    }
}

/* ---------------------------------------------------------------- to the engine */

/* In front of the real backend. What is cut on its way out has no effect; what is cut on its way
 * in has had it. */
struct gate {
    struct backend_params params;
    void *backend;
    struct timer *timer;
    bool is_lost[BACKEND_REQUESTS];
};

static void lose(struct gate *gate, enum backend_request request)
{
    gate->is_lost[request] = true;
    timer_start(gate->timer, 5, 0);
}

static void on_lost(void *data)
{
    static const struct backend_answer answer = {.err = ERR_TIMEOUT, .text = "the wire is cut"};
    struct gate *gate = data;
    struct controller *c = &world.controllers[gate->params.controller];
    if (c->has_delayed && c->delays_confirmation) {
        timer_start(gate->timer, 1, 0);
    } else if (c->has_delayed) {
        c->has_delayed = false;
        gate->params.on_answer(gate->params.data, BACKEND_CONFIRM,
                               &(struct backend_answer){.err = 0});
        check_freshness();
    }
    for (int request = 0; request < BACKEND_REQUESTS; request++) {
        if (!gate->is_lost[request])
            continue;
        gate->is_lost[request] = false;
        gate->params.on_answer(gate->params.data, (enum backend_request)request, &answer);
    }
}

static void on_gate_answer(void *data, enum backend_request request,
                           const struct backend_answer *answer)
{
    struct gate *gate = data;
    struct controller *c = &world.controllers[gate->params.controller];
    if ((c->cut & CUT_IN) != 0 || (c->cut == CUT_APPENDED && request == BACKEND_APPEND)) {
        lose(gate, request);
    } else if (c->delays_confirmation && request == BACKEND_CONFIRM && answer->err == ERR_OK) {
        c->has_delayed = true;
        timer_start(gate->timer, 1, 0);
    } else {
        gate->params.on_answer(gate->params.data, request, answer);
    }
}

static bool passes(struct gate *gate, enum backend_request request)
{
    if ((world.controllers[gate->params.controller].cut & CUT_OUT) == 0)
        return true;
    lose(gate, request);
    return false;
}

static int gate_open(struct loop *loop, const struct backend_params *params, void **backend,
                     struct errbuf *e)
{
    struct gate *gate = calloc(1, sizeof(*gate));
    struct backend_params inner = *params;
    gate->params = *params;
    gate->timer = timer_new(loop, on_lost, gate);
    inner.on_answer = on_gate_answer;
    inner.data = *backend = gate;
    ck_assert_msg(world.kind->backend->open(loop, &inner, &gate->backend, e) == 0, "%s", e->text);
    return ERR_OK;
}

static void gate_close(void *backend)
{
    struct gate *gate = backend;
    world.kind->backend->close(gate->backend);
    timer_free(gate->timer);
    free(gate);
}

static void *behind(const struct gate *gate)
{
    return gate->backend;
}

static void gate_read(void *gate, uint64_t from)
{
    if (passes(gate, BACKEND_READ))
        world.kind->backend->read(behind(gate), from);
}

static void gate_acquire(void *gate)
{
    if (passes(gate, BACKEND_ACQUIRE))
        world.kind->backend->acquire(behind(gate));
}

static void gate_confirm(void *gate)
{
    if (passes(gate, BACKEND_CONFIRM))
        world.kind->backend->confirm(behind(gate));
}

static void gate_append(void *gate, uint64_t number, const void *bytes, size_t size)
{
    ck_assert_uint_le(size, world.kind->backend->record_max);
    if (passes(gate, BACKEND_APPEND))
        world.kind->backend->append(behind(gate), number, bytes, size);
}

static void gate_trim(void *gate, uint64_t number)
{
    if (passes(gate, BACKEND_TRIM))
        world.kind->backend->trim(behind(gate), number);
}

static void gate_release(void *gate)
{
    if (passes(gate, BACKEND_RELEASE))
        world.kind->backend->release(behind(gate));
}

static struct backend_ops gate_ops = {.open = gate_open,
                                      .close = gate_close,
                                      .read = gate_read,
                                      .acquire = gate_acquire,
                                      .confirm = gate_confirm,
                                      .append = gate_append,
                                      .trim = gate_trim,
                                      .release = gate_release};

/* ---------------------------------------------------------------- the state machine */

/* Bytes that cannot be packed. */
static void fill(uint8_t *bytes, size_t size, uint64_t seed)
{
    for (size_t i = 0; i < size; i++) {
        seed = seed * 6364136223846793005ULL + 1442695040888963407ULL;
        bytes[i] = (uint8_t)(seed >> 56);
    }
}

static void check_hash(const struct controller *c)
{
    if (c->is_astray)
        return;
    if (c->index >= ENTRIES_MAX) /* an assertion that holds costs a system call */
        ck_abort_msg("there are too many entries");
    newest = c->index > newest ? c->index : newest;
    if (hashes[c->index] == 0)
        hashes[c->index] = c->hash;
    if (hashes[c->index] != c->hash)
        ck_abort_msg("controller %u has another log at %llu", c->id, (unsigned long long)c->index);
}

static void on_snapshot(void *data, uint64_t index, uint64_t term, const void *bytes, size_t size)
{
    struct controller *c = data;
    uint64_t state[3];
    ck_assert(!is_inside && term > 0 && index > c->index && size >= sizeof(state));
    memcpy(state, bytes, sizeof(state));
    ck_assert_uint_eq(state[2],
                      XXH3_64bits((const char *)bytes + sizeof(state), size - sizeof(state)));
    c->hash = state[0];
    c->entries = state[1];
    c->index = index;
    c->snapshots_restored++;
    check_hash(c);
}

static void take_snapshot(struct controller *c)
{
    uint64_t state[3] = {c->hash, c->entries};
    uint8_t *bytes = malloc(sizeof(state) + c->state_size);
    fill(bytes + sizeof(state), c->state_size, c->index);
    state[2] = XXH3_64bits(bytes + sizeof(state), c->state_size);
    memcpy(bytes, state, sizeof(state));
    engine_snapshot(c->engine, c->index, bytes, sizeof(state) + c->state_size);
    c->snapshots_taken++;
    free(bytes);
}

/* An entry begins with its number and the answer that waits for it. */
static void on_entry(void *data, uint64_t index, uint64_t term, const void *bytes, size_t size)
{
    struct controller *c = data;
    if (is_inside || term == 0 || index <= c->index)
        ck_abort_msg("entry %llu is out of order", (unsigned long long)index);
    c->hash = XXH3_64bits_withSeed(bytes, size, c->hash) | 1;
    c->entries++;
    c->index = index;
    check_hash(c);
    if (size >= 2 * sizeof(uint64_t))
        memcpy(&authors[index], (const char *)bytes + sizeof(uint64_t), sizeof(authors[index]));
    if (c->state_size > 0 && engine_wants_snapshot(c->engine))
        take_snapshot(c);
}

static void on_leadership(void *data, bool is_leader, uint64_t term)
{
    struct controller *c = data;
    ck_assert(!is_inside && is_leader != c->is_leading);
    c->is_leading = is_leader;
    if (!is_leader && c->cuts_at_end != NULL)
        c->cuts_at_end->cut = c->cut_at_end;
    c->cuts_at_end = NULL;
    if (!is_leader)
        return;
    ck_assert_msg(term > world.term, "term %llu has a second leader", (unsigned long long)term);
    c->term = world.term = term;
    world.led_ms = now_mono_ms();
    ck_assert_msg(c->index >= newest, "controller %u leads without the newest entry", c->id);
}

static void on_storage(void *data, int err, const char *text)
{
    struct controller *c = data;
    ck_assert(!is_inside);
    c->storage_err = err;
    text_copy(c->storage_text, sizeof(c->storage_text), text);
}

static void on_members(void *data, const Ephor__Membership *members)
{
    struct controller *c = data;
    c->members = members->n_members;
}

/* ---------------------------------------------------------------- controllers */

int world_try_start(uint32_t id, struct errbuf *e)
{
    static const struct engine_callbacks callbacks = {on_snapshot, on_entry,   on_leadership,
                                                      on_storage,  on_members, on_send};
    struct controller *c = &world.controllers[id];
    struct engine_params params = {
        .state_dir = c->dir,
        .controller = id,
        .name = "c",
        .joins = c->joins,
        .trailing = WORLD_TRAILING,
        .election_ms = world.election_ms,
        .heartbeat_ms = world_is_measured() ? 0 : ELECTION_MS / 6,
        .read_max_ms = WORLD_READ_MS,
        .setup = world.kind->backend == NULL || c->lacks_setup ? NULL : &world.setup,
        .backend = &gate_ops,
        .callbacks = &callbacks,
        .data = c};
    c->index = c->entries = c->hash = c->snapshots_restored = c->members = 0;
    c->storage_err = 0;
    mkdir(c->dir, 0700);
    is_inside = true;
    int err = engine_open(world.loop, &params, &c->engine, e);
    is_inside = false;
    return err;
}

struct controller *world_start(uint32_t id)
{
    struct errbuf e = {""};
    ck_assert_msg(world_try_start(id, &e) == ERR_OK, "engine_open: %s", e.text);
    return &world.controllers[id];
}

void world_stop(uint32_t id)
{
    struct controller *c = &world.controllers[id];
    engine_close(c->engine);
    c->engine = NULL;
    c->is_leading = false;
}

void world_stop_with_snapshot(uint32_t id)
{
    struct controller *c = &world.controllers[id];
    struct errbuf e = {""};
    const struct engine_mark mark = engine_close_marked(c->engine);
    const uint64_t state[3] = {c->hash, c->entries, XXH3_64bits("", 0)};
    c->engine = NULL;
    c->is_leading = false;
    ck_assert_uint_eq(mark.index, c->index);
    ck_assert_int_eq(engine_keep_stop_snapshot(c->dir, &mark, state, sizeof(state), &e), ERR_OK);
}

void world_turn(int64_t deadline_ms, const char *awaited)
{
    char text[2 * ERR_TEXT_SIZE];
    text_format(text, sizeof(text), "%s (%s)", awaited, world.controllers[1].storage_text);
    run_step(world.loop, deadline_ms, text);
    check_freshness();
}

struct controller *world_leader(void)
{
    for (uint32_t id = 1; id <= WORLD_SIZE; id++) {
        struct controller *c = &world.controllers[id];
        if (c->is_leading && c->term == world.term && c->cut == CUT_NONE)
            return c;
    }
    return NULL;
}

struct controller *world_await_leader(void)
{
    AWAIT(world_leader() != NULL);
    return world_leader();
}

struct controller *world_other(const struct controller *than)
{
    for (uint32_t id = 1; id <= WORLD_SIZE; id++)
        if (id != than->id && world.controllers[id].engine != NULL)
            return &world.controllers[id];
    ck_abort_msg("no other controller runs");
    return NULL;
}

bool world_agrees(void)
{
    const struct controller *leader = world_leader();
    for (uint32_t id = 1; id <= WORLD_SIZE && leader != NULL; id++) {
        const struct controller *c = &world.controllers[id];
        if (c->engine != NULL && c->cut == CUT_NONE &&
            (c->hash != leader->hash || c->entries != leader->entries ||
             engine_leader(c->engine) != leader->id))
            return false;
    }
    return leader != NULL;
}

/* ---------------------------------------------------------------- proposals */

void world_on_answer(void *data, int err, uint64_t index)
{
    struct answer *answer = data;
    if (is_inside || answer->is_there)
        ck_abort_msg("an answer came inside a call, or twice");
    answer->is_there = true;
    answer->err = err;
    answer->index = index;
    if (err == ERR_OK && answer->of != NULL && (answer->of->index < index || !world_has(answer)))
        ck_abort_msg("entry %llu was acknowledged and not handed on", (unsigned long long)index);
}

void world_forget(uint64_t index)
{
    memset(&hashes[index], 0, (ENTRIES_MAX - index) * sizeof(hashes[0]));
    world.term = newest = 0;
}

bool world_has(const struct answer *answer)
{
    return authors[answer->index] == answer;
}

void world_propose(struct controller *c, size_t size, struct answer *answer)
{
    uint8_t *bytes = calloc(1, size + 2 * sizeof(uint64_t));
    proposals++;
    fill(bytes + 2 * sizeof(uint64_t), size, proposals);
    memcpy(bytes, &proposals, sizeof(proposals));
    memcpy(bytes + sizeof(uint64_t), &answer, sizeof(answer));
    *answer = (struct answer){.of = c};
    is_inside = true;
    engine_propose(c->engine, bytes, size + 2 * sizeof(uint64_t), world_on_answer, answer);
    is_inside = false;
    free(bytes);
}

/* One by one. On a busy machine the leader may change at any time. */
uint64_t world_commit(uint32_t count, size_t size)
{
    struct answer answer = {.index = 0};
    for (uint32_t done = 0; done < count; done += answer.err == ERR_OK) {
        world_propose(world_await_leader(), size, &answer);
        AWAIT(answer.is_there);
        ck_assert(answer.err == ERR_OK || answer.err == ERR_AGAIN || answer.err == ERR_CANCELED);
    }
    return answer.index;
}

int world_change(uint32_t count, uint32_t voters)
{
    Ephor__Membership m = EPHOR__MEMBERSHIP__INIT;
    Ephor__ClusterMember members[WORLD_SIZE], *pointers[WORLD_SIZE];
    struct answer answer;
    for (uint32_t i = 0; i < count; i++) {
        ephor__cluster_member__init(pointers[i] = &members[i]);
        members[i].id = i + 1;
        members[i].kind = i < voters ? EPHOR__MEMBER_KIND__VOTER : EPHOR__MEMBER_KIND__LEARNER;
    }
    m.members = pointers;
    m.n_members = count;
    do {
        answer = (struct answer){.is_there = false};
        engine_change(world_await_leader()->engine, &m, world_on_answer, &answer);
        AWAIT(answer.is_there);
    } while (answer.err == ERR_STALE || answer.err == ERR_AGAIN || answer.err == ERR_CANCELED);
    return answer.err;
}

void world_grow(uint32_t count)
{
    world_start(1);
    for (uint32_t id = 2; id <= count; id++) {
        world_start(id);
        ck_assert_int_eq(world_change(id, id - 1), ERR_OK);
        ck_assert_int_eq(world_change(id, id), ERR_OK);
    }
    world_commit(1, 0);
    AWAIT(world_agrees());
}

/* ---------------------------------------------------------------- fixture */

bool world_is_measured(void)
{
    return getenv("ENGINE_BENCH") != NULL;
}

void world_set_up(void)
{
    const struct engine_kind *kind = &engine_kind;
    world = (struct world){.kind = kind, .setup = EPHOR__ENGINE_SETUP__INIT};
    world.election_ms = world_is_measured() ? 0 : ELECTION_MS;
    text_copy(world.dir, sizeof(world.dir), P_tmpdir "/ephor-contract-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(world.dir));
    if (!kind->has_servers && !world_is_measured())
        clock_use_virtual();
    world.loop = loop_new();
    post = timer_new(world.loop, on_post, NULL);
    letters_end = &letters;
    for (uint32_t id = 1; id <= WORLD_SIZE; id++) {
        struct controller *c = &world.controllers[id];
        *c = (struct controller){.id = id, .joins = id != 1, .state_size = 64};
        text_format(c->dir, sizeof(c->dir), "%s/%u", world.dir, id);
    }
    if (kind->backend == NULL)
        return;
    gate_ops.name = kind->backend->name;
    gate_ops.record_max = kind->backend->record_max;
    world.setup.name = (char *)(uintptr_t)kind->backend->name;
    world.setup.session_ms = kind->session_ms;
    kind->prepare(&world.setup, world.dir);
}

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *walk)
{
    (void)st, (void)type, (void)walk;
    return remove(path);
}

void world_tear_down(void)
{
    for (uint32_t id = 1; id <= WORLD_SIZE; id++)
        world_stop(id);
    on_post(NULL);
    if (world.kind->clean_up != NULL)
        world.kind->clean_up();
    timer_free(post);
    loop_free(world.loop);
    nftw(world.dir, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}
