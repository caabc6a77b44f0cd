/* Could members take their services over (readiness.c), and what should their resource agents say
 * (agent_roles.c)? */
#ifndef ACTOR_READINESS_H
#define ACTOR_READINESS_H

#include "orchestrator/actor/node.h"
#include "orchestrator/proto/shared_bytes.h"

struct finding {                    /* could this member take its service over? */
    char *text;                     /* why not; NULL: it could */
    struct member_warning *warning; /* See member_warnings.h; NULL: It has never had one. */
    uint32_t service;               /* by number */
    uint16_t node;                  /* likewise */
    bool is_known : 1;
    bool is_new : 1;      /* not told yet */
    bool is_declined : 1; /* by its resource agent, which is asked whether that has changed */
    bool is_of_setup : 1; /* the text is what replication.verify has found */
    bool has_led : 1;     /* its resource agent has said so since it is the active member */
    bool is_scored : 1; /* The last three fields were reported in this term; see agent_scores.h. */
    bool awaits_score : 1;
    uint8_t scored_role, copies;
    uint32_t score;
};

/* Both are taken; few is the policy without services, members and checks. NULL: none. */
void readiness_adopt(struct actor *actor, Ephor__Policy *few, struct shared_bytes *policy,
                     size_t member_count);
/* The same after nodes_graft. Findings, inquiries and roles of the remaining nodes are kept. */
void readiness_graft(struct actor *actor, Ephor__Policy *few, struct shared_bytes *policy,
                     size_t member_count);
void readiness_restart(struct actor *actor); /* this controller leads from now on: ask all anew */
void readiness_run(struct actor *actor);     /* go on with what is due */
void readiness_cancel(struct actor_node *node);

/* Returns whether the log has the readiness of all members of the node; if not, it is asked soon.
 */
bool readiness_hasten(struct actor_node *node);
size_t readiness_find_member(const struct actor_node *node,
                             const char *service); /* or member_count */

/* The resource agent of this member did not start it, and another try would change nothing. */
void readiness_decline(struct actor *actor, const struct pending_order *start, const char *why);

void agent_roles_take(struct actor *actor, const Ephor__Roles *roles);
void agent_roles_forget(struct actor *actor); /* of another policy */
void agent_roles_renumber(struct actor *actor, struct actor_node *const *by_previous, size_t count);
/* Returns the agent that has started the instance on a member, if the policy has another one. */
const Ephor__Action *agent_find_former(const struct actor *actor, size_t member);
Ephor__AgentRole agent_role_of(const struct actor *actor, size_t member);
void agent_role_note(struct actor *actor, size_t member, int status); /* of "monitor" */

#endif
