# SPDX-License-Identifier: MPL-2.0
# The cases of a rolling upgrade from release $old_release to the next format level. A test sets
# old_release, sources this file after releases.sh, starts a cluster ./c of that release with a user
# ben, and calls begin_load. It then calls the cases_* functions in order, with its own cases in
# between. No operation of the load may fail at any step.

test "$old_release" = "${releases##* }" || skip_all_without LONG
skip_all_without OLD
. "$srcdir/t/upgrade/same_state.sh"
DFS_CONFIG=$PWD/c/cluster.cfg
export DFS_CONFIG
seed=$DFS_SEED
next_level=$((old_release + 1))

# begin_load THREADS: the load runs until load/stop exists. It consists of the old client, as ben,
# and of t/lib/ledger, which uses the new library from THREADS threads.
old_load () {
    k=0 DFS_USER=ben && export DFS_USER
    while test ! -e load/stop; do
        k=$((k + 1))
        { random_file o$k $((k * 7919 % 200000 + 1)) o$k && old dfs-client put o$k /o$k && old dfs-client cat /o$k >o.back &&
            cmp o$k o.back && old dfs-client ls / >/dev/null && { test $((k % 3)) -ne 0 || { old dfs-client rm /o$k && rm o$k; }; }; } ||
            { echo "client of release $old_release: round $k"; return 1; }
    done
}
begin_load () {
    mkdir load && { old_load >old.out 2>&1 & old_load=$!; } &&
    { "$builddir/t/lib/ledger" run "$DFS_CONFIG" "$PWD/load" "$1" 3600 >new.out 2>&1 & new_load=$!; }
}
# No operation has failed. The "gap" lines of the ledger only report long waits.
load_goes_on () {
    test ! -s old.out && ! grep -v "^gap" new.out || { cat old.out; return 1; }
}
case_failed () {
    : >load/stop; wait $old_load; wait $new_load
}
# swap old|new NODE: restarts NODE with that program.
swap () {
    dfs-cluster stop "$PWD/c" $2 && $1 dfs-cluster start "$PWD/c" $2 && wait_until 60 health_is ok && load_goes_on
}
level_is () {
    dfs-client status --json >s.json && test "$(json level s.json)" = "$1"
}

# The leader appends the entry while the followers are paused, and dies before they acknowledge it.
# If the request comes too late, the leader has already stepped down, and the caller tries again.
kill_in_raise () {
    rm -f go && mkfifo go && l=$(who_leads) && others=$(who_follows) && : >raised &&
    { "$builddir/t/lib/raise" "$DFS_CONFIG" $next_level <go >raised 2>&1 & raise=$!; } && exec 8>go && wait_until 60 grep -q ready raised &&
    for b in $others; do kill -STOP $(cluster_pid c $b); done
    echo >&8; exec 8>&-
    wait_at_most 1 grep -q admin_upgrade "c/logs/$l.log" && kill -KILL $(cluster_pid c $l)
    killed=$?
    for b in $others; do kill -CONT $(cluster_pid c $b); done
    wait $raise; raise=$?; cat raised; return $killed
}

# Leaves a new broker $l as the leader of two old ones, and a new worker $w.
cases_mixed_cluster () {
    test_expect_success 'the leader and a worker are the first to get the new programs' '
        l=$(who_leads) && swap new $l && pick 3 && w=w$((picked + 1)) && swap new $w && undisturbed
    '

    test_expect_success 'a new broker leads old ones, and admin upgrade fails and names the old version' '
        wait_until 60 leads_when_asked $l && load_goes_on && level_is $old_release &&
        test_must_fail dfs-client admin upgrade >out 2>err && cat out err && grep -q "level $new_level needs dfs 0\.$new_level" err && grep -q "runs 0\.$old_release\.0" err &&
        level_is $old_release && undisturbed
    '
}

cases_downgrade () {
    test_expect_success 'both nodes return to the old programs, and the worker is upgraded again' '
        swap old $l && swap old $w && swap new $w && undisturbed
    '
}

# The fault affects only a start. A running worker would report a fault of its disk, and the upgrade would wait instead.
cases_failed_restart () {
    test_expect_success 'dfs-cluster upgrade stops at the first failure and reports the remaining nodes' '
        for i in 1 2 3; do test w$i = $w || bad=w$i; done && mv c/logs/$bad.log log && mkdir c/logs/$bad.log &&
        test_must_fail dfs-cluster upgrade --wait 60 "$PWD/c" 2>err && cat err && grep -q "$bad: cannot start .*$bad.log: Is a directory" err && grep -q "nodes have not been upgraded" err &&
        rmdir c/logs/$bad.log && mv log c/logs/$bad.log && load_goes_on && dfs-cluster start "$PWD/c" $bad && wait_until 60 health_is ok
    '
}

cases_replace_programs () {
    test_expect_success 'dfs-cluster upgrade restarts the remaining nodes with the new programs, one at a time' '
        dfs-cluster upgrade "$PWD/c" >out && cat out &&
        grep -q "all 6 nodes run dfs" out && load_goes_on && level_is $old_release && undisturbed
    '
}

cases_raise_level () {
    test_expect_success 'if the leader is killed while it raises the level, the client repeats its request, and the next leader raises it' '
        for try in $(seq 10); do kill_in_raise && break; done && test $raise -eq 0 && level_is $next_level && load_goes_on &&
        dfs-cluster start "$PWD/c" $l && wait_until 60 health_is ok && level_is $next_level && load_goes_on && undisturbed
    '
}

cases_end_load () {
    test_expect_success 'no operation of the load has failed, and all acknowledged data is intact' '
        : >load/stop && wait_job $old_load old.out && wait_job $new_load new.out && test ! -s old.out && grep -q "errors 0" new.out &&
        "$builddir/t/lib/ledger" check "$DFS_CONFIG" "$PWD/load" && for f in o[0-9]*; do dfs-client cat /$f | cmp - $f || return 1; done &&
        all_verified && undisturbed
    '

    cases_same_state
}
