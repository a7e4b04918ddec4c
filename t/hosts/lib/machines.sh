# SPDX-License-Identifier: MPL-2.0
# Creates test hosts, and controls their power and disks. A host is an ext4 image in /run/hosts/HOST,
# which holds its changes to the base system. The launcher holds the file "lock" while the host runs.
# shellcheck shell=bash

machines_prepare () {
    mknod -m 666 /run/fuse c 10 229 && mkdir /run/settings{,.work,.root} && touch /run/settings/is-test-host &&
        mount -t overlay -o "lowerdir=$HOSTS_BASE,upperdir=/run/settings,workdir=/run/settings.work" \
            overlay /run/settings.root &&
        unshare --mount-proc --root=/run/settings.root sh <"$srcdir/t/hosts/lib/settings" && umount /run/settings.root
}

make_image () { # FILE SIZE [MKFS OPTION…]
    rm -f "$1" && truncate -s "$2" "$1" && mkfs.ext4 -q -m 0 -J size=16 -E lazy_itable_init,lazy_journal_init "${@:3}" "$1"
}

# host_create HOST [NAME]: creates a host with a new address and without dfs. NAME is its name in DNS,
# so a second host can take over the name of the first. HOST has at most 12 characters.
host_create () {
    local dir=/run/hosts/$1 name=${2:-$1}
    local etc=$dir/new/files/etc
    host_is_off "$1" && mkdir -p "$dir"/{disk,root,sys,new/work} "$etc/systemd/network" &&
        echo "$name" | tee "$dir/name" >"$etc/hostname" &&
        tr -d - </proc/sys/kernel/random/uuid >"$etc/machine-id" &&
        printf '127.0.0.1 localhost\n::1 localhost\n127.0.1.1 %s\n' "$name" >"$etc/hosts" &&
        allocate_address "$1" && network_file "$1" >"$etc/systemd/network/10-host0.network" &&
        make_image "$dir/image" 32G -d "$dir/new"
}

# host_boot HOST: switches the host on, and waits for its sshd and network. host_power_on does not wait.
host_boot () {
    host_power_on "$1" && host_wait "$1"
}
host_power_on () {
    host_is_off "$1" && (
        flock 9 && setsid -f unshare --mount "$srcdir/t/hosts/lib/launch" "$1" 3>&- 4>&- 5>&- 6>&- 7>&-
    ) 9>"/run/hosts/$1/lock" </dev/null >>"/run/hosts/$1/console" 2>&1
}
host_wait () {
    wait_until 30 root_on "$1" 'systemctl is-active ssh && ip -4 address show host0 | grep inet' ||
        { tail -n 20 "/run/hosts/$1/console" && false; }
}
host_is_off () {
    test ! -e "/run/hosts/$1/lock" || flock -n "/run/hosts/$1/lock" true
}
hosts_running () {
    local dir
    for dir in /run/hosts/*; do
        host_is_off "${dir##*/}" || echo "${dir##*/}"
    done
}
signal_init () { # HOST SIGNAL
    kill -s "$2" "$(pgrep -P "$(<"/run/hosts/$1/nspawn")")"
}

# host_power_off HOST, host_reboot HOST: these are orderly, and return when they are complete.
host_power_off () {
    signal_init "$1" RTMIN+4 && flock -w 600 "/run/hosts/$1/lock" true
}
host_reboot () {
    host_power_off "$1" && host_boot "$1"
}

# host_power_cut HOST: peers see no connection close, and the system disk loses all unsynced writes.
host_power_cut () {
    # The ioctl is EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH. The file system must be the host's.
    ip link set "vb-$1" down &&
        in_launcher "$1" perl -e 'open my $d, "<", $ARGV[0] or die $!; ioctl $d, 0x8004587d, my $f = pack "L", 2 or die $!' \
            "/run/hosts/$1/disk/files" &&
        signal_init "$1" KILL && flock -w 600 "/run/hosts/$1/lock" true
}
in_launcher () { # HOST COMMAND…
    nsenter -m -t "$(<"/run/hosts/$1/nspawn")" "${@:2}"
}

# host_reinstall HOST: replaces the host with an empty one that has dfs, the same name and a new address.
host_reinstall () {
    { host_is_off "$1" || host_power_cut "$1"; } && hosts_up "$1"
}

# host_snapshot HOST: copies the system disk, also of a running host. host_rollback boots from that copy.
host_snapshot () {
    local dir=/run/hosts/$1
    if host_is_off "$1"; then
        cp "$dir/image" "$dir/snapshot"
    else
        in_launcher "$1" sh -c 'cd "$0" && fsfreeze -f disk/files && trap "fsfreeze -u disk/files" EXIT && cp image snapshot' "$dir"
    fi
}
host_rollback () {
    { host_is_off "$1" || host_power_cut "$1"; } &&
        cp --remove-destination "/run/hosts/$1/snapshot" "/run/hosts/$1/image" && host_boot "$1"
}

# host_add_disk HOST PATH [SIZE [OPTIONS]]: mounts a new ext4 disk at PATH, and adds it to fstab.
# HOSTS_DISK_TYPE=xfs selects that file system.
host_add_disk () {
    local disk
    # The mount outside the host keeps the loop device until the test ends.
    disk=$(mktemp -d "/run/hosts/$1/disk-XXXX") && make_image "$disk.image" "${3:-32G}" &&
        case ${HOSTS_DISK_TYPE-} in
        xfs) mkfs.xfs -qf "$disk.image" && mount -o loop "$disk.image" "$disk" ;;
        *) mount -o loop,noinit_itable "$disk.image" "$disk" ;;
        esac &&
        root_on "$1" "mknod -m 600 /${disk##*/} b $(mountpoint -d "$disk" | tr : ' ') && mkdir -p $2 &&
            echo '/${disk##*/} $2 ${HOSTS_DISK_TYPE:-ext4} ${4:-nofail}' >>/etc/fstab && systemctl daemon-reload && mount $2 && sync -f /"
}
