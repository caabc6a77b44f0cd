/* The lines with which the holder answers the controller. */
#ifndef NODE_HOLDER_ANSWERS_H
#define NODE_HOLDER_ANSWERS_H

#include "actions/node/holder_await.h"

void holder_say(struct holder *holder, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void holder_say_about(struct holder *holder, const char *verb, const struct lease *lease,
                      const char *why);
void holder_say_forbidden(struct holder *holder, const struct lease *lease);
enum holder_need holder_refuse(struct holder *holder, const char *why);
void holder_say_held(struct holder *holder);

#endif
