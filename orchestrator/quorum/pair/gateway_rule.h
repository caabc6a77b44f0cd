/* The gateway as the tie-breaker of a pair, as pure functions; doc/decisions/pair.md has the
 * argument. Times are of this machine's CLOCK_BOOTTIME, and x_ms is X of the lease protocol.
 *
 * A controller is *connected* from its last contact with the other one for as long as the gateway
 * keeps answering. Only then does it extend leases without a quorum, or take over. It takes over
 * when the other machine has been silent for longer than any gap that leaves a controller
 * connected. */
#ifndef QUORUM_PAIR_GATEWAY_RULE_H
#define QUORUM_PAIR_GATEWAY_RULE_H

#include <stdbool.h>
#include <stdint.h>

struct gateway_view {
    int64_t connected_ms; /* the latest proof of that; 0: it is not connected */
    int64_t
        silent_since_ms; /* the first probe that only the gateway answered; 0: not the last one */
    int64_t silent_until_ms; /* the last one */
};

struct gateway_probe {
    int64_t asked_ms, ended_ms;
    bool gateway_answers, peer_answers;
};

int64_t gateway_gap_max_ms(int64_t x_ms);
int64_t gateway_silence_ms(int64_t x_ms); /* A longer one implies a gap at the other controller. */

void gateway_note_contact(struct gateway_view *view, int64_t contact_ms);
/* Any message ends the silence: the answer to it may have connected the other controller. */
void gateway_note_heard(struct gateway_view *view, int64_t heard_ms);
void gateway_note_probe(struct gateway_view *view, const struct gateway_probe *probe, int64_t x_ms);

/* Leases may be extended before this time. */
int64_t gateway_extend_until_ms(const struct gateway_view *view, int64_t x_ms);

bool gateway_is_silent(const struct gateway_view *view, int64_t x_ms); /* for that long */
bool gateway_allows_takeover(const struct gateway_view *view, int64_t now_ms, int64_t x_ms);

/* A probe that begins now can allow the takeover, and the earlier ones could not. */
bool gateway_lacks_one_probe(const struct gateway_view *view, int64_t now_ms, int64_t x_ms);

#endif
