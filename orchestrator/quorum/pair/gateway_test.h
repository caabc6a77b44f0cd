/* Tests whether the gateway could break a tie. A gateway that does not answer would cost the
 * addresses when the standby fails, so the pair sets it aside, and has no tie-breaker until it
 * answers both controllers again. */
#ifndef QUORUM_PAIR_GATEWAY_TEST_H
#define QUORUM_PAIR_GATEWAY_TEST_H

#include "orchestrator/proto/ephor.pb-c.h"

#include <stdbool.h>

struct engine_status;
struct quorum;

enum { PROBE_TEST_MS = 5000 };

/* Both rules of the gateway probe it with these. */
bool pair_gateway_has_contact(const struct quorum *q, const struct engine_status *status);
int64_t pair_gateway_late_ms(const struct quorum *q); /* So long without contact starts probes. */
void pair_gateway_send(struct quorum *q, Ephor__LinkProbe *probe);

bool gateway_test_is_due(const struct quorum *q);
void gateway_test_note(struct quorum *q, const Ephor__LinkProbed *probed, bool lacks_beacons);
bool gateway_test_has_failed(const struct quorum *q); /* for so long that it is to be set aside */

/* Returns whether the leader has to exchange Membership.gateway and failed_gateway. */
bool gateway_test_wants_change(const struct quorum *q);

#endif
