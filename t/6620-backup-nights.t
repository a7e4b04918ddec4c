#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="After any series of nights, each backup that claims to be complete restores what the cluster held"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/backup/lib.sh"

seeds=1 events=6
test -z "${DFS_LONG-}" || seeds=12 events=30
conda=$srcdir/build-tools/restic

search () {
    for seed in $(seq "$DFS_SEED" $((DFS_SEED + ${DFS_SEEDS:-$seeds} - 1))); do
        nights "$seed" ${NIGHTS_CASE:-$events} || return 1
    done
}
# known_fault DESCRIPTION VIOLATION EVENT…
known_fault () {
    fault=$1 violation=$2
    shift 2
    scenario=$*
    test_expect_success LONG,OLD "release 5: $fault" '
        ! (export NIGHTS_PROGRAMS="$NIGHTS_RELEASE" && nights 1 $scenario) >out 2>&1 && tail -n 30 out && grep "^AssertionError: $violation" out
    '
    test_expect_success LONG "this build passes the same nights" 'nights 1 $scenario'
}

test_expect_success 'drawn nights' search

test_expect_success 'a run deletes only what it covers, and names what it omits' '
    nights 1 keep=none extremes rekey sparse long_path reused_path accept erase include=samba second=hourly=1 day=noon day=noon
'

test_expect_success OLD 'a repository of release 5 survives wrong dates, a reader and damage' '
    nights 2 old_release wrong_date=2000 interrupt=tag:nothing reader damage=content:flip
'

test_expect_success LONG 'all parts of the rotation are read' '
    (export NIGHTS_PARTS=30 && nights "$DFS_SEED" day damage=content:flip damage=data:flip)
'

test_expect_success LONG,micromamba "drawn nights with conda-forge's restic" '
    { test -x "$conda/bin/restic" || env -u RES_OPTIONS micromamba create -q -y -p "$conda" -c conda-forge restic=0.18; } &&
    (export NIGHTS_RESTIC="$conda/bin/restic" && search)
'

known_fault 'a second schedule deletes the backups of the first' displaced keep=monthly=3 day second=hourly=1 day=noon
known_fault 'a vault drops out after a rekey' 'differs: ./vault' rekey
known_fault 'a damaged pack is not noticed' unnoticed damage=content:flip
known_fault 'one flipped bit in a list blocks the restore' blocked damaged_list=entries
known_fault 'a notification rule blocks the restore' blocked rule
known_fault 'a sparse file stalls the run' stalled sparse accept
known_fault 'a long path spoils every night' unnamed long_path accept
known_fault 'a wrong date wins' outdated wrong_date=2000 day
known_fault 'a reader spoils a night' spoiled day reader

test_done
