#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="One number follows an operation through client, broker and workers"
. "${srcdir:-.}/t/lib/cluster.sh"

# The number that the client's log names last in FILE.
request_of () {
    sed -n 's/.*operation req=\([0-9a-f]\{16\}\).*/\1/p' "$1" | tail -n 1
}

# logged REQUEST WORDS…: the nodes have lines of it with each of these, in ./lines. They may come a little later
# than the answer.
logged () {
    dfs-cluster logs "$PWD/c" --request "$1" >lines && shift && for words in "$@"; do grep -q "$words" lines || return 1; done
}
# traced STEP…: the trace has all of these. Those of nodes that are busy may come too late for it.
traced () {
    for step in "$@"; do
        grep -q "^  $step  *[1-9]" trace || { echo "no $step"; return 1; }
    done
}

test_expect_success 'a cluster that says more' '
    dfs-cluster init "$PWD/c" --base-port 0 --workers 2 --replicas 2 --chunk-size 64KiB &&
    patient c/cluster.cfg && dfs-cluster -q start -v "$PWD/c" && DFS_CONFIG=$PWD/c/cluster.cfg && export DFS_CONFIG &&
    random_file some 300000 1
'

test_expect_success 'a put is found in the logs of the broker and of both workers' '
    dfs-client put -v some /some 2>log && req=$(request_of log) && test -n "$req" &&
    wait_until 10 logged $req "request.*node=b1.*kind=change" "chunk_comes node=w1.*hop=" "chunk_comes node=w2" &&
    test_must_fail grep -v "req=$req" lines && cut -d" " -f1 lines >times && sort -c times
'

test_expect_success 'so is a get, under another number' '
    dfs-client get -v /some back 2>log && cmp some back && get=$(request_of log) && test "$get" != "$req" &&
    wait_until 10 logged $get kind=fetch "piece_goes node=w"
'

test_expect_success 'an operation that fails leaves its way as well' '
    dfs-cluster kill "$PWD/c" w2 && wait_until 15 worker_is w2 dead && random_file more 300000 2 &&
    test_expect_code 6 dfs-client put -v --timeout 2 more /more 2>log && no=$(request_of log) &&
    wait_until 10 logged $no kind=place &&
    dfs-cluster -q start "$PWD/c" w2
'

traced_put () {
    n=$((${n:-0} + 1)) && random_file new 300000 new$n && dfs-client --trace put --chunk-size 1MiB new /traced 2>trace &&
        traced "client *read and hash" "b1 *place" "client *send" "w[12] *receive" "w[12] *store" \
            "w[12] *forward" "b1 *change" "client *wait for durable"
}
traced_get () {
    dfs-client get --trace /traced back 2>trace && cmp new back &&
        traced "b1 *open" "b1 *fetch" "w[12] *wait" "w[12] *send" "client *receive and check"
}
test_expect_success '--trace says what each step took, on which node' '
    wait_until 10 traced_put && cat trace && wait_until 10 traced_get && cat trace
'

test_expect_success 'in JSON as well, with the number that the logs have' '
    dfs-client --trace put --json some /traced 2>trace >/dev/null && tail -n 1 trace >last &&
    req=$(json request last) && test -n "$(json hops.0.node last)" && test -n "$(json hops.0.ms last)" &&
    wait_until 10 logged $req kind=change
'

test_expect_success 'what is slow is logged without being asked for' '
    test_must_fail grep "^log" c/cluster.cfg && printf "log\n    slow = 1ms\n" >>c/cluster.cfg &&
    dfs-cluster -q restart "$PWD/c" && random_file large 24000000 3 &&
    dfs-client put -v --chunk-size 8MiB large /large 2>log && req=$(request_of log) &&
    wait_until 10 logged $req " slow node=w.* kind=store.* ms="
'

test_expect_success 'it stops cleanly' 'cluster_down c'

test_done
