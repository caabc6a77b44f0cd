/* HAProxy's agent-check: a line "SERVICE/NODE", and one word for what to do with that server. */
#ifndef STATUS_AGENT_H
#define STATUS_AGENT_H

#include "orchestrator/status/view/feed.h"
#include "orchestrator/sys/net/line_server.h"

/* The handler of a line server; data is a struct feed. */
void agent_answer(void *data, const char *address, const char *line,
                  char answer[LINE_SERVER_ANSWER_SIZE]);

#endif
