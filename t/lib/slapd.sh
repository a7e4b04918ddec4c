# SPDX-License-Identifier: MPL-2.0
# Runs the slapd that scripts/test-tools has extracted, on 127.0.0.1:389. Source this file after
# cluster.sh, in a private network namespace. Prerequisite: SLAPD.

slapd_root=$srcdir/build-tools/slapd base=dc=office,dc=test
have_SLAPD () { test_have_prereq ldapsearch,ldapmodify && test -x "$slapd_root/usr/sbin/slapd"; }

# slapd_up [LINE…]: starts or restarts the server. The lines precede the default ACL and limits.
slapd_up () {
    slapd_down && mkdir -p ldap-data && {
        test -e ldap.pem || openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 9 -subj /CN=ldap \
            -addext subjectAltName=IP:127.0.0.1 -keyout ldap.key -out ldap.pem
    } && printf '%s\n' "include $slapd_root/etc/ldap/schema/core.schema" "include $slapd_root/etc/ldap/schema/cosine.schema" \
        "include $slapd_root/etc/ldap/schema/nis.schema" "modulepath $slapd_root/usr/lib/ldap" "moduleload back_mdb" \
        "moduleload ppolicy" "TLSCertificateFile ldap.pem" "TLSCertificateKeyFile ldap.key" "database mdb" "directory ldap-data" \
        dbnosync "maxsize 200000000" "suffix $base" "rootdn cn=root,$base" "rootpw root" "$@" \
        "limits users size.soft=500 size.hard=500 size.prtotal=unlimited" "access to * by users read by * auth" >slapd.conf || return
    LD_LIBRARY_PATH=$(echo "$slapd_root"/usr/lib/*-linux-*) "$slapd_root/usr/sbin/slapd" -d none -f slapd.conf \
        -h "ldap://127.0.0.1 ldaps://127.0.0.1" 2>>slapd.log &
    slapd=$!
    wait_until 60 ldapsearch -x -H ldap://127.0.0.1 -b "" -s base
}
slapd_down () {
    test -z "${slapd-}" || { kill "$slapd" && wait "$slapd" && slapd=; }
}
cleanup slapd_down

# ldap: applies the LDIF on standard input.
ldap () {
    ldapmodify -a -x -H ldap://127.0.0.1 -D "cn=root,$base" -w root -e relax >/dev/null
}
# The following functions print LDIF. An RDN is relative to $base.
ldif_person () { # NAME UID [LINE…]
    printf '%s\n' "dn: uid=$1,$base" "objectClass: account" "objectClass: posixAccount" "objectClass: shadowAccount" \
        "uid: $1" "cn: $1" "uidNumber: $2" "gidNumber: 2000" "homeDirectory: /" && shift 2 && printf '%s\n' "$@" "" ""
}
ldif_posix_group () { # NAME GID [LINE…]
    printf '%s\n' "dn: cn=$1,$base" "objectClass: posixGroup" "cn: $1" "gidNumber: $2" && shift 2 && printf '%s\n' "$@" "" ""
}
ldif_group () { # NAME RDN…
    printf '%s\n' "dn: cn=$1,$base" "objectClass: groupOfNames" "cn: $1" && shift && printf "member: %s,$base\n" "$@" && echo
}
ldif_set () { # RDN ATTRIBUTE [VALUE]
    printf '%s\n' "dn: $1,$base" "changetype: modify" "replace: $2" ${3:+"$2: $3"} ""
}
ldif_rename () { # RDN RDN
    printf '%s\n' "dn: $1,$base" "changetype: modrdn" "newrdn: $2" "deleteoldrdn: 1" ""
}
ldif_delete () { # RDN…
    printf "dn: %s,$base\nchangetype: delete\n\n" "$@"
}
