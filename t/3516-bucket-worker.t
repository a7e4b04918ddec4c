#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A bucket worker serves reads and repairs, gets no uploads, and outlasts a hanging bucket and the loss of its index"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/releases.sh"

export AWS_EC2_METADATA_DISABLED=true

# add_bucket: adds the worker w2, which uses the S3 server.
add_bucket () {
    dfs-cluster add-worker --bucket "http://127.0.0.1:$(cat s3/port)/cold/dfs" --bucket-credentials ../s3/credentials "$PWD/c" w2
}
# start_worker NAME: starts it in the background, and waits until the broker has its replicas.
start_worker () {
    { dfs-worker --node "$1" >>"c/logs/$1.log" 2>&1 & } && wait_until 30 worker_is "$1" up
}
stop_worker () {
    stop_pid=$(sed -n "s/^pid //p" "c/run/$1.ready") && kill "$stop_pid" && wait_until 30 test ! -e "c/run/$1.ready" &&
        { wait "$stop_pid" 2>/dev/null || :; }
}
# replace_disk NAME: starts a stopped worker with an empty data directory.
replace_disk () {
    rm -r "c/data/$1" && dfs-worker --node "$1" --format "$PWD/c/data/$1" && start_worker "$1"
}
# worker_field NAME FIELD: prints a field of the worker's status.
worker_field () {
    dfs-client status --json >status.json
    json "workers.$1.$2" status.json
}
field_is () {
    test "$(worker_field "$1" "$2")" = "$3"
}
in_bucket () {
    "$builddir/t/lib/storage" >storage.json && test "$(json bucket.copies storage.json)" = "$1"
}
reads_back () {
    for name in plain text; do
        dfs-client cat "/$name" >got && cmp got "$name" &&
            rm got && dfs-client get --range 700000-799999 "/$name" got &&
            tail -c +700001 "$name" | head -c 100000 | cmp - got || return
    done
}

test_expect_success 'a cluster has one worker with a disk, and one whose bucket has the only replicas of two files' '
    { "$builddir/t/lib/s3_serve" s3 & } && server=$! && wait_until 30 test -s s3/port &&
    cluster_up c --workers 1 && add_bucket &&
    random_file plain 3000000 1 && seq 400000 >text &&
    dfs-client put plain /plain && dfs-client put text /text && stop_worker w1 && stop_worker w2 &&
    "$builddir/t/lib/bucket_put" c/cluster.cfg w2 plain text &&
    replace_disk w1 && start_worker w2 && wait_until 30 in_bucket 2
'

test_expect_success 'the bucket gets no uploads, and adds no capacity' '
    for i in 1 2 3 4 5 6 7 8; do random_file more 100000 "1$i" && dfs-client put more /more || return; done &&
    in_bucket 2 && field_is w2 bytes_free 0 && field_is w2 bytes_used 0
'

test_expect_success 'whole files and ranges come from the bucket' '
    reads_back && grep "bytes=[1-9]" s3/requests
'

test_expect_success OLD 'clients of earlier releases read from the bucket, with a file that lacks its keys' '
    test_must_fail release 2 dfs-client ls / 2>err && grep bucket err &&
    grep -v "^ *bucket" c/cluster.cfg >c/old.cfg &&
    old_clients_read /plain plain --config c/old.cfg && old_clients_read /text text --config c/old.cfg
'

test_expect_success 'a new data directory gets its index from the bucket' '
    stop_worker w2 && replace_disk w2 && wait_until 30 in_bucket 2 && wait_until 30 reads_back
'

test_expect_success 'a hanging bucket makes the worker report trouble, and nothing is lost' '
    echo hang >s3/mode && test_must_fail dfs-client --timeout 3 cat /plain >got &&
    wait_until 60 field_is w2 condition read-only && worker_field w2 trouble | grep "timed out" &&
    field_is w2 state up && grep " bucket_failed " c/logs/w2.log &&
    rm s3/mode && wait_until 60 field_is w2 condition ok && reads_back && in_bucket 2
'

test_expect_success 'a drain copies the chunks from the bucket to a disk' '
    dfs-client admin drain w2 && wait_until 60 field_is w1 chunks 10 && stop_worker w2 && reads_back
'

test_expect_success 'the broker refuses the worker without its bucket' '
    grep -v "^ *bucket" c/cluster.cfg >c/other.cfg &&
    { dfs-worker --config c/other.cfg --node w2 >>other.log 2>&1 & } &&
    wait_until 30 grep "registered with a bucket" other.log c/logs/b1.log && stop_worker w2 &&
    stop_worker w1 && cluster_down c
'

test_expect_success OLD 'a cluster at format level 2 admits a bucket worker only after the upgrade' '
    mv c first && release 2 cluster_up c --workers 1 && cluster_down c && add_bucket &&
    { dfs-broker --node b1 >>c/logs/b1.log 2>&1 & } && start_worker w1 &&
    { dfs-worker --node w2 >>c/logs/w2.log 2>&1 & } && wait_until 30 grep "needs format level 3" c/logs/w2.log &&
    test_must_fail worker_state w2 && dfs-client admin upgrade && wait_until 30 worker_is w2 up &&
    field_is w2 bytes_free 0 && stop_worker w2 && stop_worker w1 && stop_worker b1
'

test_expect_success 'the S3 server stops' '
    kill "$server" && wait "$server"
'

test_done
