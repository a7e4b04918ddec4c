#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="dfs-mount --upgrade takes over a running mount of release 5"
old_release=5
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/office.sh"
. "$srcdir/t/lib/releases.sh"
skip_all_without FUSE,OLD,python3
fuse_prereq
umask 022
export DFS_CONFIG="$PWD/c/cluster.cfg"

# The mount runs bin/dfs-mount, which this function replaces as a package does.
install_program () {
    install "$1" bin/new && mv bin/new bin/dfs-mount
}
runs_version () { # PATTERN
    "/proc/$(mount_pid a)/exe" --version | grep "$1"
}
# survives CASE: a case of t/mount/upgrade.py passes on a mount that the old release has started.
survives () {
    install_program "$(release_prefix $old_release)/bin/dfs-mount" && bin/dfs-mount -u server /office "$PWD/a" &&
        install_program "$builddir/client/dfs-mount" && runs_version " 0\.$old_release\.0" &&
        python3 "$srcdir/t/mount/upgrade.py" "$1" a b && wait_until 60 runs_version "$(dfs-mount --version)" && umount a
}
case_failed () {
    mounts_down
}

test_expect_success 'a cluster of the old release has a vault and a bucket' '
    mkdir a bin && old cluster_up c --workers 1 --replicas 1 && office_up &&
    dfs-client mkdir --encrypt end-to-end /office/vault >token && dfs-client --user server vault import "$(cat token)" &&
    dfs-client mkdir /office/bucket && dfs-client bucket set --versioning enabled /office/bucket && office_mount b
'

test_expect_success 'open files continue: unlinked, replaced, mapped, in a vault, a bucket and the history' 'survives files'
test_expect_success 'a listing continues' 'survives listing'
test_expect_success 'locks stay until their owners release them' 'survives locks'
test_expect_success 'waiters keep waiting, and can be interrupted' 'survives waiters'
test_expect_success 'the cluster stops cleanly' 'umount b && cluster_down c'

test_done
