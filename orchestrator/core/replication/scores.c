#include "orchestrator/core/replication/scores.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/state/stale.h"

static const struct member_more *more_of(const struct core *core, int32_t member)
{
    return core_member_more(core, core_member(core, member));
}

static int32_t find_sole_copy(const struct core *core, const struct service *s)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (more_of(core, i)->has_sole_copy)
            return i;
    return NONE;
}

/* A former primary that returns is without a replica, too, but its data no longer counts. */
static bool may_claim(const struct service *s, int32_t member, int32_t sole)
{
    return s->is_observed || (s->active == NONE ? sole == NONE : s->active == member);
}

static void apply_copies(struct core *core, int32_t member, enum copies copies,
                         struct effects *effects)
{
    struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    int32_t sole = find_sole_copy(core, s);
    bool begins = copies == COPIES_SOLE && sole != member && may_claim(s, member, sole);
    char object[ID_SIZE];
    if (!begins && (copies != COPIES_REPLICATED || sole != member))
        return;
    if (sole != NONE)
        core_change_member(core, core_member(core, sole))->has_sole_copy = false;
    core_change_member(core, m)->has_sole_copy = begins;
    journal_add(effects, begins ? SEVERITY_WARNING : SEVERITY_INFO, EVENT_READY,
                journal_member(core, member, object), "%s",
                begins ? "has the only current copy of the data, so no other member is promoted"
                       : "has a current replica again");
}

void scores_apply(struct core *core, int32_t member, const struct member_ready *report,
                  struct effects *effects)
{
    struct member *m = core_member(core, member);
    bool was_withdrawn = more_of(core, member)->score == SCORE_WITHDRAWN;
    char object[ID_SIZE];
    if (core->rules < RULES_SCORES)
        return;
    if (was_withdrawn != (report->score == SCORE_WITHDRAWN))
        journal_add(effects, was_withdrawn ? SEVERITY_INFO : SEVERITY_WARNING, EVENT_READY,
                    journal_member(core, member, object), "its agent %s its promotion",
                    was_withdrawn ? "no longer forbids" : "forbids");
    if (more_of(core, member)->score != report->score)
        core_change_member(core, m)->score = report->score;
    if (report->has_led && core->rules >= RULES_PLANNER)
        core_change_service(core, core_service(core, m->service))->tells_roles = true;
    apply_copies(core, member, report->copies, effects);
    stale_service(core, m->service);
}

bool scores_forbid(const struct core *core, int32_t member, char *reason)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    const struct member_more *more = more_of(core, member);
    const char *node = core_node_of(core, member)->name;
    if (!s->has_scores)
        return false;
    int32_t sole = find_sole_copy(core, s);
    bool is_outdated = sole != NONE && sole != member && !more->accepts_loss;
    if (reason != NULL && more->score == SCORE_WITHDRAWN)
        text_format_words(reason, TEXT_SIZE,
                          _("the agent has withdrawn the promotion score of %s: check its data"),
                          node);
    else if (reason != NULL && is_outdated)
        text_format_words(
            reason, TEXT_SIZE,
            _("%s is outdated: let it catch up with %s, or use 'failover --to %s --accept-loss'"),
            node, core_node_of(core, sole)->name, node);
    return is_outdated || more->score == SCORE_WITHDRAWN;
}

int scores_compare(const struct core *core, int32_t a, int32_t b)
{
    if (!core_service(core, core_member(core, a)->service)->has_scores)
        return 0;
    uint32_t left = more_of(core, a)->score, right = more_of(core, b)->score;
    return left == SCORE_UNSET || right == SCORE_UNSET ? 0 : (left > right) - (left < right);
}

const char *scores_problem(const struct core *core, const struct service *s, char text[LINE_SIZE])
{
    if (!s->has_scores || ledger_is_moving(s) || s->active == NONE)
        return NULL;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (i != s->active && core_member(core, i)->verdict <= STATE_WARNING &&
            !core_node_of(core, i)->in_maintenance && scores_forbid(core, i, text))
            return text;
    return NULL;
}

void scores_accept_loss(struct core *core, const struct service *s, int32_t member)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        bool accepts = i == member && find_sole_copy(core, s) != NONE;
        if (more_of(core, i)->accepts_loss != accepts)
            core_change_member(core, core_member(core, i))->accepts_loss = accepts;
    }
}
