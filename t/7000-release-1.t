#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A stopped cluster of release 1 opens with all its data, and can be upgraded"
old_release=1
. "${srcdir:-.}/t/lib/cluster.sh"
. "${srcdir:-.}/t/lib/releases.sh"
. "${srcdir:-.}/t/upgrade/stopped.sh"

list=$srcdir/t/data/release-1.list

# describe FILE: prints its mode, time and content in the format of release-1.list.
describe () {
    if test -L "$1"; then
        echo "$(stat -c %a "$1") - link:$(readlink "$1")"
    elif test -d "$1"; then
        echo "$(stat -c %a "$1") - dir"
    else
        echo "$(stat -c "%a %.9Y" "$1") $(sha256sum <"$1" | cut -d " " -f 1)"
    fi
}
# matches_list DIR: every entry of the list is in DIR, unchanged.
matches_list () (
    { set +x; } 4>/dev/null
    cd "$1" || exit 1
    while read -r mode mtime what name; do
        test "$mode" != "#" || continue
        entry=$(describe "./$(perl -e 'print pack "H*", shift' "$name")")
        test "$entry" = "$mode $mtime $what" || {
            echo "$name: $entry, not $mode $mtime $what"
            exit 1
        }
    done <"$list"
)
files_intact () {
    rm -rf back && $1 dfs-client get -q -r /t back && matches_list back &&
    test "$(find back -mindepth 1 | wc -l)" -eq "$(grep -vc "^#" "$list")"
}
# The cluster keeps an overwritten version for a day of running time.
history_intact () {
    test "$(dfs-client cat --at "$(sed -n "s/.*history keeps: //p" "$list")" /t/overwritten)" = first
}

cases_before_upgrade precious

test_expect_success MOUNT 'dfs-mount refuses to start, and names the level that it needs' '
    mkdir m && test_must_fail dfs-mount m 2>err && cat err && grep -q "needs format level 2.*admin upgrade" err
'

cases_upgrade

test_expect_success 'admin upgrade has listed the features of the skipped level too' '
    grep "level 2 (dfs 0\.2.*): dfs-mount" upgrade.out
'

cases_downgrade_refused
cases_aged

test_done
