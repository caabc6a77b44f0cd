/* Whether two logs have forked, which of them wins, and what the loser keeps. */
#include "orchestrator/consensus/lineage.h"
#include "orchestrator/consensus/roster.h"
#include "orchestrator/machine/log_forks.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/quorum/pair/dropped_file.h"
#include "tests/harness/harness.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static struct side {
    Ephor__Membership *members;
    Ephor__Lineage lineage;
    struct rivalry rivalry;
    struct claim claim;
} sides[2];

static void teardown(void)
{
    for (int i = 0; i < 2; i++)
        ephor__membership__free_unpacked(sides[i].members, NULL);
    memset(sides, 0, sizeof(sides));
}

SUITE(.teardown = teardown);

static void set_voters(Ephor__Membership *m, const char *word, size_t length)
{
    for (int i = 0; i < 3; i++)
        m->members[i]->kind = memchr(word, '1' + i, length) != NULL ? EPHOR__MEMBER_KIND__VOTER
                                                                    : EPHOR__MEMBER_KIND__LEARNER;
    m->alone_wall_ms = roster_voters(m) == 1;
}

/* A log begins as the pair of 1 and 2. Each word lists the next voters, with '!' for a takeover.
 * Two logs share a generation as far as their texts are equal. */
static void play(struct side *side, uint32_t controller, const char *history, uint32_t weight)
{
    Ephor__ClusterMember members[3], *pointers[] = {&members[0], &members[1], &members[2]};
    Ephor__Membership first = EPHOR__MEMBERSHIP__INIT;
    uint64_t id = 1;
    for (uint32_t i = 0; i < 3; i++) {
        ephor__cluster_member__init(&members[i]);
        members[i].id = i + 1;
    }
    first.members = pointers;
    first.n_members = 3;
    set_voters(&first, "12", 2);
    side->members = message_copy(&first);
    while (*history != '\0') {
        Ephor__Membership *next = message_copy(side->members);
        size_t length = strcspn(history, " ");
        for (size_t i = 0; i < length; i++)
            id = id * 131 + (uint8_t)history[i];
        set_voters(next, history, length);
        lineage_continue(
            next, side->members, id,
            history[1] == '!' ? EPHOR__ORIGIN__ORIGIN_STALE : EPHOR__ORIGIN__ORIGIN_AGREED, 1);
        ephor__membership__free_unpacked(side->members, NULL);
        side->members = next;
        history += length + (history[length] == ' ');
    }
    side->rivalry.weight = weight;
    side->claim = lineage_claim(
        &side->rivalry, &(struct own_log){controller, side->members, 7, false}, &side->lineage);
}

#define LONG_AGO "1! 12 2! 12 1 12 2 12 1! 12 "

static const struct meeting {
    const char *first, *second;
    bool is_fork, is_with_third;
} meetings[] = {
    {"", "", .is_fork = false},
    {"1!", "", .is_fork = false},
    {"1! 12 1!", "1!", .is_fork = false},
    {"1! 12", "1! 12 2!", .is_fork = false},
    {"1!", "1! 12", .is_fork = false}, /* The first has lost an entry in a crash. */
    {"1!", "2!", .is_fork = true},
    {"1", "2!", .is_fork = true},
    {"1", "1 2!", .is_fork = true},
    {"1 12", "2!", .is_fork = true},
    {"1 12", "1 2!", .is_fork = true},
    {"1! 12", "1! 2!", .is_fork = true},
    {"1! 12b", "1! 12a 2!", .is_fork = true},
    {"1! 13", "2!", .is_fork = true},
    {LONG_AGO, LONG_AGO "2!", .is_fork = false},
    {LONG_AGO "1 12", LONG_AGO "1 2!", .is_fork = true},
    {"1 12 123 12 1!", "1 12 123", false, .is_with_third = true},
    {"123 12 " LONG_AGO, "123", false, .is_with_third = true},
};

TEST(a_fork_is_a_takeover_that_lacks_commits_of_the_other, .rows = COUNT_OF(meetings))
{
    const struct meeting *row = &meetings[_i];
    play(&sides[0], 1, row->first, 1);
    play(&sides[1], row->is_with_third ? 3 : 2, row->second, 1);
    ck_assert_uint_le(sides[0].members->n_generations, GENERATIONS_MAX);
    ck_assert_int_eq(lineage_has_forked(&sides[0].claim, &sides[1].claim), row->is_fork);
    ck_assert_int_eq(lineage_has_forked(&sides[1].claim, &sides[0].claim), row->is_fork);
}

static const struct contest {
    uint32_t weights[2], loser;
    bool is_released;
} contests[] = {
    {{9, 3}, .loser = 2},
    {{3, 9}, .loser = 1},
    {{3, 3}, .loser = 2},
    {{0, 3}, .loser = 0},
    {{9, 3}, 1, .is_released = true},
};

/* The takeover of the second controller is always the later one. */
TEST(only_the_lighter_history_loses, .rows = COUNT_OF(contests))
{
    const struct contest *row = &contests[_i];
    play(&sides[0], 1, "1!", row->weights[0]);
    play(&sides[1], 2, "2!", row->weights[1]);
    sides[1].claim.alone_wall_ms++;
    if (row->is_released)
        sides[1].claim.lineage = NULL;
    for (uint32_t i = 0; i < 2; i++) {
        ck_assert(lineage_meet(&sides[i].rivalry, &sides[i].claim, &sides[1 - i].claim, 7, 0));
        ck_assert_uint_eq(sides[i].rivalry.rival_term, row->loser == i + 1 ? 7 : 0);
    }
}

TEST(a_loser_claims_no_weight)
{
    sides[0].rivalry.rival_term = 7;
    play(&sides[0], 1, "1!", 9);
    ck_assert_uint_eq(sides[0].lineage.weight, 0);
}

static bool has_report(const char *dir, bool is_log_empty)
{
    Ephor__DroppedHistories *list;
    struct errbuf e = {""};
    ck_assert_msg(dropped_file_load(dir, is_log_empty, &list, &e) == ERR_OK, "%s", e.text);
    bool is_found = log_forks_contain(list, 0);
    ephor__dropped_histories__free_unpacked(list, NULL);
    return is_found;
}

TEST(a_report_counts_only_if_the_log_was_dropped, .rows = 2)
{
    char dir[] = "/tmp/ephor-dropped-XXXXXX";
    Ephor__DroppedHistories *list = NULL;
    Ephor__DroppedHistory dropped = EPHOR__DROPPED_HISTORY__INIT;
    struct errbuf e;
    dropped.stake = STAKE_SERVED;
    log_forks_add(&list, &dropped);
    ck_assert(mkdtemp(dir) != NULL && dropped_file_prepare(dir, list, &e) == ERR_OK);
    ephor__dropped_histories__free_unpacked(list, NULL);
    ck_assert_int_eq(has_report(dir, _i == 1), _i);
    ck_assert_int_eq(has_report(dir, _i == 0), _i);
    dropped_file_remove(dir);
    ck_assert_int_eq(rmdir(dir), 0);
}
