/* One suite for the contract of engine.h, and one of faults, for any engine. A test program says
 * which engine by defining engine_kind and engine_kind_prepare.
 *
 * All the time, in every test: all controllers hand on the same entries in the same order, each
 * once a run; a term has one leader; and no leader is fresh since a moment at which a later one
 * already led. */
#ifndef TESTS_ENGINE_CONTRACT_H
#define TESTS_ENGINE_CONTRACT_H

#include "orchestrator/consensus/engine.h"
#include "orchestrator/consensus/external/backend.h"

#include <check.h>

struct engine_kind {
    const char *name;
    const struct backend_ops *backend; /* NULL: Raft, and nothing below is needed */
    uint32_t session_ms;

    /* At the start of each test: endpoints and prefix of an empty log. `dir` is the test's own. */
    void (*prepare)(Ephor__EngineSetup *setup, const char *dir);
    void (*clean_up)(void); /* at its end; may be NULL */

    /* What can happen to the engine; a test is left out if its function is NULL. */
    void (*end_hold)(void);         /* at once and without notice, as an operator can */
    void (*set_down)(bool is_down); /* all servers are killed, or started again */
    void (*set_full)(bool is_full);
    void (*lose_data)(void);
    uint64_t (*count_records)(void);

    bool has_prefixes; /* another prefix is another, empty place */
    bool has_servers;  /* They keep real time, so the tests do, too. */
};

extern const struct engine_kind engine_kind;

/* Returns false if this machine cannot run the engine. */
bool engine_kind_prepare(void);

#define ENGINE_SUITE                                                                    \
    .prepare = engine_kind_prepare, .setup = world_set_up, .teardown = world_tear_down, \
    .timeout_s = 3 * WORLD_DEADLINE_MS / 1000

#endif
