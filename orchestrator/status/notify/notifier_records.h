/* Records deliveries: in the feed for pages and metrics, and in the log for the next leader. */
#ifndef STATUS_NOTIFY_NOTIFIER_RECORDS_H
#define STATUS_NOTIFY_NOTIFIER_RECORDS_H

#include "orchestrator/status/notify/notifier_state.h"

void notifier_count(struct notifier *n, const char *receiver, bool has_arrived);
void notifier_note_refusals(struct notifier *n);

/* Before a message goes out, so that the next leader does not send it meanwhile. */
void notifier_announce(struct notifier *n, struct courier *courier);
bool notifier_is_announced(const struct notifier *n, const struct courier *courier);

/* The log says that this courier sends, and it does not: others need not wait. */
void notifier_correct(struct notifier *n, const struct courier *courier);

/* Does another controller send something to this receiver, as far as is known? */
bool notifier_must_wait(const struct notifier *n, const char *receiver);

/* It was told: until the log has that, it is proposed again. */
void notifier_record(struct notifier *n, struct courier *courier);
bool notifier_is_recorded(struct notifier *n, struct courier *courier);
void notifier_record_trouble(struct notifier *n, const char *receiver, const char *text);

/* Ends the acknowledgements of problems whose end the log cannot see: notifications_is_view_only.
 */
void notifier_report_solved(struct notifier *n, const struct notify_problems *problems);

/* Has the checks repeated whose downtime or maintenance has ended since the last look. */
void notifier_request_rechecks(struct notifier *n, const struct view *view,
                               const struct notify_problems *problems);

/* A message was due, and has not arrived. The log keeps its new problems, so that the receiver
 * learns of those that end meanwhile. The receiver may be NULL. */
void notifier_record_missed(struct notifier *n, const Ephor__Receiver *receiver,
                            Ephor__Notification *told);

/* Opens, changes and closes the records of problems. */
void notifier_record_problems(struct notifier *n, const struct view *view,
                              const struct notify_problems *problems);

/* See machine/passive_waits.h. The time is monotonic. */
void notifier_record_waits(struct notifier *n, int64_t now_ms);

#endif
