/* A message on its way to a receiver, and the ways in which it is sent. */
#ifndef STATUS_NOTIFY_PARCEL_H
#define STATUS_NOTIFY_PARCEL_H

#include "orchestrator/base/buf.h"
#include "orchestrator/status/notify/delivery.h"
#include "orchestrator/sys/http/http_client.h"
#include "orchestrator/sys/net/smtp_client.h"

enum { /* of recipients that were refused */
       REST_PAUSE_MIN_MS = 5000,
       REST_PAUSE_MAX_MS = 300000,
       REST_TOLD_MS = 600000, /* greylisting is over by then */
       REST_KEPT_MS = 86400000,
       RESTS_MAX = 8, /* of a receiver */
};

enum { ASKED_PAUSE_MAX_S = 3600 }; /* A wrong header must not silence a receiver for days. */

struct run;     /* of a command */
struct reading; /* of a template's file */

struct parcel { /* a message on its way */
    struct delivery *delivery;
    struct parcel *next;
    uint64_t number;
    Ephor__Receiver *receiver; /* own copy, timeout_ms filled in */
    struct notice notice;
    struct notice_item *items;
    bool is_begun;
    bool is_rest;     /* for recipients that were refused while others were not */
    int64_t since_ms; /* of these: when that was; monotonic */
    int64_t due_ms;   /* not before; monotonic */
    uint32_t tries;
    int64_t asked_pause_ms; /* by Retry-After */
    char why[TEXT_SIZE];
    bool *is_refused; /* of each recipient; NULL: not known */
    char *secret; /* text of the receiver's secret file, "" if it names none; there once begun */
    struct http_call *http; /* these are NULL unless under way */
    struct smtp_call *smtp;
    struct run *run;
    struct reading *reading;
    void (*drop)(
        struct parcel *parcel); /* Gives up `run` or `reading` before the parcel is freed. */
    struct buf text;            /* what is sent */
    char host[256];             /* of the mail server */
    char *user, *password, *ca, *sender; /* NULL: none; wiped in the end */
};

struct delivery {
    struct loop *loop;
    delivery_cb *done;
    void *data;
    struct timer *next; /* begins what may begin */
    struct http_client *http;
    struct mail_domain *domain;
    struct parcel *parcels; /* in the order in which they came */
    struct secret_text {
        char *path, *text;
        size_t size;
    } *secrets;
    size_t secret_count;
    int64_t asked_pause_ms; /* See delivery_asked_pause_ms. */
};

void parcel_wipe(char *text, size_t size);
struct parcel *parcel_new(struct delivery *delivery, const Ephor__Receiver *receiver,
                          const struct notice *notice, uint64_t number);
void parcel_remove(struct delivery *delivery, const struct parcel *parcel);
void parcel_free(struct parcel *parcel);
void parcel_keep_recipients(Ephor__Receiver *receiver, const bool *is_kept);

/* It is over: tell it and free the parcel. Not from inside delivery_start. */
void parcel_end(struct parcel *parcel, int err, bool may_help, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

/* Others have it: try again for those that were refused, and why. */
void parcel_keep_refused(struct parcel *parcel, const char *why);

struct loop *parcel_loop(const struct parcel *parcel);
const char *parcel_domain(const struct parcel *parcel); /* of this machine; "": not known */

/* A value of its secret on the heap; NULL: none. */
char *parcel_secret_value(const struct parcel *parcel, const char *name);

/* POST parcel->text; its answer ends the parcel. type: of the content, NULL: JSON. */
void parcel_post(struct parcel *parcel, const char *url, const char *type);

/* Each begins a way; it may end the parcel at once. */
void delivery_mail(struct parcel *parcel);
void delivery_webhook(struct parcel *parcel);
void delivery_command(struct parcel *parcel);
void delivery_alertmanager(struct parcel *parcel);

#endif
