# SPDX-License-Identifier: MPL-2.0
# Waiting for what becomes true, for any POSIX shell. (Arguments hold what each call knows:
# what is waited for may wait itself.)
# shellcheck shell=sh

# wait_until SECONDS COMMAND…: until it succeeds; fails when it never does. SECONDS are what
# that takes at the longest where nothing else runs. A busy machine gets ten times as long,
# and a minute at least, until a case has failed: what works is not held up by that.
# (What it tried is not traced, but the last try is shown.)
wait_until () {
    case $- in *x*) set -- t "$@" ;; *) set -- "" "$@" ;; esac
    { set +x; } 4>/dev/null
    wait_most=$2
    test -n "${wait_no_more-}" || wait_most=$(($2 > 600 ? $2 : $2 > 60 ? 600 : $2 > 6 ? $2 * 10 : 60))
    wait_for "$wait_most" "$@"
    { wait_code=$?; test -z "$1" || set -x; } 4>/dev/null
    return $wait_code
}
# wait_at_most SECONDS COMMAND…: the same for what need not come, however busy the machine is.
wait_at_most () {
    case $- in *x*) set -- t "$@" ;; *) set -- "" "$@" ;; esac
    { set +x; } 4>/dev/null
    wait_for "$2" "$@"
    { wait_code=$?; test -z "$1" || set -x; } 4>/dev/null
    return $wait_code
}

wait_for () { # MOST TRACED SECONDS COMMAND…
    wait_clock
    wait_end=$((wait_now + ($1 + 1) * 100)) wait_traced=$2
    shift 3
    set -- "$wait_now" "$wait_end" "$wait_traced" "$@"
    while wait_clock && ! wait_look "$wait_now" "$@"; do
        if test "$wait_now" -ge "$2"; then
            wait_last "$@"
            return
        fi
        # Polling competes with the cluster for the CPU. So a pause is at least three times as long as
        # the last check and an eighth of the time waited so far, from 0.05 s to 2 s.
        wait_least=$(((wait_now - $1) / 8 + 5))
        wait_pause=$((wait_pause < wait_least ? wait_least : wait_pause))
        wait_pause=$((wait_pause > 200 ? 200 : wait_pause))
        wait_cents=$((wait_pause % 100 + 100))
        sleep $((wait_pause / 100)).${wait_cents#1}
    done
}
# In hundredths of a second.
wait_clock () {
    read -r wait_now _ </proc/uptime
    wait_cents=1${wait_now#*.}
    wait_now=$((${wait_now%.*} * 100 + wait_cents - 100))
}
wait_look () { # NOW BEGUN END TRACED COMMAND…
    ! wait_try "$@" || return 0
    wait_clock
    wait_pause=$(((wait_now - $1) * 3))
    return 1
}
wait_try () {
    shift 4
    "$@" >/dev/null 2>&1
}
wait_last () { # BEGUN END TRACED COMMAND…
    wait_traced=$3
    shift 3
    echo "never became true: $*" >&2
    (test -z "$wait_traced" || set -x; "$@" >&2)
}
# wait_clock_passed TIME: wait_clock is beyond TIME.
wait_clock_passed () {
    wait_clock && test "$wait_now" -gt "$1"
}
