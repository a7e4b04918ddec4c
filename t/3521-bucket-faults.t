#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A bucket that fails, hangs or returns wrong bytes loses no chunk, and errors name it as the cause"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/bucket.sh"

# move_after TIME: each change of the policy starts a scan at once.
move_after () {
    dfs-client admin policy set default --bucket-after "$1"
}
# read_fails STATUS TEXT: a read of /data fails with that exit status and message, and returns no byte.
read_fails () {
    test_expect_code "$1" dfs-client --timeout 2 cat /data >got 2>err && cat err && test_must_be_empty got && grep "$2" err
}
recovers () {
    rm -f s3/mode && wait_until 60 status_is health ok && reads_back /data
}
# never_deleted: the bucket still has $object, and has received no request to delete it.
never_deleted () {
    ! grep "^DELETE .*${object##*+}" s3/requests && test -f "$object"
}

test_expect_success 'a cluster has two workers with disks, a bucket worker and a file' '
    s3_start && cold_cluster --workers 2 && add_bucket cold &&
    sed -i "s/^ *bucket = .*/&\n        bucket-timeout = 1s/" c/cluster.cfg && dfs-cluster restart c cold &&
    random_file data 2000000 1 && dfs-client put -q data /data && wait_until 30 stored 0 2
'

# A server that garbles only chunks passes the next probe, so the status shows that fault only for a second.
for fault in "corrupt:wrong bytes" ${DFS_LONG:+"fail:503" "hang:timed out"}; do
    test_expect_success "during the move, the mode ${fault%:*} leaves the replicas in place" '
        wait_until 30 status_is health ok && echo "${fault%:*}" >s3/mode && move_after 0 &&
        wait_until 60 grep " bucket_failed .*${fault#*:}" c/logs/cold.log && move_after off &&
        { test "${fault%:*}" = corrupt || wait_until 30 status_says "cold: bucket: .*${fault#*:}"; } &&
        stored 0 2 && reads_back /data && recovers
    '
done

test_expect_success 'the move succeeds when the bucket works' '
    rm -f s3/objects/*.v1 && move_after 0 && wait_until 60 stored 1 0 && object=$(ls s3/objects/*.v1) && objects_are 1
'

for fault in "hang:timed out" ${DFS_LONG:+"fail:503" "garbage:wrong bytes"}; do
    test_expect_success "afterwards, the mode ${fault%:*} makes the file unavailable, and the errors name the bucket" '
        echo "${fault%:*}" >s3/mode && read_fails 6 "cannot read from the S3 bucket of worker cold: the bucket fails" &&
        wait_until 30 status_says "cold: bucket: .*${fault#*:}" && grep "^critical BUCKET_UNREADABLE" status &&
        test_must_fail dfs-client verify /data && recovers && stored 1 0
    '
done

test_expect_success 'an object with wrong bytes is reported, kept, and used again after a scrub' '
    echo corrupt >s3/mode && read_fails 7 "the S3 bucket of worker cold has returned wrong bytes" &&
    wait_until 30 status_says "cannot read 1 chunk: a bucket has returned wrong bytes" && grep critical status &&
    rm s3/mode && dfs-client admin scrub && recovers && never_deleted && ! status_says "cannot read"
'

test_expect_success 'an object that is missing for a while returns by itself, also across restarts' '
    mv "$object" hidden && read_fails 7 "the S3 bucket of worker cold .* lacks the object" &&
    dfs-cluster restart c && wait_until 60 status_says "cannot read 1 chunk" &&
    mv hidden "$object" && recovers && never_deleted && wait_until 30 stored 1 0
'

test_expect_success 'a stopped bucket worker is named, too' '
    dfs-cluster kill c cold KILL && wait_until 30 worker_is cold dead &&
    read_fails 6 "the S3 bucket of worker cold: the worker is unreachable" && dfs-cluster start c cold && recovers
'

test_expect_success 'a policy change keeps the object until the replicas are back' '
    echo fail >s3/mode && move_after off && wait_until 30 status_says "cold: bucket: .*503" && stored 1 0 &&
    never_deleted && recovers && wait_until 60 stored 0 2 && wait_until 30 objects_are 0 && reads_back /data &&
    cluster_down c && s3_stop
'

test_done
