/* ephorctl and ephord each expand a file, and compare the digests. Releases differ in what they put
 * into a policy, so programs of two releases have to compare it in the form of the earlier one.
 * The log only ever contains the form of the controller that proposes it. */
#ifndef MACHINE_POLICY_POLICY_FORMS_H
#define MACHINE_POLICY_POLICY_FORMS_H

#include "orchestrator/machine/history.h"

enum policy_form {
    POLICY_FORM_CURRENT,
    POLICY_FORM_0_4, /* It does not show that a budget with its default value was written. */
    POLICY_FORM_0_2, /* It also has no source. */
    POLICY_FORM_0_1, /* Its checks also have no placement. */
    POLICY_FORM_COUNT,
};

/* Returns a copy of a valid policy, which the caller frees. */
ProtobufCBinaryData policy_in_form(const ProtobufCBinaryData *policy, enum policy_form form);

/* Versions up to 0.2.0 hash the source like any other field. */
void policy_digest_undivided(const ProtobufCBinaryData *policy, char digest[DIGEST_SIZE]);

void policy_digest_in_form(const ProtobufCBinaryData *policy, enum policy_form form,
                           char digest[DIGEST_SIZE]);

/* Returns true if any release computes this digest for the file that contains the policy. */
bool policy_has_file_digest(const ProtobufCBinaryData *policy, const char *digest);

/* Returns true if ephorctl 0.1.0 or 0.2.0 computes this digest after it has fetched the policy in
 * that form. */
bool policy_has_fetched_digest(const ProtobufCBinaryData *policy, enum policy_form form,
                               const char *digest);

#endif
