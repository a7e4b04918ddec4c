#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A corrected clock leaves no trace"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/clocks.sh"
. "$srcdir/t/lib/gateway.sh"

# has_snapshot SECONDS: the schedule has taken the snapshot of the hour that is that far ahead.
has_snapshot () {
    snapshot=$(date -u -d "@$(($(date +%s) + $1))" +default-%Y-%m-%dT%H) && dfs-client snapshot list | grep "$snapshot"
}

# first_change_is_dated_now: runs the brokers with correct clocks, which they exchange only after the election.
first_change_is_dated_now () {
    begun=$(date +%s) brokers=
    for broker in b1 b2 b3; do
        PLANTED=late-hellos "$builddir/t/lib/planted_broker" --node $broker 2>>c/logs/$broker.log &
        brokers="$brokers $!"
    done
    dfs-client --timeout 300 mkdir /first && dfs-client stat --json /first >first.json
    # shellcheck disable=SC2086
    kill $brokers && wait $brokers && test "$(date -d "$(json mtime first.json)" +%s)" -ge $((begun - 5))
}

test_expect_success 'a single broker that first started an hour ahead' '
    cluster_make c --workers 1 --replicas 1 && patient && set_clock 3600 b1 w1 && boot b1 w1 &&
    wait_until 60 dates_are 3600 && set_clock 0 b1 w1 && boot b1 && no_trace
'

test_expect_success 'its clock jumps a year back, and is corrected without a restart' '
    cp dated earlier && earlier=$(date +%s) && wait_until 10 eval "test \$(date +%s) -gt $earlier" &&
    set_clock -$year b1 w1 && wait_until 60 dates_are -$year && set_clock 0 b1 w1 && no_trace &&
    dfs-client cat --at "@$earlier" /dated | cmp - earlier
'

test_expect_success 'three brokers date files at once after they were switched off' '
    cluster_down c && rm -r c && cluster_make c --brokers 3 --workers 2 && patient &&
    set_clock -7200 b1 b2 b3 w1 w2 && boot b1 b2 b3 w1 w2 && dates_are -7200 &&
    dfs-client admin policy set default --keep hourly=24,daily=14 &&
    dfs-cluster stop c && first_change_is_dated_now && set_clock 0 b1 b2 b3 w1 w2 && boot b1 b2 b3 w1 w2 && no_trace
'

test_expect_success 'two of three hosts boot a year ahead, which deletes nothing' '
    wait_until 60 has_snapshot 0 && first=$snapshot && dfs-client key add --expires 90d quarter &&
    dfs-client mkdir /logs && dfs-client bucket rule add -q --expire-after 7d /logs week && dfs-client put -q dated /logs/a &&
    dfs-cluster stop c && set_clock $year b1 b2 w1 && boot b1 b2 b3 w1 w2 && wait_until 60 leads_when_asked b1 &&
    wait_until 60 dates_are $year && wait_until 60 has_snapshot $year &&
    test_must_fail dfs-client ls --user quarter / &&
    dfs-client snapshot list | grep "$first" && dfs-client stat /logs/a
'

test_expect_success 'their correction needs no command' '
    set_clock 0 b1 b2 w1 && no_trace && wait_until 60 dfs-client ls --user quarter / &&
    dfs-client snapshot list | grep "$first" && dfs-client stat /logs/a
'

test_expect_success 'a leader whose clock is wrong hands over' '
    set_clock 8 b3 && boot b3 && wait_until 60 leads_when_asked b3 && wait_until 60 grep network_handover c/logs/b3.log &&
    wait_until 60 eval "who_leads | grep \"b[12]\""
'

test_expect_success 'a follower whose clock was corrected is trusted as the leader' '
    set_clock 20 b3 && boot b3 && wait_until 60 health_is ok &&
    set_clock 0 b3 && wait_until 60 leads_when_asked b3 && no_trace
'

test_expect_success 'a gateway with a wrong clock serves S3 clients and sessions' '
    cluster_down c && rm -r c && cluster_make c --workers 1 --replicas 1 --gateways 1 && patient &&
    set_clock 0 b1 w1 && set_clock -$year g1 && boot b1 w1 && boot g1 &&
    web=http://127.0.0.1:$(gateway_port c g1 web) && s3_key job &&
    wait_until 60 s3_curl -o buckets "$s3/" && login && api_is 200 GET status &&
    set_clock $year g1 && s3_curl -o buckets "$s3/" && api_is 200 GET status && login
'

test_expect_success 'the cluster stops cleanly' '
    cluster_down c
'

test_done
