/* What operators announce on the public page: incidents and maintenance, each with its updates.
 * Replicated state next to the core, which decides nothing by it. */
#ifndef MACHINE_ANNOUNCEMENTS_H
#define MACHINE_ANNOUNCEMENTS_H

#include "orchestrator/core/core.h"
#include "orchestrator/proto/ephor.pb-c.h"

enum {
    ANNOUNCEMENTS_MAX = 50,        /* a new one replaces the oldest that has ended */
    ANNOUNCEMENT_UPDATES_MAX = 20, /* of each; the first and the newest are kept */
    ANNOUNCEMENT_TITLE_SIZE = 121, /* one line */
    ANNOUNCEMENT_TEXT_SIZE = 1001, /* a few paragraphs */
    PUBLIC_SERVICES_MAX = 100,     /* more do not fit on a page for customers */
    PUBLIC_NAME_SIZE = 81
};

struct announcements {                            /* all zero: never used */
    Ephor__Announcement *list[ANNOUNCEMENTS_MAX]; /* owned; oldest first, each with an update */
    uint32_t count;
    uint64_t last_number;
};

void announcements_close(struct announcements *all);

/* Apply the request of an operator; the reply in effects has the result. */
void announcements_apply(struct announcements *all, const Ephor__Policy *policy,
                         const Ephor__Announce *asked, int64_t wall_ms, struct effects *effects);

/* The snapshot borrows them. Unused announcements leave no trace in it. */
void announcements_to_snapshot(const struct announcements *all, Ephor__Snapshot *snapshot);
bool announcements_are_valid(const Ephor__Snapshot *snapshot);
void announcements_restore(struct announcements *all, const Ephor__Snapshot *snapshot);

/* "investigating"; NULL if there is no such phase. */
const char *announcement_phase_name(Ephor__AnnouncedPhase phase);

/* Of its newest update. */
Ephor__AnnouncedPhase announcement_phase(const Ephor__Announcement *a);
bool announcement_is_maintenance(const Ephor__Announcement *a);

/* It was resolved, or it is maintenance whose period is over. */
bool announcement_has_ended(const Ephor__Announcement *a, int64_t wall_ms);

/* The entry of a service on the public page; NULL if it has none. */
const Ephor__PublicService *public_service_find(const Ephor__Policy *policy, const char *service);

#endif
