#include "orchestrator/core/replication.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/dependencies.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/stale.h"

#include <string.h>

struct replication *replication_of(const struct core *core, int32_t service)
{
    uint32_t low = 0, high = core->shape.replications;
    while (low < high) {
        uint32_t middle = (low + high) / 2;
        struct replication *r = replication_at(core, middle);
        if (r->service == service)
            return r;
        if (r->service < service)
            low = middle + 1;
        else
            high = middle;
    }
    return NULL;
}

struct replica *replication_replica(const struct core *core, const struct replication *r,
                                    int32_t member)
{
    struct replica *first = (void *)((char *)(uintptr_t)core + core->replica_offset);
    return first + r->replica_first + (member - core_service(core, r->service)->member_first);
}

int32_t replication_primary(const struct core *core, const struct replication *r)
{
    int32_t active = core_service(core, r->service)->active;
    return active != NONE ? active : r->primary - 1;
}

static const char *node_name(const struct core *core, int32_t member)
{
    return core_node(core, core_member(core, member)->node)->name;
}

/* ---------------------------------------------------------------- reports */

static void set_unknown(struct replica *replica, const char *why)
{
    memset(&replica->position, 0, sizeof(replica->position));
    text_copy_words(replica->problem, TEXT_SIZE, why);
}

void replication_forget_positions(struct core *core, struct replication *r)
{
    const struct service *s = core_service(core, r->service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        set_unknown(replication_replica(core, r, i), "no answer in time");
    r->is_reported = true;
}

static void store_position(struct replica *replica, const struct member_position *report)
{
    const char *flaw = position_parse(report->position, &replica->position);
    memset(replica->problem, 0, TEXT_SIZE);
    if (report->problem[0] != '\0')
        set_unknown(replica, report->problem);
    else if (flaw != NULL)
        text_format_words(replica->problem, TEXT_SIZE, "the output is invalid, %s: '%s'", flaw,
                          report->position);
}

/* During a move it only advances: a primary that has lost its data must not lower the bar. */
static void store_seen(struct core *core, struct replication *r, int32_t member,
                       const struct member_position *report, struct effects *effects)
{
    const struct service *s = core_service(core, r->service);
    const struct position *now = &replication_replica(core, r, member)->position;
    int64_t seen_ms = core->at_ms - report->written_age_ms;
    struct position seen;
    if (position_parse(report->written, &seen) != NULL || seen_ms < r->seen_ms)
        return;
    if (r->seen.is_known && position_missing(&seen, &r->seen) > 0) {
        if (s->phase != PHASE_STEADY || !now->is_known || position_missing(now, &r->seen) == 0)
            return;
        journal_add(effects, SEVERITY_ERROR, EVENT_SERVICE, service_name(s),
                    "the position of the primary on %s went back: it has lost or replaced data",
                    node_name(core, member));
    }
    r->seen = seen;
    r->seen_ms = seen_ms;
    r->is_outdated = false;
    if (position_missing(&seen, &r->floor) > 0) /* its history no longer reaches back that far */
        memset(&r->floor, 0, sizeof(r->floor));
}

static void apply_member(struct core *core, struct replication *r, const struct fact *f,
                         const struct member_position *report, struct effects *effects)
{
    const struct service *s = core_service(core, r->service);
    int32_t node = core_find_node(core, report->node);
    int32_t member = node == NONE ? NONE : dependency_member_on(core, r->service, node);
    if (member == NONE)
        return;
    struct replica *replica = replication_replica(core, r, member);
    store_position(replica, report);
    if (member != s->active)
        return;
    bool is_before_promotion =
        s->phase == PHASE_STARTING || core->at_ms - f->positions.age_ms < s->since_ms;
    if (f->positions.order == 0 && is_before_promotion &&
        replica->position.role == POSITION_STANDBY)
        replica->position.role = POSITION_ANY_ROLE;
    r->primary = member + 1;
    store_seen(core, r, member, report, effects);
}

/* While a move compares positions, only those count that were read for it. */
void replication_apply(struct core *core, const struct fact *f, struct effects *effects)
{
    int32_t service = core_find_service(core, f->positions.service);
    struct replication *r = replication_of(core, service);
    if (r == NULL || f->positions.controller != core->leader)
        return;
    const struct service *s = core_service(core, service);
    if (f->positions.order != (s->phase == PHASE_COMPARING ? s->order : 0))
        return;
    replication_forget_positions(core, r);
    for (uint32_t i = 0; i < f->positions.count; i++)
        apply_member(core, r, f, &f->positions.members[i], effects);
    r->is_answered = s->phase == PHASE_COMPARING;
    stale_service(core, service);
}

void replication_note_promotion(struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    struct replication *r = replication_of(core, service);
    if (r == NULL)
        return;
    struct position *position = &replication_replica(core, r, s->target)->position;
    bool is_adopted = r->primary == 0 && position->role == POSITION_PRIMARY;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        struct replica *replica = replication_replica(core, r, i);
        replica->rejoin_ms = i == s->target || is_adopted ? 0 : core->at_ms;
        replica->rejoin_tries = 0;
    }
    if (position->role == POSITION_STANDBY)
        position->role = POSITION_ANY_ROLE;
    r->primary = s->target + 1;
    r->seen = r->floor = *position;
    if (is_adopted) /* it may have writes that it has not acknowledged */
        memset(&r->floor, 0, sizeof(r->floor));
    r->seen_ms = r->promoted_ms = core->at_ms;
    r->is_outdated = false;
}

/* ---------------------------------------------------------------- questions */

uint64_t replication_lag(const struct core *core, int32_t member)
{
    const struct replication *r = replication_of(core, core_member(core, member)->service);
    return r == NULL ? POSITION_UNKNOWN
                     : position_missing(&replication_replica(core, r, member)->position, &r->seen);
}

bool replication_is_behind(const struct core *core, int32_t member, char reason[TEXT_SIZE])
{
    const struct replication *r = replication_of(core, core_member(core, member)->service);
    char amount[POSITION_AMOUNT_SIZE];
    if (r == NULL || !r->is_reported)
        return false;
    const struct replica *replica = replication_replica(core, r, member);
    uint64_t lag = replication_lag(core, member);
    if (!replica->position.is_known)
        text_format_words(reason, TEXT_SIZE, _("its position is unknown: %s"), replica->problem);
    else if (!r->seen.is_known || member == replication_primary(core, r))
        return false;
    else if (lag == POSITION_UNKNOWN)
        text_copy(reason, TEXT_SIZE, _("its data has no common history with the primary's"));
    else if (position_has_diverged(&replica->position, &r->seen))
        text_format(reason, TEXT_SIZE, _("its data has diverged from the primary's, and lacks %s"),
                    position_amount(r->seen.unit, lag, amount));
    else if (lag > r->max_lag)
        text_format(reason, TEXT_SIZE, _("it is %s behind the primary (max_lag is %llu)"),
                    position_amount(r->seen.unit, lag, amount), (unsigned long long)r->max_lag);
    else
        return false;
    return true;
}

const char *replication_problem(const struct core *core, int32_t service, char text[LINE_SIZE])
{
    const struct service *s = core_service(core, service);
    const struct replication *r = replication_of(core, service);
    if (r == NULL || !r->is_reported || s->phase != PHASE_STEADY || s->active == NONE)
        return NULL;
    const struct replica *own = replication_replica(core, r, s->active);
    text[0] = '\0';
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (i != s->active && replication_replica(core, r, i)->position.role == POSITION_PRIMARY)
            text_format(text, LINE_SIZE,
                        _("%s also reports that it is a primary: make it a standby"),
                        node_name(core, i));
    if (!own->position.is_known)
        text_format(text, LINE_SIZE, _("the position of the primary is unknown: %s"), own->problem);
    else if (own->position.role == POSITION_STANDBY)
        text_format(text, LINE_SIZE, _("%s is active but reports that it is a standby"),
                    node_name(core, s->active));
    else if (own->position.has_synchronous && own->position.synchronous < r->synchronous)
        text_format(text, LINE_SIZE,
                    _("the primary waits for %u standbys, but replication.synchronous is %u"),
                    own->position.synchronous, r->synchronous);
    return text[0] == '\0' ? NULL : text;
}

void replication_explain(const struct core *core, int32_t service, struct rule_trace *trace)
{
    const struct service *s = core_service(core, service);
    const struct replication *r = replication_of(core, service);
    char text[LINE_SIZE], amount[POSITION_AMOUNT_SIZE], age[32];
    if (r == NULL || !r->seen.is_known)
        return;
    if (replication_problem(core, service, text) != NULL)
        rule_pass(trace, RULE_NEWEST_DATA, "%s", text);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        if (i == replication_primary(core, r))
            rule_pass(trace, RULE_NEWEST_DATA, "%s: the primary's position was recorded %s ago",
                      node_name(core, i),
                      text_from_age(age, sizeof(age), core->at_ms - r->seen_ms));
        else if (replication_is_behind(core, i, text))
            rule_pass(trace, RULE_NEWEST_DATA, "%s: %s", node_name(core, i), text);
        else if (replication_lag(core, i) != POSITION_UNKNOWN)
            rule_pass(trace, RULE_NEWEST_DATA, "%s: it is %s behind the primary",
                      node_name(core, i),
                      position_amount(r->seen.unit, replication_lag(core, i), amount));
    }
}
