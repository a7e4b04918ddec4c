#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A credential ends with its source and stays revoked, also at format level 3"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/releases.sh"

replies () { # STATUS METHOD PATH
    test "$(api "$2" "$3" -o out -w "%{http_code}")" = "$1"
}
start () { # LAUNCHER…
    "$@" dfs-cluster start "$PWD/c" && web=http://127.0.0.1:$(gateway_port c g1 web)
}
new_link () { # USER PATH
    login "$1" && replies 200 POST "link?path=$2&for=1h" && url=$(json url out) && key=$(json key out) && link_works
}
link_works () {
    test "$(curl -s "$web/$url")" = content
}
link_is_dead () {
    curl -s "$web/$url" | grep "^This download link has expired"
}
on () { # MACHINE ARGUMENT…
    machine=$1 && shift && dfs-client --config "$machine/cluster.cfg" "$@"
}
join_as () { # MACHINE USER
    on "$1" join "$(dfs-client admin user invite -q "$2" | cut -d " " -f 3)"
}

test_expect_success 'a cluster is created, by release 3 if it runs here' '
    if test_have_prereq OLD; then first="release 3"; else first=new; fi &&
    $first dfs-cluster init "$PWD/c" --base-port 0 --workers 1 --replicas 1 --gateways 1 &&
    export DFS_CONFIG=$PWD/c/cluster.cfg && patient && start $first && echo content >f &&
    dfs-client put -p f /team/sub/ && dfs-client mkdir /board &&
    for user in anna ben carl; do dfs-client admin user add $user --here --write /team || return 1; done &&
    new_link anna /team/sub/f && dfs-cluster stop "$PWD/c" && start && wait_until 60 link_works
'

test_expect_success 'forgetting a machine ends its session and its login links, and no others' '
    login anna && mv cookies desktop && join_as laptop anna && cp -r c/run laptop/ &&
    open_link "$web/#login=$(on laptop login | sed -n "s/.*#login=//p")" && unused=$(on laptop login | sed -n "s/.*#login=//p") &&
    replies 200 GET "file?path=/team/sub/f" && dfs-client admin user forget anna "$(hostname)" &&
    replies 401 POST "keys?name=backdoor&dir=/team" && replies 401 GET "file?path=/team/sub/f" &&
    dfs-client admin audit >out && grep "admin user revoke anna $(hostname)" out &&
    ! open_link "$web/#login=$unused" && cp desktop cookies && replies 200 GET "file?path=/team/sub/f"
'

test_expect_success 'joining again does not revive a copy of the revoked key' '
    cp -r laptop thief && join_as laptop anna && on laptop ls /team && test_expect_code 5 on thief ls /team
'

test_expect_success 'a rescue ends the sessions of the old key' '
    login admin && unused=$(login_link admin) && replies 200 GET users && dfs-cluster rescue "$PWD/c" &&
    replies 401 POST "users?action=add&name=eve&admin=yes" && wait_until 60 replies 401 GET status &&
    ! curl -sf -b cookies "$web/metrics" && ! open_link "$unused" && login admin && replies 200 GET users
'

test_expect_success 'a download link stays dead when the permission returns' '
    new_link ben /team/sub/f && other=$url && new_link anna /team/sub/f &&
    dfs-client unshare /team anna && dfs-client share --write /team anna && link_is_dead && url=$other && link_works &&
    dfs-client mv /team/sub /board/ && dfs-client mv /board/sub /team/ && link_is_dead &&
    dfs-client put f /board/ && dfs-client admin group add staff anna ben && dfs-client share /board staff && new_link anna /board/f &&
    dfs-client admin group remove staff anna && dfs-client admin group add staff anna && link_is_dead
'

# Each change of a user makes the leader look for links that have ended.
test_expect_success 'a link outlasts a deletion that is undone' '
    dfs-client put -p f /team/undone/ && new_link anna /team/undone/f && dfs-client rm -r /team/undone &&
    dfs-client admin user add dora --here --admin && dfs-client restore /team/undone &&
    dfs-client key list >out && grep "$key" out && wait_until 60 link_works && dfs-client key remove "$key"
'

test_expect_success 'the link of a disabled administrator returns with the user' '
    new_link dora /board/f && dfs-client admin user disable dora && dfs-client admin user enable dora &&
    dfs-client key list >out && grep "$key" out && wait_until 60 link_works && dfs-client key remove "$key"
'

test_expect_success 'a link survives when its directory becomes private to its owner' '
    dfs-client put -p f /team/own/ && new_link ben /team/own/f && other=$url && new_link anna /team/own/f &&
    dfs-client share --private /team/own anna && link_works && (url=$other && link_is_dead)
'

test_expect_success 'the preview of unshare names exactly the links that would end' '
    dfs-client unshare --dry-run /team/own anna >out && grep "anna: would remove key $key" out && grep "permission /team/own (read)" out &&
    dfs-client unshare --dry-run --private /team/own anna >out && grep privacy out && ! grep "$key" out &&
    dfs-client unshare --dry-run /team anna >out && ! grep "$key" out && dfs-client share /team/own staff &&
    dfs-client unshare --dry-run /team/own anna >out && ! grep "$key" out &&
    dfs-client unshare --dry-run --json /team/own anna staff >out && test "$(json 2.name out)" = "$key" &&
    test_expect_code 3 dfs-client unshare --dry-run /team/own nobody && link_works &&
    dfs-client unshare /team/own anna staff && link_is_dead && dfs-client rm -r /team/own
'

test_expect_success 'a transfer does not revive the links of a disabled user' '
    new_link carl /team/sub/f && dfs-client admin user disable carl && dfs-client admin user transfer carl ben >out &&
    link_is_dead && grep "links that stay .*: 1" out && test_expect_code 5 dfs-client key set --owner ben "$key" && link_is_dead
'

test_expect_success 'an access key whose secret is unavailable is not left behind' '
    test_must_fail dfs-client key add --s3 --owner carl --dir /team orphan && dfs-client key list >out && ! grep orphan out
'

test_expect_success 'previews list what would be lost, and change nothing' '
    dfs-client key add --user anna --dir /team job && dfs-client put --user anna f /team/hers && dfs-client admin audit >before &&
    dfs-client admin user remove --dry-run anna >out && cat out && grep "key job (/team)" out && grep "membership staff" out &&
    grep "permission /team (write)" out && test "$(grep -c "remove machine" out)" = 2 &&
    dfs-client admin group remove --dry-run staff ben >out && test "$(cat out)" = "ben: would remove membership staff" &&
    dfs-client admin group remove --dry-run staff ben anna | grep "permission /board (read)" &&
    dfs-client key remove --dry-run --json job >out && test "$(json 0.holder out) $(json 0.kind out)" = "anna key" &&
    dfs-client admin user transfer --dry-run anna admin | grep "would transfer .* directories 1, keys 1, permissions 1" &&
    dfs-client admin user forget --dry-run anna "$(hostname)" >out && grep "machine $(hostname) " out && test "$(wc -l <out)" = 1 &&
    test_expect_code 3 dfs-client admin user forget --dry-run anna no-such-machine &&
    test_expect_code 5 dfs-client admin user remove --dry-run --user ben anna &&
    dfs-client admin audit >after && cmp before after && test "$(dfs-client find --owner anna /)" = /team/hers
'

test_expect_success 'a later user of the same name does not own the files of the earlier one' '
    dfs-client admin user remove anna && dfs-client admin user add anna &&
    dfs-client admin user transfer --json anna ben >out && test "$(json entries out)" = 0 &&
    dfs-client stat --json /team/hers >out && dfs-client admin user transfer "$(json owner out)" anna &&
    test "$(dfs-client find --owner anna /)" = /team/hers
'

test_expect_success OLD 'at level 3, an erasure that would reach a file that was moved away is refused' '
    dfs-client put -p f /tmp/d/e/ && dfs-client put f /tmp/g && dfs-client mv /tmp/g /tmp/d/ && dfs-client rm /tmp/d/g &&
    dfs-client admin history prune /tmp && dfs-client put -p f /in/d/e/ && dfs-client mv /in/d/e/f /moved &&
    dfs-client snapshot create kept && dfs-client rm /moved &&
    test_expect_code 4 dfs-client admin history prune /in 2>err && grep "also erase /moved," err &&
    test_expect_code 4 dfs-client rm -r --now /in && dfs-client cat --at kept /moved | cmp - f &&
    dfs-client admin history prune /moved && wait_until 60 dfs-client rm --now /in
'

test_expect_success 'from level 4 on, unused invitations can be revoked' '
    join_as desk ben && command=$(dfs-client admin user invite ben) &&
    if test_have_prereq OLD; then
        test_must_fail dfs-client admin user uninvite ben 2>err && grep "level 4" err &&
        test_must_fail dfs-client admin user add --web webby 2>err && grep "level 4" err && ! dfs-client admin user list | grep webby &&
        wait_until 60 dfs-client admin upgrade
    fi &&
    dfs-client admin user uninvite --dry-run ben >out && test "$(wc -l <out)" = 1 && dfs-client admin user uninvite ben &&
    test_expect_code 5 $command --config late/cluster.cfg && on desk ls /team && dfs-client ls --user ben /team &&
    test_expect_code 3 dfs-client admin user uninvite ben
'

test_expect_success 'a machine that has already joined also uses up a token' '
    command=$(dfs-client admin user invite ben) && $command --config desk/cluster.cfg && on desk ls /team &&
    test_expect_code 4 $command --config late/cluster.cfg
'

test_expect_success 'joining a second cluster keeps the keys of the first' '
    dfs-cluster init "$PWD/e" --base-port 0 --workers 1 --replicas 1 && cp -r e/keys keys-before &&
    $(dfs-client admin user invite ben) --config e/second.cfg && diff -r keys-before e/keys && dfs-client --config e/second.cfg ls /team
'

test_expect_success 'invitations work as people paste and save them' '
    dfs-client admin user invite --json ben >as-json && token=$(json invitation as-json) &&
    printf "Token: \342\200\234%s\342\200\235.\302\240\n" "$token" >as-prose &&
    { echo "Copy the dfs1_ word." && echo "$token" | fold -w 60 | sed "s/^/> /" && echo "Thanks for $token"; } >as-reply &&
    printf "dfs-client join %s\r\nSend this command\r\n" "$token" | iconv -t UTF-16 >as-utf16 &&
    for file in as-*; do on pasted join - <$file || return 1; done && on pasted join Token: "$token" Thanks && on pasted ls /team &&
    dfs-client admin user invite anna ben >two && test_expect_code 2 on late join - <two 2>err && grep "several different" err &&
    dfs-client admin cluster card 2>&1 | iconv -t UTF-16 >card && on e admin cluster add card first &&
    on e admin cluster add "Card: $(dfs-client admin cluster card --json)." second
'

test_expect_success 'the cluster stops cleanly' 'cluster_down c'

test_done
