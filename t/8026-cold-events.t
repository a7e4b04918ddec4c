#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="With a cold cache, the pages that a broker reads for an event do not depend on the number of files"
. "${srcdir:-.}/t/lib/cluster.sh"

# Bit 23 is CAP_SYS_NICE, which process_madvise needs.
have_EVICT () {
    test $((0x$(sed -n "s/^CapEff:.//p" /proc/self/status) >> 23 & 1)) = 1 && test "$(stat -f -c %T .)" != tmpfs
}
# Python can load a libdfs with sanitizers only after their runtime.
asan=$(ldd "$builddir/broker/dfs-broker" | sed -n 's/.*=> \(.*libasan[^ ]*\).*/\1/p')

# A scan of the smallest table takes over 300 pages at the larger size. No limit holds on a busy machine,
# where a late heartbeat can start a repair, and other programs evict pages.
reads_no_more () { # EVENT
    set -- $(sed -n "s/^pages read: $1  *\([0-9]*\)[.]00  *\([0-9]*\)[.]00 .*/\1 \2/p" table) &&
    test $# -eq 2 && test "$2" -le $(($1 * 3 / 2 + 60))
}

test_expect_success EVICT 'the benchmark runs with 4,000 and 32,000 files' '
    ASAN_OPTIONS=detect_leaks=0 LD_PRELOAD=$asan TMPDIR=$PWD \
        python3 -B "$srcdir/t/bench/scale.py" "$builddir" 4000 32000 --events --settle 0.5 >table && cat table
'

for event in "start after kill -9" "election" "restart of a worker" "status" "policy for one file"; do
    test_expect_success EVICT,IDLE "$event" '
        reads_no_more "$event"
    '
done

test_expect_success EVICT 'the cache was cold' '
    ! grep "^pages read: policy for one file .* 0[.]00 " table
'

test_done
