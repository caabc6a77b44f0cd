/* The real notifier on the stage's policy, in virtual time. The pager is notified after AFTER_S and
 * the boss after ESCALATION_S. Messages arrive, and proposals are committed, within a second. */
#ifndef TESTS_PROBLEMS_ON_CALL_H
#define TESTS_PROBLEMS_ON_CALL_H

#include "orchestrator/proto/envelope.h"
#include "orchestrator/status/notify/notice_text.h"
#include "orchestrator/status/view/findings.h"
#include "tests/harness/harness.h"
#include "tests/unit/feed_fixture.h"

#define TEXT(literal) ((char *)(uintptr_t)(literal))
#define ASSERT_CONTAINS(text, part) ck_assert_msg(strstr(text, part) != NULL, "%s", text)

enum { WEB_ON_N1, WEB_ON_N2, BATCH_ON_N2, BATCH_ON_N3, PING_OF_N1, ADDRESS };
enum { AFTER_S = 10, NOTIFIED_S = AFTER_S + 15, ESCALATION_S = 60 };

struct inbox {
    int problems, recoveries, attempts;
    bool is_broken;
    bool is_silent;                                   /* It gets messages, but does not answer. */
    char title[TITLE_SIZE], details[2048], link[384]; /* of the last message */
    char news[2048];             /* the title and details of the last message about a new problem */
    int acknowledgements, pages; /* A page is a message whose incident was not open. */
    char missed[2048]; /* the details of the last message about one that may not have arrived */
    int open_count;
    char open[16][NOTICE_KEY_SIZE];
    uint64_t delivery; /* It is on its way, unless this is 0. */
};

extern struct play play;
extern struct inbox pager, boss;

/* A test may change the policy before it begins. Only "web" acts; "batch" is observed. */
Ephor__Policy *on_call_policy(void);
void on_call_begin(void);
void on_call_end(void);

void pass_seconds(int seconds);
void restore_from_snapshot(void);
void replace_notifier(void); /* Only the snapshot remains, as for a new leader. */
void confirm_link(const struct inbox *inbox);

/* Returns whether the log has accepted it. */
bool ask_silence(Ephor__SilenceKind kind, const char *object, int64_t for_ms);

Ephor__OpinionChange opinion_of(uint32_t check, enum state state, Ephor__Cause cause);
void report_opinion(Ephor__OpinionChange *change);
void report_failure(uint32_t check, Ephor__Cause cause);
void report_expiry(uint32_t check); /* Its certificate is critical, and its target serves. */

static inline struct core *played_core(void)
{
    return play.feed.machine.core;
}

#endif
