/* Reproducible chance for the tests of partial failures. */
#ifndef TESTS_HEALTH_RANDOM_ERRORS_H
#define TESTS_HEALTH_RANDOM_ERRORS_H

#include <stdbool.h>
#include <stdint.h>

/* This is the linear congruential generator of Knuth's MMIX. */
static inline bool fails_at_random(uint64_t *state, uint32_t per_mille)
{
    *state = *state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return ((*state >> 32) * 1000 >> 32) < per_mille;
}

#endif
