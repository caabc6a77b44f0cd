# quorum.engine = "disk": the backend, its quorum process, ephorctl disk, and their tests.
noinst_LIBRARIES += libdisk.a
libdisk_a_SOURCES = \
	orchestrator/consensus/external/disk/disk.c orchestrator/consensus/external/disk/disk.h \
	orchestrator/consensus/external/disk/disk_device.c orchestrator/consensus/external/disk/disk_device.h \
	orchestrator/consensus/external/disk/disk_set.c orchestrator/consensus/external/disk/disk_set.h \
	orchestrator/consensus/external/disk/disk_tools.c orchestrator/consensus/external/disk/disk_tools.h
libdisk_a_CFLAGS = $(AM_CFLAGS)

ephorctl_SOURCES += orchestrator/ctl/cluster/disk.c
ephorctl_LDADD += libdisk.a libpaxos.a libsys.a libbase.a -lpthread

pkglibexec_PROGRAMS += ephor-quorum-disk
ephor_quorum_disk_SOURCES = orchestrator/ephor_quorum.c orchestrator/ephor_quorum_disk.c
ephor_quorum_disk_LDADD = libdisk.a libpaxos.a $(ephor_quorum_LDADD)
EXTRA_ephor_quorum_disk_DEPENDENCIES = libquorum.a libconsensus.a libsys.a

ENGINE_TESTS += test_contract_disk
TESTS += tests/paxos/disk-storm.sh

.PHONY: check-disk
check-disk: all test_contract_disk
	DISKS=1 ./test_contract_disk
	./test_contract_disk
	python3 $(srcdir)/tests/lab/engines_disk.py --build $(builddir) --keep $(builddir)/lab-failures
