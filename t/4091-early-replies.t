#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A mount with close=replicated does not wait for the disks, and hides no loss"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/early.sh"
fuse_prereq
skip_all_without FUSE

mount_logged () { # DIR OPTIONS
    { dfs-mount -f -o "user=machine,$2" "$PWD/$1" 2>"$1.log" & } && mounter=$! && wait_until 60 mountpoint -q "$1"
}
# waits CODE: after an early change of mnt/work/new, CODE ends only when the journals work again.
waits () {
    unsynced mnt/work/new "" "$1" && ! wait_at_most 1 test -e finished && rm fault && wait $early_job &&
        rm -r mnt/work/new
}
reports_loss () {
    dfs-client status --json >status
    grep MOUNT_LOST_CHANGES status
}
case_failed () {
    rm -f fault
}

test_expect_success 'three brokers serve several mounts' '
    cluster_make c --brokers 3 --workers 1 --replicas 1 && patient && early_start && mount_key &&
    mkdir mnt behind plain nfs detected && mount_at behind close=behind && mount_at plain &&
    mount_at nfs close=replicated,ganesha && mount_at detected close=replicated && mount_logged mnt close=replicated &&
    cp "$(command -v find)" ganesha.nfsd && ./ganesha.nfsd detected &&
    mkdir mnt/work mnt/other && echo old >mnt/other/clean && echo old >mnt/other/doc && sync mnt
'

for mount in mnt behind; do
    test_expect_success "$mount: a file is created, closed, read and listed without the disks" '
        unsynced $mount/work/new "echo text >$mount/work/new/f && read -r line <$mount/work/new/f && ls $mount/work/new | grep f" && rm fault &&
        wait $early_job && test "$(dfs-client cat /work/new/f)" = text && rm -r $mount/work/new
    '
done

test_expect_success 'a reader of other files, and a lock on a default mount, do not wait' '
    unsynced mnt/work/new "flock plain/other/doc true && test -d plain/other && stat --cached=never plain/other/clean" &&
    rm fault && wait $early_job && rmdir mnt/work/new
'

while IFS='|' read -r title code; do
    test_expect_success "$title waits for the disks" 'waits "$code"' </dev/null
done <<'END'
fsync of a directory|sync mnt/other
fsync of a clean file|sync mnt/other/clean
O_SYNC|echo new | dd of=mnt/other/doc conv=notrunc oflag=sync
O_DSYNC with O_DIRECT|dd if=/dev/zero of=mnt/other/doc count=1 conv=notrunc oflag=dsync,direct
a lookup of the change by another client|dfs-client stat /work/new
a listing of the change by another client|dfs-client ls /work | grep new
a change by dfs-client|dfs-client mkdir -p /other/client
a change on a default mount|chmod 600 plain/other/doc
a change on a mount for NFS|chmod 640 nfs/other/doc
a change on a mount that nfs-ganesha has opened|chmod 644 detected/other/doc
END

test_expect_success 'dfs-mount exits only after the commit' '
    umount behind nfs detected && unsynced mnt/work/first && umount -c mnt &&
    ! wait_at_most 1 eval "! kill -0 $mounter" && rm fault && wait $mounter && mount_logged mnt close=replicated
'

test_expect_success 'a change survives the leader, although no broker has written it' '
    victim=$(who_leads) && unsynced mnt/work/second && kill_brokers $victim && rm fault && early_start &&
    sync mnt/work && dfs-client stat /work/second && ! reports_loss
'

test_expect_success 'with a broker down, the commit comes first' '
    kill_brokers $(who_follows | head -n 1) && echo "write hang" >fault && rm -f finished &&
    { mkdir mnt/work/third && : >finished & } && job=$! && ! wait_at_most 1 test -e finished && rm fault &&
    wait $job && early_start
'

test_expect_success 'after all brokers have lost a change, the mount reports its paths and fails' '
    lose_change mnt/work/lost "echo text >\"mnt/work/lost/a b\"" &&
    wait_until 60 reports_loss && grep -F "/mnt may have lost" status && wait_until 60 grep changes_lost mnt.log &&
    grep "change_unconfirmed path=./work/lost$" mnt.log && grep -F "path=\"./work/lost/a b\"" mnt.log && ! grep second mnt.log &&
    mkdir plain/other/same-inode && ! sync mnt && ! mkdir mnt/work/lost/stray 2>err && grep "Input/output" err &&
    test -z "$(dfs-client ls /other/same-inode)"
'

test_expect_success 'a new mount ends the condition' '
    umount mnt && ! wait $mounter && mount_at mnt close=replicated && test "$(ls mnt/work | xargs)" = "first second third" &&
    wait_until 60 eval "! reports_loss"
'

test_expect_success 'after a crash of the mount, fsync still waits for its early replies' '
    waits "mount_crash mnt && sync mnt/other"
'

test_expect_success 'a crash of the mount hides no loss of the brokers, and neither does a second one' '
    unsynced mnt/work/lost && mount_crash mnt && kill_brokers b1 b2 b3 && rm fault && early_start b1 b2 b3 &&
    wait_until 60 reports_loss && ! sync mnt && mount_crash mnt && ! sync mnt && ! mkdir mnt/stray &&
    umount mnt && wait_until 60 eval "! mount_pid mnt" && mount_at mnt close=replicated && wait_until 60 eval "! reports_loss"
'

test_expect_success 'a default mount that loses a lock refuses only the writes under that lock' '
    (
        exec 7>>plain/other/doc && lose_change mnt/work/lost "flock 7" && mkdir plain/other/later &&
        ! echo late | dd conv=fsync >&7
    ) && ! grep late plain/other/doc
'

test_expect_success 'a leader discards a change that the other brokers have forgotten and replaced' '
    umount mnt && mount_at mnt close=replicated && old=$(who_leads) && others=$(printf "b%s\n" 1 2 3 | grep -v $old) &&
    unsynced mnt/work/replaced && dfs-cluster kill c $old STOP && kill_brokers $others && rm fault && early_start $others &&
    dfs-client mkdir /work/winner && dfs-cluster kill c $old CONT && wait_until 120 leads_when_asked $old &&
    test "$(ls plain/work | xargs)" = "first second third winner" && ! sync mnt && files_lack hash_differs c/logs
'

test_expect_success 'the cluster stops cleanly' 'umount mnt plain && cluster_down c'

test_done
