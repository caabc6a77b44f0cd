# Changed definitions of running services, and clones with requirements.
check_PROGRAMS += test_definitions test_former_monitor
FAST_TESTS += test_definitions tests/definitions/test_clone_gate.sh
TESTS += test_former_monitor
test_former_monitor_SOURCES = tests/definitions/test_former_monitor.c
test_definitions_SOURCES = tests/definitions/cluster.c tests/definitions/cluster.h \
	tests/definitions/test_clones.c tests/definitions/test_redefinition.c
