# The explorer: every state that a small cluster can reach, checked for what must never happen. The
# core is compiled anew with small texts, so that states are small.
EXPLORER_CPPFLAGS = $(AM_CPPFLAGS) -DNAME_SIZE=8 -DID_SIZE=24 -DTEXT_SIZE=8 -DADDRESS_SIZE=8 \
	-DSITES_MAX=1 -DINTERFACE_SIZE=8 -DCONTROLLERS_MAX=3 -DBUDGET_MAX=3 -DEFFECTS_MAX=16 -DFAILED_STOPS_MAX=2 \
	-DSTRETCH_MS=10000 -DPAUSES_MAX=1 -DPOSITION_PARTS_MAX=3 -DGAPS_MAX=2
EXPLORER_CFLAGS = $(AM_CFLAGS) $(XXHASH_CFLAGS) -O2

check_LIBRARIES += libexplorer.a
libexplorer_a_CPPFLAGS = $(EXPLORER_CPPFLAGS)
libexplorer_a_CFLAGS = $(EXPLORER_CFLAGS)
libexplorer_a_SOURCES = \
	tests/explorer/act.c tests/explorer/canonical.c tests/explorer/invariants.c \
	tests/explorer/replicas.c tests/explorer/replicas.h \
	tests/explorer/search.c tests/explorer/search.h \
	tests/explorer/state_set.c tests/explorer/state_set.h \
	tests/explorer/world.c tests/explorer/world.h \
	orchestrator/core/state/adopt.c orchestrator/core/rules/common_cause.c orchestrator/core/verdicts/controllers.c \
	orchestrator/core/rules/budget.c orchestrator/core/past/group_stop.c orchestrator/core/rules/failover_request.c \
	orchestrator/core/ledger/causes.c orchestrator/core/ledger/data.c orchestrator/core/ledger/ledger.c \
	orchestrator/core/ledger/data_choice.c orchestrator/core/rules/data_hold.c orchestrator/core/rules/parting.c \
	orchestrator/core/rules/better_member.c orchestrator/core/verdicts/partial.c \
	orchestrator/core/core.c orchestrator/core/questions.c orchestrator/core/verdicts/check_news.c \
	orchestrator/core/past/decide.c orchestrator/core/rules/decide_allowed.c orchestrator/core/rules/decide_member.c orchestrator/diagnosis/diagnose.c \
	orchestrator/diagnosis/diagnose_text.c orchestrator/core/rules/explain.c \
	orchestrator/core/recovery/fence.c orchestrator/core/rules/fit.c orchestrator/core/rules/rule_trace.c \
	orchestrator/core/recovery/probe.c orchestrator/core/recovery/instances.c orchestrator/core/verdicts/service_state.c \
	orchestrator/core/past/restart_order.c \
	orchestrator/core/verdicts/observer_census.c orchestrator/core/journal.c orchestrator/core/ledger/unconfirmed_stop.c \
	orchestrator/core/ledger/activity.c orchestrator/core/verdicts/controller_facts.c orchestrator/core/recovery/active_members.c \
	orchestrator/core/state/records.c orchestrator/core/verdicts/tally.c orchestrator/core/verdicts/election.c \
	orchestrator/core/verdicts/health.c \
	orchestrator/core/recovery/move_compare.c orchestrator/core/replication/position.c orchestrator/core/replication/promotion.c \
	orchestrator/core/replication/rejoin.c orchestrator/core/replication/replication.c orchestrator/core/replication/replication_health.c \
	orchestrator/core/past/move.c orchestrator/core/ledger/move_state.c \
	orchestrator/core/state/names.c orchestrator/core/recovery/orders.c orchestrator/core/settle.c \
	orchestrator/core/addresses/lease_times.c orchestrator/core/addresses/vips.c \
	orchestrator/core/past/restart.c orchestrator/core/rules/rules.c orchestrator/core/addresses/vip_visibility.c \
	orchestrator/core/state/snapshot.c orchestrator/core/addresses/partners.c \
	orchestrator/core/rules/profile.c \
	orchestrator/core/state/snapshot_whole.c orchestrator/core/rules/target_node.c orchestrator/core/addresses/foreign_address.c \
	orchestrator/core/addresses/cutover.c orchestrator/core/addresses/cutover_request.c \
	orchestrator/core/rules/sites.c orchestrator/core/rules/shutdown.c \
	orchestrator/core/rules/address_check.c \
	orchestrator/core/addresses/bgp.c orchestrator/core/addresses/publication.c orchestrator/core/rules/planned_move.c \
	orchestrator/core/rules/way_back.c \
	orchestrator/core/past/decide_ties.c \
	orchestrator/core/rules/evidence.c \
	orchestrator/core/verdicts/verdict_outdated.c \
	orchestrator/core/rules/decide_restart.c \
	orchestrator/core/past/decide_move.c \
	orchestrator/core/ledger/move_record.c \
	orchestrator/core/ledger/steps.c \
	orchestrator/core/plan/goals.c \
	orchestrator/core/plan/holds.c \
	orchestrator/core/plan/life_cycle.c \
	orchestrator/core/plan/move_steps.c \
	orchestrator/core/plan/order.c \
	orchestrator/core/plan/reasons.c \
	orchestrator/core/plan/restarts.c \
	orchestrator/core/plan/tie_walk.c \
	orchestrator/core/life_cycle.c \
	orchestrator/core/past/life_cycle.c \
	orchestrator/core/past/move_guards.c \
	orchestrator/core/rules/decide_leaving.c \
	orchestrator/core/rules/restart_request.c \
	orchestrator/core/ledger/restart_record.c \
	orchestrator/core/recovery/steady.c \
	orchestrator/core/recovery/outcomes.c \
	orchestrator/core/rules/fit_best.c \
	orchestrator/core/rules/lapses.c \
	orchestrator/core/rules/shared_cause.c \
	orchestrator/core/rules/held_restarts.c \
	orchestrator/core/verdicts/probation.c \
	orchestrator/core/rules/active_min.c \
	orchestrator/core/state/snapshot_membership.c orchestrator/core/rules/membership.c \
	orchestrator/core/state/snapshot_replication.c \
	orchestrator/core/state/snapshot_restraint.c orchestrator/core/state/snapshot_time.c \
	orchestrator/core/rules/address_loss.c orchestrator/core/rules/command_limit.c orchestrator/core/rules/move_limits.c \
	orchestrator/core/past/spread.c orchestrator/core/state/stale.c orchestrator/core/step.c \
	orchestrator/diagnosis/lockout.c orchestrator/diagnosis/outage.c \
	orchestrator/core/real_time.c orchestrator/core/verdicts/onset.c \
	orchestrator/core/verdicts/survey.c orchestrator/core/rules/pause.c orchestrator/core/rules/dependencies.c \
	orchestrator/core/verdicts/distribution.c orchestrator/core/verdicts/vantage.c orchestrator/core/verdicts/verdict.c \
	orchestrator/core/recovery/isolation.c orchestrator/core/ledger/move_place.c \
	orchestrator/core/recovery/role_lease.c orchestrator/core/replication/detach.c \
	orchestrator/core/replication/scores.c \
	orchestrator/core/replication/standbys.c orchestrator/core/words.c

check_PROGRAMS += explorer
explorer_SOURCES = tests/explorer/explorer.c
explorer_CPPFLAGS = $(EXPLORER_CPPFLAGS)
explorer_CFLAGS = $(EXPLORER_CFLAGS)
explorer_LDADD = libexplorer.a libbase.a $(XXHASH_LIBS)

# The node's side of the lease protocol.
check_PROGRAMS += lease_explorer
VIRTUAL_TESTS += lease_explorer
lease_explorer_SOURCES = tests/explorer/lease_explorer.c tests/sim/kernel.c
lease_explorer_CFLAGS = $(EXPLORER_CFLAGS)
lease_explorer_LDADD = libholder.a libbase.a $(XXHASH_LIBS) $(NETTLE_LIBS)

# The promises between nodes.
check_PROGRAMS += promise_explorer
VIRTUAL_TESTS += promise_explorer
promise_explorer_SOURCES = tests/explorer/promise_explorer.c tests/sim/kernel.c
promise_explorer_CFLAGS = $(lease_explorer_CFLAGS)
promise_explorer_LDADD = $(lease_explorer_LDADD)

# The beacons of a pair.
check_PROGRAMS += link_explorer
VIRTUAL_TESTS += link_explorer
link_explorer_SOURCES = tests/explorer/link_explorer.c
link_explorer_LDADD = libquorum.a libbase.a
