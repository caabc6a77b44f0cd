/* One reading of one source, in a process of its own: every function here may block. */
#ifndef DISCOVERY_READING_H
#define DISCOVERY_READING_H

#include "orchestrator/discovery/source_params.h"
#include "orchestrator/discovery/targets.h"
#include "orchestrator/sys/loop/loop.h"

enum { READING_SIZE_MAX = 128 << 20, READING_URL_MAX = 16 << 10, READING_QUOTE_SIZE = 240 };

struct reading {
    const Ephor__Source *source;
    const char *secret;        /* the text of its secret_file */
    uint64_t previous_version; /* as in SourceQuestion */
    uint64_t version;          /* as in SourceAnswer */
    size_t labels_max;         /* as in SourceQuestion */
    int64_t deadline_ms;
    struct targets targets;
    bool is_partial; /* as in SourceAnswer */
    struct loop *loop;
    struct http_client *http; /* NULL until it is needed */
};

/* ---- reading.c */

/* Starts the source's timeout after `wait_ms` from now. */
void reading_set_deadline(struct reading *reading, int64_t wait_ms);
int64_t reading_remaining_ms(const struct reading *reading); /* at least 1 */
int reading_fail_timeout(const struct reading *reading, struct errbuf *e);

/* Resolves the host names of the targets. Those that miss the deadline stay without an address.
 * Their threads may still be running, so the loop must not be used or freed afterwards. */
void reading_resolve_hosts(struct reading *reading);

/* ---- reading_http.c */

struct http_answer;
typedef int reading_answer_fn(struct reading *reading, const struct http_answer *answer, void *data,
                              struct errbuf *e);

/* Initializes `url` with the source's URL, without final slashes. */
void reading_url_init(const struct reading *reading, struct buf *url);

/* Appends the prefix and the percent-encoded value, unless the value is empty. */
void reading_url_add(struct buf *url, const char *prefix, const char *value);

/* Sends a GET with the source's credentials. Calls `parse` only for a whole answer of status 200.
 */
int reading_get(struct reading *reading, const char *url, reading_answer_fn *parse, void *data,
                struct errbuf *e);

/* Does the same for each line of `urls`, several at a time. It ends at the first failure, or after
 * `wanted` answers. */
int reading_get_many(struct reading *reading, const char *urls, size_t wanted,
                     reading_answer_fn *parse, void *data, struct errbuf *e);

#endif
