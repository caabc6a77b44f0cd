/* All that customers may know. The renderers of the public page get nothing else, so they cannot
 * reveal internal names, addresses, outputs or operators. */
#ifndef STATUS_PUBLIC_STATUS_H
#define STATUS_PUBLIC_STATUS_H

#include "orchestrator/base/buf.h"
#include "orchestrator/machine/announcements.h"

enum { PUBLIC_DAYS = 90, PUBLIC_DAY_MS = 86400 * 1000 };

enum public_state { /* worst last */
                    PUBLIC_OPERATIONAL,
                    PUBLIC_MAINTENANCE,
                    PUBLIC_UNKNOWN,
                    PUBLIC_DISRUPTED, /* it is named in an open incident */
                    PUBLIC_OUTAGE
};

struct public_period {
    double uptime; /* negative: not known */
    int64_t down_ms, planned_ms;
};

struct public_service {
    const char *name, *group;
    enum public_state state;
    struct public_period total, days[PUBLIC_DAYS]; /* oldest first */
};

struct public_announcement {
    uint64_t number;
    const char *title;
    bool is_maintenance, has_ended;
    int64_t from_ms, until_ms;
    bool affects[PUBLIC_SERVICES_MAX];
    Ephor__AnnouncementUpdate *const *updates; /* oldest first */
    size_t update_count;
};

struct public_status { /* texts are borrowed from the policy and the announcements */
    const char *title, *url, *language, *logo;
    int64_t now_ms, first_day_ms;
    enum public_state state;
    struct public_service services[PUBLIC_SERVICES_MAX];
    uint32_t service_count;
    struct public_announcement announcements[ANNOUNCEMENTS_MAX]; /* newest first */
    uint32_t announcement_count;
};

struct feed;
struct tallies;

/* The policy must have a public page. days: the total, then each day; may be NULL. */
void public_status_read(struct public_status *status, const struct feed *feed,
                        const struct tallies *days, int64_t now_ms);

const char *public_state_name(enum public_state state); /* "operational" */
const char *public_phase_title(const struct public_announcement *a, Ephor__AnnouncedPhase phase);

void public_write_html(const struct public_status *status, struct buf *out);
void public_write_atom(const struct public_status *status, struct buf *out);
void public_write_json(const struct public_status *status, struct buf *out);

#endif
