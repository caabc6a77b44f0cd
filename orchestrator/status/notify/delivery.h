/* Messages to people (and to what wakes them) on their way: e-mail, webhook, command, Alertmanager.
 * What is to be said, to whom and when is decided elsewhere; this only brings it there. */
#ifndef STATUS_DELIVERY_H
#define STATUS_DELIVERY_H

#include "orchestrator/core/limits.h"
#include "orchestrator/core/words.h"
#include "orchestrator/proto/ephor.pb-c.h"
#include "orchestrator/sys/loop/loop.h"

enum { NOTICE_KEY_SIZE = 72, NOTICE_ITEMS_MAX = 50, NOTICE_OUTPUT_SIZE = 8192 };
enum { NOTICE_OUTPUTS_KIB = 32 }; /* of all items together, as indented in an e-mail */

enum notice_kind {
    NOTICE_PROBLEM,  /* something is wrong, or more of it */
    NOTICE_REMINDER, /* it still is */
    NOTICE_RECOVERY, /* all of it is over */
    NOTICE_CUT_OFF,  /* this controller has no quorum: the only one that may come from a minority */
    NOTICE_TEST,     /* an operator tries whether it arrives */
    NOTICE_MOVE,     /* services have moved to other nodes */
    NOTICE_ACKNOWLEDGEMENT, /* an operator has acknowledged its problems */
    NOTICE_KINDS
};

struct notice_item { /* a problem; state OK: it is over */
    char object[ID_SIZE];
    enum state state;
    bool is_abandoned; /* It is over, although nothing has recovered. */
    bool is_predicate; /* See struct problem; it also applies to `brief`. */
    int64_t since_wall_ms;
    char text[2 * LINE_SIZE];
    char brief[TEXT_SIZE];            /* It replaces the text in a title, unless it is "". */
    char actions[LINE_SIZE];          /* what Ephor did about it; "" */
    char advice[2 * LINE_SIZE];       /* what may help; "" */
    char output[NOTICE_OUTPUT_SIZE];  /* all lines of its check, unless the text has them */
    enum state before;                /* what the receiver was last told; OK: nothing */
    uint32_t edition, edition_before; /* see struct notified_problem */
    char description[NOTE_SIZE], runbook[NOTE_SIZE];
    /* What object is about, where that is known; otherwise "" and read out of it: "web on n1". */
    char service[NAME_SIZE], node[NAME_SIZE];
};

struct notice_past {         /* of the worst item, for scripts that were written for Nagios */
    char node[NAME_SIZE];    /* where it is; of a service: where that is active; "": nowhere */
    char address[TEXT_SIZE]; /* of that node */
    char figures[8192];      /* perfdata of the check that tells it */
    enum state before;       /* what the receiver knew of it */
    uint32_t times;          /* with this one, it was told of it so often; 0: once */
    uint32_t attempts;       /* answers in a row that it took to believe it; 0: not known */
};

struct notice { /* one message to one receiver */
    enum notice_kind kind;
    char key[NOTICE_KEY_SIZE];      /* the same if it has to be said again, by whomever */
    char incident[NOTICE_KEY_SIZE]; /* the same from the problem to its recovery */
    char cluster[NAME_SIZE], controller[NAME_SIZE];
    char url[256];          /* of the status page; "" */
    char ack_url[384];      /* "": none */
    char impact[LINE_SIZE]; /* It says what clients experience, and may be "". */
    int64_t wall_ms;
    const struct notice_item *items; /* worst first, at most NOTICE_ITEMS_MAX */
    uint32_t item_count;
    uint32_t item_total;  /* with those left out */
    uint32_t ended_total; /* of these: they are over, and come last */
    bool has_improved;    /* Its problems last, but are no longer critical or have fewer items. */
    uint32_t open_total;  /* all problems of its receiver */
    struct notice_past past;
};

enum {
    DELIVERIES_MAX = 128,       /* under way at once */
    DELIVERIES_EACH_MAX = 2,    /* of one receiver, so that one that hangs delays no other */
    DELIVERIES_WAITING_MAX = 8, /* likewise, beyond those */
};

struct delivery;

/* err 0: the other side has it, and text is what it said; may_help: but for some recipients, of
 * which text names one. These are tried again, but for a test. Else text says why not, and may_help
 * whether trying again may help. */
typedef void delivery_cb(void *data, uint64_t number, int err, bool may_help, const char *text);

struct delivery *delivery_new(struct loop *loop, delivery_cb *done,
                              void *data);     /* NULL: no memory */
void delivery_free(struct delivery *delivery); /* ends what is under way, telling nobody */

/* The files with secrets that receivers name, as the supervisor read them; replaces all. A line
 * "name=value" each: user, password, token, header, ca (a file with certificates of CAs). */
void delivery_set_secrets(struct delivery *delivery, Ephor__Secret *const *secrets, size_t count);

/* Begin; everything is copied. done is called once, never from in here. False: too much is under
 * way already. */
bool delivery_start(struct delivery *delivery, const Ephor__Receiver *receiver,
                    const struct notice *notice, uint64_t number);

/* During the callback: for how long has the other side asked not to be sent more? */
int64_t delivery_asked_pause_ms(const struct delivery *delivery);

/* Why one of the receiver's recipients has been refused for some time while others are not; "":
 * none is. */
const char *delivery_refusal(const struct delivery *delivery, const char *receiver);

/* These receivers are valid now: refused recipients that they do not have are given up, the others
 * are reached as they say. */
void delivery_adopt(struct delivery *delivery, Ephor__Receiver *const *receivers, size_t count);

/* For a configuration that is being checked: can messages be made of it? Reads files. `template` is
 * the name of one that ships with Ephor, or a path; "": the default. ERR_INVALID, ERR_NOT_FOUND or
 * ERR_IO with the line and what would be right. */
int delivery_template_check(const char *template, struct errbuf *e);

/* Likewise for the words of a command with their $MACROS$. */
int delivery_command_check(char *const *words, size_t count, struct errbuf *e);

#endif
