# Floor 4: the quorum process.
noinst_LIBRARIES += libquorum.a
libquorum_a_SOURCES = \
	orchestrator/quorum/observer_census.c \
	orchestrator/quorum/observer_census.h \
	orchestrator/quorum/certificate.c \
	orchestrator/quorum/certificate.h \
	orchestrator/quorum/clock_health.c \
	orchestrator/quorum/clock_health.h \
	orchestrator/quorum/cluster.c \
	orchestrator/quorum/cluster.h \
	orchestrator/quorum/cluster_feed.c \
	orchestrator/quorum/cluster_links.c \
	orchestrator/quorum/cluster_members.c \
	orchestrator/quorum/cluster_talk.c \
	orchestrator/quorum/connectivity.c \
	orchestrator/quorum/connectivity.h \
	orchestrator/quorum/engine_request.c orchestrator/quorum/engine_request.h \
	orchestrator/quorum/roll_work.c orchestrator/quorum/roll_work.h \
	orchestrator/quorum/saved_controllers.c \
	orchestrator/quorum/saved_controllers.h \
	orchestrator/quorum/forwarded_policy.c \
	orchestrator/quorum/forwarded_policy.h \
	orchestrator/quorum/orderly_stop.c orchestrator/quorum/orderly_stop.h \
	orchestrator/quorum/fast_timing.c \
	orchestrator/quorum/fast_timing.h \
	orchestrator/quorum/freeze.c \
	orchestrator/quorum/freeze.h \
	orchestrator/quorum/leader_change.c \
	orchestrator/quorum/leader_change.h \
	orchestrator/quorum/leader_handover.c \
	orchestrator/quorum/leader_handover.h \
	orchestrator/quorum/linearizable_reads.c \
	orchestrator/quorum/linearizable_reads.h \
	orchestrator/quorum/login_tests.c \
	orchestrator/quorum/login_tests.h \
	orchestrator/quorum/mesh.c \
	orchestrator/quorum/mesh.h \
	orchestrator/quorum/mesh_accept.c \
	orchestrator/quorum/mesh_connect.c \
	orchestrator/quorum/mesh_parts.c \
	orchestrator/quorum/mesh_parts.h \
	orchestrator/quorum/message_permissions.c \
	orchestrator/quorum/message_permissions.h \
	orchestrator/quorum/observer.c \
	orchestrator/quorum/observer.h \
	orchestrator/quorum/observer_checks.c \
	orchestrator/quorum/observer_checks.h \
	orchestrator/quorum/observer_feeds.c \
	orchestrator/quorum/observer_parts.h \
	orchestrator/quorum/observer_peers.c \
	orchestrator/quorum/observer_process.c \
	orchestrator/quorum/observers.c \
	orchestrator/quorum/observers.h \
	orchestrator/quorum/gateway_rule.c orchestrator/quorum/gateway_rule.h \
	orchestrator/quorum/pair.c orchestrator/quorum/pair.h orchestrator/quorum/pair_gateway.c \
	orchestrator/quorum/pair_fence.c \
	orchestrator/quorum/takeover.c \
	orchestrator/quorum/passive.c \
	orchestrator/quorum/relay.c orchestrator/quorum/relay.h \
	orchestrator/quorum/passive.h \
	orchestrator/quorum/peers.c \
	orchestrator/quorum/peers.h \
	orchestrator/quorum/peers_feeds.c \
	orchestrator/quorum/peers_orders.c \
	orchestrator/quorum/policy_proposals.c \
	orchestrator/quorum/policy_proposals.h \
	orchestrator/quorum/presence.c \
	orchestrator/quorum/presence.h \
	orchestrator/quorum/proposals.c \
	orchestrator/quorum/proposals.h \
	orchestrator/quorum/quorum.c \
	orchestrator/quorum/quorum.h \
	orchestrator/quorum/quorum_main.c \
	orchestrator/quorum/registry_work.c \
	orchestrator/quorum/registry_work.h \
	orchestrator/quorum/retired.c \
	orchestrator/quorum/retired.h \
	orchestrator/quorum/connectivity_report.c \
	orchestrator/quorum/connectivity_report.h
libquorum_a_CPPFLAGS = $(AM_CPPFLAGS) -DEPHOR_VERSION='"$(PACKAGE_VERSION)"'

check_PROGRAMS += test_linearizable_reads
TESTS += test_linearizable_reads
# All that linearizable_reads.c calls is played by the test.
test_linearizable_reads_SOURCES = tests/unit/test_linearizable_reads.c orchestrator/quorum/linearizable_reads.c
test_linearizable_reads_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS) $(PROTOBUF_C_CFLAGS)
test_linearizable_reads_LDADD = libmachine.a libproto.a libbase.a $(PROTOBUF_C_LIBS) $(CHECK_LIBS)

QUORUM_LINK_LIBS = libquorum.a libsys.a libmachine.a libproto.a libcore.a libbase.a $(UV_LIBS) $(SSL_LIBS) \
	$(PROTOBUF_C_LIBS) $(CHECK_LIBS) -lm
check_PROGRAMS += test_mesh test_certificate
TESTS += test_mesh test_certificate
test_mesh_SOURCES = tests/unit/test_mesh.c
test_mesh_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS) $(PROTOBUF_C_CFLAGS)
test_mesh_LDADD = $(QUORUM_LINK_LIBS)
test_certificate_SOURCES = tests/unit/test_certificate.c
test_certificate_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS) $(PROTOBUF_C_CFLAGS)
test_certificate_LDADD = $(QUORUM_LINK_LIBS)

# The log, the links and the members are played by the test; the machine is real.
check_PROGRAMS += test_policy_offers
TESTS += test_policy_offers
test_policy_offers_SOURCES = tests/unit/test_policy_offers.c tests/unit/big_policy.h orchestrator/quorum/policy_proposals.c \
	orchestrator/quorum/forwarded_policy.c orchestrator/quorum/login_tests.c
test_policy_offers_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS) $(PROTOBUF_C_CFLAGS)
test_policy_offers_CFLAGS = $(AM_CFLAGS) -Wno-write-strings
test_policy_offers_LDADD = libmachine.a libproto.a libcore.a libbase.a $(PROTOBUF_C_LIBS) $(XXHASH_LIBS) $(CHECK_LIBS)

check_PROGRAMS += test_gateway_rule
TESTS += test_gateway_rule
test_gateway_rule_SOURCES = tests/unit/test_gateway_rule.c orchestrator/quorum/gateway_rule.c
test_gateway_rule_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS)
test_gateway_rule_LDADD = $(CHECK_LIBS)

check_PROGRAMS += test_census test_observer_checks
TESTS += test_census test_observer_checks
test_census_SOURCES = tests/unit/test_census.c orchestrator/quorum/observer_census.c
test_census_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS)
test_census_LDADD = $(CHECK_LIBS)
test_observer_checks_SOURCES = tests/unit/test_observer_checks.c orchestrator/quorum/observer_checks.c
test_observer_checks_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS) $(PROTOBUF_C_CFLAGS)
test_observer_checks_CFLAGS = $(AM_CFLAGS) -Wno-write-strings
test_observer_checks_LDADD = libmachine.a libproto.a libcore.a libbase.a $(PROTOBUF_C_LIBS) $(XXHASH_LIBS) $(CHECK_LIBS)
check_PROGRAMS += test_registry_work
TESTS += test_registry_work
test_registry_work_SOURCES = tests/unit/test_registry_work.c tests/unit/big_policy.h \
	orchestrator/quorum/registry_work.c orchestrator/consensus/roster.c
test_registry_work_CPPFLAGS = $(test_policy_offers_CPPFLAGS)
test_registry_work_CFLAGS = $(test_policy_offers_CFLAGS)
test_registry_work_LDADD = $(test_policy_offers_LDADD)

check_PROGRAMS += test_votes
TESTS += test_votes
test_votes_SOURCES = tests/unit/test_votes.c orchestrator/quorum/cluster.c \
	orchestrator/consensus/roster.c orchestrator/sys/neighbour_packet.c
test_votes_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS) $(PROTOBUF_C_CFLAGS)
test_votes_LDADD = libmachine.a libproto.a libbase.a $(PROTOBUF_C_LIBS) $(CHECK_LIBS)

check_PROGRAMS += test_contacts
TESTS += test_contacts
test_contacts_SOURCES = tests/unit/test_contacts.c orchestrator/quorum/saved_controllers.c
test_contacts_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS) $(PROTOBUF_C_CFLAGS)
test_contacts_LDADD = libmachine.a libproto.a libbase.a $(PROTOBUF_C_LIBS) $(CHECK_LIBS)

# Links, timers and the log are played by these; the machine is real.
check_PROGRAMS += test_observers
TESTS += test_observers
test_observers_SOURCES = tests/unit/test_observers.c tests/unit/big_policy.h \
	orchestrator/quorum/observer_census.c orchestrator/quorum/observers.c
test_observers_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS) $(PROTOBUF_C_CFLAGS)
test_observers_CFLAGS = $(AM_CFLAGS) -Wno-write-strings
test_observers_LDADD = libmachine.a libproto.a libcore.a libbase.a $(PROTOBUF_C_LIBS) $(XXHASH_LIBS) $(CHECK_LIBS)
check_PROGRAMS += test_observer
TESTS += test_observer
test_observer_SOURCES = tests/unit/test_observer.c tests/unit/big_policy.h \
	orchestrator/consensus/roster.c orchestrator/quorum/clock_health.c orchestrator/quorum/observer_checks.c \
	orchestrator/quorum/observer.c orchestrator/quorum/observer_process.c orchestrator/quorum/connectivity.c
test_observer_CPPFLAGS = $(test_observers_CPPFLAGS) -DEPHOR_VERSION='"$(PACKAGE_VERSION)"'
test_observer_CFLAGS = $(test_observers_CFLAGS)
test_observer_LDADD = $(test_observers_LDADD)
check_PROGRAMS += test_clock_health
TESTS += test_clock_health
test_clock_health_SOURCES = tests/unit/test_clock_health.c orchestrator/quorum/clock_health.c
test_clock_health_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS)
test_clock_health_LDADD = libbase.a $(CHECK_LIBS)

check_PROGRAMS += test_freeze
TESTS += test_freeze
test_freeze_SOURCES = tests/unit/test_freeze.c orchestrator/quorum/freeze.c
test_freeze_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS) $(PROTOBUF_C_CFLAGS)
test_freeze_LDADD = libsys.a libmachine.a libproto.a libbase.a $(UV_LIBS) $(PROTOBUF_C_LIBS) $(CHECK_LIBS)

check_PROGRAMS += test_retired
TESTS += test_retired
test_retired_SOURCES = tests/unit/test_retired.c tests/unit/big_policy.h orchestrator/quorum/retired.c
test_retired_CPPFLAGS = $(test_policy_offers_CPPFLAGS)
test_retired_CFLAGS = $(test_policy_offers_CFLAGS)
test_retired_LDADD = $(test_policy_offers_LDADD)

check_PROGRAMS += test_presence
TESTS += test_presence
test_presence_SOURCES = tests/unit/test_presence.c orchestrator/quorum/presence.c \
	orchestrator/quorum/leader_handover.c
test_presence_CPPFLAGS = $(test_policy_offers_CPPFLAGS)
test_presence_LDADD = $(test_policy_offers_LDADD)

check_PROGRAMS += test_message_permissions
TESTS += test_message_permissions
test_message_permissions_SOURCES = tests/unit/test_message_permissions.c orchestrator/quorum/message_permissions.c
test_message_permissions_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS) $(PROTOBUF_C_CFLAGS)
test_message_permissions_LDADD = libsys.a libmachine.a libproto.a libbase.a $(UV_LIBS) $(SSL_LIBS) $(PROTOBUF_C_LIBS) $(CHECK_LIBS)
