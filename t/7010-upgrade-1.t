#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A cluster of release 1 is upgraded node by node under load, and its users keep their permissions"
old_release=1
. "${srcdir:-.}/t/lib/cluster.sh"
. "${srcdir:-.}/t/lib/releases.sh"
. "${srcdir:-.}/t/upgrade/rolling.sh"

# Release 1 let in whoever had a key in the keys directory, and knew no rights.
let_in () { # NAME…
    for name; do
        old dfs-cluster init -q "$PWD/of-$name" --base-port 0 --workers 1 --replicas 1 &&
            cp "of-$name/keys/user-admin" "c/keys/user-$name" &&
            cp "of-$name/keys/user-admin_secret" "c/keys/user-${name}_secret" || return 1
    done
}
reload () {
    for b in b1 b2 b3; do
        before=$(grep -c " reloaded " c/logs/$b.log)
        kill -HUP $(cluster_pid c $b) && wait_until 30 reloaded_after $b "$before" || return 1
    done
}
reloaded_after () { test "$(grep -c " reloaded " "c/logs/$1.log")" -gt "$2"; }

# A worker that is restarted is not dead for long on a busy machine, either.
test_expect_success 'a cluster of release 1 at work, for clients of both versions' '
    old dfs-cluster init "$PWD/c" --base-port 0 --brokers 3 --workers 3 --replicas 2 --chunk-size 64KiB && let_in ben carl &&
    sed -i "s/timeout = 2500ms/timeout = 30s/" c/cluster.cfg && old dfs-cluster start "$PWD/c" &&
    begin_load 2 && wait_until 60 test -s load/0 && load_goes_on
'

cases_mixed_cluster
cases_downgrade
cases_failed_restart
cases_replace_programs

test_expect_success 'until the level is raised, the keys directory says who comes in' '
    dfs-client --user carl ls / >out && rm c/keys/user-carl && reload && test_expect_code 5 dfs-client --user carl ls / && load_goes_on
'

cases_raise_level

test_expect_success 'nobody has gained or lost a right by that, and new colleagues have the rights that they are given' '
    dfs-client admin user list >out && cat out && grep -q "^admin *administrator *active" out && grep -q "^ben *administrator *active" out &&
    grep -q "^carl .* -$" out && cp of-carl/keys/user-admin c/keys/user-carl && reload && test_expect_code 5 dfs-client --user carl ls / &&
    dfs-client mkdir /hers && dfs-client admin user add anna --here --write /hers && echo text >hers &&
    dfs-client --user anna put hers /hers/ && test_expect_code 5 dfs-client --user anna put hers / && load_goes_on &&
    old dfs-client --user anna cat /hers/hers | cmp - hers && test_expect_code 5 old dfs-client --user anna rm /o1
'

cases_end_load

test_done
