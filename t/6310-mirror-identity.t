#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="a mirror follows changes in place and renames, and stops if its primary goes back in time"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"

has () {
    dfs-client stat "$@" >/dev/null
}
lacks () {
    test_expect_code 3 has "$1"
}
# Runs one round of the mirror, as a dfs-link does after its start.
round () {
    echo | "$builddir/t/sweep/mirror_steps" "$PWD/home/cluster.cfg" /docs
}
# Overwrites the middle of the primary's file with TEXT, and keeps its header, size and time.
overwrite () { # TEXT
    away "$builddir/doc/examples/patch" /docs/box 0 "$(yes "$1" | head -c 100000)" >/dev/null &&
    away "$builddir/doc/examples/patch" /docs/box 0 header >/dev/null &&
    truncate -s 100000 box && touch -d @1000 box && away dfs-client sync --size-only box :/docs/
}

test_expect_success 'a cluster mirrors another one' '
    cluster_up away --workers 1 --replicas 1 --base-port $away_port && cluster_up home --workers 1 --replicas 1 &&
    away dfs-client remote invite --admin >card && dfs-client remote add card && echo text >text &&
    away dfs-client mkdir /docs && dfs-client mirror create away:/docs
'

test_expect_success 'a change in place arrives although it keeps the size and the time' '
    overwrite one && round && dfs-client mirror check /docs && overwrite two && round &&
    away dfs-client cat /docs/box >expected && dfs-client cat /docs/box | cmp - expected && dfs-client mirror check /docs
'

test_expect_success 'such a file is not copied again, in either direction' '
    dfs-client cp -a away:/docs /copy && dfs-client cp -a away:/docs /copy >out && grep "^0 files copied" out &&
    dfs-client cp -a /copy away:/docs >out && grep "^0 files copied" out
'

# Replaces the primary's metadata with the backup.
restore_primary () {
    dfs-cluster kill away b1 KILL && rm -rf away/data/b1 && dfs-cluster label --new away b1 &&
    dfs-broker --config away/cluster.cfg --node b1 --restore backup && dfs-cluster start away b1 && wait_until 60 away has /docs
}

test_expect_success 'the mirror stops if its primary is restored from an older backup' '
    away dfs-client put text /docs/changed && away dfs-client admin backup create backup && away dfs-client put text /docs/newer &&
    away dfs-client put card /docs/changed && round && restore_primary && round && has /docs/newer && dfs-client cat /docs/changed | cmp - card &&
    { dfs-client mirror list >out || :; } && grep "2 of .* gone back.*promote --lost" out
'

test_expect_success 'it follows that primary after a confirmation' '
    dfs-client mirror confirm-deletes /docs && round && lacks /docs/newer && dfs-client mirror check /docs
'

test_expect_success 'the clusters stop cleanly' '
    cluster_down home && away cluster_down away
'

test_done
