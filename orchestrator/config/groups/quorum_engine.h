/* The settings of `quorum` that choose an engine and say how to reach it. */
#ifndef CONFIG_GROUPS_QUORUM_ENGINE_H
#define CONFIG_GROUPS_QUORUM_ENGINE_H

#include "orchestrator/config/config.h"
#include "orchestrator/config/schema/doc.h"

void conf_rules_engine(struct conf_issues *issues, struct conf_doc *doc);

/* How long the engine may need to give up a leader that has failed; 0 with Raft. */
uint32_t conf_engine_delay_ms(const struct conf_doc *doc);

/* The shortest lease that outlasts a change of the leader. */
uint32_t conf_shortest_lease_ms(uint32_t election_ms, uint32_t heartbeat_ms, uint32_t engine_ms);

/* There must be no errors before. */
void conf_build_engine(struct conf_issues *issues, struct conf_doc *doc,
                       struct conf_engine *engine);

#endif
