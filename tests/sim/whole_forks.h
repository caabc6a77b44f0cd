/* The scenario "forks": two machines whose controllers may both go on alone, with the database s1
 * and the web service s2. There is no single log to judge by, so only clients and operators do. */
#ifndef TESTS_SIM_WHOLE_FORKS_H
#define TESTS_SIM_WHOLE_FORKS_H

#include "tests/sim/whole_database.h"

enum { FORKS_DATABASE, FORKS_WEB }; /* the services, and their addresses */
enum { FORKS_MACHINES = 2, FORKS_ACTS = 64, FORKS_LOOK_MS = 50 };

enum forks_tie_breaker { FORKS_BEACONS, FORKS_STRICT, FORKS_FENCE, FORKS_NO_TIE_BREAKER };

struct whole_forks {
    enum forks_tie_breaker tie_breaker;
    int64_t event_us; /* of the latest fault, repair or request */

    /* An act is an acknowledged policy or request, by its author, or a committed takeover. A
     * history is the set of its acts, with one bit for each. */
    char acts[FORKS_ACTS][16];
    uint32_t act_count, author_count;
    uint64_t takeovers;

    /* These last until the pair is formed again. */
    bool accepts_loss[FORKS_MACHINES]; /* A person has said so here; or see note_unaware. */
    bool was_stopped[FORKS_MACHINES];  /* The last run of its controller has ended in order. */
    bool was_split;
    bool has_forked; /* Both have been sole voters at once. */

    int64_t split_us;                    /* when the link was last split */
    bool was_misled;                     /* The latest takeover has followed from that. */
    bool has_chosen;                     /* A person has chosen between the copies. */
    int64_t apart_us[2];                 /* when two holders of each address were last allowed */
    int64_t excused_us[EXCEPTION_COUNT]; /* until when each of those that last a while applies */
    int64_t unfit_us[FORKS_MACHINES];    /* when it last had a fault, or lacked the gateway */
    uint32_t strikes;                    /* see count_strikes */
    int64_t served_us;                   /* when s2 last served */
};

/* ---- whole_forks.c */

void whole_forks_choose(struct whole *whole);
void whole_forks_run(struct whole *whole);

/* ---- whole_forks_check.c */

/* The controller has applied an entry. */
void whole_forks_note_fact(struct whole_controller *c, const struct whole_blob *bytes);
void whole_forks_note_takeover(struct whole_controller *c, uint16_t config);

void whole_forks_check_write(const struct whole_node *node, struct whole_write *write);
void whole_forks_check_promoted(const struct whole_node *node);
void whole_forks_check_now(struct whole *whole); /* after every event */
void whole_forks_watch(struct whole *whole);     /* from now on */
void whole_forks_check_end(struct whole *whole); /* All is well again. */

#endif
