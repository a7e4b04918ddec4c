#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Commands obey or refuse every option, and say so when they do less than they were asked"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
fuse_prereq

policy_has () { # INDEX KEY VALUE
    dfs-client admin policy list --json >p.json && test "$(json "$1.$2" p.json)" = "$3"
}
is_pruned () { # VERSION PATH
    ! dfs-client cat --at "$1" "$2" >/dev/null 2>&1
}
has_copy () {
    dfs-client status >out && ! grep -q "copy of the metadata" out
}

test_expect_success 'status warns until a worker has a copy of the metadata' '
    cluster_make c --workers 3 --replicas 2 && patient && dfs-cluster start c b1 && dfs-client status >out &&
    grep "no worker has confirmed a copy of the metadata" out && dfs-cluster start c && wait_until 30 has_copy && echo one >one && echo two >two
'

test_expect_success 'policy create obeys the options for the history' '
    dfs-client admin policy create p --replicas 2 --history 30d --keep daily=3 --lock 7d &&
    policy_has 1 history_seconds 2592000 && policy_has 1 keep.daily 3 && policy_has 1 lock_seconds 604800 &&
    test_expect_code 2 dfs-client admin policy create q --replicas 2 --history 1h --lock 7d && test_expect_code 3 dfs-client admin policy remove q
'

# t/unit/client/cli/cli_help tries every option on every subcommand.
test_expect_success 'admin refuses the options that an action would ignore' '
    test_expect_code 2 dfs-client admin user add box --add /backup 2>err && grep "share DIR USER --add" err && dfs-client admin user list >out && ! grep box out &&
    for action in "drain w1" "group list" "policy list" "user disable x" "brokers" "backup check x"; do
        test_expect_code 2 dfs-client admin $action --force 2>err && grep -q -- "--force applies only to .admin worker remove" err || return 1
    done &&
    for action in "cluster list" "tree go /x"; do
        test_expect_code 2 dfs-client admin $action --force 2>err && grep -q "unknown option .--force" err || return 1
    done
'

test_expect_success 'put --replicas changes only the replica count' '
    dfs-client mkdir -p /t/locked && dfs-client admin policy assign p /t/locked && mkdir -p t/locked && cp one t/f && cp one t/locked/f &&
    dfs-client put --replicas 3 one /t/ && dfs-client put -r --replicas 3 t / && policy_has 2 name copies-3 && policy_has 2 variant_of 1 && policy_has 3 name p-copies-3 &&
    policy_has 3 replicas 3 && policy_has 3 lock_seconds 604800 && test_expect_code 5 dfs-client admin policy assign copies-3 /t/locked/f &&
    test_must_fail dfs-client rm --now /t/locked/f && dfs-client restore /t/locked/f &&
    test_must_fail dfs-client admin policy set copies-3 --history 1s 2>err && grep "from policy 1" err && test_must_fail dfs-client admin policy remove p
'

test_expect_success 'such a file stays in the snapshots of its directory, and others that do not are named' '
    dfs-client admin policy create scratch --replicas 2 --history 1s && dfs-client admin policy create own --replicas 2 --history 1s &&
    dfs-client mkdir /u && dfs-client admin policy assign own /u && dfs-client put --replicas 3 one /u/important &&
    dfs-client put one /u/temporary && dfs-client admin policy assign scratch /u/temporary && dfs-client snapshot create s --tree /u &&
    dfs-client put two /u/important && dfs-client put two /u/temporary && wait_until 60 is_pruned s /u/temporary &&
    test_expect_code 3 dfs-client restore --at s /u 2>err && cat err && grep "/u/temporary: cannot be restored" err && grep -- --partial err &&
    dfs-client cat /u/important | cmp - two && test_expect_code 1 dfs-client restore --partial --at s /u 2>err && grep "/u/temporary" err &&
    dfs-client cat /u/important | cmp - one && dfs-client cat /u/temporary | cmp - two
'

test_expect_success 'an assignment warns only if it shortens the retention' '
    dfs-client admin policy create month --replicas 2 --history 30d && dfs-client mkdir /month &&
    dfs-client admin policy assign month /month 2>err && test ! -s err &&
    dfs-client admin policy assign scratch /month 2>err && grep "previous policy month retains it for 30d" err
'

test_expect_success 'messages name the right cause' '
    dfs-client mkdir /out /q && dfs-client put one /out/big && dfs-client quota /q 2 && test_expect_code 5 dfs-client mv /out/big /q/ 2>err && grep "mv: /q/big: directory quota exceeded" err &&
    dfs-client admin user add anna --here --read / && dfs-client share /q anna --write && dfs-client unshare /q anna 2>err && grep "anna still has read permission" err
'

test_expect_success FUSE 'a time before the history is not found in .at' '
    mkdir mnt && mount_at mnt && test_must_fail ls mnt/.at/1h 2>err && grep "No such file" err && umount mnt
'

test_expect_success 'the cluster stops cleanly' 'cluster_down c && dfs-broker --config "$DFS_CONFIG" --node b1 --fsck'

test_done
