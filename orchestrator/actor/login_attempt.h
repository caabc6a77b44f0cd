/* One login to a node on a connection of its own, which also starts a program there. It changes
 * nothing on the node. Its owner polls the outcome. */
#ifndef ACTOR_LOGIN_ATTEMPT_H
#define ACTOR_LOGIN_ATTEMPT_H

#include "actions/channel.h"
#include "orchestrator/actor/identity.h"

enum { LOGIN_CAUSE_SIZE = 320 };

enum login_outcome { LOGIN_OPEN, LOGIN_FAILED, LOGIN_UNREADY, LOGIN_READY };

struct login_attempt {
    struct loop *loop;
    const Ephor__Vip *vip;
    struct ssh *ssh;
    struct channel *channel;
    enum login_outcome outcome;
    bool has_logged_in;
    bool is_denied;    /* sshd has rejected the user or the key. */
    bool has_old_gate; /* The node's gate runs, but does not know the program. */
    char cause[LOGIN_CAUSE_SIZE];
};

/* The outcome is LOGIN_UNREADY if the node could not hold `vip`, which is borrowed or NULL. */
void login_attempt_start(struct login_attempt *attempt, struct loop *loop, const Ephor__Node *node,
                         const Ephor__Vip *vip, const struct identity *identities);
void login_attempt_expire(struct login_attempt *attempt); /* It fails if it is still open. */
void login_attempt_close(struct login_attempt *attempt);  /* The outcome stays. */

#endif
