/* The scenario "votes", for two or three controllers. */
#ifndef TESTS_SIM_WHOLE_VOTES_H
#define TESTS_SIM_WHOLE_VOTES_H

#include "tests/sim/whole.h"

void whole_votes_choose(struct whole *whole);
void whole_votes_run(struct whole *whole);

#endif
