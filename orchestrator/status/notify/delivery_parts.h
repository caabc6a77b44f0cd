/* What the files of delivery share. */
#ifndef STATUS_DELIVERY_PARTS_H
#define STATUS_DELIVERY_PARTS_H

#include "orchestrator/base/buf.h"
#include "orchestrator/status/notify/delivery.h"
#include "orchestrator/sys/http/http_client.h"
#include "orchestrator/sys/net/smtp_client.h"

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
    char why[TEXT_SIZE];
    bool *is_refused; /* of each recipient; NULL: not known */
    char *secret; /* text of the receiver's secret file, "" if it names none; there once begun */
    struct http_call *http; /* these are NULL unless under way */
    struct smtp_call *smtp;
    struct run *run;
    struct reading *reading;
    struct buf text;                     /* what is sent */
    char host[256];                      /* of the mail server */
    char *user, *password, *ca, *sender; /* NULL: none; wiped in the end */
};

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

/* The parcel is gone; what cannot be called off ends by itself. */
void delivery_command_drop(struct run *run);
void delivery_webhook_drop(struct reading *reading);

#endif
