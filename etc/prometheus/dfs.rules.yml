# SPDX-License-Identifier: MPL-2.0
# Prometheus alerting rules for dfs. Each gateway reports on the whole cluster, so an alert fires
# once for each gateway that Prometheus scrapes. Group the alerts by `alertname` in Alertmanager.
groups:
  - name: dfs
    rules:
      - alert: DfsDataLost
        expr: dfs_chunks_lost > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} chunks have no replica on a live worker"
          description: "Run `dfs-client status` to list affected files. They become readable again when a worker with a replica returns."
      - alert: DfsNoLeader
        expr: sum without (broker) (dfs_broker_leads) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The brokers have no leader, so the cluster cannot accept writes"
          description: "Check that a majority of the brokers is running and that they can reach each other."
      - alert: DfsCopiesMissing
        expr: dfs_chunks_short_of_copies > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} chunks are under-replicated, and repair has not caught up in 15 minutes"
          description: "Run `dfs-client status` to see whether repair needs free space, more workers or more time."
      - alert: DfsStripesDegraded
        expr: dfs_stripes_degraded > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} erasure-coded chunks lack a shard, and repair has not caught up in 30 minutes"
          description: "Restart or replace dead workers. Run `dfs-client analyze --fail WORKER` before you stop another one."
      - alert: DfsConversionBlocked
        expr: dfs_conversion_blocked_chunks > 0
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} chunks cannot be converted ({{ $labels.reason }}), so they stay replicated"
          description: "Run `dfs-client status` to see the cause. Add workers or space, check the bucket, or change the policy."
      - alert: DfsWorkerDead
        expr: dfs_worker_state{state="dead"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Worker {{ $labels.worker }} has been dead for 5 minutes"
          description: "The other workers re-replicate its data. Restart or replace the worker."
      - alert: DfsBrokerDown
        expr: |
          dfs_broker_up == 0
            and ignoring (broker) sum without (broker) (dfs_broker_up) > floor(count without (broker) (dfs_broker_up) / 2) + 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} has been down for 5 minutes"
          description: "The remaining brokers have a quorum and can tolerate one more failure. Restart or replace the broker."
      - alert: DfsBrokerDown
        expr: |
          dfs_broker_up == 0
            and ignoring (broker) sum without (broker) (dfs_broker_up) <= floor(count without (broker) (dfs_broker_up) / 2) + 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.broker }} is down, and the cluster cannot tolerate another broker failure"
          description: "Restart the broker. If its data is lost, replace it with: dfs-client admin brokers replace {{ $labels.broker }}"
      - alert: DfsNoRoomToRepair
        expr: |
          dfs_worker_used_bytes + dfs_worker_free_bytes
            > ignoring (worker) group_left sum without (worker) (dfs_worker_free_bytes)
            and ignoring (worker) count without (worker) (dfs_worker_used_bytes) > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The other workers lack the free space to take over if {{ $labels.worker }} fails"
          description: "Add a worker or larger disks, so that repair can restore all replicas after a failure."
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
        expr: absent(dfs_cluster_health)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus is not receiving cluster metrics from any gateway"
          description: "Check that a gateway is running and that Prometheus has its metrics token. See dfs-gateway(8)."
