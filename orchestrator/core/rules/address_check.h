/* Rule 42. A check through a VIP may fail although the checks of its holder pass, as when the node
 * loses large packets. Only a move shows whether another node does better, so there is one. It is
 * repeated with growing pauses while no request succeeds. */
#ifndef CORE_RULES_ADDRESS_CHECK_H
#define CORE_RULES_ADDRESS_CHECK_H

#include "orchestrator/core/rules/rule_trace.h"

/* Returns the member to which this address should move now, and writes why; or returns NONE. With a
 * follower, that is a member of its head. */
int32_t address_check_find_target(const struct core *core, const struct vip *vip,
                                  struct decision *decision, char why[LINE_SIZE]);

/* Does the same for all addresses of a service and its followers. */
int32_t address_check_find_for_group(const struct core *core, int32_t head,
                                     struct decision *decision, char why[LINE_SIZE]);

/* Settles the decision with the reason why an address of the service stays although it fails. */
bool address_check_holds(const struct core *core, const struct service *service,
                         struct rule_trace *trace, struct decision *decision);

/* A service and its followers move by this rule. */
void address_check_note_move(struct core *core, int32_t head);

/* Puts this member behind all others that were left, so that repeated moves try each in turn. */
void address_check_note_left(struct core *core, int32_t member);

/* Describes the member that the last move has left with success, or returns NULL. No check shows
 * its defect while it is a standby. */
const char *address_check_problem(const struct core *core, const struct service *service,
                                  char text[LINE_SIZE]);

/* Allows another move to the addresses whose checks have passed. */
void address_check_review(struct core *core, const struct service *service);

#endif
