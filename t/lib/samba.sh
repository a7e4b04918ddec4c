# SPDX-License-Identifier: MPL-2.0
# Runs the smbd that scripts/test-tools has extracted, for the users of office.sh. Source this file
# after that one, in private mount and network namespaces. Prerequisite: SMB.

have_SAMBA () {
    test_have_prereq FUSE,setfacl,getfattr,smbclient,smbpasswd && test -f "$srcdir/build-tools/samba/version"
}
samba_prereq () {
    test_have_prereq SAMBA && test -n "${NETWORK_READY-}" && ip link set lo up && samba_overlay &&
        cleanup samba_cleanup && test_set_prereq SMB
}
# Overlays the extracted packages on /usr, and gives Samba its own accounts and state.
samba_overlay () {
    mount -t tmpfs none /run &&
        mount -t overlay none -o "lowerdir=$srcdir/build-tools/samba/usr:/usr" /usr &&
        for samba_dir in /srv /etc/samba /var/lib/samba /var/cache/samba /var/log/samba; do
            mount -t tmpfs -o mode=755 none $samba_dir || return
        done &&
        printf "%s::/:/bin/false\n" root:x:0:0 nobody:x:65534:65534 anna:x:1001:1001 ben:x:1002:1002 carl:x:1003:1003 >/run/passwd &&
        printf "%s\n" root:x:0: nogroup:x:65534: anna:x:1001: ben:x:1002: carl:x:1003: team:x:2000:anna,ben >/run/group &&
        mount --bind /run/passwd /etc/passwd && mount --bind /run/group /etc/group &&
        mkdir /run/samba /var/lib/samba/private /srv/office && cp "$srcdir/etc/examples/smb.conf" /etc/samba
}
samba_cleanup () {
    test -z "${smbd-}" || samba_kill
    umount -l /srv/office
} 2>/dev/null

samba_add_users () {
    for samba_user in root anna ben carl; do
        printf "secret\nsecret\n" | smbpasswd -s -a $samba_user || return
    done
}
samba_mount () {
    dfs-mount -f -u server -o snapshots=gmt,close=replicated /office /srv/office 2>>mount.log &
    samba_mount_pid=$!
    wait_until 60 mountpoint -q /srv/office
}
# smbd leads a process group, and has one process for each connection.
samba_up () {
    setsid smbd --foreground --no-process-group --debug-stdout </dev/null >>smbd.log 2>&1 &
    smbd=$!
    wait_until 60 smb root pwd
}
samba_kill () {
    kill -s KILL -- "-$smbd" && { wait "$smbd" || smbd=; }
}

# smb USER COMMANDS: runs smbclient, whose exit status ignores some errors. Its output is in smb.out.
smb () {
    smbclient //127.0.0.1/office -t 120 -U "$1%secret" -c "$2" >smb.out 2>&1
    smb_status=$?
    head -n 20 smb.out
    test $smb_status = 0 && ! grep -q NT_STATUS smb.out
}
# smb_refuses STATUS USER COMMANDS
smb_refuses () {
    ! smb "$2" "$3" && grep "NT_STATUS_$1" smb.out
}
