# SPDX-License-Identifier: MPL-2.0
# Small file systems of a test's own, in a mount namespace that ends with the test,
# whatever happens to it. Sourced before cluster.sh. Prerequisites: MOUNTS, the right to
# mount; EXT4ERR, an ext4 that can be told to have met an error.

if test -z "${MOUNTS_READY-}" && unshare -m --propagation private true 2>/dev/null; then
    MOUNTS_READY=1
    export MOUNTS_READY
    exec unshare -m --propagation private "${TEST_SHELL_PATH:-sh}" "$0" "$@"
fi

# mounts_loop IMAGE DIR [mkfs option…]: creates a file system in the existing file IMAGE, and mounts it at DIR.
# MOUNTS_TYPE selects xfs or btrfs instead of ext4. XFS needs 300 MiB.
mounts_loop () {
    mounts_image=$1 mounts_dir=$2
    shift 2
    test "${MOUNTS_TYPE:-ext4}" != ext4 || set -- -m 0 "$@"
    "mkfs.${MOUNTS_TYPE:-ext4}" -q "$@" "$mounts_image" && mkdir -p "$mounts_dir" &&
        mount -o loop "$mounts_image" "$mounts_dir"
}

# mounts_device DIR: its loop device, as /sys/fs/ext4 knows it.
mounts_device () {
    findmnt -n -o SOURCE "$1" | sed "s|.*/||"
}

# mounts_prereq: to be called when cluster.sh has been sourced.
mounts_prereq () {
    test -n "${MOUNTS_READY-}" || return 0
    mkdir -p mounts.try && truncate -s 16M mounts.img &&
        mounts_loop "$PWD/mounts.img" "$PWD/mounts.try" >/dev/null 2>&1 &&
        { test ! -w "/sys/fs/ext4/$(mounts_device mounts.try)/trigger_fs_error" ||
            test_set_prereq EXT4ERR; } &&
        umount mounts.try && test_set_prereq MOUNTS
    rm -rf mounts.try mounts.img
    ! test_have_prereq MOUNTS || ! has_file_system xfs || ! has_file_system btrfs || test_set_prereq XFS_BTRFS
}
has_file_system () { # TYPE
    command -v "mkfs.$1" >/dev/null && { grep -qw "$1" /proc/filesystems || modinfo "$1" >/dev/null 2>&1; }
}

# worker_condition NODE: as status says.
worker_condition () {
    dfs-client status --json >status.json 2>/dev/null && json "workers.$1.condition" status.json
}
condition_is () {
    test "$(worker_condition "$1")" = "$2"
}
health_is () {
    dfs-client status --json >status.json 2>/dev/null && test "$(json health status.json)" = "$1"
}

# mounts_down: what is still mounted below the test's directory.
mounts_down () {
    sed -n "s|^[^ ]* \($(pwd -P | sed 's/ /\\\\040/g')/[^ ]*\) .*|\1|p" /proc/mounts |
        while read -r mounts_dir; do umount -l "$(printf '%b' "$mounts_dir")"; done
}

# mount_key: creates the key "machine", which belongs to an ordinary user and may store owners.
# The brokers skip their checks for a user who may write everywhere. A private directory prevents
# that, even if it is only in the history.
mount_key () {
    dfs-client admin user add mounter --here && dfs-client share / mounter --write &&
        dfs-client key add machine --mount --owner mounter &&
        dfs-client mkdir /private && dfs-client share /private --private && dfs-client rm -r /private
}
# mount_at DIR [OPTIONS]: mounts the cluster of $DFS_CONFIG at DIR, with the key from mount_key if
# the cluster has it. Prerequisite FUSE.
mount_at () {
    mount_options=${DFS_TEST_CLOSE:+close=$DFS_TEST_CLOSE,}${2:-rw}
    test ! -e "${DFS_CONFIG%/*}/keys/user-machine_secret" || mount_options=user=machine,$mount_options
    # A mount in the background has no standard error, and its supervisor hides a crash. cluster_clean reads these logs.
    mount_reports=log_path=$SHARNESS_TEST_DIRECTORY/sanitizer
    ASAN_OPTIONS=$ASAN_OPTIONS:$mount_reports UBSAN_OPTIONS=${UBSAN_OPTIONS-}:$mount_reports dfs-mount -o "$mount_options" "$PWD/$1"
}
# supervisor_pid DIR, mount_pid DIR: the process that supervises the mount, and the one that serves it.
supervisor_pid () {
    pgrep -l -f "dfs-mount .*$PWD/$1\$" | sed -n 's/ dfs-supervisor$//p' | grep .
}
mount_pid () {
    pgrep -l -f "dfs-mount .*$PWD/$1\$" | sed -n 's/ dfs-mount$//p' | grep .
}
# mount_crash DIR [supervisor_pid]: kills one process, and waits for its replacement.
mount_crash () {
    mount_victim=$(${2:-mount_pid} "$1") && kill -KILL "$mount_victim" &&
        wait_until 60 eval "${2:-mount_pid} $1 | grep -vx $mount_victim"
}
# crash_search MOUNT DIRECTORY WITNESS [OPTION…]: runs t/mount/crash_search.py.
crash_search () {
    mount_kills=${DFS_LONG:+20}
    python3 -BS "$srcdir/t/mount/crash_search.py" "$@" "$DFS_SEED" "${mount_kills:-4}"
}
# mount_kill DIR: kills both processes, as a power cut does. Neither can replace the other.
mount_kill () {
    kill_together "$(mount_pid "$1")" "$(supervisor_pid "$1")"
}
kill_together () { # PID PID
    kill -STOP "$@" && wait_until 60 eval "! ps -L -o state= -p $1,$2 | grep -q '[RS]'" && kill -KILL "$@"
}

# helper_prereq: lets mount(8) find dfs-mount, in this mount namespace only. Sets HELPER.
helper_prereq () {
    test -n "${MOUNTS_READY-}" && mkdir over && mount -t tmpfs none over && mkdir over/up over/work &&
        mount -t overlay none -o "lowerdir=/usr/sbin,upperdir=$PWD/over/up,workdir=$PWD/over/work" /usr/sbin &&
        ln -sf "$(command -v dfs-mount)" /usr/sbin/mount.dfs && test_set_prereq HELPER
} 2>/dev/null

# fuse_prereq: to be called when cluster.sh has been sourced.
fuse_prereq () {
    test_have_prereq FUSE && cleanup mounts_down
}

# lower_quota ARGUMENT…: sets a quota, and waits for the second in which a mount may still check
# writes against the old one.
lower_quota () {
    dfs-client quota "$@" && wait_clock && wait_until 10 wait_clock_passed $((wait_now + 100))
}
