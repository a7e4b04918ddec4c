#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="A metadata backup from before a change of the nodes"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/keys.sh"

move_w1 () { # HOST
    dfs-cluster kill c w1 && wait_until 60 worker_is w1 dead && dfs-cluster replace --apply --force --host "$1" c w1
}
restore () {
    dfs-cluster stop c "$@" && rm -r c/data/b1 && dfs-cluster label --new c b1 && dfs-broker --node b1 --restore backup
}

test_expect_success 'a worker that was replaced after the backup returns with its replicas' '
    cluster_up c --workers 1 --replicas 1 && random_file file 300000 1 && dfs-client put file / &&
    dfs-client admin user add link --admin --here &&
    dfs-cluster gateway add c && dfs-client admin backup create backup && mkdir old && cp -a c/cluster.cfg c/keys old &&
    ln -s ../c/run old/run && dfs-client --config old/cluster.cfg --user gateway whoami &&
    move_w1 localhost && dfs-cluster replace --apply --host 127.0.0.1 c g1 &&
    restore && dfs-cluster start c 2>warnings && dfs-client cat /file | cmp - file
'

test_expect_success 'the start has revoked the key of the replaced gateway again, but not the unchanged key of link' '
    fails_with 5 "rejects the key" dfs-client --config old/cluster.cfg --user gateway whoami &&
    grep "gateway: warning: revoked .*gateway add" warnings && dfs-client --user link whoami
'

test_expect_success 'gateway add replaces a key that the restore has lost' '
    dfs-cluster gateway add c && dfs-client --user gateway whoami && ! cmp old/keys/user-gateway c/keys/user-gateway &&
    fails_with 5 "rejects the key" dfs-client --config old/cluster.cfg --user gateway whoami &&
    cp c/keys/user-gateway current && dfs-cluster gateway add c && cmp current c/keys/user-gateway
'

test_expect_success 'outdated key files revoke nothing once the recovery is complete' '
    cp -a c/keys valid && dfs-client admin reclaim resume && dfs-cluster stop c b1 && cp old/keys/user-gateway* c/keys &&
    dfs-cluster start c b1 && cp valid/user-gateway* c/keys && dfs-client --user gateway whoami
'

test_expect_success 'running workers return too, although their IDs change' '
    dfs-cluster worker add c w2 && restore b1 && dfs-cluster start c b1 &&
    wait_until 60 worker_is w1 up && wait_until 60 worker_is w2 up &&
    random_file second 300000 2 && dfs-client put --replicas 2 second / && copies_verified 3
'

test_expect_success 'outdated key files do not bring the old machine back' '
    dfs-cluster stop c && cp -a c/keys new && cp old/keys/worker-w1* c/keys && dfs-cluster start c b1 &&
    test_must_fail dfs-cluster start --wait 1 c w1 && wait_until 60 grep "registered with a different key" c/logs/w1.log &&
    dfs-cluster stop c && cp new/worker-w1* c/keys && dfs-cluster start c && dfs-client cat /file | cmp - file && cluster_down c
'

test_done
