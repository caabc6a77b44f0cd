/* recovery.profile = "fast": other defaults for the settings that decide how long a failover
 * takes. What the cluster does with them is in core/rules/profile.h. */
#ifndef CONFIG_EXPAND_PROFILE_H
#define CONFIG_EXPAND_PROFILE_H

#include "orchestrator/config/schema/doc.h"
#include "orchestrator/config/schema/schema.h"
#include "orchestrator/config/syntax/issues.h"

enum { CONF_FALLBACK_LEASE_MS = 1000 }; /* the default, which shorter leases fall back to */

bool conf_profile_is_fast(const struct conf_doc *doc);

/* May it shorten elections? Not if the file says anything about their timing or engine. */
bool conf_profile_may_hasten(const struct conf_doc *doc);

/* Has the profile another default for this setting? */
bool conf_profile_changes(const struct conf_row *row);

/* Write its defaults into the VIPs, and into the checks that move them. */
void conf_profile_apply(struct conf_issues *issues, struct conf_doc *doc);

/* What it requires of the network and the machines, as lines for an operator. */
extern const char conf_profile_requirements[];

#endif
