/* Which controller may serve while the two have no contact, as pure functions;
 * doc/decisions/pair.md has the argument. Times are as in gateway_rule.h.
 *
 * Each question for the gateway carries a *beacon*. It is a broadcast, so if the gateway answers,
 * the other controller has received it, too, or is not on the link. A controller *owns* the link
 * once it has sent beacons for longer than any gap, and has received none that outranks them. */
#ifndef QUORUM_PAIR_BEACON_RULE_H
#define QUORUM_PAIR_BEACON_RULE_H

#include "orchestrator/quorum/pair/gateway_rule.h"
#include "orchestrator/sys/net/neighbour_packet.h"

enum { LEFTOVER_MS = 5000 }; /* Leases of an abandoned history may outlast the reunion. */

enum beacon_rank {
    BEACON_UNABLE,   /* It cannot go on alone, and counts as gone. */
    BEACON_WAITING,  /* It is no sole voter: a follower, a keeper or a watcher. */
    BEACON_CLAIMANT, /* a sole voter */
    BEACON_OWNER,    /* a sole voter that owns the link */
    BEACON_QUORUM,   /* a leader that no missing controller could rival */
    BEACON_CLINGING, /* unable, but a sole voter that still extends leases; it rivals only its like
                      */
};

struct beacon {
    uint32_t cluster, controller;
    uint32_t weight; /* of its history */
    enum beacon_rank rank;
};

void beacon_write(const struct beacon *beacon, uint8_t bytes[BEACON_SIZE]);
bool beacon_read(const uint8_t *bytes, size_t size, struct beacon *beacon);

struct beacon_view {
    struct gateway_view gateway; /* Here a beacon ends the silence, and the kernel does not. */
    int64_t contact_ms, received_ms;
    int64_t since_ms, until_ms; /* the unbroken run of its own beacons; since_ms 0: there is none */
    int64_t answered_ms;        /* the last question that the gateway answered */
    int64_t outranked_ms;       /* 0: not since it has last owned the link */
    int64_t doubted_ms;         /* when another history last may have held addresses */
    int64_t proof_ms;           /* PROOF_MS if a takeover awaits a proof before it touches data */
    uint32_t vacant_probes;
    bool is_unproven;  /* It is a sole voter that lacks this proof, and so needs answers. */
    bool has_listened; /* since its start, long enough to receive a beacon of an owner */
    bool is_vacant;    /* No node holds an address for another history. */
};

enum vacancy { VACANCY_UNASKED, VACANCY_SEEN, VACANCY_DOUBTED };

struct beacon_probe {
    int64_t asked_ms, ended_ms;
    enum beacon_rank sent;
    bool gateway_answers;
    enum vacancy vacancy;
};

/* Another history may hold addresses now. That also concerns pairs without beacons. */
void beacon_note_doubt(struct beacon_view *view, int64_t now_ms);
bool beacon_expects_leftovers(const struct beacon_view *view, int64_t now_ms);

void beacon_note_contact(struct beacon_view *view, int64_t contact_ms, int64_t x_ms);
void beacon_note_probe(struct beacon_view *view, const struct beacon_probe *probe, int64_t x_ms);
void beacon_note_received(struct beacon_view *view, const struct beacon *own,
                          const struct beacon *other, int64_t now_ms, int64_t x_ms);

/* Before this time it may acquire addresses and run commands, and as a keeper extend leases. */
int64_t beacon_owns_until_ms(const struct beacon_view *view, int64_t x_ms);

/* An extension creates nothing, so a proven sole voter goes on with it through a gap. */
int64_t beacon_sole_voter_extends_until_ms(const struct beacon_view *view, int64_t x_ms);

/* Has it owned the link since then, until the other controller can no longer take over late? */
bool beacon_has_proof(const struct beacon_view *view, int64_t takeover_ms, int64_t x_ms);

enum beacon_takeover {
    BEACON_WAIT,
    BEACON_STAND_IN,
    BEACON_TAKE_OVER_LATE, /* The other controller may have taken over, but cannot have a proof. */
    BEACON_TAKE_OVER,
};
enum beacon_takeover beacon_judge_takeover(const struct beacon_view *view, int64_t now_ms,
                                           int64_t x_ms);

#endif
