#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A backup or a restore is complete, or fails and can be repeated, whichever request fails"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/restic.sh"
. "$srcdir/t/sweep/lib.sh"

test_expect_success 'a cluster with a private, encrypted directory has a backup' '
    small_cluster source --master-key && dfs-client admin user add --here ben && dfs-client share / ben &&
    dfs-client mkdir -p --encrypt managed /top/hr && dfs-client share --private /top/hr &&
    mkdir -p tree/hr && random_file tree/hr/pay 70000 1 && echo a >tree/a && ln tree/a tree/b && ln -s a tree/c &&
    dfs-client sync -aH tree/ :/top && cheap_repository empty && cheap_repository repo && schedule repo &&
    dfs-client backup run && sweep_cluster c --workers 1 --replicas 1
'
sweep_cases python3 backup

test_expect_success 'the clusters stop cleanly' 'cluster_down c && cluster_down source'

test_done
