#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Copies, mirrors and takeovers respect private directories, quotas and permissions"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"

tree_has () { # KEY VALUE
    dfs-client trees --json >trees.json && test "$(json "0.$1" trees.json)" = "$2"
}
has () { # PATH
    dfs-client stat "$1" >/dev/null 2>&1
}
is_private () { # PATH
    dfs-client share --json "$1" >share.json && test "$(json private share.json)" = true
}

test_expect_success 'the primary has a private directory, a quota and permissions' '
    cluster_up away --workers 1 --replicas 1 --base-port $away_port && cluster_up home --workers 1 --replicas 1 &&
    mkdir -p docs/hr docs/q && echo secret >docs/hr/salaries && echo open >docs/q/plan && away dfs-client put -r docs / &&
    away dfs-client share /docs/hr --private && away dfs-client share /docs/hr >out && grep "/docs/hr is private" out &&
    away dfs-client quota /docs/q 1MiB && away dfs-client admin user add anna --here --write / &&
    away dfs-client admin group add staff anna && away dfs-client share /docs/q anna staff --write &&
    away dfs-client admin cluster card >card 2>err && grep "a user with access only" err && dfs-client admin cluster add card
'

test_expect_success 'get, cp and verify name the directory that they may not read' '
    test_expect_code 5 away dfs-client --user anna get -r /docs got 2>err && grep "/docs/hr: omitted" err && cmp docs/q/plan got/q/plan &&
    test_expect_code 5 away dfs-client --user anna cp -r /docs /annas 2>err && grep "/docs/hr: omitted" err &&
    test_expect_code 5 away dfs-client --user anna verify /docs 2>err && grep "/docs/hr: omitted" err &&
    test_expect_code 5 dfs-client cp -r away:/docs /copy 2>err && grep "/docs/hr: omitted" err && has /copy/q/plan && is_private /copy/hr
'

test_expect_success 'cp --delete removes nothing from a directory that it cannot compare' '
    dfs-client put card /copy/hr/older && test_expect_code 5 dfs-client cp -r --delete away:/docs /copy && has /copy/hr/older
'

test_expect_success 'a mirror counts and names the omitted directory' '
    dfs-client admin tree follow away:/docs && link_up && wait_until 60 tree_has here follower && tree_has omitted 1 &&
    dfs-client trees >out && grep "omits 1 directory" out && grep "omitted: /docs/hr" out &&
    test_expect_code 5 dfs-client admin tree check /docs >out && grep "omitted: /docs/hr" out &&
    away dfs-client put card /docs/hr/later && away dfs-client put card /docs/later && wait_until 60 has /docs/later && ! grep trouble home/logs/l1.log
'

test_expect_success 'the mirror of a directory inside a private one is private' '
    away dfs-client put -p card /board/minutes/first && away dfs-client share --private /board && away dfs-client share /board/minutes everyone &&
    dfs-client admin tree follow away:/board/minutes /minutes && wait_until 60 has /minutes/first && is_private /minutes &&
    dfs-client mirror remove /minutes && away dfs-client put -p card /board/minutes/old/first &&
    mkdir -p links/docs links/board/minutes && ln -s ./../board/minutes links/docs/m && ln -s /docs/m links/docs/n &&
    ln -s ../../docs links/board/minutes/out && away dfs-client put -r links/docs links/board / &&
    dfs-client admin tree follow away:/docs/n/old /old && wait_until 60 has /old/first && is_private /old && dfs-client mirror remove /old &&
    dfs-client admin tree follow away:/docs/n/out/q /open && wait_until 60 has /open/plan && ! is_private /open && dfs-client mirror remove /open
'

test_expect_success 'it follows the path when the directory is replaced, and reports when it is gone' '
    away dfs-client mv /docs /docs.old && wait_until 60 tree_has here stuck && has /docs/later &&
    away dfs-client put -p card /docs/new && wait_until 60 has /docs/new && wait_until 60 tree_has omitted 0 && ! has /docs/later &&
    away dfs-client rm -r /docs && away dfs-client mv /docs.old /docs && wait_until 60 has /docs/later && wait_until 60 tree_has omitted 1
'

test_expect_success 'a restore leaves a mirror to its link, and says so' '
    dfs-client put --json card /mark >put.json && dfs-client rm /mark && away dfs-client put card /docs/newer && wait_until 60 has /docs/newer &&
    dfs-client restore --at "$(json 0.version put.json)" / 2>err && grep "/docs: not restored: the directory is a mirror" err && has /mark && has /docs/newer
'

test_expect_success 'after the loss of the primary, a takeover sets its quotas and lists what is missing' '
    dfs-client admin cluster add --users away && dfs-client admin cluster card --admin >card 2>err && grep "an administrator" err &&
    away dfs-client admin cluster add card && cluster_down away && dfs-client admin tree take /docs --lost 2>err && cat err &&
    grep "/docs/hr: content is missing" err && ! grep -e anna -e staff err &&
    dfs-client quota --json /docs/q >quota.json && test "$(json 0.quota_bytes quota.json)" = 1048576 &&
    dfs-client share /docs/q >out && grep "anna@away *write" out && grep "staff@away *write" out && is_private /docs/hr
'

test_expect_success 'the old primary returns without losing the omitted directory' '
    dfs-cluster start away && away dfs-client admin tree follow home:/docs /docs && dfs-client cat /docs/hr/salaries | cmp - docs/hr/salaries &&
    is_private /docs/hr && dfs-client admin cluster remove away && away dfs-client admin cluster card --admin office >card &&
    dfs-client admin cluster add card && kill $link && wait $link
'

test_expect_success 'a takeover without a running link fails, says why, and blocks no writes' '
    back_up && wait_until 60 away tree_has here follower && kill $back && wait $back &&
    test_expect_code 6 away dfs-client admin tree take /docs 2>err && grep "dfs-link is not running in cluster away" err && dfs-client put card /docs/still
'

test_expect_success 'both clusters stop cleanly' 'cluster_down home && cluster_down away'

test_done
