/* Engines of several controllers on real files and one real loop, joined by a wire of this test's
 * own: what one sends another receives on the next turn, unless the wire between them is cut. */
#ifndef TESTS_ENGINE_CLUSTER_FIXTURE_H
#define TESTS_ENGINE_CLUSTER_FIXTURE_H

#include "orchestrator/consensus/engine.h"

#include "orchestrator/proto/raft_message.h"
#include "orchestrator/sys/now.h"
#include "tests/harness/wait.h"
#include "tests/tools/engine_disk_faults.h"

#include <check.h>
#include <ftw.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { SIZE = 5, TRAILING = 8, READ_MAX_MS = 400, READS_MAX = 256 };
enum { STATE_NUMBERS = 64 }; /* mostly zero: snapshots are packed */

struct letter {
    struct letter *next;
    uint32_t from, to;
    size_t size;
    unsigned char bytes[];
};

struct node {
    uint32_t id;
    struct engine *engine;
    char dir[128];
    bool is_cut;
    bool is_leading;
    uint64_t entries; /* handed on */
    uint64_t hash;    /* of them, in order */
    uint64_t index;
    bool snapshots; /* takes one when the engine wants it */
    uint64_t restored;
    uint32_t election_ms, heartbeat_ms; /* 0: the shortest of all */
};

struct world {
    struct loop *loop;
    struct timer *post;
    struct letter *head, **end;
    struct node nodes[SIZE + 1];
    uint64_t answered, failed;
    int last_err, last_failure, storage_err;
    uint64_t last_index;
    uint32_t read_behind; /* the next message of that node is the last one before a read */
    uint32_t muted;       /* nothing that this node sends arrives */
    char base[64];
};

static struct world world;
static struct errbuf e;

static inline void on_answer(void *data, int err, uint64_t index);

static inline void on_send(void *data, uint32_t to, const void *bytes, size_t size)
{
    struct node *node = data;
    uint32_t follows = node->engine == NULL ? 0 : engine_leader(node->engine);
    ck_assert(follows == 0 || follows == node->id || engine_fresh_since(node->engine) == 0);
    if (world.muted == node->id)
        return;
    struct letter *letter = malloc(sizeof(*letter) + size);
    *letter = (struct letter){.from = node->id, .to = to, .size = size};
    memcpy(letter->bytes, bytes, size);
    *world.end = letter;
    world.end = &letter->next;
    timer_start(world.post, 0, 0);
    if (world.read_behind == node->id) {
        world.read_behind = 0;
        world.muted = node->id;
        engine_read(node->engine, on_answer, NULL);
    }
}

static inline void on_post(void *data)
{
    struct letter *letter = world.head;
    (void)data;
    world.head = NULL;
    world.end = &world.head;
    while (letter != NULL) {
        struct letter *next = letter->next;
        struct node *from = &world.nodes[letter->from], *to = &world.nodes[letter->to];
        if (to->engine != NULL && !to->is_cut && !from->is_cut)
            engine_receive(to->engine, letter->from, letter->bytes, letter->size);
        free(letter);
        letter = next;
    }
}

static inline void on_snapshot(void *data, uint64_t index, uint64_t term, const void *bytes,
                               size_t size)
{
    struct node *node = data;
    ck_assert_uint_gt(term, 0);
    ck_assert_uint_eq(size, STATE_NUMBERS * sizeof(uint64_t));
    memcpy(&node->hash, bytes, sizeof(uint64_t));
    memcpy(&node->entries, (const char *)bytes + sizeof(uint64_t), sizeof(uint64_t));
    node->index = index;
    node->restored++;
}

static inline void on_entry(void *data, uint64_t index, uint64_t term, const void *bytes,
                            size_t size)
{
    struct node *node = data;
    ck_assert_uint_gt(index, node->index);
    ck_assert_uint_gt(term, 0);
    for (size_t i = 0; i < size; i++)
        node->hash = node->hash * 31 + ((const unsigned char *)bytes)[i];
    node->entries++;
    node->index = index;
    if (node->snapshots && engine_wants_snapshot(node->engine)) {
        uint64_t state[STATE_NUMBERS] = {node->hash, node->entries};
        engine_snapshot(node->engine, index, state, sizeof(state));
    }
}

static inline void on_leadership(void *data, bool is_leader, uint64_t term)
{
    struct node *node = data;
    (void)term;
    node->is_leading = is_leader;
}

static inline void on_storage(void *data, int err, const char *text)
{
    (void)data;
    ck_assert_msg(err == 0 || err == ERR_TIMEOUT, "%s", text);
    world.storage_err = err;
}

static const struct engine_callbacks callbacks = {on_snapshot, on_entry, on_leadership,
                                                  on_storage,  NULL,     on_send};

static inline void run_until(bool (*condition)(void))
{
    ASSERT_EVENTUALLY(world.loop, condition());
}

static inline void start(uint32_t id)
{
    struct node *node = &world.nodes[id];
    struct engine_params params = {.state_dir = node->dir,
                                   .controller = id,
                                   .name = "c",
                                   .joins = id != 1,
                                   .trailing = TRAILING,
                                   .election_ms = node->election_ms == 0 ? 60 : node->election_ms,
                                   .heartbeat_ms =
                                       node->heartbeat_ms == 0 ? 10 : node->heartbeat_ms,
                                   .read_max_ms = READ_MAX_MS,
                                   .callbacks = &callbacks,
                                   .data = node};
    node->id = id;
    node->entries = node->hash = node->index = 0;
    node->snapshots = true;
    mkdir(node->dir, 0700);
    int err = engine_open(world.loop, &params, &node->engine, &e);
    ck_assert_msg(err == 0, "engine_open: %s", e.text);
}

static inline void stop(uint32_t id)
{
    engine_close(world.nodes[id].engine);
    world.nodes[id].engine = NULL;
    world.nodes[id].is_leading = false;
}

static inline struct node *leader(void)
{
    struct node *found = NULL;
    for (uint32_t id = 1; id <= SIZE; id++) {
        struct node *node = &world.nodes[id];
        if (node->engine != NULL && node->is_leading && !node->is_cut)
            found = node;
    }
    return found;
}

static inline bool somebody_leads(void)
{
    return leader() != NULL;
}

static inline struct node *await_leader(void)
{
    run_until(somebody_leads);
    return leader();
}

static inline void on_answer(void *data, int err, uint64_t index)
{
    (void)data;
    world.answered++;
    world.failed += err != 0;
    world.last_err = err;
    if (err != 0)
        world.last_failure = err;
    world.last_index = index;
}

static uint64_t wanted;
static uint32_t target; /* the id of a node that a condition is about */

static inline bool all_answered(void)
{
    return world.answered >= wanted;
}

static inline void propose(uint32_t count)
{
    struct node *node = await_leader();
    wanted = world.answered + count;
    for (uint32_t i = 0; i < count; i++) {
        char text[32];
        snprintf(text, sizeof(text), "entry %u", i);
        engine_propose(node->engine, text, strlen(text), on_answer, NULL);
    }
    run_until(all_answered);
}

/* Every running engine has handed on the same as the leader. */
static inline bool all_agree(void)
{
    const struct node *first = leader();
    for (uint32_t id = 1; first != NULL && id <= SIZE; id++) {
        const struct node *node = &world.nodes[id];
        if (node->engine == NULL || node->is_cut)
            continue;
        if (node->entries != first->entries || node->hash != first->hash)
            return false;
    }
    return first != NULL;
}

/* Membership of ids 1..count, of which those above `voters` learn; `times` times at once. */
static inline void ask_for_change(uint32_t count, uint32_t voters, unsigned times)
{
    Ephor__Membership m = EPHOR__MEMBERSHIP__INIT;
    Ephor__ClusterMember members[SIZE];
    Ephor__ClusterMember *pointers[SIZE];
    for (uint32_t i = 0; i < count; i++) {
        ephor__cluster_member__init(&members[i]);
        members[i].id = i + 1;
        members[i].kind = i < voters ? EPHOR__MEMBER_KIND__VOTER : EPHOR__MEMBER_KIND__LEARNER;
        pointers[i] = &members[i];
    }
    m.members = pointers;
    m.n_members = count;
    struct node *node = await_leader();
    wanted = world.answered + times;
    for (unsigned i = 0; i < times; i++)
        engine_change(node->engine, &m, on_answer, NULL);
    run_until(all_answered);
}

static inline void change(uint32_t count, uint32_t voters)
{
    do /* a learner may not have caught up yet, or the leader have changed */
        ask_for_change(count, voters, 1);
    while (world.last_err == ERR_STALE || world.last_err == ERR_AGAIN ||
           world.last_err == ERR_CANCELED);
    ck_assert_int_eq(world.last_err, ERR_OK);
}

static inline void grow_to(uint32_t count)
{
    start(1);
    for (uint32_t id = 2; id <= count; id++) {
        start(id);
        change(id, id - 1);
        change(id, id);
    }
}

/* The founder leads as long as the test goes on. */
static inline void without_elections(void)
{
    for (uint32_t id = 1; id <= SIZE; id++)
        world.nodes[id].election_ms = 20000;
}

static inline void set_up(void)
{
    clock_use_virtual();
    memset(&world, 0, sizeof(world));
    snprintf(world.base, sizeof(world.base), P_tmpdir "/ephor-cluster-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(world.base));
    world.end = &world.head;
    world.loop = loop_new();
    world.post = timer_new(world.loop, on_post, NULL);
    for (uint32_t id = 1; id <= SIZE; id++)
        snprintf(world.nodes[id].dir, sizeof(world.nodes[id].dir), "%s/%u", world.base, id);
}

static inline int remove_one(const char *path, const struct stat *st, int type, struct FTW *walk)
{
    (void)st, (void)type, (void)walk;
    return remove(path);
}

static inline void tear_down(void)
{
    for (uint32_t id = 1; id <= SIZE; id++)
        stop(id);
    while (world.head != NULL) {
        struct letter *next = world.head->next;
        free(world.head);
        world.head = next;
    }
    timer_free(world.post);
    loop_free(world.loop);
    nftw(world.base, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

#endif
