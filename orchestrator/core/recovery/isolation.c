#include "orchestrator/core/recovery/isolation.h"

#include "orchestrator/base/translate.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/replication/detach.h"

bool isolation_is_configured(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    return role_lease_of(core, s) != NULL ||
           (s->fencing != FENCING_REQUIRED && detach_of(core, service) != NULL);
}

static bool has_witnesses(const struct core *core, const struct replication *r, int32_t primary)
{
    const struct service *s = core_service(core, r->service);
    int32_t count = 0;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct position *own = &replication_replica(core, r, i)->position;
        count += i != primary && !replication_replica(core, r, i)->is_excluded && own->is_known &&
                 !position_has_diverged(own, &r->seen);
    }
    return count >= replication_count_witnesses(core, r);
}

const char *isolation_find_flaw(const struct core *core, int32_t member)
{
    const struct replication *r = detach_of(core, core_member(core, member)->service);
    const char *flaw = role_lease_find_flaw(core, member);
    if (flaw == NULL || r == NULL)
        return flaw;
    flaw = detach_find_flaw(core, r, member);
    return flaw != NULL || has_witnesses(core, r, member)
               ? flaw
               : _("too few standbys have a usable position: 'ephorctl why' shows which");
}

/* No other member is promoted next to one that answers as a primary, so that would lose its
 * standbys for nothing. */
static bool can_detach(const struct core *core, const struct replication *r, int32_t member)
{
    return r != NULL && detach_find_flaw(core, r, member) == NULL &&
           (!node_is_reached(core_node_of(core, member)) ||
            replication_replica(core, r, member)->position.role != POSITION_PRIMARY);
}

bool isolation_is_possible(const struct core *core, int32_t member, struct decision *d)
{
    int32_t service = core_member(core, member)->service;
    const struct replication *r = detach_of(core, service);
    if (!isolation_is_configured(core, service))
        return false;
    if (d != NULL && r != NULL && r->detach_again_ms > core->at_ms)
        rule_wake(d, r->detach_again_ms);
    return role_lease_find_flaw(core, member) == NULL || can_detach(core, r, member);
}

static void report(const struct core *core, const struct service *s, enum rule rule,
                   const char *what, struct effects *effects)
{
    journal_add(effects, SEVERITY_INFO, EVENT_SERVICE, service_name(s), "%s %s (rule %d, %s)",
                core_node_of(core, s->from)->name, what, rule, rule_name(rule));
}

void isolation_begin(struct core *core, int32_t service, const char *why, struct effects *effects)
{
    const struct service *s = core_service(core, service);
    struct replication *r = detach_of(core, service);
    bool detaches = can_detach(core, r, s->from);
    journal_add(effects, SEVERITY_WARNING, EVENT_SERVICE, service_name(s),
                "may still run on %s (%s), so %s first", core_node_of(core, s->from)->name, why,
                detaches ? "its standbys are detached" : "the lease of its role has to end");
    if (detaches)
        detach_begin_all(core, r);
    else if (r != NULL)
        r->detaching = DETACHING_UNUSED;
}

/* A planned move whose primary is lost on the way has become a failover. */
static void give_up_plan(struct replication *r)
{
    if (r == NULL || !r->is_planned)
        return;
    r->is_planned = false;
    r->is_pinned &= r->accepts_loss;
}

enum isolation isolation_review(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    struct replication *r = detach_of(core, service);
    if (r != NULL)
        detach_review(core, r);
    enum detaching detaching = r == NULL ? DETACHING_UNUSED : (enum detaching)r->detaching;
    bool is_leased = role_lease_find_flaw(core, s->from) == NULL;
    if (detaching == DETACHING_OPEN || (is_leased && !role_lease_is_over(core, s)))
        return ISOLATION_OPEN;
    if (detaching != DETACHING_DONE && !is_leased)
        return ISOLATION_FAILED;
    if (detaching == DETACHING_DONE)
        report(core, s, RULE_DETACH, "has too few standbys left to acknowledge a write", effects);
    if (is_leased)
        report(core, s, RULE_ROLE_LEASE, "has lost its role with the lease", effects);
    core_change_service(core, s)->is_isolated = true;
    give_up_plan(replication_of(core, service));
    return ISOLATION_DONE;
}

void isolation_forget(struct core *core, struct service *s)
{
    if (core_service_more(core, s)->is_isolated)
        core_change_service(core, s)->is_isolated = false;
}
