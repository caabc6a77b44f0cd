# The explorer: every state that a small cluster can reach, checked for what must never happen. The
# core is compiled anew with small texts, so that states are small.
EXPLORER_CPPFLAGS = $(AM_CPPFLAGS) -DNAME_SIZE=8 -DID_SIZE=24 -DTEXT_SIZE=8 -DADDRESS_SIZE=8 \
	-DSITES_MAX=1 -DINTERFACE_SIZE=8 -DCONTROLLERS_MAX=3 -DBUDGET_MAX=3 -DEFFECTS_MAX=16 -DFAILED_STOPS_MAX=2 \
	-DSTRETCH_MS=10000 -DPAUSES_MAX=1 -DPOSITION_PARTS_MAX=3 -DGAPS_MAX=2
EXPLORER_CFLAGS = $(AM_CFLAGS) $(XXHASH_CFLAGS) -O2

check_LIBRARIES += libexplorer.a
libexplorer_a_CPPFLAGS = $(EXPLORER_CPPFLAGS)
libexplorer_a_CFLAGS = $(EXPLORER_CFLAGS)
libexplorer_a_SOURCES = \
	tests/explorer/act.c tests/explorer/canonical.c tests/explorer/invariants.c \
	tests/explorer/replicas.c tests/explorer/replicas.h \
	tests/explorer/search.c tests/explorer/search.h \
	tests/explorer/state_set.c tests/explorer/state_set.h \
	tests/explorer/world.c tests/explorer/world.h \
	orchestrator/diagnosis/diagnose.c \
	orchestrator/diagnosis/diagnose_text.c \
	orchestrator/diagnosis/lockout.c \
	orchestrator/diagnosis/outage.c \
	$(CORE_SOURCES)

check_PROGRAMS += explorer
explorer_SOURCES = tests/explorer/explorer.c
explorer_CPPFLAGS = $(EXPLORER_CPPFLAGS)
explorer_CFLAGS = $(EXPLORER_CFLAGS)
explorer_LDADD = libexplorer.a libbase.a $(XXHASH_LIBS)

# The node's side of the lease protocol.
check_PROGRAMS += lease_explorer
VIRTUAL_TESTS += lease_explorer
lease_explorer_SOURCES = tests/explorer/lease_explorer.c tests/sim/kernel.c
lease_explorer_CFLAGS = $(EXPLORER_CFLAGS)
lease_explorer_LDADD = libholder.a libbase.a $(XXHASH_LIBS) $(NETTLE_LIBS)

# The promises between nodes.
check_PROGRAMS += promise_explorer
VIRTUAL_TESTS += promise_explorer
promise_explorer_SOURCES = tests/explorer/promise_explorer.c tests/sim/kernel.c
promise_explorer_CFLAGS = $(lease_explorer_CFLAGS)
promise_explorer_LDADD = $(lease_explorer_LDADD)

# The beacons of a pair.
check_PROGRAMS += link_explorer
VIRTUAL_TESTS += link_explorer
link_explorer_SOURCES = tests/explorer/link_explorer.c
link_explorer_LDADD = libquorum.a libbase.a
