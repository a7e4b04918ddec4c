#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="S3: what applications that come from MinIO rely on"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/releases.sh"

test -f "$srcdir/build-tools/python/installed" && test_set_prereq BOTO3
cases () { # FILE [CASE…]
    cases_file=$1 && shift &&
        { "$srcdir/build-tools/python/bin/python" -B "$srcdir/t/s3/$cases_file" "$s3" "$@" >cases.out || ! cat cases.out; } &&
        grep ^ok cases.out
}

test_expect_success OLD 'a new gateway runs with the broker of release 3' '
    release 3 cluster_up old --workers 1 --replicas 1 --gateways 1 && export DFS_CONFIG=$PWD/old/cluster.cfg &&
    release 3 dfs-cluster stop old g1 && dfs-cluster start old g1 && s3_key all
'
test_expect_success OLD,BOTO3 'it lists keys without the help of that broker' '
    cases cases.py case_odd_keys_are_kept_and_sorted
'
test_expect_success OLD 'that cluster stops' 'cluster_down old'

test_expect_success 'a new cluster has the key of an ordinary user' '
    cluster_up c --workers 1 --replicas 1 --gateways 1 --master-key && s3_restricted_key all
'

test_expect_success BOTO3 'the cases of migration.py pass' 'cases migration.py'

test_expect_success 'the cluster stops, and its metadata is consistent' '
    cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

test_done
