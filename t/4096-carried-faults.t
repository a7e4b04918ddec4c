#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="Carried chunks survive the loss of brokers, and hide no stopped or full worker"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/carried.sh"
. "$srcdir/t/lib/stripes.sh"

store () { # NAME [OPTION…]
    random_file new 20000 "$1" && dfs-client put --user anna "${@:2}" new "/files/$1" && mv new "files/$1"
}
everything_reads_back () {
    rm -rf back && dfs-client get --user anna -r /files back && diff -r files back
}
restart_with_delay () {
    carry_delay "$1" && dfs-cluster restart c b1 b2 b3
}
lose_brokers () {
    for broker in b1 b2 b3; do dfs-cluster kill c $broker KILL || return 1; done && rm -r c/data/b?
}
has_applied () { # BROKER INDEX
    test "$(broker_field "$1" applied)" -ge "$2"
}
workers_have_backup () {
    dfs-broker --check-backup c/data/w1/names | grep -w "files=$(find files -type f | wc -l)"
}

test_expect_success 'a cluster keeps its carried chunks for an hour' '
    cluster_make c --brokers 3 --workers 2 --replicas 2 && slow_heartbeats && silence 20s && carry_delay 1h && dfs-cluster start c &&
    dfs-client mkdir /files && dfs-client admin user add anna --here --write /files && mkdir files && wait_until 60 health_is ok
'

test_expect_success 'a carried chunk survives the leader' '
    carries 1 store first && victim=$(who_leads) && dfs-cluster kill c $victim KILL && everything_reads_back &&
    carried_chunks_are 1 && dfs-cluster start c && wait_until 60 health_is ok
'

test_expect_success 'a follower serves it without a quorum' '
    wait_until 60 leads_when_asked b1 && wait_until 60 has_applied b3 "$(broker_field b1 log_index)" &&
    dfs-cluster kill c b2 KILL && dfs-cluster kill c b1 KILL &&
    dfs-client get --user anna --stale /files/first stale && cmp files/first stale && dfs-cluster start c
'

test_expect_success 'the backup on the workers has it after the loss of all brokers' '
    wait_until 60 workers_have_backup && lose_brokers && dfs-cluster recover --apply c && wait_until 60 health_is ok &&
    carried_chunks_are 1 && everything_reads_back
'

test_expect_success 'a backup file has carried chunks in its full copy and in its appended changes' '
    dfs-client admin backup create metadata.bak && carries 1 store second && dfs-client admin backup create --append metadata.bak &&
    lose_brokers && dfs-cluster label --new c b1 b2 b3 && dfs-broker --node b1 --restore metadata.bak && dfs-cluster start c &&
    wait_until 60 dfs-client admin broker replace b2 && wait_until 60 dfs-client admin broker replace b3 &&
    wait_until 60 health_is ok && carried_chunks_are 2 && everything_reads_back
'

test_expect_success 'with too few workers, a small write fails like a large one, and carried chunks stay readable' '
    dfs-cluster kill c w2 KILL && wait_until 60 worker_is w2 dead &&
    carries 0 wait_until 60 refused_with "not enough workers" store refused --timeout 1 &&
    everything_reads_back
'

test_expect_success 'the health reports chunks that cannot leave the brokers, until the worker returns' '
    restart_with_delay 1s && wait_until 180 status_says CARRIED_CHUNKS_STUCK && dfs-cluster start c && offloaded &&
    wait_until 120 health_is ok && is_replicated /files/first 2 && is_replicated /files/second 2 && everything_reads_back
'

test_expect_success 'beyond the budget, a chunk goes to the workers without an error' '
    add_setting policy "carry-budget = 16KiB" && restart_with_delay 1h && wait_until 60 health_is ok &&
    carries 0 store beyond && is_replicated /files/beyond 2 && sed -i /carry-budget/d c/cluster.cfg
'

test_expect_success 'full workers refuse a small write' '
    random_file large 20000000 1 && dfs-client put large /large && set_capacity 16MiB w1 w2 && dfs-cluster restart c &&
    wait_until 60 worker_is w1 up && wait_until 60 worker_is w2 up &&
    carries 0 test_expect_code 1 store refused 2>err && grep "no space left" err && everything_reads_back
'

test_expect_success 'the metadata is consistent' '
    cluster_down c && for broker in b1 b2 b3; do dfs-broker --node $broker --fsck || return 1; done
'

test_done
