#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="S3: what applications that come from MinIO rely on"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/releases.sh"

test -f "$srcdir/build-tools/python/installed" && test_set_prereq BOTO3
test -x "$mc_program" && test_set_prereq MC
cases () { # FILE [CASE…]
    cases_file=$1 && shift &&
        { "$srcdir/build-tools/python/bin/python" -B "$srcdir/t/s3/$cases_file" "$s3" "$@" >cases.out || ! cat cases.out; } &&
        grep ^ok cases.out
}

test_expect_success OLD 'a new gateway runs with the broker of release 3' '
    release 3 cluster_up old --workers 1 --replicas 1 --gateways 1 && export DFS_CONFIG=$PWD/old/cluster.cfg &&
    s3_key first && s3_curl -X PUT "$s3/before" && s3_curl -X POST "$s3/before/begun?uploads=" &&
    release 3 dfs-cluster stop old g1 && dfs-cluster start old g1 && s3_key all
'
test_expect_success OLD 'it lists the upload that the old gateway began' '
    s3_curl "$s3/before?uploads=" | grep "<Key>begun<"
'
test_expect_success OLD,BOTO3 'it lists keys without the help of that broker' '
    cases cases.py case_odd_keys_are_kept_and_sorted
'
test_expect_success OLD 'that cluster stops' 'cluster_down old'

test_expect_success 'a new cluster has the key of an ordinary user' '
    cluster_up c --workers 1 --replicas 1 --gateways 1 --master-key && s3_restricted_key all
'

test_expect_success BOTO3 'the cases of migration.py pass' 'cases migration.py'

mc_refuses () { # TEXT ARGUMENT…
    mc_text=$1 && shift && { mc "$@" >out 2>&1; cat out; } && grep "does not implement $mc_text" out
}
test_expect_success MC 'mc works, or names the feature that is missing' '
    mc ready dfs && mc mb dfs/tools && mc encrypt set sse-s3 dfs/tools && mkdir -p tree/d && echo x >tree/d/x &&
    mc mirror -a tree dfs/tools && mc_refuses "bucket versioning" version enable dfs/tools &&
    mc_refuses "object lock" mb --with-lock dfs/locked && mc_refuses lifecycle ilm rule add --expire-days 1 dfs/tools &&
    mc_refuses "MinIO.s administration" admin info dfs && mc_refuses "MinIO.s extensions" rm --force --purge dfs/tools/d &&
    test "$(mc cat dfs/tools/d/x)" = x && mc rb --force dfs/tools && test_must_fail dfs-client stat /tools
'

probes () { # LIVE READY CLUSTER READ
    for probe in live ready cluster cluster/read; do unsigned "$1" "$s3/minio/health/$probe" && shift || return; done
}
test_expect_success 'the health probes follow the worker and the broker, and hide no object' '
    random_file big 100000 1 && dfs-client put -p big /minio/health/live && s3_curl "$s3/minio/health/live" | cmp - big &&
    wait_until 60 probes 200 200 200 200 && unsigned 501 "$s3/minio/health/cluster?maintenance=true" &&
    dfs-cluster stop c w1 && wait_until 120 probes 200 200 503 503 && dfs-cluster stop c b1 && wait_until 120 probes 200 503 503 503
'

test_expect_success 'the cluster stops, and its metadata is consistent' '
    cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

test_done
