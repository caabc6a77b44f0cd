/* One run of a kind of check, for talk.c and talk_http.c, which drive it. */
#ifndef CHECKS_TALK_RUN_H
#define CHECKS_TALK_RUN_H

#include "checks/check_ops.h"
#include "checks/ephor_check.h"

#include "orchestrator/base/dns_name.h"
#include "orchestrator/sys/net/request_phase.h"
#include "orchestrator/sys/net/stream.h"

enum { IN_MAX = 1 << 20, PORT_SIZE = 8, PERFDATA_ITEM_SIZE = 160 };

enum tls { TLS_NO, TLS_YES, TLS_START };

struct violations { /* of the thresholds of one severity */
    unsigned count, omitted;
    char text[2 * PERFDATA_ITEM_SIZE]; /* Each one ends with "; ". */
};

struct talk_run {
    struct ephor_talk talk; /* first: the kind sees this */
    struct check_run *run;
    const struct ephor_kind *kind;
    struct timer *timer;
    struct timer *again; /* DATAGRAM: the last one may have been lost */
    char *datagram;
    size_t datagram_size;
    struct stream *stream;
    struct http_call *call;
    struct own_socket *socket;
    enum tls tls;
    const char *host, *ca_path, *secret_file,
        *params;          /* behind the kind's memory; params one after the other */
    const char *tls_name; /* as certificates spell it; "": the host */
    char host_room[DNS_NAME_SIZE], tls_name_room[DNS_NAME_SIZE];
    size_t n_params;
    int64_t timeout_ms, warning_days, critical_days;
    bool tls_verify;
    bool has_begun; /* the kind may hold something */
    bool has_ended;
    bool is_secured;    /* by STARTTLS */
    bool is_datagram;   /* until it wants another connection */
    bool wants_another; /* connection, in place of this one */
    unsigned connections;
    int64_t interval_ms;
    uint64_t id_hash;
    bool has_asked; /* a request of HTTP is under way */
    bool serves, abstains;
    struct violations critical, warning;
    struct stream_times times;
    struct server_certificate certificate;
    char port[PORT_SIZE];
    char figures[RESULTS_PERFDATA_SIZE - 512]; /* The rest is for times and the certificate. */
    max_align_t own[];                         /* the kind's */
};

static inline struct talk_run *talk_run_of(struct ephor_talk *talk)
{
    return (struct talk_run *)(void *)talk;
}

/* A setting as the kind sees it. */
const char *talk_setting(const struct ephor_talk *talk, const char *name);

/* A setting of the check; "": it has none. */
const char *talk_param(const struct talk_run *t, const char *name);

/* The answer of the kind, once. */
void talk_end(struct ephor_talk *talk, enum ephor_state state, const char *reason,
              const char *text);

/* Both free the run: not inside of the kind, nor of start. */
void talk_fail(struct talk_run *t, int err, const char *text, enum request_phase phase);
void talk_finish(struct talk_run *t);
void talk_free(struct talk_run *t); /* There is no observation. */

/* "GET /path", "POST /path\n" and a body. */
void talk_ask_http(struct talk_run *t, const char *bytes, size_t size);

#endif
