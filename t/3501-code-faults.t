#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Conversions survive kills, and repair, scrub, drain and rebalancing keep stripes complete"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/oracle.sh"
. "$srcdir/t/lib/stripes.sh"

seed=$DFS_SEED
rounds=1
test -z "${DFS_LONG-}" || rounds=12

reads_back () {
    dfs-client cat /f | cmp - f
}
# at_most N: no worker has more than N shards of one chunk of /f.
at_most () {
    is_coded /f 6 && test "$(cut -d " " -f 1,2 copies | sort | uniq -c | sort -n | awk 'END { print $1 }')" -le "$1"
}
shards_on () { # WORKER
    copies_of /f && grep -c "^$1 " copies
}
has_shards () { # WORKER LEAST [SHARDS]
    test "$(shards_on "$1")" -ge "$2" && is_coded /f "${3-6}"
}
# begun PATTERN: a part of /f matches, which is 0 for a replica.
begun () {
    copies_of /f && cut -d " " -f 3 copies | grep -qx "$1"
}
# crash NODE…: the nodes start again at once.
crash () {
    for node; do dfs-cluster kill c "$node" KILL || return 1; done && dfs-cluster start c "$@"
}
# crash_someone N: a worker if N is odd, and else the leader.
crash_someone () {
    pick 3 && if test $(($1 % 2)) -eq 1; then crash "w$((picked + 1))"; else crash "$(who_leads)"; fi
}

# The limit on repair traffic makes a conversion last long enough to be interrupted.
test_expect_success 'three servers store 4+2, once the chunks are old enough' '
    cluster_make c --brokers 3 --workers 3 --replicas 2 && patient && no_scrub &&
    short_grace && add_setting repair "bandwidth = 100MiB" "shard-delay = 1s" &&
    dfs-cluster start c && dfs-client admin policy set default --code 4+2 --code-after 1h &&
    random_file f $((32 << 20)) 1 && dfs-client put f /f && is_replicated /f 2 &&
    dfs-client admin policy set default --code-after 1s && wait_until 60 at_most 2 && reads_back
'

for round in $(seq $rounds); do
    test_expect_success "a kill interrupts the conversion to replicas, and another the one to shards (round $round)" '
        dfs-client admin policy set default --code off && wait_until 60 begun 0 && crash_someone $round && reads_back &&
        wait_until 120 is_replicated /f 2 &&
        dfs-client admin policy set default --code 4+2 --code-after 0 && wait_until 60 begun "10.." && crash_someone $((round + 1)) && reads_back &&
        wait_until 120 at_most 2 && reads_back
    '
done

test_expect_success 'the stripes survive a failover and a restart of all nodes' 'oracle reads_back'

test_expect_success 'a damaged shard is never returned, and scrub has it replaced' '
    dfs-cluster stop c w1 && flip_bits w1 && dfs-cluster start c w1 && wait_until 30 worker_is w1 up && reads_back &&
    dfs-client admin scrub w1 && wait_until 60 grep chunk_damaged c/logs/w1.log && wait_until 120 at_most 2 &&
    wait_until 120 all_verified /f && dfs-cluster stop c w2 && reads_back && dfs-cluster start c w2
'

test_expect_success 'stripes that were rebuilt on two servers are reported until the third returns' '
    wait_until 120 at_most 2 && dfs-cluster kill c w2 KILL && wait_until 120 status_says "8 erasure-coded chunks would not survive" &&
    health_is degraded && is_coded /f 6 && reads_back && dfs-cluster start c w2 && wait_until 120 at_most 2 && wait_until 60 health_is ok
'

test_expect_success 'the shards of a replaced disk are rebuilt' '
    wait_until 120 at_most 2 && dfs-cluster kill c w3 KILL && rm -r c/data/w3 && dfs-worker --node w3 --format "$PWD/c/data/w3" &&
    dfs-cluster start c w3 && reads_back && wait_until 120 has_shards w3 16 && wait_until 120 at_most 2 &&
    dfs-cluster stop c w1 && reads_back && dfs-cluster start c w1
'

test_expect_success 'stripes spread to a new worker' '
    wait_until 120 at_most 2 && dfs-cluster add-worker c w4 && wait_until 120 has_shards w4 8 && wait_until 120 at_most 2 && reads_back
'

test_expect_success 'after a drain, the stripes survive the loss of another worker' '
    dfs-client admin drain w2 && wait_until 120 status_says "w2 is drained" && dfs-client admin remove w2 && dfs-cluster stop c w2 &&
    wait_until 120 at_most 2 && dfs-cluster stop c w4 && reads_back && dfs-cluster start c w4 && wait_until 120 at_most 2
'

test_expect_success 'a drain that leaves too few servers for the code restores the replicas' '
    dfs-client admin drain w4 && wait_until 120 status_says "w4 is drained" && dfs-client admin remove w4 && dfs-cluster stop c w4 &&
    wait_until 120 is_replicated /f 2 && reads_back && all_verified /f
'

test_expect_success 'the cluster stops cleanly, and the metadata is consistent' '
    cluster_down c && for b in b1 b2 b3; do dfs-broker --config "$DFS_CONFIG" --node $b --fsck || return 1; done
'

test_expect_success 'rebalancing moves shards to an empty worker' '
    rm -r c && cluster_make c --workers 3 --replicas 2 && patient && short_grace && set_capacity 100MiB w1 w2 w3 && dfs-cluster start c &&
    dfs-client admin policy set default --code 2+1 --code-after 0 && dfs-client put f /f && wait_until 60 is_coded /f 3 &&
    dfs-cluster add-worker c w4 && set_capacity 100MiB w4 && dfs-cluster restart c w4 && wait_until 60 worker_is w4 up &&
    dfs-client admin rebalance && wait_until 120 has_shards w4 4 3 && dfs-cluster stop c w1 && reads_back && cluster_down c
'

test_done
