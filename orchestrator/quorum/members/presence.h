/* Coming forward: the leader brings the members of the log onto the list of controllers and gives
 * up whom it does not hear; each controller says that it is there. Level-triggered: what the state
 * machine says is compared with what is, and the difference is proposed. */
#ifndef QUORUM_MEMBERS_PRESENCE_H
#define QUORUM_MEMBERS_PRESENCE_H

#include "orchestrator/core/limits.h"
#include "orchestrator/proto/ephor.pb-c.h"

#include <stdbool.h>
#include <stdint.h>

struct quorum;

struct presence_state {
    bool is_controller_list_proposed, is_own_proposed;
    uint64_t told_index; /* the checkers were asked to tell all when this entry was applied */
    bool is_witness_proposed;
    uint32_t absent_proposed;  /* bits of seats */
    int64_t led_until_wall_ms; /* when the previous leader was lost; 0: there has been none */
    /* Since when this leader counts on them: one that has just come is not missed yet. 0: not. */
    int64_t there_since_ms[CONTROLLERS_MAX];
    bool knows_resolver; /* The supervisor has reported the next two fields. */
    Ephor__State resolver;
    char unresolved[TEXT_SIZE];
};

/* Propose what is missing. Called with each entry, each beat and each change of leader. */
void presence_work(struct quorum *quorum);

/* For how long has this leader not heard the member? One that has just come is not silent. */
int64_t presence_silence_ms(const struct quorum *quorum, const Ephor__ClusterMember *member);

void presence_set_resolver(struct quorum *quorum, const Ephor__ResolverState *state);

/* Another term: what was proposed in the last one may be lost. */
void presence_restart(struct quorum *quorum);

/* Through shared disks, a controller that was given up reports its return at once, also without a
 * network. Only its link shows whether the leader reaches it. */
bool presence_has_lost_link(const struct quorum *q, uint32_t id);

#endif
