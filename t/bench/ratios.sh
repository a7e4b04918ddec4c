# SPDX-License-Identifier: MPL-2.0
# shellcheck shell=bash disable=SC2154
# Helpers for the benchmarks that compare runs with and without a feature. The script sets build, srcdir,
# mib, bytes, reads and rounds before it sources this file, which changes to the new directory $work.
PATH=$build/client:$build/broker:$build/worker:$PATH
[ -x "$build/t/bench/read_latency" ] || {
    echo "${0##*/}: first run: make -C $build t/bench/read_latency" >&2
    exit 1
}
work=$(mktemp -d "${TMPDIR:-/tmp}/dfs-bench-XXXXXX") || exit 1
cd "$work" || exit 1
export DFS_CONFIG=$work/c/cluster.cfg

must () {
    "$@" >>log 2>&1 && return
    tail -n 5 log >&2
    echo "${0##*/}: failed: $*" >&2
    exit 1
}

# fresh random|text: writes new content to the file "data", so that no chunk is deduplicated.
serial=0
fresh () {
    serial=$((serial + 1))
    { head -c "$serial" /dev/zero && cat "$1"; } | head -c "$bytes" >data
    sync data
}
# timed SERIES COMMAND…: adds the rate of COMMAND, in MB/s, to the file SERIES.
timed () {
    local series=$1 begun=$EPOCHREALTIME
    shift
    "$@"
    awk -v n="$bytes" -v a="$begun" -v b="$EPOCHREALTIME" 'BEGIN { print n / 1e6 / (b - a) }' >>"$series"
}
download () {
    must sh -c "dfs-client get -q $1 - >/dev/null"
}
# latency SERIES PATH FIELD: adds the median (field 1) or the 99th percentile (field 2) to SERIES.
latency () {
    must sh -c '"$0" "$@" >percentiles' "$build/t/bench/read_latency" "$2" "$bytes" "$reads"
    cut -d " " -f "$3" percentiles >>"$1"
}
median () {
    sort -g | awk '{ v[NR] = $1 } END { print v[int((NR + 1) / 2)] }'
}
# report TITLE GOAL UNIT [SERIES BASELINE]: compares the two series, which are "with" and "without" by default.
report () {
    local with=${4-with} without=${5-without}
    printf '%-50s %5.2f  %-7s %7.0f %7.0f  %s\n' "$1" "$(paste "$with" "$without" | awk '{ print $1 / $2 }' | median)" "$2" \
        "$(median <"$with")" "$(median <"$without")" "$3"
    rm "$with"
    [ $# -gt 3 ] || rm "$without"
}

# prepare: prints the heading, and creates the files "random" and "text".
prepare () {
    echo "# load $(cut -d' ' -f1-3 /proc/loadavg), $(nproc) cores, files of $mib MiB, $rounds rounds"
    printf '%-50s %5s  %-7s %7s %7s\n' MEASUREMENT RATIO GOAL WITH WITHOUT
    head -c "$bytes" /dev/urandom >random
    find "$srcdir"/{broker,client,common,msgs,worker} -name '*.[ch]' -exec cat {} + >sources
    while cat sources; do :; done | head -c "$bytes" >text
}
