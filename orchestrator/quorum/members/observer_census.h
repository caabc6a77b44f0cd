/* What observers say about checks, counted by check. A voice is one observer's word on every check;
 * the tallies are kept up with each change, so that counting costs nothing when it is asked for.
 * Pure but for its memory, which is taken when a policy begins and when an observer comes. */
#ifndef QUORUM_MEMBERS_OBSERVER_CENSUS_H
#define QUORUM_MEMBERS_OBSERVER_CENSUS_H

#include "orchestrator/core/core.h"

#include <stdbool.h>
#include <stdint.h>

struct said { /* by one observer about one check */
    bool looks;
    bool is_known;  /* it has an opinion */
    bool is_urgent; /* See struct opinion. */
    uint8_t state;
    uint8_t suspect;                  /* with attempts > 0: what its newest answers say instead */
    uint8_t attempts;                 /* how many of them in a row */
    uint8_t failing, failing_percent; /* See struct opinion. */
};

struct voice {
    struct said *said; /* by check; NULL: it has said nothing under this policy */
    bool is_mute;      /* it cannot see: it counts as looking, and for nothing else */
};

struct tally { /* as struct census of the core, without its limits */
    uint32_t watchers, urgent, silent, unconfirmed;
    uint32_t votes[3], newest[3], answers[3];
    uint32_t failing[3], percent_sum;
    struct item_set items; /* See struct census_change. */
    uint8_t item_state;
    bool is_dirty; /* it changed and was not taken */
};

struct census_table {
    uint64_t policy_index;
    uint32_t check_count;
    struct tally *tallies;
    uint32_t *dirty; /* a ring of check_count checks, the oldest one at dirty_first */
    uint32_t dirty_first, dirty_count;
};

/* Begin anew under another policy; what all voices have said must be gone (census_hush). False: no
 * memory, and nothing is counted. */
bool census_begin(struct census_table *table, uint64_t policy_index, uint32_t check_count);
void census_close(struct census_table *table);

/* A voice says this about a check. False: no such check, or no memory. */
bool census_describe(struct census_table *table, struct voice *voice, uint32_t check,
                     struct said said);

/* Adds the failing items to the opinion that a voice has just described. As among controllers, the
 * last report stands for all. */
void census_note_items(struct census_table *table, const struct voice *voice, uint32_t check,
                       struct item_set items);

/* It can see again, or cannot any more. */
void census_mute(struct census_table *table, struct voice *voice, bool is_mute);

/* It is gone, or says everything anew: what it said counts no more. */
void census_hush(struct census_table *table, struct voice *voice);

/* All counts are to be told again. */
void census_report_all(struct census_table *table);

/* Take the oldest change (as the core limits it). False: nothing has changed. */
bool census_take(struct census_table *table, struct census_change *change);

#endif
