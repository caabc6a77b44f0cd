/* When and how the link is probed, for both rules of the gateway. */
#include "orchestrator/proto/envelope.h"
#include "orchestrator/quorum/pair/pair.h"
#include "orchestrator/quorum/quorum.h"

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

bool pair_gateway_is_test_due(const struct quorum *q)
{
    return q->pair.probed_ms == 0 || now_mono_ms() - q->pair.probed_ms >= PROBE_TEST_MS;
}

void pair_gateway_send(struct quorum *q, Ephor__LinkProbe *probe)
{
    probe->gateway = engine_members(q->engine)->gateway;
    probe->wait_ms = (uint32_t)q->fresh_ms / 4;
    link_send(q->checkers[0].link, MESSAGE_OF(LINK_PROBE, link_probe, probe), -1);
    q->pair.probed_ms = q->checkers[0].link == NULL ? 0 : now_mono_ms();
}
