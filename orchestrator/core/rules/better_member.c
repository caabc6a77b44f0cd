#include "orchestrator/core/rules/better_member.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/verdicts/partial.h"
#include "orchestrator/core/verdicts/window.h"

enum {
    LEAVE_PERCENT = 10,   /* Less is not worth the interruption of a move. */
    SUSPECT_PERCENT = 15, /* A lower figure of a standby, or a mere suspicion, may be luck. */
    RESTART_PERCENT = 20, /* Less is not worth that of a restart. */
    BETTER_FACTOR = 3,
    ONSET_MS = 700000, /* Divided by the percentage, this is the time to notice a share. */
};

struct share {
    uint32_t possible, proven; /* in percent */
    int32_t check;             /* It has the proven share. */
    bool has_figure;
};

static void add_checks(const struct core *core, int32_t first, struct share *share)
{
    for (int32_t i = first; i != NONE; i = core_check(core, i)->next) {
        const struct check_more *more = core_check_more(core, core_check(core, i));
        uint32_t percent = more->failing_percent;
        uint32_t possible = more->partial.failing != FAILING_NOT && percent < SUSPECT_PERCENT
                                ? SUSPECT_PERCENT
                                : percent;
        if (!check_has_power(core_check(core, i)))
            continue;
        share->has_figure |= more->failing_percent > 0;
        if (possible > share->possible)
            share->possible = possible;
        if (more->partial.failing == FAILING_CLEARLY && percent > share->proven) {
            share->proven = percent;
            share->check = i;
        }
    }
}

/* Where standbys are stopped, only the checks of their nodes can be compared. */
static void add_member(const struct core *core, int32_t member, struct share *share)
{
    const struct member *m = member == NONE ? NULL : core_member(core, member);
    if (m != NULL && core_service(core, m->service)->run == RUN_EVERYWHERE)
        add_checks(core, m->checks, share);
}

/* The share includes the node, and the services that would move along. */
static struct share share_of(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    struct share share = {.check = NONE};
    add_checks(core, core_node(core, m->node)->checks, &share);
    add_member(core, member, &share);
    for (int32_t i = NONE; (i = dependency_next_follower(core, m->service, i)) != NONE;)
        add_member(core, dependency_member_on(core, i, m->node), &share);
    return share;
}

static bool was_left(const struct core *core, int32_t member)
{
    return core_member_more(core, core_member(core, member))->left_until_ms > core->at_ms;
}

/* Errors that come with the load begin right after the move. Later ones are worth one return. The
 * checks of a member that rule 42 has left do not show whether it was repaired. */
static bool may_return(const struct core *core, int32_t member, int32_t left)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    const struct member_more *more = core_member_more(core, core_member(core, left));
    struct share share = share_of(core, member);
    bool was_compared = s->is_spread
                            ? !ledger_was_moved_by(s, RULE_ADDRESS_CHECK)
                            : ledger_was_moved_by(s, RULE_BETTER_MEMBER) && s->from == left;
    if (!was_compared || share.proven == 0 || was_left(core, member) ||
        share_of(core, left).has_figure)
        return false;
    int64_t left_ms = more->left_until_ms -
                      ((int64_t)service_settings(s)->moves_window_ms << more->left_doublings);
    return core_check_more(core, core_check(core, share.check))->partial.since_ms >
           left_ms + ONSET_MS / share.proven;
}

static bool is_clearly_better(const struct core *core, int32_t member, uint32_t percent)
{
    return BETTER_FACTOR * share_of(core, member).possible <= percent &&
           core_node_of(core, member)->verdict != STATE_UNKNOWN &&
           core_is_fit(core, member, NULL) && fit_is_ready(core, member);
}

static bool comes_before(const struct core *core, int32_t a, int32_t b, uint8_t site)
{
    bool is_near = core_node_of(core, a)->site == site;
    if (is_near != (core_node_of(core, b)->site == site))
        return is_near;
    uint32_t x = share_of(core, a).possible, y = share_of(core, b).possible;
    return x != y ? x < y : core_member(core, a)->priority > core_member(core, b)->priority;
}

/* An active/active service keeps half of its members, or their load might ruin the others. */
static int32_t find_best(const struct core *core, int32_t member, uint32_t percent,
                         struct rule_trace *trace)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    int32_t best = NONE, count = 0;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        /* A repaired member stays suspect for a while, which must not delay the return. */
        bool returns = was_left(core, i) && may_return(core, member, i);
        if (i == member || !is_clearly_better(core, i, returns ? 100 : percent))
            continue;
        if (was_left(core, i) && !returns) {
            rule_pass(trace, RULE_BETTER_MEMBER, "%s failed in the same way while it was active",
                      core_node_of(core, i)->name);
            continue;
        }
        count++;
        if (best == NONE || comes_before(core, i, best, core_node_of(core, member)->site))
            best = i;
    }
    bool are_few = s->is_spread && (2 * count < s->member_count ||
                                    (uint32_t)count < dependency_count_needed(core, s));
    return are_few ? NONE : best;
}

int32_t better_member_find(const struct core *core, int32_t member, struct rule_trace *trace,
                           char why[LINE_SIZE])
{
    struct share share = share_of(core, member);
    char text[TEXT_SIZE];
    /* An unreachable node cannot hand over, and is not fenced while it serves. */
    if (share.proven < LEAVE_PERCENT || node_is_unreachable(core_node_of(core, member)))
        return NONE;
    const struct check *check = core_check(core, share.check);
    int32_t best = find_best(core, member, share.proven, trace);
    text_format(why, LINE_SIZE, "%s %s", core_check_id(core, check),
                partial_write_share(core, check, text));
    if (best == NONE)
        rule_pass(trace, RULE_BETTER_MEMBER, "%s, but a move is not known to help", why);
    return best;
}

/* A ping shows a bad link even if it has no `failover`. */
static bool fails_alike(const struct core *core, int32_t first, uint32_t percent)
{
    for (int32_t i = first; i != NONE; i = core_check(core, i)->next) {
        const struct check *check = core_check(core, i);
        if ((check_has_power(check) || check->is_ping) &&
            BETTER_FACTOR * (uint32_t)core_check_more(core, check)->failing_percent > percent)
            return true;
    }
    return false;
}

int32_t better_member_find_own_fault(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    struct share share = {.check = NONE};
    add_checks(core, m->checks, &share);
    bool fails_most = share.proven >= WINDOW_MOST_PERCENT;
    if ((!fails_most && (core->rules < RULES_EVIDENCE || share.proven < RESTART_PERCENT ||
                         !core_is_active(core, member))) ||
        fails_alike(core, core_node(core, m->node)->checks, share.proven))
        return NONE;
    /* Members may have the same leak. The first standby shows that at no cost to clients. Errors
     * that have followed the service from another member come with its load. */
    bool is_standby = !s->is_spread && s->active != member;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        bool comes_later = is_standby && (i == s->active || i > member);
        if (i != member && !comes_later && s->run == RUN_EVERYWHERE &&
            (fails_alike(core, core_member(core, i)->checks, share.proven) ||
             (!fails_most && (share_of(core, i).possible > 0 || was_left(core, i)))))
            return NONE;
    }
    return share.check;
}

/* A member that is to be left comes last, so that an address which it releases does not return to
 * it. A mere suspicion costs nothing, because healthy members have one from time to time. */
uint32_t better_member_penalty(const struct core *core, int32_t member)
{
    struct share share = share_of(core, member);
    if (share.proven >= LEAVE_PERCENT && find_best(core, member, share.proven, NULL) != NONE)
        return 3;
    return share.has_figure ? 2 : was_left(core, member);
}

static void list_peers_of(const struct core *core, int32_t member, enum scope scope,
                          void (*visit)(void *data, int32_t check), void *data)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    if (s->active != member && !s->is_spread)
        return;
    for (int32_t peer = s->member_first; peer < s->member_first + s->member_count; peer++) {
        int32_t i = scope == SCOPE_NODE ? core_node_of(core, peer)->checks
                                        : core_member(core, peer)->checks;
        for (; i != NONE && peer != member; i = core_check(core, i)->next)
            if (check_has_power(core_check(core, i)))
                visit(data, i);
    }
}

void better_member_list_peers(const struct core *core, int32_t check,
                              void (*visit)(void *data, int32_t check), void *data)
{
    const struct check *c = core_check(core, check);
    if (!partial_has_begun(core, c) || !check_has_power(c))
        return;
    if (c->scope == SCOPE_MEMBER)
        list_peers_of(core, c->target, SCOPE_MEMBER, visit, data);
    int32_t i = c->scope == SCOPE_NODE ? core_node(core, c->target)->members : NONE;
    for (; i != NONE; i = core_member(core, i)->next_on_node)
        list_peers_of(core, i, SCOPE_NODE, visit, data);
}

void better_member_note_left(struct core *core, int32_t member)
{
    struct member *m = core_member(core, member);
    struct member_more *more = core_change_member(core, m);
    int64_t window_ms = service_settings(core_service(core, m->service))->moves_window_ms;
    if (was_left(core, member))
        return;
    bool recurs = more->left_until_ms > 0 &&
                  core->at_ms < more->left_until_ms + (window_ms << more->left_doublings);
    if (!recurs)
        more->left_doublings = 0;
    else if (more->left_doublings < LEFT_DOUBLINGS_MAX)
        more->left_doublings++;
    more->left_until_ms = core->at_ms + (window_ms << more->left_doublings);
}
