# Problems and notifications in random installations: tests/problems/site.h.
check_LIBRARIES += libsite.a
libsite_a_SOURCES = tests/problems/site.h tests/problems/site_plan.c tests/problems/site_play.c \
	tests/problems/site_rules.c
libsite_a_CPPFLAGS = $(AM_CPPFLAGS) $(PROTOBUF_C_CFLAGS)
SITE_LIBS = libsite.a $(STATUS_LIBS) -lm

check_PROGRAMS += problems
VIRTUAL_TESTS += problems
problems_SOURCES = tests/problems/problems.c
problems_CPPFLAGS = $(libsite_a_CPPFLAGS)
problems_LDADD = $(SITE_LIBS)

.PHONY: check-problems
check-problems: problems$(EXEEXT)
	./problems --seeds $${SEEDS:-1000000} --first $${FIRST:-1}

PROBLEMS_PLANTED = \
	problems_planted_warning problems_planted_expired problems_planted_remote \
	problems_planted_repair problems_planted_severity problems_planted_key
CLEANFILES += tests/problems/planted_*.c

# A critical service is described by its old warning.
problems_planted_warning_SOURCES = tests/problems/problems.c
nodist_problems_planted_warning_SOURCES = tests/problems/planted_warning.c
problems_planted_warning_CPPFLAGS = $(libsite_a_CPPFLAGS) -DPROBLEMS_EXPECTS='"NAMED"'
problems_planted_warning_LDADD = $(SITE_LIBS)
tests/problems/planted_warning.c: orchestrator/status/view/findings.c tests/explorer/plant.sh
	$(plant) 's/state != STATE_CRITICAL && !is_own)/!is_own)/'

# An expired address leaves its service ok.
problems_planted_expired_SOURCES = tests/problems/problems.c
nodist_problems_planted_expired_SOURCES = tests/problems/planted_expired.c
problems_planted_expired_CPPFLAGS = $(libsite_a_CPPFLAGS) -DPROBLEMS_EXPECTS='"USABLE"'
problems_planted_expired_LDADD = $(SITE_LIBS)
tests/problems/planted_expired.c: orchestrator/core/addresses/vips.c tests/explorer/plant.sh
	$(plant) 's/return core->at_ms >= vip_expiry_ms(core, vip) ||/return/'

# A node with checks over SSH alone is never dead.
problems_planted_remote_SOURCES = tests/problems/problems.c
nodist_problems_planted_remote_SOURCES = tests/problems/planted_remote.c
problems_planted_remote_CPPFLAGS = $(libsite_a_CPPFLAGS) -DPROBLEMS_EXPECTS='"DEAD"'
problems_planted_remote_LDADD = $(SITE_LIBS)
tests/problems/planted_remote.c: orchestrator/core/diagnosis/survey.c tests/explorer/plant.sh
	$(plant) \
	  's/was_not_run(core, o) && o->cause != CAUSE_NONE/was_not_run(core, o) \&\& o->cause == CAUSE_NONE/'

# Consequences lose their cause as soon as it is repaired.
problems_planted_repair_SOURCES = tests/problems/problems.c
nodist_problems_planted_repair_SOURCES = tests/problems/planted_repair.c
problems_planted_repair_CPPFLAGS = $(libsite_a_CPPFLAGS) -DPROBLEMS_EXPECTS='"REPAIRED"'
problems_planted_repair_LDADD = $(SITE_LIBS)
tests/problems/planted_repair.c: orchestrator/status/view/problem_outages.c tests/explorer/plant.sh
	$(plant) 's/if (back_ms == 0 ||/if (back_ms >= 0 ||/'

# An incident lasts while the problem is below the severity of the receiver.
problems_planted_severity_SOURCES = tests/problems/problems.c
nodist_problems_planted_severity_SOURCES = tests/problems/planted_severity.c
problems_planted_severity_CPPFLAGS = $(libsite_a_CPPFLAGS) -DPROBLEMS_EXPECTS='"CLOSED"'
problems_planted_severity_LDADD = $(SITE_LIBS)
tests/problems/planted_severity.c: orchestrator/status/notify/notify_rules.c tests/explorer/plant.sh
	$(plant) 's/!is_bad_enough(receiver, told->state)/is_bad_enough(receiver, told->state)/'

# An outage and an old warning of its object are one problem.
problems_planted_key_SOURCES = tests/problems/problems.c
nodist_problems_planted_key_SOURCES = tests/problems/planted_key.c
problems_planted_key_CPPFLAGS = $(libsite_a_CPPFLAGS) -DPROBLEMS_EXPECTS='"CLOSED"'
problems_planted_key_LDADD = $(SITE_LIBS)
tests/problems/planted_key.c: orchestrator/status/view/findings.c tests/explorer/plant.sh
	$(plant) 's/if (!f->is_of_check)$$/if (f->check == NONE || f->state != STATE_OK)/'
