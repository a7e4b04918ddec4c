# SPDX-License-Identifier: MPL-2.0
# shellcheck shell=bash
# Runs the steps of quickstart, and reports their progress and failures.

say () { printf '\033[1m==> %s\033[0m\n' "$*"; }
warn () { echo "quickstart: $*" >&2; }
die () { warn "$@"; exit 1; }
have () { command -v "$1" >/dev/null; }

can_be_root () {
    [ "$(id -u)" -eq 0 ] || { have sudo && sudo true; }
}

as_root () {
    if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo "$@"; fi
}

# Prints a line every ten seconds until its input ends. For a step that compiles $step_files files,
# the line has a count. Otherwise it repeats the end of the log.
show_progress () { # LOG
    local started=$SECONDS state
    while read -r -t 10; [ $? -gt 128 ]; do
        state=$(tail -n 1 "$1" | tr -d '\r')
        [ "${step_files:-0}" -eq 0 ] || state="$(grep -cE '^  CC(LD)? ' "$1") of $step_files files"
        printf '    %4d s  %.68s\n' $((SECONDS - started)) "$state"
    done
}

# Runs a command without its output. If it fails, shows the end of the output and exits.
step () { # DESCRIPTION COMMAND…
    local log
    say "$1"
    shift
    log=$(mktemp "${TMPDIR:-/tmp}/dfs-quickstart-XXXXXX") || exit 1
    { "$@" >"$log" 2>&1; exit; } | show_progress "$log"
    if [ "${PIPESTATUS[0]}" -ne 0 ]; then
        tail -n 40 "$log" >&2
        warn "command failed: $*"
        die "the full output is in $log"
    fi
    rm -f "$log"
}
