#include "orchestrator/quorum/policy/forwarded_policy.h"

#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/quorum.h"

bool forwarded_policy_is_good(struct quorum *q, uint32_t from, const Ephor__Fact *fact)
{
    char refusal[LINE_SIZE] = "";
    if (fact->body_case != EPHOR__FACT__BODY_POLICY ||
        machine_may_adopt(&q->machine, fact->policy, refusal))
        return true;
    Ephor__Talk talk = EPHOR__TALK__INIT;
    Ephor__ForwardRefused refused = EPHOR__FORWARD_REFUSED__INIT;
    refused.run = fact->run;
    refused.sequence = fact->sequence;
    refused.text = refusal;
    talk.body_case = EPHOR__TALK__BODY_FORWARD_REFUSED;
    talk.forward_refused = &refused;
    cluster_talk(q, from, &talk);
    return false;
}
