#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="status --check and the alarm command report failures, and logs can be rotated"
. "${srcdir:-.}/t/lib/cluster.sh"

check_says () { # STATUS PATTERN
    dfs-client status --check --timeout 2 >line
    test $? -eq "$1" && test "$(wc -l <line)" = 1 && grep "$2" line
}
alarm_says () { # PATTERN
    cp c/alarm.json seen.json && json summary seen.json | grep "$1"
}
receive () { # smtp|http
    rm -f port && { python3 "$srcdir/t/lib/alarm_sink.py" "$1" port >received & } && sink=$! && wait_until 60 test -s port
}

test_expect_success 'an alarm is configured without a restart, and a failed command is tried again' '
    cluster_up c --brokers 3 --workers 3 --replicas 2 --chunk-size 64KiB && random_file file 2000000 1 &&
    dfs-client put file / && printf "alarm\n    command = \"sh hook\"\n    delay = 1s\n" >>c/cluster.cfg &&
    for node in b1 b2 b3; do dfs-cluster kill c $node HUP || return 1; done &&
    wait_until 60 files_contain alarm_failed c/logs && wait_until 60 check_says 1 ALARM_FAILED &&
    echo "cat >new.\$\$ && mv new.\$\$ alarm.json" >hook && mv hook c/ &&
    wait_until 60 alarm_says "^DFS OK" && wait_until 60 check_says 0 "^DFS OK - .* | .*lost=0"
'

test_expect_success 'a user without permissions can run the check' '
    $(dfs-client admin user add nagios) --config nagios/cluster.cfg &&
    (DFS_CONFIG=$PWD/nagios/cluster.cfg && wait_until 60 check_says 0 "^DFS OK")
'

test_expect_success logrotate 'logrotate makes every node continue in a new file, which "logs -f" follows' '
    { dfs-cluster logs -f c w1 >followed & } && follower=$! && wait_until 60 grep " ready " followed &&
    sed "s,^/srv.*,\"$PWD/c/logs/*.log\" {," "$srcdir/etc/logrotate/dfs" >rules && chmod go-w rules c/logs &&
    logrotate -f -s state rules && for node in b1 b2 b3 w1 w2 w3; do
        wait_until 60 grep " reloaded " c/logs/$node.log && grep " ready " c/logs/$node.log.1 &&
        ! grep " ready " c/logs/$node.log || return 1
    done && wait_until 60 grep " reloaded " followed && kill $follower
'

test_expect_success 'a dead worker is a warning even after repair' '
    dfs-cluster kill c w1 && wait_until 60 alarm_says "^DFS WARNING.*: WORKER_DEAD (w1)$" &&
    test "$(json health seen.json) $(json nodes.w1 seen.json)" = "ok dead" && check_says 1 "WORKER_DEAD (w1)" && dfs-client status
'

test_expect_success 'the example commands deliver a mail and a webhook' '
    receive smtp && "$srcdir/etc/alarm/alarm-mail" root@localhost "smtp://127.0.0.1:$(cat port)" --noproxy "*" <seen.json &&
    wait $sink && grep "^Subject: DFS WARNING.*WORKER_DEAD (w1)" received && grep chunks_lost received &&
    receive http && "$srcdir/etc/alarm/alarm-webhook" "http://127.0.0.1:$(cat port)" --noproxy "*" <seen.json &&
    wait $sink && json text received | grep "WORKER_DEAD (w1)"
'

test_expect_success 'a mute ends the alarm, which still lists the condition' '
    dfs-client admin health mute WORKER_DEAD w1 --for 1h && wait_until 60 alarm_says "^DFS OK.*1 muted" &&
    test "$(json conditions.0.code seen.json)" = WORKER_DEAD && dfs-client admin health unmute WORKER_DEAD
'

test_expect_success 'unreadable files are critical, and the recovery is reported' '
    dfs-cluster kill c w2 && dfs-cluster kill c w3 && wait_until 60 alarm_says "^DFS CRITICAL.*CHUNKS_UNAVAILABLE" &&
    check_says 2 CHUNKS_UNAVAILABLE && dfs-cluster start c && wait_until 60 alarm_says "^DFS OK"
'

test_expect_success 'the remaining brokers report the loss of the leader and of the quorum' '
    first=$(who_leads) && dfs-cluster kill c $first && wait_until 60 alarm_says "^DFS WARNING.*BROKER_DOWN ($first)" &&
    dfs-cluster kill c "$(who_leads)" && wait_until 60 alarm_says "^DFS CRITICAL.*NO_QUORUM" && check_says 2 "^DFS CRITICAL" &&
    { dfs-client status >out || true; } && grep "^chunks: not checked" out
'

test_expect_success 'a removed broker that starts again sends no alarm' '
    dfs-cluster start c && wait_until 60 health_is ok && cp c/cluster.cfg c/old.cfg && cp -a c/keys c/old-keys &&
    sed -i "s/keys = keys/keys = old-keys/" c/old.cfg && dfs-cluster remove-broker --force c b3 &&
    dfs-cluster start c/old.cfg b3 && wait_until 60 grep alarm_withheld c/logs/b3.log && dfs-cluster stop c/old.cfg b3
'

test_expect_success 'a command that hangs blocks neither requests nor a shutdown' '
    wait_until 60 alarm_says "^DFS OK" &&
    echo ": >hanging; exec tail -f /dev/null" >c/hook && dfs-cluster kill c w1 && wait_until 60 test -e c/hanging &&
    dfs-client cat /file | cmp - file && cluster_down c
'

test_expect_success 'a stopped cluster is critical, and a missing configuration is unknown' '
    check_says 2 "^DFS CRITICAL" && DFS_CONFIG=missing && check_says 3 "^DFS UNKNOWN"
'

test_done
