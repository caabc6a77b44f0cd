# Floor 4: the actor process.
noinst_LIBRARIES += libactor.a
libactor_a_SOURCES = \
	orchestrator/actor/actor.c \
	orchestrator/actor/actor.h \
	orchestrator/actor/agent_roles.c \
	orchestrator/actor/announce_address.c \
	orchestrator/actor/beat.c \
	orchestrator/actor/beat.h \
	orchestrator/actor/commands.c \
	orchestrator/actor/commands.h \
	orchestrator/actor/fence_devices.c \
	orchestrator/actor/fence_devices.h \
	orchestrator/actor/identity.c \
	orchestrator/actor/identity.h \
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
	orchestrator/actor/node.c \
	orchestrator/actor/node.h \
	orchestrator/actor/node_clocks.c \
	orchestrator/actor/node_duties.c \
	orchestrator/actor/node_logins.c \
	orchestrator/actor/node_reach.c \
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
	orchestrator/actor/positions.h \
	orchestrator/actor/verify.c \
	orchestrator/actor/verify.h \
	orchestrator/actor/readiness.c \
	orchestrator/actor/readiness.h \
	orchestrator/actor/remote_check.h \
	orchestrator/actor/remote_check_node.c \
	orchestrator/actor/remote_checks.c \
	orchestrator/actor/roll_commands.c \
	orchestrator/actor/roll_commands.h \
	orchestrator/actor/state.c

check_PROGRAMS += test_actor
TESTS += test_actor
test_actor_SOURCES = tests/unit/test_actor.c tests/unit/actor_fixture.h
test_actor_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS) $(PROTOBUF_C_CFLAGS)
test_actor_LDADD = libactor.a libactions.a libsys.a libmachine.a libproto.a libcore.a libbase.a \
	$(UV_LIBS) $(SSH2_LIBS) $(SSL_LIBS) $(PROTOBUF_C_LIBS) $(CAPNG_LIBS) $(XXHASH_LIBS) $(CHECK_LIBS) \
	-lm -lpthread

check_PROGRAMS += test_beat
TESTS += test_beat
test_beat_SOURCES = tests/unit/test_beat.c tests/unit/actor_fixture.h
test_beat_CPPFLAGS = $(test_actor_CPPFLAGS)
test_beat_LDADD = $(test_actor_LDADD)

check_PROGRAMS += test_node_login
TESTS += test_node_login
test_node_login_SOURCES = tests/unit/test_node_login.c
test_node_login_CPPFLAGS = $(test_actor_CPPFLAGS)
test_node_login_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=timer_start,--wrap=ssh_connect,--wrap=ssh_free \
	-Wl,--wrap=now_mono_ms
test_node_login_LDADD = $(test_actor_LDADD)

check_PROGRAMS += test_holds
TESTS += test_holds
test_holds_SOURCES = tests/unit/test_holds.c tests/unit/actor_fixture.h
test_holds_CPPFLAGS = $(test_actor_CPPFLAGS)
test_holds_LDADD = $(test_actor_LDADD)

check_PROGRAMS += test_many_holds
TESTS += test_many_holds
test_many_holds_SOURCES = tests/unit/test_many_holds.c tests/unit/actor_fixture.h
test_many_holds_CPPFLAGS = $(test_actor_CPPFLAGS)
test_many_holds_LDADD = $(test_actor_LDADD)

check_PROGRAMS += test_promises
TESTS += test_promises
test_promises_SOURCES = tests/unit/test_promises.c tests/unit/actor_fixture.h
test_promises_CPPFLAGS = $(test_actor_CPPFLAGS)
test_promises_LDADD = $(test_actor_LDADD)

check_PROGRAMS += test_short_leases
TESTS += test_short_leases
test_short_leases_SOURCES = tests/unit/test_short_leases.c tests/unit/actor_fixture.h
test_short_leases_CPPFLAGS = $(test_actor_CPPFLAGS)
test_short_leases_LDADD = $(test_actor_LDADD)

check_PROGRAMS += test_commands
TESTS += test_commands
test_commands_SOURCES = tests/unit/test_commands.c
test_commands_CPPFLAGS = $(test_actor_CPPFLAGS)
test_commands_LDADD = $(test_actor_LDADD)

check_PROGRAMS += test_providers
TESTS += test_providers
test_providers_SOURCES = tests/unit/test_providers.c tests/unit/checks_fixture.h
test_providers_CPPFLAGS = $(test_actor_CPPFLAGS)
test_providers_CFLAGS = $(AM_CFLAGS) -Wno-write-strings
test_providers_LDADD = $(test_actor_LDADD)

check_PROGRAMS += test_remote_check
TESTS += test_remote_check
test_remote_check_SOURCES = tests/unit/test_remote_check.c tests/unit/checks_fixture.h tests/unit/observe_fixture.h
test_remote_check_CPPFLAGS = $(CHECKS_TEST_CPPFLAGS)
test_remote_check_LDADD = libactor.a libactions.a $(CHECKS_TEST_LIBS) -lpthread
