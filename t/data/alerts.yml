# SPDX-License-Identifier: MPL-2.0
# promtool test rules: each alert comes when it should, and not before.
rule_files: [dfs.rules.yml]
evaluation_interval: 1m
tests:
  - name: a healthy cluster is quiet
    interval: 1m
    input_series:
      - {series: 'dfs_cluster_state', values: '0x600'}
      - {series: 'dfs_worker_free_bytes{worker="w1"}', values: '90x600'}
      - {series: 'dfs_worker_free_bytes{worker="w2"}', values: '90x600'}
      - {series: 'dfs_worker_free_bytes{worker="w3"}', values: '90x600'}
      - {series: 'dfs_scrub_damaged_chunks_total{worker="w1"}', values: '3x600'}
      - {series: 'dfs_http_requests_total{door="web",operation="list",code="200"}', values: '0+10x600'}
    promql_expr_test:
      - {expr: 'ALERTS', eval_time: 9h, exp_samples: []}
  - name: muted conditions are quiet
    interval: 1m
    input_series:
      - {series: 'dfs_cluster_state', values: '0x400'}
      - {series: 'dfs_condition{code="CHUNKS_UNAVAILABLE",severity="critical",muted="true"}', values: '1x400'}
      - {series: 'dfs_condition{code="NO_QUORUM",severity="critical",muted="true"}', values: '1x400'}
      - {series: 'dfs_condition{code="CHUNKS_UNDER_REPLICATED",severity="warning",muted="true"}', values: '1x400'}
      - {series: 'dfs_condition{code="CONVERSION_BLOCKED",severity="warning",muted="true"}', values: '1x400'}
      - {series: 'dfs_condition{code="WORKER_DEAD",severity="warning",objects="w2",muted="true"}', values: '1x400'}
      - {series: 'dfs_condition{code="BROKER_DOWN",severity="warning",objects="b3",muted="true"}', values: '1x400'}
      - {series: 'dfs_condition{code="NO_SPACE_FOR_REPAIR",severity="warning",muted="true"}', values: '1x400'}
      - {series: 'dfs_condition{code="LATER_A",severity="critical",muted="true"}', values: '1x400'}
      - {series: 'dfs_condition{code="LATER_B",severity="unknown",objects="g1",muted="true"}', values: '1x400'}
      - {series: 'dfs_stripes_degraded', values: '1x400'}
      - {series: 'dfs_conversion_blocked_chunks{to="coded",reason="no_domains"}', values: '5x400'}
      - {series: 'dfs_conversion_blocked_chunks{to="bucket",reason="no_bucket"}', values: '0x400'}
      - {series: 'dfs_broker_up{broker="b1"}', values: '1x400'}
      - {series: 'dfs_broker_up{broker="b2"}', values: '1x400'}
      - {series: 'dfs_broker_up{broker="b3"}', values: '0x400'}
    promql_expr_test:
      - {expr: 'ALERTS', eval_time: 1m, exp_samples: []}
  - name: each condition has an alert, including those of a later release
    interval: 1m
    input_series:
      - {series: 'dfs_condition{code="CHUNKS_UNAVAILABLE",severity="critical",muted="false"}', values: '1x400'}
      - {series: 'dfs_condition{code="NO_QUORUM",severity="critical",muted="false"}', values: '1x400'}
      - {series: 'dfs_condition{code="CHUNKS_UNDER_REPLICATED",severity="warning",muted="false"}', values: '1x400'}
      - {series: 'dfs_condition{code="CONVERSION_BLOCKED",severity="warning",muted="false"}', values: '1x400'}
      - {series: 'dfs_condition{code="WORKER_DEAD",severity="warning",objects="w2",muted="false"}', values: '1x400'}
      - {series: 'dfs_condition{code="BROKER_DOWN",severity="warning",objects="b3",muted="false"}', values: '1x400'}
      - {series: 'dfs_condition{code="NO_SPACE_FOR_REPAIR",severity="warning",muted="false"}', values: '1x400'}
      - {series: 'dfs_condition{code="LATER_A",severity="critical",muted="false"}', values: '1x400'}
      - {series: 'dfs_condition{code="LATER_B",severity="unknown",objects="g1",muted="false"}', values: '1x400'}
      - {series: 'dfs_condition{code="FORMAT_LEVEL_OLD",severity="ok",muted="true"}', values: '1x400'}
      - {series: 'dfs_stripes_degraded', values: '1x400'}
      - {series: 'dfs_conversion_blocked_chunks{to="coded",reason="no_domains"}', values: '5x400'}
      - {series: 'dfs_conversion_blocked_chunks{to="bucket",reason="no_bucket"}', values: '0x400'}
      - {series: 'dfs_broker_up{broker="b1"}', values: '1x400'}
      - {series: 'dfs_broker_up{broker="b2"}', values: '1x400'}
      - {series: 'dfs_broker_up{broker="b3"}', values: '0x400'}
    alert_rule_test:
      - {alertname: DfsCondition, eval_time: 0m, exp_alerts: []}
      - alertname: DfsCondition
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, muted: "false", code: LATER_A}
            exp_annotations: {summary: "LATER_A", description: &remedy "Run `dfs-client status` for the details and the remedy."}
          - exp_labels: {severity: warning, muted: "false", code: LATER_B, objects: g1}
            exp_annotations: {summary: "LATER_B (g1)", description: *remedy}
      - {alertname: DfsAdvice, eval_time: 5h, exp_alerts: []}
      - alertname: DfsAdvice
        eval_time: 6h
        exp_alerts:
          - exp_labels: {severity: info, muted: "true", code: FORMAT_LEVEL_OLD}
            exp_annotations: {summary: "FORMAT_LEVEL_OLD", description: *remedy}
      - {alertname: DfsDataLost, eval_time: 0m, exp_alerts: []}
      - alertname: DfsDataLost
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, muted: "false", code: CHUNKS_UNAVAILABLE}
            exp_annotations: {summary: "Some files are unreadable", description: *remedy}
      - {alertname: DfsNoLeader, eval_time: 0m, exp_alerts: []}
      - alertname: DfsNoLeader
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, muted: "false", code: NO_QUORUM}
            exp_annotations: {summary: "The brokers have no leader, so the cluster cannot accept writes", description: *remedy}
      - {alertname: DfsCopiesMissing, eval_time: 14m, exp_alerts: []}
      - alertname: DfsCopiesMissing
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, muted: "false", code: CHUNKS_UNDER_REPLICATED}
            exp_annotations: {summary: "Chunks are under-replicated, and repair has not caught up in 15 minutes", description: *remedy}
      - {alertname: DfsStripesDegraded, eval_time: 29m, exp_alerts: []}
      - alertname: DfsStripesDegraded
        eval_time: 31m
        exp_alerts:
          - exp_labels: {severity: warning, muted: "false", code: CHUNKS_UNDER_REPLICATED}
            exp_annotations: {summary: "Erasure-coded chunks lack a shard, and repair has not caught up in 30 minutes", description: *remedy}
      - {alertname: DfsConversionBlocked, eval_time: 5h59m, exp_alerts: []}
      - alertname: DfsConversionBlocked
        eval_time: 6h1m
        exp_alerts:
          - exp_labels: {severity: warning, code: CONVERSION_BLOCKED, to: coded, reason: no_domains}
            exp_annotations: {summary: "5 chunks cannot be converted (no_domains), so they stay replicated", description: *remedy}
      - {alertname: DfsWorkerDead, eval_time: 4m, exp_alerts: []}
      - alertname: DfsWorkerDead
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, muted: "false", code: WORKER_DEAD, objects: w2, worker: w2, state: dead}
            exp_annotations: {summary: "Worker w2 has been dead for 5 minutes", description: *remedy}
      - {alertname: DfsBrokerDown, eval_time: 4m, exp_alerts: []}
      - alertname: DfsBrokerDown
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, muted: "false", code: BROKER_DOWN, objects: b3, broker: b3}
            exp_annotations: {summary: "Broker b3 is down, and the cluster cannot tolerate another broker failure", description: *remedy}
      - {alertname: DfsNoRoomToRepair, eval_time: 14m, exp_alerts: []}
      - alertname: DfsNoRoomToRepair
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, muted: "false", code: NO_SPACE_FOR_REPAIR}
            exp_annotations: {summary: "The other workers lack the free space to take over if the largest host fails", description: *remedy}
  - name: no broker responds
    interval: 1m
    input_series:
      - {series: 'dfs_condition{code="CLUSTER_UNREACHABLE",severity="critical",muted="false"}', values: '1x400'}
      - {series: 'dfs_broker_up{broker="b1"}', values: '0x20'}
    alert_rule_test:
      - alertname: DfsNoLeader
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, muted: "false", code: CLUSTER_UNREACHABLE}
            exp_annotations: {summary: "The brokers have no leader, so the cluster cannot accept writes", description: *remedy}
      - alertname: DfsBrokerDown
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, broker: b1}
            exp_annotations: {summary: "Broker b1 is down, and the cluster cannot tolerate another broker failure", description: *remedy}
  - name: one broker of five is down
    interval: 1m
    input_series:
      - {series: 'dfs_condition{code="BROKER_DOWN",severity="warning",objects="b1",muted="false"}', values: '1x400'}
      - {series: 'dfs_broker_up{broker="b1"}', values: '0x20'}
      - {series: 'dfs_broker_up{broker="b2"}', values: '1x20'}
      - {series: 'dfs_broker_up{broker="b3"}', values: '1x20'}
      - {series: 'dfs_broker_up{broker="b4"}', values: '1x20'}
      - {series: 'dfs_broker_up{broker="b5"}', values: '1x20'}
    alert_rule_test:
      - alertname: DfsBrokerDown
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, muted: "false", code: BROKER_DOWN, objects: b1, broker: b1}
            exp_annotations:
              summary: Broker b1 has been down for 5 minutes
              description: *remedy
      - {alertname: DfsNotScraped, eval_time: 4m, exp_alerts: []}
      - alertname: DfsNotScraped
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: Prometheus is not receiving cluster metrics from any gateway
              description: "Check that a gateway of dfs 0.4 or later is running and that Prometheus has its metrics token. See dfs-gateway(8)."
  - name: a scrub finds damage
    interval: 1m
    input_series:
      - {series: 'dfs_scrub_damaged_chunks_total{worker="w1"}', values: '0x10 4x50'}
    alert_rule_test:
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
      - {series: 'dfs_cluster_state', values: '0x200'}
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
      - {series: 'dfs_cluster_state', values: '0x60'}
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
