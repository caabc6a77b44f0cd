/* Everything that can happen in one plan. */
#ifndef TESTS_EXPLORER_SEARCH_H
#define TESTS_EXPLORER_SEARCH_H

#include "tests/explorer/world.h"

#ifdef __SANITIZE_ADDRESS__
enum { EXPLORE_STATES_MAX = 10000 }; /* in a plan */
#else
enum { EXPLORE_STATES_MAX = 300000 }; /* make check-explore sets EXPLORE_STATES instead */
#endif

/* Explore the plan, and tell on stdout. Returns the name of the violated invariant or NULL. */
const char *explore(const struct plan *plan);

#endif
