check_LIBRARIES += libharness.a
libharness_a_SOURCES = tests/harness/harness.c tests/harness/clock.c tests/harness/idle.c tests/harness/wait.c
COUNT_COMPARISONS = -Wl,--wrap=strcmp

# A program without an LDADD of its own is a test, and may use every library. The linker takes only the objects that
# it needs, so a test replaces a file of the product by defining the functions that are called from it.
LDADD = $(TEST_LINKER) libharness.a libsupervisor.a libchecker.a libquorum.a libactor.a libstatus.a libdiscovery.a \
	libconf.a libetcd.a libdisk.a libconsensus.a libactions.a libholder.a libchecks.a libsys.a libmachine.a \
	libproto.a libraft.a libpaxos.a libcore.a libbase.a \
	$(CHECK_LIBS) $(CAPNG_LIBS) $(CURL_LIBS) $(IDN2_LIBS) $(JANSSON_LIBS) $(JOSE_LIBS) $(LIBCONFIG_LIBS) $(MHD_LIBS) \
	$(NETTLE_LIBS) $(NGHTTP2_LIBS) $(PCRE2_LIBS) $(PROTOBUF_C_LIBS) $(SQLITE_LIBS) $(SSH2_LIBS) $(SSL_LIBS) $(UV_LIBS) \
	$(XXHASH_LIBS) $(YAML_LIBS) $(ZLIB_LIBS) -lresolv -lm
EXTRA_DIST += tests/harness/leader.h
