/* Which followers of a primary are outsiders? The first member is the primary. */
#include "orchestrator/base/followers.h"
#include "orchestrator/base/text.h"
#include "tests/harness/harness.h"

enum { MEMBERS = 3, STEPS_MAX = 4, SETTLED = 2 * FOLLOWER_ROUNDS };

#define SILENT NULL
#define PRIMARY(followers) "address=a1 " followers
/* Debian gives all standbys the same name. */
#define BOTH PRIMARY("follower=main@a2 follower=main@a3")
#define N2 "name=main session=2 address=a2"
#define N3 "name=main session=3 address=b3 address=a3"
#define N3_AGAIN "name=main session=33 address=a3"
#define N3_RENAMED "name=n3 session=33 address=a3"
#define N3_IDLE "address=a3"
#define TRANSLATED PRIMARY("follower=main@t2 follower=main@t3")

struct step {
    int rounds;
    const char *outputs[MEMBERS];
    const char *outsider; /* It is the verdict after the last round; without one, after each. */
};

static const struct {
    const char *name;
    struct step steps[STEPS_MAX];
} cases[] = {
    {"only members", {{SETTLED, {BOTH, N2, N3}, NULL}}},
    {"one more, at once and until it leaves",
     {{1, {BOTH " follower=main@x", N2, N3}, "main@x"}, {1, {BOTH, N2, N3}, NULL}}},
    {"on a member's machine", {{SETTLED, {BOTH " follower=other@a3", N2, N3}, "other@a3"}}},
    {"on the primary's machine", {{1, {BOTH " follower=main@a1", N2, N3}, "main@a1"}}},
    {"an address that begins alike", {{1, {BOTH " follower=main@a", N2, N3}, "main@a"}}},
    {"instead of a member that is down",
     {{1, {BOTH, N2, N3}, NULL},
      {FOLLOWER_ROUNDS, {PRIMARY("follower=main@a2 follower=main@x"), N2, SILENT}, "main@x"}}},
    {"instead of a member that does not replicate",
     {{SETTLED, {PRIMARY("follower=main@a2 follower=main@x"), N2, N3_IDLE}, "main@x"}}},
    {"instead of a member that has not noticed the end of its session",
     {{1, {BOTH, N2, N3}, NULL},
      {SETTLED, {PRIMARY("follower=main@a2 follower=main@x"), N2, N3}, "main@x"}}},
    {"while a member reconnects",
     {{1, {BOTH " follower=main@x", N2, N3}, "main@x"},
      {1, {PRIMARY("follower=main@a2 follower=main@x"), N2, N3_AGAIN}, "main@x"}}},
    {"instead of a member in a cascade",
     {{SETTLED,
       {PRIMARY("follower=main@a2 follower=main@x"), N2 " follower=main@a3", N3},
       "main@x"}}},
    {"on the machine of a member in a cascade",
     {{SETTLED, {PRIMARY("follower=main@a2 follower=x@a3"), N2 " follower=main@a3", N3}, "x@a3"}}},
    {"an archiver on the machine of a member that is down",
     {{1, {BOTH, N2, N3}, NULL},
      {SETTLED, {PRIMARY("follower=main@a3/archiver"), N2, SILENT}, "main@a3/archiver"}}},
    {"behind a standby", {{SETTLED, {BOTH, N2 " follower=main@x", N3}, NULL}}},
    {"members that do not answer",
     {{1, {BOTH, N2, N3}, NULL}, {SETTLED, {BOTH, SILENT, SILENT}, NULL}}},
    {"a member that never has", {{SETTLED, {BOTH, N2, SILENT}, NULL}}},
    {"which accounts for only one",
     {{1, {BOTH, N2, SILENT}, NULL}, {1, {BOTH " follower=x@x", N2, SILENT}, "x@x"}}},
    {"standbys with an earlier script", {{SETTLED, {BOTH, "unapplied=0", ""}, NULL}}},
    {"a primary with an earlier script", {{SETTLED, {"confirming=3", N2, N3}, NULL}}},
    {"a broken session that is still listed",
     {{SETTLED, {TRANSLATED " follower=main@t3", N2, N3}, NULL}}},
    {"also under the former name",
     {{1, {BOTH, N2, N3}, NULL},
      {1, {BOTH " follower=n3@a3", N2, N3}, NULL},
      {SETTLED, {BOTH " follower=n3@a3", N2, N3_RENAMED}, NULL}}},
    {"a member that rejoins and then does not answer",
     {{1, {PRIMARY(""), N2, N3_IDLE}, NULL}, {SETTLED, {BOTH, N2, SILENT}, NULL}}},
    {"members behind NAT",
     {{1, {TRANSLATED, N2, N3_IDLE}, NULL},
      {SETTLED, {TRANSLATED, N2, N3}, NULL},
      {SETTLED, {TRANSLATED, SILENT, N3_IDLE}, NULL}}},
    {"one more behind NAT",
     {{SETTLED, {TRANSLATED, N2, N3}, NULL},
      {1, {TRANSLATED " follower=main@x", N2, N3}, "main@x"},
      {1, {PRIMARY("follower=main@x follower=main@t2 follower=main@t3"), N2, N3}, "main@x"}}},
    {"a member that returns through another proxy, while its broken session is listed",
     {{SETTLED, {PRIMARY("follower=main@a2 follower=n3@t3"), N2, N3_RENAMED}, NULL},
      {SETTLED,
       {PRIMARY("follower=main@a2 follower=n3@t3 follower=n3@t4"), N2,
        "name=n3 session=34 address=a3"},
       NULL},
      {SETTLED,
       {PRIMARY("follower=main@a2 follower=n3@t4 follower=n3@x"), N2,
        "name=n3 session=34 address=a3"},
       "n3@x"}}},
    {"another name instead of a member behind NAT",
     {{SETTLED, {TRANSLATED, N2, N3}, NULL},
      {SETTLED, {PRIMARY("follower=main@t2 follower=x@x"), N2, SILENT}, "x@x"}}},
    {"a member that moves behind NAT and back",
     {{1, {BOTH, N2, N3}, NULL},
      {SETTLED, {PRIMARY("follower=main@a2 follower=main@t3"), N2, N3_AGAIN}, NULL},
      {1, {BOTH, N2, N3}, NULL},
      {SETTLED, {PRIMARY("follower=main@a2 follower=main@x"), N2, SILENT}, "main@x"}}},
    {"a primary that does not answer is no sign of NAT",
     {{SETTLED, {SILENT, N2, N3}, NULL},
      {1, {PRIMARY("follower=main@a2"), N2, N3}, NULL},
      {SETTLED, {PRIMARY("follower=main@a2 follower=main@x"), N2, SILENT}, "main@x"}}},
    {"unique names need no address",
     {{SETTLED, {"name=u1 follower=u2 follower=u3", "name=u2", "name=u3"}, NULL},
      {SETTLED, {"name=u1 follower=u2 follower=u4", "name=u2", SILENT}, "u4"}}},
};

static struct followers all[MEMBERS];

static void read_member(int member, const char *words)
{
    char output[512];
    text_format(output, sizeof(output), "1\n\n%s\n", words == NULL ? "" : words);
    followers_read(&all[member], words == NULL ? NULL : output, member == 0);
}

static const char *play_round(const char *const outputs[MEMBERS])
{
    struct followers *const members[] = {&all[0], &all[1], &all[2]};
    for (int i = 0; i < MEMBERS; i++)
        read_member(i, outputs[i]);
    followers_judge(members, MEMBERS);
    ck_assert(followers_find_outsider(&all[1]) == NULL && followers_find_outsider(&all[2]) == NULL);
    return followers_find_outsider(&all[0]);
}

TEST(a_follower_is_an_outsider_if_no_member_can_be_behind_it, .rows = COUNT_OF(cases))
{
    memset(all, 0, sizeof(all));
    for (int i = 0; i < STEPS_MAX; i++) {
        const struct step *step = &cases[_i].steps[i];
        const char *wanted = step->outsider == NULL ? "" : step->outsider;
        for (int left = step->rounds; left-- > 0;) {
            const char *found = play_round(step->outputs);
            found = found == NULL ? "" : found;
            ck_assert_msg(strcmp(found, wanted) == 0 || (left > 0 && wanted[0] != '\0'),
                          "%s, step %d: '%s'", cases[_i].name, i + 1, found);
        }
    }
}

TEST(a_known_outsider_counts_before_the_round_has_ended)
{
    memset(all, 0, sizeof(all));
    play_round((const char *[]){BOTH " follower=main@x", N2, N3});
    read_member(0, SILENT);
    read_member(0, BOTH " follower=main@x");
    ck_assert_pstr_eq(followers_find_outsider(&all[0]), "main@x");
}

TEST(a_removed_member_becomes_an_outsider)
{
    memset(all, 0, sizeof(all));
    play_round((const char *[]){BOTH, N2, N3});
    followers_forget_proofs(&all[0]);
    followers_judge((struct followers *[]){&all[0], &all[1]}, 2);
    ck_assert_pstr_eq(followers_find_outsider(&all[0]), "main@a3");
}
