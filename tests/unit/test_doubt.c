/* Self-doubt: when a controller does not believe its own eyes. */
#include "orchestrator/core/verdicts/self_doubt.h"
#include "tests/harness/harness.h"

#include <string.h>

TEST(test_doubt)
{
    static const struct {
        const char *what;
        struct outward outward;
        bool sees;
    } rows[] = {
        {"all is well", {3, 0, 1, 1, 2, 2}, true},
        {"nothing is known", {0, 0, 0, 0, 0, 0}, true},
        {"one of three nodes", {3, 1, 1, 1, 2, 2}, true},
        {"one of three, no canary", {3, 1, 1, 0, 2, 2}, true},
        {"all nodes, a canary vouches", {3, 3, 2, 1, 0, 0}, true},
        {"all nodes, no canary", {3, 3, 2, 0, 2, 2}, false},
        {"half of the nodes, no canary", {2, 1, 1, 0, 2, 2}, false},
        {"the only node, no canary", {1, 1, 1, 0, 2, 2}, false},
        {"the only node", {1, 1, 0, 0, 0, 0}, true},
        {"half of the nodes, alone", {2, 1, 0, 0, 0, 0}, true},
        {"all nodes, alone", {2, 2, 0, 0, 0, 0}, false},
        {"all nodes, peers vouch", {2, 2, 0, 0, 2, 1}, true},
        {"all nodes, no peer either", {2, 2, 0, 0, 4, 1}, false},
        {"no canary, but the nodes answer", {3, 0, 1, 0, 2, 0}, true},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        char reason[TEXT_SIZE];
        ck_assert_msg(self_doubt_can_see(&rows[i].outward, reason) == rows[i].sees, "%s: %s",
                      rows[i].what, reason);
        ck_assert_msg((reason[0] == '\0') == rows[i].sees, "%s: %s", rows[i].what, reason);
    }
}

TEST(test_a_lone_leader)
{
    static const struct {
        const char *what;
        struct outward outward;
        struct lone_leader leader;
        bool sees;
    } rows[] = {
        {"the canary is lost too", {.canaries = 1}, {0, 1, true}, false},
        {"whatever the engine says", {.canaries = 1}, {0, 1, false}, false},
        {"the canary answers", {.canaries = 1, .canaries_up = 1}, {0, 1, true}, true},
        {"another node answers", {.canaries = 1}, {1, 1, true}, true},
        {"no node is lost", {.canaries = 1}, {0, 0, true}, true},
        {"no canary, and the other controller runs", {.canaries = 0}, {0, 1, true}, false},
        {"no canary, and the other controller is dead", {.canaries = 0}, {0, 1, false}, true},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        char reason[TEXT_SIZE];
        ck_assert_msg(self_doubt_can_lead(&rows[i].outward, &rows[i].leader, reason) ==
                          rows[i].sees,
                      "%s: %s", rows[i].what, reason);
    }
}
