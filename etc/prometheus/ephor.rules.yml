# Alerts for Ephor. For prometheus.yml:
#
#   rule_files: [ /usr/share/ephor/prometheus/ephor.rules.yml ]
#
# critical: needs action at once, at night, too. warning: needs action today. info: no action needed.
#
# Every controller exports the state that they agree on (services, nodes, addresses, controllers); one that is
# disconnected exports an outdated state. So only controllers that have a leader count; if none has, all count:
#
#   and on (cluster, instance) (ephor_raft_has_leader == 1 or on (cluster) ephor_raft_has_leader)
#
# Set the label "cluster" in scrape_configs if you have several clusters.
groups:
  - name: ephor-cluster
    rules:
      - alert: EphorNoLeader
        expr: max by (cluster) (ephor_raft_has_leader) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: 'Ephor has no leader: no automatic failover'
          description: >-
            Services keep running; addresses stay on their nodes until their leases expire. Too few
            controllers are up, or they cannot reach each other. First: run 'ephorctl cluster status' on each
            controller, and start those that are down.

      - alert: EphorScrapeMissing
        expr: absent(ephor_build_info)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Prometheus receives no metrics from any controller
          description: >-
            No other alert about Ephor can fire. Either all controllers are down, or Prometheus does not
            scrape them. First: check the targets page of Prometheus, then 'systemctl status ephor' on the
            controllers.

      - alert: EphorScrapeFailing
        expr: up{job="ephor"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Prometheus cannot scrape {{ $labels.instance }}
          description: >-
            The controller is down, or its HTTP address is unreachable from here. First: run 'systemctl status
            ephor' there, and check 'http.listen' in its configuration.

      - alert: EphorQuorumAtRisk
        expr: |-
          (
            sum by (cluster) (min by (cluster, controller) (
              ephor_controller_there and on (cluster, instance)
              (ephor_raft_has_leader == 1 or on (cluster) ephor_raft_has_leader)))
            <= floor(count by (cluster) (count by (cluster, controller) (ephor_controller_there)) / 2) + 1
          )
          and count by (cluster) (count by (cluster, controller) (ephor_controller_there)) >= 3
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Only {{ $value }} controllers are up, and all of them are needed
          description: >-
            If one more fails, no leader can be elected, and there is no failover. First: run 'ephorctl
            cluster status' to find the missing controller, and start it.

      - alert: EphorControllerDown
        expr: |-
          min by (cluster, controller) (
            ephor_controller_there and on (cluster, instance)
            (ephor_raft_has_leader == 1 or on (cluster) ephor_raft_has_leader)) == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The controller {{ $labels.controller }} is down or disconnected
          description: >-
            The other controllers continue without it. First: run 'systemctl status ephor' on
            {{ $labels.controller }}; if it is running, check the network between the controllers.

      - alert: EphorControllerBlind
        expr: |-
          min by (cluster, controller) (
            (ephor_controller_sees == 0 and on (cluster, instance, controller) ephor_controller_there == 1
              unless on (cluster, instance, controller) ephor_controller_witness == 1)
            and on (cluster, instance)
            (ephor_raft_has_leader == 1 or on (cluster) ephor_raft_has_leader)) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The results of the controller {{ $labels.controller }} do not count
          description: >-
            It lost the connection to most nodes or to its canaries, or it runs its checks late. First: run
            'ephorctl why {{ $labels.controller }}', then check its network and load.

      - alert: EphorStorageNotWritable
        expr: ephor_storage_ok == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot write its log'
          description: >-
            Until it can, it neither votes nor leads. With a single controller, there is no failover. First:
            run 'df' and 'dmesg' there. It continues automatically once there is free space.

      - alert: EphorProcessRestarts
        expr: increase(ephor_process_restarts_total[15m]) > 2
        labels: {severity: warning}
        annotations:
          summary: 'The process "{{ $labels.role }}" on {{ $labels.instance }} restarts repeatedly'
          description: >-
            It was restarted {{ $value | printf "%.0f" }} times within 15 minutes. First: run 'journalctl -u
            ephor' there; the lines before each restart show the reason.

      - alert: EphorScheduleLate
        expr: |-
          histogram_quantile(0.95, sum by (cluster, instance, le) (rate(ephor_scheduler_lag_seconds_bucket[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} starts its checks late'
          description: >-
            One in twenty starts more than a second late, so failures are detected later. First: check the
            load of that machine; then use more checkers or longer intervals.

      - alert: EphorCertificateEnds
        expr: min by (cluster, controller) (ephor_certificate_expiry_timestamp_seconds) - time() < 30 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The certificate of {{ $labels.controller }} expires in {{ $value | humanizeDuration }}
          description: >-
            Afterwards it cannot reconnect to the other controllers. First: run 'ephorctl cluster renew' on
            {{ $labels.controller }}.

      - alert: EphorCertificateEndsSoon
        expr: min by (cluster, controller) (ephor_certificate_expiry_timestamp_seconds) - time() < 7 * 86400
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The certificate of {{ $labels.controller }} expires in {{ $value | humanizeDuration }}
          description: >-
            Afterwards it cannot reconnect to the other controllers. First: run 'ephorctl cluster renew' on
            {{ $labels.controller }} now.

  - name: ephor-configuration
    rules:
      - alert: EphorMessagesFail
        expr: sum by (cluster, receiver) (increase(ephor_notifications_total{result="failed"}[15m])) > 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.receiver }} cannot be notified of problems'
          description: >-
            Notifications to this receiver fail and are sent again. First: run 'ephorctl notify test
            {{ $labels.receiver }}', which shows the reason.

      - alert: EphorHistoryNotWritten
        expr: ephor_archive_ok == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot write its history'
          description: >-
            Failover does not depend on it, but reports will lack the present events. First: run 'ephorctl
            status --internals' there; usually the disk is full.

      - alert: EphorConfigReloadFailed
        expr: ephor_config_last_reload_successful == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} rejected its configuration and keeps the previous one'
          description: >-
            The changes in the file are not active. First: run 'ephord --check-config' there; it names the
            line.

      - alert: EphorPaused
        expr: |-
          max by (cluster) (
            ephor_paused and on (cluster, instance)
            (ephor_raft_has_leader == 1 or on (cluster) ephor_raft_has_leader)) == 1
        for: 4h
        labels: {severity: warning}
        annotations:
          summary: 'Ephor has been paused for hours: no automatic failover'
          description: >-
            An operator paused it and may have forgotten to resume. First: run 'ephorctl status' to see who
            paused it and why, then 'ephorctl resume'.

  - name: ephor-services
    rules:
      - alert: EphorServiceDown
        expr: |-
          max by (cluster, service) (
            ephor_service_state_code and on (cluster, instance)
            (ephor_raft_has_leader == 1 or on (cluster) ephor_raft_has_leader)) == 2
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.service }} is down'
          description: >-
            Ephor has not restored it yet, or is not allowed to. First: run 'ephorctl why
            {{ $labels.service }}'.

      - alert: EphorStopFailed
        expr: |-
          max by (cluster, service) (
            ephor_service_stop_failed and on (cluster, instance)
            (ephor_raft_has_leader == 1 or on (cluster) ephor_raft_has_leader)) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.service }} was asked to stop, but may still run'
          description: >-
            Its stop has failed, or its node is unreachable. First: run 'ephorctl why
            {{ $labels.service }}'.

      - alert: EphorRedundancyLost
        expr: |-
          (
            sum by (cluster, service) (max by (cluster, service, node) (
              ephor_member_ready and on (cluster, instance)
              (ephor_raft_has_leader == 1 or on (cluster) ephor_raft_has_leader))) < 2
          )
          and count by (cluster, service) (count by (cluster, service, node) (ephor_member_ready)) >= 2
          unless on (cluster, service) ephor_service_stopped
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: No other node could take over {{ $labels.service }}
          description: >-
            The next failure would take it down. Its other members are down, in maintenance, or not ready.
            First: run 'ephorctl why {{ $labels.service }}', which shows the reason for each member.

      - alert: EphorFailover
        expr: max by (cluster, service) (increase(ephor_failovers_total{result="ok"}[15m])) > 0
        labels: {severity: info}
        annotations:
          summary: '{{ $labels.service }} moved to another node'
          description: >-
            It is up again. The problem on the previous node may still exist. First: run 'ephorctl journal
            --object {{ $labels.service }}'.

      - alert: EphorFailoverFailed
        expr: max by (cluster, service) (increase(ephor_failovers_total{result!="ok"}[15m])) > 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.service }} could not be moved'
          description: >-
            A failover ended without a working member. First: run 'ephorctl why {{ $labels.service }}', then
            'ephorctl journal --object {{ $labels.service }}'.

      - alert: EphorFlapping
        expr: max by (cluster, service) (sum by (cluster, service, instance) (increase(ephor_failovers_total[1h]))) > 2.5
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.service }} moves repeatedly'
          description: >-
            It moved {{ $value | printf "%.0f" }} times within an hour. First: run 'ephorctl journal --object
            {{ $labels.service }}', which shows the reason of each move.

  - name: ephor-addresses
    rules:
      - alert: EphorVipUnowned
        expr: |-
          sum by (cluster, vip) (max by (cluster, vip, node) (
            ephor_vip_assigned and on (cluster, instance)
            (ephor_raft_has_leader == 1 or on (cluster) ephor_raft_has_leader))) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No node holds the address {{ $labels.vip }}
          description: >-
            Clients cannot reach it. First: run 'ephorctl status', which shows what the address is waiting
            for.

      - alert: EphorVipDuplicate
        expr: max by (cluster, vip) (ephor_vip_holders) > 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: '{{ $value }} machines answer for the address {{ $labels.vip }}'
          description: >-
            Clients reach one or the other. Ephor grants it to one node only, so it was configured on another
            machine by hand or by another program. First: run 'ephorctl why vip/{{ $labels.vip }}/holder' to
            identify that machine, and remove the address there.

  - name: ephor-nodes
    rules:
      - alert: EphorNodeDown
        expr: |-
          max by (cluster, node) (
            ephor_node_state{state="critical"} and on (cluster, instance)
            (ephor_raft_has_leader == 1 or on (cluster) ephor_raft_has_leader)) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The node {{ $labels.node }} is down
          description: >-
            Its services move to other nodes where the policy allows it. First: run 'ephorctl why
            {{ $labels.node }}'.

      - alert: EphorNodeUnreachable
        expr: |-
          max by (cluster, node) (
            ephor_node_reachable and on (cluster, instance)
            (ephor_raft_has_leader == 1 or on (cluster) ephor_raft_has_leader)) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The node {{ $labels.node }} is unreachable over SSH
          description: >-
            Ephor can neither restart nor stop services there, and moves none to it. First: run 'ephorctl why
            {{ $labels.node }}'.

      - alert: EphorNodeCheckCritical
        expr: |-
          max by (cluster, check) (
            ephor_check_state_code{check=~"node/.*"} == 2 and on (cluster, instance)
            (ephor_raft_has_leader == 1 or on (cluster) ephor_raft_has_leader))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The check {{ $labels.check }} is critical
          description: >-
            Its node may be up, but have a full disk or a failed unit. First: run 'ephorctl why {{ $labels.check }}'.

      - alert: EphorCheckStale
        expr: min by (cluster, check) (ephor_check_stale) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The check {{ $labels.check }} has no new result
          description: >-
            No controller that runs it has had a result for several intervals, so its state may be outdated.
            First: run 'ephorctl why {{ $labels.check }}'. For a passive check, check the program that should
            send its results.
