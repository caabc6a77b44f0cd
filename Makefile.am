# One Makefile for the whole tree; each folder lists its own files in local.mk.
AM_CPPFLAGS = -I$(top_srcdir) -I$(top_builddir) -D_GNU_SOURCE $(EPHOR_CPPFLAGS) \
	-DEPHOR_SYSCONFDIR='"$(sysconfdir)/ephor"' -DEPHOR_STATEDIR='"$(localstatedir)/lib/ephor"' \
	-DEPHOR_RUNDIR='"/run/ephor"' -DEPHOR_LIBDIR='"$(prefix)/lib/ephor"' \
	-DEPHOR_LIBEXECDIR='"$(pkglibexecdir)"'
AM_CFLAGS = $(EPHOR_STANDARD) $(EPHOR_CFLAGS) $(filter -I%,$(CHECK_CFLAGS)) $(JANSSON_CFLAGS) $(JOSE_CFLAGS) $(LIBCONFIG_CFLAGS) \
	$(PROTOBUF_C_CFLAGS) $(SQLITE_CFLAGS) $(SSL_CFLAGS) $(XXHASH_CFLAGS)
AM_LDFLAGS = $(EPHOR_LDFLAGS)
AM_DISTCHECK_CONFIGURE_FLAGS = \
	--with-systemdsystemunitdir='$${prefix}/lib/systemd/system'

# Histories under sanitizers are a share of those as shipped.
if SANITIZE
TEST_VARIABLES = SEEDS_DIVISOR=10 LSAN_OPTIONS=print_suppressions=0:suppressions=$(abs_top_srcdir)/tests/lab/lsan.supp
AM_TESTS_ENVIRONMENT = export $(TEST_VARIABLES);
endif

# Benchmarks and packages depend on this target. The last -O decides, as it does for the compiler.
OPTIMIZATION = $(filter -O2 -O3,$(lastword $(filter -O%,$(CFLAGS))))
INSTRUMENTATION = $(filter -fsanitize=% --coverage,$(EPHOR_CFLAGS) $(CFLAGS))
.PHONY: require-optimized
require-optimized:
	@test -n '$(OPTIMIZATION)' -a -z '$(INSTRUMENTATION)' || { \
	  echo "$(abs_builddir) is not optimized as shipped: run './quickstart optimized', and use build-optimized/" >&2; \
	  exit 1; }

bin_PROGRAMS =
sbin_PROGRAMS =
pkglibexec_PROGRAMS =
noinst_LIBRARIES =
noinst_PROGRAMS =
check_PROGRAMS =
EXTRA_PROGRAMS =
check_LIBRARIES =
SHIPPED_TESTS = # those that sanitizers would only slow down
# Explorers, simulations and planted mistakes, the longest ones first, so that none is left alone.
VIRTUAL_TESTS = explorer raft_explorer
FAST_TESTS = # They need no root, no server and no real time.
TESTS = $(VIRTUAL_TESTS) $(SHIPPED_TESTS) $(FAST_TESTS)
BUILT_SOURCES =
CLEANFILES =
EXTRA_DIST = autogen.sh Containerfile LICENSE README.md ARCHITECTURE.md CONTRIBUTING.md NEWS.md SECURITY.md
nodist_noinst_HEADERS =
man_MANS =

# The layers, lowest first; a file includes headers of lower layers only.
include orchestrator/base/local.mk
include orchestrator/core/local.mk
include orchestrator/raft/local.mk
include orchestrator/paxos/local.mk
include orchestrator/diagnosis/local.mk
include orchestrator/simulation/local.mk
include orchestrator/proto/local.mk
include orchestrator/machine/local.mk
include orchestrator/sys/local.mk
include checks/local.mk
include actions/local.mk
include actions/node/local.mk
include orchestrator/consensus/local.mk
include orchestrator/config/local.mk
include orchestrator/discovery/local.mk
include orchestrator/supervisor/local.mk
include orchestrator/checker/local.mk
include orchestrator/quorum/local.mk
include orchestrator/actor/local.mk
include orchestrator/status/local.mk
include orchestrator/ctl/local.mk
include orchestrator/local.mk
include orchestrator/consensus/external/disk/disk.mk
include etc/local.mk
include doc/local.mk
include po/local.mk
include packaging/local.mk
include tests/local.mk
include tests/access/local.mk
include tests/paxos/local.mk
