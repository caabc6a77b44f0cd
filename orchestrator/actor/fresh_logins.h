/* An open session outlives changes of sshd, of keys and of sudo, which then lock Ephor out at the
 * next reboot. Every controller therefore logs in again next to its session, at the times of
 * login_pace.h and on request. The results only reach the views (machine/login_results.h). */
#ifndef ACTOR_FRESH_LOGINS_H
#define ACTOR_FRESH_LOGINS_H

#include "orchestrator/proto/ephor.pb-c.h"

struct actor;

void fresh_logins_request(struct actor *actor, const Ephor__RecheckLogin *request);
void fresh_logins_run(struct actor *actor);
void fresh_logins_close(struct actor *actor);

#endif
