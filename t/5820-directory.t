#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Users, groups and numbers follow an LDAP directory"
if test -z "${NETWORK_READY-}" && unshare -n ip link set lo up 2>/dev/null; then
    exec env NETWORK_READY=1 unshare -n "${TEST_SHELL_PATH:-sh}" "$0" "$@"
fi
test -z "${NETWORK_READY-}" || ip link set lo up
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/slapd.sh"
skip_all_without SLAPD,NAMESPACES
export DFS_DIRECTORY_DIR="$PWD/setup"

setup () {
    dfs-client admin directory setup --interval none --bind "cn=reader,$base" --password-file password "$@"
}
setup_tls () { setup --ca-file ldap.pem "$@" ldap://127.0.0.1:1 ldap://127.0.0.1; }
run () { dfs-client admin directory run "$@"; }
fails_with () { # PATTERN COMMAND…
    pattern=$1 && shift && test_must_fail "$@" 2>err && cat err && grep -e "$pattern" err
}
accounts () { dfs-client admin settings export accounts.json 2>/dev/null; }
# has USER-OR-GROUP KEY VALUE: checks the last result of accounts.
has () {
    { json users accounts.json name "$2" && json groups accounts.json name "$2"; } >values &&
        grep -xF "$1 $3" values || { cat values && false; }
}
lacks () { json users accounts.json name >values && ! grep -xF "$1" values; }
members () { has "$1" members "$(shift && printf '"%s",' "$@" | sed 's/^/[/; s/,$/]/')"; }
id_of () { ldapsearch -LLL -x -H ldap://127.0.0.1 -D "cn=root,$base" -w root -b "$1,$base" entryUUID | sed -n 's/^entryUUID: //p'; }
log_index () { dfs-client status --json >status.json && json brokers.0.applied status.json; }
raises () { dfs-client status >status; grep "$1" status; }
# changes_nothing PATTERN COMMAND…: the command fails with this message, and leaves the accounts alone.
changes_nothing () {
    accounts && mv accounts.json before.json && fails_with "$@" && accounts && test_cmp before.json accounts.json
}

test_expect_success 'a directory has real names and nested groups' '
    cluster_up c --workers 1 --replicas 1 && slapd_up && printf "\357\273\277reader pass\r\n" >password && {
        printf "%s\n" "dn: $base" "objectClass: dcObject" "objectClass: organization" "dc: office" "o: office" "" \
            "dn: cn=reader,$base" "objectClass: person" "cn: reader" "sn: reader" "userPassword: reader pass" "" &&
        ldif_person anna 1001 && ldif_person Ben 1002 && ldif_person jürgen 1003 && ldif_person eva@example.com 1004 &&
        ldif_person carl 1005 && ldif_person dora 1006 && ldif_person expired 1007 "shadowExpire: 1" &&
        ldif_posix_group "Domain Users" 2000 && ldif_posix_group sales 2001 "memberUid: anna" "memberUid: nobody" &&
        ldif_posix_group anna 2002 "memberUid: anna" && ldif_posix_group empty 2003 &&
        ldif_group inner uid=JÜRGEN cn=outer && ldif_group outer cn=Inner cn=sales uid=ben
    } | ldap
'

test_expect_success 'a setup that cannot read the directory safely stores nothing' '
    changes_nothing "cannot connect to the directory" setup ldap://127.0.0.1 &&
    fails_with "cannot connect to the directory" env LDAPTLS_REQCERT=never dfs-client admin directory setup ldaps://127.0.0.1 &&
    fails_with "URLs of one kind" setup ldaps://127.0.0.1 ldap://127.0.0.1 &&
    echo wrong >wrong && fails_with "Invalid credentials" setup_tls --password-file wrong &&
    echo >wrong && fails_with "must be the password" setup_tls --password-file wrong &&
    fails_with "has no users" setup_tls --filter uid=none && fails_with "no group .none" setup_tls --group none &&
    fails_with "no such schedule" run && health_is ok
'

test_expect_success 'a dry run shows the changes of the setup' '
    accounts && mv accounts.json before.json && setup --ca-file ldap.pem --dry-run ldaps://127.0.0.1 >preview && cat preview &&
    grep "user jürgen: would create it" preview && grep "group sales: would add anna" preview &&
    accounts && test_cmp before.json accounts.json && test ! -e setup/directory.json &&
    setup_tls >out && cat out && grep pam-service out && grep "$(sed -n "s/.*would change/changed/p" preview)" out &&
    test "$(stat -c %a setup/directory.json)" = 600
'

test_expect_success 'the cluster has the users, the flattened groups and the numbers' '
    accounts && has anna external "$(id_of uid=anna)" && has jürgen uid 1003 && has Ben gid 2000 && lacks expired &&
    members "Domain Users" Ben anna carl dora eva@example.com jürgen && members sales anna && has sales gid 2001 &&
    members inner Ben anna jürgen && members outer Ben anna jürgen && members anna-group anna && has empty gid 2003 &&
    dfs-client status --json >status.json && test "$(json backups.scheduled status.json)" = 0
'

test_expect_success 'an unchanged run only records its success, and an unchanged import writes nothing' '
    dfs-client admin audit >audit && grep "admin directory setup" audit && index=$(log_index) &&
    run >out && grep "changed 0 settings" out && dfs-client admin settings import accounts.json &&
    test "$(log_index)" = $((index + 1)) && dfs-client admin audit >out && test_cmp audit out
'

test_expect_success 'renames keep the permissions with the person' '
    dfs-client mkdir /hr && dfs-client share --private --write /hr carl && carl=$(id_of uid=carl) && {
        ldif_rename uid=carl uid=swap && ldif_rename uid=dora uid=carl && ldif_rename uid=swap uid=dora &&
        ldif_rename uid=Ben uid=ben && ldif_rename cn=sales cn=Verkäufer
    } | ldap && run && accounts && has dora external "$carl" && has dora uid 1005 && has carl uid 1006 && members outer ben jürgen &&
    dfs-client share /hr >out && grep dora out && ! grep carl out && run >out && grep "changed 0 settings" out
'

reads () { dfs-client --user "$1" cat /office/pay; }
test_expect_success 'swapped numbers leave the files with their owner, until an administrator renumbers them' '
    dfs-client admin user invite --here anna && dfs-client admin user invite --here ben && dfs-client mkdir /office &&
    dfs-client share --enforce-modes /office everyone && dfs-client put password /office/pay &&
    dfs-client chmod 600 /office/pay && dfs-client chown 1001:2001 /office/pay && {
        ldif_set uid=anna uidNumber 1002 && ldif_set uid=ben uidNumber 1001 &&
        ldif_set cn=Verkäufer gidNumber 2003 && ldif_set cn=empty gidNumber 2001
    } | ldap && changes_nothing "user anna: it keeps its UID 1001 instead of 1002.*chown -R --from anna 1002: /" run &&
    grep "group empty: it keeps its GID 2003" err && reads anna && test_expect_code 5 reads ben &&
    dfs-client admin id remove ben && dfs-client admin id remove empty && fails_with "UID 1002 is reserved" dfs-client admin id set anna 1002:2000 &&
    dfs-client admin id set --force anna 1002:2000 && dfs-client chown -R --from anna 1002: / &&
    dfs-client admin id set --force Verkäufer 2003 && fails_with "its UID 1001 belongs to anna, who had it before" run &&
    dfs-client admin id set --force ben 1001:2000 && dfs-client admin id set --force empty 2001 &&
    run && reads anna && test_expect_code 5 reads ben
'

test_expect_success 'locked, expired and deleted people are disabled, but other external users are not' '
    echo "{\"dfs_settings\": 1, \"users\": [{\"name\": \"guest\", \"external\": \"sso-7\"}]}" | dfs-client admin settings import - && {
        ldif_set uid=anna pwdAccountLockedTime 000001010000Z && ldif_set uid=ben shadowExpire 20 &&
        ldif_set uid=jürgen pwdAccountLockedTime 20260101000000Z && ldif_set uid=dora shadowExpire 99999 && ldif_delete uid=carl cn=inner
    } | ldap && run && accounts && has anna disabled true && has ben disabled true && has carl disabled true &&
    has jürgen disabled "" && has dora disabled "" && has guest disabled "" && has inner members "" && members outer ben &&
    { ldif_set uid=anna pwdAccountLockedTime && ldif_set uid=ben shadowExpire; } | ldap &&
    dfs-client admin user disable eva@example.com && run && accounts &&
    has anna disabled "" && has ben disabled "" && has eva@example.com blocked true
'

test_expect_success 'a new person with an old name gets neither the old account nor its UID' '
    old=$(json users.carl.external accounts.json) && ldif_person carl 1006 | ldap &&
    fails_with "user carl: its UID 1006 belongs to carl~" run && accounts && has carl external "$(id_of uid=carl)" && has carl uid "" &&
    json users accounts.json name external disabled | grep "^carl~[0-9]*.$old.true" &&
    ldif_set uid=carl uidNumber 1008 | ldap && run && accounts && has carl uid 1008
'

test_expect_success 'bad entries raise a condition, and do not delay the disabling of another person' '
    dfs-client admin user add -q --here local && dfs-client admin group add team local && long=$(printf "%070d" 7 | tr 0 x) && {
        ldif_person "$long" 1010 && ldif_person LOCAL 1011 && ldif_person admin 1012 && ldif_person guest 1013 &&
        ldif_person toor 0 && ldif_person a/b 1014 && ldif_posix_group team 2005 "memberUid: LOCAL" "memberUid: dora" &&
        ldif_person twin 1015 | sed "s/^dn: uid=twin/dn: cn=twin/; s/^uid: twin/uid: Anna/" &&
        ldif_set cn=Verkäufer memberUid LOCAL && ldif_set uid=dora shadowExpire 1
    } | ldap && fails_with "user LOCAL: a local user has this name" run && grep "user $long:" err && grep "user a/b:" err &&
    grep "a local administrator" err && grep "user guest: .*another source" err && grep "toor.*no valid UID" err &&
    grep "user Anna: two external accounts" err && grep "group team: a local group" err &&
    accounts && has dora disabled true && has Verkäufer members "" && members team local && has guest external sso-7 && has toor uid "" &&
    wait_until 60 raises DIRECTORY_SYNC_FAILED && index=$(log_index) && test_must_fail run && test "$(log_index)" = $((index + 1))
'

test_expect_success 'only an explicit adoption converts local accounts, and never an administrator' '
    changes_nothing "no account .nobody" run --adopt nobody && test_must_fail run --adopt-all --dry-run >out &&
    grep "user LOCAL: would adopt" out && test_must_fail run --adopt local && accounts && has LOCAL uid 1011 && has team external "" &&
    members Verkäufer LOCAL && dfs-client share --write / team && dfs-client ls --user local / &&
    fails_with "a local administrator" run --adopt-all && accounts &&
    has admin external "" && members team LOCAL dora &&
    ldif_delete "uid=$long" uid=admin uid=guest uid=toor uid=a/b cn=twin | ldap && run && wait_until 60 health_is ok
'

test_expect_success 'a failed, limited, cut, ranged, empty or filtered reply changes nothing' '
    slapd_down && changes_nothing "contact LDAP server" run &&
    slapd_up "limits dn.exact=cn=reader,$base size=5 size.prtotal=5" && changes_nothing "Size limit exceeded" run &&
    slapd_up "access to filter=(uid=*) by * none" && changes_nothing "has no users" run &&
    slapd_up "access to filter=(uidNumber>=1002) by * none" && changes_nothing "lacks 4 of 5 users" run &&
    slapd_up "access to attrs=entryUUID by * none" && changes_nothing "is partial" run &&
    slapd_up "access to filter=(!(|(uid=*)(sn=*)(o=*))) by * none" && changes_nothing "lacks . of . groups" run &&
    slapd_up && mkdir bin && printf "#!/bin/sh\n%s \"\$@\" | head -n 30; kill -KILL \$\$\n" "$(command -v ldapsearch)" >bin/ldapsearch &&
    chmod +x bin/ldapsearch && changes_nothing "cannot read the users" env PATH="$PWD/bin:$PATH" dfs-client admin directory run &&
    printf "#!/bin/sh\n%s \"\$@\" | sed \"/^uid: anna/a memberOf;range=0-1499: cn=outer,$base\"\n" "$(command -v ldapsearch)" >bin/ldapsearch &&
    changes_nothing "uid=anna.*only memberof;range=0-1499" env PATH="$PWD/bin:$PATH" dfs-client admin directory run &&
    wait_until 60 raises DIRECTORY_SYNC_FAILED &&
    slapd_up "access to attrs=uidNumber by * none" && fails_with "no valid UID" run && accounts && has anna uid 1002
'

test_expect_success 'a lock applies although the reply is refused' '
    slapd_up "access to filter=(!(|(uid=*)(sn=*)(o=*))) by * none" && ldif_set uid=jürgen shadowExpire 1 | ldap &&
    fails_with "lacks . of . groups" run && accounts && has jürgen disabled true && slapd_up && run && wait_until 60 health_is ok
'

test_expect_success 'neither the directory nor an old export brings a person back' '
    { ldif_person fred 1030 && ldif_person gina 1031; } | ldap && run && dfs-client admin user invite --here fred &&
    dfs-client share /office fred && dfs-client admin settings export --secrets early.json && dfs-client admin user remove fred &&
    ldif_set uid=gina shadowExpire 1 | ldap && run && fails_with "fred: not imported" dfs-client admin settings import early.json &&
    accounts && lacks fred && has gina disabled true && has removed-uid-1030 external "$(id_of uid=fred)" &&
    dfs-client admin settings import accounts.json >out && grep "changed 0 settings" out &&
    dfs-client admin user add --external "$(id_of uid=fred)" fred && run && accounts && has fred uid 1030 &&
    ldif_delete uid=fred uid=gina | ldap && run
'

test_expect_success 'a very long value does not delay the disabling of another person' '
    { ldif_set cn=empty memberUid "$(printf "%070000d" 7)" && ldif_set uid=anna shadowExpire 1; } | ldap && run &&
    accounts && has anna disabled true && { ldif_set cn=empty memberUid && ldif_set uid=anna shadowExpire; } | ldap && run
'

test_expect_success 'one entry can be both a user and a group, and can stop being a user' '
    ldif_posix_group both 2010 "objectClass: posixAccount" "uid: both" "uidNumber: 1016" "homeDirectory: /" | ldap &&
    run && accounts && has both external "$(id_of cn=both)" && members both-group both && has both-group gid 2010 &&
    printf "%s\n" "dn: cn=both,$base" "changetype: modify" "replace: objectClass" "objectClass: posixGroup" - "delete: uid" - \
        "delete: uidNumber" - "delete: homeDirectory" - "add: memberUid" "memberUid: anna" | ldap && run && accounts &&
    json users accounts.json name disabled | grep "^both~[0-9]*.true" && members both anna && has both gid 2010 &&
    ldif_delete cn=both | ldap && run
'

test_expect_success 'a local group with the name directory-users does not keep a deleted person enabled' '(
    DFS_DIRECTORY_DIR=$PWD/second-setup && cluster_up second --workers 1 --replicas 1 &&
    dfs-client admin group add directory-users admin && ldif_person leaver 1017 | ldap && setup_tls &&
    ldif_delete uid=leaver | ldap && run && accounts && has leaver disabled true &&
    members directory-users admin && cluster_down second
)'

test_expect_success 'a person who has lost a long name with an @ can still be disabled' '
    long=$(printf "%050d" 7 | tr 0 y)@example.com && ldif_person "$long" 1018 | ldap && run && old=$(id_of "uid=$long") &&
    { ldif_rename "uid=$long" uid=b/c && ldif_person "$long" 1019; } | ldap && fails_with "user b/c:" run &&
    ldif_delete uid=b/c "uid=$long" | ldap && run && accounts && json users accounts.json name external disabled | grep "$old.true"
'

test_expect_success 'an export carries the external accounts to a new cluster' '
    accounts && mv accounts.json old.json && (
        cluster_up new --workers 1 --replicas 1 && dfs-client admin user add -q anna &&
        fails_with "user anna: a local user" dfs-client admin settings import old.json &&
        accounts && has dora disabled true && has anna-group members "" && dfs-client share /hr >out && ! grep dora out &&
        dfs-client admin user remove anna && dfs-client admin settings import old.json && accounts &&
        for list in users groups directories; do
            test "$(json $list old.json)" = "$(json $list accounts.json)" || return 1
        done &&
        wait_until 60 raises "DIRECTORY_SYNC_FAILED.*no host synchronizes" &&
        DFS_DIRECTORY_DIR=$PWD/new-setup && setup_tls && wait_until 60 health_is ok
    )
'

test_expect_success 'a group limits the synchronization, also after it is renamed' '
    { ldif_person newcomer 1020 && ldif_set uid=jürgen shadowExpire; } | ldap && run && ldif_person later 1021 | ldap &&
    changes_nothing "lacks 5 of 6 users" setup_tls --group OUTER &&
    setup_tls --group OUTER --force && ldif_rename cn=outer cn=staff | ldap && run && accounts &&
    members staff ben && has ben disabled "" && has anna disabled true && lacks later
'

test_expect_success 'a reply has several pages, and a group is larger than one request' '
    many=510 && { test -z "${DFS_LONG-}" || many=10000; } &&
    for n in $(seq $many); do ldif_person "p$n" $((10000 + n)); done | ldap && setup_tls && accounts &&
    has p$many uid $((10000 + many)) && test "$(json "groups.Domain Users.members" accounts.json | grep -o "p[0-9][0-9]*" | wc -l)" = $many &&
    run >out && grep "changed 0 settings" out
'

test_expect_success 'the end of the synchronization removes the password and the condition, and keeps the users' '
    slapd_down && test_must_fail run && wait_until 60 raises DIRECTORY_SYNC_FAILED && dfs-client admin directory remove &&
    files_lack "reader pass" setup && wait_until 60 health_is ok && accounts && has ben disabled "" &&
    fails_with "no directory synchronization" dfs-client admin directory remove lost-host
'

test_done
