#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="Brokers on empty disks found no new cluster while a worker has data of the old one"
. "${srcdir:-.}/t/lib/cluster.sh"

erase () { # CLUSTER NODE…
    dfs-cluster stop "$@" && (cd "$1/data" && rm -r "${@:2}") && dfs-cluster label --new "$@"
}
refused () {
    test_expect_code 5 "$@" 2>err && grep "has data of this cluster: run .dfs-cluster recover" err
}
backed_up () { dfs-broker --check-backup "$1/names" | grep " files=1"; }

test_expect_success 'the brokers refuse next to running workers, whose backups stay' '
    cluster_up c --brokers 3 --workers 2 && random_file file 300000 1 && dfs-client put -q file /file &&
    wait_until 60 backed_up c/data/w1 && wait_until 60 backed_up c/data/w2 && erase c b1 b2 b3 && cksum c/data/w?/names* >before &&
    refused dfs-cluster start c && refused dfs-client mkdir /new && grep "seed_refused.*dfs-cluster recover" c/logs/b?.log &&
    cksum c/data/w?/names* >after && test_cmp before after
'

test_expect_success 'recover needs no clean-up' '
    dfs-cluster recover --apply c && dfs-client cat /file | cmp - file
'

test_expect_success 'brokers that start first wait for all workers, because the last one may have the backup' '
    wait_until 60 backed_up c/data/w2 && dfs-cluster stop c && erase c b1 b2 b3 w1 && dfs-cluster start --here c b1 b2 b3 w1 &&
    wait_until 60 eval "dfs-client --timeout 2 mkdir /new 2>err; grep \"wait for worker w2\" err" &&
    refused dfs-cluster start c w2
'

test_expect_success 'an interrupted recovery resumes although the empty brokers have a quorum' '
    dfs-cluster stop c b3 && dfs-broker --node b3 --restore c/data/w2/names --set-aside && echo begun >c/run/resurrect &&
    dfs-cluster recover --apply c && dfs-client cat /file | cmp - file && dfs-cluster stop c
'

test_expect_success 'a single broker that has kept only its label refuses, even if no worker has chunks' '
    cluster_up one --workers 1 --replicas 1 && echo small | dfs-client put -q - /small && wait_until 60 backed_up one/data/w1 &&
    dfs-cluster stop one && find one/data/b1 -mindepth 1 ! -name dfs-mark ! -name labeled-by-init -delete &&
    refused dfs-cluster start one && dfs-cluster recover --apply one && test "$(dfs-client cat /small)" = small
'

test_expect_success 'chunks without a backup are protected too' '
    dfs-client put -q file /file && dfs-cluster stop one && erase one b1 && rm one/data/w1/names* && refused dfs-cluster start one
'

test_expect_success 'the broker waits for a worker that has stopped, because its disk may have changed' '
    dfs-cluster stop one w1 && wait_until 60 eval "dfs-client --timeout 2 mkdir /new 2>err; grep \"wait for worker w1\" err" &&
    refused dfs-cluster start one
'

test_expect_success 'a first start names its missing worker, and advises no recovery' '
    erase one w1 && wait_until 60 eval "dfs-client --timeout 2 status >out 2>&1; grep \"wait for worker w1\" out" &&
    ! grep recover out
'

test_expect_success 'erasing the workers starts over' '
    dfs-cluster start one && test_expect_code 3 dfs-client stat /small && dfs-client put -q file /file && dfs-cluster stop one
'

test_expect_success 'a broker that init has labeled needs no worker' '
    cluster_make new && dfs-cluster start new b1 && dfs-client mkdir /first && dfs-cluster stop new
'

test_done
