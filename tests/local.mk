# Tests beside the floors' own: tools, the explorer, lint, the lab.
noinst_PROGRAMS += tests/tools/vipwatch
tests_tools_vipwatch_SOURCES = tests/tools/vipwatch.c
tests_tools_vipwatch_LDADD =
noinst_PROGRAMS += tests/tools/vippoll
tests_tools_vippoll_SOURCES = tests/tools/vippoll.c
tests_tools_vippoll_LDADD =

# A shared object without libtool; never sanitized (see there).
noinst_PROGRAMS += tests/lab/crowd
tests_lab_crowd_SOURCES = tests/lab/crowd.c
tests_lab_crowd_CPPFLAGS = $(AM_CPPFLAGS) $(PROTOBUF_C_CFLAGS)
tests_lab_crowd_LDADD = libquorum.a libconsensus.a libsys.a libmachine.a libproto.a libcore.a libbase.a $(UV_LIBS) $(SSL_LIBS) \
	$(JANSSON_LIBS) $(PROTOBUF_C_LIBS) $(XXHASH_LIBS) -lm
noinst_PROGRAMS += tests/lab/eio.so
tests_lab_eio_so_SOURCES = tests/lab/eio.c
tests_lab_eio_so_LDADD =
tests_lab_eio_so_CFLAGS = $(AM_CFLAGS) -fPIC -fno-sanitize=all
tests_lab_eio_so_LDFLAGS = -shared -Wl,-z,relro -Wl,-z,now

# The first release, as far as its rules go: these programs, with a quorum process that knows no newer ones.
noinst_PROGRAMS += ephor-quorum-before
ephor_quorum_before_SOURCES = orchestrator/ephor_quorum.c orchestrator/core/rules/rules.c
ephor_quorum_before_CPPFLAGS = $(AM_CPPFLAGS) -DCORE_RULES_MAX=14
ephor_quorum_before_LDADD = $(ephor_quorum_LDADD)
all-local: before/ephord
before/ephord: $(sbin_PROGRAMS) $(pkglibexec_PROGRAMS) ephor-quorum-before$(EXEEXT)
	$(AM_V_GEN)$(MKDIR_P) before && cp $(pkglibexec_PROGRAMS) before/ && \
	  cp ephor-quorum-before$(EXEEXT) before/ephor-quorum && cp ephord$(EXEEXT) before/
clean-local: clean-before
.PHONY: clean-before
clean-before:
	rm -rf before

# The pages in a browser, on the stage. What npm brings is in the build folder.
if !SANITIZE # it is about what the browser makes of it
SHIPPED_TESTS += tests/browser/pages.sh
endif

TESTS += tests/settings/test_expectations.py tests/settings/test_other_software.py tests/actor/test_logins.py
TESTS += tests/ctl/test_tokens.py tests/config/test_one_configuration.py tests/config/test_web_sites.py
check_PROGRAMS += made_up_series
made_up_series_SOURCES = tests/browser/made_up_series.c
made_up_series_CPPFLAGS = $(AM_CPPFLAGS) $(SQLITE_CFLAGS)
made_up_series_LDADD = $(STATUS_LIBS) -lm

clean-local:
	rm -rf npm-modules pycache screenshots situations test-logs

# Pictures of all pages in screenshots/, with a past that is made up.
.PHONY: pictures
EXTRA_PROGRAMS += stage_pictures
CLEANFILES += stage_pictures
stage_pictures_SOURCES = tests/ctl/stage_program.c $(STAGE_SOURCES) tests/browser/made_up_past.c
stage_pictures_LDFLAGS = -Wl,--wrap=archive_results -Wl,--wrap=archive_spans -Wl,--wrap=archive_uptime
stage_pictures_LDADD = $(stage_LDADD)
pictures: stage_pictures made_up_series stage
	$(srcdir)/tests/browser/pages.sh pictures
	for more in 0 200 10000; do $(srcdir)/tests/browser/pages.sh overviews pictures $$more || exit; done

TESTS += tests/runner/test_runner.py

EXTRA_DIST += .clang-format .ci/run

.PHONY: lint check-lab
lint: all
	$(srcdir)/tests/lint/lint.sh $(srcdir) $(builddir)

# The lines that make check executes, in a build of its own in coverage/. TESTS="..." runs only some tests.
.PHONY: coverage clean-coverage
coverage:
	$(MKDIR_P) coverage
	cd coverage && { test -f Makefile || $(abs_top_srcdir)/configure --enable-coverage CC="$(CC)" \
	  CFLAGS='-O0 -Wno-format-truncation'; }
	find coverage -name '*.gcda' -delete
	$(MAKE) $(AM_MAKEFLAGS) -C coverage check; status=$$?; \
	  python3 $(srcdir)/tests/lint/coverage.py $(srcdir) coverage && exit $$status
clean-local: clean-coverage
clean-coverage:
	rm -rf coverage

# tests/runner/ reads the lists of tests, and builds only the programs that it is about to run.
RUNNER = python3 $(srcdir)/tests/runner --build $(builddir)
.PHONY: check-fast list-tests programs
check-fast:
	@$(RUNNER) fast
objects_of = $(foreach file,$1,$($(subst /,_,$(subst -,_,$(subst .,_,$(file))))_OBJECTS))
ALL_OBJECTS = $(call objects_of,$(LIBRARIES) $(PROGRAMS))
TEST_OBJECTS = $(filter tests/%,$(call objects_of,$(check_LIBRARIES) $(check_PROGRAMS) $(EXTRA_PROGRAMS)))
list-tests:
	@$(foreach list,TESTS FAST_TESTS SHIPPED_TESTS VIRTUAL_TESTS TEST_VARIABLES ALL_OBJECTS,$(info $(list) = $($(list))))
	@$(foreach test,$(check_PROGRAMS),$(info $(test)_SOURCES = $($(test)_SOURCES))):
programs: $(BUILT_SOURCES) config.h tests/harness/paths.h
	@$(MAKE) $(AM_MAKEFLAGS) $(WANTED)
# The programs that scripts among FAST_TESTS start, and those that scripts start in the build without sanitizers.
FAST_NEEDS = actions/gate ephorctl past_replay
SHIPPED_NEEDS = made_up_series perfitems resident_c stage tests/modules/echo.so

# A benchmark refuses any build but an optimized one, except when it only shows that it works.
BENCHMARKS != sed -n 's/^\(bench-[a-z-]*\):.*/\1/p' $(srcdir)/tests/*/local.mk $(srcdir)/orchestrator/*/local.mk
$(BENCHMARKS) bench: $(if $(BENCH_BRIEF),,require-optimized)

# Every supported platform, each in a folder of its own; needs root, debootstrap and hours. Only some:
# PLATFORMS="clang arm64".
.PHONY: check-platforms
check-platforms:
	$(srcdir)/tests/platforms/platforms.sh --minutes $${MINUTES:-60} $(builddir)/platforms $(PLATFORMS)

# A command under the kernels of Debian, in qemu. Others: RELEASES="bullseye trixie", RUN="uname -r".
.PHONY: check-kernel
check-kernel: ephor-node
	for suite in $${RELEASES:-bookworm}; do \
	  $(srcdir)/tests/platforms/kernel.sh $(builddir)/kernels $$suite \
	    sh -c "$${RUN:-/usr/bin/python3 $(srcdir)/tests/actor/test_kernel_guard.py}" || exit; \
	  [ -n "$$RUN" ] || $(srcdir)/tests/actor/test_watchdog.py --boot $(builddir)/kernels $$suite || exit; \
	done

# The example of doc/from-pacemaker.md on two emulated machines.
.PHONY: check-drbd
check-drbd: all
	$(srcdir)/tests/platforms/kernel.sh $(builddir)/kernels bookworm
	python3 $(srcdir)/tests/lab/drbd.py --build $(builddir) --once --limit 1800

# The archive and the packages, built and used on fresh installations of Debian; needs root and debootstrap.
# Only some: PARTS="amd64 install", RELEASES="trixie".
.PHONY: check-packages
check-packages:
	$(srcdir)/tests/packages/run.sh $(builddir) $(PARTS)

# The checks against real servers of several Debian releases, which are installed in world/ at the first run;
# needs root, debootstrap and 15 minutes. Only some: WORLD="postgres redis", RELEASES="trixie". RELEASES=here are
# the servers of this machine; 77: some are missing.
.PHONY: check-world
check-world: all
	timeout --kill-after=10 $${MINUTES:-60}m python3 $(srcdir)/tests/world/run.py --build $(builddir) \
	  --releases "$${RELEASES:-bullseye bookworm trixie}" --table $(srcdir)/doc/tested-versions.md $(WORLD) || \
	  test $$? = 77

# The end-to-end scenarios; needs root and network namespaces.
check-lab: all
	python3 $(srcdir)/tests/lab/run.py --build $(builddir) --keep $(builddir)/lab-failures

# Published outages in the lab: doc/outages.md.
.PHONY: check-outages
check-outages: all
	python3 $(srcdir)/tests/outages/reproduce.py --build $(builddir) --keep $(builddir)/lab-failures

# From each release, which is built from the history of this repository, to this build.
.PHONY: check-upgrade
check-upgrade: all
	$(RUNNER) rest releases

# Real database servers. N=rounds of the randomised test for each of them, SEED=its seed, DATABASE=postgres18 only one,
# DATABASE=postgres_unfenced only its rounds without fence devices, JOBS=labs side by side.
.PHONY: check-databases
check-databases: all
	EPHOR_ROUNDS=$${N:-all} python3 $(srcdir)/tests/lab/run.py --build $(builddir) $${SEED:+--seed $$SEED} \
	  --keep $(builddir)/lab-failures --limit $$(( $${N:-200} * 60 + 600 )) $${JOBS:+--jobs $$JOBS} \
	  real_database_$${DATABASE:+$${DATABASE}_}

# Some minutes of kill -9 with a history at the end; STORM=seconds.
.PHONY: check-storm
check-storm: all
	EPHOR_STORM_SECONDS=$${STORM:-300} python3 $(srcdir)/tests/lab/run.py --build $(builddir) \
	  --keep $(builddir)/lab-failures --limit $$(( $${STORM:-300} + 600 )) acknowledged_is_kept in_a_storm

# The holder of the address cut off in every way, N times, by one controller and by three, in LABS labs at
# once; with PROFILE=fast, during short leases. Then N times with DNAT, judged by clients: SCENARIOS=translated.
.PHONY: check-partitions
check-partitions: all
	labs=$${LABS:-4}; EPHOR_LABS=$$labs EPHOR_PROFILE=$${PROFILE:-default} EPHOR_ADDRESSES=$${ADDRESSES:-0} \
	  EPHOR_PARTITIONS=$$(( ($${N:-200} + labs - 1) / labs )) timeout 3600 python3 $(srcdir)/tests/lab/run.py \
	  --build $(builddir) --keep $(builddir)/lab-failures --limit 3600 --jobs $$labs --once \
	  $${SCENARIOS:-random_partitions translated_partitions}

# A new policy for 5,000 services while their checks run, on an idle machine.
.PHONY: check-many
check-many: all
	EPHOR_SERVICES=$${MANY:-5000} EPHOR_INTERVAL=15 timeout 240 python3 $(srcdir)/tests/lab/run.py \
	  --build $(builddir) --keep $(builddir)/lab-failures many_checks

include tests/harness/local.mk
include tests/programs.mk
include tests/views/local.mk
include tests/explorer/local.mk
include tests/raft/cases.mk
include tests/raft/local.mk
include tests/bench/local.mk
include tests/fuzz/local.mk
include tests/raft/explorer.mk
include tests/sim/local.mk
include tests/generated/local.mk
include tests/stop/local.mk
include tests/definitions/local.mk
include tests/past/local.mk
include tests/problems/local.mk
include tests/system/local.mk
include tests/planted/local.mk
