#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Brokers killed and stopped at random under load: every acknowledged operation is there"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/oracle.sh"
C=$PWD/c/cluster.cfg
rounds=${CHAOS_ROUNDS:-${DFS_LONG:+300}}
rounds=${rounds:-6} # The default seed has then drawn each kind of fault.
seed=$DFS_SEED

more_than () {
    test "$(cat led/* | wc -l)" -gt "$1"
}
acks_go_on () {
    lines=$(cat led/* | wc -l) && wait_until 60 more_than "$lines"
}
# One or two of three brokers are hit at a time, so now and then there is no majority.
hit () {
    node=b$(($1 + 1))
    case $2 in
    0) dfs-cluster kill c $node KILL && echo $node >>dead ;;
    1) dfs-cluster kill c $node STOP && echo $node >>still ;;
    2) dfs-cluster stop c $node && echo $node >>dead ;;
    esac
}
mend () {
    for node in $(cat still); do dfs-cluster kill c $node CONT || return 1; done
    for node in $(cat dead); do dfs-cluster start c $node || return 1; done
    : >still && : >dead
}

test_expect_success 'three brokers under load' '
    cluster_up c --brokers 3 --workers 3 --chunk-size 64KiB && wait_until 30 health_is ok &&
    mkdir led && : >dead && : >still
'

test_expect_success "$rounds rounds of kill -9, stop and SIGSTOP" '
    { "$builddir/t/lib/ledger" run "$C" led 3 100000 >load 2>load.err & load_pid=$!; } &&
    wait_until 30 test -s led/0 &&
    for round in $(seq $rounds); do
        pick 3 && first=$picked && pick 3 && hit $first $picked &&
        pick 4 && if test $picked -eq 0; then
            pick 2 && second=$(((first + 1 + picked) % 3)) && pick 2 && hit $second $picked
        else
            acks_go_on
        fi && mend && acks_go_on || { echo "round $round"; return 1; }
    done &&
    touch led/stop && wait_job $load_pid load load.err
'

ledger_is_there () {
    "$builddir/t/lib/ledger" check "$C" led
}
test_expect_success 'the ledger survives a failover and a restart, and the brokers agree' '
    oracle ledger_is_there &&
    cluster_down c && for b in b1 b2 b3; do dfs-broker --config "$C" --node $b --fsck || return 1; done
'

test_expect_success 'the oracle fails if a node cannot start again' '
    rm c/keys/broker-b?_secret && ! oracle_restart ledger_is_there 2>err && grep _secret err && dfs-cluster stop c
'

# hide PATH…, unhide: moves files of the cluster away, and back. Running nodes keep them open.
hide () {
    for path; do
        mkdir -p "hidden/${path%/*}" && mv "$path" "hidden/$path" && echo "$path" >>hidden/list || return 1
    done
}
unhide () {
    while read -r path; do mv -T "hidden/$path" "$path" || return 1; done <hidden/list && dfs-cluster restart c
}
replace () { # NODE
    dfs-cluster stop c $1 && rm -rf c/data/$1 && dfs-cluster replace --go c $1
}
# latent FAULT UNDO: the seed chooses the broker $b and the worker $w.
latent () {
    fault=$1 undo=$2
    pick 3 && b=b$((picked + 1)) && pick 3 && w=w$((picked + 1))
    test_expect_success LONG "a latent fault is reported or harmless: $fault (b=$b, w=$w)" '
        cluster_kill_all && rm -rf c led hidden && cluster_up c --brokers 3 --workers 3 --chunk-size 64KiB --encrypt &&
        mkdir led && "$builddir/t/lib/ledger" run "$C" led 1 2 && oracle_latent "$fault" "$undo" ledger_is_there && cluster_down c
    '
}
latent 'delete_in_use c/data/$w' 'replace $w'
latent 'delete_in_use c/data/$b' 'replace $b'
latent 'rm c/data/$b/journal/*' 'replace $b'
latent 'rm c/data/$b/namespace/data.mdb' 'replace $b'
latent 'hide c/data/w?/volumes/*.vol' unhide
latent 'hide c/data/$w/dfs-mark' unhide
latent 'hide c/keys/master-key' unhide
latent 'hide c/keys/broker-${b}_secret' unhide
latent 'chmod 644 c/keys/worker-${w}_secret' 'chmod 600 c/keys/worker-${w}_secret'

test_done
