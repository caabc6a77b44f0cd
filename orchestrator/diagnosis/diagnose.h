/* A diagnosis names what is wrong, according to the results of all controllers. No decision
 * depends on it. For each object the first matching rule below gives the DIAGNOSIS_* on its left.
 * A check is "lost" if it times out or has no route. Only controllers that can check are counted.
 *
 * For a controller:
 *   CUT_OFF  It is absent, or reports that it cannot check.
 *   ILL      It is lagging.
 *   CUT_OFF  It loses most of its checks, on several nodes, and the others do not.
 *   ILL      It cannot run a check or resolve a name, and the others can.
 *
 * For a check, failures that a controller's own diagnosis explains are set aside. If no others
 * remain, the check gets that diagnosis.
 *   CUT_OFF  None of the controllers that should run it can check.
 *   PATH     It fails from only one controller, in a way that the network can cause.
 *   SSH      It is of an address and lost, while the node answers but the leader cannot log in.
 *   PARENT   It is lost from all controllers, and all parents of its node are down.
 *   UNKNOWN  Only one controller reports, and it has lost all nodes.
 *   DEAD     All checks of its node are lost from all controllers, and SSH does not work.
 *   NETWORK  It is lost in any other way, or some of its packets are.
 * Otherwise its most frequent cause gives NAME, CERTIFICATE, HUNG, SLOW, ILL, WRONG or UNKNOWN.
 * WRONG becomes TAKEN for a check of a VIP's holder, and LIMIT if the output is a measurement.
 *
 * A node that is lost from all controllers is diagnosed like a lost check. For other nodes:
 *   PATH     Only one of several controllers loses checks of it.
 *   NETWORK  Checks of it are lost in any other way.
 *   SSH      It has members, a controller cannot log in, and its verdict is OK or UNKNOWN.
 * Otherwise it gets the diagnosis of its worst check.
 *
 * A member gets the diagnosis of its node if that has caused its failure, and otherwise that of its
 * worst check.
 *
 * For the whole cluster:
 *   MANY     Most nodes or services, and at least three, became critical within ten seconds, and
 *            no controller disagrees about most of their checks. */
#ifndef DIAGNOSIS_DIAGNOSE_H
#define DIAGNOSIS_DIAGNOSE_H

#include "orchestrator/core/core.h"

enum { DIAGNOSIS_SIZE = 2 * LINE_SIZE }; /* Advice must never be cut. */

struct diagnosis {
    enum diagnosis_kind kind;
    char evidence[DIAGNOSIS_SIZE]; /* This says what each controller observes; it may be "". */
    char next[DIAGNOSIS_SIZE];     /* This sentence says what to do; it is "" if all is well. */
};

void diagnose_check(const struct core *core, int32_t check, struct diagnosis *diagnosis);
void diagnose_member(const struct core *core, int32_t member, struct diagnosis *diagnosis);
void diagnose_node(const struct core *core, int32_t node, struct diagnosis *diagnosis);
/* Diagnoses only whether the node can be reached, and ignores what its checks report otherwise. */
void diagnose_reach(const struct core *core, int32_t node, struct diagnosis *diagnosis);
void diagnose_controller(const struct core *core, uint32_t seat, struct diagnosis *diagnosis);
void diagnose_all(const struct core *core, struct diagnosis *diagnosis);

/* Updates the outages of nodes, and writes a journal line when one of these begins or ends: a node
 * is dead or behind failed parents, a controller is cut off or ill, or many objects fail at once.
 * Call it without effects after snapshot_read, because snapshots contain no diagnoses. */
void diagnose_report(struct core *core, struct effects *effects);

extern const struct diagnoser journal_diagnoser; /* This is the value for effects.diagnoser. */

#endif
