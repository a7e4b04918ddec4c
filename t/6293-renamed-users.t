#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Real names and renamed users in imports, owners, mirrors and other clusters"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"

on () { # MACHINE ARGUMENT…: runs dfs-client with the configuration that "join" wrote there.
    machine=$1 && shift && mkdir -p "$machine" && env -u DFS_CONFIG -u DFS_USER HOME="$PWD/$machine" dfs-client "$@"
}
joins () { # MACHINE COMMAND…: the command prints an invitation.
    joining=$1 && shift && "$@" >invitation && on "$joining" join "$(cut -d" " -f3 invitation)"
}
# Once the second file has arrived, the round of the first one has ended.
settle () {
    for _ in 1 2; do
        marks=$((marks + 1)) && away dfs-client put -q file /docs/mark$marks && wait_until 60 dfs-client stat /docs/mark$marks >/dev/null || return
    done
}
visits () { # MACHINE ARGUMENT…: uses the cluster "home" as a remote user.
    visitor=$1 && shift && DFS_CONFIG=$PWD/$visitor/.config/dfs/clusters/home/cluster.cfg dfs-client "$@"
}

test_expect_success 'two clusters start' '
    cluster_up away --workers 1 --replicas 1 --base-port $away_port && cluster_up home --workers 1 --replicas 1 && echo text >file
'

test_expect_success 'an export with real names can be imported' '
    away dfs-client admin user add jürgen && away dfs-client admin user add anna@example.com &&
    away dfs-client admin group add "Domain Users" jürgen anna@example.com && away dfs-client admin settings export names.json &&
    dfs-client admin settings import names.json && dfs-client admin group list | grep "^Domain Users: .*jürgen"
'

test_expect_success 'the files of a removed user do not pass to an older user who takes the name' '
    dfs-client admin user add older && dfs-client admin user add gone && dfs-client admin user add heir &&
    dfs-client put file /left && dfs-client chown gone /left && dfs-client admin user remove gone &&
    dfs-client admin user rename older gone && dfs-client admin user transfer gone heir &&
    dfs-client stat --json /left >out && grep "\"gone~[0-9]*\"" out
'

test_expect_success 'an import does not bring back a machine that was revoked under another name' '
    joins lost dfs-client admin user add --read / ida && (umask 077 && dfs-client admin settings export --secrets secrets.json) &&
    dfs-client admin user rename ida ida.berg && dfs-client admin user list --json >users &&
    label=$(python3 -c "import json; print(*[u[\"keys\"][0][\"label\"] for u in json.load(open(\"users\")) if u[\"name\"] == \"ida.berg\"])") &&
    dfs-client admin user revoke ida.berg "$label" && test_expect_code 5 on lost ls / &&
    test_must_fail dfs-client admin settings import secrets.json 2>err && test_expect_code 5 on lost ls / && grep "ida: not imported" err &&
    dfs-client admin user rename ida.berg ida &&
    test_must_fail dfs-client admin settings import secrets.json 2>err && test_expect_code 5 on lost ls / && grep "a machine of ida" err
'

test_expect_success 'an import does not bring back a key that was removed under another owner' '
    dfs-client admin user add --here kim && dfs-client key add --s3 handed && (umask 077 && dfs-client admin settings export --secrets secrets.json) &&
    dfs-client key set --owner kim handed && dfs-client key remove --user kim handed &&
    test_must_fail dfs-client admin settings import secrets.json 2>err && grep "handed.*has revoked it" err &&
    dfs-client key list >keys && ! grep handed keys
'

test_expect_success 'a key cannot stand in for an external user whose name has another case' '
    dfs-client admin user add --external sub:1 --read / Lena && joins lena dfs-client admin user invite Lena &&
    on lena key add --s3 --read lena && dfs-client admin user disable lena && test_expect_code 5 on lena ls / &&
    joins max dfs-client admin user add --read / Max && on max key add --s3 --read max &&
    dfs-client admin user set --external sub:2 Max && dfs-client admin user disable max && test_expect_code 5 on max ls /
'

test_expect_success 'a takeover gives a permission to the renamed user, and not to the new holder of the name' '
    away dfs-client put -p file /docs/hr/f && away dfs-client share --private /docs/hr && away dfs-client admin user add eva --here --write /docs/hr &&
    away dfs-client remote invite --admin home >card && dfs-client remote add card && dfs-client mirror create away:/docs && link_up &&
    settle && away dfs-client admin user rename eva eva.lind && joins eva away dfs-client admin user add eva && settle &&
    end_job $link && dfs-client remote add --users away >admitted && dfs-client mirror promote --lost /docs &&
    dfs-client share /docs/hr >out && grep "^eva.lind@away *write" out && ! grep "^eva@away" out
'

test_expect_success 'a renamed remote user keeps permissions and machines, and stays blocked' '
    for user in pia rolf sam; do joins $user away dfs-client admin user add $user || return 1; done &&
    dfs-client remote add --users away >admitted && on pia $(tail -n 1 admitted | cut -d" " -f2-) &&
    dfs-client mkdir /guests && dfs-client share --write /guests pia@away && dfs-client admin user disable rolf@away &&
    away dfs-client admin user rename pia swap && away dfs-client admin user rename sam pia && away dfs-client admin user rename swap sam &&
    away dfs-client admin user rename rolf rolf.ek && dfs-client remote add --users away &&
    dfs-client share /guests >out && grep "^sam@away *write" out && ! grep pia out && visits pia put file /guests/ &&
    dfs-client admin user list >out && grep "^rolf.ek@away .*disabled" out && grep "^pia@away" out && ! grep "^rolf@away" out &&
    test_must_fail dfs-client admin user rename sam@away sam && test_must_fail dfs-client admin user rename sam@away sam@other
'

test_expect_success 'a machine with an earlier name in its configuration can add another cluster' '
    joins tom away dfs-client admin user add tom && away dfs-client admin user rename tom tom.falk &&
    dfs-client remote add --users away >admitted && on tom $(tail -n 1 admitted | cut -d" " -f2-) && visits tom whoami | grep tom.falk@away
'

test_expect_success 'revocations still arrive after the user of the cluster invitation was renamed' '
    joins uli away dfs-client admin user add uli && dfs-client remote add --users away && away dfs-client admin user remove uli &&
    away dfs-client admin user rename home office && dfs-client remote add --users away &&
    dfs-client admin user list >out && ! grep -e "^uli@away" -e "^office@away" out
'

test_expect_success 'a suggested command quotes the name' '
    dfs-client admin user add --read / "R&D Bot" && dfs-client mkdir /q && dfs-client share --write /q "R&D Bot" &&
    dfs-client unshare /q "R&D Bot" 2>err && grep -F -e "--why '\''R&D Bot'\''" err
'

test_expect_success 'an import adds no member to an external group whose name has another case' '
    with_group () {
        python3 -c "import json, sys; s = json.load(open(\"names.json\")); s[\"groups\"] = [json.loads(sys.argv[1])]; print(json.dumps(s))" "$1"
    } &&
    with_group "{\"name\": \"Board\", \"external\": \"guid:1\"}" | dfs-client admin settings import - &&
    with_group "{\"name\": \"board\", \"members\": [\"jürgen\"]}" >local.json &&
    test_must_fail dfs-client admin settings import local.json 2>err && grep "another kind of account" err &&
    dfs-client admin group list | grep -x "Board:"
'

test_expect_success 'both clusters stop cleanly' 'cluster_down home && cluster_down away'

test_done
