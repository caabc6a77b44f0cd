# Floor 3: the configuration, which ephorctl and tests read without a supervisor.
noinst_LIBRARIES += libconf.a
libconf_a_SOURCES = \
	orchestrator/config/config.c orchestrator/config/config.h \
	orchestrator/config/dump.c \
	orchestrator/config/users.c \
	orchestrator/config/builder/build.c orchestrator/config/builder/build.h \
	orchestrator/config/builder/build_figure.c \
	orchestrator/config/builder/build_local.c \
	orchestrator/config/builder/build_recovery.c \
	orchestrator/config/builder/build_source.c \
	orchestrator/config/builder/build_values.c \
	orchestrator/config/builder/build_vip.c \
	orchestrator/config/builder/check_models.c orchestrator/config/builder/check_models.h \
	orchestrator/config/builder/placement.c orchestrator/config/builder/placement.h \
	orchestrator/config/expand/apply.c \
	orchestrator/config/expand/labels.c orchestrator/config/expand/labels.h \
	orchestrator/config/expand/model_nodes.c orchestrator/config/expand/model_nodes.h \
	orchestrator/config/expand/macro.c orchestrator/config/expand/macro.h \
	orchestrator/config/expand/profile.c orchestrator/config/expand/profile.h \
	orchestrator/config/expand/template.c orchestrator/config/expand/template.h \
	orchestrator/config/groups/compare.c \
	orchestrator/config/groups/login.c orchestrator/config/groups/login.h \
	orchestrator/config/groups/public_page.c \
	orchestrator/config/groups/quorum_engine.c orchestrator/config/groups/quorum_engine.h \
	orchestrator/config/groups/receivers.c \
	orchestrator/config/groups/discovery.c orchestrator/config/groups/discovery.h \
	orchestrator/config/groups/sites.c orchestrator/config/groups/sites.h \
	orchestrator/config/groups/replication.c \
	orchestrator/config/groups/vip_ports.c orchestrator/config/groups/vip_ports.h \
	orchestrator/config/rules/capacity.c \
	orchestrator/config/rules/lookup.c \
	orchestrator/config/rules/paths.c \
	orchestrator/config/rules/resource_checks.c \
	orchestrator/config/rules/rules.c orchestrator/config/rules/rules.h \
	orchestrator/config/rules/rules_check.c \
	orchestrator/config/rules/rules_steps.c orchestrator/config/rules/rules_steps.h \
	orchestrator/config/rules/rules_recovery.c \
	orchestrator/config/schema/check_rows.c \
	orchestrator/config/schema/cluster_rows.c \
	orchestrator/config/schema/controller_rows.c \
	orchestrator/config/schema/doc.c orchestrator/config/schema/doc.h \
	orchestrator/config/schema/format.c orchestrator/config/schema/format.h \
	orchestrator/config/schema/discovery_rows.c \
	orchestrator/config/schema/node_rows.c \
	orchestrator/config/schema/receiver_rows.c \
	orchestrator/config/schema/rows.h \
	orchestrator/config/schema/schema.c orchestrator/config/schema/schema.h \
	orchestrator/config/schema/service_rows.c \
	orchestrator/config/schema/validate.c orchestrator/config/schema/validate.h \
	orchestrator/config/schema/view_rows.c \
	orchestrator/config/syntax/issues.c orchestrator/config/syntax/issues.h \
	orchestrator/config/syntax/lex.c orchestrator/config/syntax/lex.h \
	orchestrator/config/syntax/load.c orchestrator/config/syntax/load.h \
	orchestrator/config/syntax/parse.c orchestrator/config/syntax/parse.h \
	orchestrator/config/syntax/token.c orchestrator/config/syntax/token.h \
	orchestrator/config/syntax/value.c orchestrator/config/syntax/value.h
libconf_a_CFLAGS = $(AM_CFLAGS) $(PROTOBUF_C_CFLAGS) $(LIBCONFIG_CFLAGS)

# Linked by whatever links libconf.a.
CONF_LIBS = libconf.a libchecks.a libmachine.a libproto.a libbase.a $(IDN2_LIBS) $(NGHTTP2_LIBS) $(JANSSON_LIBS) $(PROTOBUF_C_LIBS) \
	$(LIBCONFIG_LIBS) $(NETTLE_LIBS) -lm

EXTRA_DIST += tests/unit/released.conf tests/conf etc/samples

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
.PHONY: update-reference
update-reference: test_conf_schema
	./test_conf_schema --reference >$(srcdir)/etc/samples/reference.conf
test_conf_template_SOURCES = tests/unit/test_conf_template.c tests/unit/conf_fixture.h \
	orchestrator/supervisor/secrets.c \
	orchestrator/supervisor/secret_files.c orchestrator/supervisor/secrets_http.c
test_conf_template_CPPFLAGS = $(CONF_TEST_CPPFLAGS)
test_conf_template_LDADD = $(CONF_LIBS) libsys.a libbase.a $(SSL_LIBS) $(CHECK_LIBS)
test_policy_diff_SOURCES = tests/unit/test_policy_diff.c tests/unit/conf_fixture.h \
	tests/unit/big_policy.h
test_policy_diff_CPPFLAGS = $(CONF_TEST_CPPFLAGS)
test_policy_diff_LDADD = $(CONF_LIBS) $(CHECK_LIBS)

FLEET_LIBS = $(CONF_LIBS) libcore.a libbase.a $(XXHASH_LIBS)
check_PROGRAMS += test_discovery
TESTS += test_discovery
test_discovery_SOURCES = tests/unit/test_discovery.c tests/unit/fleet_fixture.h
test_discovery_CPPFLAGS = $(CONF_TEST_CPPFLAGS)
test_discovery_LDADD = $(FLEET_LIBS) $(CHECK_LIBS)

check_PROGRAMS += test_policy_changes
TESTS += test_policy_changes
test_policy_changes_SOURCES = tests/unit/test_policy_changes.c tests/unit/fleet_fixture.h
test_policy_changes_CPPFLAGS = $(CONF_TEST_CPPFLAGS)
test_policy_changes_LDADD = $(FLEET_LIBS) $(CHECK_LIBS)
