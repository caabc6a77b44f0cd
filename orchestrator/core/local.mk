# Floor 1: the brain. Pure: no I/O, no clock, no allocation in a step.
noinst_LIBRARIES += libcore.a
libcore_a_SOURCES = \
	orchestrator/core/activity.c orchestrator/core/activity.h \
	orchestrator/core/adopt.c \
	orchestrator/core/order.h orchestrator/core/profile.c orchestrator/core/profile.h \
	orchestrator/core/target_node.c orchestrator/core/target_node.h \
	orchestrator/core/foreign_address.c orchestrator/core/foreign_address.h \
	orchestrator/core/common_cause.c orchestrator/core/common_cause.h \
	orchestrator/core/controllers.c orchestrator/core/controllers.h \
	orchestrator/core/controller_facts.c \
	orchestrator/core/outage.c orchestrator/core/outage.h \
	orchestrator/core/budget.c orchestrator/core/budget.h \
	orchestrator/core/command_limit.c orchestrator/core/command_limit.h \
	orchestrator/core/core.c orchestrator/core/core.h \
	orchestrator/core/address_loss.c orchestrator/core/address_loss.h \
	orchestrator/core/decide.c orchestrator/core/decide.h \
	orchestrator/core/decide_allowed.c \
	orchestrator/core/decide_member.c \
	orchestrator/core/diagnose.c orchestrator/core/diagnose.h \
	orchestrator/core/diagnose_text.c orchestrator/core/diagnose_text.h \
	orchestrator/core/isolation.c orchestrator/core/isolation.h \
	orchestrator/core/distribution.c orchestrator/core/distribution.h \
	orchestrator/core/effects.h \
	orchestrator/core/explain.c \
	orchestrator/core/fact.h \
	orchestrator/core/failure_blame.c orchestrator/core/failure_blame.h \
	orchestrator/core/failure_outcome.c orchestrator/core/failure_outcome.h \
	orchestrator/core/failure_text.c \
	orchestrator/core/failure_world.c orchestrator/core/failure_world.h \
	orchestrator/core/fence.c orchestrator/core/fence.h \
	orchestrator/core/fit.c orchestrator/core/fit.h \
	orchestrator/core/forecast.c orchestrator/core/forecast.h \
	orchestrator/core/rule_trace.c orchestrator/core/rule_trace.h \
	orchestrator/core/observer_census.c orchestrator/core/observer_census.h \
	orchestrator/core/journal.c orchestrator/core/journal.h \
	orchestrator/core/lease_times.c orchestrator/core/lease_times.h \
	orchestrator/core/unconfirmed_stop.c orchestrator/core/unconfirmed_stop.h \
	orchestrator/core/limits.h \
	orchestrator/core/move.c orchestrator/core/move.h \
	orchestrator/core/move_compare.c orchestrator/core/move_compare.h \
	orchestrator/core/position.c orchestrator/core/position.h \
	orchestrator/core/promotion.c orchestrator/core/promotion.h \
	orchestrator/core/rejoin.c orchestrator/core/rejoin.h \
	orchestrator/core/replication.c orchestrator/core/replication.h \
	orchestrator/core/replication_health.c \
	orchestrator/core/simulation_positions.c orchestrator/core/simulation_positions.h \
	orchestrator/core/move_state.c orchestrator/core/move_state.h \
	orchestrator/core/names.c orchestrator/core/names.h \
	orchestrator/core/opinion.c orchestrator/core/opinion.h \
	orchestrator/core/orders.c \
	orchestrator/core/active_members.c \
	orchestrator/core/records.c \
	orchestrator/core/recovery.c orchestrator/core/recovery.h \
	orchestrator/core/restart.c orchestrator/core/restart.h \
	orchestrator/core/move_limits.c orchestrator/core/move_limits.h \
	orchestrator/core/rules.c \
	orchestrator/core/vip_visibility.c orchestrator/core/vip_visibility.h \
	orchestrator/core/simulation.c orchestrator/core/simulation.h \
	orchestrator/core/snapshot.c orchestrator/core/snapshot.h \
	orchestrator/core/snapshot_visit.h orchestrator/core/snapshot_whole.c \
	orchestrator/core/budget_state.h orchestrator/core/vip_state.h \
	orchestrator/core/partners.c orchestrator/core/partners.h \
	orchestrator/core/spread.c orchestrator/core/spread.h \
	orchestrator/core/stale.c orchestrator/core/stale.h \
	orchestrator/core/standbys.c orchestrator/core/standbys.h \
	orchestrator/core/step.c \
	orchestrator/core/survey.c orchestrator/core/survey.h \
	orchestrator/core/pause.c orchestrator/core/pause.h \
	orchestrator/core/tally.c orchestrator/core/tally.h \
	orchestrator/core/dependencies.c orchestrator/core/dependencies.h \
	orchestrator/core/vantage.c orchestrator/core/vantage.h \
	orchestrator/core/verdict.c orchestrator/core/verdict.h \
	orchestrator/core/vips.c orchestrator/core/vips.h \
	orchestrator/core/words.c orchestrator/core/words.h
