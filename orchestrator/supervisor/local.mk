# Floor 4: the supervisor process.
# Whether this ephord is an observer is played.
check_PROGRAMS += test_listeners
TESTS += test_listeners
test_listeners_SOURCES = tests/unit/test_listeners.c tests/unit/conf_fixture.h \
	orchestrator/supervisor/listeners.c
test_listeners_CPPFLAGS = $(CONF_TEST_CPPFLAGS)
test_listeners_LDADD = $(CONF_LIBS) $(CHECK_LIBS)

# The rest of the supervisor is played.
check_PROGRAMS += test_children
TESTS += test_children
test_children_SOURCES = tests/unit/test_children.c orchestrator/supervisor/children.c \
	orchestrator/supervisor/stop.c \
	orchestrator/supervisor/report.c \
	orchestrator/supervisor/secrets.c \
	orchestrator/supervisor/secret_files.c orchestrator/supervisor/secrets_http.c orchestrator/supervisor/setup.c
test_children_CPPFLAGS = $(CONF_TEST_CPPFLAGS)
test_children_LDADD = $(CONF_LIBS) libsys.a libmachine.a libproto.a libbase.a $(SSL_LIBS) $(UV_LIBS) $(CAPNG_LIBS) \
	$(CHECK_LIBS)

check_PROGRAMS += test_offer
TESTS += test_offer
test_offer_SOURCES = tests/unit/test_offer.c tests/unit/conf_fixture.h \
	orchestrator/supervisor/offer.c orchestrator/supervisor/file_access.c orchestrator/sys/process/privileges.c
test_offer_CPPFLAGS = $(CONF_TEST_CPPFLAGS)
test_offer_LDADD = $(CONF_LIBS) $(CAPNG_LIBS) $(XXHASH_LIBS) $(CHECK_LIBS)

TESTS += tests/supervisor/test_programs.py tests/supervisor/test_systemd.py \
	tests/supervisor/test_reload.py tests/supervisor/test_users.py
dist_check_SCRIPTS += tests/supervisor/test_programs.py tests/supervisor/test_systemd.py \
	tests/supervisor/test_reload.py tests/supervisor/test_users.py
EXTRA_DIST += tests/supervisor/machine.py
