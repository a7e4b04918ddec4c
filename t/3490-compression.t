#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Compressed chunks take less space, and every interface returns the original bytes"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/stripes.sh"
fuse_prereq

# stored_in MIN MAX FILE: the replicas of the chunks of FILE take that many MiB in the volumes.
stored_in () {
    dfs-client explain --json "$3" | grep -oE "[0-9a-f]{64}" | sort -u >digests &&
        for w in w1 w2 w3; do dfs-worker --config "$DFS_CONFIG" --node $w --dump || return 1; done >records &&
        grep -Ff digests records | grep -iE "^ *(seal|chunk) " >replicas &&
        bytes=$(sed -n "s/.* length=\([0-9]*\).*/\1/p" replicas | awk "{n += \$1} END {print n + 0}") &&
        echo "$3 takes $bytes bytes" && test $bytes -ge $(($1 * 1048576)) && test $bytes -le $(($2 * 1048576))
}

test_expect_success 'a new cluster compresses by default' '
    cluster_up c --workers 3 --replicas 2 --gateways 1 && s3_key all &&
    dfs-client admin policy list --json >policies && test "$(json 0.compress policies)" = true &&
    text_file text 16777216 1 && dfs-client put text /text && stored_in 15 17 /text &&
    dfs-client get /text back && cmp text back && dfs-client cat /text | cmp - text
'

test_expect_success 'random data is stored as it is' '
    random_file random 8388608 2 && dfs-client put random /random && stored_in 16 16 /random &&
    dfs-client cat /random | cmp - random
'

test_expect_success 'sizes around the borders of blocks, cells, frames and chunks, from files and pipes' '
    mkdir sizes && for n in 4097 65537 262143 262144 262145 1048577 4194305 ${DFS_LONG:+2097152 4194304}; do
        text_file f $n $n && mv f sizes/$n && text_file f $n 1$n && cat f | dfs-client put - /piped &&
            dfs-client cat /piped | cmp - f || return 1
    done &&
    { range_of random 0 300000; range_of text 7 3000000; range_of random 9 700000; } >sizes/mixed &&
    yes | head -c 9000000 >sizes/repetitive &&
    dfs-client put -r sizes /sizes && dfs-client get -r /sizes sizes.back && diff -r sizes sizes.back
'

test_expect_success 'S3 stores compressed chunks, and reads ranges of them' '
    text_file object 8388608 3 && s3_curl -X PUT "$s3/bucket" && s3_curl -T object "$s3/bucket/object" && stored_in 7 9 /bucket/object &&
    s3_curl "$s3/bucket/object" | cmp - object &&
    for range in 0-0 65535-65536 262143-262144 300000-1400000 4194303-4194304 1-8388606 8388607-8388607; do
        s3_curl -r $range -o part "$s3/bucket/object" &&
            range_of object ${range%-*} $((${range#*-} - ${range%-*} + 1)) | cmp - part || return 1
    done
'

test_expect_success FUSE 'the mount writes compressed chunks, and overwrites a part of one' '
    mkdir m && mount_at m && text_file mounted 8388608 4 && cp mounted m/mounted && stored_in 7 9 /mounted &&
    cmp m/text text && range_of m/sizes/mixed 290000 3100000 >part && range_of sizes/mixed 290000 3100000 | cmp - part &&
    for file in mounted m/mounted; do
        dd if=text of=$file bs=100000 count=1 seek=11 conv=notrunc || return 1
    done &&
    umount m && dfs-client cat /mounted | cmp - mounted
'

test_expect_success 'a policy turns compression off and on, and its variants follow' '
    dfs-client admin policy create plain --replicas 2 --compress OFF && dfs-client mkdir /plain &&
    dfs-client admin policy assign plain /plain &&
    text_file one 4194304 5 && dfs-client put one /plain/one && stored_in 8 8 /plain/one &&
    text_file two 4194304 6 && dfs-client put --replicas 1 two /plain/two && stored_in 4 4 /plain/two &&
    dfs-client admin policy set plain --chunk-size 2MiB && dfs-client admin policy list >list && grep "plain .* plain " list &&
    dfs-client admin policy set plain --compress on &&
    text_file three 8388608 7 && dfs-client put --replicas 1 three /plain/three && stored_in 3 5 /plain/three
'

test_expect_success 'invalid settings are refused' '
    test_expect_code 2 dfs-client admin policy set plain --compress maybe 2>err && grep "on or off" err &&
    test_must_fail dfs-client admin policy set plain-copies-1 --compress off 2>err && grep "settings of its base" err
'

test_expect_success 'the replicas of one chunk may have different forms' '
    dfs-client put --replicas 3 two /two && copies_verified 3 /two && stored_in 7 9 /two && dfs-client cat /two | cmp - two &&
    dfs-client cat /plain/two | cmp - two
'

test_expect_success 'repair copies the compressed form' '
    kill -9 "$(cluster_pid c w1)" && wait_until 60 worker_is w1 dead && copies_verified 8 /text &&
    stored_in 15 25 /text &&
    dfs-client cat /text | cmp - text && dfs-cluster start "$PWD/c" && wait_until 60 health_is ok
'

test_expect_success 'a damaged compressed replica is never returned, and is replaced' '
    flip_bits w2 && dfs-cluster restart "$PWD/c" w2 && wait_until 60 worker_is w2 up &&
    dfs-client cat /text | cmp - text && s3_curl -r 5-8000000 -o part "$s3/bucket/object" && range_of object 5 7999996 | cmp - part &&
    { dfs-client verify /text /bucket /sizes || true; } && grep chunk_damaged c/logs/w2.log &&
    wait_until 120 all_verified /text && dfs-client cat /text | cmp - text
'

test_expect_success 'the cluster stops cleanly' '
    cluster_down c
'

test_done
