/* The latest changes of services, and the times without a leader. They are replicated state, so
 * that a controller that was away can complete its history, whether it catches up by entries or by
 * a snapshot. The core decides nothing by them. */
#ifndef MACHINE_TIMELINE_H
#define MACHINE_TIMELINE_H

#include "orchestrator/machine/notifications.h"

enum {
    TIMELINE_MAX = 4096, /* events; then the oldest quarter is dropped */
    RULES_TIMELINE = 16, /* snapshots contain the timeline and the moves */
};

struct machine;

struct service_status {
    int32_t node;  /* of the active member; NONE */
    uint8_t state; /* enum state */
    /* An outage would be planned. It is kept only for a service that is critical, or that would
     * lose an address without a leader. */
    bool is_planned;
    uint8_t failing_percent;
    bool has_incident; /* see incident_lines.h */
};

/* A service has changed, or (service "") a leader was elected. */
struct timeline_event {
    uint64_t index;  /* of the entry */
    int64_t wall_ms; /* 0: the log does not name the leader yet */
    char service[NAME_SIZE];
    char node[NAME_SIZE];
    uint8_t state; /* enum state */
    bool is_planned;
    uint8_t failing_percent;
    uint32_t age_ms; /* The first result that showed the change is so much older. */
    /* The rest describes an election. */
    bool is_reported;           /* a controller that kept running has reported led_until_wall_ms */
    uint32_t witnesses;         /* bits of the seats that were present under the previous leader */
    int64_t last_entry_wall_ms; /* of the previous leader */
    int64_t led_until_wall_ms;
    uint32_t stop_lease_ms; /* that the previous leader granted last; 0: the usual leases */
};

struct timeline {                  /* all zero: there is no policy yet */
    struct timeline_event *events; /* oldest first */
    uint32_t count;
    int64_t complete_from_wall_ms;   /* no later event is missing */
    int64_t wall_ms;                 /* of the last entry */
    struct service_status *statuses; /* of each service; snapshots have only has_incident */
    int64_t incidents_from_wall_ms;  /* The journal records incidents since then; 0: not yet. */
};

void timeline_close(struct timeline *timeline);

/* These two enclose the application of an entry. The first one runs while the machine still has the
 * previous term. */
void timeline_begin_entry(struct machine *machine, uint64_t index, uint64_t term,
                          const Ephor__Fact *fact);
void timeline_end_entry(struct machine *machine, const Ephor__Fact *fact, struct effects *effects);

/* Carries the statuses over to the core that is about to replace the machine's. */
void timeline_adopt(struct machine *machine, const struct core *fresh);

/* Has every controller that runs reported since the last election? */
bool timeline_has_all_reports(const struct machine *machine);

/* Is the object (a check, VIP, member, service or node) in maintenance or in a downtime? A service
 * and its addresses also are if the members that could serve it are. */
bool timeline_is_planned(const struct machine *machine, struct object object, int64_t wall_ms);

/* The shortest lease of the service's addresses. Returns 0 if none ends without a leader. */
int64_t timeline_lease_ms(const struct core *core, int32_t service);

/* The same, if no promises extend it. */
int64_t timeline_unpromised_lease_ms(const struct core *core, int32_t service);

/* The first beginning or end of a downtime after that time. Returns NEVER_MS if there is none. */
int64_t timeline_next_downtime_ms(const struct notifications *notifications, int64_t wall_ms);

/* The message borrows its texts, and the caller frees it with free(). NULL: out of memory. */
Ephor__Timeline *timeline_to_message(const struct machine *machine);

/* Runs after the core and the silences were restored. Without a valid message, which may be NULL,
 * the timeline begins at the snapshot. */
void timeline_restore(struct machine *machine, const Ephor__Timeline *message);

#endif
