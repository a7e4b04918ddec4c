# SPDX-License-Identifier: MPL-2.0
# Runs a stored cluster at a fixed age, so that no result depends on the date of the test.

hour=3600

# unpack_at_age ARCHIVE SECONDS: unpacks the cluster c from t/data/ARCHIVE. For all later programs of
# the test, the wall clock continues from SECONDS after the last change of the stored metadata.
unpack_at_age () {
    rm -rf c && tar --warning=no-timestamp -xJf "$srcdir/t/data/$1" && stored_at=$(stat -c %Y c/data/b1/namespace/data.mdb) &&
        OTHERCLOCK=$((${OTHERCLOCK:-0} + stored_at + $2 - $(date +%s))) &&
        export OTHERCLOCK LD_PRELOAD="$builddir/t/lib/otherclock.so" &&
        test $(($(date +%s) - stored_at - $2)) -ge 0 && test $(($(date +%s) - stored_at - $2)) -lt $hour
}
