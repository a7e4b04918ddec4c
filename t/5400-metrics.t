#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A gateway's figures: Prometheus reads them, alerts and dashboard stand on them"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"


test_expect_success 'a cluster with a gateway, whose nodes have figures of their own' '
    dfs-cluster init "$PWD/c" --base-port 0 --workers 2 --gateways 1 &&
    sed -i "s/^\( *\)data = .*/&\n\1metrics = 127.0.0.1:0/" c/cluster.cfg && patient c/cluster.cfg && dfs-cluster start "$PWD/c" &&
    DFS_CONFIG=$PWD/c/cluster.cfg && export DFS_CONFIG && web=http://127.0.0.1:$(gateway_port c g1 web) &&
    random_file f 300000 1 && dfs-client put f /f
'

test_expect_success 'status works on a host that has only the key of a gateway' '
    mkdir host && cp -a c/cluster.cfg c/keys host && ln -s ../c/run host && rm host/keys/broker-*_secret host/keys/worker-*_secret host/keys/user-admin_secret &&
    dfs-client status --config host/cluster.cfg >out && grep "^cluster c: " out && test_must_fail dfs-client ls / --config host/cluster.cfg
'

# node_metrics NODE: where its figures are; the kernel has picked the port.
node_metrics () {
    sed -n "s/.* metrics node=$1 .*port=/127.0.0.1:/p" "c/logs/$1.log"
}
counts () { # NODE:WHAT: it has taken some time there
    curl -sf "http://$(node_metrics "${1%:*}")/metrics" >metrics && awk "/^dfs_${1#*:}_duration_seconds_count/ { found = \$2 > 0 } END { exit !found }" metrics
}
test_expect_success 'brokers and workers tell how long their disks take' '
    for n in b1:journal_sync b1:commit w1:store_sync w2:store_sync; do
        wait_until 10 counts $n || { cat metrics; return 1; }
    done && test "$(curl -s -o out -w "%{http_code}" "http://$(node_metrics b1)/")" = 404 && grep /metrics out
'

test_expect_success 'health needs no token, figures do' '
    wait_until 20 curl -sf "$web/health" &&
    test "$(curl -s -o out -w "%{http_code}" "$web/metrics")" = 401 && grep "login --metrics" out &&
    test "$(curl -s -o out -w "%{http_code}" -H "Authorization: Bearer 0" "$web/metrics")" = 401 &&
    dfs-client login --metrics >token &&
    curl -sf -H "Authorization: Bearer $(cat token)" "$web/metrics" >metrics
'

# A gateway asks once a second.
figures_agree () {
    curl -sf -H "Authorization: Bearer $(cat token)" "$web/metrics" >metrics &&
        dfs-client status --json >s.json && while read -r line; do
            grep -qxF "$line" metrics || { echo "not there: $line"; return 1; }
        done <<-EOF
	dfs_files 1
	dfs_logical_bytes 300000
	dfs_chunks $(json chunks s.json)
	dfs_stored_bytes $(json bytes_stored s.json)
	dfs_stripes_degraded 0
	dfs_storage_stored_bytes{tier="ssd",form="plain"} $(json storage.tiers.ssd.forms.plain.bytes_stored s.json)
	dfs_storage_stored_bytes{tier="hdd",form="plain"} $((600000 - $(json storage.tiers.ssd.bytes_stored s.json)))
	dfs_worker_state{worker="w2",state="up"} 1
	dfs_broker_leads{broker="b1"} 1
	dfs_cluster_state 0
	dfs_cluster_health{state="ok"} 1
	dfs_http_requests_total{door="web",operation="metrics",code="401"} 2
	EOF
}
test_expect_success 'they say what status says' 'wait_until 20 figures_agree'

test_expect_success promtool 'promtool finds nothing to say about their form' '
    promtool check metrics <metrics >out 2>&1 && test_must_be_empty out
'

test_expect_success promtool 'each alert comes when it should' '
    cp "$srcdir/etc/prometheus/dfs.rules.yml" "$srcdir/t/data/alerts.yml" . &&
    promtool check rules dfs.rules.yml && promtool test rules alerts.yml &&
    for alert in $(sed -n "s/.*alert: //p" dfs.rules.yml); do
        grep -q "alertname: $alert" alerts.yml || { echo "$alert has no test"; return 1; }
    done
'

# Every expression of the dashboard and of the alerts, a line each.
expressions () {
    perl -MJSON::PP -e '
        local $/; open my $f, "<", $ARGV[0] or die; my $d = JSON::PP->new->utf8->decode(<$f>);
        for my $p (@{$d->{panels}}) { for my $t (@{$p->{targets} || []}) {
            my $e = $t->{expr}; $e =~ s/\$gateway/.*/g; $e =~ s/\$__rate_interval/1m/g; print "$e\n" } }' \
        "$srcdir/etc/grafana/dfs.json"
}
# ask EXPRESSION: what Prometheus answers.
ask () {
    curl -sf --data-urlencode "query=$1" "http://127.0.0.1:$prometheus/api/v1/query" >answer
}
has_answer () {
    ask "$1" && grep -q "\"value\":" answer
}

# prometheus_up: on a port that the kernel picks; another one when somebody else was quicker to take it.
prometheus_up () {
    for try in 1 2 3 4 5; do
        prometheus=$(perl -MIO::Socket::INET -e "print IO::Socket::INET->new(Listen => 1, LocalAddr => q(127.0.0.1))->sockport")
        prometheus --config.file=prometheus.yml --storage.tsdb.path=tsdb --web.listen-address=127.0.0.1:$prometheus >prometheus.log 2>&1 &
        pid=$!
        wait_until 60 prometheus_answers && kill -0 $pid && return
        wait $pid
    done
    return 1
}
prometheus_answers () { # or has ended
    ! kill -0 $pid || curl -sf "http://127.0.0.1:$prometheus/-/ready"
}
no_alert () {
    ask ALERTS && grep "\"result\":\[\]" answer
}
test_expect_success prometheus 'Prometheus reads them, and each expression of the dashboard gives something' '
    cat >prometheus.yml <<-EOF &&
	global: {scrape_interval: 1s}
	rule_files: [$srcdir/etc/prometheus/dfs.rules.yml]
	scrape_configs:
	  - job_name: dfs
	    authorization: {credentials_file: $PWD/token}
	    static_configs: [{targets: ["${web#http://}", "$(node_metrics b1)", "$(node_metrics w1)"]}]
	EOF
    prometheus_up && wait_until 60 has_answer "rate(dfs_worker_sent_bytes_total[1m])" &&
    expressions | grep -v dfs_condition >all && test $(wc -l <all) -gt 15 &&
    while IFS= read -r expression; do
        wait_until 20 has_answer "$expression" || return 1
    done <all
'

test_expect_success prometheus 'no alert of a healthy cluster is pending' '
    { wait_until 60 no_alert || ! cat answer; }
'

test_expect_success prometheus 'the dashboard lists a condition, and a mute shows in the metrics' '
    dfs-client admin reclaim undo && wait_until 20 has_answer "$(expressions | grep dfs_condition)" && grep RECLAIM_PAUSED answer &&
    dfs-client admin health mute RECLAIM_PAUSED --for 1h &&
    wait_until 20 has_answer "dfs_condition{muted=\"true\"} and on () dfs_cluster_state == 0" && end_job $pid
'

probe_fails () { test "$(curl -s -o /dev/null -w "%{http_code}" "$web/health")" = 503; }
metrics_are_critical () {
    curl -sf -H "Authorization: Bearer $(cat token)" "$web/metrics" >metrics && grep -x 'dfs_cluster_health{state="critical"} 1' metrics
}
# The probe expires with the last check of the workers, and the metrics with the last status, which can be newer.
test_expect_success 'without a broker the gateway lives, and says that the cluster does not answer' '
    dfs-cluster kill "$PWD/c" b1 KILL && curl -sf "http://$(node_metrics w1)/metrics" >/dev/null &&
    wait_until 40 probe_fails && wait_until 40 metrics_are_critical && grep -x "dfs_cluster_state 2" metrics &&
    grep "^dfs_condition{code=.CLUSTER_UNREACHABLE" metrics &&
    grep -x "dfs_broker_leads{broker=\"b1\"} 0" metrics && test_must_fail grep "^dfs_files" metrics &&
    dfs-cluster start "$PWD/c" b1 && wait_until 40 curl -sf "$web/health"
'

test_expect_success 'a gateway that starts while the brokers are down reports that none leads' '
    dfs-cluster stop "$PWD/c" b1 g1 && dfs-cluster start "$PWD/c" g1 && web=http://127.0.0.1:$(gateway_port c g1 web) &&
    curl -sf -H "Authorization: Bearer $(cat token)" "$web/metrics" >metrics &&
    grep -x "dfs_broker_leads{broker=\"b1\"} 0" metrics && grep -x "dfs_broker_up{broker=\"b1\"} 0" metrics &&
    dfs-cluster start "$PWD/c" b1
'

test_expect_success 'it stops' 'cluster_down c'

test_done
