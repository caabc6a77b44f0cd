/* Compares the answer to an HTTP request with what a check or one of its steps requires. */
#ifndef CHECKS_HTTP_JUDGE_H
#define CHECKS_HTTP_JUDGE_H

#include "checks/check_ops.h"
#include "orchestrator/base/buf.h"
#include "orchestrator/sys/http/http_client.h"

enum { HTTP_FIGURE_SIZE = 200, HTTP_RANGE_SIZE = 24 };

struct http_wish { /* Texts that are not set are "". */
    bool has_login;
    const char *status, *body;                      /* These and expect are for match.h. */
    const char *path, *expect, *warning, *critical; /* of a value in JSON */
    const char *const *secrets;                     /* are masked in that value */
    size_t secret_count;
};

struct http_content {
    struct http_answer answer; /* Its body is not compressed, and in UTF-8. */
    const char *undecoded;
    size_t undecoded_size;
    struct buf unpacked, decoded;
};

/* Unpacks at most size_max bytes; with 0 the body stays as it is. Borrows from the answer. */
void http_content_init(struct http_content *content, const struct http_answer *answer,
                       size_t size_max);
void http_content_close(struct http_content *content);

/* Returns the accepted statuses. A single range has fields of its own in the policy. */
const char *http_wanted_status(const Ephor__Check *check, char room[HTTP_RANGE_SIZE]);

/* Writes, for example, "HTTP 503, wanted 200-399". */
const char *http_describe_status(int status, const char *wanted, char text[ERR_TEXT_SIZE]);

/* Sets the result of the run by the status and the text of the body. */
void http_judge_answer(struct check_run *run, const struct http_wish *wish,
                       const struct http_content *content);

/* Replaces an OK result by that of the JSON value, and writes its performance data, if any. */
void http_judge_json(struct check_run *run, const struct http_wish *wish,
                     const struct http_answer *answer, char figure[HTTP_FIGURE_SIZE]);

/* Corrects the result of a request through a proxy, which `is_forwarded` if it had no tunnel. */
void http_judge_proxy(struct check_run *run, const struct http_answer *answer, bool is_forwarded,
                      bool has_failover);

/* Begins the performance data with the times of the phases, which always fit. */
void http_report_times(struct check_run *run, const struct http_answer *answer, int64_t timeout_ms);

/* Adds the size and the status to those times. */
void http_report_size(struct check_run *run, const struct http_answer *answer);

#endif
