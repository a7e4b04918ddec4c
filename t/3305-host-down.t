#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="While a worker is down, writes and reclaim continue, and repair waits only if the worker is expected back"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/stripes.sh"

count_is () {
    dfs-client status --json >status.json && test "$(json "$1" status.json)" -eq "$2"
}
# live_replicas N: the workers w1 and w2 have so many replicas together.
live_replicas () {
    dfs-client status --json >status.json &&
        test $(($(json workers.w1.chunks status.json) + $(json workers.w2.chunks status.json))) -eq "$1"
}
# nothing_is_copied: w3 is dead, and the others keep the replicas that they had.
nothing_is_copied () {
    wait_until 60 worker_is w3 dead && wait_until 60 status_says "^warning CHUNKS_UNDER_REPLICATED" &&
        ! wait_at_most 2 count_is chunks_under_replicated 0 && live_replicas "$before"
}
# below_limit WORKER…: the replicas take at most 90% of each worker's 64 MiB. The quarantine does not count.
below_limit () {
    dfs-client status --json >status.json
    for w; do
        used=$(json "workers.$w.bytes_live" status.json) && test "$used" -le $(((64 << 20) * 90 / 100)) || return 1
    done
}

test_expect_success 'three brokers and three workers store 96 replicas' '
    cluster_make c --brokers 3 --workers 3 --chunk-size 64KiB --history 1s && silence 4s && no_scrub &&
    add_setting policy "upload-timeout = 3s" && dfs-cluster start c &&
    random_file f $((3 << 20)) 1 && dfs-client put f /f && copies_of /f && before=$(grep -c "^w[12] " copies) &&
    wait_until 60 live_replicas $before
'

test_expect_success 'a clean stop copies nothing, also after an election' '
    dfs-cluster stop c w3 && wait_until 60 status_says "w3 was stopped, and repair waits another 1[0-5]m" &&
    dfs-client admin brokers transfer && wait_until 60 status_says "w3 was stopped" && nothing_is_copied &&
    dfs-cluster start c w3 && wait_until 60 health_is ok
'

test_expect_success 'maintenance covers a crash and a restart of the brokers' '
    test_expect_code 3 dfs-client admin maintenance start nowhere && test_must_fail dfs-client admin maintenance start w3 --for 8d &&
    dfs-client admin maintenance start 127.0.0.1 >out && test $(wc -l <out) -eq 3 && dfs-client admin maintenance end 127.0.0.1 &&
    dfs-client admin maintenance start w3 --for 1h && dfs-client admin audit | grep "admin maintenance start w3 --for 1h" &&
    dfs-cluster kill c w3 KILL && dfs-cluster restart c b1 b2 b3 && wait_until 60 status_says "w3 is in maintenance" &&
    ! grep "w[12] is in maintenance" status && nothing_is_copied
'

test_expect_success 'repair starts when the maintenance ends' '
    dfs-client admin maintenance end w3 && wait_until 60 live_replicas 96
'

test_expect_success 'the leader has never seen the dead worker, and reclaims on the others' '
    dfs-client rm /f && wait_until 60 live_replicas 0 && dfs-client admin reclaim status | grep " 48 marked for deletion" &&
    dfs-cluster start c w3 && wait_until 60 count_is workers.w3.chunks 0 && wait_until 60 count_is reclaim.chunks_condemned 0 &&
    wait_until 60 health_is ok && cluster_down c
'

test_expect_success 'status warns that the loss of a worker would not fit' '
    cluster_make d --workers 3 --chunk-size 1MiB && patient && no_scrub && short_grace && set_capacity 64MiB w1 w2 w3 &&
    dfs-cluster start d && random_file large $((66 << 20)) 2 && dfs-client put large /large &&
    wait_until 60 status_says "NO_SPACE_FOR_REPAIR.*below 90 %"
'

test_expect_success 'repair stops at the fill limit, and writes continue' '
    dfs-cluster kill d w3 KILL && wait_until 60 status_says "REPAIR_BLOCKED.*max-fill-percent" &&
    wait_until 60 count_is repair.active 0 && below_limit w1 w2 && dfs-client put f /f && dfs-client cat /f | cmp - f
'

test_expect_success 'a return to replicas that cannot fit gets a warning, and leaves space for writes' '
    cluster_down d && rm -r d && cluster_make e --workers 3 --replicas 3 --chunk-size 1MiB && patient && no_scrub && short_grace &&
    set_capacity 64MiB w1 w2 w3 && dfs-cluster start e && dfs-client admin policy set default --code 2+1 --code-after 0 --lower-tolerance accept &&
    for i in 1 2 3 4 5 6 7; do random_file part $((10 << 20)) 1$i && dfs-client put part /$i && wait_until 60 is_coded /$i 3 || return 1; done &&
    wait_until 60 eval "dfs-client admin policy set --dry-run default --code off 2>&1 | grep \"warning: the change needs about\"" &&
    dfs-client admin policy set default --code off && wait_until 120 status_says "REPAIR_BLOCKED.*max-fill-percent" &&
    below_limit w1 w2 w3 && random_file small $((1 << 20)) 3 && dfs-client put small /small
'

test_expect_success 'coding is the way back from the fill limit' '
    dfs-client admin policy set default --code 2+1 --lower-tolerance accept &&
    for i in 1 2 3 4 5 6 7; do wait_until 120 is_coded /$i 3 || return 1; done && dfs-client cat /7 | cmp - part && cluster_down e
'

test_done
