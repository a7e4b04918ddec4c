#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A bucket worker serves reads and repairs, gets no uploads, and outlasts a hanging bucket and the loss of its index"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/bucket.sh"
. "$srcdir/t/lib/releases.sh"

# start_worker NAME: starts it in the background, and waits until the broker has its replicas.
start_worker () {
    { dfs-worker --node "$1" >>"c/logs/$1.log" 2>&1 & } && wait_until 30 worker_is "$1" up
}
stop_worker () {
    # A worker can reach the broker before it has written this file.
    wait_until 30 test -s "c/run/$1.ready" &&
        stop_pid=$(sed -n "s/^pid //p" "c/run/$1.ready") && kill "$stop_pid" && wait_until 30 test ! -e "c/run/$1.ready" &&
        { wait "$stop_pid" 2>/dev/null || :; }
}
# replace_disk NAME: starts a stopped worker with an empty data directory.
replace_disk () {
    rm -r "c/data/$1" && dfs-worker --node "$1" --format "$PWD/c/data/$1" && start_worker "$1"
}

# The policy allows the objects, but its delay keeps it from moving anything.
test_expect_success 'a cluster has one worker with a disk, and one whose bucket has the only replicas of two files' '
    s3_start && cluster_up c --workers 1 && add_bucket w2 && dfs-client admin policy set default --bucket-after 1000d &&
    random_file plain 3000000 1 && seq 400000 >text &&
    dfs-client put plain /plain && dfs-client put text /text && stop_worker w1 && stop_worker w2 &&
    "$builddir/t/lib/bucket_put" c/cluster.cfg w2 plain text &&
    replace_disk w1 && start_worker w2 && wait_until 30 in_bucket 2
'

test_expect_success 'the bucket gets no uploads, and adds no capacity' '
    for i in 1 2 3 4 5 6 7 8; do random_file more 100000 "1$i" && dfs-client put more /more || return; done &&
    in_bucket 2 && status_is workers.w2.bytes_free 0 && status_is workers.w2.bytes_used 0
'

test_expect_success 'whole files and ranges come from the bucket' '
    reads_back /plain /text && grep "bytes=[1-9]" s3/requests
'

test_expect_success OLD,LONG 'clients of earlier releases read from the bucket, with a file that lacks its keys' '
    test_must_fail release 2 dfs-client ls / 2>err && grep bucket err &&
    grep -v "^ *bucket" c/cluster.cfg >c/old.cfg &&
    old_clients_read /plain plain --config c/old.cfg && old_clients_read /text text --config c/old.cfg
'

test_expect_success 'a new data directory gets its index from the bucket' '
    stop_worker w2 && replace_disk w2 && wait_until 30 in_bucket 2 && wait_until 30 reads_back /plain /text &&
    wait_until 30 status_is workers.w2.condition read-only &&
    stop_worker w2 && dfs-worker --node w2 --take-over && start_worker w2 && wait_until 30 in_bucket 2
'

test_expect_success LONG 'a hanging bucket makes the worker report trouble, and nothing is lost' '
    echo hang >s3/mode && test_must_fail dfs-client --timeout 3 cat /plain >got &&
    wait_until 60 status_is workers.w2.condition read-only && status_field workers.w2.trouble | grep "timed out" &&
    status_is workers.w2.state up && grep " bucket_failed " c/logs/w2.log &&
    rm s3/mode && wait_until 60 status_is workers.w2.condition ok && reads_back /plain /text && in_bucket 2
'

test_expect_success 'a drain copies the chunks from the bucket to a disk' '
    dfs-client admin drain w2 && wait_until 60 status_is workers.w1.chunks 10 && stop_worker w2 && reads_back /plain /text
'

test_expect_success 'the broker refuses the worker without its bucket' '
    grep -v "^ *bucket" c/cluster.cfg >c/other.cfg &&
    { dfs-worker --config c/other.cfg --node w2 >>other.log 2>&1 & } &&
    wait_until 30 grep "registered with a bucket" other.log c/logs/b1.log && stop_worker w2 &&
    stop_worker w1 && cluster_down c
'

test_expect_success OLD 'a cluster at format level 2 admits a bucket worker only after the upgrade' '
    mv c first && release 2 cluster_up c --workers 1 && cluster_down c && add_bucket w2 &&
    { dfs-broker --node b1 >>c/logs/b1.log 2>&1 & } && start_worker w1 &&
    { dfs-worker --node w2 >>c/logs/w2.log 2>&1 & } && wait_until 30 grep "needs format level 3" c/logs/w2.log &&
    test_must_fail worker_state w2 && dfs-client admin upgrade && wait_until 30 worker_is w2 up &&
    status_is workers.w2.bytes_free 0 && stop_worker w2 && stop_worker w1 && stop_worker b1
'

test_expect_success 'the S3 server stops' '
    s3_stop
'

test_done
