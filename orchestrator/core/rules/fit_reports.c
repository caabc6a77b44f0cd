/* What the nodes report about their members: could they take over? */
#include "orchestrator/core/rules/fit.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/bgp.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/replication/scores.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/state/stale.h"

#include <string.h>

/* A flawed setup is stored with the replica, because it does not keep the member from starting.
 * Returns whether the report was about such a flaw. */
static bool apply_setup(struct core *core, int32_t member, const struct member_ready *report,
                        struct effects *effects)
{
    const struct replication *r = replication_of(core, core_member(core, member)->service);
    char object[ID_SIZE], text[LINE_SIZE];
    if (r == NULL || core->rules < RULES_DATA)
        return false;
    char *setup = replication_replica(core, r, member)->setup;
    text_copy(text, sizeof(text), report->is_of_setup ? report->text : "");
    if (strcmp(setup, text) == 0)
        return report->is_of_setup;
    memset(setup, 0, LINE_SIZE);
    text_copy(setup, LINE_SIZE, text);
    stale_service(core, r->service);
    if (report->is_of_setup)
        journal_add(effects, SEVERITY_WARNING, EVENT_READY, journal_member(core, member, object),
                    "fails replication.verify: %s", text);
    else if (report->text[0] == '\0')
        journal_add(effects, SEVERITY_INFO, EVENT_READY, journal_member(core, member, object),
                    "no longer fails replication.verify");
    return report->is_of_setup;
}

static void apply_warning(struct core *core, int32_t member, const struct member_ready *report,
                          struct effects *effects)
{
    const struct member_more *old = core_member_more(core, core_member(core, member));
    char object[ID_SIZE], text[LINE_SIZE] = "";
    if (core->rules < RULES_ALONE || report->warning == NULL)
        return;
    text_copy(text, sizeof(text), report->warning);
    if (strcmp(old->warning, text) == 0 && old->is_hint == report->is_hint)
        return;
    journal_member(core, member, object);
    if (text[0] != '\0' && !report->is_hint)
        journal_add(effects, SEVERITY_WARNING, EVENT_READY, object, "%s", text);
    else if (old->warning[0] != '\0' && !old->is_hint && text[0] == '\0')
        journal_add(effects, SEVERITY_INFO, EVENT_READY, object,
                    "the warning about its setup has ended");
    struct member_more *more = core_change_member(core, core_member(core, member));
    memcpy(more->warning, text, sizeof(text));
    more->is_hint = report->is_hint;
}

/* The report of an earlier leader comes too late, because the new leader asks again. */
void fit_apply_ready(struct core *core, const struct fact *f, struct effects *effects)
{
    int32_t node = core_find_node(core, f->ready.node);
    if (f->ready.controller != core->leader || node == NONE)
        return;
    for (uint32_t i = 0; i < f->ready.count; i++) {
        char object[ID_SIZE], text[TEXT_SIZE];
        int32_t service = core_find_service(core, f->ready.members[i].service);
        int32_t member = service == NONE ? NONE : dependency_member_on(core, service, node);
        if (member == NONE)
            continue;
        if (f->ready.members[i].is_of_agent) {
            scores_apply(core, member, &f->ready.members[i], effects);
            continue;
        }
        probe_note_address(core, member, f->ready.members[i].has_address);
        bgp_apply(core, member, f->ready.members[i].bgp, effects);
        apply_warning(core, member, &f->ready.members[i], effects);
        bool is_of_setup = apply_setup(core, member, &f->ready.members[i], effects);
        text_copy(text, sizeof(text), is_of_setup ? "" : f->ready.members[i].text);
        if (strcmp(core_member_more(core, core_member(core, member))->unready, text) == 0)
            continue;
        text_copy(core_change_member(core, core_member(core, member))->unready, TEXT_SIZE, text);
        stale_service(core, service);
        journal_add(effects, text[0] != '\0' ? SEVERITY_WARNING : SEVERITY_INFO, EVENT_READY,
                    journal_member(core, member, object), "%s%s",
                    text[0] != '\0' ? "not ready to take over: " : "ready to take over", text);
    }
}
