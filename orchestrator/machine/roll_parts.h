/* What the roll*.c files share. */
#ifndef MACHINE_ROLL_PARTS_H
#define MACHINE_ROLL_PARTS_H

#include "orchestrator/machine/roll.h"

/* Of the maintenance and the moves that a roll requests. */
#define ROLL_AUTHOR "rolling maintenance"

/* Set in a key of RollNode.services: the move back was requested. */
#define ROLL_KEY_REQUESTED UINT64_C(1)

#define ROLL_EACH_MEMBER(m, core, node)                         \
    for (int32_t m = core_node(core, node)->members; m != NONE; \
         m = core_member(core, m)->next_on_node)

/* ---- roll_state.c */
Ephor__RollNode *roll_find_node(const Ephor__Roll *roll, const char *name); /* NULL: not in it */
bool roll_is_allowed(const Ephor__Policy *policy, const char *command);
bool roll_is_within_hours(const struct roll_view *view);
uint64_t roll_service_key(const struct service *service);

/* Its entry in node->services; NULL: it was not active there. */
uint64_t *roll_find_service(const Ephor__RollNode *node, const struct service *service);

/* Is `node` reached through `parent` alone, or that node itself? */
bool roll_is_behind(const struct core *core, int32_t node, int32_t parent);

/* Writes the reason, and returns true. */
bool roll_because(char why[LINE_SIZE], const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* ---- roll_obstacles.c: each returns true with the reason */
bool roll_costs_quorum(const struct roll_view *view, int32_t node, char why[LINE_SIZE]);
bool roll_is_undrained(const struct roll_view *view, const Ephor__RollNode *entry, int32_t node,
                       char why[LINE_SIZE]);
bool roll_is_unhealthy(const struct roll_view *view, const Ephor__RollNode *entry, int32_t node,
                       char why[LINE_SIZE]);

/* A service went down during its maintenance, and only this node could take it over. */
bool roll_is_needed(const struct roll_view *view, const Ephor__RollNode *entry, int32_t node,
                    char why[LINE_SIZE]);

/* More than half of all nodes would be in progress. */
bool roll_is_too_wide(const struct roll_view *view, uint32_t count, char why[LINE_SIZE]);

/* A node that is done has failed since. */
bool roll_has_casualty(const struct roll_view *view, char why[LINE_SIZE]);

/* Might the controller go down because of a node other than this one? */
bool roll_is_at_risk(const struct roll_view *view, const Ephor__RollController *controller,
                     int32_t except);

/* ---- roll_requests.c */
void roll_set_text(char **field, const char *text); /* of a message that owns its memory */
void roll_apply_request(struct rolling *rolling, const struct roll_view *view,
                        const Ephor__RollRequest *request, struct effects *effects);

#endif
