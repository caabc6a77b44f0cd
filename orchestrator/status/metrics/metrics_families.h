/* Each family of metrics has a row with its name, type, labels, the data that it needs, and its
 * help text. Both output formats are generated from this table, and a test compares doc/metrics.md
 * with it, where each SECTION is a heading. The samples of "ephor_x_total" are written by the
 * function metric_ephor_x_total. */
#ifndef STATUS_METRICS_FAMILIES_H
#define STATUS_METRICS_FAMILIES_H

/* clang-format off */
#define FAMILY_LIST(X, SECTION) \
SECTION("This controller") \
X(ephor_build_info, INFO, "version", NOTHING, \
  "Always 1; the label has the version of this program.") \
X(ephor_process_up, GAUGE, "role index", NOTHING, \
  "1 if this process of ephord is running.") \
X(ephor_process_restarts_total, COUNTER, "role index", NOTHING, \
  "Restarts of the process after a failure.") \
X(ephor_log_messages_total, COUNTER, "role index level", NOTHING, \
  "Errors and warnings logged by the process.") \
X(process_cpu_seconds_total, COUNTER, "", NOTHING, \
  "Total user and system CPU time spent in seconds.") \
X(process_resident_memory_bytes, GAUGE, "", NOTHING, \
  "Resident memory size in bytes.") \
X(process_open_fds, GAUGE, "", NOTHING, \
  "Number of open file descriptors.") \
X(process_max_fds, GAUGE, "", NOTHING, \
  "Maximum number of open file descriptors.") \
X(process_start_time_seconds, GAUGE, "", NOTHING, \
  "Start time of the process since unix epoch in seconds.") \
X(ephor_config_last_reload_successful, GAUGE, "", NOTHING, \
  "0 if the last reload of the configuration failed, otherwise 1.") \
X(ephor_config_last_reload_success_timestamp_seconds, GAUGE, "", NOTHING, \
  "Time when the configuration was last loaded successfully.") \
X(ephor_config_info, INFO, "digest", CORE, \
  "Always 1; the label has the digest of the active policy.") \
SECTION("The controllers together") \
X(ephor_raft_is_leader, GAUGE, "", NOTHING, \
  "1 if this controller is the leader.") \
X(ephor_raft_has_leader, GAUGE, "", NOTHING, \
  "1 if this controller knows the leader; 0 without a quorum.") \
X(ephor_raft_term, GAUGE, "", NOTHING, \
  "Current Raft term.") \
X(ephor_raft_commit_index, GAUGE, "", NOTHING, \
  "Index of the last committed log entry.") \
X(ephor_raft_applied_index, GAUGE, "", NOTHING, \
  "Index of the last log entry that is included in these metrics.") \
X(ephor_raft_log_entries, GAUGE, "", NOTHING, \
  "Log entries after the last snapshot.") \
X(ephor_raft_leader_changes_total, COUNTER, "", NOTHING, \
  "Changes of the leader since the status process started.") \
X(ephor_controller_linked, GAUGE, "controller", NOTHING, \
  "1 if this controller is connected to the other controller.") \
X(ephor_controller_lag_entries, GAUGE, "controller", NOTHING, \
  "Log entries that the other controller has not received yet; only on the leader.") \
X(ephor_controller_there, GAUGE, "controller", CORE, \
  "1 if the controller has reported to the leader.") \
X(ephor_controller_sees, GAUGE, "controller", CORE, \
  "1 if the controller is able to check, so that its opinions count.") \
X(ephor_controller_witness, GAUGE, "controller", CORE, \
  "1 if the controller is a witness, which votes but runs no checks.") \
X(ephor_controller_file_differs, GAUGE, "controller", CORE, \
  "1 if the controller's configuration file differs from the active policy.") \
X(ephor_certificate_expiry_timestamp_seconds, GAUGE, "controller", NOTHING, \
  "Expiry time of the latest certificate that the controller presented.") \
X(ephor_storage_ok, GAUGE, "", NOTHING, \
  "1 if this controller can write its log.") \
X(ephor_archive_ok, GAUGE, "", NOTHING, \
  "1 if this controller can write its history.") \
X(ephor_calm, GAUGE, "", NOTHING, \
  "0 while this controller only monitors because it lagged or its clock jumped.") \
X(ephor_observers, GAUGE, "", NOTHING, \
  "Observers in the cluster.") \
X(ephor_observers_linked, GAUGE, "", NOTHING, \
  "Observers that are connected to this controller.") \
X(ephor_observers_blind, GAUGE, "", NOTHING, \
  "Connected observers that are unable to check, and therefore abstain.") \
X(ephor_notifications_total, COUNTER, "receiver result", NOTHING, \
  "Notifications since the status process started, by result.") \
X(ephor_silences, GAUGE, "kind", CORE, \
  "Acknowledgements and downtimes, including scheduled ones.") \
X(ephor_paused, GAUGE, "", CORE, \
  "1 while Ephor is paused by an operator.") \
X(ephor_fast_profile_fallback, GAUGE, "", CORE, \
  "1 while the fast profile is configured and the default timing is used instead.") \
SECTION("Services") \
X(ephor_service_state, GAUGE, "service state", CORE, \
  "1 for the current state of the service, 0 for the others.") \
X(ephor_service_state_code, GAUGE, "service", CORE, \
  "State of the service: 0 ok, 1 warning, 2 critical, 3 unknown.") \
X(ephor_service_failing_ratio, GAUGE, "service", CORE, \
  "Share of requests that fail, while the service serves only partly.") \
X(ephor_service_healthy_members, GAUGE, "service", CORE, \
  "Members of the service that are ok.") \
X(ephor_service_active_members, GAUGE, "service", CORE, \
  "Active members of the service.") \
X(ephor_service_moving, GAUGE, "service", CORE, \
  "1 while a move of the service is in progress.") \
X(ephor_service_stopped, GAUGE, "service", CORE, \
  "1 from 'ephorctl stop' until the next start has ended; otherwise there is no series.") \
X(ephor_service_stop_failed, GAUGE, "service", CORE, \
  "1 while a requested stop fails or cannot reach a node; otherwise there is no series.") \
X(ephor_service_flapping, GAUGE, "service", CORE, \
  "1 while the service fails repeatedly; otherwise there is no series.") \
X(ephor_service_rule, GAUGE, "service rule", CORE, \
  "1 for the rule of ephord(8) that decides about the critical service; at most 200.") \
X(ephor_member_role, GAUGE, "service node role", CORE, \
  "1 for the current role of the member (active or standby), 0 for the other.") \
X(ephor_member_ready, GAUGE, "service node", CORE, \
  "1 if the member is fit and its node is ready to take over.") \
X(ephor_vip_assigned, GAUGE, "vip node", CORE, \
  "1 for the node that has confirmed that it holds the address.") \
X(ephor_vip_holders, GAUGE, "vip", CORE, \
  "Machines that answer for the address, if this controller is on the same link.") \
X(ephor_vip_lease_seconds, GAUGE, "vip", CORE, \
  "Longest time for which an unreachable node keeps the address; 0: no lease.") \
X(ephor_diagnosis, GAUGE, "object kind", CORE, \
  "1 for the probable cause of a problem; at most 200 series.") \
SECTION("What was done") \
X(ephor_failovers_total, COUNTER, "service result", CORE, \
  "Moves of the service away from a node, by result (ok or failed).") \
X(ephor_failover_duration_seconds, HISTOGRAM, "", NOTHING, \
  "Duration of moves, from the decision to the end.") \
X(ephor_last_failover_timestamp_seconds, GAUGE, "service", CORE, \
  "End of the last move of the service.") \
X(ephor_action_runs_total, COUNTER, "action result", NOTHING, \
  "Actions carried out on nodes, by result.") \
X(ephor_fencing_total, COUNTER, "node result", NOTHING, \
  "Attempts to switch off the node with its fence devices, by result (ok or failed).") \
SECTION("Nodes") \
X(ephor_node_state, GAUGE, "node state", CORE, \
  "1 for the current state of the node, 0 for the others.") \
X(ephor_node_reachable, GAUGE, "node", CORE, \
  "1 if the node is reachable over SSH.") \
X(ephor_node_channel_up, GAUGE, "node", NOTHING, \
  "1 if this controller has an SSH session to the node.") \
X(ephor_node_channel_rtt_seconds, GAUGE, "node", NOTHING, \
  "Latest response time of the node over this SSH session.") \
X(ephor_ssh_connects_total, COUNTER, "node", NOTHING, \
  "SSH sessions opened to the node; a growing number indicates a bad connection.") \
X(ephor_maintenance, GAUGE, "kind name", CORE, \
  "1 while the object is in maintenance.") \
X(ephor_discovery_up, GAUGE, "source", CORE, \
  "1 if the last reading of the source succeeded.") \
X(ephor_discovery_refused_targets, GAUGE, "source", CORE, \
  "Targets in its last answer that were refused.") \
X(ephor_discovery_added_total, COUNTER, "source", CORE, \
  "Nodes that the source has added.") \
X(ephor_discovery_removed_total, COUNTER, "source", CORE, \
  "Nodes of the source that were removed.") \
X(ephor_discovery_nodes, GAUGE, "source presence", CORE, \
  "Discovered nodes: listed, kept, in_use or going.") \
X(ephor_discovery_members, GAUGE, "service membership", CORE, \
  "Members of a service with discovered ones: starting, serving, withdrawn or lost.") \
X(ephor_discovery_expected_members, GAUGE, "service", CORE, \
  "Members that such a service should have. A share in active_min refers to these.") \
SECTION("Checks") \
X(ephor_check_info, INFO, "check name service node vip", CORE, \
  "Always 1; joins the target of a check to other metrics by the label check.") \
X(ephor_check_state, GAUGE, "check state", CORE, \
  "1 for the current state of the check, 0 for the others.") \
X(ephor_check_state_code, GAUGE, "check", CORE, \
  "State of the check: 0 ok, 1 warning, 2 critical, 3 unknown.") \
X(ephor_check_failing_ratio, GAUGE, "check", CORE, \
  "Share of failed results while the check fails now and then; otherwise there is no series.") \
X(ephor_check_stale, GAUGE, "check", CORE, \
  "1 if this controller has had no result, own or relayed, for three intervals.") \
X(ephor_check_not_asked_until_timestamp_seconds, GAUGE, "check", CORE, \
  "Next start of the hours of the check; only outside these hours.") \
X(ephor_check_observers, GAUGE, "check state", CORE, \
  "Observers that run the check, by result; unknown: those without a result.") \
X(ephor_check_last_result_timestamp_seconds, GAUGE, "check", CORE, \
  "Time of the last result on this controller.") \
X(ephor_check_duration_seconds, GAUGE, "check", CORE, \
  "Duration of the last run.") \
X(ephor_check_run_duration_seconds, HISTOGRAM, "name", NOTHING, \
  "Duration of runs on this controller, by name of the check, for all its targets.") \
X(ephor_check_runs_total, COUNTER, "check result", CORE, \
  "Results of the check on this controller, own or relayed, by state.") \
X(ephor_check_timeouts_total, COUNTER, "check", CORE, \
  "Runs that exceeded their timeout.") \
X(ephor_scheduler_lag_seconds, HISTOGRAM, "", NOTHING, \
  "Delay between the scheduled and the actual start of checks.") \
X(ephor_checks_assigned, GAUGE, "duty", CORE, \
  "Checks that this controller runs, runs to confirm a failure, or stands by for.") \
X(ephor_checks_running, GAUGE, "", NOTHING, \
  "Checks that are running.") \
X(ephor_checks_queued, GAUGE, "", NOTHING, \
  "Checks that are due but wait because too many are running.") \
SECTION("Performance data of checks") \
X(ephor_perfdata_seconds, GAUGE, "check service node label", CORE, \
  "Performance data in units of time (s, ms, us, ...).") \
X(ephor_perfdata_bytes, GAUGE, "check service node label", CORE, \
  "Performance data in units of size (B, KB, MiB, ...).") \
X(ephor_perfdata_ratio, GAUGE, "check service node label", CORE, \
  "Performance data in percent; 1 is 100 %.") \
X(ephor_perfdata_value, GAUGE, "check service node label", CORE, \
  "Performance data with another unit or none.") \
X(ephor_perfdata_total, COUNTER, "check service node label", CORE, \
  "Performance data that is a counter (c).") \
X(ephor_perfdata_warning, GAUGE, "check service node label bound", CORE, \
  "Warning thresholds (lower, upper) of the value; with metrics.thresholds.") \
X(ephor_perfdata_critical, GAUGE, "check service node label bound", CORE, \
  "Critical thresholds (lower, upper) of the value; with metrics.thresholds.") \
X(ephor_perfdata_dropped_series, GAUGE, "", CORE, \
  "Series of performance data omitted because of metrics.perfdata_series_max.") \
SECTION("HTTP and push") \
X(ephor_http_requests_total, COUNTER, "handler code", NOTHING, \
  "HTTP requests answered.") \
X(ephor_http_refused_total, COUNTER, "", NOTHING, \
  "HTTP requests rejected as malformed.") \
X(ephor_http_sse_clients, GAUGE, "", NOTHING, \
  "Clients that follow the event stream.") \
X(ephor_push_requests_total, COUNTER, "target result", NOTHING, \
  "Requests that push metrics: ok, failed (sent again) or refused (discarded).") \
X(ephor_push_last_success_timestamp_seconds, GAUGE, "target", NOTHING, \
  "Time of the last successful push; 0: never.") \
X(ephor_push_waiting_bytes, GAUGE, "target", NOTHING, \
  "Data that waits to be pushed.") \
X(ephor_push_dropped_total, COUNTER, "target", NOTHING, \
  "Discarded batches: refused by the target, or the oldest ones of a full buffer.") \
X(ephor_metrics_left_out, GAUGE, "", NOTHING, \
  "Families omitted because the page is full; 0: complete.")
/* clang-format on */

#endif
