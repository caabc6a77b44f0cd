/* PROBE-FIRST: these functions find out whether a member runs, or is promoted, although Ephor has
 * not ordered that. recovery/instances.h draws the conclusions.
 *
 * The monitor of an agent decides. Without one, the checks show whether a service with
 * run = "active" runs, and an address that Ephor has not added marks the previous master. A member
 * of which nothing is certain counts as active until it is stopped or demoted. */
#ifndef CORE_RECOVERY_PROBE_H
#define CORE_RECOVERY_PROBE_H

#include "orchestrator/core/recovery/findings.h"

enum { RULES_PROBE = 17 };

/* A probe that is done has one of these texts. Any other means that the member is not active. */
#define PROBE_ACTIVE "active"
#define PROBE_BROKEN "broken"
#define PROBE_NO_MONITOR "no monitor"

static inline const struct member_probe *probe_of(const struct core *core, int32_t member)
{
    return &core_member_more(core, core_member(core, member))->probe;
}

static inline bool probe_is_positive(const struct core *core, int32_t member)
{
    uint8_t instance = probe_of(core, member)->instance;
    return instance == INSTANCE_FOUND || instance == INSTANCE_POSSIBLE;
}

enum signs { SIGNS_NONE, SIGNS_AWAITED, SIGNS_FAIL, SIGNS_PASS };
/* Returns what those checks of a member say that could show whether it runs. */
enum signs probe_read_checks(const struct core *core, int32_t member);

/* Begins the probes that are due, and follows the checks. Returns whether a finding has changed. */
bool probe_review(struct core *core, int32_t service, struct effects *effects);
int64_t probe_next_ms(const struct core *core, int32_t service);
void probe_outcome(struct core *core, const struct fact *f, struct effects *effects);

void probe_note_assumed_stop(struct core *core, int32_t member); /* A move goes on without it. */
void probe_note_halt(struct core *core, int32_t member);         /* of an instance of a clone */
/* A check has failed, although something has accepted its connection. */
void probe_note_answer(struct core *core, int32_t member);
void probe_note_start(struct core *core, int32_t member, struct effects *effects);
/* An instance was started before any promotion, and may have kept the role of its last run. */
void probe_note_launch(struct core *core, int32_t member);
bool probe_follows_launch(const struct core *core, int32_t member);
void probe_note_address(struct core *core, int32_t member, bool has_address);
/* The fact is the outcome of a stop on this standby, or a request that declares it stopped. */
void probe_note_stop(struct core *core, int32_t member, const struct fact *f);
void probe_note_boot(struct core *core, int32_t node, struct effects *effects);
/* A command on this active member has failed, but may have done its work. Its monitor is asked.
 * Without one, it may be a standby now, as after a boot. */
void probe_doubt_active(struct core *core, int32_t member);

/* Is it still to be seen whether a member with is_in_doubt runs? */
bool probe_is_awaited(const struct core *core, int32_t member);

/* Has this active member booted since its promotion? */
bool probe_has_lost_role(const struct core *core, int32_t member);

/* Does the open move only promote such a member again? */
bool probe_is_repromoting(const struct service *s);
/* The open move is about to end without having started its target. */
void probe_note_dropped_target(struct core *core, int32_t service);

/* All members are probed again before anything is started. */
void probe_forget(struct core *core, int32_t service);

/* After an upgrade, the services that earlier rules have placed wait for no probe. */
void probe_assume_managed(struct core *core);

#endif
