/* Is a VIP seen where it is? Its checks that ask who answers for it tell; as long as one of them
 * sees somebody else there, or nobody, its holder goes on announcing it. */
#ifndef CORE_ADDRESSES_VIP_VISIBILITY_H
#define CORE_ADDRESSES_VIP_VISIBILITY_H

#include "orchestrator/core/core.h"

/* Does a controller on its link miss its holder there? False also where nobody can tell. */
bool vip_is_unseen(const struct core *core, const struct vip *vip);

/* Tell once of each address of the service that is missed for longer than a move takes, and when
 * that is over. Returns when to look again. */
int64_t vip_visibility_report(struct core *core, int32_t service, struct effects *effects);

/* Is this a holder check whose failure is the fault of the holder or its port? */
bool vip_check_finds_nobody(const struct core *core, const struct check *check);

#endif
