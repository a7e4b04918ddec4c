# SPDX-License-Identifier: MPL-2.0
# The part of t/outside that runs xfstests. It runs in private namespaces, in the directory $work.

# Prints the quick generic tests, except those that change the whole machine (kernel settings,
# modules, swap and loop devices), fill the disk, or need a block device or a feature of one.
xfstests_select () {
    local groups='enospc|swap|clone|dedupe|quota|shutdown|encrypt|verity|dax|freeze|fiemap'
    grep -w quick tests/generic/group.list | grep -vwE "$groups" | sed 's|^|tests/generic/|; s/ .*//' |
        xargs grep -LP '/sys/(?!vm/drop_caches)|sysctl|modprobe|_fill_fs|_require_(loop|dm_target|block_device|scsi_debug|log_writes)' |
        sed 's|^tests/||'
}

# Adds the suite's users and the mount helper to this namespace only, and protects the machine.
xfstests_isolate () {
    mount -t tmpfs none /run
    for dir in /etc /usr/sbin /var/log; do
        mkdir -p "/run/upper$dir" "/run/work$dir"
        mount -t overlay none -o "lowerdir=$dir,upperdir=/run/upper$dir,workdir=/run/work$dir" $dir
    done
    for user in fsgqa fsgqa2 123456-fsgqa; do
        id $user >/dev/null 2>&1 || useradd --badname -U -d / -s /bin/bash $user
    done
    ln -sf "$(command -v dfs-mount)" /usr/sbin/mount.fuse.dfs
    mount -o bind,ro /proc/sys /proc/sys
    mount -t sysfs -o ro none /sys
    mount --bind /dev/null /proc/sys/vm/drop_caches
    mount --bind /dev/null /dev/kmsg
    ip link set lo up
}

xfstests_run () {
    chmod 755 .
    mkdir m scratch
    cp -r "$source" suite
    xfstests_isolate
    start
    dfs-client mkdir -p /shared/test /shared/scratch
    dfs-client admin user add mounter --here --write /shared
    dfs-client key add machine --mount --owner mounter --dir /shared
    cd suite || return
    # Process IDs repeat between namespaces, and the suite does not expect a subtype of FUSE.
    # shellcheck disable=SC2016
    sed -i 's|tmp=.*/tmp.*|tmp=/run/$$|' check common/preamble
    sed -i "s|'s/nfs4/nfs/'|& -e s/fuse.dfs/fuse/|" common/rc
    chmod 1777 /run
    local options=-oconfig=$DFS_CONFIG,dfs-user=machine,dfs-suid,dfs-dev${DFS_TEST_CLOSE:+,close=$DFS_TEST_CLOSE}
    # shellcheck disable=SC2046
    [ $# -gt 0 ] || set -- $(xfstests_select)
    FSTYP=fuse FUSE_SUBTYP=.dfs TEST_DEV=dfs:/shared/test TEST_DIR=$work/m TEST_FS_MOUNT_OPTS=$options \
        SCRATCH_DEV=dfs:/shared/scratch SCRATCH_MNT=$work/scratch MOUNT_OPTIONS=$options ./check "$@"
}
