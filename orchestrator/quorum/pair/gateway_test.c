#include "orchestrator/quorum/pair/gateway_test.h"

#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/consensus/roster.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/quorum/quorum.h"

#include <string.h>

enum {
    RETEST_MS = 1000,
    FAILED_MS = 10000, /* A backup router, or a spanning tree that is rapid, takes less. */
};

/* A controller that has yet to apply an entry of this term may have missed a takeover. */
bool pair_gateway_has_contact(const struct quorum *q, const struct engine_status *status)
{
    return now_mono_ms() - status->proven_ms < q->fresh_ms && q->machine.term == status->term;
}

/* The silence counts from the first probe, so one missed heartbeat starts the probes. */
int64_t pair_gateway_late_ms(const struct quorum *q)
{
    int64_t missed_ms = 3 * q->heartbeat_ms / 2;
    return missed_ms < q->fresh_ms / 3 ? missed_ms : q->fresh_ms / 3;
}

void pair_gateway_send(struct quorum *q, Ephor__LinkProbe *probe)
{
    const Ephor__ClusterMember *partner = roster_partner(engine_members(q->engine), q->controller);
    char peer[TEXT_SIZE] = "";
    if (partner != NULL)
        text_split_port(partner->address, peer, sizeof(peer), &(uint16_t){0});
    probe->peer = peer;
    probe->gateway = roster_gateway(engine_members(q->engine));
    probe->wait_ms = (uint32_t)q->fresh_ms / 4;
    link_send(q->checkers[0].link, MESSAGE_OF(LINK_PROBE, link_probe, probe), -1);
    probe->peer = NULL;
    q->pair.probed_ms = q->checkers[0].link == NULL ? 0 : now_mono_ms();
}

bool gateway_test_is_due(const struct quorum *q)
{
    return q->pair.probed_ms == 0 || now_mono_ms() - q->pair.probed_ms >=
                                         (q->pair.silent_ms != 0 ? RETEST_MS : PROBE_TEST_MS);
}

void gateway_test_note(struct quorum *q, const Ephor__LinkProbed *probed, bool lacks_beacons)
{
    struct pair *pair = &q->pair;
    const Ephor__Membership *m = engine_members(q->engine);
    bool is_aside = m->failed_gateway[0] != '\0';
    char problem[TEXT_SIZE], warning[LINE_SIZE] = "";
    text_sanitize(problem, sizeof(problem), probed->problem, strlen(probed->problem));
    if (problem[0] == '\0' && (!probed->gateway_answers || is_aside))
        text_format(problem, sizeof(problem), "%s does not answer%s", roster_gateway(m),
                    probed->gateway_answers ? " the other controller" : "");
    const char *effect = is_aside ? "the loss of the active machine needs a person"
                                  : "addresses expire if either machine fails";
    if (problem[0] == '\0' && lacks_beacons) {
        text_copy(problem, sizeof(problem),
                  "the network drops the beacons of the other controller; set it with --strict");
        effect = "both machines serve if they lose contact";
    }
    if (problem[0] != '\0' && pair->problem[0] != '\0') /* One lost answer is no problem. */
        text_format(warning, sizeof(warning), "the tie-breaker does not work, so %s: %s", effect,
                    problem);
    if (warning[0] != '\0' && pair->warning[0] == '\0')
        log_warning("pair", "%s", warning);
    text_copy(pair->warning, sizeof(pair->warning), warning);
    text_copy(pair->problem, sizeof(pair->problem), problem);
    if (probed->gateway_answers || pair->silent_ms == 0 || pair->is_leaderless)
        pair->silent_ms = probed->gateway_answers ? 0 : probed->asked_ms;
}

/* A controller that has just started knows nothing against the present choice. */
bool gateway_test_has_failed(const struct quorum *q)
{
    if (engine_members(q->engine)->failed_gateway[0] != '\0')
        return q->pair.silent_ms != 0 || q->pair.problem[0] == '\0';
    return q->pair.silent_ms != 0 && now_mono_ms() - q->pair.silent_ms >= FAILED_MS;
}

bool gateway_test_wants_change(const struct quorum *q)
{
    const Ephor__Membership *m = engine_members(q->engine);
    const Ephor__ClusterMember *partner = roster_partner(m, q->controller);
    if (partner == NULL || roster_voters(m) != 2)
        return m->failed_gateway[0] != '\0' && roster_voters(m) > 2;
    const struct self_test *other = &q->self_tests.by_seat[partner->seat];
    if (other->result == NULL || now_mono_ms() - other->received_ms > PROBE_TEST_MS + RETEST_MS)
        return false;
    bool has_failed = gateway_test_has_failed(q) || other->result->lacks_gateway;
    return has_failed ? m->uses_beacons && q->machine.core->rules >= RULES_PLANNER
                      : m->failed_gateway[0] != '\0';
}
