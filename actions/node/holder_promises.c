/* Keeping addresses without a leader; doc/decisions/leases.md has the argument.
 *
 * When lines are late, the holder asks all partners of an address for a promise, and extends the
 * guard by one lease from the time at which it asked. A partner promises what its own newest line
 * says, while its session leads there, and tells its controller before it answers another line. */
#include "actions/node/holder_promises.h"

#include "actions/node/holder_answers.h"
#include "actions/node/holder_hold.h"
#include "actions/node/holder_leader.h"
#include "actions/node/holder_leases.h"
#include "actions/node/holder_peers.h"

#include <inttypes.h>

enum {
    ASK_AGAIN_MIN_MS = 20,
    GATHER_MIN_MS = 3,
    GATHERED_PER_MS = 50, /* addresses, which is about one datagram */
    TEST_MS = 10000,
    TEST_AGAIN_MS = 1000,
    MISSES_MAX = 3,
};

#define FOR_EACH_PEER(holder, peer)                               \
    for (struct holder_peer *peer = (holder)->promises.peers + 1; \
         peer < (holder)->promises.peers + (holder)->promises.peer_count; peer++)

uint16_t holder_port(const struct holder *holder)
{
    const struct holder_promises *promises = &holder->promises;
    return holder->is_leader && promises->peer_count > 1 ? promises->peers[0].port : 0;
}

static enum holder_need end_recheck(struct holder *holder)
{
    holder_still_leads(holder);
    return NEED_NOTHING;
}

enum holder_need holder_recheck(struct holder *holder, int64_t now_ms)
{
    holder->now_ms = now_ms;
    return holder->is_leader ? holder_await(holder, NEED_MEMORY, end_recheck) : NEED_NOTHING;
}

/* The lease of the next word of the datagram; NULL: the word is not known. */
static struct lease *next_lease(struct holder *holder)
{
    struct node_address address;
    const char *word = holder_next_word(&holder->promises.request.words, " ");
    return holder_parse_address(word, &address) ? holder_find(holder, &address) : NULL;
}

/* ---------------------------------------------------------------- the partner */

/* The controller counts from when it hears "promised". That also covers later promises of the same
 * round and of earlier ones, which were asked for before. */
static void report_round(struct holder *holder, int32_t count)
{
    const struct holder_promises *promises = &holder->promises;
    struct holder_peer *from = promises->request.from;
    if (promises->request.run != from->round.run ||
        promises->request.sent_ms > from->round.sent_ms) {
        holder_say(holder, "promised %s", from->name);
        from->round.run = promises->request.run;
        from->round.sent_ms = promises->request.sent_ms;
        from->round.count = 0;
    }
    if (promises->request.sent_ms < from->round.sent_ms ||
        from->round.count >= from->promised_count)
        return;
    from->round.count += count;
    if (from->round.count >= from->promised_count)
        holder_say(holder, "keeps %s", from->name);
}

/* No lock is needed: a session that takes over after the memory was read also takes over after the
 * holder has asked. */
static enum holder_need promise(struct holder *holder)
{
    const struct holder_promises *promises = &holder->promises;
    struct datagram answer;
    int32_t count = 0;
    if (!holder_still_leads(holder))
        return NEED_NOTHING;
    datagram_begin(holder, &answer, promises->request.from, true);
    while (promises->request.words[0] != '\0') {
        const struct lease *lease = next_lease(holder);
        if (lease == NULL || &promises->peers[lease->promised_to] != promises->request.from)
            continue;
        datagram_add(holder, &answer, lease->word);
        count++;
    }
    if (count > 0)
        report_round(holder, count);
    datagram_send(holder, &answer);
    return NEED_NOTHING;
}

/* ---------------------------------------------------------------- the holder */

/* Its place among the partners of the lease, or -1. */
static int place_of(const struct holder *holder, const struct lease *lease,
                    const struct holder_peer *peer)
{
    for (int i = 0; i < lease->partner_count; i++)
        if (&holder->promises.peers[lease->partners[i]] == peer)
            return i;
    return -1;
}

/* Rounds follow each other faster as the first lease nears its end. */
static void ask(struct holder *holder)
{
    int64_t left_ms = INT64_MAX;
    FOR_EACH_PEER (holder, peer) {
        struct datagram request;
        datagram_begin(holder, &request, peer, false);
        FOR_EACH_LEASE (holder, lease) {
            if (!holder_may_ask_for(holder, lease) || place_of(holder, lease, peer) < 0)
                continue;
            datagram_add(holder, &request, lease->word);
            if (lease->valid_until_ms - holder->now_ms < left_ms)
                left_ms = lease->valid_until_ms - holder->now_ms;
        }
        if (request.size > request.head_size)
            datagram_send(holder, &request);
    }
    int64_t again_ms = left_ms / 4 > ASK_AGAIN_MIN_MS ? left_ms / 4 : ASK_AGAIN_MIN_MS;
    holder->promises.ask_ms = left_ms == INT64_MAX ? 0 : holder->now_ms + again_ms;
}

void holder_note_channel_end(struct holder *holder)
{
    if (holder->promises.ask_ms > 0)
        holder->promises.ask_ms = 1;
}

/* Until when all partners have promised it; 0: one has not. */
static int64_t promised_until_ms(const struct holder *holder, const struct lease *lease)
{
    int64_t asked_ms = holder_may_ask_for(holder, lease) ? INT64_MAX : 0;
    for (int i = 0; i < lease->partner_count; i++)
        asked_ms = lease->promised_ms[i] < asked_ms ? lease->promised_ms[i] : asked_ms;
    return asked_ms == 0 ? 0 : asked_ms + lease->promise_ms;
}

/* One transaction serves all answers of a round. If it served only the first ones, the guards would
 * get different dates, and could not share their timeout. */
static int64_t gather_ms(const struct holder *holder, const struct lease *lease)
{
    int64_t round_ms = holder->count / GATHERED_PER_MS;
    int64_t spare_ms = (lease->valid_until_ms - holder->now_ms) / 8;
    return GATHER_MIN_MS + (round_ms < spare_ms ? round_ms : spare_ms);
}

static void note_promises(struct holder *holder)
{
    struct holder_promises *promises = &holder->promises;
    while (promises->request.words[0] != '\0') {
        struct lease *lease = next_lease(holder);
        int place = lease == NULL ? -1 : place_of(holder, lease, promises->request.from);
        if (place < 0 || lease->promised_ms[place] >= promises->request.sent_ms)
            continue;
        lease->promised_ms[place] = promises->request.sent_ms;
        if (promises->extend_ms == 0 && promised_until_ms(holder, lease) > lease->valid_until_ms)
            promises->extend_ms = holder->now_ms + gather_ms(holder, lease);
    }
}

/* The dates of the newest line do not count here, because it may have been refused. */
static enum holder_need extend(struct holder *holder)
{
    if (!holder_still_leads(holder))
        return NEED_NOTHING;
    FOR_EACH_LEASE (holder, lease) {
        int64_t until_ms = promised_until_ms(holder, lease);
        int64_t valid_ms = lease->valid_until_ms == INT64_MAX ? 0 : lease->valid_until_ms;
        lease->until_ms = until_ms > valid_ms ? until_ms : valid_ms;
        lease->kept_until_ms = until_ms > valid_ms ? until_ms : lease->kept_until_ms;
    }
    return holder_extend(holder);
}

/* ---------------------------------------------------------------- tests of the port */

static enum holder_need test_peers(struct holder *holder)
{
    char names[LINE_SIZE] = "";
    if (!holder_still_leads(holder))
        return NEED_NOTHING;
    FOR_EACH_PEER (holder, peer) {
        struct datagram request;
        size_t size = strlen(names);
        if (peer->misses == MISSES_MAX)
            text_format(names + size, sizeof(names) - size, " %s", peer->name);
        else
            peer->misses++;
        datagram_begin(holder, &request, peer, false);
        datagram_send(holder, &request);
    }
    if (names[0] != '\0')
        holder_say(holder, "unheard%s", names);
    holder->promises.is_heard &= names[0] == '\0';
    return NEED_NOTHING;
}

static void note_heard(struct holder *holder)
{
    struct holder_promises *promises = &holder->promises;
    bool was_missed = promises->request.from->misses > 0;
    promises->request.from->misses = 0;
    FOR_EACH_PEER (holder, peer)
        if (peer->misses > 0 || !was_missed)
            return;
    if (!promises->is_heard)
        holder_say(holder, "unheard");
    promises->is_heard = true;
    promises->test_ms = holder->now_ms + TEST_MS;
}

/* ---------------------------------------------------------------- the steps */

enum holder_need holder_read_datagram(struct holder *holder, char *bytes, size_t size,
                                      int64_t now_ms)
{
    holder->now_ms = now_ms;
    enum datagram_kind kind =
        holder_port(holder) == 0 ? DATAGRAM_INVALID : datagram_read(holder, bytes, size);
    if (kind == DATAGRAM_REQUEST)
        return holder_await(holder, NEED_MEMORY, promise);
    if (kind == DATAGRAM_ANSWER) {
        note_heard(holder);
        note_promises(holder);
    }
    return NEED_NOTHING;
}

static int64_t sooner(int64_t a_ms, int64_t b_ms)
{
    return b_ms > 0 && b_ms < a_ms ? b_ms : a_ms;
}

int64_t holder_next_promise_ms(const struct holder *holder, bool has_channel)
{
    const struct holder_promises *promises = &holder->promises;
    bool is_needed = has_channel || promises->ask_ms > 0;
    if (holder_port(holder) == 0)
        return INT64_MAX;
    FOR_EACH_PEER (holder, peer)
        is_needed |= peer->promised_count > 0;
    if (!is_needed)
        return INT64_MAX;
    return sooner(sooner(sooner(INT64_MAX, promises->test_ms), promises->ask_ms),
                  promises->extend_ms);
}

static bool is_due(const struct holder *holder, int64_t at_ms)
{
    return at_ms > 0 && at_ms <= holder->now_ms;
}

enum holder_need holder_wake_promises(struct holder *holder)
{
    struct holder_promises *promises = &holder->promises;
    if (is_due(holder, promises->extend_ms)) {
        promises->extend_ms = 0;
        return holder_await(holder, NEED_LOCKED_MEMORY, extend);
    }
    if (is_due(holder, promises->ask_ms)) {
        ask(holder);
        return NEED_NOTHING;
    }
    promises->test_ms = holder->now_ms + TEST_AGAIN_MS;
    return holder_await(holder, NEED_MEMORY, test_peers);
}
