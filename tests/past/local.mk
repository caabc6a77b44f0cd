# Released rules must decide as the newest release did; see "The released rules" in CONTRIBUTING.md.
PAST_RELEASE = 51da5df
PAST_LIBS = libmachine.a libproto.a libcore.a libbase.a

check_PROGRAMS += past_replay
past_replay_SOURCES = tests/past/replay.c tests/past/log_format.h
past_replay_LDADD = $(TEST_LINKER) $(PAST_LIBS) $(PROTOBUF_C_LIBS) $(XXHASH_LIBS)
FAST_TESTS += tests/past/test_sample.py

check_PROGRAMS += past_record
past_record_SOURCES = tests/past/record.c tests/past/log_format.h tests/past/rules.c tests/past/rules.h
past_record_CPPFLAGS = $(WHOLE_CPPFLAGS)
past_record_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=machine_take
past_record_LDADD = $(TEST_LINKER) libgenerated_core.a libwhole.a $(GENERATED_LIBS) $(WHOLE_LIBS)

# The same replayer with the release's headers and libraries, which are always optimized.
PAST_SOURCE = past/$(PAST_RELEASE)/source
past_release_replay: $(srcdir)/tests/past/replay.c $(srcdir)/tests/past/log_format.h $(srcdir)/tests/past/local.mk
	CC="$(CC)" CFLAGS="-O2 -g1" $(srcdir)/tests/lab/release.sh $(PAST_RELEASE) past/$(PAST_RELEASE) $(PAST_LIBS)
	$(MKDIR_P) $(PAST_SOURCE)/tests/past && cp $(srcdir)/tests/past/log_format.h $(PAST_SOURCE)/tests/past/
	$(CC) $(EPHOR_STANDARD) -O2 -g1 -D_GNU_SOURCE -I$(PAST_SOURCE) -I$(PAST_SOURCE)/build $(PROTOBUF_C_CFLAGS) $(XXHASH_CFLAGS) \
	  -o $@ $(srcdir)/tests/past/replay.c $(addprefix $(PAST_SOURCE)/build/,$(PAST_LIBS)) \
	  $(PROTOBUF_C_LIBS) $(XXHASH_LIBS)

.PHONY: past-programs check-past explain-past update-past clean-past
past-programs:
	@$(MAKE) $(AM_MAKEFLAGS) programs WANTED="past_record past_replay past_release_replay"
# SEEDS=n generated histories, and a hundredth of that of each scenario of the simulator. FIRST=s begins elsewhere.
check-past: past-programs
	python3 $(srcdir)/tests/past/compare.py --seeds $${SEEDS:-20000} --first $${FIRST:-1} --jobs $${JOBS:-$$(nproc)} \
	  $(SCENARIOS)
explain-past: past-programs
	@python3 $(srcdir)/tests/past/explain.py '$(HISTORY)'
update-past: past-programs
	python3 $(srcdir)/tests/past/choose_sample.py --seeds $${SEEDS:-10000} --first $${FIRST:-1} \
	  --jobs $${JOBS:-$$(nproc)} -- $(PAST_LIBS) $(PROTOBUF_C_LIBS) $(XXHASH_LIBS)
clean-local: clean-past
clean-past:
	rm -rf past past_release_replay

# The simulator, with an upgrade at a random entry of each seed.
check_PROGRAMS += whole_upgrades
whole_upgrades_SOURCES = $(whole_SOURCES) tests/past/upgrade.c tests/past/rules.c tests/past/rules.h
whole_upgrades_CPPFLAGS = $(WHOLE_CPPFLAGS)
whole_upgrades_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=machine_take,--wrap=sim_world_begin
whole_upgrades_LDADD = $(TEST_LINKER) $(whole_LDADD)
VIRTUAL_TESTS += tests/past/upgrades.sh
