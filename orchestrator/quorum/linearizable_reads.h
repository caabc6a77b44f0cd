/* Linearizable reads: they wait until the leader has confirmed an index of the log, and until this
 * controller has applied it. One question to the leader serves all reads that arrived before it was
 * sent. */
#ifndef QUORUM_LINEARIZABLE_READS_H
#define QUORUM_LINEARIZABLE_READS_H

#include "orchestrator/proto/ephor.pb-c.h"
#include "orchestrator/sys/loop/loop.h"

#include <stdbool.h>
#include <stdint.h>

struct quorum;
struct peer;

struct reader; /* one who waits */

struct linearizable_reads {
    struct timer *look;
    struct reader *head, **end; /* as they came, so that deadlines rise */
    uint32_t count;
    uint64_t question; /* the number of the last one; drawn at the start, so that an answer to a
                          process that is gone is none to this one */
    bool is_asking;    /* it is not answered yet */
    uint32_t asked;    /* whom; its id */
    int64_t asked_ms;
    uint32_t serving; /* questions of others that the engine works on */
};

/* While reads wait, on_look runs now and then; it finds out who leads, and calls
 * linearizable_reads_look. False: out of memory. */
bool linearizable_reads_open(struct quorum *quorum, timer_cb *on_look);
void linearizable_reads_look(struct quorum *quorum);
void linearizable_reads_close(struct quorum *quorum); /* nobody is told anything */

/* The process at the other end of a link wants to read; it is told ReadReply{sequence}. */
void linearizable_reads_add(struct quorum *quorum, struct peer *peer, uint64_t sequence);

/* Somebody else leads, or can be reached anew: ask again. */
void linearizable_reads_restart(struct quorum *quorum);

/* Another controller asks for an index, and another one answers. */
void linearizable_reads_on_question(struct quorum *quorum, uint32_t from,
                                    const Ephor__ReadQuestion *question);
void linearizable_reads_on_answer(struct quorum *quorum, uint32_t from,
                                  const Ephor__ReadAnswer *answer);

#endif
