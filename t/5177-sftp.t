#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="OpenSSH serves a mount by SFTP with the example configuration"
if test -z "${NETWORK_READY-}" && unshare -n ip link set lo up 2>/dev/null; then
    exec env NETWORK_READY=1 unshare -n "${TEST_SHELL_PATH:-sh}" "$0" "$@"
fi
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/office.sh"
fuse_prereq
openssh=$srcdir/build-tools/openssh
have_SSHD () { test_have_prereq FUSE,sftp,ssh-keygen,ip && test -d "$openssh"; }
skip_all_without SSHD
umask 022
share=/srv/office/files

# Gives sshd its own accounts. It starts with the default configuration of Debian's package.
server_up () {
    mount -t tmpfs -o mode=755 none /run && mount -t tmpfs -o mode=755 none /srv && mkdir /run/sshd /srv/office &&
        mount -t overlay none -o "lowerdir=$openssh/usr:/usr" /usr &&
        printf "%s::/:/bin/false\n" "root:*:0:0" "sshd:*:100:65534" "anna:*:1001:1001" "ben:*:1002:1002" "carl:*:1003:1003" >/run/passwd &&
        printf "%s\n" root:x:0: nogroup:x:65534: team:x:2000:anna,ben sftp:x:2001:anna,ben,carl >/run/group &&
        mount --bind /run/passwd /etc/passwd && mount --bind /run/group /etc/group &&
        mount -t tmpfs -o mode=755 none /etc/ssh && mkdir /etc/ssh/sshd_config.d &&
        cp /usr/share/openssh/sshd_config /etc/ssh && cp "$srcdir/etc/examples/sftp.conf" /etc/ssh/sshd_config.d &&
        ssh-keygen -q -t ed25519 -N "" -f /etc/ssh/ssh_host_ed25519_key && ssh-keygen -q -t ed25519 -N "" -f id &&
        cp id.pub /etc/ssh/authorized && echo "127.0.0.1 $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >/etc/ssh/ssh_known_hosts &&
        printf "%s\n" "IdentityFile \"$PWD/id\"" "BatchMode yes" "KexAlgorithms curve25519-sha256" >ssh_config &&
        dfs-mount -u server -o snapshots=gmt,close=replicated /office /srv/office || return
    /usr/sbin/sshd -D -e -o UsePAM=no -o ListenAddress=127.0.0.1 -o AuthorizedKeysFile=/etc/ssh/authorized 2>sshd.log &
    cleanup "kill $!; umount -l /srv/office"
    wait_until 60 grep listening sshd.log
}
# transfer USER COMMAND…: runs the commands in one session, which ends at the first error.
transfer () {
    transfer_user=$1 && shift && printf "%s\n" "$@" | sftp -F ssh_config -b - "$transfer_user@127.0.0.1"
}
case_failed () {
    tail -n 20 sshd.log
}

test_expect_success 'an office starts an SFTP server' '
    test -n "$NETWORK_READY" && ip link set lo up && cluster_up c --workers 1 --replicas 1 && office_up &&
    dfs-client share --enforce-modes /office && server_up && install -d -g team -m 2775 $share && random_file one 300000
'

test_expect_success 'a user uploads, renames and downloads a file, and the history names her' '
    transfer anna "put one draft" "rename draft \"Kündigung 1.txt\"" "get \"Kündigung 1.txt\" got" && cmp one got &&
    owner_is "/office/files/Kündigung 1.txt" anna && dfs-client history "/office/files/Kündigung 1.txt" >out &&
    grep -w anna out && ! grep -w server out && ben cat "/office/files/Kündigung 1.txt" | cmp one -
'

test_expect_success 'the modes decide who reads and writes' '
    transfer anna "put one diary" "chmod 600 diary" "put one plan" "chmod 660 plan" &&
    denied transfer ben "get diary stolen" && transfer ben "get plan got" "put one plan" &&
    denied transfer carl "get plan stolen" && denied transfer carl "put one new" && test ! -s stolen
'

test_expect_success 'a user has no shell, and sees only the mount' '
    transfer anna "cd /.." ls >out && grep -w files out && ! grep -w etc out &&
    ! ssh -F ssh_config anna@127.0.0.1 true >out </dev/null && grep "sftp connections only" out
'

test_expect_success 'a user who is disabled in dfs loses access, also in an open session' '
    denied transfer anna "get diary got" "!dfs-client admin user disable anna" "put one late" && test ! -e $share/late &&
    ! transfer anna "get /files/diary stolen" && test ! -s stolen && transfer ben "get plan got" &&
    dfs-client admin user enable anna && wait_until 60 transfer anna "get diary got"
'

test_done
