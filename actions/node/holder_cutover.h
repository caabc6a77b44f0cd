/* The part of a node in a cut-over; see orchestrator/core/addresses/cutover.h. */
#ifndef NODE_HOLDER_CUTOVER_H
#define NODE_HOLDER_CUTOVER_H

#include "actions/node/holder_await.h"

/* Reads NAME/TASK. Returns false if the table is full. */
bool holder_read_cutover(struct holder *holder, char *word);

/* Pins, blocks and unblocks addresses as the newest line says. */
enum holder_need holder_adjust_cutovers(struct holder *holder, holder_stage *then);
void holder_report_cutover(struct holder *holder, const struct lease *lease);

#endif
