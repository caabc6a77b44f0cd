# Floor 2: the hands. Only this folder knows libuv, libcurl, libssh2, GnuTLS and OpenSSL.
noinst_LIBRARIES += libsys.a
libsys_a_SOURCES = \
	orchestrator/sys/api_client.c orchestrator/sys/api_client.h \
	orchestrator/sys/base64.c orchestrator/sys/base64.h \
	orchestrator/sys/callers.c orchestrator/sys/callers.h \
	orchestrator/sys/cert.c orchestrator/sys/cert.h \
	orchestrator/sys/cluster_files.c orchestrator/sys/cluster_files.h \
	orchestrator/sys/cluster_files_parts.h \
	orchestrator/sys/cluster_renew.c \
	orchestrator/sys/exec.c orchestrator/sys/exec.h \
	orchestrator/sys/http_certificate.c orchestrator/sys/http_certificate.h \
	orchestrator/sys/client_phase.h orchestrator/sys/server_certificate.h \
	orchestrator/sys/http_client.c orchestrator/sys/http_client.h \
	orchestrator/sys/http_phases.c orchestrator/sys/http_phases.h \
	orchestrator/sys/http_names.c orchestrator/sys/http_names.h \
	orchestrator/sys/http_sockets.c orchestrator/sys/http_sockets.h \
	orchestrator/sys/http_trust.c orchestrator/sys/http_trust.h \
	orchestrator/sys/http_connections.c \
	orchestrator/sys/http_request.c \
	orchestrator/sys/http_steps.c orchestrator/sys/http_steps.h \
	orchestrator/sys/gzip.c orchestrator/sys/gzip.h \
	orchestrator/sys/http_server.c orchestrator/sys/http_server.h \
	orchestrator/sys/http_server_parts.h \
	orchestrator/sys/address_search.c orchestrator/sys/address_search.h \
	orchestrator/sys/tcp_probe.c orchestrator/sys/tcp_probe.h \
	orchestrator/sys/known_hosts.c orchestrator/sys/known_hosts.h \
	orchestrator/sys/launcher.c orchestrator/sys/launcher.h orchestrator/sys/launcher_parts.h \
	orchestrator/sys/launcher_serve.c \
	orchestrator/sys/line_server.c orchestrator/sys/line_server.h \
	orchestrator/sys/link.c orchestrator/sys/link.h \
	orchestrator/sys/loop.c orchestrator/sys/loop.h \
	orchestrator/sys/worker.c orchestrator/sys/worker.h \
	orchestrator/sys/loop_parts.h \
	orchestrator/sys/macs.c orchestrator/sys/macs.h \
	orchestrator/sys/memory.c orchestrator/sys/memory.h \
	orchestrator/sys/neighbour_packet.c orchestrator/sys/neighbour_packet.h \
	orchestrator/sys/neighbours.c orchestrator/sys/neighbours.h \
	orchestrator/sys/notify.c orchestrator/sys/notify.h \
	orchestrator/sys/now.c orchestrator/sys/now.h \
	orchestrator/sys/own_dir.c orchestrator/sys/own_dir.h \
	orchestrator/sys/ping.c orchestrator/sys/ping.h \
	orchestrator/sys/pki.c orchestrator/sys/pki.h \
	orchestrator/sys/pki_file.c orchestrator/sys/pki_file.h \
	orchestrator/sys/pki_trust.c orchestrator/sys/pki_trust.h \
	orchestrator/sys/process.c orchestrator/sys/process.h \
	orchestrator/sys/process_end.c orchestrator/sys/process_end.h \
	orchestrator/sys/program.c orchestrator/sys/program.h \
	orchestrator/sys/privileges.c orchestrator/sys/privileges.h \
	orchestrator/sys/results.c orchestrator/sys/results.h \
	orchestrator/sys/network_segment.c orchestrator/sys/network_segment.h \
	orchestrator/sys/smtp_client.c orchestrator/sys/smtp_client.h \
	orchestrator/sys/spawn.c orchestrator/sys/spawn.h \
	orchestrator/sys/ssh.c orchestrator/sys/ssh.h \
	orchestrator/sys/ssh_channels.c orchestrator/sys/ssh_parts.h \
	orchestrator/sys/ssh_hello.c orchestrator/sys/ssh_hello.h \
	orchestrator/sys/ssh_hosts.c orchestrator/sys/ssh_hosts.h \
	orchestrator/sys/ssh_key.c orchestrator/sys/ssh_key.h \
	orchestrator/sys/ssh_memory.c orchestrator/sys/ssh_memory.h \
	orchestrator/sys/stream.c orchestrator/sys/stream.h \
	orchestrator/sys/tls_connect.c \
	orchestrator/sys/tls_flood.c orchestrator/sys/tls_flood.h \
	orchestrator/sys/tls_identity.c orchestrator/sys/tls_identity.h \
	orchestrator/sys/tls_link.c orchestrator/sys/tls_link.h \
	orchestrator/sys/tls_parts.h \
	orchestrator/sys/tls_server.c orchestrator/sys/tls_server.h \
	orchestrator/sys/tls_socket.c orchestrator/sys/tls_socket.h \
	orchestrator/sys/tls_trust.c orchestrator/sys/tls_trust.h \
	orchestrator/sys/tls_words.c orchestrator/sys/tls_words.h \
	orchestrator/sys/token.c orchestrator/sys/token.h \
	orchestrator/sys/watch.c
libsys_a_CFLAGS = $(AM_CFLAGS) $(JANSSON_CFLAGS) $(UV_CFLAGS) $(CURL_CFLAGS) $(SSH2_CFLAGS) $(CAPNG_CFLAGS) $(MHD_CFLAGS) $(SSL_CFLAGS)

check_PROGRAMS += test_link test_loop test_neighbours test_ping test_systemd
TESTS += test_link test_loop test_neighbours test_ping test_systemd
test_neighbours_SOURCES = tests/unit/test_neighbours.c tests/unit/segment_fixture.h \
	tests/unit/checks_fixture.h
test_neighbours_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS)
test_neighbours_LDADD = libsys.a libbase.a $(UV_LIBS) $(CHECK_LIBS)
test_ping_SOURCES = tests/unit/test_ping.c
test_ping_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS)
test_ping_LDADD = libsys.a libbase.a $(UV_LIBS) $(CHECK_LIBS)
test_loop_SOURCES = tests/unit/test_loop.c
test_loop_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS)
test_loop_LDADD = libsys.a libbase.a $(UV_LIBS) $(CHECK_LIBS)
test_systemd_SOURCES = tests/unit/test_systemd.c
test_systemd_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS)
test_systemd_LDADD = libsys.a libbase.a $(CHECK_LIBS)
test_link_SOURCES = tests/unit/test_link.c
test_link_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS)
test_link_LDADD = libsys.a libmachine.a libproto.a libbase.a $(UV_LIBS) $(PROTOBUF_C_LIBS) $(CHECK_LIBS) -lm

check_PROGRAMS += test_privileges
TESTS += test_privileges
test_privileges_SOURCES = tests/unit/test_privileges.c
test_privileges_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS)
test_privileges_LDADD = libsys.a libbase.a $(CAPNG_LIBS) $(CHECK_LIBS)

check_PROGRAMS += test_cluster_files test_known_hosts test_pki test_ssh test_ssh_channels test_ssh_key test_tls_link test_tls_server
TESTS += test_cluster_files test_known_hosts test_pki test_ssh test_ssh_channels test_ssh_key test_tls_link test_tls_server
test_known_hosts_SOURCES = tests/unit/test_known_hosts.c
test_known_hosts_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS)
test_known_hosts_LDADD = $(test_pki_LDADD)
test_cluster_files_SOURCES = tests/unit/test_cluster_files.c
test_cluster_files_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS)
test_cluster_files_LDADD = $(test_pki_LDADD) $(JANSSON_LIBS)
test_pki_SOURCES = tests/unit/test_pki.c
test_pki_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS) $(SSL_CFLAGS)
test_pki_LDADD = libsys.a libbase.a $(UV_LIBS) $(SSL_LIBS) $(CHECK_LIBS) -lm
test_ssh_SOURCES = tests/unit/test_ssh.c tests/unit/hosts_fixture.h
test_ssh_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS)
test_ssh_LDADD = libsys.a libbase.a $(UV_LIBS) $(SSH2_LIBS) $(SSL_LIBS) $(CHECK_LIBS)
test_ssh_channels_SOURCES = tests/unit/test_ssh_channels.c tests/unit/needs.h
test_ssh_channels_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS)
test_ssh_channels_LDADD = libactions.a $(test_ssh_LDADD)
test_ssh_key_SOURCES = tests/unit/test_ssh_key.c
test_ssh_key_CPPFLAGS = $(test_pki_CPPFLAGS)
test_ssh_key_LDADD = $(test_pki_LDADD)
TLS_FIXTURE = tests/unit/tls_fixture.c tests/unit/tls_fixture.h
test_tls_link_SOURCES = tests/unit/test_tls_link.c $(TLS_FIXTURE)
test_tls_link_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS)
test_tls_link_LDADD = $(test_pki_LDADD)
test_tls_server_SOURCES = tests/unit/test_tls_server.c $(TLS_FIXTURE)
test_tls_server_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS)
test_tls_server_LDADD = $(test_pki_LDADD)

check_PROGRAMS += test_token
TESTS += test_token
test_token_SOURCES = tests/unit/test_token.c
test_token_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS)
test_token_LDADD = libsys.a libbase.a $(SSL_LIBS) $(CHECK_LIBS)

check_PROGRAMS += test_own_dir
TESTS += test_own_dir
test_own_dir_SOURCES = tests/unit/test_own_dir.c
test_own_dir_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS)
test_own_dir_LDADD = libsys.a libbase.a $(CHECK_LIBS)
