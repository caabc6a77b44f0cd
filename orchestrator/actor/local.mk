# Floor 4: the actor process.
noinst_LIBRARIES += libactor.a
libactor_a_SOURCES = \
	orchestrator/actor/actor.c \
	orchestrator/actor/actor.h \
	orchestrator/actor/agent_roles.c \
	orchestrator/actor/agent_scores.c orchestrator/actor/agent_scores.h \
	orchestrator/actor/announce_address.c \
	orchestrator/actor/beat.c \
	orchestrator/actor/beat.h \
	orchestrator/actor/commands.c \
	orchestrator/actor/commands.h \
	orchestrator/actor/delegation.c orchestrator/actor/delegation.h \
	orchestrator/actor/fence_devices.c \
	orchestrator/actor/fence_devices.h \
	orchestrator/actor/identity.c \
	orchestrator/actor/identity.h \
	orchestrator/actor/fresh_logins.c \
	orchestrator/actor/fresh_logins.h \
	orchestrator/actor/login_attempt.c \
	orchestrator/actor/login_attempt.h \
	orchestrator/actor/login_pace.c \
	orchestrator/actor/login_pace.h \
	orchestrator/actor/login_test.c \
	orchestrator/actor/login_test.h \
	orchestrator/actor/program_result.c \
	orchestrator/actor/lease.h \
	orchestrator/actor/lease_channel.c \
	orchestrator/actor/lease_expiry.c \
	orchestrator/actor/lease_reply.c \
	orchestrator/actor/lease_sender.c \
	orchestrator/actor/lease_ports.c \
	orchestrator/actor/lease_ports.h \
	orchestrator/actor/lease_promises.c \
	orchestrator/actor/lease_promises.h \
	orchestrator/actor/lease_short.c \
	orchestrator/actor/lease_short.h \
	orchestrator/actor/monitored_hosts.c orchestrator/actor/monitored_hosts.h \
	orchestrator/actor/node.c \
	orchestrator/actor/node.h \
	orchestrator/actor/node_clocks.c \
	orchestrator/actor/node_links.c orchestrator/actor/node_links.h \
	orchestrator/actor/node_logins.c \
	orchestrator/actor/node_reach.c \
	orchestrator/actor/node_repairs.c \
	orchestrator/actor/node_session.c \
	orchestrator/actor/node_standing.c \
	orchestrator/actor/outbox.c \
	orchestrator/actor/outbox.h \
	orchestrator/actor/pending_order.h \
	orchestrator/actor/node_orders.c orchestrator/actor/pending_orders.c \
	orchestrator/actor/local_programs.c \
	orchestrator/actor/providers/provider_call.c \
	orchestrator/actor/providers/provider_call.h \
	orchestrator/actor/providers/provider_reply.c \
	orchestrator/actor/providers/provider_reply.h \
	orchestrator/actor/providers/provider_validation.c \
	orchestrator/actor/providers/provider_validation.h \
	orchestrator/actor/providers/providers.c \
	orchestrator/actor/providers/providers.h \
	orchestrator/actor/positions.c \
	orchestrator/actor/upkeep.c orchestrator/actor/upkeep.h \
	orchestrator/actor/positions.h \
	orchestrator/actor/probes.c orchestrator/actor/probes.h \
	orchestrator/actor/verify.c \
	orchestrator/actor/verify.h \
	orchestrator/actor/member_warnings.c orchestrator/actor/member_warnings.h \
	orchestrator/actor/readiness.c \
	orchestrator/actor/readiness.h \
	orchestrator/actor/remote_check.h \
	orchestrator/actor/remote_check_node.c \
	orchestrator/actor/remote_checks.c \
	orchestrator/actor/roll_commands.c \
	orchestrator/actor/roll_commands.h \
	orchestrator/actor/state.c
