/* Asking a link who has an address. However much is asked, a process has one socket for each link
 * and family, and its filter lets only answers and beacons through, so that other packets do not
 * wake it. Takes CAP_NET_RAW.
 *
 * Nobody's cache learns anything about the address from being asked (neighbours.c says how).
 * Whoever is about to take an address looks for others first, and takes a question of nobody for
 * one: so ask for addresses of machines that may be starting with names_us. */
#ifndef SYS_NET_NEIGHBOURS_H
#define SYS_NET_NEIGHBOURS_H

#include "orchestrator/sys/loop/loop.h"
#include "orchestrator/sys/net/network_segment.h"

struct neighbours; /* one for a process */

struct neighbours *neighbours_new(struct loop *loop); /* NULL: out of memory */
void neighbours_free(struct neighbours *neighbours);  /* NULL is fine; no question may be open */

/* Somebody has it. May end this question, and no other. */
typedef void neighbour_cb(void *data, const uint8_t mac[MAC_SIZE]);

struct question { /* the caller's memory; below the line it is ours, and zeroed at first */
    struct ip_address address;
    bool names_us;         /* IPv4: tell who asks; else nobody learns anything from it */
    const uint8_t *to_mac; /* IPv4: only this machine is asked; NULL: all are. */
    neighbour_cb *cb;
    const uint8_t *beacon; /* It is sent with the question; NULL: none. */
    void (*on_beacon)(void *data, const uint8_t beacon[BEACON_SIZE]); /* required with a beacon */
    void *data;
    /* ---- */
    bool is_open;
    int segment;
    struct question *previous, *next;
};

/* Ask, or ask again: the callback comes for each answer until the question ends. segment: from
 * segment_find. 0, ERR_DENIED (no right to ask), ERR_NOMEM, or what the network says; the question
 * is open also then, and can be asked again. */
int neighbours_ask(struct neighbours *neighbours, struct question *question,
                   const struct segment *segment);
void neighbours_end(struct neighbours *neighbours, struct question *question); /* not open: fine */

#endif
