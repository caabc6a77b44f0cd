# Floor 3: the configuration, which ephorctl and tests read without a supervisor.
noinst_LIBRARIES += libconf.a
libconf_a_SOURCES = \
	orchestrator/config/config.c orchestrator/config/config.h \
	orchestrator/config/credentials.c orchestrator/config/credentials.h \
	orchestrator/config/listen_addresses.c orchestrator/config/listen_addresses.h \
	orchestrator/config/file_kinds.c orchestrator/config/file_kinds.h \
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
	orchestrator/config/expand/implied.c orchestrator/config/expand/implied.h \
	orchestrator/config/expand/label_index.c orchestrator/config/expand/label_index.h \
	orchestrator/config/expand/labels.c orchestrator/config/expand/labels.h \
	orchestrator/config/expand/model_nodes.c orchestrator/config/expand/model_nodes.h \
	orchestrator/config/expand/macro.c orchestrator/config/expand/macro.h \
	orchestrator/config/expand/profile.c orchestrator/config/expand/profile.h \
	orchestrator/config/expand/template.c orchestrator/config/expand/template.h \
	orchestrator/config/groups/compare.c \
	orchestrator/config/groups/login.c orchestrator/config/groups/login.h \
	orchestrator/config/groups/overrides.c orchestrator/config/groups/overrides.h \
	orchestrator/config/groups/public_page.c \
	orchestrator/config/groups/quorum_engine.c orchestrator/config/groups/quorum_engine.h \
	orchestrator/config/groups/receivers.c \
	orchestrator/config/groups/discovery.c orchestrator/config/groups/discovery.h \
	orchestrator/config/groups/model_services.c orchestrator/config/groups/model_services.h \
	orchestrator/config/groups/sites.c orchestrator/config/groups/sites.h \
	orchestrator/config/groups/replication.c \
	orchestrator/config/groups/role_lease.c orchestrator/config/groups/role_lease.h \
	orchestrator/config/groups/vip_ports.c orchestrator/config/groups/vip_ports.h \
	orchestrator/config/rules/capacity.c \
	orchestrator/config/rules/lookup.c \
	orchestrator/config/rules/misdirected_checks.c \
	orchestrator/config/rules/unused_settings.c \
	orchestrator/config/rules/paths.c \
	orchestrator/config/rules/resource_checks.c \
	orchestrator/config/rules/rules.c orchestrator/config/rules/rules.h \
	orchestrator/config/rules/rules_check.c \
	orchestrator/config/rules/rules_match.c orchestrator/config/rules/rules_match.h \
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
	orchestrator/config/syntax/file_set.c orchestrator/config/syntax/file_set.h \
	orchestrator/config/syntax/parse.c orchestrator/config/syntax/parse.h \
	orchestrator/config/syntax/token.c orchestrator/config/syntax/token.h \
	orchestrator/config/syntax/value.c orchestrator/config/syntax/value.h
libconf_a_CFLAGS = $(AM_CFLAGS) $(PROTOBUF_C_CFLAGS) $(LIBCONFIG_CFLAGS)

# Linked by whatever links libconf.a.
CONF_LIBS = libconf.a libchecks.a libsys.a libmachine.a libproto.a libbase.a $(IDN2_LIBS) $(NGHTTP2_LIBS) $(PCRE2_LIBS) $(JANSSON_LIBS) $(PROTOBUF_C_LIBS) \
	$(LIBCONFIG_LIBS) $(NETTLE_LIBS) -lm

EXTRA_DIST += etc/samples orchestrator/config/schema/settings_page.py

.PHONY: update-reference
update-reference: ephord
	$(srcdir)/orchestrator/config/schema/settings_page.py >settings.md
	mv settings.md $(srcdir)/doc/settings.md

FLEET_LIBS = $(CONF_LIBS) libcore.a libbase.a $(XXHASH_LIBS)
