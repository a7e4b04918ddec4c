#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="Random commands and disk states put no chunk on the system disk, and lose no replica"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
mounts_prereq
skip_all_without MOUNTS
cleanup mounts_down

# Disk N is the tmpfs devices/N, which is mounted at disks/N. The directory disks is the system disk.
# Disks 1 and 2 are used from the start. Only the others are in the test's private /etc/fstab.
steps=${DISK_STEPS:-$(test -n "${DFS_LONG-}" && echo 500 || echo 25)}
commands=("apply --now c" "apply --now --skip-checks c" "deploy c" "restart c w1" "label --new c w1"
    "replace --apply --force c w1" format add remove remove)

attach () {
    mountpoint -q "disks/$1" || mount --bind "devices/$1" "disks/$1"
}
system_disk_is_empty () {
    find disks -xdev -name dfs-mark -o -name "*.vol" >found && test_must_be_empty found
}
new_cluster () {
    { test ! -e c || dfs-cluster stop c; } && mounts_down && rm -rf c disks || return
    for disk in 1 2 3 4; do
        mkdir -p devices/$disk disks/$disk && mount -t tmpfs -o size=1g disk devices/$disk && attach $disk || return
    done
    cluster_up c --workers 1 --replicas 1 --inline-max 0 --chunk-size 64KiB --disks "$PWD/disks/1,$PWD/disks/2" && write 0
}
write () {
    random_file file 600000 "$1" && dfs-client put -q file "/$1"
}
# Adds the directory $dir to the worker, or deletes it there.
toggle () {
    DIR=$dir perl -pi -e 'next unless /data = "?([^"\n]*disks[^"\n]*)/; @old = split /, /, $1; @new = grep $_ ne $ENV{DIR}, @old;
        push @new, $ENV{DIR} if @new == @old || !@new; $_ = "        data = " . join (", ", @new) . "\n"' c/cluster.cfg
}
attempt () {
    case $1 in
    format) dfs-worker --node w1 --format "$dir" ;;
    add) mountpoint -q "disks/$disk" || test "$disk" -lt 3 || dfs-cluster worker add --data "$PWD/disks/$disk/w2" c w2 ;;
    remove) dfs-cluster disk remove --apply c w1 "$dir" && rm -r "$dir" && removed=$((removed + 1)) ;;
    *) eval "dfs-cluster $1" ;;
    esac
}
violation () {
    echo "step $step: $1" | tee violation
    return 1
}
# search SEED STEPS PLANT: the function PLANT runs before each command. Any command may be refused.
search () {
    seed=$1 removed=0 && : >violation && : >refusals && new_cluster || return
    for step in $(seq "$2"); do
        pick 4 && disk=$((picked + 1)) && dir=$PWD/disks/$disk/w1 && cp c/cluster.cfg saved &&
            pick 3 && state=$picked && pick 2 && edits=$picked && pick ${#commands[@]} || return
        # Nothing tells a disk that is neither in use nor in fstab from a plain directory.
        test $disk -gt 2 || grep -qF "$dir" c/cluster.cfg || state=1
        test "$state" != 0 || { dfs-cluster stop c w1 && umount disks/$disk; } || return
        test "$edits" = 0 || toggle || return
        echo "step $step: disk $disk, state $state, edits $edits, ${commands[picked]}" && $3 || return
        attempt "${commands[picked]}" 2>>refusals
        system_disk_is_empty || violation "the system disk is in use" || return
        attach $disk && { dfs-worker --node w1 --check || cp saved c/cluster.cfg; } &&
            dfs-cluster label c && dfs-cluster restart c w1 && wait_until 60 is_settled && write "$step" || return
        all_verified || violation "a replica has vanished" || return
    done
}
is_settled () {
    dfs-client status >status
    grep -q "^w1 .* up" status && ! grep "CHUNKS_UNCHECKED\|DISK_\|WORKER_" status
}
allow_system_disk () {
    touch "$dir.system-disk"
}
forget_disks () {
    test "$state" = 0 || rm c/run/w1.disks
}

test_expect_success 'init refuses a disk of fstab that is not mounted, unless that is deliberate' '
    mkdir -p etc disks/3 && printf "disk %s tmpfs noauto\n" "${PWD// /\\040}"/disks/{3,4/} >etc/fstab &&
    mount -t overlay -o lowerdir=etc:/etc overlay /etc && ln -s disks/3 link &&
    for path in disks/3 disks/4 link; do
        test_must_fail dfs-cluster init refused --workers 1 --disks "$PWD/$path" 2>err && grep "system disk" err || return 1
    done &&
    system_disk_is_empty && touch disks/3/w1.system-disk && dfs-cluster init refused --workers 1 --disks "$PWD/disks/3"
'

test_expect_success 'a worker writes nothing into a mount point without a label' '
    new_cluster && dfs-cluster stop c && umount disks/1 && mkdir disks/1/w1 && dfs-cluster start c &&
    wait_until 60 eval "dfs-broker --check-backup disks/2/w1/names | grep \" files=1\"" && dfs-cluster stop c &&
    rmdir disks/1/w1 && attach 1
'

test_expect_success 'recover waits until the disk of the broker is mounted' '
    rm -r c/data/b1 && sed -i "s|data/b1|../disks/3/b1|" c/cluster.cfg && umount disks/3 &&
    test_must_fail dfs-cluster recover --apply c 2>err && grep "b1 would be on the system disk" err && test ! -e disks/3/b1 &&
    attach 3 && dfs-cluster recover --apply c && dfs-client cat /0 | cmp - file
'

test_expect_success "$steps random steps violate no rule" 'search $DFS_SEED $steps :'

# A short search with another seed may miss a guard.
if test "$steps" -ge 500 || test "$DFS_SEED,$steps" = 1,25; then
    test_expect_success 'these steps meet both guards, and remove a disk' '
        grep "system disk" refusals && grep "would lose the replicas" refusals && test $removed -gt 0
    '
fi

test_expect_success 'the search finds a guard that allows the system disk' '
    ! search 1 50 allow_system_disk && grep "system disk" violation
'

test_expect_success 'the search finds a guard that forgets the disks' '
    ! search 1 50 forget_disks && grep vanished violation && cluster_down c
'

test_done
