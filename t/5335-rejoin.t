#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="A machine joins a cluster that was rebuilt under the same name"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"

office () { # DIRECTORY PORT: starts a cluster, and leaves anna's command in $join.
    cluster_up "$1" --name office --workers 1 --replicas 1 --base-port "$2" && dfs-client mkdir "/$1" &&
        join=$(dfs-client admin user add anna --read /)
}

test_expect_success 'a namesake at another address replaces nothing' '
    office old $away_port && $join --config desk/cluster.cfg && echo secret >desk/keys/vault-kept && cp -a desk before &&
    office other 0 && test_expect_code 4 $join --config desk/cluster.cfg 2>err &&
    grep "a different cluster, also named .office.: rename the file" err && diff -r before desk
'

test_expect_success 'the advice of that error works' '
    cp -a desk laptop && mv laptop/cluster.cfg laptop/old.cfg && $join --config laptop/cluster.cfg &&
    dfs-client --config laptop/cluster.cfg stat /other && cluster_down other
'

test_expect_success 'a rebuilt cluster replaces no administration directory, and needs a valid token' '
    cluster_down old && office new $away_port && test_expect_code 4 $join --config old/cluster.cfg &&
    dfs-client admin user uninvite anna && test_expect_code 5 $join --config desk/cluster.cfg && diff -r before desk
'

test_expect_success 'it replaces the configuration of a client, and the command can be repeated' '
    join=$(dfs-client admin user invite anna) && $join --config desk/cluster.cfg && $join --config desk/cluster.cfg &&
    dfs-client --config desk/cluster.cfg stat /new && cmp before/cluster.cfg desk/cluster.cfg.previous &&
    grep "keys = keys$" desk/cluster.cfg && test -s desk/keys/vault-kept && cluster_down new
'

test_done
