# Floor 1: Disk Paxos. Pure: no I/O, no clock, no allocation; it knows nothing of the product.
noinst_LIBRARIES += libpaxos.a
libpaxos_a_SOURCES = \
	orchestrator/paxos/format.c orchestrator/paxos/format.h \
	orchestrator/paxos/paxos.c orchestrator/paxos/paxos.h \
	orchestrator/paxos/round.c orchestrator/paxos/round.h
