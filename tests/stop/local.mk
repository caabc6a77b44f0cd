# Services that an operator has stopped.
check_PROGRAMS += test_stop
FAST_TESTS += test_stop
test_stop_SOURCES = tests/stop/test_stop.c tests/problems/on_call.c tests/ctl/stage_policy.c
test_stop_LDFLAGS = $(test_on_call_LDFLAGS)
