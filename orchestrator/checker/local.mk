# Floor 4: the checker process.
noinst_LIBRARIES += libchecker.a
libchecker_a_SOURCES = \
	orchestrator/checker/canaries.c orchestrator/checker/canaries.h \
	orchestrator/checker/checker.c orchestrator/checker/checker.h \
	orchestrator/checker/job.h \
	orchestrator/checker/job_trends.c \
	orchestrator/checker/job_hours.c orchestrator/checker/job_results.c \
	orchestrator/checker/job_duty.c orchestrator/checker/job_relay.c \
	orchestrator/checker/job_standby.c \
	orchestrator/checker/job_verdicts.c \
	orchestrator/checker/jobs.c \
	orchestrator/checker/job_opinion.c \
	orchestrator/checker/job.c orchestrator/checker/jobs.h \
	orchestrator/checker/jobs_adopt.c \
	orchestrator/checker/urgency.c orchestrator/checker/urgency.h \
	orchestrator/checker/shared_checks.c orchestrator/checker/shared_checks.h \
	orchestrator/checker/jobs_passive.c \
	orchestrator/checker/link_probe.c orchestrator/checker/link_probe.h \
	orchestrator/checker/reporter.c orchestrator/checker/reporter.h \
	orchestrator/checker/schedule.c orchestrator/checker/schedule.h
libchecker_a_CFLAGS = $(AM_CFLAGS) $(PROTOBUF_C_CFLAGS) $(XXHASH_CFLAGS)

check_PROGRAMS += test_schedule test_opinion test_exec test_results test_memory test_checker test_hours
TESTS += test_schedule test_opinion test_exec test_results test_checker test_hours
if !SANITIZE # a sanitizer has a heap of its own
SHIPPED_TESTS += test_memory
endif

test_schedule_SOURCES = tests/unit/test_schedule.c
test_schedule_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS)
test_schedule_LDADD = libchecker.a libbase.a $(XXHASH_LIBS) $(CHECK_LIBS)

test_opinion_SOURCES = tests/unit/test_opinion.c
test_opinion_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS)
test_opinion_LDADD = libcore.a libbase.a $(CHECK_LIBS)

test_exec_SOURCES = tests/unit/test_exec.c tests/unit/checks_fixture.h
test_exec_CPPFLAGS = $(CHECKS_TEST_CPPFLAGS)
test_exec_LDADD = libsys.a libbase.a $(UV_LIBS) $(CHECK_LIBS)

test_memory_SOURCES = tests/unit/test_memory.c
test_memory_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS)
test_memory_LDADD = libsys.a libbase.a $(CHECK_LIBS)
test_results_SOURCES = tests/unit/test_results.c
test_results_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS)
test_results_LDADD = libsys.a libbase.a $(CHECK_LIBS)

test_checker_SOURCES = tests/unit/test_checker.c tests/unit/checker_fixture.h \
	tests/unit/checks_fixture.h
test_checker_CPPFLAGS = $(CHECKS_TEST_CPPFLAGS)
test_checker_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=now_wall_ms
test_checker_LDADD = libchecker.a $(CHECKS_TEST_LIBS)

test_hours_SOURCES = tests/unit/test_hours.c tests/unit/checker_fixture.h \
	tests/unit/checks_fixture.h
test_hours_CPPFLAGS = $(CHECKS_TEST_CPPFLAGS)
test_hours_LDADD = libchecker.a $(CHECKS_TEST_LIBS)
