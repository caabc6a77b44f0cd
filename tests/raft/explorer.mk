# Everything that can happen to three servers of the consensus core, within bounds. The core is
# compiled anew with small messages and memberships, so that a world is small.
RAFT_EXPLORER_CPPFLAGS = $(AM_CPPFLAGS) -DRAFT_MEMBERS_MAX=4 -DRAFT_MESSAGES_MAX=16
RAFT_EXPLORER_CFLAGS = $(AM_CFLAGS) $(XXHASH_CFLAGS) -O2

check_LIBRARIES += libraftexplorer.a
libraftexplorer_a_CPPFLAGS = $(RAFT_EXPLORER_CPPFLAGS)
libraftexplorer_a_CFLAGS = $(RAFT_EXPLORER_CFLAGS)
libraftexplorer_a_SOURCES = \
	tests/explorer/state_set.c tests/explorer/state_set.h \
	tests/raft/raft_acts.c tests/raft/raft_form.c tests/raft/raft_laws.c \
	tests/raft/raft_search.c tests/raft/raft_search.h \
	tests/raft/raft_space.c tests/raft/raft_space.h \
	orchestrator/raft/election.c \
	orchestrator/raft/election_timer.c orchestrator/raft/install.c \
	orchestrator/raft/chunks.c orchestrator/raft/membership.c \
	orchestrator/raft/dating.c \
	orchestrator/raft/progress.c orchestrator/raft/raft.c orchestrator/raft/replication.c \
	orchestrator/raft/log_terms.c orchestrator/raft/transfer.c orchestrator/raft/update.c

check_PROGRAMS += raft_explorer
raft_explorer_SOURCES = tests/raft/raft_explorer.c
raft_explorer_CPPFLAGS = $(RAFT_EXPLORER_CPPFLAGS)
raft_explorer_CFLAGS = $(RAFT_EXPLORER_CFLAGS)
raft_explorer_LDADD = libraftexplorer.a $(XXHASH_LIBS)

# Wider bounds: about a quarter of an hour.
.PHONY: check-explore
check-explore: explorer lease_explorer promise_explorer link_explorer raft_explorer
	EXPLORE_STATES=1500000 ./explorer
	./lease_explorer 5 1
	./lease_explorer 4 2
	./promise_explorer 2 9
	./promise_explorer 3 8
	./link_explorer 5
	./raft_explorer --long
