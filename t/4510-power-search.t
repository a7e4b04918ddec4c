#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Power cuts that hit tentative entries and carried chunks break no promise of a mount"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/faults/lib.sh"

count=${DFS_SEEDS:-30}

passes () {
    echo "$*" | all_cases_pass 1 power
}
# finds PREREQUISITES FAULT SYMPTOM PLAN
finds () {
    test_expect_success "$1" "the search finds the planted fault $2" "
        ! passes plant=$2 cuts=30 disk=fast encrypt=no absent=no away=no observer=none $4 >found && cat results && grep -q '^violation: .*$3' results
    "
}

if test -n "${POWER_CASE-}"; then
    test_expect_success 'the given cuts break no promise' 'passes "$POWER_CASE"'
    test_done
fi

test_expect_success 'cuts of a leader with its mounts, and of all hosts, break no promise' '
    passes cuts=3 disk=fast absent=no away=no cut=leader,all,all mounts=cut,survive,cut stall=all,brokers,workers observer=read \
        hits=tentative-one,carried-one,carried-all,reported
'

test_expect_success 'mounts wait for workers that start late after a cut' '
    passes cuts=1 disk=fast absent=no away=no cut=all mounts=survive stall=workers observer=read workers=late
'

test_expect_success 'mounts that sleep from a cut of the leader on continue by themselves' '
    passes cuts=1 disk=fast absent=no cut=leader mounts=survive stall=brokers away=25h hits=away clocks=stopped
'

test_expect_success 'a call in flight does not time out while its mount is paused' '
    passes cuts=1 disk=fast absent=no cut=leader mounts=survive stall=brokers away=11m hits=away clocks=running
'

test_expect_success 'an idle program continues a day after its broker has stopped leading' '
    passes cuts=2 disk=fast absent=no cut=follower late=leader mounts=survive stall=none observer=none away=25h,no
'

finds FUSE plain-quorum "closed files are lost" "cut=leader mounts=cut stall=brokers absent=yes late=follower"
finds LONG early-reads "another client has seen" "cut=all mounts=cut stall=brokers observer=read"
finds LONG early-fsync "synced changes are lost" "cut=all mounts=cut stall=brokers"
finds LONG hidden-loss "\(hides a loss\|in flight failed\|no prefix\|synced changes\)" "cut=all mounts=survive stall=brokers"
finds LONG unsynced-replicas "lacks a chunk" "cut=all mounts=cut stall=workers"

for type in xfs btrfs; do
    test_expect_success LONG,XFS_BTRFS "$((count / 5 + 1)) clusters on $type survive ten random cuts each" '
        seq -f "fs=$type seed=%.0f" "$DFS_SEED" $((DFS_SEED + count / 5)) | all_cases_pass "$(nproc)" power
    '
done

test_expect_success LONG "$count clusters survive ten random cuts each" '
    seq -f seed=%.0f "$DFS_SEED" $((DFS_SEED + count - 1)) | all_cases_pass "$(nproc)" power
'

test_done
