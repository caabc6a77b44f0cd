# Fuzz targets. In make check each runs a few thousand inputs out of a fixed generator; make
# check-fuzz builds them with libFuzzer (configure --enable-fuzzer, in fuzz/) and lets it look for
# FUZZ seconds each. An input that found something goes to tests/fuzz/seeds/.
FUZZ_TARGETS = \
	fuzz_announce \
	fuzz_archive \
	fuzz_conf \
	fuzz_source \
	fuzz_discovery \
	fuzz_etcd \
	fuzz_records \
	fuzz_remote_check \
	fuzz_hold \
	fuzz_holder \
	fuzz_host_certificate \
	fuzz_kinds \
	fuzz_locale \
	fuzz_mask \
	fuzz_nagios \
	fuzz_neighbour \
	fuzz_notice \
	fuzz_passive \
	fuzz_peer \
	fuzz_plugin \
	fuzz_provider \
	fuzz_relay \
	fuzz_position \
	fuzz_replay \
	fuzz_resident \
	fuzz_series \
	fuzz_roll \
	fuzz_store \
	fuzz_tls \
	fuzz_token \
	fuzz_login \
	fuzz_watch \
	fuzz_web \
	fuzz_syntax
FUZZ_CPPFLAGS = $(AM_CPPFLAGS) -DFUZZ_RUNS=3000
FUZZ_SEEDS = $(abs_top_srcdir)/tests/fuzz/seeds
EXTRA_DIST += tests/fuzz/run.sh tests/fuzz/seeds tests/fuzz/standalone.c
check_PROGRAMS += $(FUZZ_TARGETS)
if FUZZER
FUZZ_MAIN =
FUZZ_LINK = $(AM_LDFLAGS) -fsanitize=fuzzer
else
FUZZ_MAIN = tests/fuzz/standalone.c
FUZZ_LINK = $(AM_LDFLAGS)
TESTS += $(FUZZ_TARGETS)
endif

# Its files take longer than text does.
fuzz_announce_SOURCES = tests/fuzz/fuzz_announce.c $(FUZZ_MAIN)
fuzz_announce_CPPFLAGS = $(FUZZ_CPPFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/announce"'
fuzz_announce_LDFLAGS = $(FUZZ_LINK)
fuzz_announce_LDADD = $(STATUS_LIBS) -lm

fuzz_source_SOURCES = tests/fuzz/fuzz_source.c orchestrator/ctl/config/policy_text.c $(FUZZ_MAIN)
fuzz_source_CPPFLAGS = $(AM_CPPFLAGS) $(PROTOBUF_C_CFLAGS) -DFUZZ_RUNS=1000 -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/source"'
fuzz_source_LDFLAGS = $(FUZZ_LINK)
fuzz_source_LDADD = libstatus.a $(FLEET_LIBS)

fuzz_archive_SOURCES = tests/fuzz/fuzz_archive.c $(FUZZ_MAIN)
fuzz_archive_CPPFLAGS = $(AM_CPPFLAGS) -DFUZZ_RUNS=150 $(SQLITE_CFLAGS) $(PROTOBUF_C_CFLAGS) \
	-DFUZZ_SEEDS='"$(FUZZ_SEEDS)/archive"'
fuzz_archive_LDFLAGS = $(FUZZ_LINK)
fuzz_archive_LDADD = $(STATUS_LIBS) -lm

fuzz_series_SOURCES = tests/fuzz/fuzz_series.c $(FUZZ_MAIN)
fuzz_series_CPPFLAGS = $(AM_CPPFLAGS) -DFUZZ_RUNS=100 $(SQLITE_CFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/series"'
fuzz_series_LDFLAGS = $(FUZZ_LINK)
fuzz_series_LDADD = $(STATUS_LIBS) -lm

fuzz_conf_SOURCES = tests/fuzz/fuzz_conf.c $(FUZZ_MAIN)
fuzz_conf_CPPFLAGS = $(FUZZ_CPPFLAGS) $(PROTOBUF_C_CFLAGS) -DFUZZ_SEEDS='"$(abs_top_srcdir)/tests/conf"'
fuzz_conf_LDFLAGS = $(FUZZ_LINK)
fuzz_conf_LDADD = $(CONF_LIBS)

fuzz_syntax_SOURCES = tests/fuzz/fuzz_syntax.c $(FUZZ_MAIN)
fuzz_syntax_CPPFLAGS = $(FUZZ_CPPFLAGS) $(PROTOBUF_C_CFLAGS) $(LIBCONFIG_CFLAGS) \
	-DFUZZ_SEEDS='"$(abs_top_srcdir)/tests/conf"'
fuzz_syntax_LDFLAGS = $(FUZZ_LINK)
fuzz_syntax_LDADD = $(CONF_LIBS)

fuzz_web_SOURCES = tests/fuzz/fuzz_web.c $(FUZZ_MAIN)
fuzz_web_CPPFLAGS = $(FUZZ_CPPFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/web"'
fuzz_web_LDFLAGS = $(FUZZ_LINK)
fuzz_web_LDADD = libchecks.a libsys.a libbase.a $(JANSSON_LIBS) $(SSL_LIBS) -lm

fuzz_roll_SOURCES = tests/fuzz/fuzz_roll.c $(FUZZ_MAIN) orchestrator/status/api/roll_body.c \
	orchestrator/status/view/labels.c
fuzz_roll_CPPFLAGS = $(AM_CPPFLAGS) -DFUZZ_RUNS=300 $(PROTOBUF_C_CFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/roll"'
fuzz_roll_CFLAGS = $(AM_CFLAGS) -Wno-write-strings
fuzz_roll_LDFLAGS = $(FUZZ_LINK)
fuzz_roll_LDADD = libmachine.a libproto.a libcore.a libbase.a $(JANSSON_LIBS) $(PROTOBUF_C_LIBS)

fuzz_kinds_SOURCES = tests/fuzz/fuzz_kinds.c $(FUZZ_MAIN)
fuzz_kinds_CPPFLAGS = $(FUZZ_CPPFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/kinds"'
fuzz_kinds_LDFLAGS = $(FUZZ_LINK)
fuzz_kinds_LDADD = libchecks.a libbase.a $(IDN2_LIBS) $(NGHTTP2_LIBS) $(NETTLE_LIBS) $(JANSSON_LIBS) -lm

fuzz_position_SOURCES = tests/fuzz/fuzz_position.c $(FUZZ_MAIN)
fuzz_position_CPPFLAGS = $(FUZZ_CPPFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/position"'
fuzz_position_LDFLAGS = $(FUZZ_LINK)
fuzz_position_LDADD = libcore.a libbase.a

# Channels and links are played.
fuzz_remote_check_SOURCES = tests/fuzz/fuzz_remote_check.c $(FUZZ_MAIN) orchestrator/actor/remote_checks.c \
	orchestrator/actor/remote_check_node.c \
	checks/agent.c checks/figure.c checks/perfdata.c checks/plugin_output.c checks/range.c
fuzz_remote_check_CPPFLAGS = $(FUZZ_CPPFLAGS) $(PROTOBUF_C_CFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/remote_check"'
fuzz_remote_check_LDFLAGS = $(FUZZ_LINK)
fuzz_remote_check_LDADD = libmachine.a libproto.a libcore.a libbase.a $(PROTOBUF_C_LIBS) -lm

fuzz_hold_SOURCES = tests/fuzz/fuzz_hold.c $(FUZZ_MAIN) orchestrator/actor/lease_reply.c \
	orchestrator/actor/lease_sender.c orchestrator/actor/lease_channel.c \
	orchestrator/actor/lease_short.c orchestrator/actor/lease_promises.c orchestrator/actor/lease_ports.c \
	orchestrator/actor/lease_expiry.c orchestrator/actor/node_clocks.c orchestrator/actor/state.c
fuzz_hold_CPPFLAGS = $(FUZZ_CPPFLAGS) $(PROTOBUF_C_CFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/hold"'
fuzz_hold_LDFLAGS = $(FUZZ_LINK)
fuzz_hold_LDADD = libmachine.a libproto.a libcore.a libbase.a $(PROTOBUF_C_LIBS) -lm

fuzz_holder_SOURCES = tests/fuzz/fuzz_holder.c tests/sim/kernel.c $(FUZZ_MAIN)
fuzz_holder_CPPFLAGS = $(FUZZ_CPPFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/holder"'
fuzz_holder_LDFLAGS = $(FUZZ_LINK)
fuzz_holder_LDADD = libholder.a libbase.a $(NETTLE_LIBS)

# So are programs, timers and runs.
fuzz_resident_SOURCES = tests/fuzz/fuzz_resident.c $(FUZZ_MAIN) checks/resident.c checks/plugin.c \
	checks/perfdata.c checks/plugin_output.c
fuzz_resident_CPPFLAGS = $(FUZZ_CPPFLAGS) $(PROTOBUF_C_CFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/resident"'
fuzz_resident_LDFLAGS = $(FUZZ_LINK)
fuzz_resident_LDADD = libmachine.a libproto.a libbase.a $(PROTOBUF_C_LIBS)

fuzz_nagios_SOURCES = tests/fuzz/fuzz_nagios.c $(IMPORT_NAGIOS) $(FUZZ_MAIN)
fuzz_nagios_CPPFLAGS = $(FUZZ_CPPFLAGS) $(PROTOBUF_C_CFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/nagios"'
fuzz_nagios_LDFLAGS = $(FUZZ_LINK)
fuzz_nagios_LDADD = $(CONF_LIBS)

fuzz_locale_SOURCES = tests/fuzz/fuzz_locale.c $(FUZZ_MAIN)
fuzz_locale_CPPFLAGS = $(FUZZ_CPPFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/locale"'
fuzz_locale_LDFLAGS = $(FUZZ_LINK)
fuzz_locale_LDADD = libstatus.a libmachine.a libbase.a

fuzz_neighbour_SOURCES = tests/fuzz/fuzz_neighbour.c $(FUZZ_MAIN)
fuzz_neighbour_CPPFLAGS = $(FUZZ_CPPFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/neighbour"'
fuzz_neighbour_LDFLAGS = $(FUZZ_LINK)
fuzz_neighbour_LDADD = libsys.a libbase.a

fuzz_notice_SOURCES = tests/fuzz/fuzz_notice.c $(FUZZ_MAIN)
fuzz_notice_CPPFLAGS = $(FUZZ_CPPFLAGS) $(PROTOBUF_C_CFLAGS) \
	-DFUZZ_SEEDS='"$(abs_top_srcdir)/etc/templates"'
fuzz_notice_LDFLAGS = $(FUZZ_LINK)
fuzz_notice_LDADD = $(STATUS_LIBS) -lm

fuzz_passive_SOURCES = tests/fuzz/fuzz_passive.c $(FUZZ_MAIN)
fuzz_passive_CPPFLAGS = $(FUZZ_CPPFLAGS) $(PROTOBUF_C_CFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/passive"'
fuzz_passive_LDFLAGS = $(FUZZ_LINK)
fuzz_passive_LDADD = libstatus.a libbase.a $(JANSSON_LIBS)

fuzz_relay_SOURCES = tests/fuzz/fuzz_relay.c $(FUZZ_MAIN)
fuzz_relay_CPPFLAGS = $(FUZZ_CPPFLAGS) $(PROTOBUF_C_CFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/relay"'
fuzz_relay_LDFLAGS = $(FUZZ_LINK)
fuzz_relay_LDADD = libchecker.a $(CHECKS_TEST_LIBS)

fuzz_provider_SOURCES = tests/fuzz/fuzz_provider.c orchestrator/actor/providers/provider_reply.c $(FUZZ_MAIN)
fuzz_provider_CPPFLAGS = $(FUZZ_CPPFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/provider"'
fuzz_provider_LDFLAGS = $(FUZZ_LINK)
fuzz_provider_LDADD = $(fuzz_mask_LDADD)

fuzz_mask_SOURCES = tests/fuzz/fuzz_mask.c $(FUZZ_MAIN)
fuzz_mask_CPPFLAGS = $(FUZZ_CPPFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/mask"'
fuzz_mask_LDFLAGS = $(FUZZ_LINK)
fuzz_mask_LDADD = libbase.a

fuzz_login_SOURCES = tests/fuzz/fuzz_login.c $(FUZZ_MAIN)
fuzz_login_CPPFLAGS = $(FUZZ_CPPFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/login"'
fuzz_login_LDFLAGS = $(FUZZ_LINK)
fuzz_login_LDADD = libsys.a libbase.a $(JOSE_LIBS) $(JANSSON_LIBS) $(SSL_LIBS)

fuzz_token_SOURCES = tests/fuzz/fuzz_token.c $(FUZZ_MAIN)
fuzz_token_CPPFLAGS = $(FUZZ_CPPFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/token"'
fuzz_token_LDFLAGS = $(FUZZ_LINK)
fuzz_token_LDADD = libsys.a libbase.a $(SSL_LIBS)

fuzz_peer_SOURCES = tests/fuzz/fuzz_peer.c $(FUZZ_MAIN)
fuzz_peer_CPPFLAGS = $(FUZZ_CPPFLAGS) $(PROTOBUF_C_CFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/peer"'
fuzz_peer_LDFLAGS = $(FUZZ_LINK)
fuzz_peer_LDADD = libmachine.a libproto.a libraft.a libbase.a $(PROTOBUF_C_LIBS)

fuzz_plugin_SOURCES = tests/fuzz/fuzz_plugin.c $(FUZZ_MAIN)
fuzz_plugin_CPPFLAGS = $(FUZZ_CPPFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/plugin"'
fuzz_plugin_LDFLAGS = $(FUZZ_LINK)
fuzz_plugin_LDADD = libchecks.a libbase.a -lm

fuzz_replay_SOURCES = tests/fuzz/fuzz_replay.c tests/unit/replay_fixture.h $(FUZZ_MAIN)
fuzz_replay_CPPFLAGS = $(FUZZ_CPPFLAGS) $(PROTOBUF_C_CFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/replay"'
fuzz_replay_CFLAGS = $(AM_CFLAGS) -Wno-write-strings
fuzz_replay_LDFLAGS = $(FUZZ_LINK)
fuzz_replay_LDADD = libmachine.a libproto.a libcore.a libbase.a $(PROTOBUF_C_LIBS)

fuzz_store_SOURCES = tests/fuzz/fuzz_store.c $(FUZZ_MAIN)
fuzz_store_CPPFLAGS = $(FUZZ_CPPFLAGS) $(SQLITE_CFLAGS) $(PROTOBUF_C_CFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/store"'
fuzz_store_LDFLAGS = $(FUZZ_LINK)
fuzz_store_LDADD = libconsensus.a libbase.a $(SQLITE_LIBS) $(XXHASH_LIBS)

fuzz_discovery_SOURCES = tests/fuzz/fuzz_discovery.c $(FUZZ_MAIN)
fuzz_discovery_CPPFLAGS = $(FUZZ_CPPFLAGS) $(PROTOBUF_C_CFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/discovery"'
fuzz_discovery_LDFLAGS = $(FUZZ_LINK)
fuzz_discovery_LDADD = $(DISCOVERY_LIBS)

fuzz_etcd_SOURCES = tests/fuzz/fuzz_etcd.c $(FUZZ_MAIN)
fuzz_etcd_CPPFLAGS = $(FUZZ_CPPFLAGS) $(JANSSON_CFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/etcd"'
fuzz_etcd_LDFLAGS = $(FUZZ_LINK)
fuzz_etcd_LDADD = libetcd.a libsys.a libbase.a $(JANSSON_LIBS) $(SSL_LIBS) $(XXHASH_LIBS)

fuzz_records_SOURCES = tests/fuzz/fuzz_records.c $(FUZZ_MAIN)
fuzz_records_CPPFLAGS = $(FUZZ_CPPFLAGS) $(PROTOBUF_C_CFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/records"'
fuzz_records_LDFLAGS = $(FUZZ_LINK)
fuzz_records_LDADD = $(CONSENSUS_LIBS)

fuzz_host_certificate_SOURCES = tests/fuzz/fuzz_host_certificate.c $(FUZZ_MAIN)
fuzz_host_certificate_CPPFLAGS = $(FUZZ_CPPFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/host_certificate"'
fuzz_host_certificate_LDFLAGS = $(FUZZ_LINK)
fuzz_host_certificate_LDADD = $(fuzz_tls_LDADD)

fuzz_tls_SOURCES = tests/fuzz/fuzz_tls.c $(FUZZ_MAIN)
fuzz_tls_CPPFLAGS = $(FUZZ_CPPFLAGS) $(SSL_CFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/tls"'
fuzz_tls_LDFLAGS = $(FUZZ_LINK)
fuzz_tls_LDADD = libsys.a libbase.a $(UV_LIBS) $(SSL_LIBS) -lm

# Links, timers and the log are played; the machine is real.
fuzz_watch_SOURCES = tests/fuzz/fuzz_watch.c $(FUZZ_MAIN) orchestrator/quorum/members/observer_census.c \
	orchestrator/quorum/members/observers.c
fuzz_watch_CPPFLAGS = $(FUZZ_CPPFLAGS) $(PROTOBUF_C_CFLAGS) -DFUZZ_SEEDS='"$(FUZZ_SEEDS)/watch"'
fuzz_watch_LDFLAGS = $(FUZZ_LINK)
fuzz_watch_LDADD = libmachine.a libproto.a libcore.a libbase.a $(PROTOBUF_C_LIBS) $(XXHASH_LIBS)

.PHONY: check-fuzz fuzz-targets
check-fuzz:
	MAKE="$(MAKE)" FUZZ_CLANG="$(FUZZ_CLANG)" \
	  $(srcdir)/tests/fuzz/run.sh $(abs_top_srcdir) $${FUZZ:-60} $(FUZZ_TARGETS)
fuzz-targets: $(BUILT_SOURCES)
	$(MAKE) $(AM_MAKEFLAGS) $(FUZZ_TARGETS)
