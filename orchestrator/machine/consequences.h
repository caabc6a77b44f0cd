/* What a new policy does to the instances that run, for the journal and for 'ephorctl config'. */
#ifndef MACHINE_CONSEQUENCES_H
#define MACHINE_CONSEQUENCES_H

#include "orchestrator/core/core.h"

enum consequence_kind {
    CONSEQUENCE_RESTART,
    CONSEQUENCE_STOP,
    CONSEQUENCE_UNCHANGED, /* It keeps running, and Ephor can still stop it. */
    CONSEQUENCE_UNMANAGED, /* It keeps running, and Ephor will not stop it. */
};

struct consequence {
    enum consequence_kind kind;
    const char *service, *text;
};

typedef void consequence_fn(void *data, const struct consequence *consequence);

const char *consequence_kind_name(enum consequence_kind kind);

/* What has become of the instance on a member whose service has other commands now. */
enum instance_fate {
    FATE_NONE,
    FATE_CORRECTED, /* The new commands are for the same instance. */
    FATE_RESTORED,  /* The definition that has started it is the active one again. */
    FATE_OUTDATED,  /* It will be stopped with that definition. */
    FATE_ORPHANED,  /* It will not. */
};

/* `fresh` has just taken over the state of `old`. `fates` has one for each member of `old`. */
void consequences_list(const struct core *old, const struct core *fresh, const uint8_t *fates,
                       consequence_fn *report, void *data);

#endif
