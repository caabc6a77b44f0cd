# Generated installations; see CONTRIBUTING.md. Without arguments, each program is a test.

# The world and its judge, which need nothing of the product but orchestrator/base/.
check_LIBRARIES += libjudge.a
libjudge_a_SOURCES = \
	tests/generated/plan/plan.c tests/generated/plan/plan.h \
	tests/generated/world/clients.c tests/generated/world/commands.c tests/generated/world/data.c \
	tests/generated/world/world.c tests/generated/world/world.h \
	tests/generated/judge/addresses.c tests/generated/judge/harm.c tests/generated/judge/instances.c \
	tests/generated/judge/judge.c tests/generated/judge/judge.h tests/generated/judge/outages.c \
	tests/generated/judge/reports.c tests/generated/judge/writes.c \
	tests/generated/known_faults.c tests/generated/known_faults.h

check_LIBRARIES += libgenerated.a
libgenerated_a_SOURCES = \
	tests/generated/plan/config_text.c tests/generated/plan/draw.c \
	tests/generated/cluster/cluster.h tests/generated/cluster/operator.c \
	tests/generated/play.c tests/generated/play.h tests/generated/shrink.c

check_LIBRARIES += libgenerated_core.a
libgenerated_core_a_SOURCES = \
	tests/generated/cluster/core_actor.c tests/generated/cluster/core_checker.c \
	tests/generated/cluster/core_cluster.c tests/generated/cluster/core_cluster.h

GENERATED_CPPFLAGS = -DGEN_KNOWN_FAULTS='"$(abs_srcdir)/tests/generated/known_faults.txt"' \
	-DGEN_FIXED_FAULTS='"$(abs_srcdir)/tests/generated/fixed_faults.txt"'
GENERATED_LIBS = libgenerated.a libjudge.a libexceptions.a $(CONF_LIBS) libcore.a libbase.a $(XXHASH_LIBS)
EXTRA_DIST += tests/generated/known_faults.txt tests/generated/fixed_faults.txt

check_PROGRAMS += generated_core
FAST_TESTS += generated_core
VIRTUAL_TESTS += tests/generated/core.sh
generated_core_SOURCES = tests/generated/main.c
generated_core_CPPFLAGS = $(AM_CPPFLAGS) $(GENERATED_CPPFLAGS)
generated_core_LDADD = $(TEST_LINKER) libgenerated_core.a $(GENERATED_LIBS)

check_PROGRAMS += generated_whole
VIRTUAL_TESTS += generated_whole
generated_whole_SOURCES = tests/generated/main.c tests/generated/cluster/whole_cluster.c \
	tests/generated/cluster/whole_cluster.h tests/generated/cluster/whole_nodes.c
generated_whole_CPPFLAGS = $(WHOLE_CPPFLAGS) $(GENERATED_CPPFLAGS)
generated_whole_CFLAGS = $(WHOLE_CFLAGS)
generated_whole_LDADD = $(TEST_LINKER) libgenerated.a libwhole.a $(GENERATED_LIBS) $(WHOLE_LIBS)

check_PROGRAMS += test_generated_judge test_generated_plans
FAST_TESTS += test_generated_judge test_generated_plans
test_generated_judge_SOURCES = tests/generated/test_judge.c
test_generated_judge_LDADD = libharness.a libjudge.a libexceptions.a libbase.a $(CHECK_LIBS) -lm
test_generated_plans_SOURCES = tests/generated/test_plans.c
test_generated_plans_LDADD = libgenerated.a libjudge.a $(LDADD)

# SEEDS=n on the core, and a fiftieth of that in the whole simulator. FIRST=s begins elsewhere.
.PHONY: check-generated
check-generated: generated_core generated_whole
	./generated_core --seeds $${SEEDS:-20000} --first $${FIRST:-1} --jobs $${JOBS:-$$(nproc)}; core=$$?; \
	./generated_whole --seeds $$(($${SEEDS:-20000} / 50 + 1)) --first $${FIRST:-1} --jobs $${JOBS:-$$(nproc)} && exit $$core
