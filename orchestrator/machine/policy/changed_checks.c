#include "orchestrator/machine/policy/changed_checks.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/core/state/names.h"
#include "orchestrator/machine/policy/policy_fields.h"
#include "orchestrator/proto/message_copy.h"

#include <stdlib.h>
#include <string.h>

bool changed_checks_differ(const Ephor__Check *old, const Ephor__Check *fresh)
{
    Ephor__Check like = *fresh;
    like.id = old->id;
    like.name = old->name;
    like.target = old->target;
    like.interval_ms = old->interval_ms;
    if (fresh->timeout_ms > old->timeout_ms || fresh->kind == EPHOR__CHECK_KIND__PASSIVE)
        like.timeout_ms = old->timeout_ms;
    like.retry_ms = old->retry_ms;
    like.fall = old->fall;
    like.rise = old->rise;
    like.trend_s = old->trend_s;
    like.failover = old->failover;
    like.hours = old->hours;
    like.n_hours = old->n_hours;
    like.confirm = old->confirm;
    like.stagger = old->stagger;
    like.agree = old->agree;
    like.agree_count = old->agree_count;
    like.vantage = old->vantage;
    like.vantage_count = old->vantage_count;
    like.vantage_names = old->vantage_names;
    like.n_vantage_names = old->n_vantage_names;
    like.placement = old->placement;
    like.observers = old->observers;
    like.auto_observers = old->auto_observers;
    like.compare_first = old->compare_first;
    return !message_equals(old, &like);
}

static bool differ_packed(const ProtobufCBinaryData *old, const ProtobufCBinaryData *fresh)
{
    if (old->len == fresh->len && memcmp(old->data, fresh->data, old->len) == 0)
        return false;
    Ephor__Check *a = message_unpack(&ephor__check__descriptor, old->len, old->data);
    Ephor__Check *b = message_unpack(&ephor__check__descriptor, fresh->len, fresh->data);
    PRE(a != NULL && b != NULL);
    bool differs = changed_checks_differ(a, b);
    ephor__check__free_unpacked(a, NULL);
    ephor__check__free_unpacked(b, NULL);
    return differs;
}

enum { COMPARISONS_KEPT = 61 };

struct comparison { /* Most checks share their definition with many others. */
    const uint8_t *old, *fresh;
    bool differs;
};

void changed_checks_mark(struct core *fresh, const ProtobufCBinaryData *fresh_policy,
                         const struct core *old, const ProtobufCBinaryData *old_policy)
{
    struct comparison kept[COMPARISONS_KEPT] = {{NULL, NULL, false}};
    ProtobufCBinaryData *definitions = calloc(old->shape.checks + 1, sizeof(*definitions));
    struct part_walk walk = part_walk(old_policy, POLICY_CHECKS);
    struct policy_part part;
    PRE(definitions != NULL);
    for (int32_t o = 0; o < core_check_count(old) && part_next(&walk, &part); o++)
        definitions[o] = part.whole;
    walk = part_walk(fresh_policy, POLICY_CHECKS);
    for (int32_t i = 0, o = NONE; i < core_check_count(fresh) && part_next(&walk, &part); i++) {
        o = core_find_same(old, fresh, NOUN_CHECK, i, o + 1);
        if (o == NONE)
            continue;
        struct comparison *c = &kept[(uintptr_t)part.whole.data % COMPARISONS_KEPT];
        if (c->old != definitions[o].data || c->fresh != part.whole.data)
            *c = (struct comparison){definitions[o].data, part.whole.data,
                                     differ_packed(&definitions[o], &part.whole)};
        if (c->differs)
            core_check(fresh, i)->probation = PROBATION_CHANGED;
    }
    free(definitions);
}
