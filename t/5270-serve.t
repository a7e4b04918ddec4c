#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="dfs-cluster serve runs a persistent S3 server, which can grow"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/hosts.sh"

export DFS_CONFIG="$PWD/c/cluster.cfg"
serve () { # ID SECRET
    AWS_ACCESS_KEY_ID=$1 AWS_SECRET_ACCESS_KEY=$2
    rm -f served
    DFS_ACCESS_KEY_ID=$1 DFS_SECRET_ACCESS_KEY=$2 dfs-cluster serve --port 0 c >served 2>&1 &
    server=$!
    wait_until 120 grep -s "^S3 endpoint" served && s3=$(sed -n "s/^S3 endpoint: //p" served)
}
refuses () { # TEXT SECRET ARGUMENT…
    text=$1 secret=$2 && shift 2 &&
        test_must_fail env DFS_ACCESS_KEY_ID=app DFS_SECRET_ACCESS_KEY="$secret" dfs-cluster serve "$@" 2>err && cat err && grep -e "$text" err
}
has_object () {
    s3_curl "$s3/bucket/big" | cmp - big
}

test_expect_success 'bad credentials and a directory of MinIO are refused before anything is created' '
    test_expect_code 2 dfs-cluster serve c 2>err && grep DFS_SECRET_ACCESS_KEY err && refuses "but has 5" short c && test ! -e c &&
    mkdir -p old/.minio.sys && refuses MinIO app-secret old && test -z "$(ls old)"
'

test_expect_success 'the first run serves S3, and excludes a second server' '
    serve app app-secret && random_file big 100000 1 && s3_curl -X PUT "$s3/bucket" && s3_curl -T big "$s3/bucket/big" &&
    refuses serve.lock app-secret c && refuses --port app-secret --port 1 c && refuses --plain app-secret --plain c && has_object
'

test_expect_success 'it prints a login link for the web interface' '
    open_link "$(sed -n "s/^web interface: //p" served)"
'

test_expect_success 'after SIGKILL, the next run has the data and the same key' '
    printf "heartbeat\n    timeout = 60s\n" >>c/cluster.cfg &&
    kill -KILL $server && ! wait $server && serve app app-secret && has_object &&
    test "$(dfs-client admin audit | grep -c "key add serve")" = 1
'

test_expect_success 'the server fails if a node dies' '
    dfs-cluster kill c w1 && test_expect_code 1 wait $server && grep "w1: killed" served && test ! -e c/run/b1.ready
'

test_expect_success 'a new secret replaces the old one, and SIGTERM stops all nodes' '
    serve app new-secret && has_object && test "$(AWS_SECRET_ACCESS_KEY=app-secret s3_status "$s3/")" = 403 &&
    kill $server && wait $server && test "$(grep -c ": stopped" served)" = 3 && files_lack new-secret c
'

test_expect_success 'the directory is an ordinary cluster, whose data moves to a new worker' '
    dfs-cluster start c && dfs-cluster worker add c w2 && dfs-client admin worker drain w1 &&
    wait_until 120 dfs-cluster worker remove c w1 &&
    s3=http://127.0.0.1:$(gateway_port c g1 s3) && has_object && dfs-cluster stop c
'

test_expect_success HOSTS 'with --plain, the login link works from another host' '
    hosts_up 2 && { ip netns exec $hosts_prefix-1 env DFS_ACCESS_KEY_ID=app DFS_SECRET_ACCESS_KEY=app-secret dfs-cluster serve --plain plain >served 2>&1 & } &&
    server=$! && wait_until 120 grep "^S3 endpoint: http://127.0.0.1:9080" served &&
    host_run 2 curl -f --noproxy "*" -H "X-Dfs: 1" --data-binary "$(sed -n "s/.*#login=//p" served)" http://10.88.0.1:9081/api/1/login &&
    kill $server && wait $server
'

test_done
