/* Whether this controller can see, as connectivity.c judges it, is reported to the log. */
#ifndef QUORUM_CONNECTIVITY_REPORT_H
#define QUORUM_CONNECTIVITY_REPORT_H

#include <stdint.h>

struct quorum;

/* The node on which this controller runs, or NONE. There must be a policy. */
int32_t connectivity_report_find_own_node(const struct quorum *quorum);

/* Propose it if the log has it otherwise. */
void connectivity_report(struct quorum *quorum);

#endif
