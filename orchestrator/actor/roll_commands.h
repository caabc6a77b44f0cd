/* The commands of a roll on nodes (actions/scripts/roll.sh). They outlive sessions and leaders, so
 * this only starts and watches them. */
#ifndef ACTOR_ROLL_COMMANDS_H
#define ACTOR_ROLL_COMMANDS_H

#include "orchestrator/proto/ephor.pb-c.h"

struct actor;
struct actor_node;

/* All that are pending now. */
void roll_commands_take(struct actor *actor, const Ephor__RollOrders *orders);

/* With each beat. */
void roll_commands_run(struct actor *actor);
void roll_commands_close(struct actor *actor);

/* Its session ends. The command goes on, and is watched again in the next one. */
void roll_commands_cancel(struct actor_node *node);

#endif
