/* Whether this controller can reach the network, so that its opinions may count: judged by its
 * checkers, canaries, links to other controllers, and how many nodes became silent at once. */
#ifndef QUORUM_CONNECTIVITY_H
#define QUORUM_CONNECTIVITY_H

#include "orchestrator/core/verdicts/self_doubt.h"
#include "orchestrator/proto/ephor.pb-c.h"

#include <stdbool.h>
#include <stdint.h>

struct connectivity {
    uint64_t policy_index;
    uint8_t *answers;                    /* by check: what the own newest answer was */
    struct connectivity_record *records; /* by check, if the policy has sources */
    uint32_t check_count;
    struct connectivity_node *nodes;
    uint32_t node_count;
    uint32_t silent_checks; /* Without any, the nodes need no look. */
    uint32_t canaries, canaries_up;
    uint32_t canary_reports; /* since the last one in which a canary answered */
    bool is_online;          /* A canary answers, or the checker has reported that it has none. */
    bool had_checkers;       /* all of them were there once */
    int64_t standby_ms;      /* when a lone leader last saw another voter in the engine; 0: never */
    uint32_t silent_nodes;   /* as of the last judgement */
    int64_t silenced_ms;     /* when that number last grew */
    bool is_witnessed;       /* Other nodes have answered since. */
    uint64_t detection_index; /* of the policy that the next field belongs to */
    int64_t *detection_ms;    /* policy_detection_times_ms; NULL until it is needed */
};

struct connectivity_view { /* of the policy in force */
    uint64_t policy_index;
    size_t checks, nodes;
    /* The node that this check tells something about; -1: none, or it leads to nothing. */
    int32_t (*node_of)(const void *data, uint32_t check);
    /* Returns what identifies a check in all policies. It is NULL without sources. */
    uint64_t (*hash_of)(const void *data, uint32_t check);
    const void *data;
};

/* Discovery has renumbered checks and nodes. Checkers do not repeat their answers after that. */
void connectivity_renumber(struct connectivity *connectivity, const struct connectivity_view *view);

/* What a checker is about to tell under the policy in force, and how its canaries are. */
void connectivity_on_opinions(struct connectivity *connectivity,
                              const struct connectivity_view *view,
                              const Ephor__Opinions *opinions);
void connectivity_on_checker(struct connectivity *connectivity, const Ephor__CheckerState *state);

struct connectivity_around {
    bool has_checkers;                     /* all of them are there */
    uint32_t peers, peers_up;              /* other controllers, and the links to them */
    const struct lone_leader *lone_leader; /* NULL: it is none */
    /* The silence of a node that is off, or has left its source, is expected. This may be NULL. */
    bool (*is_absent)(const void *data, uint32_t node);
    /* Is the node discovered and only monitored, as pods are? This may be NULL. */
    bool (*is_only_listed)(const void *data, uint32_t node);
    const void *data;
    /* Do other nodes pass checks that would have failed within this time? This may be NULL. */
    bool (*has_witnesses)(void *witness_data, int64_t silent_ms);
    void *witness_data;
    int64_t now_ms;
};

/* Do the checks of this node say that it has stopped answering? */
bool connectivity_is_silent(const struct connectivity *connectivity, uint32_t node);

/* Has no canary answered for some seconds? */
bool connectivity_lacks_canary(const struct connectivity *connectivity);

/* Writes why not. At the beginning it can, until all checkers have come once. */
bool connectivity_judge(struct connectivity *connectivity, const struct connectivity_around *around,
                        char reason[TEXT_SIZE]);

void connectivity_close(struct connectivity *connectivity);

#endif
