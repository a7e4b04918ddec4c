# SPDX-License-Identifier: MPL-2.0
# Helpers for tests of buckets. Source this file after cluster.sh. The cluster is ./c, and every
# bucket is on the loopback interface.

. "$srcdir/t/lib/stripes.sh"

export AWS_EC2_METADATA_DISABLED=true

# s3_start, s3_stop: run the server of t/lib/s3_server.h, whose state is in ./s3.
s3_start () {
    { "$builddir/t/lib/s3_serve" s3 & } && s3_pid=$! && wait_until 30 test -s s3/port
}
s3_stop () {
    kill "$s3_pid" && wait "$s3_pid"
}
# objects_are N: that server has N objects of chunks.
objects_are () {
    test "$(find s3/objects -name "*.v1" | wc -l)" -eq "$1"
}

# add_bucket NAME [OPTION…]: adds a bucket worker. Without options, it uses the server of s3_start.
add_bucket () {
    bucket_worker=$1
    shift
    test $# -gt 0 || set -- --bucket "http://127.0.0.1:$(cat s3/port)/cold/dfs" --bucket-credentials ../s3/credentials
    dfs-cluster add-worker "$@" "$PWD/c" "$bucket_worker"
}
# take_over NAME: makes that worker the owner of its objects.
take_over () {
    dfs-cluster stop c "$1" && dfs-worker --node "$1" --take-over && dfs-cluster start c "$1"
}
# cold_cluster [INIT OPTION…]: starts ./c with two replicas, and with timers that delete within seconds.
cold_cluster () {
    cluster_make c --replicas 2 "$@" && patient &&
        sed -i "s/history = .*/history = 1s\n    upload-timeout = 3s\n    reclaim-grace = 3s/" c/cluster.cfg &&
        dfs-cluster start "$PWD/c"
}

# status_field PATH: prints a value of the status, such as health or workers.w1.state.
status_field () {
    dfs-client status --json >status.json
    json "$1" status.json
}
status_is () {
    test "$(status_field "$1")" = "$2"
}
# in_bucket N: the buckets have N chunks.
in_bucket () {
    "$builddir/t/lib/storage" >storage.json && test "$(json bucket.copies storage.json)" -eq "$1"
}
# stored OBJECTS COPIES: the buckets have so many chunks, and the disks so many replicas and shards.
stored () {
    in_bucket "$1" && test $(($(json ssd.copies storage.json) + $(json hdd.copies storage.json))) -eq "$2"
}

# reads_back PATH…: each file, and a range of it, has the content of the local file with that base name.
reads_back () {
    for bucket_path; do
        dfs-client cat "$bucket_path" >got && cmp got "${bucket_path##*/}" &&
            rm got && dfs-client get -q --range 700000-799999 "$bucket_path" got &&
            range_of "${bucket_path##*/}" 700000 100000 | cmp - got || return
    done
}
