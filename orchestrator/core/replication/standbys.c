#include "orchestrator/core/replication/standbys.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/ledger/ledger.h"

uint32_t standbys_needed(const struct core *core, int32_t member)
{
    const struct replication *r = replication_of(core, core_member(core, member)->service);
    if (r == NULL)
        return 0;
    /* A server that waits for fewer than the policy says may be corrected at any time. */
    uint32_t required = replication_count_required(r, &r->seen);
    return required > r->synchronous ? required : r->synchronous;
}

bool standbys_must_rejoin(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct replication *r = replication_of(core, m->service);
    if (r == NULL || r->rejoin_timeout_ms == 0 || core_service(core, m->service)->is_observed)
        return false;
    return ledger_running(m) == COMMAND_REJOIN ||
           replication_replica(core, r, member)->rejoin_ms != 0;
}

/* Why this member cannot be counted on for commits; NULL: it can. */
static const char *flaw_of(const struct core *core, int32_t member, char text[TEXT_SIZE])
{
    const struct member *m = core_member(core, member);
    if (m->verdict == STATE_CRITICAL || m->verdict == STATE_UNKNOWN)
        return m->verdict == STATE_CRITICAL ? "it is critical" : "its state is unknown";
    if (member == core_service(core, m->service)->active)
        return NULL;
    if (ledger_is_busy(m) || standbys_must_rejoin(core, member))
        return "it does not follow the primary yet";
    return replication_is_behind(core, member, text) ? text : NULL;
}

/* The primary reports how many standbys confirm, but not which. So this member is taken to be one
 * of them, or to need one as its successor, unless it evidently does not work. */
static bool reports_too_few(const struct core *core, int32_t member, uint32_t needed,
                            char why[LINE_SIZE])
{
    int32_t service = core_member(core, member)->service,
            active = core_service(core, service)->active;
    char text[TEXT_SIZE];
    if (active == NONE || needed == 0)
        return false;
    const struct position *primary =
        &replication_replica(core, replication_of(core, service), active)->position;
    if (!primary->has_confirming ||
        primary->confirming >= needed + (flaw_of(core, member, text) == NULL))
        return false;
    text_format(why, LINE_SIZE, "the primary reports that only %u can confirm a write",
                primary->confirming);
    return true;
}

bool standbys_are_too_few(const struct core *core, int32_t member, uint32_t needed,
                          char why[LINE_SIZE])
{
    return standbys_are_too_few_outside(core, member, NO_SITE, needed, why);
}

bool standbys_are_too_few_outside(const struct core *core, int32_t member, uint8_t site,
                                  uint32_t needed, char why[LINE_SIZE])
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    char text[TEXT_SIZE], example[LINE_SIZE] = "it has too few members";
    uint32_t others = 0;
    if (standbys_needed(core, member) == 0)
        return false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        if (i == member)
            continue;
        const char *flaw =
            core_node_of(core, i)->in_maintenance ? "it is in maintenance" : flaw_of(core, i, text);
        if (site != NO_SITE && core_node_of(core, i)->site == site)
            flaw = "it is in the same site";
        others += flaw == NULL;
        if (flaw != NULL)
            text_format(example, sizeof(example), "%s: %s", core_node_of(core, i)->name, flaw);
    }
    if (others > needed && !reports_too_few(core, member, needed, example))
        return false;
    text_format_words(why, LINE_SIZE, "%s could not commit without %s (synchronous is %u): %s",
                      service_name(s), core_node(core, m->node)->name,
                      standbys_needed(core, member), example);
    return true;
}

bool standbys_include_primary(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    const struct replication *r = replication_of(core, service);
    if (r == NULL || ledger_is_moving(s) || s->active == NONE)
        return false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (i != s->active && replication_replica(core, r, i)->position.role == POSITION_PRIMARY)
            return true;
    return false;
}
