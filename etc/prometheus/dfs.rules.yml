# SPDX-License-Identifier: MPL-2.0
# Prometheus alerting rules for dfs. Each gateway reports on the whole cluster, so an alert fires
# once for each gateway that Prometheus scrapes. Group the alerts by `alertname` in Alertmanager.
groups:
  - name: dfs
    rules:
      # These three rules cover every condition that has no alert of its own below.
      - alert: DfsCondition
        expr: dfs_condition{severity="critical", muted="false", code!~"CHUNKS_UNAVAILABLE|NO_QUORUM|CLUSTER_UNREACHABLE"}
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.code }}{{ with $labels.objects }} ({{ . }}){{ end }}"
          description: &remedy "Run `dfs-client status` for the details and the remedy."
      - alert: DfsCondition
        expr: |
          dfs_condition{severity!="critical", muted="false",
            code!~"CHUNKS_UNDER_REPLICATED|CONVERSION_BLOCKED|WORKER_DEAD|BROKER_DOWN|NO_SPACE_FOR_REPAIR"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.code }}{{ with $labels.objects }} ({{ . }}){{ end }}"
          description: *remedy
      - alert: DfsAdvice
        expr: dfs_condition{severity="ok"}
        for: 6h
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.code }}"
          description: *remedy
      - alert: DfsDataLost
        expr: dfs_condition{code="CHUNKS_UNAVAILABLE", muted="false"}
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Some files are unreadable"
          description: *remedy
      - alert: DfsNoLeader
        expr: dfs_condition{code=~"NO_QUORUM|CLUSTER_UNREACHABLE", muted="false"}
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The brokers have no leader, so the cluster cannot accept writes"
          description: *remedy
      - alert: DfsCopiesMissing
        expr: dfs_condition{code="CHUNKS_UNDER_REPLICATED", muted="false"}
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Chunks are under-replicated, and repair has not caught up in 15 minutes"
          description: *remedy
      - alert: DfsStripesDegraded
        expr: |
          dfs_condition{code="CHUNKS_UNDER_REPLICATED", muted="false"}
            and ignoring (code, severity, objects, muted) dfs_stripes_degraded > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Erasure-coded chunks lack a shard, and repair has not caught up in 30 minutes"
          description: *remedy
      - alert: DfsConversionBlocked
        expr: |
          dfs_condition{code="CONVERSION_BLOCKED", muted="false"}
            * ignoring (code, severity, objects, muted, to, reason) group_right (code) (dfs_conversion_blocked_chunks > 0)
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} chunks cannot be converted ({{ $labels.reason }}), so they stay replicated"
          description: *remedy
      - alert: DfsWorkerDead
        expr: label_replace(dfs_condition{code="WORKER_DEAD", muted="false"}, "worker", "$1", "objects", "(.*)")
        for: 5m
        labels: {severity: warning, state: dead}
        annotations:
          summary: "Worker {{ $labels.worker }} has been dead for 5 minutes"
          description: *remedy
      - alert: DfsBrokerDown
        expr: |
          label_replace(dfs_condition{code="BROKER_DOWN", muted="false"}, "broker", "$1", "objects", "(.*)")
            and ignoring (code, severity, objects, muted, broker)
              sum without (broker) (dfs_broker_up) > floor(count without (broker) (dfs_broker_up) / 2) + 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} has been down for 5 minutes"
          description: *remedy
      - alert: DfsBrokerDown
        expr: |
          label_replace(dfs_condition{code="BROKER_DOWN", muted="false"}, "broker", "$1", "objects", "(.*)")
            and ignoring (code, severity, objects, muted, broker)
              sum without (broker) (dfs_broker_up) <= floor(count without (broker) (dfs_broker_up) / 2) + 1
            or dfs_broker_up and ignoring (code, severity, objects, muted, broker) dfs_condition{code="CLUSTER_UNREACHABLE", muted="false"}
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.broker }} is down, and the cluster cannot tolerate another broker failure"
          description: *remedy
      - alert: DfsNoRoomToRepair
        expr: dfs_condition{code="NO_SPACE_FOR_REPAIR", muted="false"}
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The other workers lack the free space to take over if the largest host fails"
          description: *remedy
      # The remaining rules watch trends and the scraping itself.
      - alert: DfsFullSoon
        expr: predict_linear(sum without (worker) (dfs_worker_free_bytes)[6h:5m], 4 * 86400) < 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "At the current rate, the cluster will be full within 4 days"
          description: "Run `dfs-client df` to see the free space on each worker. Add capacity or delete data."
      - alert: DfsDamageFound
        expr: increase(dfs_scrub_damaged_chunks_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Scrubbing found corrupt replicas on worker {{ $labels.worker }}"
          description: "Repair replaces them from intact replicas. If this alert repeats, the disk is probably failing."
      - alert: DfsRequestsFail
        expr: |
          sum without (operation, code) (rate(dfs_http_requests_total{code=~"5.."}[5m]))
            / sum without (operation, code) (rate(dfs_http_requests_total[5m])) > 0.01
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of {{ $labels.door }} requests are failing with a server error"
          description: "Check the gateway's log for the cause."
      - alert: DfsNotScraped
        expr: absent(dfs_cluster_state)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus is not receiving cluster metrics from any gateway"
          description: "Check that a gateway of dfs 0.4 or later is running and that Prometheus has its metrics token. See dfs-gateway(8)."
