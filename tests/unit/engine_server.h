/* The servers of an engine, on loopback and for one test. They end with the test's process. */
#ifndef TESTS_ENGINE_SERVER_H
#define TESTS_ENGINE_SERVER_H

#include "tests/unit/ports.h"

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* Its output is appended to `log`. */
pid_t server_start(const char *log, const char *const argv[]);
void server_kill(pid_t *pid); /* 0 is fine, and what it leaves */

/* The same, to its end; did it succeed? */
bool server_run(const char *log, const char *const argv[]);

#endif
