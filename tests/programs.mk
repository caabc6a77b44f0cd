# The test programs in C; see tests/harness/harness.h. Each has its name in one of the lists, and its sources below.

# make check-fast runs these. They need no root, no server and no real time. Such scripts are added to FAST_TESTS.
FAST_UNITS = \
	test_access \
	test_actor \
	test_action_reasons \
	test_announcements \
	test_archive \
	test_archive_file \
	test_archive_keeper \
	test_attention \
	test_beat \
	test_buf_json \
	test_callers \
	test_census \
	test_shared_texts \
	test_certificate \
	test_charset \
	test_children \
	test_clock \
	test_clock_health \
	test_cluster_files \
	test_commands \
	test_compare \
	test_conf \
	test_conf_corpus \
	test_conf_files \
	test_conf_placement \
	test_conf_schema \
	test_conf_template \
	test_config_texts \
	test_confinement \
	test_contacts \
	test_contract_memory \
	test_contract_raft \
	test_core_adopt \
	test_core_board \
	test_core_busy \
	test_core_calm \
	test_core_census \
	test_core_denied \
	test_core_diagnose \
	test_core_distribution \
	test_core_fence \
	test_core_leftover \
	test_core_partners \
	test_core_profile \
	test_core_promotion \
	test_core_ready \
	test_core_replication \
	test_core_routes \
	test_core_rules \
	test_core_sites \
	test_core_spread \
	test_core_step \
	test_core_stop \
	test_core_probe \
	test_core_cutover \
	test_core_shutdown \
	test_core_ties \
	test_core_verdict \
	test_core_vips_first \
	test_core_words \
	test_discovered_services \
	test_discovery \
	test_doubt \
	test_drill \
	test_engine_cluster \
	test_engine_disks \
	test_etcd_reply \
	test_exec \
	test_failure_outcome \
	test_failure_search \
	test_feed \
	test_file \
	test_followers \
	test_forecast \
	test_gateway_rule \
	test_grid \
	test_heartbeat \
	test_history \
	test_holds \
	test_hours \
	test_import_contacts \
	test_import_nagios \
	test_core_isolation \
	test_known_hosts \
	test_known_names \
	test_late_rejoin test_patience \
	test_lease \
	test_lease_guards \
	test_ledger \
	test_linearizable_reads \
	test_link \
	test_listeners \
	test_locale \
	test_fresh_logins \
	test_login_change \
	test_loop \
	test_machine \
	test_mail_domain \
	test_many_holds \
	test_map \
	test_mask \
	test_mesh \
	test_message_permissions \
	test_metrics \
	test_named_files \
	test_node_access \
	test_node_login \
	test_notifier \
	test_notify_rules \
	test_observations \
	test_observer \
	test_observer_checks \
	test_observer_links \
	test_match \
	test_observers \
	test_offer \
	test_opinion \
	test_outage_watch \
	test_partial_failures \
	test_other_machines \
	test_on_call \
	test_pages \
	test_passive_lines \
	test_paxos_format \
	test_peer_keys \
	test_perfdata \
	test_pki \
	test_plan \
	test_plugin_output \
	test_policy_changes \
	test_policy_diff \
	test_policy_forms \
	test_policy_offers \
	test_policy_older_files \
	test_policy_walk \
	test_orderly_stop \
	test_presence \
	test_privileges \
	test_process_stop \
	test_promise_rounds \
	test_promises \
	test_providers \
	test_raft \
	test_raft_dating \
	test_raft_lost \
	test_raft_members \
	test_raft_patience \
	test_recovery_guards \
	test_registry \
	test_registry_work \
	test_remote_write \
	test_replay \
	test_retired \
	test_roll \
	test_roll_replicated \
	test_schedule \
	test_series \
	test_series_store \
	test_setup_warnings \
	test_shared_bytes \
	test_short_leases \
	test_simulation_size \
	test_snapshot \
	test_snmp \
	test_snmp_agents \
	test_source_memberships \
	test_source_views \
	test_ssh_key \
	test_stop_snapshot \
	test_store_damage \
	test_store_reader \
	test_stored_snapshot \
	test_systemd \
	test_text \
	test_serving \
	test_ticket \
	test_time \
	test_timeline \
	test_times \
	test_tls_link \
	test_tls_server \
	test_token \
	test_trend \
	test_view \
	test_view_trouble \
	test_vips \
	test_votes

OTHER_UNITS = \
	test_checker \
	test_client_cert \
	test_daemons \
	test_datagram \
	test_engine \
	test_etcd \
	test_freeze \
	test_holder \
	test_host_certificate \
	test_http \
	test_http_server \
	test_https \
	test_ldap \
	test_mail \
	test_modules \
	test_neighbours \
	test_own_dir \
	test_ping \
	test_ping_lanes \
	test_plugin \
	test_prometheus \
	test_redis \
	test_remote_check \
	test_resident \
	test_results \
	test_shipped \
	test_ssh \
	test_ssh_channels \
	test_status \
	test_store \
	test_store_tools \
	test_strangers \
	test_talk \
	test_tcp \
	test_tcp_prompt \
	test_zookeeper

test_client_cert_CPPFLAGS = $(AM_CPPFLAGS)
if HAVE_PQ
OTHER_UNITS += test_postgres
test_client_cert_CPPFLAGS += -DTEST_WITH_PQ
endif
if HAVE_MARIADB
OTHER_UNITS += test_mysql test_mysql_8_4
test_client_cert_CPPFLAGS += -DTEST_WITH_MARIADB
endif

check_PROGRAMS += $(FAST_UNITS) $(OTHER_UNITS) test_contract_disk test_machine_scale test_memory
EXTRA_PROGRAMS += test_contract_etcd test_contract_zookeeper
FAST_TESTS += $(FAST_UNITS)
FAST_TESTS += tests/leases/test_script_guards.sh
FAST_TESTS += tests/recovery/test_handover.sh
FAST_TESTS += tests/databases/test_may_discard.sh
TESTS += tests/databases/test_settings.py
TESTS += $(OTHER_UNITS)
SHIPPED_TESTS += test_machine_scale
if !SANITIZE # A sanitizer has a heap of its own.
SHIPPED_TESTS += test_memory
endif

# Messages hold char *, and these tests fill them with literals.
WITH_LITERALS = $(AM_CFLAGS) -Wno-write-strings
ENGINE_CONTRACT = tests/unit/engine_contract.c tests/unit/engine_world.c tests/bench/engine_bench.c

test_action_reasons_SOURCES = tests/health/restraint.h tests/health/test_core_held_restarts.c \
	tests/health/test_core_helpful_moves.c tests/health/test_core_probation.c \
	tests/health/test_core_primaries.c
test_actor_SOURCES = tests/unit/test_actor.c
test_announcements_SOURCES = tests/unit/test_announcements.c tests/ctl/stage_policy.c tests/ctl/stage_shop.c
test_archive_SOURCES = tests/unit/test_archive.c tests/ctl/stage_policy.c
test_archive_file_SOURCES = tests/unit/test_archive_file.c tests/ctl/stage_policy.c
test_archive_keeper_SOURCES = tests/unit/test_archive_keeper.c
test_archive_keeper_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=loop_work
test_attention_SOURCES = tests/unit/test_attention.c tests/ctl/stage_policy.c
test_beat_SOURCES = tests/unit/test_beat.c
test_buf_json_SOURCES = tests/unit/test_buf_json.c
test_callers_SOURCES = tests/unit/test_callers.c
test_census_SOURCES = tests/unit/test_census.c
test_certificate_SOURCES = tests/unit/test_certificate.c
test_charset_SOURCES = tests/unit/test_charset.c
test_checker_SOURCES = tests/unit/test_checker.c
test_children_SOURCES = tests/unit/test_children.c
test_client_cert_SOURCES = tests/unit/test_client_cert.c
test_clock_SOURCES = tests/harness/test_clock.c
test_clock_health_SOURCES = tests/unit/test_clock_health.c
test_cluster_files_SOURCES = tests/unit/test_cluster_files.c
test_commands_SOURCES = tests/unit/test_commands.c
test_compare_SOURCES = tests/unit/test_compare.c
test_conf_SOURCES = tests/unit/test_conf.c
test_conf_corpus_SOURCES = tests/unit/test_conf_corpus.c
test_conf_files_SOURCES = tests/unit/test_conf_files.c
test_conf_placement_SOURCES = tests/unit/test_conf_placement.c
test_conf_schema_SOURCES = tests/unit/test_conf_schema.c
test_conf_template_SOURCES = tests/unit/test_conf_template.c
test_config_texts_SOURCES = tests/unit/test_config_texts.c orchestrator/ctl/config/policy_text.c \
	orchestrator/ctl/setup/node_edit.c
test_shared_texts_SOURCES = tests/config/test_shared_texts.c
test_contacts_SOURCES = tests/unit/test_contacts.c
test_contract_disk_SOURCES = tests/paxos/test_contract_disk.c tests/paxos/faulty_io.c $(ENGINE_CONTRACT)
test_contract_etcd_SOURCES = tests/unit/test_contract_etcd.c tests/unit/engine_server.c $(ENGINE_CONTRACT)
test_contract_memory_SOURCES = tests/unit/test_contract_memory.c $(ENGINE_CONTRACT)
test_contract_raft_SOURCES = tests/unit/test_contract_raft.c $(ENGINE_CONTRACT)
test_contract_zookeeper_SOURCES = tests/unit/test_contract_zookeeper.c tests/unit/engine_server.c $(ZOOKEEPER_FILES) \
	$(ENGINE_CONTRACT)
test_contract_zookeeper_LDADD = $(LDADD) -lzookeeper_mt
test_core_adopt_SOURCES = tests/unit/test_core_adopt.c
test_core_board_SOURCES = tests/unit/test_core_board.c
test_core_busy_SOURCES = tests/unit/test_core_busy.c
test_core_calm_SOURCES = tests/unit/test_core_calm.c
test_core_census_SOURCES = tests/unit/test_core_census.c
test_core_denied_SOURCES = tests/unit/test_core_denied.c
test_core_diagnose_SOURCES = tests/unit/test_core_diagnose.c
test_core_distribution_SOURCES = tests/unit/test_core_distribution.c
test_core_fence_SOURCES = tests/unit/test_core_fence.c
test_core_leftover_SOURCES = tests/unit/test_core_leftover.c
test_core_partners_SOURCES = tests/unit/test_core_partners.c
test_core_profile_SOURCES = tests/unit/test_core_profile.c
test_core_promotion_SOURCES = tests/unit/test_core_promotion.c
test_core_ready_SOURCES = tests/unit/test_core_ready.c
test_core_replication_SOURCES = tests/unit/test_core_replication.c
test_core_routes_SOURCES = tests/providers/test_core_routes.c
test_core_rules_SOURCES = tests/unit/test_core_rules.c
test_core_sites_SOURCES = tests/sites/test_core_sites.c tests/sites/test_site_guards.c \
	tests/sites/test_silent_pods.c
test_core_spread_SOURCES = tests/unit/test_core_spread.c
test_core_step_SOURCES = tests/unit/test_core_step.c
test_core_stop_SOURCES = tests/unit/test_core_stop.c
test_core_probe_SOURCES = tests/recovery/test_core_probe.c
test_core_cutover_SOURCES = tests/recovery/test_core_cutover.c
test_core_shutdown_SOURCES = tests/recovery/test_core_shutdown.c
test_core_ties_SOURCES = tests/unit/test_core_ties.c
test_core_verdict_SOURCES = tests/unit/test_core_verdict.c
test_core_vips_first_SOURCES = tests/unit/test_core_vips_first.c
test_core_words_SOURCES = tests/unit/test_core_words.c
test_daemons_SOURCES = tests/unit/test_daemons.c
test_datagram_SOURCES = tests/unit/test_datagram.c
test_discovered_services_SOURCES = tests/discovery/test_discovered_services.c
test_discovery_SOURCES = tests/discovery/test_label_quoting.c \
	tests/discovery/test_discovery.c tests/discovery/test_source_limits.c
test_doubt_SOURCES = tests/unit/test_doubt.c
test_drill_SOURCES = tests/unit/test_drill.c orchestrator/ctl/drill/drill_client.c \
	orchestrator/ctl/drill/drill_probe.c
test_engine_SOURCES = tests/unit/test_engine.c tests/tools/engine_disk_faults.c
test_engine_cluster_SOURCES = tests/unit/test_engine_cluster.c tests/tools/engine_disk_faults.c
test_engine_disks_SOURCES = tests/unit/test_engine_disks.c tests/tools/engine_disk_faults.c
test_etcd_SOURCES = tests/unit/test_etcd.c
test_etcd_reply_SOURCES = tests/unit/test_etcd_reply.c
test_exec_SOURCES = tests/unit/test_exec.c
test_failure_outcome_SOURCES = tests/unit/test_failure_outcome.c
test_failure_search_SOURCES = tests/unit/test_failure_search.c
test_failure_search_LDADD = libfailures.a $(LDADD)
test_feed_SOURCES = tests/unit/test_feed.c tests/ctl/stage_policy.c tests/ctl/stage_shop.c
test_file_SOURCES = tests/secrets/test_file.c
test_file_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=free
test_followers_SOURCES = tests/databases/test_followers.c
test_forecast_SOURCES = tests/unit/test_forecast.c
test_freeze_SOURCES = tests/unit/test_freeze.c
test_gateway_rule_SOURCES = tests/pair/test_gateway_rule.c tests/pair/test_fence_rule.c tests/pair/test_takeover.c \
	tests/pair/test_repair_rule.c \
	tests/pair/pair_fixture.c tests/pair/pair_fixture.h
test_gateway_rule_SOURCES += tests/pair/test_resignation.c tests/pair/test_beacons.c
test_gateway_rule_SOURCES += tests/pair/test_lineage.c tests/pair/test_core_data_hold.c tests/pair/test_histories.c
test_gateway_rule_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=now_mono_ms,--wrap=timer_start,--wrap=link_send \
	-Wl,--wrap=cluster_talk,--wrap=engine_receive \
	-Wl,--wrap=peers_send_orders,--wrap=engine_members,--wrap=engine_status,--wrap=engine_fresh_since \
	-Wl,--wrap=engine_leader \
	-Wl,--wrap=engine_read_ahead,--wrap=engine_yield,--wrap=engine_go_alone,--wrap=engine_set_weight
test_grid_SOURCES = tests/unit/test_grid.c
test_heartbeat_SOURCES = tests/unit/test_heartbeat.c tests/ctl/stage_policy.c
test_history_SOURCES = tests/unit/test_history.c
test_history_CFLAGS = $(WITH_LITERALS)
test_holder_SOURCES = tests/unit/test_holder.c
test_holds_SOURCES = tests/unit/test_holds.c
test_host_certificate_SOURCES = tests/unit/test_host_certificate.c
test_hours_SOURCES = tests/unit/test_hours.c
test_http_SOURCES = tests/unit/test_http.c
test_http_server_SOURCES = tests/unit/test_http_server.c
test_https_SOURCES = tests/unit/test_https.c
test_import_contacts_SOURCES = tests/unit/test_import_contacts.c $(IMPORT_NAGIOS)
test_import_nagios_SOURCES = tests/unit/test_import_nagios.c $(IMPORT_NAGIOS)
test_core_isolation_SOURCES = tests/databases/test_core_isolation.c
test_known_hosts_SOURCES = tests/unit/test_known_hosts.c
test_known_names_SOURCES = tests/names/test_known_names.c
test_late_rejoin_SOURCES = tests/databases/test_late_rejoin.c
test_patience_SOURCES = tests/databases/test_core_patience.c
test_ldap_SOURCES = tests/unit/test_ldap.c
test_lease_SOURCES = tests/unit/test_lease.c
test_lease_guards_SOURCES = tests/leases/test_leader_guards.c tests/leases/test_node_guards.c \
	tests/leases/test_release_guards.c tests/sim/kernel.c
test_lease_guards_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=now_mono_ms
test_ledger_SOURCES = tests/ledger/test_causes.c tests/ledger/test_data.c tests/ledger/test_goals.c \
	tests/ledger/test_instances.c tests/ledger/test_standing.c
test_linearizable_reads_SOURCES = tests/unit/test_linearizable_reads.c
test_link_SOURCES = tests/unit/test_link.c
test_listeners_SOURCES = tests/unit/test_listeners.c
test_locale_SOURCES = tests/unit/test_locale.c
test_fresh_logins_SOURCES = tests/leases/test_fresh_logins.c
test_fresh_logins_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=login_attempt_start,--wrap=outbox_fresh_login
test_login_change_SOURCES = tests/leases/test_login_change.c tests/leases/test_reload_guards.c
test_login_change_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=ssh_connect,--wrap=ssh_free,--wrap=link_send \
	-Wl,--wrap=channel_open,--wrap=channel_send,--wrap=channel_close \
	-Wl,--wrap=children_report,--wrap=children_setup,--wrap=children_setup_role
test_loop_SOURCES = tests/unit/test_loop.c
test_machine_SOURCES = tests/unit/test_machine.c
test_machine_CFLAGS = $(WITH_LITERALS)
test_machine_scale_SOURCES = tests/unit/test_machine_scale.c
test_machine_scale_LDFLAGS = $(AM_LDFLAGS) $(COUNT_COMPARISONS)
test_machine_scale_CFLAGS = $(WITH_LITERALS)
test_mail_SOURCES = tests/unit/test_mail.c
test_mail_domain_SOURCES = tests/unit/test_mail_domain.c
test_many_holds_SOURCES = tests/unit/test_many_holds.c
test_map_SOURCES = tests/unit/test_map.c tests/ctl/stage_policy.c tests/ctl/stage_shop.c
test_mask_SOURCES = tests/unit/test_mask.c
test_memory_SOURCES = tests/unit/test_memory.c
test_mesh_SOURCES = tests/unit/test_mesh.c
test_metrics_SOURCES = tests/unit/test_metrics.c tests/ctl/stage_policy.c
test_modules_SOURCES = tests/unit/test_modules.c
EXTRA_test_modules_DEPENDENCIES = $(EXAMPLES)
test_mysql_SOURCES = tests/unit/test_mysql.c
test_mysql_8_4_SOURCES = tests/unit/test_mysql_8_4.c
test_named_files_SOURCES = tests/secrets/test_named_files.c
test_neighbours_SOURCES = tests/unit/test_neighbours.c
test_node_login_SOURCES = tests/unit/test_node_login.c
test_node_login_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=timer_start,--wrap=ssh_connect,--wrap=ssh_free \
	-Wl,--wrap=ssh_is_dialing,--wrap=channel_send
test_notifier_SOURCES = tests/unit/test_notifier.c tests/ctl/stage_policy.c tests/ctl/stage_shop.c
test_notifier_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=timer_new -Wl,--wrap=timer_start -Wl,--wrap=timer_free \
	-Wl,--wrap=timer_set_slack
test_notify_rules_SOURCES = tests/unit/test_notify_rules.c
test_observations_SOURCES = tests/health/test_observations.c tests/health/test_urgent_votes.c \
	tests/health/test_host_items.c orchestrator/ctl/setup/listener.c
test_observer_SOURCES = tests/unit/test_observer.c
test_observer_CFLAGS = $(WITH_LITERALS)
test_observer_checks_SOURCES = tests/unit/test_observer_checks.c
test_observer_checks_CFLAGS = $(WITH_LITERALS)
test_observer_links_SOURCES = tests/unit/test_observer_links.c tests/ctl/stage_policy.c
test_observers_SOURCES = tests/unit/test_observers.c
test_observers_CFLAGS = $(WITH_LITERALS)
test_offer_SOURCES = tests/unit/test_offer.c
test_outage_watch_SOURCES = tests/unit/test_outage_watch.c
test_outage_watch_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=link_send,--wrap=engine_members,--wrap=mesh_hurry \
	-Wl,--wrap=segment_find,--wrap=neighbours_ask,--wrap=ping_start
test_opinion_SOURCES = tests/unit/test_opinion.c
test_partial_failures_SOURCES = tests/health/test_window.c tests/health/test_core_better_member.c \
	tests/health/test_partial_problems.c tests/health/test_random_errors.c tests/health/random_errors.h \
	tests/ctl/stage_policy.c
test_other_machines_SOURCES = tests/unit/test_other_machines.c
test_other_machines_CFLAGS = $(WITH_LITERALS)
test_own_dir_SOURCES = tests/unit/test_own_dir.c
test_pages_SOURCES = tests/unit/test_pages.c tests/ctl/stage_policy.c tests/ctl/stage_shop.c
test_match_SOURCES = tests/settings/test_match.c
test_passive_lines_SOURCES = tests/unit/test_passive_lines.c
test_paxos_format_SOURCES = tests/paxos/test_paxos_format.c
test_perfdata_SOURCES = tests/unit/test_perfdata.c
test_ping_SOURCES = tests/unit/test_ping.c
test_ping_lanes_SOURCES = tests/unit/test_ping_lanes.c
test_pki_SOURCES = tests/unit/test_pki.c
test_plan_SOURCES = tests/plan/stack.h tests/plan/test_core_stops.c tests/plan/test_logged_steps.c \
	tests/plan/test_core_drains.c tests/plan/test_order.c tests/plan/test_steps.c
test_plugin_SOURCES = tests/unit/test_plugin.c
test_plugin_output_SOURCES = tests/unit/test_plugin_output.c
test_policy_changes_SOURCES = tests/unit/test_policy_changes.c
test_policy_diff_SOURCES = tests/unit/test_policy_diff.c
test_policy_diff_LDFLAGS = $(AM_LDFLAGS) $(COUNT_COMPARISONS)
test_policy_forms_SOURCES = tests/releases/test_policy_forms.c
test_policy_offers_SOURCES = tests/unit/test_policy_offers.c tests/unit/policy_offers_fixture.h
test_policy_offers_CFLAGS = $(WITH_LITERALS)
test_policy_older_files_SOURCES = tests/unit/test_policy_older_files.c
test_policy_older_files_CFLAGS = $(WITH_LITERALS)
test_policy_walk_SOURCES = tests/unit/test_policy_walk.c
test_postgres_SOURCES = tests/unit/test_postgres.c
test_orderly_stop_SOURCES = tests/unit/test_orderly_stop.c
test_presence_SOURCES = tests/unit/test_presence.c
test_privileges_SOURCES = tests/unit/test_privileges.c
test_process_stop_SOURCES = tests/supervisor/test_process_stop.c
test_prometheus_SOURCES = tests/unit/test_prometheus.c
test_promise_rounds_SOURCES = tests/unit/test_promise_rounds.c tests/sim/kernel.c
test_promises_SOURCES = tests/unit/test_promises.c
test_providers_SOURCES = tests/unit/test_providers.c
test_providers_CFLAGS = $(WITH_LITERALS)
test_raft_SOURCES = tests/raft/test_raft.c tests/raft/cluster.c
test_raft_dating_SOURCES = tests/raft/test_raft_dating.c tests/raft/cluster.c
test_raft_lost_SOURCES = tests/raft/test_raft_lost.c tests/raft/cluster.c
test_raft_members_SOURCES = tests/raft/test_raft_members.c tests/raft/cluster.c
test_raft_patience_SOURCES = tests/raft/test_raft_patience.c tests/raft/cluster.c
test_recovery_guards_SOURCES = tests/recovery/test_data_guards.c tests/recovery/test_fence_guards.c \
	tests/recovery/test_restart_guards.c tests/recovery/test_score_guards.c tests/recovery/test_verdict_guards.c \
	tests/recovery/test_fence_target.c tests/recovery/test_restart_order.c
test_redis_SOURCES = tests/unit/test_redis.c
test_registry_SOURCES = tests/unit/test_registry.c
test_registry_CFLAGS = $(WITH_LITERALS)
test_registry_work_SOURCES = tests/unit/test_registry_work.c
test_registry_work_CFLAGS = $(WITH_LITERALS)
test_remote_check_SOURCES = tests/unit/test_remote_check.c
test_remote_write_SOURCES = tests/unit/test_remote_write.c
test_replay_SOURCES = tests/unit/test_replay.c
test_replay_CFLAGS = $(WITH_LITERALS)
test_resident_SOURCES = tests/unit/test_resident.c
EXTRA_test_resident_DEPENDENCIES = resident_c$(EXEEXT)
test_results_SOURCES = tests/unit/test_results.c
test_retired_SOURCES = tests/unit/test_retired.c
test_retired_CFLAGS = $(WITH_LITERALS)
test_roll_SOURCES = tests/unit/test_roll.c
test_roll_CFLAGS = $(WITH_LITERALS)
test_roll_replicated_SOURCES = tests/unit/test_roll_replicated.c
test_roll_replicated_CFLAGS = $(WITH_LITERALS)
test_schedule_SOURCES = tests/unit/test_schedule.c
test_series_SOURCES = tests/unit/test_series.c
test_setup_warnings_SOURCES = tests/unit/test_setup_warnings.c
test_series_store_SOURCES = tests/unit/test_series_store.c tests/ctl/stage_policy.c
test_series_store_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=loop_work \
	-Wl,--wrap=statvfs -Wl,--wrap=statvfs64
test_shared_bytes_SOURCES = tests/unit/test_shared_bytes.c
test_shipped_SOURCES = tests/unit/test_shipped.c
test_short_leases_SOURCES = tests/unit/test_short_leases.c
test_simulation_size_SOURCES = tests/unit/test_simulation_size.c
test_snapshot_SOURCES = tests/unit/test_snapshot.c
test_snmp_SOURCES = tests/unit/test_snmp.c
test_snmp_agents_SOURCES = tests/protocols/test_snmp_agents.c
test_source_memberships_SOURCES = tests/discovery/test_source_memberships.c tests/ctl/stage_policy.c
test_source_views_SOURCES = tests/unit/test_source_views.c tests/ctl/stage_policy.c
test_ssh_SOURCES = tests/unit/test_ssh.c
test_ssh_channels_SOURCES = tests/unit/test_ssh_channels.c
test_ssh_key_SOURCES = tests/unit/test_ssh_key.c
test_status_SOURCES = tests/unit/test_status.c $(STAGE_SOURCES)
test_store_SOURCES = tests/unit/test_store.c tests/tools/engine_disk_faults.c
test_stop_snapshot_SOURCES = tests/unit/test_stop_snapshot.c tests/tools/engine_disk_faults.c
test_store_damage_SOURCES = tests/unit/test_store_damage.c tests/tools/engine_disk_faults.c
test_store_reader_SOURCES = tests/unit/test_store_reader.c tests/tools/engine_disk_faults.c
test_store_tools_SOURCES = tests/unit/test_store_tools.c
test_store_tools_CFLAGS = $(WITH_LITERALS)
test_stored_snapshot_SOURCES = tests/unit/test_stored_snapshot.c
test_strangers_SOURCES = tests/unit/test_strangers.c
test_systemd_SOURCES = tests/unit/test_systemd.c
test_talk_SOURCES = tests/unit/test_talk.c
test_tcp_SOURCES = tests/unit/test_tcp.c
test_serving_SOURCES = tests/health/test_serving.c tests/health/test_evidence.c tests/health/restraint.h
test_tcp_prompt_SOURCES = tests/unit/test_tcp_prompt.c
test_text_SOURCES = tests/unit/test_text.c
test_time_SOURCES = tests/time/test_gap_meter.c tests/time/test_gaps.c tests/time/test_readings.c \
	tests/ctl/stage_policy.c
test_timeline_SOURCES = tests/unit/test_timeline.c tests/ctl/stage_policy.c
test_times_SOURCES = tests/unit/test_times.c orchestrator/ctl/times.c
test_tls_link_SOURCES = tests/unit/test_tls_link.c tests/unit/tls_fixture.c
test_tls_server_SOURCES = tests/unit/test_tls_server.c tests/unit/tls_fixture.c
test_token_SOURCES = tests/unit/test_token.c
test_trend_SOURCES = tests/unit/test_trend.c
test_view_SOURCES = tests/unit/test_view.c tests/ctl/stage_policy.c tests/ctl/stage_shop.c
test_view_trouble_SOURCES = tests/unit/test_view_trouble.c tests/ctl/stage_policy.c
test_vips_SOURCES = tests/unit/test_vips.c
test_votes_SOURCES = tests/unit/test_votes.c
test_zookeeper_SOURCES = tests/unit/test_zookeeper.c
