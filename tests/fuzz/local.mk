# Fuzz targets. In make check each runs a few thousand inputs out of a fixed generator; make
# check-fuzz builds them with libFuzzer (configure --enable-fuzzer, in fuzz/) and lets it look for
# FUZZ seconds each. An input that found something goes to tests/fuzz/seeds/.
FUZZ_TARGETS = \
	fuzz_announce \
	fuzz_archive \
	fuzz_conf \
	fuzz_discovery \
	fuzz_dropped \
	fuzz_etcd \
	fuzz_hold \
	fuzz_holder \
	fuzz_host_certificate \
	fuzz_kinds \
	fuzz_listener \
	fuzz_locale \
	fuzz_login \
	fuzz_mask \
	fuzz_match \
	fuzz_nagios \
	fuzz_names \
	fuzz_neighbour \
	fuzz_notice \
	fuzz_passive \
	fuzz_paxos \
	fuzz_peer \
	fuzz_plugin \
	fuzz_position \
	fuzz_provider \
	fuzz_records \
	fuzz_relay \
	fuzz_repairs \
	fuzz_remote_check \
	fuzz_replay \
	fuzz_resident \
	fuzz_roll \
	fuzz_series \
	fuzz_source \
	fuzz_stop_snapshot \
	fuzz_store \
	fuzz_syntax \
	fuzz_tls \
	fuzz_token \
	fuzz_watch \
	fuzz_web
check_PROGRAMS += $(FUZZ_TARGETS)
if FUZZER
FUZZ_MAIN =
else
FUZZ_MAIN = tests/fuzz/standalone.c
TESTS += $(FUZZ_TARGETS)
endif

fuzz_announce_SOURCES = tests/fuzz/fuzz_announce.c $(FUZZ_MAIN)
fuzz_archive_SOURCES = tests/fuzz/fuzz_archive.c $(FUZZ_MAIN)
fuzz_archive_CPPFLAGS = $(AM_CPPFLAGS) -DFUZZ_RUNS=150
fuzz_conf_SOURCES = tests/fuzz/fuzz_conf.c $(FUZZ_MAIN)
fuzz_conf_CPPFLAGS = $(AM_CPPFLAGS) -DFUZZ_SEEDS='"$(abs_top_srcdir)/tests/conf"'
fuzz_discovery_SOURCES = tests/fuzz/fuzz_discovery.c $(FUZZ_MAIN)
fuzz_dropped_SOURCES = tests/fuzz/fuzz_dropped.c $(FUZZ_MAIN)
fuzz_dropped_CFLAGS = $(WITH_LITERALS)
fuzz_dropped_CPPFLAGS = $(AM_CPPFLAGS) -DFUZZ_RUNS=1000
fuzz_etcd_SOURCES = tests/fuzz/fuzz_etcd.c $(FUZZ_MAIN)
fuzz_hold_SOURCES = tests/fuzz/fuzz_hold.c $(FUZZ_MAIN)
fuzz_holder_SOURCES = tests/fuzz/fuzz_holder.c tests/sim/kernel.c $(FUZZ_MAIN)
fuzz_host_certificate_SOURCES = tests/fuzz/fuzz_host_certificate.c $(FUZZ_MAIN)
fuzz_kinds_SOURCES = tests/fuzz/fuzz_kinds.c $(FUZZ_MAIN)
fuzz_listener_SOURCES = tests/fuzz/fuzz_listener.c orchestrator/ctl/setup/listener.c $(FUZZ_MAIN)
fuzz_locale_SOURCES = tests/fuzz/fuzz_locale.c $(FUZZ_MAIN)
fuzz_login_SOURCES = tests/fuzz/fuzz_login.c $(FUZZ_MAIN)
fuzz_mask_SOURCES = tests/fuzz/fuzz_mask.c $(FUZZ_MAIN)
fuzz_match_SOURCES = tests/fuzz/fuzz_match.c $(FUZZ_MAIN)
fuzz_nagios_SOURCES = tests/fuzz/fuzz_nagios.c $(IMPORT_NAGIOS) $(IMPORT_ICINGA) \
	orchestrator/ctl/output/output.c $(FUZZ_MAIN)
fuzz_names_SOURCES = tests/fuzz/fuzz_names.c $(FUZZ_MAIN)
fuzz_neighbour_SOURCES = tests/fuzz/fuzz_neighbour.c $(FUZZ_MAIN)
fuzz_notice_SOURCES = tests/fuzz/fuzz_notice.c $(FUZZ_MAIN)
fuzz_notice_CPPFLAGS = $(AM_CPPFLAGS) -DFUZZ_SEEDS='"$(abs_top_srcdir)/etc/templates"'
fuzz_passive_SOURCES = tests/fuzz/fuzz_passive.c $(FUZZ_MAIN)
fuzz_paxos_SOURCES = tests/fuzz/fuzz_paxos.c $(FUZZ_MAIN)
fuzz_peer_SOURCES = tests/fuzz/fuzz_peer.c $(FUZZ_MAIN)
fuzz_plugin_SOURCES = tests/fuzz/fuzz_plugin.c $(FUZZ_MAIN)
fuzz_position_SOURCES = tests/fuzz/fuzz_position.c $(FUZZ_MAIN)
fuzz_provider_SOURCES = tests/fuzz/fuzz_provider.c $(FUZZ_MAIN)
fuzz_records_SOURCES = tests/fuzz/fuzz_records.c $(FUZZ_MAIN)
fuzz_repairs_SOURCES = tests/fuzz/fuzz_repairs.c $(FUZZ_MAIN)
fuzz_relay_SOURCES = tests/fuzz/fuzz_relay.c $(FUZZ_MAIN)
fuzz_remote_check_SOURCES = tests/fuzz/fuzz_remote_check.c $(FUZZ_MAIN)
fuzz_replay_SOURCES = tests/fuzz/fuzz_replay.c $(FUZZ_MAIN)
fuzz_replay_CFLAGS = $(WITH_LITERALS)
fuzz_resident_SOURCES = tests/fuzz/fuzz_resident.c $(FUZZ_MAIN)
fuzz_roll_SOURCES = tests/fuzz/fuzz_roll.c $(FUZZ_MAIN)
fuzz_roll_CFLAGS = $(WITH_LITERALS)
fuzz_roll_CPPFLAGS = $(AM_CPPFLAGS) -DFUZZ_RUNS=300
fuzz_series_SOURCES = tests/fuzz/fuzz_series.c $(FUZZ_MAIN)
fuzz_series_CPPFLAGS = $(AM_CPPFLAGS) -DFUZZ_RUNS=100
fuzz_source_SOURCES = tests/fuzz/fuzz_source.c orchestrator/ctl/config/policy_text.c $(FUZZ_MAIN)
fuzz_source_CPPFLAGS = $(AM_CPPFLAGS) -DFUZZ_RUNS=1000
fuzz_stop_snapshot_SOURCES = tests/fuzz/fuzz_stop_snapshot.c $(FUZZ_MAIN)
fuzz_stop_snapshot_CPPFLAGS = $(AM_CPPFLAGS) -DFUZZ_RUNS=1000
fuzz_store_SOURCES = tests/fuzz/fuzz_store.c $(FUZZ_MAIN)
fuzz_syntax_SOURCES = tests/fuzz/fuzz_syntax.c $(FUZZ_MAIN)
fuzz_syntax_CPPFLAGS = $(AM_CPPFLAGS) -DFUZZ_SEEDS='"$(abs_top_srcdir)/tests/conf"'
fuzz_tls_SOURCES = tests/fuzz/fuzz_tls.c $(FUZZ_MAIN)
fuzz_token_SOURCES = tests/fuzz/fuzz_token.c $(FUZZ_MAIN)
fuzz_watch_SOURCES = tests/fuzz/fuzz_watch.c $(FUZZ_MAIN)
fuzz_web_SOURCES = tests/fuzz/fuzz_web.c $(FUZZ_MAIN)

.PHONY: check-fuzz fuzz-targets
check-fuzz:
	MAKE="$(MAKE)" FUZZ_CLANG="$(FUZZ_CLANG)" \
	  $(srcdir)/tests/fuzz/run.sh $(abs_top_srcdir) $${FUZZ:-60} $(FUZZ_TARGETS)
fuzz-targets: $(BUILT_SOURCES)
	$(MAKE) $(AM_MAKEFLAGS) $(FUZZ_TARGETS)
