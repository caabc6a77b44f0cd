# Unit tests of the base, the core and the machine over the log.
EXTRA_DIST += tests/unit/big_policy.h tests/unit/core_fixture.h tests/unit/core_walk.h
UNIT_CPPFLAGS = $(AM_CPPFLAGS) $(CHECK_CFLAGS)
UNIT_CORE_LIBS = libcore.a libbase.a $(CHECK_LIBS)
UNIT_CORE_TESTS = test_core_adopt test_core_board test_core_busy test_core_calm test_core_census test_core_denied test_core_diagnose test_core_distribution test_core_fence test_core_vips_first test_core_leftover test_core_profile test_core_ready test_core_rules test_core_spread test_core_ties test_core_words test_vips test_forecast \
	test_core_partners test_core_promotion test_core_replication \
	test_core_step test_core_stop test_core_verdict \
	test_core_sites \
	test_failure_outcome \
	test_simulation_size \
	test_doubt test_snapshot

check_PROGRAMS += $(UNIT_CORE_TESTS)
TESTS += $(UNIT_CORE_TESTS)

test_core_adopt_SOURCES = tests/unit/test_core_adopt.c
test_core_adopt_CPPFLAGS = $(UNIT_CPPFLAGS)
test_core_adopt_LDADD = $(UNIT_CORE_LIBS)

test_core_words_SOURCES = tests/unit/test_core_words.c
test_core_words_CPPFLAGS = $(UNIT_CPPFLAGS) -DTEST_SRCDIR='"$(abs_top_srcdir)"'
test_core_words_LDADD = $(UNIT_CORE_LIBS)
test_core_busy_SOURCES = tests/unit/test_core_busy.c
test_core_busy_CPPFLAGS = $(UNIT_CPPFLAGS)
test_core_busy_LDADD = $(UNIT_CORE_LIBS)
test_core_calm_SOURCES = tests/unit/test_core_calm.c
test_core_calm_CPPFLAGS = $(UNIT_CPPFLAGS)
test_core_calm_LDADD = $(UNIT_CORE_LIBS)
test_core_profile_SOURCES = tests/unit/test_core_profile.c
test_core_profile_CPPFLAGS = $(UNIT_CPPFLAGS)
test_core_profile_LDADD = $(UNIT_CORE_LIBS)
test_core_stop_SOURCES = tests/unit/test_core_stop.c
test_core_stop_CPPFLAGS = $(UNIT_CPPFLAGS)
test_core_stop_LDADD = $(UNIT_CORE_LIBS)
test_core_fence_SOURCES = tests/unit/test_core_fence.c
test_core_fence_CPPFLAGS = $(UNIT_CPPFLAGS)
test_core_fence_LDADD = $(UNIT_CORE_LIBS)
test_core_vips_first_SOURCES = tests/unit/test_core_vips_first.c
test_core_vips_first_CPPFLAGS = $(UNIT_CPPFLAGS)
test_core_vips_first_LDADD = $(UNIT_CORE_LIBS)
test_core_leftover_SOURCES = tests/unit/test_core_leftover.c
test_core_leftover_CPPFLAGS = $(UNIT_CPPFLAGS)
test_core_leftover_LDADD = $(UNIT_CORE_LIBS)
test_core_replication_SOURCES = tests/unit/test_core_replication.c tests/unit/replication_fixture.h
test_core_replication_CPPFLAGS = $(UNIT_CPPFLAGS)
test_core_replication_LDADD = $(UNIT_CORE_LIBS)

test_core_promotion_SOURCES = tests/unit/test_core_promotion.c
test_core_promotion_CPPFLAGS = $(UNIT_CPPFLAGS)
test_core_promotion_LDADD = $(UNIT_CORE_LIBS)
test_core_ready_SOURCES = tests/unit/test_core_ready.c
test_core_ready_CPPFLAGS = $(UNIT_CPPFLAGS)
test_core_ready_LDADD = $(UNIT_CORE_LIBS)
test_core_spread_SOURCES = tests/unit/test_core_spread.c
test_core_spread_CPPFLAGS = $(UNIT_CPPFLAGS)
test_core_spread_LDADD = $(UNIT_CORE_LIBS)
test_core_ties_SOURCES = tests/unit/test_core_ties.c
test_core_ties_CPPFLAGS = $(UNIT_CPPFLAGS)
test_core_ties_LDADD = $(UNIT_CORE_LIBS)
test_core_rules_SOURCES = tests/unit/test_core_rules.c
test_core_rules_CPPFLAGS = $(UNIT_CPPFLAGS)
test_core_rules_LDADD = $(UNIT_CORE_LIBS)

test_core_step_SOURCES = tests/unit/test_core_step.c
test_core_step_CPPFLAGS = $(UNIT_CPPFLAGS)
test_core_step_LDADD = $(UNIT_CORE_LIBS)

test_doubt_SOURCES = tests/unit/test_doubt.c
test_doubt_CPPFLAGS = $(UNIT_CPPFLAGS)
test_doubt_LDADD = $(UNIT_CORE_LIBS)

test_core_distribution_SOURCES = tests/unit/test_core_distribution.c
test_core_distribution_CPPFLAGS = $(UNIT_CPPFLAGS)
test_core_distribution_LDADD = $(UNIT_CORE_LIBS)

test_core_board_SOURCES = tests/unit/test_core_board.c
test_core_board_CPPFLAGS = $(UNIT_CPPFLAGS)
test_core_board_LDADD = $(UNIT_CORE_LIBS)

test_forecast_SOURCES = tests/unit/test_forecast.c
test_forecast_CPPFLAGS = $(UNIT_CPPFLAGS)
test_forecast_LDADD = $(UNIT_CORE_LIBS)

test_core_sites_SOURCES = tests/unit/test_core_sites.c
test_core_sites_CPPFLAGS = $(UNIT_CPPFLAGS)
test_core_sites_LDADD = $(UNIT_CORE_LIBS)
test_failure_outcome_SOURCES = tests/unit/test_failure_outcome.c
test_failure_outcome_CPPFLAGS = $(UNIT_CPPFLAGS)
test_failure_outcome_LDADD = $(UNIT_CORE_LIBS)
test_simulation_size_SOURCES = tests/unit/test_simulation_size.c
test_simulation_size_CPPFLAGS = $(UNIT_CPPFLAGS)
test_simulation_size_LDADD = $(UNIT_CORE_LIBS)

test_core_denied_SOURCES = tests/unit/test_core_denied.c
test_core_denied_CPPFLAGS = $(UNIT_CPPFLAGS)
test_core_denied_LDADD = $(UNIT_CORE_LIBS)
test_vips_SOURCES = tests/unit/test_vips.c
test_vips_CPPFLAGS = $(UNIT_CPPFLAGS)
test_vips_LDADD = $(UNIT_CORE_LIBS)

test_core_partners_SOURCES = tests/unit/test_core_partners.c
test_core_partners_CPPFLAGS = $(UNIT_CPPFLAGS)
test_core_partners_LDADD = $(UNIT_CORE_LIBS)

test_core_census_SOURCES = tests/unit/test_core_census.c
test_core_census_CPPFLAGS = $(UNIT_CPPFLAGS)
test_core_census_LDADD = $(UNIT_CORE_LIBS)

test_core_diagnose_SOURCES = tests/unit/test_core_diagnose.c
test_core_diagnose_CPPFLAGS = $(UNIT_CPPFLAGS)
test_core_diagnose_LDADD = $(UNIT_CORE_LIBS)
test_core_verdict_SOURCES = tests/unit/test_core_verdict.c
test_core_verdict_CPPFLAGS = $(UNIT_CPPFLAGS)
test_core_verdict_LDADD = $(UNIT_CORE_LIBS)

test_snapshot_SOURCES = tests/unit/test_snapshot.c
test_snapshot_CPPFLAGS = $(UNIT_CPPFLAGS)
test_snapshot_LDADD = $(UNIT_CORE_LIBS)

check_PROGRAMS += test_machine test_text test_charset test_buf_json
TESTS += test_machine test_text test_charset test_buf_json

test_machine_SOURCES = tests/unit/test_machine.c
test_machine_CPPFLAGS = $(UNIT_CPPFLAGS) $(PROTOBUF_C_CFLAGS)
# Messages hold char *, and a test fills them with literals.
test_machine_CFLAGS = $(AM_CFLAGS) -Wno-write-strings
test_machine_LDADD = libmachine.a libproto.a $(UNIT_CORE_LIBS) $(PROTOBUF_C_LIBS)

check_PROGRAMS += test_machine_scale test_history test_registry test_shared_bytes test_policy_walk
TESTS += test_history test_registry test_shared_bytes test_policy_walk
SHIPPED_TESTS += test_machine_scale
test_shared_bytes_SOURCES = tests/unit/test_shared_bytes.c
test_shared_bytes_CPPFLAGS = $(UNIT_CPPFLAGS) $(PROTOBUF_C_CFLAGS)
test_shared_bytes_LDADD = libmachine.a libproto.a $(UNIT_CORE_LIBS) $(PROTOBUF_C_LIBS)
test_policy_walk_SOURCES = tests/unit/test_policy_walk.c tests/unit/big_policy.h
test_policy_walk_CPPFLAGS = $(UNIT_CPPFLAGS) $(PROTOBUF_C_CFLAGS)
test_policy_walk_LDADD = libmachine.a libproto.a $(UNIT_CORE_LIBS) $(PROTOBUF_C_LIBS) $(XXHASH_LIBS)
test_history_SOURCES = tests/unit/test_history.c tests/unit/big_policy.h
test_history_CPPFLAGS = $(UNIT_CPPFLAGS) $(PROTOBUF_C_CFLAGS)
test_history_CFLAGS = $(AM_CFLAGS) -Wno-write-strings
test_history_LDADD = libmachine.a libproto.a $(UNIT_CORE_LIBS) $(PROTOBUF_C_LIBS)
test_registry_SOURCES = tests/unit/test_registry.c tests/unit/big_policy.h
test_registry_CPPFLAGS = $(UNIT_CPPFLAGS) $(PROTOBUF_C_CFLAGS)
test_registry_CFLAGS = $(AM_CFLAGS) -Wno-write-strings
test_registry_LDADD = libmachine.a libproto.a $(UNIT_CORE_LIBS) $(PROTOBUF_C_LIBS)
test_machine_scale_SOURCES = tests/unit/test_machine_scale.c tests/unit/big_policy.h
test_machine_scale_CPPFLAGS = $(UNIT_CPPFLAGS) $(PROTOBUF_C_CFLAGS)
test_machine_scale_CFLAGS = $(AM_CFLAGS) -Wno-write-strings
test_machine_scale_LDADD = libmachine.a libproto.a $(UNIT_CORE_LIBS) $(PROTOBUF_C_LIBS)

check_PROGRAMS += test_roll
TESTS += test_roll
test_roll_SOURCES = tests/unit/test_roll.c tests/unit/roll_fixture.h tests/unit/roll_steps.h
test_roll_CPPFLAGS = $(UNIT_CPPFLAGS) $(PROTOBUF_C_CFLAGS)
test_roll_CFLAGS = $(AM_CFLAGS) -Wno-write-strings
test_roll_LDADD = libmachine.a libproto.a $(UNIT_CORE_LIBS) $(PROTOBUF_C_LIBS)

check_PROGRAMS += test_roll_replicated
TESTS += test_roll_replicated
test_roll_replicated_SOURCES = tests/unit/test_roll_replicated.c
test_roll_replicated_CPPFLAGS = $(test_roll_CPPFLAGS)
test_roll_replicated_CFLAGS = $(test_roll_CFLAGS)
test_roll_replicated_LDADD = $(test_roll_LDADD)

check_PROGRAMS += test_replay
TESTS += test_replay
test_replay_SOURCES = tests/unit/test_replay.c tests/unit/replay_fixture.h
test_replay_CPPFLAGS = $(UNIT_CPPFLAGS) $(PROTOBUF_C_CFLAGS)
test_replay_CFLAGS = $(AM_CFLAGS) -Wno-write-strings
test_replay_LDADD = libmachine.a libproto.a $(UNIT_CORE_LIBS) $(PROTOBUF_C_LIBS)

check_PROGRAMS += test_mask
TESTS += test_mask
test_mask_SOURCES = tests/unit/test_mask.c
test_mask_CPPFLAGS = $(UNIT_CPPFLAGS)
test_mask_LDADD = libbase.a $(CHECK_LIBS)

test_charset_SOURCES = tests/unit/test_charset.c
test_charset_CPPFLAGS = $(UNIT_CPPFLAGS)
test_charset_LDADD = libbase.a $(CHECK_LIBS)
check_PROGRAMS += test_grid
TESTS += test_grid
test_grid_SOURCES = tests/unit/test_grid.c
test_grid_CPPFLAGS = $(UNIT_CPPFLAGS)
test_grid_LDADD = libbase.a $(CHECK_LIBS)

test_text_SOURCES = tests/unit/test_text.c
test_text_CPPFLAGS = $(UNIT_CPPFLAGS)
test_text_LDADD = libbase.a $(CHECK_LIBS)

test_buf_json_SOURCES = tests/unit/test_buf_json.c
test_buf_json_CPPFLAGS = $(UNIT_CPPFLAGS)
test_buf_json_LDADD = libbase.a $(CHECK_LIBS) -lm

