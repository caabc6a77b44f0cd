# The exceptions to the invariants, for all judges.
check_LIBRARIES += libexceptions.a
libexceptions_a_SOURCES = tests/sim/exceptions.c tests/sim/exceptions.h
FAST_TESTS += tests/sim/test_exceptions.py

# The simulator with everything in the loop: the product's processes over the simulator of the
# consensus core, with nodes, services and paths. See whole.h.
WHOLE_WORLD = \
	tests/sim/whole.h tests/sim/whole_accidents.c tests/sim/whole_channel.c tests/sim/whole_check.c tests/sim/whole_check.h \
	tests/sim/whole_checker.c tests/sim/whole_cluster.c tests/sim/whole_command.c \
	tests/sim/whole_controller.c tests/sim/whole_data_check.c tests/sim/whole_database.c \
	tests/sim/whole_database.h tests/sim/whole_drills.c tests/sim/whole_machines.c \
	tests/sim/whole_operator.c tests/sim/whole_roll.c tests/sim/whole_scenario.c \
	tests/sim/whole_engine.c tests/sim/whole_faults.c tests/sim/whole_node.c \
	tests/sim/whole_policy.c tests/sim/whole_programs.c \
	tests/sim/whole_outages.c \
	tests/sim/whole_provider.c tests/sim/whole_step.c tests/sim/whole_step.h tests/sim/whole_sys.c \
	tests/sim/kernel.c tests/sim/kernel.h tests/sim/whole_crowd.c tests/sim/whole_holder.c \
	tests/sim/whole_ports.c tests/sim/whole_ports.h tests/sim/whole_promises.c \
	tests/sim/whole_cost.c tests/sim/whole_pair.c tests/sim/whole_traps.c \
	tests/sim/whole_members.c tests/sim/whole_neighbours.c tests/sim/whole_pair.h \
	tests/sim/whole_discovery.c tests/sim/whole_discovery.h \
	tests/sim/whole_sites.c tests/sim/whole_sites.h tests/sim/whole_cuts.c tests/sim/whole_takeover.c \
	tests/sim/whole_clients.c tests/sim/whole_health.c tests/sim/whole_health.h \
	tests/sim/whole_repairs.c tests/sim/whole_repairs.h \
	tests/sim/whole_receiver.c tests/sim/whole_situations.c \
	tests/sim/whole_forks.c tests/sim/whole_forks.h tests/sim/whole_forks_check.c tests/sim/whole_files.c \
	tests/sim/whole_switching.c tests/sim/whole_switching.h \
	tests/sim/whole_isolation.c tests/sim/whole_isolation.h tests/sim/whole_isolation_check.c tests/sim/whole_warden.c \
	tests/sim/whole_votes.c tests/sim/whole_votes.h \
	tests/sim/whole_model.h tests/sim/whole_staged.c \
	tests/sim/whole_verdict.c tests/sim/whole_world.c \
	orchestrator/core/rules/rules.c
# What is the product's own. The links between controllers are played instead.
WHOLE_PRODUCT = \
	orchestrator/actor/actor.c orchestrator/actor/agent_roles.c orchestrator/actor/announce_address.c \
	orchestrator/actor/node_links.c \
	orchestrator/actor/beat.c orchestrator/actor/node_logins.c orchestrator/actor/delegation.c \
	orchestrator/actor/agent_scores.c orchestrator/actor/commands.c orchestrator/actor/program_result.c \
	orchestrator/actor/remote_check_node.c orchestrator/actor/remote_checks.c \
	orchestrator/actor/lease_channel.c orchestrator/actor/lease_reply.c orchestrator/actor/lease_sender.c \
	orchestrator/actor/lease_promises.c orchestrator/actor/lease_ports.c \
	orchestrator/actor/lease_expiry.c orchestrator/actor/lease_short.c orchestrator/quorum/fast_timing.c \
	orchestrator/actor/node.c orchestrator/actor/node_clocks.c orchestrator/actor/node_reach.c \
	orchestrator/actor/node_session.c orchestrator/actor/node_standing.c orchestrator/actor/outbox.c \
	orchestrator/actor/node_orders.c \
	orchestrator/actor/pending_orders.c orchestrator/actor/state.c \
	orchestrator/actor/upkeep.c \
	orchestrator/actor/positions.c orchestrator/actor/identity.c orchestrator/actor/login_test.c \
	orchestrator/actor/login_attempt.c orchestrator/sys/ssh/known_index.c orchestrator/sys/ssh/known_hosts.c \
	orchestrator/actor/providers/provider_call.c orchestrator/actor/providers/provider_reply.c orchestrator/actor/providers/provider_validation.c \
	orchestrator/actor/providers/providers.c \
	orchestrator/actor/member_warnings.c orchestrator/actor/node_repairs.c \
	orchestrator/actor/readiness.c orchestrator/actor/probes.c orchestrator/actor/verify.c orchestrator/actor/roll_commands.c \
	orchestrator/quorum/peers/message_permissions.c orchestrator/quorum/clock_health.c orchestrator/quorum/policy/new_features.c orchestrator/quorum/policy/policy_proposals.c orchestrator/quorum/peers/peers.c orchestrator/quorum/peers/replies.c \
	orchestrator/quorum/peers/peers_feeds.c orchestrator/quorum/peers/peers_lead.c \
	orchestrator/quorum/peers/peers_orders.c orchestrator/quorum/policy/forwarded_policy.c \
	orchestrator/quorum/leader_change.c orchestrator/quorum/connectivity_report.c \
	orchestrator/quorum/pair/gateway_rule.c orchestrator/quorum/pair/pair.c orchestrator/quorum/pair/pair_gateway.c \
	orchestrator/quorum/pair/abandon.c orchestrator/quorum/pair/history_facts.c orchestrator/consensus/lineage.c \
	orchestrator/quorum/pair/takeover.c orchestrator/quorum/members/cluster.c orchestrator/consensus/roster.c \
	orchestrator/quorum/pair/gateway_test.c orchestrator/quorum/pair/give_way.c \
	orchestrator/quorum/pair/beacon_rule.c orchestrator/quorum/pair/pair_beacons.c \
	orchestrator/checker/link_probe.c orchestrator/sys/net/neighbour_packet.c \
	orchestrator/quorum/pair/pair_fence.c \
	orchestrator/quorum/leader_handover.c orchestrator/quorum/members/presence.c orchestrator/quorum/proposals.c \
	orchestrator/quorum/peers/passive.c orchestrator/quorum/quorum.c orchestrator/quorum/linearizable_reads.c orchestrator/quorum/peers/retired.c \
	orchestrator/quorum/policy/file_base.c orchestrator/quorum/policy/file_sharing.c orchestrator/quorum/policy/file_survey.c orchestrator/quorum/policy/undone_changes.c \
	orchestrator/quorum/connectivity.c orchestrator/quorum/policy/login_tests.c orchestrator/quorum/roll_work.c orchestrator/quorum/plan_work.c \
	orchestrator/checker/job_trends.c orchestrator/quorum/orderly_stop.c orchestrator/quorum/gap_meter.c \
	orchestrator/checker/job_hours.c orchestrator/checker/job_results.c \
	orchestrator/checker/job_duty.c orchestrator/checker/job_relay.c \
	orchestrator/checker/job_standby.c orchestrator/quorum/peers/relay.c \
	orchestrator/checker/job_verdicts.c orchestrator/quorum/catch_up.c \
	orchestrator/checker/job_window.c \
	orchestrator/quorum/members/votes.c orchestrator/quorum/pair/resignation.c \
	orchestrator/checker/jobs.c \
	orchestrator/quorum/pair/repair_log.c orchestrator/quorum/pair/repair_rule.c orchestrator/quorum/pair/repairs.c \
	orchestrator/checker/jobs_failed.c \
	orchestrator/checker/job_items.c \
	orchestrator/checker/job_opinion.c \
	orchestrator/checker/job.c orchestrator/checker/jobs_adopt.c orchestrator/checker/jobs_passive.c \
	orchestrator/checker/urgency.c orchestrator/checker/shared_checks.c orchestrator/checker/reporter.c orchestrator/checker/schedule.c checks/cause.c checks/check_ops.c checks/range.c checks/perfdata.c checks/plugin_output.c \
	orchestrator/sys/results.c
WHOLE_CPPFLAGS = $(RAFT_SIM_CPPFLAGS)
WHOLE_CFLAGS = $(AM_CFLAGS) $(PROTOBUF_C_CFLAGS) $(XXHASH_CFLAGS) -O2
WHOLE_LIBS = libexceptions.a libstatus.a libraftsim.a libholder.a $(NETTLE_LIBS) $(SSL_LIBS) libmachine.a libproto.a libcore.a libbase.a \
	$(JANSSON_LIBS) $(PROTOBUF_C_LIBS) $(XXHASH_LIBS)

check_LIBRARIES += libwhole.a
# A cluster is founded by one controller, which follows the newest rules at once.
libwhole_a_CPPFLAGS = $(WHOLE_CPPFLAGS) -DCORE_RULES_FIRST=CORE_RULES_MAX
libwhole_a_CFLAGS = $(WHOLE_CFLAGS)
libwhole_a_SOURCES = $(WHOLE_WORLD) $(WHOLE_PRODUCT)

check_PROGRAMS += whole
whole_SOURCES = tests/raft/sim.c
whole_CPPFLAGS = $(WHOLE_CPPFLAGS)
whole_CFLAGS = $(WHOLE_CFLAGS)
whole_LDADD = libwhole.a $(WHOLE_LIBS)

check_PROGRAMS += whole_rules_16
whole_rules_16_SOURCES = $(whole_SOURCES) orchestrator/core/rules/rules.c
whole_rules_16_CPPFLAGS = $(libwhole_a_CPPFLAGS) -DCORE_RULES_MAX=16
whole_rules_16_LDADD = $(whole_LDADD)

VIRTUAL_TESTS += tests/sim/whole-rules-16.sh
VIRTUAL_TESTS += tests/sim/whole-1.sh tests/sim/whole-2.sh tests/sim/whole-3.sh tests/sim/whole-5.sh

# SEEDS=n of each scenario, with one, two, three and five controllers; pairs have only two. FIRST=s
# begins elsewhere, and SCENARIOS="rolls drills" runs only those; "crowd", whose seeds take longer,
# runs only then.
.PHONY: check-whole
check-whole: whole
	@for s in $${SCENARIOS:-general rolls databases gray health switching detach role_lease drills traps providers removal promises sites cuts discovery pair fenced_pair forks}; do for n in 1 2 3 5; do \
	  case $$s in *pair | forks) test $$n = 2 || continue ;; cuts) test $$n -ge 3 || continue ;; esac; \
	  began=$$(date +%s); \
	  ./whole --scenario $$s --servers $$n --seeds $${SEEDS:-20000} --first $${FIRST:-1} \
	    --jobs $${JOBS:-$$(nproc)} || exit 1; \
	  took=$$(($$(date +%s) - began + 1)); \
	  echo "$$s, $$n controllers: $$(($${SEEDS:-20000} * 60 / took)) seeds a minute"; \
	done; done

# The failure of one of 20 nodes, with 500 addresses in the cluster and with ADDRESSES=n (10,000).
.PHONY: bench-crowd
bench-crowd: whole
	@for n in 500 $${ADDRESSES:-10000}; do \
	  CROWD_ADDRESSES=$$n ./whole --scenario crowd_failover --seed 1 || exit 1; \
	  CROWD_ADDRESSES=$$n CROWD_CHARGED=yes ./whole --scenario crowd_failover --seed 1 || exit 1; \
	done

# Checks on 20 machines: 50,000 of them in `make check`, CHECKS=n (1,000,000) here, which needs 1 GB.
check_PROGRAMS += distribution_sim
VIRTUAL_TESTS += distribution_sim
distribution_sim_SOURCES = tests/sim/distribution.c orchestrator/quorum/members/observer_census.c \
	orchestrator/quorum/observer/observer_checks.c
distribution_sim_CFLAGS = $(AM_CFLAGS) $(PROTOBUF_C_CFLAGS)
distribution_sim_LDADD = libmachine.a libproto.a libcore.a libbase.a $(PROTOBUF_C_LIBS) $(XXHASH_LIBS)
.PHONY: check-distribution
check-distribution: distribution_sim
	./distribution_sim $${CHECKS:-1000000}
