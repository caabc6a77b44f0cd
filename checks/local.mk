# Floor 3: checks behind one interface, and the plugins that ship with Ephor.
noinst_LIBRARIES += libchecks.a
libchecks_a_SOURCES = \
	checks/agent.c checks/agent.h \
	checks/cause.c checks/cause.h \
	checks/check_ops.c \
	checks/check_start.c checks/check_ops.h \
	checks/compare.c \
	checks/remote_check.c checks/remote_check.h \
	checks/client_cert.c checks/client_cert.h checks/failure.c checks/failure.h \
	checks/figure.c checks/figure.h \
	checks/figure_report.c checks/figure_report.h \
	checks/host.c checks/host.h \
	checks/holder.c \
	checks/http.c \
	checks/http_ask.c checks/http_ask.h \
	checks/http_judge.c checks/http_judge.h \
	checks/http_page.c checks/http_page.h \
	checks/http_session.c checks/http_session.h \
	checks/http_step.c checks/http_step.h \
	checks/icmp.c \
	checks/json_value.c checks/json_value.h \
	checks/kept.c checks/kept.h \
	checks/kinds.c checks/kinds.h \
	checks/kinds/ber.h \
	checks/kinds/dns.c \
	checks/kinds/grpc.c \
	checks/kinds/grpc_call.c checks/kinds/grpc_call.h \
	checks/kinds/imap.c \
	checks/kinds/kafka.c checks/kinds/scram.c checks/kinds/scram.h \
	checks/kinds/ldap.c \
	checks/kinds/lines.h \
	checks/kinds/list.h \
	checks/kinds/etcd.c \
	checks/kinds/memcached.c \
	checks/kinds/mongodb.c \
	checks/kinds/mqtt.c \
	checks/kinds/mysql.c \
	checks/kinds/ntp.c \
	checks/kinds/patterns.c checks/kinds/patterns.h \
	checks/kinds/pop3.c \
	checks/kinds/postgres.c \
	checks/kinds/prometheus.c \
	checks/kinds/redis.c \
	checks/kinds/smtp.c \
	checks/kinds/snmp/message.c checks/kinds/snmp/message.h \
	checks/kinds/snmp/oid.c checks/kinds/snmp/oid.h \
	checks/kinds/snmp/rate.c checks/kinds/snmp/rate.h \
	checks/kinds/snmp/rows.c checks/kinds/snmp/rows.h \
	checks/kinds/snmp/settings.c \
	checks/kinds/snmp/snmp.c \
	checks/kinds/snmp/table.c checks/kinds/snmp/table.h \
	checks/kinds/snmp/usm.c checks/kinds/snmp/usm.h \
	checks/kinds/snmp/value.c checks/kinds/snmp/value.h \
	checks/kinds/sql.h \
	checks/kinds/ssh.c \
	checks/kinds/stranger.c checks/kinds/stranger.h \
	checks/kinds/tcp.c \
	checks/kinds/wire.h \
	checks/kinds/zookeeper.c \
	checks/match.c checks/match.h \
	checks/own_socket.c checks/own_socket.h \
	checks/params.h \
	checks/passive_order.h \
	checks/perfdata.c checks/perfdata.h \
	checks/plugin.c checks/plugin.h \
	checks/plugin_names.c checks/plugin_names.h \
	checks/plugin_output.c checks/plugin_output.h \
	checks/kinds/unmeasured.h \
	checks/range.c checks/range.h \
	checks/resident.c checks/resident.h \
	checks/talk.c \
	checks/talk_run.c checks/talk_http.c checks/talk_run.h \
	checks/talk_kind.c checks/talk_kind.h
include_HEADERS = checks/ephor_check.h checks/ephor_resident.h
libchecks_a_CFLAGS = $(AM_CFLAGS) $(NGHTTP2_CFLAGS) $(PCRE2_CFLAGS) $(PROTOBUF_C_CFLAGS) $(JANSSON_CFLAGS) $(NETTLE_CFLAGS) $(XXHASH_CFLAGS)

# Kinds that need a library which ephord is not to bring along: shared objects, made without libtool.
modulesdir = $(prefix)/lib/ephor/checks
modules_PROGRAMS =
MODULE_COMPILE = $(AM_CFLAGS) -fPIC
MODULE_LINK = -shared -Wl,-z,relro -Wl,-z,now
if HAVE_PQ
modules_PROGRAMS += checks/modules/postgres.so
endif
if HAVE_MARIADB
modules_PROGRAMS += checks/modules/mysql.so
endif
checks_modules_postgres_so_SOURCES = \
	checks/modules/postgres.c checks/modules/client.c checks/modules/client.h \
	checks/kinds/stranger.c checks/kinds/stranger.h
checks_modules_postgres_so_CFLAGS = $(MODULE_COMPILE) $(PQ_CFLAGS)
checks_modules_postgres_so_LDFLAGS = $(MODULE_LINK)
checks_modules_postgres_so_LDADD = $(PQ_LIBS) $(SSL_LIBS)
checks_modules_mysql_so_SOURCES = \
	checks/modules/mysql.c checks/modules/client.c checks/modules/client.h \
	checks/kinds/stranger.c checks/kinds/stranger.h
checks_modules_mysql_so_CFLAGS = $(MODULE_COMPILE) $(MARIADB_CFLAGS)
checks_modules_mysql_so_LDFLAGS = $(MODULE_LINK)
checks_modules_mysql_so_LDADD = $(MARIADB_LIBS) $(SSL_LIBS)

pluginsdir = $(prefix)/lib/ephor/plugins
plugins_PROGRAMS = checks/plugins/check_ephor checks/plugins/check_open_files
plugins_DATA = checks/plugins/resident.sh checks/plugins/ephor_resident.py
EXTRA_DIST += $(plugins_DATA)
plugins_SCRIPTS = checks/plugins/check_pidfile.sh
EXTRA_DIST += $(plugins_SCRIPTS)
checks_plugins_check_ephor_SOURCES = checks/plugins/check_ephor.c
checks_plugins_check_ephor_CFLAGS = $(AM_CFLAGS) $(JANSSON_CFLAGS)
checks_plugins_check_ephor_LDADD = libsys.a libbase.a $(JANSSON_LIBS) $(CURL_LIBS)
checks_plugins_check_open_files_SOURCES = \
	checks/plugins/check_open_files.c checks/range.c checks/range.h
checks_plugins_check_open_files_LDADD =

check_PROGRAMS += resident_c
resident_c_SOURCES = tests/plugins/resident_c.c checks/ephor_resident.h
resident_c_LDADD =

PROTOCOL_TESTS = tests/protocols/test_elected.py \
	tests/protocols/test_kafka.py tests/protocols/test_mqtt.py tests/protocols/test_snmp.py
if !SANITIZE # They start ephorctl a hundred times; fuzz_kinds runs the parsers with sanitizers.
SHIPPED_TESTS += $(PROTOCOL_TESTS)
endif

if !SANITIZE # It runs over a thousand checks.
SHIPPED_TESTS += tests/settings/test_effects.py
endif
check_PROGRAMS += tests/modules/echo.so
tests_modules_echo_so_SOURCES = tests/modules/echo.c
tests_modules_echo_so_CFLAGS = $(MODULE_COMPILE)
tests_modules_echo_so_LDFLAGS = $(MODULE_LINK)
tests_modules_echo_so_LDADD =

# Made as ephor-plugins(7) says, the example out of its text.
EXAMPLES = tests/modules/queue.so tests/modules/newer.so tests/modules/licence.so
EXAMPLE_CC = $(CC) -shared -fPIC -I$(top_srcdir)/checks
CLEANFILES += $(EXAMPLES) tests/modules/queue.c
tests/modules/queue.c: $(top_srcdir)/doc/ephor-plugins.7
	$(AM_V_GEN)$(MKDIR_P) tests/modules && sed -n -e '/^#include <ephor_check.h>/,/^\.Ed/!d' \
	  -e '/^\.Ed/d' -e 's/\\e/\\/g' -e p $(top_srcdir)/doc/ephor-plugins.7 >$@.tmp && mv $@.tmp $@
tests/modules/queue.so: tests/modules/queue.c $(top_srcdir)/checks/ephor_check.h
	$(AM_V_CC)$(EXAMPLE_CC) -o $@ tests/modules/queue.c
tests/modules/licence.so: $(top_srcdir)/tests/modules/licence.c $(top_srcdir)/checks/ephor_check.h
	$(AM_V_CC)$(MKDIR_P) tests/modules && $(EXAMPLE_CC) -I$(top_srcdir) -o $@ $(top_srcdir)/tests/modules/licence.c
tests/modules/newer.so: $(top_srcdir)/tests/modules/newer.c $(top_srcdir)/checks/ephor_check.h
	$(AM_V_CC)$(MKDIR_P) tests/modules && $(EXAMPLE_CC) -o $@ $(top_srcdir)/tests/modules/newer.c
