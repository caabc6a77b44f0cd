#include "orchestrator/machine/policy/changed_checks.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/core/state/names.h"
#include "orchestrator/core/verdicts/verdict.h"
#include "orchestrator/machine/policy/policy_fields.h"
#include "orchestrator/proto/message_copy.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

/* Returns `fresh` with those settings of `old` that have no influence on a result. */
static Ephor__Check align(const Ephor__Check *old, const Ephor__Check *fresh)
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
    return like;
}

bool changed_checks_differ(const Ephor__Check *old, const Ephor__Check *fresh)
{
    Ephor__Check like = align(old, fresh);
    return !message_equals(old, &like);
}

/* A slow answer and a certificate that expires soon are findings of a target that serves. */
static struct definition define(const ProtobufCBinaryData *packed)
{
    static const Ephor__Check blank = EPHOR__CHECK__INIT;
    Ephor__Check *check = message_unpack(&ephor__check__descriptor, packed->len, packed->data);
    PRE(check != NULL);
    Ephor__Check like = align(&blank, check);
    like.slow_ms = 0;
    like.tls_warning_days = check->tls_warning_days > 0;
    like.tls_critical_days = check->tls_critical_days > 0;
    ProtobufCBinaryData bytes = message_to_bytes(&like);
    struct definition definition = {XXH3_64bits(bytes.data, bytes.len) | 1U,
                                    check->kind == EPHOR__CHECK_KIND__PASSIVE ? 0
                                                                              : check->timeout_ms};
    free(bytes.data);
    ephor__check__free_unpacked(check, NULL);
    return definition;
}

enum { DEFINITIONS_KEPT = 127 };

struct kept { /* Most checks share their definition with many others. */
    const uint8_t *packed;
    struct definition definition;
};

static struct definition look_up(struct kept list[DEFINITIONS_KEPT],
                                 const ProtobufCBinaryData *packed)
{
    struct kept *kept = &list[(uintptr_t)packed->data % DEFINITIONS_KEPT];
    if (kept->packed != packed->data)
        *kept = (struct kept){packed->data, define(packed)};
    return kept->definition;
}

static bool passes_like(struct definition fresh, struct definition old)
{
    return fresh.digest == old.digest && fresh.timeout_ms >= old.timeout_ms;
}

/* A trusted definition costs a check_more, and a large fleet has mostly checks that only report. */
static bool can_cause_action(const struct core *core, const struct check *check)
{
    if (!check_has_power(check))
        return false;
    if (check->scope != SCOPE_MEMBER)
        return check->scope == SCOPE_VIP || core_node(core, check->target)->members != NONE;
    const struct service *s = core_service(core, core_member(core, check->target)->service);
    return s->can_restart || s->is_tied || verdict_needs_reach(core, s);
}

void changed_checks_mark(struct core *fresh, const ProtobufCBinaryData *fresh_policy,
                         const struct core *old, const ProtobufCBinaryData *old_policy)
{
    struct kept kept_old[DEFINITIONS_KEPT] = {{.packed = NULL}};
    struct kept kept_fresh[DEFINITIONS_KEPT] = {{.packed = NULL}};
    ProtobufCBinaryData *definitions = calloc(old->shape.checks + 1, sizeof(*definitions));
    struct part_walk walk = part_walk(old_policy, POLICY_CHECKS);
    struct policy_part part;
    PRE(definitions != NULL);
    for (int32_t o = 0; o < core_check_count(old) && part_next(&walk, &part); o++)
        definitions[o] = part.whole;
    walk = part_walk(fresh_policy, POLICY_CHECKS);
    for (int32_t i = 0, o = NONE; i < core_check_count(fresh) && part_next(&walk, &part); i++) {
        o = core_find_same(old, fresh, NOUN_CHECK, i, o + 1);
        if (o == NONE || (definitions[o].len == part.whole.len &&
                          memcmp(definitions[o].data, part.whole.data, part.whole.len) == 0))
            continue;
        struct check *check = core_check(fresh, i);
        struct definition was = look_up(kept_old, &definitions[o]);
        struct definition is = look_up(kept_fresh, &part.whole);
        struct definition trusted = core_check_more(old, core_check(old, o))->trusted;
        check->keeps_power = passes_like(is, trusted);
        if (passes_like(is, was))
            continue;
        check->probation = PROBATION_CHANGED;
        if (can_cause_action(old, core_check(old, o)))
            core_change_check(fresh, check)->trusted = was;
    }
    free(definitions);
}
