# Floor 3: the agreed log, behind engine.h.
noinst_LIBRARIES += libconsensus.a
libconsensus_a_SOURCES = \
	orchestrator/consensus/engine.c orchestrator/consensus/engine.h \
	orchestrator/consensus/engine_ops.h \
	orchestrator/consensus/engine_handle.h \
	orchestrator/consensus/engine_poll.c orchestrator/consensus/engine_poll.h \
	orchestrator/consensus/engine_probe.c orchestrator/consensus/engine_probe.h \
	orchestrator/consensus/engine_setup.c orchestrator/consensus/engine_setup.h \
	orchestrator/consensus/engine_switch.c orchestrator/consensus/engine_switch.h \
	orchestrator/consensus/reads.c orchestrator/consensus/reads.h \
	orchestrator/consensus/lineage.c orchestrator/consensus/lineage.h \
	orchestrator/consensus/roster.c orchestrator/consensus/roster.h \
	orchestrator/consensus/external/agreed_log.c orchestrator/consensus/external/agreed_log.h \
	orchestrator/consensus/external/backend.h \
	orchestrator/consensus/external/external.c \
	orchestrator/consensus/external/external_beats.c \
	orchestrator/consensus/external/external_drive.c \
	orchestrator/consensus/external/external_state.h \
	orchestrator/consensus/external/external_callbacks.c \
	orchestrator/consensus/external/local_copy.c orchestrator/consensus/external/local_copy.h \
	orchestrator/consensus/external/records.c orchestrator/consensus/external/records.h \
	orchestrator/consensus/raft/drive.c \
	orchestrator/consensus/raft/drive_load.c \
	orchestrator/consensus/raft/engine_pair.c \
	orchestrator/consensus/raft/engine_state.h \
	orchestrator/consensus/raft/log_cache.c orchestrator/consensus/raft/log_cache.h \
	orchestrator/consensus/raft/raft_engine.c \
	orchestrator/consensus/raft/raft_query.c \
	orchestrator/consensus/raft/callbacks.c \
	orchestrator/consensus/store/journal_tail.c orchestrator/consensus/store/journal_tail.h \
	orchestrator/consensus/store/pending.c orchestrator/consensus/store/pending.h \
	orchestrator/consensus/store/round.c orchestrator/consensus/store/round.h \
	orchestrator/consensus/store/scrub.c orchestrator/consensus/store/scrub.h \
	orchestrator/consensus/store/snapshot_plan.c orchestrator/consensus/store/snapshot_plan.h \
	orchestrator/consensus/store/stop_snapshot.c orchestrator/consensus/store/stop_snapshot.h \
	orchestrator/consensus/store/store.c orchestrator/consensus/store/store.h \
	orchestrator/consensus/store/store_file.c orchestrator/consensus/store/store_file.h \
	orchestrator/consensus/store/store_reader.c orchestrator/consensus/store/store_reader.h \
	orchestrator/consensus/store/store_repair.c \
	orchestrator/consensus/store/store_tools.c orchestrator/consensus/store/store_tools.h \
	orchestrator/consensus/store/store_verify.c orchestrator/consensus/store/store_verify.h \
	orchestrator/consensus/store/store_wal.c orchestrator/consensus/store/store_wal.h \
	orchestrator/consensus/store/stored_snapshot.c orchestrator/consensus/store/stored_snapshot.h
libconsensus_a_CFLAGS = $(AM_CFLAGS) $(SQLITE_CFLAGS) $(XXHASH_CFLAGS) $(PROTOBUF_C_CFLAGS)

# Linked by whatever links libconsensus.a.
CONSENSUS_LIBS = libconsensus.a libraft.a libsys.a libmachine.a libproto.a libcore.a libbase.a \
	$(PROTOBUF_C_LIBS) $(SQLITE_LIBS) $(XXHASH_LIBS) $(ZLIB_LIBS) $(UV_LIBS) -lpthread

# How many proposals a second this disk takes; for people, not a test.
check_PROGRAMS += engine_measure
engine_measure_SOURCES = tests/tools/engine_measure.c
engine_measure_LDADD = $(CONSENSUS_LIBS)

# Each external engine has a quorum program of its own, so that only its users load its libraries.
noinst_LIBRARIES += libetcd.a
libetcd_a_SOURCES = \
	orchestrator/consensus/external/etcd/etcd.c orchestrator/consensus/external/etcd/etcd.h \
	orchestrator/consensus/external/etcd/etcd_client.c orchestrator/consensus/external/etcd/etcd_client.h \
	orchestrator/consensus/external/etcd/etcd_reply.c orchestrator/consensus/external/etcd/etcd_reply.h
libetcd_a_CFLAGS = $(AM_CFLAGS) $(JANSSON_CFLAGS)
ETCD_LIBS = $(CURL_LIBS) $(JANSSON_LIBS) $(SSL_LIBS)
pkglibexec_PROGRAMS += ephor-quorum-etcd
ephor_quorum_etcd_SOURCES = orchestrator/ephor_quorum.c orchestrator/ephor_quorum_etcd.c
ephor_quorum_etcd_LDADD = libetcd.a $(ephor_quorum_LDADD) $(ETCD_LIBS)

ENGINE_TESTS = test_contract_etcd

ZOOKEEPER_FILES = \
	orchestrator/consensus/external/zookeeper/zookeeper.c orchestrator/consensus/external/zookeeper/zookeeper.h \
	orchestrator/consensus/external/zookeeper/zookeeper_job.c orchestrator/consensus/external/zookeeper/zookeeper_job.h \
	orchestrator/consensus/external/zookeeper/zookeeper_session.c orchestrator/consensus/external/zookeeper/zookeeper_session.h
if HAVE_ZOOKEEPER
pkglibexec_PROGRAMS += ephor-quorum-zookeeper
ENGINE_TESTS += test_contract_zookeeper
endif
ephor_quorum_zookeeper_SOURCES = orchestrator/ephor_quorum.c orchestrator/ephor_quorum_zookeeper.c \
	$(ZOOKEEPER_FILES)
ephor_quorum_zookeeper_LDADD = $(ephor_quorum_LDADD) -lzookeeper_mt

CLEANFILES += $(ENGINE_TESTS)
.PHONY: check-engines bench-engines
check-engines: all test_contract_raft test_contract_memory $(ENGINE_TESTS)
	for test in test_contract_raft test_contract_memory $(ENGINE_TESTS); do \
	  CK_EXCLUDE_TAGS=none ./$$test || exit 1; done
	python3 $(srcdir)/tests/lab/engines.py --build $(builddir) --keep $(builddir)/lab-failures

bench-engines: test_contract_raft $(ENGINE_TESTS)
	@for test in test_contract_raft $(ENGINE_TESTS); do \
	  ENGINE_BENCH=1 CK_VERBOSITY=silent ./$$test measure 2>/dev/null || exit 1; done
