#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The expiry of history opens no protected file, and closes no ordinary one"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/keys.sh"
. "$srcdir/t/lib/office.sh"
. "$srcdir/t/lib/releases.sh"
fuse_prereq
umask 022

# save FILE: replaces the inode, as an editor does.
save () {
    anna put -q new "$1.tmp" && anna mv "$1.tmp" "$1"
}
# create PATH…: anna creates these files, which the snapshot $snap then holds.
create () {
    for path; do
        anna mkdir -p "${path%/*}" && anna put -q old "$path" || return 1
    done
    snap=s$((snapshots += 1)) && dfs-client snapshot create $snap
}
is_pruned () {
    ! dfs-client cat --at "$1" /mark 2>err && grep "no longer retained" err
}
# expire: waits until only the snapshots retain history.
expire () {
    dfs-client put --json old /mark >mark.json && dfs-client put -q new /mark &&
        dfs-client admin policy set default --history 1s &&
        wait_until 60 is_pruned "$(json 0.version mark.json)" &&
        dfs-client admin policy set default --history 1h
}
is_closed () {
    for path; do
        denied ben cat --at $snap "$path" && denied ben restore --at $snap --to /office/leak "$path" &&
            ! ben restore --at $snap "$path" && dfs-client cat --at $snap "$path" >out && test_cmp old out || return 1
    done
}
stays_closed () {
    is_closed "$@" && expire && is_closed "$@"
}
is_open () {
    for path; do
        ben cat --at $snap "$path" >out && test_cmp old out || return 1
    done
}
start_office () {
    office_up && dfs-client chmod 777 /office && dfs-client share --enforce-modes /office &&
        dfs-client mkdir /team /hr && dfs-client share /team team --write && dfs-client share --private /hr anna --write
}

test_expect_success '/team has only shares, /office enforces modes, and /hr is private' '
    echo old >old && echo new >new && DFS_CONFIG=$PWD/c/cluster.cfg && export DFS_CONFIG &&
    cluster_up c --workers 1 --replicas 1 --master-key && start_office &&
    dfs-client mkdir --encrypt managed /safe && dfs-client share --private /safe anna --write
'

test_expect_success 'a file that was saved and moved into a private directory stays closed' '
    create /team/saved && save /team/saved && save /team/saved && anna mv /team/saved /hr && stays_closed /team/saved
'

test_expect_success 'a file that was overwritten, moved there and deleted stays closed' '
    create /team/gone && anna put -q new /team/gone && anna mv /team/gone /hr && anna rm /hr/gone && stays_closed /team/gone
'

test_expect_success 'a file or directory that was deleted with a private mode stays closed' '
    create /office/f /office/d/f && anna chmod 600 /office/f && anna rm /office/f &&
    anna chmod 700 /office/d && anna rm -r /office/d && stays_closed /office/f /office/d/f &&
    anna restore --at $snap /office/f && anna restore --at $snap /office/d &&
    denied ben cat /office/f && denied ben cat /office/d/f && anna cat /office/f >out && test_cmp old out
'

test_expect_success 'a move that copies closes the old versions' '
    create /office/copied /office/tree/f /team/secret /office/public && anna mv /office/copied /office/tree /team/secret /safe &&
    anna mv /office/public /team && stays_closed /office/copied /office/tree/f /team/secret && is_open /office/public
'

test_expect_success FUSE 'so does mv(1) on a mount' '
    create /office/by-mv /office/dir-by-mv/f && mkdir m && dfs-mount -u anna "$PWD/m" &&
    mv m/office/by-mv m/office/dir-by-mv m/hr && stays_closed /office/by-mv /office/dir-by-mv/f
'

test_expect_success 'a file can still be protected after the history of its saves has expired' '
    create /team/late && save /team/late && anna mv /team/late /team/later && save /team/later && expire &&
    is_open /team/late && save /team/later && anna mv /team/later /hr && stays_closed /team/late
'

test_expect_success 'neither an erasure nor the removal of a snapshot opens a file' '
    create /team/purged /team/twice && save /team/purged && save /team/twice && anna mv /team/purged /team/twice /hr &&
    dfs-client snapshot create between && dfs-client rm --purge /hr/purged && anna rm /hr/twice &&
    stays_closed /team/purged /team/twice && dfs-client snapshot remove between && stays_closed /team/purged /team/twice
'

test_expect_success FUSE 'a colleague restores a deleted file after more saves than one search follows' '
    create /team/report /team/letter &&
    (cd m/team && for i in $(seq 300); do
        echo $i >report.$i && mv report.$i report && mv letter letter.$i && echo $i >letter && rm letter.$i || exit 1
    done && rm report letter) && is_open /team/report /team/letter && expire && is_open /team/report /team/letter &&
    ben ls --deleted /team >out && grep report out && grep letter out &&
    ben restore --at $snap /team/letter &&
    ben restore /team/report && ben cat /team/report >out && test_cmp old out
'

test_expect_success 'a colleague restores a tree that was deleted after a save' '
    create /team/project/a/f && save /team/project/a/f && anna rm -r /team/project && expire &&
    ben restore --at $snap /team/project && ben cat /team/project/a/f >out && test_cmp old out
'

test_expect_success 'a file that takes the name of a renamed and deleted one protects it' '
    create /team/draft && anna mv /team/draft /team/final && create /team/draft && anna rm /team/final &&
    anna put -q new /team/final && anna mv /team/final /hr && stays_closed /team/final
'

test_expect_success FUSE 'the deletion of many rotated logs closes no other file of their directory' '
    create /team/logs/log /team/logs/notes &&
    (cd m/team/logs && for i in $(seq 300); do mv log log.$i && echo $i >log || exit 1; done) &&
    create /team/logs/other && rm m/team/logs/log.* m/team/logs/notes && anna mv /team/logs/log /team/logs/a &&
    anna put -q new /team/logs/log && anna mv /team/logs/log /team/logs/b &&
    expire && is_open /team/logs/notes
'

test_expect_success 'an erasure leaves no target of a symlink' '
    ln -s password link && anna put -q -r link /team/link && create /team/other && anna mv /team/link /team/moved && expire &&
    dfs-client rm --purge /team/moved && { ! test -d m || fusermount3 -u m; } && dfs-cluster stop c &&
    dfs-broker --node b1 --fsck && dfs-broker --node b1 --dump >dump && grep -q ^heir dump &&
    ! grep -e password -e 70617373776f7264 dump
'

test_expect_success OLD 'only the owner and administrators read a version whose heirs release 5 has lost' '
    rm -r c && release 5 cluster_up c --workers 1 --replicas 1 && release 5 start_office &&
    create /team/lost /team/current && save /team/lost && anna mv /team/lost /hr && anna put -q new /team/current && expire &&
    is_open /team/lost && dfs-cluster stop c && dfs-cluster start c && dfs-client admin upgrade &&
    is_closed /team/lost && anna cat --at $snap /team/lost && is_open /team/current
'

test_expect_success OLD 'they restore it in place only with --permissions' '
    ! anna restore --at $snap /team/lost && ! dfs-client restore --at $snap /team/lost 2>err && grep -e --permissions err &&
    anna restore --at $snap --to /hr/found /team/lost && anna restore --at $snap --permissions /team/lost
'

test_done
