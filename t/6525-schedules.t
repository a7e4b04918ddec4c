#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A new cluster takes daily snapshots, and no change of a policy ends them silently"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/clocks.sh"
. "$srcdir/t/lib/stripes.sh"

keeps () { dfs-client admin policy list >list && grep -E "^ *[0-9]+ +$1 .* $2\$" list; }
has_snapshot () { dfs-client snapshot list | grep -o "^$1-[0-9-]*T00" >snapshot; }
has_expired () { ! dfs-client ls --at "$1" /; }
warns () { "$@" 2>err && test "$(grep -c "leave.* snapshot schedule (daily=30) .*(none)" err)" = 1; }
is_silent () { "$@" 2>err && ! grep schedule err; }

test_expect_success 'only init --hosts schedules snapshots, and states their cost' '
    dfs-cluster init office --hosts 127.0.0.1 >out && grep -x "    daily-snapshots = 30" office/cluster.cfg &&
    grep "30 daily snapshots.* space only after 30 days" out && grep "policy set default --keep" out &&
    cluster_up plain --workers 1 >out && ! grep snapshot out plain/cluster.cfg && keeps default - &&
    dfs-client admin policy create other --replicas 1 && keeps other - && dfs-client admin settings export >plain.json
'

test_expect_success 'the setting does not change an existing cluster' '
    add_setting policy "daily-snapshots = 30" && dfs-cluster restart plain b1 && keeps default - && cluster_down plain
'

test_expect_success 'the schedule survives other changes of the policy, and an import of settings' '
    cluster_make c --workers 2 && add_setting policy "daily-snapshots = 30" && patient && set_clock 0 b1 w1 w2 && boot b1 w1 w2 &&
    wait_until 60 keeps default daily=30 && dfs-client admin settings import plain.json && keeps default daily=30 &&
    dfs-client admin settings import --dry-run plain.json >out && ! grep retention out &&
    dfs-client admin policy set default --replicas 2 --history 2d --compress off && keeps default daily=30
'

test_expect_success 'a new policy and a variant continue the schedule' '
    dfs-client admin policy create gold --replicas 2 >out && grep "schedule of .*daily=30" out && keeps gold daily=30 && echo text >file &&
    dfs-client put -p file /projects/plan && is_silent dfs-client admin policy assign -r gold /projects &&
    is_silent dfs-client put --replicas 1 file /single && dfs-client put file /usual
'

test_expect_success 'creating a policy again keeps its own schedule' '
    dfs-client admin policy create archive --replicas 2 --keep yearly=3 &&
    dfs-client admin policy create archive --replicas 2 && keeps archive yearly=3
'

test_expect_success 'the next snapshots keep these files beyond the history' '
    set_clock 86400 b1 w1 w2 && wait_until 60 dates_are 86400 && wait_until 60 has_snapshot gold && wait_until 60 has_snapshot default &&
    dfs-client stat --json /dated >dated.json && dfs-client rm /projects/plan /single /usual /dated &&
    dfs-client admin policy set gold --history 1s && dfs-client admin policy set default --history 1s &&
    wait_until 60 has_expired "$(json version dated.json)" &&
    for path in /projects/plan /single /usual; do dfs-client cat --at "$(tail -n 1 snapshot)" $path | cmp - file || return 1; done
'

test_expect_success 'an assignment warns once if any path gets fewer snapshots' '
    dfs-client admin policy create bare --replicas 2 --keep none && keeps bare - &&
    for name in a b c; do dfs-client put -p file /scratch/$name || return 1; done &&
    warns dfs-client admin policy assign bare /scratch && grep -e "--keep daily=30" err &&
    warns dfs-client admin policy assign -r bare /scratch && is_silent dfs-client admin policy assign -r gold /scratch/a
'

test_expect_success 'an import warns once if a path or a policy gets fewer snapshots' '
    dfs-client admin settings export >bare.json && is_silent dfs-client admin settings import bare.json &&
    dfs-client admin policy assign gold /scratch && dfs-client admin policy set archive --keep yearly=5 2>err && test_must_be_empty err &&
    for option in --dry-run ""; do
        dfs-client admin settings import $option bare.json 2>err && test "$(wc -l <err)" = 2 &&
        grep "/scratch: warning: .* policy bare, which keeps fewer snapshots: none instead of daily=30" err &&
        grep "policy archive: warning: .* fewer snapshots: yearly=3 instead of yearly=5" err || return 1
    done
'

test_expect_success 'a schedule that omits a period warns of the lost snapshots' '
    dfs-client admin policy set archive --keep weekly=8 2>err &&
    grep "archive: warning: .* fewer snapshots: weekly=8 instead of yearly=3" err
'

test_expect_success 'an ordinary user gets the same warning from mv and cp' '
    dfs-client admin user add anna --here --write / && dfs-client put file /projects/plan &&
    warns dfs-client cp --user anna --inherit-policy /projects/plan /scratch/copy &&
    warns dfs-client mv --user anna --inherit-policy /projects/plan /scratch/ &&
    dfs-client mv --user anna /scratch/plan /projects/ 2>err && grep "kept the old policy.* snapshots" err && cluster_down c
'

test_done
