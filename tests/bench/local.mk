# Benchmarks, for people. Each bench-* prints its details and can be run by itself; "make bench" runs all, one
# after the other, and prints a line for each measured thing. Where BENCH_BRIEF is set, each does as little as
# it can; so "make check-bench" runs them all, to prove that they work.
BENCHES = tests/bench/quorum_bench tests/bench/trivial tests/bench/schedule_bench tests/bench/facts_bench \
	tests/bench/check_limits tests/bench/tiny_plugin tests/bench/change_bench tests/bench/series_bench
EXTRA_PROGRAMS += $(BENCHES)
CLEANFILES += $(BENCHES) tests/bench/libraft_yardstick bench-*.log
.PHONY: bench check-bench
bench: all $(BENCHES)
	python3 $(srcdir)/tests/bench/summary.py --build $(builddir)
check-bench: all
	$(RUNNER) bench

# Elections, commits and memory of the quorum, compared with libraft where libraft-dev is installed.
tests_bench_quorum_bench_SOURCES = tests/bench/quorum_bench.c tests/bench/bench.c tests/bench/bench.h
tests_bench_quorum_bench_CFLAGS = $(AM_CFLAGS) $(PROTOBUF_C_CFLAGS)
tests_bench_quorum_bench_LDADD = libquorum.a $(CONSENSUS_LIBS) $(SSL_LIBS)
.PHONY: bench-quorum
bench-quorum: tests/bench/quorum_bench
	CC="$(CC)" $(srcdir)/tests/bench/bench_quorum.sh $(srcdir) $(builddir)

# Failovers compared with Keepalived's, where that is installed; needs root and an idle machine.
.PHONY: bench-failover
bench-failover: all
	python3 $(srcdir)/tests/bench/failover.py --build $(builddir) --runs $${RUNS:-20} \
	  $${BENCH_BRIEF:+--runs 1 --partition 1}

# Churn among discovered targets; needs root and an idle machine; 8 minutes.
.PHONY: bench-discovery
bench-discovery: all
	python3 $(srcdir)/tests/bench/bench_discovery.py --build $(builddir) --waves $${WAVES:-2} \
		$${BENCH_BRIEF:+--alone --targets 20 --interval 1 --period 1 --waves 1}

# Outages with BGP, compared with a LAN; needs root, bird2, frr and an idle machine; 8 minutes.
.PHONY: bench-bgp
bench-bgp: all
	python3 $(srcdir)/tests/bench/bench_bgp.py --build $(builddir) --runs $${RUNS:-10} $${BENCH_BRIEF:+--brief}

# What clients notice when Ephor itself or one machine of a pair fails, compared with Keepalived; needs root and an
# idle machine; 25 minutes, of which the controllers are off for OFF seconds.
.PHONY: bench-failsafe
bench-failsafe: all
	python3 $(srcdir)/tests/bench/failsafe.py --build $(builddir) --runs $${RUNS:-10} --off $${OFF:-600} \
	  $${BENCH_BRIEF:+--brief} $${PARTS:-}

# PostgreSQL without fence devices, compared with Patroni; needs root and an idle machine; 10 minutes. Only some:
# TOOLS="ephor patroni_sync".
.PHONY: bench-databases
bench-databases: all
	python3 $(srcdir)/tests/bench/bench_databases.py --build $(builddir) $${JOBS:+--jobs $$JOBS} \
	  $${BENCH_BRIEF:+_sync} $${TOOLS:-}

# What clients and receivers notice in the situations of tests/situations/table.py, compared with Keepalived and with
# a fixed address; needs root and an idle machine. Only some: ROWS="weather duplicate-vip" TOOLS=ephor.
FAST_TESTS += tests/situations/test_scores.py
.PHONY: bench-situations
bench-situations: all
	set -f; python3 $(srcdir)/tests/situations --build $(builddir) $${JOBS:+--jobs $$JOBS} \
	  $${BENCH_BRIEF:+stall-1s} $${ROWS:-} --tools $${TOOLS:-}

# Failovers of up to 1,000 addresses and their cost at rest, compared with Keepalived; needs root; 40 minutes.
.PHONY: bench-addresses
bench-addresses: all
	python3 $(srcdir)/tests/bench/addresses.py --build $(builddir) --runs $${RUNS:-3} \
	  --counts $${COUNTS:-1 20 100 300 1000} $${BENCH_BRIEF:+--counts 1 --versions 4 --runs 1 --rest 1 ephor-node}

# What an idle cluster costs, compared with 0.4.0, which is built with the same flags; needs root; 5 minutes.
IDLE_RELEASE = $(builddir)/releases/51da5df-bench
BUILD_IDLE_RELEASE = test -n "$$BENCH_BRIEF" || CFLAGS="$(CFLAGS)" $(srcdir)/tests/lab/release.sh 51da5df $(IDLE_RELEASE)
.PHONY: bench-idle
bench-idle: all
	$(BUILD_IDLE_RELEASE)
	python3 $(srcdir)/tests/bench/idle.py --build $(builddir) --release $(IDLE_RELEASE) \
	  $${BENCH_BRIEF:+--seconds 1 ephor-node}

# Memory, start and reload with 10,000 and 50,000 services, on an idle machine; needs root; 20 minutes.
tests_bench_trivial_SOURCES = tests/bench/trivial.c
tests_bench_trivial_LDADD =
tests_bench_trivial_LDFLAGS = $(AM_LDFLAGS) -static
BRIEF_SCALE = --services 100 --interval 1 --results 1 --pause 0
.PHONY: bench-scale
tests_bench_change_bench_SOURCES = tests/bench/change_bench.c tests/unit/fleet_fixture.h
tests_bench_change_bench_CFLAGS = $(AM_CFLAGS) $(PROTOBUF_C_CFLAGS)
tests_bench_change_bench_LDADD = $(FLEET_LIBS)
bench-scale: all tests/bench/trivial tests/bench/change_bench
	tests/bench/change_bench $${BENCH_BRIEF:+500}
	python3 $(srcdir)/tests/bench/many_selectors.py --build $(builddir) $${BENCH_BRIEF:+--checks 5}
	python3 $(srcdir)/tests/bench/scale.py --build $(builddir) --services 10000 --interval 25 --results 20 \
	  --no-reload $${BENCH_BRIEF:+$(BRIEF_SCALE)}
	python3 $(srcdir)/tests/bench/scale.py --build $(builddir) --services 50000 \
	  $${BENCH_BRIEF:+$(BRIEF_SCALE)}

# Monitoring of 50 to 5,000 hosts over SSH, compared with NRPE; needs root, libssh-dev and an idle machine; 9 minutes.
# Only some: PARTS="sshd 500".
EXTRA_PROGRAMS += tests/bench/stand_in
CLEANFILES += tests/bench/stand_in
tests_bench_stand_in_SOURCES = tests/bench/stand_in.c
tests_bench_stand_in_LDADD = libbase.a -lssh
.PHONY: bench-hosts
bench-hosts: all tests/bench/stand_in
	$(BUILD_IDLE_RELEASE)
	python3 $(srcdir)/tests/bench/hosts.py --build $(builddir) --release $(IDLE_RELEASE) $${PARTS:-} \
	  $${BENCH_BRIEF:+sshd 500 5000 --hosts 3 --interval 2s --seconds 3 --runs 1}

# The failure analysis of 50 nodes and 5,000 services; seconds.
.PHONY: bench-failures
bench-failures: all
	python3 $(srcdir)/tests/bench/failures.py --build $(builddir) $${BENCH_BRIEF:+--nodes 5 --services 10}

# What a start costs the schedule alone, with 1,000 to 1,000,000 checks; a minute.
tests_bench_schedule_bench_SOURCES = tests/bench/schedule_bench.c
tests_bench_schedule_bench_LDADD = libchecker.a libbase.a
.PHONY: bench-schedule
bench-schedule: tests/bench/schedule_bench
	tests/bench/schedule_bench $${BENCH_BRIEF:+1000}

# What graphs cost with 10,000 series; a minute, and 400 MB in the build directory meanwhile.
tests_bench_series_bench_SOURCES = tests/bench/series_bench.c
tests_bench_series_bench_CPPFLAGS = $(AM_CPPFLAGS) $(SQLITE_CFLAGS)
tests_bench_series_bench_LDADD = $(STATUS_LIBS) -lm
.PHONY: bench-series
bench-series: tests/bench/series_bench
	dir=`mktemp -d series.XXXXXX` && trap 'rm -rf "$$dir"' EXIT && count=$${BENCH_BRIEF:+500} && \
	  tests/bench/series_bench "$$dir" $${count:-10000}

# What a fact costs the state machine, when nothing is new and when everything fails; half a minute.
tests_bench_facts_bench_SOURCES = tests/bench/facts_bench.c tests/unit/big_policy.h
tests_bench_facts_bench_CFLAGS = $(AM_CFLAGS) $(PROTOBUF_C_CFLAGS)
tests_bench_facts_bench_LDADD = libmachine.a libproto.a libcore.a libbase.a $(PROTOBUF_C_LIBS) $(XXHASH_LIBS)
.PHONY: bench-facts
bench-facts: tests/bench/facts_bench
	tests/bench/facts_bench $${BENCH_BRIEF:+500}

# What a check costs, compared with bare loops and, where they are installed, Nagios 4, Icinga 2, HAProxy and
# the blackbox exporter.
tests_bench_check_limits_SOURCES = tests/bench/check_limits.c
tests_bench_check_limits_CFLAGS = $(AM_CFLAGS) $(CURL_CFLAGS)
tests_bench_check_limits_LDADD = $(CURL_LIBS)
tests_bench_tiny_plugin_SOURCES = tests/bench/tiny_plugin.c
tests_bench_tiny_plugin_LDADD =
tests_bench_tiny_plugin_LDFLAGS = $(AM_LDFLAGS) -static
.PHONY: bench-checks
bench-checks: all tests/bench/check_limits tests/bench/tiny_plugin
	python3 $(srcdir)/tests/bench/bench_checks.py --build $(builddir) --rounds $${ROUNDS:-5} \
	  --seconds $${SECONDS_EACH:-10} --highest $${BENCH_BRIEF:+--rounds 1 --seconds 0.5 --checks 20 --attempts 1}

# What a look at the status costs with 10,000 services, compared with Nagios 4 and Icinga 2 where they are
# installed.
.PHONY: bench-status
bench-status: all tests/bench/check_limits tests/bench/tiny_plugin
	python3 $(srcdir)/tests/bench/bench_status.py --build $(builddir) --services $${SERVICES:-10000} \
	  --rounds $${ROUNDS:-3} $${BENCH_BRIEF:+--services 100 --rounds 1 --seconds 0 --interval 1}

# For how long each request holds the loop of the status process.
.PHONY: bench-loop
bench-loop: all stage made_up_series
	python3 $(srcdir)/tests/bench/bench_loop.py $${BENCH_BRIEF:+vip}
