/* Switches engines: seals the log, and opens it with the next engine. */
#ifndef CONSENSUS_ENGINE_SWITCH_H
#define CONSENSUS_ENGINE_SWITCH_H

#include "orchestrator/consensus/engine_handle.h"

int switch_open(struct engine *engine, struct errbuf *e); /* the engine that log.db belongs to */
bool switch_close(struct engine *engine);                 /* as engine_ops.close */
void switch_refuse(struct engine *engine, engine_propose_cb *cb, void *data); /* ERR_AGAIN, soon */
void switch_receive(struct engine *engine, uint32_t from, const void *bytes, size_t size);

#endif
