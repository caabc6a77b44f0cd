/* Which controllers run a check. */
#ifndef CORE_VERDICTS_VANTAGE_H
#define CORE_VERDICTS_VANTAGE_H

#include <stdbool.h>
#include <stdint.h>

struct core;

/* Does the controller in this seat (1 to CONTROLLERS_MAX) run this check? rank of count: its place
 * among those who do, for staggering; both are 0 if it does not. */
struct assignment {
    uint32_t rank, count;
};
bool core_runs_check(const struct core *core, int32_t check, uint32_t seat,
                     struct assignment *assignment);

/* The same by `vantage` alone: a controller that stands by (distribution.h) keeps its place. */
bool core_may_run_check(const struct core *core, int32_t check, uint32_t seat,
                        struct assignment *assignment);

/* Where only some look, those of the highest weight do: of a check's identity and who it is. When
 * one goes, only its own checks go to others. */
uint64_t core_weight(uint64_t hash, uint32_t who);

#endif
