#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Administrators mute health conditions for a time"
. "${srcdir:-.}/t/lib/cluster.sh"

health () {
    dfs-client admin health "$@"
}
# dead_are WORKERS: the summary reports exactly these dead workers, and the status has both conditions.
dead_are () {
    dfs-client status --json >s.json && test "$(json conditions s.json code | grep -c WORKER_DEAD)" = 2 &&
        test "$(json summary s.json | grep -o "WORKER_DEAD (w." | cut -d"(" -f2 | sort | xargs)" = "$1"
}
mutes_are_kept () {
    health list --json >now.json && test_cmp kept.json now.json
}

test_expect_success 'mistakes and ordinary users are refused' '
    cluster_up c --brokers 3 --workers 4 && dfs-client admin user add --here anna &&
    test_must_fail health mute WORKER_DAED --for 1h 2>err && grep "WORKER_DAED: no condition has this code" err &&
    test_must_fail health mute FORMAT_LEVEL_OLD --for 1h 2>err && grep "is advice" err &&
    test_must_fail health mute CLUSTER_UNREACHABLE --for 1h 2>err && grep "cannot be muted" err &&
    test_expect_code 2 health mute WORKER_DEAD && test_expect_code 2 health mute WORKER_DEAD --for 0s &&
    test_must_fail health mute WORKER_DEAD --for 2y 2>err && grep "at most one year" err &&
    test_must_fail health mute WORKER_DEAD "" --for 1h 2>err && grep "printable text" err &&
    test_expect_code 3 health unmute WORKER_DEAD &&
    test_expect_code 5 health mute --user anna WORKER_DEAD --for 1h && health | grep "no conditions are muted"
'

test_expect_success 'a mute for one worker does not hide another' '
    wait_until 60 dfs-client status --check &&
    dfs-cluster kill c w1 KILL && dfs-cluster kill c w2 KILL && wait_until 60 dead_are "w1 w2" &&
    health mute worker_Dead w1 --for 1h >out && grep "1 muted, 1 not muted" out && dead_are w2 &&
    test_expect_code 1 dfs-client status --check && status_says "WORKER_DEAD .*muted until" &&
    test_expect_code 5 health unmute --user anna WORKER_DEAD w1 &&
    health mute WORKER_DEAD --for 1h && health mute REPAIR_PAUSED --for 1h &&
    wait_until 60 dfs-client status --check && health unmute REPAIR_PAUSED &&
    health unmute worker_dead && dead_are "w1 w2" && dfs-client admin audit >audit &&
    grep "admin health mute WORKER_DEAD w1 --for 1h" audit && grep "admin health unmute WORKER_DEAD$" audit
'

test_expect_success 'a mute expires, and a new one replaces it' '
    health mute WORKER_DEAD --for 1h && dead_are "" && health mute WORKER_DEAD --for 2s &&
    wait_until 60 dead_are "w1 w2" && health list | grep "no conditions are muted"
'

test_expect_success 'an ordinary user sees no muted paths' '
    health mute WORKER_DEAD /private --for 1h && health list | grep /private &&
    health list --user anna >out && grep WORKER_DEAD out && files_lack private out
'

test_expect_success 'mutes survive a failover and a restart' '
    health list --json >kept.json && dfs-cluster kill c "$(who_leads)" KILL && wait_until 60 mutes_are_kept &&
    dfs-cluster stop c && dfs-cluster start c && wait_until 60 mutes_are_kept && cluster_down c
'

test_expect_success 'a disk is muted by its own name or by that of its worker' '
    cluster_make two --workers 1 --replicas 1 && patient &&
    sed -i "s|^ *data = data/w1\$|&, second|" two/cluster.cfg && dfs-worker --node w1 --format "$PWD/two/second" &&
    dfs-cluster start two && mv two/second two/moved && wait_until 60 status_says "DISK_MISSING.*second" &&
    health mute DISK_MISSING w --for 1h -q && health mute DISK_MISSING w1:1 --for 1h | grep " 0 muted" &&
    health mute DISK_MISSING w1:2 --for 1h | grep " 0 not muted" && health unmute DISK_MISSING &&
    health mute DISK_MISSING w1 --for 1h | grep " 0 not muted" && cluster_down two
'

test_expect_success 'the number of mutes is limited, and a metadata backup has them all' '
    cluster_up one --workers 1 --replicas 1 && long=$(printf %01020d 0) &&
    for i in $(seq 100); do health mute -q WORKER_DEAD "$long$i" --for 1d || return 1; done &&
    test_must_fail health mute WORKER_DEAD w1 --for 1d 2>err && grep "already has 100 mutes" err &&
    health mute WORKER_DEAD "${long}1" --for 2d && health list --json >kept.json &&
    dfs-client admin backup backup && dfs-client admin backup check backup &&
    dfs-cluster kill one b1 KILL && rm -r one/data/b1 && dfs-cluster mark --new one b1 &&
    dfs-broker --node b1 --restore backup && dfs-cluster start one b1 && wait_until 60 mutes_are_kept &&
    cluster_down one
'

test_done
