/* Controllers with any engine on one real loop, for engine_contract.h. */
#ifndef TESTS_ENGINE_WORLD_H
#define TESTS_ENGINE_WORLD_H

#include "tests/unit/engine_contract.h"

#include "orchestrator/sys/now.h"

enum { WORLD_SIZE = 3, WORLD_TRAILING = 16, WORLD_READ_MS = 1500, WORLD_DEADLINE_MS = 60000 };

/* Between a controller and all else: the other controllers and the engine. */
enum cut {
    CUT_NONE = 0,
    CUT_OUT = 1,
    CUT_IN = 2,
    CUT_BOTH = 3,
    CUT_APPENDED = 4 /* these answers only */
};

struct controller {
    uint32_t id;
    struct engine *engine; /* NULL: stopped */
    char dir[128];
    bool joins;
    bool is_astray;   /* its log is not compared with the others' */
    bool lacks_setup; /* its file says Raft */
    enum cut cut;
    bool is_unlinked;                      /* from the other controllers only */
    bool delays_confirmation, has_delayed; /* a successful one, for as long as the first is set */
    struct controller *cuts_at_end;        /* at the moment at which this one stops leading */
    enum cut cut_at_end;
    bool is_leading;
    uint64_t term;
    uint64_t index, entries, hash; /* of what was handed on */
    uint64_t snapshots_taken, snapshots_restored;
    size_t state_size; /* of its snapshots; 0: it takes none */
    size_t members;
    int storage_err;
    char storage_text[ERR_TEXT_SIZE];
};

struct answer {
    bool is_there;
    int err;
    uint64_t index;
    struct controller *of;
};

struct world {
    const struct engine_kind *kind;
    Ephor__EngineSetup setup;
    void (*after_restore)(uint32_t id); /* what an operator then has to do; `prepare` may set it */
    struct loop *loop;
    char dir[64];
    struct controller controllers[WORLD_SIZE + 1]; /* by id */
    uint32_t election_ms;
    uint64_t term;  /* the newest that had a leader */
    int64_t led_ms; /* since when */
};

extern struct world world;

/* By ENGINE_BENCH: then servers and controllers have their default settings. */
bool world_is_measured(void);

void world_set_up(void);
void world_tear_down(void);

/* Runs the loop for a moment; fails the test if the deadline is over. */
void world_turn(int64_t deadline_ms, const char *awaited);

#define AWAIT(condition)                                                       \
    for (int64_t deadline_ = now_mono_ms() + WORLD_DEADLINE_MS; !(condition);) \
    world_turn(deadline_, #condition)

int world_try_start(uint32_t id, struct errbuf *e);
struct controller *world_start(uint32_t id);
void world_stop(uint32_t id);
void world_stop_with_snapshot(uint32_t id);
void world_grow(uint32_t count); /* start so many, and make them voters */

struct controller *world_leader(void); /* one that is not cut off; NULL: none */
struct controller *world_await_leader(void);
struct controller *world_other(const struct controller *than); /* that runs */
bool world_agrees(void); /* all that run and are not cut off have what the leader has */

void world_on_answer(void *answer, int err, uint64_t index);
void world_propose(struct controller *c, size_t size, struct answer *answer);
uint64_t world_commit(uint32_t count, size_t size); /* whoever leads; returns the last index */
int world_change(uint32_t count, uint32_t voters);  /* members 1..count */

/* The entries from this index on, and their terms, may be used again. */
void world_forget(uint64_t index);

/* Was the entry of this successful answer handed on where it says? */
bool world_has(const struct answer *answer);

#endif
