#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A move to a slow bucket continues after a kill of the bucket worker or the leader, and reads bring a chunk back"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/bucket.sh"

# start_move NAME: stores a new file, and waits until its object exists. The server then delays the read-back.
start_move () {
    seed=$((seed + 1)) && random_file "$1" 1500000 "$seed" && digest=$(sha256sum <"$1" | cut -c 1-64) &&
        echo slow >s3/mode && dfs-client put -q "$1" / && wait_until 60 was_read 1
}
# was_read N: the object of the last file was requested at least N times. The second read is that of the trim.
was_read () {
    test "$(grep -c "^GET .*${digest}[^ ]* *$" s3/requests)" -ge "$1"
}
# read_days_ago N: reads /hot while the clock of the bucket worker is N days behind.
read_days_ago () {
    OTHERCLOCK=$((-86400 * $1)) LD_PRELOAD=$builddir/t/lib/otherclock.so \
        dfs-cluster restart c cold && reads_back /hot
}
kill_and_start () {
    dfs-cluster kill c "$1" KILL && rm -f s3/mode && dfs-cluster start c "$1"
}

test_expect_success 'a cluster with three brokers moves every chunk to a bucket' '
    s3_start && cold_cluster --brokers 3 --workers 2 && add_bucket cold && wait_until 30 worker_is cold up &&
    wait_until 30 health_is ok && dfs-client admin policy set default --bucket-after 0 && seed=0
'

test_expect_success 'the bucket worker is killed before it has read the object back' '
    start_move first && kill_and_start cold && wait_until 60 stored 1 0 && reads_back /first
'

test_expect_success 'the leader is killed while the trim reads the object' '
    leader=$(who_leads) && start_move second && wait_until 60 was_read 2 && kill_and_start "$leader" &&
    wait_until 60 stored 2 0 && reads_back /second
'

test_expect_success LONG 'the bucket worker is killed while the trim reads the object' '
    start_move third && wait_until 60 was_read 2 && kill_and_start cold && wait_until 60 stored 3 0 && reads_back /third &&
    dfs-client rm /third && wait_until 60 stored 2 0
'

test_expect_success 'a client waits for a bucket longer than for a disk' '
    echo slow >s3/mode && dfs-client cat /second >got && cmp got second && rm s3/mode
'

test_expect_success 'a chunk that is read on three days returns to the disks' '
    random_file hot 1500000 9 && dfs-client put -q hot / && wait_until 60 stored 3 0 &&
    dfs-client admin policy set default --bucket-after 1d && read_days_ago 2 && read_days_ago 1 && wait_until 30 stored 3 0 &&
    read_days_ago 0 && wait_until 60 stored 2 2 && reads_back /hot
'

test_expect_success 'the object of the interrupted upload is found by a scrub, and deleted with its file' '
    dfs-client admin scrub && wait_until 30 grep bucket_compared c/logs/cold.log && all_verified &&
    dfs-client rm /first /second /hot && wait_until 60 objects_are 0 && cluster_down c && s3_stop
'

test_done
