#include "orchestrator/quorum/observer/observer_checks.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/machine/policy/policy_message.h"

#include <stdlib.h>
#include <string.h>

enum { WRONG_MAX = 50 }; /* checks that the status process is told of */

static void *allocate(size_t count, size_t size)
{
    void *memory = calloc(count + 1, size);
    PRE(memory != NULL);
    return memory;
}

static size_t count_of(const struct observer_checks *looks)
{
    return looks->policy == NULL ? 0 : looks->policy->n_checks;
}

static void forget(struct observer_check *look)
{
    free(look->text);
    *look = (struct observer_check){.assignment = look->assignment, .duty = look->duty};
}

/* ---------------------------------------------------------------- the policy */

void observer_checks_close(struct observer_checks *looks)
{
    for (size_t i = 0; i < count_of(looks); i++)
        forget(&looks->list[i]);
    free(looks->list);
    free(looks->bytes);
    ephor__policy__free_unpacked(looks->policy, NULL);
    *looks = (struct observer_checks){0};
}

/* ---- opinions go over by identity */

struct known {
    const char *id;
    struct observer_check *look;
};

static int compare_known(const void *a, const void *b)
{
    return strcmp(((const struct known *)a)->id, ((const struct known *)b)->id);
}

static void carry_over(struct observer_checks *old, struct observer_checks *fresh)
{
    struct known *known = allocate(count_of(old), sizeof(*known));
    size_t count = count_of(old);
    for (size_t i = 0; i < count; i++)
        known[i] = (struct known){.id = old->policy->checks[i]->id, .look = &old->list[i]};
    qsort(known, count, sizeof(*known), compare_known);
    for (size_t i = 0; i < count_of(fresh); i++) {
        struct known key = {.id = fresh->policy->checks[i]->id};
        struct known *found = bsearch(&key, known, count, sizeof(*known), compare_known);
        if (found == NULL)
            continue;
        fresh->list[i] = *found->look;
        found->look->text = NULL;
    }
    free(known);
}

int observer_checks_adopt(struct observer_checks *looks, uint64_t index, const uint8_t *bytes,
                          size_t size, struct errbuf *e)
{
    const ProtobufCBinaryData packed = {.data = (uint8_t *)(uintptr_t)bytes, .len = size};
    Ephor__Policy *policy = policy_import(&packed, e);
    if (policy == NULL)
        return ERR_INVALID;
    struct observer_checks fresh = {
        .policy_index = index, .policy = policy, .size = size, .seats = looks->seats};
    fresh.list = allocate(policy->n_checks, sizeof(fresh.list[0]));
    fresh.bytes = allocate(size, 1);
    memcpy(fresh.bytes, bytes, size);
    carry_over(looks, &fresh);
    observer_checks_close(looks);
    *looks = fresh;
    return ERR_OK;
}

/* ---------------------------------------------------------------- which are this one's */

/* Among those who are there, this one too: how many come before it, by `weight` or by id? */
static struct assignment choose(const Ephor__Check *check, uint32_t self, const uint32_t *present,
                                size_t count)
{
    uint32_t others = 0, before = 0, above = 0;
    if (check->observers == 0)
        return (struct assignment){0, 0};
    uint64_t hash = policy_check_hash(check);
    uint64_t own = core_weight(hash, self);
    for (size_t i = 0; i < count; i++) {
        uint64_t weight = core_weight(hash, present[i]);
        if (present[i] == self)
            continue;
        others++;
        before += present[i] < self;
        above += weight > own || (weight == own && present[i] < self);
    }
    if (check->observers > others)
        return (struct assignment){before, others + 1};
    if (above < check->observers)
        return (struct assignment){above, check->observers};
    return (struct assignment){0, 0};
}

/* Of a distributed check: is this observer among the first of all machines? The first observer
 * among them is the primary. */
static enum duty choose_share(const Ephor__Check *check, const struct observer_seats *seats,
                              uint32_t self, const uint32_t *present, size_t count)
{
    uint32_t places = distribution_places((enum placement)check->placement, seats->count);
    if (!check->auto_observers || check->observers > 0 || seats->count == 0 || places == 0)
        return DUTY_NONE;
    uint64_t hash = policy_check_hash(check);
    uint32_t rank = distribution_rank(hash, self, present, count);
    if (rank + distribution_rank(hash, self, seats->list, seats->count) >= places)
        return DUTY_NONE;
    return rank == 0 ? DUTY_PRIMARY : DUTY_ASSIGNED;
}

bool observer_checks_set_seats(struct observer_checks *looks, const uint32_t *seats, size_t count)
{
    struct observer_seats fresh = {.count = 0};
    for (; fresh.count < count && fresh.count < CONTROLLERS_MAX; fresh.count++)
        fresh.list[fresh.count] = seats[fresh.count];
    bool is_changed = memcmp(&fresh, &looks->seats, sizeof(fresh)) != 0;
    looks->seats = fresh;
    return is_changed;
}

bool observer_checks_choose(struct observer_checks *looks, uint32_t self, const uint32_t *present,
                            size_t count)
{
    bool is_changed = false;
    for (size_t i = 0; i < count_of(looks); i++) {
        struct observer_check *look = &looks->list[i];
        const Ephor__Check *check = looks->policy->checks[i];
        enum duty duty = choose_share(check, &looks->seats, self, present, count);
        struct assignment assignment =
            duty == DUTY_NONE ? choose(check, self, present, count) : (struct assignment){0, 1};
        if (assignment.rank == look->assignment.rank &&
            assignment.count == look->assignment.count && duty == look->duty)
            continue;
        is_changed = true;
        if (assignment.count == 0)
            forget(look);
        look->assignment = assignment;
        look->duty = (uint8_t)duty;
    }
    return is_changed;
}

/* ---------------------------------------------------------------- what is seen */

static void take_change(struct observer_check *look, const Ephor__OpinionChange *change)
{
    forget(look);
    look->is_known = true;
    look->is_urgent = change->urgent;
    look->is_provisional = change->provisional;
    look->item_bits = change->item_bits;
    look->item_count = change->item_count;
    look->state = (uint8_t)change->state;
    look->suspect = (uint8_t)change->suspect;
    look->attempts = (uint8_t)(change->attempts < ATTEMPTS_MAX ? change->attempts : ATTEMPTS_MAX);
    look->cause = (uint8_t)change->cause;
    look->failing = (uint8_t)change->failing;
    look->failing_percent = (uint8_t)change->failing_percent;
    if (change->state != EPHOR__STATE__STATE_OK || change->attempts > 0)
        look->text = strdup(change->text);
}

bool observer_checks_take(struct observer_checks *looks, const Ephor__Opinions *opinions)
{
    if (opinions->policy_index != looks->policy_index)
        return false;
    for (size_t i = 0; i < opinions->n_changes; i++) {
        uint32_t check = opinions->changes[i]->check;
        if (check < count_of(looks) && looks->list[check].assignment.count > 0)
            take_change(&looks->list[check], opinions->changes[i]);
    }
    return true;
}

/* ---------------------------------------------------------------- for others */

void observer_checks_assignment(const struct observer_checks *looks, Ephor__Assignment *assignment)
{
    size_t count = count_of(looks);
    Ephor__CheckAssignment *list = allocate(count, sizeof(*list));
    ephor__assignment__init(assignment);
    assignment->policy_index = looks->policy_index;
    assignment->others = allocate(count, sizeof(assignment->others[0]));
    assignment->duties = (ProtobufCBinaryData){.data = allocate(count, 1), .len = count};
    for (size_t i = 0; i < count; i++) {
        Ephor__CheckAssignment *to = &list[assignment->n_others];
        if (looks->list[i].assignment.count == 0)
            continue;
        assignment->duties.data[i] = looks->list[i].duty;
        ephor__check_assignment__init(to);
        to->check = (uint32_t)i;
        to->rank = looks->list[i].assignment.rank;
        to->count = looks->list[i].assignment.count;
        assignment->others[assignment->n_others++] = to;
    }
    if (assignment->n_others == 0)
        free(list);
}

void observer_checks_free_assignment(Ephor__Assignment *assignment)
{
    if (assignment->n_others > 0)
        free(assignment->others[0]);
    free(assignment->others);
    free(assignment->duties.data);
}

void observer_checks_report(const struct observer_checks *looks, Ephor__Report *report)
{
    size_t count = count_of(looks);
    Ephor__OpinionChange *list = allocate(count, sizeof(*list));
    Ephor__Opinions *opinions = allocate(1, sizeof(*opinions));
    ephor__opinions__init(opinions);
    opinions->policy_index = looks->policy_index;
    opinions->changes = allocate(count, sizeof(opinions->changes[0]));
    report->full = true;
    report->opinions = opinions;
    report->silent = allocate(count, sizeof(report->silent[0]));
    for (size_t i = 0; i < count; i++) {
        const struct observer_check *look = &looks->list[i];
        Ephor__OpinionChange *to = &list[opinions->n_changes];
        if (look->assignment.count == 0)
            continue;
        if (!look->is_known) {
            report->silent[report->n_silent++] = (uint32_t)i;
            continue;
        }
        ephor__opinion_change__init(to);
        to->check = (uint32_t)i;
        to->state = (Ephor__State)look->state;
        to->urgent = look->is_urgent;
        to->provisional = look->is_provisional;
        to->item_bits = look->item_bits;
        to->item_count = look->item_count;
        to->suspect = (Ephor__State)look->suspect;
        to->attempts = look->attempts;
        to->cause = (Ephor__Cause)look->cause;
        to->failing = look->failing;
        to->failing_percent = look->failing_percent;
        opinions->changes[opinions->n_changes++] = to;
    }
    if (opinions->n_changes == 0)
        free(list);
}

void observer_checks_free_report(Ephor__Report *report)
{
    if (report->opinions->n_changes > 0)
        free(report->opinions->changes[0]);
    free(report->opinions->changes);
    free(report->opinions);
    free(report->silent);
}

/* What was asked for is on another link: that is no problem. */
static bool is_elsewhere(const struct observer_checks *looks, size_t i)
{
    const struct observer_check *look = &looks->list[i];
    return looks->policy->checks[i]->kind == EPHOR__CHECK_KIND__HOLDER &&
           look->state == STATE_UNKNOWN && look->cause == CAUSE_NONE;
}

void observer_checks_feed(const struct observer_checks *looks, Ephor__FeedLooks *feed)
{
    Ephor__FeedLook *list = allocate(WRONG_MAX, sizeof(*list));
    ephor__feed_looks__init(feed);
    feed->policy_index = looks->policy_index;
    feed->states = allocate(4, sizeof(feed->states[0]));
    feed->n_states = 4;
    feed->wrong = allocate(WRONG_MAX, sizeof(feed->wrong[0]));
    for (size_t i = 0; i < count_of(looks); i++) {
        const struct observer_check *look = &looks->list[i];
        Ephor__FeedLook *to = &list[feed->n_wrong];
        if (look->assignment.count == 0)
            continue;
        feed->silent += !look->is_known;
        if (!look->is_known)
            continue;
        enum state state = vote_shown(look->state, look->is_urgent);
        feed->states[state]++;
        if (look->state == STATE_OK || is_elsewhere(looks, i) || feed->n_wrong == WRONG_MAX)
            continue;
        ephor__feed_look__init(to);
        to->check = looks->policy->checks[i]->id;
        to->state = (Ephor__State)state;
        to->text = look->text == NULL ? to->text : look->text;
        feed->wrong[feed->n_wrong++] = to;
    }
    if (feed->n_wrong == 0)
        free(list);
}

void observer_checks_free_feed(Ephor__FeedLooks *feed)
{
    if (feed->n_wrong > 0)
        free(feed->wrong[0]);
    free(feed->wrong);
    free(feed->states);
}
