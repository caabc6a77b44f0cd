/* The scenario "sites". n1, n2, c1 and c4 are in the east, the other nodes, c2 and c5 in the west,
 * and c3 is in a third site. v1 follows its service everywhere, v2 belongs to the east and v3 to
 * the west. Fence devices work from everywhere. These invariants are added to the others:
 *
 *   SITE-FIRST    a service leaves its site before site_wait, or although it can stay
 *   SITE-ADDRESS  a node answers for an address of another site */
#ifndef TESTS_SIM_WHOLE_SITES_H
#define TESTS_SIM_WHOLE_SITES_H

#include "tests/sim/whole.h"

enum { EAST = 1, WEST, THIRD };

void whole_sites_choose(struct whole *whole);

/* Returns true if the seed goes on with random faults, which then include those of sites. */
bool whole_sites_run(struct whole *whole);

/* Runs until the service is well in the east or in the west. */
void whole_sites_settle(struct whole *whole);
void whole_sites_set_link(struct whole *whole, uint8_t one, uint8_t other, bool is_cut);

/* Returns the site in which clients are served, at both of its addresses, or NO_SITE. */
uint8_t whole_sites_serving(struct whole *whole);

/* The scenarios of whole_cuts.c. */
void whole_cuts_choose(struct whole *whole);
void whole_cuts_run(struct whole *whole);
void whole_late_restart_choose(struct whole *whole);
void whole_late_restart_run(struct whole *whole);

/* The remaining functions do nothing in other scenarios. */
void whole_sites_fill_policy(struct whole *whole, Ephor__Policy *policy);
void whole_sites_check_step(struct whole *whole, const struct core *core);
bool whole_sites_forbid(const struct whole *whole, int32_t vip, int32_t node);
bool whole_sites_separate(const struct whole_node *a, const struct whole_node *b);

#endif
