/* What the files of the holder share: holder.c (lines), holder_leader.c (which controller is
 * obeyed), holder_leases.c (the table), holder_hold.c (carrying out "hold"), holder_share.c
 * (one timeout for many guards), holder_lifetimes.c (the second layer behind the guard),
 * holder_packets.c (announcements and probes), holder_peers.c (other nodes and their datagrams),
 * holder_promises.c (keeping addresses without a leader). */
#ifndef NODE_HOLDER_PARTS_H
#define NODE_HOLDER_PARTS_H

#include "actions/node/holder.h"
#include "orchestrator/base/text.h"

#include <string.h>

enum { HOLDER_BATCH = 32 }; /* addresses that change between two readings of the clock */

#define FOR_EACH_LEASE(holder, lease)                                                        \
    for (struct lease *lease = (holder)->leases; lease < (holder)->leases + (holder)->count; \
         lease++)

static inline enum holder_need holder_await(struct holder *holder, enum holder_need need,
                                            holder_stage *then)
{
    holder->then = then;
    holder->asked_ms = holder->now_ms;
    holder->error[0] = '\0';
    return need;
}

static inline bool holder_has_failed(const struct holder *holder)
{
    return holder->error[0] != '\0';
}

/* Would promises extend it? They never bring it back. */
static inline bool holder_may_ask_for(const struct holder *holder, const struct lease *lease)
{
    return lease->partner_count > 0 && lease->kind == LEASE_GUARDED && lease->is_here &&
           lease->valid_until_ms > holder->now_ms && lease->valid_until_ms < INT64_MAX;
}

/* Cuts the next word off the text; "": there is none. */
static inline char *holder_next_word(char **rest, const char *separators)
{
    char *word = *rest + strspn(*rest, separators);
    char *end = word + strcspn(word, separators);
    *rest = *end == '\0' ? end : end + 1;
    *end = '\0';
    return word;
}

/* ---- holder_answers.c */
void holder_say(struct holder *holder, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void holder_say_about(struct holder *holder, const char *verb, const struct lease *lease,
                      const char *why);
enum holder_need holder_refuse(struct holder *holder, const char *why);
void holder_say_held(struct holder *holder);

/* ---- holder_leader.c */
/* Reports a changed freeze or owner, and sets holder.epoch. */
void holder_read_memory(struct holder *holder);

enum standing { STANDING_LEADS, STANDING_TAKES_OVER, STANDING_OUTRANKED };

/* May this session change the node in the epoch of the line? If not, `why` has the reason. */
enum standing holder_standing(const struct holder *holder, char why[LINE_SIZE]);

/* ---- holder_leases.c */
bool holder_parse_address(const char *word, struct node_address *address);
struct lease *holder_find(struct holder *holder, const struct node_address *address);
struct lease *holder_add(struct holder *holder,
                         const struct node_address *address); /* NULL: full */

/* Is the same address here on another device? Both would share one element of the guard. */
bool holder_has_twin(struct holder *holder, const struct lease *lease);
enum holder_need holder_list_addresses(struct holder *holder, holder_stage *then);
void holder_remove_unused(struct holder *holder);

/* ---- holder_hold.c: after the line was found valid. */
enum holder_need holder_hold(struct holder *holder);
/* Only extends the guards to lease.until_ms, and answers nothing. */
enum holder_need holder_extend(struct holder *holder);

/* ---- holder_share.c */
/* Turns the planned extensions into a change of the token. Returns whether there is one. */
bool holder_plan_share(struct holder *holder);
void holder_note_share_changed(struct holder *holder);
enum holder_need holder_list_guards(struct holder *holder, holder_stage *then);

/* ---- holder_lifetimes.c */
/* Sets life_s and owned_ms of a guarded lease. */
void holder_choose_lifetimes(const struct holder *holder, struct lease *lease, int64_t extra_ms);
int64_t holder_extra_life_ms(const struct holder *holder);
enum holder_need holder_renew_lifetimes(struct holder *holder);
int64_t holder_next_cleanup_ms(const struct holder *holder);
enum holder_need holder_clean_up(struct holder *holder);

/* ---- holder_packets.c */
void holder_begin_probe(struct lease *lease, int64_t at_ms);
bool holder_probe_has_ended(const struct holder *holder, struct lease *lease);
int64_t holder_next_packet_ms(const struct holder *holder);
enum holder_need holder_send_packets(struct holder *holder);

/* ---- holder_peers.c */
void holder_forget_peers(struct holder *holder); /* before the words of a line */
bool holder_read_peer(struct holder *holder, char *word);
bool holder_read_partners(const struct holder *holder, struct lease *lease, char *list);
bool holder_read_promised(struct holder *holder, struct lease *lease, const char *number);

struct datagram { /* that is being written */
    const struct holder_peer *to;
    bool is_answer;
    size_t size, head_size;
    char bytes[HOLDER_DATAGRAM_SIZE];
};

void datagram_begin(const struct holder *holder, struct datagram *datagram,
                    const struct holder_peer *to, bool is_answer);
/* Sends the datagram first if it is full. */
void datagram_add(const struct holder *holder, struct datagram *datagram, const char *word);
void datagram_send(const struct holder *holder, struct datagram *datagram);

enum datagram_kind { DATAGRAM_INVALID, DATAGRAM_REQUEST, DATAGRAM_ANSWER };

/* Sets promises.request, also for an answer. */
enum datagram_kind datagram_read(struct holder *holder, char *bytes, size_t size);

/* ---- holder_promises.c */
int64_t holder_next_promise_ms(const struct holder *holder, bool has_channel);
enum holder_need holder_wake_promises(struct holder *holder);

#endif
