/* Makes a policy the active one, from an entry of the log or from a snapshot. This is the only
 * place that allocates the block of a core. */
#ifndef MACHINE_ADOPTION_H
#define MACHINE_ADOPTION_H

#include "orchestrator/machine/consequences.h"
#include "orchestrator/machine/discovery/blanks.h"
#include "orchestrator/machine/machine.h"
#include "orchestrator/machine/policy/policy_walk.h"

/* Returns true if the entry has changed the policy. */
bool adoption_apply(struct machine *machine, const Ephor__Fact *fact, struct effects *effects);

/* Reports what this policy would do to running instances. Afterwards the machine can only be
 * closed. Returns false if the policy would be refused. */
bool adoption_foresee(struct machine *machine, const ProtobufCBinaryData *policy,
                      consequence_fn *report, void *data);

/* Makes these the discovered nodes. They may borrow from the active policy, which is freed on
 * success. */
bool adoption_graft(struct machine *machine, const struct instance *instances, size_t count,
                    const Ephor__Fact *fact, struct effects *effects, char *refusal);

struct successor { /* A policy that is about to become active. */
    struct shared_bytes *shared;
    struct shared_bytes *written; /* as machine.written_policy */
    struct packed_policy packed;
    struct core *core; /* NULL: It only appends nodes to the active policy. */
    struct appended appended;
    uint8_t *fates; /* of former_definitions_adopt, or NULL */
};

/* The caller closes the successor if this fails, and otherwise may activate it instead. */
int successor_restore(struct successor *s, const struct machine *machine,
                      const Ephor__Snapshot *snapshot, struct errbuf *e);
void successor_close(struct successor *s);

/* Takes the successor, and returns the previous policy, without discovered nodes, for the caller to
 * drop. */
struct shared_bytes *successor_activate(struct machine *machine, struct successor *s,
                                        const char *digest);

#endif
