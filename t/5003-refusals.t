#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A refused write leaves a healthy cluster healthy"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/releases.sh"
check_refusals

test_expect_success 'more replicas than workers are refused, and create no policy' '
    cluster_up c --workers 3 && wait_until 30 refusal_healthy && random_file f 1000000 1 &&
    test_expect_code 6 dfs-client put --replicas 4 f /f 2>err && grep "not enough workers for --replicas 4: the cluster has 3" err &&
    dfs-client admin policy list >out && ! grep copies-4 out
'

test_expect_success 'the brokers do not remember a write that they could not place' '
    dfs-client admin policy create wide --replicas 4 && dfs-client mkdir /wide && dfs-client admin policy assign wide /wide &&
    test_expect_code 6 dfs-client put f /wide && refusal_healthy && dfs-client put f /f && cluster_down c
'

test_expect_success OLD 'the check finds that release 5 stays critical' '
    release 5 cluster_up old --workers 3 && DFS_CONFIG=$PWD/old/cluster.cfg && wait_until 30 refusal_healthy &&
    (wait_no_more=t && stays_healthy release 5 dfs-client put --replicas 4 f /f; test $? -eq 127) && release 5 cluster_down old
'

test_done
