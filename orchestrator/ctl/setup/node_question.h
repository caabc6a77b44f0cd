/* Runs one check on a node, by the program that the actor uses for checks, so that a gate can allow
 * it. The node may be hostile, so its answer is limited. */
#ifndef CTL_SETUP_NODE_QUESTION_H
#define CTL_SETUP_NODE_QUESTION_H

#include "orchestrator/ctl/setup/login.h"

enum { NODE_ANSWER_MAX = 60 << 10 }; /* check.sh drops what exceeds 64 KiB. */

struct node_question {
    const char *const *words; /* as actions/scripts/check.sh describes them */
    size_t count;
    int64_t timeout_ms;
};

struct node_answer {
    struct buf out;            /* The caller closes it. */
    char error[ERR_TEXT_SIZE]; /* its standard error, or why it has not ended */
    bool has_ended, has_timed_out;
    uint32_t status;
    int64_t took_us;
};

/* Returns false, with the reason printed, if the login fails. */
bool node_ask(const struct login *login, const struct node_question *question,
              struct node_answer *answer);

#endif
