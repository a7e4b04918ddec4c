#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="S3 works with boto3, with many connections, and during an outage of the workers"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

test_expect_success 'a cluster with two gateways has a key and two objects' '
    cluster_up c --workers 2 --gateways 2 && s3_restricted_key all && random_file f 5000000 1 &&
    s3_curl -X PUT "$s3/photos" && dfs-client put f /photos/other && echo x | dfs-client put - /photos/x
'

test_expect_success SYSTEM_BOTO3 'all that boto3 can ask' '
    { python3 "$srcdir/t/s3/cases.py" "$s3" >cases || ! cat cases; } &&
    test $(grep -c "^ok" cases) -ge 15 && dfs-client ls / >left && cat left &&
    test_must_fail grep case- left
'

test_expect_success SYSTEM_BOTO3 'keys inside each other, through two gateways at once, lose nothing' '
    python3 "$srcdir/t/s3/nested.py" $(test -n "${DFS_LONG-}" && echo 30 || echo 2) "$s3" "http://127.0.0.1:$(gateway_port c g2 s3)"
'

test_expect_success MANY_FILES 'a thousand idle connections and slow readers hold nobody up' '
    ulimit -n 4096 && mkfifo hold && { perl "$srcdir/t/s3/idle.pl" "${s3##*:}" 1000 <hold >idle & } && exec 9>hold &&
    wait_until 60 grep ready idle &&
    for i in 1 2 3 4 5 6 7 8; do
        s3_curl --limit-rate 1000 --max-time 20 -o /dev/null "$s3/photos/other" 2>/dev/null &
    done && s3_curl --max-time 300 "$s3/photos/x" && dfs-client put f /photos/g &&
    s3_curl --max-time 300 -o g "$s3/photos/g" && cmp f g && exec 9>&- &&
    rss=$(awk "/VmRSS/ { print \$2 }" /proc/$(cluster_pid c g1)/status) && echo "$rss KiB" && test $rss -lt 400000
'

workers_are () {
    worker_is w1 "$1" && worker_is w2 "$1"
}
test_expect_success 'an object of which no byte can be had gets an error, not a reply that breaks off' '
    cluster_down c && silence 10s && dfs-cluster start "$PWD/c" && s3=http://127.0.0.1:$(gateway_port c g1 s3) &&
    wait_until 30 s3_curl -I "$s3/photos/other" && kill -STOP $(cluster_pid c w1) $(cluster_pid c w2) && wait_until 60 workers_are dead &&
    { s3_curl -w "status %{http_code}" "$s3/photos/other" >text; test $? = 22; } && grep "status 503" text &&
    grep "<Code>ServiceUnavailable<" text && kill -CONT $(cluster_pid c w1) $(cluster_pid c w2) &&
    wait_until 60 workers_are up && s3_curl "$s3/photos/other" | cmp - f
'

test_expect_success 'it stops' 'cluster_down c'

test_done
