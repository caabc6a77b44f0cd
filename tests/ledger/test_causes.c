/* What follows from the rule that begins a move. The rules of all releases read these answers, so
 * a changed row changes what a stored log means. */
#include "orchestrator/core/ledger/causes.h"
#include "tests/harness/harness.h"

enum { LISTED_MAX = 12 };

/* RULE_NONE ends a list. */
static bool is_listed(const enum rule rules[LISTED_MAX], enum rule rule)
{
    for (int i = 0; i < LISTED_MAX && rules[i] != RULE_NONE; i++)
        if (rules[i] == rule)
            return true;
    return false;
}

static const enum rule failures[LISTED_MAX] = {RULE_MOVE, RULE_OUT_OF_REACH};
static const enum rule forced[LISTED_MAX] = {RULE_PLACE,       RULE_DRAIN,      RULE_DENIED,
                                             RULE_PROVIDER,    RULE_ORDERED,    RULE_RESTART_FIRST,
                                             RULE_PROBE_FIRST, RULE_ROLE_LEASE, RULE_DEPENDENCY,
                                             RULE_STOPPED,     RULE_REDEFINED,  RULE_DRAIN_UNDONE};

TEST(each_rule_has_its_urgency, .rows = RULE_COUNT)
{
    enum rule rule = (enum rule)_i;
    enum move_urgency other = is_listed(forced, rule) ? MOVE_FORCED : MOVE_PLANNED;
    ck_assert_int_eq(cause_urgency(rule), is_listed(failures, rule) ? MOVE_FAILURE : other);
}

static const struct {
    enum move_trait trait;
    enum rule rules[LISTED_MAX];
} traits[] = {
    {MOVE_MAY_STAY,
     {RULE_OPERATOR, RULE_DRAIN, RULE_FAILBACK, RULE_SITE_RETURN, RULE_BETTER_MEMBER,
      RULE_REBALANCE, RULE_TOGETHER}},
    {MOVE_HANDS_OVER, {RULE_DRAIN, RULE_FAILBACK, RULE_SITE_RETURN, RULE_BETTER_MEMBER}},
    {MOVE_IS_PINNED,
     {RULE_FAILBACK, RULE_SITE_RETURN, RULE_BETTER_MEMBER, RULE_PROVIDER, RULE_DRAIN_UNDONE}},
    {MOVE_IS_TRIAL, {RULE_BETTER_MEMBER, RULE_ADDRESS_CHECK, RULE_UNANNOUNCED}},
    {MOVE_BLAMES_NODE,
     {RULE_MOVE, RULE_OUT_OF_REACH, RULE_DENIED, RULE_BETTER_MEMBER, RULE_ADDRESS_CHECK,
      RULE_UNANNOUNCED}},
    {MOVE_KEEPS_SITE,
     {RULE_MOVE, RULE_OUT_OF_REACH, RULE_DENIED, RULE_BETTER_MEMBER, RULE_ADDRESS_CHECK,
      RULE_UNANNOUNCED, RULE_PLACE, RULE_FAILBACK}},
    {MOVE_HAS_NO_NODE, {RULE_OUT_OF_REACH, RULE_PLACE}},
    {MOVE_IS_UPGRADE, {RULE_FAILBACK, RULE_BETTER_MEMBER}},
    {MOVE_IGNORES_NEAR, {RULE_DENIED}},
    {MOVE_ENDS_RETURN, {RULE_OPERATOR, RULE_SITE_RETURN}},
    {MOVE_IS_ROUTINE, {RULE_OPERATOR, RULE_FAILBACK, RULE_DRAIN}},
    {MOVE_MAY_REPEAT, {RULE_MOVE}},
    {MOVE_JOINS_GROUP, {RULE_TOGETHER, RULE_DRAIN_UNDONE}},
};

TEST(only_the_listed_rules_have_a_trait, .rows = COUNT_OF(traits))
{
    for (enum rule rule = RULE_NONE; rule < RULE_COUNT; rule++)
        ck_assert_msg(cause_has(rule, traits[_i].trait) == is_listed(traits[_i].rules, rule),
                      "rule %d differs", rule);
}
