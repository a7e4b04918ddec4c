#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Workers that are paused or down are unreachable; their data is not lost"
. "${srcdir:-.}/t/lib/cluster.sh"
. "${srcdir:-.}/t/lib/gateway.sh"

case_failed () {
    kill -CONT $(cluster_pid c w1)
}

test_expect_success 'one worker holds a large file, and the brokers hold a small one' '
    cluster_make c --workers 2 --replicas 1 --gateways 1 && silence 2s && dfs-cluster start c &&
    dfs-cluster stop c w2 && wait_until 60 worker_is w2 dead && mkdir tree && random_file tree/large 300000 1 &&
    echo small >tree/small && dfs-client put -r tree /tree
'

test_expect_success 'a get waits for a worker that was declared dead' '
    kill -STOP $(cluster_pid c w1) && wait_until 60 worker_is w1 dead &&
    { dfs-client get -v --timeout 300 /tree/large back 2>err & } && get=$! && wait_until 60 grep -q operation err &&
    test_expect_code 6 dfs-client get --timeout 1 /tree/large never &&
    kill -CONT $(cluster_pid c w1) && wait $get && cmp tree/large back
'

test_expect_success 'after its timeout it says "unreachable", and still fetches the other files' '
    dfs-cluster kill c w1 KILL && wait_until 60 worker_is w1 dead && begun=$(date +%s) &&
    test_expect_code 6 dfs-client get -r --timeout 3 /tree partial 2>err && test $(($(date +%s) - begun)) -ge 3 &&
    cat err && grep "large.*unreachable" err && test_cmp tree/small partial/small && test ! -e partial/large
'

test_expect_success 'the data is lost once the administrator gives the worker up' '
    dfs-cluster start c w2 && dfs-client admin remove --force w1 && test_expect_code 7 dfs-client get --timeout 300 /tree/large never
'

test_expect_success curl 'S3 reports lost data as an internal error' '
    s3_key all && test "$(s3_status "$s3/tree/large")" = 500 && { s3_curl "$s3/tree/large" >text; test $? = 22; } &&
    grep "<Code>InternalError<.*No intact replica" text
'

test_done
