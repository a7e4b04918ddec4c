#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Carried chunks reach the workers despite erasures, drains, crashes and restored backups"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/carried.sh"
. "$srcdir/t/lib/stripes.sh"

store () { # NUMBER
    random_file "files/$1" 20000 "$1" && dfs-client put -q "files/$1" "/files/$1"
}
all_read_back () {
    rm -rf back && dfs-client get -q -r /files back && diff -r files back
}
restart_with_delay () {
    carry_delay "$1" && dfs-cluster kill c b1 KILL && dfs-cluster start c b1
}

test_expect_success 'a single broker carries chunks only for a policy with one replica' '
    cluster_make c --workers 2 --replicas 1 && patient && carry_delay 1h && dfs-cluster start c &&
    wait_until 60 health_is ok && mkdir files && dfs-client mkdir /files && carries 1 store 1 && carries 1 store 2 &&
    random_file twice 20000 99 && carries 0 dfs-client put --replicas 2 twice /twice && dfs-client rm --purge /twice
'

test_expect_success 'an erasure removes the bytes from the metadata' '
    carries 1 store 3 && carries 0 dfs-client rm /files/3 && dfs-client restore /files/3 &&
    carries -1 dfs-client rm --purge /files/3 && mv files/3 erased && dfs-client admin backup before-move &&
    dfs-cluster stop c b1 && dfs-broker --node b1 --fsck && dfs-broker --node b1 --dump >dump &&
    grep -q "$(od -An -tx1 -N16 files/1 | tr -d " ")" dump && files_lack "$(od -An -tx1 -N16 erased | tr -d " ")" dump &&
    dfs-cluster start c b1
'

test_expect_success 'a draining worker gets none of them' '
    dfs-client admin worker drain w1 && restart_with_delay 1s && offloaded &&
    dfs-cluster stop c w1 && all_read_back && all_verified &&
    dfs-cluster start c w1 && dfs-client admin worker undrain w1
'

test_expect_success 'a backup from before the move restores them, even if their worker has lost its disk' '
    cluster_down c && rm -r c/data/b1 c/data/w2 && dfs-cluster label --new c b1 w2 && carry_delay 1h &&
    dfs-broker --node b1 --restore before-move && dfs-cluster start c && wait_until 60 carried_chunks_are 2 &&
    all_read_back && restart_with_delay 1s && offloaded && all_read_back && all_verified
'

test_expect_success 'that backup also works while the workers have them' '
    cluster_down c && rm -r c/data/b1 && dfs-cluster label --new c b1 && dfs-broker --node b1 --restore before-move &&
    dfs-cluster start c && offloaded && all_read_back && all_verified
'

test_expect_success 'verify still checks the replicas of a chunk that is carried again' '
    restart_with_delay 1h && wait_until 60 health_is ok && cp files/1 files/twin &&
    carries 1 dfs-client put files/twin /files/twin && dfs-client verify /files/1 >out && grep " [12] replicas: 0 corrupt" out
'

test_expect_success 'a chunk outlives its first file, and follows a policy with more replicas' '
    carries 1 store 7 && dfs-client cp /files/7 /files/copy && mv files/7 files/copy && dfs-client rm --purge /files/7 &&
    dfs-client admin policy create gold --replicas 2 && dfs-client admin policy assign gold /files/copy && all_read_back &&
    restart_with_delay 1s && offloaded && wait_until 120 is_replicated /files/copy 2 && all_read_back
'

test_expect_success 'a crash of all nodes around the move loses nothing' '
    restart_with_delay 10ms && for i in 4 5 6; do
        wait_until 60 health_is ok && store $i && kill -KILL $(for node in b1 w1 w2; do cluster_pid c $node; done) &&
        wait_until 60 eval "dfs-cluster start c && health_is ok" || return 1
    done && offloaded && all_read_back && all_verified && cluster_down c && dfs-broker --node b1 --fsck
'

test_done
