/* Checks: one interface for every kind. A run asks once and calls back once with an observation.
 * Whatever goes wrong becomes an observation with a reason: a target that does not answer is
 * CRITICAL, a question that could not be asked properly (no such program, a name that does not
 * resolve, no memory) is UNKNOWN, since it says nothing about the target.
 * No damping and no schedule here: that is the checker's. */
#ifndef CHECKS_CHECK_OPS_H
#define CHECKS_CHECK_OPS_H

#include "orchestrator/core/limits.h"
#include "orchestrator/proto/ephor.pb-c.h"
#include "orchestrator/sys/loop/loop.h"
#include "orchestrator/sys/results.h"

#include <stdbool.h>
#include <stdint.h>

enum { OBSERVATION_REASON_SIZE = 32, OBSERVATION_ITEMS_MAX = 32, OBSERVATION_ITEM_SIZE = 63 };

/* A part of the target that needs attention: a file system, a port, a certificate, a step. */
struct observation_item {
    char name[OBSERVATION_ITEM_SIZE]; /* the same in every run and on every controller */
    uint8_t state;                    /* Ephor__State, never OK */
};

/* Any number of names in a fixed size. A hash chooses the bucket of each. Where two digests differ
 * by one name in a bucket, that name can be read from their difference. */
enum { ITEM_BUCKETS = 8 };
struct item_digest {
    uint32_t hashes[ITEM_BUCKETS];                      /* their sum */
    uint8_t names[ITEM_BUCKETS][OBSERVATION_ITEM_SIZE]; /* their exclusive or */
};

uint32_t item_hash(const char *name);
void item_digest_add(struct item_digest *digest, const char *name);
bool item_digest_find_new(const struct item_digest *digest, const struct item_digest *known,
                          char name[OBSERVATION_ITEM_SIZE]);

struct observation {
    Ephor__State state;
    char reason[OBSERVATION_REASON_SIZE]; /* "" or one stable word, see doc/ephor-plugins.7 */
    char output[RESULTS_OUTPUT_SIZE];     /* valid UTF-8; the first line is the summary */
    char perfdata[RESULTS_PERFDATA_SIZE]; /* whole items only */
    bool is_truncated;
    bool serves;   /* It is CRITICAL for a reason that does not keep clients from being served. */
    bool abstains; /* It is UNKNOWN only until further runs complete the measurement. */
    bool has_known_words; /* A plugin whose messages cause.c knows has written the output. */
    bool may_be_local;    /* Nothing says that this plugin of a node has used the network. */
    bool has_run_on_node; /* What kept this plugin from measuring is no fault of a controller. */
    bool has_unrelated_items; /* A new one is news even if another one is worse. */
    uint8_t session_cause;    /* Ephor__Cause: why the node of a remote check could not be asked */
    uint8_t packets, lost_packets; /* of a ping; 0 for other checks */
    int64_t duration_us;
    int64_t work_us;        /* of the processor, by a program; 0: not known, or none ran */
    char holder[NAME_SIZE]; /* of a VIP: the node that alone answers; "": none, or not known */
    uint32_t item_count;    /* 0: The result is OK, or is about the target as a whole. */
    uint32_t omitted_items; /* So many more did not fit; none of them is worse than the last. */
    struct observation_item items[OBSERVATION_ITEMS_MAX]; /* the worst first */
    struct item_digest omitted;                           /* valid with omitted_items */
};

/* Returns the state that is damped and voted on: see check_vote. */
static inline Ephor__State observation_vote(const struct observation *o)
{
    bool is_urgent = o->state == EPHOR__STATE__STATE_CRITICAL && o->serves;
    return is_urgent ? EPHOR__STATE__STATE_WARNING : o->state;
}

/* Adds an item unless its state is OK. An item that is added twice keeps the worse state. The state
 * of the observation does not change. */
void observation_add_item(struct observation *o, const char *name, Ephor__State state);

/* The end of a run, exactly once and never from inside its start. The observation is borrowed. */
typedef void observation_cb(void *data, const struct observation *observation);

struct remote_checks;
struct http_client;
struct neighbours;
struct bystanders;
struct macs;
struct tls_trust;
struct kinds;
struct residents;

struct check_secret { /* the content of a file that the policy names by its path */
    const char *path, *text;
};

struct check_context { /* borrowed; outlives the runs and the loop */
    struct loop *loop;
    struct http_client *http;
    struct neighbours *neighbours; /* these two for checks of kind HOLDER */
    struct macs *macs;
    struct bystanders *bystanders;
    struct remote_checks
        *remote_checks;          /* for checks on nodes; NULL: this process has no way there */
    struct tls_trust *trust;     /* NULL: no TLS but in checks of kind HTTP */
    struct kinds *kinds;         /* NULL: only those built in */
    struct residents *residents; /* NULL: plugins that could stay are started each time */
    const struct check_secret *secrets;
    size_t n_secrets;
    /* For checks of kind COMPARE: the latest answers, and the policy that numbers them. */
    const struct results *results; /* NULL: there are none */
    const Ephor__Policy *policy;
    uint64_t policy_index;
    /* Tells what happens on the wire, step by step; NULL: nobody wants to know. */
    void (*on_step)(void *data, const char *text);
    void *step_data;
};

/* The content of a secret file; "" if this controller has none of that path. Borrowed. */
const char *check_secret_of(const struct check_context *context, const char *path);

/* Of a password its first line, without the end that an editor puts there. PEM stays whole. */
void check_secret_trim(char *text);

struct check_run;

/* Ask once. `check` is borrowed during this call only. NULL: out of memory, no callback. */
struct check_run *check_start(struct check_context *context, const Ephor__Check *check,
                              observation_cb *cb, void *data);

/* Give up: the callback comes soon (a child gets its SIGTERM first), reason "canceled". */
void check_cancel(struct check_run *run);

/* What a kind of check brings, for the table in check_ops.c. run->impl is its own. */
struct check_ops {
    int (*start)(struct check_run *run, const Ephor__Check *check);
    void (*cancel)(struct check_run *run);
};

struct check_run {
    struct check_context *context;
    const struct check_ops *ops;
    observation_cb *cb;
    void *data;
    void *impl;
    int64_t started_us;
    int64_t slow_ms;            /* a good answer that takes longer is a WARNING; 0: never */
    int64_t client_cert_end_ms; /* wall clock; 0: it shows none (client_cert.h) */
    struct timer *later;        /* tells an observation that was made inside start */
    bool has_dropped_figures;   /* They did not fit into the performance data. */
    struct observation observation;
};

extern const struct check_ops check_remote_check_ops;
extern const struct check_ops check_plugin_ops;
extern const struct check_ops check_resident_ops;
extern const struct check_ops check_talk_ops;
extern const struct check_ops check_http_ops;
extern const struct check_ops check_holder_ops;
extern const struct check_ops check_icmp_ops;
extern const struct check_ops check_compare_ops;

/* For the kinds: fill in state, reason (NULL = "") and the output, all in one. Items stay. */
void check_set_result(struct check_run *run, Ephor__State state, const char *reason,
                      const char *fmt, ...) __attribute__((format(printf, 4, 5)));

/* For the kinds: something happened on the wire, for who wants to know. */
void check_trace(const struct check_run *run, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* For the kinds: the observation is complete; tells it and frees the run. Not inside start. */
void check_finish(struct check_run *run);

/* For the kinds: the same, inside start: the callback comes in the loop's next turn. */
int check_finish_later(struct check_run *run);

/* A duration as people read it: "0.4 ms", "37 ms", "2.5 s". */
const char *check_format_us(char *dst, size_t dst_size, int64_t us);

/* "lag is 1.5 ms, wanted at most 1 ms". The value violates `range`, a valid threshold (range.h);
 * `unit` is that of the performance data. */
const char *check_format_violation(char *dst, size_t dst_size, const char *label, double value,
                                   const char *unit, const char *range);

void check_run_free(struct check_run *run); /* The callback is not called. */

#endif
