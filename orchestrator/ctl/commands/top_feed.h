/* What "ephorctl top" shows, asked for by a thread of its own, so that keys are answered whatever
 * the daemon does. */
#ifndef CTL_COMMANDS_TOP_FEED_H
#define CTL_COMMANDS_TOP_FEED_H

#include "orchestrator/ctl/ctl.h"

/* One moment. NULL: not known. */
struct picture {
    json_t *status, *journal;
    char *head;                /* lines for people, with colours */
    char *why;                 /* likewise, of the object that was asked for */
    char *object;              /* which that is */
    int64_t at_ms;             /* on the monotonic clock */
    char error[ERR_TEXT_SIZE]; /* why there is nothing newer; "" = there is */
};

void picture_close(struct picture *picture);

struct top_feed;

/* Begin to ask. From then on stdio belongs to the feed, which never ends. NULL: it cannot. */
struct top_feed *top_feed_new(const struct ctl *ctl);

/* Readable when there is something new. */
int top_feed_fd(const struct top_feed *feed);

/* Put what is new into *picture, in place of what was there. */
void top_feed_take(struct top_feed *feed, struct picture *picture);

/* Explain this from now on, beginning at once; "" = nothing. */
void top_feed_explain(struct top_feed *feed, const char *object);

#endif
