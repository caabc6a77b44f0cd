/* Rule 9: when is a failed member restarted? It serves no client, so a restart costs none, and
 * Ephor never gives up. The first try comes at once. The later ones have pauses, which end when the
 * member has worked:
 *
 *     the last command has failed          2 s, 4 s, 8 s, and so on up to a minute
 *     it has succeeded                     30 s, 45 s, then a minute; it may still be starting
 *     another member can take over         30 s after the grace, unless the service has moved
 *
 * The node declines a further try if a process of the last start is still there, for up to
 * 5 minutes. It cannot find every process, though. Lest such a start be
 * interrupted for ever, the 4th, 8th, 16th ... pause is longer: 2, 4 and then 5 minutes. None of
 * these is longer than the outage has already lasted.
 *
 * A budget that the file sets is a hard limit, and its pauses begin with 30 s. Beyond the default
 * one, a failure has to last a few seconds: the service can move first, and a server that recovers
 * by itself is left alone. The service also moves first if its member fails twice within a minute.
 */
#ifndef CORE_RULES_RESTART_PACE_H
#define CORE_RULES_RESTART_PACE_H

#include "orchestrator/core/rules/rule_trace.h"

enum { OUTAGE_PAUSE_MS = 60000 }; /* No default limit leaves an outage alone for longer. */
enum { LONGEST_START_MS = 300000 };

/* The open restart of this member spares a start of up to this age. Returns 0 if it spares none. */
int64_t restart_pace_spare_ms(const struct core *core, int32_t member);

/* Returns the pause after so many tries, if no other member can take over. `has_failed` is about
 * the last command. */
int64_t restart_pace_pause_ms(const struct service_settings *settings, uint32_t tries,
                              bool has_failed);

/* Returns when the pause after the member's last try ends, or 0. */
int64_t restart_pace_pause_end_ms(const struct core *core, int32_t member);

/* Returns what delays the restart, or NULL. `can_move` says that another member can take over. */
const char *restart_pace_obstacle(const struct core *core, const struct rule_trace *trace,
                                  int32_t member, bool can_move, struct decision *d,
                                  char text[LINE_SIZE]);

/* Does the member only wait for its next try, and has it had few of them? */
bool restart_pace_is_early(const struct core *core, int32_t member);

/* A service that has been started on all its members in vain may just be slow. Until this time, it
 * is left alone on the member that has started it last. So is one that is known to be starting. */
int64_t restart_pace_start_end_ms(const struct core *core, int32_t member);

#endif
