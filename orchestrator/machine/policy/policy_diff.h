/* What is different between two policies, in the words of ephor.conf(5). */
#ifndef MACHINE_POLICY_POLICY_DIFF_H
#define MACHINE_POLICY_POLICY_DIFF_H

#include "orchestrator/core/limits.h"
#include "orchestrator/proto/ephor.pb-c.h"

#include <stddef.h>
#include <stdint.h>

enum policy_change_kind { POLICY_ADDED, POLICY_REMOVED, POLICY_CHANGED };

struct policy_change { /* all borrowed, for the time of the call */
    enum policy_change_kind kind;
    const char *object;                /* "services.web"; "" = the policy as a whole */
    const char *setting;               /* POLICY_CHANGED: "hold_down" */
    const char *old_value, *new_value; /* as the file says it; NULL: the default */
};

typedef void policy_change_fn(void *data, const struct policy_change *change);

/* Reports every change between the sources of two valid policies, and returns their number. */
size_t policy_diff(const Ephor__Policy *old, const Ephor__Policy *fresh,
                   policy_change_fn *on_change, void *data);

/* Likewise for two packed policies. */
void policy_diff_bytes(const ProtobufCBinaryData *old, const ProtobufCBinaryData *fresh,
                       policy_change_fn *on_change, void *data);

/* Writes the changes in one line: "services.web.hold_down, +services.db, and 3 more". */
void policy_diff_line(const ProtobufCBinaryData *old, const ProtobufCBinaryData *fresh,
                      char text[LINE_SIZE]);

#endif
