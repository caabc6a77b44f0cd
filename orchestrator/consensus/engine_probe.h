/* Before a cluster switches to an external engine: is it empty, can it be written, and do all
 * controllers reach the same one? The leader takes the lock, and the others must see that. */
#ifndef CONSENSUS_ENGINE_PROBE_H
#define CONSENSUS_ENGINE_PROBE_H

#include "orchestrator/consensus/external/backend.h"

struct engine_probe;

/* on_answer and data of the params are not used. NULL: see e. */
struct engine_probe *engine_probe_new(struct loop *loop, const struct backend_ops *ops,
                                      const struct backend_params *params, uint32_t leader,
                                      struct errbuf *e);
void engine_probe_free(struct engine_probe *probe); /* NULL is fine */

/* To be called again and again. ERR_AGAIN: not yet, and e says what it waits for; other errors are
 * final. */
int engine_probe_look(struct engine_probe *probe, struct errbuf *e);

#endif
