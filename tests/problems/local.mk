# Problems and notifications in random installations: tests/problems/site.h.
check_LIBRARIES += libsite.a
libsite_a_SOURCES = tests/problems/site.h tests/problems/site_plan.c tests/problems/site_play.c \
	tests/problems/site_rules.c tests/problems/site_people.c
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

# Notifications, acknowledgements and downtimes with the real notifier: tests/problems/on_call.h.
test_on_call_SOURCES = tests/problems/on_call.c tests/problems/on_call.h tests/ctl/stage_policy.c \
	tests/problems/test_downtimes.c tests/problems/test_messages.c tests/problems/test_receiver_limits.c \
	tests/problems/test_problem_kinds.c tests/problems/test_problem_news.c \
	tests/problems/test_problem_records.c tests/problems/test_inhibition.c \
	tests/problems/test_cut_off.c
test_on_call_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=now_mono_ms,--wrap=now_wall_ms,--wrap=timer_new \
	-Wl,--wrap=delivery_new,--wrap=delivery_start,--wrap=requests_report
