#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="An office loses every server, and the manual brings it back from the backup and its password"
. "${srcdir:-.}/t/hosts/lib.sh"
. "$srcdir/t/hosts/lib/file-server.sh"

password="correct horse battery"

attach_backup () { # HOST
    root_on "$1" mount --mkdir --bind /shared/usb /mnt/usb && on "$1" 'umask 077 && cat >backup-password' <backup-password
}
add_gateway () {
    ws 'openssl req -x509 -newkey ed25519 -nodes -subj /CN=store1 -keyout store1.key -out store1.pem && cp store1.pem /shared' &&
        follow workstation start/three-hosts.md "Add S3 and the web interface" && wait_until 30 https https://store1:9081/health
}
mount_on_desk () {
    dfs-client key add desk --mount --dir /public --invite >out && token_in out &&
        on desk sudo dfs-mount --install "$token" /srv/public && test "$(on desk cat /srv/public/menu)" = soup
}

# The colleagues work on the host "desk", which survives.
https () { on desk curl -sS --fail-with-body --cacert /shared/store1.pem "$@"; }
web () { https -b cookies -c cookies -H "X-Dfs: 1" "https://store1:9081/api/1/$1" "${@:2}"; }
smb () { on desk smbclient //files/office -U "$1%smb-$1" -c "$2"; }
smb_reads () { smb "$1" "get $2 copy" && on desk 'cmp letter copy && rm copy'; }
smb_denies () { ! smb "$1" "get $2 copy" >out 2>&1 && grep "NT_STATUS_ACCESS_DENIED opening" out; }

anna_logs_in () {
    on desk rm -f cookies && web login/password -d "{\"name\": \"anna\", \"password\": \"$password\"}" &&
        web me >out && test "$(json name out)" = anna
}
# Only dfs protects the first file, only its mode the second, and an ACL opens the third.
smb_keeps_secrets () {
    smb_reads anna private/letter && smb_reads anna mode && smb_reads ben acl && smb_denies ben private/letter && smb_denies ben mode
}
s3_key_works () {
    https --aws-sigv4 aws:amz:us-east-1:s3 --user "$(json id key):$(json secret key)" -H "x-amz-content-sha256: UNSIGNED-PAYLOAD" \
        https://store1:9080/office/files/private/letter | on desk cmp - letter
}
permissions () {
    for path in private/letter mode acl; do
        dfs-client share --who /office/files/$path >people && sort people || return
    done && root_on files 'cd /srv/office/files && getfacl . private private/letter mode acl'
}

test_expect_success 'an office has a file server, as in the manual' '
    office_up && hosts_up files desk && add_gateway &&
    samba_prepare files &&
    follow workstation guide/file-server.md "Map the users" >out && token_in out &&
    follow files guide/file-server.md "Copy the files" && follow files guide/file-server.md "Serve SMB" "s/-U anna/&%smb-anna/" &&
    dfs-client mkdir /public && echo soup | dfs-client put - /public/menu && mount_on_desk
'

test_expect_success 'anna has private files, a password and an access key' '
    on desk "head -c 300K /dev/urandom >letter" && smb anna "mkdir private; put letter private/letter; put letter mode; put letter acl" &&
    root_on files "cd /srv/office/files && setfacl -b mode acl && chmod 600 mode acl && setfacl -m u:ben:r acl" &&
    dfs-client share --private --write /office/files/private anna &&
    link=$(dfs-client admin user invite --web anna) &&
    web login/accept -d "{\"secret\": \"${link#*#invitation=}\", \"password\": \"$password\"}" &&
    dfs-client key add --s3 --json --owner anna scanner >key && anna_logs_in && s3_key_works && wait_until 6 smb_keeps_secrets
'

test_expect_success 'the service of the timer makes a backup' '
    mkdir shared/usb && head -c 24 /dev/urandom | base64 >backup-password && attach_backup files &&
    dfs-client admin user add --admin backup >out && token_in out && follow files admin/backup.md "Include a file server" &&
    on files systemctl is-active dfs-backup@nightly.timer &&
    root_on files systemctl start "$(on files systemctl show -P Unit dfs-backup@nightly.timer)" &&
    dfs-client status >out && grep "^backup: 1 scheduled, last success" out && permissions >before && cat before
'

test_expect_success 'all servers and the administration directory are lost' '
    each host_power_cut workstation store1 store2 store3 files && hosts_up workstation store1 store2 store3 files &&
    root_on files userdel other && ws test ! -e office && attach_backup workstation && attach_backup files
'

test_expect_success 'the manual restores the cluster and the file server' '
    follow workstation admin/backup.md "Restore a cluster" "s|ls /docs|ls /office|" && use_cluster /home/me/office && add_gateway &&
    follow workstation admin/backup.md "Restore the file server" "/^dfs-client key/!d" >out && token_in out &&
    follow files admin/backup.md "Restore the file server" "/^dfs-client key/d"
'

test_expect_success 'anna logs in with her old password' 'anna_logs_in'
test_expect_success 'she opens her private files through SMB, and ben cannot' 'smb_keeps_secrets'
test_expect_success 'her access key works' 's3_key_works'
test_expect_success 'the same people have access' 'permissions >after && test_cmp before after'
test_expect_success 'a machine that has survived mounts the new cluster in place of the old one' '
    dfs-client key remove desk && mount_on_desk
'

test_expect_success 'a token of an unrelated cluster leaves that mount alone, and the error names the remedy' '
    on desk "dfs-cluster init office --workers 1 --replicas 1 && dfs-cluster start office &&
        dfs-client --config office/cluster.cfg key add desk --mount --dir / --invite" >out && token_in out &&
    test_expect_code 4 on desk sudo dfs-mount --install $token /srv/public 2>err && grep "remove it with --uninstall" err &&
    on desk "cat /srv/public/menu && sudo dfs-mount --uninstall /srv/public && sudo dfs-mount --install $token /srv/public"
'

test_done
