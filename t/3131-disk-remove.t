#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="dfs-cluster disk remove drains a disk, and no edit of cluster.cfg drops one"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/stripes.sh"

odd=$(printf 'data/old disk \351')
replicas_of () {
    copies_on "$1" >copies && sort copies
}
# is_intact WORKER: it has exactly its first replicas. Repair cannot hide the loss of a single replica.
is_intact () {
    replicas_of "$1" >now && test_cmp "$1.before" now && all_verified_soon
}
edit () {
    LC_ALL=C sed -i "$1" c/cluster.cfg
}
remove () {
    dfs-cluster disk remove "$@" >out 2>err
}
# killed_at PATH ARGUMENT…: kills a removal when it is about to rename or delete that file.
killed_at () {
    test_expect_code 137 strace -o trace -P "$PWD/c/$1" -e inject=/^rename,/^unlink:signal=KILL dfs-cluster disk remove --apply "${@:2}"
}

test_expect_success 'three workers have single replicas, three replicas and stripes' '
    cluster_make c --workers 3 --replicas 3 --inline-max 0 && patient && short_grace &&
    edit "s|data/w1|&, $odd, data/w1c\n        capacity = 200MiB, 201MiB,202MiB|; s|data/w2|&, &b|" &&
    dfs-cluster label c && dfs-cluster start "$PWD/c" &&
    dfs-client admin policy create one --replicas 1 --chunk-size 64KiB &&
    dfs-client admin policy create cold --replicas 2 --code 4+2 --code-after 0 &&
    random_file one 3000000 1 && random_file three 9000000 2 && random_file cold 8000000 3 &&
    dfs-client mkdir /single && dfs-client admin policy assign one /single && dfs-client put one /single/ &&
    dfs-client put three cold / && dfs-client admin policy assign cold /cold &&
    wait_until 120 is_coded /cold 6 && wait_until 60 is_replicated /three 3 &&
    for worker in w1 w2 w3; do replicas_of $worker >$worker.before || return 1; done
'

test_expect_success 'every command refuses an edit that drops a disk, and the worker keeps running' '
    cp c/cluster.cfg saved && pid=$(cluster_pid c w2) && edit "s|, data/w2b||" &&
    for command in apply "apply --skip-checks --now" deploy check label restart "restart --rolling" upgrade; do
        test_must_fail dfs-cluster $command c 2>err && grep "data/w2b.*dfs-cluster disk remove" err || return 1
    done &&
    test "$(cluster_pid c w2)" = $pid && dfs-cluster stop c w2 && mv c/data/w2b away &&
    test_must_fail dfs-cluster start c w2 2>err && grep "disk remove" err &&
    mv away c/data/w2b && cp saved c/cluster.cfg && dfs-cluster start c w2
'

test_expect_success 'the plan changes nothing, and wrong operands are refused' '
    remove c w1 "$PWD/c/$odd/" && grep -e --apply out && test ! -e "c/$odd/drain" && test_cmp saved c/cluster.cfg &&
    test_expect_code 3 remove --apply c w1 data/w2b && test_expect_code 2 remove --apply c b1 data/b1 &&
    ! remove --apply --force c w3 data/w3 && grep "no other working disk" err
'

test_expect_success 'a removal continues after the command and the worker were killed' '
    { dfs-cluster disk remove --apply c w1 "$odd" & } && job=$! &&
    wait_until 120 test -e "c/$odd/drain" && end_job $job KILL && { dfs-cluster kill c w1 || :; } &&
    { remove --apply c w1 "$odd" || grep -a "does not list it" err; } && { dfs-cluster start c w1 || :; } && is_intact w1 &&
    grep -a "data = .\?data/w1, data/w1c.\?\$" c/cluster.cfg && grep -a "200MiB,202MiB" c/cluster.cfg && grep -a disk_drained c/logs/w1.log
'

test_expect_success 'shards that are on separate disks are not put together, and --cancel undoes the attempt' '
    ! remove --apply c w2 data/w2b && grep "shards of a stripe" err && files_lack move_copied c/logs/w2.log &&
    dfs-cluster check c 2>err && grep "w2b is being removed" err &&
    remove --cancel --apply c w2 data/w2b && test ! -e c/data/w2b/drain && is_intact w2
'

test_expect_success 'a disk is not drained to one that is too small' '
    edit "s|data/w3|&, &b\n        capacity = 1GiB, 6MiB|" && dfs-cluster apply --now c &&
    wait_until 60 eval "! remove --apply c w3 data/w3 && grep \"lack space\" err" && test ! -e c/data/w3/drain
'

test_expect_success 'a new disk takes everything from the first one, also shards that were together' '
    edit "s|1GiB, 6MiB|1GiB|" && dfs-cluster apply --now c && wait_until 60 remove c w3 data/w3 &&
    remove --apply c w3 data/w3 && rm -r c/data/w3 && is_intact w3
'

test_expect_success strace,STRACE 'a forced removal continues after kills before and after the edit of cluster.cfg' '
    for file in cluster.cfg.new run/w2.marks.new run/w2.disk-removal; do
        killed_at $file --force c w2 data/w2b && is_intact w2 || return 1
    done &&
    remove --apply c w2 data/w2b && grep "no longer uses" out && rm -r c/data/w2b && is_intact w2
'

test_expect_success 'a missing disk is given up only with --force' '
    edit "s|data/w3b|&, data/w3|" && dfs-cluster apply --now c && dfs-cluster stop c w3 && rm -r c/data/w3 && dfs-cluster start c w3 &&
    ! remove --apply c w3 data/w3 && grep "cannot be drained" err && remove --apply --force c w3 data/w3 && is_intact w3 &&
    for file in single/one three cold; do dfs-client cat /$file | cmp - ${file#*/} || return 1; done && cluster_down c
'

test_done
