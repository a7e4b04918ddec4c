#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="One account in Active Directory works for SMB and the web, and follows renames and disabling"
export HOSTS_PACKAGES="samba-ad-dc samba-ad-provision winbind libnss-winbind libpam-winbind ldap-utils libsasl2-modules-gssapi-mit"
. "${srcdir:-.}/t/hosts/lib.sh"
. "$srcdir/t/hosts/lib/file-server.sh"
. "$srcdir/t/hosts/lib/web-login.sh"
skip_all_without BROWSER

export LC_ALL=C.UTF-8
# The workstation is the administrator's machine, and also runs the cluster, Samba and the gateway.
domain () { root_on dc env LC_ALL=C.UTF-8 samba-tool "$@"; }
directory () { ws sudo dfs-client admin directory "$@"; }
smb () { on desk env LC_ALL=C.UTF-8 smbclient //workstation/office -U "OFFICE\\$1%$password" "${@:2}"; }
key_reads () {
    https 9080 --aws-sigv4 aws:amz:us-east-1:s3 --user "$(json id key):$(json secret key)" -H "x-amz-content-sha256: UNSIGNED-PAYLOAD" \
        https://workstation:9080/office/files/letter.txt | cmp - shared/letter.txt
}
link_reads () { https 9081 "https://workstation:9081/$(json url link)" | cmp - shared/letter.txt; }
# has USER-OR-GROUP KEY VALUE
has () {
    dfs-client admin settings export >accounts.json 2>/dev/null &&
        test "$(json "users.$1.$2" accounts.json)$(json "groups.$1.$2" accounts.json)" = "$3"
}
# Prints the commands for one SMB connection, which stays open until the file "resume" exists.
smb_commands () {
    echo "put /shared/letter.txt before.txt" && wait_until 900 test -e resume >&2 &&
        printf '%s\n' "put /shared/letter.txt after.txt" "get letter.txt stolen"
}

test_expect_success 'a file server joins a domain' '
    hosts_up workstation && hosts_up_bare dc desk && root_on dc "set -e; rm /etc/samba/smb.conf
        samba-tool domain provision --realm OFFICE.TEST --domain OFFICE --server-role dc --adminpass $password \
            --host-ip $(host_address dc) --option \"dns forwarder = 10.77.0.251\"
        systemctl unmask samba-ad-dc && systemctl start samba-ad-dc" &&
    sed "s/server role.*/include = \/etc\/samba\/domain.conf/; /netbios name/d" "$srcdir/etc/examples/smb.conf" >shared/smb.conf &&
    sed -n "/^security = ads/,/^\`/s/^[^\`]/&/p" "$srcdir/doc/admin/directory.md" >shared/domain.conf &&
    root_on workstation "set -e; cp /shared/{smb,domain}.conf /etc/samba && echo nameserver $(host_address dc) >/etc/resolv.conf
        grep -q winbind /etc/nsswitch.conf || sed -i \"/^passwd:\|^group:/s/\$/ winbind/\" /etc/nsswitch.conf" &&
    wait_until 60 root_on workstation net ads join --no-dns-updates -U Administrator%$password &&
    root_on workstation systemctl start winbind && wait_until 60 root_on workstation wbinfo --ping-dc
'

test_expect_success 'the setup uses TLS or Kerberos, and omits machines and built-in users' '
    ws "dfs-cluster init office --hosts workstation && dfs-cluster apply office" && use_cluster /home/me/office && wait_until 60 healthy &&
    domain user create reader $password && domain group add team && domain group add Verkäufer &&
    domain group addmembers team Verkäufer && domain group add newsletter --group-type Distribution &&
    domain domain exportkeytab /shared/dfs.keytab --principal reader && root_on dc cp /var/lib/samba/private/tls/ca.pem /shared &&
    echo $password >shared/password &&
    directory setup --config $config --dry-run --bind reader@office.test --password-file /shared/password --ca-file /shared/ca.pem \
        ldap://dc.office.test >out && cat out && grep "user reader: would create it" out &&
    directory setup --config $config --interval 3s --keytab /shared/dfs.keytab ldap://dc.office.test &&
    ws systemctl is-enabled dfs-directory.timer && has "Domain Users" members "[\"reader\"]" &&
    test "$(json users accounts.json name | xargs)" = "admin reader" && has newsletter name "" && has Administrators name "" &&
    has reader external "$(domain user show reader | sed -n "s/^objectGUID: //p")" && has reader uid "$(ws id -u reader)" &&
    has reader gid "$(ws id -g reader)" && has team gid "$(ws getent group team | cut -d : -f 3)"
'

test_expect_success 'the share and the gateway admit a group of the domain' '
    dfs-client mkdir /office && dfs-client share --enforce-modes --write /office team &&
    dfs-client key add files --mount --dir /office --invite >out && token_in out &&
    ws "sudo dfs-mount --install $token /srv/office && sudo install -d -g team -m 2770 /srv/office/files && sudo systemctl start smbd" &&
    gateway_with_pam <"$srcdir/etc/examples/dfs.pam"
'

# From here until the person is disabled, no dfs command changes anything.
test_expect_success 'a new person saves a file through SMB, and opens it in the browser with the same password' '
    domain user create anna $password && domain group addmembers Verkäufer anna && wait_until 60 has team members "[\"anna\"]" &&
    echo "Dear team" >shared/letter.txt && wait_until 60 smb anna -c "put /shared/letter.txt letter.txt" &&
    { node "$srcdir/t/web/domain.mjs" "https://$(host_address workstation):9081/" ANNA $password letter.txt "Dear team" >browser 2>&1 & } &&
    browser=$! && wait_until 120 test -s browser && cat browser && grep -x opened browser &&
    logs_in anna && web "keys?name=laptop&dir=/office&may=read" -X POST >key && key_reads &&
    web "link?path=/office/files/letter.txt&for=1h" -X POST >link && link_reads
'

test_expect_success 'a rename keeps her files, her session, her key and her link' '
    domain user rename anna --samaccountname jürgen --upn jürgen@office.test && wait_until 60 is_logged_in_as jürgen && key_reads && link_reads &&
    dfs-client stat /office/files/letter.txt | grep "jürgen" && smb jürgen -c "get letter.txt /dev/null" && wait_until 60 logs_in jürgen
'

test_expect_success 'disabling her ends the web sessions, the key, the link and an open SMB session' '
    { smb_commands | smb jürgen -t 900 >smb.out 2>&1 & } && session=$! && wait_until 60 dfs-client stat /office/files/before.txt &&
    kill -0 $browser && domain user disable jürgen && wait_until 60 refuses web me && refuses key_reads && refuses link_reads &&
    refuses logs_in jürgen && wait $browser && grep -x "logged out" browser && touch resume && { wait $session || :; } && cat smb.out &&
    grep "NT_STATUS_ACCESS_DENIED.*letter.txt" smb.out && grep "NT_STATUS_ACCESS_DENIED.*after.txt" smb.out &&
    on desk test ! -s stolen && test_must_fail dfs-client stat /office/files/after.txt
'

test_expect_success 'without winbind, the numbers stay, an expired account is disabled, and a condition appears' '
    domain user create ben $password && wait_until 60 has ben gid "$(ws id -g reader)" && uid=$(json users.ben.uid accounts.json) &&
    root_on workstation systemctl stop winbind && domain user setexpiry ben --days 0 &&
    wait_until 60 has ben disabled true && has ben uid "$uid" && wait_until 60 status_says DIRECTORY_SYNC_FAILED &&
    root_on workstation systemctl start winbind && wait_until 60 healthy
'

test_expect_success 'users can have their principal names, and the removal stops the timer' '
    directory setup --config $config --name-attribute userPrincipalName --keytab /shared/dfs.keytab ldap://dc.office.test &&
    dfs-client admin user list | grep "^reader@office.test " &&
    directory remove && ! ws systemctl is-active dfs-directory.timer && ws "test -z \"\$(sudo ls /etc/dfs-directory)\""
'

test_done
