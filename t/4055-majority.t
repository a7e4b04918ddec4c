#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The majority outvotes a diverged leader, and no chunk is deleted on that leader's word"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/releases.sh"

# quick_cluster NAME BROKERS: starts a cluster that reclaims within seconds. /a and /b share one chunk.
quick_cluster () {
    cluster_make "$1" --brokers "$2" --workers 2 --history 1s && patient &&
        sed -i "s/^    chunk-size = .*/&\n    upload-timeout = 1s\n    reclaim-grace = 1s/" "$1/cluster.cfg" &&
        dfs-cluster start "$1" && wait_until 60 health_is ok &&
        random_file file 100000 1 && dfs-client put file /a && dfs-client put file /b
}
status_is () { # KEY VALUE
    dfs-client status --json >status.json && test "$(json "$1" status.json)" = "$2"
}
b1_wants_to_delete () {
    leads_when_asked b1 && status_is reclaim.copies_dropping 2
}
votes_exceed () { # CLUSTER N
    test "$(grep -c hash_differs "$1/logs/b2.log")" -gt "$2"
}
# mislead CLUSTER: b1 leads with a reference count that is too low, and takes the chunk of /b for garbage.
# Too few brokers must be running to outvote it.
mislead () {
    wait_until 60 leads_when_asked b1 && dfs-client stat /b &&
        dfs-cluster stop "$1" b1 && "$builddir/t/lib/alter" "$1/data/b1" refs && dfs-cluster start "$1" b1 &&
        wait_until 60 leads_when_asked b1 && dfs-client rm /a && wait_until 60 b1_wants_to_delete &&
        votes=$(grep -c hash_differs "$1/logs/b2.log") && wait_until 60 votes_exceed "$1" $((votes + 1)) &&
        wait_until 60 b1_wants_to_delete && wait_until 60 status_says "no chunk is deleted until a majority decides"
}
only_b1_is_outvoted () { # CLUSTER
    wait_until 60 grep "differs from that of a majority" "$1/logs/b1.log" &&
        files_lack namespace_differs "$1"/logs/b[2-5].log
}
b_is_intact () {
    dfs-client cat /b >out && cmp file out && copies_verified 2 /b
}
b_is_reclaimed () {
    dfs-client rm /b && wait_until 60 status_is workers.w1.chunks 0 && wait_until 60 status_is workers.w2.chunks 0
}

test_expect_success 'one of three brokers is down: a diverged leader deletes nothing, and condemns no broker' '
    quick_cluster three 3 && dfs-cluster stop three b3 && mislead three && files_lack namespace_differs three/logs
'

test_expect_success 'the third broker returns, and the leader is outvoted' '
    dfs-cluster start three b3 && only_b1_is_outvoted three && b_is_intact
'

test_expect_success 'two of three brokers confirm a deletion' '
    dfs-cluster stop three b1 && b_is_reclaimed && cluster_down three
'

test_expect_success 'five brokers: the intact ones elect a leader after the diverged one has stopped' '
    quick_cluster five 5 && dfs-cluster stop five b4 b5 && mislead five &&
    dfs-cluster kill five b1 KILL && dfs-cluster start five b4 && b_is_intact && dfs-client mkdir /later
'

test_expect_success 'the former leader is outvoted when it returns' '
    test_might_fail dfs-cluster start five b1 && only_b1_is_outvoted five && b_is_intact && cluster_down five
'

test_expect_success OLD 'a follower of release 4 confirms a deletion' '
    release 4 quick_cluster mixed 3 && DFS_CONFIG=$PWD/mixed/cluster.cfg &&
    dfs-cluster stop mixed b1 b3 && dfs-cluster start mixed b1 && wait_until 60 leads_when_asked b1 &&
    dfs-client rm /a && b_is_reclaimed && cluster_down mixed
'

test_done
