/* Before a policy that changes a login is proposed, all connected controllers test it with their
 * own keys (actor/login_test.h), because any of them may be the leader. */
#ifndef QUORUM_POLICY_LOGIN_TESTS_H
#define QUORUM_POLICY_LOGIN_TESTS_H

#include "orchestrator/proto/ephor.pb-c.h"
#include "orchestrator/raft/raft.h"

struct quorum;

typedef void login_tests_then(struct quorum *quorum, const char *refusal); /* "": none */

struct login_tests {        /* of one policy */
    login_tests_then *then; /* NULL: none is running */
    uint64_t sequence;
    int64_t begin_ms;
    struct login_tester {
        uint32_t id;
        bool has_begun;          /* earlier versions do not know the test, and never begin */
    } testers[RAFT_MEMBERS_MAX]; /* that have not answered yet */
    size_t count;
};

/* Returns false if there is nothing to test; otherwise `then` is called later. `with_own`: this
 * controller tests it too, unless the supervisor has already done so with new keys. */
bool login_tests_start(struct quorum *quorum, const ProtobufCBinaryData *policy, bool with_own,
                       login_tests_then *then);
void login_tests_watch(struct quorum *quorum); /* regularly, for the deadlines */

/* From another controller. */
void login_tests_on_request(struct quorum *quorum, uint32_t from, const Ephor__LoginTest *request);
void login_tests_on_result(struct quorum *quorum, uint32_t from, const Ephor__LoginResult *result);

void login_tests_on_actor(struct quorum *quorum, const Ephor__LoginResult *result);

#endif
