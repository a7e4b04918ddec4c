#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Real names, renamed users, and external users in the command line"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"

on () { # MACHINE ARGUMENT…: runs dfs-client with the configuration that "join" wrote there.
    machine=$1 && shift && mkdir -p "$machine" && env -u DFS_CONFIG -u DFS_USER HOME="$PWD/$machine" dfs-client "$@"
}
joins () { # MACHINE COMMAND…: the command prints an invitation.
    joining=$1 && shift && "$@" >invitation && on "$joining" join "$(cut -d" " -f3 invitation)"
}

test_expect_success 'users and groups have real names, which work from a joined machine' '
    cluster_up away --workers 1 --replicas 1 --base-port $away_port && cluster_up home --workers 1 --replicas 1 &&
    dfs-client mkdir /team && random_file big 3000000 1 &&
    joins m1 dfs-client admin user add jürgen && joins m2 dfs-client admin user add anna@example.com &&
    joins m3 dfs-client admin user add "Sean O'\''Brien" &&
    dfs-client admin group add "Domain Users" jürgen anna@example.com "Sean O'\''Brien" && dfs-client share --write /team "Domain Users" &&
    for machine in m1 m2 m3; do
        on $machine put big /team/$machine && on $machine get /team/$machine $machine/back && cmp big $machine/back || return 1
    done &&
    dfs-client history /team/m1 | grep jürgen && dfs-client share --who /team | grep "Sean O.Brien" &&
    dfs-client admin group list >out && eval "set -- $(sed -n "s/^Domain Users://p" out)" && test "$# $3" = "3 Sean O'\''Brien"
'

test_expect_success 'names that could mislead are refused, with the rule' '
    for name in " anna" "anna " "a  b" "a/b" "a:b" "a;b" "a\$b" "anna~2" "everyone" "x_secret" "$(printf "a\\033b")" "$(printf "j\\374rgen")" \
        "$(printf "ju\\314\\210rgen")" "$(printf "a\\342\\200\\256b")" "$(printf "a\\300\\257b")" "$(printf "ü%.0s" $(seq 32))"; do
        test_must_fail dfs-client admin user add -- "$name" 2>err && grep -q "invalid name.*composed accents" err &&
            test_must_fail dfs-client admin group add -- "$name" jürgen || return 1
    done &&
    test_must_fail dfs-client admin user add JÜRGEN 2>err && grep "jürgen. already exists" err &&
    test_must_fail dfs-client admin group add "domain users" jürgen 2>err && grep "more than letter case" err &&
    test_must_fail dfs-client admin user add anna@b 2>err && grep "another cluster" err
'

test_expect_success 'a renamed user keeps files, permissions, machines and keys' '
    on m1 key add --dir /team --read reports && on m2 key add --dir /team --read reports && dfs-client key list | grep jürgen/reports &&
    dfs-client admin user rename jürgen juergen.berg && dfs-client admin user rename "Domain Users" "R&D (Köln)" &&
    on m1 put big /team/later && on m1 whoami | grep juergen.berg && on m1 --user reports cat /team/m1 | cmp - big &&
    on m1 key add --s3 --dir /team s3 && dfs-client history /team/m1 | grep juergen.berg &&
    dfs-client key list >out && grep juergen.berg/reports out && ! grep jürgen out &&
    dfs-client admin audit | grep "renamed .jürgen. to .juergen.berg"
'

test_expect_success 'a new user with the earlier name shares nothing with the renamed one' '
    joins m4 dfs-client admin user add jürgen && test_expect_code 5 on m4 cat /team/m1 &&
    dfs-client mkdir /new && dfs-client share --write /new jürgen && test_expect_code 5 on m1 put big /new/ &&
    on m1 put big /team/again && dfs-client admin user disable juergen.berg && test_expect_code 5 on m1 ls /team &&
    on m4 put big /new/ && dfs-client admin user enable juergen.berg
'

test_expect_success 'an export from before a rename keeps the access of that user, and adds none' '
    dfs-client mkdir /solo /direct /lost /later && dfs-client admin user add kim --read /direct >/dev/null &&
    dfs-client admin group add solo kim && dfs-client admin group add left kim jürgen && dfs-client share /solo solo &&
    dfs-client share /lost kim && dfs-client share /later jürgen && dfs-client admin settings export >old.json &&
    dfs-client admin user rename kim kim.lee && dfs-client admin group remove left kim.lee && dfs-client unshare /lost kim.lee &&
    dfs-client share --write /direct kim.lee && dfs-client share /later kim.lee &&
    test_expect_code 1 dfs-client admin settings import old.json &&
    dfs-client share --reach kim.lee --json >out && test "$(json "" out path right | xargs)" = "/direct read /solo read" &&
    dfs-client admin group list >out && ! grep "^left.*kim" out
'

test_expect_success 'the same holds if that user has become external' '
    dfs-client admin user set --external 4711 kim.lee && test_expect_code 1 dfs-client admin settings import old.json &&
    dfs-client share --reach kim.lee --json >out && test "$(json "" out path right | xargs)" = "/direct read /solo read"
'

test_expect_success 'a rename needs an administrator, a free name, and a user whose name is not fixed' '
    test_expect_code 5 on m1 admin user rename juergen.berg boss &&
    test_must_fail dfs-client admin user rename juergen.berg JÜRGEN 2>err && grep "already exists" err &&
    test_must_fail dfs-client admin user rename admin root 2>err && grep "key directory" err &&
    test_must_fail dfs-client admin user rename nobody root
'

test_expect_success 'an external user matches in any case, has no password, and is never an administrator' '
    dfs-client admin user add --external "sub:1" Émile && dfs-client share /team éMILE && dfs-client share /team | grep "^Émile" &&
    dfs-client admin user list | grep "^Émile *external" && dfs-client admin user list --json | grep "sub:1" &&
    on m1 admin user list --json >out && grep Émile out && ! grep "sub:1" out &&
    test_must_fail dfs-client admin user add --external "sub:1" other && test_must_fail dfs-client admin user add --external "sub:2" émile &&
    test_must_fail dfs-client admin user add --external "sub:2" jürgen && test_must_fail dfs-client admin user add --external "" other &&
    test_expect_code 2 dfs-client admin user add --external "sub:2" --admin other &&
    dfs-client admin user add --admin boss && test_must_fail dfs-client admin user set --external "sub:2" boss 2>err && grep administrator err &&
    test_must_fail dfs-client admin user set --external "sub:2" typo && test_expect_code 5 on m1 admin user set --external "sub:2" jürgen &&
    dfs-client admin user set --external "sub:2" jürgen && on m4 ls /new && dfs-client admin user set --local jürgen &&
    dfs-client admin user list | grep "^jürgen *user"
'

test_expect_success 'commands and previews that compare names also accept another case of an external name' '
    dfs-client admin user rename Émile other && dfs-client admin user add éMILE && dfs-client admin user remove éMILE &&
    dfs-client admin user rename other Émile &&
    dfs-client put big /team/owned && dfs-client chown éMILE /team/owned && dfs-client stat /team/owned | grep Émile &&
    dfs-client find --owner émile /team | grep owned && dfs-client quota --owner éMILE | grep Émile && dfs-client admin id set éMILE 5000:5000 &&
    dfs-client share --manage /team juergen.berg && on m1 unshare --dry-run /team éMILE | grep "^Émile: would remove permission" &&
    dfs-client admin user remove --dry-run éMILE | grep "^Émile: would remove permission" &&
    dfs-client admin group add french Émile jürgen && dfs-client admin group remove --dry-run french éMILE | grep Émile &&
    test_expect_code 2 dfs-client admin user transfer émile Émile && dfs-client admin user transfer émile jürgen 2>err && grep "has no UID" err &&
    dfs-client stat /team/owned | grep jürgen && dfs-client chown --from jürgen éMILE /team/owned &&
    dfs-client chown --from émile jürgen /team/owned && dfs-client stat /team/owned | grep jürgen &&
    test_must_fail dfs-client chown JÜRGEN /team/owned && test_must_fail dfs-client admin user remove --dry-run JÜRGEN
'

test_expect_success 'users with real names reach another cluster, where an email address is not taken for a remote user' '
    away dfs-client admin user add --write / ben@example.com && away dfs-client mkdir /there && dfs-client admin cluster card >card &&
    away dfs-client admin cluster add card --users >out && tail -n 1 out >line && on m2 $(cut -d" " -f2- line) &&
    away dfs-client admin user list >out && grep "^anna@example.com@home" out && grep "^Sean O.Brien@home" out &&
    away dfs-client share --write /there anna@example.com@home &&
    DFS_CONFIG=$PWD/m2/.config/dfs/clusters/away/cluster.cfg dfs-client put big /there/ &&
    test_must_fail away dfs-client admin user remove anna@example.com@home && away dfs-client admin user remove ben@example.com &&
    cluster_down away
'

test_expect_success 'the reset of the key of admin does not promote an external user with that name' '
    joins m5 dfs-client admin user invite boss && on m5 admin user remove admin && on m5 admin user add --external "sub:9" admin &&
    joins m6 on m5 admin user invite admin &&
    dfs-cluster reset-admin-key "$PWD/home" && dfs-client admin user list >out && grep "^admin-[0-9]* *external" out &&
    on m6 whoami | grep "^admin-" && grep "^admin *administrator" out && cluster_down home
'

test_done
