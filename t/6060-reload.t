#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Brokers and workers reload their configuration on SIGHUP"
. "${srcdir:-.}/t/lib/cluster.sh"

test_expect_success 'a cluster' 'cluster_up c --workers 1 --replicas 1'

test_expect_success 'the log level and the cache size change, and an invalid file changes nothing' '
    cp c/cluster.cfg good && dfs-client ls / && test_must_fail grep " debug " c/logs/b1.log c/logs/w1.log &&
    printf "\nlog\n    level = debug\ncache\n    size = 5MiB\n" >>c/cluster.cfg &&
    dfs-cluster kill "$PWD/c" b1 HUP && dfs-cluster kill "$PWD/c" w1 HUP &&
    wait_until 30 grep "reloaded.*cache=5242880" c/logs/w1.log && wait_until 30 grep reloaded c/logs/b1.log &&
    debugs () { echo x | dfs-client put - /x && grep " debug " c/logs/b1.log && grep " debug " c/logs/w1.log; } &&
    wait_until 30 debugs &&
    echo "nonsense" >>c/cluster.cfg &&
    kill -HUP $(cluster_pid c w1) $(cluster_pid c b1) &&
    wait_until 30 grep "reload_failed.*nonsense" c/logs/w1.log && wait_until 30 grep "reload_failed.*nonsense" c/logs/b1.log &&
    cp good c/cluster.cfg && dfs-client cat /x >x && test "$(cat x)" = x
'

test_expect_success 'clients skip the settings of a later release, which all servers refuse' '
    { sed "s/^cluster\$/&\n    future = 1/" good && printf "later\n    size = 1\n"; } >c/later.cfg &&
    dfs-client cat --config c/later.cfg /x &&
    for server in broker worker gateway link; do
        test_must_fail dfs-$server --config c/later.cfg --dump-config 2>err && grep "unknown section .later" err || return 1
    done && test_must_fail dfs-cluster status c/later.cfg 2>err && grep "unknown section .later" err &&
    sed -i s/future/usr/ c/later.cfg && test_must_fail dfs-client ls --config c/later.cfg / 2>err && grep "unknown key .usr" err
'

test_expect_success 'it stops' 'cluster_down c'

test_done
