# Floor 2: the hands. Only this folder knows libuv, libcurl, libssh2, GnuTLS and OpenSSL.
noinst_LIBRARIES += libsys.a
libsys_a_SOURCES = \
	orchestrator/sys/base64.c orchestrator/sys/base64.h \
	orchestrator/sys/callers.c orchestrator/sys/callers.h \
	orchestrator/sys/id_token.c orchestrator/sys/id_token.h \
	orchestrator/sys/link.c orchestrator/sys/link.h \
	orchestrator/sys/now.c orchestrator/sys/now_processor.c orchestrator/sys/now.h \
	orchestrator/sys/results.c orchestrator/sys/results.h \
	orchestrator/sys/ticket.c orchestrator/sys/ticket.h \
	orchestrator/sys/token.c orchestrator/sys/token.h \
	orchestrator/sys/http/api_client.c orchestrator/sys/http/api_client.h \
	orchestrator/sys/http/gzip.c orchestrator/sys/http/gzip.h \
	orchestrator/sys/http/http_certificate.c orchestrator/sys/http/http_certificate.h \
	orchestrator/sys/http/http_client.c orchestrator/sys/http/http_client.h \
	orchestrator/sys/http/http_connections.c orchestrator/sys/http/http_connections.h \
	orchestrator/sys/http/http_names.c orchestrator/sys/http/http_names.h \
	orchestrator/sys/http/http_options.c orchestrator/sys/http/http_options.h \
	orchestrator/sys/http/http_proxy.c orchestrator/sys/http/http_proxy.h \
	orchestrator/sys/http/http_errors.c orchestrator/sys/http/http_errors.h \
	orchestrator/sys/http/http_phases.c orchestrator/sys/http/http_phases.h \
	orchestrator/sys/http/http_request.c \
	orchestrator/sys/http/http_server.c orchestrator/sys/http/http_server.h \
	orchestrator/sys/http/http_server_state.h \
	orchestrator/sys/http/http_sockets.c orchestrator/sys/http/http_sockets.h \
	orchestrator/sys/http/http_steps.c orchestrator/sys/http/http_steps.h \
	orchestrator/sys/http/http_trust.c orchestrator/sys/http/http_trust.h \
	orchestrator/sys/http/old_curl.h \
	orchestrator/sys/loop/loop.c orchestrator/sys/loop/loop.h \
	orchestrator/sys/loop/loop_state.h \
	orchestrator/sys/loop/watch.c \
	orchestrator/sys/loop/worker.c orchestrator/sys/loop/worker.h \
	orchestrator/sys/net/address_search.c orchestrator/sys/net/address_search.h \
	orchestrator/sys/net/request_phase.h \
	orchestrator/sys/net/known_names.c orchestrator/sys/net/known_names.h \
	orchestrator/sys/net/line_server.c orchestrator/sys/net/line_server.h \
	orchestrator/sys/net/bystanders.c orchestrator/sys/net/bystanders.h \
	orchestrator/sys/net/macs.c orchestrator/sys/net/macs.h \
	orchestrator/sys/net/neighbour_packet.c orchestrator/sys/net/neighbour_packet.h \
	orchestrator/sys/net/neighbours.c orchestrator/sys/net/neighbours.h \
	orchestrator/sys/net/network_segment.c orchestrator/sys/net/network_segment.h \
	orchestrator/sys/net/ping.c orchestrator/sys/net/ping.h \
	orchestrator/sys/net/ping_socket.c orchestrator/sys/net/ping_socket.h \
	orchestrator/sys/net/resolver.c orchestrator/sys/net/resolver.h \
	orchestrator/sys/net/smtp_client.c orchestrator/sys/net/smtp_client.h \
	orchestrator/sys/net/stream.c orchestrator/sys/net/stream.h \
	orchestrator/sys/net/redial.c orchestrator/sys/net/redial.h \
	orchestrator/sys/net/tcp_prompt.c orchestrator/sys/net/tcp_prompt.h \
	orchestrator/sys/net/udp_peer.c orchestrator/sys/net/udp_peer.h \
	orchestrator/sys/net/tcp_probe.c orchestrator/sys/net/tcp_probe.h \
	orchestrator/sys/pki/cert.c orchestrator/sys/pki/cert.h \
	orchestrator/sys/pki/cluster_dir.c orchestrator/sys/pki/cluster_dir.h \
	orchestrator/sys/pki/cluster_files.c orchestrator/sys/pki/cluster_files.h \
	orchestrator/sys/pki/cluster_renew.c \
	orchestrator/sys/pki/pki.c orchestrator/sys/pki/pki.h \
	orchestrator/sys/pki/pki_file.c orchestrator/sys/pki/pki_file.h \
	orchestrator/sys/pki/pki_trust.c orchestrator/sys/pki/pki_trust.h \
	orchestrator/sys/process/exec.c orchestrator/sys/process/exec.h \
	orchestrator/sys/process/launcher.c orchestrator/sys/process/launcher.h \
	orchestrator/sys/process/launcher_protocol.h \
	orchestrator/sys/process/launcher_serve.c \
	orchestrator/sys/process/memory.c orchestrator/sys/process/memory.h \
	orchestrator/sys/process/notify.c orchestrator/sys/process/notify.h \
	orchestrator/sys/process/own_dir.c orchestrator/sys/process/own_dir.h \
	orchestrator/sys/process/privileges.c orchestrator/sys/process/privileges.h \
	orchestrator/sys/process/process.c orchestrator/sys/process/process.h \
	orchestrator/sys/process/process_end.c orchestrator/sys/process/process_end.h \
	orchestrator/sys/process/program.c orchestrator/sys/process/program.h \
	orchestrator/sys/process/program_path.c orchestrator/sys/process/program_path.h \
	orchestrator/sys/process/script_head.c orchestrator/sys/process/script_head.h \
	orchestrator/sys/process/spawn.c orchestrator/sys/process/spawn.h \
	orchestrator/sys/ssh/certificate_scan.c orchestrator/sys/ssh/certificate_scan.h \
	orchestrator/sys/ssh/host_certificate.c orchestrator/sys/ssh/host_certificate.h \
	orchestrator/sys/ssh/known_index.c orchestrator/sys/ssh/known_index.h \
	orchestrator/sys/ssh/known_hosts.c orchestrator/sys/ssh/known_hosts.h \
	orchestrator/sys/ssh/ssh.c orchestrator/sys/ssh/ssh.h \
	orchestrator/sys/ssh/ssh_channels.c orchestrator/sys/ssh/ssh_channels.h \
	orchestrator/sys/ssh/ssh_hello.c orchestrator/sys/ssh/ssh_hello.h \
	orchestrator/sys/ssh/ssh_hosts.c orchestrator/sys/ssh/ssh_hosts.h \
	orchestrator/sys/ssh/ssh_jump.c \
	orchestrator/sys/ssh/ssh_key.c orchestrator/sys/ssh/ssh_key.h \
	orchestrator/sys/ssh/ssh_memory.c orchestrator/sys/ssh/ssh_memory.h \
	orchestrator/sys/ssh/ssh_session.h orchestrator/sys/ssh/ssh_wire.h \
	orchestrator/sys/tls/server_certificate.c orchestrator/sys/tls/server_certificate.h \
	orchestrator/sys/tls/tls_connect.c \
	orchestrator/sys/tls/tls_flood.c orchestrator/sys/tls/tls_flood.h \
	orchestrator/sys/tls/tls_handshake.h \
	orchestrator/sys/tls/tls_identity.c orchestrator/sys/tls/tls_identity.h \
	orchestrator/sys/tls/tls_link.c orchestrator/sys/tls/tls_link.h \
	orchestrator/sys/tls/tls_server.c orchestrator/sys/tls/tls_server.h \
	orchestrator/sys/tls/tls_socket.c orchestrator/sys/tls/tls_socket.h \
	orchestrator/sys/tls/tls_sessions.c orchestrator/sys/tls/tls_sessions.h \
	orchestrator/sys/tls/tls_trust.c orchestrator/sys/tls/tls_trust.h \
	orchestrator/sys/tls/tls_words.c orchestrator/sys/tls/tls_words.h
libsys_a_CFLAGS = $(AM_CFLAGS) $(JANSSON_CFLAGS) $(JOSE_CFLAGS) $(UV_CFLAGS) $(CURL_CFLAGS) $(SSH2_CFLAGS) $(NETTLE_CFLAGS) $(CAPNG_CFLAGS) $(MHD_CFLAGS) $(SSL_CFLAGS)
