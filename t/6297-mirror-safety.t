#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="mirrors and copies between clusters destroy and expose no more than they name"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"

trees_say () { # PATTERN
    { dfs-client trees >trees || :; } && grep "$1" trees
}
has () {
    dfs-client stat "$@" >/dev/null
}
lacks () {
    test_expect_code 3 has "$1"
}
mode_is () { # MODE PATH
    dfs-client stat "$2" | grep "mode.*$1"
}
same_file () { # PATH PATH
    dfs-client stat --json "$1" >1.json && dfs-client stat --json "$2" >2.json && test "$(json inode 1.json)" = "$(json inode 2.json)"
}
# Waits for a whole round of the mirror /live.
await_round () {
    rounds=$((rounds + 1))
    away dfs-client put mine "/live/round$rounds" && wait_until 60 has --at /live "/live/round$rounds"
}
link_down () {
    kill "$link" && wait "$link"
}

test_expect_success 'two clusters that know each other' '
    cluster_up away --workers 1 --replicas 1 --base-port $away_port && cluster_up home --workers 1 --replicas 1 &&
    away dfs-client admin cluster card --admin >card && dfs-client admin cluster add card &&
    dfs-client admin cluster card --admin >card && away dfs-client admin cluster add card &&
    mkdir -p docs/sub && echo theirs >docs/sub/f && ln -s sub docs/link && echo mine.. >mine && away dfs-client put -r docs /
'

test_expect_success 'an invitation grants no more than its options, and a failed one leaves no user' '
    test_expect_code 4 away dfs-client admin cluster card --read /docs && away dfs-client admin cluster card all &&
    test_expect_code 4 away dfs-client admin cluster card --read /docs all &&
    test_expect_code 3 away dfs-client admin cluster card --read /dosc partner && away dfs-client admin user list >out && ! grep partner out &&
    away dfs-client admin cluster card --read /docs partner && away dfs-client admin cluster card --read /docs partner
'

test_expect_success 'cp does not write through a symlink, and -n keeps a file from a symlink' '
    mkdir copy && ln -s /outside copy/sub && cp mine copy/link && dfs-client put -r copy / && dfs-client put -p mine /outside/f &&
    test_must_fail dfs-client cp -rn away:/docs /copy && dfs-client cat /copy/link | cmp - mine &&
    test_must_fail dfs-client cp -r away:/docs /copy && dfs-client cat /outside/f | cmp - mine
'

test_expect_success 'cp -n keeps the mode of a file with the same content' '
    dfs-client cp away:/docs/sub/f /same && dfs-client chmod 400 /same && test_expect_code 4 dfs-client cp -n away:/docs/sub/f /same &&
    mode_is 0400 /same && test_expect_code 4 dfs-client cp -n --dry-run away:/docs/sub/f /same
'

test_expect_success 'cp --delete has a preview' '
    dfs-client cp -r --delete --dry-run away:/docs /outside >out && grep "^delete  */outside/f$" out &&
    grep "^create  */outside/sub/f$" out && has /outside/f && lacks /outside/sub
'

test_expect_success 'cp copies set-ID bits only together with their owner' '
    away dfs-client put -p mine /bin/owned && away dfs-client put mine /bin/ownerless && away dfs-client chown 7:7 /bin/owned &&
    away dfs-client chmod 4755 /bin/owned /bin/ownerless && dfs-client put -p mine /bin/ownerless && dfs-client chown 7:7 /bin/ownerless &&
    dfs-client cp -r away:/bin /bin && mode_is 4755 /bin/owned && mode_is 0755 /bin/ownerless &&
    dfs-client admin user add anna --here --write /bin && for run in 1 2; do
        dfs-client --user anna cp -r away:/bin /bin/anna && mode_is 0755 /bin/anna/owned || return 1
    done
'

test_expect_success 'cp reports the wider mode that a replaced file keeps under enforced modes' '
    dfs-client put -p mine /bin/strict/open && dfs-client chmod 777 /bin/strict /bin/strict/open && dfs-client share --enforce-modes /bin/strict &&
    dfs-client --user anna put mine /bin/secret && dfs-client chmod 600 /bin/secret && dfs-client --user anna cp /bin/secret /bin/strict/open 2>err &&
    grep "cannot keep the mode" err && dfs-client --user anna cp /bin/secret /bin/strict/new 2>err && ! grep "the mode" err
'

test_expect_success 'follow refuses to overwrite a file that has only the size and time of the primary' '
    touch -r docs/sub/f mine && dfs-client put -p mine /alike/f && test_expect_code 4 dfs-client admin tree follow away:/docs/sub /alike &&
    test_expect_code 4 dfs-client admin tree follow --dry-run away:/docs/sub /alike >out && grep "^replace  */alike/f" out &&
    dfs-client admin tree follow --dry-run away:/docs && test -z "$(dfs-client trees)"
'

test_expect_success 'a running mirror follows hard links that are added, changed and split' '
    mkdir -p live/a/deep live/b live/c && echo one >live/b/f && away dfs-client sync -a live :/ && dfs-client mirror create away:/live &&
    link_up && await_round && ln live/b/f live/c/g && away dfs-client sync -a live :/ && await_round && same_file /live/b/f /live/c/g &&
    away dfs-client append mine /live/c/g && await_round && same_file /live/b/f /live/c/g && dfs-client cat /live/b/f | grep mine &&
    away dfs-client put mine /live/b/f && await_round && dfs-client cat /live/b/f | cmp - mine && dfs-client cat /live/c/g | grep one
'

test_expect_success 'it logs the hard links that a bucket splits' '
    away dfs-client sync -a live/ :/linked && dfs-client mkdir /bucket && dfs-client bucket set --versioning enabled /bucket &&
    dfs-client mirror create away:/linked /bucket/linked && wait_until 60 grep "property_lost.*property=hard_links" home/logs/l1.log &&
    dfs-client mirror remove /bucket/linked
'

test_expect_success 'it does not write through the symlink that replaces a moved directory' '
    dfs-client put -p mine /archive/deep/own && ln -s /archive a && away dfs-client mv /live/a /archive && away dfs-client put -r a /live/ &&
    await_round && away dfs-client put mine /archive/deep/new && await_round && link_down && dfs-client mirror remove /live &&
    has /archive/deep/own && lacks /archive/deep/new
'

test_expect_success 'dfs-link keeps the files that were written before it started' '
    dfs-client admin tree follow away:/docs /site/docs && dfs-client put -p mine /site/docs/mine && link_up &&
    wait_until 60 trees_say "not mirrored" && dfs-client mv /site /other && has /other/docs/mine && wait_until 60 has /site/docs/sub/f
'

test_expect_success 'it does not overwrite a directory that is moved to the path of the mirror' '
    wait_until 60 dfs-client admin tree check /site/docs && link_down && dfs-client mv /site /site.old && dfs-client mv /other /site && link_up &&
    wait_until 60 trees_say "not mirrored" && has /site/docs/mine && link_down && dfs-client mv /site /other && dfs-client mv /site.old /site
'

test_expect_success 'rm --now does not claim to erase a file of the primary' '
    test_must_fail dfs-client rm --now /site/docs/sub/f && away has /docs/sub/f
'

test_expect_success 'tree go has a preview, and confirms no later deletions' '
    mkdir many && (cd many && seq 1000 | xargs touch) && away dfs-client put -r many /docs && link_up &&
    wait_until 120 has /site/docs/many/999 && all_copied () { test "$(dfs-client ls /site/docs/many | wc -l)" = 1000; } && wait_until 60 all_copied &&
    away dfs-client rm -r /docs/many && wait_until 60 trees_say "1001 of" && link_down &&
    dfs-client admin tree go --dry-run /site/docs >out && grep "^delete -r  */site/docs/many" out &&
    dfs-client admin tree go /site/docs && away dfs-client rm /docs/link && link_up && wait_until 60 trees_say "1002 of" &&
    has /site/docs/link && dfs-client admin tree go /site/docs && wait_until 60 lacks /site/docs/many
'

test_expect_success 'the old primary can preview its merge after a takeover' '
    away dfs-client put mine /docs/last && wait_until 60 has /site/docs/last && wait_until 60 dfs-client stat --at /site/docs /site/docs/last &&
    dfs-client admin tree take --lost --dry-run /site/docs >out && grep "without the changes since" out && link_down &&
    dfs-client admin tree take --lost /site/docs && away dfs-client rm /docs/last &&
    away dfs-client admin tree follow --dry-run home:/site/docs /docs >out && grep "^delete  */site/docs/last" out && has /site/docs/last &&
    away dfs-client admin tree follow home:/site/docs /docs && lacks /site/docs/last
'

test_expect_success 'following again after forget does not send the deletion of the old copy to the primary' '
    link_up && wait_until 60 grep old_home_knows home/logs/l1.log && away dfs-client admin tree forget /docs &&
    away dfs-client rm -r /docs/sub && away dfs-client admin tree follow home:/site/docs /docs && has /site/docs/sub/f
'

test_expect_success 'cluster remove has a preview, and revokes the users that an interrupted run has left' '
    dfs-client admin tree forget /site/docs && away dfs-client admin user add bert --here && dfs-client admin tree follow away:/bin /mirror && wait_until 60 has /mirror/owned &&
    wait_until 60 dfs-client admin tree check /mirror && link_down && dfs-client ls /.dfs/trees >before && dfs-client admin cluster add --users away &&
    dfs-client admin cluster remove --dry-run away >out && grep "^revoke  *bert@away" out && grep "^disconnect  /mirror" out &&
    dfs-client rm "/.dfs/trees/$(dfs-client ls /.dfs/trees | grep -vxFf before)" &&
    dfs-client admin tree mount away:/bin /far && dfs-client admin cluster remove away && dfs-client admin user list >out && ! grep bert@away out
'

test_expect_success 'a new cluster with the name of the primary gets no remote links, and does not empty the mirror' '
    away cluster_down away && mv away lost && (cluster_up away --workers 1 --replicas 1) && away dfs-client mkdir /bin &&
    away dfs-client admin cluster card --admin >card && test_expect_code 4 dfs-client admin cluster add card 2>err &&
    grep "remote link /far" err && dfs-client rm /far && dfs-client admin cluster add card && link_up &&
    wait_until 60 trees_say "different cluster" && test_expect_code 4 dfs-client admin tree follow away:/bin /mirror &&
    test_expect_code 4 dfs-client admin tree take /mirror && has /mirror/owned
'

test_expect_success 'the clusters stop cleanly' '
    link_down && cluster_down home && away cluster_down away
'

test_done
