# SPDX-License-Identifier: MPL-2.0
# promtool test rules: each alert comes when it should, and not before.
rule_files: [dfs.rules.yml]
evaluation_interval: 1m
tests:
  - name: a healthy cluster is quiet
    interval: 1m
    input_series:
      - {series: 'dfs_cluster_health{state="ok"}', values: '1x600'}
      - {series: 'dfs_chunks_lost', values: '0x600'}
      - {series: 'dfs_chunks_short_of_copies', values: '0x600'}
      - {series: 'dfs_broker_up{broker="b1"}', values: '1x600'}
      - {series: 'dfs_broker_leads{broker="b1"}', values: '1x600'}
      - {series: 'dfs_worker_state{worker="w1",state="dead"}', values: '0x600'}
      - {series: 'dfs_worker_used_bytes{worker="w1"}', values: '10x600'}
      - {series: 'dfs_worker_used_bytes{worker="w2"}', values: '10x600'}
      - {series: 'dfs_worker_used_bytes{worker="w3"}', values: '10x600'}
      - {series: 'dfs_worker_free_bytes{worker="w1"}', values: '90x600'}
      - {series: 'dfs_worker_free_bytes{worker="w2"}', values: '90x600'}
      - {series: 'dfs_worker_free_bytes{worker="w3"}', values: '90x600'}
      - {series: 'dfs_scrub_damaged_chunks_total{worker="w1"}', values: '3x600'}
      - {series: 'dfs_http_requests_total{door="web",operation="list",code="200"}', values: '0+10x600'}
    promql_expr_test:
      - {expr: 'ALERTS', eval_time: 9h, exp_samples: []}
  - name: data lost, copies missing
    interval: 15s
    input_series:
      - {series: 'dfs_cluster_health{state="ok"}', values: '1x100'}
      - {series: 'dfs_chunks_lost', values: '0x3 2x90'}
      - {series: 'dfs_chunks_short_of_copies', values: '7x100'}
    alert_rule_test:
      - {alertname: DfsDataLost, eval_time: 1m, exp_alerts: []}
      - alertname: DfsDataLost
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: 2 chunks have no replica on a live worker
              description: "Run `dfs-client status` to list affected files. They become readable again when a worker with a replica returns."
      - {alertname: DfsCopiesMissing, eval_time: 14m, exp_alerts: []}
      - alertname: DfsCopiesMissing
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: 7 chunks are under-replicated, and repair has not caught up in 15 minutes
              description: "Run `dfs-client status` to see whether repair needs free space, more workers or more time."
  - name: stripes stay degraded, and a conversion stays blocked
    interval: 1m
    input_series:
      - {series: 'dfs_cluster_health{state="ok"}', values: '1x400'}
      - {series: 'dfs_stripes_degraded', values: '3x400'}
      - {series: 'dfs_conversion_blocked_chunks{to="coded",reason="no_domains"}', values: '5x400'}
      - {series: 'dfs_conversion_blocked_chunks{to="bucket",reason="no_bucket"}', values: '0x400'}
    alert_rule_test:
      - {alertname: DfsStripesDegraded, eval_time: 29m, exp_alerts: []}
      - alertname: DfsStripesDegraded
        eval_time: 31m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: 3 erasure-coded chunks lack a shard, and repair has not caught up in 30 minutes
              description: "Restart or replace dead workers. Run `dfs-client analyze --fail WORKER` before you stop another one."
      - {alertname: DfsConversionBlocked, eval_time: 5h59m, exp_alerts: []}
      - alertname: DfsConversionBlocked
        eval_time: 6h1m
        exp_alerts:
          - exp_labels: {severity: warning, to: coded, reason: no_domains}
            exp_annotations:
              summary: 5 chunks cannot be converted (no_domains), so they stay replicated
              description: "Run `dfs-client status` to see the cause. Add workers or space, check the bucket, or change the policy."
  - name: one broker of three is down, then two; nobody leads then
    interval: 15s
    input_series:
      - {series: 'dfs_cluster_health{state="ok"}', values: '1x100'}
      - {series: 'dfs_broker_up{broker="b1"}', values: '1x100'}
      - {series: 'dfs_broker_up{broker="b2"}', values: '1x40 0x60'}
      - {series: 'dfs_broker_up{broker="b3"}', values: '0x100'}
      - {series: 'dfs_broker_leads{broker="b1"}', values: '1x40 0x60'}
      - {series: 'dfs_broker_leads{broker="b2"}', values: '0x100'}
    alert_rule_test:
      - {alertname: DfsNoLeader, eval_time: 10m, exp_alerts: []}
      - alertname: DfsNoLeader
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "The brokers have no leader, so the cluster cannot accept writes"
              description: Check that a majority of the brokers is running and that they can reach each other.
      - {alertname: DfsBrokerDown, eval_time: 4m, exp_alerts: []}
      - alertname: DfsBrokerDown
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, broker: b3}
            exp_annotations:
              summary: Broker b3 is down, and the cluster cannot tolerate another broker failure
              description: "Restart the broker. If its data is lost, replace it with: dfs-client admin brokers replace b3"
  - name: one broker of five is down
    interval: 1m
    input_series:
      - {series: 'dfs_broker_up{broker="b1"}', values: '0x20'}
      - {series: 'dfs_broker_up{broker="b2"}', values: '1x20'}
      - {series: 'dfs_broker_up{broker="b3"}', values: '1x20'}
      - {series: 'dfs_broker_up{broker="b4"}', values: '1x20'}
      - {series: 'dfs_broker_up{broker="b5"}', values: '1x20'}
    alert_rule_test:
      - alertname: DfsBrokerDown
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, broker: b1}
            exp_annotations:
              summary: Broker b1 has been down for 5 minutes
              description: The remaining brokers have a quorum and can tolerate one more failure. Restart or replace the broker.
      - {alertname: DfsNotScraped, eval_time: 4m, exp_alerts: []}
      - alertname: DfsNotScraped
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: Prometheus is not receiving cluster metrics from any gateway
              description: "Check that a gateway is running and that Prometheus has its metrics token. See dfs-gateway(8)."
  - name: a worker is dead, and the others have no room
    interval: 1m
    input_series:
      - {series: 'dfs_cluster_health{state="ok"}', values: '1x60'}
      - {series: 'dfs_worker_state{worker="w1",state="dead"}', values: '0x60'}
      - {series: 'dfs_worker_state{worker="w2",state="dead"}', values: '1x60'}
      - {series: 'dfs_worker_used_bytes{worker="w1"}', values: '30x60'}
      - {series: 'dfs_worker_used_bytes{worker="w2"}', values: '95x60'}
      - {series: 'dfs_worker_free_bytes{worker="w1"}', values: '90x60'}
      - {series: 'dfs_worker_free_bytes{worker="w2"}', values: '40x60'}
      - {series: 'dfs_scrub_damaged_chunks_total{worker="w1"}', values: '0x10 4x50'}
    alert_rule_test:
      - {alertname: DfsWorkerDead, eval_time: 4m, exp_alerts: []}
      - alertname: DfsWorkerDead
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, worker: w2, state: dead}
            exp_annotations:
              summary: Worker w2 has been dead for 5 minutes
              description: The other workers re-replicate its data. Restart or replace the worker.
      - alertname: DfsNoRoomToRepair
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, worker: w2}
            exp_annotations:
              summary: The other workers lack the free space to take over if w2 fails
              description: Add a worker or larger disks, so that repair can restore all replicas after a failure.
      - {alertname: DfsDamageFound, eval_time: 9m, exp_alerts: []}
      - alertname: DfsDamageFound
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, worker: w1}
            exp_annotations:
              summary: Scrubbing found corrupt replicas on worker w1
              description: Repair replaces them from intact replicas. If this alert repeats, the disk is probably failing.
  - name: full within four days
    interval: 5m
    input_series:
      - {series: 'dfs_cluster_health{state="ok"}', values: '1x200'}
      - {series: 'dfs_worker_free_bytes{worker="w1"}', values: '1000-1x200'}
      - {series: 'dfs_worker_free_bytes{worker="w2"}', values: '100x200'}
    alert_rule_test:
      - alertname: DfsFullSoon
        eval_time: 10h
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: At the current rate, the cluster will be full within 4 days
              description: "Run `dfs-client df` to see the free space on each worker. Add capacity or delete data."
  - name: two of a hundred requests fail
    interval: 1m
    input_series:
      - {series: 'dfs_cluster_health{state="ok"}', values: '1x60'}
      - {series: 'dfs_http_requests_total{door="s3",operation="get",code="200"}', values: '0+98x60'}
      - {series: 'dfs_http_requests_total{door="s3",operation="get",code="500"}', values: '0+2x60'}
      - {series: 'dfs_http_requests_total{door="web",operation="list",code="200"}', values: '0+100x60'}
      - {series: 'dfs_http_requests_total{door="web",operation="list",code="404"}', values: '0+50x60'}
    alert_rule_test:
      - alertname: DfsRequestsFail
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, door: s3}
            exp_annotations:
              summary: 2% of s3 requests are failing with a server error
              description: Check the gateway's log for the cause.
