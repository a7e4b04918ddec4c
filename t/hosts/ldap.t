#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="The web checks LDAP passwords through nslcd, also after a reboot"
export HOSTS_PACKAGES="slapd ldap-utils libpam-ldapd libnss-ldapd"
. "${srcdir:-.}/t/hosts/lib.sh"
. "$srcdir/t/hosts/lib/web-login.sh"
. "$srcdir/t/lib/slapd.sh"

ldap () { on ldap ldapmodify -a -x -H ldap://127.0.0.1 -D "cn=root,$base" -w root; }
link_reads () { https 9081 "https://workstation:9081/$(json url link)" | cmp - shared/letter.txt; }

test_expect_success 'a host knows the users of an LDAP server' '
    hosts_up workstation && hosts_up_bare ldap &&
    on ldap openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 9 -subj /CN=ldap \
        -addext subjectAltName=DNS:ldap -keyout /tmp/ldap.key -out /shared/ldap.pem &&
    printf "%s\n" "include /etc/ldap/schema/"{core,cosine,nis}.schema "moduleload back_mdb" "TLSCertificateFile /shared/ldap.pem" \
        "TLSCertificateKeyFile /tmp/ldap.key" "database mdb" "directory /srv" "suffix $base" "rootdn cn=root,$base" "rootpw root" \
        "access to * by users read by * auth" >shared/slapd.conf &&
    root_on ldap "systemctl stop slapd; systemd-run slapd -d none -f /shared/slapd.conf" &&
    wait_until 60 on ldap "ldapsearch -x -H ldap://127.0.0.1 -b \"\" -s base" && {
        printf "%s\n" "dn: $base" "objectClass: dcObject" "objectClass: organization" "dc: office" "o: office" "" &&
        ldif_person anna 2001 "userPassword: $password" && ldif_posix_group team 2000
    } | ldap &&
    printf "%s\n" "uid nslcd" "gid nslcd" "uri ldap://ldap" "base $base" "binddn cn=root,$base" "bindpw root" "ssl start_tls" \
        "tls_cacertfile /shared/ldap.pem" >shared/nslcd.conf &&
    root_on workstation "set -e; cp /shared/nslcd.conf /etc && sed -i \"/^passwd:\|^group:/s/\$/ ldap/\" /etc/nsswitch.conf
        systemctl enable nslcd && systemctl restart nslcd" && wait_until 60 ws id anna
'

test_expect_success 'a person logs in with the lines of the example, and a wrong password is refused' '
    ws "dfs-cluster init office --hosts workstation && dfs-cluster apply office" && use_cluster /home/me/office && wait_until 60 healthy &&
    echo root >shared/password && ws sudo dfs-client admin directory setup --config $config --interval 3s --bind "cn=root,$base" \
        --password-file /shared/password --ca-file /shared/ldap.pem ldap://ldap &&
    sed -n "s/^#\(.*pam_ldap.so\)/\1/p" "$srcdir/etc/examples/dfs.pam" | gateway_with_pam &&
    password=Wrong-Horse-7 refuses logs_in anna && logs_in ANNA && is_logged_in_as anna &&
    dfs-client mkdir /office && dfs-client share --write /office team && echo "Dear team" >shared/letter.txt &&
    web "file?path=/office/letter.txt" -T shared/letter.txt && web "link?path=/office/letter.txt&for=1h" -X POST >link && link_reads
'

test_expect_success 'the login, the link and the synchronization work after a reboot' '
    host_reboot workstation && wait_until 120 healthy && wait_until 60 logs_in anna && link_reads &&
    ldif_set uid=anna shadowExpire 1 | ldap && wait_until 60 refuses link_reads && refuses web me && refuses logs_in anna
'

test_done
