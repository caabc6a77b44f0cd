/* A policy in the syntax of ephor.conf. The log has what a file means, not its text: templates and
 * selectors are resolved, and macros are recognised by comparing the targets of a check. */
#ifndef CTL_CONFIG_POLICY_TEXT_H
#define CTL_CONFIG_POLICY_TEXT_H

#include "orchestrator/base/buf.h"
#include "orchestrator/proto/ephor.pb-c.h"

enum { POLICY_TEXT_MAX = 1 << 30 };

/* Append it, without settings that have their default. out->failed: out of memory. */
void policy_text_write(const Ephor__Policy *policy, struct buf *out);

/* Does the text load to the policy with this digest? Not if that depends on labels. */
bool policy_text_is_exact(const struct buf *text, const char *digest);

#endif
