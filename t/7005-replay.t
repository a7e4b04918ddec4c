#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The log entries in a killed cluster and an appended backup of each release give that release's result"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/carried.sh"
. "$srcdir/t/upgrade/age.sh"
. "$srcdir/t/upgrade/replay.sh"
export DFS_CONFIG="$PWD/c/cluster.cfg"

# The backup expects the worker to have the chunks that the journal of the killed cluster still carries.
opens_as () { # STATE
    rm -rf actual && dfs-cluster start c && record_state actual && diff -r "$1" actual &&
        test "$(json level brokers.json)" = "$release" && all_verified &&
        { test "$release" -lt 5 || offloaded; } && cluster_down c && dfs-broker --node b1 --fsck
}

for programs in "$srcdir"/t/data/release-*-root.tar.xz; do
    release=$(basename "$programs" | cut -d - -f 2)

    test_expect_success "a killed cluster of release $release applies the rest of its journal" '
        cluster_kill_all && rm -rf killed appended && unpack_at_age release-$release-killed.tar.xz $hour &&
        dfs-broker --node b1 --dump >dump && grep -q doomed dump && ! grep logged dump && opens_as killed
    '

    test_expect_success "a backup of format level $release is restored with its appended entries" '
        rm -r c/data/b1 && dfs-cluster label --new c b1 && dfs-broker --node b1 --restore backup 2>err && ! grep hash_differs err && opens_as appended
    '
done

test_done
