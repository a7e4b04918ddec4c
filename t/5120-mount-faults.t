#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A mount while the cluster has trouble: waits, errors, locks of who is silent"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
fuse_prereq
mounts_prereq

test_expect_success FUSE 'a cluster of three brokers is mounted twice, and once with little patience' '
    cluster_make c --brokers 3 --workers 3 --replicas 2 --chunk-size 64KiB && silence 10s && dfs-cluster start c && mount_key && mkdir a b hasty && mount_at a && mount_at b &&
    wait_until 10 mount_at hasty wait=3s
'

test_expect_success FUSE 'a worker and the leader are killed while a file is written: it is whole' '
    random_file big 30000000 1 && { (cat big && echo end) >a/big & } && writes=$! &&
    wait_until 20 test -s a/big && dfs-cluster kill c w2 KILL && dfs-cluster kill c "$(who_leads)" KILL && wait $writes &&
    echo end >>big && cmp big b/big && dfs-cluster start c && wait_until 60 health_is ok
'

test_expect_success FUSE 'without a majority a change waits, and gives the error when that takes too long' '
    who_follows >others && while read -r broker; do dfs-cluster stop c "$broker" || return 1; done <others &&
    test_must_fail sh -c "echo lost >hasty/new" 2>err && cat err && stat -f hasty >/dev/null &&
    test_expect_code 137 timeout -s KILL 2 mkdir a/never && test $(($(date +%s) - $(stat -c %Y err))) -lt 200 &&
    { sh -c "echo kept >a/new" & } && writes=$! && dfs-cluster start c && wait $writes && wait_until 30 grep kept b/new
'

test_expect_success FUSE 'a lock ends although its holder has exited during an outage' '
    mkfifo leave && { flock hasty/guard sh -c "touch guarded; read -r word <leave" & } && holder=$! &&
    wait_until 60 test -e guarded && who_follows >others && dfs-cluster stop c $(cat others) &&
    echo on >leave && wait $holder && wait_until 60 eval "! timeout 20 mkdir hasty/late" &&
    wait_until 60 eval "! timeout 20 mkdir hasty/later" && dfs-cluster start c && timeout 100 flock b/guard true
'

test_expect_success FUSE 'a holder exits with refused changes, while a reader has the file open' '
    mkdir b/small && echo old >b/small/file && mkfifo refuse finish && { cat 3<b/small/file finish & } && reader=$! &&
    { perl -e "open F, q(+<b/small/file); flock F, 2; syswrite F, q(x) x 500000; open G, q(>written); open G, q(<refuse); <G>" & } &&
    holder=$! && wait_until 60 test -e written && dfs-client quota /small 1000 && echo on >refuse && wait $holder
'

# Succeeds if F_GETLK reports the lock type $2 for the file $1.
lock_is () {
    perl -MFcntl -e 'open F, "+<", shift and $_ = pack "s x30", F_WRLCK and fcntl F, F_GETLK, $_ or die $!;
        exit (unpack ("s") != eval shift)' "$@"
}
test_expect_success FUSE 'a mount that was frozen loses its locks: it can write nothing that they protected' '
    echo 1 >a/data && mkfifo go && { perl -e "use Fcntl qw(:DEFAULT :flock); open F, q(+<a/data); flock F, LOCK_EX;
        fcntl F, F_SETLK, \$_ = pack q(s x30), F_WRLCK; open G, q(>held); open G, q(<go); <G>;
        flock F, LOCK_EX and exit 2; flock F, LOCK_UN; flock F, LOCK_EX or exit 3; print F 2; close F and exit 1" 2>err & } && frozen=$! &&
    wait_until 10 test -e held && test_must_fail flock -n b/data true && lock_is b/data F_WRLCK &&
    kill -STOP $(mount_pid a) && wait_until 120 lock_is b/data F_UNLCK &&
    flock b/data sh -c "echo 3 >b/data" && kill -CONT $(mount_pid a) && echo go >go && wait $frozen &&
    lock_is a/data F_UNLCK && test "$(cat b/data)" = 3 && echo 4 >a/data && test "$(cat b/data)" = 4
'

test_expect_success FUSE 'the refused changes have not kept their lock' '
    timeout 100 flock a/small/file true && test "$(cat a/small/file)" = old && echo on >finish && wait $reader
'

test_expect_success FUSE 'it stops cleanly' 'umount a && umount b && umount hasty && cluster_down c'

# Two workers, each with a disk of 64 MiB.
test_expect_success FUSE,MOUNTS 'the disks become full while a file is written: its writer is told, all else is there' '
    dfs-cluster init "$PWD/full" --base-port 0 --workers 2 --replicas 2 --chunk-size 1MiB --inline-max 0 &&
    for w in w1 w2; do
        mkdir keep && mv full/data/$w/* keep && truncate -s 64M $w.img && mounts_loop "$PWD/$w.img" "$PWD/full/data/$w" &&
            mv keep/* full/data/$w && rmdir keep || return 1
    done && perl -pi -e "s{history = .*}{history = 1s\n    upload-timeout = 3s\n    reclaim-grace = 3s}" full/cluster.cfg &&
    patient full/cluster.cfg && dfs-cluster start "$PWD/full" && DFS_CONFIG=$PWD/full/cluster.cfg && mount_key && mount_at a wait=20s && mount_at b &&
    random_file first 10000000 3 && cp first a/first && random_file much 90000000 4 &&
    test_must_fail cp much a/much 2>err && cat err && grep "No space left" err && cmp first b/first && df b
'

writes_again () {
    cp first a/again && cmp first b/again
} 2>/dev/null
test_expect_success FUSE,MOUNTS 'when something is removed there is room again, without mounting anew' '
    rm a/much && wait_until 90 writes_again && cmp first b/first && umount a && umount b && cluster_down full
'

test_done
