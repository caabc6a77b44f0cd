# Floor 1: the brain. Pure: no I/O, no clock, no allocation in a step.
noinst_LIBRARIES += libcore.a
libcore_a_SOURCES = $(CORE_SOURCES)
CORE_SOURCES = \
	orchestrator/core/core.c orchestrator/core/core.h \
	orchestrator/core/effects.h \
	orchestrator/core/fact.h \
	orchestrator/core/journal.c orchestrator/core/journal.h \
	orchestrator/core/life_cycle.c orchestrator/core/life_cycle.h \
	orchestrator/core/limits.h \
	orchestrator/core/node_set.h \
	orchestrator/core/objects.h \
	orchestrator/core/questions.c orchestrator/core/questions.h \
	orchestrator/core/real_time.c orchestrator/core/real_time.h \
	orchestrator/core/service_settings.h \
	orchestrator/core/settle.c orchestrator/core/settle.h \
	orchestrator/core/step.c \
	orchestrator/core/struct_group.h \
	orchestrator/core/words.c orchestrator/core/words.h \
	orchestrator/core/addresses/carrier.c orchestrator/core/addresses/carrier.h \
	orchestrator/core/addresses/bgp.c orchestrator/core/addresses/bgp.h \
	orchestrator/core/addresses/cutover.c orchestrator/core/addresses/cutover.h \
	orchestrator/core/addresses/cutover_request.c \
	orchestrator/core/addresses/cutover_state.h \
	orchestrator/core/addresses/foreign_address.c orchestrator/core/addresses/foreign_address.h \
	orchestrator/core/addresses/lease_times.c orchestrator/core/addresses/lease_times.h \
	orchestrator/core/addresses/partners.c orchestrator/core/addresses/partners.h \
	orchestrator/core/addresses/port_limits.h \
	orchestrator/core/addresses/publication.c orchestrator/core/addresses/publication.h \
	orchestrator/core/addresses/route_state.h \
	orchestrator/core/addresses/vip_state.h \
	orchestrator/core/addresses/vip_visibility.c orchestrator/core/addresses/vip_visibility.h \
	orchestrator/core/addresses/vips.c orchestrator/core/addresses/vips.h \
	orchestrator/core/ledger/activity.c orchestrator/core/ledger/activity.h \
	orchestrator/core/ledger/address_record.c orchestrator/core/ledger/address_record.h \
	orchestrator/core/ledger/refuge.c orchestrator/core/ledger/refuge.h \
	orchestrator/core/ledger/review.c orchestrator/core/ledger/review.h \
	orchestrator/core/ledger/stop_request.c orchestrator/core/ledger/stop_request.h \
	orchestrator/core/ledger/causes.c orchestrator/core/ledger/causes.h \
	orchestrator/core/ledger/data.c orchestrator/core/ledger/data.h \
	orchestrator/core/ledger/data_choice.c orchestrator/core/ledger/data_choice.h \
	orchestrator/core/ledger/instance_record.c \
	orchestrator/core/ledger/ledger.c orchestrator/core/ledger/ledger.h \
	orchestrator/core/ledger/move_place.c orchestrator/core/ledger/move_place.h \
	orchestrator/core/ledger/move_record.c orchestrator/core/ledger/move_record.h \
	orchestrator/core/ledger/move_vips.c orchestrator/core/ledger/move_vips.h \
	orchestrator/core/ledger/move_state.c orchestrator/core/ledger/move_state.h \
	orchestrator/core/ledger/restart_record.c orchestrator/core/ledger/restart_record.h \
	orchestrator/core/ledger/standing.h \
	orchestrator/core/ledger/steps.c orchestrator/core/ledger/steps.h \
	orchestrator/core/ledger/unconfirmed_stop.c orchestrator/core/ledger/unconfirmed_stop.h \
	orchestrator/core/past/decide.c orchestrator/core/past/decide.h \
	orchestrator/core/past/decide_move.c \
	orchestrator/core/past/decide_ties.c orchestrator/core/past/decide_ties.h \
	orchestrator/core/past/group_stop.c orchestrator/core/past/group_stop.h \
	orchestrator/core/past/life_cycle.c \
	orchestrator/core/past/move.c orchestrator/core/past/move.h \
	orchestrator/core/past/move_guards.c orchestrator/core/past/move_guards.h \
	orchestrator/core/past/past.h \
	orchestrator/core/past/restart.c orchestrator/core/past/restart.h \
	orchestrator/core/past/restart_budget.c orchestrator/core/past/restart_turns.c \
	orchestrator/core/past/restart_order.c orchestrator/core/past/restart_order.h \
	orchestrator/core/past/spread.c orchestrator/core/past/spread.h \
	orchestrator/core/past/strays.c orchestrator/core/past/strays.h \
	orchestrator/core/plan/goals.c \
	orchestrator/core/plan/addresses.c \
	orchestrator/core/plan/clones.c \
	orchestrator/core/plan/next_step.h \
	orchestrator/core/plan/holds.c orchestrator/core/plan/holds.h \
	orchestrator/core/plan/planner.c \
	orchestrator/core/plan/move_steps.c \
	orchestrator/core/plan/need.c orchestrator/core/plan/need.h \
	orchestrator/core/plan/order.c orchestrator/core/plan/order.h \
	orchestrator/core/plan/plan.h \
	orchestrator/core/plan/reasons.c orchestrator/core/plan/reasons.h \
	orchestrator/core/plan/reasons_group.c orchestrator/core/plan/reasons_start.c \
	orchestrator/core/plan/look.c orchestrator/core/plan/look.h \
	orchestrator/core/plan/restarts.c \
	orchestrator/core/plan/origin.c orchestrator/core/plan/origin.h \
	orchestrator/core/plan/strays.c \
	orchestrator/core/plan/supply.c \
	orchestrator/core/recovery/active_members.c \
	orchestrator/core/recovery/fence.c orchestrator/core/recovery/fence.h \
	orchestrator/core/recovery/findings.c orchestrator/core/recovery/findings.h \
	orchestrator/core/recovery/instances.c orchestrator/core/recovery/instances.h \
	orchestrator/core/recovery/isolation.c orchestrator/core/recovery/isolation.h \
	orchestrator/core/recovery/move_compare.c orchestrator/core/recovery/move_compare.h \
	orchestrator/core/recovery/order.h \
	orchestrator/core/recovery/orders.c \
	orchestrator/core/recovery/outcomes.c orchestrator/core/recovery/outcomes.h \
	orchestrator/core/recovery/probe.c orchestrator/core/recovery/probe.h \
	orchestrator/core/recovery/role_lease.c orchestrator/core/recovery/role_lease.h \
	orchestrator/core/recovery/steady.c orchestrator/core/recovery/steady.h \
	orchestrator/core/replication/detach.c orchestrator/core/replication/detach.h \
	orchestrator/core/replication/position.c orchestrator/core/replication/position.h \
	orchestrator/core/replication/promotion.c orchestrator/core/replication/promotion.h \
	orchestrator/core/replication/patience.c orchestrator/core/replication/patience.h \
	orchestrator/core/replication/server_state.h \
	orchestrator/core/addresses/plain_lease.c orchestrator/core/addresses/plain_lease.h \
	orchestrator/core/replication/duties.c orchestrator/core/replication/duties.h \
	orchestrator/core/replication/standby_review.c orchestrator/core/replication/standby_review.h \
	orchestrator/core/replication/rejoin.c orchestrator/core/replication/rejoin.h \
	orchestrator/core/replication/replication.c orchestrator/core/replication/replication.h \
	orchestrator/core/replication/replication_health.c \
	orchestrator/core/replication/scores.c orchestrator/core/replication/scores.h \
	orchestrator/core/replication/standbys.c orchestrator/core/replication/standbys.h \
	orchestrator/core/rules/active_min.c \
	orchestrator/core/rules/address_check.c orchestrator/core/rules/address_check.h \
	orchestrator/core/rules/address_loss.c orchestrator/core/rules/address_loss.h \
	orchestrator/core/rules/better_member.c orchestrator/core/rules/better_member.h \
	orchestrator/core/rules/budget.c orchestrator/core/rules/budget.h \
	orchestrator/core/rules/budget_state.h \
	orchestrator/core/rules/command_limit.c orchestrator/core/rules/command_limit.h \
	orchestrator/core/rules/mass_failure.c orchestrator/core/rules/mass_failure.h \
	orchestrator/core/rules/data_hold.c orchestrator/core/rules/data_hold.h \
	orchestrator/core/rules/decide.h \
	orchestrator/core/rules/decide_allowed.c \
	orchestrator/core/rules/decide_leaving.c \
	orchestrator/core/rules/decide_member.c \
	orchestrator/core/rules/decide_restart.c \
	orchestrator/core/rules/dependencies.c orchestrator/core/rules/dependencies.h \
	orchestrator/core/rules/evidence.c orchestrator/core/rules/evidence.h \
	orchestrator/core/explain.c \
	orchestrator/core/rules/failover_request.c \
	orchestrator/core/rules/fit.c orchestrator/core/rules/fit.h \
	orchestrator/core/rules/fence_rule.c orchestrator/core/rules/fence_rule.h \
	orchestrator/core/rules/stop_start_request.c \
	orchestrator/core/rules/fit_best.c orchestrator/core/rules/fit_reports.c \
	orchestrator/core/rules/held_restarts.c orchestrator/core/rules/held_restarts.h \
	orchestrator/core/rules/lapses.c orchestrator/core/rules/lapses.h \
	orchestrator/core/rules/membership.c orchestrator/core/rules/membership.h \
	orchestrator/core/rules/move_limits.c orchestrator/core/rules/move_limits.h \
	orchestrator/core/rules/parting.c \
	orchestrator/core/rules/pause.c orchestrator/core/rules/pause.h \
	orchestrator/core/rules/planned_move.c orchestrator/core/rules/planned_move.h \
	orchestrator/core/rules/profile.c orchestrator/core/rules/profile.h \
	orchestrator/core/rules/requests.h \
	orchestrator/core/rules/restart_request.c \
	orchestrator/core/rules/rule_trace.c orchestrator/core/rules/rule_trace.h \
	orchestrator/core/rules/rules.c \
	orchestrator/core/rules/shared_cause.c orchestrator/core/rules/shared_cause.h \
	orchestrator/core/rules/shares.c orchestrator/core/rules/shares.h \
	orchestrator/core/rules/shutdown.c orchestrator/core/rules/shutdown.h \
	orchestrator/core/rules/sites.c orchestrator/core/rules/sites.h \
	orchestrator/core/rules/target_node.c orchestrator/core/rules/target_node.h \
	orchestrator/core/rules/restart_pace.c orchestrator/core/rules/restart_pace.h \
	orchestrator/core/rules/tie_walk.c orchestrator/core/rules/tie_walk.h \
	orchestrator/core/rules/way_back.c orchestrator/core/rules/way_back.h \
	orchestrator/core/state/adopt.c \
	orchestrator/core/state/names.c orchestrator/core/state/names.h \
	orchestrator/core/state/records.c \
	orchestrator/core/state/snapshot.c orchestrator/core/state/snapshot.h \
	orchestrator/core/state/snapshot_ledger.c \
	orchestrator/core/state/snapshot_membership.c \
	orchestrator/core/state/snapshot_replication.c \
	orchestrator/core/state/snapshot_restraint.c \
	orchestrator/core/state/snapshot_time.c \
	orchestrator/core/state/snapshot_visit.h \
	orchestrator/core/state/snapshot_whole.c \
	orchestrator/core/state/renamed_service.c orchestrator/core/state/renamed_service.h \
	orchestrator/core/state/stale.c orchestrator/core/state/stale.h \
	orchestrator/core/verdicts/agreement.c orchestrator/core/verdicts/agreement.h \
	orchestrator/core/verdicts/check_news.c orchestrator/core/verdicts/check_news.h \
	orchestrator/core/verdicts/controller_facts.c \
	orchestrator/core/verdicts/controllers.c orchestrator/core/verdicts/controllers.h \
	orchestrator/core/verdicts/distribution.c orchestrator/core/verdicts/distribution.h \
	orchestrator/core/verdicts/election.c orchestrator/core/verdicts/election.h \
	orchestrator/core/verdicts/health.c orchestrator/core/verdicts/health.h \
	orchestrator/core/verdicts/self_doubt.c orchestrator/core/verdicts/self_doubt.h \
	orchestrator/core/verdicts/item_set.h \
	orchestrator/core/verdicts/observer_census.c orchestrator/core/verdicts/observer_census.h \
	orchestrator/core/verdicts/onset.c orchestrator/core/verdicts/onset.h \
	orchestrator/core/verdicts/opinion.c orchestrator/core/verdicts/opinion.h \
	orchestrator/core/verdicts/partial.c orchestrator/core/verdicts/partial.h \
	orchestrator/core/verdicts/probation.c orchestrator/core/verdicts/probation.h \
	orchestrator/core/verdicts/service_state.c orchestrator/core/verdicts/service_state.h \
	orchestrator/core/verdicts/survey.c orchestrator/core/verdicts/survey.h \
	orchestrator/core/verdicts/tally.c orchestrator/core/verdicts/tally.h \
	orchestrator/core/verdicts/vantage.c orchestrator/core/verdicts/vantage.h \
	orchestrator/core/verdicts/verdict.c orchestrator/core/verdicts/verdict.h \
	orchestrator/core/verdicts/verdict_outdated.c \
	orchestrator/core/verdicts/window.c orchestrator/core/verdicts/window.h
