/* What every check that talks to a server says of its failures, in the same words. */
#ifndef CHECKS_FAILURE_H
#define CHECKS_FAILURE_H

#include "checks/check_ops.h"
#include "orchestrator/sys/http/http_client.h"

/* There is no answer: err as of sys/net/stream.h and sys/http/http_client.h, text for people.
 * phase: the last one. A target that does not answer is CRITICAL; what says nothing about the
 * target is UNKNOWN. */
void failure_describe(struct check_run *run, int err, const char *text, enum request_phase phase,
                      int64_t timeout_ms);

/* What people are told where HTTP has no answer. Returns text. */
const char *failure_of_http(char *text, size_t size, const struct http_answer *answer);

/* Something came, but no whole answer: adds what. expect: the setting, or "". A server that says
 * something else than that is not hung. */
void failure_add_said(struct check_run *run, const char *bytes, size_t size, const char *expect);

/* Appends the days that are left to the performance data, if there is a certificate. */
void failure_measure_certificate(struct check_run *run,
                                 const struct server_certificate *certificate, int64_t warning_days,
                                 int64_t critical_days);

/* Turns a better result into WARNING or CRITICAL if the certificate expires in fewer days than the
 * threshold (see server_certificate_limits). With both at 0, even an expired one is accepted. If
 * the handshake has failed because the certificate has expired, the result names it. The server
 * serves until the certificate has expired. */
void failure_judge_certificate(struct check_run *run, const struct server_certificate *certificate,
                               int64_t warning_days, int64_t critical_days);

#endif
