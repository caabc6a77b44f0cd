/* What a message that is due says, and what the log records of it. */
#ifndef STATUS_NOTIFY_MESSAGE_H
#define STATUS_NOTIFY_MESSAGE_H

#include "orchestrator/status/notify/notify_problems.h"
#include "orchestrator/sys/ticket.h"

struct notify_message {
    const struct view *view;
    const struct notify_problems *problems;
    const Ephor__Receiver *receiver;
    const struct notify_due *due;
};

/* Fills in the items, their numbers and `past`; the rest of the notice is the caller's. */
void notify_message_write(const struct notify_message *message, struct notice *notice,
                          struct notice_item items[NOTICE_ITEMS_MAX]);

/* What is recorded once it has arrived; the caller frees it. NULL: out of memory. */
Ephor__Notification *notify_message_record(const struct notify_message *message);

/* Writes notice->ack_url, if the message has a problem that can be acknowledged. */
void notify_message_link(const struct notify_message *m, const struct ticket_key *key,
                         struct notice *notice);

#endif
