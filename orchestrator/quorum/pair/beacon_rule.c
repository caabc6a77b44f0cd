#include "orchestrator/quorum/pair/beacon_rule.h"

#include <arpa/inet.h>
#include <string.h>

enum { VACANT_PROBES = 3 };

void beacon_write(const struct beacon *beacon, uint8_t bytes[BEACON_SIZE])
{
    const uint32_t words[] = {htonl(beacon->cluster), htonl(beacon->controller),
                              htonl(beacon->weight)};
    memcpy(bytes, words, sizeof(words));
    bytes[sizeof(words)] = (uint8_t)beacon->rank;
}

bool beacon_read(const uint8_t *bytes, size_t size, struct beacon *beacon)
{
    uint32_t words[3];
    if (size != BEACON_SIZE || bytes[sizeof(words)] > BEACON_CLINGING)
        return false;
    memcpy(words, bytes, sizeof(words));
    *beacon = (struct beacon){ntohl(words[0]), ntohl(words[1]), ntohl(words[2]),
                              (enum beacon_rank)bytes[sizeof(words)]};
    return true;
}

static bool counts_as_gone(enum beacon_rank rank)
{
    return rank == BEACON_UNABLE || rank == BEACON_CLINGING;
}

static bool has_owned(const struct beacon_view *view, int64_t x_ms)
{
    return view->since_ms != 0 && view->until_ms - view->since_ms > gateway_silence_ms(x_ms);
}

static void forget_vacancy(struct beacon_view *view)
{
    view->is_vacant = false;
    view->vacant_probes = 0;
}

void beacon_note_doubt(struct beacon_view *view, int64_t now_ms)
{
    forget_vacancy(view);
    view->doubted_ms = now_ms;
}

bool beacon_expects_leftovers(const struct beacon_view *view, int64_t now_ms)
{
    return view->doubted_ms != 0 && now_ms - view->doubted_ms <= LEFTOVER_MS;
}

static void end_run(struct beacon_view *view)
{
    view->since_ms = view->gateway.silent_since_ms = 0;
    forget_vacancy(view);
}

/* Two voters that agree have one history, so there is no rival to listen for. */
void beacon_note_contact(struct beacon_view *view, int64_t contact_ms, int64_t x_ms)
{
    if (contact_ms <= view->contact_ms || contact_ms < view->outranked_ms)
        return;
    gateway_note_contact(&view->gateway, contact_ms);
    view->contact_ms = contact_ms;
    view->since_ms = -gateway_silence_ms(x_ms);
    view->until_ms = contact_ms > view->until_ms ? contact_ms : view->until_ms;
    view->answered_ms = contact_ms > view->answered_ms ? contact_ms : view->answered_ms;
    view->outranked_ms = 0;
    view->has_listened = true;
    view->is_vacant |= !beacon_expects_leftovers(view, contact_ms);
}

/* Only the owner acquires addresses, so what it has found vacant stays so while it is heard. */
static void note_vacancy(struct beacon_view *view, const struct beacon_probe *probe, int64_t x_ms)
{
    if (probe->ended_ms - view->answered_ms > gateway_gap_max_ms(x_ms))
        forget_vacancy(view);
    if (!probe->gateway_answers)
        return;
    view->answered_ms = probe->asked_ms;
    if (probe->vacancy == VACANCY_DOUBTED)
        view->vacant_probes = 0;
    else if (probe->vacancy == VACANCY_SEEN && ++view->vacant_probes >= VACANT_PROBES)
        view->is_vacant |= has_owned(view, x_ms);
}

/* A sole voter serves without the gateway, so its run needs no answers. */
void beacon_note_probe(struct beacon_view *view, const struct beacon_probe *probe, int64_t x_ms)
{
    bool is_sole = probe->sent == BEACON_CLAIMANT || probe->sent == BEACON_OWNER;
    bool was_heard = probe->gateway_answers && !counts_as_gone(probe->sent);
    const struct gateway_probe plain = {probe->asked_ms, probe->ended_ms, was_heard,
                                        view->received_ms >= probe->asked_ms};
    if (probe->ended_ms - view->until_ms > gateway_gap_max_ms(x_ms))
        end_run(view);
    gateway_note_probe(&view->gateway, &plain, x_ms);
    if ((was_heard || (is_sole && !view->is_unproven)) && probe->asked_ms > view->outranked_ms) {
        view->since_ms = view->since_ms == 0 ? probe->asked_ms : view->since_ms;
        view->until_ms = probe->asked_ms > view->until_ms ? probe->asked_ms : view->until_ms;
        view->has_listened |= view->until_ms > view->since_ms;
    }
    if (has_owned(view, x_ms))
        view->outranked_ms = 0;
    note_vacancy(view, probe, x_ms);
    if (is_sole && !view->is_vacant)
        view->doubted_ms = probe->ended_ms;
}

static bool outranks(const struct beacon *other, const struct beacon *own)
{
    if (other->rank < BEACON_CLAIMANT)
        return false;
    if (other->rank != own->rank)
        return other->rank != BEACON_CLINGING &&
               (other->rank > own->rank || own->rank == BEACON_CLINGING);
    return other->weight != own->weight ? other->weight > own->weight
                                        : other->controller < own->controller;
}

void beacon_note_received(struct beacon_view *view, const struct beacon *own,
                          const struct beacon *other, int64_t now_ms, int64_t x_ms)
{
    bool is_own_leader = other->rank == BEACON_QUORUM && view->contact_ms != 0 &&
                         now_ms - view->contact_ms <= gateway_gap_max_ms(x_ms);
    if (!counts_as_gone(other->rank)) {
        view->received_ms = now_ms;
        gateway_note_heard(&view->gateway, now_ms);
    }
    if (other->rank == BEACON_OWNER)
        beacon_note_doubt(view, now_ms);
    if (is_own_leader || !outranks(other, own))
        return;
    end_run(view);
    view->gateway.connected_ms = 0;
    view->outranked_ms = now_ms;
}

int64_t beacon_owns_until_ms(const struct beacon_view *view, int64_t x_ms)
{
    return has_owned(view, x_ms) ? view->until_ms + gateway_gap_max_ms(x_ms) : 0;
}

int64_t beacon_sole_voter_extends_until_ms(const struct beacon_view *view, int64_t x_ms)
{
    if (!view->has_listened || view->outranked_ms != 0)
        return 0;
    return view->is_unproven ? beacon_owns_until_ms(view, x_ms) : INT64_MAX;
}

bool beacon_has_proof(const struct beacon_view *view, int64_t takeover_ms, int64_t x_ms)
{
    return has_owned(view, x_ms) && view->since_ms < takeover_ms &&
           view->until_ms - takeover_ms > view->proof_ms + gateway_silence_ms(x_ms);
}

enum beacon_takeover beacon_judge_takeover(const struct beacon_view *view, int64_t now_ms,
                                           int64_t x_ms)
{
    if (now_ms >= beacon_owns_until_ms(view, x_ms) || !gateway_is_silent(&view->gateway, x_ms))
        return BEACON_WAIT;
    if (gateway_allows_takeover(&view->gateway, now_ms, x_ms))
        return BEACON_TAKE_OVER;
    bool was_brief =
        view->contact_ms != 0 && view->gateway.silent_since_ms - view->contact_ms < view->proof_ms;
    return was_brief ? BEACON_TAKE_OVER_LATE : BEACON_STAND_IN;
}
