/* The state of the notifier and of its deliveries in progress. */
#ifndef STATUS_NOTIFY_NOTIFIER_STATE_H
#define STATUS_NOTIFY_NOTIFIER_STATE_H

#include "orchestrator/status/notify/notifier.h"
#include "orchestrator/status/notify/notify_problems.h"
#include "orchestrator/status/passive/waits.h"
#include "orchestrator/sys/ticket.h"

enum { TRIES_MAX = 8 /* of operators, at once */ };

enum courier_step {
    COURIER_FREE,
    COURIER_ANNOUNCES, /* it waits until the log has that it sends */
    COURIER_SENDS,
    COURIER_RECORDS, /* ... and that it has sent */
    COURIER_PAUSES,
};

struct courier { /* what is under way to one receiver */
    char receiver[NAME_SIZE];
    size_t place; /* where the policy last had it */
    enum courier_step step;
    uint64_t delivery;     /* COURIER_SENDS: its number */
    int64_t until_ms;      /* of the step; monotonic */
    struct notice *notice; /* COURIER_ANNOUNCES: what will be sent */
    Ephor__Notification
        *told;         /* to be written down once it arrived; NULL: it is no matter of the log */
    uint32_t failures; /* in a row */
    uint64_t settings; /* the hash of those with which it was last tried */
    bool is_probing;   /* The message only finds out whether the receiver works again. */
    int64_t probe_ms, probe_pause_ms; /* the monotonic time of the next one; the pause before it */
    uint32_t cut_off_incidents;       /* that are open, because this controller is cut off */
    bool tells_cut_off;               /* COURIER_SENDS: that, or its end */
    uint32_t sent_incidents;          /* ... and so many are open once it has arrived */
    uint64_t known_down, sent_down;   /* of cut_off_find_down: what it knows, and is being sent */
    int64_t cut_off_sent_ms;          /* monotonic */
    uint32_t orphans;     /* Each bit is an incident that another controller may have left open. */
    uint32_t sent_orphan; /* COURIER_SENDS: the bit that the message closes, or 0 */
};

struct watched_seat {     /* See notifier_close_orphans. */
    char name[NAME_SIZE]; /* "": It is not taken. */
    int64_t present_ms;   /* when its controller was last seen; monotonic */
    bool is_given_up;     /* Its incidents are closed, or about to be. */
};

struct attempt {               /* by an operator */
    struct http_request *http; /* NULL: a free place */
    enum handler handler;
    uint64_t delivery;
    char receiver[NAME_SIZE];
};

struct notifier {
    struct feed *feed;
    struct requests *requests;
    struct http_counts *counts;
    struct delivery *delivery;
    struct timer *timer;
    uint64_t deliveries, proposals; /* the last numbers */
    struct courier couriers[TOLD_RECEIVERS_MAX];
    uint32_t courier_count;
    uint32_t first_courier; /* The next look begins with it. */
    struct attempt attempts[TRIES_MAX];
    struct notify_problems before; /* the last look */
    struct wait_watch waits;
    int64_t waits_look_ms;     /* not before */
    int64_t leads_since_ms;    /* monotonic; 0: it does not */
    int64_t cut_off_since_ms;  /* likewise */
    int64_t cut_off_behind_ms; /* see cut_off_is_due */
    int64_t cut_off_look_ms;   /* the services are not judged again before */
    struct watched_seat seats[CONTROLLERS_MAX];
    int64_t look_ms; /* not before */
    int64_t looked_ms;
    uint64_t looked_index; /* what the log said at the last look */
    uint64_t policy_index; /* of the receivers that delivery knows */
    int64_t next_wall_ms;  /* when the first message is owed by time */
    char dir[256];         /* see cut_off_mark */
    struct ticket_key link_key;
    struct notice_item items[NOTICE_ITEMS_MAX];
};

/* is_partial: some of its recipients were refused. */
void notifier_answer_attempt(struct notifier *n, struct attempt *attempt, int err, bool is_partial,
                             const char *text);

#endif
