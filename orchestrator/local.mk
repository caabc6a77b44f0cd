# Floor 4: the supervisor; its configuration is a library of its own (supervisor/local.mk).
noinst_LIBRARIES += libsupervisor.a
libsupervisor_a_SOURCES = \
	orchestrator/supervisor/children.c \
	orchestrator/supervisor/stop.c \
	orchestrator/supervisor/report.c \
	orchestrator/supervisor/setup.c \
	orchestrator/supervisor/secrets.c \
	orchestrator/supervisor/secret_files.c orchestrator/supervisor/secrets.h \
	orchestrator/supervisor/secrets_http.c \
	orchestrator/supervisor/file_access.c orchestrator/supervisor/file_access.h \
	orchestrator/supervisor/token_watch.c \
	orchestrator/supervisor/file_stamp.h orchestrator/supervisor/key_watch.c \
	orchestrator/supervisor/address_wait.c orchestrator/supervisor/listeners.c \
	orchestrator/supervisor/credential_tests.c \
	orchestrator/supervisor/names.c \
	orchestrator/supervisor/offer.c \
	orchestrator/supervisor/programs.c \
	orchestrator/supervisor/reload.c orchestrator/supervisor/reload_socket.c \
	orchestrator/supervisor/supervisor.c orchestrator/supervisor/supervisor.h

# Floor 5: the programs. tests/supervisor/test_programs.py looks that each has just the libraries it needs.
sbin_PROGRAMS += ephord
pkglibexec_PROGRAMS += ephor-checker ephor-quorum ephor-actor ephor-status ephor-launcher
ephord_SOURCES = orchestrator/ephord.c
ephord_LDADD = libsupervisor.a libconf.a libchecks.a libsys.a libmachine.a libproto.a libbase.a $(IDN2_LIBS) $(NGHTTP2_LIBS) $(PCRE2_LIBS) \
	$(UV_LIBS) $(SSL_LIBS) $(JANSSON_LIBS) $(PROTOBUF_C_LIBS) $(LIBCONFIG_LIBS) $(NETTLE_LIBS) $(CAPNG_LIBS) $(XXHASH_LIBS) -lm
ephor_checker_SOURCES = orchestrator/ephor_checker.c
ephor_checker_LDADD = libchecker.a libchecks.a libsys.a libmachine.a libproto.a libcore.a libbase.a $(IDN2_LIBS) $(NGHTTP2_LIBS) $(PCRE2_LIBS) \
	$(UV_LIBS) $(CURL_LIBS) $(SSL_LIBS) $(JANSSON_LIBS) $(NETTLE_LIBS) $(ZLIB_LIBS) $(PROTOBUF_C_LIBS) $(CAPNG_LIBS) $(XXHASH_LIBS) -lm
ephor_quorum_SOURCES = orchestrator/ephor_quorum.c
ephor_quorum_LDADD = libquorum.a libconsensus.a libsys.a libmachine.a libproto.a libraft.a libcore.a libbase.a \
	$(UV_LIBS) $(SSL_LIBS) $(ZLIB_LIBS) $(SQLITE_LIBS) $(PROTOBUF_C_LIBS) $(CAPNG_LIBS) $(XXHASH_LIBS) -lm -lpthread
ephor_actor_SOURCES = orchestrator/ephor_actor.c
ephor_actor_LDADD = libactor.a libactions.a libchecks.a libsys.a libmachine.a libproto.a libcore.a libbase.a $(IDN2_LIBS) $(NGHTTP2_LIBS) $(PCRE2_LIBS) \
	$(UV_LIBS) $(SSH2_LIBS) $(SSL_LIBS) $(NETTLE_LIBS) $(PROTOBUF_C_LIBS) $(CAPNG_LIBS) $(XXHASH_LIBS) -lm -lpthread
ephor_status_SOURCES = orchestrator/ephor_status.c
ephor_status_LDADD = libstatus.a libchecks.a libsys.a libmachine.a libproto.a libcore.a libbase.a $(IDN2_LIBS) $(NGHTTP2_LIBS) $(PCRE2_LIBS) \
	$(UV_LIBS) $(CURL_LIBS) $(JOSE_LIBS) $(MHD_LIBS) $(SSL_LIBS) $(ZLIB_LIBS) $(JANSSON_LIBS) $(SQLITE_LIBS) \
	$(PROTOBUF_C_LIBS) $(CAPNG_LIBS) $(XXHASH_LIBS) -lm -lpthread
ephor_launcher_SOURCES = orchestrator/ephor_launcher.c
ephor_launcher_LDADD = libsys.a libmachine.a libproto.a libbase.a $(UV_LIBS) $(PROTOBUF_C_LIBS) $(CAPNG_LIBS)

# By this the programs of one build know each other: they share memory. Benchmarks call make side by side, so each
# writes a file of its own.
BUILT_SOURCES += orchestrator/build_id.h
CLEANFILES += orchestrator/build_id.h
orchestrator/build_id.h: FORCE
	@$(MKDIR_P) orchestrator; new=$@.$$$$; id=$$(cd $(srcdir) && find orchestrator checks actions -name '*.[ch]' -o -name '*.proto' -o -name '*.sh' \
	  | grep -vE '^orchestrator/(build_id|version)[.]h' | LC_ALL=C sort | xargs cat | sha256sum | cut -c 1-16); \
	  echo "#define BUILD_ID \"$$id\"" >$$new; \
	  if cmp -s $$new $@; then rm $$new; else mv $$new $@; fi

# For --version: EPHOR_VERSION_TEXT is "1.2.3 (commit 0123456789ab)".
BUILT_SOURCES += orchestrator/version.h
CLEANFILES += orchestrator/version.h
orchestrator/version.h: FORCE
	@$(MKDIR_P) orchestrator; new=$@.$$$$; commit=$$($(srcdir)/packaging/commit.sh id) || exit; \
	  { echo "#define EPHOR_COMMIT \"$$commit\""; \
	    echo "#define EPHOR_VERSION_TEXT \"$(PACKAGE_VERSION) (commit $$commit)\""; } >$$new; \
	  if cmp -s $$new $@; then rm $$new; else mv $$new $@; fi
.PHONY: FORCE
FORCE:
