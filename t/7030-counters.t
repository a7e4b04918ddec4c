#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The counters in JSON, metrics and libdfs agree with those of release 4"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/releases.sh"
. "$srcdir/t/sweep/lib.sh"

skip_all_without OLD
old_release=4

agree () { # OLD NEW [VOLATILE]
    python3 "$srcdir/t/upgrade/status_compare.py" "$@"
}
# The health can change between two requests on a busy machine.
health='^.(health|state|summary|notes|conditions)$|^dfs_cluster_'
load='memory|permille|_ago_|uptime|sessions|log_index|applied|term|epoch|endpoint|version|level_next|farthest|flaps|damped'
load="$load|bytes_(in|out|sealed|free|used)\$|^.bytes_stored|scrubbed|cache_"

# numbered PATTERN COMMAND…: every number in the status replies to COMMAND is different (t/sweep/inject.c).
numbered () (
    export DFS_STATUS_PATTERN="$1"
    shift
    injected "$@"
)
dump () {
    LD_LIBRARY_PATH=${DFS_LIBRARY%/*} ./status_dump "$@"
}
# The status shows both replicas of the file.
settled () { # old|new
    "$1" dfs-client status --json >"$1.json" && test "$(json health "$1.json")" = ok &&
        test "$(json storage.bytes_data "$1.json")" = 600000 && test "$(json workers.w1.bytes_live "$1.json")" -gt 0 &&
        test "$(json workers.w2.bytes_live "$1.json")" -gt 0
}
unchanged () { # old|new
    settled "$1" && agree released.json "$1.json" "$health|$load"
}
scrape () { # FILE
    curl -sf -H "Authorization: Bearer $(cat token)" "http://127.0.0.1:$(gateway_port c g1 web)/metrics" >"$1" &&
        grep -q "^dfs_files " "$1"
}

test_expect_success 'a cluster of release 4 stores files' '
    old cluster_up c --workers 2 --gateways 1 && DFS_CONFIG=$PWD/c/cluster.cfg && export DFS_CONFIG &&
    random_file f 300000 1 && old dfs-client mkdir -p /a/b/c/d &&
    old dfs-client put f /a/ && old dfs-client put f /f && old dfs-client login --metrics >token &&
    wait_until 60 settled old && cp old.json released.json &&
    ${CC:-gcc} -o status_dump "$srcdir/t/upgrade/status_dump.c" -I"$(release_prefix 4)/include" -L"$(release_prefix 4)/lib" -ldfs -ldl
'

test_expect_success 'a new client prints the same status' 'wait_until 60 unchanged new'

test_expect_success 'no two counters are swapped in JSON or in the structs, and absent ones keep their defaults' '
    for pattern in 1 2 4 0; do
        numbered $pattern old dfs-client status --json >old.json && numbered $pattern dfs-client status --json >new.json &&
            agree old.json new.json "$health" &&
            numbered $pattern old ./status_dump >old.dump && numbered $pattern dump >new.dump && test_cmp old.dump new.dump || return 1
    done
'

test_expect_success 'the commands that print a part of the status agree as well' '
    for command in df "admin broker list" "admin reclaim status"; do
        numbered 1 old dfs-client $command --json >old.json && numbered 1 dfs-client $command --json >new.json &&
            agree old.json new.json || return 1
    done
'

test_expect_success 'the metrics keep their names, types, labels and values' '
    for age in old new; do
        dfs-cluster stop "$PWD/c" g1 && numbered 1 $age dfs-cluster start "$PWD/c" g1 && wait_until 60 scrape $age.metrics || return 1
    done &&
    grep -x "dfs_files 6000000006" new.metrics && agree old.metrics new.metrics "$health|^process_"
'

test_expect_success 'dfs_counter reads by name, follows a moved worker, and rejects unknown names and nodes' '
    numbered 1 dump history_bytes 0 worker.streams 0 worker.streams 1 broker.lag 0 \
        nothing 0 "" 0 streams 0 files 1 worker.streams 2 broker.lag 1 >actual && numbered 0 dump files 0 >>actual &&
    printf "%s\n" 130000000130 2018 1018 0 no:0 no:0 no:0 no:0 no:0 no:0 no:0 >expected && test_cmp expected actual
'

test_expect_success 'both clients see the same status with a new worker, and then with a new broker' '
    for node in w1 b1; do
        dfs-cluster stop "$PWD/c" $node && dfs-cluster start "$PWD/c" $node &&
            wait_until 60 unchanged old && wait_until 60 unchanged new &&
            test "$(json workers.w1.memory old.json)" -gt 0 && test "$(json workers.w2.bytes_in old.json)" -ge 300000 || return 1
    done
'

test_expect_success 'the cluster stops' 'cluster_down c'

test_done
