/* Gaps of core time (core/real_time.h) in the log. A leader stamps the first entries of its term
 * with the gap before it. Earlier rules do not replicate the list of gaps, so the presence that
 * ends them brings the list of its author along. */
#ifndef MACHINE_GAP_FACTS_H
#define MACHINE_GAP_FACTS_H

#include "orchestrator/machine/machine.h"

/* These enclose the application of an entry, whose fact may be NULL. The first returns the rules
 * from before it, for the second. */
uint32_t gap_facts_begin_entry(struct machine *machine, uint64_t term, const Ephor__Fact *fact);
void gap_facts_end_entry(struct machine *machine, uint32_t rules, const Ephor__Fact *fact);

struct gap_messages {
    Ephor__Gap all[GAPS_MAX], *list[GAPS_MAX];
};

/* May the presence of a controller that supports these rules end the earlier ones? */
bool gap_facts_need_list(const struct core *core, uint32_t supported_rules);

/* Adds the list to such a presence. The presence borrows the room. */
void gap_facts_add_list(const struct core *core, Ephor__Presence *presence,
                        struct gap_messages *room);

#endif
