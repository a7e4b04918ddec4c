# SPDX-License-Identifier: MPL-2.0
# Helpers for the tests of rate limits. Source this file after cluster.sh.
# shellcheck shell=sh

# limit NAME OPTION…: replaces the limits of NAME, whose buckets are then full.
limit () {
    dfs-client admin limit remove "$1" && dfs-client admin limit "$@"
}

# takes_at_least CENTISECONDS COMMAND…: succeeds if COMMAND does, and takes at least that long.
takes_at_least () (
    least=$1
    shift
    begun=$(date +%s%N)
    "$@" || exit
    took=$((($(date +%s%N) - begun) / 10000000))
    test "$took" -ge "$least" || { echo "took only $took cs instead of $least: $*" >&2; exit 1; }
)

# both COMMAND COMMAND: runs two command lines at the same time, and succeeds if both do.
both () {
    eval "$1" &
    both_pid=$!
    eval "$2" && wait "$both_pid"
}
