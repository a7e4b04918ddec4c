# SPDX-License-Identifier: MPL-2.0
# Checks that refused requests leave a healthy cluster healthy. Sourced by cluster.sh.
# It judges the clusters after each case and in cluster_down, so the interface that refused does not matter.
# shellcheck shell=sh

# check_refusals: enables the check for the rest of this file.
check_refusals () {
    refusals_checked=t
}
test -z "${DFS_TEST_REFUSALS-}" || check_refusals

# refusals_complete DIR: all brokers and workers of this cluster run on the loopback interface of this host.
refusals_complete () {
    nodes=$(awk '/^[a-z]/ { section = $1 } section ~ /^(brokers|workers)$/ && /^    [^ #]/ { print $1 }
        $1 == "host" && $3 !~ /^"?(127\.|localhost|::1)/ { exit 1 }' "$1/cluster.cfg") && test -n "$nodes" || return
    for node in $nodes; do
        pid=$(sed -n 's/^pid //p' "$1/run/$node.ready")
        test "/proc/${pid:-0}/ns/net" -ef /proc/self/ns/net && ! grep -q "^State:.T" "/proc/$pid/status" || return
    done
} 2>/dev/null

# refusals_unexplained DIR: prints the conditions that t/health/provoked does not list for this test
# file, and that no earlier case has left.
refusals_unexplained () {
    env -i "$builddir/client/dfs-client" status --config "$1/cluster.cfg" --user admin --timeout 30 2>&1 |
        awk -v test="${0##*/}" -v known="$(cat "$refusals_left.earlier" 2>/dev/null)" '
            FILENAME != "-" { if ($1 == "*" || $1 == test) known = known " " $0; next }
            function report(code, text) { if (known " " !~ " " code "[ :,]") print text }
            /^cluster .*: / { answered = 1 }
            /^(warning|critical|unknown) [A-Z_]+[ :,]/ { sub(/[:,]/, "", $2); report($2, $0) }
            END { if (!answered) report("NO_STATUS", "unknown NO_STATUS " $0) }' "$srcdir/t/health/provoked" -
}
refusals_settled () {
    ! refusals_complete "$1" || ! refusals_unexplained "$1" | grep . >"$refusals_left.now"
}

# refusals_judge DIR: adds to the file $refusals_left each unexplained condition that this cluster keeps.
refusals_left=$SHARNESS_TEST_DIRECTORY/left
refusals_judge () {
    test -n "${refusals_checked-}" || return 0
    (
        { set +x; } 4>/dev/null
        test -d "$1/logs" && refusals_complete "$1" || exit 0
        echo "# checked the health of ${1##*/}" >&5
        wait_until 5 refusals_settled "$1" 2>/dev/null ||
            tee -a "$refusals_left.earlier" <"$refusals_left.now" >>"$refusals_left"
    )
}

# refusals_judge_below DIR [deeper]: judges the clusters in DIR, and with "deeper" those in its subdirectories.
# It touches no file system that a process serves, because the test may have blocked that process.
refusals_judge_below () (
    served=$(sed -En 's/\\040/ /g; / - (fuse|nfs|cifs)/p' /proc/self/mountinfo)
    for dir in "$1"/*; do
        case $served in *" $dir "*) continue ;; esac
        test ! -L "$dir" && test -d "$dir" || continue
        if test -f "$dir/cluster.cfg"; then
            refusals_judge "$dir"
        elif test -n "${2-}"; then
            refusals_judge_below "$dir"
        fi
    done
)

# refusals_none_left: ends a case. Fails, and prints the conditions, if the case has left any.
refusals_none_left () {
    test -n "${refusals_checked-}" || return 0
    refusals_judge_below "$(cd "$SHARNESS_TRASH_DIRECTORY" && pwd -P)" deeper
    test -s "$refusals_left" || return 0
    sed 's/^/# left behind: /' "$refusals_left"
    rm "$refusals_left"
    return 1
}
