/* Appends the settings of expanded objects to a line of a source. */
#ifndef MACHINE_POLICY_GUESSED_SETTINGS_H
#define MACHINE_POLICY_GUESSED_SETTINGS_H

#include "orchestrator/base/buf.h"
#include "orchestrator/proto/ephor.pb-c.h"

/* The lists have numbers plus 1, end with 0, and are in the order of the policy. */
struct policy_objects {
    const Ephor__Policy *policy;
    uint32_t *service_checks, *node_checks, *next_check, *service_vips, *next_vip, *first_member;
};

void guess_recovery(struct buf *s, const Ephor__Policy *p);
void guess_roll(struct buf *s, const Ephor__Policy *p);
void guess_public(struct buf *s, const Ephor__Policy *p);
void guess_node(struct buf *s, const struct policy_objects *objects, uint32_t i);
void guess_check(struct buf *s, const Ephor__Policy *p, const Ephor__Check *check);
void guess_vip(struct buf *s, const Ephor__Vip *vip);
void guess_service(struct buf *s, const struct policy_objects *objects, uint32_t i);
void guess_fence(struct buf *s, const Ephor__Fence *fence);
void guess_receiver(struct buf *s, const Ephor__Receiver *receiver);

/* These are the settings of a check that may have contained macros. */
void guess_words(struct buf *s, const Ephor__Check *check);

#endif
