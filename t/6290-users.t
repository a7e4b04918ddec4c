#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="People of another cluster come in by their own keys, and go when they go there"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"

# What somebody else's machine does: it has a home of its own, and nothing else.
on () { # MACHINE COMMAND…
    machine=$1 && shift &&
    mkdir -p "$machine" && env -u DFS_CONFIG -u DFS_USER HOME="$PWD/$machine" "$@"
}
joins () { # MACHINE USER: of "away"
    away dfs-client admin user add "$2" --write / >invitation && on "$1" sh -c "$(cat invitation)"
}
comes_in () { # MACHINE: to "home", whatever "away" says
    DFS_CONFIG=$PWD/$1/.config/dfs/clusters/home/cluster.cfg dfs-client --timeout 60 cat /team/hello >got && cmp got hello
}
is_shut () { # MACHINE
    comes_in "$1" 2>err
    test $? = 5
}

test_expect_success 'two clusters; each has somebody called anna' '
    cluster_up away --workers 1 --replicas 1 --base-port $away_port && cluster_up home --workers 1 --replicas 1 && echo hello >hello && random_file big 3000000 1 &&
    joins laptop anna && joins desk ben && dfs-client admin user add anna --write / && dfs-client mkdir /team && dfs-client put hello /team/
'

test_expect_success 'the users of the other one come in as NAME@CLUSTER, by the key that they have there' '
    away dfs-client admin cluster card >card && dfs-client admin cluster add card --users >out && cat out && grep -q "NAME@away" out && tail -n 1 out >line &&
    on laptop sh -c "$(cat line)" >out && cat out && grep -q "your user name there is anna@away" out && on desk sh -c "$(cat line)" && dfs-client admin user list >out && cat out &&
    grep -q "^anna@away *user *active *away$" out && grep -q "^ben@away *user" out && test_must_fail grep "link@away\|clusters@away" out
'

test_expect_success 'they may do what is shared with them, and what they make is theirs' '
    test_expect_code 5 on laptop dfs-client cp home:/team/hello /hello 2>err && cat err &&
    dfs-client share /team anna@away --write && on laptop dfs-client put big / && on laptop dfs-client cp /big home:/team/ && on laptop dfs-client cp home:/team/hello / &&
    dfs-client stat --json /team/big >out && test "$(json owner out)" = anna@away && dfs-client history /team/big >out && cat out && grep -q anna@away out &&
    dfs-client share /team --why anna@away >out && cat out && grep -q "anna@away can read, add, change" out && is_shut desk
'

test_expect_success 'quotas, groups and disabling are as with any user' '
    dfs-client quota --owner anna@away 1MiB && test_expect_code 5 on laptop dfs-client cp /big home:/team/more 2>err && cat err && dfs-client quota --owner anna@away none &&
    dfs-client admin group add guests ben@away && dfs-client share /team guests && comes_in desk &&
    dfs-client admin user disable anna@away && is_shut laptop && dfs-client admin user enable anna@away && comes_in laptop &&
    test_expect_code 2 dfs-client admin user remove anna@away 2>err && cat err && grep -q "disable" err && test_expect_code 2 dfs-client admin user add carl@away
'

test_expect_success 'who comes and goes there does so here, and a new one of an old name may nothing' '
    link_up && away dfs-client admin user disable ben && wait_until 60 is_shut desk && away dfs-client admin user enable ben && wait_until 60 comes_in desk &&
    away dfs-client admin user remove anna && joins new anna && is_in () { on new sh -c "$(cat line)"; } && wait_until 60 is_in && is_shut new && is_shut laptop &&
    dfs-client stat --json /team/big >out && json owner out | grep -x "anna@away~[0-9]*" && dfs-client admin user list >out && cat out && grep "^anna " out &&
    joins tablet carl && is_there () { dfs-client admin user list >out && grep "^carl@away" out; } && wait_until 60 is_there && away dfs-client admin user remove carl &&
    is_gone () { dfs-client admin user list >out && ! grep "^carl@away" out; } && wait_until 60 is_gone
'

test_expect_success 'while the other cluster is away they come in all the same, and that is told' '
    cluster_down away && comes_in desk &&
    is_told () { dfs-client trees >out && grep "^\*@away *stuck" out; } && wait_until 60 is_told && cat out && dfs-cluster start "$PWD/away"
'

test_expect_success 'without the other cluster nobody of it comes in' '
    dfs-client admin cluster remove away && dfs-client admin user list >out && cat out && test_must_fail grep "@away" out && is_shut desk && test -z "$(dfs-client trees)" &&
    kill $link && wait $link && cluster_down home && cluster_down away
'

test_done
