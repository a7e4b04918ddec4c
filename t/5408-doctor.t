#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="dfs-client doctor tests every node, leaves nothing behind, and saves a safe report"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"
. "$srcdir/t/lib/releases.sh"
. "$srcdir/t/lib/bucket.sh"
. "$srcdir/t/lib/doctor.sh"

preload () { # LIBRARY [VARIABLE=VALUE…] COMMAND…
    preload_library=$builddir/t/lib/$1.so
    shift
    env LD_PRELOAD="$preload_library" "$@"
}
# restart_w2 [COMMAND…]: starts w2 through the command, and waits for its heartbeat.
restart_w2 () {
    dfs-cluster stop home w2 && "$@" dfs-cluster start home w2 && wait_until 60 worker_is w2 up &&
        wait_until 60 has_heartbeat
}
has_heartbeat () {
    dfs-client status --json >s.json && test "$(json workers.w2.bytes_in s.json)" = 0
}
received () {
    dfs-client status --json >s.json && json workers.w1.bytes_in s.json
}
space_is_free () {
    dfs-client status --json >s.json && test "$(json workers s.json chunks | xargs)" = "0 0" &&
        test "$(json workers.w1.bytes_used s.json)" -lt 400000
}

test_expect_success 'a user without permissions measures every worker of an encrypted cluster' '
    cluster_up home --host 127.54.0.8 --workers 2 --encrypt && dfs-client admin user add --here annabel &&
    wait_until 60 dfs-client status --check &&
    doctor 0 --user annabel --timeout 60 && transferred w1 w2 && test_must_be_empty findings &&
    test "$(json nodes.b1.ports d.json result | grep -c open)" = 5 && test "$(json nodes.w1.mtu d.json)" -gt 1000 &&
    dfs-client doctor --timeout 60 >out && cat out && grep "^w2 .* ms .* MiB/s" out && grep -x "result: OK" out
'

test_expect_success 'the test data vanishes, even if the command and all nodes are killed' '
    dfs-client admin limit annabel --read 16KiB && before=$(received) &&
    { dfs-client doctor --user annabel --timeout 600 & } && pid=$! &&
    wait_until 60 eval "test \$(received) -gt $((before + 500000))" && end_job $pid KILL &&
    for node in b1 w1 w2; do dfs-cluster kill home $node KILL || return 1; done &&
    dfs-cluster start home && wait_until 60 dfs-client status --check && wait_until 60 space_is_free &&
    test "$(json chunks s.json)" = 0 && test -z "$(dfs-client ls --deleted /)" && dfs-client status --check
'

test_expect_success LONG 'a rate limit is not the fault of a worker' '
    dfs-client admin limit annabel --read 1KiB && doctor 3 --user annabel && grep "a rate limit may" d.json
'

test_expect_success 'a wrong clock is attributed to this machine or to a node' '
    (doctor_via="preload otherclock OTHERCLOCK=3600" && doctor 1 --timeout 60) &&
    grep "^clock client" findings && node_result b1 ok && node_result w2 ok &&
    restart_w2 preload otherclock OTHERCLOCK=-3600 && doctor 1 --timeout 60 &&
    node_result w2 clock && node_result w1 ok && grep "w2: .* behind" d.json
'

test_expect_success LONG 'a worker with a slow disk is named' '
    restart_w2 preload baddisk BADDISK=/data/w2/ BADDISK_SAYS="$PWD/says" && echo "sync EAGAIN" >says &&
    doctor 1 --timeout 60 && rm says && node_result w2 slow-worker && node_result w1 ok
'

test_expect_success 'a worker whose disk does not sync fails the write' '
    restart_w2 preload baddisk BADDISK=/data/w2/ BADDISK_SAYS="$PWD/says" && echo "sync hang" >says &&
    test_must_fail dfs-client doctor --json --timeout 10 >d.json && rm says && node_result w2 write && restart_w2
'

test_expect_success 'a bad configuration, a missing key and an unwritable report are unknown' '
    doctor 3 --config missing.cfg && grep "^configuration client" findings &&
    doctor 3 --user stranger --report report.json && grep stranger d.json && files_lack stranger report.json &&
    doctor 3 --timeout 60 --report /dev/full 2>err && grep "cannot save the report" err
'

test_expect_success 'the report names no lost file, quota, mirror, user or key' '
    cluster_up away --workers 1 --replicas 1 --base-port $away_port && DFS_CONFIG=$PWD/home/cluster.cfg &&
    away dfs-client mkdir /private-mirror && away dfs-client admin cluster card >card &&
    dfs-client admin cluster add card && dfs-client admin tree follow away:/private-mirror && cluster_down away &&
    dfs-client mkdir /private-quota && random_file data 200000 1 && dfs-client put data /private-quota/private-file &&
    dfs-client quota /private-quota 100KiB && dfs-client admin health mute WORKER_DEAD /private-mute --for 1h &&
    dfs-cluster kill home w1 KILL && dfs-cluster kill home w2 KILL && wait_until 60 status_says private-file &&
    wait_until 60 status_says private-mirror &&
    doctor 2 --timeout 60 --report report.json && grep private- d.json && node_result w1 down &&
    json conditions report.json code >codes && json conditions d.json code | test_cmp - codes &&
    test "$(json nodes.b1.counters.chunks_lost report.json)" -gt 0 &&
    files_lack "$(printf "private\nannabel\n%s" "$PWD")" report.json &&
    files_lack "$(cat home/keys/* | grep -aoE "[^ \"]{32,}")" report.json
'

test_expect_success 'a stopped cluster is critical' '
    cluster_down home && doctor 2 && grep "^no-leader" findings && node_result b1 down
'

test_expect_success 'a cluster without security, with a draining worker and a bucket, has no findings' '
    s3_start && cluster_up c --security none && add_bucket cold && dfs-client admin drain w3 &&
    wait_until 60 dfs-client status --check && doctor 0 --timeout 60 && transferred w1 w2 w3 &&
    node_result cold ok && objects_are 0 && cluster_down c && s3_stop
'

test_expect_success OLD 'nodes of the previous release are unchecked, and a mixed cluster is a warning' '
    release 3 cluster_up old --workers 2 && DFS_CONFIG=$PWD/old/cluster.cfg && wait_until 60 health_is ok &&
    doctor 3 --timeout 60 && node_result w1 unchecked && test "$(json nodes.w1.mtu d.json)" -gt 1000 &&
    test_must_fail dfs-client admin health mute WORKER_DEAD --for 1h 2>err && grep "0\.4\.0\|level 4" err &&
    dfs-cluster stop old b1 w1 && dfs-cluster start old b1 w1 && wait_until 60 health_is ok &&
    doctor 1 --timeout 60 && transferred w1 && node_result w2 version && grep "w2: it is too old" d.json &&
    test_must_fail dfs-client admin health mute WORKER_DEAD --for 1h 2>err && grep "level 4" err && cluster_down old
'

test_expect_success LONG 'all of 50 workers are measured, and the command ends if they hang' '
    cluster_up many --workers 50 && wait_until 120 dfs-client status --check &&
    doctor 0 --timeout 60 && transferred $(seq -f w%g 50) &&
    for node in $(seq -f w%g 50); do kill -STOP "$(cluster_pid many $node)" || return 1; done &&
    doctor 2 && node_result w50 handshake
'

test_done
