#include "orchestrator/core/replication/replication.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/replication/standby_review.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/state/stale.h"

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

/* ---------------------------------------------------------------- reports */

static void set_unknown(struct replica *replica, const char *why)
{
    memset(&replica->position, 0, sizeof(replica->position));
    text_copy_words(replica->problem, TEXT_SIZE, why);
}

void replication_forget_positions(struct core *core, struct replication *r)
{
    const struct service *s = core_service(core, r->service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        struct replica *replica = replication_replica(core, r, i);
        set_unknown(replica, "no answer in time");
        replica->is_stalled = false;
        if (replica->server == SERVER_BUSY)
            replica->busy_ms = core->at_ms;
        replica->server = SERVER_UNTOLD;
    }
    r->is_reported = true;
}

static void store_position(const struct core *core, struct replica *replica,
                           const struct member_position *report)
{
    const char *flaw = core->rules >= RULES_DATA
                           ? position_parse(report->position, &replica->position)
                           : position_parse_rules_15(report->position, &replica->position);
    memset(replica->problem, 0, TEXT_SIZE);
    if (report->problem[0] != '\0')
        set_unknown(replica, report->problem);
    else if (flaw != NULL)
        text_format_words(replica->problem, TEXT_SIZE, "the output is invalid, %s: '%s'", flaw,
                          report->position);
    if (core->rules < RULES_PATIENCE || report->server == SERVER_UNTOLD ||
        report->server >= SERVER_STATE_COUNT)
        return;
    replica->server = (uint8_t)report->server;
    memset(replica->problem, 0, TEXT_SIZE);
    text_copy_words(replica->problem, TEXT_SIZE, report->remark);
}

/* During a move it only advances: a primary that has lost its data must not lower the bar. */
static void store_seen_rules_15(struct core *core, struct replication *r, int32_t member,
                                const struct member_position *report, struct effects *effects)
{
    const struct service *s = core_service(core, r->service);
    const struct position *now = &replication_replica(core, r, member)->position;
    int64_t seen_ms = core->at_ms - report->written_age_ms;
    struct position seen;
    if (position_parse_rules_15(report->written, &seen) != NULL || seen_ms < r->seen_ms)
        return;
    if (r->seen.is_known && position_missing(&seen, &r->seen) > 0) {
        if (ledger_is_moving(s) || !now->is_known || position_missing(now, &r->seen) == 0)
            return;
        journal_add(effects, SEVERITY_ERROR, EVENT_SERVICE, service_name(s),
                    "the position of the primary on %s went back: it has lost or replaced data",
                    core_node_of(core, member)->name);
    }
    r->seen = seen;
    r->seen_ms = seen_ms;
    r->is_outdated = false;
    if (position_missing(&seen, &r->floor) > 0) /* its history no longer reaches back that far */
        memset(&r->floor, 0, sizeof(r->floor));
}

/* Transactions arrive whole, but a stream of bytes can end inside a record. */
static uint64_t record_max(const struct position *p)
{
    return p->unit == POSITION_TRANSACTIONS ? 0 : RECORD_BYTES_MAX;
}

bool replication_is_unproven(const struct core *core, const struct replication *r)
{
    if (core->rules < RULES_DATA || r->has_led)
        return false;
    bool lacks_known_writes = r->floor.is_known && position_missing(&r->floor, &r->seen) > 0;
    return lacks_known_writes || r->seen.unapplied > record_max(&r->seen);
}

/* Until the first reading after a promotion, `seen` is what the member had received as a standby,
 * unless it was the primary before. */
static void drop_last_record(const struct core *core, struct replication *r,
                             const struct position *first, struct effects *effects)
{
    char amount[POSITION_AMOUNT_SIZE];
    uint64_t missing = position_missing(first, &r->seen);
    if (r->seen.role == POSITION_PRIMARY || missing == 0 || missing > record_max(first))
        return;
    journal_add(effects, first->unit == POSITION_BYTES ? SEVERITY_INFO : SEVERITY_WARNING,
                EVENT_SERVICE, service_name(core_service(core, r->service)),
                "%s continues %s before the end of what it had received as a standby; that is "
                "taken for an incomplete record",
                core_node_of(core, r->primary - 1)->name,
                position_amount(first->unit, missing, amount));
    position_keep_common(&r->seen, first);
    position_keep_common(&r->floor, first);
}

/* A stricter setting does not cover earlier writes. They may have been acknowledged without any
 * standby, so from then on only a member that has all of them is complete. */
static void note_copies(struct replication *r, const struct position *p)
{
    uint8_t copies = p->has_synchronous ? p->synchronous : (uint8_t)r->synchronous;
    if (r->has_led && copies > r->copies) {
        r->floor = *p;
        r->is_undated = false;
    }
    r->copies = copies;
    r->has_led = true;
}

/* Returns false if the member was not certainly the primary when it was read. */
static bool note_reading(const struct core *core, struct replication *r, const struct position *p,
                         int64_t read_ms, struct effects *effects)
{
    const struct service *s = core_service(core, r->service);
    bool is_promoted = ledger_awaited(s) != COMMAND_START && read_ms >= s->since_ms;
    if (!p->is_known || p->role == POSITION_STANDBY ||
        (p->role != POSITION_PRIMARY && !is_promoted))
        return false;
    if (!r->has_led)
        drop_last_record(core, r, p, effects);
    note_copies(r, p);
    return true;
}

static struct instant reading_of(const struct replication *r)
{
    return r->reading.at_ms != 0 ? r->reading : (struct instant){r->seen_ms, 0};
}

static struct instant serving_of(const struct replication *r)
{
    return r->serving.at_ms != 0 ? r->serving : reading_of(r);
}

/* The primary had its last known position so long before the present entry. It may be known
 * already that it has served for less than that time. */
static void date_reading(const struct core *core, struct replication *r, int64_t age_ms)
{
    if (core->rules < RULES_REAL_TIME)
        return;
    bool is_better = age_may_exceed(replication_served_age(core, r, core->at_ms), age_ms);
    r->serving = is_better ? (struct instant){core->at_ms, age_ms} : serving_of(r);
    r->reading = (struct instant){core->at_ms, age_ms};
}

static void set_seen(const struct core *core, struct replication *r, const struct position *p,
                     int64_t read_ms, int64_t age_ms)
{
    r->seen = *p;
    r->seen_ms = read_ms;
    date_reading(core, r, age_ms);
    r->is_outdated = r->is_undated = false;
}

/* Core time stands still from the last entry of one leader to the election of the next, so what
 * that one has read in between seems older than it is. Only the data shows the order then. Just
 * after a promotion the reading may also be from the member's previous time as the primary, with
 * writes that it has given up since; unless it shows that, they count. */
static bool is_newer_than_it_seems(const struct core *core, const struct replication *r,
                                   const struct position *written)
{
    const struct position *now = &replication_replica(core, r, r->primary - 1)->position;
    bool is_given_up = !r->has_led && now->is_known && position_missing(now, written) > 0;
    return r->seen_ms <= core->leads_ms && !is_given_up &&
           position_missing(written, &r->seen) == 0 && position_missing(&r->seen, written) > 0;
}

/* An idle primary has no data that would show the order, but its reading can still be younger. */
static void confirm_seen(const struct core *core, struct replication *r,
                         const struct position *written, int64_t age_ms)
{
    if (position_missing(written, &r->seen) == 0 && position_missing(&r->seen, written) == 0 &&
        age_may_exceed(replication_reading_age(core, r, core->at_ms), age_ms))
        date_reading(core, r, age_ms);
}

/* It only advances: a primary that has lost its data must not lower the bar unnoticed. */
static void store_seen(const struct core *core, struct replication *r,
                       const struct member_position *report, struct effects *effects)
{
    int64_t read_ms = core->at_ms - report->written_age_ms;
    struct position written;
    if (position_parse(report->written, &written) != NULL)
        return;
    bool is_undated = core->rules >= RULES_HEALTH && read_ms < r->promoted_ms &&
                      (r->is_undated || (r->seen_ms == r->promoted_ms &&
                                         position_missing(&r->floor, &r->seen) == 0));
    if (read_ms < r->seen_ms && is_newer_than_it_seems(core, r, &written))
        read_ms = r->seen_ms;
    if (read_ms < r->seen_ms) {
        confirm_seen(core, r, &written, report->written_age_ms);
        return;
    }
    note_reading(core, r, &written, read_ms, effects);
    if (r->seen.is_known && position_missing(&written, &r->seen) > 0)
        return;
    set_seen(core, r, &written, read_ms, report->written_age_ms);
    r->is_undated = is_undated;
}

/* An undated reading counts until the primary answers. If that has all that it was promoted with,
 * and no standby has the further writes either, an earlier promotion has given them up. */
static void review_undated(const struct core *core, struct replication *r,
                           const struct position *now, int64_t read_ms, struct effects *effects)
{
    const struct service *s = core_service(core, r->service);
    char amount[POSITION_AMOUNT_SIZE];
    bool was_undated = r->is_undated;
    uint64_t missing = position_missing(now, &r->seen);
    r->is_undated = false;
    if (!was_undated || missing == 0 || position_missing(now, &r->floor) > 0)
        return;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (position_missing(&replication_replica(core, r, i)->position, &r->seen) < missing)
            return;
    journal_add(effects, SEVERITY_WARNING, EVENT_SERVICE, service_name(s),
                "%s lacks %s of a position that was read before this leader's election; that is "
                "taken for one from before its promotion",
                core_node_of(core, s->active)->name, position_amount(now->unit, missing, amount));
    set_seen(core, r, now, read_ms, core->at_ms - read_ms);
}

static void forget_errant(const struct core *core, const struct replication *r)
{
    const struct service *s = core_service(core, r->service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        memset(&replication_replica(core, r, i)->errant, 0, sizeof(struct position));
}

/* The primary goes on from its lower position, so that becomes the reference for new writes. */
static void note_loss(const struct core *core, struct replication *r, const struct position *now,
                      int64_t read_ms, struct effects *effects)
{
    char amount[POSITION_AMOUNT_SIZE] = "an unknown amount";
    uint64_t missing = position_missing(now, &r->seen);
    if (!r->seen.is_known || missing == 0)
        return;
    if (missing != POSITION_UNKNOWN)
        position_amount(now->unit, missing, amount);
    journal_add(effects, SEVERITY_ERROR, EVENT_SERVICE,
                service_name(core_service(core, r->service)),
                "the position of the primary on %s went back: it has lost or replaced data, and "
                "lacks %s",
                core_node_of(core, r->primary - 1)->name, amount);
    if (!r->lost.is_known)
        r->lost = r->seen;
    set_seen(core, r, now, read_ms, core->at_ms - read_ms);
    forget_errant(core, r);
}

/* Answers of one round are milliseconds apart, so a standby can be ahead of the primary in it. What
 * it had in the previous report, however, the primary must have by now, unless the primary itself
 * has lost it or has not committed it yet. */
static void compare_standby(const struct core *core, const struct replication *r, int32_t member,
                            const struct position *before)
{
    const struct position *primary = &replication_replica(core, r, r->primary - 1)->position;
    struct replica *replica = replication_replica(core, r, member);
    const struct position *now = &replica->position;
    bool may_be_ahead =
        r->lost.is_known || (primary->has_confirming && primary->confirming < primary->synchronous);
    if (position_missing(primary, now) == 0)
        memset(&replica->errant, 0, sizeof(replica->errant));
    else if (before->is_known && !may_be_ahead)
        position_find_surplus(before, primary, &replica->errant);
}

/* The first write after a quiet time may be on its way while the standby is read, so only older
 * ones count. A rejoin that succeeded after the reading has shown that the standby follows. */
static bool is_stalled(const struct core *core, const struct replication *r, int32_t member,
                       int64_t read_ms, const struct position before[])
{
    const struct service *s = core_service(core, r->service);
    const struct replica *replica = replication_replica(core, r, member);
    const struct position *now = &replica->position;
    if (position_missing(&before[member - s->member_first], now) > 0 ||
        position_missing(now, &r->seen) == 0)
        return false;
    return core->rules < RULES_HEALTH ||
           (read_ms >= replica->rejoined_ms &&
            position_missing(now, &before[s->active - s->member_first]) > 0);
}

/* A round that began under the previous leader may be older than what that one has reported. */
static void compare_members(const struct core *core, struct replication *r, int64_t read_ms,
                            const struct position before[], struct effects *effects)
{
    const struct service *s = core_service(core, r->service);
    bool is_in_office = ledger_progress(s) >= GOAL_STARTING;
    if (s->active == NONE || read_ms < core->leads_ms)
        return;
    const struct position *now = &replication_replica(core, r, s->active)->position;
    if (!note_reading(core, r, now, read_ms, effects) || !is_in_office)
        return;
    review_undated(core, r, now, read_ms, effects);
    note_loss(core, r, now, read_ms, effects);
    position_keep_common(&r->floor, now);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        if (i == s->active)
            continue;
        replication_replica(core, r, i)->is_stalled = is_stalled(core, r, i, read_ms, before);
        compare_standby(core, r, i, &before[i - s->member_first]);
    }
}

/* A server whose numbers start afresh has lost nothing if it had everything before. */
static void note_new_history(struct replication *r, const char *text, const struct position *now)
{
    char word[TEXT_SIZE];
    struct position origin;
    if (now->role == POSITION_PRIMARY && position_find_origin(text, word, &origin) &&
        position_missing(&origin, &r->seen) == 0)
        r->seen = r->floor = *now;
}

/* A primary that has become a standby shows where it has ended, which outlasts its crash. It was
 * not read as a primary, so seen_ms still shows whether its node has been away since then. */
static void store_final(const struct core *core, struct replication *r, const struct position *p,
                        int64_t age_ms)
{
    if (core->rules >= RULES_PLANNER && r->has_led && p->is_known && p->role == POSITION_STANDBY &&
        core->at_ms - age_ms >= r->seen_ms && position_missing(p, &r->seen) == 0)
        set_seen(core, r, p, r->seen_ms, age_ms);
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
    store_position(core, replica, report);
    if (core->rules >= RULES_ISOLATION && replica->position.is_known)
        replica->boots_as_standby = position_boots_as_standby(report->position);
    if (member == replication_primary(core, r))
        store_final(core, r, &replica->position, f->positions.age_ms);
    if (member != s->active)
        return;
    /* Core time stands still without a leader, while promises let a leased primary write on. */
    r->is_unwatched |= s->fencing == FENCING_LEASE && replica->boots_as_standby &&
                       report->written[0] == '\0' && r->seen_ms <= core->leads_ms;
    r->is_unwatched &= !replica->position.is_known;
    bool is_before_promotion =
        ledger_awaited(s) == COMMAND_START || core->at_ms - f->positions.age_ms < s->since_ms;
    if (f->positions.order == 0 && is_before_promotion &&
        replica->position.role == POSITION_STANDBY)
        replica->position.role = POSITION_ANY_ROLE;
    if (f->positions.order == 0 && is_before_promotion && server_needs_command(replica->server))
        replica->server = SERVER_UNTOLD;
    r->primary = member + 1;
    if (core->rules >= RULES_ISOLATION)
        note_new_history(r, report->position, &replica->position);
    if (core->rules >= RULES_DATA)
        store_seen(core, r, report, effects);
    else
        store_seen_rules_15(core, r, member, report, effects);
}

/* A report can wait until its author leads again, and is then much older than its ages say. */
static bool is_from_earlier_term(const struct core *core, const struct fact *f)
{
    return core->rules >= RULES_DATA && f->positions.term != 0 && f->positions.term < f->term;
}

void replication_apply(struct core *core, const struct fact *f, bool is_held,
                       struct effects *effects)
{
    int32_t service = core_find_service(core, f->positions.service);
    struct replication *r = replication_of(core, service);
    if (r == NULL || f->positions.controller != core->leader || is_from_earlier_term(core, f))
        return;
    const struct service *s = core_service(core, service);
    /* A hold suspends the comparison, but the person who ends it needs current positions. */
    bool is_answer = ledger_awaited(s) == COMMAND_COMPARE && (f->positions.order != 0 || !is_held);
    if (f->positions.order != (is_answer ? s->order : 0))
        return;
    struct position before[REPLICAS_MAX] = {{.is_known = false}};
    for (int32_t i = 0; i < s->member_count; i++)
        before[i] = replication_replica(core, r, s->member_first + i)->position;
    replication_forget_positions(core, r);
    for (uint32_t i = 0; i < f->positions.count; i++)
        apply_member(core, r, f, &f->positions.members[i], effects);
    if (core->rules >= RULES_DATA)
        compare_members(core, r, core->at_ms - f->positions.age_ms, before, effects);
    if (core->rules >= RULES_PATIENCE)
        standby_review(core, r, f, effects);
    r->is_read = core->parting.generation != 0;
    r->is_answered = is_answer;
    stale_service(core, service);
    if (s->is_apart && s->active == NONE && core->rules >= RULES_PLANNER)
        stale_tied(core);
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
        replica->link = LINK_ATTACHED;
        replica->is_excluded = false;
        replica->troubled_ms = 0;
    }
    replication_replica(core, r, s->target)->server = SERVER_UNTOLD;
    if (position->role == POSITION_STANDBY)
        position->role = POSITION_ANY_ROLE;
    /* A primary that is promoted again must not hide that way what it has lost. */
    bool keeps_seen = core->rules >= RULES_DATA && r->primary == s->target + 1 &&
                      !r->accepts_loss && r->seen.is_known &&
                      position_missing(position, &r->seen) > 0;
    r->primary = s->target + 1;
    /* If it does not answer, an unknown floor would let any standby pass for complete. */
    bool is_silent = core->rules >= RULES_ISOLATION && keeps_seen && !position->is_known;
    r->floor = is_silent ? r->seen : *position;
    if (!keeps_seen)
        r->seen = *position;
    if (is_adopted) /* it may have writes that it has not acknowledged */
        memset(&r->floor, 0, sizeof(r->floor));
    if (is_silent && core->rules >= RULES_REAL_TIME) { /* Its last reading gets no younger. */
        r->reading = reading_of(r);
    } else {
        date_reading(core, r, 0);
        r->is_outdated = r->is_unwatched = false;
    }
    r->seen_ms = r->promoted_ms = core->at_ms;
    r->is_undated = r->has_led = false;
    r->copies = 0;
    r->detaching = DETACHING_UNUSED;
    if (is_adopted && core->rules >= RULES_DATA)
        note_copies(r, position);
    forget_errant(core, r);
}

void replication_note_demotion(struct core *core, int32_t member)
{
    const struct replication *r = replication_of(core, core_member(core, member)->service);
    struct position *position = r == NULL ? NULL : &replication_replica(core, r, member)->position;
    if (position != NULL && position->role == POSITION_PRIMARY)
        position->role = POSITION_ANY_ROLE;
}

/* ---------------------------------------------------------------- questions */

struct age replication_reading_age(const struct core *core, const struct replication *r,
                                   int64_t until_ms)
{
    return age_of_instant(core, reading_of(r), until_ms);
}

struct age replication_served_age(const struct core *core, const struct replication *r,
                                  int64_t until_ms)
{
    if (r->cut_off_ms != 0 && r->cut_off_ms < until_ms)
        until_ms = r->cut_off_ms;
    return age_of_instant(core, serving_of(r), until_ms);
}

/* A primary that is cut off serves for the length of the patience. */
bool replication_is_too_long(const struct core *core, const struct replication *r,
                             struct age unread)
{
    int64_t patience_ms = core->rules >= RULES_PATIENCE ? r->patience_ms : 0;
    return age_may_exceed(unread, patience_ms + r->interval_ms + r->position_timeout_ms +
                                      POSITION_SLACK_MS);
}

int32_t replication_count_copies(const struct replication *r)
{
    uint32_t copies = r->has_led                ? r->copies
                      : r->seen.has_synchronous ? r->seen.synchronous
                                                : r->synchronous;
    return (int32_t)(copies < r->synchronous ? copies : r->synchronous);
}

int32_t replication_count_witnesses(const struct core *core, const struct replication *r)
{
    const struct service *s = core_service(core, r->service);
    int32_t count = s->member_count - replication_count_copies(r);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        count -= count > 1 && replication_replica(core, r, i)->is_excluded;
    return count;
}

bool replication_rests(const struct core *core, int32_t member)
{
    const struct replication *r = replication_of(core, core_member(core, member)->service);
    /* Until the chosen member is seen as the primary, its predecessor may be the only way back. */
    return r != NULL && (member == replication_primary(core, r) || !r->has_led) &&
           replication_replica(core, r, member)->server == SERVER_STOPPED;
}

bool replication_is_unpromotable(const struct core *core, int32_t member)
{
    const struct replication *r = replication_of(core, core_member(core, member)->service);
    return core->rules >= RULES_PATIENCE && r != NULL &&
           (r->unpromotable >> (member - core_service(core, r->service)->member_first) & 1U) != 0;
}

bool replication_drop_errant(const struct core *core, const struct replication *r, int32_t member,
                             struct position *position)
{
    const struct replica *replica = replication_replica(core, r, member);
    struct position unused;
    if (position == NULL)
        position = &unused;
    *position = replica->position;
    return position_drop_surplus(position, &replica->errant, &r->seen);
}

uint64_t replication_lag(const struct core *core, int32_t member)
{
    const struct replication *r = replication_of(core, core_member(core, member)->service);
    return r == NULL ? POSITION_UNKNOWN
                     : position_missing(&replication_replica(core, r, member)->position, &r->seen);
}
