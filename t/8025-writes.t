#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A broker writes few pages for each file, because it commits its databases only every few seconds"
. "${srcdir:-.}/t/lib/cluster.sh"

written () {
    sed -n "s/^wchar: //p" "/proc/$(sed -n "s/^pid //p" c/run/b1.ready)/io"
}
# writes_at_most BYTES COMMAND…: a slower machine may add a commit of 512 KiB every five seconds.
writes_at_most () {
    allowed=$1 && shift && before=$(written) && begun=$(date +%s) && "$@" &&
    bytes=$(($(written) - before)) && allowed=$((allowed + (($(date +%s) - begun) / 5 + 1) * 524288)) &&
    echo "$bytes bytes written, $allowed allowed" && test "$bytes" -le "$allowed"
}
# Listings of another directory must not force commits either.
put_one_by_one () {
    for file in tree/aa[ab]?; do
        dfs-client put "$file" "/slow/${file#tree/}" && dfs-client ls /other || return 1
    done
}
# The listing forces the last commit.
put_in_bulk () {
    dfs-client put -q -r tree /bulk && dfs-client ls /bulk >listed
}

test_expect_success 'a cluster without inline files' '
    cluster_up c --workers 2 --inline-max 0 && dfs-client mkdir /slow /other && dfs-client ls -R / &&
    mkdir tree && random_file content 200000 1 && split -a 4 -b 100 content tree/
'

test_expect_success 'files that arrive one by one take 16 KB each' '
    writes_at_most $((52 * 16000)) put_one_by_one
'

test_expect_success 'files that arrive in bulk take 2 KB each' '
    writes_at_most $((2000 * 2000)) put_in_bulk
'

test_done
