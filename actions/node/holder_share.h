/* Lets many guards share one timeout. */
#ifndef NODE_HOLDER_SHARE_H
#define NODE_HOLDER_SHARE_H

#include "actions/node/holder_await.h"

/* Turns the planned extensions into a change of the token. Returns whether there is one. */
bool holder_plan_share(struct holder *holder);
void holder_note_share_changed(struct holder *holder);
enum holder_need holder_list_guards(struct holder *holder, holder_stage *then);

#endif
