# What long reports need, worked out beforehand: whole months of these are read quickly, even of thousands of
# services. The alerts and the dashboards do without.
#
# Availability of a service over 30 days: avg_over_time(cluster_service:ephor_service_up:bool[30d])
groups:
  - name: ephor-recording
    rules:
      # 0 ok, 1 warning, 2 critical, 3 unknown; see ephor.rules.yml for whose word counts.
      - record: cluster_service:ephor_service_state_code:max
        expr: |-
          max by (cluster, service) (
            ephor_service_state_code and on (cluster, instance)
            (ephor_raft_has_leader == 1 or on (cluster) ephor_raft_has_leader))

      # 1 unless it is down. A service of which nobody knows anything is not counted as down, and one that is
      # stopped on request has no sample.
      - record: cluster_service:ephor_service_up:bool
        expr: (cluster_service:ephor_service_state_code:max != bool 2) unless on (cluster, service) ephor_service_stopped

      # How many services are in each state.
      - record: cluster_state:ephor_services:count
        expr: |-
          sum by (cluster, state) (max by (cluster, service, state) (
            ephor_service_state and on (cluster, instance)
            (ephor_raft_has_leader == 1 or on (cluster) ephor_raft_has_leader)))

      # Each controller counts by itself since its start.
      - record: cluster_service_result:ephor_failovers:increase1h
        expr: max by (cluster, service, result) (increase(ephor_failovers_total[1h]))
