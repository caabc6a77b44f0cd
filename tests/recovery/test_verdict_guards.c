/* QUORUM-ACTS: how many of three controllers have to agree before a service moves. */
#include "tests/harness/harness.h"
#include "tests/unit/core_fixture.h"

/* A controller finds the check [O]K, [W]arning, [C]ritical or [U]nknown. With a small letter only
 * its newest result says so, and its opinion is still OK. */
static const struct vote {
    const char *opinions;
    enum state verdict;
    enum agree agree;
    uint16_t agree_count, fall;
} votes[] = {
    {"OOC", STATE_OK, .agree = AGREE_MAJORITY},
    {"OCC", STATE_CRITICAL, .agree = AGREE_MAJORITY},
    {"OWC", STATE_WARNING, .agree = AGREE_MAJORITY},
    {"OUC", STATE_UNKNOWN, .agree = AGREE_MAJORITY},
    {"UUC", STATE_UNKNOWN, .agree = AGREE_MAJORITY},
    {"OOC", STATE_CRITICAL, .agree = AGREE_ANY},
    {"OCC", STATE_UNKNOWN, .agree = AGREE_ALL},
    {"UCC", STATE_CRITICAL, .agree = AGREE_ALL},
    {"UUU", STATE_UNKNOWN, .agree = AGREE_ALL},
    {"UCC", STATE_UNKNOWN, AGREE_NUMBER, .agree_count = 3},
    {"CCC", STATE_CRITICAL, AGREE_NUMBER, .agree_count = 3},
    {"Occ", STATE_CRITICAL, .fall = 2},
    {"Occ", STATE_OK, .fall = 3},
    {"ccc", STATE_CRITICAL, .fall = 3},
    {"UOc", STATE_OK, .fall = 2},
    {"Uww", STATE_WARNING, .fall = 2},
};

static enum state state_of(char letter)
{
    return strchr("Cc", letter)   ? STATE_CRITICAL
           : strchr("Ww", letter) ? STATE_WARNING
           : letter == 'O'        ? STATE_OK
                                  : STATE_UNKNOWN;
}

TEST(a_service_moves_only_after_an_agreed_failure, .rows = COUNT_OF(votes))
{
    const struct vote *row = &votes[_i];
    struct draft draft = draft_pair();
    struct bench b;
    bench_open(&b, &draft);
    bench_settle(&b);
    struct check *check = core_check(b.core, 0);
    check->agree = (uint8_t)row->agree;
    check->agree_count = row->agree_count;
    check->confirm = true;
    check->fall = row->fall;
    bench_say(&b, 2, 0, STATE_OK);
    bench_say(&b, 3, 0, STATE_OK);
    for (uint32_t seat = 1; seat <= 3; seat++) {
        char letter = row->opinions[seat - 1];
        if (strchr("cw", letter))
            bench_doubt(&b, seat, 0, STATE_OK, state_of(letter), 1);
        else
            bench_say(&b, seat, 0, state_of(letter));
    }
    ck_assert_int_eq(check->verdict, row->verdict);
    ck_assert_int_eq(bench_order(&b, ORDER_RELEASE, "n1") != 0, row->verdict == STATE_CRITICAL);
    bench_close(&b);
}
