# The simulator of the consensus core: whole clusters in virtual time, one seed a history, every
# invariant looked after in every event. The core is compiled in, so that it can be a wrong one.
RAFT_SIM_CORE = orchestrator/raft/dating.c \
	orchestrator/raft/election.c \
	orchestrator/raft/election_timer.c orchestrator/raft/install.c \
	orchestrator/raft/chunks.c \
	orchestrator/raft/membership.c orchestrator/raft/progress.c orchestrator/raft/raft.c \
	orchestrator/raft/replication.c orchestrator/raft/log_terms.c orchestrator/raft/transfer.c \
	orchestrator/raft/update.c
RAFT_SIM_WORLD = \
	tests/raft/sim_check.c tests/raft/sim_check.h tests/raft/sim_client.c tests/raft/sim_copy.c tests/raft/sim_disk.c \
	tests/raft/sim_faults.c tests/raft/sim_history.c tests/raft/sim_history.h tests/raft/sim_net.c tests/raft/sim_queue.c tests/raft/sim_random.h \
	tests/raft/sim_run.c \
	tests/raft/sim_server.c tests/raft/sim_step.c tests/raft/sim_suite.c tests/raft/sim_suite.h tests/raft/sim_trace.c tests/raft/sim_world.c \
	tests/raft/sim_world.h
RAFT_SIM_CPPFLAGS = $(AM_CPPFLAGS) -DRAFT_MEMBERS_MAX=12
RAFT_SIM_CFLAGS = $(AM_CFLAGS) -O2

# The right one; as a library, so that the object with a mistake takes the place of one of its own.
check_LIBRARIES += libraftsim.a
libraftsim_a_CPPFLAGS = $(RAFT_SIM_CPPFLAGS)
libraftsim_a_CFLAGS = $(RAFT_SIM_CFLAGS)
libraftsim_a_SOURCES = $(RAFT_SIM_CORE) $(RAFT_SIM_WORLD)

check_PROGRAMS += sim
sim_SOURCES = tests/raft/sim.c
sim_CPPFLAGS = $(RAFT_SIM_CPPFLAGS)
sim_CFLAGS = $(RAFT_SIM_CFLAGS)
sim_LDADD = libraftsim.a libbase.a

check_PROGRAMS += sim_lossy
sim_lossy_SOURCES = tests/raft/sim_lossy.c
sim_lossy_CPPFLAGS = $(RAFT_SIM_CPPFLAGS)
sim_lossy_CFLAGS = $(RAFT_SIM_CFLAGS)
sim_lossy_LDADD = libraftsim.a libbase.a
VIRTUAL_TESTS += sim_lossy

VIRTUAL_TESTS += tests/raft/sim-3.sh tests/raft/sim-5.sh tests/raft/sim-7.sh

# SEEDS=n of them, of three servers and of five; FIRST=s begins elsewhere.
.PHONY: check-sim
check-sim: sim
	./sim --servers 3 --seeds $${SEEDS:-100000} --first $${FIRST:-1} --jobs $${JOBS:-$$(nproc)}
	./sim --servers 5 --seeds $${SEEDS:-100000} --first $${FIRST:-1} --jobs $${JOBS:-$$(nproc)}
