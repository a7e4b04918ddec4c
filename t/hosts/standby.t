#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="Two file servers take turns, and a purge removes their mounts"
. "${srcdir:-.}/t/hosts/lib.sh"
. "$srcdir/t/hosts/lib/file-server.sh"

export HOSTS_SYSTEM_CALLS=open_by_handle_at # for nfs-ganesha
address=10.77.0.201

serve () { follow "$1" guide/file-server.md "Add a standby server" "s/192.0.2.20/$address/"; }
shows () { root_on "$1" systemctl show -P StatusText dfs-file-server | grep "^$2"; }
has_address () { on "$1" ip -4 address show to $address | grep .; }
is_idle () { root_on "$1" "! pgrep -x smbd && ! pgrep -x ganesha.nfsd && test -z \"\$(ip -4 address show to $address)\""; }
serves () { wait_until 30 has_address "$1" && wait_until 20 smb_saves $address && wait_until 20 nfs_saves $address; }
stands_by () { wait_until 30 shows "$1" standby && root_on "$1" systemctl start smbd nfs-ganesha && is_idle "$1"; }
invite () { dfs-client key add "$1" --mount --dir /office --invite >out && token_in out; }
reported_down () { dfs-client status --json >status.json && test "$(grep -o '"[a-z]*:/srv/[a-z]*"' status.json | sort -u | xargs)" = "$*"; }
# Release 4 is a binary for Debian 12 on x86-64. Debian 13 lacks its libfuse, so the host gets that of this machine.
install_old_mount () {
    local libfuse=/usr/lib/x86_64-linux-gnu/libfuse3.so.3
    test -e $libfuse || { host_install "$1"; return; }
    root_on "$1" "test -e $libfuse || cat >$libfuse" <$libfuse && host_install_release 4 "$1"
}

test_expect_success 'an office has a file server, as in the manual' '
    hosts_up workstation store1 files && ws dfs-cluster init office --hosts store1 --replicas 1 && ws dfs-cluster apply office &&
    use_cluster /home/me/office && first_file_server_up && smb_saves files && wait_until 10 nfs_saves files
'

test_expect_success 'a wrong address or directory changes nothing' '
    test_expect_code 2 root_on files dfs-mount --serve $address/24 /srv/office &&
    test_must_fail root_on files dfs-mount --serve 10.78.0.1 /srv/office &&
    test_must_fail root_on files dfs-mount --serve $(host_address files) /srv/office &&
    test_must_fail root_on files dfs-mount --serve $address /srv/old &&
    root_on files "! ls /etc/systemd/system/*/dfs-lock.conf" && smb_saves files
'

test_expect_success 'after an upgrade, a running mount of release 4 returns from a kill' '
    hosts_up_bare standby && install_old_mount standby &&
    root_on standby "rmdir /usr/local/etc && ln -s /etc /usr/local/etc && cp /etc/fstab /root" && invite standby &&
    root_on standby "dfs-mount -o snapshots=gmt --install $token /srv/office && sed -i s,/usr/local,, /etc/fstab" &&
    host_install standby && mount_script standby postinst configure 0.4.0 &&
    kill_mount standby /srv/office && wait_until 10 root_on standby ls /srv/office/files
'

test_expect_success 'only the first of two servers runs its services' '
    samba_prepare standby && file_server_up standby && serve files && serves files && serve standby && stands_by standby
'

test_expect_success 'killed mounts return with their services, and the lock stays' '
    for host in files standby; do kill_mount $host /srv/office && kill_mount $host /srv/nfs || return 1; done &&
    time serves files && stands_by standby
'

test_expect_success 'after a power cut, the standby serves, also after its own reboot' '
    host_power_cut files && time serves standby && host_power_off standby &&
    wait_until 30 reported_down files:/srv/nfs files:/srv/office && host_boot standby && serves standby
'

test_expect_success 'the repaired server stands by until the administrator switches back' '
    host_boot files && stands_by files && wait_until 30 reported_down && serves standby &&
    follow standby guide/file-server.md "Switch back" && time serves files &&
    root_on standby systemctl start dfs-file-server && stands_by standby
'

test_expect_success 'a disconnected server has stopped when the standby starts' '
    host_disconnect files && wait_until 30 has_address standby && is_idle files &&
    host_connect files && stands_by files && serves standby
'

test_expect_success 'so has a server whose lock holder is frozen' '
    root_on standby systemctl kill -s STOP --kill-who=main dfs-file-server &&
    wait_until 30 has_address files && is_idle standby && serves files && stands_by standby
'

test_expect_success 'a server whose nfs-ganesha hangs hands over, and so does the other one' '
    for host in files:standby standby:files; do
        root_on ${host%:*} systemctl kill -s STOP nfs-ganesha && time wait_until 30 has_address ${host#*:} &&
        is_idle ${host%:*} && serves ${host#*:} && stands_by ${host%:*} || return 1
    done
'

test_expect_success 'a retired server starts no service' '
    root_on files "systemctl stop dfs-file-server && dfs-mount --uninstall /srv/nfs && systemctl is-enabled smbd &&
        dfs-mount --uninstall /srv/office && ! systemctl is-enabled smbd nfs-ganesha dfs-file-server" && is_idle files && serves standby
'

test_expect_success 'a mount on an odd directory returns from a kill' '
    odd="/srv/a b,%n\\x\$(id)ü#" && invite odd && test_expect_code 2 root_on standby dfs-mount --install $token "/srv/\${HOME}" &&
    root_on standby dfs-mount --install $token "$odd" &&
    kill_mount standby "$odd" && wait_until 10 root_on standby ls "$odd/files"
'

test_expect_success 'a purge leaves only the key of a vault' '
    vault=/etc/dfs-mount/srv-office/keys/vault-1 && root_on standby touch $vault &&
    mount_script standby prerm remove && mount_script standby postrm purge &&
    { ! test_have_prereq PACKAGES || root_on standby dpkg --purge dfs-mount; } &&
    root_on standby rmdir /srv/office /srv/nfs "$odd" && root_on standby cmp /etc/fstab /root/fstab && is_idle standby &&
    test "$(root_on standby find /etc -path "*/dfs-[mfl]*" ! -type d)" = $vault
'

test_done
