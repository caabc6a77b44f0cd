# Floor 2: the replicated state machine, and the policy in its messages.
noinst_LIBRARIES += libmachine.a
libmachine_a_SOURCES = \
	orchestrator/machine/adoption.c orchestrator/machine/adoption.h \
	orchestrator/machine/announcements.c orchestrator/machine/announcements.h \
	orchestrator/machine/label_downtimes.c orchestrator/machine/label_downtimes.h \
	orchestrator/machine/policy/labels.c orchestrator/machine/policy/labels.h \
	orchestrator/machine/policy/receiver_roles.h \
	orchestrator/machine/notifications.c orchestrator/machine/notifications.h \
	orchestrator/machine/notifications_quiet.c orchestrator/machine/notifications_incidents.c \
	orchestrator/machine/problem_records.c orchestrator/machine/problem_records.h \
	orchestrator/machine/renames.c orchestrator/machine/renames.h \
	orchestrator/machine/passive_waits.c orchestrator/machine/passive_waits.h \
	orchestrator/machine/notifications_snapshot.c orchestrator/machine/notifications_told.c \
	orchestrator/machine/weak_points.c orchestrator/machine/weak_points.h \
	orchestrator/machine/controller_hosts.c orchestrator/machine/controller_hosts.h \
	orchestrator/machine/decision_diff.c orchestrator/machine/decision_diff.h \
	orchestrator/machine/fact_message.c orchestrator/machine/fact_message.h \
	orchestrator/machine/consequences.c orchestrator/machine/consequences.h \
	orchestrator/machine/former_definitions.c orchestrator/machine/former_definitions.h \
	orchestrator/machine/policy/definition.c orchestrator/machine/policy/definition.h \
	orchestrator/machine/history.c orchestrator/machine/history.h \
	orchestrator/machine/plan_facts.c orchestrator/machine/plan_facts.h \
	orchestrator/machine/repair_facts.c orchestrator/machine/repair_facts.h \
	orchestrator/machine/login_results.c orchestrator/machine/login_results.h \
	orchestrator/machine/recheck.c orchestrator/machine/recheck.h \
	orchestrator/machine/recurrence.c orchestrator/machine/recurrence.h \
	orchestrator/machine/hours.c orchestrator/machine/hours.h \
	orchestrator/machine/machine.c \
	orchestrator/machine/same_numbers.c orchestrator/machine/machine.h \
	orchestrator/machine/machine_snapshot.c \
	orchestrator/machine/gap_facts.c orchestrator/machine/gap_facts.h \
	orchestrator/machine/log_forks.c orchestrator/machine/log_forks.h \
	orchestrator/machine/recent_moves.c orchestrator/machine/recent_moves.h \
	orchestrator/machine/policy/policy_diff.c orchestrator/machine/policy/policy_diff.h \
	orchestrator/machine/policy/changed_checks.c orchestrator/machine/policy/changed_checks.h \
	orchestrator/machine/policy/policy_digest.c \
	orchestrator/machine/policy/policy_forms.c orchestrator/machine/policy/policy_forms.h \
	orchestrator/machine/policy/policy_fill.c \
	orchestrator/machine/policy/policy_sites.c orchestrator/machine/policy/policy_sites.h \
	orchestrator/machine/policy/policy_replication.c orchestrator/machine/policy/policy_replication.h \
	orchestrator/machine/policy/policy_message.c orchestrator/machine/policy/policy_message.h \
	orchestrator/machine/policy/policy_logins.c orchestrator/machine/policy/policy_logins.h \
	orchestrator/machine/policy/policy_pack.c orchestrator/machine/policy/policy_pack.h \
	orchestrator/machine/policy/policy_duties.c orchestrator/machine/policy/policy_duties.h \
	orchestrator/machine/policy/policy_fields.c orchestrator/machine/policy/policy_fields.h \
	orchestrator/machine/policy/guessed_settings.c orchestrator/machine/policy/guessed_settings.h \
	orchestrator/machine/policy/guessed_source.c orchestrator/machine/policy/guessed_source.h \
	orchestrator/machine/policy/policy_walk.c orchestrator/machine/policy/policy_walk.h \
	orchestrator/machine/policy/policy_patch.c orchestrator/machine/policy/policy_patch.h \
	orchestrator/machine/policy/policy_source.c orchestrator/machine/policy/policy_source.h \
	orchestrator/machine/policy/renumbering.c orchestrator/machine/policy/renumbering.h \
	orchestrator/machine/discovery/blanks.c orchestrator/machine/discovery/blanks.h \
	orchestrator/machine/discovery/comparison.c orchestrator/machine/discovery/comparison.h \
	orchestrator/machine/discovery/discovered_services.c orchestrator/machine/discovery/discovered_services.h \
	orchestrator/machine/discovery/selector_index.c orchestrator/machine/discovery/selector_index.h \
	orchestrator/machine/discovery/discovery.c orchestrator/machine/discovery/discovery.h \
	orchestrator/machine/discovery/graft.c orchestrator/machine/discovery/graft.h \
	orchestrator/machine/discovery/graft_validation.c \
	orchestrator/machine/discovery/limits.h \
	orchestrator/machine/discovery/quoting.c orchestrator/machine/discovery/quoting.h \
	orchestrator/machine/discovery/source_facts.c orchestrator/machine/discovery/source_facts.h \
	orchestrator/machine/discovery/departures.c orchestrator/machine/discovery/departures.h \
	orchestrator/machine/discovery/saved_downtimes.c orchestrator/machine/discovery/saved_downtimes.h \
	orchestrator/machine/discovery/source_states.c orchestrator/machine/discovery/source_states.h \
	orchestrator/machine/retired_nodes.c orchestrator/machine/retired_nodes.h \
	orchestrator/machine/registry.c orchestrator/machine/registry.h \
	orchestrator/machine/roll.c orchestrator/machine/roll.h \
	orchestrator/machine/roll_decide.c \
	orchestrator/machine/roll_obstacles.c orchestrator/machine/roll_obstacles.h \
	orchestrator/machine/roll_requests.c orchestrator/machine/roll_requests.h \
	orchestrator/machine/roll_state.c orchestrator/machine/roll_state.h \
	orchestrator/machine/access/revocations.c orchestrator/machine/access/revocations.h \
	orchestrator/machine/access/token_lists.c orchestrator/machine/access/token_lists.h \
	orchestrator/machine/stored_files.c orchestrator/machine/stored_files.h \
	orchestrator/machine/spent_tickets.c orchestrator/machine/spent_tickets.h \
	orchestrator/machine/incident_lines.c orchestrator/machine/incident_lines.h \
	orchestrator/machine/timeline.c orchestrator/machine/timeline.h \
	orchestrator/machine/replay.c orchestrator/machine/replay.h \
	orchestrator/machine/replay_policy.c orchestrator/machine/replay_policy.h
libmachine_a_CFLAGS = $(AM_CFLAGS) $(PROTOBUF_C_CFLAGS) -Wno-conversion
