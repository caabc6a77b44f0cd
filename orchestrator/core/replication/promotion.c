/* DATA-FIRST: no member is promoted that is known to lack more than max_lag, that lacks anything in
 * a planned move, or that may lack a write which synchronous replication has acknowledged. What is
 * unknown proves nothing. */
#include "orchestrator/core/replication/promotion.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/replication/detach.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/sites.h"

#include <stdarg.h>
#include <string.h>

struct judge {
    const struct core *core;
    const struct replication *r;
    const struct promotion_terms *terms;
    int32_t first, end; /* members */
    int32_t primary;    /* the old one; NONE: there never was one */
    bool is_live;       /* it still takes writes, so positions are of different moments */
    bool has_final;
    bool is_detached; /* It may still run, so the positions of attached standbys can grow. */
};

struct finding { /* about one candidate */
    uint64_t loss;
    bool is_acceptable; /* if an operator says so */
    char why[LINE_SIZE];
};

static const struct position *position_of(const struct judge *j, int32_t member)
{
    return &replication_replica(j->core, j->r, member)->position;
}

/* Returns false. */
static bool reject(struct finding *f, bool is_acceptable, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
static bool reject(struct finding *f, bool is_acceptable, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    text_vformat_words(f->why, sizeof(f->why), fmt, ap);
    va_end(ap);
    f->is_acceptable = is_acceptable;
    return false;
}

/* ---------------------------------------------------------------- what there is to lose */

/* A member whose promotion has failed was chosen with all acknowledged writes. What a standby has
 * beyond that came from an isolated primary, if the chosen one has not been off since, or if too
 * few standbys have it. That also holds after a reload has removed `detach`. */
static bool has_abandoned_writes(const struct judge *j, const struct position *p)
{
    const struct replication *r = j->r;
    if (!j->has_final || r->has_led || r->synchronous == 0)
        return false;
    const struct node *node = core_node_of(j->core, j->primary);
    uint64_t surplus = position_missing(position_of(j, j->primary), p);
    int32_t holders = 0;
    for (int32_t i = j->first; i < j->end; i++) {
        uint64_t missing = position_missing(position_of(j, i), p);
        holders += missing < surplus || missing == POSITION_UNKNOWN;
    }
    bool has_stayed_on = node->reach_since_ms < r->promoted_ms ||
                         (r->away_ms >= r->promoted_ms && r->away_boot == node->boot);
    return surplus > 0 && (has_stayed_on || holders < replication_count_copies(r));
}

/* Is its data a part, or a continuation, of what the primary wrote? An emptied or diverged copy is
 * no evidence of that. Writes that the last promotion gave up look like a continuation of `seen`
 * until that includes a write of the new primary, so its final position has to agree as well:
 * otherwise each lacks something of the other, and a synchronous loss cannot be accepted. An
 * asynchronous primary would be replaced by a former one that has yet to rejoin. */
static bool is_witness(const struct judge *j, int32_t member)
{
    struct position p;
    replication_drop_errant(j->core, j->r, member, &p);
    bool must_rejoin = j->core->rules >= RULES_ALONE &&
                       (replication_replica(j->core, j->r, member)->rejoin_ms != 0 ||
                        ledger_running(core_member(j->core, member)) == COMMAND_REJOIN);
    if (j->core->rules >= RULES_DATA && (j->r->synchronous > 0 || must_rejoin) && j->has_final &&
        position_has_diverged(&p, position_of(j, j->primary)))
        return false;
    if (must_rejoin && has_abandoned_writes(j, &p))
        return false;
    return p.is_known && !position_has_diverged(&p, &j->r->seen) &&
           (!j->r->seen.is_known || position_missing(&p, &j->r->seen) != POSITION_UNKNOWN);
}

bool promotion_has_final(const struct core *core, const struct replication *r)
{
    int32_t primary = replication_primary(core, r);
    if (primary == NONE)
        return false;
    const struct position *p = &replication_replica(core, r, primary)->position;
    return p->is_known && (!r->seen.is_known || position_missing(p, &r->seen) == 0);
}

/* The most that the candidate lacks of any other member but `except`. */
static uint64_t lack_of_others(const struct judge *j, int32_t candidate, int32_t except)
{
    uint64_t most = 0;
    for (int32_t i = j->first; i < j->end && !j->is_live; i++) {
        struct position other;
        if (i == candidate || i == except || !is_witness(j, i))
            continue;
        replication_drop_errant(j->core, j->r, i, &other);
        uint64_t missing = position_missing(position_of(j, candidate), &other);
        most = missing > most ? missing : most;
    }
    return most;
}

static uint64_t known_loss(const struct judge *j, int32_t candidate)
{
    uint64_t loss = lack_of_others(j, candidate, NONE);
    uint64_t lag =
        j->r->seen.is_known ? position_missing(position_of(j, candidate), &j->r->seen) : 0;
    return !position_of(j, candidate)->is_known ? POSITION_UNKNOWN : lag > loss ? lag : loss;
}

static bool reject_loss(const struct judge *j, int32_t candidate, struct finding *f,
                        bool is_acceptable, const char *limit)
{
    char amount[POSITION_AMOUNT_SIZE];
    if (f->loss == POSITION_UNKNOWN)
        return reject(f, is_acceptable, _("has no common history with the newest data"));
    return reject(f, is_acceptable, _("lacks %s (%s)"),
                  position_amount(position_of(j, candidate)->unit, f->loss, amount), limit);
}

/* ---------------------------------------------------------------- one candidate */

/* Does the old primary still have all that it wrote? A power cut can shorten its log. A standby
 * that is ahead proves that it did, and a server that may do so reports synchronous=0. */
static bool is_final_whole(const struct judge *j)
{
    const struct node *node = core_node_of(j->core, j->primary);
    bool was_away = node->reach_since_ms > j->r->seen_ms;
    if (j->core->rules < RULES_DATA || j->terms->is_planned)
        return true;
    return lack_of_others(j, j->primary, NONE) == 0 &&
           (replication_count_copies(j->r) > 0 || !was_away);
}

/* Has it shown whether it is ahead of the primary's final position? One that has branched off
 * earlier is not. An emptied one may have been. */
static bool has_answered(const struct judge *j, int32_t member)
{
    return is_witness(j, member) ||
           (j->core->rules >= RULES_DATA &&
            position_missing(position_of(j, member), position_of(j, j->primary)) !=
                POSITION_UNKNOWN);
}

/* A copy that branched off before the promotion, and has not rejoined, has confirmed nothing. */
static bool is_outsider(const struct judge *j, int32_t member)
{
    const struct replica *replica = replication_replica(j->core, j->r, member);
    struct position common = replica->position;
    bool has_rejoined = replica->rejoin_tries == 0 && replica->rejoin_ms == 0;
    if (j->core->rules < RULES_PLANNER || has_rejoined || !j->r->floor.is_known ||
        !position_has_diverged(&common, &j->r->seen))
        return false;
    position_keep_common(&common, &j->r->seen);
    return position_missing(&j->r->floor, &common) == 0;
}

/* Each acknowledged write is on k of the n standbys, so any n - k + 1 of them include one that has
 * it. Which ones confirmed it does not matter: that holds for ANY k as for FIRST k. */
static bool has_acknowledged(const struct judge *j, int32_t candidate, struct finding *f)
{
    const struct replication *r = j->r;
    int32_t copies = replication_count_copies(r);
    int32_t needed = replication_count_witnesses(j->core, r), witnesses = 0;
    bool is_unanimous = true;
    for (int32_t i = j->first; i < j->end; i++) {
        bool is_final =
            !j->is_detached || replication_replica(j->core, r, i)->link == LINK_DETACHED;
        witnesses += i != j->primary && !replication_replica(j->core, r, i)->is_excluded &&
                     ((is_witness(j, i) && is_final) || is_outsider(j, i));
        is_unanimous &= i == j->primary || has_answered(j, i);
    }
    if (j->has_final && (j->is_live || (f->loss == 0 && (is_unanimous || is_final_whole(j)))))
        return true;
    if (copies == 0)
        return reject(f, false,
                      _("may lack acknowledged writes: the primary waited for no standby, or "
                        "accepted one that is no member"));
    if (!r->seen.is_known || candidate == j->primary || !is_witness(j, candidate))
        return reject(f, false, _("may lack acknowledged writes: its data cannot be verified"));
    if (witnesses < needed)
        return reject(f, false,
                      _("may lack acknowledged writes: %d of %d required standbys answer"),
                      witnesses, needed);
    if (lack_of_others(j, candidate, j->primary) > 0 ||
        (r->floor.is_known && position_missing(position_of(j, candidate), &r->floor) > 0))
        return reject_loss(j, candidate, f, false, _("possibly acknowledged"));
    return true;
}

static bool is_known_loss_allowed(const struct judge *j, int32_t candidate, struct finding *f)
{
    char limit[64];
    text_format(limit, sizeof(limit), _("max_lag is %llu"), (unsigned long long)j->r->max_lag);
    return f->loss <= j->r->max_lag || reject_loss(j, candidate, f, true, limit);
}

/* The comparison would refuse every member, but only after this primary had been fenced. */
static bool serves_unread(const struct judge *j)
{
    const struct service *s = core_service(j->core, j->r->service);
    return j->core->rules >= RULES_PLANNER && !ledger_is_moving(s) && s->active != NONE &&
           core_member(j->core, s->active)->verdict <= STATE_WARNING &&
           node_standing(core_node_of(j->core, s->active)) == STANDING_LOST &&
           replication_is_too_long(j->core, j->r,
                                   replication_served_age(j->core, j->r, j->core->at_ms));
}

static bool is_within_max_lag(const struct judge *j, int32_t candidate, struct finding *f)
{
    if (!is_known_loss_allowed(j, candidate, f))
        return false;
    if (j->has_final ||
        (j->r->seen.is_known && !j->r->is_outdated && !j->r->is_unwatched && !serves_unread(j)))
        return true;
    return reject(f, true, _("lacks an unknown amount: the last position of %s is not known"),
                  core_node_of(j->core, j->primary)->name);
}

/* Commits wait for the newest standby, so all that it lacks is already on its way. */
static bool confirms_commits(const struct judge *j, int32_t candidate)
{
    bool is_newest = is_witness(j, candidate);
    for (int32_t i = j->first; i < j->end; i++)
        is_newest &= i == j->primary ||
                     (position_of(j, i)->is_known &&
                      position_missing(position_of(j, candidate), position_of(j, i)) == 0);
    return j->core->rules >= RULES_ISOLATION && replication_count_copies(j->r) > 0 && is_newest;
}

/* Before the stop it only has to be close enough to catch up. */
static bool has_everything(const struct judge *j, int32_t candidate, struct finding *f)
{
    if (!j->has_final)
        return reject(f, true, _("cannot be compared: the position of %s is unknown"),
                      core_node_of(j->core, j->primary)->name);
    if (replication_drop_errant(j->core, j->r, candidate, NULL))
        return reject(f, true, _("has writes that the primary never had"));
    if (j->is_live && replication_replica(j->core, j->r, candidate)->is_stalled)
        return reject_loss(j, candidate, f, true, _("it has stopped replicating"));
    if (j->is_live)
        return (j->r->max_lag == 0 && confirms_commits(j, candidate)) ||
               is_within_max_lag(j, candidate, f);
    return f->loss == 0 || reject_loss(j, candidate, f, true, _("a planned move loses nothing"));
}

/* Without a history, any member that does not answer may be the primary. One that says so itself is
 * believed, unless others contradict it. */
static bool is_first_primary(const struct judge *j, int32_t candidate, struct finding *f)
{
    const struct position *own = position_of(j, candidate);
    for (int32_t i = j->first; i < j->end; i++) {
        if (!position_of(j, i)->is_known && own->role != POSITION_PRIMARY)
            return reject(f, true, _("may be outdated: the position of %s is unknown"),
                          core_node_of(j->core, i)->name);
        if (position_has_diverged(own, position_of(j, i)))
            return reject(f, true, _("has other data than %s"), core_node_of(j->core, i)->name);
    }
    if (own->role == POSITION_PRIMARY)
        f->loss = 0;
    return f->loss == 0 || reject_loss(j, candidate, f, true, _("another member is newer"));
}

static bool is_only_primary(const struct judge *j, int32_t candidate, struct finding *f)
{
    if (j->is_detached && candidate != j->primary && j->r->has_led && j->r->copies == 0)
        return reject(f, false, _("would be a second primary next to %s"),
                      core_node_of(j->core, j->primary)->name);
    for (int32_t i = j->first; i < j->end; i++) {
        bool is_old = i == j->primary;
        if (i != candidate && position_of(j, i)->role == POSITION_PRIMARY &&
            (is_old ? !j->is_live : is_witness(j, i)))
            return reject(f, !is_old && j->core->rules < RULES_DATA,
                          _("would be a second primary next to %s"),
                          core_node_of(j->core, i)->name);
    }
    return true;
}

/* What an operator cannot accept comes first. */
static bool may_promote(const struct judge *j, int32_t candidate, struct finding *f)
{
    const struct replica *replica = replication_replica(j->core, j->r, candidate);
    bool is_synchronous = j->r->synchronous > 0 && j->primary != NONE;
    f->loss = known_loss(j, candidate);
    if (!replica->position.is_known)
        return reject(f, j->terms->pinned != NONE && !is_synchronous,
                      _("has an unknown position (%s)"), replica->problem);
    if ((is_synchronous && !has_acknowledged(j, candidate, f)) || !is_only_primary(j, candidate, f))
        return false;
    if (j->primary == NONE)
        return is_first_primary(j, candidate, f);
    if (j->terms->is_planned)
        return has_everything(j, candidate, f);
    if (!is_synchronous)
        return is_within_max_lag(j, candidate, f);
    /* A session can opt out of synchronous commits, so max_lag is a second limit if it is set. */
    return j->core->rules < RULES_DATA || j->r->max_lag == 0 ||
           is_known_loss_allowed(j, candidate, f);
}

/* ---------------------------------------------------------------- the best */

/* While the primary writes, every standby has a little to apply, which must not override priority.
 */
static uint64_t backlog_of(const struct judge *j, int32_t member)
{
    uint64_t unapplied = position_of(j, member)->unapplied;
    return j->is_live && unapplied <= j->r->max_lag ? 0 : unapplied;
}

/* A member of the same site comes first if the policy allows its loss. A loss that an operator has
 * to accept has no limit, so that the data decides. */
static bool is_near(const struct judge *j, int32_t member)
{
    struct finding f;
    return !site_is_other(j->core, member) && fit_is_ready(j->core, member) &&
           may_promote(j, member, &f);
}

static bool is_better(const struct judge *j, int32_t member, uint64_t loss,
                      const struct promotion *best)
{
    const struct core *core = j->core;
    if (best->member == NONE)
        return true;
    bool is_errant = replication_drop_errant(core, j->r, member, NULL);
    if (is_errant != replication_drop_errant(core, j->r, best->member, NULL))
        return !is_errant;
    if (site_is_other(core, member) != site_is_other(core, best->member) &&
        is_near(j, member) != is_near(j, best->member))
        return is_near(j, member);
    if (loss != best->loss)
        return loss < best->loss;
    if (fit_is_ready(core, member) != fit_is_ready(core, best->member))
        return fit_is_ready(core, member);
    if (fit_recent_failure_ms(core, member) != fit_recent_failure_ms(core, best->member))
        return fit_recent_failure_ms(core, member) < fit_recent_failure_ms(core, best->member);
    if (backlog_of(j, member) != backlog_of(j, best->member))
        return backlog_of(j, member) < backlog_of(j, best->member);
    return core_member(core, member)->priority > core_member(core, best->member)->priority;
}

/* The old primary may be critical only because it is not promoted. */
static bool is_candidate(const struct judge *j, int32_t member)
{
    if (member == j->terms->except || (j->terms->pinned != NONE && member != j->terms->pinned))
        return false;
    if (j->terms->keeps_site && site_is_other(j->core, member))
        return false;
    return core_is_fit(j->core, member, NULL) ||
           (member == j->primary && fit_is_again(j->core, member)) ||
           (member == j->terms->pinned && j->terms->may_return &&
            core_member(j->core, member)->verdict <= STATE_WARNING &&
            fit_can_return(j->core, member));
}

/* The advice comes last, and is not what a long list cuts off. */
static void write_refusal(const struct judge *j, const char *reasons, int32_t acceptable,
                          char why[LINE_SIZE])
{
    const char *service = service_name(core_service(j->core, j->r->service));
    char advice[LINE_SIZE / 2 + NAME_SIZE] = "";
    if (acceptable != NONE)
        text_format(advice, sizeof(advice),
                    _("; to go on: ephorctl switchover %s --to %s --accept-loss"), service,
                    core_node_of(j->core, acceptable)->name);
    text_copy_words(why, LINE_SIZE - strlen(advice),
                    reasons[0] == '\0' ? _("no member is fit") : reasons);
    text_copy(why + strlen(why), LINE_SIZE - strlen(why), advice);
}

void promotion_choose(const struct core *core, const struct replication *r,
                      const struct promotion_terms *terms, struct promotion *promotion)
{
    const struct service *s = core_service(core, r->service);
    struct judge j = {.core = core,
                      .r = r,
                      .terms = terms,
                      .first = s->member_first,
                      .end = s->member_first + s->member_count,
                      .primary = replication_primary(core, r),
                      .has_final = promotion_has_final(core, r),
                      .is_detached = detach_is_relied_on(core, r)};
    struct promotion acceptable = {.member = NONE};
    char reasons[LINE_SIZE] = "";
    j.is_live = !ledger_is_moving(s) && s->active != NONE && position_of(&j, s->active)->is_known &&
                !replication_is_read_only(core, r->service);
    *promotion = (struct promotion){.member = NONE};
    for (int32_t i = j.first; i < j.end; i++) {
        struct finding f = {.is_acceptable = false};
        if (!is_candidate(&j, i))
            continue;
        bool may = may_promote(&j, i, &f) || (f.is_acceptable && terms->accepts_loss);
        struct promotion *best = may ? promotion : &acceptable;
        if ((may || f.is_acceptable) && is_better(&j, i, f.loss, best)) {
            best->member = i;
            best->loss = f.loss;
        }
        size_t used = strlen(reasons);
        if (!may)
            text_format(reasons + used, sizeof(reasons) - used, "%s%s %s", used > 0 ? "; " : "",
                        core_node_of(core, i)->name, f.why);
    }
    if (promotion->member == NONE)
        write_refusal(&j, reasons, acceptable.member, promotion->why);
}

/* ---------------------------------------------------------------- before a move */

/* A primary that was stopped while it worked still has everything, so its start loses nothing.
 * If that start fails, it has failed like any other primary. */
static bool has_rested(const struct core *core, const struct service *s)
{
    const struct replication *r = replication_of(core, (int32_t)(s - core_service(core, 0)));
    return core->rules >= RULES_PLANNER && r->is_planned && s->from != NONE &&
           core_member_more(core, core_member(core, s->from))->avoid_until_ms <= core->at_ms &&
           (ledger_was_moved_by(s, RULE_STOPPED) || ledger_was_moved_by(s, RULE_ORDERED) ||
            replication_rests(core, s->from)) &&
           node_is_reached(core_node_of(core, s->from)) && promotion_has_final(core, r) &&
           (core_member(core, s->from)->verdict != STATE_CRITICAL ||
            replication_rests(core, s->from));
}

bool promotion_is_planned(const struct core *core, const struct service *s)
{
    if (s->active == NONE)
        return has_rested(core, s);
    const struct member *m = core_member(core, s->active);
    const struct node *node = core_node(core, m->node);
    return m->verdict != STATE_CRITICAL && node_is_reached(node) &&
           !replication_is_read_only(core, m->service);
}

bool promotion_is_pinned(const struct core *core, enum rule cause)
{
    return cause_has(cause, MOVE_IS_PINNED) ||
           (core->rules >= RULES_PLANNER && cause_has(cause, MOVE_JOINS_GROUP));
}

bool promotion_can_stay(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    struct promotion_terms terms = {.pinned = s->active, .except = NONE};
    struct promotion promotion;
    if (!replication_is_read_only(core, service) ||
        core_member(core, s->active)->verdict == STATE_CRITICAL)
        return false;
    promotion_choose(core, replication_of(core, service), &terms, &promotion);
    return promotion.member != NONE && promotion.loss == 0;
}

/* It has come back as a standby, or its demotion will make it one and show where it has ended. */
static bool may_have_everything(const struct core *core, const struct replication *r,
                                int32_t primary)
{
    const struct replica *replica = replication_replica(core, r, primary);
    return replica->position.role == POSITION_STANDBY || replica->server == SERVER_BROKEN ||
           (r->is_unwatched && replica->boots_as_standby);
}

/* A remote member that is refused must not hide a local one which rule 34 allows. One with errant
 * writes is worse than the wait of rule 35. */
static int32_t keep_site(const struct core *core, const struct replication *r,
                         struct promotion_terms terms, enum rule cause, int32_t best,
                         struct decision *d)
{
    struct promotion near;
    if (core->rules < RULES_NEAR || cause_has(cause, MOVE_IGNORES_NEAR) || terms.is_planned ||
        !site_is_other(core, best) || site_may_be_left(core, core_service(core, r->service), cause))
        return best;
    bool takes_any = site_bars_move(core, best, cause, d);
    terms.keeps_site = true;
    promotion_choose(core, r, &terms, &near);
    return near.member != NONE &&
                   (takes_any || !replication_drop_errant(core, r, near.member, NULL))
               ? near.member
               : best;
}

bool promotion_allows(const struct core *core, int32_t service, enum rule cause, int32_t *target,
                      struct rule_trace *trace, struct decision *d)
{
    const struct service *s = core_service(core, service);
    const struct replication *r = replication_of(core, service);
    struct promotion promotion;
    char wait[32];
    if (r == NULL || *target == s->active)
        return true;
    struct promotion_terms terms = {.pinned = promotion_is_pinned(core, cause) ? *target : NONE,
                                    .except = s->active,
                                    .may_return = core->rules >= RULES_PLANNER &&
                                                  cause_has(cause, MOVE_JOINS_GROUP),
                                    .is_planned = promotion_is_planned(core, s)};
    /* An outage of its group is worth an earlier try, which hold_down paces. */
    bool is_outage =
        core->rules >= RULES_PLANNER && (cause_urgency(cause) == MOVE_FAILURE || s->active == NONE);
    if (terms.is_planned && !is_outage && r->retry_ms > core->at_ms) {
        rule_wake(d, r->retry_ms);
        rule_decide(d, trace, RULE_NEWEST_DATA,
                    "the target of the last planned move did not catch up; the next try is in %s",
                    rule_time_left(core, trace, r->retry_ms, wait));
        return false;
    }
    if (!r->is_reported && s->is_observed)
        rule_decide(d, trace, RULE_WAITING, "waiting for the first positions");
    if (!r->is_reported) /* a real move reads them itself */
        return !s->is_observed;
    promotion_choose(core, r, &terms, &promotion);
    if (promotion.member != NONE)
        *target = keep_site(core, r, terms, cause, promotion.member, d);
    else if (cause_has(cause, MOVE_MAY_REPEAT) && !terms.is_planned &&
             fit_is_again(core, s->active) && may_have_everything(core, r, s->active))
        *target = s->active;
    else {
        rule_decide(d, trace, RULE_NEWEST_DATA, "%s", promotion.why);
        return false;
    }
    return true;
}

int32_t promotion_for_request(const struct core *core, int32_t service, int32_t target,
                              const struct fact *request, char reply[LINE_SIZE])
{
    const struct service *s = core_service(core, service);
    const struct replication *r = replication_of(core, service);
    struct promotion promotion;
    if (r == NULL || !r->is_reported || target == NONE)
        return target;
    struct promotion_terms terms = {.pinned = request->request.node[0] != '\0' ? target : NONE,
                                    .except = s->active,
                                    .is_planned = promotion_is_planned(core, s),
                                    .accepts_loss = request->request.accepts_loss};
    promotion_choose(core, r, &terms, &promotion);
    text_copy(reply, LINE_SIZE, promotion.why);
    return promotion.member;
}
