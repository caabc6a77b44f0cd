/* ephorctl drill, in parts: drill.c moves a service there and back, drill_obstacles.c says why not,
 * drill_probe.c what a client of the service would try, drill_client.c is that client, and
 * drill_result.c tells what was measured. */
#ifndef CTL_DRILL_DRILL_H
#define CTL_DRILL_DRILL_H

#include "orchestrator/core/limits.h"
#include "orchestrator/ctl/ctl.h"

#include <sys/types.h>

/* A connection whose first packet was lost comes about after a second: that is no answer. */
enum { WAYS_MAX = 2, TRY_EVERY_MS = 10, TRY_MAX_MS = 900 };

/* ---- drill_obstacles.c */

/* Tell everything that speaks against moving the service to this node and back, with what to do
 * about it. How much there is. */
uint32_t drill_obstacles(const json_t *status, const json_t *service, const char *to);

/* ---- drill_probe.c */

/* This leads clients to the holder of a VIP. */
enum mechanism { BY_NOTHING, BY_ARP, BY_ROUTING, BY_BALANCER, BY_PROVIDER, BY_DNS };

struct probe { /* what a client tries */
    Ephor__Check check;
    char name[2048]; /* of it, for people; "": nothing */
    char host[256], url[2048];
    enum mechanism mechanism;
    bool is_exempt; /* The old node goes on answering this machine, unlike the clients. */
    const char
        *moving_name; /* Each move has to change the addresses of this name, or it is NULL. */
};

/* As `wanted` says ("host:port", a URL, "none"); NULL: the DNS name or else the first address of
 * the service, and what its first tcp or http check asks for. Parts of the policy are borrowed.
 * The drill stays within `site`, unless that is empty. */
int probe_choose(struct probe *probe, const char *wanted, const Ephor__Policy *policy,
                 const char *service, const char *site, struct errbuf *e);

const char *probe_mechanism_word(const struct probe *probe);

/* Returns a digest of the addresses that this machine gets for the moving name, or 0 for none. */
uint64_t probe_resolve(const struct probe *probe);

/* ---- drill_client.c */

struct tally { /* what the client saw while the service went one way */
    uint32_t tries, failed;
    int64_t outage_us; /* the longest, from the last good try before it to the first after it */
};

struct client {
    pid_t pid; /* 0: nothing is tried */
    int end_fd;
    struct book *book;
};

/* A process that tries again and again from now on, whatever becomes of earlier tries. The probe is
 * borrowed during this call only. */
int client_init(struct client *client, const struct probe *probe, struct errbuf *e);

/* Was it answered within the last moments? */
bool client_is_answered(const struct client *client);

/* The tries from now on are of this way. */
void client_go(const struct client *client, uint32_t way);

/* Wait for the tries under way, and end it. trouble (TEXT_SIZE bytes; may be NULL): why the last
 * one failed that did. */
void client_close(struct client *client, struct tally tallies[WAYS_MAX], char *trouble);

/* ---- drill_result.c */

struct way { /* one move */
    char from[NAME_SIZE], to[NAME_SIZE];
    int64_t after; /* the last entry of the journal before it */
    bool is_done;  /* it was steady and well there */
    char flaw[TEXT_SIZE];
    struct tally tally;
    int64_t active_ms;      /* from the decision until it was active there; -1: not known */
    uint64_t old_addresses; /* probe_resolve returned this before the move. */
    int64_t resolved_ms;    /* The name had other addresses so long after the request, or -1. */
};

struct drill {
    const struct ctl *ctl;
    struct ctl plain; /* the same for calls whose answers are not the output */
    const char *service;
    char home[NAME_SIZE], to[NAME_SIZE];
    char site[NAME_SIZE];   /* Both nodes are in this site, or it is empty. */
    char active[NAME_SIZE]; /* where it was seen last; "": nowhere */
    struct probe probe;
    struct client client;
    struct way ways[WAYS_MAX];
    uint32_t way_count;
    uint32_t interrupts; /* how often Ctrl-C was pressed */
    bool is_done;
};

void drill_report(struct drill *d);

/* ---- drill_logins.c */

/* Has all controllers log in to both nodes again, and prints what fails. `after` is the newest
 * entry of the journal. */
int drill_test_logins(const struct drill *d, int64_t after);

#endif
