/* Tells people what is wrong, while this controller leads: asks notify_rules.h for the next message
 * of each receiver, writes down in the log that it is on its way, has it delivered, and writes down
 * that it was. A leader who finds one of the last leader's on its way waits for its end. One that
 * dies in between leaves the message to the next leader, who sends it once more under the same key:
 * twice is better than never. */
#ifndef STATUS_NOTIFIER_H
#define STATUS_NOTIFIER_H

#include "orchestrator/status/api/requests.h"
#include "orchestrator/status/view/feed.h"
#include "orchestrator/sys/ticket.h"

struct notifier;

/* All are borrowed for life. NULL: out of memory. */
struct notifier *notifier_new(struct loop *loop, struct feed *feed, struct requests *requests,
                              struct http_counts *counts);
void notifier_free(struct notifier *notifier); /* answers all that wait; NULL is fine */

/* Facts were applied: what waited for that is sent. */
void notifier_settle(struct notifier *notifier);

/* As delivery_set_secrets. */
void notifier_set_secrets(struct notifier *notifier, Ephor__Secret *const *secrets, size_t count);

/* Sets the folder in which it remembers which receivers await a recovery; see cut_off_mark. */
void notifier_set_dir(struct notifier *notifier, const char *dir);

/* Sets the key that signs acknowledgement links. */
void notifier_set_link_key(struct notifier *notifier, const struct ticket_key *key);

/* Send a receiver of the policy something to try whether it arrives, from this controller, and
 * answer when that is known. Takes the HTTP request. */
void notifier_try(struct notifier *notifier, struct http_request *http, enum handler handler,
                  const char *receiver, const char *author);

#endif
