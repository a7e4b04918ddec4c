#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A copy of a cluster changes nothing in the bucket of the original, until an administrator takes it over"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/bucket.sh"
. "$srcdir/t/lib/releases.sh"

# on NAME COMMAND…: runs the command for the cluster ./NAME.
on () (
    export DFS_CONFIG="$PWD/$1/cluster.cfg"
    shift
    "$@"
)
# archive NAME N: stores a file, which becomes object number N.
archive () {
    random_file "$1" 1100000 "$2" && dfs-client put -q "$1" / && wait_until 60 stored "$2" 0
}
start_archive () {
    cold_cluster --workers 2 && add_bucket cold && wait_until 30 worker_is cold up &&
        dfs-client admin policy set default --bucket-after 0 && archive old 1
}
# is_fenced NAME REASON: the bucket worker of that cluster reports that it is not the owner.
is_fenced () {
    wait_until 90 grep "not the owner: .*$2" "$1/logs/cold.log" && on "$1" wait_until 30 status_is workers.cold.condition read-only
}
# clone_is_fenced REASON: a copy of the bucket worker's directory does not own the objects.
clone_is_fenced () {
    rm -rf clone && cp -a c clone && dfs-cluster start "$PWD/clone" cold &&
        wait_until 30 grep "not the owner: .*$1" clone/logs/cold.log && cluster_down clone
}

test_expect_success 'a file moves to the bucket after a metadata backup' '
    s3_start && start_archive && dfs-client admin backup metadata.bak &&
    dfs-cluster stop c cold && cp -a c/data/cold/bucket-index old-index && dfs-cluster start c cold && archive new 2
'

test_expect_success 'a rehearsal of the restore reads the bucket, and deletes nothing' '
    mkdir copy && cp -a c/cluster.cfg c/keys copy && dfs-cluster mark --new copy b1 w1 w2 cold &&
    on copy dfs-broker --node b1 --restore metadata.bak && : >s3/requests && dfs-cluster start "$PWD/copy" &&
    on copy wait_until 60 in_bucket 2 && on copy reads_back /old &&
    on copy dfs-client admin reclaim resume && on copy wait_until 120 in_bucket 1 &&
    ! wait_at_most 6 objects_are 1 && ! grep "^PUT\|^DELETE" s3/requests &&
    is_fenced copy "another data directory" && reads_back /old /new && wait_until 30 status_is health ok
'

test_expect_success 'the copy keeps its new chunks on its disks' '
    random_file own 1100000 7 && on copy dfs-client put -q own / && on copy dfs-client admin policy set default --bucket-after 1s &&
    on copy wait_until 60 status_says "cannot move 1 chunk to a bucket" && on copy wait_until 60 stored 1 2 &&
    objects_are 2 && cluster_down copy
'

test_expect_success 'a worker with an outdated index lists the bucket, and downloads nothing' '
    dfs-cluster stop c cold && cp old-index/* c/data/cold/bucket-index && : >s3/requests && : >c/logs/cold.log &&
    dfs-cluster start c cold && wait_until 30 grep bucket_indexed c/logs/cold.log &&
    wait_until 30 in_bucket 2 && wait_until 30 status_is health ok && ! grep "[.]v1 *$" s3/requests && reads_back /new
'

test_expect_success 'a copied data directory is not the owner' '
    cluster_down c && clone_is_fenced "copied or moved" && dfs-cluster start "$PWD/c" && wait_until 60 status_is health ok
'

test_expect_success 'a takeover has a preview, and the previous owner notices it' '
    : >s3/requests && on copy dfs-worker --node cold --take-over --dry-run >out &&
    grep "current owner: another data directory" out && grep "would take over 2 objects" out && ! grep ^PUT s3/requests &&
    on copy dfs-worker --node cold --take-over && dfs-client rm /old && is_fenced c "another data directory" &&
    objects_are 2 && take_over cold && wait_until 120 objects_are 1 && reads_back /new
'

test_expect_success 'the objects are found again after the worker has moved with a new key' '
    dfs-cluster kill c cold && wait_until 60 worker_is cold dead && dfs-cluster replace --go --host localhost c cold &&
    take_over cold && wait_until 60 status_is health ok && reads_back /new
'

test_expect_success 'replace takes over after the loss of the data directory, but only on request' '
    dfs-cluster stop c cold && rm -r c/data/cold && dfs-cluster replace --apply c cold >out && grep -e --take-over out &&
    dfs-cluster replace --take-over c cold >out && grep "take over http" out && is_fenced c "another data directory" &&
    dfs-cluster replace --take-over --apply c cold && wait_until 60 status_is health ok &&
    dfs-cluster stop c cold && rm -r c/data/cold && dfs-cluster replace --take-over --apply c cold &&
    wait_until 60 status_is health ok && reads_back /new && test_expect_code 2 dfs-cluster replace --take-over c w1
'

test_expect_success 'remove-worker names the objects that remain' '
    dfs-cluster remove-worker --dry-run c cold >out && grep "would give up" out && ! grep "delete them" out &&
    dfs-client admin drain cold && wait_until 60 sh -c "dfs-cluster remove-worker c cold >out" &&
    folder=$(sed -n "s|^the objects below http://[^/]*/\([^ ]*\) were not deleted.*|\1|p" out | tr / +) &&
    test -f "s3/objects/${folder}dfs-label" && reads_back /new && cluster_down c
'

test_expect_success OLD 'at format level 3, the directory of release 3 becomes the owner, and a copy of it does not' '
    rm -r c s3/objects/* && release 3 start_archive && cluster_down c &&
    { test "$(stat -c %W c)" = 0 || clone_is_fenced "names no owner"; } &&
    dfs-cluster start "$PWD/c" && wait_until 30 sh -c "ls s3/objects/*dfs-owner" && archive new 2 &&
    cluster_down c && clone_is_fenced "copied or moved"
'

test_expect_success OLD 'release 3 can still use that bucket' '
    release 3 dfs-cluster start "$PWD/c" && wait_until 60 status_is health ok && reads_back /old /new && cluster_down c
'

test_expect_success 'the S3 server stops' '
    s3_stop
'

test_done
