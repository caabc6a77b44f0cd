# Floor 3: the configuration, which ephorctl and tests read without a supervisor.
noinst_LIBRARIES += libconf.a
libconf_a_SOURCES = \
	orchestrator/config/apply.c \
	orchestrator/config/config.c orchestrator/config/config.h \
	orchestrator/config/build.c orchestrator/config/build.h \
	orchestrator/config/check_models.c orchestrator/config/check_models.h \
	orchestrator/config/build_figure.c \
	orchestrator/config/build_local.c \
	orchestrator/config/build_recovery.c \
	orchestrator/config/replication.c \
	orchestrator/config/build_vip.c \
	orchestrator/config/validate.c orchestrator/config/validate.h \
	orchestrator/config/capacity.c \
	orchestrator/config/profile.c \
	orchestrator/config/profile.h \
	orchestrator/config/compare.c \
	orchestrator/config/placement.c orchestrator/config/placement.h \
	orchestrator/config/doc.c orchestrator/config/doc.h \
	orchestrator/config/dump.c \
	orchestrator/config/format.c orchestrator/config/format.h \
	orchestrator/config/issues.c orchestrator/config/issues.h \
	orchestrator/config/lex.c orchestrator/config/lex.h \
	orchestrator/config/load.c orchestrator/config/load.h \
	orchestrator/config/macro.c orchestrator/config/macro.h \
	orchestrator/config/parse.c orchestrator/config/parse.h \
	orchestrator/config/paths.c \
	orchestrator/config/quorum_engine.c orchestrator/config/quorum_engine.h \
	orchestrator/config/public_page.c \
	orchestrator/config/receivers.c \
	orchestrator/config/resource_checks.c \
	orchestrator/config/row.c \
	orchestrator/config/rules.c orchestrator/config/rules.h \
	orchestrator/config/rules_check.c \
	orchestrator/config/rules_recovery.c \
	orchestrator/config/schema.c orchestrator/config/schema.h \
	orchestrator/config/schema_receivers.h \
	orchestrator/config/schema_checks.h orchestrator/config/schema_views.h \
	orchestrator/config/labels.c orchestrator/config/labels.h \
	orchestrator/config/template.c orchestrator/config/template.h \
	orchestrator/config/token.c orchestrator/config/token.h \
	orchestrator/config/users.c \
	orchestrator/config/value.c orchestrator/config/value.h
libconf_a_CFLAGS = $(AM_CFLAGS) $(PROTOBUF_C_CFLAGS) $(LIBCONFIG_CFLAGS)

# Linked by whatever links libconf.a.
CONF_LIBS = libconf.a libchecks.a libmachine.a libproto.a libbase.a $(JANSSON_LIBS) $(PROTOBUF_C_LIBS) \
	$(LIBCONFIG_LIBS)

EXTRA_DIST += tests/conf etc/samples

CONF_TEST_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS) $(PROTOBUF_C_CFLAGS) \
	-DTEST_SRCDIR='"$(abs_top_srcdir)"'

check_PROGRAMS += test_conf test_conf_files test_conf_corpus test_conf_schema test_conf_template \
	test_policy_diff
TESTS += test_conf test_conf_files test_conf_corpus test_conf_schema test_conf_template \
	test_policy_diff
test_conf_SOURCES = tests/unit/test_conf.c tests/unit/conf_fixture.h
test_conf_CPPFLAGS = $(CONF_TEST_CPPFLAGS)
test_conf_LDADD = $(CONF_LIBS) $(CHECK_LIBS)
check_PROGRAMS += test_conf_placement
TESTS += test_conf_placement
test_conf_placement_SOURCES = tests/unit/test_conf_placement.c tests/unit/conf_fixture.h
test_conf_placement_CPPFLAGS = $(CONF_TEST_CPPFLAGS)
test_conf_placement_LDADD = $(CONF_LIBS) $(CHECK_LIBS)
test_conf_files_SOURCES = tests/unit/test_conf_files.c tests/unit/conf_fixture.h
test_conf_files_CPPFLAGS = $(CONF_TEST_CPPFLAGS)
test_conf_files_LDADD = $(CONF_LIBS) $(CHECK_LIBS)
test_conf_corpus_SOURCES = tests/unit/test_conf_corpus.c tests/unit/conf_fixture.h
test_conf_corpus_CPPFLAGS = $(CONF_TEST_CPPFLAGS)
test_conf_corpus_LDADD = $(CONF_LIBS) $(CHECK_LIBS)
test_conf_schema_SOURCES = tests/unit/test_conf_schema.c tests/unit/conf_fixture.h
test_conf_schema_CPPFLAGS = $(CONF_TEST_CPPFLAGS)
test_conf_schema_LDADD = $(CONF_LIBS) $(CHECK_LIBS)
test_conf_template_SOURCES = tests/unit/test_conf_template.c tests/unit/conf_fixture.h \
	orchestrator/supervisor/secrets.c orchestrator/supervisor/secrets_http.c
test_conf_template_CPPFLAGS = $(CONF_TEST_CPPFLAGS)
test_conf_template_LDADD = $(CONF_LIBS) libsys.a libbase.a $(SSL_LIBS) $(CHECK_LIBS)
test_policy_diff_SOURCES = tests/unit/test_policy_diff.c tests/unit/conf_fixture.h \
	tests/unit/big_policy.h
test_policy_diff_CPPFLAGS = $(CONF_TEST_CPPFLAGS)
test_policy_diff_LDADD = $(CONF_LIBS) $(CHECK_LIBS)
