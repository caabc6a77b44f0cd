# Floor 4: the quorum process.
noinst_LIBRARIES += libquorum.a
libquorum_a_SOURCES = \
	orchestrator/quorum/catch_up.c orchestrator/quorum/catch_up.h \
	orchestrator/quorum/clock_health.c orchestrator/quorum/clock_health.h \
	orchestrator/quorum/gap_meter.c orchestrator/quorum/gap_meter.h \
	orchestrator/quorum/connectivity.c orchestrator/quorum/connectivity.h \
	orchestrator/quorum/connectivity_report.c orchestrator/quorum/connectivity_report.h \
	orchestrator/quorum/fast_timing.c orchestrator/quorum/fast_timing.h \
	orchestrator/quorum/freeze.c orchestrator/quorum/freeze.h \
	orchestrator/quorum/outage_watch.c orchestrator/quorum/outage_watch.h \
	orchestrator/quorum/leader_change.c orchestrator/quorum/leader_change.h \
	orchestrator/quorum/leader_handover.c orchestrator/quorum/leader_handover.h \
	orchestrator/quorum/linearizable_reads.c orchestrator/quorum/linearizable_reads.h \
	orchestrator/quorum/orderly_stop.c orchestrator/quorum/orderly_stop.h \
	orchestrator/quorum/proposals.c orchestrator/quorum/proposals.h \
	orchestrator/quorum/quorum.c orchestrator/quorum/quorum.h \
	orchestrator/quorum/quorum_main.c \
	orchestrator/quorum/plan_work.c orchestrator/quorum/plan_work.h \
	orchestrator/quorum/roll_work.c orchestrator/quorum/roll_work.h \
	orchestrator/quorum/members/certificate.c orchestrator/quorum/members/certificate.h \
	orchestrator/quorum/members/cluster.c orchestrator/quorum/members/cluster.h \
	orchestrator/quorum/members/tokens.c orchestrator/quorum/members/tokens.h \
	orchestrator/quorum/members/token_sharing.c orchestrator/quorum/members/token_sharing.h \
	orchestrator/quorum/members/self_test.c orchestrator/quorum/members/self_test.h \
	orchestrator/quorum/members/votes.c orchestrator/quorum/members/votes.h \
	orchestrator/quorum/pair/resignation.c orchestrator/quorum/pair/resignation.h \
	orchestrator/quorum/members/cluster_feed.c \
	orchestrator/quorum/members/cluster_links.c \
	orchestrator/quorum/members/cluster_members.c \
	orchestrator/quorum/members/cluster_talk.c \
	orchestrator/quorum/members/engine_request.c orchestrator/quorum/members/engine_request.h \
	orchestrator/quorum/members/observer_census.c orchestrator/quorum/members/observer_census.h \
	orchestrator/quorum/members/observers.c orchestrator/quorum/members/observers.h \
	orchestrator/quorum/members/presence.c orchestrator/quorum/members/presence.h \
	orchestrator/quorum/members/registry_work.c orchestrator/quorum/members/registry_work.h \
	orchestrator/quorum/members/saved_controllers.c orchestrator/quorum/members/saved_controllers.h \
	orchestrator/quorum/mesh/mesh.c orchestrator/quorum/mesh/mesh.h \
	orchestrator/quorum/mesh/mesh_accept.c orchestrator/quorum/mesh/mesh_accept.h \
	orchestrator/quorum/mesh/mesh_probe.c orchestrator/quorum/mesh/mesh_probe.h \
	orchestrator/quorum/mesh/mesh_connect.c orchestrator/quorum/mesh/mesh_connect.h \
	orchestrator/quorum/mesh/mesh_peer.c orchestrator/quorum/mesh/mesh_peer.h \
	orchestrator/quorum/observer/observer.c orchestrator/quorum/observer/observer.h \
	orchestrator/quorum/observer/observer_checks.c orchestrator/quorum/observer/observer_checks.h \
	orchestrator/quorum/observer/observer_feeds.c orchestrator/quorum/observer/observer_feeds.h \
	orchestrator/quorum/observer/observer_peers.c orchestrator/quorum/observer/observer_peers.h \
	orchestrator/quorum/observer/observer_process.c orchestrator/quorum/observer/observer_process.h \
	orchestrator/quorum/observer/observer_state.h \
	orchestrator/quorum/pair/beacon_rule.c orchestrator/quorum/pair/beacon_rule.h \
	orchestrator/quorum/pair/pair_beacons.c orchestrator/quorum/pair/pair_beacons.h \
	orchestrator/quorum/pair/gateway_test.c orchestrator/quorum/pair/gateway_test.h \
	orchestrator/quorum/pair/give_way.c orchestrator/quorum/pair/give_way.h \
	orchestrator/quorum/pair/gateway_rule.c orchestrator/quorum/pair/gateway_rule.h \
	orchestrator/quorum/pair/pair.c orchestrator/quorum/pair/pair.h \
	orchestrator/quorum/pair/pair_fence.c \
	orchestrator/quorum/pair/pair_gateway.c orchestrator/quorum/pair/pair_role.c \
	orchestrator/quorum/pair/abandon.c orchestrator/quorum/pair/history_facts.c \
	orchestrator/quorum/pair/dropped_file.c orchestrator/quorum/pair/dropped_file.h \
	orchestrator/quorum/pair/takeover.c \
	orchestrator/quorum/pair/repair_file.c orchestrator/quorum/pair/repair_file.h \
	orchestrator/quorum/pair/repair_log.c orchestrator/quorum/pair/repair_log.h \
	orchestrator/quorum/pair/repair_rule.c orchestrator/quorum/pair/repair_rule.h \
	orchestrator/quorum/pair/repairs.c orchestrator/quorum/pair/repairs.h \
	orchestrator/quorum/peers/message_permissions.c orchestrator/quorum/peers/message_permissions.h \
	orchestrator/quorum/peers/passive.c orchestrator/quorum/peers/passive.h \
	orchestrator/quorum/peers/peers.c orchestrator/quorum/peers/peers.h \
	orchestrator/quorum/peers/peers_feeds.c orchestrator/quorum/peers/peers_lead.c \
	orchestrator/quorum/peers/peers_orders.c \
	orchestrator/quorum/peers/relay.c orchestrator/quorum/peers/relay.h \
	orchestrator/quorum/peers/replies.c orchestrator/quorum/peers/replies.h \
	orchestrator/quorum/peers/retired.c orchestrator/quorum/peers/retired.h \
	orchestrator/quorum/policy/forwarded_policy.c orchestrator/quorum/policy/forwarded_policy.h \
	orchestrator/quorum/policy/file_base.c orchestrator/quorum/policy/file_base.h \
	orchestrator/quorum/policy/file_sharing.c orchestrator/quorum/policy/file_sharing.h \
	orchestrator/quorum/policy/file_survey.c orchestrator/quorum/policy/file_survey.h \
	orchestrator/quorum/policy/undone_changes.c orchestrator/quorum/policy/undone_changes.h \
	orchestrator/quorum/policy/login_tests.c orchestrator/quorum/policy/login_tests.h \
	orchestrator/quorum/policy/new_features.c orchestrator/quorum/policy/new_features.h \
	orchestrator/quorum/policy/policy_proposals.c orchestrator/quorum/policy/policy_proposals.h
libquorum_a_CPPFLAGS = $(AM_CPPFLAGS)
