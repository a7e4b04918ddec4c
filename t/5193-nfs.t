#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="nfs-ganesha exports a mount with the example configuration (the cases are in t/mount/nfs.py)"
if test -z "${NETWORK_READY-}" && unshare -n ip link set lo up 2>/dev/null; then
    exec env NETWORK_READY=1 unshare -n "${TEST_SHELL_PATH:-sh}" "$0" "$@"
fi
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/office.sh"
. "$srcdir/t/lib/requests.sh"
fuse_prereq
tools=$srcdir/build-tools/ganesha
PATH=$tools/usr/bin:$tools/usr/sbin:$tools/sbin:$PATH
have_NFS () {
    test_have_prereq FUSE && test -d "$tools" && python3 -BS "$srcdir/t/mount/nfs_client.py"
}

# Version 6 otherwise needs CAP_SYS_RESOURCE, which containers lack.
unprivileged=$(! grep -qsi allow_set_io_flusher_fail "$tools/usr/bin/ganesha.nfsd" || echo "Allow_Set_Io_Flusher_Fail = true;")

# Hides the machine's sockets, and adds the account of rpcbind. nfs-ganesha needs /etc/mtab, which a bare system lacks.
private_system () {
    mount -t tmpfs none /run && mkdir /run/etc && ln -s /proc/mounts /run/etc/mtab &&
        { test -e /etc/mtab || mount -t overlay -o lowerdir=/run/etc:/etc none /etc; } &&
        cp /etc/passwd passwd && echo _rpc:x:65533:65534::/run:/bin/false >>passwd && mount --bind passwd /etc/passwd
}
# server_up MOUNT: exports MOUNT with the example. Only paths, clients and the grace period differ, and the protocols for NFSv3.
server_up () {
    active=$1 plugins=$(dirname "$(find "$tools" -name libfsalvfs.so)") &&
        sed -e "s|= /srv/nfs\(.*\);|= \"$PWD/$active\1\";|; s|192.0.2.0/24|127.0.0.1|; s|Grace_Period = 90|Graceless = true|" \
            -e "s|^NFS_CORE_PARAM {|& Plugins_Dir = \"$plugins\"; $unprivileged|; s|Protocols = 4|&, $NFS_VERSION|" \
            "$srcdir/etc/examples/ganesha.conf" >ganesha.conf && : >ganesha.log || return 1
    LD_LIBRARY_PATH=$tools/usr/lib/ganesha:$plugins:$plugins/.. ganesha.nfsd -F -f "$PWD/ganesha.conf" -L "$PWD/ganesha.log" -p "$PWD/ganesha.pid" &
    server=$!
    wait_until 120 grep "NFS SERVER INITIALIZED" ganesha.log && ! grep -E ":CONFIG :(CRIT|WARN)" ganesha.log | grep -v RADOS
}
# The standby mounts first, so that it has another device number.
switch_servers () {
    office_mount "${active}2" ganesha && mount_kill "$active" && end_job "$server" KILL && umount "$active" && server_up "${active}2"
}
crash_mount () {
    mount_crash "$active"
}
kill_nodes () {
    victim=$(who_leads) && dfs-cluster kill c "$victim" KILL && dfs-cluster kill c w1 KILL
}
nfs () {
    NFS_MOUNT=$active python3 -BS "$srcdir/t/mount/nfs.py" "$1"
}
# during CASE COMMAND: runs COMMAND in the middle of CASE.
during () {
    rm -f ready resume
    nfs "$1" >client.log 2>&1 &
    client=$!
    wait_until 120 test -e ready -o -s client.log && "$2" && : >resume && wait_job $client client.log
}
case_failed () {
    : >resume
    tail -n 20 ganesha.log
}

# The first mount must enable the option ganesha by itself.
test_expect_success NFS 'an office has a server and a desktop on a private network' '
    ip link set lo up && logging_cluster_up --base-port 7000 --brokers 3 --workers 3 --replicas 2 && office_up &&
    dfs-client share --enforce-modes /office &&
    office_mount srv && active=srv && office_mount desk cache=0s && install -d -g 2000 -m 2775 srv/files && mkdir -m 700 srv/.nfs-state &&
    private_system && { rpcbind -f & } &&
    wait_until 30 rpcinfo -p 127.0.0.1
'

for NFS_VERSION in 4 3; do
    export NFS_VERSION
    v=NFSv$NFS_VERSION needs=NFS
    test $NFS_VERSION = 4 || needs=NFS,LONG
    test_expect_success NFS "$v: two people save a document in turns, and modes keep others out" 'server_up $active && nfs office'
    test_expect_success $needs "$v: a small save is carried in the log" 'nfs carried'
    test_expect_success $needs "$v: changes from other interfaces are visible" 'nfs elsewhere'
    test_expect_success $needs "$v: truncations, holes and attributes are stored before the reply" 'nfs stable'
    test_expect_success $needs "$v: a lookup finds a name that another machine has just replaced" 'nfs renamed'
    test_expect_success $needs "$v: a person restores a previous version, which the current mode protects" 'nfs previous'
    test_expect_success $needs "$v: a save beyond a quota fails, and keeps the document" 'nfs quota'
    test_expect_success $needs "$v: a folder is renamed in a versioned bucket" 'nfs folder'
    test_expect_success $needs "$v: quotas and the history tell people apart" 'nfs people'
    test_expect_success $needs,ACL "$v: new files inherit ACLs, and nobody gets more than an ACL grants" 'nfs acls'
    test_expect_success $needs "$v: a private directory is closed, and a disabled user cannot write" 'nfs private'
    test $NFS_VERSION = 3 || test_expect_success NFS "$v: a listing needs no request for each file" '
        mkdir -m 755 many && seq 100 | (umask 022 && split -l 1 - many/) && dfs-client put -r many /office/files/many &&
        costs 100 0 0 env PYTHONPATH="$srcdir/t/mount" python3 -BSc "
import nfs_client
assert len(nfs_client.Client(1001, 2000).names(\"/many\")) == 100"
    '
    test $NFS_VERSION = 3 || test_expect_success NFS "$v: a lock applies to other mounts" 'nfs locks'
    test_expect_success NFS,LONG "$v: saves continue while the leader and a worker are killed" '
        test_when_finished "dfs-cluster start c && wait_until 120 health_is ok" && during faults kill_nodes
    '
    test_expect_success $needs "$v: the server continues after a crash of its mount" 'during restart crash_mount'
    test_expect_success NFS "$v: handles stay valid on the standby after a crash of the server" '
        test_when_finished "end_job \$server KILL" && during standby switch_servers
    '
done

test_expect_success NFS 'the metadata is consistent' '
    umount $active desk && cluster_down c && dfs-broker --config "$DFS_CONFIG" --node b1 --fsck
'

test_done
